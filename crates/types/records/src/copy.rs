//! Prepares the batches of another log for an exact copy, which keeps their offsets.
//!
//! Empty batches cover the offsets that are not copied, so a copy has no gaps between batches.
//! Recovery would treat such a gap as lost writes, and a follower would conclude that it is out of
//! sync.

use std::ops::Range;

use headwater_base::{LeaderEpoch, Offset, ProducerEpoch, ProducerId};

use crate::header::at;
use crate::{
    Attributes, BatchBuilder, BatchHeader, BatchOptions, BatchView, Record, RecordsError, Scratch,
    empty_batch, patch,
};

/// The special `acks` value of a Produce request that appends batches with their original offsets.
/// It waits like `acks=all`. A broker without this feature returns INVALID_REQUIRED_ACKS instead of
/// assigning new offsets.
pub const COPY_ACKS: i16 = -100;
/// The decompressed size that a copied batch may have, whatever the topic's `max.message.bytes` is.
pub const MAX_DECOMPRESSED_BYTES: usize = 128 << 20;
/// The most offsets in one append: a segment's indexes hold relative offsets of 31 bits.
pub const MAX_APPEND_OFFSETS: i64 = i32::MAX as i64;

/// Copies a data batch's records within `offsets` to `out`, as a batch in message format v2 with no
/// producer id. Returns the new header, or `None` if no record is in the range. The caller must
/// have verified the batch's checksum.
///
/// # Errors
/// The batch has to be rebuilt, and its records cannot be read.
pub fn write_without_producer(
    batch: &BatchView<'_>,
    offsets: &Range<i64>,
    out: &mut Vec<u8>,
) -> Result<Option<BatchHeader>, RecordsError> {
    if batch.record_count == 0 || batch.next_offset().0 <= offsets.start {
        return Ok(None);
    }
    let position = out.len();
    if batch.magic == 2
        && offsets.start <= batch.base_offset.0
        && batch.next_offset().0 <= offsets.end
    {
        out.extend_from_slice(batch.bytes());
    } else {
        out.append(&mut rebuild(batch, &|record| offsets.contains(&record.offset.0))?);
    }
    let bytes = &mut out[position..];
    let Ok(header) = BatchHeader::parse(bytes) else { return Ok(None) };
    if header.has_producer_id() {
        let attributes = header.attributes.without_transaction();
        bytes[at::ATTRIBUTES..][..2].copy_from_slice(&attributes.0.to_be_bytes());
        patch::set_producer(bytes, ProducerId::NONE, ProducerEpoch::NONE, -1);
    }
    Ok(BatchHeader::parse(bytes).ok())
}

