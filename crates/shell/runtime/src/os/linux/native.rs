//! Linux implementations of the operating system functions that POSIX does not standardize.

use std::fs::{self, File};
use std::io;
use std::os::fd::{AsRawFd as _, BorrowedFd};
use std::path::PathBuf;
use std::time::Duration;

use rustix::io::Errno;
use rustix::time::{ClockId, clock_gettime};

pub(crate) use super::page_cache::read_uncached;
pub use super::pipe_reader::is_pipe_read_by_ancestor;
use crate::usage::{DiskTraffic, ProcessUsage};

/// Linux-specific `accept` errors that affect only one pending connection, not the listener.
pub(crate) const OTHER_ACCEPT_ERRORS: &[Errno] = &[Errno::NONET];

/// The runtime's only clock, for both readings and timers. It is the clock of
/// [`std::time::Instant`] as an integer: requests read the time so often that `Instant` arithmetic
/// has a measurable cost.
pub(crate) fn monotonic_nanos() -> u64 {
    let now = clock_gettime(ClockId::Monotonic);
    now.tv_sec.unsigned_abs() * 1_000_000_000 + now.tv_nsec.unsigned_abs()
}

pub(crate) fn boot_id() -> Option<String> {
    let text = fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
    Some(text.trim().to_owned()).filter(|id| !id.is_empty())
}

/// Returns any operating system limit on open files that applies in addition to the process's hard
/// limit. Always `None` on Linux.
pub(crate) fn open_file_ceiling() -> Option<u64> {
    None
}

/// Declares that this process's data need not survive a power loss. It has an effect only on macOS,
/// where a durable sync is slow.
pub fn allow_volatile_syncs() {}

pub(crate) fn sync(file: &File, durable_sync: fn(&File) -> io::Result<()>) -> io::Result<()> {
    durable_sync(file)
}

/// Asks the kernel to drop the file's clean pages from the page cache. Returns whether it accepted
/// the request.
pub(crate) fn evict(file: BorrowedFd<'_>) -> bool {
    rustix::fs::fadvise(file, 0, None, rustix::fs::Advice::DontNeed).is_ok()
}

/// The path of an open file.
#[must_use]
pub fn descriptor_path(file: BorrowedFd<'_>) -> Option<PathBuf> {
    fs::read_link(format!("/proc/self/fd/{}", file.as_raw_fd())).ok()
}

/// A value that distinguishes a process from later ones with the same id; `None` once it has
/// exited.
#[must_use]
pub fn process_start_time(pid: u32) -> Option<String> {
    let text = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    // The command name, in parentheses, can contain any character. The start time is field 22, the
    // 20th after the name.
    let (_, rest) = text.rsplit_once(')')?;
    let mut fields = rest.split_whitespace();
    // Treat a zombie process as exited, although it has not been reaped yet.
    if fields.next()? == "Z" {
        return None;
    }
    fields.nth(18).map(str::to_owned)
}

/// The process's resource usage. Unavailable values are zero.
pub(crate) fn process_usage(data_cores: usize) -> ProcessUsage {
    let stat = fs::read_to_string("/proc/self/stat").unwrap_or_default();
    // The command name is in parentheses and may contain any character. The fields after it are
    // numbered from 3.
    let fields: Vec<u64> = stat
        .rsplit_once(')')
        .map(|(_, rest)| rest.split_whitespace().map(|field| field.parse().unwrap_or(0)).collect())
        .unwrap_or_default();
    let field = |number: usize| fields.get(number - 3).copied().unwrap_or(0);
    let ticks = rustix::param::clock_ticks_per_second().max(1);
    let limit = rustix::process::getrlimit(rustix::process::Resource::Nofile);
    ProcessUsage {
        cpu: Duration::from_millis((field(14) + field(15)) * 1_000 / ticks),
        threads: field(20),
        virtual_bytes: field(23),
        resident_bytes: field(24) * rustix::param::page_size() as u64,
        core_cpu: core_cpu(data_cores),
        open_files: fs::read_dir("/proc/self/fd")
            .map_or(0, |files| files.count() as u64)
            .saturating_sub(1),
        max_files: limit.current,
    }
}

pub(crate) fn disk_traffic() -> Option<DiskTraffic> {
    let text = fs::read_to_string("/proc/self/io").ok()?;
    let field = |name: &str| text.lines().find_map(|line| line.strip_prefix(name)?.parse().ok());
    Some(DiskTraffic { read_bytes: field("read_bytes: ")?, written_bytes: field("write_bytes: ")? })
}

/// The processor time of the threads `core-0`, `core-1`, …
fn core_cpu(cores: usize) -> Vec<Duration> {
    let mut used = vec![Duration::ZERO; cores];
    let threads = fs::read_dir("/proc/self/task").into_iter().flatten().flatten();
    for thread in threads {
        let name = fs::read_to_string(thread.path().join("comm")).unwrap_or_default();
        let core =
            name.trim_end().strip_prefix("core-").and_then(|core| core.parse::<usize>().ok());
        if let Some(used) = core.and_then(|core| used.get_mut(core)) {
            let times = fs::read_to_string(thread.path().join("schedstat")).unwrap_or_default();
            let nanos = times.split_whitespace().next().and_then(|nanos| nanos.parse().ok());
            *used += Duration::from_nanos(nanos.unwrap_or(0));
        }
    }
    used
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn process_usage_is_plausible() {
        let usage = process_usage(2);
        assert!(
            usage.resident_bytes > 100_000 && usage.virtual_bytes >= usage.resident_bytes,
            "{usage:?}"
        );
        assert!(usage.threads >= 1 && usage.open_files >= 3, "{usage:?}");
        assert!(usage.max_files.is_none_or(|most| most >= usage.open_files), "{usage:?}");
        assert_eq!(usage.core_cpu.len(), 2);
    }
}
