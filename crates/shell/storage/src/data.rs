//! The set of a node's log directories: their locks, identities and checkpoints.
//!
//! Opening a log directory reads `meta.properties`, the checkpoints and the subdirectory names; it
//! opens no log, but replays the journal and cleans up after an interrupted rebuild.
//! [`DataDirectories::begin`] then removes the clean shutdown marker and the leftovers of
//! interrupted deletions. Directories of topics that are not in the metadata stay untouched until
//! [`DataDirectories::take_unclaimed`].
//!
//! A log directory whose disk fails at startup is offline, and the node continues with the others.
//! Startup fails if that is the metadata log's directory, or if any directory belongs to another
//! node, is in use or is not formatted.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use headwater_base::config::node::NodeConfig;
use headwater_base::{NodeId, Offset, TopicIdPartition, TopicPartition, Uuid};
use headwater_log::checkpoint::OffsetsByPartition;
use headwater_log::dir::{self, Checkpoint, MetaProperties, MetaPropertiesError, Subdirectories};
use headwater_log::disk::Disk;
use headwater_log::journal::{self, Replayed};
use headwater_log::{LogError, OpenContext, recover_replaced_logs};
use headwater_metadata::directory::is_reserved;
use headwater_runtime::sync::Notify;
use headwater_runtime::{DirLock, Runtime};

use crate::boot::{self, BootStatus};
use crate::log_directory::{LogDirectory, Threads};
use crate::machine::syncs;
use crate::own_logs;

/// The number of threads per log directory for syncs and slow appends. It exceeds the limit on
/// concurrent syncs, so that syncs cannot occupy all threads.
const IO_THREADS: usize = syncs::MOST + 4;
/// Minimum and maximum threads per log directory for long jobs. `num.recovery.threads.per.data.dir`
/// selects within this range.
const BACKGROUND_THREADS: std::ops::RangeInclusive<usize> = 4..=64;
/// Capacity of a thread pool's job queue. Submitters wait when it is full.
const IO_QUEUE: usize = 4_096;

/// Maximum number of preferred log directories that are remembered for partitions that do not exist
/// yet.
const MAX_PREFERRED: usize = 10_000;

/// Why a node's directories cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum DataError {
    /// An operating system call failed.
    #[error("{0}: {1}")]
    Io(String, #[source] io::Error),
    /// An operation on a file in this log directory failed.
    #[error("{0}: {1}")]
    Log(String, #[source] LogError),
    /// Another process has locked the directory.
    #[error(
        "{0}: another process uses this directory (its file .lock is locked); stop it first, or \
         choose another directory"
    )]
    Locked(String),
    /// There is no `meta.properties`.
    #[error(
        "{0}: no meta.properties is here; format the directory first with `headwater storage \
         format`"
    )]
    NotFormatted(String),
    /// `meta.properties` does not match this node.
    #[error("{0}")]
    Identity(String),
}

impl DataError {
    /// Whether this is a disk failure, as opposed to an operator's mistake.
    fn is_of_disk(&self) -> bool {
        matches!(self, DataError::Io(..) | DataError::Log(_, LogError::Io { .. }))
    }
}

/// A log's checkpointed offsets and shutdown state, needed to open it.
#[derive(Clone, Copy, Debug)]
pub struct RecoveryHints {
    /// Whether the partition's directory exists.
    pub has_folder: bool,
    /// Whether the node shut down cleanly, so that no recovery is needed.
    pub clean: bool,
    /// Whether unsynced writes may be missing.
    pub power_lost: bool,
    /// Whether the journal may have had records of this log that could not be replayed.
    pub lost_journal_entries: bool,
    /// Whether only Headwater wrote the data after the recovery point. Recovery must know, because
    /// Apache Kafka keeps appending after a gap that a power loss left between two segments.
    pub own: bool,
    /// All data below this offset is durable and complete.
    pub recovery_point: Offset,
    /// First offset that was not deleted.
    pub log_start_offset: Offset,
    /// Whether the checkpoint has an entry for `log_start_offset`.
    pub has_log_start: bool,
    /// Records below this offset were committed. Matters only if other nodes have replicas.
    pub high_watermark: Offset,
}

