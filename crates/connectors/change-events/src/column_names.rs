//! Carries the names of a table's columns in the schema of its rows, whose field names are adjusted.
//!
//! Each field's schema has its column's name as a parameter. But Avro defines a record type only
//! once, so a reader finds the parameters of the first such field in all later ones. If the name of
//! such a later column was adjusted, the schema of the row has it instead.

use headwater_connect_data::{Field, Schema, SchemaType};
use headwater_connector_api::provisioning::COLUMN_NAME;

use crate::Adjustment;

/// The name of a row's parameter with the column's name for `field`.
fn row_parameter(field: &str) -> String {
    format!("headwater.column.name.{field}")
}

/// Adds the column names that Avro would lose to the schema of a row. Most rows have none.
pub fn with_repeated_records(row: Schema) -> Schema {
    let mut builder = row.to_builder();
    let mut records = Vec::new();
    for Field { name, schema } in row.fields() {
        let item = schema.value_schema().unwrap_or(schema);
        if item.schema_type() != SchemaType::Struct {
            continue;
        }

        let adjusted = schema.parameter(COLUMN_NAME).filter(|column| *column != &**name);
        if !records.contains(&item.name()) {
            records.push(item.name());
        } else if let Some(column) = adjusted.filter(|_| schema.value_schema().is_none()) {
            builder = builder.parameter(row_parameter(name), column);
        }
    }
    builder.build()
}

/// The name of the column for a field of `row`; `None` if the schema does not have it.
pub fn of_field<'a>(row: &'a Schema, Field { name, schema }: &'a Field) -> Option<&'a str> {
    let is_own = |column: &&str| {
        let adjustments = [Adjustment::None, Adjustment::Avro, Adjustment::AvroUnicode];
        adjustments.iter().any(|adjustment| adjustment.field_name(column) == **name)
    };
    row.parameter(&row_parameter(name)).or_else(|| schema.parameter(COLUMN_NAME).filter(is_own))
}

#[cfg(test)]
mod tests {
    use headwater_connect_data::SchemaBuilder;

    use super::*;

    fn decimal(column: &str) -> Schema {
        SchemaBuilder::structure().name("Decimal").parameter(COLUMN_NAME, column).build()
    }

    fn row(columns: &[&str]) -> Schema {
        let field = |column: &&str| Field {
            name: Adjustment::Avro.field_name(column).into(),
            schema: decimal(column),
        };
        SchemaBuilder::structure().fields(columns.iter().map(field)).build()
    }

    #[test]
    fn a_schema_that_loses_no_name_is_unchanged() {
        let row = row(&["net price", "tax"]);

        assert_eq!(with_repeated_records(row.clone()), row);
    }

    #[test]
    fn a_field_never_gets_the_name_of_an_earlier_column() {
        let written = with_repeated_records(row(&["net price", "tax", "tax rate"]));

        let mut read = SchemaBuilder::structure();
        for (name, value) in written.parameters() {
            read = read.parameter(name, value);
        }
        for field in written.fields() {
            read = read.field(field.name.clone(), decimal("net price"));
        }
        let read = read.build();

        let names = Vec::from_iter(read.fields().iter().map(|field| of_field(&read, field)));
        assert_eq!(names, [Some("net price"), None, Some("tax rate")]);
    }
}
