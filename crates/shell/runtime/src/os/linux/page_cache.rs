//! Page cache residency checks, cache-only reads, and reads that bypass the cache.

use std::io::{self, IoSliceMut};
use std::num::NonZeroU64;
use std::os::fd::{AsRawFd, BorrowedFd};
use std::sync::atomic::{AtomicBool, Ordering};

use rustix::fs::{Advice, OFlags, fadvise, fcntl_setfl};
use rustix::io::{Errno, ReadWriteFlags, retry_on_intr};

use crate::os::FileRef;

/// The distance in bytes between the test reads that check whether a file range is in the page
/// cache. An uncached gap between them causes only one short disk wait, because the kernel reads
/// ahead at least 128 KiB.
const PROBE_STEP: u64 = 256 << 10;

/// Alignment of memory, position and length for `O_DIRECT`: a multiple of the usual logical block
/// sizes.
const DIRECT_ALIGNMENT: usize = 4096;

/// Whether to use the `cachestat` system call. Cleared if the kernel lacks or forbids it.
static CACHESTAT_WORKS: AtomicBool = AtomicBool::new(true);

pub(super) fn is_cached(file: FileRef<'_>, offset: u64, len: u64) -> bool {
    if len == 0 {
        return true;
    }
    let mut all_pages = None;
    if CACHESTAT_WORKS.load(Ordering::Relaxed) {
        match cached_pages(file.descriptor(), offset, len) {
            Ok(pages) => {
                let page = rustix::param::page_size() as u64;
                let first = offset / page;
                let last = (offset + len - 1) / page;
                all_pages = Some(pages > last - first);
            }
            Err(error) if matches!(error.raw_os_error(), Some(libc::ENOSYS | libc::EPERM)) => {
                CACHESTAT_WORKS.store(false, Ordering::Relaxed);
            }
            // If the file system does not support `cachestat`, use only the non-blocking test reads
            // below to check the page cache.
            Err(_) => {}
        }
    }
    // `cachestat` also counts pages that are still being read from disk, so probe sample positions
    // too. If probing is unsupported, use the `cachestat` result alone.
    all_pages != Some(false)
        && probes(offset, len).all(|at| probe(file, at).or(all_pages) == Some(true))
}

/// The positions at which a range is probed in the page cache: its first byte, its last, and some
/// in between.
fn probes(offset: u64, len: u64) -> impl Iterator<Item = u64> {
    let last = offset + len - 1;
    (offset..last).step_by(PROBE_STEP as usize).chain([last])
}

/// Whether the byte at `position` is in the page cache, so that reading it would not block; `None`
/// if the file system cannot tell.
fn probe(file: FileRef<'_>, position: u64) -> Option<bool> {
    match read_once(file, &mut [0], position) {
        // The end of the file counts as cached, because a read there does not block.
        NowaitRead::Bytes(_) | NowaitRead::End => Some(true),
        NowaitRead::Cold => Some(false),
        NowaitRead::Unknown => None,
    }
}

/// The result of a non-blocking read.
enum NowaitRead {
    Bytes(usize),
    End,
    /// The data is not in the page cache, or the non-blocking read failed. A blocking read is
    /// needed.
    Cold,
    /// The kernel or the file system does not support non-blocking reads.
    Unknown,
}

fn read_once(file: FileRef<'_>, buffer: &mut [u8], position: u64) -> NowaitRead {
    let read = || {
        let parts = &mut [IoSliceMut::new(buffer)];
        rustix::io::preadv2(file.descriptor(), parts, position, ReadWriteFlags::NOWAIT)
    };
    match retry_on_intr(read) {
        // Confirm the end of the file from its length, because Linux 5.9 and 5.10 also return 0 if
        // the read would block.
        Ok(0) if file.len().is_ok_and(|len| position >= len) => NowaitRead::End,
        Ok(0) => NowaitRead::Cold,
        Ok(count) => NowaitRead::Bytes(count),
        Err(Errno::OPNOTSUPP | Errno::NOSYS | Errno::INVAL) => NowaitRead::Unknown,
        // Treat any other error as a page cache miss. If the fault is real, the subsequent blocking
        // read reports it.
        Err(_) => NowaitRead::Cold,
    }
}

