//! Tracks which partitions of a share group have state at the share coordinator
//! (`__consumer_offsets` record type 15), and the operations that initialize and delete that state.

use std::sync::Arc;

use headwater_base::{ErrorCode, Uuid};
use headwater_metadata::Image;

use super::{Decided, ShareError};
use crate::assignor::TopicPartitions;
use crate::decision::{Context, Decision, Soft};
use crate::record::GroupRecord;
use crate::state::share::group::ShareGroup;
use crate::state::share::topics::{StateTopic, StateTopics};
use crate::state::{Group, Shard};
use crate::timers::{Deadline, TimerKey};

/// The partitions of a share group whose state the broker must initialize at the share coordinator.
/// The broker reports the outcome with [`StateInitialized`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Initialization {
    /// The group epoch. It fences share partitions that were loaded earlier.
    pub state_epoch: i32,
    pub partitions: TopicPartitions,
}

/// Tells the group coordinator for which partitions the [`Initialization`] of share state has
/// succeeded or failed.
#[derive(Clone, Debug)]
pub struct StateInitialized {
    /// The id of the share group whose state initialization is reported.
    pub group: String,
    /// The partitions whose share state is now initialized.
    pub succeeded: TopicPartitions,
    /// The partitions whose share state initialization failed. A later heartbeat retries it.
    pub failed: TopicPartitions,
}

/// The first step of AlterShareGroupOffsets. Creates the group if it does not exist.
#[derive(Clone, Debug)]
pub struct BeginStateReset {
    /// The id of the share group whose offsets are altered.
    pub group: String,
    /// The partitions that get a new start offset.
    pub partitions: TopicPartitions,
}

/// The first step of DeleteShareGroupOffsets and DeleteGroups. Its result is the partitions whose
/// state has to be deleted.
#[derive(Clone, Debug)]
pub struct BeginStateDeletion {
    /// `group.id`.
    pub group: String,
    /// The topics whose share state is to be deleted; `None` for all.
    pub topics: Option<Vec<Uuid>>,
}

/// Reports that the share state of all partitions of these topics has been deleted.
#[derive(Clone, Debug)]
pub struct StateDeleted {
    /// `group.id`.
    pub group: String,
    pub topics: Vec<Uuid>,
}

/// Lists the partitions of a share group whose state is initialized.
#[derive(Clone, Debug)]
pub struct InitializedPartitions {
    /// The id of the share group whose initialized partitions are listed.
    pub group: String,
}

impl ShareGroup {
    /// Whether the share coordinator may hold state of the group.
    pub(crate) fn has_state(&self) -> bool {
        self.topics != StateTopics::default()
    }

    /// Records that partitions are being initialized. Until the retry interval is over, heartbeats
    /// do not request them again.
    pub(super) fn begin_initialization(
        &self,
        context: &Context<'_>,
        partitions: &TopicPartitions,
        decision: &mut Decision,
    ) {
        let mut topics = self.topics.clone();
        for (id, partitions) in partitions {
            let Some(known) = context.image.topics.by_id(*id) else { continue };
            let topic = topics.initializing.entry(*id).or_default();
            topic.name = known.name.to_string();
            topic.partitions.extend(partitions);
            topics.deleting.remove(id);
        }
        decision.records.push(self.topics_record(&topics));
        let retry = Deadline::after(
            context.now_ms,
            context.config.share.initialize_retry_interval_ms.into(),
        );
        decision
            .soft
            .push(Soft::Timer(TimerKey::ShareInitialization(Arc::clone(&self.id)), Some(retry)));
    }

    fn check_empty(&self) -> Result<(), ShareError> {
        let error = ErrorCode::NonEmptyGroup;
        if self.members.is_empty() { Ok(()) } else { Err((error, error.message().to_owned())) }
    }

    /// Writes `topics` as the group's state partition metadata, if that changes it.
    fn with_topics(&self, topics: &StateTopics) -> Decision {
        let records = (*topics != self.topics).then(|| self.topics_record(topics));
        Decision { records: records.into_iter().collect(), ..Decision::default() }
    }
}

impl Shard {
    pub(super) fn initialized_partitions(&self, group: &str) -> TopicPartitions {
        let topics =
            self.share_group(group).into_iter().flat_map(|group| &group.topics.initialized);
        topics.map(|(id, topic)| (*id, topic.partitions.iter().copied().collect())).collect()
    }

    pub(super) fn begin_state_reset(
        &self,
        context: &Context<'_>,
        BeginStateReset { group, partitions }: BeginStateReset,
    ) -> Decided<Initialization> {
        let group = self.share_group_or_new(&group)?;
        group.check_empty()?;
        let mut decision = Decision::default();
        if !partitions.is_empty() {
            group.begin_initialization(context, &partitions, &mut decision);
        }
        Ok((decision, Initialization { state_epoch: group.epoch, partitions }))
    }

    /// Records the result of initializing share state. Partitions that are no longer initializing
    /// were deleted meanwhile, and stay deleted.
    pub(super) fn state_initialized(&self, outcome: &StateInitialized) -> Decided<()> {
        let group = self.share_group(&outcome.group)?;
        let mut topics = group.topics.clone();
        for (id, partitions) in &outcome.succeeded {
            if let Some(StateTopic { name, partitions }) = topics.take_initializing(*id, partitions)
            {
                let topic = topics.initialized.entry(*id).or_default();
                topic.name = name;
                topic.partitions.extend(partitions);
            }
        }
        for (id, partitions) in &outcome.failed {
            topics.take_initializing(*id, partitions);
        }
        Ok((group.with_topics(&topics), ()))
    }

    pub(super) fn begin_state_deletion(
        &self,
        context: &Context<'_>,
        request: &BeginStateDeletion,
    ) -> Decided<TopicPartitions> {
        let group = self.share_group(&request.group)?;
        group.check_empty()?;
        let mut topics = group.topics.clone();
        let mut partitions = TopicPartitions::new();
        for id in group.topics.ids() {
            if request.topics.as_ref().is_some_and(|requested| !requested.contains(&id)) {
                continue;
            }
            topics.remove(id);
            // Request state deletion only for topics that still exist; the share coordinator
            // deletes the state of deleted topics itself.
            if let Some(topic) = context.image.topics.by_id(id) {
                topics.deleting.insert(id, topic.name.to_string());
                partitions.insert(id, topic.partitions().map(|(index, _)| index.0).collect());
            }
        }
        Ok((group.with_topics(&topics), partitions))
    }

    pub(super) fn state_deleted(&self, deleted: &StateDeleted) -> Decided<()> {
        let group = self.share_group(&deleted.group)?;
        let mut topics = group.topics.clone();
        topics.deleting.retain(|id, _| !deleted.topics.contains(id));
        Ok((group.with_topics(&topics), ()))
    }

    /// Removes deleted topics from the first share group that lists any. One group at a time keeps
    /// the batch small.
    pub(crate) fn forget_deleted_share_topics(&self, image: &Image) -> Option<GroupRecord> {
        self.groups.values().find_map(|group| {
            let Group::Share(group) = group else { return None };
            let mut deleted = group.topics.ids();
            deleted.retain(|id| image.topics.by_id(*id).is_none());
            (!deleted.is_empty()).then(|| {
                let mut topics = group.topics.clone();
                deleted.into_iter().for_each(|id| topics.remove(id));
                group.topics_record(&topics)
            })
        })
    }
}
