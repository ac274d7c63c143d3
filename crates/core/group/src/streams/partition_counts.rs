//! Derives the partition counts of internal topics and the number of tasks from the source topics
//! (`InternalTopicManager`).
//!
//! 1. A repartition topic without a fixed count gets the largest count among the inputs of the
//!    subtopology that writes it.
//! 2. Repartition topics in a copartition group get the group's count.
//! 3. A subtopology has as many tasks as its largest input has partitions, and so have its
//!    changelog topics.
//!
//! The derived partition counts must match Apache Kafka's, so that an application can migrate
//! between Kafka and Headwater.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_metadata::Image;
use headwater_protocol::group::streams_group_topology_value::{
    CopartitionGroup, Subtopology, TopicInfo,
};
use headwater_protocol::messages::create_topics_request::{CreatableTopic, CreatableTopicConfig};

use crate::consumer::metadata_hash;
use crate::refusal::{Refusal, refuse};
use crate::state::streams::topology::{ConfiguredTopology, StatusCode, Topology, input_topics};

/// The maximum number of topics listed in a status message.
const TOPICS_IN_STATUS: usize = 3;
/// The sentinel for a partition count or replication factor that the topology does not specify.
const UNDEFINED: i32 = 0;

enum Failure {
    /// A problem that creating or changing topics can fix.
    NotReady(StatusCode, String),
    InvalidTopology(String),
}

fn incorrectly_partitioned<T>(detail: String) -> Result<T, Failure> {
    Err(Failure::NotReady(StatusCode::IncorrectlyPartitionedTopics, detail))
}

/// # Errors
/// STREAMS_INVALID_TOPOLOGY if the counts cannot be derived, whatever topics exist.
pub(super) fn configure(topology: &Topology, image: &Image) -> Result<ConfiguredTopology, Refusal> {
    let metadata_hash = metadata_hash(image, topology.required_topics.iter().map(String::as_str));
    let mut subtopologies: Vec<&Subtopology> = topology.subtopologies.values().collect();
    // Sort subtopologies in numeric id order (shorter ids first), because Kafka Streams numbers
    // them from the sources downstream.
    subtopologies.sort_by_key(|it| it.subtopology_id.len());
    let counts = Counts { image, subtopologies, decided: BTreeMap::new() };
    match counts.configure() {
        Ok(configured) => Ok(ConfiguredTopology { metadata_hash, ..configured }),
        Err(Failure::NotReady(code, detail)) => Ok(ConfiguredTopology {
            metadata_hash,
            problem: Some((code, detail)),
            ..ConfiguredTopology::default()
        }),
        Err(Failure::InvalidTopology(message)) => {
            refuse(ErrorCode::StreamsInvalidTopology, message)
        }
    }
}

struct Counts<'a> {
    image: &'a Image,
    subtopologies: Vec<&'a Subtopology>,
    /// The partition counts that internal topics must have.
    decided: BTreeMap<&'a str, i32>,
}

impl<'a> Counts<'a> {
    fn configure(mut self) -> Result<ConfiguredTopology, Failure> {
        let sources =
            self.subtopologies.iter().flat_map(|it| &it.source_topics).map(String::as_str);
        let missing: BTreeSet<&str> =
            sources.filter(|topic| self.existing(topic).is_none()).collect();
        if !missing.is_empty() {
            let detail = format!("Source topics {} are missing.", summarize(missing.into_iter()));
            return Err(Failure::NotReady(StatusCode::MissingSourceTopics, detail));
        }

        let fixed = self.repartition_topics().filter(|topic| topic.partitions != UNDEFINED);
        let fixed: BTreeMap<&str, i32> =
            fixed.map(|topic| (topic.name.as_str(), topic.partitions)).collect();
        self.decided.clone_from(&fixed);
        self.decide_repartition_topics()?;
        for subtopology in self.subtopologies.clone() {
            for group in &subtopology.copartition_groups {
                self.enforce_copartitioning(subtopology, group, &fixed)?;
            }
        }

        let task_counts = self.decide_tasks_and_changelogs()?;
        let missing_internal_topics = self.missing_internal_topics()?;
        if missing_internal_topics.is_empty() {
            return Ok(ConfiguredTopology { task_counts, ..ConfiguredTopology::default() });
        }

        let names = summarize(missing_internal_topics.iter().map(|topic| topic.name.as_str()));
        let problem = Some((
            StatusCode::MissingInternalTopics,
            format!("Internal topics are missing: {names}"),
        ));
        Ok(ConfiguredTopology { problem, missing_internal_topics, ..ConfiguredTopology::default() })
    }