/// The assignment of a replica to a log directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DirectoryAssignment {
    /// The partition whose replica is assigned.
    pub partition: TopicIdPartition,
    /// Id of the directory.
    pub directory: Uuid,
}

impl RecoveryHints {
    /// The context for opening the log.
    #[must_use]
    pub fn context(&self, topic_id: Option<Uuid>, now_ms: i64) -> OpenContext {
        OpenContext {
            topic_id,
            clean_shutdown: self.clean,
            power_lost: self.power_lost,
            recovery_point: self.recovery_point,
            log_start_offset: self.log_start_offset,
            ..OpenContext::clean(now_ms)
        }
    }
}

struct Directory {
    shared: Arc<LogDirectory>,
    clean: bool,
    /// The broker epoch in the clean shutdown marker.
    broker_epoch: Option<i64>,
    power_lost: bool,
    own: bool,
    /// Whether the directory had no partitions at startup.
    is_new: bool,
    journal: Replayed,
    recovery_points: OffsetsByPartition,
    log_starts: OffsetsByPartition,
    high_watermarks: OffsetsByPartition,
    /// The partitions found in this log directory at startup whose logs have not been opened yet.
    unclaimed: Mutex<BTreeSet<TopicPartition>>,
    /// Directories of future replicas, which were being moved here.
    futures: Mutex<Vec<(String, TopicPartition)>>,
    /// Directories left by interrupted deletions.
    deleting: Vec<String>,
    _lock: DirLock,
}

pub struct DataDirectories {
    directories: Vec<Directory>,
    /// The log directory of the metadata log.
    pub metadata: Arc<LogDirectory>,
    /// `cluster.id`.
    pub cluster_id: String,
    /// Notified when a directory goes offline. Supports a single waiter.
    pub failures: Notify,
    /// Paths that could not be read at startup.
    unreadable: Vec<String>,
    /// Directory assignments that have not been reported to the controller yet.
    placed: Mutex<Vec<DirectoryAssignment>>,
    placing: Notify,
    /// The preferred log directory paths of partitions that do not exist yet.
    preferred: Mutex<BTreeMap<TopicPartition, String>>,
    _metadata_lock: Option<DirLock>,
}

impl DataDirectories {
    /// Locks and reads all directories of a node.
    ///
    /// # Errors
    /// See [`DataError`]; nothing has been changed then.
    pub fn open(runtime: &Runtime, config: &NodeConfig) -> Result<Self, DataError> {
        let mut directories = Vec::new();
        let mut unreadable = Vec::new();
        let mut cluster_id = None;

        for path in &config.log_dirs {
            let opened = open_root(runtime, path, config.node_id).and_then(|(lock, disk, meta)| {
                check_same_cluster(&mut cluster_id, path, &meta)?;
                Directory::open(runtime, path, lock, disk, &meta, config)
            });
            match opened {
                Ok(directory) => directories.push(directory),
                Err(error) if error.is_of_disk() && *path != config.metadata_log_dir => {
                    tracing::error!(dir = %path, %error, "log directory is offline at startup");
                    unreadable.push(path.clone());
                }
                Err(error) => return Err(error),
            }
        }

        let of_metadata =
            directories.iter().find(|directory| directory.shared.path == config.metadata_log_dir);
        let (metadata, metadata_lock) = match of_metadata {
            Some(directory) => (Arc::clone(&directory.shared), None),
            None => {
                let path = &config.metadata_log_dir;
                let (lock, disk, meta) = open_root(runtime, path, config.node_id)?;
                check_same_cluster(&mut cluster_id, path, &meta)?;
                let id = meta.directory_id.unwrap_or(Uuid::ZERO);
                (shared(runtime, path, id, disk, config)?, Some(lock))
            }
        };

        Ok(Self {
            directories,
            metadata,
            cluster_id: cluster_id.unwrap_or_default(),
            failures: Notify::new(),
            unreadable,
            placed: Mutex::default(),
            placing: Notify::new(),
            preferred: Mutex::default(),
            _metadata_lock: metadata_lock,
        })
    }

