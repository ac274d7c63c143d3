//! The OS operations, implemented with Linux-specific system calls.

pub(crate) mod native;
mod page_cache;
mod pipe_reader;

use std::io;
use std::os::fd::BorrowedFd;
use std::path::PathBuf;
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, poll};
use rustix::fs::FallocateFlags;
use rustix::io::Errno;
use rustix::net::{SendFlags, sockopt};
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, set_parent_process_death_signal};

use super::{Calls, Length, WaitForExit};
use crate::os::FileRef;

pub(super) struct Linux;

impl Calls for Linux {
    fn is_cached(&self, file: FileRef<'_>, offset: u64, len: u64) -> bool {
        page_cache::is_cached(file, offset, len)
    }

    fn read_nowait(
        &self,
        file: FileRef<'_>,
        buffer: &mut [u8],
        offset: u64,
    ) -> io::Result<Option<usize>> {
        page_cache::read_nowait(file, buffer, offset)
    }

    fn reserve_blocks(&self, file: BorrowedFd<'_>, len: u64, length: Length) -> Result<(), Errno> {
        let flags = match length {
            Length::Keep => FallocateFlags::KEEP_SIZE,
            Length::Extend => FallocateFlags::empty(),
        };
        rustix::fs::fallocate(file, flags, 0, len)
    }

    fn send_file(
        &self,
        socket: BorrowedFd<'_>,
        file: BorrowedFd<'_>,
        mut offset: u64,
        len: usize,
    ) -> Result<usize, Errno> {
        rustix::fs::sendfile(socket, file, Some(&mut offset), len)
    }

    fn send_flags(&self, more: bool) -> SendFlags {
        if more { SendFlags::NOSIGNAL | SendFlags::MORE } else { SendFlags::NOSIGNAL }
    }

    #[allow(unsafe_code)]
    fn use_batch_scheduling(&self) {
        let no_priority = libc::sched_param { sched_priority: 0 };
        // SAFETY: the call reads one `sched_param`, which outlives it; 0 is the calling thread. A
        // raw system call is used because musl's wrapper always fails.
        unsafe {
            libc::syscall(
                libc::SYS_sched_setscheduler,
                0,
                libc::SCHED_BATCH,
                &raw const no_priority,
            );
        }
    }

    /// Returns a function that waits on a pidfd until the parent process exits. `PR_SET_PDEATHSIG`
    /// is unsuitable: it fires when the parent *thread* exits, and test runners often spawn from
    /// short-lived threads.
    fn watch_parent(&self, parent: Pid) -> io::Result<WaitForExit> {
        let watched = pidfd_open(parent, PidfdFlags::empty())?;
        Ok(Box::new(move || {
            while let Err(Errno::INTR) = poll(&mut [PollFd::new(&watched, PollFlags::IN)], None) {}
        }))
    }

    fn become_dependent_child(&self) -> io::Result<()> {
        set_parent_process_death_signal(Some(Signal::KILL))?;
        // The OOM score is only a hint, so a failed write is ignored.
        let _ = std::fs::write("/proc/self/oom_score_adj", "1000");
        Ok(())
    }

    fn set_send_timeout(&self, socket: BorrowedFd<'_>, timeout: Duration) -> io::Result<bool> {
        sockopt::set_tcp_user_timeout(
            socket,
            u32::try_from(timeout.as_millis()).unwrap_or(u32::MAX),
        )?;
        Ok(true)
    }

    fn executable(&self) -> PathBuf {
        "/proc/self/exe".into()
    }
}