/// How many pages of the range are in the page cache: `cachestat`, Linux 6.5.
#[allow(unsafe_code)]
fn cached_pages(file: BorrowedFd<'_>, offset: u64, len: u64) -> io::Result<u64> {
    /// The Linux system call number of `cachestat`, which is the same on all architectures that use
    /// the common system call table.
    const SYS_CACHESTAT: libc::c_long = 451;
    let range = [offset, len];
    let mut statistics = [0_u64; 5];
    // SAFETY: the call reads two u64 (`struct cachestat_range`) and writes five
    // (`struct cachestat`), both of which live through it; the descriptor is open because `file` is
    // borrowed.
    let result = unsafe {
        libc::syscall(
            SYS_CACHESTAT,
            file.as_raw_fd(),
            range.as_ptr(),
            statistics.as_mut_ptr(),
            0_u32,
        )
    };
    if result == 0 { Ok(statistics[0]) } else { Err(io::Error::last_os_error()) }
}

pub(super) fn read_nowait(
    file: FileRef<'_>,
    buffer: &mut [u8],
    offset: u64,
) -> io::Result<Option<usize>> {
    let mut filled = 0;
    while filled < buffer.len() {
        match read_once(file, &mut buffer[filled..], offset + filled as u64) {
            NowaitRead::Bytes(count) => filled += count,
            NowaitRead::End => break,
            NowaitRead::Cold => return Ok(None),
            // The file system lacks non-blocking reads: check the page cache with `cachestat`, and
            // use an ordinary read if the range is cached.
            NowaitRead::Unknown => {
                let is_cached = is_cached(file, offset, buffer.len() as u64);
                return is_cached.then(|| file.read_blocking(buffer, offset)).transpose();
            }
        }
    }
    Ok(Some(filled))
}

/// Reads with `O_DIRECT`. Where the file system does not support that, the pages that the read
/// loaded are dropped again.
pub(crate) fn read_uncached(
    file: FileRef<'_>,
    buffer: &mut [u8],
    position: u64,
) -> io::Result<usize> {
    match read_direct(file.descriptor(), buffer, position) {
        Err(Errno::INVAL | Errno::OPNOTSUPP) => {}
        outcome => return outcome.map_err(|error| file.failed("read")(error.into())),
    }
    fcntl_setfl(file.descriptor(), OFlags::empty())
        .map_err(|error| file.failed("read")(error.into()))?;
    // Both `fadvise` calls are hints, so a failure does not affect the read. The first disables
    // read-ahead for this descriptor.
    let _ = fadvise(file.descriptor(), 0, None, Advice::Random);
    let was_cached = is_cached(file, position, buffer.len() as u64);
    let read = file.read_blocking(buffer, position)?;
    if !was_cached && let Some(len) = NonZeroU64::new(read as u64) {
        let _ = fadvise(file.descriptor(), position, Some(len), Advice::DontNeed);
    }
    Ok(read)
}

fn read_direct(file: BorrowedFd<'_>, buffer: &mut [u8], position: u64) -> Result<usize, Errno> {
    fcntl_setfl(file, OFlags::DIRECT)?;
    let before = (position % DIRECT_ALIGNMENT as u64) as usize;
    let len = (before + buffer.len()).next_multiple_of(DIRECT_ALIGNMENT);
    let mut memory = vec![0_u8; len + DIRECT_ALIGNMENT];
    let padding = memory.as_ptr().addr().wrapping_neg() % DIRECT_ALIGNMENT;
    let blocks = &mut memory[padding..padding + len];
    let mut filled = 0;
    // Stop after a read that ends inside a block, because it has reached the end of the file.
    while filled < len && filled % DIRECT_ALIGNMENT == 0 {
        let at = position - before as u64 + filled as u64;
        match retry_on_intr(|| rustix::io::pread(file, &mut blocks[filled..], at))? {
            0 => break,
            count => filled += count,
        }
    }
    let count = filled.saturating_sub(before).min(buffer.len());
    buffer[..count].copy_from_slice(&blocks[before..before + count]);
    Ok(count)
}
