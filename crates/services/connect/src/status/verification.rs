//! The state that a table verification shares with the connector task and the REST API: its report,
//! and its request to pause the task.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use headwater_host::platform::verification::{Report, State};
use tokio::sync::watch;

use super::barrier::{BarrierKind, BarrierRequest};
use super::prune::PruneSlot;

/// Holds a task's most recent verification, which compares its topics with the external system's
/// data. Dropping it cancels a verification that is still running.
#[derive(Default)]
pub(crate) struct VerificationSlot {
    reports: Mutex<Reports>,
    /// Each comparison waits for at most one barrier. Each [`BarrierKind`] has a queue.
    barriers: [Mutex<VecDeque<BarrierRequest>>; 2],
    starts: AtomicU64,
    /// When the last barrier that a catch-up has reached was requested. It is locked while one waits.
    pub caught_up_from: Arc<tokio::sync::Mutex<Option<tokio::time::Instant>>>,
    pub prune: PruneSlot,
}

#[derive(Default)]
struct Reports {
    verification: Option<watch::Receiver<Report>>,
    /// Whether the verification runs, or no client has read its result.
    is_awaited: bool,
    /// The passes of a gap's repair, if they run or have ended after the verification began.
    repair: Option<watch::Receiver<Report>>,
}

impl VerificationSlot {
    /// The report of the latest verification or repair. A repair that runs beside a verification
    /// never hides that one's result.
    pub(crate) fn report(&self) -> Option<Report> {
        let mut reports = lock(&self.reports);
        if !reports.is_awaited && reports.repair.is_some() {
            return reports.repair.as_ref().map(current);
        }

        let report = reports.verification.as_ref().map(current)?;
        reports.is_awaited = report.state == State::Running;
        Some(report)
    }

    pub(crate) fn cancel(&self) {
        *lock(&self.reports) = Reports::default();
    }

    /// Registers a new verification unless one is running. Returns the report of the running one.
    pub(crate) fn insert_unless_running(&self, new: watch::Receiver<Report>) -> Option<Report> {
        let mut reports = lock(&self.reports);
        let running = reports
            .verification
            .as_ref()
            .map(current)
            .filter(|report| report.state == State::Running);
        if running.is_none() {
            reports.verification = Some(new);
            reports.is_awaited = true;
            reports.repair.take_if(|it| current(it).state != State::Running);
        }
        running
    }

    /// Registers the repair of a gap. The sender is closed when the repair is cancelled.
    pub(crate) fn begin_repair(&self) -> watch::Sender<Report> {
        let (sender, receiver) = watch::channel(Report { repair: true, ..Report::default() });
        lock(&self.reports).repair = Some(receiver);
        sender
    }

    /// Keeps the repair's last report. Closing its channel stops a sort that still runs.
    pub(crate) fn end_repair(&self) {
        if let Some(repair) = &mut lock(&self.reports).repair {
            *repair = watch::channel(current(repair)).1;
        }
    }

    pub(super) fn request_barrier(&self, kind: BarrierKind, request: BarrierRequest) {
        let mut requests = lock(&self.barriers[kind as usize]);
        requests.retain(|earlier| !earlier.is_cancelled());
        requests.push_back(request);
    }

    pub(crate) fn take_barrier_request(&self, kind: BarrierKind) -> Option<BarrierRequest> {
        lock(&self.barriers[kind as usize]).pop_front()
    }

    pub(crate) fn note_start(&self) {
        self.starts.fetch_add(1, Ordering::SeqCst);
    }

    /// How often the task has connected to its source system.
    pub(crate) fn starts(&self) -> u64 {
        self.starts.load(Ordering::SeqCst)
    }
}

fn current(receiver: &watch::Receiver<Report>) -> Report {
    let has_ended = receiver.has_changed().is_err();
    let mut report = receiver.borrow().clone();
    if has_ended && report.state == State::Running {
        report.fail("The verification has a bug. See the worker's log.".to_owned());
    }
    report
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repair_is_shown_and_cancelled_but_hides_no_result() {
        let slot = VerificationSlot::default();
        let shown = || slot.report().map(|it| (it.repair, it.state));
        let (verification, receiver) = watch::channel(Report::default());
        slot.insert_unless_running(receiver);
        verification.send_modify(|report| report.state = State::Completed);

        let repair = slot.begin_repair();
        assert_eq!(shown(), Some((false, State::Completed)));
        assert_eq!(shown(), Some((true, State::Running)));

        slot.cancel();
        assert!(repair.is_closed() && shown().is_none());
    }
}
