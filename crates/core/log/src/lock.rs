//! Locks that are held during disk operations.

use std::sync::{Mutex, MutexGuard, PoisonError, TryLockError};

use crate::disk::Disk;

/// Locks `mutex`. A simulated disk runs one thread at a time, so it must let the holder continue.
pub(crate) fn lock<'a, T>(mutex: &'a Mutex<T>, disk: &dyn Disk) -> MutexGuard<'a, T> {
    let mut again = false;
    loop {
        match mutex.try_lock() {
            Ok(guard) => return guard,
            Err(TryLockError::Poisoned(guard)) => return guard.into_inner(),
            Err(TryLockError::WouldBlock) if disk.give_way(again) => again = true,
            Err(TryLockError::WouldBlock) => return mutex.lock().unwrap_or_else(PoisonError::into_inner),
        }
    }
}
