//! Rebuilds a quorum from the metadata log of one stopped node. Blocking file I/O is acceptable
//! here, because the node is not running.
//!
//! A recovery takes effect atomically when its snapshot is renamed into place. That snapshot ends
//! beyond the log end and lists this node as the only voter, so the next open of the log drops the
//! old segments, as after a snapshot fetch. Before the rename, only a backup of the log has been
//! written.

mod download;
mod probe;

use std::sync::Arc;

use headwater_base::{LeaderEpoch, METADATA_TOPIC, PartitionIndex, TopicPartition};
use headwater_log::disk::{read_whole, replace_whole};
use headwater_log::{dir, names};
use headwater_metadata::{Image, Provenance};
use headwater_raft::{KRaftVersion, LogEnd, METADATA_DIR, Membership, RaftLog, VoterSet, recovery};
use headwater_runtime::{Disk, Runtime};

use super::config::QuorumConfig;
use super::error::QuorumError;
use super::load::{self, Machines};
use super::{replica, storage};

pub(crate) use download::latest_snapshot;
pub(crate) use probe::{Reply, probe};

/// The state in a stopped node's metadata log, including records that were not known to be
/// committed.
pub(crate) struct StoredReplica {
    pub image: Image,
    pub voters: VoterSet,
    pub end: LogEnd,
    /// The node's latest election epoch; its log may end in an earlier one.
    pub epoch: LeaderEpoch,
    /// Whether a quorum recovery was performed on this node and the node has not been started
    /// since.
    pub is_recovered: bool,
}

impl StoredReplica {
    /// Loads a stopped node's metadata log as startup does, and replays it to the log end offset.
    pub(crate) fn read(
        runtime: &Runtime,
        disk: &Arc<dyn Disk>,
        config: &QuorumConfig,
    ) -> Result<Self, QuorumError> {
        let Machines { raft, mut loader, .. } =
            load::load(Arc::clone(disk), config, replica::now(runtime))?;
        let end = raft.log().end();
        loader.read(raft.log(), end.offset)?;
        drop(loader.take_images());
        Ok(Self {
            image: loader.image().clone(),
            voters: raft.membership().voters.clone(),
            end,
            epoch: raft.election().epoch,
            is_recovered: raft.is_only_voter() && recovery::is_just_recovered(raft.log()),
        })
    }

    /// The directory name for the copy of the metadata log made during quorum recovery. It depends
    /// only on the epoch and end offset, so a repeated recovery reuses it.
    pub(crate) fn copy_name(&self) -> String {
        stray_name(
            u128::from(self.epoch.0.unsigned_abs()) << 64
                | u128::from(self.end.offset.0.unsigned_abs()),
        )
    }

    /// Recovers the metadata quorum from this replica: backs up its metadata log, then writes a
    /// snapshot in which this node is the only voter.
    pub(crate) fn recover(
        &self,
        runtime: &Runtime,
        disk: &Arc<dyn Disk>,
        config: &QuorumConfig,
    ) -> Result<(), QuorumError> {
        let id = recovery::snapshot_id(self.end.offset, self.epoch);
        let (id, mut image) =
            id.zip(headwater_controller::recovery::advanced(&self.image)).ok_or_else(|| {
                QuorumError::Activation("the epochs cannot be raised any further".to_owned())
            })?;
        copy_log(&**disk, &self.copy_name())
            .map_err(QuorumError::io("copying the metadata log"))?;
        image.provenance =
            Provenance { offset: id.end_offset + -1, epoch: id.epoch, ..image.provenance };
        let voters = VoterSet::new([config.raft.local.clone()]);
        let membership = Membership { kraft_version: KRaftVersion::V1, voters };
        storage::write_snapshot(&**disk, id, &image, &membership, runtime.wall_clock_ms())?;
        // Reopen the metadata log, which drops the old segments and verifies that the new snapshot
        // loads.
        Self::read(runtime, disk, config).map(drop)
    }
}

/// Reads the node's latest Raft epoch from its quorum state file and snapshot names, without
/// opening the metadata log; `None` if the node has no such log.
pub(crate) fn stored_epoch(disk: &dyn Disk) -> Result<Option<LeaderEpoch>, QuorumError> {
    if !disk.exists(METADATA_DIR).map_err(QuorumError::io(format!("reading {METADATA_DIR}")))? {
        return Ok(None);
    }
    let of_snapshots = storage::list_snapshots(disk)?.last().map(|id| id.epoch);
    Ok(storage::read_election(disk)?.map(|it| it.epoch).max(of_snapshots))
}

/// Renames the log's directory, so that the node starts without one, and returns the new name.
pub(crate) fn set_aside(runtime: &Runtime, disk: &dyn Disk) -> Result<String, QuorumError> {
    let name =
        stray_name(u128::from(runtime.random_u64()) << 64 | u128::from(runtime.random_u64()));
    dir::mark_deleted(disk, METADATA_DIR, &name)?;
    Ok(name)
}

/// A `-stray` directory name for a copy of the metadata log. Neither Headwater nor Apache Kafka
/// opens or deletes such a directory.
fn stray_name(unique: u128) -> String {
    let partition =
        TopicPartition { topic: METADATA_TOPIC.to_owned(), partition: PartitionIndex(0) };
    names::stray_folder_name(&partition, unique)
}

fn copy_log(disk: &dyn Disk, to: &str) -> std::io::Result<()> {
    if !disk.exists(to)? {
        disk.create_dir(to)?;
    }
    for file in disk.list(METADATA_DIR)?.into_iter().filter(|entry| !entry.is_dir) {
        let bytes = read_whole(disk, &format!("{METADATA_DIR}/{}", file.name), u64::MAX)?;
        replace_whole(disk, &format!("{to}/{}", file.name), &bytes.unwrap_or_default())?;
    }
    disk.sync_dir("")
}
