//! Removes the replicas of deleted topics, and those that a reassignment took away from this node.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::{TopicPartition, planted};
use headwater_metadata::{Image, LocalPartition};
use headwater_runtime::Runtime;

use super::Replicas;
use crate::folders;
use crate::log_directory::LogDirectory;
use crate::partition::Partition;

impl Replicas {
    /// Closes these partitions immediately, and renames their directories before the next metadata
    /// change is applied, so that a recreated topic or a returning replica starts empty. The disk
    /// work runs on another thread, because a topic may have thousands of directories.
    pub(super) async fn remove(&self, image: &Image, removed: &[LocalPartition]) {
        let is_deleted = |gone: &&LocalPartition| image.topics.by_id(gone.topic_id).is_none();
        let topics: BTreeSet<_> =
            removed.iter().filter(is_deleted).map(|gone| gone.topic_id).collect();
        let topics: Vec<_> =
            topics.into_iter().filter_map(|id| self.storage.partitions.remove(id)).collect();
        let mut partitions: Vec<_> =
            topics.iter().flat_map(|topic| topic.partitions.iter().flatten().cloned()).collect();
        for partition in &partitions {
            partition.close(ErrorCode::UnknownTopicOrPartition).wake();
        }

        for gone in removed.iter().filter(|gone| !is_deleted(gone)) {
            if let Some(partition) = self.storage.partitions.take(gone.topic_id, gone.index) {
                planted!(self.storage.runtime.planted(), ReassignedStays, continue);
                partition.close(ErrorCode::NotLeaderOrFollower).wake();
                tracing::info!(
                    partition = %partition.name,
                    "the replica was reassigned to another broker; deleting its log"
                );
                partitions.push(partition);
            }
        }

        if partitions.is_empty() {
            return;
        }

        let runtime = self.storage.runtime.clone();
        let take = move || rename_for_deletion(&runtime, &partitions);
        for RemovedPartitions { directory, renamed, delay, .. } in
            self.storage.data.any().background.run(take).await
        {
            folders::remove_later(&self.storage.runtime, &directory, renamed, delay);
        }

        for topic in topics {
            tracing::info!(topic = %topic.name, id = %topic.id, "topic deleted");
        }
    }
}

/// The deleted partitions of one log directory that have the same `file.delete.delay.ms`.
struct RemovedPartitions {
    directory: Arc<LogDirectory>,
    names: BTreeSet<TopicPartition>,
    /// The new names of the partition directories.
    renamed: Vec<String>,
    delay: Duration,
}

/// Renames the directories of deleted partitions and takes them out of the checkpoints.
fn rename_for_deletion(runtime: &Runtime, partitions: &[Arc<Partition>]) -> Vec<RemovedPartitions> {
    let mut all: Vec<RemovedPartitions> = Vec::new();
    for partition in partitions {
        // Wait until no other thread renames or writes files by path in this partition's directory.
        let (_reshaping, _syncing) = (partition.reshaping(), partition.syncing());
        let directory = partition.directory();
        directory.replica_went();
        let delay = partition.delete_delay();

        let known =
            all.iter().position(|it| Arc::ptr_eq(&it.directory, &directory) && it.delay == delay);
        let at = known.unwrap_or_else(|| {
            let names = BTreeSet::new();
            all.push(RemovedPartitions {
                directory: Arc::clone(&directory),
                names,
                renamed: Vec::new(),
                delay,
            });
            all.len() - 1
        });

        let taken = &mut all[at];
        taken.names.insert(partition.name.clone());
        let folder = partition.name.to_string();
        taken.renamed.extend(folders::rename(
            &directory,
            &folder,
            partition,
            folders::unique(runtime),
        ));
    }

    for taken in &mut all {
        if !taken.renamed.is_empty() && !folders::settle_names(&taken.directory) {
            taken.renamed.clear();
        }
    }

    for RemovedPartitions { directory, names, .. } in
        all.iter().filter(|it| it.directory.failure().is_none())
    {
        if let Err(error) = directory.checkpoints.forget(&*directory.disk, names) {
            // A full disk is tolerated: the stale checkpoint entries are then removed before a
            // partition of the same name is created.
            directory.checkpoint_failed(&error, "forgetting the checkpoints of a deleted topic");
        }
    }
    all
}
