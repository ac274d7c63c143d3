//! Persistence of producer state: snapshots, and the replay of the batches after them.

use headwater_base::{Offset, planted};
use headwater_records::{BatchHeader, BatchView};

use super::Log;
use super::append::check_producers;
use super::open::{OpenContext, RecoveryReport};
use crate::disk::{OpenMode, read_whole};
use crate::error::LogError;
use crate::names::{FileKind, Stage, file_name, parse_file_name};
use crate::producer::check::Origin;
use crate::producer::{AbortedTransaction, ProducerState, Update, snapshot};

const MAX_SNAPSHOT: u64 = 1 << 30;

impl Log {
    /// Offsets of the snapshots in the directory, newest first.
    fn snapshots(&self) -> Result<Vec<Offset>, LogError> {
        let entries = self.disk.list(&self.dir).map_err(LogError::io(&self.dir))?;
        let snapshot = |name: &str| match parse_file_name(name) {
            Some((offset, FileKind::Snapshot, Stage::Final)) => Some(offset),
            _ => None,
        };
        let mut offsets: Vec<Offset> =
            entries.iter().filter_map(|entry| snapshot(&entry.name)).collect();
        offsets.sort_unstable_by(|a, b| b.cmp(a));
        Ok(offsets)
    }

    /// The producer state of the newest valid snapshot at or below `limit`, or else an empty state
    /// at the first segment.
    fn newest_snapshot(&self, limit: Offset, now_ms: i64) -> Result<ProducerState, LogError> {
        let first = self.segments.first().map_or(self.log_end_offset, |first| first.base());
        for offset in self.snapshots()? {
            if offset > limit || offset < first {
                continue;
            }
            let path = self.path(&file_name(offset, FileKind::Snapshot));
            let bytes = match read_whole(self.disk.as_ref(), &path, MAX_SNAPSHOT) {
                Ok(bytes) => bytes.unwrap_or_default(),
                Err(error) => return Err(LogError::io(&path)(error)),
            };
            match snapshot::decode(&bytes) {
                Ok(entries) => {
                    let expiration = self.config.producer_id_expiration_ms;
                    return Ok(ProducerState::from_snapshot(offset, entries, now_ms, expiration));
                }
                // Delete the corrupt snapshot, unless this is a read-only view: the live log may
                // still be writing the file.
                Err(_) if self.is_writable() => self.remove_if_there(&path)?,
                Err(_) => {}
            }
        }
        Ok(ProducerState::starting_at(first))
    }

    /// Loads the producer state snapshot at exactly `offset`, if there is one. `offset` must be
    /// after the first segment's base offset.
    pub(super) fn snapshot_at(&self, offset: Offset) -> Result<Option<ProducerState>, LogError> {
        Ok(Some(self.newest_snapshot(offset, i64::MIN)?)
            .filter(|state| state.map_end_offset() == offset))
    }

    /// The producer state at `end`, from the newest snapshot and the batches after it.
    pub(super) fn load_producers(
        &self,
        end: Offset,
        now_ms: i64,
    ) -> Result<ProducerState, LogError> {
        let state = self.newest_snapshot(end, now_ms)?;
        Ok(self.replay(state, end)?.0)
    }

    /// Replays the log's batches into the producer `state`, from the offset that it has reached up
    /// to `end`. Returns the new state and the transactions aborted in that range.
    pub(super) fn replay(
        &self,
        mut state: ProducerState,
        end: Offset,
    ) -> Result<(ProducerState, Vec<AbortedTransaction>), LogError> {
        let from = state.map_end_offset();
        let mut aborted = Vec::new();
        if self.segments.is_empty() || from >= end {
            return Ok((state, aborted));
        }

        for segment in &self.segments[self.segment_for(from)..] {
            if segment.base() >= end {
                break;
            }
            let mut see =
                |header: &BatchHeader, batch: &mut dyn FnMut() -> Result<Vec<u8>, LogError>| {
                    if header.base_offset < from
                        || header.base_offset >= end
                        || !header.has_producer_id()
                    {
                        return Ok(());
                    }
                    // Only control batches must be read in full; for the others the header is
                    // enough.
                    let whole = if header.is_control() { batch()? } else { Vec::new() };
                    aborted.append(&mut replay_batch(&mut state, header, &whole));
                    Ok(())
                };

            segment.with_temporary_handles(|| segment.walk(from, &mut see))?;
            if let Some(missing) = segment.missing().filter(|missing| missing.end <= end) {
                let snapshot = self.snapshot_at(missing.end)?;
                aborted.append(
                    &mut state.skip_missing(missing.start.max(from)..missing.end, snapshot),
                );
            }
        }

        aborted.append(&mut state.commit(Update::default(), end));
        state.note_replayed(from, self.last_write_ms, self.config.producer_id_expiration_ms);
        Ok((state, aborted))
    }

