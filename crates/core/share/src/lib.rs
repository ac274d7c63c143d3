//! Share groups (KIP-932): the delivery state of a share partition, and the share coordinator that
//! stores it.
//!
//! - [`SharePartition`] is a stepping machine at the leader of a topic partition, one for each
//!   share group. It decides which offsets a fetch acquires and what an acknowledgement changes,
//!   and queues [`Action`]s for its driver.
//! - [`ShareSessions`] are a broker's share sessions. Acquisition locks belong to a session, not to
//!   group membership.
//! - [`state::Shard`] is the replicated machine of one partition of `__share_group_state`, in
//!   Apache Kafka's format.
//!
//! Invariants:
//! - An offset is acquired by at most one member at a time.
//! - An acknowledgement succeeds only after its state is committed, so an accepted record is never
//!   delivered again.
//! - With a dead-letter topic, a rejected or exhausted record is archived only after its dead
//!   letter is committed.
//! - With ordering by key, a record is not acquired before every earlier record of its key is
//!   finished and stored.
//! - Back-off, ordering, delivery times and dead letters only choose which offsets are acquired,
//!   and when. They add nothing to the protocol or to the stored format.
//!
//! Out of scope: logs, record formats, connections, clocks, and group membership, which is in
//! `headwater_group`.

mod error;
mod key;
mod partition;
mod session;
pub mod state;
mod stored;

pub use error::{ShareError, client_error};
pub use key::SharePartitionKey;
pub use partition::{
    AckTicket, AcknowledgeType, Acknowledgement, AcquireMode, AcquireRequest, Action, Backoff,
    Backoffs, DELIVER_AT_HEADER, DeadLetter, DeadLetterCause, FetchPosition, LogBatch,
    MAX_UNFINISHED_RECORDS, Now, PartitionConfig, PartitionStats, RecordInfo, SharePartition,
    key_hash, parse_deliver_at, validate_acknowledgements,
};
pub use session::{SessionFetch, SessionKey, ShareSessions};
pub use stored::{StateBatch, StateWrite, delivery_state};
