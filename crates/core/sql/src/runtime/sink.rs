//! Serializes the result rows of a persistent query into records for its sink topic.

use std::borrow::Cow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use headwater_topology::graph::Headers;
use headwater_topology::graph::{AnyFormat, Formats};
use headwater_topology::{
    Bytes, Field, Format, FormatError, Header, Part, RawRecord, StoreSpec, Window,
};

use super::source::is_null_key;
use super::topology::TableStep;
use crate::collection::{Collection, KeyWindow};
use crate::error::{Result, ValueError};
use crate::format::internal::max_size;
use crate::host::{Host, ProcessingError, ProcessingErrorKind};
use crate::limits::MAX_KEY_BYTES;
use crate::plan::view::View;
use crate::record::RecordWriter;
use crate::timestamp::TimestampReader;
use crate::value::{Row, Value};
use crate::warning::WarningCode;

/// The broker's limits on produced records. They are checked before producing, because a record
/// that the broker rejects would fail its whole transaction, and would do so again after each
/// restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct WriteLimits {
    /// The maximum size of a record's key, value and headers in the sink topic.
    pub sink_bytes: usize,
    /// The maximum size of a record's key, value and headers in repartition topics and changelogs.
    pub internal_bytes: usize,
    /// How far a timestamp may be after the current time.
    pub max_ahead_ms: i64,
    /// Whether output records must have a key, because the sink topic is compacted.
    pub needs_key: bool,
    /// The age by its timestamp at which the sink topic deletes a record, if it does.
    pub retention_ms: Option<i64>,
}

impl WriteLimits {
    pub const NONE: WriteLimits = WriteLimits {
        sink_bytes: usize::MAX,
        internal_bytes: usize::MAX,
        max_ahead_ms: i64::MAX,
        needs_key: false,
        retention_ms: None,
    };

    pub(super) fn check_timestamp(
        &self,
        timestamp: i64,
        host: &dyn Host,
    ) -> Result<i64, ValueError> {
        let limit = self.max_ahead_ms;
        if limit < i64::MAX && timestamp > host.now_ms().saturating_add(limit) {
            return Err(ValueError::limit(format!(
                "The timestamp {timestamp} is more than {limit} ms ahead \
                 (message.timestamp.after.max.ms)."
            )));
        }
        Ok(timestamp)
    }

    pub(super) fn check_result(
        &self,
        result: RawRecord,
        headers: &[Header],
        host: &dyn Host,
    ) -> Result<RawRecord, ValueError> {
        let bytes = [&result.key, &result.value].into_iter().flatten().map(Vec::len).sum::<usize>()
            + header_bytes(headers);
        if bytes > self.sink_bytes {
            return Err(ValueError::limit(format!(
                "Its result has {bytes} bytes, but max.message.bytes and max.request.size allow \
                 {}.",
                self.sink_bytes
            )));
        } else if self.needs_key && result.key.is_none() {
            return Err(ValueError::mismatch(
                "Its result has no key, but the sink topic is compacted.",
            ));
        }
        self.check_timestamp(result.timestamp, host).map(|_| result)
    }

    /// Checks the size of a row that goes to a state store or a repartition topic.
    pub(super) fn check_internal(
        &self,
        key: &[Value],
        row: &[Value],
        headers: &[Header],
    ) -> Result<(), ValueError> {
        let key_bytes = max_size(key);
        if key_bytes > MAX_KEY_BYTES && *self != WriteLimits::NONE {
            Err(ValueError::limit(format!("Its key has more than {MAX_KEY_BYTES} bytes.")))
        } else if key_bytes + max_size(row) + header_bytes(headers) > self.internal_bytes {
            Err(ValueError::limit(format!("Its row has more than {} bytes.", self.internal_bytes)))
        } else {
            Ok(())
        }
    }
}

/// Counts and reports the results that are older than the sink topic's retention when they are
/// written, so that the broker deletes them at its next check.
pub(super) struct ExpiredResults {
    topic: String,
    retention_ms: Option<i64>,
    count: AtomicU64,
}

impl ExpiredResults {
    pub fn new(topic: &str, limits: WriteLimits) -> ExpiredResults {
        let retention_ms = limits.retention_ms;
        ExpiredResults { topic: topic.to_owned(), retention_ms, count: AtomicU64::new(0) }
    }

    pub fn check(&self, timestamp: i64, host: &dyn Host) {
        let Some(retention_ms) = self.retention_ms else { return };
        if timestamp >= host.now_ms().saturating_sub(retention_ms) {
            return;
        }

        let count = self.count.fetch_add(1, Ordering::Relaxed) + 1;
        if count.is_power_of_two() {
            let topic = &self.topic;
            let message = format!(
                "The query has written results whose timestamps are older than the retention of \
                 the topic {topic}, {retention_ms} ms, so the broker will delete them. Raise the \
                 topic's retention.ms, or create it with RETENTION_MS."
            );
            host.log(ProcessingError {
                kind: ProcessingErrorKind::Processing,
                message: format!("{message} Such results since the query started: {count}."),
                topic: Some(topic.clone()),
            });
            host.note_warning(WarningCode::TopicRetention, &message);
        }
    }
}

/// Removes the version of an input's key, which a topic with key versions would take as a condition.
pub(crate) fn remove_key_version(headers: &mut Headers) {
    let is_other = |(name, _): &&Header| name != "headwater-version";
    if !headers.as_slice().iter().all(|it| is_other(&it)) {
        *headers = Vec::from_iter(headers.as_slice().iter().filter(is_other).cloned()).into();
    }
}

