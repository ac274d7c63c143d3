//! The rules and formats of tiered storage (KIP-405).
//!
//! ```text
//! __remote_log_metadata → Catalog: every segment and its state
//!   + a replica's leader epochs → RemoteLog: which segment serves which offsets
//!   + settings and the time → policy: the log start offset, and what to copy and delete
//! append rates, the backlog and free space → pacing: how fast to copy
//! ```
//!
//! Invariants
//! - Only a segment in the state COPY_SEGMENT_FINISHED serves offsets, and only those on which its
//!   leader epochs match the replica's.
//! - A segment is deleted only if no offset from the log start offset on needs it, or if tiering
//!   was disabled.
//! - A segment is deleted only by a node whose data directory is the current one (`claim`).
//! - Offsets without a segment are skipped only if the metadata records their deletion.
//!
//! The remote log metadata records use Apache Kafka's format, and the stored objects (`layout`) use
//! the format of Aiven's tiered storage plugin. The crate `remote` does the I/O.

mod catalog;
pub mod claim;
pub mod layout;
pub mod pacing;
pub mod policy;
pub mod records;
mod remote_log;
mod segment;
pub mod window;

pub use catalog::{Catalog, PartitionSegments, ReplayError};
pub use remote_log::{RemoteLog, Span, corrected_epochs, earlier_epochs};
pub use segment::{RemoteSegment, SegmentState};
