//! Erases a key: the leader appends a mark, and each replica removes the key's earlier records from
//! its own files. `cleaner/erasures.rs` runs the steps of that.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use headwater_base::Offset;
use headwater_base::error_code::ErrorCode;
use headwater_key_marks::requests::{self, Erase, KeyStatus};
use headwater_key_marks::{KeyHash, Mark};
use headwater_log::LogError;
use headwater_log::compact::Erasure;
use headwater_log::keys::LogMark;
use headwater_log::names::{Stage, parse_file_name};
use headwater_records::Scratch;
use headwater_runtime::sync::{lock, oneshot};
use headwater_runtime::{Runtime, Tick};

use super::Unusable;
use super::upkeep::failed_in;
use crate::partition::{Committed, CompactionSettings, Partition};

/// The most erasures that the leader may have pending, because they are in memory.
const MAX_PENDING: usize = 10_000;

/// What one round removes from a replica.
pub(crate) struct ErasurePlan {
    pub(crate) erasure: Erasure,
    /// The end of the last segment to rewrite.
    pub(crate) end: Offset,
    /// The progress after the round.
    progress: LogMark,
    /// The number of changes of the stored progress before the round.
    changes: u64,
}

impl Partition {
    /// What an erasure of the key would do. The result is committed.
    ///
    /// # Errors
    /// Those in [`requests`], OFFSET_NOT_AVAILABLE while the index is being built, and
    /// REQUEST_TIMED_OUT at the deadline. Also fails if this node is not the leader.
    pub async fn key_status(
        self: &Arc<Self>,
        runtime: &Runtime,
        key: KeyHash,
        deadline: Tick,
    ) -> Result<KeyStatus, ErrorCode> {
        let partition = Arc::clone(self);
        let (status, commit) =
            self.directory().io.run(move || partition.look_up_status(key)).await?;
        if let Some(commit) = commit {
            let reported = runtime.timeout_at(deadline, commit).await;
            let reported = reported.map_err(|_| ErrorCode::RequestTimedOut)?;
            reported.map_err(|_| ErrorCode::NotLeaderOrFollower)??;
        }

        let is_needed = status.is_known && status.erased_at.is_none();
        if is_needed && self.settings.load().topic.headwater_copy {
            return Err(requests::COPY);
        }
        Ok(status)
    }

    fn look_up_status(
        self: &Arc<Self>,
        key: KeyHash,
    ) -> Result<(KeyStatus, Option<oneshot::Receiver<Committed>>), ErrorCode> {
        let (epoch, _) = self.state().check_leads(self)?;
        if !self.has_key_versions() {
            return Err(requests::NO_VERSIONS);
        }

        let (slot, visible) = (&mut *lock(&self.keys.slot), self.visible());
        let index = self.current_index(slot, &mut Scratch::new()).map_err(Unusable::code)?;
        let found = index.status(key, visible);
        let (status, decided_at) = found.map_err(|error| self.index_failed(slot, &error).code())?;

        // In one leader epoch the log only grows.
        let mut state = self.state();
        if state.check_leads(self)?.0 != epoch {
            return Err(ErrorCode::NotLeaderOrFollower);
        }
        Ok((status, self.commit_of(&mut state, decided_at)))
    }

    /// Erases a key whose [`Partition::key_status`] has just been `status`, and returns the offset of
    /// the committed mark. A repetition returns the same offset.
    ///
    /// # Errors
    /// Those in [`requests`], and those of an append.
    pub async fn erase(
        self: &Arc<Self>,
        runtime: &Runtime,
        (Erase { key, expected_version }, status): (Erase, KeyStatus),
        deadline: Tick,
    ) -> Result<Offset, ErrorCode> {
        if let Some(offset) = status.erased_at {
            return Ok(offset);
        }
        if !status.is_known {
            return Err(requests::NO_RECORDS);
        }
        if self.known_marks().is_some_and(|(it, _)| it.pending.marks().len() >= MAX_PENDING) {
            return Err(ErrorCode::ThrottlingQuotaExceeded);
        }

        let version = expected_version.map(|version| version + 1);
        let append = self.append_mark(runtime, &Mark::Erasure(key), version);
        let appended = append.committed(runtime, deadline).await;
        appended.map(|it| it.base_offset).map_err(|refused| refused.code)
    }

