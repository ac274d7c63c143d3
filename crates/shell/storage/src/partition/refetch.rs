//! Follower fetches that start below the follower's log end offset, for example to repair a damaged
//! range.
//!
//! The leader treats the fetch offset as the follower's log end offset, so a fetch below the log
//! end understates the follower's progress. That can delay the high watermark by one fetch, and
//! never adds the follower to the ISR.

use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset};
use headwater_log::{LogError, Repair, Repaired};
use headwater_records::BatchHeader;
use headwater_replica::{Evidence, LogEnd, Proof, Tail};

use super::{Corruption, FollowError, Following, LeaderOffsets, Partition, State};

/// How long a follower pauses after fetching the last damaged range of its log without repairing
/// it. Also the pause between two requests for the leader's log start offset.
const RETRY_MS: u64 = 5_000;
/// The pause between two fetches that repair a damaged log. It allows a normal fetch in between,
/// which keeps the follower in the ISR.
const CONTINUE_MS: u64 = 50;
/// The size after which the repair of a missing range continues in a new segment. It is half of the
/// size that a segment's index can address.
const MAX_REPAIRED_BYTES: u64 = 1 << 30;

/// Why a follower fetches below its log end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// The fetch checks whether the leader has the follower's last record; see [`Proof::Probe`].
    Probe,
    /// The fetch replaces a damaged range of the follower's log.
    Repair,
    /// The fetch extends a new log that will replace the follower's; see `rebuild.rs`. Its offset
    /// can pass the end of the old log.
    Rebuild,
    /// The fetch only obtains the leader's log start offset, because the follower's disk is full.
    /// The follower stays out of the ISR.
    LogStart,
}

/// A follower's fetch of offsets below its own log end offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Refetch {
    /// Why the follower fetches these offsets below its log end offset.
    pub purpose: Purpose,
    /// The fetch offset.
    pub offset: Offset,
    /// The follower's log start offset.
    pub log_start_offset: Offset,
}

/// A follower's progress in checking and repairing its log against the leader's, in one leader
/// epoch.
#[derive(Default)]
pub(super) struct Reconciliation {
    /// The result of checking that this log is a prefix of the leader's, with the leader epoch;
    /// `None` until the leader has responded without a diverging epoch.
    proof: Option<(LeaderEpoch, Proof)>,
    /// The earliest monotonic time for the next fetch that repairs the log or requests the leader's
    /// log start offset.
    not_before_ms: u64,
    /// The number of fetches that failed to repair the log. After each, the next damaged range is
    /// tried, because the leader may lack only some ranges.
    failures: usize,
}

impl Reconciliation {
    fn proof(&self, epoch: LeaderEpoch) -> Option<Proof> {
        self.proof.filter(|(known, _)| *known == epoch).map(|(_, proof)| proof)
    }

    /// Discards the confirmation that this follower's log matches the leader's, so that the logs
    /// are compared again after a truncation.
    pub(super) fn forget_proof(&mut self) {
        self.proof = None;
    }

    /// Resets the backoff for refetching the log's damaged ranges, because the new leader may have
    /// those records.
    pub(super) fn leader_changed(&mut self) {
        (self.not_before_ms, self.failures) = (0, 0);
    }
}

impl State {
    /// Plans the repair at offset `from` with the batches that the leader has returned for it.
    fn plan_repair(&mut self, from: Offset, fetched: &[u8]) -> Result<Option<Repair>, LogError> {
        if from == self.log.log_start_offset() && !fetched.is_empty() {
            self.log.mark_stale_prefix_missing()?;
        }
        self.log.split_for_repair(fetched, MAX_REPAIRED_BYTES)?;
        Ok(self.log.plan_repair(from))
    }

    /// The offset at which the repair of each damaged range starts.
    pub(super) fn repair_offsets(&self) -> Vec<Offset> {
        self.log
            .damage()
            .iter()
            .map(|it| it.offsets.start.max(self.log.log_start_offset()))
            .collect()
    }
}

