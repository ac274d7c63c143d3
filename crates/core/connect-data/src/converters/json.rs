//! `JsonConverter`, with and without the envelope of `schema` and `payload`.

use std::collections::BTreeMap;

use crate::json::{self, DecimalFormat, Members, Options};
use crate::{
    ConfigDef, ConnectError, Converter, Defaults, ErrorKind, Properties, Result, Schema,
    SchemaAndValue, SchemaCache, Written, settings,
};

/// The size limit of the cache of parsed schemas, in bytes. The cache is cleared when it is full.
const MAX_CACHED_SCHEMA_BYTES: usize = 4 << 20;

settings! {
    pub(super) struct JsonConfig {
        .group("Schemas");
        /// Whether each key or value is an object with its schema and its payload.
        has_schemas: bool = boolean("schemas.enable").default(true).high();
        .define(int("schemas.cache.size").default(1000).ignored());
        /// For sinks with schemas.enable: the schema of all records, which then have no envelope.
        fixed_schema: Option<String> = string("schema.content");
        .group("Serialization");
        /// How decimals are written. Both formats are read.
        decimal_format: DecimalFormat = string("decimal.format").default("BASE64").low();
        defaults: Defaults = Defaults::setting().low();
    }
}

pub(super) fn config_def() -> ConfigDef {
    JsonConfig::declaration().config_def()
}

pub(super) fn create(properties: &Properties) -> Result<Box<dyn Converter>> {
    let mut config = JsonConfig::declaration().parse(properties)?;
    if properties.get("converter.type").is_some_and(|it| it == "key") {
        config.defaults = config.defaults.or_always();
    }
    config.converter()
}

impl JsonConfig {
    pub(super) fn converter(&self) -> Result<Box<dyn Converter>> {
        let options = Options {
            defaults: self.defaults,
            numeric_decimals: self.decimal_format == DecimalFormat::Numeric,
        };
        let fixed_schema =
            json::read_schema(self.fixed_schema.as_deref().unwrap_or("null"), options).map_err(
                |error| {
                    error
                        .with_kind(ErrorKind::Config)
                        .context("Invalid value for configuration schema.content")
                },
            )?;
        Ok(Box::new(JsonConverter {
            options,
            has_schemas: self.has_schemas,
            fixed_schema,
            written: SchemaCache::default(),
            parsed: BTreeMap::new(),
            parsed_bytes: 0,
            last: None,
        }))
    }
}

struct JsonConverter {
    options: Options,
    has_schemas: bool,
    fixed_schema: Option<Schema>,
    /// A cache of each schema's serialized JSON.
    written: SchemaCache<Vec<u8>>,
    /// The parsed schemas, keyed by their JSON.
    parsed: BTreeMap<String, Option<Schema>>,
    parsed_bytes: usize,
    /// A cache of the last JSON envelope's text before its payload, and the schema parsed from it.
    /// The schema makes up most of a record, and comparing its text is far cheaper than parsing it
    /// again.
    last: Option<(String, Option<Schema>)>,
}

impl JsonConverter {
    fn read(&self, text: &str, schema: Option<Schema>) -> Result<SchemaAndValue> {
        let value = json::read(text, schema.as_ref(), self.options)?;
        Ok(SchemaAndValue { value, schema })
    }

    fn read_with_last_schema(&self, bytes: &[u8]) -> Option<SchemaAndValue> {
        let (start, schema) = self.last.as_ref()?;
        let payload = bytes.strip_prefix(start.as_bytes())?.strip_suffix(b"}")?;
        self.read(str::from_utf8(payload).ok()?, schema.clone()).ok()
    }

    fn read_envelope(&mut self, text: &str) -> Result<SchemaAndValue> {
        let members = Members::parse(text)?.filter(|members| members.iter().len() == 2);
        let Some((schema_text, payload)) =
            members.and_then(|members| members.get("schema").zip(members.get("payload")))
        else {
            return Err(ConnectError::data(
                "JsonConverter with schemas.enable requires \"schema\" and \"payload\" fields and \
                 may not contain additional fields. If you are trying to deserialize plain JSON \
                 data, set schemas.enable=false in your converter configuration.",
            ));
        };
        let schema = self.parse_schema(schema_text)?;
        self.last = Some((format!("{{\"schema\":{schema_text},\"payload\":"), schema.clone()));
        self.read(payload, schema)
    }

    fn parse_schema(&mut self, text: &str) -> Result<Option<Schema>> {
        if let Some(schema) = self.parsed.get(text) {
            return Ok(schema.clone());
        }
        let schema = json::read_schema(text, self.options)?;
        if self.parsed_bytes > MAX_CACHED_SCHEMA_BYTES {
            self.parsed.clear();
            self.parsed_bytes = 0;
        }
        self.parsed_bytes += text.len();
        self.parsed.insert(text.to_owned(), schema.clone());
        Ok(schema)
    }
}

impl Converter for JsonConverter {
    fn serialize(&mut self, data: &SchemaAndValue, out: &mut Vec<u8>) -> Result<Written> {
        let schema = data.schema.as_ref();
        let options = self.options;
        if schema.is_none() && data.value.is_null() {
            return Ok(Written::Null);
        }
        if !self.has_schemas {
            return json::write(out, schema, &data.value, options).map(|()| Written::Bytes);
        }
        out.extend_from_slice(b"{\"schema\":");
        out.extend_from_slice(match schema {
            Some(schema) => self.written.get_or_try_insert(schema, || {
                let mut text = Vec::new();
                json::write_schema(&mut text, Some(schema), options).map(|()| text)
            })?,
            None => b"null",
        });
        out.extend_from_slice(b",\"payload\":");
        json::write(out, schema, &data.value, options)?;
        out.push(b'}');
        Ok(Written::Bytes)
    }

    fn deserialize(&mut self, bytes: Option<&[u8]>) -> Result<SchemaAndValue> {
        let Some(bytes) = bytes else { return Ok(SchemaAndValue::NULL) };
        if let Some(data) = self.read_with_last_schema(bytes) {
            return Ok(data);
        }
        let text = str::from_utf8(bytes).map_err(|error| {
            ConnectError::data(format!("Invalid JSON: {error}")).with_source(error)
        })?;
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        match (self.has_schemas, &self.fixed_schema) {
            (false, _) if text.trim().is_empty() => Ok(SchemaAndValue::NULL),
            (false, _) => self.read(text, None),
            (true, Some(schema)) => self.read(text, Some(schema.clone())),
            (true, None) => self.read_envelope(text),
        }
    }
}
