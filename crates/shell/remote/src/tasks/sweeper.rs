//! Deletes the remote segments of deleted topics.
//!
//! Each broker that sees the topic of one of its replicas disappear marks that partition in the metadata topic. The leader of the
//! metadata partition does so too, because all replicas may be down, and then deletes the listed objects. An unknown topic id alone is
//! never enough: this broker's cluster metadata may lag, or the records may have been copied from another cluster.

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

/// The number of failed deletions after which a sweep assumes that the whole store is unavailable.
const MAX_REFUSALS: usize = 16;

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
            let mut previous = self.images.get();
            loop {
                self.context.runtime.sleep(self.context.values().task_interval).await;
                let current = self.images.get();
                if self.sweep(&previous).await {
                    previous = current;
                }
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

    /// Returns whether it succeeded. `previous` is the cluster metadata from before the last successful sweep.
    async fn sweep(&self, previous: &Image) -> bool {
        let Some(topic) = self.context.storage.partitions.topic(METADATA_TOPIC) else { return true };
        let mut has_succeeded = true;
        for shard in topic.partitions.iter().flatten().filter(|partition| partition.leads()) {
            let Err(error) = self.sweep_shard(shard.id, previous).await else { continue };
            has_succeeded = false;
            if let Some(unlogged) = self.context.warnings.admit(self.context.runtime.now()) {
                tracing::warn!(%error, unlogged, "cannot delete the remote segments of deleted topics; retrying");
            }
        }
        has_succeeded
    }

    async fn sweep_shard(&self, shard: TopicIdPartition, previous: &Image) -> Result<(), RemoteError> {
        let partitions = self.context.metadata.partitions(shard).await?;
        let current = self.images.get();
        for (segment, _) in partitions.iter().filter(|it| !it.is_deleted).filter_map(|it| it.iter().next()) {
            let has_topic = |image: &Image| image.topics.by_id(segment.partition.topic_id).is_some();
            if has_topic(previous) && !has_topic(&current) {
                self.removed.borrow_mut().push((segment.topic.clone(), segment.partition));
                self.removal.notify_one();
            }
        }
        let mut refusals = Vec::new();
        for (segment, state) in partitions.iter().filter(|it| it.is_deleted).flat_map(|it| it.iter()) {
            let is_uploading = *state == SegmentState::CopyStarted
                && segment.started_ms >= abandoned_before_ms(self.context);
            if !is_uploading && self.images.get().topics.by_id(segment.partition.topic_id).is_none() {
                match segments::delete(self.context, segment, *state).await {
                    Err(error) if error.may_concern_one_object() && refusals.len() < MAX_REFUSALS => {
                        refusals.push(error)
                    }
                    outcome => outcome?,
                }
            }
        }
        refusals.pop().map_or(Ok(()), Err)
    }
}