impl Partition {
    /// Decides whether the follower must pause or fetch below its log end offset, because its disk
    /// is full or its log needs verification or repair. `None` means a normal fetch.
    pub(super) fn refetch(&self, state: &State, epoch: LeaderEpoch) -> Option<Following> {
        let log_start_offset = state.log.log_start_offset();
        let below =
            |purpose, offset| Following::Below(Refetch { purpose, offset, log_start_offset });
        let is_due = || self.now_ms() >= state.reconciliation.not_before_ms;
        if self.is_out_of_space() {
            let has_records = state.high_watermark > log_start_offset;
            let fetch = below(Purpose::LogStart, state.high_watermark + -1);
            return Some(if has_records && is_due() { fetch } else { Following::Ended });
        }
        if let Some(offset) = state.rebuilds.fetch_offset() {
            return Some(below(Purpose::Rebuild, offset));
        }
        match state.reconciliation.proof(epoch)? {
            Proof::Probe => Some(below(Purpose::Probe, state.log.log_end_offset() + -1)),
            // Ask the leader for the records that this replica had only in remote storage.
            Proof::Proven if state.log.has_stale_prefix() => {
                is_due().then(|| below(Purpose::Repair, log_start_offset))
            }
            // Repair damaged ranges from the leader only once this log is known to be a prefix of
            // the leader's.
            Proof::Proven => {
                let offsets = state.repair_offsets();
                let offset = offsets[state.reconciliation.failures.checked_rem(offsets.len())?];
                is_due().then(|| below(Purpose::Repair, offset))
            }
            Proof::Refetch => None,
        }
    }

    /// Checks whether this follower's log is a prefix of the leader's, given the response to a
    /// fetch at offset `from` that reported no diverging epoch. Returns whether the fetched records
    /// may be appended.
    ///
    /// # Errors
    /// See [`FollowError`].
    pub fn reconcile(
        self: &Arc<Self>,
        epoch: LeaderEpoch,
        from: Offset,
        fetched: &[u8],
        leader: LeaderOffsets,
        now_ms: i64,
    ) -> Result<bool, FollowError> {
        let mut state = self.state();
        state.check_follows(self, epoch)?;
        if state.reconciliation.proof(epoch) == Some(Proof::Proven) {
            return Ok(true);
        }

        let settings = self.settings.load();
        let end = LogEnd {
            offset: state.log.log_end_offset(),
            epoch: state.log.latest_epoch().unwrap_or(epoch),
        };
        let tail = Tail {
            end,
            high_watermark: state.high_watermark,
            is_compacted: settings.topic.cleanup_compact,
        };
        let first = BatchHeader::parse(fetched).ok().filter(|header| header.leader_epoch <= epoch);
        let evidence = Evidence {
            from,
            first_batch: first.map(|header| (header.base_offset, header.leader_epoch)),
            leader_epoch: epoch,
            log_start_offset: leader.log_start_offset,
            high_watermark: leader.high_watermark,
        };

        let proof = tail.judge(&evidence, settings.planted);
        if proof != Proof::Refetch {
            state.reconciliation.proof = Some((epoch, proof));
            return Ok(proof == Proof::Proven);
        }

        // Round the high watermark up to a batch boundary. DeleteRecords can leave it inside a
        // batch, which is committed and must not be truncated.
        let boundary = state.log.batch_boundary(tail.high_watermark);
        if boundary.as_ref().is_ok_and(|boundary| *boundary >= end.offset) {
            state.reconciliation.proof = Some((epoch, Proof::Proven));
            return Ok(true);
        }
        drop(state);
        let offset = boundary.map_err(|error| self.disk_failed("a read", error))?;

        tracing::info!(partition = %self.name, %offset, log_end = %end.offset, leader_epoch = %epoch,
            "log truncated: a compacted log is fetched again from its high watermark");
        self.truncate_as_follower(epoch, offset, now_ms).map(|()| false)
    }