    /// Loads the producer state when the log is opened, and corrects the transaction indexes that
    /// recovery could not trust.
    pub(super) fn open_producers(
        &mut self,
        context: &OpenContext,
        report: &mut RecoveryReport,
    ) -> Result<(), LogError> {
        if self.segments.is_empty() {
            self.producers = ProducerState::starting_at(self.log_end_offset);
            return Ok(());
        }

        let end = self.log_end_offset;
        // After a crash, trust only durable producer snapshots: those up to the recovery point, and
        // the first segment's, which was synced before earlier segments were deleted.
        let first = self.segments[self.segment_for(self.log_start_offset)].base();
        let limit =
            if context.clean_shutdown { end } else { end.min(context.recovery_point.max(first)) };
        if !context.clean_shutdown {
            // Delete producer snapshots above the durable limit, because they may describe records
            // that were lost in a power failure.
            self.remove_snapshots(|offset| offset > limit)?;
        }

        let mut state = self.newest_snapshot(limit, context.now_ms)?;
        let from = state.map_end_offset();
        if context.clean_shutdown && from < end {
            report.rebuilt.push(self.path(&file_name(end, FileKind::Snapshot)));
        }

        let mut aborted = Vec::new();
        let bases: Vec<Offset> = self.segment_bases().filter(|base| *base > from).collect();
        for boundary in bases.into_iter().chain([end]) {
            let (replayed, mut more) = self.replay(state, boundary)?;
            state = replayed;
            aborted.append(&mut more);
            if !context.clean_shutdown && boundary < end {
                self.write_snapshot_of(&mut state)?;
            }
        }
        self.producers = state;

        if !context.clean_shutdown {
            self.reconcile_transaction_indexes(from, &aborted, context.power_lost)?;
        }
        self.remove_stray_snapshots()
    }

    /// Replaces the transaction index entries for abort markers at or after `from` with `replayed`.
    /// If `power_lost`, even an index that reads correctly is not trusted, because it may be
    /// correct only in the page cache.
    fn reconcile_transaction_indexes(
        &self,
        from: Offset,
        replayed: &[AbortedTransaction],
        power_lost: bool,
    ) -> Result<(), LogError> {
        // Also check the segment that ends at `from`, because its transaction index may list abort
        // markers that have since been truncated.
        for index in self.segment_for(from + -1)..self.segments.len() {
            let segment = &self.segments[index];
            let end = self.segments.get(index + 1).map_or(self.log_end_offset, |next| next.base());
            let stored = match segment.aborted()? {
                Some(stored) => stored,
                None if from <= segment.base() => Vec::new(),
                None => {
                    self.rebuild_aborted(index)?;
                    continue;
                }
            };

            let mut wanted: Vec<_> =
                stored.iter().filter(|entry| entry.last_offset < from).copied().collect();
            let here = |entry: &&AbortedTransaction| {
                entry.last_offset >= from.max(segment.base()) && entry.last_offset < end
            };
            wanted.extend(replayed.iter().filter(here));
            planted!(self.config.planted, AbortedForgotten, wanted.clear());

            if wanted != stored || power_lost && replayed.iter().any(|entry| here(&entry)) {
                segment.set_aborted(wanted)?;
            }
        }
        Ok(())
    }

