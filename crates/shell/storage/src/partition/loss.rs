//! An operator accepts the loss of a damaged range that no replica can repair.

use headwater_base::Offset;
use headwater_base::error_code::ErrorCode;
use headwater_log::{LogError, Repaired};

use super::Partition;

impl Partition {
    /// Replaces the offsets of a damaged range that are before `end` with batches that have no records. It never changes a valid
    /// batch. Runs on an I/O thread.
    ///
    /// # Errors
    /// This replica is not the leader; OFFSET_OUT_OF_RANGE if the offset before `end` is not damaged; POLICY_VIOLATION, with the
    /// reason in the node's log, if the range cannot be replaced.
    pub fn accept_loss(&self, end: Offset) -> Result<(), ErrorCode> {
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
            Some(batches) => {
                repair.run(&batches, &mut |change| change(&mut self.state().log)).map_err(failed)?
            }
            None => Repaired::Not("the marker of an earlier transaction may be in the range".to_owned()),
        };
        let damage = repair.damage();
        if let Repaired::Not(why) = repaired {
            tracing::error!(partition = %self.name, %damage, why, "cannot accept the loss");
            return Err(ErrorCode::PolicyViolation);
        }
        tracing::warn!(partition = %self.name, %damage, %end, "an operator has accepted the loss of records");
        self.state().handover.repaired(repaired == Repaired::Completely);
        Ok(())
    }
}
