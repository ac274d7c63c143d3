//! The metrics that the quorum task records.

use std::sync::{Arc, Mutex};

use headwater_link::Traffic;
use headwater_raft::Role;
use headwater_runtime::metrics::{Counter, Histogram};

#[derive(Debug, Default)]
pub(crate) struct QuorumMetrics {
    pub(crate) role: Mutex<Role>,
    /// The unclean leader elections that the controller on this node has committed.
    pub(crate) unclean_elections: Counter,
    /// The metadata records that this node has appended as the leader.
    pub(crate) appended_records: Counter,
    /// The records that this node has fetched from a leader's log.
    pub(crate) fetched_records: Counter,
    /// The time from the leader's append of a batch to its commit.
    pub(crate) commit_latency: Histogram,
    /// The Raft requests that this node sends, and their responses.
    pub(crate) traffic: Arc<Traffic>,
}
