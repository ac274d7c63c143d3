//! A cluster's health as a client sees it, for `headwater status`, `headwater cluster` and the console: its nodes and partitions
//! ([`View`]), what such a view lacks ([`unknown`]), why a partition has no leader, when a log directory needs attention,
//! which replicas are damaged, the state of tiered replicas, and the text of a node's metrics.
//!
//! This crate neither displays its findings nor fetches the metrics; its callers do.

mod directory;
mod integrity;
mod leaderless;
mod samples;
mod tiers;
pub mod unknown;
mod view;
pub mod words;

pub use directory::Directory;
pub use integrity::{IntegrityReport, PartitionRange};
pub use leaderless::LeaderlessCause;
pub use samples::Samples;
pub use tiers::{TierProblem, TierReport, TierSizes, TieredReplica};
pub use view::{Member, Placed, View, address};

/// The severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Severity {
    /// Needs attention, but the node is still healthy.
    Warning,
    /// The node is not healthy.
    Problem,
}
