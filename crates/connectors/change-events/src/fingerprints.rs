//! Short texts that show whether a schema has changed in a way that matters for earlier records.
//! Connectors store them in source offsets, so these functions must not change.

use headwater_connect_data::{Schema, SchemaType};
use md5::{Digest as _, Md5};

use crate::values::to_hex;

/// Identifies how a field represents its column's values. It ignores what leaves each value as it
/// is: the width of an integer, NOT NULL, the default, comments, and the labels of an enum.
pub fn representation(schema: &Schema) -> String {
    let mut text = match schema.schema_type() {
        SchemaType::Int8 | SchemaType::Int16 | SchemaType::Int32 | SchemaType::Int64 => "INTEGER",
        other => other.name(),
    }
    .to_owned();

    // The name of a string's schema, such as `Json` or `Enum`, does not change how it is read.
    if schema.schema_type() != SchemaType::String {
        text.extend(schema.name().map(|name| format!(" {name}")));
    }
    for name in ["scale", "masked", "truncateLength"] {
        text.extend(schema.parameter(name).map(|value| format!(" {name}={value}")));
    }
    text.extend(schema.value_schema().map(|items| format!(" of {}", representation(items))));
    text
}

/// A hash of everything that a converter may write into the bytes of a key, from which the producer
/// chooses the partition. It is empty for a table without a key.
pub fn key_fingerprint(key: Option<&Schema>) -> String {
    key.map_or_else(String::new, |key| to_hex(&Md5::digest(describe(key).to_string())[..8]))
}

fn describe(schema: &Schema) -> serde_json::Value {
    let fields = schema.fields().iter().map(|field| (&*field.name, describe(&field.schema)));
    serde_json::json!([
        schema.schema_type().name(),
        schema.name(),
        schema.is_optional(),
        schema.doc(),
        schema.default_value().map(ToString::to_string),
        schema.parameters(),
        Vec::from_iter(fields),
        schema.value_schema().map(describe),
    ])
}

#[cfg(test)]
mod tests {
    use headwater_connect_data::SchemaBuilder;

    use super::*;

    #[test]
    fn any_change_of_a_key_counts_but_only_a_new_representation_of_a_value() {
        let fields = [
            SchemaBuilder::new(SchemaType::Int32),
            SchemaBuilder::new(SchemaType::Int64),
            SchemaBuilder::new(SchemaType::Int32).default_value(0),
            SchemaBuilder::decimal(2),
        ]
        .map(SchemaBuilder::build);
        let decimal = "BYTES org.apache.kafka.connect.data.Decimal scale=2";
        assert_eq!(
            fields.each_ref().map(representation),
            ["INTEGER", "INTEGER", "INTEGER", decimal]
        );

        let keys = fields.map(|field| SchemaBuilder::structure().field("id", field).build());
        let fingerprints = keys.each_ref().map(|key| key_fingerprint(Some(key)));
        assert_eq!(
            fingerprints,
            ["734beba83b531e1d", "e97478436d0f628d", "9598a22b1a43e7f3", "a33099776bc93d43"]
        );
    }
}
