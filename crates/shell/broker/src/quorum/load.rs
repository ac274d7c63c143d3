//! Loads the quorum's state machines from disk, ready for an election. All functions block.
//!
//! The newest usable snapshot is loaded first, then the log after it. A damaged snapshot is skipped
//! if the log still reaches back to an older one or to offset 0; the file is kept for diagnosis.
//! The log is scanned for voter changes. Its records are applied once they are known to be
//! committed, which a sole voter knows immediately.

use std::sync::Arc;

use headwater_base::Offset;
use headwater_controller::Bootstrap;
use headwater_controller::missing::missing_on;
use headwater_metadata::Image;
use headwater_raft::snapshot::BOOTSTRAP_FILE_NAME;
use headwater_raft::{Now, Raft, RaftLog, SnapshotId, VoterHistory};
use headwater_runtime::Disk;

use super::config::QuorumConfig;
use super::error::{QuorumError, UnusableSnapshot};
use super::metadata_loader::MetadataLoader;
use super::metadata_log::MetadataLog;
use super::storage;

/// The state loaded at startup for the metadata quorum task: the Raft state machine, the metadata
/// loader and the bootstrap metadata.
pub(super) struct Machines {
    pub raft: Raft<MetadataLog>,
    pub loader: MetadataLoader,
    /// The initial metadata for an empty log.
    pub bootstrap: Bootstrap,
}

/// Loads the metadata log's directory.
pub(super) fn load(
    disk: Arc<dyn Disk>,
    config: &QuorumConfig,
    now: Now,
) -> Result<Machines, QuorumError> {
    storage::create_folder(&*disk)?;
    let election = storage::read_election(&*disk)?;
    let ids = storage::list_snapshots(&*disk)?;
    let mut log = MetadataLog::open(disk.clone(), config.log(), config.power_lost, now.wall_ms)?;

    let mut loader =
        MetadataLoader::new(config.raft.is_controller.then(|| config.controller.clone()));
    let mut history = VoterHistory::new(config.static_voters.clone());
    let snapshot = load_snapshot(&*disk, &ids, log.start_offset(), &mut loader, &mut history)?;
    if let Some(used) = snapshot {
        attach_snapshots(&*disk, &mut log, &ids, used, now.wall_ms)?;
    }

    let from = loader.applied();
    let log_end = log.end().offset;
    log.for_each_batch(from, log_end, |batch| {
        history
            .read(batch)
            .map_err(|error| QuorumError::Record { offset: batch.base_offset, cause: error.into() })
    })?;

    let raft =
        Raft::start(config.raft.clone(), log, history, election, now).map_err(QuorumError::Raft)?;
    if raft.is_only_voter() {
        loader.read(raft.log(), log_end)?;
    }
    // Discard the intermediate images: the first published image is a delta from the empty image.
    drop(loader.take_images());

    let bootstrap = bootstrap(&*disk, config, loader.image())?;
    if raft.is_only_voter() {
        // Check that the feature levels are supported now, before this sole voter elects itself and
        // writes to the metadata log.
        check_features(loader.image(), &bootstrap, config)?;
        let snapshot = snapshot.map_or_else(|| "none".to_owned(), |id| id.to_string());
        tracing::info!(
            snapshot,
            replayed_from = %from,
            %log_end,
            topics = loader.image().topics.len(),
            "metadata loaded"
        );
    } else {
        tracing::info!(
            applied = %from, %log_end, "metadata log opened; looking for the controller"
        );
    }

    Ok(Machines { raft, loader, bootstrap })
}

/// Checks that this node supports the features of the cluster, or of the one that it is about to
/// bootstrap.
pub(super) fn check_features(
    image: &Image,
    bootstrap: &Bootstrap,
    config: &QuorumConfig,
) -> Result<(), QuorumError> {
    let is_new = image.features.metadata_version().is_none();
    let missing = missing_on(
        &config.controller,
        image,
        if is_new { bootstrap.records() } else { &[] },
        &config.waivers,
    );
    if missing.is_empty() { Ok(()) } else { Err(QuorumError::Missing(missing)) }
}

