//! Preallocation of space after the end of the active segment.
//!
//! | method | used for | visible in the file |
//! | allocate blocks and extend the length | topics with `preallocate` | zeros after the records |
//! | write zeros | logs with small syncs, which then write no metadata | the same |
//! | reserve blocks only | all other logs, so that appends and writeback do not wait for block allocation | nothing |
//!
//! All unused preallocated space is released when the segment is sealed. Blocks reserved beyond the
//! file's length are also released when the log is idle, and after a crash.

use std::io::{self, IoSlice};
use std::sync::Arc;

use super::{Segment, State};
use crate::disk::DiskFile;
use crate::error::LogError;
use crate::names::FileKind;

/// The preallocation settings of an append.
#[derive(Clone, Copy)]
pub(crate) struct Preallocation {
    /// Step size in bytes for allocating blocks and extending the file; 0 disables it.
    pub(crate) preallocate: u64,
    /// The maximum number of zero bytes written at a time to preallocate the segment file; 0
    /// disables this.
    pub(crate) zeros: u64,
    /// Maximum step size in bytes for reserving blocks; 0 disables it.
    pub(crate) reserve: u64,
    /// The file position up to which zeros are written or blocks are reserved ahead of appends. It
    /// does not limit `preallocate`.
    pub(crate) limit: u64,
}

impl Preallocation {
    /// No preallocation.
    pub(crate) const NOTHING: Preallocation =
        Preallocation { preallocate: 0, zeros: 0, reserve: 0, limit: 0 };
}

/// The minimum number of bytes that are preallocated by writing zeros after the end of a segment's
/// data.
pub(crate) const LEAST_HEADROOM: u64 = 32 << 10;
/// Minimum size of a block reservation, in bytes.
const LEAST_RESERVED: u64 = 1 << 20;
/// Limits preallocation: a log reserves at most the free disk space divided by this number.
const SHARES: u64 = 1024;
/// A log writes at most the free disk space divided by this number as zeros, so that zeros do not
/// use up the space that a full disk needs for deletions.
const ZERO_SHARES: u64 = 64;
const PAGE: u64 = 4 << 10;
static ZEROS: [u8; 16 << 10] = [0; 16 << 10];

impl Segment {
    /// Preallocates space in the segment file after an append that spans `position..end`. The
    /// boolean returned with an error is true if the file could not be truncated back afterwards.
    pub(super) fn make_room(
        &self,
        file: &Arc<dyn DiskFile>,
        state: &mut State,
        position: u64,
        end: u64,
        ahead: Preallocation,
    ) -> Result<(), (LogError, bool)> {
        if let Some(blocks) = end.checked_div(ahead.preallocate) {
            let wanted = (blocks + 1) * ahead.preallocate;
            file.allocate(wanted).map_err(|source| (self.failed(FileKind::Log)(source), false))?;
            state.allocated = wanted;
            return Ok(());
        }

        if state.no_headroom {
            return Ok(());
        }

        let made = match ahead.zeros {
            0 => self.reserve(file, state, end, ahead),
            _ => self.disk.space().and_then(|space| {
                let most = space.map_or(u64::MAX, |space| space.free / ZERO_SHARES);
                let zeros = ahead.zeros.min(most);
                state.write_zeros(file, position, end, Preallocation { zeros, ..ahead })
            }),
        };
        if made.is_ok() {
            return Ok(());
        }

        // Disable preallocation after it fails, or every append would retry it on a full disk. The
        // append continues, because the records may still fit.
        state.no_headroom = true;
        (state.allocated, state.reserved) = (position, 0);
        file.truncate(position).map_err(|source| (self.failed(FileKind::Log)(source), true))
    }

    /// Preallocates disk blocks after the segment's end: half its current size, but at most a small
    /// fraction of the free space, because a thousand logs may preallocate at once.
    fn reserve(
        &self,
        file: &Arc<dyn DiskFile>,
        state: &mut State,
        end: u64,
        ahead: Preallocation,
    ) -> io::Result<()> {
        let least = LEAST_RESERVED.min(ahead.reserve).max(1);
        let step = (end / 2).min(ahead.reserve);
        if end <= state.reserved || step < least || end >= ahead.limit {
            return Ok(());
        }
        let share = self.disk.space()?.map_or(u64::MAX, |space| space.free / SHARES);
        let wanted = (end + step.min(share).max(least)).min(ahead.limit);
        if share >= least {
            file.reserve(wanted)?;
        }
        // Advance `reserved` even if the disk was too full to preallocate, so that free space is
        // not checked again until the segment has grown to that size.
        state.reserved = wanted;
        Ok(())
    }
}

impl State {
    /// Preallocates the segment file by writing zeros after its end. The amount grows with the
    /// segment's size, so that a small log uses little space. No byte is written more than twice.
    fn write_zeros(
        &mut self,
        file: &Arc<dyn DiskFile>,
        position: u64,
        end: u64,
        ahead: Preallocation,
    ) -> io::Result<()> {
        let step = position.clamp(LEAST_HEADROOM.min(ahead.zeros), ahead.zeros);
        let wanted = (end + step).next_multiple_of(PAGE).min(ahead.limit);
        if wanted > end {
            write_zeros(file, end, wanted)?;
            self.allocated = wanted;
        }
        Ok(())
    }

    /// Releases the blocks reserved past the end of the file. A failure only wastes space until the
    /// segment is deleted.
    pub(super) fn release_reserved(&mut self) {
        if let Some(file) = &self.log
            && self.reserved > self.allocated
        {
            let _ = file.truncate(self.allocated);
        }
        self.reserved = 0;
    }

    /// Frees the disk blocks that an earlier broker process may have preallocated past the end of
    /// the segment file. Skips files that are too short to have been preallocated.
    pub(super) fn give_back_unknown(&mut self) {
        if self.allocated >= 2 * LEAST_RESERVED {
            self.reserved = u64::MAX;
        }
        self.release_reserved();
    }
}

/// Writes zeros from `start` to `end`.
fn write_zeros(file: &Arc<dyn DiskFile>, start: u64, end: u64) -> io::Result<()> {
    let mut left = (end - start) as usize;
    let mut parts = Vec::with_capacity(left / ZEROS.len() + 1);
    while left > 0 {
        let part = left.min(ZEROS.len());
        parts.push(IoSlice::new(&ZEROS[..part]));
        left -= part;
    }
    file.write_vectored_at(&parts, start)
}
