//! The errors of the Java worker's process.

use std::io;
use std::process::ExitStatus;
use std::sync::Arc;

/// Why a run of the Java worker failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum RunError {
    #[error("No broker responds: {0:#}.")]
    NoBroker(headwater_client::Error),
    #[error("It cannot be started: {0}.")]
    Spawn(io::Error),
    #[error("The command java was not found (headwater.connect.java.command).")]
    CommandNotFound,
    #[error("It has ended with {0}.")]
    Exited(ExitStatus),
    #[error("It is lost: {0}.")]
    Wait(io::Error),
}

/// Why the Java worker cannot serve requests.
#[derive(Clone, Debug, thiserror::Error)]
pub(super) enum Unavailable {
    #[error("It is starting.")]
    Starting,
    #[error("The leader is changing.")]
    LeaderChanging,
    #[error("{0} It is being restarted; the log has its output.")]
    Restarting(Arc<RunError>),
}
