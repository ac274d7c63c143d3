//! The state that a table verification shares with the connector task and the REST API: its report,
//! and its request to pause the task.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use headwater_host::platform::verification::{Report, State};
use tokio::sync::watch;

use super::barrier::BarrierRequest;

/// Holds a task's most recent verification, which compares its topics with the external system's
/// data. Dropping it cancels a verification that is still running.
#[derive(Default)]
pub(crate) struct VerificationSlot {
    report: Mutex<Option<watch::Receiver<Report>>>,
    /// A verification and the repair of a gap each wait for at most one barrier.
    barriers: Mutex<VecDeque<BarrierRequest>>,
    starts: AtomicU64,
}

impl VerificationSlot {
    pub(crate) fn report(&self) -> Option<Report> {
        lock(&self.report).as_ref().map(current)
    }

    pub(crate) fn cancel(&self) {
        *lock(&self.report) = None;
    }

    /// Registers a new verification unless one is running. Returns the report of the running one.
    pub(crate) fn insert_unless_running(&self, reports: watch::Receiver<Report>) -> Option<Report> {
        let mut slot = lock(&self.report);
        let running = slot.as_ref().map(current).filter(|report| report.state == State::Running);
        if running.is_none() {
            *slot = Some(reports);
        }
        running
    }

    pub(super) fn request_barrier(&self, request: BarrierRequest) {
        let mut requests = lock(&self.barriers);
        requests.retain(|earlier| !earlier.is_cancelled());
        requests.push_back(request);
    }

    pub(crate) fn take_barrier_request(&self) -> Option<BarrierRequest> {
        lock(&self.barriers).pop_front()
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