    /// Marks the directories as in use until the next clean shutdown. A startup that is aborted
    /// before this has changed nothing. Must be called before any append to a partition.
    ///
    /// # Errors
    /// I/O errors in the metadata log's directory. An error in any other directory takes that one
    /// offline.
    pub fn begin(&self) -> Result<(), DataError> {
        self.directories.iter().try_for_each(|directory| match directory.begin() {
            Err(source) if Arc::ptr_eq(&directory.shared, &self.metadata) => {
                Err(DataError::Log(directory.shared.path.clone(), source))
            }
            Err(source) => {
                directory.shared.fail(&format!("it cannot be changed: {source}"));
                Ok(())
            }
            Ok(()) => Ok(()),
        })
    }

    /// Whether unsynced writes of the metadata log may be missing.
    #[must_use]
    pub fn metadata_power_lost(&self) -> bool {
        let of_metadata = |directory: &&Directory| Arc::ptr_eq(&directory.shared, &self.metadata);
        self.directories.iter().find(of_metadata).is_none_or(|directory| directory.power_lost)
    }

    /// The log directories that hold partitions (`log.dirs`).
    pub fn all(&self) -> impl Iterator<Item = &Arc<LogDirectory>> {
        self.directories.iter().map(|directory| &directory.shared)
    }

    /// The paths of the configured directories that could not be read at startup. They are not
    /// among [`Self::all`].
    #[must_use]
    pub fn unreadable(&self) -> &[String] {
        &self.unreadable
    }

    /// All log directories, including the metadata log's, without duplicates.
    pub fn watched(&self) -> impl Iterator<Item = &Arc<LogDirectory>> {
        let apart = self.all().all(|directory| !Arc::ptr_eq(directory, &self.metadata));
        self.all().chain(apart.then_some(&self.metadata))
    }

    /// The directories whose logs were recovered at startup after an unclean shutdown.
    pub fn recovered(&self) -> impl Iterator<Item = &Arc<LogDirectory>> {
        self.directories
            .iter()
            .filter(|directory| !directory.clean)
            .map(|directory| &directory.shared)
    }

    /// The directories whose journal could not be replayed completely.
    pub(crate) fn with_lost_journal(&self) -> impl Iterator<Item = &Arc<LogDirectory>> {
        self.directories.iter().filter(|it| it.journal.has_losses()).map(|it| &it.shared)
    }

    /// Returns the broker epoch of the previous run if all log directories were shut down cleanly
    /// in that epoch, which shows that no records were lost (KIP-966).
    #[must_use]
    pub fn previous_broker_epoch(&self) -> Option<i64> {
        let epoch = self.directories.first()?.broker_epoch?;
        let agrees =
            |it: &Directory| it.broker_epoch == Some(epoch) && it.shared.failure().is_none();
        (self.unreadable.is_empty() && self.directories.iter().all(agrees)).then_some(epoch)
    }

    /// Returns the log directories that hold partitions, each with the broker epoch from its clean
    /// shutdown file, if any.
    pub(crate) fn with_clean_epochs(
        &self,
    ) -> impl Iterator<Item = (&Arc<LogDirectory>, Option<i64>)> {
        self.directories.iter().map(|directory| (&directory.shared, directory.broker_epoch))
    }

    /// Whether a directory is on a file system that ignores the case of names.
    #[must_use]
    pub fn ignores_case(&self) -> bool {
        self.all().any(|directory| dir::ignores_case(&*directory.disk))
    }

    /// Ids of the directories that went offline since the start.
    #[must_use]
    pub fn offline(&self) -> Vec<Uuid> {
        self.all()
            .filter(|directory| directory.failure().is_some())
            .map(|directory| directory.id)
            .collect()
    }

