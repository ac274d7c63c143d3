//! The connectors of MirrorMaker 2: topics, settings and group offsets between two clusters.
//!
//! | File | Job |
//! | --- | --- |
//! | `source/` | copies records; creates topics and partitions; copies topic settings and ACLs; writes offset syncs |
//! | `checkpoint/` | translates the offsets of consumer groups, and commits them in the target |
//! | `heartbeat.rs` | writes heartbeats |
//! | `offset_map.rs` | the translation of one partition's offsets; pure |
//! | `formats.rs` | the bytes of offset syncs, checkpoints and heartbeats |
//! | `cluster.rs`, `flow.rs`, `settings.rs`, `naming.rs` | the two clusters and their clients; the settings; names and filters |
//! | `scanner.rs` | reads records as checksums |
//! | `migration/` | `headwater mirror`: its connectors, its checks of the target, `--verify` and `--apply-settings` |
//!
//! Invariants:
//! - A consumer that starts at a translated offset reads every mirrored record that its group had
//!   not read in the source.
//! - An offset sync is durable before the source offsets of its records are committed.
//! - No pattern selects a topic with the state of Headwater's services.
//! - Only the offset syncs topic is ever written in the source cluster.
//!
//! This crate does not depend on the Connect worker. Mirrored records are written by the worker's
//! producer, so the worker must be connected to the target cluster.

mod checkpoint;
mod cluster;
mod flow;
mod formats;
mod heartbeat;
pub mod migration;
mod msk;
mod naming;
mod offset_map;
mod scanner;
mod settings;
mod source;
#[cfg(test)]
mod tests;

pub use checkpoint::MirrorCheckpoint;
pub use heartbeat::MirrorHeartbeat;
pub use source::MirrorSource;
