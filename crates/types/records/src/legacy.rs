//! Message formats 0 and 1, which brokers wrote up to Kafka 0.10. Nothing writes them any more, but logs still hold them.
//!
//! ```text
//! offset 8 | size 4 | CRC-32 of all that follows 4 | magic 1 | attributes 1 | timestamp 8, in format 1 | key | value
//! ```
//!
//! Key and value have a four-byte length prefix, −1 for null. Each message is its own batch. A compressed message wraps others in its
//! value, and has the offset of the last of them. Inner offsets are absolute in format 0, and relative to the first in format 1.

use headwater_base::{LeaderEpoch, Offset, ProducerEpoch, ProducerId};

use crate::batch::{BatchError, BatchView};
use crate::builder::{BatchBuilder, BatchOptions};
use crate::checksum::crc32;
use crate::compression::{DecompressError, Scratch, decompress_into, lz4_with_right_header};
use crate::header::{Attributes, BatchHeader, Codec, LOG_OVERHEAD, at};
use crate::record::{Record, Records, RecordsError};

/// The positions of the checksum and of the first byte that it covers.
const CRC: usize = 12;
const COVERED: usize = 16;
const ATTRIBUTES: usize = 17;
const TIMESTAMP: usize = 18;
/// The attribute bits of each format: codec and timestamp type. The others are unused.
const KNOWN_ATTRIBUTES: [u8; 2] = [0x07, 0x0f];

/// Bytes of the smallest message of any format.
pub const MIN_BATCH_SIZE: usize = 26;

/// Bytes of a message with neither key nor value.
fn least_size(magic: u8) -> usize {
    if magic == 0 { MIN_BATCH_SIZE } else { MIN_BATCH_SIZE + 8 }
}

fn number<const N: usize>(bytes: &[u8], at: usize) -> [u8; N] {
    *bytes[at..].first_chunk().expect("inside the smallest message")
}

/// Parses a message header as a batch header. A compressed message's first offset requires decompression, so its last offset is used
/// instead.
pub(crate) fn parse_header(bytes: &[u8]) -> Result<BatchHeader, BatchError> {
    let magic = bytes[at::MAGIC];
    let needed = least_size(magic);
    if bytes.len() < needed {
        return Err(BatchError::Truncated { needed, available: bytes.len() });
    }
    let batch_length = i32::from_be_bytes(number(bytes, at::BATCH_LENGTH));
    if batch_length < (needed - LOG_OVERHEAD) as i32 {
        return Err(BatchError::Length(batch_length));
    }
    let timestamp = if magic == 0 { -1 } else { i64::from_be_bytes(number(bytes, TIMESTAMP)) };
    Ok(BatchHeader {
        base_offset: Offset(i64::from_be_bytes(number(bytes, at::BASE_OFFSET))),
        batch_length,
        leader_epoch: LeaderEpoch::NONE,
        magic: magic as i8,
        crc: u32::from_be_bytes(number(bytes, CRC)),
        attributes: Attributes(i16::from(bytes[ATTRIBUTES] & KNOWN_ATTRIBUTES[usize::from(magic)])),
        last_offset_delta: 0,
        base_timestamp: timestamp,
        max_timestamp: timestamp,
        producer_id: ProducerId::NONE,
        producer_epoch: ProducerEpoch::NONE,
        base_sequence: -1,
        record_count: 1,
    })
}

/// The part of a message that its checksum covers.
pub(crate) fn covered(batch: &[u8]) -> &[u8] {
    &batch[COVERED..]
}

/// The stored fields of a message in format 0 or 1.
pub(crate) struct Message<'a> {
    pub(crate) offset: i64,
    attributes: u8,
    /// The message's timestamp; −1 in format 0.
    pub(crate) timestamp: i64,
    pub(crate) key: Option<&'a [u8]>,
    pub(crate) value: Option<&'a [u8]>,
    pub(crate) size: usize,
}

const CUT: &str = "a message ends before its fields do";

/// Reads nullable, length-prefixed bytes.
fn nullable(bytes: &[u8]) -> Result<(Option<&[u8]>, &[u8]), &'static str> {
    let (length, rest) = bytes.split_first_chunk::<4>().ok_or(CUT)?;
    match usize::try_from(i32::from_be_bytes(*length)) {
        Err(_) => Ok((None, rest)),
        Ok(length) => rest.split_at_checked(length).map(|(bytes, rest)| (Some(bytes), rest)).ok_or(CUT),
    }
}

