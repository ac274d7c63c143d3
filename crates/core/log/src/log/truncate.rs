//! Log truncation, partial or full.

use std::sync::Arc;

use headwater_base::{Offset, planted};

use super::Log;
use super::sync::SyncState;
use crate::aside::{AsideKind, SetAside, keep_bytes, keep_file};
use crate::disk::ReadMode;
use crate::error::LogError;
use crate::names::{FileKind, Stage, parse_file_name};
use crate::producer::ProducerState;
use crate::segment::Segment;

impl Log {
    /// Takes the log out of `self`, so that it can be truncated to `offset` without blocking other
    /// threads. A substitute log remains, which has no records, rejects changes, and reports an
    /// upper bound of the new log end offset.
    #[must_use]
    pub fn lend(&mut self, offset: Offset) -> Log {
        let mut rest =
            Log::empty(self.disk.clone(), &self.dir, self.config.clone(), self.active_since_ms);
        rest.log_end_offset = self.log_end_offset.min(offset);
        rest.log_start_offset = self.log_start_offset.min(rest.log_end_offset);
        rest.sync = SyncState::starting_at(self.recovery_point().min(rest.log_end_offset));
        (rest.topic_id, rest.topic_id_written) = (self.topic_id, self.topic_id_written);
        rest.compacted_to = self.compacted_to;
        rest.expired_to = self.expired_to;
        rest.poison("it is being truncated");
        std::mem::replace(self, rest)
    }

    /// The first batch boundary at or after `offset`, where a truncation would not split a batch.
    ///
    /// # Errors
    /// I/O errors.
    pub fn batch_boundary(&self, offset: Offset) -> Result<Offset, LogError> {
        if self.segments.is_empty() {
            return Ok(offset);
        }
        let batch =
            self.segments[self.segment_for(offset)].locate(offset, u64::MAX, ReadMode::MayWait)?;
        let around = batch.map(|batch| batch.header).filter(|header| header.base_offset < offset);
        Ok(around.map_or(offset, |header| header.last_offset() + 1))
    }

    /// Durably truncates the log to end before `offset`. A batch that contains `offset` is removed
    /// whole, so the new end may be lower. The recovery point and log start offset may decrease,
    /// and must be checkpointed before the next append.
    ///
    /// # Errors
    /// I/O errors; then the log refuses further changes.
    pub fn truncate_to(&mut self, offset: Offset, now_ms: i64) -> Result<(), LogError> {
        self.truncate(offset, None, now_ms)
    }

    /// Truncates like [`Log::truncate_to`], but first saves the removed batches in backup files of
    /// the given kind; see [`Log::set_aside`].
    ///
    /// # Errors
    /// I/O errors. If there is no space to copy the truncated part of a segment, the log is
    /// unchanged.
    pub fn truncate_and_set_aside(
        &mut self,
        offset: Offset,
        kind: AsideKind,
        now_ms: i64,
    ) -> Result<(), LogError> {
        self.truncate(offset, Some(kind), now_ms)
    }

    fn truncate(
        &mut self,
        offset: Offset,
        aside: Option<AsideKind>,
        now_ms: i64,
    ) -> Result<(), LogError> {
        self.check_poison()?;
        self.check_claim()?;

        if offset >= self.log_end_offset {
            // Even if no record is truncated, remove an epoch entry at the log end, left by a
            // former leader that appended nothing. The next leader does not know that epoch, and
            // would report divergence forever (`UnifiedLog.truncateTo`).
            self.epochs_wait |= self.epochs.truncate_from_end(self.log_end_offset);
            return Ok(());
        }

        if self.segments.first().is_none_or(|first| first.base() > offset) {
            return self.truncate_all(offset, aside, now_ms);
        }

        let last = self.segment_for(offset);
        // Find the truncation point and save the removed batches before changing the log: the
        // lookup may find damage, and the copy may run out of space.
        let keep = match (self.segments[last].truncation_point(offset)?, aside) {
            // If the truncation removes the whole segment, preserve its data by renaming the file
            // instead of copying it.
            (Some((0, _)), Some(_)) if last == 0 => {
                return self.truncate_all(self.segments[0].base(), aside, now_ms);
            }
            (Some((0, _)), Some(_)) => last,
            (Some((position, first)), Some(kind)) => {
                let segment = &self.segments[last];
                let file = segment.file()?;
                let bytes = position..segment.size()?;
                self.set_aside.extend(keep_bytes(
                    self.disk.as_ref(),
                    &self.dir,
                    &file,
                    bytes,
                    (kind, first, now_ms),
                )?);
                last + 1
            }
            _ => last + 1,
        };

        let result = self.truncate_within(offset, keep, aside, now_ms);
        if let Err(error) = &result {
            self.poison(&error.to_string());
        }
        result
    }

