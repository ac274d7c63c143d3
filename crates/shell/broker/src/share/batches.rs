//! Walks the batches in a range of a segment file.
//!
//! Normally only batch headers are read, and the records are sent with `sendfile`. Ordering by key
//! and scheduled delivery also read each record's key and headers, once.

use std::cell::RefCell;
use std::io;

use headwater_base::{Offset, TopicIdPartition};
use headwater_log::{AbortedTransaction, LogSlice};
use headwater_protocol::messages::share_fetch_response::AcquiredRecords;
use headwater_records::validate::decompressed_limit;
use headwater_records::{
    BatchBuilder, BatchHeader, BatchOptions, BatchView, Compression, HEADER_SIZE, Record, Scratch,
};
use headwater_runtime::Runtime;
use headwater_share::{
    DELIVER_AT_HEADER, FetchPosition, LogBatch, RecordInfo, key_hash, parse_deliver_at,
};

use super::decoded::{BatchKey, DecodedBatch, DecodedBatches, DecodedRecord};

/// The batch size below which read-ahead is used. The following batches are probably small too, so
/// [`READ_AHEAD_BYTES`] are read at once.
const SMALL_BATCH_BYTES: usize = 2 * 1024;
const READ_AHEAD_BYTES: usize = 32 * 1024;

thread_local! {
    static SCRATCH: RefCell<Scratch> = RefCell::default();
}

#[derive(Debug)]
pub(super) enum WalkError {
    /// The bytes are not in the page cache, and the caller must not wait for the disk.
    NotCached,
    Corrupt(String),
    Io(io::Error),
}

fn corrupt(error: impl ToString) -> WalkError {
    WalkError::Corrupt(error.to_string())
}

/// The first record batches of a log range, with their file positions.
pub(super) struct ScannedBatches {
    pub(super) batches: Vec<LogBatch>,
    pub(super) places: BatchPositions,
}

/// The byte positions of record batches in their segment file.
pub(super) struct BatchPositions {
    slice: LogSlice,
    batches: Vec<BatchPosition>,
}

struct BatchPosition {
    base_offset: Offset,
    last_offset: Offset,
    position: u64,
    end_position: u64,
}

impl BatchPositions {
    /// Returns the part of the log from the batch with the first acquired record to the batch with
    /// the last one; `None` if no record is acquired.
    pub(super) fn covering(self, acquired: &[AcquiredRecords]) -> Option<LogSlice> {
        let from = acquired.first()?.first_offset;
        let to = acquired.last()?.last_offset;
        let first = self.batches.iter().find(|batch| batch.last_offset.0 >= from)?;
        let last =
            self.batches.iter().find(|batch| batch.last_offset.0 >= to).or(self.batches.last())?;
        Some(LogSlice {
            position: first.position,
            len: last.end_position - first.position,
            base_offset: first.base_offset,
            end_offset_bound: Offset(last.last_offset.0 + 1),
            ..self.slice
        })
    }
}

pub(super) struct Walk<'a> {
    slice: &'a LogSlice,
    /// The runtime for page cache checks; set only if reads must not block on the disk.
    cached: Option<&'a Runtime>,
    max_decompressed_bytes: usize,
    /// The position of the current batch in the file, and its size; 0 before the first.
    position: u64,
    size: usize,
    buffer: Vec<u8>,
    buffer_position: u64,
}

impl<'a> Walk<'a> {
    pub(super) fn new(
        slice: &'a LogSlice,
        cached: Option<&'a Runtime>,
        max_message_bytes: i32,
    ) -> Self {
        let position = slice.position;
        let max_decompressed_bytes = decompressed_limit(max_message_bytes);
        Self {
            slice,
            cached,
            max_decompressed_bytes,
            position,
            size: 0,
            buffer: Vec::new(),
            buffer_position: position,
        }
    }

    fn bytes_left(&self) -> usize {
        usize::try_from(self.slice.position + self.slice.len - self.position).unwrap_or(usize::MAX)
    }

    /// Returns `len` bytes at the current file position. If they are not buffered, reads up to
    /// `read_len` bytes.
    fn bytes(&mut self, len: usize, read_len: usize) -> Result<&[u8], WalkError> {
        if self.position + len as u64 > self.buffer_position + self.buffer.len() as u64 {
            self.buffer.resize(read_len.max(len).min(self.bytes_left()), 0);
            self.buffer_position = self.position;
            let read = match self.cached {
                Some(runtime) => {
                    runtime.read_nowait(&*self.slice.file, &mut self.buffer, self.position)
                }
                None => self.slice.file.read_at(&mut self.buffer, self.position).map(Some),
            };
            if read.map_err(WalkError::Io)?.ok_or(WalkError::NotCached)? < self.buffer.len() {
                return Err(WalkError::Io(io::ErrorKind::UnexpectedEof.into()));
            }
        }
        let start = (self.position - self.buffer_position) as usize;
        Ok(&self.buffer[start..start + len])
    }

    /// Advances to the next record batch and returns its header; `None` if no complete batch
    /// remains.
    pub(super) fn next_header(&mut self) -> Result<Option<BatchHeader>, WalkError> {
        let read_len =
            if (1..SMALL_BATCH_BYTES).contains(&self.size) { READ_AHEAD_BYTES } else { 0 };
        self.position += std::mem::take(&mut self.size) as u64;
        let left = self.bytes_left();
        let header = match BatchHeader::parse(self.bytes(HEADER_SIZE.min(left), read_len)?) {
            Ok(header) if header.size() <= left => header,
            Err(error) if left >= HEADER_SIZE => return Err(corrupt(error)),
            _ => return Ok(None),
        };
        self.size = header.size();
        Ok(Some(header))
    }

