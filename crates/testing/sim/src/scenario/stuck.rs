//! The liveness failures of a single-node scenario.

use crate::client::Lost;
use crate::server::Phase;

/// Why a scenario does not finish after its faults have ended.
#[derive(Debug, thiserror::Error)]
pub(super) enum Stuck {
    #[error("the node does not start: {reason}")]
    StartFailed { reason: String },
    #[error("the node does not start in time")]
    StartTimedOut,
    #[error("the node does not shut down cleanly: {0:?}")]
    Shutdown(Phase),
    #[error("clients do not finish; the node: {0:?}")]
    Clients(Phase),
    #[error("moves between directories do not finish")]
    MovesTimedOut,
    #[error("describing the log directories: {0}")]
    DescribeLogDirs(Lost),
    #[error("the final reader does not finish")]
    ReadTimedOut,
    #[error("the final reader: {0}")]
    ReadFailed(Lost),
}
