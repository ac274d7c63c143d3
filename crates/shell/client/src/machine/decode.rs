//! Decodes fetched bytes into records: checksums, decompression, aborted transactions and
//! positions.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;
use std::sync::Arc;

use headwater_base::Uuid;
use headwater_records::control::TransactionMarker;
use headwater_records::{BatchError, BatchView, Codec, Scratch, TimestampType};

use super::poll_budget::PollBudget;
use super::record_index::{RecordIndex, RecordView, RecordViews};
use crate::error::{Error, ErrorKind, Result};

/// The maximum decompressed size of a batch, in bytes.
const MAX_BATCH: usize = 1 << 30;

/// The header of the record batch that a record was written in.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct BatchInfo {
    /// The first offset of the batch as it was written; compaction may have removed that record.
    pub base_offset: i64,
    /// The last offset in the batch header. It does not change if compaction removes the batch's
    /// last record.
    pub last_offset: i64,
    /// The id of an idempotent or transactional producer, otherwise -1.
    pub producer_id: i64,
    /// The epoch of an idempotent or transactional producer, otherwise -1.
    pub producer_epoch: i16,
    /// The sequence number of the batch's first record; -1 if it has none.
    pub base_sequence: i32,
    /// Whether the batch is part of a transaction.
    pub is_transactional: bool,
    /// How the batch is compressed in the log.
    pub codec: Codec,
    /// The batch's size in the log.
    pub size_bytes: usize,
}

impl BatchInfo {
    fn of(batch: &BatchView<'_>) -> Self {
        Self {
            base_offset: batch.base_offset.0,
            last_offset: batch.last_offset().0,
            producer_id: batch.producer_id.0,
            producer_epoch: batch.producer_epoch.0,
            base_sequence: batch.base_sequence,
            is_transactional: batch.is_transactional(),
            codec: batch.codec().unwrap_or_default(),
            size_bytes: batch.bytes().len(),
        }
    }
}

/// The bytes and header of one batch, shareable between threads.
#[derive(Debug)]
pub struct StoredBatch {
    pub(crate) bytes: Arc<Vec<u8>>,
    pub(crate) info: BatchInfo,
    pub(crate) topic_id: Uuid,
}

/// A fetched record, as byte ranges in a shared batch.
#[derive(Clone, Debug)]
pub struct StoredRecord {
    /// The record's offset.
    pub offset: i64,
    /// The epoch of the leader that wrote the record; −1 if unknown.
    pub leader_epoch: i32,
    /// The timestamp in milliseconds.
    pub timestamp: i64,
    /// Whether the record's timestamp type is LogAppendTime, which the broker sets.
    pub log_append_time: bool,
    /// The key's byte range in `source`.
    pub key: Option<Range<usize>>,
    /// The value's byte range in `source`.
    pub value: Option<Range<usize>>,
    /// The byte ranges of the header names and values in `source`.
    pub headers: Vec<(Range<usize>, Option<Range<usize>>)>,
    /// The batch that contains the record.
    pub source: Arc<StoredBatch>,
}

/// What the records of one batch have in common.
#[derive(Debug)]
struct OpenBatch {
    /// The size of the bytes in `source`, or 0 if they are the fetch response.
    decompressed_bytes: usize,
    source: Arc<StoredBatch>,
    leader_epoch: i32,
    log_append_time: bool,
}

impl OpenBatch {
    #[inline(always)]
    fn span(&self, record: RecordView<'_>) -> StoredRecord {
        record.to_span(Arc::clone(&self.source), self.leader_epoch, self.log_append_time)
    }
}

/// A reader of one partition's data from a fetch response.
#[derive(Debug)]
pub struct BatchReader {
    source: Arc<Vec<u8>>,
    rest: Range<usize>,
    /// The next offset to hand out.
    position: i64,
    last_epoch: Option<i32>,
    /// The offset after the last complete batch.
    end: i64,
    /// The producer id and first offset of each aborted transaction, by offset; `None` with
    /// `read_uncommitted`.
    aborted: Option<VecDeque<(i64, i64)>>,
    aborting: BTreeSet<i64>,
    /// The batch that `index` describes, while it has records that have not been taken.
    open: Option<OpenBatch>,
    index: RecordIndex,
    check_crcs: bool,
    /// The id of the fetched topic; zero if the Fetch response has no topic ids.
    pub(crate) topic_id: Uuid,
}

