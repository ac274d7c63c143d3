//! Writes to a state store while maintaining its time index and enforcing its retention. Used both
//! by running tasks and by changelog restoration.

use super::layout::{DATA, INDEX, Layout, MIN_SEGMENT_MS, StoreKey, bound, time_at};
use super::{Store, StoreSpec, versioned};
use crate::error::{Error, Result};
use crate::record::Header;

/// The header that carries a new watermark on the next changelog record, so that restoration does
/// not expire windows that are still open.
pub(super) const WATERMARK_HEADER: &str = "__headwater.watermark";

/// Writes to a state store and tracks the store's stream time: the largest time written since the
/// writer was created.
pub(super) struct Writer {
    layout: Layout,
    pub observed: i64,
    /// The task's watermark, which caps the time from which retention is measured.
    pub watermark: i64,
    /// The time before which expired entries have been removed from the store.
    pub expired_before: i64,
    scratch: Vec<u8>,
}

impl Writer {
    pub fn new(layout: Layout) -> Writer {
        Writer { layout, observed: -1, watermark: i64::MAX, expired_before: 0, scratch: Vec::new() }
    }

    /// Returns the earliest timestamp within the store's retention period. Reads must not return
    /// older entries.
    pub fn retained_from(&self) -> i64 {
        let time = self.observed.min(self.watermark);
        match self.layout {
            Layout::KeyValue => 0,
            Layout::Versioned { history_ms } => time - history_ms,
            Layout::Segmented(layout) => (time - layout.retention_ms).saturating_add(1),
        }
    }

    /// Puts or deletes a stored value. Not for versioned stores.
    pub fn write(&mut self, store: &mut dyn Store, key: &[u8], value: Option<&[u8]>) -> Result<()> {
        if let Layout::Segmented(layout) = self.layout {
            let time = layout.time(key);
            self.observed = self.observed.max(time);
            if time < self.expired_before {
                return Ok(());
            }
            if layout.indexed {
                let (serialized, tail) = layout.split(key);
                set_index_key(&mut self.scratch, tail, serialized);
                put_or_delete(store, &self.scratch, value.map(|_| &[][..]))?;
            }
        }
        put_or_delete(store, key, value)
    }

    /// Adds a version to a versioned store. Returns false if it is older than the history
    /// retention.
    pub fn write_version(
        &mut self,
        store: &mut dyn Store,
        key: &StoreKey,
        timestamp: i64,
        value: Option<&[u8]>,
    ) -> Result<bool> {
        if timestamp < self.retained_from() {
            return Ok(false);
        }
        self.observed = self.observed.max(timestamp);
        if value.is_none()
            && versioned::is_only_value_since_deletion(&*store, key.stored(), timestamp)?
        {
            // The tombstone has the same timestamp as the key's only value since any earlier
            // deletion, so delete that version and store no tombstone, as Kafka Streams does. An
            // older record that arrives later can then become the latest version.
            store.delete(&versioned::version_key(key.stored(), timestamp))?;
            return Ok(true);
        }
        store.put(&versioned::version_key(key.stored(), timestamp), value.unwrap_or_default())?;
        set_index_key(&mut self.scratch, &timestamp.to_be_bytes(), key.serialized());
        store.put(&self.scratch, &[])?;
        Ok(true)
    }

    /// Removes the store's time segments that are entirely past the retention period and before the
    /// time `keep_from`. Returns the timestamp before which no data remains.
    pub fn expire(&mut self, store: &mut dyn Store, keep_from: i64) -> Result<i64> {
        let segment_ms = match self.layout {
            Layout::KeyValue => return Ok(0),
            Layout::Versioned { .. } => MIN_SEGMENT_MS,
            Layout::Segmented(layout) => layout.segment_ms(),
        };
        let first_segment = self.retained_from().min(keep_from).max(0) / segment_ms;
        let before = first_segment * segment_ms;
        if before > self.expired_before {
            let index_from = bound(INDEX, self.expired_before);
            match self.layout {
                Layout::Segmented(layout) => {
                    let from = bound(DATA, self.expired_before / segment_ms);
                    store.delete_range(&from, &bound(DATA, first_segment))?;
                    if layout.indexed {
                        store.delete_range(&index_from, &bound(INDEX, before))?;
                    }
                }
                layout => versioned::prune(store, layout, &index_from, &bound(INDEX, before))?,
            }
            self.expired_before = before;
        }
        Ok(self.expired_before)
    }
}

