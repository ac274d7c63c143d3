//! An allocator that counts, so that tests can bound what a call allocates.

// Allow unsafe code, because counting allocations requires implementing the unsafe trait
// `GlobalAlloc`.
#![allow(unsafe_code)]

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

thread_local! {
    static NOW: Cell<isize> = const { Cell::new(0) };
    static PEAK: Cell<isize> = const { Cell::new(0) };
}

struct Counting;

#[global_allocator]
static ALLOCATOR: Counting = Counting;

fn count(bytes: isize) {
    NOW.set(NOW.get() + bytes);
    PEAK.set(PEAK.get().max(NOW.get()));
}

// SAFETY: every call is forwarded unchanged to the system allocator; the counters are thread-local
// cells.
unsafe impl GlobalAlloc for Counting {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count(layout.size() as isize);
        // SAFETY: the caller upholds the `GlobalAlloc` contract, and the arguments are forwarded
        // unchanged.
        unsafe { System.alloc(layout) }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        count(layout.size() as isize);
        // SAFETY: the caller upholds the `GlobalAlloc` contract, and the arguments are forwarded
        // unchanged.
        unsafe { System.alloc_zeroed(layout) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        count(-(layout.size() as isize));
        // SAFETY: the caller upholds the `GlobalAlloc` contract, and the arguments are forwarded
        // unchanged.
        unsafe { System.dealloc(pointer, layout) }
    }
}

/// Returns the result of `run` and its peak allocation in bytes on this thread.
pub fn peak<T>(run: impl FnOnce() -> T) -> (T, usize) {
    let before = NOW.get();
    PEAK.set(before);
    let result = run();
    (result, usize::try_from(PEAK.get() - before).unwrap_or(0))
}

#[test]
fn the_counter_counts() {
    let (_, bytes) = peak(|| vec![0u8; 1 << 20].len() + vec![0u8; 1 << 19].len());
    assert!((1 << 20..2 << 20).contains(&bytes), "{bytes}");
}
