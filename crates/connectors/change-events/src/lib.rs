//! Shared code with which the change data capture connectors produce change events in Debezium's
//! format.
//!
//! [`definitions`] and [`CommonSettings`] have the settings that Debezium's connectors have in
//! common. [`Envelopes`] makes change events, tombstones, transaction boundaries and heartbeats.
//! [`values`] and [`time`] have the representations of column values, and a [`Mapper`] truncates or
//! masks one column. [`ColumnRules`] chooses a table's columns and mappers. [`SnapshotQueue`] turns
//! signals and requested repairs into incremental snapshots. [`gaps`] has the reports of changes
//! that have no events, and [`fingerprints`] detect them across restarts. A [`SnapshotGuard`] ends a
//! snapshot that is in the way of other sessions. For a source of SQL, [`captured_columns`] has the
//! column lists, and [`isolation`] lets one table fail alone. [`changed_values`] stops a table at a
//! value that its event cannot hold. [`LogMarks`] prove how current a stream is.
//!
//! Invariants
//! - Schemas and values equal those of Debezium [`DEBEZIUM_VERSION`]. Each connector's conformance
//!   suite compares them.
//!
//! Out of scope for this crate: specific databases, their protocols and offsets, and the fields
//! that they add to an event's `source` block.

mod batch;
pub mod captured_columns;
pub mod changed_values;
mod chunk_backoff;
mod column_choice;
pub mod column_names;
mod column_rules;
pub mod definitions;
mod envelope;
pub mod fingerprints;
pub mod gaps;
pub mod identities;
pub mod isolation;
pub mod kafka_signals;
mod log_marks;
mod mappers;
mod patterns;
pub mod provisioning;
mod settings;
mod signals;
mod snapshot_guard;
pub mod time;
mod unavailable;
pub mod values;
pub mod verification;
mod warnings;

pub use batch::{Batch, POLL_WAIT, Timer};
pub use chunk_backoff::{CHUNK_TIMEOUT, ChunkBackoff};
pub use column_rules::ColumnRules;
pub use envelope::{
    Change, DEBEZIUM_VERSION, Envelopes, KeyedRow, Operation, SnapshotMarker, Topic,
    envelope_schema, partition, source_schema, times, transaction_block, transaction_block_schema,
};
pub use headwater_connect_data::transforms::Adjustment;
pub use log_marks::LogMarks;
pub use mappers::{ColumnDescription, Mapper, Mappers};
pub use patterns::{Filter, Patterns, topic_name};
pub use settings::{CommonSettings, Truncation};
pub use signals::{SnapshotQueue, SnapshotRequest};
pub use snapshot_guard::{LOCK_BACKOFF, SnapshotGuard, SnapshotSession, count_repeated_scan};
pub use unavailable::UnavailableValue;
pub use warnings::{list, unmatched_entries_warning};
