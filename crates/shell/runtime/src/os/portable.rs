//! The OS operations, implemented with system calls that both Linux and macOS have.

use std::io;
use std::os::fd::BorrowedFd;
use std::path::PathBuf;
use std::time::Duration;

use rustix::io::Errno;
use rustix::mm::{MapFlags, ProtFlags, mmap, munmap};
use rustix::net::SendFlags;
use rustix::process::{Pid, Signal, getppid};

use super::{Calls, FileRef, Length, WaitForExit, signal_at_parent_exit};

const PARENT_POLL_INTERVAL: Duration = Duration::from_millis(100);

pub(super) struct Portable;

impl Calls for Portable {
    fn is_cached(&self, file: FileRef<'_>, offset: u64, len: u64) -> bool {
        // Reading past the end does not wait. After an error, the blocking read reports the cause.
        let Ok(file_len) = file.len() else { return false };
        let len = len.min(file_len.saturating_sub(offset));
        len == 0 || is_resident(file.descriptor(), offset, len).unwrap_or(false)
    }

    fn read_nowait(&self, file: FileRef<'_>, buffer: &mut [u8], offset: u64) -> io::Result<Option<usize>> {
        self.is_cached(file, offset, buffer.len() as u64)
            .then(|| file.read_blocking(buffer, offset))
            .transpose()
    }

    /// On macOS, rustix's `fallocate` ends with `ftruncate`, which could shorten a segment.
    fn reserve_blocks(&self, _: BorrowedFd<'_>, _: u64, _: Length) -> Result<(), Errno> {
        Err(Errno::NOSYS)
    }

    /// The `sendfile` of macOS has another contract: it can send bytes and also fail with `EAGAIN`.
    fn send_file(&self, _: BorrowedFd<'_>, _: BorrowedFd<'_>, _: u64, _: usize) -> Result<usize, Errno> {
        Err(Errno::NOSYS)
    }

    /// `MSG_NOSIGNAL` is not needed, because Rust programs ignore `SIGPIPE`.
    fn send_flags(&self, _: bool) -> SendFlags {
        SendFlags::empty()
    }

    fn use_batch_scheduling(&self) {}

    fn watch_parent(&self, parent: Pid) -> io::Result<WaitForExit> {
        // The parent pid changes when the parent process exits.
        Ok(Box::new(move || {
            while getppid() == Some(parent) {
                std::thread::sleep(PARENT_POLL_INTERVAL);
            }
        }))
    }

    fn become_dependent_child(&self) -> io::Result<()> {
        signal_at_parent_exit(Signal::KILL)
    }

    fn set_send_timeout(&self, _: BorrowedFd<'_>, _: Duration) -> io::Result<bool> {
        Ok(false)
    }

    fn executable(&self) -> PathBuf {
        // Spawning an empty path fails, and the caller reports that.
        std::env::current_exe().unwrap_or_default()
    }
}

/// Whether `mincore` finds every page of a range in memory.
#[allow(unsafe_code)]
fn is_resident(file: BorrowedFd<'_>, offset: u64, len: u64) -> io::Result<bool> {
    let page_size = rustix::param::page_size();
    let start = offset - offset % page_size as u64;
    let len = usize::try_from(offset + len - start).map_err(io::Error::other)?;
    let mut pages = vec![0_u8; len.div_ceil(page_size)];
    // SAFETY: the kernel chooses the address, and the mapping is removed without being read. `mincore` writes one byte for each of its
    // pages, which is the length of `pages`.
    let status = unsafe {
        let mapping = mmap(std::ptr::null_mut(), len, ProtFlags::READ, MapFlags::SHARED, file, start)?;
        let status = libc::mincore(mapping, len, pages.as_mut_ptr().cast());
        munmap(mapping, len)?;
        status
    };
    Ok(status == 0 && pages.iter().all(|page| page & 1 == 1))
}
