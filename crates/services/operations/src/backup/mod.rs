//! Copies a running cluster to a directory, and restores it.
//!
//! ```text
//! manifest.json                      topics, settings, group offsets, ACLs and the checksums of all files; written last
//! progress.json                      the same for a run that has not ended, so that the next one continues
//! runs/SHA256.json                   the offsets, settings, quotas and ACLs of each run
//! topics/ID/PARTITION/OFFSET.log     committed records with their original offsets, as Kafka's record batches
//! ```
//!
//! A backup's data files never change once a manifest lists them, so an interrupted run leaves the
//! previous backup intact.

mod batch_reader;
mod chunk_reader;
pub(crate) mod cluster_state;
pub(crate) mod commit_metadata;
mod commit_pause;
mod consistency_point;
mod contents;
mod copy;
mod damage;
mod deliveries;
mod directory;
mod erasures;
mod exact;
mod hashed_file;
mod history;
mod identity;
pub(crate) mod manifest;
mod outage;
mod periods;
mod plan;
mod reconcile;
mod records;
mod references;
mod replay;
mod restore;
mod save;
mod saved_state;
mod scan;
pub(crate) mod settings;
mod state;
mod topics;
mod transfer;
mod unread_groups;
mod upload_backlog;
mod uploads;
mod verify;
mod versions;

pub use plan::{RestoreOptions, RestorePlan, TopicRestore};
pub use restore::restore;
pub use save::{BackupReport, backup};
pub use state::{Difference, StateKind, StateOptions, StatePlan, restore_state};
pub use topics::being_restored;
pub use verify::{Verification, verify};

/// Describes the data that backups never include.
pub const OMITTED: &str =
    "SCRAM credentials, delegation tokens, broker settings, and open or aborted transactions";
/// The default names of the topics that store the state of Connect and the SQL service.
const SERVICE_TOPICS: [&str; 3] =
    ["_headwater-connect-configs", "_headwater-connect-offsets", "_headwater-sql-default_-catalog"];

/// User-facing messages that describe the data missing from a backup.
type Losses = std::collections::BTreeSet<String>;
