//! One partition's log on a disk: segments, indexes, checkpoints, producer state, recovery.
//!
//! All files have the formats and names of Apache Kafka 4.3.1, so Kafka's tools can read them, and
//! either broker can open the other's logs after a clean shutdown.
//!
//! Invariants
//! - Batch offsets increase; only compaction leaves gaps. Records below the durable offset survive
//!   a power loss, in their segments or in the log directory's [`journal`].
//! - A failed append changes nothing. If its write cannot be rolled back, the log rejects all
//!   further changes.
//! - An append does not sync: a [`SyncPlan`] lists the files that a committer syncs without the
//!   log's lock. Only a checkpoint advances the recovery point, and startup checks only the data
//!   after it.
//! - Recovery truncates torn tails, reports the removed data and keeps it for a while (`aside.rs`).
//!   It never truncates valid batches that were acknowledged as durable.
//! - A verified read never returns a damaged batch and never skips one. The batches around known
//!   [`Damage`] stay readable.
//! - A segment that the manifest lists and the directory lacks is [`Damage`]. It does not move the
//!   log start offset.
//! - In a tiered log, the records from the log start offset to the first segment are in remote
//!   storage. Their leader epochs are kept.
//! - An empty log costs a directory and a small struct. Files are opened at first use and closed by
//!   [`Log::close_idle`].
//!
//! A topic with key versions also has an index of its [`keys`], which is derived from the log.
//!
//! This crate has no replication, clock or threads; the caller passes the high watermark and the
//! time. All I/O goes through [`Disk`].
//!
//! A segment is shared with readers ([`ReadPlan`], [`TimeSearch`]) and has its own lock, so lookups
//! need not hold the log's lock. Index entries are buffered in memory and written in groups;
//! recovery rebuilds those that a crash loses.

pub mod aside;
pub mod checkpoint;
pub mod compact;
pub mod config;
mod damage;
pub mod dir;
pub mod epochs;
pub mod error;
mod index;
pub mod journal;
pub mod keys;
mod lock;
mod log;
mod manifest;
pub mod names;
pub mod producer;
mod segment;
mod sweep;

pub use aside::{AsideKind, SetAside};
pub use config::LogConfig;
pub use damage::{Damage, is_accepted_loss};
pub use error::{LogError, ReadError};
pub use headwater_disk as disk;
pub use headwater_disk::{Disk, DiskFile, MemDisk, OpenMode, ReadMode};
pub use index::exported::SegmentIndexes;
pub use log::{
    Append, AppendContext, AppendError, Appended, BatchSearch, DeletableSegment, ExportedSegment,
    Found, Inspection, Log, LogPrefix, LogSlice, OpenContext, ReadPlan, Reason, RecoveryReport,
    Removal, Repair, RepairError, Repaired, Salvage, SyncPlan, TimeSearch, Uncopied,
    recover_replaced_logs,
};
pub use producer::AbortedTransaction;
pub use producer::check::{Origin, ProducerError};
pub use segment::TimestampOffset;
pub use segment::integrity::Verification;
pub use segment::recover::Truncation;
pub use segment::sync::SyncKind;
