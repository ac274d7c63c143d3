//! Deadlines, multiplexed onto one tokio timer per core.
//!
//! Most of a broker's deadlines are request timeouts that never fire. A tokio timer that becomes
//! the earliest wakes its own thread with a system call, which wastes an event loop iteration. So
//! each core keeps its deadlines in a map, and one task holds a timer for the earliest. Cancelling
//! a deadline leaves that timer unchanged: the task finds nothing due and waits for the next
//! deadline.
//!
//! Deadlines use [`monotonic_nanos`], the clock that tasks read, so a woken task always sees that
//! its deadline has passed. Otherwise a task with an imminent deadline could wake immediately,
//! repeatedly, and never yield its core. Only the tokio timer uses another clock, and it is set
//! from the remaining time.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};
use std::time::{Duration, Instant};

use crate::os::native::monotonic_nanos;
use crate::sync::lock;

thread_local! {
    static ALARMS: RefCell<Option<Alarms>> = const { RefCell::new(None) };
}

/// A deadline, and the entry's address to break ties.
type Key = (u64, *const Entry);

/// The pending deadlines of one core.
#[derive(Default)]
struct Alarms {
    waiting: BTreeMap<Key, Arc<Entry>>,
    /// The deadline by which the timer task is due to wake, if one is set.
    armed: Option<u64>,
    server: Option<Waker>,
}

struct Entry {
    is_over: AtomicBool,
    waker: Mutex<Waker>,
}

impl Entry {
    fn fire(&self) {
        self.is_over.store(true, Ordering::Relaxed);
        lock(&self.waker).wake_by_ref();
    }
}

/// Installs or removes this thread's deadline map, which [`serve`] watches.
pub(super) fn set_here(is_core: bool) {
    // Drop the old deadline map only after the `RefCell` borrow ends, because dropping a waker may
    // drop a sleeping task.
    drop(ALARMS.replace(is_core.then(Alarms::default)));
}

/// Converts a monotonic deadline in nanoseconds to a tokio `Instant`. The remaining time is
/// computed before `Instant::now` is read, so the timer never fires early.
fn instant(moment: u64) -> tokio::time::Instant {
    let left = Duration::from_nanos(moment.saturating_sub(monotonic_nanos()));
    (Instant::now() + left).into()
}

fn timer(moment: u64) -> tokio::time::Sleep {
    tokio::time::sleep_until(instant(moment))
}

/// Wakes this core's tasks when their deadlines pass.
pub(super) async fn serve() {
    let mut timer = pin!(timer(0));
    // The timer's deadline, while it is armed.
    let mut armed = None;
    poll_fn(|context| {
        loop {
            let (due, next) = take_due(monotonic_nanos());
            due.iter().for_each(|entry| entry.fire());
            if let Some(next) = next.filter(|next| armed.is_none_or(|armed| *next < armed)) {
                timer.as_mut().reset(instant(next));
                armed = Some(next);
            }
            if armed.is_none() || timer.as_mut().poll(context).is_pending() {
                wait_until(armed, context);
                return Poll::<()>::Pending;
            }
            armed = None;
        }
    })
    .await;
}

/// Removes the expired entries, and returns them with the next deadline.
fn take_due(now: u64) -> (Vec<Arc<Entry>>, Option<u64>) {
    ALARMS.with_borrow_mut(|alarms| {
        let Some(alarms) = alarms else { return (Vec::new(), None) };
        let mut due = Vec::new();
        while let Some(first) = alarms.waiting.first_entry() {
            if first.key().0 > now {
                return (due, Some(first.key().0));
            }
            due.push(first.remove());
        }
        (due, None)
    })
}

fn wait_until(armed: Option<u64>, context: &Context<'_>) {
    ALARMS.with_borrow_mut(|alarms| {
        if let Some(alarms) = alarms {
            alarms.armed = armed;
            alarms.server = Some(context.waker().clone());
        }
    });
}

/// A future that completes at a deadline.
pub(crate) struct RealSleep {
    deadline: u64,
    state: State,
}

enum State {
    /// The sleep has not been polled yet.
    New,
    /// The sleep future's timer is registered with the core that first polled it.
    Listed(Arc<Entry>),
    /// The sleep future was polled outside the runtime's per-core threads, so it uses its own Tokio
    /// timer.
    Alone(Pin<Box<tokio::time::Sleep>>),
}

impl RealSleep {
    pub(crate) fn until(deadline: u64) -> Self {
        Self { deadline, state: State::New }
    }

    pub(crate) fn poll(&mut self, context: &mut Context<'_>) -> Poll<()> {
        if matches!(self.state, State::New) {
            if monotonic_nanos() >= self.deadline {
                return Poll::Ready(());
            }
            self.state = match list(self.deadline, context.waker()) {
                Some(entry) => return self.listed(entry),
                None => State::Alone(Box::pin(timer(self.deadline))),
            };
        }
        match &mut self.state {
            State::Alone(sleep) => sleep.as_mut().poll(context),
            State::Listed(entry) if !entry.is_over.load(Ordering::Relaxed) => {
                let mut waker = lock(&entry.waker);
                if !waker.will_wake(context.waker()) {
                    waker.clone_from(context.waker());
                }
                Poll::Pending
            }
            State::Listed(_) | State::New => Poll::Ready(()),
        }
    }

    fn listed(&mut self, entry: Arc<Entry>) -> Poll<()> {
        self.state = State::Listed(entry);
        Poll::Pending
    }
}

/// Registers a deadline with this core; `None` if the thread is not a core.
fn list(deadline: u64, waker: &Waker) -> Option<Arc<Entry>> {
    let entry =
        Arc::new(Entry { is_over: AtomicBool::new(false), waker: Mutex::new(waker.clone()) });
    let server = ALARMS
        .try_with(|alarms| {
            let mut alarms = alarms.borrow_mut();
            let alarms = alarms.as_mut()?;
            alarms.waiting.insert((deadline, Arc::as_ptr(&entry)), Arc::clone(&entry));
            let is_sooner = alarms.armed.is_none_or(|armed| deadline < armed);
            Some(if is_sooner { alarms.server.take() } else { None })
        })
        .ok()??;
    if let Some(server) = server {
        server.wake();
    }
    Some(entry)
}

impl Drop for RealSleep {
    fn drop(&mut self) {
        if let State::Listed(entry) = &self.state
            && !entry.is_over.load(Ordering::Relaxed)
        {
            let key = (self.deadline, Arc::as_ptr(entry));
            // Cancel the deadline. If the sleep is dropped on another thread or during thread exit,
            // its entry remains and expires without effect.
            let removed =
                ALARMS.try_with(|alarms| alarms.borrow_mut().as_mut()?.waiting.remove(&key));
            drop(removed);
        }
    }
}
