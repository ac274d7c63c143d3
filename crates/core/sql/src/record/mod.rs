//! Reads and writes the records of a stream or table. This combines the formats with the schemas
//! that the [`Host`] looks up.

mod captured;
pub(crate) mod infer;
mod key_rewriter;
pub(crate) mod migration;
mod queue;
mod resolutions;
mod row_reader;
mod row_writer;

use std::sync::Arc;

use headwater_schema::Frame;
use headwater_topology::{self as topology, FormatError, Part};

use crate::collection::{Collection, CollectionKind, Column, ColumnRole};
use crate::error::{Result, ValueError};
use crate::format::{Format, FormatSpec, JsonStyle, kafka, subject, write_json};
use crate::host::Host;
use crate::types::{Field, Type};
use crate::value::{Row, Value};

pub use key_rewriter::KeyRewriter;
pub use queue::{QueuedRecord, RecordBlock, RecordQueue};
pub use resolutions::ColumnRemoval;
pub(crate) use row_reader::{REFRESH_ADVICE, RowReader};
pub(crate) use row_writer::{RowWriter, holds};

/// Serializes rows for the topic of a source.
pub struct RecordWriter {
    source: Collection,
    pub(crate) key: RowWriter,
    pub(crate) value: RowWriter,
}

/// The key and the value of a record.
type Parts = (Option<Vec<u8>>, Option<Vec<u8>>);

impl RecordWriter {
    /// Creates a writer, and registers the key and value schemas that it needs.
    pub fn new(source: &Collection, host: &Arc<dyn Host>) -> Result<RecordWriter> {
        let writer = |part| {
            RowWriter::new(
                source.format(part),
                &source.fields(part),
                &subject(&source.topic, part),
                host,
            )
            .map(|writer| writer.counting_lost_nulls(&source.topic))
        };
        Ok(RecordWriter {
            source: source.clone(),
            key: writer(Part::Key)?,
            value: writer(Part::Value)?,
        })
    }

    /// Serializes a record's key and value from a row that has all of the source's columns.
    pub fn write(&self, row: &[Value]) -> Result<Parts, ValueError> {
        let part = |role: ColumnRole| -> Row {
            self.source
                .columns
                .iter()
                .zip(row)
                .filter(|(column, _)| column.role == role)
                .map(|(_, it)| it.clone())
                .collect()
        };
        let key = part(ColumnRole::Key);
        if self.source.kind == CollectionKind::Table && key.iter().any(Value::is_null) {
            return Err(ValueError::mismatch(format!(
                "The PRIMARY KEY of the table {} needs a value.",
                self.source.name
            )));
        }
        let key =
            if matches!(key[..], [Value::Null]) { None } else { self.write_part(Part::Key, &key)? };
        Ok((key, self.write_part(Part::Value, &part(ColumnRole::Value))?))
    }

    /// Serializes a key or a value from a row that has only its columns.
    pub fn write_part(&self, part: Part, row: &[Value]) -> Result<Option<Vec<u8>>, ValueError> {
        if part == Part::Key { &self.key } else { &self.value }.to_bytes(row)
    }
}

/// Deserializes the records of a source's topic.
pub struct RecordReader {
    topic: String,
    key: RowReader,
    value: RowReader,
}

impl RecordReader {
    pub fn new(source: &Collection, host: &Arc<dyn Host>) -> Result<RecordReader> {
        let reader = |part| RowReader::new(source.format(part), source.fields(part), host);
        Ok(RecordReader {
            topic: source.topic.clone(),
            key: reader(Part::Key)?,
            value: reader(Part::Value)?,
        })
    }

    /// Deserializes a record's value, or its key without the window suffix, into column values.
    /// Returns an empty row if the bytes represent null.
    pub fn read(&self, part: Part, bytes: &[u8]) -> Result<Row, FormatError> {
        let field = topology::Field { topic: &self.topic, part, headers: &[] };
        if part == Part::Key { &self.key } else { &self.value }.read(field, bytes)
    }
}

/// Guesses the serialization format of a key or value. Returns the format's name and the content as
/// text.
pub fn describe_bytes(
    topic: &str,
    part: Part,
    bytes: &[u8],
    host: &Arc<dyn Host>,
) -> (&'static str, String) {
    describe_with_columns(topic, part, bytes, &[], host)
}

/// Like [`describe_bytes`], for the topic of a source's table with these `declared` columns. Only
/// they say which of a record's numbers are dates and times.
pub fn describe_with_columns(
    topic: &str,
    part: Part,
    bytes: &[u8],
    declared: &[Column],
    host: &Arc<dyn Host>,
) -> (&'static str, String) {
    let as_declared = |field: &Field| {
        let column = declared.iter().find(|column| column.name.eq_ignore_ascii_case(&field.name));
        let column = column.filter(|column| {
            matches!(column.ty, Type::Date | Type::Time | Type::Timestamp)
                && matches!(field.ty, Type::Integer | Type::BigInt)
        });
        Field::new(&field.name, column.map_or(&field.ty, |column| &column.ty).clone())
    };

    let by_schema = || {
        let schema =
            host.schema(&subject(topic, part), Frame::read(None, bytes).ok()?.id).ok()??;
        let spec = FormatSpec {
            unwrapped: schema.format() != Format::Protobuf,
            ..FormatSpec::new(schema.format())
        };
        let inferred = match schema.to_type(None).ok()? {
            Type::Struct(fields) => Type::Struct(fields.iter().map(as_declared).collect()),
            other => other,
        };
        let columns = infer::columns(inferred, spec.unwrapped, "").ok()?;
        let ty = spec.record_type(&columns);
        if let Some(warning) = schema.recursion_warning(None, topic) {
            host.warn(warning);
        }

        let mut row = RowReader::new(&spec, columns, host)
            .ok()?
            .read(topology::Field { topic, part, headers: &[] }, bytes)
            .ok()?;
        let value = if spec.unwrapped { row.pop()? } else { Value::structure(row) };
        let mut json = Vec::new();
        write_json(&value, &ty, JsonStyle::Result, &mut json);
        Some((spec.format.name(), String::from_utf8(json).ok()?))
    };

    let number =
        |name, ty| kafka::read(bytes, &ty).ok().map(|value| (name, value.display(&ty).to_string()));
    match infer::as_text(bytes) {
        Some(text)
            if text.trim_start().starts_with(['{', '['])
                && serde_json::from_str::<serde::de::IgnoredAny>(text).is_ok() =>
        {
            ("JSON", text.to_owned())
        }
        Some(text) => ("KAFKA_STRING", text.to_owned()),
        None => by_schema()
            .or_else(|| number("KAFKA_INT", Type::Integer))
            .or_else(|| number("KAFKA_BIGINT", Type::BigInt))
            .unwrap_or_else(|| ("BYTES", bytes.escape_ascii().to_string())),
    }
}
