//! Offsets by group, topic and partition; and those of transactions that have not ended.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::{Offset, Uuid};
use headwater_protocol::group::offset_commit_key::OffsetCommitKey;
use headwater_protocol::group::offset_commit_value::OffsetCommitValue;

use crate::record::GroupRecord;

/// One committed offset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommittedOffset {
    /// The log offset of the commit record. If a transactional offset commit conflicts with another
    /// commit, the one with the higher log offset takes effect.
    pub record_offset: Offset,
    /// Next offset to consume.
    pub offset: i64,
    /// The leader epoch of the last consumed record; −1 if the client sent none.
    pub leader_epoch: i32,
    /// The metadata string from the client.
    pub metadata: Box<str>,
    /// The wall-clock time of the offset commit.
    pub commit_timestamp_ms: i64,
    /// The expiry time, if the client set a retention time; otherwise −1.
    pub expire_timestamp_ms: i64,
    /// The topic id; zero if it was unknown at the commit.
    pub topic_id: Uuid,
}

impl CommittedOffset {
    /// Whether the offset belongs to a different topic with the same name (`isMismatchedTopicId`).
    /// False if either id is unknown.
    pub(crate) fn has_other_topic_id(&self, topic_id: Uuid) -> bool {
        !self.topic_id.is_zero() && !topic_id.is_zero() && self.topic_id != topic_id
    }
}

type ByPartition = BTreeMap<i32, CommittedOffset>;
type ByTopic = BTreeMap<Arc<str>, ByPartition>;
type ByGroup = BTreeMap<Arc<str>, ByTopic>;

#[derive(Clone, Debug, Default)]
pub(crate) struct Offsets {
    by_group: ByGroup,
    count: usize,
    /// Offsets of open transactions, by producer id.
    pending: BTreeMap<i64, ByGroup>,
    /// Producers with pending offsets, by group.
    open: BTreeMap<Arc<str>, BTreeSet<i64>>,
}

impl Offsets {
    /// Iterates over all committed offsets, as tuples of group, topic, partition and offset.
    pub(crate) fn all(&self) -> impl Iterator<Item = (Arc<str>, Arc<str>, i32, i64)> {
        let topics = self
            .by_group
            .iter()
            .flat_map(|(group, topics)| topics.iter().map(move |it| (group, it)));
        topics.flat_map(|(group, (topic, partitions))| {
            partitions.iter().map(|(partition, at)| {
                (Arc::clone(group), Arc::clone(topic), *partition, at.offset)
            })
        })
    }

    pub(crate) fn apply(
        &mut self,
        at: Offset,
        transaction: Option<i64>,
        key: &OffsetCommitKey,
        value: Option<&OffsetCommitValue>,
    ) {
        let Some(value) = value else {
            self.count -= usize::from(remove(&mut self.by_group, key).is_some());
            for producer in self.open.get(key.group.as_str()).into_iter().flatten() {
                if let Some(pending) = self.pending.get_mut(producer) {
                    remove(pending, key);
                }
            }
            return;
        };

        let committed = CommittedOffset {
            record_offset: at,
            offset: value.offset,
            leader_epoch: value.leader_epoch,
            metadata: value.metadata.as_str().into(),
            commit_timestamp_ms: value.commit_timestamp,
            expire_timestamp_ms: value.expire_timestamp,
            topic_id: value.topic_id,
        };

        match transaction {
            None => self.count += usize::from(put(&mut self.by_group, key, committed).is_none()),
            Some(producer) => {
                put(self.pending.entry(producer).or_default(), key, committed);
                self.open.entry(Arc::from(key.group.as_str())).or_default().insert(producer);
            }
        }
    }

    pub(crate) fn end_transaction(&mut self, producer: i64, committed: bool) {
        let Some(pending) = self.pending.remove(&producer) else { return };
        for (group, topics) in pending {
            if let Some(open) = self.open.get_mut(&group) {
                open.remove(&producer);
                if open.is_empty() {
                    self.open.remove(&group);
                }
            }
            if !committed {
                continue;
            }
            for (topic, partitions) in topics {
                for (partition, offset) in partitions {
                    self.materialize(&group, &topic, partition, offset);
                }
            }
        }
    }

    fn materialize(
        &mut self,
        group: &Arc<str>,
        topic: &Arc<str>,
        partition: i32,
        offset: CommittedOffset,
    ) {
        let topics = self.by_group.entry(Arc::clone(group)).or_default();
        let partitions = topics.entry(Arc::clone(topic)).or_default();
        match partitions.get(&partition) {
            Some(known) if known.record_offset >= offset.record_offset => {}
            known => {
                self.count += usize::from(known.is_none());
                partitions.insert(partition, offset);
            }
        }
    }

