//! Builds the topology description that a member sends when it joins a streams group. Its lists are
//! sorted as in Kafka Streams, because the coordinator compares the members' topologies.

use std::collections::BTreeMap;

use headwater_client::messages::streams_group_heartbeat_request as wire;
use headwater_topology::{InternalTopic, Subtopology, Topology};

/// The settings of the internal topics that the coordinator creates.
#[derive(Clone, Debug, Default)]
pub(crate) struct TopicDefaults {
    /// The replication factor of internal topics; 0 means the broker's default.
    pub(crate) replication_factor: i16,
    /// Settings for internal topics, which take precedence over those of the topology.
    pub(crate) configs: BTreeMap<String, String>,
}

pub(crate) fn wire_topology(
    topology: &Topology,
    epoch: i32,
    defaults: &TopicDefaults,
) -> wire::Topology {
    let described = topology.subtopologies().iter().enumerate();
    let mut subtopologies: Vec<_> =
        described.map(|(id, it)| wire_subtopology(id, it, defaults)).collect();
    subtopologies.sort_by(|a, b| a.subtopology_id.cmp(&b.subtopology_id));
    wire::Topology { epoch, subtopologies }
}

fn wire_subtopology(
    id: usize,
    subtopology: &Subtopology,
    defaults: &TopicDefaults,
) -> wire::Subtopology {
    let source_topics = sorted(&subtopology.source_topics);
    let repartition_source_topics = topic_infos(&subtopology.repartition_source_topics, defaults);
    let repartition_names: Vec<String> =
        repartition_source_topics.iter().map(|it| it.name.clone()).collect();
    let copartition_group = |group: &Vec<String>| wire::CopartitionGroup {
        source_topics: indexes(&source_topics, group),
        source_topic_regex: Vec::new(),
        repartition_source_topics: indexes(&repartition_names, group),
    };
    // Send no partition counts for changelog topics: the coordinator derives them, and rejects
    // explicit ones.
    let mut state_changelog_topics = topic_infos(&subtopology.changelog_topics, defaults);
    state_changelog_topics.iter_mut().for_each(|topic| topic.partitions = 0);
    wire::Subtopology {
        subtopology_id: id.to_string(),
        copartition_groups: subtopology.copartition_groups.iter().map(copartition_group).collect(),
        source_topics,
        source_topic_regex: Vec::new(),
        state_changelog_topics,
        repartition_sink_topics: sorted(&subtopology.repartition_sink_topics),
        repartition_source_topics,
    }
}

fn sorted(names: &[String]) -> Vec<String> {
    let mut names = names.to_vec();
    names.sort();
    names
}

fn indexes(names: &[String], group: &[String]) -> Vec<i16> {
    (0..).zip(names).filter(|(_, name)| group.contains(name)).map(|(index, _)| index).collect()
}

fn topic_infos(topics: &[InternalTopic], defaults: &TopicDefaults) -> Vec<wire::TopicInfo> {
    let info = |topic: &InternalTopic| {
        let mut configs: BTreeMap<String, String> = topic.configs.iter().cloned().collect();
        configs.extend(defaults.configs.clone());
        wire::TopicInfo {
            name: topic.name.clone(),
            partitions: topic.partitions.unwrap_or(0),
            replication_factor: defaults.replication_factor,
            topic_configs: configs
                .into_iter()
                .map(|(key, value)| wire::KeyValue { key, value })
                .collect(),
        }
    };
    let mut infos: Vec<_> = topics.iter().map(info).collect();
    infos.sort_by(|a, b| a.name.cmp(&b.name));
    infos
}
