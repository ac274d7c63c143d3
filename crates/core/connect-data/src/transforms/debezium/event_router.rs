//! `EventRouter`: turns the inserts into an outbox table into the events that they describe.

use std::sync::Arc;

use super::envelope;
use super::json_payload::JsonPayload;
use crate::transforms::Configurable;
use crate::transforms::fields::{Defaults, not_a_struct, unknown_field};
use crate::transforms::routers::RegexRouter;
use crate::{
    ConfigDef, ConnectError, Header, Properties, Record, Result, Schema, SchemaAndValue,
    SchemaBuilder, Struct, Transform, Validator, Value, choices, parsed_by, settings,
};

pub(in crate::transforms) struct EventRouter {
    id_field: String,
    key_field: String,
    payload_field: String,
    route_field: String,
    timestamp_field: Option<String>,
    version_field: Option<String>,
    additional_fields: Vec<AdditionalField>,
    ignores_missing_fields: bool,
    fails_on_update: bool,
    tombstone_on_empty_payload: bool,
    json_payload: Option<JsonPayload>,
    defaults: Defaults,
    router: RegexRouter,
    /// A cache of recently built value schemas. An equal schema is reused, because converters key
    /// their caches by the schema instance.
    schemas: Vec<Schema>,
}

struct AdditionalField {
    field: String,
    placement: Placement,
    alias: Arc<str>,
}

#[derive(Clone, Copy, PartialEq)]
enum Placement {
    Header,
    Envelope,
    Partition,
}

struct AdditionalFields(Vec<AdditionalField>);

parsed_by!(AdditionalFields, parse_additional_fields);

fn parse_additional_fields(text: &str) -> Result<AdditionalFields> {
    let parse = |entry: &str| {
        let parts: Vec<&str> = entry.split(':').map(str::trim).collect();
        let placement =
            match parts.get(1).map(|placement| placement.to_ascii_lowercase()).as_deref() {
                Some("header") if parts.len() <= 3 => Placement::Header,
                Some("envelope") if parts.len() <= 3 => Placement::Envelope,
                Some("partition") if parts.len() <= 3 => Placement::Partition,
                _ => {
                    return Err(ConnectError::config(format!(
                        "\"{entry}\" is not COLUMN:PLACEMENT[:ALIAS] with the placement header, \
                         envelope or partition"
                    )));
                }
            };
        Ok(AdditionalField {
            field: parts[0].to_owned(),
            placement,
            alias: (*parts.get(2).unwrap_or(&parts[0])).into(),
        })
    };
    text.split(',')
        .filter(|_| !text.is_empty())
        .map(parse)
        .collect::<Result<_, _>>()
        .map(AdditionalFields)
}

choices! {
    enum OnMissingField {
        Error = "error",
        Ignore = "ignore",
    }
}

choices! {
    enum OnUpdate {
        Warn = "warn",
        Error = "error",
        Fatal = "fatal",
    }
}

choices! {
    enum OnNull {
        Ignore = "ignore",
        OptionalBytes = "optional_bytes",
    }
}

choices! {
    enum OnEmptyArray {
        Ignore = "ignore",
        OptionalString = "optional_string",
    }
}

