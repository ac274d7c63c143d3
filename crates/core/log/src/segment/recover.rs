//! Recovery of one segment after an unclean shutdown.
//!
//! The scan starts at the last valid index entry before the recovery point, and verifies checksums
//! and offsets from there. An invalid batch is one of two cases:
//!
//! - *A torn tail:* no valid batch follows. The segment is truncated there, and the removed bytes
//!   are set aside (`aside.rs`). Trailing zeros in the last segment stay as preallocated space.
//! - *Damage:* valid batches follow, in this or a later segment. If only the process crashed, no
//!   write can be missing in the middle, and truncation would lose acknowledged records, so
//!   recovery fails. After a possible power loss or a failed sync, unsynced writes may be missing
//!   in the middle and leave zeroed sectors. No later data was then acknowledged as durable, and
//!   the segment is truncated. Without a zeroed sector, or if one flipped bit explains the invalid
//!   batch, it is still damage.
//!
//! An offset gap between two segments is neither a torn write nor corruption: compaction leaves
//! such gaps, and its progress may be unknown. Gaps count as lost writes only in a log that was
//! never compacted.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use headwater_base::Offset;
use headwater_records::BatchHeader;

use super::scan::{BatchScan, Located, ScanError};
use super::torn::{CHUNK, has_hole, is_zero, next_valid};
use super::{Segment, State, TimestampOffset};
use crate::aside::{AsideKind, SetAside, keep_bytes};
use crate::disk::{DiskFile, ReadMode};
use crate::error::LogError;
use crate::index::IndexFile;
use crate::index::offset::OffsetEntry;
use crate::index::time::TimeEntry;
use crate::names::FileKind;

/// A truncation of a segment by recovery.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Truncation {
    /// The path of the segment file that recovery truncated, relative to the log directory.
    pub file: String,
    /// Byte position of the truncation: the end of the last complete batch.
    pub position: u64,
    /// Number of bytes removed.
    pub bytes: u64,
    /// The offset after the last whole batch.
    pub end_offset: Offset,
    /// Describes the invalid data at the truncation point.
    pub found: String,
    /// Whether valid batches were dropped too, because they followed a write lost in a power
    /// failure.
    pub beyond_hole: bool,
    /// The disk had no space for a copy of the truncated bytes, which contained no valid batch.
    pub no_room: bool,
}

/// The parameters of a segment's recovery.
pub(crate) struct RecoveryParams {
    /// Everything below this offset was synced, including indexes.
    pub(crate) recovery_point: Offset,
    /// All records before this offset were synced, so a gap there is not a lost write.
    pub(crate) synced_to: Offset,
    /// Whether unsynced writes may be missing.
    pub(crate) power_lost: bool,
    /// Whether compaction is known to have left no gaps between segments; see
    /// [`crate::OpenContext::gapless`].
    pub(crate) gapless: bool,
    /// Base offset of the next segment, if there is one.
    pub(crate) next_base: Option<Offset>,
    /// The wall-clock time of the segment recovery, in milliseconds since 1970.
    pub(crate) now_ms: i64,
}

impl RecoveryParams {
    /// Whether all records of the segment were synced: none of them can be missing for lack of a
    /// sync.
    fn is_settled(&self) -> bool {
        self.next_base.is_some_and(|base| base <= self.recovery_point.max(self.synced_to))
    }

    /// Whether a segment that ends at `end_offset` has lost records before the next one.
    fn lacks_records(&self, end_offset: Offset) -> bool {
        self.power_lost
            && self.gapless
            && !self.is_settled()
            && self.next_base.is_some_and(|base| base != end_offset)
    }
}

/// The result of a segment's recovery.
pub(crate) struct Recovered {
    /// The offset after the last batch.
    pub(crate) end_offset: Offset,
    pub(crate) truncation: Option<Truncation>,
    /// The separate file in which recovery saved the bytes that it truncated from the segment, if
    /// any.
    pub(crate) set_aside: Option<SetAside>,
    /// Bytes that were read and verified.
    pub(crate) scanned: u64,
    /// Whether an index was rebuilt because it was missing or did not match the batches.
    pub(crate) rebuilt: bool,
    /// Whether the later segments must be dropped because records before them are missing.
    pub(crate) gap: bool,
}