impl BatchReader {
    /// Reads the batches in `source[range]`, starting at offset `position`. With `aborted`, skips
    /// the records of aborted transactions (`read_committed`).
    #[must_use]
    pub fn new(
        source: Arc<Vec<u8>>,
        range: Range<usize>,
        position: i64,
        aborted: Option<Vec<(i64, i64)>>,
        check_crcs: bool,
    ) -> Self {
        let aborted = aborted.map(|mut aborted| {
            aborted.sort_by_key(|(_, first_offset)| *first_offset);
            VecDeque::from(aborted)
        });
        let walk = headwater_records::batches(&source[range.clone()]);
        let end = walk
            .map_while(|batch| batch.ok())
            .last()
            .map_or(position, |batch| batch.next_offset().0);
        Self {
            source,
            rest: range,
            position,
            last_epoch: None,
            end: end.max(position),
            aborted,
            aborting: BTreeSet::new(),
            open: None,
            index: RecordIndex::default(),
            check_crcs,
            topic_id: Uuid::ZERO,
        }
    }

    /// The offset to fetch next.
    #[must_use]
    pub fn end(&self) -> i64 {
        self.end
    }

    /// The consumer's position after the records taken so far.
    #[must_use]
    pub fn position(&self) -> i64 {
        self.index.next_offset().unwrap_or(self.position)
    }

    /// The leader epoch for the consumer's position, taking transaction markers and aborted batches
    /// into account. With an earlier record's epoch, the position could be past that epoch's end
    /// offset and look like a log truncation.
    pub(crate) fn last_epoch(&self) -> Option<i32> {
        self.last_epoch
    }

    /// Decodes up to `most` records and appends them to `out`. Appends fewer only if the fetched
    /// data has no more.
    ///
    /// # Errors
    /// A damaged batch; the position stays before it.
    pub fn take(
        &mut self,
        most: usize,
        scratch: &mut Scratch,
        out: &mut Vec<StoredRecord>,
    ) -> Result<()> {
        self.take_within(&mut PollBudget::new(most, usize::MAX), scratch, out)
    }

    /// Like [`BatchReader::take`], but takes the records that `budget` admits, and charges it.
    pub(crate) fn take_within(
        &mut self,
        budget: &mut PollBudget,
        scratch: &mut Scratch,
        out: &mut Vec<StoredRecord>,
    ) -> Result<()> {
        self.take_with(budget, scratch, |batch, records| {
            out.reserve(records.len());
            for record in records {
                out.push(batch.span(record));
            }
        })
    }