fn header_bytes(headers: &[Header]) -> usize {
    const LENGTHS: usize = 6;
    headers
        .iter()
        .map(|(name, value)| LENGTHS + name.len() + value.as_ref().map_or(0, Vec::len))
        .sum()
}

/// Serializes result rows before they reach the topology's sink, so that a row that cannot be
/// written is skipped instead of failing the task.
pub(super) struct SinkWriter {
    writer: RecordWriter,
    timestamp: Option<TimestampReader>,
    window: Option<KeyWindow>,
    value_count: usize,
    /// The positions of a view's timestamps that are written without `Z`.
    local_timestamps: Vec<usize>,
}

impl SinkWriter {
    pub fn new(sink: &Collection, host: &Arc<dyn Host>) -> Result<SinkWriter> {
        let writer = RecordWriter::new(&sink.as_written(), host)?;
        let timestamp = TimestampReader::new(sink)?;
        Ok(SinkWriter {
            writer,
            timestamp,
            window: sink.window,
            value_count: sink.fields(Part::Value).len(),
            local_timestamps: Vec::new(),
        })
    }

    pub fn for_view(self, view: Option<&View>) -> SinkWriter {
        let local_timestamps = view.map(|view| view.local_timestamps.clone()).unwrap_or_default();
        SinkWriter { local_timestamps, ..self }
    }

    fn values<'a>(&self, row: &'a [Value]) -> Cow<'a, [Value]> {
        let mut values = Cow::Borrowed(&row[..self.value_count]);
        for &position in &self.local_timestamps {
            values.to_mut()[position] = without_zone(&row[position]);
        }
        values
    }

    pub fn formats(&self) -> Formats {
        let window_bytes =
            self.window.map_or(0, |window| if window == KeyWindow::Session { 16 } else { 8 });
        Formats {
            key: AnyFormat::new(SerializedKey { window_bytes }),
            value: AnyFormat::new(Bytes),
        }
    }

    pub fn record(
        &self,
        (key, window): (&[Value], Option<Window>),
        row: Option<&[Value]>,
        timestamp: i64,
    ) -> Result<RawRecord, ValueError> {
        let timestamp = self
            .timestamp
            .as_ref()
            .map_or(Ok(timestamp), |reader| reader.read(key, row, timestamp))?;
        let mut key =
            if is_null_key(key) { None } else { self.writer.write_part(Part::Key, key)? };
        if let (Some(key), Some(window)) = (&mut key, window) {
            key.extend(
                (self.window == Some(KeyWindow::Session))
                    .then_some(window.end.to_be_bytes())
                    .into_iter()
                    .flatten(),
            );
            key.extend(window.start.to_be_bytes());
        }
        let value = row
            .map(|row| self.writer.write_part(Part::Value, &self.values(row)))
            .transpose()?
            .flatten();
        Ok(RawRecord { key, value, timestamp, headers: Vec::new() })
    }
}

/// Removes the `Z` from the text of a timestamp, or from each in an array.
fn without_zone(value: &Value) -> Value {
    match value {
        Value::String(text) if let Some(local) = text.strip_suffix('Z') => local.into(),
        Value::Array(items) => Vec::from_iter(items.iter().map(without_zone)).into(),
        _ => value.clone(),
    }
}

/// A pass-through format for keys that are already serialized. A windowed key's window suffix is
/// ignored when its partition is chosen.
struct SerializedKey {
    window_bytes: usize,
}

impl Format<Vec<u8>> for SerializedKey {
    fn encode(
        &self,
        field: Field<'_>,
        key: &Vec<u8>,
        out: &mut Vec<u8>,
    ) -> Result<(), FormatError> {
        Bytes.encode(field, key, out)
    }

    fn decode(&self, field: Field<'_>, bytes: &[u8]) -> Result<Vec<u8>, FormatError> {
        Bytes.decode(field, bytes)
    }

    fn unpartitioned_suffix(&self) -> usize {
        self.window_bytes
    }
}

/// The store from which pull queries read the table of a persistent query.
#[derive(Clone)]
pub struct TableStore {
    /// Whether a key's partition can be computed from its hash. Otherwise the key is in the
    /// partition that the source topic's producer chose.
    pub is_hashed: bool,
    pub(super) spec: Arc<StoreSpec>,
    /// The query steps that turn the store's rows into the table's rows.
    pub(super) steps: Vec<Arc<TableStep>>,
    pub(super) sink: Arc<SinkWriter>,
}

impl TableStore {
    pub fn name(&self) -> &str {
        &self.spec.name
    }

    pub fn is_windowed(&self) -> bool {
        self.sink.window.is_some()
    }

    /// Serializes the values of the table's key columns into a state store key. The hash of that
    /// key determines the partition.
    pub fn key(&self, columns: &[Value]) -> Result<Vec<u8>, headwater_topology::Error> {
        self.spec.encode_key::<Row>(&columns.to_vec())
    }

    /// Converts a store entry to the corresponding record of the table's topic; `None` if WHERE or
    /// HAVING filters it out, or if the query skipped it because the topic's format cannot
    /// represent it.
    pub fn record(
        &self,
        key: &[u8],
        window: Option<Window>,
        value: &[u8],
        timestamp: i64,
    ) -> Result<Option<RawRecord>, headwater_topology::Error> {
        let key = self.spec.decode_key::<Row>(key)?;
        let stored = self.spec.decode_value::<Row>(value)?;
        let row = self.steps.iter().try_fold(stored, |row, step| step.apply((&key, window), &row));
        Ok(row.and_then(|row| self.sink.record((&key, window), Some(&row), timestamp).ok()))
    }
}
