//! Source records after their converters, as a task passes them to its producer.

use std::ops::Range;
use std::sync::Arc;

use headwater_client::producer::{Header, RecordRef};

/// A part of [`EncodedRecords::bytes`]; `None` is Kafka's null.
pub(crate) type Span = Option<Range<usize>>;

/// Source records as bytes, all in one buffer.
#[derive(Default)]
pub(crate) struct EncodedRecords {
    pub bytes: Vec<u8>,
    pub headers: Vec<(Arc<str>, Span)>,
    pub records: Vec<EncodedRecord>,
    /// The headers that were encoded last, and their range in `headers`.
    pub last_headers: (Vec<headwater_connect_data::Header>, Range<usize>),
}

pub(crate) struct EncodedRecord {
    /// The record's index in the connector's batch.
    pub index: usize,
    pub topic: Arc<str>,
    pub partition: Option<i32>,
    /// The record's offset in the source, if it has one and no transform has changed its topic or
    /// partition.
    pub source_offset: Option<i64>,
    pub timestamp_ms: Option<i64>,
    pub key: Span,
    pub value: Span,
    /// A part of [`EncodedRecords::headers`], which several records may share.
    pub headers: Range<usize>,
}

impl EncodedRecord {
    pub(crate) fn has_topic_of(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.topic, &other.topic) || self.topic == other.topic
    }
}

impl EncodedRecords {
    /// Adds a header with a null value to the selected records.
    pub(crate) fn add_header(&mut self, key: &str, is_selected: impl Fn(&EncodedRecord) -> bool) {
        for record in self.records.iter_mut().filter(|it| is_selected(it)) {
            let start = self.headers.len();
            self.headers.extend_from_within(record.headers.clone());
            self.headers.push((key.into(), None));
            record.headers = start..self.headers.len();
        }
    }

    pub(crate) fn contents(&self) -> Contents<'_> {
        let bytes = &self.bytes;
        let headers = self
            .headers
            .iter()
            .map(|(key, value)| Header { key: key.as_bytes(), value: slice(bytes, value) });
        Contents { bytes, headers: headers.collect() }
    }
}

/// The keys, values and headers of some records, in the form that the producer borrows.
pub(crate) struct Contents<'a> {
    bytes: &'a [u8],
    headers: Vec<Header<'a>>,
}

impl Contents<'_> {
    pub(crate) fn of<'a>(&'a self, record: &'a EncodedRecord) -> RecordRef<'a> {
        RecordRef {
            topic: &record.topic,
            partition: record.partition,
            key: slice(self.bytes, &record.key),
            value: slice(self.bytes, &record.value),
            headers: &self.headers[record.headers.clone()],
            timestamp: record.timestamp_ms,
        }
    }
}

fn slice<'a>(bytes: &'a [u8], span: &Span) -> Option<&'a [u8]> {
    span.clone().map(|range| &bytes[range])
}