settings! {
    struct EventRouterConfig {
        /// The outbox column with the event's id, which is written to the record header named id.
        id_field: String = string("table.field.event.id").default("id");
        /// The outbox table column whose value becomes the record key.
        key_field: String = string("table.field.event.key").default("aggregateid");
        /// The outbox table column that contains the event payload, which becomes the record's
        /// value.
        payload_field: String = string("table.field.event.payload").default("payload");
        /// The outbox table column whose value becomes the record's timestamp.
        timestamp_field: Option<String> = string("table.field.event.timestamp");
        /// The column for the version of the value's schema.
        version_field: Option<String> = string("table.field.event.schema.version").low();
        /// Additional outbox columns to copy into each record, and where to put each, such as
        /// type:header:eventType,tenant:envelope.
        additional_fields: AdditionalFields = list("table.fields.additional.placement");
        /// What happens if the outbox table lacks a column that is listed in
        /// table.fields.additional.placement.
        on_missing_field: OnMissingField = string("table.field.additional.missing").default("error").low();
        /// Whether it is an error if the outbox table lacks a column that is configured as an
        /// additional field. If false, the missing column is ignored.
        fails_on_missing_field: bool = boolean("table.fields.additional.error.on.missing").default(true).low();
        /// How to handle an UPDATE of the outbox table. With fatal it is an error; otherwise the
        /// event is skipped.
        on_update: OnUpdate = string("table.op.invalid.behavior").default("warn").low();
        /// Whether a JSON object in the payload becomes a struct.
        expands_json: bool = boolean("table.expand.json.payload").default(false);
        /// How null values are handled when a JSON payload is expanded into a struct.
        on_null: OnNull = string("table.json.payload.null.behavior").default("ignore").low();
        /// Whether an empty array in an expanded JSON payload is omitted, or kept as an array of
        /// optional strings.
        on_empty_array: OnEmptyArray = string("table.json.payload.empty.array.behavior")
            .default("ignore")
            .low();
        /// The column that selects the topic.
        route_field: String = string("route.by.field").default("aggregatetype");
        /// A regular expression that is matched against the value of the route.by.field column, to
        /// derive the topic name.
        topic_regex: String = string("route.topic.regex")
            .default("(?<routedByValue>.*)")
            .validator(Validator::BacktrackingRegex)
            .low();
        /// The name of the destination topic. It can refer to the capture groups of
        /// route.topic.regex.
        topic_replacement: String = string("route.topic.replacement").default("outbox.event.${routedByValue}");
        /// Whether an empty payload becomes a tombstone.
        tombstone_on_empty_payload: bool = boolean("route.tombstone.on.empty.payload").default(false).low();
        defaults: Defaults = Defaults::setting().low();
        .only("field.name.adjustment.mode", "none", "the names in a payload are not changed");
        .ignore(&["table.field.event.type", "tracing.*"]);
    }
}

impl Configurable for EventRouter {
    fn config_def() -> ConfigDef {
        EventRouterConfig::declaration().config_def()
    }

    fn new(properties: &Properties) -> Result<Self> {
        let config = EventRouterConfig::declaration().parse(properties)?;
        Ok(Self {
            id_field: config.id_field,
            key_field: config.key_field,
            payload_field: config.payload_field,
            route_field: config.route_field,
            timestamp_field: config.timestamp_field,
            version_field: config.version_field,
            additional_fields: config.additional_fields.0,
            ignores_missing_fields: config.on_missing_field == OnMissingField::Ignore
                || !config.fails_on_missing_field,
            fails_on_update: config.on_update == OnUpdate::Fatal,
            tombstone_on_empty_payload: config.tombstone_on_empty_payload,
            json_payload: config.expands_json.then_some(JsonPayload {
                keeps_nulls: config.on_null == OnNull::OptionalBytes,
                keeps_empty_arrays: config.on_empty_array == OnEmptyArray::OptionalString,
            }),
            defaults: config.defaults,
            router: RegexRouter::with(&config.topic_regex, &config.topic_replacement)?,
            schemas: Vec::new(),
        })
    }
}

/// A column that identifies or places an event, and so gets its default in place of null.
fn column(row: &Struct, name: &str) -> Result<(Schema, Value)> {
    Defaults::Always.field(row, name)
}

fn int32(value: &Value, name: &str) -> Result<Option<i32>> {
    match value {
        Value::Null => Ok(None),
        Value::Int32(number) => Ok(Some(*number)),
        _ => Err(ConnectError::data(format!("Field '{name}' is not of type INT32"))),
    }
}

impl EventRouter {
    const MAX_SCHEMAS: usize = 64;

    fn shared(&mut self, schema: Schema) -> Schema {
        if let Some(known) = self.schemas.iter().rfind(|known| **known == schema) {
            return known.clone();
        }
        if self.schemas.len() == Self::MAX_SCHEMAS {
            self.schemas.remove(0);
        }
        self.schemas.push(schema.clone());
        schema
    }

    fn timestamp_ms(&self, event: &Struct, row: &Struct) -> Result<Option<i64>> {
        let processed_ms = event.get("ts_ms").and_then(Value::as_i64);
        let Some(name) = &self.timestamp_field else { return Ok(processed_ms) };
        match column(row, name)? {
            (_, Value::Null) => Ok(processed_ms),
            (_, Value::Timestamp(ms)) => Ok(Some(ms)),
            (schema, Value::Int64(ms)) if schema.name() == Some("io.debezium.time.Timestamp") => {
                Ok(Some(ms))
            }
            (schema, Value::Int64(us))
                if schema.name() == Some("io.debezium.time.MicroTimestamp") =>
            {
                Ok(Some(us / 1000))
            }
            (schema, Value::Int64(ns))
                if schema.name() == Some("io.debezium.time.NanoTimestamp") =>
            {
                Ok(Some(ns / 1_000_000))
            }
            (schema, _) => Err(ConnectError::data(format!(
                "Unsupported field type {schema} for event timestamp"
            ))),
        }
    }

