//! Divides a remote segment into windows: byte ranges of whole batches, which are downloaded,
//! verified and cached as a unit.

use std::ops::Range;

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::producer::snapshot;
use headwater_log::{AbortedTransaction, SegmentIndexes, TimestampOffset};
use headwater_records::{Scratch, batches};

use crate::segment::RemoteSegment;

/// The size to which a compressed batch may expand in a timestamp search.
const MAX_RECORDS_BYTES: usize = 1 << 30;

/// The damaged part of a downloaded object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Corruption {
    #[error("its {0} is damaged")]
    Index(&'static str),
    #[error("the batch at offset {0} is damaged")]
    Batch(Offset),
}

#[derive(Clone, Copy, Debug)]
struct Boundary {
    position: u64,
    /// The last offset of the batch that starts at this byte position of the remote segment. For
    /// the segment's first boundary, it is the segment's start offset instead.
    offset: Offset,
    /// An upper bound on the record timestamps in the part of the segment before this byte
    /// position.
    earlier_timestamp: i64,
}

/// The index data needed to read a remote segment: the boundaries of the byte ranges (windows) in
/// which it is downloaded, and its aborted transactions.
#[derive(Debug)]
pub struct WindowIndex {
    /// The start of each byte range (window) in which the remote segment is downloaded, followed by
    /// the segment's end.
    boundaries: Vec<Boundary>,
    aborted: Vec<AbortedTransaction>,
    /// All transactions that began below this offset have their marker in this segment or an
    /// earlier one.
    pub decided_end: Offset,
}

impl WindowIndex {
    /// Divides a remote segment into windows, the byte ranges in which it is downloaded. Each
    /// window ends at the first offset index entry after `window_bytes` bytes.
    ///
    /// # Errors
    /// An index is damaged.
    pub fn new(
        segment: &RemoteSegment,
        indexes: &SegmentIndexes,
        window_bytes: u64,
    ) -> Result<Self, Corruption> {
        let Range { start, end } = segment.offsets;
        let mut last = Boundary { position: 0, offset: start, earlier_timestamp: -1 };
        let mut boundaries = vec![last];
        let mut times = indexes.timestamps(start).peekable();

        for (offset, position) in indexes.positions(start) {
            if position >= segment.bytes || !(last.offset..end).contains(&offset) {
                return Err(Corruption::Index("offset index"));
            }
            if position >= last.position + window_bytes {
                while times.next_if(|(indexed, _)| *indexed < offset).is_some() {}
                let earlier_timestamp =
                    times.peek().map_or(segment.max_timestamp, |(_, timestamp)| *timestamp);
                last = Boundary { position, offset, earlier_timestamp };
                boundaries.push(last);
            }
        }
        boundaries.push(Boundary {
            position: segment.bytes,
            offset: end,
            earlier_timestamp: i64::MAX,
        });

        let producers = snapshot::decode(&indexes.producer_snapshot)
            .map_err(|_| Corruption::Index("producer snapshot"))?;
        let decided_end =
            producers.iter().filter_map(|(_, it)| it.transaction_first_offset).min().unwrap_or(end);
        let aborted = indexes.aborted(start).ok_or(Corruption::Index("transaction index"))?;
        Ok(Self { boundaries, aborted, decided_end })
    }

    #[must_use]
    pub fn window_count(&self) -> usize {
        self.boundaries.len() - 1
    }

    /// Returns the byte range of the remote segment that is downloaded as window number `window`.
    #[must_use]
    pub fn range(&self, window: usize) -> Range<u64> {
        self.boundaries[window].position..self.boundaries[window + 1].position
    }

    /// Returns the windows (indexed byte ranges of a remote segment) that a sequential reader
    /// downloads together with `window`: all that start in the same aligned block of `run_bytes`
    /// bytes.
    #[must_use]
    pub fn run_of(&self, window: usize, run_bytes: u64) -> Range<usize> {
        let starts = &self.boundaries[..self.window_count()];
        let block = self.boundaries[window].position / run_bytes;
        starts.partition_point(|it| it.position / run_bytes < block)
            ..starts.partition_point(|it| it.position / run_bytes <= block)
    }

    /// Returns the index of the first window (byte range of the remote segment) that may contain
    /// `offset`. The offset may instead be in the first batch of the next window.
    #[must_use]
    pub fn window_for(&self, offset: Offset) -> usize {
        self.boundaries[1..].partition_point(|it| it.offset <= offset)
    }

    /// The index of the remote segment's first download range (window) that may contain a record at
    /// or after `timestamp`.
    #[must_use]
    pub fn window_for_timestamp(&self, timestamp: i64) -> usize {
        self.boundaries[1..].partition_point(|it| it.earlier_timestamp < timestamp)
    }

    /// Adds to `found` the aborted transactions that began below offset `upper` and whose abort
    /// marker is in the offset range `markers`.
    pub fn collect_aborted(
        &self,
        markers: Range<Offset>,
        upper: Offset,
        found: &mut Vec<AbortedTransaction>,
    ) {
        let later =
            &self.aborted[self.aborted.partition_point(|it| it.last_offset < markers.start)..];
        for entry in later.iter().take_while(|it| it.last_offset < markers.end) {
            found.extend(Some(entry).filter(|it| it.first_offset < upper));
            if entry.last_stable_offset >= upper {
                break;
            }
        }
    }

