//! Cluster operations implemented as a client of the Kafka protocol. All of them also work on
//! Apache Kafka, except writing topic copies that preserve offsets, and erasing a key.
//!
//! - [`balance`] plans and carries out moves of replicas and leaders.
//! - [`placement`] chooses the brokers for new replicas.
//! - [`stop_check`] tells what the stop of one node would break.
//! - [`loss`] gives up records that no replica has.
//! - [`erasure`] erases one key of a topic with key versions.
//! - [`doctor`] looks for settings and usage that will cause trouble.
//! - [`delete_protection`] finds the brokers that do not protect a protected topic.
//! - [`group_batches`] reads many groups with a few requests.
//! - [`acls`] finds the ACLs that apply to no request.
//! - [`passwords`] replaces all SCRAM passwords of a user with one.
//! - [`backup`] copies a running cluster to a directory, and restores it.
//! - [`mirror`] copies another cluster with its offsets, and switches over.
//! - [`planner`] checks a restore or a switch-over against its target, before either writes.
//! - [`remote_metadata`] reads and repairs the metadata of tiered storage.
//! - [`exact`] writes the copies of a restore or a mirror.
//!
//! Each operation reads the cluster's state into plain data, such as an [`Inventory`], and makes
//! its decisions in pure functions. Every operation that changes a cluster can be interrupted and
//! run again.
//!
//! **Out of scope:** terminal output, and the processes and files of nodes.

pub mod acls;
pub mod backup;
pub mod balance;
pub mod broker_lists;
pub mod delete_protection;
pub mod doctor;
pub mod erasure;
mod error;
pub mod exact;
pub mod group_batches;
mod groups;
mod inventory;
pub mod loss;
pub mod mirror;
mod partition_log;
pub mod passwords;
pub mod placement;
pub mod planner;
mod registry;
pub mod remote_metadata;
mod share_state;
pub mod stop_check;

pub use error::{Error, Result};
pub use inventory::{Inventory, LogDirectory, TopicSettings};

/// Receives progress reports from a long-running operation.
pub trait Observer {
    /// Shows a message to the user.
    fn say(&mut self, sentence: &str);

    /// Reports the operation's progress: `done` of `total` units are finished. `unit` is a plural
    /// noun, such as "records".
    fn progress(&mut self, unit: &str, done: u64, total: u64);
}
