//! `DecodeLogicalDecodingMessageContent`: turns a logical message of PostgreSQL into a create
//! event, for an outbox without a table.

use super::json_payload::JsonPayload;
use crate::transforms::Configurable;
use crate::{
    ConfigDef, ConnectError, Properties, Record, Result, SchemaAndValue, SchemaBuilder, Struct,
    Transform, Value, settings,
};

const MESSAGE: &str = "io.debezium.connector.postgresql.MessageValue";

pub(in crate::transforms) struct DecodeLogicalMessage(JsonPayload);

settings! {
    struct DecodeLogicalMessageConfig {
        /// Whether null members of the content become fields.
        keeps_nulls: bool = boolean("fields.null.include").default(false);
    }
}

impl Configurable for DecodeLogicalMessage {
    fn config_def() -> ConfigDef {
        DecodeLogicalMessageConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let config = DecodeLogicalMessageConfig::declaration().parse(properties)?;
        Ok(Self(JsonPayload { keeps_nulls: config.keeps_nulls, keeps_empty_arrays: false }))
    }
}

impl Transform for DecodeLogicalMessage {
    fn apply(&mut self, record: Record) -> Result<Option<Record>> {
        let Some(message) =
            record.value.value.as_struct().filter(|it| it.schema().name() == Some(MESSAGE))
        else {
            return Ok(Some(record));
        };
        let Some(Value::Bytes(content)) = message.get("message").and_then(|it| it.get("content"))
        else {
            return Err(ConnectError::data(
                "The content of a logical message needs binary.handling.mode=bytes.",
            ));
        };
        let row = str::from_utf8(content).ok().and_then(|text| self.0.expand("", text));
        let row = row.ok_or_else(|| {
            ConnectError::data(
                "The logical message is not a JSON object that a schema can describe.",
            )
        })?;
        let kept = message.iter().filter(|(field, _)| &*field.name != "message");
        let (fields, mut values): (Vec<_>, Vec<_>) =
            kept.map(|(field, value)| (field.clone(), value.clone())).unzip();
        let schema = SchemaBuilder::structure().name(format!("{MESSAGE}.Envelope")).fields(fields);
        let schema = schema.field("after", row.schema().clone()).try_build()?;
        values.push(row.into());
        let mut event = Struct::from_values(schema, values);
        event.put("op", "c")?;
        Ok(Some(Record { key: SchemaAndValue::NULL, value: event.into(), ..record }))
    }
}
