//! Deletes the remote segments of deleted topics.
//!
//! When a topic is deleted, each broker with a replica marks that partition as deleted in the
//! remote log metadata topic. The leader of the metadata partition does so too, in case all
//! replicas are down, and then deletes the segments' objects. An unknown topic id alone never
//! triggers deletion: this broker's cluster metadata may lag, or the metadata records may have been
//! copied from another cluster.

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

/// The number of failed deletions after which a cleanup pass assumes that all of remote storage is
/// unavailable.
const MAX_REFUSALS: usize = 16;

pub(super) struct Sweeper<'a> {
    pub(super) context: &'a Context,
    pub(super) images: watch::Receiver<Arc<Image>>,
    /// The topic names and partition ids of tiered replicas that were removed from this broker and
    /// may still need a partition deletion record in the remote log metadata.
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

    /// For each tiered replica removed from this broker, writes a partition deletion record to the
    /// remote log metadata if its topic was deleted; a reassigned replica needs none. Returns
    /// whether all were handled.
    async fn mark_deleted(&self) -> bool {
        let context = self.context;
        let node = self.context.storage.config().node_id;
        for (topic, id) in self.removed.take() {
            let image = self.images.get();
            let is_settled = match image.topics.partition(id.topic_id, id.partition) {
                // If the metadata still lists this replica, retry later: the deletion or
                // reassignment that removed it is not published yet.
                Some(known) => !known.replicas.contains(&node),
                None => {
                    let record = records::partition_deleted(
                        &topic,
                        id,
                        node,
                        context.runtime.wall_clock_ms(),
                    );
                    context.metadata.append(id, &record).await.is_ok()
                }
            };
            if !is_settled && !self.removed.borrow().iter().any(|(_, known)| *known == id) {
                self.removed.borrow_mut().push((topic, id));
            }
        }
        self.removed.borrow().is_empty()
    }

    /// Deletes the remote segments of deleted topics, for each remote log metadata partition that
    /// this broker leads, and returns whether it succeeded. `previous` is the cluster metadata from
    /// before the last successful pass.
    async fn sweep(&self, previous: &Image) -> bool {
        let Some(topic) = self.context.storage.partitions.topic(METADATA_TOPIC) else {
            return true;
        };
        let mut has_succeeded = true;
        for shard in topic.partitions.iter().flatten().filter(|partition| partition.leads()) {
            let Err(error) = self.sweep_shard(shard.id, previous).await else { continue };
            has_succeeded = false;
            if let Some(unlogged) = self.context.warnings.admit(self.context.runtime.now()) {
                tracing::warn!(
                    %error,
                    unlogged,
                    "cannot delete the remote segments of deleted topics; retrying"
                );
            }
        }
        has_succeeded
    }

    async fn sweep_shard(
        &self,
        shard: TopicIdPartition,
        previous: &Image,
    ) -> Result<(), RemoteError> {
        let partitions = self.context.metadata.partitions(shard).await?;
        let current = self.images.get();
        for (segment, _) in
            partitions.iter().filter(|it| !it.is_deleted).filter_map(|it| it.iter().next())
        {
            let has_topic =
                |image: &Image| image.topics.by_id(segment.partition.topic_id).is_some();
            if has_topic(previous) && !has_topic(&current) {
                self.removed.borrow_mut().push((segment.topic.clone(), segment.partition));
                self.removal.notify_one();
            }
        }

        let mut refusals = Vec::new();
        for (segment, state) in
            partitions.iter().filter(|it| it.is_deleted).flat_map(|it| it.iter())
        {
            let is_uploading = *state == SegmentState::CopyStarted
                && segment.started_ms >= abandoned_before_ms(self.context);
            if !is_uploading && self.images.get().topics.by_id(segment.partition.topic_id).is_none()
            {
                match segments::delete(self.context, segment, *state).await {
                    Err(error)
                        if error.may_concern_one_object() && refusals.len() < MAX_REFUSALS =>
                    {
                        refusals.push(error)
                    }
                    outcome => outcome?,
                }
            }
        }

        refusals.pop().map_or(Ok(()), Err)
    }
}
