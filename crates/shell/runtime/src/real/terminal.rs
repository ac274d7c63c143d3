//! The size of the terminal.

use std::os::fd::AsRawFd as _;

/// The width of the terminal attached to standard output or standard error; `None` without a
/// terminal.
#[allow(unsafe_code)]
pub fn terminal_columns() -> Option<u16> {
    let streams = [std::io::stdout().as_raw_fd(), std::io::stderr().as_raw_fd()];
    streams.into_iter().find_map(|stream| {
        // SAFETY: a `winsize` consists of four integers, so all zeros is a valid value.
        let mut size: libc::winsize = unsafe { std::mem::zeroed() };
        // SAFETY: the call writes at most one `winsize`, which outlives it; an invalid descriptor
        // only causes an error.
        let found = unsafe { libc::ioctl(stream, libc::TIOCGWINSZ, &raw mut size) } == 0;
        (found && size.ws_col > 0).then_some(size.ws_col)
    })
}
