//! Recognizes Debezium's change events. The worker, the transforms and the sinks share these rules.

use crate::{Record, Schema, Struct};

/// Whether values of this schema are the envelopes of change events.
pub fn is_envelope(schema: &Schema) -> bool {
    let has = |field| schema.field(field).is_some();
    match schema.name().and_then(|name| name.strip_suffix("Envelope")) {
        None => false,
        Some(package) if package.ends_with('.') => true,
        // The Protobuf converter reads a message's name without its package.
        Some(prefix) => has("op") && (has("after") || prefix.is_empty() && has("source")),
    }
}

/// The record's value if it is a whole change event, and not a heartbeat or another message.
pub fn envelope(record: &Record) -> Option<&Struct> {
    record.value.value.as_struct().filter(|value| is_envelope(value.schema()))
}

/// Whether the record is a change event, whole or after `ExtractNewRecordState`.
pub fn is_change_event(record: &Record) -> bool {
    envelope(record).is_some() || record.headers.iter().any(|it| is_event_header(it.key.as_bytes()))
}

/// Whether the record is the change event of an update: whole, or unwrapped with `op` among the
/// fields or headers that `ExtractNewRecordState` adds.
pub fn is_update(record: &Record) -> bool {
    const ADDED: &str = "__op";
    let header = || record.headers.iter().find(|it| &*it.key == ADDED).map(|it| &it.value.value);
    let operation = match envelope(record) {
        Some(event) => event.get("op"),
        None => record.value.value.get(ADDED).or_else(header),
    };
    operation.is_some_and(|it| it.as_str() == Some("u"))
}

/// Whether only change events have a header of this name.
pub fn is_event_header(name: &[u8]) -> bool {
    name.starts_with(b"__debezium.")
}

/// The record's key if it is the primary key of a captured table.
pub fn primary_key(record: &Record) -> Option<&Struct> {
    let key = record.key.value.as_struct()?;
    key.schema().name()?.ends_with(".Key").then_some(key)
}

/// The qualified name of the table, if the record is a truncate event.
pub fn truncated_table(record: &Record) -> Option<String> {
    let event = &record.value.value;
    event.get("op").filter(|op| op.as_str() == Some("t"))?;

    let text = |name| event.get("source")?.get(name)?.as_str();
    Some(format!("{}.{}", text("schema").or_else(|| text("db"))?, text("table")?))
}

/// Whether this is the schema of an event's `source.snapshot`. Debezium's versions allow different
/// markers between these.
pub(crate) fn is_snapshot_marker(schema: &Schema) -> bool {
    let has_markers = |list: &str| list.starts_with("true,") && list.contains(",last,false");
    schema.name() == Some("io.debezium.data.Enum")
        && schema.parameter("allowed").is_some_and(has_markers)
}

/// Whether a field of `parent` holds a user's data. Debezium's own structs do not, and the `before`
/// of an event has nulls in place of unknown values.
pub(crate) fn is_data(parent: &Schema, field: &str) -> bool {
    let is_metadata = parent.name().is_some_and(|name| name.starts_with("io.debezium."));
    !(is_metadata || field == "before" && is_envelope(parent))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{SchemaAndValue, SchemaBuilder, SchemaType, Value};

    #[test]
    fn a_change_event_is_recognized_without_the_package_of_its_name() {
        for (name, first, is_event) in [
            ("shop.orders.Envelope", "op", true),
            ("Envelope", "op", true),
            ("Envelope", "sender", false),
            ("Order", "op", false),
        ] {
            let text = || SchemaBuilder::new(SchemaType::String).optional().build();
            let schema =
                SchemaBuilder::structure().name(name).field(first, text()).field("source", text());
            let value = Struct::from_values(schema.build(), vec![Value::Null, Value::Null]);
            let record = Record::new("t", SchemaAndValue::NULL, value.into());
            assert_eq!(envelope(&record).is_some(), is_event, "{name} {first}");
        }
    }
}