    /// Queues a report of a replica whose log directory differs from the controller's assignment.
    pub fn place_differs(&self, placed: DirectoryAssignment) {
        self.placed.lock().unwrap_or_else(PoisonError::into_inner).push(placed);
        self.placing.notify_one();
    }

    /// Waits for and returns the replicas' log directory assignments that have not been reported to
    /// the controller. Supports a single waiter.
    pub async fn placed(&self) -> Vec<DirectoryAssignment> {
        loop {
            let placed =
                std::mem::take(&mut *self.placed.lock().unwrap_or_else(PoisonError::into_inner));
            if !placed.is_empty() {
                return placed;
            }
            self.placing.notified().await;
        }
    }

    /// An arbitrary log directory, for work that is not tied to a specific one.
    #[must_use]
    pub fn any(&self) -> &Arc<LogDirectory> {
        self.directories.first().map_or(&self.metadata, |directory| &directory.shared)
    }

    /// Chooses a partition's log directory and returns its recovery hints. In order of precedence:
    /// the directory that has the log, the one that the metadata assigns, the one that an
    /// administrator chose, and the uncordoned one (KIP-1066) with the fewest partitions, or the
    /// first if all are cordoned.
    ///
    /// Returns `None` if the partition's log directory is offline, if all log directories are, or
    /// if its records may be in an unreadable one, because a new empty log must not replace them.
    #[must_use]
    pub fn place(
        &self,
        partition: &TopicPartition,
        assigned: Uuid,
        config: &NodeConfig,
    ) -> Option<(Arc<LogDirectory>, RecoveryHints)> {
        let is_assigned = |it: &&Directory| it.shared.id == assigned;
        // Prefer the copy in the assigned log directory. A kill during a move can leave the
        // partition in two directories: the assigned copy is complete, and the other is later
        // handled as a stray.
        let mut holders = self.directories.iter().filter(|it| it.holds(partition));
        let holder = holders.clone().find(is_assigned).or_else(|| holders.next());
        let has_folder = holder.is_some_and(|it| it.claim(partition));

        // Also look for a log directory in which this log failed to open earlier. That directory no
        // longer lists the partition, and the replica's directory assignment may have changed to
        // `LOST`.
        let found = holder
            .or_else(|| self.directories.iter().find(|it| it.shared.has_unopened(partition)))
            .or_else(|| self.directories.iter().find(is_assigned));
        if found.is_none() && !self.unreadable.is_empty() && !is_reserved(assigned) {
            return None;
        }

        let directory = found.or_else(|| self.preferred(partition)).or_else(|| {
            let online = || self.directories.iter().filter(|it| it.shared.failure().is_none());
            let open = online().filter(|it| !config.is_cordoned(&it.shared.path));
            open.min_by_key(|it| it.shared.replicas()).or_else(|| online().next())
        })?;
        if directory.shared.failure().is_some() {
            return None;
        }

        directory.shared.replica_came();
        Some((Arc::clone(&directory.shared), directory.known(partition, has_folder)))
    }

    fn preferred(&self, partition: &TopicPartition) -> Option<&Directory> {
        let mut preferred = self.preferred.lock().unwrap_or_else(PoisonError::into_inner);
        let path = preferred.remove(partition)?;
        self.directories.iter().find(|it| it.shared.path == path && it.shared.failure().is_none())
    }

    /// Sets the preferred log directory of a partition that does not exist yet. As in Apache Kafka,
    /// it does not survive a restart. Ignored if there are too many entries.
    pub fn prefer(&self, partition: TopicPartition, directory: &LogDirectory) {
        let mut preferred = self.preferred.lock().unwrap_or_else(PoisonError::into_inner);
        if preferred.len() < MAX_PREFERRED {
            preferred.insert(partition, directory.path.clone());
        }
    }

