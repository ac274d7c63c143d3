//! The state that a prune shares with the REST API.

use std::sync::{Mutex, PoisonError};

use headwater_host::platform::prune::PruneReport;
use headwater_host::platform::verification::State;
use tokio::sync::watch;

/// The latest prune that reads a source's database. Replacing or dropping it cancels the prune.
#[derive(Default)]
pub(crate) struct PruneSlot(Mutex<Option<(watch::Receiver<PruneReport>, watch::Sender<u64>)>>);

impl PruneSlot {
    /// Returns the sender of the new prune's report, and the number of the last page that its client
    /// has saved. Each request of the client marks that number as changed.
    pub(crate) fn begin(
        &self,
        first: PruneReport,
    ) -> (watch::Sender<PruneReport>, watch::Receiver<u64>) {
        let (report, reports) = watch::channel(first);
        let (confirmations, saved) = watch::channel(0);
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some((reports, confirmations));
        (report, saved)
    }

    /// Passes a client's confirmation on, and returns the report without a page that is saved.
    pub(crate) fn poll(&self, id: &str, saved_page: u64) -> Option<PruneReport> {
        let slot = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (reports, saved) = slot.as_ref().filter(|(it, _)| it.borrow().id == id)?;
        let has_ended = reports.has_changed().is_err();
        let mut report = reports.borrow().clone();

        let is_confirmed = report.page.take_if(|page| page.number == saved_page).is_some();
        saved.send_modify(|saved| {
            if is_confirmed {
                *saved = saved_page;
            }
        });
        (!has_ended || report.state != State::Running).then_some(report)
    }
}
