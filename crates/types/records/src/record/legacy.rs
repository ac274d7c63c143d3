//! The records of a message in format 0 or 1. [`crate::legacy`] describes the layout.

use headwater_base::Offset;

use super::{Records, RecordsError};
use crate::batch::{BatchError, BatchView};
use crate::compression::{DecompressError, Scratch, decompress_into, lz4_with_right_header};
use crate::header::legacy::{ATTRIBUTES, KNOWN_ATTRIBUTES, least_size, parse_header};
use crate::header::{BatchHeader, Codec, at};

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
        Ok(length) => {
            rest.split_at_checked(length).map(|(bytes, rest)| (Some(bytes), rest)).ok_or(CUT)
        }
    }
}

/// Parses the message in format 0 or 1 at the start of `bytes`; `None` if it is incomplete.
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

pub(crate) fn malformed(index: i32, what: &'static str) -> RecordsError {
    RecordsError::Malformed { index, what }
}

/// Iterates over the records of a message in format 0 or 1, decompressing it if necessary; see
/// [`BatchView::records`].
pub(crate) fn records<'a: 's, 's>(
    batch: &BatchView<'a>,
    scratch: &mut Scratch,
    space: &'s mut Vec<u8>,
    limit: usize,
) -> Result<Records<'s>, RecordsError> {
    let codec = batch.codec().ok_or(DecompressError::UnknownCodec(batch.attributes.codec_id()))?;
    let outer =
        message(batch.bytes()).map_err(|what| malformed(0, what))?.ok_or(malformed(0, CUT))?;
    if codec == Codec::None {
        return Records::new(
            &BatchHeader { base_offset: Offset::ZERO, ..*batch.header() },
            batch.bytes(),
        );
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
        // Treat the inner offsets as absolute in format 0, and also if the wrapper message's offset
        // is 0, as some clients left it.
        (0, _) | (_, 0) => Offset::ZERO,
        (_, outer) if outer < last => {
            return Err(malformed(count - 1, "an offset behind the batch's"));
        }
        (_, outer) => Offset(outer.wrapping_sub(last)),
    };
    Records::new(
        &BatchHeader { base_offset, record_count: count, ..*batch.header() },
        &space[..end],
    )
}
