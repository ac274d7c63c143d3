//! A core's queue of tasks that other threads spawn or wake. One wake-up of the core handles the
//! whole batch: waking a task from another thread costs a system call, but from its own core only a
//! queue push.

use super::lock;
use std::cell::RefCell;
use std::future::poll_fn;
use std::sync::{Arc, Mutex};
use std::task::{Poll, Waker};

/// A closure that is sent to a core and spawns a task there when called.
type SpawnFn = Box<dyn FnOnce() + Send>;

thread_local! {
    static HOME: RefCell<Option<Arc<Mailbox>>> = const { RefCell::new(None) };
}

/// The queue through which other threads spawn and wake tasks on one core. It needs no size limit:
/// tasks are spawned only for connections and node components, each wake-up belongs to a task, and
/// both are already bounded at their source.
#[derive(Default)]
pub(crate) struct Mailbox {
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    arrivals: Vec<SpawnFn>,
    wakers: Vec<Waker>,
    /// The task that serves this mailbox, while it waits.
    server: Option<Waker>,
    stopping: bool,
}

impl Mailbox {
    /// The mailbox of the current thread's core.
    pub(crate) fn of_this_thread() -> Option<Arc<Mailbox>> {
        HOME.try_with(|home| home.borrow().clone()).unwrap_or(None)
    }

    /// Sets or clears the current thread's mailbox.
    pub(crate) fn set_home(mailbox: Option<Arc<Mailbox>>) {
        drop(HOME.replace(mailbox));
    }

    fn is_here(&self) -> bool {
        // Use `try_with`, because during thread exit tasks may still wake each other after the
        // thread-local `HOME` is destroyed.
        HOME.try_with(|home| {
            home.borrow().as_ref().is_some_and(|home| std::ptr::eq(&raw const **home, self))
        })
        .unwrap_or(false)
    }

    /// Wakes a task of this core.
    pub(crate) fn wake(&self, waker: Waker) {
        if self.is_here() {
            waker.wake();
            return;
        }
        let mut state = lock(&self.state);
        if state.stopping {
            drop(state);
            waker.wake();
            return;
        }
        state.wakers.push(waker);
        let server = state.server.take();
        drop(state);
        if let Some(server) = server {
            server.wake();
        }
    }

    /// Spawns a task on this core. The task is dropped if the runtime is stopping.
    pub(crate) fn spawn(&self, spawn: SpawnFn) {
        let mut state = lock(&self.state);
        if state.stopping {
            return;
        }
        state.arrivals.push(spawn);
        let server = state.server.take();
        drop(state);
        if let Some(server) = server {
            server.wake();
        }
    }

    /// Ends [`Mailbox::serve`].
    pub(crate) fn stop(&self) {
        let mut state = lock(&self.state);
        state.stopping = true;
        let unwanted = (std::mem::take(&mut state.arrivals), std::mem::take(&mut state.wakers));
        let server = state.server.take();
        drop(state);
        drop(unwanted);
        if let Some(server) = server {
            server.wake();
        }
    }

    /// Handles other threads' requests to spawn or wake tasks on this core, until the runtime
    /// stops.
    pub(crate) async fn serve(&self) {
        let (mut arrivals, mut wakers) = (Vec::new(), Vec::new());
        loop {
            let stopping = poll_fn(|context| {
                let mut state = lock(&self.state);
                if state.arrivals.is_empty() && state.wakers.is_empty() && !state.stopping {
                    state.server = Some(context.waker().clone());
                    return Poll::Pending;
                }
                // Take the queued tasks and wakers by swapping them with the previously drained
                // vectors, which reuses their allocations.
                std::mem::swap(&mut arrivals, &mut state.arrivals);
                std::mem::swap(&mut wakers, &mut state.wakers);
                Poll::Ready(state.stopping)
            })
            .await;
            if stopping {
                return;
            }
            wakers.drain(..).for_each(Waker::wake);
            for spawn in arrivals.drain(..) {
                spawn();
            }
        }
    }
}
