//! Declares the SQL table for a table that a source captures.

use super::Planner;
use crate::collation::ColumnOrder;
use crate::collection::{Capture, Collection, CollectionKind, Column, ColumnRole};
use crate::declaration::ColumnDeclaration;
use crate::error::{Error, Result};
use crate::expr::scope::is_pseudo_column;
use crate::format::{Format, FormatSpec};
use crate::identifier::Spellings;
use crate::types::{PostgresType, Type};

pub struct CapturedColumn {
    /// The name in the database.
    pub name: String,
    /// The name in the Avro records.
    pub field: String,
    pub ty: Type,
    pub postgres_type: Option<PostgresType>,
    /// `None` for a column that is no enum and has no collation of its own.
    pub order: Option<ColumnOrder>,
    /// The collation as the schema of the records names it, unless it is the default one.
    pub collation_name: Option<String>,
    pub declaration: ColumnDeclaration,
    pub is_key: bool,
}

/// A column's name in upper case, so that it needs no quotes, unless it needs them anyway.
fn sql_name(name: &str, all: &[CapturedColumn]) -> String {
    let upper = name.to_uppercase();
    let is_plain = name.chars().all(|it| it.is_alphanumeric() || it == '_')
        && !is_pseudo_column(&upper)
        && all.iter().filter(|it| it.name.to_uppercase() == upper).count() == 1;
    if is_plain { upper } else { name.to_owned() }
}

impl Planner<'_> {
    pub fn captured_table(
        &self,
        name: &str,
        topic: &str,
        columns: &[CapturedColumn],
        mut capture: Capture,
    ) -> Result<Collection> {
        let mut format = FormatSpec::new(Format::Avro);
        let (mut declared, mut spellings) = (Vec::new(), Spellings::default());
        for column in columns {
            let CapturedColumn { name, field, ty, postgres_type, order, collation_name, .. } =
                column;
            let (name, spelling) = (sql_name(name, columns), name);
            spellings.insert(&name, spelling);
            if !name.eq_ignore_ascii_case(field) {
                format.field_names.insert(name.clone(), field.clone());
            }
            capture.postgres_types.extend(postgres_type.map(|it| (name.clone(), it)));
            capture.rules.column_orders.extend(order.clone().map(|it| (name.clone(), it)));
            capture
                .rules
                .collation_names
                .extend(collation_name.clone().map(|it| (name.clone(), it)));

            if column.declaration != ColumnDeclaration::default() {
                capture.rules.declarations.0.insert(name.clone(), column.declaration.clone());
            }

            let role = if column.is_key { ColumnRole::Key } else { ColumnRole::Value };
            declared.push(Column { name, ty: ty.clone(), role });
        }

        let table = Collection {
            kind: CollectionKind::Table,
            key_format: format.clone(),
            value_format: format,
            statement: format!("CREATE SOURCE {} …;", capture.source),
            capture: Some(capture),
            spellings,
            ..Collection::undeclared(name, topic, declared)
        };
        self.check_source(&table)
            .map_err(|error| Error::new(format!("{name} cannot be declared: {}", error.message)))?;
        Ok(table)
    }
}
