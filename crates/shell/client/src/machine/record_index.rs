//! The places of a batch's records in its buffer.
//!
//! A batch is parsed completely before its first record is returned, so that a damaged batch yields
//! no record. The index owns nothing for a single record, and is reused for the next batch.

use std::ops::Range;
use std::sync::Arc;

use headwater_records::{Records, RecordsError};

use super::decode::{StoredBatch, StoredRecord};

/// The memory addresses of some bytes. Offsets cannot be computed while the parser borrows the
/// buffer into which it has decompressed a batch.
#[derive(Clone, Copy, Debug)]
struct Addresses {
    start: usize,
    end: usize,
}

impl Addresses {
    #[inline(always)]
    fn of(bytes: &[u8]) -> Self {
        let start = bytes.as_ptr() as usize;
        Self { start, end: start + bytes.len() }
    }

    /// The range of the bytes in `buffer`, whose contents must not have moved since parsing.
    #[inline(always)]
    fn within(self, buffer: &[u8]) -> Range<usize> {
        let base = buffer.as_ptr() as usize;
        self.start - base..self.end - base
    }
}

type HeaderEntry = (Addresses, Option<Addresses>);

#[derive(Debug)]
struct Entry {
    offset: i64,
    timestamp: i64,
    key: Option<Addresses>,
    value: Option<Addresses>,
    /// A range of [`RecordIndex::headers`].
    headers: Range<usize>,
}

#[derive(Debug, Default)]
pub(super) struct RecordIndex {
    entries: Vec<Entry>,
    headers: Vec<HeaderEntry>,
    taken_count: usize,
}

impl RecordIndex {
    /// Replaces the contents with the records from offset `position` on. After an error, the index
    /// is empty.
    pub(super) fn fill(&mut self, records: Records<'_>, position: i64) -> Result<(), RecordsError> {
        self.entries.clear();
        self.headers.clear();
        self.taken_count = 0;

        for record in records {
            let record = match &record {
                Ok(record) if record.offset.0 < position => continue,
                Ok(record) => record,
                Err(error) => {
                    self.entries.clear();
                    return Err(*error);
                }
            };

            let first_header = self.headers.len();
            if record.header_count > 0 {
                for header in record.headers() {
                    self.headers.push((Addresses::of(header.key), header.value.map(Addresses::of)));
                }
            }
            self.entries.push(Entry {
                offset: record.offset.0,
                timestamp: record.timestamp,
                key: record.key.map(Addresses::of),
                value: record.value.map(Addresses::of),
                headers: first_header..self.headers.len(),
            });
        }
        Ok(())
    }

    /// The offset of the first record that has not been taken.
    pub(super) fn next_offset(&self) -> Option<i64> {
        self.entries.get(self.taken_count).map(|entry| entry.offset)
    }

    /// How many of the next `max_count` records it takes to reach `max_bytes`.
    pub(super) fn count_within(&self, max_count: usize, max_bytes: usize) -> usize {
        let size = |bytes: Option<Addresses>| bytes.map_or(0, |it| it.end - it.start);

        let mut total = 0;
        let has_room = |entry: &&Entry| {
            let has_room = total < max_bytes;
            total += size(entry.key) + size(entry.value);
            for (name, value) in &self.headers[entry.headers.clone()] {
                total += size(Some(*name)) + size(*value);
            }
            has_room
        };
        self.entries[self.taken_count..].iter().take(max_count).take_while(has_room).count()
    }

    /// Takes up to `max_count` records. `buffer` is the one that was parsed.
    pub(super) fn take<'a>(&'a mut self, max_count: usize, buffer: &'a [u8]) -> RecordViews<'a> {
        let remaining = &self.entries[self.taken_count..];
        let taken = &remaining[..max_count.min(remaining.len())];
        self.taken_count += taken.len();

        RecordViews { entries: taken.iter(), headers: &self.headers, buffer }
    }
}

/// Consecutive records of one batch, which are borrowed from the consumer.
#[derive(Clone, Debug)]
pub struct RecordViews<'a> {
    entries: std::slice::Iter<'a, Entry>,
    headers: &'a [HeaderEntry],
    buffer: &'a [u8],
}

impl<'a> Iterator for RecordViews<'a> {
    type Item = RecordView<'a>;

    #[inline(always)]
    fn next(&mut self) -> Option<RecordView<'a>> {
        let entry = self.entries.next()?;
        let headers = &self.headers[entry.headers.start..entry.headers.end];
        Some(RecordView { entry, headers, buffer: self.buffer })
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.entries.size_hint()
    }
}

impl ExactSizeIterator for RecordViews<'_> {}

/// A record that is borrowed from the consumer.
#[derive(Clone, Copy, Debug)]
pub struct RecordView<'a> {
    entry: &'a Entry,
    headers: &'a [HeaderEntry],
    buffer: &'a [u8],
}

impl<'a> RecordView<'a> {
    /// The record's offset.
    #[inline(always)]
    #[must_use]
    pub fn offset(self) -> i64 {
        self.entry.offset
    }

    /// The record's timestamp in milliseconds since 1970; −1 if it has none.
    #[inline(always)]
    #[must_use]
    pub fn timestamp(self) -> i64 {
        self.entry.timestamp
    }

    /// The record's key.
    #[inline(always)]
    #[must_use]
    pub fn key(self) -> Option<&'a [u8]> {
        Some(self.bytes(self.entry.key?))
    }

    /// The value; `None` is a tombstone in a compacted topic.
    #[inline(always)]
    #[must_use]
    pub fn value(self) -> Option<&'a [u8]> {
        Some(self.bytes(self.entry.value?))
    }

    /// The record's headers, in order.
    #[inline(always)]
    pub fn headers(self) -> impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)> {
        let bytes = move |addresses| self.bytes(addresses);
        self.headers.iter().map(move |&(name, value)| (bytes(name), value.map(bytes)))
    }

    #[inline(always)]
    fn bytes(self, addresses: Addresses) -> &'a [u8] {
        &self.buffer[addresses.within(self.buffer)]
    }

    /// The record with a handle that keeps its buffer alive.
    #[inline(always)]
    pub(super) fn to_span(
        self,
        source: Arc<StoredBatch>,
        leader_epoch: i32,
        log_append_time: bool,
    ) -> StoredRecord {
        let range = |addresses: Addresses| addresses.within(self.buffer);
        let headers = match self.headers {
            [] => Vec::new(),
            all => all.iter().map(|&(name, value)| (range(name), value.map(range))).collect(),
        };

        StoredRecord {
            offset: self.entry.offset,
            leader_epoch,
            timestamp: self.entry.timestamp,
            log_append_time,
            key: self.entry.key.map(range),
            value: self.entry.value.map(range),
            headers,
            source,
        }
    }
}
