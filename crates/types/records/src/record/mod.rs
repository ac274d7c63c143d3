//! Records inside a batch.

pub(crate) mod legacy;

use headwater_base::Offset;

use crate::batch::BatchView;
use crate::compression::{DecompressError, Scratch};
use crate::header::{BatchHeader, Codec, TimestampType, increment_sequence};
use crate::varint::{get_i32, get_i64};

/// A record's header: a name, which is UTF-8 by convention, and a value that may be null.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Header<'a> {
    /// The header's name, which need not be unique.
    pub key: &'a [u8],
    /// The header's value; `None` is null.
    pub value: Option<&'a [u8]>,
}

/// Why the records of a batch cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RecordsError {
    /// Decompression failed.
    #[error(transparent)]
    Decompress(#[from] DecompressError),
    /// The record count in the batch header is negative.
    #[error("Found invalid record count {0} in magic v2 batch")]
    Count(i32),
    /// A record is malformed.
    #[error("record {index}: {what}")]
    Malformed {
        /// The record's zero-based index in the batch.
        index: i32,
        /// A description of what is wrong with the record.
        what: &'static str,
    },
    /// The bytes end before the last record does.
    #[error("Incorrect declared batch size, premature EOF reached")]
    Premature,
    /// Bytes follow the last record.
    #[error("Incorrect declared batch size, records still remaining in file")]
    Remaining,
}

/// One record, borrowed from its batch or from the buffer into which the batch was decompressed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Record<'a> {
    /// The record's offset.
    pub offset: Offset,
    /// The timestamp in milliseconds, or −1. With `LogAppendTime` it is the batch's max timestamp.
    pub timestamp: i64,
    /// Sequence number, −1 without one.
    pub sequence: i32,
    /// The record's key; `None` is null.
    pub key: Option<&'a [u8]>,
    /// The record's value. `None` is null, which is a tombstone in a compacted topic.
    pub value: Option<&'a [u8]>,
    /// Number of headers.
    pub header_count: i32,
    headers: &'a [u8],
    size: usize,
}

impl<'a> Record<'a> {
    /// The record's headers, in order.
    #[must_use]
    pub fn headers(&self) -> Headers<'a> {
        Headers { bytes: self.headers, left: self.header_count }
    }

    /// The record's uncompressed size in the batch, including its length prefix.
    #[must_use]
    pub fn size(&self) -> usize {
        self.size
    }
}

/// An iterator over a record's headers; see [`Record::headers`].
#[derive(Clone, Debug)]
pub struct Headers<'a> {
    bytes: &'a [u8],
    left: i32,
}

impl<'a> Iterator for Headers<'a> {
    type Item = Header<'a>;

    fn next(&mut self) -> Option<Header<'a>> {
        if self.left == 0 {
            return None;
        }
        self.left -= 1;
        let mut cursor = Cursor { bytes: self.bytes, at: 0 };
        let key = cursor.bytes().ok().flatten()?;
        let value = cursor.bytes().ok()?;
        self.bytes = &self.bytes[cursor.at..];
        Some(Header { key, value })
    }
}

/// A record's fields as they are encoded in its batch. The offset and timestamp are deltas from the
/// batch's base values.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Fields<'a> {
    pub timestamp_delta: i64,
    pub offset_delta: i32,
    pub key: Option<&'a [u8]>,
    pub value: Option<&'a [u8]>,
    pub header_count: i32,
    pub headers: &'a [u8],
}

/// Why a record cannot be parsed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RecordParseError {
    /// The input ends within the record.
    More,
    /// The record is invalid, whatever bytes follow.
    Malformed(&'static str),
}

struct Cursor<'a> {
    bytes: &'a [u8],
    at: usize,
}

const STRUCTURE: &str = "Found invalid record structure";

