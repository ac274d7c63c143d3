//! Keeps the kernel's free memory backed by the host while a broker fills its page cache.
//!
//! On a virtual machine that returns free memory to the host, the first access to a page costs a
//! nested page fault, so a run that writes gigabytes would measure the hypervisor. The feeder
//! therefore touches as much memory as the run will write beforehand, and frees it as the run
//! proceeds. Each chunk exceeds the allocator's largest mmap threshold, so that freeing it returns
//! it to the kernel.

const CHUNK: usize = 64 << 20;

/// Memory that is faulted in before a benchmark and freed gradually during it, so that the broker's
/// page cache can grow without hypervisor page faults.
pub struct Feeder(Vec<Vec<u8>>);

impl Feeder {
    /// Allocates and writes `bytes` of memory plus a few spare chunks, so that its page faults
    /// happen before the benchmark.
    pub fn fill(bytes: u64) -> Self {
        let chunks = usize::try_from(bytes).unwrap_or(0) / CHUNK + 3;
        Self((0..chunks).map(|_| vec![1u8; CHUNK]).collect())
    }

    /// Releases preallocated memory as the benchmark writes, keeping enough for the `bytes` that
    /// remain to be written, plus one chunk.
    pub fn left(&mut self, bytes: u64) {
        let keep = usize::try_from(bytes).unwrap_or(0) / CHUNK + 1;
        self.0.truncate(keep);
    }
}
