//! Which partitions this node has, by name and by id.
//!
//! Only the metadata subscriber writes the partition table. Every request reads it, and holds the
//! lock only for the lookup.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};

use headwater_base::error_code::ErrorCode;
use headwater_base::{PartitionIndex, TopicPartition, Uuid};

use super::{Counts, Partition};

/// The partitions of one topic that this node has.
pub struct TopicPartitions {
    /// The topic's name.
    pub name: Arc<str>,
    /// The topic's id.
    pub id: Uuid,
    /// The partitions by index; `None` for those of other nodes, and for logs that could not be
    /// opened.
    pub partitions: Vec<Option<Arc<Partition>>>,
    /// The indexes of the topic's partitions that have no replica on this node.
    pub elsewhere: BTreeSet<usize>,
}

impl TopicPartitions {
    /// How many replicas of this node have a log that could not be opened.
    #[must_use]
    pub fn unopened(&self) -> usize {
        self.partitions.len() - self.partitions.iter().flatten().count() - self.elsewhere.len()
    }

    /// A partition of which this node has a replica.
    ///
    /// # Errors
    /// UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER where only other nodes have it,
    /// KAFKA_STORAGE_ERROR where its log could not be opened.
    pub fn partition(&self, index: i32) -> Result<&Arc<Partition>, ErrorCode> {
        let index = usize::try_from(index).map_err(|_| ErrorCode::UnknownTopicOrPartition)?;
        match self.partitions.get(index) {
            None => Err(ErrorCode::UnknownTopicOrPartition),
            Some(Some(partition)) => Ok(partition),
            Some(None) if self.elsewhere.contains(&index) => Err(ErrorCode::NotLeaderOrFollower),
            Some(None) => Err(ErrorCode::KafkaStorageError),
        }
    }
}

#[derive(Default)]
struct Tables {
    by_name: BTreeMap<Arc<str>, Arc<TopicPartitions>>,
    by_id: BTreeMap<Uuid, Arc<TopicPartitions>>,
    /// The counters of removed partitions, kept so that the totals over all topics never decrease.
    gone: Counts,
}

#[derive(Default)]
pub struct PartitionTable {
    tables: RwLock<Tables>,
}

impl PartitionTable {
    fn tables(&self) -> RwLockReadGuard<'_, Tables> {
        self.tables.read().unwrap_or_else(PoisonError::into_inner)
    }

    /// A topic by its name.
    #[must_use]
    pub fn topic(&self, name: &str) -> Option<Arc<TopicPartitions>> {
        self.tables().by_name.get(name).cloned()
    }

    /// A topic by its id.
    #[must_use]
    pub fn topic_by_id(&self, id: Uuid) -> Option<Arc<TopicPartitions>> {
        self.tables().by_id.get(&id).cloned()
    }

    /// A partition by its name.
    #[must_use]
    pub fn partition(&self, name: &TopicPartition) -> Option<Arc<Partition>> {
        let index = usize::try_from(name.partition.0).ok()?;
        self.topic(&name.topic)?.partitions.get(index)?.clone()
    }

    /// Inserts or replaces a topic.
    pub fn put(&self, topic: TopicPartitions) {
        let topic = Arc::new(topic);
        let mut tables = self.tables.write().unwrap_or_else(PoisonError::into_inner);
        tables.by_name.insert(Arc::clone(&topic.name), Arc::clone(&topic));
        tables.by_id.insert(topic.id, topic);
    }

    /// Removes a topic.
    pub fn remove(&self, id: Uuid) -> Option<Arc<TopicPartitions>> {
        let mut tables = self.tables.write().unwrap_or_else(PoisonError::into_inner);
        let topic = tables.by_id.remove(&id)?;
        topic.partitions.iter().flatten().for_each(|partition| tables.gone += partition.counts());
        // Remove the name's entry only if it still has this topic ID, because a new topic may have
        // reused the name.
        if tables.by_name.get(&topic.name).is_some_and(|named| named.id == id) {
            tables.by_name.remove(&topic.name);
        }
        Some(topic)
    }

    /// Removes a partition that is no longer assigned to this node, and keeps its topic.
    pub fn take(&self, topic: Uuid, index: PartitionIndex) -> Option<Arc<Partition>> {
        let mut tables = self.tables.write().unwrap_or_else(PoisonError::into_inner);
        let slot = usize::try_from(index.0).ok()?;
        let known = tables.by_id.get(&topic)?;
        let taken = known.partitions.get(slot)?.clone()?;
        let mut partitions = known.partitions.clone();
        let mut elsewhere = known.elsewhere.clone();
        partitions[slot] = None;
        elsewhere.insert(slot);
        let name = Arc::clone(&known.name);
        let left =
            Arc::new(TopicPartitions { name: Arc::clone(&name), id: topic, partitions, elsewhere });
        tables.gone += taken.counts();
        tables.by_name.insert(name, Arc::clone(&left));
        tables.by_id.insert(topic, left);
        Some(taken)
    }

    /// All topics, sorted by name, and the counters of removed partitions.
    #[must_use]
    pub fn topics(&self) -> (Vec<Arc<TopicPartitions>>, Counts) {
        let tables = self.tables();
        (tables.by_name.values().cloned().collect(), tables.gone)
    }

    /// All partitions, in the order of names.
    #[must_use]
    pub fn all(&self) -> Vec<Arc<Partition>> {
        let tables = self.tables();
        tables
            .by_name
            .values()
            .flat_map(|topic| topic.partitions.iter().flatten().cloned())
            .collect()
    }
}
