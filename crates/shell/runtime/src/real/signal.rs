//! Operating system calls for shutdown signals, process resource limits and the host name.

use crate::sync::{Either3, select3};
use crate::types::Signal;
use std::io;
use std::sync::OnceLock;
use tokio::signal::unix::{SignalKind, signal};

pub(crate) async fn shutdown_signal() -> io::Result<Signal> {
    let obeys_hangup = obeys_hangup();
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut hangup = if obeys_hangup { Some(signal(SignalKind::hangup())?) } else { None };
    let hung_up = async {
        match &mut hangup {
            Some(hangup) => hangup.recv().await,
            None => std::future::pending().await,
        }
    };
    Ok(match select3(interrupt.recv(), terminate.recv(), hung_up).await {
        Either3::First(_) => Signal::Interrupt,
        Either3::Second(_) => Signal::Terminate,
        Either3::Third(_) => Signal::Hangup,
    })
}

/// Whether to handle SIGHUP: not if it was ignored at startup, as under `nohup`. Installing a
/// handler changes the disposition, so it is read once, beforehand.
#[allow(unsafe_code)]
fn obeys_hangup() -> bool {
    static OBEYS: OnceLock<bool> = OnceLock::new();
    // SAFETY: zero is a valid `sigaction`. Without a new action, the call only writes the current
    // one.
    *OBEYS.get_or_init(|| unsafe {
        let mut current: libc::sigaction = std::mem::zeroed();
        libc::sigaction(libc::SIGHUP, std::ptr::null(), &raw mut current) != 0
            || current.sa_sigaction != libc::SIG_IGN
    })
}

/// The name of this machine.
#[must_use]
pub fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// Raises the soft limit on open files to the highest permitted value; returns the new limit
/// (`u64::MAX` for unlimited).
///
/// # Errors
/// Any OS error.
pub fn raise_open_file_limit() -> io::Result<u64> {
    use rustix::process::{Resource, getrlimit, setrlimit};
    let mut limit = getrlimit(Resource::Nofile);
    let highest = limit.maximum.into_iter().chain(crate::os::native::open_file_ceiling()).min();
    if limit.current != highest {
        limit.current = highest;
        setrlimit(Resource::Nofile, limit)?;
    }
    Ok(limit.current.unwrap_or(u64::MAX))
}
