//! Handles the marker that a change event has in place of an unchanged value.

use headwater_change_events::UnavailableValue;
use headwater_connect_data::{Record, SchemaBuilder, Struct, Value};
use headwater_connector_api::SinkRecord;
use headwater_connector_api::gaps::{Gap, GapSubject, kinds};

/// Whether a field of the row, or of an envelope's `after`, has the marker.
pub(crate) fn has_marker(record: &Record, marker: &UnavailableValue) -> bool {
    let value = &record.value.value;
    [Some(value), value.get("after")].into_iter().flatten().any(|row| match row {
        Value::Struct(fields) => fields.values().iter().any(|it| marker.matches(it)),
        Value::Map(entries) => entries.iter().any(|(_, it)| marker.matches(it)),
        _ => false,
    })
}

/// Removes the fields with the marker, so that a merge keeps the document's values.
pub(crate) fn without_markers(value: &Value, marker: &UnavailableValue) -> Value {
    let kept = |value: &Value| (!marker.matches(value)).then(|| without_markers(value, marker));
    match value {
        Value::Struct(row) => {
            let (fields, values): (Vec<_>, Vec<_>) =
                row.iter().filter_map(|(field, value)| Some((field.clone(), kept(value)?))).unzip();
            Struct::from_values(SchemaBuilder::structure().fields(fields).build(), values).into()
        }
        Value::Map(entries) => Value::Map(
            entries.iter().filter_map(|(key, value)| Some((key.clone(), kept(value)?))).collect(),
        ),
        other => other.clone(),
    }
}

/// This gap has no position, so an operator who does not need the value acknowledges it once.
pub(crate) fn overwritten_value(index: &str) -> Gap {
    let cause =
        format!("Documents of the index {index} have a marker in place of an unchanged value.");
    Gap::new(GapSubject::Resource(index.to_owned()), kinds::OVERWRITTEN_VALUE, cause).with_remedy(
        "Set write.method=upsert, or give the source table REPLICA IDENTITY FULL. Then take an \
         incremental snapshot of that table.",
    )
}

pub(crate) fn partial_document(index: &str, record: &SinkRecord) -> Gap {
    let cause = format!(
        "A document of the index {index} was created from a record that has only a marker for an \
         unchanged value, so it lacks that value."
    );
    let SinkRecord { partition, offset, .. } = record;
    Gap::new(GapSubject::Resource(index.to_owned()), kinds::UNAVAILABLE_VALUE, cause)
        .at(format_args!("offset {offset} of {}-{}", partition.topic, partition.index))
        .with_remedy("Take an incremental snapshot of the source table.")
}
