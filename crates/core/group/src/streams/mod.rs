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
//! A task is one partition of a subtopology. Epochs and reconciliation work as in consumer groups.
//! Invariants: an active task has one owner, and a process never has a task twice, in whatever
//! role.
//!
//! Two extensions over Apache Kafka 4.4.0, which use the same record formats: a member that joins
//! an empty group may supply a new topology, and a member that waits for tasks gets a shorter
//! heartbeat interval.

pub mod assignor;
mod check;
mod describe;
mod endpoints;
mod heartbeat;
mod leave;
mod offsets;
mod partition_counts;
mod reconcile;
mod replay;
mod static_members;
mod target;
mod update;

pub use crate::config::streams::StreamsConfig;
pub use crate::record::streams::StreamsRecord;
pub use crate::state::streams::soft::SoftChange;
pub use crate::state::streams::task::{Role, TaskId, TaskOffsets, Tasks};
pub use crate::state::streams::topology::StatusCode;
pub use check::check_heartbeat;
pub use describe::DescribeStreamsGroup;
pub use heartbeat::{HeartbeatResult, StreamsGroupHeartbeat};
pub(crate) use leave::expire;
