//! Reads the Avro records of a captured table, whose columns can have had other types.

use std::sync::Arc;

use headwater_schema::SchemaId;
use headwater_topology::Part;

use super::migration::no_longer_real;
use super::resolutions::Cache;
use crate::collation::ColumnOrder;
use crate::collection::Collection;
use crate::error::{ValueError, ValueErrorKind};
use crate::format::InvalidText;
use crate::format::avro::Layout;
use crate::format::path::element_type;
use crate::format::resolution::Resolution;
use crate::limits::MAX_PRECISION;
use crate::types::{Field, PostgresType, Type};
use crate::value::{Row, Value};

pub(super) struct CapturedColumns {
    /// The fields' names, with the types that their columns have in a view.
    fields: Vec<Field>,
    wanted: Vec<bool>,
    /// The positions and labels of the enums whose order the query uses.
    enums: Vec<(usize, Vec<String>)>,
    texts: Vec<CheckedText>,
    pub declared_offset: i64,
    /// For each schema, the positions of the used columns that it has in another type family.
    retyped: Cache<SchemaId, Arc<[usize]>, 1_000>,
}

/// A text column of a query that follows collations.
struct CheckedText {
    index: usize,
    /// `None` for the default collation.
    collation: Option<String>,
    is_ordered: bool,
}

impl CheckedText {
    /// Whether the query is wrong for records with this collation. All deterministic collations have
    /// the same equality.
    fn conflicts_with(&self, written: Option<&str>) -> bool {
        if let Some(own) = self.collation.as_deref().and_then(|name| name.strip_prefix("mysql:")) {
            // A MySQL source names no collation that it does not know.
            let written = written.and_then(|name| name.strip_prefix("mysql:"));
            return written.is_some_and(|written| !is_mysql_collation(written, own));
        }

        let both = [self.collation.as_deref(), written];
        let is_nondeterministic = |name: &&str| name.starts_with("nondeterministic ");
        both[0] != both[1] && (self.is_ordered || both.iter().flatten().any(is_nondeterministic))
    }
}

/// Whether a record's schema has the collation `own`. It has a name such as `latin1_default` for a
/// column that names only its character set.
fn is_mysql_collation(written: &str, own: &str) -> bool {
    const DEFAULTS: [&str; 4] = ["general_ci", "swedish_ci", "0900_ai_ci", "uca1400_ai_ci"];

    let [written, own] = [written, own].map(|name| name.replace("utf8_", "utf8mb3_"));
    match written.strip_suffix("default") {
        Some(charset) => own.strip_prefix(charset).is_some_and(|rest| {
            let is_followed = charset.starts_with("utf8") || charset == "latin1_";
            DEFAULTS.contains(&rest) || !is_followed && rest != "bin"
        }),
        None => written == own,
    }
}

impl CapturedColumns {
    /// `None` unless a source captures the table. An empty `wanted` stands for all columns.
    pub fn new(table: &Collection, part: Part, wanted: &[bool]) -> Option<CapturedColumns> {
        let capture = table.capture.as_ref()?;
        let field = |Field { name, ty }| {
            let own = capture.postgres_types.get(&name).filter(|_| !ty.is_nested());
            let ty = own.map_or(ty, |it| Type::Postgres(*it));
            Field::new(table.format(part).field_names.get(&name).unwrap_or(&name), ty)
        };

        // A value repeats the key's columns, and only its schema names their database types.
        let mut columns = table.fields(part);
        if part == Part::Value {
            columns.extend(table.fields(Part::Key));
        }

        let labels = columns.iter().map(|column| capture.rules.checked_enums.get(&column.name));
        let enums =
            labels.enumerate().filter_map(|(index, it)| Some((index, it?.clone()))).collect();

        let checked_text = |(index, Field { name, ty }): (usize, &Field)| {
            let is_ordered = capture.rules.checked_texts.as_ref()?.contains(name);
            let collation = match capture.rules.column_orders.get(name) {
                Some(ColumnOrder::Collation(own)) if own.mysql_name().is_some() => {
                    Some(own.locale.clone())
                }
                _ => capture.rules.collation_names.get(name).cloned(),
            };

            // Only PostgreSQL has a default collation, and so names none for it.
            if collation.is_none() && capture.rules.default_collation.is_none() {
                return None;
            }

            // The schema of a key names no collation.
            let is_checked = part == Part::Value && *element_type(ty) == Type::String;
            is_checked.then_some(CheckedText { index, collation, is_ordered })
        };
        let texts = columns.iter().enumerate().filter_map(checked_text).collect();

        Some(CapturedColumns {
            enums,
            texts,
            fields: columns.into_iter().map(field).collect(),
            wanted: wanted.to_vec(),
            declared_offset: capture.declared_offset,
            retyped: Cache::new(),
        })
    }