impl Segment {
    /// Recovers the segment after an unclean shutdown: verifies its batches and truncates a torn
    /// tail. Calls `see` for every scanned batch.
    pub(crate) fn recover(
        &self,
        task: &RecoveryParams,
        see: &mut dyn FnMut(&BatchHeader),
    ) -> Result<Recovered, LogError> {
        let mut state = self.lock();
        let (file, len) = self.reset_state(&mut state)?;
        let (start, expected, rebuilt) =
            match self.trusted_start(&mut state, task.recovery_point, len)? {
                Some(located) => (located.position, located.header.base_offset, false),
                None => {
                    state.start_indexes(self);
                    (0, self.base, true)
                }
            };

        let mut scan = BatchScan::new(file.clone(), start, len, expected);
        let mut jump = None;
        let broken = loop {
            let expected = scan.expected();
            match scan.next().map_err(self.failed(FileKind::Log))? {
                None => break None,
                Some(Err(broken)) => break Some(broken),
                Some(Ok(located)) => {
                    if located.header.base_offset != expected {
                        jump = Some((located, expected));
                    }
                    see(&located.header);
                    self.index_batch(&mut state, located);
                }
            }
        };

        let position = scan.position();
        let end_offset = scan.expected();
        let overlaps = task.next_base.is_some_and(|base| base < end_offset);
        self.check_jump(jump, broken.as_ref(), overlaps)?;

        let mut set_aside = None;
        let (truncation, room) = match broken {
            Some(broken) => {
                // Check first whether the tail is all zeros, as after preallocation or if the file
                // length reached the disk before the data. The tail can be a gigabyte, and this
                // check is much faster than searching for batches.
                let padding = is_zero(&file, position, len).map_err(self.failed(FileKind::Log))?;
                if padding && task.next_base.is_none() && !ends_inside_batch(&broken) {
                    // Keep the trailing zeros as preallocated space: no data was lost, and no stale
                    // bytes can reappear among later appends.
                    (None, len)
                } else {
                    let mut truncation = self.check_invalid_tail(
                        &file,
                        task,
                        position..len,
                        padding,
                        end_offset,
                        &broken,
                    )?;
                    set_aside =
                        self.set_tail_aside(&file, position..len, &mut truncation, task.now_ms)?;
                    (Some(truncation), position)
                }
            }
            None => (None, position),
        };

        if task.power_lost {
            rewrite(&file, start..position, room).map_err(self.failed(FileKind::Log))?;
        }
        self.finish(&mut state, &file, position, room)?;

        Ok(Recovered {
            end_offset,
            gap: task.lacks_records(end_offset)
                || truncation.as_ref().is_some_and(|truncation| truncation.beyond_hole),
            truncation,
            set_aside,
            scanned: position - start,
            // Report an index rebuild only if the offset index now has entries. A short segment's
            // indexes are normally empty.
            rebuilt: rebuilt && state.offsets.as_ref().is_some_and(|offsets| offsets.len() > 0),
        })
    }

    /// Resets the segment's in-memory state. Returns the `.log` file and its length.
    fn reset_state(&self, state: &mut State) -> Result<(Arc<dyn DiskFile>, u64), LogError> {
        *state = State::default();
        let file = self.log_file(state)?;
        let len = file.len().map_err(self.failed(FileKind::Log))?;
        state.size = Some(len);
        state.allocated = len;
        state.give_back_unknown();
        state.aborted = None;
        Ok((file, len))
    }

    /// Finds the batch at which recovery can start scanning: the last indexed one before the
    /// recovery point. Truncates the indexes to that entry. Returns `None` if the whole segment
    /// must be scanned.
    fn trusted_start(
        &self,
        state: &mut State,
        recovery_point: Offset,
        len: u64,
    ) -> Result<Option<Located>, LogError> {
        if recovery_point <= self.base {
            return Ok(None);
        }

        let offsets = IndexFile::<OffsetEntry>::load(
            self.disk.clone(),
            self.path(FileKind::Index),
            ReadMode::MayWait,
        );
        let times = IndexFile::<TimeEntry>::load(
            self.disk.clone(),
            self.path(FileKind::TimeIndex),
            ReadMode::MayWait,
        );
        let offsets = offsets.map_err(self.failed(FileKind::Index))?;
        let times = times.map_err(self.failed(FileKind::TimeIndex))?;
        let (Some(mut offsets), Some(mut times)) = (offsets, times) else { return Ok(None) };

        let limit = self.relative(recovery_point);
        let slot =
            offsets.partition_point(ReadMode::MayWait, |entry| entry.relative_offset < limit);
        let Some(slot) = slot.map_err(self.failed(FileKind::Index))?.checked_sub(1) else {
            return Ok(None);
        };
        offsets.truncate(slot + 1).map_err(self.failed(FileKind::Index))?;
        let Some(entry) = offsets.last() else { return Ok(None) };

        let kept = times.partition_point(ReadMode::MayWait, |time| {
            time.relative_offset <= entry.relative_offset
        });
        let kept = kept.map_err(self.failed(FileKind::TimeIndex))?;
        times.truncate(kept).map_err(self.failed(FileKind::TimeIndex))?;

        if !super::rebuild::are_sane(&mut offsets, &mut times, len, ReadMode::MayWait)
            .map_err(self.failed(FileKind::Index))?
        {
            return Ok(None);
        }

        let file = self.log_file(state)?;
        let mut scan = BatchScan::new(file, u64::from(entry.position), len, self.base);
        let Some(Ok(located)) = scan.next().map_err(self.failed(FileKind::Log))? else {
            return Ok(None);
        };
        if self.relative(located.header.last_offset()) != entry.relative_offset {
            return Ok(None);
        }

        let max = match times.last() {
            Some(time) => TimestampOffset {
                timestamp: time.timestamp,
                offset: self.base + i64::from(time.relative_offset),
            },
            None => TimestampOffset { timestamp: -1, offset: self.base },
        };
        // Scan the whole segment if the indexed batch has a later timestamp than the time index
        // records, as happens with a zero-filled time index.
        if located.header.max_timestamp > max.timestamp {
            return Ok(None);
        }

        state.max_timestamp = Some(max);
        state.offsets = Some(offsets);
        state.times = Some(times);
        Ok(Some(located))
    }

