//! Deserializes the records of a stream's or table's topic into SQL rows.

use std::sync::Arc;

use headwater_topology::graph::{self, AnyFormat};
use headwater_topology::{
    Field, Format, FormatError, Header, Part, RawRecord, SessionWindowed, TimeWindowed, Window,
    Windowed, millis,
};

use crate::collection::{Collection, CollectionKind, ColumnRole, KeyWindow};
use crate::error::Result;
use crate::format::{self, FormatSpec, kafka, subject};
use crate::host::Host;
use crate::plan::{ComparedColumns, Pipeline, Plan};
use crate::record::{ColumnRemoval, RowReader, RowWriter};
use crate::types;
use crate::value::{Row, Value};

/// The deserializer for the keys or values of a source topic, and a serializer for state store keys
/// unless the format needs a schema id.
pub(super) struct TopicFormat {
    pub reader: RowReader,
    writer: Option<RowWriter>,
    /// Whether it is that of a time in the format KAFKA. A join can look for one with microseconds,
    /// which its stores and repartition topics then have in two more bytes.
    is_binary_time: bool,
}

impl TopicFormat {
    /// The formats of the keys and of the values of a pipeline's source. With `compared`, they cut
    /// times to milliseconds.
    pub fn of_source(
        pipeline: &Pipeline,
        compared: Option<&ComparedColumns>,
        host: &Arc<dyn Host>,
    ) -> Result<[TopicFormat; 2]> {
        let source = &pipeline.source;
        let mut key = TopicFormat::key(&source.key_format, source.fields(Part::Key), host)?;
        let mut value = TopicFormat::value(pipeline, host)?;

        if let Some(compared) = compared {
            for (format, part) in [(&mut key, Part::Key), (&mut value, Part::Value)] {
                format.reader.cut_times(&source.topic, |it| compared.contains(source, part, it));
            }
        }
        Ok([key, value])
    }

    /// The formats of an input's keys and values, with times as a view has them.
    pub fn with_microseconds(input: &Pipeline, host: &Arc<dyn Host>) -> Result<[TopicFormat; 2]> {
        let mut key =
            TopicFormat::key(&input.source.key_format, input.source.fields(Part::Key), host)?;
        let mut value = TopicFormat::value(input, host)?;

        key.reader.read_times_of_views(&[])?;
        value.reader.read_times_of_views(&input.used)?;
        if input.source.is_view || input.source.capture.is_some() {
            key.reader.trust_time_units();
            value.reader.trust_time_units();
        }
        Ok([key, value])
    }

    /// See [`RowReader::note_changed_types`].
    pub fn note_changed_types([key, value]: &mut [TopicFormat; 2], table: &Collection) {
        key.reader.note_changed_types(table, Part::Key);
        value.reader.note_changed_types(table, Part::Value);
    }

    /// Makes a used string that is not UTF-8 an error, as it is in JSON. With `keeps_key`, the query
    /// uses the key of a stream's record even if no expression reads it.
    pub fn refuse_invalid_text(
        [key, value]: &mut [TopicFormat; 2],
        Pipeline { source, used, .. }: &Pipeline,
        keeps_key: bool,
    ) {
        value.reader.invalid_text = format::InvalidText::Refuse;

        let mut columns = source.row_columns().into_iter().zip(used);
        let reads_key = columns.any(|(column, is_used)| *is_used && column.role == ColumnRole::Key);
        if keeps_key || reads_key || source.kind == CollectionKind::Table {
            key.reader.invalid_text = format::InvalidText::Refuse;
        }
    }

    pub fn key(
        spec: &FormatSpec,
        columns: Vec<types::Field>,
        host: &Arc<dyn Host>,
    ) -> Result<TopicFormat> {
        let writer = (!spec.format.uses_registry())
            .then(|| RowWriter::new(spec, &columns, "", host))
            .transpose()?;
        let is_binary_time =
            spec.format == format::Format::Kafka && columns.iter().any(|it| it.ty.has_time());
        Ok(TopicFormat { reader: RowReader::new(spec, columns, host)?, writer, is_binary_time })
    }

