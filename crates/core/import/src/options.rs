//! The options for importing a file's records into a topic, such as the input format and the source
//! of the record keys.

use headwater_schema::{DecimalSeparator, RecordCodec, RecordError, SchemaId};

use crate::ErrorKind;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// A JSON Lines download of the console, or the output of `consume --format json`.
    Export,
    /// JSON values one after the other, or an array of them.
    Json,
    /// CSV with a header row. Without a schema, each row becomes a JSON object of strings.
    Csv,
    /// Each line that is not blank is a value.
    Lines,
}

#[derive(Clone, Debug)]
pub enum KeySource {
    /// The record key is taken from the CSV column or JSON field with this name.
    Field(String),
    /// The key is the text before this separator. The input is then read line by line.
    Separator(String),
}

#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The input format; detected if `None`.
    pub format: Option<Format>,
    pub key: Option<KeySource>,
    pub key_schema: Option<RegisteredSchema>,
    pub value_schema: Option<RegisteredSchema>,
    /// Columns that are not a part of the value.
    pub skipped_columns: Vec<String>,
    /// The decimal separator of numbers in CSV. If `None`, it is inferred from the cell delimiter.
    pub decimal_separator: Option<DecimalSeparator>,
}

impl Options {
    pub(crate) fn key_field(&self) -> Option<&str> {
        if let Some(KeySource::Field(name)) = &self.key { Some(name) } else { None }
    }

    /// Encodes a record key. With a key schema, text that is not valid JSON for that schema is
    /// encoded as a string.
    pub(crate) fn encode_key(&self, text: &str) -> Result<Vec<u8>, ErrorKind> {
        let Some(schema) = &self.key_schema else { return Ok(text.into()) };
        let as_string = |error| {
            schema
                .encode(&serde_json::Value::from(text).to_string())
                .map_err(|_| ErrorKind::Key(error))
        };
        schema.encode(text).or_else(as_string)
    }

    pub(crate) fn encode_value(&self, text: &str) -> Result<Vec<u8>, ErrorKind> {
        self.value_schema
            .as_ref()
            .map_or_else(|| Ok(text.into()), |schema| schema.encode(text).map_err(ErrorKind::Value))
    }
}

#[derive(Clone, Debug)]
pub struct RegisteredSchema {
    pub id: SchemaId,
    pub codec: RecordCodec,
}

impl RegisteredSchema {
    /// Encodes JSON text as a record key or value with this schema, prefixed with the schema id.
    pub fn encode(&self, json: &str) -> Result<Vec<u8>, RecordError> {
        let mut bytes = self.codec.prefix(self.id);
        self.codec.from_json(json, &mut bytes).map(|()| bytes)
    }
}