    /// Detects a corrupt base offset, which the CRC does not cover. A forward jump in offsets is
    /// corruption if a later batch returns to the skipped offsets, or if the next segment
    /// `overlaps`.
    fn check_jump(
        &self,
        jump: Option<(Located, Offset)>,
        broken: Option<&ScanError>,
        overlaps: bool,
    ) -> Result<(), LogError> {
        let Some((located, expected)) = jump else { return Ok(()) };
        let found = located.header.base_offset;
        let back = matches!(broken, Some(ScanError::Offsets { found, .. }) if *found > expected);
        if back || overlaps || found - self.base > i64::from(i32::MAX) {
            let expected_text = format!("base offset {expected}");
            return Err(self.damaged(
                located.position,
                expected,
                &expected_text,
                format!("{found}"),
            ));
        }
        Ok(())
    }

    /// Decides during recovery whether a segment's invalid `tail` is an incomplete write, which can
    /// be truncated, or corruption. `padding` means that the tail is all zeros.
    fn check_invalid_tail(
        &self,
        file: &Arc<dyn DiskFile>,
        task: &RecoveryParams,
        tail: Range<u64>,
        padding: bool,
        expected: Offset,
        broken: &ScanError,
    ) -> Result<Truncation, LogError> {
        let failed = || self.failed(FileKind::Log);
        let Range { start: position, end: len } = tail;
        let follows = if padding {
            None
        } else {
            next_valid(file, position + 1, len, expected).map_err(failed())?
        };

        // Decide whether the segment's trailing zeros are padding or lost records. Lost records can
        // be detected only by an offset gap before the next segment.
        let may_end_here = task.is_settled() || (task.power_lost && !task.gapless);
        let complete = padding && (task.next_base == Some(expected) || may_end_here);
        let beyond_hole = follows.is_some() || (task.next_base.is_some() && !complete);

        if beyond_hole {
            let hole_end = follows.unwrap_or(len);
            let zeros = task.power_lost
                && !task.is_settled()
                && has_hole(file, position..hole_end, follows.is_none(), expected)
                    .map_err(failed())?;
            // After a power loss, treat a file that ends inside a batch as a lost write: its length
            // update was lost with the unsynced data.
            let shortened = task.power_lost
                && !task.is_settled()
                && follows.is_none()
                && ends_inside_batch(broken);
            if !zeros && !shortened {
                let behind = match follows {
                    Some(at) => format!("{broken}, and a valid batch at byte {at}"),
                    None => format!("{broken}, and a later segment"),
                };
                return Err(self.damaged(position, expected, "a batch", behind));
            }
        }

        Ok(Truncation {
            file: self.path(FileKind::Log),
            position,
            bytes: len - position,
            end_offset: expected,
            found: broken.to_string(),
            beyond_hole,
            no_room: false,
        })
    }

    /// Copies the bytes that recovery will truncate to a backup file. A full disk fails recovery
    /// only if valid batches would be lost.
    fn set_tail_aside(
        &self,
        file: &Arc<dyn DiskFile>,
        tail: Range<u64>,
        truncation: &mut Truncation,
        now_ms: i64,
    ) -> Result<Option<SetAside>, LogError> {
        match keep_bytes(
            self.disk.as_ref(),
            &self.dir,
            file,
            tail,
            (AsideKind::Uncommitted, truncation.end_offset, now_ms),
        ) {
            Err(error) if error.is_passing() && !truncation.beyond_hole => {
                truncation.no_room = true;
                Ok(None)
            }
            kept => kept,
        }
    }