    pub fn strict(self) -> TopicFormat {
        TopicFormat { reader: self.reader.strict(), ..self }
    }

    pub fn value(
        Pipeline { source, used, .. }: &Pipeline,
        host: &Arc<dyn Host>,
    ) -> Result<TopicFormat> {
        let is_time = |name: &String| {
            source.timestamp.as_ref().is_some_and(|timestamp| timestamp.column == *name)
        };
        let columns = source.fields(Part::Value);
        let mut wanted = used.clone();
        columns
            .iter()
            .zip(&mut wanted)
            .for_each(|(column, wanted)| *wanted |= is_time(&column.name));
        Ok(TopicFormat {
            reader: RowReader::new(&source.value_format, columns, host)?.for_source(&wanted),
            writer: None,
            is_binary_time: false,
        })
    }
}

impl Plan {
    /// The warnings about used value columns that a source's schema no longer has.
    /// `newest_record` is called only for a topic whose schema versions differ in such a column.
    pub fn removed_column_warnings(
        &self,
        host: &Arc<dyn Host>,
        removal: ColumnRemoval,
        newest_record: &dyn Fn(&str) -> Result<Option<RawRecord>>,
    ) -> Result<Vec<String>> {
        let mut warnings = Vec::new();
        for pipeline in self.pipeline.all() {
            let source = &pipeline.source;
            if !source.value_format.format.uses_registry() {
                continue;
            }

            let subject = subject(&source.topic, Part::Value);
            let reader = TopicFormat::value(pipeline, host)?.reader;
            for column in reader.removed_columns(&source.topic, removal, newest_record)? {
                if self.is_view() && source.capture.is_some() {
                    warnings.push(format!(
                        "The table {} no longer has the column {column}. Run CREATE OR REPLACE \
                         MATERIALIZED VIEW with the present columns.",
                        source.name
                    ));
                    continue;
                }

                warnings.push(format!(
                    "The schema in use for {subject} lacks the column {column}, which is read as \
                     NULL or as its default. If it was dropped or renamed, declare {} with the new \
                     columns, and create the query again.",
                    source.name
                ));
            }
        }
        Ok(warnings)
    }
}

impl Format<Row> for TopicFormat {
    fn encode(&self, _: Field<'_>, row: &Row, out: &mut Vec<u8>) -> Result<(), FormatError> {
        if self.is_binary_time
            && let [time] = &row[..]
            && time.micros() > 0
        {
            kafka::write(time, out);
            out.extend(time.micros().to_be_bytes());
            return Ok(());
        }
        self.writer
            .as_ref()
            .expect("the planner repartitions such keys first")
            .write(row, out)
            .map_err(FormatError::from)
    }

    fn decode(&self, field: Field<'_>, bytes: &[u8]) -> Result<Row, FormatError> {
        if self.is_binary_time
            && let Some((ms, micros)) = bytes.split_last_chunk().filter(|_| bytes.len() % 4 == 2)
            && let micros @ 1..1_000 = u16::from_be_bytes(*micros)
            && !self.reader.converts_times()
        {
            let row = self.reader.read(field, ms)?;
            return Ok(row.into_iter().map(|time| time.with_micros(micros)).collect());
        }
        self.reader.read(field, bytes)
    }
}

/// Builds the serialization format for a source's keys. A key is a [`Row`], or a `Windowed<Row>` if
/// `window` is given.
pub(super) fn key_format(format: impl Format<Row>, window: Option<KeyWindow>) -> AnyFormat {
    match window.map(KeyWindow::size_ms) {
        None => AnyFormat::new::<Row>(format),
        Some(Some(size_ms)) => {
            AnyFormat::new::<Windowed<Row>>(TimeWindowed::new(format, millis(size_ms as u64)))
        }
        Some(None) => AnyFormat::new::<Windowed<Row>>(SessionWindowed(format)),
    }
}