impl<'a> Cursor<'a> {
    #[inline(always)]
    fn varint(&mut self) -> Result<i32, &'static str> {
        let (value, size) =
            get_i32(self.bytes.get(self.at..).unwrap_or_default()).ok_or(STRUCTURE)?;
        self.at += size;
        Ok(value)
    }

    #[inline(always)]
    fn varlong(&mut self) -> Result<i64, &'static str> {
        let (value, size) =
            get_i64(self.bytes.get(self.at..).unwrap_or_default()).ok_or(STRUCTURE)?;
        self.at += size;
        Ok(value)
    }

    /// Reads length-prefixed bytes. As in Kafka, any negative length means null.
    #[inline(always)]
    fn bytes(&mut self) -> Result<Option<&'a [u8]>, &'static str> {
        let length = self.varint()?;
        if length < 0 {
            return Ok(None);
        }
        let rest = self.bytes.get(self.at..).unwrap_or_default();
        let bytes = rest.get(..length as usize).ok_or(STRUCTURE)?;
        self.at += bytes.len();
        Ok(Some(bytes))
    }
}

/// Parses the record at the start of `bytes`, and returns its fields and its encoded size.
#[inline(always)]
pub(crate) fn parse(bytes: &[u8]) -> Result<(Fields<'_>, usize), RecordParseError> {
    let (length, start) = match get_i32(bytes) {
        Some(read) => read,
        None if bytes.len() < 5 => return Err(RecordParseError::More),
        None => return Err(RecordParseError::Malformed("Varint is too long")),
    };
    if length < 0 {
        return Err(RecordParseError::Malformed("Invalid record size: negative"));
    }
    let body = bytes[start..].get(..length as usize).ok_or(RecordParseError::More)?;
    let fields = parse_body(body).map_err(RecordParseError::Malformed)?;
    Ok((fields, start + body.len()))
}

#[inline(always)]
fn parse_body(body: &[u8]) -> Result<Fields<'_>, &'static str> {
    // Skip the attributes byte, which is unused.
    let mut cursor = Cursor { bytes: body, at: 1 };
    let timestamp_delta = cursor.varlong()?;
    let offset_delta = cursor.varint()?;
    let key = cursor.bytes()?;
    let value = cursor.bytes()?;
    let header_count = cursor.varint()?;
    let headers = &body[cursor.at..];
    if header_count != 0 {
        skip_headers(&mut cursor, header_count)?;
    }
    if cursor.at != body.len() {
        return Err("Invalid record size: more bytes than its fields take");
    }
    Ok(Fields { timestamp_delta, offset_delta, key, value, header_count, headers })
}

#[inline(never)]
fn skip_headers(cursor: &mut Cursor<'_>, count: i32) -> Result<(), &'static str> {
    if count < 0 {
        return Err("Found invalid number of record headers");
    }
    // Each header consumes at least two bytes, so the input size bounds this loop even if the count
    // is false.
    for _ in 0..count {
        if cursor.bytes()?.is_none() {
            return Err("Invalid negative header key size");
        }
        cursor.bytes()?;
    }
    Ok(())
}

/// The fields of a record that validation needs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RecordSummary {
    pub timestamp_delta: i64,
    pub has_key: bool,
    /// Where the record ends.
    pub end: usize,
}

/// The fast path for a typical record at `start`: well-formed, with offset delta `index`, no
/// headers, and varints of at most three bytes. On `None`, the caller falls back to [`parse`].
#[inline(always)]
pub(crate) fn brief(bytes: &[u8], start: usize, index: u32) -> Option<RecordSummary> {
    let (length, body) = short(bytes, start)?;
    // Compute the record's end from its length prefix, so that the CPU can start on the next record
    // before this one's fields are parsed.
    let end = body + (length >> 1) as usize;
    // Skip the record's attributes byte.
    let (timestamp, at) = short(bytes, body + 1)?;
    let (offset, at) = short(bytes, at)?;
    let (key, at) = short(bytes, at)?;
    let (value, at) = short(bytes, at + size_of(key))?;
    let at = at + size_of(value);
    // The record must end with a header count of zero to qualify for the fast path.
    let ordinary =
        bytes.get(at) == Some(&0) && at + 1 == end && offset == 2 * index && length & 1 == 0;
    let timestamp_delta = i64::from((timestamp >> 1) as i32 ^ -((timestamp & 1) as i32));
    ordinary.then_some(RecordSummary { timestamp_delta, has_key: key & 1 == 0, end })
}

