//! Accepts the loss of a damaged range that no replica can repair: at an operator's request, or
//! because there is no other replica.

use std::sync::Arc;

use headwater_base::Offset;
use headwater_base::error_code::ErrorCode;
use headwater_log::{LogError, RepairError, Repaired};

use super::{Partition, Role, State};
use crate::committer::Urgency;

impl State {
    pub(super) fn must_skip_missing(&self) -> bool {
        matches!(self.role, Role::Leader { .. })
            && self.is_only_replica()
            && !self.log.skips_missing()
            && self.log.has_missing_batches()
    }
}

impl Partition {
    /// Whether reads must be made to skip newly missing batches, because the partition has no other
    /// replica to restore them from.
    #[must_use]
    pub fn must_skip_missing(&self) -> bool {
        self.state().must_skip_missing()
    }

    /// Accepts the loss of missing batches when this is the partition's only replica, so that the
    /// rest of the log can be served. Opening the log does the same. Runs on an I/O thread.
    pub fn skip_missing(self: &Arc<Self>, now_ms: i64) {
        let (_reshaping, _syncing) = (self.reshaping(), self.syncing());
        let mut state = self.state();
        let awaits_remote_log =
            state.awaits_remote_log || (state.log.is_tiered() && state.tiered_end.is_none());
        if state.check_open(self).is_err() || !state.must_skip_missing() || awaits_remote_log {
            return;
        }
        let damage = state.log.damage();
        let end = state.log.log_end_offset();
        let accepted = state.log.accept_losses(now_ms);
        if state.log.log_end_offset() > end {
            state.sync = self.directory().committer.appended(self, state.sync, 0, Urgency::Bulk);
        }
        drop(state);
        match accepted {
            Ok(()) => {
                for cause in damage.iter().filter(|it| it.is_missing()) {
                    tracing::error!(
                        partition = %self.name,
                        %cause,
                        "the only replica has lost records and continues without them"
                    );
                }
            }
            Err(error) if self.locate_damage(&error) => {}
            Err(error) => _ = self.read_failed(&error.into()),
        }
    }

    /// Accepts the loss of a damaged range's records below offset `end` by filling their offsets
    /// with empty batches. Valid batches are never changed. Runs on an I/O thread.
    ///
    /// # Errors
    /// This replica is not the leader; OFFSET_OUT_OF_RANGE if the offset before `end` is not
    /// damaged; POLICY_VIOLATION, with the reason in the node's log, if the range cannot be
    /// replaced.
    pub fn accept_loss(self: &Arc<Self>, end: Offset) -> Result<(), ErrorCode> {
        let (_reshaping, _syncing) = (self.reshaping(), self.syncing());
        self.check_not_moving().map_err(|_| ErrorCode::KafkaStorageError)?;
        let (repair, batches) = {
            let state = self.state();
            state.check_leads(self)?;
            let repair = state.log.plan_repair(end + -1).ok_or(ErrorCode::OffsetOutOfRange)?;
            let batches = state.log.batches_for_loss(repair.damage(), end);
            (repair, batches)
        };
        let failed = |error: LogError| self.read_failed(&error.into());
        let repaired = match batches.map_err(failed)? {
            Some(batches) => self.run_repair(&repair, &batches).map_err(failed)?,
            None => Repaired::Not(RepairError::MayContainMarker),
        };
        let damage = repair.damage();
        if let Repaired::Not(why) = repaired {
            tracing::error!(
                partition = %self.name, %damage, why = why.to_string(), "cannot accept the loss"
            );
            return Err(ErrorCode::PolicyViolation);
        }
        tracing::warn!(
            partition = %self.name, %damage, %end, "an operator has accepted the loss of records"
        );
        self.state().handover.repaired(repaired == Repaired::Completely);
        Ok(())
    }
}
