//! Decodes a Kafka record into a row of its stream or table, for queries that run without a streams
//! topology.

use headwater_topology::{
    Field, Format, FormatError, InputRecord, Part, SessionWindowed, TimeWindowed, Window, Windowed,
    millis,
};

use super::source::{Envelope, RowBuilder, TopicFormat};
use crate::collection::{CollectionKind, KeyWindow};
use crate::error::Result;
use crate::format::dictionary::Dictionaries;
use crate::plan::Pipeline;
use crate::record::RowReader;
use crate::timestamp::TimestampReader;
use crate::value::Row;

pub(super) type Key = (Row, Option<Window>);

enum KeyFormat {
    Unused,
    /// The query does not use the key, but an invalid key makes its record unreadable.
    Checked(Box<TopicFormat>),
    Plain(Box<TopicFormat>),
    Windowed(Box<dyn Format<Windowed<Row>>>),
}

pub(super) struct Decoder {
    pub topic: String,
    key: KeyFormat,
    /// Whether a row or its timestamp can depend on the key.
    row_needs_key: bool,
    value: TopicFormat,
    builder: RowBuilder,
    timestamp: Option<TimestampReader>,
}

impl Decoder {
    /// Creates a record decoder for a pipeline's source. With `is_strict`, a record that could
    /// change the inferred columns is invalid.
    pub fn new(
        pipeline: &Pipeline,
        [key, value]: [TopicFormat; 2],
        is_strict: bool,
    ) -> Result<Decoder> {
        let source = &pipeline.source;
        let uses_key =
            pipeline.used[source.fields(Part::Value).len()..source.columns.len()].contains(&true);
        let row_needs_key = uses_key || source.timestamp.is_some();
        let needs_key = row_needs_key || source.kind == CollectionKind::Table;
        Ok(Decoder {
            topic: source.topic.clone(),
            key: match source.window.map(KeyWindow::size_ms) {
                _ if source.is_inferred() && !uses_key => KeyFormat::Unused,
                None if needs_key => KeyFormat::Plain(Box::new(key)),
                None => KeyFormat::Checked(Box::new(key)),
                Some(Some(size_ms)) => {
                    KeyFormat::Windowed(Box::new(TimeWindowed::new(key, millis(size_ms as u64))))
                }
                Some(None) => KeyFormat::Windowed(Box::new(SessionWindowed(key))),
            },
            row_needs_key,
            value: if is_strict { value.strict() } else { value },
            builder: RowBuilder::new(pipeline),
            timestamp: TimestampReader::new(source)?,
        })
    }

    /// The readers of the key and of the value, if a row has just what those return.
    #[inline]
    pub fn readers(&self) -> Option<[&RowReader; 2]> {
        let KeyFormat::Plain(key) = &self.key else { return None };
        self.timestamp.is_none().then_some([&key.reader, &self.value.reader])
    }

    /// The text of a table's STRING key, if the row can be decoded without that key.
    #[inline(always)]
    pub fn unused_text_key<'a>(&self, record: &InputRecord<'a>) -> Option<&'a str> {
        let KeyFormat::Plain(format) = &self.key else { return None };
        let bytes =
            record.key.filter(|it| !self.row_needs_key && format.reader.is_plain_key(it))?;
        std::str::from_utf8(bytes).ok()
    }

    #[inline(always)]
    pub fn key(&self, record: &InputRecord<'_>) -> Result<Key, FormatError> {
        let field = Field { topic: &self.topic, part: Part::Key, headers: &record.headers };
        match (&self.key, record.key) {
            (KeyFormat::Unused, _) | (_, None) => Ok((Row::new(), None)),
            (KeyFormat::Checked(format), Some(bytes)) if format.reader.is_plain_key(bytes) => {
                Ok((Row::new(), None))
            }
            (KeyFormat::Checked(format) | KeyFormat::Plain(format), Some(bytes)) => {
                Ok((format.decode(field, bytes)?, None))
            }
            (KeyFormat::Windowed(format), Some(bytes)) => {
                format.decode(field, bytes).map(|it| (it.key, Some(it.window)))
            }
        }
    }

    /// Decodes a record into its row (`None` for a null value) and timestamp. `buffer` must contain
    /// only NULLs, and is not cleared after a row or an error.
    #[inline(always)]
    pub fn row<'a>(
        &self,
        (key, window): &Key,
        partition: i32,
        record: &InputRecord<'_>,
        buffer: &'a mut Row,
        dictionaries: &mut Dictionaries,
    ) -> Result<(Option<&'a Row>, i64), FormatError> {
        let field = Field { topic: &self.topic, part: Part::Value, headers: &record.headers };
        if let Some(bytes) = record.value {
            self.value.reader.read_into(field, bytes, buffer, dictionaries)?;
            self.value.reader.check_changed_type(&self.topic, record.offset, buffer)?;
        }
        let has_row = record.value.is_some() && !self.builder.is_null(buffer);

        let timestamp = match &self.timestamp {
            Some(reader) => reader.read(key, has_row.then_some(&buffer[..]), record.timestamp)?,
            None => record.timestamp,
        };

        if has_row {
            self.builder.complete(
                buffer,
                &Envelope {
                    key: (key, *window),
                    headers: &record.headers,
                    timestamp,
                    partition,
                    offset: record.offset,
                },
            );
        }
        Ok((has_row.then_some(&*buffer), timestamp))
    }
}
