//! A segment's index files in memory, as tiered storage uploads and downloads them.

use headwater_base::Offset;
use headwater_records::BatchHeader;

use super::fixed::Entry;
use super::offset::OffsetEntry;
use super::time::TimeEntry;
use super::transaction;
use crate::producer::AbortedTransaction;

/// The contents of the files that accompany a remote segment, in Kafka's formats
/// (`LogSegmentData`).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SegmentIndexes {
    /// The contents of the remote segment's offset index, in Kafka's format.
    pub offsets: Vec<u8>,
    /// The time index.
    pub times: Vec<u8>,
    /// The producer state at the end of the segment.
    pub producer_snapshot: Vec<u8>,
    /// The leader epoch checkpoint, from the log start offset to the end of the segment.
    pub leader_epochs: Vec<u8>,
    /// The index of aborted transactions; empty if the segment has no abort marker.
    pub transactions: Vec<u8>,
}

fn entries<E: Entry>(bytes: &[u8]) -> impl Iterator<Item = E> {
    bytes.chunks_exact(E::SIZE).map(E::decode).filter(|entry| !entry.is_blank())
}

impl SegmentIndexes {
    /// A CRC-32C of the CRC-32Cs of all five parts. It is stored with a remote segment.
    #[must_use]
    pub fn checksum(&self) -> u32 {
        let Self { offsets, times, producer_snapshot, leader_epochs, transactions } = self;
        let parts = [offsets, times, producer_snapshot, leader_epochs, transactions];
        headwater_records::crc32c(
            parts.map(|part| headwater_records::crc32c(part).to_be_bytes()).as_flattened(),
        )
    }

    /// The last offset and the byte position of each indexed batch of the segment at `base`.
    pub fn positions(&self, base: Offset) -> impl Iterator<Item = (Offset, u64)> {
        entries(&self.offsets).map(move |it: OffsetEntry| {
            (base + i64::from(it.relative_offset), u64::from(it.position))
        })
    }

    /// Pairs of an offset and the largest timestamp up to it, for the segment at `base`.
    pub fn timestamps(&self, base: Offset) -> impl Iterator<Item = (Offset, i64)> {
        entries(&self.times)
            .map(move |it: TimeEntry| (base + i64::from(it.relative_offset), it.timestamp))
    }

    /// The transactions with an abort marker in the segment at `base`; `None` if their index is
    /// invalid.
    #[must_use]
    pub fn aborted(&self, base: Offset) -> Option<Vec<AbortedTransaction>> {
        transaction::decode(&self.transactions, base)
    }
}

/// Builds the offset and time index from a segment's batches.
pub(crate) struct IndexBuilder {
    base: Offset,
    interval_bytes: u32,
    position: u32,
    indexed_position: u32,
    largest: TimeEntry,
    indexed_timestamp: i64,
    indexes: SegmentIndexes,
}

impl IndexBuilder {
    pub(crate) fn new(base: Offset, interval_bytes: u32) -> Self {
        let largest = TimeEntry { timestamp: -1, relative_offset: 0 };
        let indexes = SegmentIndexes::default();
        Self {
            base,
            interval_bytes,
            position: 0,
            indexed_position: 0,
            largest,
            indexed_timestamp: -1,
            indexes,
        }
    }

    pub(crate) fn add(&mut self, batch: &BatchHeader) {
        let relative = batch.last_offset() - self.base;
        let relative_offset = relative.min(i32::MAX.into()) as u32;
        if batch.max_timestamp > self.largest.timestamp {
            self.largest = TimeEntry { timestamp: batch.max_timestamp, relative_offset };
        }
        if self.position - self.indexed_position > self.interval_bytes
            && relative == i64::from(relative_offset)
        {
            OffsetEntry { relative_offset, position: self.position }
                .encode(&mut self.indexes.offsets);
            self.indexed_position = self.position;
            self.index_time();
        }
        self.position += batch.size() as u32;
    }

    fn index_time(&mut self) {
        if self.largest.timestamp > self.indexed_timestamp {
            self.largest.encode(&mut self.indexes.times);
            self.indexed_timestamp = self.largest.timestamp;
        }
    }

    /// Returns the indexes and the largest timestamp, which is −1 if no batch has one.
    pub(crate) fn finish(mut self) -> (SegmentIndexes, i64) {
        self.index_time();
        (self.indexes, self.largest.timestamp)
    }
}