    pub(crate) fn get(&self, group: &str, topic: &str, partition: i32) -> Option<&CommittedOffset> {
        self.by_group.get(group)?.get(topic)?.get(&partition)
    }

    /// The committed offsets of a group, by topic and partition.
    pub(crate) fn of(
        &self,
        group: &str,
    ) -> impl Iterator<Item = (&Arc<str>, impl Iterator<Item = (i32, &CommittedOffset)>)> {
        let topics = self.by_group.get(group).into_iter().flatten();
        topics.map(|(topic, partitions)| {
            (topic, partitions.iter().map(|(partition, committed)| (*partition, committed)))
        })
    }

    /// Whether an open transaction has a pending commit for this partition.
    pub(crate) fn is_pending(&self, group: &str, topic: &str, partition: i32) -> bool {
        self.open.get(group).into_iter().flatten().any(|producer| {
            let offset =
                self.pending.get(producer).and_then(|pending| pending.get(group)?.get(topic));
            offset.is_some_and(|partitions| partitions.contains_key(&partition))
        })
    }

    /// Whether a transaction with offsets of this group is open.
    pub(crate) fn has_open_transaction(&self, group: &str) -> bool {
        self.open.contains_key(group)
    }

    /// Tombstones for all offsets of a group, including pending ones.
    pub(crate) fn tombstones(&self, group: &str) -> Vec<GroupRecord> {
        let pending = self.open.get(group).into_iter().flatten();
        let pending = pending.filter_map(|producer| self.pending.get(producer)?.get(group));
        let mut keys: BTreeSet<(&Arc<str>, i32)> = BTreeSet::new();
        for topics in self.by_group.get(group).into_iter().chain(pending) {
            for (topic, partitions) in topics {
                keys.extend(partitions.keys().map(|partition| (topic, *partition)));
            }
        }
        keys.into_iter()
            .map(|(topic, partition)| GroupRecord::offset_tombstone(group, topic, partition))
            .collect()
    }

    /// The group, topic and partition of each offset of a deleted topic. `id_of` returns the
    /// current id for a topic name.
    pub(crate) fn of_deleted_topics(
        &self,
        id_of: impl Fn(&str) -> Option<Uuid>,
    ) -> impl Iterator<Item = (&Arc<str>, &Arc<str>, i32)> {
        let pending = self.pending.values().flatten();
        let topics = self.by_group.iter().chain(pending).flat_map(|(group, topics)| {
            topics.iter().map(move |(topic, partitions)| (group, topic, partitions))
        });
        topics.flat_map(move |(group, topic, partitions)| {
            let now = id_of(topic);
            let is_gone = move |partition: i32, committed: &CommittedOffset| match now {
                None => true,
                // Keep the deleted topic's offset while a transactional commit is pending, because
                // a tombstone would also delete the pending offset of the recreated topic.
                Some(id) => {
                    committed.has_other_topic_id(id) && !self.is_pending(group, topic, partition)
                }
            };
            let gone = partitions
                .iter()
                .filter(move |(partition, committed)| is_gone(**partition, committed));
            gone.map(move |(partition, _)| (group, topic, *partition))
        })
    }

    pub(crate) fn len(&self) -> usize {
        self.count
    }

    pub(crate) fn describe(&self) -> String {
        format!("{:?} pending {:?}", self.by_group, self.pending)
    }
}

fn put(
    groups: &mut ByGroup,
    key: &OffsetCommitKey,
    committed: CommittedOffset,
) -> Option<CommittedOffset> {
    let topics = match groups.get_mut(key.group.as_str()) {
        Some(topics) => topics,
        None => groups.entry(Arc::from(key.group.as_str())).or_default(),
    };
    let partitions = match topics.get_mut(key.topic.as_str()) {
        Some(partitions) => partitions,
        None => topics.entry(Arc::from(key.topic.as_str())).or_default(),
    };
    partitions.insert(key.partition, committed)
}

fn remove(groups: &mut ByGroup, key: &OffsetCommitKey) -> Option<CommittedOffset> {
    let topics = groups.get_mut(key.group.as_str())?;
    let partitions = topics.get_mut(key.topic.as_str())?;
    let removed = partitions.remove(&key.partition);
    if partitions.is_empty() {
        topics.remove(key.topic.as_str());
    }
    if topics.is_empty() {
        groups.remove(key.group.as_str());
    }
    removed
}
