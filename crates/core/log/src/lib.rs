//! One partition's log on a disk: segments, indexes, checkpoints, producer state, recovery.
//!
//! All files have the formats and names of Apache Kafka 4.3.1, so that its tools read them and either can go on where
//! the other stopped in order.
//!
//! Invariants
//! - Offsets of batches grow; only compaction leaves holes. What is before the durable offset survives a power loss.
//! - An append that fails changes nothing. A log whose file could not be put right refuses all further changes.
//! - Nothing is synced inside an append: a [`SyncPlan`] says what a committer has to sync, without the log's lock.
//!   Only a checkpoint moves the recovery point, and a start looks only at what lies behind it.
//! - Recovery cuts torn tails, says what it cut and keeps it for a while (`aside.rs`); it never cuts before valid batches
//!   that were promised.
//! - A verified read never returns a damaged batch and never skips one. The batches around known [`Damage`] stay readable.
//! - A segment that the manifest lists and the directory lacks is [`Damage`]. It does not move the log start offset.
//! - An empty log is a folder and a small struct. Files are opened at first use and given back by
//!   [`Log::close_idle`].
//!
//! What it does not know: replication, high watermarks beyond those it is told, clocks (time comes in), threads. It
//! calls out through [`Disk`] only.
//!
//! Not obvious: a segment is shared with readers ([`ReadPlan`], [`TimeSearch`]) and locks itself, so lookups need not hold the log.
//! Index entries wait in memory and reach their files in groups; a crash loses some, and recovery makes them again.
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod aside;
pub mod checkpoint;
pub mod compact;
pub mod config;
mod damage;
pub mod dir;
pub mod epochs;
pub mod error;
mod index;
mod lock;
mod log;
mod manifest;
pub mod names;
pub mod producer;
mod segment;
mod sweep;

pub use aside::{AsideKind, SetAside};
pub use config::LogConfig;
pub use damage::Damage;
pub use error::{LogError, ReadError};
pub use headwater_disk as disk;
pub use headwater_disk::{Disk, DiskFile, MemDisk, OpenMode, ReadMode};
pub use log::{
    Append, AppendContext, AppendError, Appended, DeletableSegment, Found, Inspection, Log, LogSlice,
    OpenContext, ReadPlan, Reason, RecoveryReport, Removal, Repair, Repaired, SyncKind, SyncPlan, TimeSearch,
};
pub use producer::AbortedTransaction;
pub use producer::check::{Origin, ProducerError};
pub use segment::TimestampOffset;
pub use segment::integrity::Verification;
pub use segment::recover::Cut;
