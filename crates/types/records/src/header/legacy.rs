//! The header of a message in format 0 or 1. [`crate::legacy`] describes the layout.

use headwater_base::{LeaderEpoch, Offset, ProducerEpoch, ProducerId};

use super::{Attributes, BatchError, BatchHeader, LOG_OVERHEAD, at};

/// The byte positions, in a legacy message, of the CRC field (`CRC`) and of the first byte that the
/// CRC covers (`COVERED`).
pub(crate) const CRC: usize = 12;
const COVERED: usize = 16;
pub(crate) const ATTRIBUTES: usize = 17;
const TIMESTAMP: usize = 18;
/// The attribute bits of each format: codec and timestamp type. The others are unused.
pub(crate) const KNOWN_ATTRIBUTES: [u8; 2] = [0x07, 0x0f];

/// Bytes of the smallest message of any format.
pub const MIN_BATCH_SIZE: usize = 26;

/// Bytes of a message with neither key nor value.
pub(crate) fn least_size(magic: u8) -> usize {
    if magic == 0 { MIN_BATCH_SIZE } else { MIN_BATCH_SIZE + 8 }
}

pub(crate) fn number<const N: usize>(bytes: &[u8], at: usize) -> [u8; N] {
    *bytes[at..].first_chunk().expect("inside the smallest message")
}

/// Parses the header of a message in format 0 or 1 as a batch header. For a compressed message the
/// last offset is also used as the base offset, because finding the first one would require
/// decompression.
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
