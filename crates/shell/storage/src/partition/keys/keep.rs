//! Keeps the versions of the keys whose last records are about to be deleted.
//!
//! The leader reads the records before the new log start, and appends marks with the versions that
//! are nowhere else. Only when the marks are committed does it move the log start, which its
//! followers adopt. So every replica, backup and mirror has each version somewhere in its log. The
//! same holds for the last erasure of each key.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::{LeaderEpoch, Offset};
use headwater_key_marks::{KEPT_VERSION_BYTES, KeptVersion, Mark};
use headwater_log::keys::keys_in;
use headwater_records::{Scratch, batches};
use headwater_runtime::sync::lock;
use headwater_runtime::{Runtime, Tick};

use super::Unusable;
use crate::partition::{Partition, Role, State};

/// How many bytes of the log one step reads.
const STEP_BYTES: u64 = 256 << 10;
/// How many keys are looked up before appends get the index again.
const KEYS_PER_LOCK: usize = 256;
/// The most keys in a mark, and the room that its batch needs besides them.
const MAX_KEYS_PER_MARK: usize = 1_000;
const MARK_OVERHEAD_BYTES: usize = 200;
/// The pause while a step waits for a commit, the end of a transaction, or the index.
const PAUSE: Duration = Duration::from_millis(10);

/// The leader's progress. A new leader epoch begins again at the log's start, and may repeat marks.
#[derive(Clone, Copy, Default)]
pub(in crate::partition) struct KeptVersions {
    epoch: Option<LeaderEpoch>,
    /// The versions before this offset are also in later records or marks.
    written_to: Offset,
    /// The end of those later records.
    basis: Offset,
    /// A value of `written_to` whose basis is stable.
    stable_to: Offset,
}

enum Step {
    Done,
    Wait,
    /// These versions must be appended in this epoch, and then the log may start at this offset.
    Append(Vec<KeptVersion>, LeaderEpoch, Offset),
}

impl State {
    fn kept_versions(&self) -> KeptVersions {
        match self.role {
            Role::Leader { epoch, .. } if self.kept_versions.epoch == Some(epoch) => {
                self.kept_versions
            }
            _ => KeptVersions::default(),
        }
    }

    /// The offset to which the log start may move without the loss of a key's version.
    pub(in crate::partition) fn versions_kept_to(&self) -> Offset {
        let kept = self.kept_versions();
        // A backup ends at the last stable offset, and must have the marks.
        let is_stable = self.log.last_stable_offset(self.high_watermark) >= kept.basis;
        self.log.log_start_offset().max(if is_stable { kept.written_to } else { kept.stable_to })
    }
}

impl Partition {
    /// Makes sure that no key would lose its version if the log started at `start`, which must not
    /// be above the high watermark.
    ///
    /// # Errors
    /// REQUEST_TIMED_OUT at the deadline, after which another call continues. POLICY_VIOLATION if
    /// the log has keys of other partitions, and the errors of an append.
    pub async fn keep_versions(
        self: &Arc<Self>,
        runtime: &Runtime,
        start: Offset,
        deadline: Tick,
    ) -> Result<(), ErrorCode> {
        let mut may_continue = true;
        loop {
            let partition = Arc::clone(self);
            match self.directory().background.run(move || partition.keep_step(start)).await {
                Ok(Step::Done) => return Ok(()),
                _ if !may_continue => return Err(ErrorCode::RequestTimedOut),
                Ok(Step::Wait) | Err(Unusable::Behind) => runtime.sleep(PAUSE).await,
                Ok(Step::Append(versions, epoch, end)) => {
                    // A key can have both a version and an erasure, but is only once in a mark.
                    let kinds = versions.chunk_by(|a, b| a.is_erased == b.is_erased);
                    let size = self.keys_per_mark();
                    for versions in Vec::from_iter(kinds.flat_map(|it| it.chunks(size))) {
                        let mark = Mark::Versions(versions.to_vec());
                        self.append_mark(runtime, &mark, None)
                            .made()
                            .await
                            .map_err(|it| it.code)?;
                    }
                    self.note_kept(epoch, end)?;
                }
                Err(unusable) => return Err(unusable.code()),
            }
            may_continue = runtime.now() < deadline;
        }
    }

    fn keys_per_mark(&self) -> usize {
        let topic = &self.settings.load().topic;
        let bytes = usize::try_from(topic.max_message_bytes.min(topic.segment_bytes)).unwrap_or(0);
        (bytes.saturating_sub(MARK_OVERHEAD_BYTES) / KEPT_VERSION_BYTES).clamp(1, MAX_KEYS_PER_MARK)
    }

    fn note_kept(&self, epoch: LeaderEpoch, end: Offset) -> Result<(), ErrorCode> {
        let mut state = self.state();
        if state.check_leads(self)?.0 != epoch {
            return Err(ErrorCode::NotLeaderOrFollower);
        }
        state.kept_versions = KeptVersions {
            epoch: Some(epoch),
            written_to: state.kept_versions().written_to.max(end),
            basis: state.log.log_end_offset(),
            stable_to: state.versions_kept_to(),
        };
        Ok(())
    }

    /// Reads the next records before `start`. Runs on an I/O thread.
    fn keep_step(self: &Arc<Self>, start: Offset) -> Result<Step, Unusable> {
        let (epoch, from, end) = {
            let state = self.state();
            let (epoch, _) = state.check_leads(self).map_err(Unusable::Failed)?;
            if state.versions_kept_to() >= start {
                return Ok(Step::Done);
            }
            let from = state.kept_versions().written_to.max(state.log.log_start_offset());
            // An open transaction's records may still become the last ones of their keys.
            (epoch, from, start.min(state.log.last_stable_offset(state.high_watermark)))
        };
        if from >= end {
            return Ok(Step::Wait);
        }

        let scratch = &mut Scratch::new();
        let bytes = self.read_batches(from, STEP_BYTES).map_err(Unusable::Failed)?;
        let last = batches(&bytes).map_while(Result::ok).last();
        let end = last.map_or(end, |batch| batch.next_offset().min(end));
        let keys = keys_in(&bytes, from..end, scratch);
        let keys = Vec::from_iter(keys.map_err(|_| Unusable::Failed(ErrorCode::CorruptMessage))?);

        let mut versions = BTreeMap::new();
        for keys in keys.chunks(KEYS_PER_LOCK) {
            let slot = &mut *lock(&self.keys.slot);
            let index = self.current_index(slot, scratch)?;
            let held = keys.iter().map(|(key, offset)| index.versions_held_at(*key, *offset));
            let held: Result<Vec<_>, _> = held.collect();
            for kept in held.map_err(|error| self.index_failed(slot, &error))?.concat() {
                let highest = versions.entry((kept.is_erased, kept.key)).or_insert(kept);
                highest.version = highest.version.max(kept.version);
            }
        }
        Ok(Step::Append(versions.into_values().collect(), epoch, end))
    }
}
