//! Everything that differs between Linux and macOS. `cargo xtask tidy` refuses `/proc` and
//! `target_os` in other product code.
//!
//! - `Calls` lists the operations for which Linux has a better call than POSIX. It has two
//!   implementations, and both compile on Linux. In a build with debug assertions,
//!   `HEADWATER_TEST_PORTABLE` selects the portable one, so that the tests can run with it.
//! - `native` has the few functions for which POSIX has no call, once for each system.

mod file;
#[cfg(target_os = "linux")]
mod linux;
#[cfg(target_os = "macos")]
pub(crate) mod macos;
mod portable;

use std::io;
use std::os::fd::BorrowedFd;
use std::path::PathBuf;
use std::time::Duration;

use rustix::io::Errno;
use rustix::net::SendFlags;
use rustix::process::{Pid, Signal, getpid, getppid, kill_process};

pub(crate) use self::file::FileRef;
#[cfg(target_os = "linux")]
pub(crate) use self::linux::native;
#[cfg(target_os = "macos")]
pub(crate) use self::macos as native;
pub use self::native::{
    allow_volatile_syncs, descriptor_path, is_pipe_read_by_ancestor, process_start_time,
};

/// Blocks until a process has exited.
type WaitForExit = Box<dyn FnOnce() + Send>;

/// Whether reserving blocks also extends the file.
#[derive(Clone, Copy)]
pub(crate) enum Length {
    Keep,
    Extend,
}

pub(crate) trait Calls {
    /// Whether the range can be read without waiting for the disk.
    fn is_cached(&self, file: FileRef<'_>, offset: u64, len: u64) -> bool;
    /// Reads from the page cache; `None` if the read would wait.
    fn read_nowait(
        &self,
        file: FileRef<'_>,
        buffer: &mut [u8],
        offset: u64,
    ) -> io::Result<Option<usize>>;
    /// Reserves blocks up to `len`, and never shortens the file. `NOSYS` or `OPNOTSUPP` means that
    /// nothing was done.
    fn reserve_blocks(&self, file: BorrowedFd<'_>, len: u64, length: Length) -> Result<(), Errno>;
    /// Sends a file range to a socket with zero-copy `sendfile`. If it fails with `NOSYS`,
    /// `OPNOTSUPP` or `INVAL`, the caller falls back to copying the data.
    fn send_file(
        &self,
        socket: BorrowedFd<'_>,
        file: BorrowedFd<'_>,
        offset: u64,
        len: usize,
    ) -> Result<usize, Errno>;
    /// The flags of a write to a socket. With `more`, another write follows at once.
    fn send_flags(&self, more: bool) -> SendFlags;
    /// Keeps the calling thread from preempting others when it wakes. It is only a hint.
    fn use_batch_scheduling(&self);
    fn watch_parent(&self, parent: Pid) -> io::Result<WaitForExit>;
    fn become_dependent_child(&self) -> io::Result<()>;
    fn set_send_timeout(&self, socket: BorrowedFd<'_>, timeout: Duration) -> io::Result<bool>;
    fn executable(&self) -> PathBuf;
}

/// The system call implementation for this OS. It is a constant in release builds, so dispatch is
/// static.
#[inline]
pub(crate) fn calls() -> &'static dyn Calls {
    #[cfg(target_os = "linux")]
    {
        use std::sync::LazyLock;
        static IS_PORTABLE: LazyLock<bool> =
            LazyLock::new(|| std::env::var_os("HEADWATER_TEST_PORTABLE").is_some());
        if !(cfg!(debug_assertions) && *IS_PORTABLE) {
            return &linux::Linux;
        }
    }
    &portable::Portable
}

/// The path with which this program starts another instance of itself. On Linux that is the running
/// executable, even if an upgrade has replaced it on disk. On macOS it is the new file.
#[must_use]
pub fn executable() -> PathBuf {
    calls().executable()
}

/// From now on this process is killed when its parent exits. On Linux it is also killed when the
/// parent's spawning thread exits, and is the kernel's first choice if memory runs out.
///
/// # Errors
/// Any OS error.
pub fn become_dependent_child() -> io::Result<()> {
    calls().become_dependent_child()
}

/// Makes the kernel close a TCP connection whose peer accepts no data for this long. Returns false
/// if the system cannot.
///
/// # Errors
/// Any OS error.
pub fn set_send_timeout(socket: BorrowedFd<'_>, timeout: Duration) -> io::Result<bool> {
    calls().set_send_timeout(socket, timeout)
}

/// Sends `signal` to this process when its parent exits.
pub(crate) fn signal_at_parent_exit(signal: Signal) -> io::Result<()> {
    let parent = getppid().ok_or(io::ErrorKind::NotFound)?;
    let wait_for_exit = calls().watch_parent(parent)?;
    // Check the parent's pid again: if the parent exited before the watch was set up, its pid may
    // have been reused.
    if getppid() != Some(parent) {
        return Err(io::ErrorKind::NotFound.into());
    }
    std::thread::Builder::new().name("parent".to_owned()).spawn(move || {
        wait_for_exit();
        // Ignore the result, because a process can always signal itself.
        let _ = kill_process(getpid(), signal);
    })?;
    Ok(())
}