/// Splits a record key into its column values and, for a windowed key, its window.
pub(super) fn split_key(
    key: Option<&graph::Value>,
    is_windowed: bool,
) -> (&[Value], Option<Window>) {
    match key {
        None => (&[], None),
        Some(key) if is_windowed => {
            let Windowed { key, window } = key.get::<Windowed<Row>>();
            (key, Some(*window))
        }
        Some(key) => (key.get::<Row>(), None),
    }
}

pub(super) const NULL_PRIMARY_KEY: &str = "Its PRIMARY KEY is NULL.";

/// Whether a key is null: it has no columns, or its only column is NULL.
pub(super) fn is_null_key(key: &[Value]) -> bool {
    matches!(key, [] | [Value::Null])
}

/// The record's key, headers and metadata, which supply a row's non-value columns.
pub(super) struct Envelope<'a> {
    pub key: (&'a [Value], Option<Window>),
    pub headers: &'a [Header],
    pub timestamp: i64,
    pub partition: i32,
    pub offset: i64,
}

enum Appended {
    Unused,
    Key(usize),
    Headers,
    Header(String),
    Pseudo(usize),
}

/// Extends a record's value columns with the key, header and pseudo columns of its source.
pub(super) struct RowBuilder {
    unused_values: Vec<usize>,
    appended: Vec<Appended>,
    uses_envelope: bool,
    value_count: usize,
}

impl RowBuilder {
    pub fn new(Pipeline { source, used, .. }: &Pipeline) -> RowBuilder {
        let columns = source.row_columns();
        let value_count = source.fields(Part::Value).len();
        let appended = (value_count..used.len()).map(|index| {
            match columns.get(index).map(|column| &column.role) {
                _ if !used[index] => Appended::Unused,
                Some(ColumnRole::Headers) => Appended::Headers,
                Some(ColumnRole::Header(name)) => Appended::Header(name.clone()),
                Some(_) => Appended::Key(index - value_count),
                None => Appended::Pseudo(index - columns.len()),
            }
        });
        RowBuilder {
            unused_values: (0..value_count).filter(|index| !used[*index]).collect(),
            appended: appended.collect(),
            uses_envelope: used[value_count..].contains(&true),
            value_count,
        }
    }

    /// Whether a value that was read represents null.
    #[inline]
    pub fn is_null(&self, value: &[Value]) -> bool {
        value.len() < self.value_count
    }

    #[inline(always)]
    pub fn complete(&self, row: &mut Row, envelope: &Envelope<'_>) {
        for &index in &self.unused_values {
            if !row[index].is_null() {
                row[index].set(Value::Null);
            }
        }

        let width = self.value_count + self.appended.len();
        if self.uses_envelope {
            self.append(row, envelope);
        } else if row.len() != width {
            row.resize_with(width, Value::default);
        }
    }

    fn append(&self, row: &mut Row, envelope: &Envelope<'_>) {
        let Envelope { key: (key, window), headers, timestamp, partition, offset } = *envelope;
        row.truncate(self.value_count);
        row.extend(self.appended.iter().map(|column| {
            match column {
                Appended::Unused => Value::Null,
                Appended::Key(index) => key.get(*index).cloned().unwrap_or_default(),
                Appended::Headers => Value::array(headers.iter().map(|(name, value)| {
                    Value::structure([name.as_str().into(), value.as_deref().into()])
                })),
                Appended::Header(name) => headers
                    .iter()
                    .rfind(|(known, _)| known == name)
                    .and_then(|(_, value)| value.as_deref())
                    .into(),
                Appended::Pseudo(0) => timestamp.into(),
                Appended::Pseudo(1) => partition.into(),
                Appended::Pseudo(2) => offset.into(),
                Appended::Pseudo(3) => window.map(|window| window.start).into(),
                Appended::Pseudo(_) => window.map(|window| window.end).into(),
            }
        }));
    }
}