    /// Visits the records of the current batch.
    pub(super) fn records(&mut self, mut visit: impl FnMut(Record<'_>)) -> Result<(), WalkError> {
        let limit = self.max_decompressed_bytes;
        let batch =
            BatchView::parse(self.bytes(self.size, self.size + HEADER_SIZE)?).map_err(corrupt)?;
        batch.verify_crc().map_err(corrupt)?;
        let mut space = Vec::new();
        let records = SCRATCH.with_borrow_mut(|scratch| batch.records(scratch, &mut space, limit));
        records.map_err(corrupt)?.try_for_each(|record| record.map(&mut visit)).map_err(corrupt)
    }

    /// Scans the record batches that cover the next `max_records` offsets; at least one batch.
    pub(super) fn batches(
        mut self,
        position: FetchPosition,
        max_records: i64,
        aborted: &[AbortedTransaction],
    ) -> Result<ScannedBatches, WalkError> {
        let mut batches = Vec::new();
        let mut places = Vec::new();
        let mut offsets = 0;
        while offsets < max_records
            && let Some(header) = self.next_header()?
        {
            let base_offset = self.base_offset(&header)?;
            let last_offset = header.last_offset();

            // Skip an empty batch without a producer id, as if it were aborted. Such batches fill
            // offset gaps in a copied topic and can span billions of offsets, which a consumer
            // would otherwise acknowledge one by one.
            let aborted = (header.record_count == 0 && !header.has_producer_id())
                || (header.is_transactional() && aborted.iter().any(|it| is_part_of(&header, it)));
            let mut records =
                position.inspect_from.filter(|from| last_offset >= *from).map(|_| Vec::new());
            if let Some(records) = records.as_mut().filter(|_| !aborted && !header.is_control()) {
                self.records(|record| records.push(inspect(&record)))?;
            }

            batches.push(LogBatch { base_offset, last_offset, aborted, records });
            let end_position = self.position + self.size as u64;
            places.push(BatchPosition {
                base_offset,
                last_offset,
                position: self.position,
                end_position,
            });
            offsets += last_offset.0 - base_offset.max(position.offset).0 + 1;
        }

        Ok(ScannedBatches {
            batches,
            places: BatchPositions { slice: self.slice.clone(), batches: places },
        })
    }

    /// The first offset of the current batch. In message formats before Kafka 0.11 it is read from
    /// the records, because a compressed message's header has only the last offset.
    fn base_offset(&mut self, header: &BatchHeader) -> Result<Offset, WalkError> {
        let mut base_offset = header.base_offset;
        if header.magic < 2 {
            self.records(|record| base_offset = base_offset.min(record.offset))?;
        }
        Ok(base_offset)
    }

    /// Re-encodes only the acquired records as uncompressed batches. They keep their original
    /// offsets, so the batches can have gaps, as after compaction.
    pub(super) fn extract(
        mut self,
        acquired: &[AcquiredRecords],
        cache: &DecodedBatches,
        partition: TopicIdPartition,
    ) -> Result<Vec<u8>, WalkError> {
        let overlaps = |first: Offset, last: Offset| {
            let next = acquired.get(acquired.partition_point(|range| range.last_offset < first.0));
            next.is_some_and(|range| range.first_offset <= last.0)
        };

        let mut extract = Vec::new();
        while let Some(header) = self.next_header()? {
            if header.magic < 2 || header.is_control() {
                extract.extend_from_slice(self.bytes(self.size, 0)?);
            } else if overlaps(header.base_offset, header.last_offset()) {
                let options = BatchOptions {
                    compression: Compression::default(),
                    ..BatchOptions::of(&header)
                };
                let mut builder = BatchBuilder::new(options);

                let key = BatchKey::of(partition, &header);
                if let Some(records) = cache.get(key) {
                    for range in acquired {
                        let first = records.partition_point(|it| it.offset.0 < range.first_offset);
                        let wanted = records[first..]
                            .iter()
                            .take_while(|it| it.offset.0 <= range.last_offset);
                        wanted
                            .for_each(|record| record.append_to(&mut builder, header.base_offset));
                    }
                } else {
                    let mut decoded = DecodedBatch::default();
                    self.records(|record| {
                        let record = DecodedRecord::from(record);
                        if overlaps(record.offset, record.offset) {
                            record.append_to(&mut builder, header.base_offset);
                        }
                        decoded.push(record);
                    })?;
                    cache.insert(key, decoded);
                }

                builder.end_at(header.last_offset_delta);
                extract.append(&mut builder.build());
            }
        }

        Ok(extract)
    }
}

/// Whether a batch belongs to an aborted transaction. The abort marker does not: as in Apache
/// Kafka, a consumer acquires it like a commit marker and acknowledges it as a gap.
fn is_part_of(batch: &BatchHeader, transaction: &AbortedTransaction) -> bool {
    batch.producer_id == transaction.producer_id
        && (transaction.first_offset..transaction.last_offset).contains(&batch.base_offset)
}

/// Extracts a record's key hash and delivery time. If the delivery time header is repeated, the
/// last one applies, as with `Headers.lastHeader`.
fn inspect(record: &Record<'_>) -> RecordInfo {
    let deliver_at =
        record.headers().filter(|header| header.key == DELIVER_AT_HEADER.as_bytes()).last();
    RecordInfo {
        offset: record.offset,
        key_hash: record.key.map(key_hash),
        deliver_at_ms: deliver_at.and_then(|header| parse_deliver_at(header.value?)),
    }
}