    fn existing(&self, topic: &str) -> Option<i32> {
        self.image
            .topics
            .by_name(topic)
            .map(|topic| i32::try_from(topic.partition_count()).unwrap_or(i32::MAX))
    }

    fn count(&self, topic: &str) -> Option<i32> {
        self.existing(topic).or_else(|| self.decided.get(topic).copied())
    }

    fn repartition_topics(&self) -> impl Iterator<Item = &'a TopicInfo> {
        self.subtopologies.iter().flat_map(|it| &it.repartition_source_topics)
    }

    fn decide_repartition_topics(&mut self) -> Result<(), Failure> {
        let mut open = self.subtopologies.clone();
        while !open.is_empty() {
            let before = open.len();
            open.retain(|subtopology| !self.decide_sinks(subtopology));
            if open.len() == before {
                return Err(Failure::InvalidTopology(
                    "Failed to compute number of partitions for all repartition topics. There may \
                     be loops in the topology that cannot be resolved."
                        .to_owned(),
                ));
            }
        }
        if self.repartition_topics().all(|topic| self.decided.contains_key(topic.name.as_str())) {
            return Ok(());
        }
        Err(Failure::InvalidTopology(
            "Failed to compute number of partitions for all repartition topics, because a \
             repartition source topic is never used as a sink topic."
                .to_owned(),
        ))
    }

    /// Derives the partition counts of the repartition topics that a subtopology writes. Returns
    /// whether all of them are now known.
    fn decide_sinks(&mut self, subtopology: &'a Subtopology) -> bool {
        let sources = subtopology.source_topics.iter().filter_map(|topic| self.existing(topic));
        let upstream = subtopology.repartition_source_topics.iter();
        let upstream = upstream.filter_map(|topic| self.decided.get(topic.name.as_str()).copied());
        let mut sinks = subtopology.repartition_sink_topics.iter().map(String::as_str);
        let Some(largest) = sources.chain(upstream).max() else {
            return sinks.all(|sink| self.decided.contains_key(sink));
        };
        for sink in sinks {
            self.decided.entry(sink).or_insert(largest);
        }
        true
    }

    fn enforce_copartitioning(
        &mut self,
        subtopology: &'a Subtopology,
        group: &CopartitionGroup,
        fixed: &BTreeMap<&str, i32>,
    ) -> Result<(), Failure> {
        let with_count = |topic: &'a String| Some((topic.as_str(), self.count(topic)?));
        let sources = select(&subtopology.source_topics, &group.source_topics);
        let sources: BTreeMap<&str, i32> = sources.filter_map(with_count).collect();
        let internal =
            select(&subtopology.repartition_source_topics, &group.repartition_source_topics);
        let internal: BTreeMap<&str, i32> =
            internal.filter_map(|topic| with_count(&topic.name)).collect();

        let Some(largest) = internal.values().chain(sources.values()).max().copied() else {
            return Ok(());
        };
        let count = if !sources.is_empty() {
            same_count(sources.values().copied(), &sources)?
        } else if fixed.is_empty() {
            largest
        } else {
            // As in Kafka, require equal counts for all of the topology's repartition topics with
            // an explicit partition count, not only for those in this copartition group.
            same_count(fixed.keys().filter_map(|topic| self.count(topic)), &internal)?
        };

        for (topic, own) in internal {
            if fixed.contains_key(topic) && own != count {
                return incorrectly_partitioned(format!(
                    "Number of partitions [{own}] of repartition topic [{topic}] doesn't match \
                     number of partitions [{count}] of the source topic."
                ));
            }
            self.decided.insert(topic, count);
        }
        Ok(())
    }

    fn decide_tasks_and_changelogs(&mut self) -> Result<BTreeMap<Arc<str>, i32>, Failure> {
        let mut task_counts = BTreeMap::new();
        for subtopology in self.subtopologies.clone() {
            let id = subtopology.subtopology_id.as_str();
            let tasks = input_topics(subtopology).filter_map(|topic| self.count(topic)).max();
            let tasks = tasks.ok_or_else(|| {
                Failure::InvalidTopology(format!("No source topics found for subtopology {id}"))
            })?;
            self.decided.extend(
                subtopology.state_changelog_topics.iter().map(|it| (it.name.as_str(), tasks)),
            );
            task_counts.insert(Arc::from(id), tasks);
        }
        Ok(task_counts)
    }

    fn missing_internal_topics(&self) -> Result<Vec<CreatableTopic>, Failure> {
        let changelogs = self.subtopologies.iter().flat_map(|it| &it.state_changelog_topics);
        let internal: BTreeMap<&str, &TopicInfo> = self
            .repartition_topics()
            .chain(changelogs)
            .map(|topic| (topic.name.as_str(), topic))
            .collect();
        let mut missing = Vec::new();
        for (name, topic) in internal {
            let expected =
                if topic.partitions == UNDEFINED { self.decided[name] } else { topic.partitions };
            match self.existing(name) {
                None => missing.push(creatable(topic, expected)),
                Some(found) if found != expected => {
                    return incorrectly_partitioned(format!(
                        "Existing topic {name} has different number of partitions: expected \
                         {expected}, found {found}"
                    ));
                }
                Some(_) => {}
            }
        }
        Ok(missing)
    }
}