    /// Advances the log start offset to the leader's, but not beyond the local high watermark.
    ///
    /// # Errors
    /// [`FollowError::Outdated`].
    pub fn follow_leader_log_start(
        &self,
        epoch: LeaderEpoch,
        offset: Offset,
    ) -> Result<(), FollowError> {
        let mut state = self.state();
        state.check_follows(self, epoch)?;
        if let Some(leader) = &mut state.leader {
            leader.log_start_offset = offset;
        }
        state.follow_log_start();
        if state.rebuilds.fetch_offset().is_some_and(|next| next < offset) {
            state.rebuilds.cancel();
        }
        if state.reconciliation.proof(epoch) == Some(Proof::Probe) {
            // Restart the check that this follower's log matches the leader's, because the leader
            // may have deleted the record that was to be compared.
            state.reconciliation.forget_proof();
        }
        Ok(())
    }

    /// Delays the follower's next fetch to repair its damaged log or to learn the leader's log
    /// start offset.
    pub fn postpone_refetch(&self) {
        let mut state = self.state();
        let ranges = state.log.damage().len().max(1);
        let reconciliation = &mut state.reconciliation;
        reconciliation.failures += 1;
        let has_tried_all = reconciliation.failures.is_multiple_of(ranges);
        reconciliation.not_before_ms =
            self.now_ms() + if has_tried_all { RETRY_MS } else { CONTINUE_MS };
    }

    /// Repairs the damaged log range at offset `from` with the batches fetched from the leader.
    /// Runs on an I/O thread.
    ///
    /// # Errors
    /// See [`FollowError`].
    pub fn repair(
        self: &Arc<Self>,
        epoch: LeaderEpoch,
        from: Offset,
        fetched: &[u8],
    ) -> Result<(), FollowError> {
        let (_reshaping, _syncing) = (self.reshaping(), self.syncing());
        self.check_not_moving()?;
        let planned = {
            let mut state = self.state();
            state.check_follows(self, epoch)?;
            // The leader's batches may lack tombstones that the damaged ones had.
            state.expiry_known_from = state.expiry_known_from.max(state.log.log_end_offset());
            state.plan_repair(from, fetched)
        };
        let planned = planned.map_err(|error| self.disk_failed("a repair", error))?;
        let repair = planned.ok_or(FollowError::Outdated)?;

        let repaired = self.repeat_erasures().and_then(|()| self.run_repair(&repair, fetched));
        match repaired.map_err(|error| self.disk_failed("a repair", error))? {
            Repaired::Not(why) => return Err(FollowError::Corrupt(Corruption::Repair(why))),
            Repaired::Partly => self.state().handover.repaired(false),
            Repaired::Completely => {
                let directory = self.directory();
                directory.counters.repairs.add_shared(1);
                tracing::warn!(partition = %self.name, dir = %directory.path, damage = %repair.damage(),
                    "repaired a damaged range with the leader's records");
                self.state().handover.repaired(true);
            }
        }

        self.state().unrepaired_since_ms = None;
        self.state().rejoin.progressed(self.now_ms());
        // The repair made progress, so undo the backoff and the failure count that
        // `postpone_refetch` applies before every attempt.
        let reconciliation = &mut self.state().reconciliation;
        reconciliation.not_before_ms = self.now_ms() + CONTINUE_MS;
        reconciliation.failures = reconciliation.failures.saturating_sub(1);
        Ok(())
    }

    /// Writes `batches` into a damaged range. They omit the part of the range below the log start
    /// offset, so that offset is checkpointed first. Otherwise the log could start before an
    /// unreported gap after a crash.
    pub(super) fn run_repair(
        self: &Arc<Self>,
        repair: &Repair,
        batches: &[u8],
    ) -> Result<Repaired, LogError> {
        let log_start_offset = self.state().log.log_start_offset();
        if repair.damage().offsets.start < log_start_offset {
            self.checkpoint_log_start()?;
        }
        repair.run(batches, &mut |change| change(&mut self.state().log))
    }
}
