//! Message formats 0 and 1, which brokers wrote up to Kafka 0.10. Nothing writes them any more, but
//! logs still hold them.
//!
//! ```text
//! offset 8 | size 4 | CRC-32 of all that follows 4 | magic 1 | attributes 1 | timestamp 8, in format 1 | key | value
//! ```
//!
//! Key and value have a four-byte length prefix, −1 for null. Each message is its own batch. A
//! compressed message wraps others in its value, and has the offset of the last of them. Inner
//! offsets are absolute in format 0, and relative to the first in format 1.

use crate::batch::BatchView;
use crate::builder::{BatchBuilder, BatchOptions};
use crate::checksum::crc32;
use crate::compression::Scratch;
pub use crate::header::legacy::MIN_BATCH_SIZE;
use crate::header::legacy::{CRC, covered, number};
use crate::record::legacy::{malformed, message, records};
use crate::record::{Record, RecordsError};

/// For each record of a batch in message format 0 or 1, the stored checksum of its message and
/// whether it is valid.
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
    pub fn to_current_format(
        &self,
        scratch: &mut Scratch,
        limit: usize,
    ) -> Result<Vec<u8>, RecordsError> {
        let mut space = Vec::new();
        let records =
            self.records(scratch, &mut space, limit)?.collect::<Result<Vec<Record<'_>>, _>>()?;
        let base_offset = records.first().map_or(self.base_offset, |first| first.offset);
        let mut builder =
            BatchBuilder::new(BatchOptions { base_offset, ..BatchOptions::of(self.header()) });
        let mut previous = -1;
        for (index, record) in records.iter().enumerate() {
            let delta = (record.offset.0.checked_sub(base_offset.0))
                .and_then(|delta| i32::try_from(delta).ok())
                .filter(|delta| *delta > previous)
                .ok_or(malformed(index as i32, "offsets that do not grow"))?;
            let headers: Vec<_> = record.headers().collect();
            builder.append_at(delta, record.timestamp, record.key, record.value, &headers);
            previous = delta;
        }
        Ok(builder.build())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Codec, Compression};

    /// A message in format 0, without a key or a valid checksum.
    fn encoded(offset: i64, codec: Codec, value: &[u8]) -> Vec<u8> {
        let sized = |bytes: &[u8]| [&(bytes.len() as u32).to_be_bytes(), bytes].concat();
        let body = [&[0, 0, 0, 0, 0, codec.id()][..], &[0xff; 4], &sized(value)].concat();
        [&offset.to_be_bytes()[..], &sized(&body)].concat()
    }

    #[test]
    fn inner_offsets_that_format_2_cannot_express_are_refused() {
        let max = i64::from(i32::MAX);
        for (offsets, index) in [([0, max, max], 2), ([i64::MAX, i64::MIN, 0], 1)] {
            let inner = offsets.map(|offset| encoded(offset, Codec::None, b"v")).concat();
            let wrapper = encoded(0, Codec::Gzip, &Compression::of(Codec::Gzip).compress(&inner));
            assert_eq!(
                BatchView::parse(&wrapper).unwrap().to_current_format(&mut Scratch::new(), 1024),
                Err(malformed(index, "offsets that do not grow"))
            );
        }
    }
}