    /// Builds a segment's transaction index again, from the newest snapshot before it.
    pub(super) fn rebuild_aborted(
        &self,
        index: usize,
    ) -> Result<Vec<AbortedTransaction>, LogError> {
        let segment = &self.segments[index];
        let end = self.segments.get(index + 1).map_or(self.log_end_offset, |next| next.base());
        let state = self.newest_snapshot(segment.base(), i64::MIN)?;
        let (_, mut aborted) = self.replay(state, end)?;
        aborted.retain(|entry| entry.last_offset >= segment.base());
        segment.set_aborted(aborted.clone())?;
        Ok(aborted)
    }

    /// Removes the snapshots above the log end offset, and those that are neither at a segment's
    /// base offset nor the newest.
    fn remove_stray_snapshots(&self) -> Result<(), LogError> {
        let snapshots = self.snapshots()?;
        let newest = snapshots.iter().find(|offset| **offset <= self.log_end_offset).copied();
        for offset in snapshots {
            let of_segment =
                self.segments.binary_search_by_key(&offset, |segment| segment.base()).is_ok();
            if offset > self.log_end_offset || !(of_segment || Some(offset) == newest) {
                self.remove_if_there(&self.path(&file_name(offset, FileKind::Snapshot)))?;
            }
        }
        Ok(())
    }

    /// Writes a producer state snapshot at the log end offset, unless one already exists there.
    pub(super) fn write_snapshot(&mut self) -> Result<(), LogError> {
        let mut state = std::mem::take(&mut self.producers);
        let result = self.write_snapshot_of(&mut state);
        self.producers = state;
        result
    }

    pub(super) fn write_snapshot_of(&mut self, state: &mut ProducerState) -> Result<(), LogError> {
        // Skip the producer snapshot if the batches just before its offset are missing from the
        // log. Recovery would wrongly assume that the snapshot covers them.
        let offset = state.map_end_offset();
        if self.damage().iter().any(|it| it.is_missing() && it.offsets.end == offset) {
            return Ok(());
        }
        self.store_snapshot(state)
    }

    fn store_snapshot(&mut self, state: &mut ProducerState) -> Result<(), LogError> {
        if !state.needs_snapshot() {
            return Ok(());
        }
        let offset = state.map_end_offset();
        let path = self.path(&file_name(offset, FileKind::Snapshot));
        let file = self.disk.open(&path, OpenMode::Create).map_err(LogError::io(&path))?;
        let written = file.truncate(0).and_then(|()| file.write_at(&state.snapshot(), 0));
        written.map_err(LogError::io(&path))?;
        state.snapshot_taken();
        self.sync.snapshot_written(offset);
        Ok(())
    }

    /// Ensures that a producer snapshot exists at `base` before the earlier segments are deleted,
    /// since it becomes the only record of their producers. Returns its path; the caller must sync
    /// it before deleting their files.
    pub(super) fn keep_producers(&mut self, base: Offset) -> Result<Option<String>, LogError> {
        let mut state = self.newest_snapshot(base, i64::MIN)?;
        if state.map_end_offset() < base {
            state = self.replay(state, base)?.0;
            self.store_snapshot(&mut state)?;
        }
        let path = self.path(&file_name(base, FileKind::Snapshot));
        Ok(self.disk.exists(&path).map_err(LogError::io(&path))?.then_some(path))
    }
}

/// Applies one batch of the log to the producer state.
fn replay_batch(
    state: &mut ProducerState,
    header: &BatchHeader,
    whole: &[u8],
) -> Vec<AbortedTransaction> {
    let mut update = Update::default();
    let checked = if header.is_control() {
        match BatchView::parse(whole) {
            Ok(batch) => {
                check_producers(state, &mut update, &batch, header, Origin::Replication, -1)
            }
            Err(_) => Ok(()),
        }
    } else {
        state.check(&mut update, header, None, Origin::Replication, -1)
    };
    // The batch was accepted when it was appended, so a failed check during replay is ignored.
    let _ = checked;
    state.commit(update, header.next_offset())
}