    /// Keeps the first `keep` segments, and truncates the last of them.
    fn truncate_within(
        &mut self,
        offset: Offset,
        keep: usize,
        aside: Option<AsideKind>,
        now_ms: i64,
    ) -> Result<(), LogError> {
        self.manifest.remove(self.segments[keep - 1].base()..)?;

        // Remove the newest segment first, so that a crash leaves no gap.
        let removed: Vec<Arc<Segment>> = self.segments[keep..].iter().rev().cloned().collect();
        for segment in &removed {
            self.discard_segment(segment, aside, now_ms)?;
        }
        Arc::make_mut(&mut self.segments).truncate(keep);

        let active = self.segments[keep - 1].clone();
        active.truncate(offset)?;
        let end = active.next_offset()?;
        self.remove_snapshots(|at| at > end)?;

        self.log_end_offset = end;
        self.unsettled = true;
        self.log_start_offset = self.log_start_offset.min(end);
        self.active_since_ms = now_ms;
        if self.epochs.truncate_from_end(end) {
            self.sync.epochs_changed();
        }
        self.sync.truncated(end);
        self.drop_aborted_from(end)?;

        for file in active.files()? {
            file.sync_data().map_err(LogError::io(&self.dir))?;
        }
        self.disk.sync_dir(&self.dir).map_err(LogError::io(&self.dir))?;

        planted!(
            self.config.planted,
            ProducersOutliveTruncation,
            return self.forget_compacted(end)
        );
        self.producers = self.load_producers(end, now_ms)?;
        self.note_unreplayed()?;
        self.forget_compacted(end)
    }

    fn drop_aborted_from(&self, end: Offset) -> Result<(), LogError> {
        let Some(active) = self.active() else { return Ok(()) };
        if let Some(mut aborted) = active.aborted()? {
            let before = aborted.len();
            aborted.retain(|entry| entry.last_offset < end);
            if aborted.len() < before {
                active.set_aborted(aborted)?;
            }
        }
        Ok(())
    }

    /// Deletes all segments and restarts the log at `offset`, as a follower does when the leader's
    /// log start offset is above its own log end offset. As with [`Log::truncate_to`], the recovery
    /// point must be checkpointed afterwards.
    ///
    /// # Errors
    /// I/O errors; then the log refuses further changes.
    pub fn truncate_fully_and_start_at(
        &mut self,
        offset: Offset,
        now_ms: i64,
    ) -> Result<(), LogError> {
        self.restart_at(offset, None, now_ms)
    }

    /// Removes all segments and restarts the empty log at `offset`. A tiered log restarts no later
    /// than its log start offset, because a higher log start offset would make this replica delete
    /// the remote records once it becomes leader.
    fn truncate_all(
        &mut self,
        offset: Offset,
        aside: Option<AsideKind>,
        now_ms: i64,
    ) -> Result<(), LogError> {
        let keeps_start = self.is_tiered() || self.has_stale_prefix();
        let start = if keeps_start { offset.min(self.log_start_offset) } else { offset };
        self.restart_at(start, aside, now_ms)
    }

