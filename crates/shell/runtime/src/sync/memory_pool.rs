//! A budget of bytes for requests in memory.

use super::permits::{Permit, Permits};

/// A budget of bytes. Reservations are granted in FIFO order. One that exceeds the capacity waits
/// until nothing is reserved and then holds the whole pool, which guarantees progress.
#[derive(Clone, Debug)]
pub struct MemoryPool {
    permits: Permits,
}

/// Bytes taken from a [`MemoryPool`]; returned on drop.
#[derive(Debug)]
pub struct Reservation {
    permit: Permit,
    bytes: u64,
}

impl MemoryPool {
    /// A pool of `capacity` bytes.
    pub fn new(capacity: u64) -> MemoryPool {
        MemoryPool { permits: Permits::new(capacity) }
    }

    /// Waits until `bytes` are free in the pool, and reserves them.
    pub async fn reserve(&self, bytes: u64) -> Reservation {
        Reservation { permit: self.permits.acquire(bytes).await, bytes }
    }

    /// Reserves `bytes` if they are free and no other reservation is waiting.
    pub fn try_reserve(&self, bytes: u64) -> Option<Reservation> {
        Some(Reservation { permit: self.permits.try_acquire(bytes)?, bytes })
    }

    /// The size of the pool in bytes.
    pub fn capacity(&self) -> u64 {
        self.permits.capacity()
    }

    /// Bytes that are free now.
    pub fn available(&self) -> u64 {
        self.permits.available()
    }

    /// How many reservations wait.
    pub fn waiting(&self) -> usize {
        self.permits.waiting()
    }
}

impl Reservation {
    /// The requested size in bytes. A reservation larger than the pool holds only the pool's
    /// capacity.
    pub fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Shrinks the reservation to `bytes` and releases the rest.
    pub fn shrink(&mut self, bytes: u64) {
        if bytes < self.bytes {
            self.bytes = bytes;
            self.permit.shrink(bytes);
        }
    }
}