/// Decodes a zig-zag length: an even value is twice the size, and an odd one means null.
#[inline(always)]
fn size_of(length: u32) -> usize {
    if length & 1 == 0 { (length >> 1) as usize } else { 0 }
}

/// The fast path for reading a varint at `at`. Returns the value, still zigzag-encoded, and its end
/// position; `None` if the varint is longer than three bytes or fewer than four bytes remain.
#[inline(always)]
fn short(bytes: &[u8], at: usize) -> Option<(u32, usize)> {
    let seen = u32::from_le_bytes(*bytes.get(at..)?.first_chunk()?);
    if seen & 0x80 == 0 {
        Some((seen & 0x7f, at + 1))
    } else if seen & 0x8000 == 0 {
        Some((seen & 0x7f | seen >> 1 & 0x3f80, at + 2))
    } else if seen & 0x80_0000 == 0 {
        Some((seen & 0x7f | seen >> 1 & 0x3f80 | seen >> 2 & 0x1f_c000, at + 3))
    } else {
        None
    }
}

/// Iterates over the records of a batch. Ends after the first error.
#[derive(Clone, Debug)]
pub struct Records<'a> {
    header: BatchHeader,
    /// The bytes of the records that have not been read yet.
    pub(crate) bytes: &'a [u8],
    index: i32,
}

impl<'a> Records<'a> {
    /// Iterates over `bytes`, the uncompressed records of `header`'s batch.
    pub(crate) fn new(header: &BatchHeader, bytes: &'a [u8]) -> Result<Records<'a>, RecordsError> {
        if header.record_count < 0 {
            return Err(RecordsError::Count(header.record_count));
        }
        Ok(Records { header: *header, bytes, index: 0 })
    }

    fn resolve(&self, fields: Fields<'a>, size: usize) -> Record<'a> {
        let header = &self.header;
        Record {
            offset: Offset(header.base_offset.0.wrapping_add(i64::from(fields.offset_delta))),
            timestamp: match header.timestamp_type() {
                TimestampType::CreateTime => {
                    header.base_timestamp.wrapping_add(fields.timestamp_delta)
                }
                TimestampType::LogAppendTime => header.max_timestamp,
            },
            sequence: match header.base_sequence {
                base if base >= 0 => increment_sequence(base, fields.offset_delta),
                _ => -1,
            },
            key: fields.key,
            value: fields.value,
            header_count: fields.header_count,
            headers: fields.headers,
            size,
        }
    }

    /// Reads the next record in message format 0 or 1. Its offset is relative to the header's base
    /// offset.
    #[cold]
    fn next_old(&mut self) -> Result<Record<'a>, RecordParseError> {
        let message = legacy::message(self.bytes)
            .map_err(RecordParseError::Malformed)?
            .ok_or(RecordParseError::More)?;
        self.bytes = &self.bytes[message.size..];
        Ok(Record {
            offset: Offset(self.header.base_offset.0.wrapping_add(message.offset)),
            timestamp: match self.header.timestamp_type() {
                TimestampType::CreateTime => message.timestamp,
                TimestampType::LogAppendTime => self.header.max_timestamp,
            },
            sequence: -1,
            key: message.key,
            value: message.value,
            header_count: 0,
            headers: &[],
            size: message.size,
        })
    }
}

impl<'a> Iterator for Records<'a> {
    type Item = Result<Record<'a>, RecordsError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.index >= self.header.record_count {
            return None;
        }
        let index = self.index;
        let result = if self.header.magic < 2 {
            self.next_old()
        } else {
            parse(self.bytes).map(|(fields, size)| {
                self.bytes = &self.bytes[size..];
                self.resolve(fields, size)
            })
        };
        self.index += 1;
        let result = match result {
            Ok(_) if self.index == self.header.record_count && !self.bytes.is_empty() => {
                Err(RecordsError::Remaining)
            }
            Ok(record) => return Some(Ok(record)),
            Err(RecordParseError::More) => Err(RecordsError::Premature),
            Err(RecordParseError::Malformed(what)) => Err(RecordsError::Malformed { index, what }),
        };
        self.index = self.header.record_count;
        Some(result)
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        // Limit the size hint by the remaining bytes, because the header's record count is
        // untrusted. A record takes at least seven bytes.
        let left = (self.header.record_count - self.index) as usize;
        (0, Some(left.min(self.bytes.len() / 7 + 1)))
    }
}

