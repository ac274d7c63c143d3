//! The members of a cluster according to one node's copy of the metadata log, for commands that
//! cannot ask the cluster.
//!
//! A node's local copy of the metadata log may be outdated, and may end with uncommitted records.
//! It is used for warnings and checks before startup.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use headwater_base::config::host_port::HostPort;
use headwater_protocol::metadata::MetadataRecord;
use headwater_raft::control::{self, ControlRecord};
use headwater_raft::{MAX_BATCH_BYTES, METADATA_DIR};
use headwater_records::{BatchView, Scratch, batches};

use super::read_meta_properties;

/// The marker file that shows that a node was removed from its cluster. `cluster remove` writes it
/// into the node's data directory after stopping the node.
pub const REMOVED_FILE: &str = ".headwater_removed";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Membership {
    /// The id of the node that owns the directory.
    pub node_id: i32,
    /// The dynamic voters, with the addresses of their controller listeners.
    pub voters: BTreeMap<i32, HostPort>,
    /// The registered brokers.
    pub brokers: BTreeSet<i32>,
    /// The offset of the last batch in the log; `None` if the node has never written one.
    pub last_offset: Option<i64>,
}

impl Membership {
    /// Reads the cluster membership from a directory's newest metadata snapshot and its metadata
    /// log, skipping unreadable data. Returns `None` if the directory is not formatted.
    pub fn read(directory: &Path) -> Option<Self> {
        let node_id = read_meta_properties(directory).ok()??.node_id?;
        let mut membership = Self { node_id, ..Self::default() };
        let log = directory.join(METADATA_DIR);
        if let Some(snapshot) = files(&log, "checkpoint").last() {
            membership.replay(snapshot);
        }
        for segment in files(&log, "log") {
            membership.last_offset = membership.replay(&segment).or(membership.last_offset);
        }
        Some(membership)
    }

    /// Whether a node is a broker or a voter.
    pub fn contains(&self, id: i32) -> bool {
        self.brokers.contains(&id) || self.voters.contains_key(&id)
    }

    /// The brokers and voters except this node.
    pub fn others(&self) -> Vec<i32> {
        let all: BTreeSet<i32> = self.brokers.iter().chain(self.voters.keys()).copied().collect();
        all.into_iter().filter(|id| *id != self.node_id).collect()
    }

    /// Applies the batches of a metadata log or snapshot file, and returns the base offset of the
    /// last batch.
    fn replay(&mut self, file: &Path) -> Option<i64> {
        let bytes = std::fs::read(file).ok()?;
        let mut last_offset = None;
        for batch in batches(&bytes).map_while(Result::ok).take_while(|it| it.verify_crc().is_ok())
        {
            last_offset = Some(batch.header().base_offset.0);
            if batch.header().attributes.is_control() {
                self.apply_control(&batch)
            } else {
                self.apply(&batch)
            }
        }
        last_offset
    }

    fn apply_control(&mut self, batch: &BatchView<'_>) {
        for record in control::decode_batch(batch).unwrap_or_default() {
            let ControlRecord::Voters(voters) = record else { continue };
            let addresses = voters.iter().filter_map(|voter| {
                let first = voter.endpoints.first()?;
                Some((voter.key.node_id.0, HostPort { host: first.host.clone(), port: first.port }))
            });
            self.voters = addresses.collect();
        }
    }

    fn apply(&mut self, batch: &BatchView<'_>) {
        let mut space = Vec::new();
        let Ok(records) = batch.records(&mut Scratch::new(), &mut space, MAX_BATCH_BYTES) else {
            return;
        };
        for value in records.map_while(Result::ok).filter_map(|record| record.value) {
            match MetadataRecord::decode_value(value) {
                Ok(MetadataRecord::RegisterBroker(it)) => self.brokers.insert(it.broker_id),
                Ok(MetadataRecord::UnregisterBroker(it)) => self.brokers.remove(&it.broker_id),
                _ => continue,
            };
        }
    }
}

/// Lists the files in `directory` that have this extension, oldest first. Sorting by name gives
/// that order, because each name begins with a zero-padded offset.
fn files(directory: &Path, extension: &str) -> Vec<PathBuf> {
    let entries =
        std::fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path());
    let mut files: Vec<PathBuf> =
        entries.filter(|it| it.extension().is_some_and(|it| it == extension)).collect();
    files.sort();
    files
}
