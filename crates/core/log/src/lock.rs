//! Locking for mutexes that are held during disk I/O, in a way that also works with the simulated
//! disk.

use std::sync::{Mutex, MutexGuard, PoisonError, TryLockError};

use crate::disk::Disk;

/// Locks `mutex`. On contention with a simulated disk, which runs one thread at a time, yields so
/// that the lock holder can continue.
pub(crate) fn lock<'a, T>(mutex: &'a Mutex<T>, disk: &dyn Disk) -> MutexGuard<'a, T> {
    let mut again = false;
    loop {
        match mutex.try_lock() {
            Ok(guard) => return guard,
            Err(TryLockError::Poisoned(guard)) => return guard.into_inner(),
            Err(TryLockError::WouldBlock) if disk.give_way(again) => again = true,
            Err(TryLockError::WouldBlock) => {
                return mutex.lock().unwrap_or_else(PoisonError::into_inner);
            }
        }
    }
}
