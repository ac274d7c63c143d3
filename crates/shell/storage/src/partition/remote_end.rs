//! Lets an only replica that has lost the end of its log continue after its remote log.
//!
//! Such a replica serves no requests until tiered storage has looked for later records. Otherwise
//! it would assign their offsets again, and their segments could never be read.

use std::sync::Arc;

use headwater_base::LeaderEpoch;
use headwater_log::{LogError, LogPrefix};

use super::{LogView, Partition, Role, State, Wakes};

impl Partition {
    /// Makes the partition refuse requests until [`Partition::continue_after`].
    pub(crate) fn await_remote_log(&self) {
        self.state().awaits_remote_log = true;
    }

    /// Whether this replica leads, and waits for [`Partition::continue_after`].
    #[must_use]
    pub fn awaits_remote_log(&self) -> bool {
        self.leads() && self.state().awaits_remote_log
    }

    /// Starts to serve requests. If remote storage has `later` records than the log, the log is
    /// first replaced by an empty one that follows them. Does nothing if the replica has changed
    /// since `view`. Runs on an I/O thread.
    ///
    /// # Errors
    /// I/O errors.
    pub fn continue_after(
        self: &Arc<Self>,
        view: &LogView,
        later: Option<LogPrefix>,
        now_ms: i64,
    ) -> Result<(), LogError> {
        let (_reshaping, _syncing) = (self.reshaping(), self.syncing());
        let mut state = self.state();
        let Role::Leader { epoch, .. } = state.role else { return Ok(()) };
        if !state.awaits_remote_log || !state.matches(self, view) {
            return Ok(());
        }
        let Some(prefix) = later else {
            state.awaits_remote_log = false;
            return Ok(());
        };

        let end = prefix.offsets.end;
        let restarted = state.restart_as_leader(epoch, prefix, now_ms);
        drop(state);

        let directory = self.directory();
        restarted
            .map(Wakes::wake)
            .and_then(|()| directory.checkpoints.write(&*directory.disk, &[Arc::clone(self)]))
            .inspect_err(|error| directory.checkpoint_failed(error, "a restart of a tiered log"))?;
        self.state().awaits_remote_log = false;
        tracing::error!(
            partition = %self.name,
            offset = %end,
            "the only replica continues after its records in remote storage; any later records are \
             lost"
        );
        Ok(())
    }
}

impl State {
    fn restart_as_leader(
        &mut self,
        epoch: LeaderEpoch,
        prefix: LogPrefix,
        now_ms: i64,
    ) -> Result<Wakes, LogError> {
        let epoch_start = prefix.offsets.end;
        self.truncations += 2;
        self.tiered_end = None;
        self.log.restart_after(prefix, now_ms)?;

        self.high_watermark = epoch_start;
        self.role = Role::Leader { epoch, epoch_start };
        self.log.assign_epoch(epoch);
        self.log.abort_open_transactions(now_ms)?;
        self.log.close()?;
        Ok(self.advance_to(self.log.log_end_offset()))
    }
}
