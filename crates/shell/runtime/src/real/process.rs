//! Process control: environment variables, the controlling terminal, the parent process, and
//! terminating other processes.

use std::io;

use rustix::io::Errno;
use rustix::process::{
    Pid, Signal, geteuid, kill_process, setsid as new_session, test_kill_process,
};

use crate::os::signal_at_parent_exit;

/// Reads an environment variable, for configuration that is loaded before a runtime exists. `None`
/// if unset or not UTF-8.
#[must_use]
pub fn read_variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

/// Detaches from the controlling terminal, so that a hangup or Ctrl-C no longer affects this
/// process.
///
/// # Errors
/// If the process is a process group leader.
pub fn leave_terminal() -> io::Result<()> {
    new_session()?;
    Ok(())
}

/// The effective user id of this process.
#[must_use]
pub fn user_id() -> u32 {
    geteuid().as_raw()
}

/// Whether a process of any user has this id.
#[must_use]
pub fn process_exists(pid: u32) -> bool {
    i32::try_from(pid)
        .ok()
        .and_then(Pid::from_raw)
        .is_some_and(|pid| test_kill_process(pid) != Err(Errno::SRCH))
}

/// Asks a process to end (SIGTERM).
///
/// # Errors
/// If the process does not exist or belongs to another user.
pub fn terminate(pid: u32) -> io::Result<()> {
    let pid = i32::try_from(pid).ok().and_then(Pid::from_raw).ok_or(io::ErrorKind::InvalidInput)?;
    Ok(kill_process(pid, Signal::TERM)?)
}

/// Arranges for this process to receive SIGTERM when its parent process exits for any reason.
///
/// # Errors
/// When the system has no thread left, or the parent is gone already.
pub fn end_with_parent() -> io::Result<()> {
    signal_at_parent_exit(Signal::TERM)
}
