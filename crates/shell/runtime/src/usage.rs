//! Resource usage as reported by the operating system.

use std::time::Duration;

/// The resource usage of a process.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ProcessUsage {
    /// Memory in RAM, in bytes.
    pub resident_bytes: u64,
    /// Address space, in bytes.
    pub virtual_bytes: u64,
    /// The CPU time of all threads.
    pub cpu: Duration,
    /// The CPU time of each data core's thread.
    pub core_cpu: Vec<Duration>,
    /// The number of threads in the process.
    pub threads: u64,
    /// Open file descriptors.
    pub open_files: u64,
    /// The file descriptor limit; `None` if unlimited.
    pub max_files: Option<u64>,
}

/// The bytes that a process has transferred from and to storage devices. Reads from the page cache
/// do not count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DiskTraffic {
    /// Bytes read.
    pub read_bytes: u64,
    /// Bytes written.
    pub written_bytes: u64,
}
