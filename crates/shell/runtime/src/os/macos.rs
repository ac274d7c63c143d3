//! The macOS versions of the functions in `linux/native.rs`. Linux can type-check this file, but
//! cannot run it.

#![allow(unsafe_code)]

use std::ffi::{CStr, OsString};
use std::fs::{self, File};
use std::io;
use std::mem::MaybeUninit;
use std::os::fd::BorrowedFd;
use std::os::unix::ffi::OsStringExt as _;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};

use rustix::io::{Errno, retry_on_intr};
use rustix::time::{ClockId, clock_gettime};

use crate::os::FileRef;
use crate::usage::{DiskTraffic, ProcessUsage};

pub(crate) const OTHER_ACCEPT_ERRORS: &[Errno] = &[];

static SYNCS_ARE_VOLATILE: AtomicBool = AtomicBool::new(false);

/// Monotonic time in nanoseconds from `CLOCK_UPTIME_RAW`, which `Instant` also uses. On macOS,
/// `CLOCK_MONOTONIC` includes system sleep, so closing a laptop would expire every session.
pub(crate) fn monotonic_nanos() -> u64 {
    let mut now = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the call writes one `timespec`.
    let status = unsafe { libc::clock_gettime(libc::CLOCK_UPTIME_RAW, &raw mut now) };
    assert_eq!(status, 0, "macOS has this clock since 10.12");
    now.tv_sec.unsigned_abs() * 1_000_000_000 + now.tv_nsec.unsigned_abs()
}

pub(crate) fn boot_id() -> Option<String> {
    let bytes = sysctl::<64>(c"kern.bootsessionuuid")?;
    let id = CStr::from_bytes_until_nul(&bytes).ok()?.to_str().ok()?;
    (!id.is_empty()).then(|| id.to_owned())
}

/// The kernel's limit on open files per process. It applies although the hard limit is usually
/// unlimited.
pub(crate) fn open_file_ceiling() -> Option<u64> {
    sysctl(c"kern.maxfilesperproc").map(|bytes| u32::from_ne_bytes(bytes).into())
}

/// Declares that this process's data need not survive a power loss. Syncs then omit `F_FULLFSYNC`,
/// which flushes the drive's cache.
pub fn allow_volatile_syncs() {
    SYNCS_ARE_VOLATILE.store(true, Ordering::Relaxed);
}

pub(crate) fn sync(file: &File, durable_sync: fn(&File) -> io::Result<()>) -> io::Result<()> {
    if SYNCS_ARE_VOLATILE.load(Ordering::Relaxed) {
        return Ok(retry_on_intr(|| rustix::fs::fsync(file))?);
    }
    durable_sync(file)
}

pub(crate) fn read_uncached(
    file: FileRef<'_>,
    buffer: &mut [u8],
    position: u64,
) -> io::Result<usize> {
    // `F_NOCACHE` is only a hint, so its failure does not affect the read.
    let _ = rustix::fs::fcntl_nocache(file.descriptor(), true);
    file.read_blocking(buffer, position)
}

pub(crate) fn evict(_: BorrowedFd<'_>) -> bool {
    false
}

/// The path of an open file.
#[must_use]
pub fn descriptor_path(file: BorrowedFd<'_>) -> Option<PathBuf> {
    Some(OsString::from_vec(rustix::fs::getpath(file).ok()?.into_bytes()).into())
}

/// Always false. macOS reports no unread bytes to a pipe's writer, so no writer waits for its reader.
#[must_use]
pub fn is_pipe_read_by_ancestor(_pipe: BorrowedFd<'_>) -> bool {
    false
}

/// A value that distinguishes a process from later ones with the same id; `None` once it has
/// exited.
#[must_use]
pub fn process_start_time(pid: u32) -> Option<String> {
    let process = process_info(pid)?.pbsd;
    (process.pbi_status != libc::SZOMB)
        .then(|| format!("{}.{:06}", process.pbi_start_tvsec, process.pbi_start_tvusec))
}

/// The process's resource usage, without the CPU times of individual threads.
pub(crate) fn process_usage(_data_cores: usize) -> ProcessUsage {
    let task = process_info(std::process::id()).map(|info| info.ptinfo);
    ProcessUsage {
        cpu: clock_gettime(ClockId::ProcessCPUTime).try_into().unwrap_or_default(),
        threads: task.map_or(0, |task| task.pti_threadnum.unsigned_abs().into()),
        virtual_bytes: task.map_or(0, |task| task.pti_virtual_size),
        resident_bytes: task.map_or(0, |task| task.pti_resident_size),
        core_cpu: Vec::new(),
        open_files: fs::read_dir("/dev/fd")
            .map_or(0, |files| files.count() as u64)
            .saturating_sub(1),
        max_files: rustix::process::getrlimit(rustix::process::Resource::Nofile).current,
    }
}

/// As in Kafka, only Linux has this metric.
pub(crate) fn disk_traffic() -> Option<DiskTraffic> {
    None
}

fn process_info(pid: u32) -> Option<libc::proc_taskallinfo> {
    let pid = i32::try_from(pid).ok()?;
    let mut info = MaybeUninit::<libc::proc_taskallinfo>::uninit();
    let size = size_of_val(&info) as i32;
    // SAFETY: the call writes at most `size` bytes, and the value is read only if it wrote all of
    // them.
    unsafe {
        let written =
            libc::proc_pidinfo(pid, libc::PROC_PIDTASKALLINFO, 0, info.as_mut_ptr().cast(), size);
        (written == size).then(|| info.assume_init())
    }
}

/// Reads a `sysctl` value, padded with zeros.
fn sysctl<const N: usize>(name: &CStr) -> Option<[u8; N]> {
    let mut value = [0; N];
    let mut len = N;
    // SAFETY: the name is terminated, and the call writes at most `len` bytes.
    let status = unsafe {
        libc::sysctlbyname(
            name.as_ptr(),
            value.as_mut_ptr().cast(),
            &raw mut len,
            std::ptr::null_mut(),
            0,
        )
    };
    (status == 0).then_some(value)
}
