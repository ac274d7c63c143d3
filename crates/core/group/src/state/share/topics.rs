//! The partitions of a share group whose share state exists, or is being initialized or deleted.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::Uuid;
use headwater_protocol::group::share_group_state_partition_metadata_value::{
    ShareGroupStatePartitionMetadataValue, TopicInfo, TopicPartitionsInfo,
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct StateTopic {
    pub(crate) name: String,
    pub(crate) partitions: BTreeSet<i32>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct StateTopics {
    pub(crate) initializing: BTreeMap<Uuid, StateTopic>,
    pub(crate) initialized: BTreeMap<Uuid, StateTopic>,
    pub(crate) deleting: BTreeMap<Uuid, String>,
}

impl StateTopics {
    pub(crate) fn of_value(value: &ShareGroupStatePartitionMetadataValue) -> Self {
        let topic = |info: &TopicPartitionsInfo| {
            let partitions = info.partitions.iter().copied().collect();
            (info.topic_id, StateTopic { name: info.topic_name.clone(), partitions })
        };
        Self {
            initializing: value.initializing_topics.iter().map(topic).collect(),
            initialized: value.initialized_topics.iter().map(topic).collect(),
            deleting: value
                .deleting_topics
                .iter()
                .map(|it| (it.topic_id, it.topic_name.clone()))
                .collect(),
        }
    }

    pub(crate) fn to_value(&self) -> ShareGroupStatePartitionMetadataValue {
        let topic = |(topic_id, topic): (&Uuid, &StateTopic)| TopicPartitionsInfo {
            topic_id: *topic_id,
            topic_name: topic.name.clone(),
            partitions: topic.partitions.iter().copied().collect(),
        };
        let deleting = self
            .deleting
            .iter()
            .map(|(id, name)| TopicInfo { topic_id: *id, topic_name: name.clone() });
        ShareGroupStatePartitionMetadataValue {
            initializing_topics: self.initializing.iter().map(topic).collect(),
            initialized_topics: self.initialized.iter().map(topic).collect(),
            deleting_topics: deleting.collect(),
        }
    }

    pub(crate) fn ids(&self) -> BTreeSet<Uuid> {
        self.initializing
            .keys()
            .chain(self.initialized.keys())
            .chain(self.deleting.keys())
            .copied()
            .collect()
    }

    pub(crate) fn remove(&mut self, topic: Uuid) {
        self.initializing.remove(&topic);
        self.initialized.remove(&topic);
        self.deleting.remove(&topic);
    }

    /// Removes `partitions` from the set of partitions whose share state is being initialized, and
    /// returns those that were in the set.
    pub(crate) fn take_initializing(
        &mut self,
        topic: Uuid,
        partitions: &[i32],
    ) -> Option<StateTopic> {
        let known = self.initializing.get_mut(&topic)?;
        let partitions =
            partitions.iter().copied().filter(|index| known.partitions.remove(index)).collect();
        let taken = StateTopic { name: known.name.clone(), partitions };
        if known.partitions.is_empty() {
            self.initializing.remove(&topic);
        }
        Some(taken).filter(|taken| !taken.partitions.is_empty())
    }
}
