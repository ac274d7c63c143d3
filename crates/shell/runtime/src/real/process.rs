//! What this process has to do with others: its environment, its terminal, its parent, and those that it ends.

use std::io;

use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use rustix::process::{
    Pid, PidfdFlags, Signal, getpid, getppid, kill_process, pidfd_open, setsid as new_session,
};

/// A variable of the environment, for what is configured before there is a ground; none if it is not set, or is no text.
#[must_use]
pub fn read_variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

/// Leaves the terminal: what happens to it, and Ctrl-C on it, no longer concerns this process.
///
/// # Errors
/// When the process leads a group of processes.
pub fn leave_terminal() -> io::Result<()> {
    new_session()?;
    Ok(())
}

/// Asks a process to end (SIGTERM).
///
/// # Errors
/// What the system says: the process is gone, or somebody else's.
pub fn terminate(pid: u32) -> io::Result<()> {
    let pid = i32::try_from(pid).ok().and_then(Pid::from_raw).ok_or(io::ErrorKind::InvalidInput)?;
    Ok(kill_process(pid, Signal::TERM)?)
}

/// From now on this process gets SIGTERM when the one that started it ends, in whatever way.
///
/// The system's own signal for this (`PR_SET_PDEATHSIG`) comes as soon as the *thread* ends that started the process, which test
/// runners often start from short-lived ones.
///
/// # Errors
/// When the system has no thread left, or the parent is gone already.
pub fn end_with_parent() -> io::Result<()> {
    let parent = getppid().ok_or(io::ErrorKind::NotFound)?;
    let watched = pidfd_open(parent, PidfdFlags::empty())?;
    // Else the number may be that of another process by now.
    if getppid() != Some(parent) {
        return Err(io::ErrorKind::NotFound.into());
    }
    std::thread::Builder::new().name("parent".to_owned()).spawn(move || {
        while let Err(Errno::INTR) = poll(&mut [PollFd::new(&watched, PollFlags::IN)], None) {}
        // A signal to oneself always arrives.
        let _ = kill_process(getpid(), Signal::TERM);
    })?;
    Ok(())
}