impl<'a> BatchView<'a> {
    /// The batch's records. Uncompressed ones are read in place; others are decompressed, up to
    /// `limit` bytes, into `space`, which is overwritten.
    pub fn records<'s>(
        &self,
        scratch: &mut Scratch,
        space: &'s mut Vec<u8>,
        limit: usize,
    ) -> Result<Records<'s>, RecordsError>
    where
        'a: 's,
    {
        if self.magic < 2 {
            return legacy::records(self, scratch, space, limit);
        }
        let codec =
            self.codec().ok_or(DecompressError::UnknownCodec(self.attributes.codec_id()))?;
        if codec == Codec::None || self.record_count == 0 {
            return Records::new(self.header(), self.payload());
        }
        space.clear();
        crate::compression::decompress_into(codec, self.payload(), limit, scratch, space)?;
        Records::new(self.header(), space)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::builder::{BatchBuilder, BatchOptions};
    use crate::compression::Compression;

    const HEADERS: [Header<'static>; 3] = [
        Header { key: b"a", value: Some(b"1") },
        Header { key: b"", value: None },
        Header { key: b"a", value: Some(b"") },
    ];

    fn sample(codec: Codec) -> Vec<u8> {
        let options = BatchOptions {
            base_offset: Offset(100),
            base_sequence: i32::MAX - 1,
            producer_id: 5.into(),
            producer_epoch: 0.into(),
            compression: Compression::of(codec),
            ..Default::default()
        };
        let mut builder = BatchBuilder::new(options);
        builder.append(1000, Some(b"key"), Some(b"value"), &HEADERS);
        builder.append(900, None, Some(&[7; 100_000]), &[]);
        builder.append(-1, Some(b""), None, &HEADERS[..1]);
        builder.build()
    }

    #[test]
    fn reads_what_was_built_with_every_codec() {
        let mut scratch = Scratch::new();
        let mut space = Vec::new();
        for codec in Codec::ALL {
            let bytes = sample(codec);
            let batch = BatchView::parse(&bytes).unwrap();
            batch.verify_crc().unwrap();
            assert_eq!((batch.codec(), batch.max_timestamp), (Some(codec), 1000));
            let records: Vec<Record<'_>> = batch
                .records(&mut scratch, &mut space, 1 << 20)
                .unwrap()
                .map(Result::unwrap)
                .collect();
            let brief: Vec<_> =
                records.iter().map(|r| (r.offset.0, r.timestamp, r.sequence)).collect();
            assert_eq!(brief, [(100, 1000, i32::MAX - 1), (101, 900, i32::MAX), (102, -1, 0)]);
            assert_eq!(
                (records[0].key, records[0].value),
                (Some(&b"key"[..]), Some(&b"value"[..]))
            );
            assert_eq!(records[0].headers().collect::<Vec<_>>(), HEADERS);
            assert_eq!((records[1].key, records[1].value), (None, Some(&[7; 100_000][..])));
            assert_eq!((records[2].key, records[2].value), (Some(&b""[..]), None));
            assert_eq!(records[2].headers().count(), 1);
        }
    }

    #[test]
    fn a_wrong_count_is_noticed() {
        let mut scratch = Scratch::new();
        let mut space = Vec::new();
        let mut last = |count: i32| {
            let mut bytes = sample(Codec::None);
            bytes[57..61].copy_from_slice(&count.to_be_bytes());
            let batch = BatchView::parse(&bytes).unwrap();
            batch
                .records(&mut scratch, &mut space, 0)?
                .last()
                .unwrap_or(Err(RecordsError::Count(0)))
                .map(|_| ())
        };
        assert_eq!(last(3), Ok(()));
        assert_eq!(last(2), Err(RecordsError::Remaining));
        assert_eq!(last(4), Err(RecordsError::Premature));
        assert_eq!(last(i32::MAX), Err(RecordsError::Premature));
        assert_eq!(last(-1), Err(RecordsError::Count(-1)));
    }
}