    /// Takes the future replicas of moves that a shutdown or kill interrupted, each with its log
    /// directory and directory name.
    #[must_use]
    pub fn take_futures(&self) -> Vec<(Arc<LogDirectory>, String, TopicPartition, bool)> {
        let mut found = Vec::new();
        for directory in &self.directories {
            let mut futures = directory.futures.lock().unwrap_or_else(PoisonError::into_inner);
            for (folder, name) in futures.drain(..) {
                found.push((Arc::clone(&directory.shared), folder, name, directory.power_lost));
            }
        }
        found
    }

    /// Takes the stray partition directories, which match no replica in the metadata. They can no
    /// longer be opened as replicas afterwards.
    #[must_use]
    pub fn take_unclaimed(&self) -> Vec<(Arc<LogDirectory>, TopicPartition, RecoveryHints)> {
        let mut found = Vec::new();
        for directory in &self.directories {
            let mut unclaimed = directory.unclaimed.lock().unwrap_or_else(PoisonError::into_inner);
            let taken = std::mem::take(&mut *unclaimed);
            found.extend(taken.into_iter().map(|name| {
                let known = directory.known(&name, true);
                (Arc::clone(&directory.shared), name, known)
            }));
        }
        found
    }
}

impl Directory {
    fn open(
        runtime: &Runtime,
        path: &str,
        lock: DirLock,
        disk: Arc<dyn Disk>,
        meta: &MetaProperties,
        config: &NodeConfig,
    ) -> Result<Self, DataError> {
        let failed = |source| DataError::Log(path.to_owned(), source);
        let mark = dir::read_clean_shutdown(&*disk).map_err(failed)?;
        let clean = mark.is_some();

        let since = boot::since(&*disk, runtime.boot_id().as_deref());
        if !clean && since == BootStatus::Unknown {
            boot::renew_names(&*disk).map_err(|source| DataError::Io(path.to_owned(), source))?;
        }

        let journal = replay_journal(&*disk, path).map_err(failed)?;
        recover_replaced_logs(&*disk).map_err(failed)?;
        let folders = dir::scan(&*disk).map_err(failed)?;
        if !clean && was_used(&*disk, &folders).map_err(failed)? {
            tracing::info!(
                dir = %path, "unclean shutdown: logs are recovered from their recovery points"
            );
        }
        if !clean {
            // Sync the log directory: after a kill, the entries of its partition directories may be
            // only in the page cache, and nothing else would sync them.
            disk.sync_dir("").map_err(|source| DataError::Io(path.to_owned(), source))?;
        }

        let partitions = folders.partitions.into_iter().map(|(_, name)| name);
        let unclaimed: BTreeSet<TopicPartition> =
            partitions.filter(|name| name.topic != headwater_base::METADATA_TOPIC).collect();
        let own = unclaimed.is_empty() || own_logs::are_marked(&*disk).map_err(failed)?;

        let recovery_points = read_checkpoint(&*disk, path, Checkpoint::RecoveryPoint)?;
        let log_starts = read_checkpoint(&*disk, path, Checkpoint::LogStartOffset)?;
        let high_watermarks = read_checkpoint(&*disk, path, Checkpoint::HighWatermark)?;
        let shared = shared(runtime, path, meta.directory_id.unwrap_or(Uuid::ZERO), disk, config)?;
        let cleaner_offsets = read_checkpoint(&*shared.disk, path, Checkpoint::CleanerOffset)?;
        shared.checkpoints.found(&recovery_points, &log_starts, &high_watermarks, cleaner_offsets);

        let is_new = unclaimed.is_empty();
        let has_journal = crate::journal::is_enabled(config, &*shared.disk, is_new);
        shared.committer.journal.set_enabled(has_journal.map_err(failed)?);

        Ok(Self {
            clean,
            broker_epoch: mark.and_then(|mark| mark.broker_epoch),
            power_lost: !clean && since != BootStatus::Running,
            own,
            is_new,
            journal,
            recovery_points,
            log_starts,
            high_watermarks,
            unclaimed: Mutex::new(unclaimed),
            futures: Mutex::new(folders.future),
            deleting: folders.deleting,
            shared,
            _lock: lock,
        })
    }

