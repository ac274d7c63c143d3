//! Signals, limits and the name of the machine.

use crate::Signal;
use crate::sync::{Either3, select3};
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

/// Whether to handle SIGHUP: not if it was ignored at startup, as under `nohup`. Installing a handler changes the disposition, so it is
/// read once, beforehand.
fn obeys_hangup() -> bool {
    static OBEYS: OnceLock<bool> = OnceLock::new();
    const SIGHUP_BIT: u64 = 1;
    *OBEYS.get_or_init(|| {
        let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
        let ignored = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
        let ignored = ignored.and_then(|set| u64::from_str_radix(set.trim(), 16).ok()).unwrap_or_default();
        ignored & SIGHUP_BIT == 0
    })
}

pub(crate) fn host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

pub(crate) fn boot_id() -> Option<String> {
    let text = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
    Some(text.trim().to_owned()).filter(|id| !id.is_empty())
}

/// Raises the limit of open files to what the process may have; returns the new limit (`u64::MAX` for none).
///
/// # Errors
/// Any OS error.
pub fn raise_open_file_limit() -> io::Result<u64> {
    use rustix::process::{Resource, getrlimit, setrlimit};
    let mut limit = getrlimit(Resource::Nofile);
    if limit.current != limit.maximum {
        limit.current = limit.maximum;
        setrlimit(Resource::Nofile, limit)?;
    }
    Ok(limit.current.unwrap_or(u64::MAX))
}
