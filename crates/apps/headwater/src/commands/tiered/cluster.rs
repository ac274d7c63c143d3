//! Reads a cluster's remote segments and offsets, in an order that stays consistent while brokers
//! copy and delete.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use headwater_base::config::remote::is_system_topic;
use headwater_base::{PartitionIndex, TopicIdPartition};
use headwater_client::admin::{OffsetSpec, TopicDescription};
use headwater_client::{Admin, ErrorCode, Runtime, TopicPartition};
use headwater_operations::remote_metadata::RemoteMetadata;
use headwater_runtime::LocalBoxFuture;
use headwater_tier::layout::{ObjectKind, object_key};
use headwater_tier::{PartitionSegments, RemoteSegment};

use crate::failure::Failure;
use crate::remote::admin::{READ_ALL, about_topic};

pub struct Cluster<'a> {
    pub runtime: &'a Runtime,
    /// Restricts the command to this topic; `None` selects all topics.
    pub topic: Option<&'a str>,
    pub metadata: RemoteMetadata<'a>,
    /// The existing topics, ordered by name.
    pub topics: Vec<TopicDescription>,
    admin: &'a Admin,
    log_starts: BTreeMap<TopicPartition, i64>,
    local_starts: BTreeMap<TopicPartition, i64>,
    log_ends: BTreeMap<TopicPartition, i64>,
}

pub fn partition_name(topic: &str, index: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) }
}

impl<'a> Cluster<'a> {
    pub fn new(runtime: &'a Runtime, admin: &'a Admin, topic: Option<&'a str>) -> Self {
        Self {
            runtime,
            topic,
            metadata: RemoteMetadata::new(runtime, admin),
            topics: Vec::new(),
            admin,
            log_starts: BTreeMap::new(),
            local_starts: BTreeMap::new(),
            log_ends: BTreeMap::new(),
        }
    }

    /// Reads the local start offsets, then the remote log metadata, then the log start and end
    /// offsets. Brokers record a copy before the local start offset advances, and a deletion after
    /// the log start offset has advanced, so in this order the metadata has all segments between
    /// the two offsets.
    pub fn refresh(&mut self) -> LocalBoxFuture<'_, Result<(), Failure>> {
        Box::pin(async move {
            self.local_starts = self.read_offsets(OffsetSpec::EarliestLocal).await?;
            self.metadata.refresh().await?;
            self.log_starts = self.read_offsets(OffsetSpec::Earliest).await?;
            self.log_ends = self.read_offsets(OffsetSpec::Latest).await?;
            Ok(())
        })
    }

    /// Refreshes the topic list, and returns the offset that `spec` selects for each partition that
    /// has a leader.
    async fn read_offsets(
        &mut self,
        spec: OffsetSpec,
    ) -> Result<BTreeMap<TopicPartition, i64>, Failure> {
        let mut names = BTreeSet::new();
        names.extend(self.admin.list_topics(false).await?.into_iter().map(|it| it.name));
        // Add the topics that have remote segments: the listing omits unauthorized topics, which
        // must not be treated as deleted.
        names.extend(self.partitions().map(|(first, _)| first.topic.clone()));
        let names: Vec<_> =
            names.into_iter().filter(|name| self.selects(name) && !is_system_topic(name)).collect();
        let mut partitions = Vec::new();
        let mut offsets = BTreeMap::new();
        self.topics.clear();
        for (name, described) in self.admin.describe_topics(&names).await? {
            let Some(topic) = if_exists(&name, described)? else { continue };
            let online = topic.partitions.iter().filter(|it| it.leader.is_some());
            partitions.extend(online.map(|it| (partition_name(&name, it.index), spec)));
            self.topics.push(topic);
        }
        for (name, listed) in self.admin.list_offsets_of_existing_topics(partitions, READ_ALL).await
        {
            if let Some(listed) = if_exists(&name.topic, listed)? {
                offsets.insert(name, listed.offset);
            }
        }
        Ok(offsets)
    }

    fn selects(&self, topic: &str) -> bool {
        self.topic.is_none_or(|selected| selected == topic)
    }

    /// For each partition of the selected topics that has remote segments, yields its first remote
    /// segment and the set of all of them.
    pub fn partitions(
        &self,
    ) -> impl Iterator<Item = (&Arc<RemoteSegment>, &Arc<PartitionSegments>)> {
        let all = self
            .metadata
            .catalog
            .partitions()
            .filter_map(|(_, segments)| Some((&segments.iter().next()?.0, segments)));
        all.filter(|(first, _)| self.selects(&first.topic))
    }

    /// The partitions with orphaned remote segments: their topic is gone but they are not marked as
    /// deleted, so no broker will remove the segments.
    pub fn abandoned(
        &self,
    ) -> impl Iterator<Item = (&Arc<RemoteSegment>, &Arc<PartitionSegments>)> {
        self.partitions()
            .filter(|(first, segments)| !segments.is_deleted && !self.has_topic_of(first))
    }

    pub fn has_topic_of(&self, segment: &RemoteSegment) -> bool {
        let TopicIdPartition { topic_id, .. } = segment.partition;
        self.topics
            .binary_search_by(|it| it.name.cmp(&segment.topic))
            .is_ok_and(|at| self.topics[at].id == topic_id)
    }

    /// The partition's offsets that exist only in remote storage: from the log start offset to the
    /// leader's first local offset. `None` without a leader.
    pub fn remote_only(&self, name: &TopicPartition) -> Option<Range<i64>> {
        Some(*self.log_starts.get(name)?..*self.local_starts.get(name)?)
    }

    /// The offset after the partition's committed records; `None` without a leader.
    pub fn log_end(&self, name: &TopicPartition) -> Option<i64> {
        self.log_ends.get(name).copied()
    }

    /// Removes from an object store listing every object whose segment is in the remote log
    /// metadata, so that only unreferenced objects remain.
    pub fn remove_known(&self, listing: &mut BTreeMap<String, u64>) {
        for (segment, _) in self.partitions().flat_map(|(_, segments)| segments.iter()) {
            for kind in ObjectKind::ALL {
                listing.remove(&object_key(segment, kind));
            }
        }
    }
}

fn if_exists<T>(topic: &str, result: headwater_client::Result<T>) -> Result<Option<T>, Failure> {
    match result {
        Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => Ok(None),
        result => result.map(Some).map_err(|error| about_topic(topic, &error)),
    }
}
