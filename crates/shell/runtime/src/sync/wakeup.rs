//! A waker that records its task's core, so that wake-ups from other threads are batched into one
//! system call.

use super::mailbox::Mailbox;
use std::sync::Arc;
use std::task::Waker;

/// A task's waker and the mailbox of its core. It is created on the task's thread and can be used
/// from any thread.
pub(crate) struct Wakeup {
    waker: Waker,
    /// The core on which the task waits; `None` in the simulation and on threads outside the
    /// runtime.
    home: Option<Arc<Mailbox>>,
}

impl Wakeup {
    /// Creates a handle that wakes the task that is currently being polled.
    pub(crate) fn new(waker: &Waker) -> Wakeup {
        Wakeup { waker: waker.clone(), home: Mailbox::of_this_thread() }
    }

    /// Wakes the task: at once on its own core, else through that core's mailbox.
    pub(crate) fn wake(self) {
        match self.home {
            Some(home) => home.wake(self.waker),
            None => self.waker.wake(),
        }
    }
}

/// Stores the polled task's waker in `slot`, unless the stored one already wakes that task.
pub(crate) fn store_waker(slot: &mut Option<Wakeup>, waker: &Waker) {
    match slot {
        Some(old) if old.waker.will_wake(waker) => {}
        _ => *slot = Some(Wakeup::new(waker)),
    }
}
