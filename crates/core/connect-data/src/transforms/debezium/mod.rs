//! Debezium's transforms of change events.

mod adjustment;
mod changed_state;
mod event_router;
mod extract_new_record_state;
mod header_to_value;
mod json_payload;
mod logical_message;
mod logical_router;
mod schema_change_filter;
mod timezone;

pub use adjustment::Adjustment;
pub(super) use changed_state::ExtractChangedRecordState;
pub(super) use event_router::EventRouter;
pub(super) use extract_new_record_state::ExtractNewRecordState;
pub(super) use header_to_value::HeaderToValue;
pub(super) use logical_message::DecodeLogicalMessage;
pub(super) use logical_router::{ByLogicalTableRouter, ToLogicalTopicRouter};
pub(super) use schema_change_filter::SchemaChangeEventFilter;
pub(super) use timezone::TimezoneConverter;

use crate::{Record, Schema, Struct};

/// The record's value if it is a change event, and not a heartbeat or another message.
fn envelope(record: &Record) -> Option<&Struct> {
    let name = record.value.schema.as_ref().and_then(Schema::name)?;
    let value = record.value.value.as_struct()?;

    // The Protobuf converter reads a message's name without its package.
    let has_short_name =
        name == "Envelope" && ["op", "source"].iter().all(|field| value.get(field).is_some());
    (has_short_name || name.ends_with(".Envelope")).then_some(value)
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