    fn finish(
        &self,
        state: &mut State,
        file: &Arc<dyn DiskFile>,
        end: u64,
        room: u64,
    ) -> Result<(), LogError> {
        if room < state.allocated {
            // Sync the truncation, so that the discarded bytes cannot reappear among later writes
            // after a power loss.
            file.truncate(room)
                .and_then(|()| file.sync_data())
                .map_err(self.failed(FileKind::Log))?;
        }
        state.size = Some(end);
        state.allocated = room;
        self.flush_indexes(state)
    }

    /// Where a truncation to `offset` ends the file, and the first offset that it removes. `None`
    /// if it removes nothing.
    ///
    /// Truncation removes the whole batch or damaged range that contains `offset`. It also removes
    /// a damaged range that would be left at the segment's end, because the log end offset is read
    /// from the last batch.
    pub(crate) fn truncation_point(
        &self,
        offset: Offset,
    ) -> Result<Option<(u64, Offset)>, LogError> {
        self.truncation_point_in(&mut self.lock(), offset)
    }

    fn truncation_point_in(
        &self,
        state: &mut State,
        offset: Offset,
    ) -> Result<Option<(u64, Offset)>, LogError> {
        let size = self.valid_size(state)?;
        self.load_tail(state, ReadMode::MayWait)?;
        let batch = self.locate_in(state, offset, size, ReadMode::MayWait)?;
        let mut truncation = batch.map(|batch| (batch.position, batch.header.base_offset));
        for damage in state.damage.iter().rev() {
            if damage.bytes.end == truncation.map_or(size, |(position, _)| position) {
                truncation = Some((damage.bytes.start, damage.offsets.start));
            }
        }
        Ok(truncation)
    }

    /// Durably truncates the segment at its [`Segment::truncation_point`].
    pub(crate) fn truncate(&self, offset: Offset) -> Result<(), LogError> {
        let mut state = self.lock();
        let Some((position, first_removed)) = self.truncation_point_in(&mut state, offset)? else {
            return Ok(());
        };

        let file = self.log_file(&mut state)?;
        file.truncate(position)
            .and_then(|()| file.sync_data())
            .map_err(self.failed(FileKind::Log))?;

        state.size = Some(position);
        (state.allocated, state.reserved) = (position, 0);
        state.recent.clear();
        state.seen.clear();
        state.damage.retain(|damage| damage.bytes.start < position);
        state.fresh_from = state.fresh_from.filter(|from| *from < position);
        state.max_timestamp = None;
        state.expected.max_timestamp = None;
        state.time_bounds = None;

        let relative = self.relative(first_removed);
        if let Some(offsets) = &mut state.offsets {
            let kept = offsets
                .partition_point(ReadMode::MayWait, |entry| u64::from(entry.position) < position);
            kept.and_then(|kept| offsets.truncate(kept)).map_err(self.failed(FileKind::Index))?;
        }
        if let Some(times) = &mut state.times {
            let kept =
                times.partition_point(ReadMode::MayWait, |entry| entry.relative_offset < relative);
            kept.and_then(|kept| times.truncate(kept)).map_err(self.failed(FileKind::TimeIndex))?;
        }
        if position == 0 {
            state.first_timestamp = None;
        }

        self.flush_indexes(&mut state)?;
        self.load_tail(&mut state, ReadMode::MayWait)
    }
}

fn ends_inside_batch(broken: &ScanError) -> bool {
    matches!(broken, ScanError::NoBatch(headwater_records::BatchError::Truncated { .. }))
}

/// Rewrites the byte range and sets the file's length again. After a failed sync, the page cache
/// can hold data that is marked clean but is not on disk, so the next sync would succeed without
/// writing it. The same can apply to a truncated length.
fn rewrite(file: &Arc<dyn DiskFile>, Range { start, end }: Range<u64>, len: u64) -> io::Result<()> {
    let mut position = start;
    let mut chunk = vec![0; (end - start).min(CHUNK as u64) as usize];
    while position < end {
        let wanted = (end - position).min(chunk.len() as u64) as usize;
        let read = file.read_at(&mut chunk[..wanted], position)?;
        if read == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        file.write_at(&chunk[..read], position)?;
        position += read as u64;
    }
    file.truncate(len)
}
