//! Avro binary encoding without a schema registry, for Avro container files. A top-level `bytes`
//! value has a length prefix here, which it lacks in a Kafka record.

use headwater_connect_data::{
    ConnectError, Defaults, ErrorKind, Result, Schema, SchemaAndValue, Value, json,
};
use headwater_schema::SchemaType;

use super::{Reader, write};
use crate::settings::Options;

/// The Avro conversion options: names that are invalid in Avro are sanitized, and a null is not
/// replaced by its field's default.
fn options(has_connect_metadata: bool) -> Options {
    Options {
        has_connect_metadata,
        scrubs_names: true,
        json: json::Options { defaults: Defaults::Never, numeric_decimals: false },
        ..Options::default()
    }
}

/// Writes the values of one Connect schema, or values without a schema.
pub struct AvroDatumWriter {
    schema: Option<Schema>,
    schema_text: String,
    options: Options,
}

impl AvroDatumWriter {
    /// Creates a writer of Avro data for a Connect schema. `has_connect_metadata` corresponds to
    /// the converter setting `connect.meta.data`.
    pub fn new(schema: Option<&Schema>, has_connect_metadata: bool) -> Result<Self> {
        let options = options(has_connect_metadata);
        Ok(Self {
            schema: schema.cloned(),
            schema_text: write::schema_text(schema, &options)?,
            options,
        })
    }

    /// The Avro schema in JSON.
    pub fn schema_text(&self) -> &str {
        &self.schema_text
    }

    /// Appends a value. After an error, `out` may end with a part of it.
    pub fn write(&self, out: &mut Vec<u8>, value: &Value) -> Result<()> {
        match &self.schema {
            Some(schema) => write::write_value(out, schema, value, &self.options),
            None => write::write(out, None, value, &self.options),
        }
    }
}

/// Reads the values of one Avro schema.
pub struct AvroDatumReader(Reader);

impl AvroDatumReader {
    pub fn new(schema_text: &str) -> Result<Self> {
        let schema = headwater_schema::Schema::parse(SchemaType::Avro, schema_text, &[])
            .map_err(|error| ConnectError::from_source(ErrorKind::Data, error))?;
        Reader::new(&schema, &options(true)).map(Self)
    }

    /// Reads the first value of `rest`, and advances past it.
    pub fn read(&self, rest: &mut &[u8]) -> Result<SchemaAndValue> {
        self.0.read_datum(rest)
    }
}
