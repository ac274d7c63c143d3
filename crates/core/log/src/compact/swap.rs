//! Replaces old segments with their compacted segment (`UnifiedLog.replaceSegments`).
//!
//! | step | action                                            | the log's lock | after a crash the log has             |
//! | 0    | `.cleaned` files written, all synced              |                | the old segments                      |
//! | 1    | old segments claimed for exclusive use            | held           | the old segments                      |
//! | 1b   | the compacted and expired offsets are written     |                | the old segments                      |
//! | 1c   | the old segments leave the manifest               |                | the old segments                      |
//! | 2    | `.cleaned` → `.swap`, the `.log` last, synced     |                | the old segments, or as after 3       |
//! | 3    | the new segment is in the log                     | held           | the new one (startup ends the swap)   |
//! | 4    | old → `.deleted`, oldest first, each synced       |                | the new one, and possibly the last    |
//! |      |                                                   |                | old segments, after its records       |
//! | 5    | `.swap` → the final names, synced, listed         |                | the new one                           |
//! | 6    | claim released                                    | held           | the new one                           |
//!
//! The order in which old segments are removed (step 4) matters: while an old segment exists, so
//! must all later ones. Otherwise a crash could restore a record but not its tombstone.
//!
//! Only segments below the recovery point are replaced; see `log/compacted.rs`.

use std::sync::Arc;

use headwater_base::Offset;

use crate::disk::Disk;
use crate::error::LogError;
use crate::log::compacted::{note_compacted, note_expired};
use crate::log::{Log, WithLog};
use crate::names::{FileKind, Stage, file_name, stage_suffix};
use crate::segment::Segment;

/// The order in which a segment's files are swapped after compaction. The `.log` file is last, so
/// that it never exists without its indexes.
const KINDS: [FileKind; 4] =
    [FileKind::TransactionIndex, FileKind::TimeIndex, FileKind::Index, FileKind::Log];

/// A complete compacted segment and the old segments that it replaces.
pub struct Replacement {
    disk: Arc<dyn Disk>,
    dir: Arc<str>,
    new: Arc<Segment>,
    old: Vec<Arc<Segment>>,
    /// The offset after the last expired tombstone or marker that the new segment lacks.
    expired_to: Offset,
}

impl Replacement {
    pub(super) fn new(
        disk: Arc<dyn Disk>,
        dir: Arc<str>,
        new: Arc<Segment>,
        old: Vec<Arc<Segment>>,
        expired_to: Offset,
    ) -> Replacement {
        Replacement { disk, dir, new, old, expired_to }
    }