fn select<'a, T>(items: &'a [T], indexes: &[i16]) -> impl Iterator<Item = &'a T> {
    indexes.iter().filter_map(|index| items.get(usize::try_from(*index).ok()?))
}

/// The common value of `counts`. If they differ, fails with a status that lists `topics`.
fn same_count(
    mut counts: impl Iterator<Item = i32>,
    topics: &BTreeMap<&str, i32>,
) -> Result<i32, Failure> {
    match counts.next() {
        Some(first) if counts.all(|count| count == first) => Ok(first),
        _ => {
            let topics: Vec<String> =
                topics.iter().map(|(topic, count)| format!("{topic}={count}")).collect();
            let topics = topics.join(", ");
            incorrectly_partitioned(format!(
                "Following topics do not have the same number of partitions: [{{{topics}}}]"
            ))
        }
    }
}

fn creatable(topic: &TopicInfo, partitions: i32) -> CreatableTopic {
    let configs = topic.topic_configs.iter();
    CreatableTopic {
        name: topic.name.clone(),
        num_partitions: partitions,
        replication_factor: if i32::from(topic.replication_factor) == UNDEFINED {
            -1
        } else {
            topic.replication_factor
        },
        configs: configs
            .map(|it| CreatableTopicConfig { name: it.key.clone(), value: Some(it.value.clone()) })
            .collect(),
        ..CreatableTopic::default()
    }
}

fn summarize<'a>(topics: impl ExactSizeIterator<Item = &'a str>) -> String {
    let more = topics.len().saturating_sub(TOPICS_IN_STATUS);
    let named = topics.take(TOPICS_IN_STATUS).collect::<Vec<_>>().join(", ");
    if more == 0 { named } else { format!("{named} and {more} additional topics") }
}