/// Re-encodes a batch with only the records that it `keeps`, using the same compression codec.
/// Returns no bytes if there are none.
///
/// # Errors
/// The records cannot be read.
pub fn rebuild(
    batch: &BatchView<'_>,
    keeps: &dyn Fn(&Record<'_>) -> bool,
) -> Result<Vec<u8>, RecordsError> {
    let mut space = Vec::new();
    let records = batch.records(&mut Scratch::new(), &mut space, MAX_DECOMPRESSED_BYTES)?;
    let mut records = records.collect::<Result<Vec<_>, _>>()?;
    records.retain(keeps);
    let base_offset = records.first().map_or(Offset::ZERO, |first| first.offset);
    let mut builder =
        BatchBuilder::new(BatchOptions { base_offset, ..BatchOptions::of(batch.header()) });
    let mut last_delta = -1;
    for (index, record) in (0..).zip(records) {
        last_delta = i32::try_from(record.offset - base_offset)
            .ok()
            .filter(|delta| *delta > last_delta)
            .ok_or(RecordsError::Malformed { index, what: "offsets do not increase" })?;
        builder.append_at(
            last_delta,
            record.timestamp,
            record.key,
            record.value,
            &Vec::from_iter(record.headers()),
        );
    }
    Ok(builder.build())
}

/// Makes the copy's own compaction decide when a batch's tombstones expire. A copy can still have
/// the values that the source removed when it set the delete horizon. Past that horizon, one
/// compaction would remove values and tombstones together, and a reader between them would keep the
/// deleted keys.
fn clear_delete_horizon(header: &BatchHeader, batch: &mut [u8]) {
    if header.attributes.has_delete_horizon() {
        // The base timestamp stays, because the records' timestamps are relative to it.
        let attributes = header.attributes.with_delete_horizon(false);
        batch[at::ATTRIBUTES..][..2].copy_from_slice(&attributes.0.to_be_bytes());
        patch::set_crc(batch);
    }
}

/// Consecutive batches that a broker appends in one write to an offset-preserving copy of a
/// partition.
#[derive(Clone, Debug)]
pub struct Chunk {
    /// The offsets that the batches cover.
    pub offsets: Range<i64>,
    /// The encoded record batches.
    pub bytes: Vec<u8>,
}

/// Buffers the next record batches to append to an offset-preserving copy of a partition.
#[derive(Debug)]
pub struct CopyBuffer {
    next_offset: i64,
    chunks: Vec<Chunk>,
    batch: Vec<u8>,
}

impl CopyBuffer {
    /// Creates a buffer for copying into a partition whose log end offset is `next_offset`.
    #[must_use]
    pub fn starting_at(next_offset: i64) -> Self {
        Self { next_offset, chunks: Vec::new(), batch: Vec::new() }
    }

    /// The copy's log end offset after all chunks are appended.
    #[must_use]
    pub fn next_offset(&self) -> i64 {
        self.next_offset
    }

    /// The size of the buffered chunks in bytes.
    #[must_use]
    pub fn size(&self) -> usize {
        self.chunks.iter().map(|chunk| chunk.bytes.len()).sum()
    }

    /// Buffers the records of a committed data batch that have not been copied yet, up to
    /// `end_offset`. Their tombstones get their whole lifetime in the copy.
    ///
    /// # Errors
    /// As [`write_without_producer`].
    pub fn push(&mut self, batch: &BatchView<'_>, end_offset: i64) -> Result<(), RecordsError> {
        let mut bytes = std::mem::take(&mut self.batch);
        bytes.clear();
        if let Some(header) =
            write_without_producer(batch, &(self.next_offset..end_offset), &mut bytes)?
        {
            clear_delete_horizon(&header, &mut bytes);
            self.skip_to(header.base_offset.0);
            self.add(&bytes, header.next_offset().0);
        }
        self.batch = bytes;
        Ok(())
    }

    /// Fills the offset gap up to `offset` with empty batches.
    pub fn skip_to(&mut self, offset: i64) {
        while self.next_offset < offset {
            let count = (offset - self.next_offset).min(MAX_APPEND_OFFSETS);
            let header = BatchHeader {
                base_offset: Offset(self.next_offset),
                batch_length: 0,
                leader_epoch: LeaderEpoch::NONE,
                magic: 2,
                crc: 0,
                attributes: Attributes(0),
                last_offset_delta: (count - 1) as i32,
                base_timestamp: -1,
                max_timestamp: -1,
                producer_id: ProducerId::NONE,
                producer_epoch: ProducerEpoch::NONE,
                base_sequence: -1,
                record_count: 0,
            };
            self.add(&empty_batch(&header), self.next_offset + count);
        }
    }

    /// Removes the buffered chunks.
    pub fn take(&mut self) -> Vec<Chunk> {
        std::mem::take(&mut self.chunks)
    }

    fn add(&mut self, batch: &[u8], end_offset: i64) {
        match self
            .chunks
            .last_mut()
            .filter(|last| end_offset - last.offsets.start <= MAX_APPEND_OFFSETS)
        {
            Some(last) => {
                last.offsets.end = end_offset;
                last.bytes.extend_from_slice(batch);
            }
            None => self
                .chunks
                .push(Chunk { offsets: self.next_offset..end_offset, bytes: batch.to_vec() }),
        }
        self.next_offset = end_offset;
    }
}