    /// Base offsets of the segments to be replaced.
    pub fn bases(&self) -> impl ExactSizeIterator<Item = Offset> + '_ {
        self.old.iter().map(|segment| segment.base())
    }

    /// Swaps in the compacted segment while the log stays in use. This blocks on disk syncs, so it
    /// needs a dedicated thread. Returns the replaced files, which the caller should delete after a
    /// delay that lets reads finish; otherwise the next startup deletes them.
    ///
    /// # Errors
    /// [`LogError::Replaced`] if the old segments have changed or are not yet durable; the log is
    /// then unmodified. After an I/O error during the swap, the log rejects further changes.
    pub fn run(&self, with_log: WithLog<'_>) -> Result<Vec<String>, LogError> {
        let mut claimed = None;
        let mut expired_to = Offset::ZERO;
        with_log(&mut |log| {
            claimed = log.claim(&self.old).zip(Some(log.manifest()));
            expired_to = log.expired_to();
        });
        let Some(((end, compacted_to), manifest)) = claimed else {
            let _ = remove_stage(self.disk.as_ref(), &self.dir, self.new.base(), Stage::Cleaned);
            return Err(LogError::Replaced(self.new.path(FileKind::Log)));
        };

        let prepare = || {
            if end > compacted_to {
                note_compacted(self.disk.as_ref(), &self.dir, end)?;
            }
            if self.expired_to > expired_to {
                note_expired(self.disk.as_ref(), &self.dir, self.expired_to)?;
            }
            manifest.remove(self.new.base()..end)
        };
        if let Err(error) = prepare() {
            // Cancel the swap and delete the `.cleaned` files. No live segment file has changed
            // yet, so the log stays usable.
            with_log(&mut |log| log.release(None));
            let _ = remove_stage(self.disk.as_ref(), &self.dir, self.new.base(), Stage::Cleaned);
            return Err(error);
        }

        let mut result = self.new.rename(Stage::Swap).and_then(|()| self.sync_names());
        if result.is_ok() {
            with_log(&mut |log| {
                log.install(&self.old, &self.new);
                log.set_compacted_to(end.max(compacted_to));
                log.set_expired_to(self.expired_to.max(expired_to));
            });
            result = self.rename_old().and_then(|()| self.new.rename(Stage::Final));
            result =
                result.and_then(|()| self.sync_names()).and_then(|()| manifest.insert(&self.new));
        }

        with_log(&mut |log| log.release(result.as_ref().err()));
        result?;

        self.remove_snapshots()?;
        let paths = |segment: &Arc<Segment>| KINDS.map(|kind| deleted(&segment.path(kind)));
        Ok(self.old.iter().flat_map(paths).collect())
    }

    fn sync_names(&self) -> Result<(), LogError> {
        self.disk.sync_dir(&self.dir).map_err(LogError::io(&self.dir))
    }

    fn rename_old(&self) -> Result<(), LogError> {
        for segment in &self.old {
            for kind in KINDS.iter().rev() {
                let path = segment.path(*kind);
                match self.disk.rename(&path, &deleted(&path)) {
                    Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                        return Err(LogError::io(&path)(error));
                    }
                    _ => {}
                }
            }
            self.sync_names()?;
        }
        Ok(())
    }

    /// Deletes the producer snapshots of the replaced segments, except the first, which now belongs
    /// to the new segment.
    fn remove_snapshots(&self) -> Result<(), LogError> {
        for segment in &self.old[1..] {
            let path = format!("{}/{}", self.dir, file_name(segment.base(), FileKind::Snapshot));
            remove(self.disk.as_ref(), &path)?;
        }
        Ok(())
    }
}

fn deleted(path: &str) -> String {
    format!("{path}{}", stage_suffix(Stage::Deleted))
}

fn remove(disk: &dyn Disk, path: &str) -> Result<(), LogError> {
    match disk.remove_file(path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(LogError::io(path)(error))
        }
        _ => Ok(()),
    }
}

/// Deletes any files of a segment that have the suffix of `stage`.
pub(super) fn remove_stage(
    disk: &dyn Disk,
    dir: &str,
    base: Offset,
    stage: Stage,
) -> Result<(), LogError> {
    KINDS.iter().try_for_each(|kind| {
        remove(disk, &format!("{dir}/{}{}", file_name(base, *kind), stage_suffix(stage)))
    })
}

impl Log {
    /// Reserves the segments `old` for replacement by compaction, if all are still in the log, none
    /// is active, and they end at or below the recovery point. No other operation removes segments
    /// until [`Log::release`]. Returns the next segment's base offset and the offset up to which
    /// the log was previously compacted.
    fn claim(&mut self, old: &[Arc<Segment>]) -> Option<(Offset, Offset)> {
        let segments = self.segments();
        let at = segments.iter().position(|segment| Arc::ptr_eq(segment, &old[0]))?;
        let end = segments.get(at + old.len())?.base();
        let there = segments[at..].iter().zip(old).all(|(here, there)| Arc::ptr_eq(here, there));
        if !there || end > self.recovery_point() || self.is_claimed() || !self.is_writable() {
            return None;
        }
        self.set_claimed(true);
        Some((end, self.compacted_to()))
    }

    /// Replaces the segments in memory. Reads that were planned on the old segments must be
    /// retried.
    fn install(&mut self, old: &[Arc<Segment>], new: &Arc<Segment>) {
        old.iter().for_each(|segment| segment.retire());
        self.replace_segments(old, new);
    }

    fn release(&mut self, failure: Option<&LogError>) {
        if let Some(error) = failure {
            self.poison(&error.to_string());
        }
        self.set_claimed(false);
    }
}
