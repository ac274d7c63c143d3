//! Removal of partition directories: they are renamed immediately, and their files are deleted
//! later.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::TopicPartition;
use headwater_log::{Log, LogConfig, LogError, dir, names};
use headwater_runtime::Runtime;

use crate::data::RecoveryHints;
use crate::log_directory::LogDirectory;
use crate::partition::Partition;

/// Generates 128 random bits that make a directory name unique.
#[must_use]
pub fn unique(runtime: &Runtime) -> u128 {
    (u128::from(runtime.random_u64()) << 64) | u128::from(runtime.random_u64())
}

/// Runs crash recovery on a log that the node will not serve, before its partition directory is
/// renamed and set aside. The log directory later gets a clean shutdown marker, so recovery would
/// be skipped if an operator renamed the partition directory back or started Apache Kafka on it.
pub fn put_in_order(
    directory: &LogDirectory,
    name: &TopicPartition,
    known: &RecoveryHints,
    now_ms: i64,
) {
    if known.clean {
        return;
    }
    let disk = Arc::clone(&directory.disk);
    let folder = name.to_string();
    let opened = Log::open(disk, &folder, LogConfig::default(), &known.context(None, now_ms));
    let closed = opened.and_then(|(mut log, _)| log.close());
    directory.note_opening(name, closed.is_ok());
    if let Err(error) = closed {
        tracing::warn!(
            dir = %directory.path,
            %folder,
            %error,
            "cannot recover a log before it is set aside; it is kept unchanged"
        );
    }
}

/// Renames a partition's directory, so that a new partition of that name starts empty, and deletes
/// it after `file.delete.delay.ms`.
pub fn delete(
    runtime: &Runtime,
    directory: &Arc<LogDirectory>,
    folder: &str,
    partition: &Partition,
) {
    let renamed = rename(directory, folder, partition, unique(runtime));
    if let Some(renamed) = renamed.filter(|_| settle_names(directory)) {
        remove_later(runtime, directory, vec![renamed], partition.delete_delay());
    }
}

/// Renames the directory of a deleted partition, if it exists, and returns the new name;
/// [`settle_names`] makes that durable. A failure takes the log directory offline, except on a full
/// disk: the directory then keeps its name and topic ID, and a new topic of that name or the next
/// startup sets it aside.
pub fn rename(
    directory: &LogDirectory,
    folder: &str,
    partition: &Partition,
    unique: u128,
) -> Option<String> {
    match directory.disk.exists(folder) {
        // There is nothing to rename: the partition has no directory, because nothing was ever
        // written to it.
        Ok(false) => return None,
        Ok(true) => {}
        Err(error) => {
            tracing::warn!(%folder, %error, "cannot look for a deleted partition's directory")
        }
    }
    let renamed = names::delete_folder_name(&partition.name, unique);
    match directory.disk.rename(folder, &renamed) {
        Ok(()) => Some(renamed),
        Err(source) => {
            directory
                .checkpoint_failed(&LogError::Io { path: folder.to_owned(), source }, RENAMING);
            None
        }
    }
}

/// The operation name in the error messages of [`rename`] and [`settle_names`].
const RENAMING: &str = "renaming the directory of a deleted partition";

/// Syncs the log directory so that renames of partition directories are durable, and returns
/// whether that succeeded. A failed sync takes the log directory offline. If file descriptors ran
/// out instead, the renamed files must be kept until the next startup, because a power loss could
/// restore the old names.
pub fn settle_names(directory: &LogDirectory) -> bool {
    let synced =
        directory.disk.sync_dir("").map_err(|source| LogError::Io { path: String::new(), source });
    if let Err(error) = &synced {
        if error.lacks_descriptor() {
            directory.checkpoint_failed(error, RENAMING);
        } else {
            directory.fail(&format!("{RENAMING} failed: {error}"));
        }
    }
    synced.is_ok()
}

/// Removes directories after `delay`, or as soon as the disk is full.
pub fn remove_later(
    runtime: &Runtime,
    directory: &Arc<LogDirectory>,
    folders: Vec<String>,
    delay: Duration,
) {
    let clock = runtime.clone();
    let directory = Arc::clone(directory);
    runtime.spawn_detached("delete folders", async move {
        directory.delay_deletion(&clock, delay).await;
        let of_job = Arc::clone(&directory);
        directory
            .background
            .run(move || folders.iter().for_each(|folder| remove(&of_job, folder)))
            .await;
    });
}

fn remove(directory: &LogDirectory, folder: &str) {
    match dir::remove_folder(&*directory.disk, folder) {
        Ok(()) => tracing::info!(dir = %directory.path, %folder, "Deleted log directory"),
        Err(error) => {
            tracing::warn!(
                dir = %directory.path,
                %folder,
                %error,
                "cannot remove the directory of a deleted partition"
            );
        }
    }
}