    /// Marks the directory as in use, so that a kill from now on counts as an unclean shutdown.
    fn begin(&self) -> Result<(), LogError> {
        let disk = &*self.shared.disk;
        if self.is_new {
            crate::journal::allow(disk)?;
        }
        // Write the marker file which states that no data after the recovery points was written by
        // Apache Kafka. That is also true after Kafka shut down cleanly, because there is then no
        // data after the recovery points.
        if self.own || self.clean {
            match own_logs::mark(disk) {
                // Ignore a transient error, such as a full disk, when writing the `own_logs` marker
                // file. The next checkpoint that has enough space writes it.
                Err(error) if error.is_passing() => {}
                outcome => outcome?,
            }
        }
        if self.clean {
            dir::remove_clean_shutdown(disk)?;
        }
        for folder in &self.deleting {
            dir::remove_folder(disk, folder)?;
            tracing::info!(
                dir = %self.shared.path, %folder, "completed an interrupted deletion"
            );
        }
        Ok(())
    }

    fn holds(&self, partition: &TopicPartition) -> bool {
        self.unclaimed.lock().unwrap_or_else(PoisonError::into_inner).contains(partition)
    }

    /// Marks a partition directory found at startup as in use, so that it is not treated as a
    /// stray. Returns false if it does not exist here or is already in use.
    fn claim(&self, partition: &TopicPartition) -> bool {
        self.unclaimed.lock().unwrap_or_else(PoisonError::into_inner).remove(partition)
    }

    fn known(&self, partition: &TopicPartition, has_folder: bool) -> RecoveryHints {
        let of =
            |offsets: &OffsetsByPartition| offsets.get(partition).copied().unwrap_or(Offset::ZERO);
        RecoveryHints {
            has_folder,
            clean: self.clean,
            power_lost: self.power_lost,
            own: self.own,
            lost_journal_entries: has_folder
                && (self.journal.loss.is_some()
                    || self.journal.mismatched.contains(&partition.to_string())),
            recovery_point: of(&self.recovery_points),
            log_start_offset: of(&self.log_starts),
            has_log_start: self.log_starts.contains_key(partition),
            high_watermark: of(&self.high_watermarks),
        }
    }
}

fn replay_journal(disk: &dyn Disk, path: &str) -> Result<Replayed, LogError> {
    let replayed = journal::replay(disk).inspect_err(|error| {
        // After a failed sync, the next start must not trust the page cache.
        boot::forget(disk);
        if error.is_no_space() {
            tracing::error!(
                dir = %path,
                "the journal's replay needs free space; do not delete {}, which has acknowledged \
                 records",
                journal::FILE
            );
        }
    })?;

    if let Some(cause) = replayed.loss {
        tracing::error!(
            dir = %path, %cause, "cannot replay the journal; the directory's replicas count as lost"
        );
    } else if replayed.restored > 0 {
        tracing::info!(dir = %path, logs = replayed.restored, "restored records from the journal");
    }
    Ok(replayed)
}

/// Whether a log directory has been used. A freshly formatted one holds no log, at most the
/// quorum's bootstrap checkpoint.
fn was_used(disk: &dyn Disk, folders: &Subdirectories) -> Result<bool, LogError> {
    for (folder, partition) in &folders.partitions {
        if partition.topic != headwater_base::METADATA_TOPIC {
            return Ok(true);
        }
        let files =
            disk.list(folder).map_err(|source| LogError::Io { path: folder.clone(), source })?;
        if files.iter().any(|file| file.name.ends_with(".log")) {
            return Ok(true);
        }
    }
    Ok(false)
}

