//! Debezium's `CloudEventsConverter`: change events as structured CloudEvents 1.0 in JSON.

use jiff::Timestamp;

use super::json::JsonConfig;
use crate::change_event::is_envelope;
use crate::json::{self, Members, Options};
use crate::{
    ConfigDef, ConnectError, Converter, Properties, Result, Schema, SchemaAndValue, SchemaBuilder,
    SchemaCache, Struct, Value, Written, settings,
};

/// The mapping of one connector's change events to CloudEvents.
struct Origin {
    connector: &'static str,
    /// The components of a CloudEvents id that follow the connector name. Each is a label and the
    /// field of the change event's source block that supplies its value.
    id: &'static [(&'static str, &'static str)],
    /// The fields of the Debezium envelope that are copied into the CloudEvent's data attribute. An
    /// empty list means all fields.
    data: &'static [&'static str],
}

const ORIGINS: &[Origin] = &[
    Origin {
        connector: "postgresql",
        id: &[("lsn", "lsn"), ("txId", "txId"), ("sequence", "sequence")],
        data: &["before", "after"],
    },
    Origin {
        connector: "mysql",
        id: &[("file", "file"), ("pos", "pos")],
        data: &["before", "after"],
    },
    Origin { connector: "mariadb", id: &[("file", "file"), ("pos", "pos")], data: &[] },
    Origin {
        connector: "mongodb",
        id: &[("ts", "ts_ms"), ("ord", "ord")],
        data: &["before", "after", "updateDescription"],
    },
];

const AVRO: &str = "CloudEvents in Avro need the Java worker.";
const HEADERS: &str = "attributes from headers need the Java worker.";
const METADATA: &str = "value,id:generate,type:generate,traceparent:header,dataSchemaName:generate";

settings! {
    struct CloudEventsConfig {
        /// Whether each CloudEvent includes Debezium's extension attributes, whose names start with
        /// iodebezium.
        has_extensions: bool = boolean("extension.attributes.enable").default(true);
        .only("serializer.type", "json", AVRO);
        .only("data.serializer.type", "json", AVRO);
        .define(list("metadata.source").default(METADATA).refused(HEADERS));
        .define(boolean("opentelemetry.tracing.attributes.enable").default(false).refused(HEADERS));
        .ignore(&["schema.name.adjustment.mode", "schema.cloudevents.name"]);
        .ignore(&["schema.data.name.source.header.enable", "avro.*"]);
        data: JsonConfig = JsonConfig::declaration().prefixed("json.");
    }
}

pub(super) fn config_def() -> ConfigDef {
    CloudEventsConfig::declaration().config_def()
}

pub(super) fn create(properties: &Properties) -> Result<Box<dyn Converter>> {
    let config = CloudEventsConfig::declaration().parse(properties)?;
    Ok(Box::new(CloudEventsConverter {
        data: config.data.converter()?,
        data_schemas: SchemaCache::default(),
        has_extensions: config.has_extensions,
    }))
}

struct CloudEventsConverter {
    data: Box<dyn Converter>,
    /// The schemas of the `data` attribute, keyed by the envelope's schema.
    data_schemas: SchemaCache<Schema>,
    has_extensions: bool,
}

impl Converter for CloudEventsConverter {
    /// Serializes a Debezium change event as a CloudEvent. As in Debezium, the result is null for
    /// heartbeats, transaction boundaries and schema changes.
    fn serialize(&mut self, data: &SchemaAndValue, out: &mut Vec<u8>) -> Result<Written> {
        let name = data.schema.as_ref().and_then(Schema::name).unwrap_or_default();
        let envelope = match &data.value {
            Value::Struct(envelope) if is_envelope(envelope.schema()) => envelope,
            value if value.is_null() || name.starts_with("io.debezium.connector.") => {
                return Ok(Written::Null);
            }
            // Reject a record without a change event envelope, such as a flattened row. Debezium
            // writes null for it, which consumers mistake for a delete.
            _ => {
                return Err(ConnectError::data(
                    "CloudEventsConverter needs a change event with its envelope.",
                ));
            }
        };

        let source = envelope.get("source").and_then(Value::as_struct);
        let connector = source.and_then(|source| source.get("connector")?.as_str());
        let (source, origin) = source
            .zip(ORIGINS.iter().find(|origin| Some(origin.connector) == connector))
            .ok_or_else(|| {
                ConnectError::data(
                    "The change event is not from PostgreSQL, MySQL, MariaDB or MongoDB.",
                )
            })?;

        out.push(b'{');
        write_context(out, source, origin)?;
        if self.has_extensions {
            write_extensions(out, envelope, source)?;
        }

        let schema = self.data_schemas.get_or_try_insert(envelope.schema(), || {
            let fields = envelope
                .schema()
                .fields()
                .iter()
                .filter(|field| origin.data.is_empty() || origin.data.contains(&&*field.name));
            SchemaBuilder::structure()
                .name(format!("io.debezium.connector.{}.Data", origin.connector))
                .fields(fields.cloned())
                .try_build()
        })?;
        let values =
            schema.fields().iter().map(|field| envelope.get(&field.name).cloned().into()).collect();

        out.extend_from_slice(b"\"data\":");
        let written =
            self.data.serialize(&Struct::from_values(schema.clone(), values).into(), out)?;
        out.push(b'}');
        Ok(written)
    }

