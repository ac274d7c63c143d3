//! Handles stray partition directories at startup: directories that a killed broker left on disk
//! and that the metadata does not list.

use std::collections::BTreeSet;
use std::sync::Arc;

use headwater_base::TopicPartition;
use headwater_log::{Log, dir, names};
use headwater_metadata::Image;

use crate::Storage;
use crate::data::RecoveryHints;
use crate::folders;
use crate::log_directory::LogDirectory;
use crate::partition::Partition;

/// Renames the directories of partitions that are not in the metadata, such as those left by a
/// crash during a deletion, so that a new topic of the same name does not load them. They are kept
/// for an operator to inspect. Leftovers of moved partitions are deleted.
pub fn set_aside(storage: &Storage) {
    for (directory, name, known) in storage.data.take_unclaimed() {
        let folder = name.to_string();
        let moved = storage
            .partitions
            .partition(&name)
            .filter(|it| !Arc::ptr_eq(&it.directory(), &directory));
        if let Some(partition) = moved
            && is_left_of_move(storage, &partition, &directory, &folder, &known)
        {
            tracing::info!(dir = %directory.path, %folder, now_in = %partition.directory().path,
                "deleting the leftover directory of a moved partition");
            folders::delete(&storage.runtime, &directory, &folder, &partition);
            continue;
        }
        folders::put_in_order(&directory, &name, &known, storage.runtime.wall_clock_ms());
        let stray = names::stray_folder_name(&name, folders::unique(&storage.runtime));
        match dir::mark_deleted(&*directory.disk, &folder, &stray) {
            Ok(()) => tracing::warn!(
                dir = %directory.path,
                %folder,
                renamed = %stray,
                "unknown partition: its directory is renamed and kept",
            ),
            Err(error) => directory.fail(&format!("cannot rename the directory {folder}: {error}")),
        }
    }
}

/// Whether a partition's duplicate directory can be treated as the leftover of a move between log
/// directories, because it has no records beyond the current log's end.
fn is_left_of_move(
    storage: &Storage,
    partition: &Partition,
    directory: &LogDirectory,
    folder: &str,
    known: &RecoveryHints,
) -> bool {
    let context = known.context(Some(partition.id.topic_id), storage.runtime.wall_clock_ms());
    match Log::open(Arc::clone(&directory.disk), folder, partition.log_config(), &context) {
        Ok((log, _)) => log.log_end_offset() <= partition.extent().1,
        Err(error) => {
            tracing::warn!(
                dir = %directory.path,
                %folder,
                %error,
                "cannot read the second directory of a partition"
            );
            false
        }
    }
}

/// Removes the checkpoint entries of absent partitions, so that a new topic of the same name does
/// not inherit their offsets.
pub fn forget(storage: &Storage, image: &Image) {
    let partitions = storage.partitions.all();
    for directory in storage.data.all().filter(|directory| directory.failure().is_none()) {
        let elsewhere: BTreeSet<&TopicPartition> = partitions
            .iter()
            .filter(|it| !Arc::ptr_eq(&it.directory(), directory))
            .map(|it| &it.name)
            .collect();
        let known = |name: &TopicPartition| {
            let topic = image.topics.by_name(&name.topic);
            topic.is_some_and(|topic| topic.partition(name.partition).is_some())
                && !elsewhere.contains(name)
        };
        if let Err(error) = directory.checkpoints.forget_others(&*directory.disk, known) {
            directory.fail(&format!("cannot write a checkpoint: {error}"));
        }
    }
}
