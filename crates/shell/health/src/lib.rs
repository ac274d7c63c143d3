//! Assesses a cluster's health from the client side, for `headwater status`, `headwater cluster`
//! and the console. It covers nodes and partitions ([`View`]), information that could not be
//! obtained ([`unknown`]), the causes of leaderless partitions, log directory problems, damaged and
//! tiered replicas, and a node's metrics text.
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
