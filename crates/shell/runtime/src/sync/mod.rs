//! Executor-independent channels, semaphores and notifications, built from wakers and briefly held
//! locks.
//!
//! Every type here is `Send` if its contents are, wakes in FIFO order, never loses a wake-up, and
//! behaves the same on both runtime backends. No waker is called under a lock, so a waker may call
//! back into the same object.

use std::sync::{OnceLock, TryLockError};

mod mailbox;
mod memory_pool;
mod mpsc_channel;
mod notify;
mod oneshot_channel;
mod permits;
mod select;
mod wakeup;
mod watch_channel;

pub(crate) use mailbox::Mailbox;
pub use memory_pool::{MemoryPool, Reservation};
pub use notify::{Notified, Notify};
pub use permits::{Acquire, Permit, Permits};
pub use select::{Either, Either3, select2, select3, yield_now};
pub(crate) use wakeup::{Wakeup, store_waker};

/// A channel that sends a single value from one task or thread to another.
pub mod oneshot {
    pub use super::oneshot_channel::{Receiver, Sender, channel};
}

/// A bounded queue with many senders and one receiver.
pub mod mpsc {
    pub use super::mpsc_channel::{
        Receiver, SendError, Sender, TryRecvError, TrySendError, channel,
    };
}

/// A channel that holds the latest value and lets receivers wait for changes.
pub mod watch {
    pub use super::watch_channel::{Receiver, Sender, channel};
}

/// The other end of a channel is gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the other end of the channel is gone")]
pub struct Closed;

/// A hook that [`lock`] calls when a mutex is already held. Its argument says whether this is a
/// retry, and it returns true to retry or false to block. The simulation installs it before
/// starting the first job that can be paused.
pub(crate) static ON_CONTENTION: OnceLock<fn(bool) -> bool> = OnceLock::new();

/// Locks a mutex and ignores poisoning, because a panic in another thread is a bug that ends the
/// process anyway.
///
/// Use this `lock` function for every mutex that an I/O job holds while it changes or syncs files.
/// The simulation can pause such a job, and on contention this function resumes the job instead of
/// deadlocking.
pub fn lock<T>(mutex: &std::sync::Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    let mut again = false;
    loop {
        match mutex.try_lock() {
            Ok(guard) => return guard,
            Err(TryLockError::Poisoned(guard)) => return guard.into_inner(),
            Err(TryLockError::WouldBlock)
                if ON_CONTENTION.get().is_some_and(|give_way| give_way(again)) =>
            {
                again = true
            }
            Err(TryLockError::WouldBlock) => {
                return mutex.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
            }
        }
    }
}
