//! Examines the bytes after an invalid batch, to distinguish a torn write from corruption.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset};
use headwater_records::legacy::MIN_BATCH_SIZE;
use headwater_records::{BatchHeader, BatchView, HEADER_SIZE, LOG_OVERHEAD, is_flipped_bit};

use crate::disk::DiskFile;

/// The disk's atomic write unit, in bytes.
const SECTOR: u64 = 512;
/// The number of bytes per read while a segment's tail is examined.
pub(super) const CHUNK: usize = 1 << 20;
/// The size of the base offset field at the start of a batch. Torn write detection ignores fewer
/// zero bytes than this at a batch's start, because valid offsets have leading zeros.
const OFFSET_BYTES: u64 = 8;

/// Whether the region holds only zeros.
pub(super) fn is_zero(file: &Arc<dyn DiskFile>, start: u64, end: u64) -> io::Result<bool> {
    let mut position = start;
    let mut chunk = vec![0; (end - start).min(CHUNK as u64) as usize];
    let zeros = chunk.clone();
    while position < end {
        let read = file.read_at(&mut chunk, position)?;
        // Compare whole slices, because a loop over bytes takes ten times as long.
        if read == 0 || chunk[..read] != zeros[..read] {
            return Ok(false);
        }
        position += read as u64;
    }
    Ok(true)
}

/// Detects a lost write by looking for a zeroed sector between an invalid batch and the next valid
/// one (or the end of the file). Record data can also contain such zeros, so a batch that differs
/// from a valid one by only one bit is treated as corrupt instead.
pub(super) fn has_hole(
    file: &Arc<dyn DiskFile>,
    region: Range<u64>,
    ends_file: bool,
    expected: Offset,
) -> io::Result<bool> {
    let Range { start, end } = region;
    let mut position = start;
    let mut sector = [0; SECTOR as usize];

    while position < end {
        let next = ((position / SECTOR + 1) * SECTOR).min(end);
        // An all-zero sector indicates a lost write, but skip partial sectors whose zeros prove
        // nothing. If a valid batch starts in the last sector (with more than its leading zeros),
        // that sector was written, because sector writes are atomic. In the first sector, which may
        // start with synced data, a few zeros may be just the start of a base offset.
        let left = next.next_multiple_of(SECTOR) - next;
        let is_whole = left < OFFSET_BYTES || ends_file;
        if is_whole && (position > start || next - position >= OFFSET_BYTES) {
            let bytes = &mut sector[..(next - position) as usize];
            let read = file.read_at(bytes, position)?;
            if bytes[..read].iter().all(|byte| *byte == 0) {
                // Zeros at the start of the invalid region always indicate a lost write, because no
                // batch begins with so many zero bytes.
                let zero_tail = if ends_file && next == end { read } else { 0 };
                return Ok(
                    position == start || !is_one_bit_off(file, start..end, expected, zero_tail)?
                );
            }
        }

        position = next;
    }

    Ok(false)
}

/// Whether the bytes in `region` would be a valid batch if a single bit were flipped. A bit in the
/// last `zero_tail` bytes does not count, because a lost write of the file's short last sector
/// could also differ by just one bit.
fn is_one_bit_off(
    file: &Arc<dyn DiskFile>,
    region: Range<u64>,
    expected: Offset,
    zero_tail: usize,
) -> io::Result<bool> {
    let size = region.end - region.start;
    let mut length = [0; 4];
    file.read_at(&mut length, region.start + OFFSET_BYTES)?;
    if (u64::from(u32::from_be_bytes(length)) ^ size.saturating_sub(LOG_OVERHEAD as u64))
        .count_ones()
        > 1
    {
        // The batch length differs from the region's size in more than one bit, so this is not a
        // single bit flip. Skip reading the region, which may be a gigabyte.
        return Ok(false);
    }
    let mut bytes = vec![0; size as usize];
    let read = file.read_at(&mut bytes, region.start)?;
    if !is_flipped_bit(&bytes[..read], expected) {
        return Ok(false);
    }
    Ok((8 * read.saturating_sub(zero_tail)..8 * read).all(|bit| {
        bytes[bit / 8] ^= 1 << (bit % 8);
        let is_valid = BatchView::parse(&bytes).is_ok_and(|batch| batch.verify_crc().is_ok());
        bytes[bit / 8] ^= 1 << (bit % 8);
        !is_valid
    }))
}

/// Searches the file from byte `start` for a valid batch whose base offset is plausible, given that
/// the log should continue at offset `expected`. Returns the position of the first one.
pub(super) fn next_valid(
    file: &Arc<dyn DiskFile>,
    start: u64,
    end: u64,
    expected: Offset,
) -> io::Result<Option<u64>> {
    let mut window = Vec::new();
    let mut position = start;
    while position + MIN_BATCH_SIZE as u64 <= end {
        window.resize((end - position).min(CHUNK as u64) as usize, 0);
        let read = file.read_at(&mut window, position)?;
        window.truncate(read);

        // A header that crosses the end of the buffer is read again with the next buffer.
        let ends_here = position + read as u64 == end;
        let least = if ends_here { MIN_BATCH_SIZE } else { HEADER_SIZE };
        let Some(last) = window.len().checked_sub(least) else { return Ok(None) };

        for at in 0..=last {
            let candidate = position + at as u64;
            if window[at + 16] <= 2 && may_follow(&window[at..], end - candidate, expected) {
                let header = BatchHeader::parse(&window[at..]).map_or(0, |header| header.size());
                let mut bytes = vec![0; header];
                let read = file.read_at(&mut bytes, candidate)?;
                if BatchView::parse(&bytes[..read]).is_ok_and(|batch| batch.verify_crc().is_ok()) {
                    return Ok(Some(candidate));
                }
            }
        }

        position += last as u64 + 1;
    }

    Ok(None)
}

/// Whether a header is plausible enough to justify verifying its batch's CRC.
fn may_follow(bytes: &[u8], left: u64, expected: Offset) -> bool {
    BatchHeader::parse(bytes).is_ok_and(|header| {
        header.size() as u64 <= left
            && header.base_offset > expected
            && header.base_offset - expected <= i64::from(i32::MAX)
            && header.last_offset_delta >= 0
            && header.record_count >= 0
            && header.leader_epoch >= LeaderEpoch::NONE
    })
}