    fn deserialize(&mut self, bytes: Option<&[u8]>) -> Result<SchemaAndValue> {
        let Some(bytes) = bytes else { return Ok(SchemaAndValue::NULL) };
        let invalid = || {
            ConnectError::data(
                "The value is not a CloudEvent in JSON with id, source, specversion and type.",
            )
        };
        let is_event = |members: &Members<'_>| {
            ["id", "source", "specversion", "type"].iter().all(|name| members.get(name).is_some())
        };
        let members = Members::parse(str::from_utf8(bytes).map_err(|_| invalid())?)?
            .filter(is_event)
            .ok_or_else(invalid)?;
        let entries = members.iter().map(|(name, text)| {
            let value = match name {
                "data" => self.data.deserialize(Some(text.as_bytes()))?.value,
                _ => json::read(text, None, Options::default())?,
            };
            Ok((name.into(), value))
        });
        Ok(SchemaAndValue::schemaless(Value::map(entries.collect::<Result<_>>()?)))
    }
}

fn write_context(out: &mut Vec<u8>, source: &Struct, origin: &Origin) -> Result<()> {
    let field = |name| source.get(name).unwrap_or(&Value::Null);
    let time = field("ts_ms").as_i64().and_then(|ms| Timestamp::from_millisecond(ms).ok());
    let time =
        time.ok_or_else(|| ConnectError::data("The change event has no valid source.ts_ms."))?;
    let mut id = format!("name:{}", field("name"));
    id.extend(origin.id.iter().map(|(label, name)| format!(";{label}:{}", field(name))));
    let attributes = [
        ("id", id),
        ("source", format!("/debezium/{}/{}", origin.connector, field("name"))),
        ("specversion", "1.0".to_owned()),
        ("type", format!("io.debezium.connector.{}.DataChangeEvent", origin.connector)),
        ("time", format!("{time:.3}")),
        ("datacontenttype", "application/json".to_owned()),
    ];
    attributes.into_iter().try_for_each(|(name, text)| write_attribute(out, name, &text.into()))
}

fn write_extensions(out: &mut Vec<u8>, envelope: &Struct, source: &Struct) -> Result<()> {
    let mut write = |prefix: &str, name: &str, value: Option<&Value>| {
        let name: String =
            prefix.chars().chain(name.chars().filter(char::is_ascii_alphanumeric)).collect();
        write_attribute(out, &name, value.unwrap_or(&Value::Null))
    };
    write("iodebezium", "op", envelope.get("op"))?;
    for (field, value) in source.iter() {
        write("iodebezium", &field.name, Some(value.or_default(&field.schema)))?;
    }
    for name in ["id", "total_order", "data_collection_order"] {
        write("iodebeziumtx", name, envelope.get("transaction").and_then(|block| block.get(name)))?;
    }
    Ok(())
}

fn write_attribute(out: &mut Vec<u8>, name: &str, value: &Value) -> Result<()> {
    json::write_string(out, name);
    out.push(b':');
    match value {
        // Write 64-bit integers as strings, because CloudEvents integers have only 32 bits.
        Value::Int64(number) => json::write_string(out, &number.to_string()),
        other => json::write(out, None, other, Options::default())?,
    }
    out.push(b',');
    Ok(())
}
