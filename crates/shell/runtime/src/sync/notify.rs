//! [`Notify`], which wakes waiting tasks without passing them a value.

use super::{Wakeup, lock, store_waker};
use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::sync::Mutex;
use std::task::{Context, Poll};

/// Wakes tasks that wait for "something changed". Share it by reference or in an `Arc`.
///
/// No wake-up is lost: [`Notify::notify_one`] without a waiter is kept for the next one (once), and
/// [`Notify::notify_waiters`] reaches every [`Notified`] that was made before it, polled or not.
#[derive(Default)]
pub struct Notify {
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    stored: bool,
    generation: u64,
    next_id: u64,
    waiters: BTreeMap<u64, Option<Wakeup>>,
}

impl Notify {
    /// A `Notify` without a stored wake-up.
    pub fn new() -> Notify {
        Notify::default()
    }

    /// Wakes the longest-waiting task. If no task is waiting, stores the notification for the next
    /// waiter.
    pub fn notify_one(&self) {
        let mut state = lock(&self.state);
        let waker = match state.waiters.pop_first() {
            Some((_, waker)) => waker,
            None => {
                state.stored = true;
                None
            }
        };
        drop(state);
        if let Some(waker) = waker {
            waker.wake();
        }
    }

    /// Wakes all waiters that were created before this call; stores no wake-up.
    pub fn notify_waiters(&self) {
        let mut state = lock(&self.state);
        state.generation += 1;
        let waiters = std::mem::take(&mut state.waiters);
        drop(state);
        for waker in waiters.into_values().flatten() {
            waker.wake();
        }
    }

    /// Returns a future for the next notification. It receives any [`Notify::notify_waiters`] after
    /// this call, even before it is polled.
    pub fn notified(&self) -> Notified<'_> {
        Notified { notify: self, generation: lock(&self.state).generation, id: None, done: false }
    }
}

/// The future of [`Notify::notified`].
pub struct Notified<'a> {
    notify: &'a Notify,
    generation: u64,
    id: Option<u64>,
    done: bool,
}

impl Future for Notified<'_> {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        let this = &mut *self;
        if this.done {
            return Poll::Ready(());
        }
        let mut state = lock(&this.notify.state);
        match this.id {
            None if state.generation != this.generation => {}
            None if state.stored => state.stored = false,
            None => {
                let id = state.next_id;
                state.next_id += 1;
                this.id = Some(id);
                state.waiters.insert(id, Some(Wakeup::new(context.waker())));
                return Poll::Pending;
            }
            Some(id) => {
                if let Some(slot) = state.waiters.get_mut(&id) {
                    store_waker(slot, context.waker());
                    return Poll::Pending;
                }
            }
        }
        this.done = true;
        Poll::Ready(())
    }
}

impl Drop for Notified<'_> {
    fn drop(&mut self) {
        let (Some(id), false) = (self.id, self.done) else { return };
        let mut state = lock(&self.notify.state);
        let woken_alone =
            state.waiters.remove(&id).is_none() && state.generation == self.generation;
        drop(state);
        // If the dropped waiter received a `notify_one` wake-up and did not consume it, pass it to
        // the next waiter.
        if woken_alone {
            self.notify.notify_one();
        }
    }
}

impl std::fmt::Debug for Notify {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Notify")
    }
}
