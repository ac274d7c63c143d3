//! Compares a tracked table definition with another description of the table.

use crate::schema::{Column, Definition, Family, is_same_name};

/// The name of the primary key that MySQL can generate, and can hide from the catalog.
const GENERATED_KEY: &str = "my_row_id";

/// The definition to use if the catalog's contradicts the tracked one. Columns that agree stay as
/// they are, because the catalog spells some types differently, such as BOOLEAN.
pub fn corrected(tracked: &Definition, catalog: &Definition) -> Option<Definition> {
    let agreeing = |column: &Column| {
        let known = &tracked.columns[tracked.position(&column.name)?];
        (!contradicts(known, column)).then_some(known)
    };
    let is_hidden = catalog.position(GENERATED_KEY) < tracked.position(GENERATED_KEY);
    let is_same = tracked.columns.len() == catalog.columns.len()
        && tracked.columns.iter().zip(&catalog.columns).all(|(known, column)| {
            is_same_name(&known.name, &column.name) && !contradicts(known, column)
        });

    (!is_same && !is_hidden).then(|| Definition {
        columns: catalog.columns.iter().map(|it| agreeing(it).unwrap_or(it).clone()).collect(),
        former_columns: tracked.former_columns.clone(),
        added_columns: tracked.added_columns.clone(),
        ..catalog.clone()
    })
}

/// Whether two descriptions of a column differ in more than spelling. The catalog can show `?` for
/// a character of a label that is not ASCII.
pub fn contradicts(left: &Column, right: &Column) -> bool {
    let charset = |column: &Column| column.charset.as_ref().map(|it| it.replace("utf8mb3", "utf8"));
    let is_plain = |label: &String| label.is_ascii() && !label.contains(['?', '\\']);
    match (left.family(), right.family()) {
        (Family::Integer { .. }, Family::Integer { .. }) => {
            left.family() != right.family() || left.is_unsigned() != right.is_unsigned()
        }
        (Family::Decimal, Family::Decimal) => left.scale != right.scale,
        (Family::Text, Family::Text) => charset(left) != charset(right),
        (Family::Enum, Family::Enum) | (Family::Set, Family::Set) => {
            left.labels.len() != right.labels.len()
                || (left.labels.iter().zip(&right.labels))
                    .any(|(left, right)| is_plain(left) && is_plain(right) && left != right)
        }
        _ => false,
    }
}