/// The message at the start of `bytes`; `None` when they end inside it.
pub(crate) fn message(bytes: &[u8]) -> Result<Option<Message<'_>>, &'static str> {
    let Some(&magic) = bytes.get(at::MAGIC) else { return Ok(None) };
    if magic > 1 {
        return Err("a message of another format");
    }
    let header = match parse_header(bytes) {
        Ok(header) => header,
        Err(BatchError::Truncated { .. }) => return Ok(None),
        Err(_) => return Err("a message smaller than its fields"),
    };
    let Some(whole) = bytes.get(..header.size()) else { return Ok(None) };
    let (key, rest) = nullable(&whole[least_size(magic) - 8..])?;
    let (value, _) = nullable(rest)?;
    Ok(Some(Message {
        offset: header.base_offset.0,
        attributes: bytes[ATTRIBUTES],
        timestamp: header.max_timestamp,
        key,
        value,
        size: whole.len(),
    }))
}

fn malformed(index: i32, what: &'static str) -> RecordsError {
    RecordsError::Malformed { index, what }
}

/// The records of a message, as [`BatchView::records`].
pub(crate) fn records<'a: 's, 's>(
    batch: &BatchView<'a>,
    scratch: &mut Scratch,
    space: &'s mut Vec<u8>,
    limit: usize,
) -> Result<Records<'s>, RecordsError> {
    let codec = batch.codec().ok_or(DecompressError::UnknownCodec(batch.attributes.codec_id()))?;
    let outer = message(batch.bytes()).map_err(|what| malformed(0, what))?.ok_or(malformed(0, CUT))?;
    if codec == Codec::None {
        return Records::new(&BatchHeader { base_offset: Offset::ZERO, ..*batch.header() }, batch.bytes());
    }
    let packed = outer.value.ok_or(malformed(0, "a compressed message without value"))?;
    space.clear();
    if codec == Codec::Lz4 && batch.magic == 0 {
        decompress_into(codec, &lz4_with_right_header(packed), limit, scratch, space)?;
    } else {
        decompress_into(codec, packed, limit, scratch, space)?;
    }
    let (mut end, mut count, mut last) = (0, 0, 0);
    while let Some(inner) = message(&space[end..]).map_err(|what| malformed(count, what))? {
        if inner.attributes & KNOWN_ATTRIBUTES[0] != 0 {
            return Err(malformed(count, "a compressed message inside another"));
        }
        (end, count, last) = (end + inner.size, count + 1, inner.offset);
    }
    if count == 0 {
        return Err(malformed(0, "a compressed message without messages"));
    }
    let base_offset = match (batch.magic, outer.offset) {
        // Some clients left the wrapper message's offset at 0.
        (0, _) | (_, 0) => Offset::ZERO,
        (_, outer) if outer < last => return Err(malformed(count - 1, "an offset behind the batch's")),
        (_, outer) => Offset(outer.wrapping_sub(last)),
    };
    Records::new(&BatchHeader { base_offset, record_count: count, ..*batch.header() }, &space[..end])
}

/// The stored checksum of each message that holds a record of a batch of an old format, and whether it is right.
///
/// # Errors
/// As [`BatchView::records`].
pub fn checksums(
    batch: &BatchView<'_>,
    scratch: &mut Scratch,
    limit: usize,
) -> Result<Vec<(u32, bool)>, RecordsError> {
    let mut space = Vec::new();
    let mut bytes = records(batch, scratch, &mut space, limit)?.bytes;
    let mut found = Vec::new();
    while let Ok(Some(message)) = message(bytes) {
        let (whole, rest) = bytes.split_at(message.size);
        let stored = u32::from_be_bytes(number(whole, CRC));
        found.push((stored, stored == crc32(covered(whole))));
        bytes = rest;
    }
    Ok(found)
}

impl BatchView<'_> {
    /// The same records as a batch of magic 2, which is what compaction writes.
    ///
    /// # Errors
    /// As [`BatchView::records`].
    pub fn to_current_format(&self, scratch: &mut Scratch, limit: usize) -> Result<Vec<u8>, RecordsError> {
        let mut space = Vec::new();
        let records = self.records(scratch, &mut space, limit)?.collect::<Result<Vec<Record<'_>>, _>>()?;
        let base_offset = records.first().map_or(self.base_offset, |first| first.offset);
        let mut builder = BatchBuilder::new(BatchOptions { base_offset, ..BatchOptions::of(self.header()) });
        let mut next = 0;
        for (index, record) in records.iter().enumerate() {
            let delta = i32::try_from(record.offset - base_offset).ok().filter(|delta| *delta >= next);
            let delta = delta.ok_or(malformed(index as i32, "offsets that do not grow"))?;
            let headers: Vec<_> = record.headers().collect();
            builder.append_at(delta, record.timestamp, record.key, record.value, &headers);
            next = delta.saturating_add(1);
        }
        Ok(builder.build())
    }
}
