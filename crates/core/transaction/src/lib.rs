//! The transaction coordinator as a replicated state machine: the producer and the transaction
//! state of each transactional id.
//!
//! A [`Shard`] is the state of one partition of `__transaction_state`, as a
//! [`Machine`](headwater_coordinator::Machine). A transaction goes through these states:
//!
//! ```text
//!            AddPartitionsToTxn         EndTxn                    markers are written
//! Empty ────────────► Ongoing ────────────► PrepareCommit ────────────► CompleteCommit ──► Ongoing …
//!                        │                       or
//!                        └─ time is up, or ─► PrepareAbort  ────────────► CompleteAbort  ──► Ongoing …
//!                           a new producer
//! ```
//!
//! The outcome is in the log before the first marker is sent: [`Effect::WriteMarkers`] starts when
//! the record of the prepared state is committed, and a coordinator that loads the partition
//! restarts it for every prepared transaction.
//!
//! A client's request versions select one of two protocols. In V1 (`transaction.version` 0 and 1)
//! an epoch lasts for the producer's lifetime. In V2 (KIP-890) the end of each transaction bumps
//! it, so that a late request of the previous transaction is rejected. After epoch 32,766 the
//! producer gets a new id.
//!
//! Invariants: one producer at a time may write under a transactional id; the epoch of a producer
//! id never decreases; a prepared transaction never changes its outcome; replaying the log
//! reproduces the transactions, except for soft (in-memory) state.
//!
//! Out of scope: log storage, connections, clocks, partition leaders and producer id allocation. An
//! operation that needs a new producer id and was given none returns [`Refusal::NeedsProducerId`].
//!
//! Semantics come from `TransactionCoordinator`, `TransactionMetadata` and
//! `TransactionStateManager` of Apache Kafka 4.3.1. Kafka changes its state when a record is
//! committed, and rejects requests until then with CONCURRENT_TRANSACTIONS. Here the state changes
//! on append and responses wait for the commit, so those requests are delayed slightly instead.

mod add_partitions;
mod complete;
mod config;
mod describe;
mod end_transaction;
mod event;
mod expire;
mod init_producer_id;
mod list;
mod machine;
mod marker_wait;
mod operation;
mod record;
mod state;
mod timers;
mod transaction;

pub use config::TransactionConfig;
pub use event::{Event, EventKind};
pub use list::{ListTransactions, ListedTransaction};
pub use marker_wait::MARKER_WAIT_MS;
pub use operation::{
    AbortTimedOut, AddPartitions, ConfirmLeadership, Context, Decision, DescribeTransaction,
    Effect, EndTransaction, InitProducerId, MarkersWritten, Outcome, Refusal, Soft,
    VerifyPartitions, WriteMarkers,
};
pub use record::TransactionRecord;
pub use state::Shard;
pub use transaction::{EPOCH_PER_TRANSACTION, ProducerIdAndEpoch, Transaction, TransactionState};
