//! The options for importing a file's records into a topic, such as the input format and the source
//! of the record keys.

use std::sync::Arc;

use headwater_schema::{
    AvroType, DecimalForms, DecimalSeparator, RecordCodec, RecordError, SchemaId,
};
use headwater_text::Charset;

use crate::flat_avro::FlatRecord;
use crate::{CellTypes, ErrorKind};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// A JSON Lines download of the console, or the output of `consume --format json`.
    Export,
    /// The output of `kcat -J`.
    Kcat,
    /// JSON arrays, each element of which is a value.
    JsonArray,
    /// JSON values one after the other, or an array of them.
    Json,
    /// Like `Json`, in Avro's JSON encoding, as `kafka-avro-console-consumer` prints it.
    AvroJson,
    /// The tab-separated text of PostgreSQL's `COPY` and of `mysql --batch`, with a header row.
    Escaped,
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

/// How a CSV cell such as `0x41FF` is read into a field of bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum HexCells {
    /// As hexadecimal digits.
    #[default]
    Bytes,
    /// The same, with a warning.
    AssumedBytes,
    /// Like any other text: as its characters in Avro, and as Base64 in Protobuf.
    Text,
}

#[derive(Clone, Debug, Default)]
pub struct Options {
    /// The input format; detected if `None`.
    pub format: Option<Format>,
    /// The charset of input without a byte order mark.
    pub charset: Charset,
    /// The number of lines to skip at the start, such as a title.
    pub skipped_lines: u64,
    pub key: Option<KeySource>,
    pub key_schema: Option<RegisteredSchema>,
    pub value_schema: Option<RegisteredSchema>,
    /// Columns that are not a part of the value.
    pub skipped_columns: Vec<String>,
    /// The decimal separator of numbers in CSV. If `None`, it is inferred from the cell delimiter.
    pub decimal_separator: Option<DecimalSeparator>,
    /// The text of an unquoted cell that stands for null.
    pub null_text: Option<String>,
    pub hex_cells: HexCells,
    pub cell_types: CellTypes,
    /// The text of a key or value that stands for null, in lines and in JSON.
    pub null_marker: Option<String>,
}

impl Options {
    /// Encodes a key that does not come from the input.
    pub fn key_of(&self, text: &str) -> Result<Vec<u8>, ErrorKind> {
        self.encode_key(text, &mut DecimalForms::default())
    }

    pub(crate) fn infers_types(&self) -> bool {
        !matches!(self.cell_types, CellTypes::Strings)
    }

    pub(crate) fn key_field(&self) -> Option<&str> {
        if let Some(KeySource::Field(name)) = &self.key { Some(name) } else { None }
    }

    /// Encodes a record key. With a key schema, text that is not valid JSON for that schema is
    /// encoded as a string.
    pub(crate) fn encode_key(
        &self,
        text: &str,
        decimals: &mut DecimalForms,
    ) -> Result<Vec<u8>, ErrorKind> {
        let Some(schema) = &self.key_schema else { return Ok(text.into()) };
        schema.encode_noting(text, decimals).or_else(|error| {
            let string = serde_json::Value::from(text).to_string();
            schema.encode_noting(&string, decimals).map_err(|_| ErrorKind::Key(error))
        })
    }

    pub(crate) fn encode_value(
        &self,
        text: &str,
        decimals: &mut DecimalForms,
    ) -> Result<Vec<u8>, ErrorKind> {
        let Some(schema) = &self.value_schema else { return Ok(text.into()) };
        schema.encode_noting(text, decimals).map_err(ErrorKind::Value)
    }
}

#[derive(Clone, Debug)]
pub struct RegisteredSchema {
    pub id: SchemaId,
    pub codec: RecordCodec,
    flat: Option<Arc<FlatRecord>>,
}

impl RegisteredSchema {
    pub fn new(id: SchemaId, codec: RecordCodec) -> Self {
        Self { id, codec, flat: None }
    }

    /// Encodes JSON faster if `root`, which must be the codec's type, is a record of scalars.
    #[must_use]
    pub fn with_avro_type(self, root: Option<AvroType<'_>>) -> Self {
        Self { flat: root.and_then(FlatRecord::new).map(Arc::new), ..self }
    }

    /// Encodes JSON text as a record key or value with this schema, prefixed with the schema id.
    pub fn encode(&self, json: &str) -> Result<Vec<u8>, RecordError> {
        self.encode_noting(json, &mut DecimalForms::default())
    }

    /// Like [`Self::encode`], and adds the forms of the text's decimals to `decimals`.
    fn encode_noting(
        &self,
        json: &str,
        decimals: &mut DecimalForms,
    ) -> Result<Vec<u8>, RecordError> {
        let prefix = || self.codec.prefix(self.id);
        if let Some(bytes) = self.flat.as_ref().and_then(|flat| flat.encode(json, prefix())) {
            return Ok(bytes);
        }

        let mut bytes = prefix();
        *decimals = decimals.union(self.codec.encode_json(json, &mut bytes)?);
        Ok(bytes)
    }
}
