//! Process control: environment variables, the controlling terminal, the parent process, and terminating other processes.

use std::io;

use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::Errno;
use rustix::process::{
    Pid, PidfdFlags, Signal, getpid, getppid, kill_process, pidfd_open, setsid as new_session,
};

/// Reads an environment variable, for configuration that is loaded before a runtime exists. `None` if unset or not UTF-8.
#[must_use]
pub fn read_variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

/// Detaches from the controlling terminal, so that a hangup or Ctrl-C no longer affects this process.
///
/// # Errors
/// If the process is a process group leader.
pub fn leave_terminal() -> io::Result<()> {
    new_session()?;
    Ok(())
}

/// Asks a process to end (SIGTERM).
///
/// # Errors
/// If the process does not exist or belongs to another user.
pub fn terminate(pid: u32) -> io::Result<()> {
    let pid = i32::try_from(pid).ok().and_then(Pid::from_raw).ok_or(io::ErrorKind::InvalidInput)?;
    Ok(kill_process(pid, Signal::TERM)?)
}

/// From now on this process gets SIGTERM when the one that started it ends, in whatever way.
///
/// `PR_SET_PDEATHSIG` is unsuitable: it fires when the parent *thread* exits, and test runners often spawn from short-lived threads.
///
/// # Errors
/// When the system has no thread left, or the parent is gone already.
pub fn end_with_parent() -> io::Result<()> {
    let parent = getppid().ok_or(io::ErrorKind::NotFound)?;
    let watched = pidfd_open(parent, PidfdFlags::empty())?;
    // If the parent has exited, its pid may have been reused.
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
