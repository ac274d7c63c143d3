//! Reads a single batch with one read of the segment file, for a reader that jumps between offsets.
//!
//! A fetch locates its batches by their headers and leaves their bytes to `sendfile`, which takes
//! several small reads. Here the offset index alone chooses the bytes, and the batch in them must
//! prove itself. Whatever is unusual is left to the ordinary read, which also reports damage.

use std::ops::Range;

use headwater_base::Offset;
use headwater_records::{BatchView, batches};

use super::scan::check_offsets;
use super::{Segment, State};
use crate::disk::ReadMode;
use crate::index::offset::OffsetEntry;

/// Index entries that are further apart than this have a large batch between them. That is usually
/// the first entry's own, and then the next batch has the second entry.
const SMALL_BATCHES_BYTES: u64 = 8 << 10;
const MAX_BYTES: u64 = 4 << 20;

impl Segment {
    /// The batch with `target` in the first `size` bytes, read into `buffer`, with a valid checksum.
    pub(crate) fn read_single<'b>(
        &self,
        target: Offset,
        size: u64,
        buffer: &'b mut Vec<u8>,
    ) -> Option<BatchView<'b>> {
        let mut state = self.lock();
        let (entry, region) = self.region_of(&mut state, target, size)?;
        let file = self.log_file(&mut state).ok()?;
        drop(state);

        let len = region.end.checked_sub(region.start).filter(|len| *len <= MAX_BYTES)? as usize;
        buffer.resize(len.max(buffer.len()), 0);
        let count = file.read_at(&mut buffer[..len], region.start).ok()?;

        // The checksum does not cover the base offset, so that must follow from the index entry.
        let mut expected = entry.is_none().then_some(self.base);
        for batch in batches(&buffer[..count]).map_while(Result::ok) {
            check_offsets(&batch, self.base).ok()?;
            let is_in_place = match expected {
                Some(expected) => batch.base_offset == expected,
                None => entry.is_some_and(|entry| self.ends_at(&batch, entry)),
            };
            if !is_in_place || batch.base_offset > target {
                return None;
            }
            if batch.last_offset() >= target {
                return batch.verify_crc().is_ok().then_some(batch);
            }
            expected = Some(batch.next_offset());
        }
        None
    }

    /// The bytes that probably have `target`, and the index entry of their first batch.
    fn region_of(
        &self,
        state: &mut State,
        target: Offset,
        size: u64,
    ) -> Option<(Option<OffsetEntry>, Range<u64>)> {
        let (mode, relative) = (ReadMode::MayWait, self.relative(target));
        self.load_tail(state, mode).ok()?;
        let index = state.offsets.as_mut().filter(|_| state.damage.is_empty())?;
        let slot = index.partition_point(mode, |entry| entry.relative_offset < relative).ok()?;

        let mut entry = |slot: Option<u32>| {
            slot.filter(|slot| *slot < index.len()).map(|it| index.read(it, mode)).transpose().ok()
        };
        let position = |entry: Option<OffsetEntry>| entry.map(|it| u64::from(it.position));
        let (before, at) = (entry(slot.checked_sub(1))?, entry(Some(slot))?);
        let end = position(entry(Some(slot + 1))?).unwrap_or(size).min(size);

        let start = position(before).unwrap_or(0);
        Some(match position(at) {
            Some(next) if next > start + SMALL_BATCHES_BYTES => (at, next..end),
            _ => (before, start..end),
        })
    }
}