    /// Like [`BatchReader::take_within`], but lends the records of each batch to `visit`.
    pub(crate) fn lend(
        &mut self,
        budget: &mut PollBudget,
        scratch: &mut Scratch,
        visit: &mut dyn FnMut(RecordViews<'_>),
    ) -> Result<()> {
        self.take_with(budget, scratch, |_, records| visit(records))
    }

    /// Takes one record; `None` only at the end.
    ///
    /// # Errors
    /// As [`BatchReader::take`].
    pub fn take_one(&mut self, scratch: &mut Scratch) -> Result<Option<StoredRecord>> {
        let mut taken = None;
        self.take_with(&mut PollBudget::new(1, usize::MAX), scratch, |batch, mut records| {
            taken = records.next().map(|record| batch.span(record));
        })?;
        Ok(taken)
    }

    fn take_with(
        &mut self,
        budget: &mut PollBudget,
        scratch: &mut Scratch,
        mut visit: impl FnMut(&OpenBatch, RecordViews<'_>),
    ) -> Result<()> {
        while budget.records > 0 {
            if let Some(batch) = &self.open {
                // Most callers copy their records, so a very large batch is spread over polls.
                if batch.decompressed_bytes > budget.max_bytes {
                    budget.records = self.index.count_within(budget.records, budget.max_bytes);
                }

                let records = self.index.take(budget.records, &batch.source.bytes);
                budget.records -= records.len();
                visit(batch, records);
                if self.index.next_offset().is_none() {
                    self.open = None;
                }
            } else if budget.admits_batch() && self.next_batch(scratch)? {
                budget.decompressed_bytes += self.decompressed_bytes();
            } else {
                break;
            }
        }
        Ok(())
    }

    /// The memory of the decompressed batch whose records have not all been taken.
    pub(crate) fn decompressed_bytes(&self) -> usize {
        self.open.as_ref().map_or(0, |batch| batch.decompressed_bytes)
    }

    /// Whether all fetched records have been taken.
    #[must_use]
    pub fn is_done(&self) -> bool {
        self.open.is_none() && self.rest.is_empty()
    }

    /// Reads the next batch; false at the end.
    fn next_batch(&mut self, scratch: &mut Scratch) -> Result<bool> {
        let source = self.source.clone();
        let bytes = &source[self.rest.clone()];
        if bytes.is_empty() {
            return Ok(false);
        }
        let batch = match BatchView::parse(bytes) {
            Ok(batch) => batch,
            // Ignore an incomplete last batch, which the broker cut off at the fetch size limit.
            Err(BatchError::Truncated { .. }) => {
                self.rest.start = self.rest.end;
                return Ok(false);
            }
            Err(error) => return Err(self.corrupt(&error)),
        };
        if self.check_crcs {
            batch.verify_crc().map_err(|error| self.corrupt(&error))?;
        }
        if !self.skips(&batch, scratch)? {
            self.read_batch(&batch, scratch)?;
        }
        self.rest.start += batch.bytes().len();
        if batch.next_offset().0 > self.position {
            self.position = batch.next_offset().0;
            self.last_epoch = Some(batch.leader_epoch.0);
        }
        Ok(true)
    }

    fn corrupt(&self, why: &dyn std::fmt::Display) -> Error {
        let message = format!("Record batch at offset {} is invalid, cause: {why}", self.position);
        Error::new(ErrorKind::CorruptRecord, message)
    }

    /// Whether to skip a batch: a control batch, or one of an aborted transaction.
    fn skips(&mut self, batch: &BatchView<'_>, scratch: &mut Scratch) -> Result<bool> {
        let producer = batch.producer_id.0;
        if let Some(aborted) = &mut self.aborted {
            while aborted.front().is_some_and(|(_, first)| *first <= batch.last_offset().0) {
                self.aborting.extend(aborted.pop_front().map(|(producer, _)| producer));
            }
        }
        if batch.is_control() {
            let mut space = Vec::new();
            let mut records = batch
                .records(scratch, &mut space, MAX_BATCH)
                .map_err(|error| self.corrupt(&error))?;
            let marker = records.next().and_then(|record| record.ok()).and_then(|record| {
                TransactionMarker::parse(
                    record.key.unwrap_or_default(),
                    record.value.unwrap_or_default(),
                )
            });
            if marker.is_some_and(|marker| !marker.commit) {
                self.aborting.remove(&producer);
            }
            return Ok(true);
        }
        Ok(self.aborted.is_some() && batch.is_transactional() && self.aborting.contains(&producer))
    }

    fn read_batch(&mut self, batch: &BatchView<'_>, scratch: &mut Scratch) -> Result<()> {
        let mut space = Vec::new();
        batch
            .records(scratch, &mut space, MAX_BATCH)
            .and_then(|records| self.index.fill(records, self.position))
            .map_err(|error| self.corrupt(&error))?;
        if self.index.next_offset().is_none() {
            return Ok(());
        }

        let decompressed_bytes = space.len();
        let is_compressed = batch.codec() != Some(Codec::None);
        let bytes = if is_compressed { Arc::new(space) } else { Arc::clone(&self.source) };
        let source =
            Arc::new(StoredBatch { bytes, info: BatchInfo::of(batch), topic_id: self.topic_id });

        self.open = Some(OpenBatch {
            decompressed_bytes,
            source,
            leader_epoch: batch.leader_epoch.0,
            log_append_time: batch.timestamp_type() == TimestampType::LogAppendTime,
        });
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use headwater_base::{Offset, ProducerEpoch, ProducerId};
    use headwater_records::control::ControlType;
    use headwater_records::{BatchBuilder, BatchOptions, Compression, Header};

    fn batch(base: i64, count: i64, codec: Codec, producer: i64) -> Vec<u8> {
        let mut builder = BatchBuilder::new(BatchOptions {
            base_offset: Offset(base),
            producer_id: ProducerId(producer),
            producer_epoch: ProducerEpoch(0),
            base_sequence: if producer >= 0 { 0 } else { -1 },
            transactional: producer >= 0,
            compression: Compression::of(codec),
            ..BatchOptions::default()
        });
        for index in base..base + count {
            let headers =
                [Header { key: b"h", value: None }, Header { key: b"", value: Some(b"w") }];
            builder.append(
                index * 10,
                Some(b"key"),
                Some(format!("v{index}").as_bytes()),
                &headers,
            );
        }
        builder.build()
    }

    fn marker(base: i64, producer: i64, kind: ControlType) -> Vec<u8> {
        let mut builder = BatchBuilder::new(BatchOptions {
            base_offset: Offset(base),
            producer_id: ProducerId(producer),
            producer_epoch: ProducerEpoch(0),
            transactional: true,
            control: true,
            ..BatchOptions::default()
        });
        let value =
            TransactionMarker { commit: kind == ControlType::Commit, coordinator_epoch: 0 }.value();
        builder.append(1, Some(&kind.key()), Some(&value), &[]);
        builder.build()
    }

    fn offsets(fetched: &mut BatchReader) -> Vec<i64> {
        let mut out = Vec::new();
        fetched.take(usize::MAX >> 1, &mut Scratch::new(), &mut out).unwrap();
        out.iter().map(|record| record.offset).collect()
    }

    #[test]
    fn records_of_every_codec_come_from_the_position_on() {
        for codec in Codec::ALL {
            let bytes = [
                vec![9; 7],
                batch(5, 4, codec, -1),
                batch(20, 2, codec, -1),
                batch(22, 1, codec, -1)[..30].to_vec(),
            ]
            .concat();
            let range = 7..bytes.len();
            let mut fetched = BatchReader::new(Arc::new(bytes), range, 7, None, true);
            assert_eq!((fetched.end(), fetched.position()), (22, 7));
            let mut out = Vec::new();
            fetched.take(1, &mut Scratch::new(), &mut out).unwrap();
            assert_eq!((fetched.position(), out.len(), fetched.is_done()), (8, 1, false));
            let record = &out[0];
            assert_eq!(&record.source.bytes[record.value.clone().unwrap()], b"v7");
            assert_eq!(&record.source.bytes[record.key.clone().unwrap()], b"key");
            assert_eq!(record.headers.len(), 2);
            assert_eq!(&record.source.bytes[record.headers[1].1.clone().unwrap()], b"w");
            assert_eq!(offsets(&mut fetched), [8, 20, 21]);
            assert_eq!((fetched.position(), fetched.is_done()), (22, true));
        }
    }

    #[test]
    fn lending_and_taking_continue_each_other() {
        for codec in Codec::ALL {
            let bytes = [batch(0, 3, codec, -1), batch(3, 3, codec, -1)].concat();
            let range = 0..bytes.len();
            let mut fetched = BatchReader::new(Arc::new(bytes), range, 0, None, true);
            let scratch = &mut Scratch::new();
            assert_eq!(fetched.take_one(scratch).unwrap().unwrap().offset, 0);

            let mut lent = Vec::new();
            let mut visit = |records: RecordViews<'_>| {
                for record in records {
                    let offset = record.offset();
                    assert_eq!(record.timestamp(), offset * 10);
                    assert_eq!(record.key(), Some(&b"key"[..]));
                    assert_eq!(record.value(), Some(format!("v{offset}").as_bytes()));
                    assert!(record.headers().eq([(&b"h"[..], None), (b"", Some(&b"w"[..]))]));
                    lent.push(offset);
                }
            };
            fetched.lend(&mut PollBudget::new(3, usize::MAX), scratch, &mut visit).unwrap();

            assert_eq!((lent, fetched.position()), (vec![1, 2, 3], 4));
            assert_eq!(offsets(&mut fetched), [4, 5]);
        }
    }

    #[test]
    fn the_position_after_a_marker_has_the_markers_epoch() {
        let mut commit = marker(2, 1, ControlType::Commit);
        // Set the marker's partition leader epoch to 7 in place; the CRC does not cover that field.
        commit[12..16].copy_from_slice(&7_i32.to_be_bytes());
        let bytes = [batch(0, 2, Codec::None, 1), commit].concat();
        let range = 0..bytes.len();
        let mut fetched = BatchReader::new(Arc::new(bytes), range, 0, None, true);
        assert_eq!(offsets(&mut fetched), [0, 1]);
        assert_eq!((fetched.position(), fetched.last_epoch()), (3, Some(7)));
    }

    #[test]
    fn reading_stops_before_a_corrupt_batch() {
        let mut bytes = [batch(0, 2, Codec::None, -1), batch(2, 2, Codec::None, -1)].concat();
        *bytes.last_mut().unwrap() ^= 1;
        let range = 0..bytes.len();
        let source = Arc::new(bytes);
        let mut fetched = BatchReader::new(source.clone(), range.clone(), 0, None, true);
        let mut out = Vec::new();
        let error = fetched.take(10, &mut Scratch::new(), &mut out).unwrap_err();
        assert_eq!((error.kind(), out.len(), fetched.position()), (ErrorKind::CorruptRecord, 2, 2));
        assert!(fetched.take(10, &mut Scratch::new(), &mut out).is_err(), "and stays there");
        let mut trusting = BatchReader::new(source, range, 0, None, false);
        assert_eq!(offsets(&mut trusting).len(), 4);
    }

    #[test]
    fn read_committed_skips_aborted_transactions() {
        let bytes = [
            batch(0, 2, Codec::None, 1),
            batch(2, 2, Codec::None, 2),
            marker(4, 1, ControlType::Abort),
            marker(5, 2, ControlType::Commit),
            batch(6, 1, Codec::None, 1),
            marker(7, 1, ControlType::Commit),
        ]
        .concat();
        let source = Arc::new(bytes.clone());
        let range = 0..bytes.len();
        let mut all = BatchReader::new(source.clone(), range.clone(), 0, None, true);
        assert_eq!(offsets(&mut all), [0, 1, 2, 3, 6]);
        let mut committed = BatchReader::new(source, range, 0, Some(vec![(1, 0)]), true);
        assert_eq!(offsets(&mut committed), [2, 3, 6]);
        assert_eq!(committed.position(), 8, "control records count for the position");
    }

    #[test]
    fn any_bytes_are_records_or_an_error() {
        let mut random = headwater_runtime::Random::new(11);
        let good = [batch(0, 5, Codec::Lz4, 3), batch(5, 5, Codec::None, -1)].concat();
        for _ in 0..3_000 {
            let mut bytes = good.clone();
            for _ in 0..=random.below(4) {
                let at = random.below(bytes.len() as u64) as usize;
                bytes[at] = random.below(256) as u8;
            }
            bytes.truncate(random.between(1, bytes.len() as u64) as usize);
            let range = 0..bytes.len();
            let mut fetched =
                BatchReader::new(Arc::new(bytes), range, 0, Some(Vec::new()), random.chance(2));
            let mut out = Vec::new();
            let _ = fetched.take(1_000, &mut Scratch::new(), &mut out);
        }
    }
}