    fn restart_at(
        &mut self,
        offset: Offset,
        aside: Option<AsideKind>,
        now_ms: i64,
    ) -> Result<(), LogError> {
        self.check_poison()?;
        self.check_claim()?;
        let result = self.drop_all(aside, now_ms);
        if let Err(error) = &result {
            self.poison(&error.to_string());
        }
        result?;
        self.log_start_offset = offset;
        self.log_end_offset = offset;
        self.active_since_ms = now_ms;
        self.epochs.clear();
        self.producers = ProducerState::starting_at(offset);
        self.sync.truncated(offset);
        self.sync.start_moved(offset);
        self.sync.epochs_changed();
        Ok(())
    }

    fn drop_all(&mut self, aside: Option<AsideKind>, now_ms: i64) -> Result<(), LogError> {
        self.manifest.remove(..)?;
        let segments = std::mem::take(&mut self.segments);
        self.sync.replaced(&segments);
        for segment in segments.iter().rev() {
            self.discard_segment(segment, aside, now_ms)?;
        }
        self.remove_snapshots(|_| true)?;
        self.forget_compacted(Offset::ZERO)?;
        self.disk.sync_dir(&self.dir).map_err(LogError::io(&self.dir))
    }

    /// Deletes a segment's files. The `.log` is deleted first and durably, so that segments
    /// disappear in order even in a crash; the next startup removes orphaned indexes.
    fn remove_segment(&self, segment: &Segment) -> Result<(), LogError> {
        // Stop the segment from reopening its files, because a new segment may soon reuse their
        // names.
        segment.retire();
        self.remove_if_there(&segment.path(FileKind::Log))?;
        self.remove_indexes(segment)
    }

    /// Removes a segment and its indexes, but keeps a non-empty `.log` file under another name.
    pub(super) fn set_segment_aside(
        &mut self,
        segment: &Segment,
        kind: AsideKind,
        now_ms: i64,
    ) -> Result<(), LogError> {
        if segment.size()? == 0 {
            return self.remove_segment(segment);
        }
        segment.retire();
        let path = segment.path(FileKind::Log);
        let kept =
            keep_file(self.disk.as_ref(), (&self.dir, &path), (kind, segment.base(), now_ms))?;
        self.set_aside.push(kept);
        self.remove_indexes(segment)
    }

    fn discard_segment(
        &mut self,
        segment: &Segment,
        aside: Option<AsideKind>,
        now_ms: i64,
    ) -> Result<(), LogError> {
        match aside {
            Some(kind) => self.set_segment_aside(segment, kind, now_ms),
            None => self.remove_segment(segment),
        }
    }

    /// Returns the unexpired files in which data removed from the log was saved, oldest first. An
    /// operator may have deleted some of them.
    #[must_use]
    pub fn set_aside(&self) -> &[SetAside] {
        &self.set_aside
    }

    /// Stops tracking the expired set-aside files (saved copies of data that was removed from the
    /// log), and returns them. The caller must delete them.
    pub fn take_old_set_aside(&mut self, now_ms: i64) -> Vec<SetAside> {
        let (over, left) = self.set_aside.drain(..).partition(|aside| aside.is_over(now_ms));
        self.set_aside = left;
        over
    }

    fn remove_indexes(&self, segment: &Segment) -> Result<(), LogError> {
        self.disk.sync_dir(&self.dir).map_err(LogError::io(&self.dir))?;
        for kind in [FileKind::Index, FileKind::TimeIndex, FileKind::TransactionIndex] {
            self.remove_if_there(&segment.path(kind))?;
        }
        Ok(())
    }

    pub(super) fn remove_snapshots(&self, which: impl Fn(Offset) -> bool) -> Result<(), LogError> {
        for entry in self.disk.list(&self.dir).map_err(LogError::io(&self.dir))? {
            if let Some((offset, FileKind::Snapshot, Stage::Final)) = parse_file_name(&entry.name)
                && which(offset)
            {
                self.remove_if_there(&self.path(&entry.name))?;
            }
        }
        Ok(())
    }

    pub(super) fn remove_if_there(&self, path: &str) -> Result<(), LogError> {
        match self.disk.remove_file(path) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                Err(LogError::io(path)(error))
            }
            _ => Ok(()),
        }
    }
}
