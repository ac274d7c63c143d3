//! Deletes the remote segments of deleted topics.
//!
//! Each broker that sees the topic of one of its replicas disappear marks that partition in the metadata topic. The leader of the
//! metadata partition then deletes the listed objects. An unknown topic id alone is never enough: this broker's cluster metadata may
//! lag, or the records may have been copied from another cluster.

use std::cell::RefCell;
use std::sync::Arc;

use headwater_base::TopicIdPartition;
use headwater_base::config::remote::METADATA_TOPIC;
use headwater_metadata::Image;
use headwater_runtime::sync::{Notify, select2, watch};
use headwater_storage::partition::Partition;
use headwater_tier::{SegmentState, records};

use super::{Schedule, abandoned_before_ms};
use crate::context::Context;
use crate::error::RemoteError;
use crate::segments;

pub(super) struct Sweeper<'a> {
    pub(super) context: &'a Context,
    pub(super) images: watch::Receiver<Arc<Image>>,
    /// The topic name and id of the tiered replicas that have left this broker and are not marked yet.
    pub(super) removed: RefCell<Vec<(String, TopicIdPartition)>>,
    pub(super) removal: Notify,
}

impl Sweeper<'_> {
    pub(super) fn note_removal(&self, partition: &Partition) {
        self.removed.borrow_mut().push((partition.name.topic.clone(), partition.id));
        self.removal.notify_one();
    }

    pub(super) async fn run(&self) {
        let mark = async {
            let mut schedule = Schedule::new(self.context);
            loop {
                schedule.pause(!self.mark_deleted().await, &self.removal).await;
            }
        };
        let sweep = async {
            loop {
                self.context.runtime.sleep(self.context.values().task_interval).await;
                self.sweep().await;
            }
        };
        select2(mark, sweep).await;
    }

    /// Marks the removed replicas whose topic was deleted, and forgets the reassigned ones. Returns whether none are left.
    async fn mark_deleted(&self) -> bool {
        let (context, node) = (self.context, self.context.storage.config().node_id);
        for (topic, id) in self.removed.take() {
            let image = self.images.get();
            let is_settled = match image.topics.partition(id.topic_id, id.partition) {
                // A log is removed before the image with the cause is published, so the cause is still unknown.
                Some(known) => !known.replicas.contains(&node),
                None => {
                    let record =
                        records::partition_deleted(&topic, id, node, context.runtime.wall_clock_ms());
                    context.metadata.append(id, &record).await.is_ok()
                }
            };
            if !is_settled && !self.removed.borrow().iter().any(|(_, known)| *known == id) {
                self.removed.borrow_mut().push((topic, id));
            }
        }
        self.removed.borrow().is_empty()
    }

    async fn sweep(&self) {
        let Some(topic) = self.context.storage.partitions.topic(METADATA_TOPIC) else { return };
        for shard in topic.partitions.iter().flatten().filter(|partition| partition.leads()) {
            if let Err(error) = self.sweep_shard(shard.id).await
                && let Some(unlogged) = self.context.warnings.admit(self.context.runtime.now())
            {
                tracing::warn!(%error, unlogged, "cannot delete the remote segments of deleted topics; retrying");
            }
        }
    }

    async fn sweep_shard(&self, shard: TopicIdPartition) -> Result<(), RemoteError> {
        let partitions = self.context.metadata.deleted_partitions(shard).await?;
        for (segment, state) in partitions.iter().flat_map(|partition| partition.iter()) {
            let is_uploading = *state == SegmentState::CopyStarted
                && segment.started_ms >= abandoned_before_ms(self.context);
            if !is_uploading && self.images.get().topics.by_id(segment.partition.topic_id).is_none() {
                segments::delete(self.context, segment, *state).await?;
            }
        }
        Ok(())
    }
}