    /// Starts the schema of the envelope struct that wraps an outbox event's payload. Returns
    /// `None` if no additional column is configured with the placement `envelope`.
    fn envelope_builder(&self, row: &Struct, route: &str) -> Result<Option<SchemaBuilder>> {
        if self
            .additional_fields
            .iter()
            .all(|additional| additional.placement != Placement::Envelope)
        {
            return Ok(None);
        }
        let name = match row.schema().name().map(|name| name.rsplit_once('.').ok_or(name)) {
            Some(Ok((namespace, last))) => format!("{namespace}.{route}.{last}"),
            Some(Err(name)) => format!("{route}.{name}"),
            None => route.to_owned(),
        };
        let version = self
            .version_field
            .as_ref()
            .map(|name| int32(&column(row, name)?.1, name))
            .transpose()?
            .flatten();
        Ok(Some(
            version.into_iter().fold(SchemaBuilder::structure().name(name), SchemaBuilder::version),
        ))
    }

    fn route(&mut self, event: &Struct, row: &Struct) -> Result<Record> {
        let Value::String(route) = column(row, &self.route_field)?.1 else {
            return Err(ConnectError::data(format!(
                "Field '{}' is null or not of type STRING",
                self.route_field
            )));
        };
        let ((key_schema, key), (id_schema, id)) =
            (column(row, &self.key_field)?, column(row, &self.id_field)?);
        let mut record = Record::new(
            self.router.route(&route)?,
            SchemaAndValue::new(key_schema, key),
            SchemaAndValue::NULL,
        );
        record.timestamp_ms = self.timestamp_ms(event, row)?;
        record.headers.push(Header::new("id", SchemaAndValue::new(id_schema, id)));

        let (mut schema, mut payload) = self.defaults.field(row, &self.payload_field)?;
        let is_empty =
            payload.is_null() || payload.as_str().is_some_and(|text| text.trim().is_empty());
        if let Some(expanded) = self
            .json_payload
            .zip(payload.as_str())
            .and_then(|(json, text)| json.expand(&self.payload_field, text))
        {
            (schema, payload) = (expanded.schema().clone(), expanded.into());
        }
        let mut builder = self
            .envelope_builder(row, &route)?
            .map(|builder| builder.field("payload", schema.clone()));
        let mut values = vec![payload];
        for AdditionalField { field, placement, alias } in &self.additional_fields {
            let (schema, value) = match self.defaults.field(row, field) {
                Err(_) if self.ignores_missing_fields => continue,
                found => found?,
            };
            match placement {
                Placement::Header => record
                    .headers
                    .push(Header::new(alias.clone(), SchemaAndValue::new(schema, value))),
                Placement::Partition => record.partition = int32(value.or_default(&schema), field)?,
                Placement::Envelope => {
                    builder = builder.map(|builder| builder.field(alias.clone(), schema));
                    values.push(value);
                }
            }
        }
        record.value = match builder {
            _ if is_empty && self.tombstone_on_empty_payload => SchemaAndValue::NULL,
            Some(builder) => Struct::from_values(self.shared(builder.try_build()?), values).into(),
            None => SchemaAndValue::new(self.shared(schema), values.swap_remove(0)),
        };
        Ok(record)
    }
}

impl Transform for EventRouter {
    fn apply(&mut self, mut record: Record) -> Result<Option<Record>> {
        let Some(event) = envelope(&record) else {
            return Ok(Some(record).filter(|record| !record.is_tombstone()));
        };
        match event.get("op").and_then(Value::as_str) {
            Some("u") if self.fails_on_update => {
                return Err(ConnectError::data("Unexpected update of a row of the outbox table"));
            }
            Some("u" | "d" | "t") => return Ok(None),
            _ => {}
        }
        let after = event.get("after").ok_or_else(|| unknown_field("after"))?;
        let mut routed = self.route(
            event,
            after.as_struct().ok_or_else(|| not_a_struct(after, "Read Outbox Event"))?,
        )?;
        record.headers.append(&mut routed.headers);
        Ok(Some(Record { headers: record.headers, offset: record.offset, ..routed }))
    }
}