    #[must_use]
    pub fn memory_bytes(&self) -> u64 {
        (size_of_val(&*self.boundaries) + size_of_val(&*self.aborted)) as u64
    }

    /// Verifies the batches in a downloaded byte range (window) of a remote segment. The batch CRC
    /// does not cover base offsets, so they are checked against each other and against the index.
    ///
    /// # Errors
    /// A batch is damaged.
    pub fn verify(&self, window: usize, bytes: Vec<u8>) -> Result<Window, Corruption> {
        self.verify_run(window..window + 1, bytes)
    }

    /// Checks the downloaded bytes of consecutive windows, and joins them into one.
    ///
    /// # Errors
    /// A batch is damaged.
    pub fn verify_run(&self, windows: Range<usize>, bytes: Vec<u8>) -> Result<Window, Corruption> {
        let indexed = self.boundaries[windows.start].offset;
        let end = self.boundaries[windows.end].offset;
        let mut next = self.boundaries[0].offset;
        let mut position = 0;
        let mut places = Vec::new();
        let mut is_transactional = false;
        let mut matches_index = windows.start == 0;
        for batch in batches(&bytes) {
            let header = batch.ok().filter(|it| it.verify_crc().is_ok()).map(|it| *it.header());
            let header =
                header.filter(|it| (next..end).contains(&it.base_offset) && it.last_offset() < end);
            let header =
                header.ok_or(Corruption::Batch(if places.is_empty() { indexed } else { next }))?;
            is_transactional |= header.is_transactional();
            matches_index |= header.last_offset() == indexed;
            places.push(BatchPlace {
                offsets: header.base_offset..header.next_offset(),
                bytes: position..position + header.size() as u32,
            });
            (next, position) = (header.next_offset(), position + header.size() as u32);
        }
        if matches_index {
            Ok(Window { bytes, places, is_transactional })
        } else {
            Err(Corruption::Batch(indexed))
        }
    }
}

/// The offsets and byte range of one or more consecutive batches within a downloaded part of a
/// remote segment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BatchPlace {
    pub offsets: Range<Offset>,
    pub bytes: Range<u32>,
}

/// A range of verified record batches from a remote segment, held in memory.
#[derive(Debug)]
pub struct Window {
    pub bytes: Vec<u8>,
    /// Whether any batch is part of a transaction.
    pub is_transactional: bool,
    places: Vec<BatchPlace>,
}

impl AsRef<[u8]> for Window {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Window {
    #[must_use]
    pub fn end_offset(&self) -> Offset {
        self.places.last().map_or(Offset::ZERO, |last| last.offsets.end)
    }

    /// The batches that end after `offsets.start` and not after `offsets.end`.
    #[must_use]
    pub fn batches_in(&self, offsets: Range<Offset>) -> &[BatchPlace] {
        let later =
            &self.places[self.places.partition_point(|it| it.offsets.end <= offsets.start)..];
        &later[..later.partition_point(|it| it.offsets.end <= offsets.end)]
    }

    /// The batches in `offsets` that fit into `max_bytes`. With `min_one`, the first is included
    /// even if it is larger.
    #[must_use]
    pub fn select(
        &self,
        offsets: Range<Offset>,
        max_bytes: u64,
        min_one: bool,
    ) -> Option<BatchPlace> {
        let places = self.batches_in(offsets);
        let first = places.first()?;
        let fitting =
            places.partition_point(|it| u64::from(it.bytes.end - first.bytes.start) <= max_bytes);
        let last = places[..fitting.max(usize::from(min_one))].last()?;
        Some(BatchPlace {
            offsets: first.offsets.start..last.offsets.end,
            bytes: first.bytes.start..last.bytes.end,
        })
    }

    /// The first record in `offsets` with a timestamp of at least `timestamp`, and its leader
    /// epoch.
    ///
    /// # Errors
    /// The records of a batch cannot be decoded.
    pub fn find_timestamp(
        &self,
        timestamp: i64,
        offsets: &Range<Offset>,
    ) -> Result<Option<(TimestampOffset, LeaderEpoch)>, Corruption> {
        let mut scratch = Scratch::new();
        let mut space = Vec::new();
        for batch in
            batches(&self.bytes).flatten().filter(|it| it.header().max_timestamp >= timestamp)
        {
            let damaged = Corruption::Batch(batch.header().base_offset);
            for record in
                batch.records(&mut scratch, &mut space, MAX_RECORDS_BYTES).map_err(|_| damaged)?
            {
                let record = record.map_err(|_| damaged)?;
                if record.timestamp >= timestamp && offsets.contains(&record.offset) {
                    let found =
                        TimestampOffset { timestamp: record.timestamp, offset: record.offset };
                    return Ok(Some((found, batch.header().leader_epoch)));
                }
            }
        }
        Ok(None)
    }

    #[must_use]
    pub fn memory_bytes(&self) -> u64 {
        (self.bytes.capacity() + self.places.capacity() * size_of::<BatchPlace>()) as u64
    }
}
