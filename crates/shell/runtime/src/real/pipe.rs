//! What the writer of a pipe can learn about its reader.

use std::os::fd::BorrowedFd;

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fs::{FileType, fstat};

/// Whether the bytes that were written to a pipe have been read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PipeState {
    /// All have been read, or the system does not tell a writer of unread bytes.
    Empty,
    /// Some are waiting for the reader.
    Unread,
    /// The reader has closed the pipe without reading all of them.
    Abandoned,
}

/// The state of a pipe, from its writing end; `None` for any other file.
pub fn pipe_state(pipe: BorrowedFd<'_>) -> Option<PipeState> {
    if FileType::from_raw_mode(fstat(pipe).ok()?.st_mode) != FileType::Fifo {
        return None;
    }

    // In this order, a reader that takes the last byte and then leaves has abandoned nothing.
    let mut polled = [PollFd::new(&pipe, PollFlags::OUT)];
    poll(&mut polled, Some(&Timespec::default())).ok()?;
    let is_closed = polled[0].revents().intersects(PollFlags::ERR | PollFlags::HUP);

    Some(match rustix::io::ioctl_fionread(pipe).ok()? {
        0 => PipeState::Empty,
        _ if is_closed => PipeState::Abandoned,
        _ => PipeState::Unread,
    })
}
