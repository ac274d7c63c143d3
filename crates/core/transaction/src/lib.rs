//! The transaction coordinator as a replicated machine: who writes under a transactional id, and how far its transaction is.
//!
//! One [`Shard`] holds what one partition of `__transaction_state` adds up to, as a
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
//! The decision is in the log before the first marker leaves: [`Effect::WriteMarkers`] starts when the record of the prepared
//! state is committed, and a coordinator that has loaded its partition starts it again for all that were prepared.
//!
//! A client speaks one of two protocols, and its requests' versions say which. In the first one (`transaction.version` 0 and 1)
//! an epoch lasts for as long as the producer lives. In the second one (KIP-890) each end of a transaction raises it, so that
//! a late request of the transaction before is refused. Epochs end at 32,766; then the producer gets a new id.
//!
//! Invariants: one producer at a time may write under a transactional id; epochs of a producer id do not go back; a prepared
//! transaction never changes its outcome; replaying the log gives the same transactions, but for what is soft.
//!
//! What it does not know: logs, connections, clocks, where partitions are led, and where new producer ids come from. An
//! operation that needs one and has none is answered with [`Refusal::NeedsProducerId`].
//!
//! Semantics come from `TransactionCoordinator`, `TransactionMetadata` and `TransactionStateManager` of Apache Kafka 4.3.1. Kafka
//! changes its state when a record is committed and refuses requests in between with CONCURRENT_TRANSACTIONS. Here the
//! state changes with the append and answers wait for the commit, so those requests are answered a little later instead.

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
mod operation;
mod record;
mod state;
mod timers;
mod transaction;

pub use config::TransactionConfig;
pub use event::{Event, EventKind};
pub use list::{ListTransactions, ListedTransaction};
pub use operation::{
    AbortTimedOut, AddPartitions, ConfirmLeadership, Context, Decision, DescribeTransaction, Effect,
    EndTransaction, InitProducerId, MarkersWritten, Outcome, Refusal, Soft, VerifyPartitions, WriteMarkers,
};
pub use record::TransactionRecord;
pub use state::Shard;
pub use transaction::{EPOCH_PER_TRANSACTION, ProducerIdAndEpoch, Transaction, TransactionState};
