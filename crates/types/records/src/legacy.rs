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
        let mut next = 0;
        for (index, record) in records.iter().enumerate() {
            let delta =
                i32::try_from(record.offset - base_offset).ok().filter(|delta| *delta >= next);
            let delta = delta.ok_or(malformed(index as i32, "offsets that do not grow"))?;
            let headers: Vec<_> = record.headers().collect();
            builder.append_at(delta, record.timestamp, record.key, record.value, &headers);
            next = delta.saturating_add(1);
        }
        Ok(builder.build())
    }
}