/// Warns if the metadata has ACLs but no authorizer enforces them.
pub(super) fn warn_unenforced_acls(image: &Image, has_authorizer: bool) {
    if !image.acls.is_empty() && !has_authorizer {
        tracing::warn!(
            acls = image.acls.len(),
            "ACLs are stored but not enforced: no authorizer is configured"
        );
    }
}

fn load_snapshot(
    disk: &dyn Disk,
    ids: &[SnapshotId],
    log_start_offset: Offset,
    loader: &mut MetadataLoader,
    history: &mut VoterHistory,
) -> Result<Option<SnapshotId>, QuorumError> {
    let mut damaged = Vec::new();
    for &id in ids.iter().rev().filter(|id| id.end_offset >= log_start_offset) {
        match load_one(disk, id, loader, history) {
            Ok(()) => return Ok(Some(id)),
            Err(why) => {
                tracing::error!(
                    snapshot = %id,
                    why = why.to_string(),
                    "cannot use the metadata snapshot; trying an older one"
                );
                damaged.push((id, why));
            }
        }
    }
    if log_start_offset > Offset::ZERO {
        return Err(QuorumError::NoSnapshot { log_start_offset, damaged });
    }
    Ok(None)
}

/// Loads one metadata snapshot. The loader is unchanged if the snapshot cannot be used.
fn load_one(
    disk: &dyn Disk,
    id: SnapshotId,
    loader: &mut MetadataLoader,
    history: &mut VoterHistory,
) -> Result<(), UnusableSnapshot> {
    let snapshot = storage::read_snapshot(disk, id)?;
    let mut restarted = history.clone();
    restarted.restart_at(id.end_offset, snapshot.header.clone())?;
    loader.load_snapshot(id, snapshot)?;
    *history = restarted;
    Ok(())
}

/// Registers the snapshot that was loaded (`used`) and older snapshots with the metadata log.
/// Snapshots that end before the log start offset are deleted instead.
fn attach_snapshots(
    disk: &dyn Disk,
    log: &mut MetadataLog,
    ids: &[SnapshotId],
    used: SnapshotId,
    now_ms: i64,
) -> Result<(), QuorumError> {
    let (kept, mut outdated): (Vec<_>, Vec<_>) =
        ids.iter().partition(|id| id.end_offset >= log.start_offset());
    for id in kept.into_iter().filter(|id| *id <= used) {
        log.add_snapshot(storage::snapshot_info(disk, id)?);
    }
    if !log.continues(used) {
        tracing::warn!(
            snapshot = %used,
            log_end = %log.end().offset,
            "metadata log restarts at the end of its snapshot"
        );
        outdated.extend(log.restart_at(storage::snapshot_info(disk, used)?, now_ms)?);
    }
    storage::remove_snapshots(disk, &outdated)
}

/// The initial metadata, which is used only if the log has no finalized metadata.version yet.
fn bootstrap(
    disk: &dyn Disk,
    config: &QuorumConfig,
    image: &Image,
) -> Result<Bootstrap, QuorumError> {
    if !config.raft.is_controller || image.features.metadata_version().is_some() {
        return Ok(config.default_bootstrap.clone());
    }
    // Look for the bootstrap records in `bootstrap.checkpoint`, then in the first snapshot, where
    // Kafka 4.4 writes them (KIP-1170). Headwater and Kafka 4.3 write only the voters to that
    // snapshot.
    let first_snapshot =
        format!("{}/{}", headwater_raft::METADATA_DIR, SnapshotId::BOOTSTRAP.file_name());
    for path in [BOOTSTRAP_FILE_NAME, first_snapshot.as_str()] {
        let failed = |why: &str| QuorumError::Activation(format!("{path}: {why}"));
        if let Some(stored) =
            storage::read_checkpoint(disk, path).map_err(|why| failed(&why.to_string()))?
            && (path == BOOTSTRAP_FILE_NAME || !stored.records.is_empty())
        {
            return Bootstrap::from_records(stored.records)
                .ok_or_else(|| failed("it holds no level of metadata.version that is known"));
        }
    }
    Ok(config.default_bootstrap.clone())
}