    /// The offset below which this replica has carried out every mark of the committed log.
    ///
    /// # Errors
    /// The topic has no key versions.
    pub fn erased_to(self: &Arc<Self>) -> Result<Offset, ErrorCode> {
        if !self.has_key_versions() {
            return Err(requests::NO_VERSIONS);
        }
        // This also makes the index continue if it is behind.
        if self.may_have_erasures() {
            self.directory().keys_changed.notify_one();
        }
        let high_watermark = self.state().high_watermark;
        let Some((known, is_complete)) = self.known_marks() else { return Ok(Offset::ZERO) };
        let searched_to = if is_complete { high_watermark } else { known.indexed_to };
        let first_pending = known.pending.marks().first().map(|(offset, _)| *offset);
        Ok(first_pending.unwrap_or(searched_to).min(high_watermark))
    }

    /// Whether this replica has marks to carry out, or does not know yet. It then finds out.
    pub(crate) fn may_have_erasures(self: &Arc<Self>) -> bool {
        if !self.has_key_versions() || self.state().check_open(self).is_err() {
            return false;
        }
        match self.known_marks() {
            Some((known, true)) => !known.pending.marks().is_empty(),
            _ => {
                self.start_key_upkeep();
                true
            }
        }
    }

    /// Finds the segments with the records of the committed, pending erasures, and closes the active
    /// one if it is among them. `None` if nothing can be done now. Runs on an I/O thread.
    pub(crate) fn plan_erasure(&self, now_ms: i64) -> Result<Option<ErasurePlan>, LogError> {
        let changes = lock(&self.keys.marks).changes;
        let Some((known, _)) = self.known_marks() else { return Ok(None) };
        let (erased, bases, progress) = {
            let state = self.state();
            let erased = Arc::new(known.pending.before(state.high_watermark));
            if erased.marks().is_empty() || !state.is_compactable(self) {
                return Ok(None);
            }
            let progress = LogMark::at(&state.log, erased.last_offset() + 1);
            (erased, Vec::from_iter(state.log.segment_bases()), progress)
        };

        let mut erasure = Erasure { erased, known: BTreeSet::new(), searched_to: Offset::ZERO };
        for mark in erasure.erased.marks() {
            // Appends may run between two keys.
            let slot = &mut *lock(&self.keys.slot);
            let is_whole = !self.keys.is_incomplete.load(Ordering::Acquire);
            let Some(index) =
                slot.index.as_deref().filter(|it| is_whole && it.end_offset() > mark.0)
            else {
                self.keys.forget_marks();
                return Ok(None);
            };
            erasure.searched_to = erasure.searched_to.max(index.thinned_to());
            if let Err(error) = index.find_segments(*mark, &bases, &mut erasure.known) {
                self.index_failed(slot, &error);
                return Ok(None);
            }
        }

        let _reshaping = self.reshaping();
        let mut state = self.state();
        if !state.is_compactable(self) || !progress.holds(&state.log) {
            return Ok(None);
        }
        let end = erasure.close_segments(&mut state.log, now_ms)?;
        Ok(Some(ErasurePlan { erasure, end, progress, changes }))
    }

    /// Clears the files outside the log, and stores the progress. Runs on an I/O thread.
    pub(crate) fn finish_erasure(
        &self,
        plan: &ErasurePlan,
        terms: &CompactionSettings,
    ) -> Result<(), LogError> {
        let finished = self.in_directory(|disk, dir| {
            self.check_terms(terms)?;
            if lock(&self.keys.marks).changes != plan.changes {
                return Ok(());
            }

            let set_aside = self.state().log.set_aside().to_vec();
            set_aside.iter().try_for_each(|it| plan.erasure.erased.strip_file(disk, &it.file))?;

            // A reader that has one of these files open can still finish.
            for file in disk.list(dir).map_err(failed_in(dir))? {
                if matches!(parse_file_name(&file.name), Some((_, _, Stage::Deleted))) {
                    match disk.remove_file(&format!("{dir}/{}", file.name)) {
                        Err(error) if error.kind() == ErrorKind::NotFound => {}
                        removed => removed.map_err(failed_in(dir))?,
                    }
                }
            }
            disk.sync_dir(dir).map_err(failed_in(dir))?;

            plan.progress.write(disk, &self.progress_path())?;
            self.keys.progress_changed();
            Ok(())
        });
        finished.map(drop)
    }

    /// Makes this replica carry out all its erasures again, before it takes records that another one
    /// may not have removed yet. The caller holds [`Partition::reshaping`].
    pub(in crate::partition) fn repeat_erasures(&self) -> Result<(), LogError> {
        let (disk, path) = (&self.directory().disk, self.progress_path());
        if disk.exists(&path).map_err(failed_in(&path))? {
            disk.remove_file(&path).map_err(failed_in(&path))?;
            disk.sync_dir(&self.name.to_string()).map_err(failed_in(&path))?;
            self.keys.is_incomplete.store(true, Ordering::Release);
        }
        self.keys.progress_changed();
        self.directory().keys_changed.notify_one();
        Ok(())
    }
}