fn set_index_key(out: &mut Vec<u8>, tail: &[u8], serialized: &[u8]) {
    out.clear();
    out.push(INDEX);
    out.extend_from_slice(tail);
    out.extend_from_slice(serialized);
}

fn put_or_delete(store: &mut dyn Store, key: &[u8], value: Option<&[u8]>) -> Result<()> {
    match value {
        Some(value) => Ok(store.put(key, value)?),
        None => Ok(store.delete(key)?),
    }
}

/// Applies the records of a changelog partition to a store: for restoration, standby tasks and
/// global tables.
pub struct Restorer {
    layout: Layout,
    topic: String,
    /// How long windows are kept past the retention.
    margin_ms: i64,
    follows_watermarks: bool,
    writer: Writer,
    key: StoreKey,
    value: Vec<u8>,
}

impl Restorer {
    /// The extra retention for the closed windows of an emit-on-close aggregation. It is needed
    /// because the changelog does not record which windows have been emitted.
    const UNEMITTED_MS: i64 = 86_400_000;

    /// Creates a restorer for one partition of a store.
    pub fn new(spec: &StoreSpec) -> Restorer {
        let layout = spec.layout;
        let topic = spec.topic.clone();
        let margin_ms = match layout {
            Layout::Segmented(layout) if layout.indexed => Self::UNEMITTED_MS,
            _ => spec.cache_margin_ms() + spec.join_margin_ms,
        };
        Restorer {
            layout,
            topic,
            margin_ms,
            follows_watermarks: spec.follows_watermarks,
            writer: Writer {
                watermark: if spec.follows_watermarks { -1 } else { i64::MAX },
                ..Writer::new(layout)
            },
            key: StoreKey::default(),
            value: Vec::new(),
        }
    }

    /// Keeps windows after `time` from expiring earlier ones, as
    /// [`Task::cap_time_at_clock`](crate::Task::cap_time_at_clock) does.
    pub fn cap_time(&mut self, time: i64) {
        if !self.follows_watermarks && matches!(self.layout, Layout::Segmented(_)) {
            self.writer.watermark = time;
        }
    }

    /// Applies one changelog record to the store. Its headers are not stored.
    pub fn apply(
        &mut self,
        store: &mut dyn Store,
        key: &[u8],
        value: Option<&[u8]>,
        timestamp: i64,
        headers: &[Header],
    ) -> Result<()> {
        if let [(name, Some(time))] = headers
            && name == WATERMARK_HEADER
            && let Some(time) = time.first_chunk()
        {
            self.writer.watermark = self.writer.watermark.max(i64::from_be_bytes(*time));
        }

        self.value.clear();
        self.value.extend_from_slice(&timestamp.to_be_bytes());
        self.value.extend_from_slice(value.unwrap_or_default());
        let value = value.map(|_| self.value.as_slice());

        match self.layout {
            Layout::KeyValue => {
                self.key.set(self.layout, &[key]);
                self.writer.write(store, self.key.stored(), value)?;
            }
            Layout::Versioned { .. } => {
                self.key.set(self.layout, &[key]);
                self.writer.write_version(store, &self.key, timestamp.max(0), value)?;
            }
            Layout::Segmented(layout) => {
                let parts =
                    key.len().checked_sub(layout.tail_len()).map(|length| key.split_at(length));
                let Some((key, tail)) = parts.filter(|(_, tail)| time_at(tail, 0) >= 0) else {
                    return Err(Error::Format(format!(
                        "A key of {} does not end with a window.",
                        self.topic
                    )));
                };
                self.key.set(self.layout, &[key]);
                self.key.set_tail(layout, time_at(tail, 0), &tail[8..]);
                self.writer.write(store, self.key.stored(), value)?;
            }
        }

        let keep_from = self.writer.retained_from().saturating_sub(self.margin_ms);
        self.writer.expire(store, keep_from).map(drop)
    }
}
