//! Stores what a task reports about gaps: an occurrence before the offsets that pass it, and the
//! outcome of a repair after the repair's records.

use headwater_connect_data::Result;
use headwater_connector_api::gaps::{FinishedRepair, GapLedger, RepairOutcome};

use super::Attempt;

impl Attempt<'_> {
    fn ledger(&self) -> &GapLedger {
        self.task.status.context.gap_ledger()
    }

    /// Gives the task the stored gaps and repair requests, before its connector starts.
    pub(super) async fn load_gaps(&self) -> Result<()> {
        self.task.worker.gaps.refresh().await?;
        self.request_automatic_repairs().await?;
        self.task.worker.load_gaps(&self.task.id, self.ledger());
        Ok(())
    }

    /// Stores the gaps that the task has reported. No offset may be committed if this fails.
    pub(super) async fn store_gaps(&self) -> Result<()> {
        let gaps = self.ledger().unstored();
        if gaps.is_empty() {
            return Ok(());
        }

        let stored = self.task.worker.gaps.add_occurrences(self.connector.name(), &gaps).await;
        stored.map_err(|error| error.context("Cannot store a gap"))?;
        self.request_automatic_repairs().await?;

        self.ledger().mark_stored(&gaps);
        self.task.worker.load_gaps(&self.task.id, self.ledger());
        Ok(())
    }

    /// The repairs that the task has finished since the last call.
    pub(super) fn take_finished_repairs(&self) -> Vec<FinishedRepair> {
        self.ledger().take_finished()
    }

    /// Stores the outcomes of repairs whose records are committed, or were rejected for the reason
    /// `rejection`.
    pub(super) async fn store_repairs(
        &self,
        repairs: &[FinishedRepair],
        rejection: Option<&str>,
    ) -> Result<()> {
        if repairs.is_empty() {
            return Ok(());
        }

        let failed = |reason: &str| RepairOutcome::Failed(self.connector.secrets.scrub(reason));
        for FinishedRepair { id, revision, outcome, .. } in repairs {
            let outcome = match (outcome, rejection) {
                (RepairOutcome::Failed(reason), _) => failed(reason),
                (_, Some(reason)) => failed(reason),
                (outcome, None) => outcome.clone(),
            };
            let gaps = &self.task.worker.gaps;
            gaps.finish_repair(self.connector.name(), (id, *revision), &outcome).await?;
        }

        self.ledger().forget_finished(repairs);
        self.task.worker.load_gaps(&self.task.id, self.ledger());
        Ok(())
    }

    async fn request_automatic_repairs(&self) -> Result<()> {
        if !self.connector.common.repairs_gaps {
            return Ok(());
        }
        self.task.worker.gaps.request_untried_repairs(self.connector.name()).await
    }
}
