//! Streams groups (KIP-1071): members send their topology, and the coordinator assigns its tasks.
//!
//! | group state | when |
//! |---|---|
//! | Empty | no members |
//! | NotReady | source topics or internal topics are missing, or have the wrong number of partitions |
//! | Assigning | the group epoch is ahead of the target assignment's |
//! | Reconciling | a member has not reached its target assignment |
//! | Stable | all members are reconciled |
//!
//! A task is one partition of a subtopology. Epochs and reconciliation work as in consumer groups. Invariants: an active task has
//! one owner, and a process never has a task twice, in whatever role.
//!
//! Beyond Apache Kafka 4.4.0, with the same records: a member that joins an empty group may bring a new topology, and a member that
//! waits for tasks gets a shorter heartbeat interval.

pub mod assignor;
mod check;
mod config;
mod describe;
mod endpoints;
mod group;
mod heartbeat;
mod leave;
mod member;
mod offsets;
mod partition_counts;
mod reconcile;
mod record;
mod replay;
mod soft;
mod static_members;
mod target;
mod task;
mod topology;
mod update;

pub use check::check_heartbeat;
pub use config::StreamsConfig;
pub use describe::DescribeStreamsGroup;
pub(crate) use group::StreamsGroup;
pub use heartbeat::{HeartbeatResult, StatusCode, StreamsGroupHeartbeat};
pub(crate) use leave::expire;
pub use record::StreamsRecord;
pub use soft::SoftChange;
pub(crate) use soft::SoftState;
pub use task::{Role, TaskId, TaskOffsets, Tasks};

/// Kafka's name for both the group type and the protocol type.
pub(crate) const PROTOCOL: &str = "streams";
