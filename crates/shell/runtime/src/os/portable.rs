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
        // Check only the part of the range inside the file, because reading past the end does not
        // block. An error counts as a cache miss, and the subsequent blocking read reports it.
        let Ok(file_len) = file.len() else { return false };
        let len = len.min(file_len.saturating_sub(offset));
        len == 0 || is_resident(file.descriptor(), offset, len).unwrap_or(false)
    }

    fn read_nowait(
        &self,
        file: FileRef<'_>,
        buffer: &mut [u8],
        offset: u64,
    ) -> io::Result<Option<usize>> {
        self.is_cached(file, offset, buffer.len() as u64)
            .then(|| file.read_blocking(buffer, offset))
            .transpose()
    }

    /// Reports preallocation as unsupported, because on macOS rustix's `fallocate` ends with
    /// `ftruncate`, which could shorten a segment.
    fn reserve_blocks(&self, _: BorrowedFd<'_>, _: u64, _: Length) -> Result<(), Errno> {
        Err(Errno::NOSYS)
    }

    /// Reports `sendfile` as unsupported, because its contract differs on macOS: one call can send
    /// bytes and also fail with `EAGAIN`.
    fn send_file(
        &self,
        _: BorrowedFd<'_>,
        _: BorrowedFd<'_>,
        _: u64,
        _: usize,
    ) -> Result<usize, Errno> {
        Err(Errno::NOSYS)
    }

    /// Socket writes use no flags. `MSG_NOSIGNAL` is not needed, because Rust programs ignore
    /// `SIGPIPE`.
    fn send_flags(&self, _: bool) -> SendFlags {
        SendFlags::empty()
    }

    fn use_batch_scheduling(&self) {}

    fn watch_parent(&self, parent: Pid) -> io::Result<WaitForExit> {
        // Detect the parent's exit by polling the parent pid, which changes at that moment.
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
        // On error, return an empty path: spawning it fails, and the caller reports that failure.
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
    // SAFETY: the kernel chooses the address, and the mapping is removed without being read.
    // `mincore` writes one byte for each of its pages, which is the length of `pages`.
    let status = unsafe {
        let mapping =
            mmap(std::ptr::null_mut(), len, ProtFlags::READ, MapFlags::SHARED, file, start)?;
        let status = libc::mincore(mapping, len, pages.as_mut_ptr().cast());
        munmap(mapping, len)?;
        status
    };
    Ok(status == 0 && pages.iter().all(|page| page & 1 == 1))
}