fn shared(
    runtime: &Runtime,
    path: &str,
    id: Uuid,
    disk: Arc<dyn Disk>,
    config: &NodeConfig,
) -> Result<Arc<LogDirectory>, DataError> {
    let wanted = config.num_recovery_threads_per_data_dir();
    let background = wanted.clamp(*BACKGROUND_THREADS.start(), *BACKGROUND_THREADS.end());
    let pool = |name, threads| {
        let started = runtime.io_pool(name, threads, IO_QUEUE);
        started.map_err(|source| DataError::Io(format!("{path}: threads for files"), source))
    };
    let threads =
        Threads { io: pool("io", IO_THREADS)?, background: pool("background", background)? };
    Ok(LogDirectory::new(
        runtime,
        path.to_owned(),
        id,
        disk,
        threads,
        config.log_dir_reserve_bytes(),
    ))
}

fn open_root(
    runtime: &Runtime,
    path: &str,
    node_id: NodeId,
) -> Result<(DirLock, Arc<dyn Disk>, MetaProperties), DataError> {
    let failed = |source: io::Error| match source.kind() {
        io::ErrorKind::NotFound => DataError::NotFormatted(path.to_owned()),
        io::ErrorKind::ResourceBusy => DataError::Locked(path.to_owned()),
        _ => DataError::Io(path.to_owned(), source),
    };
    let root = Path::new(path);
    let disk = runtime.disk(root).map_err(failed)?;
    let meta = dir::read_meta_properties(&*disk).map_err(|error| match error {
        MetaPropertiesError::Missing => DataError::NotFormatted(path.to_owned()),
        MetaPropertiesError::Log(error) => DataError::Log(path.to_owned(), error),
        other => DataError::Identity(format!("{path}: {other}")),
    })?;
    if meta.node_id != node_id {
        return Err(DataError::Identity(format!(
            "{path}: Stored node id {} doesn't match previous node id {node_id} in \
             meta.properties. If you moved your data, make sure your configured node id matches",
            meta.node_id
        )));
    }
    let lock = runtime.lock_dir(root).map_err(failed)?;
    Ok((lock, disk, meta))
}

fn check_same_cluster(
    cluster_id: &mut Option<String>,
    path: &str,
    meta: &MetaProperties,
) -> Result<(), DataError> {
    let known = cluster_id.get_or_insert_with(|| meta.cluster_id.clone());
    if *known == meta.cluster_id {
        Ok(())
    } else {
        Err(DataError::Identity(format!(
            "{path}: cluster.id is {}, that of another directory {known}",
            meta.cluster_id
        )))
    }
}

fn read_checkpoint(
    disk: &dyn Disk,
    path: &str,
    file: Checkpoint,
) -> Result<OffsetsByPartition, DataError> {
    let (offsets, damage) =
        file.read(disk).map_err(|source| DataError::Log(path.to_owned(), source))?;
    if let Some(error) = damage {
        // Only warn about a corrupt checkpoint file. Without it, logs are recovered from their
        // start, which is slower but safe.
        tracing::warn!(
            dir = %path, file = file.file_name(), %error, "ignoring an unreadable checkpoint"
        );
    }
    Ok(offsets)
}

#[cfg(test)]
mod tests {
    use super::*;
    use headwater_log::MemDisk;
    use headwater_log::disk::OpenMode;

    #[test]
    fn a_directory_that_was_only_formatted_was_not_used() {
        let disk = MemDisk::new();
        let used = |disk: &MemDisk| was_used(disk, &dir::scan(disk).expect("scan")).expect("look");
        assert!(!used(&disk));
        disk.create_dir("__cluster_metadata-0").expect("folder");
        let file =
            |name: &str| disk.open(&format!("__cluster_metadata-0/{name}"), OpenMode::CreateNew);
        file("00000000000000000000-0000000000.checkpoint").expect("file");
        assert!(!used(&disk));
        file("00000000000000000000.log").expect("file");
        assert!(used(&disk));

        let disk = MemDisk::new();
        disk.create_dir("flights-0").expect("folder");
        assert!(used(&disk));
    }
}