    fn is_wanted(&self, index: usize) -> bool {
        self.wanted.get(index) != Some(&false)
    }

    pub fn retyped(&self, id: SchemaId, layout: &Layout) -> Arc<[usize]> {
        self.retyped.get(&id).unwrap_or_else(|| {
            let reordered = self.enums.iter().filter_map(|(index, labels)| {
                layout.reorders(&self.fields[*index].name, labels).then_some(*index)
            });
            let recollated = self.texts.iter().filter_map(|text| {
                let written = layout.collation(&self.fields[text.index].name)?;
                text.conflicts_with(written).then_some(text.index)
            });

            let all = layout.retyped_columns(&self.fields).into_iter();
            let all = all.chain(reordered).chain(recollated);
            self.retyped.insert(id, all.filter(|index| self.is_wanted(*index)).collect())
        })
    }

    pub fn note(&self, index: usize) -> Value {
        if self.fields[index].ty == Type::Postgres(PostgresType::Real) {
            return no_longer_real(&self.fields[index].name);
        }

        let is_checked = self.texts.iter().any(|text| text.index == index);
        let what = if is_checked { "type or collation" } else { "type" };
        format!("The column {} has another {what}.", self.fields[index].name).into()
    }

    /// Whether a note is about a column by whose labels or collation the query sorts.
    pub fn concerns_order(&self, note: &Value) -> bool {
        let texts = self.texts.iter().filter(|text| text.is_ordered).map(|text| text.index);
        self.enums.iter().map(|(index, _)| *index).chain(texts).any(|it| self.note(it) == *note)
    }

    /// Decodes the used columns of a record that cannot be read as a whole. A value that does not
    /// fit because of a migration becomes NULL, and the first such column is returned with the row.
    pub fn read_separately(
        &self,
        (layout, resolution): (&Layout, &Resolution),
        payload: &[u8],
        retyped: &[usize],
        invalid_text: InvalidText,
    ) -> Result<(Row, Option<usize>), ValueError> {
        let Type::Struct(fields) = &resolution.record_type else {
            unreachable!("a source does not unwrap its columns");
        };
        let read = |index: usize| {
            let value = layout.read_field(payload, &fields[index], invalid_text)?;

            // The caller applies the corrections, so they are only tried here.
            let mut trial = vec![Value::Null; fields.len()];
            trial[index] = value.clone();
            for correction in &resolution.corrections {
                correction.apply(&mut trial, |_, _| {})?;
            }
            Ok::<_, ValueError>(value)
        };

        let mut row = vec![Value::Null; fields.len()];
        let mut misfit = None;
        for index in (0..fields.len()).filter(|index| self.is_wanted(*index)) {
            // These types hold every value of the column from which they were declared.
            let is_bounded = matches!(
                element_type(&self.fields[index].ty),
                Type::Integer | Type::Decimal { precision: ..MAX_PRECISION, .. }
            );
            match read(index) {
                Ok(value) => row[index] = value,
                Err(error) if error.kind() == ValueErrorKind::Malformed && retyped.is_empty() => {
                    return Err(error);
                }
                Err(_) if is_bounded || retyped.contains(&index) => misfit = misfit.or(Some(index)),
                Err(error) => return Err(error),
            }
        }
        Ok((row, misfit))
    }
}
