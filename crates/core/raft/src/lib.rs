//! KRaft as a state machine without I/O: the quorum that owns the metadata log (KIP-595, 630, 853,
//! 996).
//!
//! Every node, voter or observer, has one [`Raft`] state machine. [`Raft::step`] takes an [`Event`]
//! and produces [`Action`]s, the I/O that the caller must perform in order and report back. The
//! state machine accesses its log through [`RaftLog`], and uses Kafka's [`messages`]. The crate
//! also has the disk formats: `quorum-state` ([`election_state`]), control records ([`control`]),
//! checkpoint files ([`snapshot`]) and the files of a newly formatted directory ([`format`]).
//!
//! # Invariants
//! - The epoch never decreases. It has at most one leader, and a restarted leader does not resume
//!   it.
//! - Epoch, vote and leader are on disk before any message that depends on them is sent.
//! - The high watermark never decreases. A majority of the voters has all records below it on disk,
//!   and those are never truncated.
//! - A voter set takes effect as soon as its record is appended. Voters change one at a time.
//! - A voter never enters the epoch of a quorum that was [recovered](recovery) without it.
//! - An append that failed leaves no trace in the machine.
//!
//! # Not here
//! Clocks, files, sockets, threads and randomness: inputs arrive in [`Now`], and I/O is requested
//! through actions. The machine replicates batches without interpreting metadata records.

pub mod control;
pub mod election_state;
pub mod format;
mod history;
mod log;
mod machine;
pub mod messages;
pub mod recovery;
pub mod snapshot;
pub mod voters;

pub use headwater_base::METADATA_TOPIC;
pub use headwater_replica::LogEnd;

pub use election_state::{ElectionState, QuorumStateError};
pub use history::{Membership, VoterHistory};
pub use log::{LogFailure, RaftLog};
pub use machine::{
    Action, Config, Event, NoResponse, Now, ProposalError, Raft, ReplicaState, Replication,
    RequestId, Role, StartError, Ticket, Timeouts,
};
pub use snapshot::SnapshotId;
pub use voters::{Endpoint, KRaftVersion, ReplicaKey, VoterNode, VoterSet};

/// The metadata log's directory within a log directory.
pub const METADATA_DIR: &str = "__cluster_metadata-0";
/// The largest batch that goes into the metadata log (`KafkaRaftClient.MAX_BATCH_SIZE_BYTES`), in
/// bytes.
pub const MAX_BATCH_BYTES: usize = 8 * 1024 * 1024;
