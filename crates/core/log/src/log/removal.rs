//! Deletion of the oldest segments of a log.
//!
//! Under the log's lock, segments are only removed from memory ([`Log::delete_segments`]). Their
//! files are handled without the lock ([`Removal`]): renamed, oldest first, and deleted after a
//! delay for readers. After a crash, files that were not yet renamed are loaded as segments again,
//! and are never followed by a gap.

use std::io;
use std::sync::Arc;

use headwater_base::Offset;

use super::Log;
use crate::disk::{Disk, OpenMode};
use crate::error::LogError;
use crate::manifest::Manifest;
use crate::names::{FileKind, Stage, parse_file_name};
use crate::segment::Segment;

/// Files of segments that are no longer part of the log.
#[must_use = "the files are deleted only when the removal runs"]
#[derive(Clone, Default)]
pub struct Removal {
    /// The log's segment manifest; `None` if no segment was removed.
    manifest: Option<Arc<Manifest>>,
    dir: String,
    /// Path of the producer snapshot that preserves the producer state of the removed segments.
    keep: Option<String>,
    /// The files of each segment, oldest first.
    files: Vec<Vec<String>>,
    first_left: Offset,
    /// Total size of the removed segments.
    pub bytes: u64,
    /// Number of removed segments.
    pub segments: usize,
}

impl Removal {
    /// Renames the segment files to `.deleted`, so that startup does not load them, and deletes
    /// their producer snapshots. Syncs after each segment, so that a segment restored by a power
    /// loss is never followed by a gap.
    ///
    /// # Errors
    /// The first I/O error. Segments that were not renamed are loaded again at the next startup.
    pub fn rename(&self, disk: &dyn Disk) -> io::Result<()> {
        let Some(manifest) = &self.manifest else { return Ok(()) };

        if let Some(path) = &self.keep {
            match disk.open(path, OpenMode::Existing).and_then(|file| file.sync_data()) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }

        manifest.remove(..self.first_left).map_err(LogError::into_io)?;
        for files in &self.files {
            // Sync the directory before renaming each segment's files for deletion. If all old
            // segments are deleted, the first sync also makes the new active segment durable.
            disk.sync_dir(&self.dir)?;
            for path in files {
                match disk.rename(path, &deleted(path)) {
                    Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                    _ => {}
                }
            }
        }

        disk.sync_dir(&self.dir)?;
        for entry in disk.list(&self.dir)? {
            if let Some((offset, FileKind::Snapshot, Stage::Final)) = parse_file_name(&entry.name)
                && offset < self.first_left
            {
                remove(disk, &format!("{}/{}", self.dir, entry.name))?;
            }
        }
        Ok(())
    }

    /// Deletes the files of the removed segments, which were renamed to `.deleted` earlier.
    ///
    /// # Errors
    /// The first I/O error; the remaining files are still attempted. The next startup deletes any
    /// that are left.
    pub fn remove(&self, disk: &dyn Disk) -> io::Result<()> {
        let mut result = Ok(());
        for path in self.files.iter().flatten() {
            let removed = remove(disk, &deleted(path));
            if result.is_ok() {
                result = removed;
            }
        }
        result
    }

    /// Renames the removed segments' files, and then deletes them without a delay.
    ///
    /// # Errors
    /// As [`Removal::rename`] and [`Removal::remove`].
    pub fn run(&self, disk: &dyn Disk) -> io::Result<()> {
        self.rename(disk)?;
        self.remove(disk)
    }
}

fn deleted(path: &str) -> String {
    format!("{path}.deleted")
}

fn remove(disk: &dyn Disk, path: &str) -> io::Result<()> {
    match disk.remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

impl Log {
    /// Removes up to `count` of the oldest segments and advances the log start offset. Only durable
    /// segments are removed: if a power loss restored a torn one, recovery would truncate
    /// everything after it. Rolls first if the active segment is included. The [`Removal`] deletes
    /// the files without the log's lock; until they are renamed, the log must not be truncated or
    /// closed for a clean shutdown, or a gap could follow them. Removes nothing while compaction is
    /// swapping segments. Reads that were planned on removed segments must be retried.
    ///
    /// # Errors
    /// I/O errors; no segment is removed in that case.
    pub fn delete_segments(&mut self, count: usize, now_ms: i64) -> Result<Removal, LogError> {
        let removal = self.delete_local_segments(count, now_ms)?;
        self.increase_log_start_offset(removal.first_left)?;
        Ok(removal)
    }

    /// Removes segments as [`Log::delete_segments`] does, but keeps the log start offset.
    pub(super) fn delete_local_segments(
        &mut self,
        count: usize,
        now_ms: i64,
    ) -> Result<Removal, LogError> {
        self.check_poison()?;

        let durable = self.durable_offset();
        if count >= self.segments.len() && self.log_end_offset <= durable {
            self.roll(now_ms)?;
        }

        let durable = self.segment_bases().skip(1).take_while(|next| *next <= durable).count();
        let count = if self.is_claimed() { 0 } else { count.min(durable) };
        let mut removal = Removal { dir: self.dir.to_string(), ..Removal::default() };
        if count == 0 {
            return Ok(removal);
        }

        let start = self.segments[count].base();
        for segment in &self.segments[..count] {
            removal.bytes += segment.size()?;
        }
        removal.manifest = Some(self.manifest());
        removal.keep = self.keep_producers(start)?;
        (removal.segments, removal.first_left) = (count, start);

        let gone: Vec<Arc<Segment>> = Arc::make_mut(&mut self.segments).drain(..count).collect();
        const KINDS: [FileKind; 4] =
            [FileKind::Log, FileKind::Index, FileKind::TimeIndex, FileKind::TransactionIndex];
        removal.files =
            gone.iter().map(|segment| KINDS.map(|kind| segment.path(kind)).to_vec()).collect();
        gone.iter().for_each(|segment| segment.retire());
        self.sync.deleted(start);
        Ok(removal)
    }

    /// Advances the log start offset to `offset`, which must not exceed the high watermark, and
    /// returns whether it changed. Deletes no file; see [`Log::delete_segments`]. The caller writes
    /// the new offset to `log-start-offset-checkpoint`.
    ///
    /// # Errors
    /// [`LogError::Poisoned`] after an earlier failure.
    pub fn increase_log_start_offset(&mut self, offset: Offset) -> Result<bool, LogError> {
        self.check_poison()?;
        if offset <= self.log_start_offset || offset > self.log_end_offset {
            return Ok(false);
        }
        self.set_log_start_offset(offset);
        Ok(true)
    }

    pub(super) fn set_log_start_offset(&mut self, offset: Offset) {
        self.log_start_offset = offset;
        if self.epochs.truncate_from_start(offset) {
            self.sync.epochs_changed();
        }
        self.producers.on_log_start_offset(offset);
    }
}
