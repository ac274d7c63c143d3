//! The group coordinator as a replicated state machine: consumer groups of the classic protocol
//! ([`classic`]) and of KIP-848 ([`consumer`]) with online migration between them, share groups
//! ([`share`]), streams groups ([`streams`]), and committed offsets ([`offsets`]).
//!
//! A [`Shard`] is the state of one partition of `__consumer_offsets`. It is a
//! [`Machine`](headwater_coordinator::Machine) whose operations are in `decide.rs`;
//! `headwater_coordinator` describes how they are executed. The module `state` has the data of
//! every group type, and the module of each protocol has its request handlers.
//!
//! For a request that must wait (for other members to join, or for the leader's assignment), the
//! group stores a handle, called a ticket. A later operation uses it to send the response.
//!
//! Invariants: a generation has one leader, which is a member; only members of a generation get its
//! responses; an instance id belongs to one member; a partition of a consumer group has one owner,
//! and is not reassigned until that member has revoked it or is gone; epochs never decrease;
//! offsets change only through records; replaying the log reproduces the stored groups and offsets,
//! and the full state of consumer groups.
//!
//! Slow work (resolving regular expressions) runs outside the coordinator as an effect, and its
//! result is submitted as a new operation.
//!
//! Out of scope: log storage, connections, clocks and authorization. The caller supplies monotonic
//! time for timers and wall-clock time for records.
//!
//! The group coordinator skips `__consumer_offsets` records of unknown types, and leaves them in
//! the log.
//!
//! Semantics come from `GroupMetadataManager`, `ClassicGroup`, `ConsumerGroup` and
//! `OffsetMetadataManager` of Apache Kafka 4.4.0.

mod apply;
pub mod assignor;
mod caller;
pub mod classic;
mod config;
pub mod consumer;
mod decide;
mod decision;
mod delete_groups;
mod describe_groups;
mod event;
mod expire;
mod list_groups;
mod machine;
pub mod offsets;
mod record;
mod refusal;
pub mod regex;
pub mod share;
mod state;
pub mod streams;
mod timers;

pub use caller::Caller;
pub use config::{Bounded, ConsumerConfig, GroupConfig, MigrationPolicy};
pub use decide::{
    CommitOffsets, ConfirmLeadership, ConsumerGroupHeartbeat, DeleteGroup, DescribeConsumerGroup,
    DescribeGroup, FetchOffsets, JoinGroup,
};
pub use decision::{Context, Decision, Soft};
pub use event::{Event, EventKind, Eviction, GroupEvent, Limit};
pub use offsets::CommitTransactionalOffsets;
pub use record::GroupRecord;
pub use state::{Refresh, Shard};
pub use timers::{Deadline, TimerKey};

/// The member id that a client sends before it has one.
pub(crate) const UNKNOWN_MEMBER: &str = "";
