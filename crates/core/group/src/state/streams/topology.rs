//! The part of an application's topology that the coordinator knows: subtopologies and their topics
//! (`StreamsTopology`).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_protocol::group::streams_group_topology_value::{
    CopartitionGroup, StreamsGroupTopologyValue, Subtopology, TopicConfig, TopicInfo,
};
use headwater_protocol::messages::create_topics_request::CreatableTopic;
use headwater_protocol::messages::streams_group_heartbeat_request as request;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Topology {
    pub(crate) epoch: i32,
    pub(crate) subtopologies: BTreeMap<Arc<str>, Subtopology>,
    /// The subtopology that consumes a topic, by topic.
    consumers: BTreeMap<String, Arc<str>>,
    /// The names of all topics that the streams topology needs: its source, repartition and
    /// changelog topics.
    pub(crate) required_topics: BTreeSet<String>,
}

impl Topology {
    pub(crate) fn from_record(value: &StreamsGroupTopologyValue) -> Self {
        let subtopologies: BTreeMap<Arc<str>, Subtopology> = value
            .subtopologies
            .iter()
            .map(|it| (Arc::from(it.subtopology_id.as_str()), it.clone()))
            .collect();
        let mut consumers = BTreeMap::new();
        let mut required_topics = BTreeSet::new();
        for (id, subtopology) in &subtopologies {
            consumers
                .extend(input_topics(subtopology).map(|topic| (topic.to_owned(), Arc::clone(id))));
            required_topics
                .extend(subtopology.state_changelog_topics.iter().map(|topic| topic.name.clone()));
        }
        required_topics.extend(consumers.keys().cloned());
        Self { epoch: value.epoch, subtopologies, consumers, required_topics }
    }

    pub(crate) fn consumer_of(&self, topic: &str) -> Option<&Arc<str>> {
        self.consumers.get(topic)
    }
}

/// The source topics and repartition source topics of a subtopology.
pub(crate) fn input_topics(subtopology: &Subtopology) -> impl Iterator<Item = &str> {
    let repartition = subtopology.repartition_source_topics.iter().map(|topic| &topic.name);
    subtopology.source_topics.iter().chain(repartition).map(String::as_str)
}

pub(crate) fn to_record(topology: &request::Topology) -> StreamsGroupTopologyValue {
    let topic = |topic: &request::TopicInfo| TopicInfo {
        name: topic.name.clone(),
        partitions: topic.partitions,
        replication_factor: topic.replication_factor,
        topic_configs: (topic.topic_configs.iter())
            .map(|config| TopicConfig { key: config.key.clone(), value: config.value.clone() })
            .collect(),
    };
    let copartition_group = |group: &request::CopartitionGroup| CopartitionGroup {
        source_topics: group.source_topics.clone(),
        source_topic_regex: group.source_topic_regex.clone(),
        repartition_source_topics: group.repartition_source_topics.clone(),
    };
    let subtopologies = topology.subtopologies.iter().map(|it| Subtopology {
        subtopology_id: it.subtopology_id.clone(),
        source_topics: it.source_topics.clone(),
        source_topic_regex: it.source_topic_regex.clone(),
        state_changelog_topics: it.state_changelog_topics.iter().map(topic).collect(),
        repartition_sink_topics: it.repartition_sink_topics.clone(),
        repartition_source_topics: it.repartition_source_topics.iter().map(topic).collect(),
        copartition_groups: it.copartition_groups.iter().map(copartition_group).collect(),
    });
    StreamsGroupTopologyValue { epoch: topology.epoch, subtopologies: subtopologies.collect() }
}

/// A topology, checked against the cluster's topics.
#[derive(Debug, Default)]
pub struct ConfiguredTopology {
    pub(crate) metadata_hash: i64,
    /// The number of tasks, by subtopology. Empty unless the topology is ready.
    pub(crate) task_counts: BTreeMap<Arc<str>, i32>,
    /// Why the topology is not ready.
    pub(crate) problem: Option<(StatusCode, String)>,
    pub(crate) missing_internal_topics: Vec<CreatableTopic>,
}

/// A status code in a successful StreamsGroupHeartbeat response, such as a stale topology or
/// missing source topics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatusCode {
    /// The member's topology epoch is older than the group's.
    StaleTopology = 0,
    /// Source topics do not exist.
    MissingSourceTopics = 1,
    /// Topics do not have the partition counts that the topology needs.
    IncorrectlyPartitionedTopics = 2,
    /// Repartition or changelog topics do not exist yet.
    MissingInternalTopics = 3,
    /// A member has requested the shutdown of all instances.
    ShutdownApplication = 4,
    /// The coordinator has delayed computing the group's target assignment.
    AssignmentDelayed = 5,
    /// The member lacks a client tag of `streams.rack.aware.assignment.tags`. Since version 1.
    MissingClientTags = 6,
}
