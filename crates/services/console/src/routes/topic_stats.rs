//! The console's topic statistics: offsets, sizes, rates, retention, and the lag of the consuming
//! groups.

use std::collections::{BTreeMap, HashMap};

use axum::Json;
use axum::extract::Path;
use headwater_base::config::delete_protection;
use headwater_base::{AclOperation, Resource, key_versions};
use headwater_client::admin::{ConfigResource, IsolationLevel, OffsetSpec, ResourceType};
use headwater_client::{Admin, TopicPartition};
use headwater_health::TierReport;

use super::settings::HEADWATER_ONLY;
use crate::api::*;
use crate::console::Call;
use crate::error::Result;
use crate::history::Scope;
use crate::kafka::{
    Offsets, TopicMetadata, is_internal, name_of, offset_in, partition_sizes, partitions_of,
};
use crate::lag;
use crate::log_bounds::LogBounds;

const MAX_TOPICS: usize = 1_000;

type Readers = HashMap<String, BTreeMap<String, Option<i64>>>;

/// The topic statistics fetched from the brokers. Entries whose requests were rejected are missing.
struct BrokerTopicStats {
    starts: Offsets,
    ends: Offsets,
    newest: Offsets,
    sizes: HashMap<TopicPartition, i64>,
    settings: HashMap<String, HashMap<String, String>>,
    /// The consumer lag of each group that reads a topic, keyed by topic name and then by group id.
    readers: Readers,
    has_all_readers: bool,
}

impl BrokerTopicStats {
    async fn of(call: &Call, topics: &[TopicMetadata]) -> Self {
        let kafka = &call.kafka;
        let offsets = async {
            let bounds = LogBounds::of(kafka, topics).await;
            let local: Vec<_> = topics.iter().map(|topic| bounds.local_partitions(topic)).collect();
            let newest = kafka
                .offsets(&local, OffsetSpec::MaxTimestamp, IsolationLevel::ReadUncommitted)
                .await;
            (bounds.starts, bounds.ends, newest)
        };
        let ((starts, ends, newest), directories, settings, readers) = tokio::join!(
            offsets,
            kafka.log_directories(
                leaders(topics),
                Some(topics.iter().flat_map(partitions_of).collect())
            ),
            settings(call, topics),
            readers(call, topics),
        );
        let sizes = partition_sizes(&directories);
        let settings = settings.unwrap_or_default();
        let (readers, has_all_readers) = readers.unwrap_or_default();
        Self { starts, ends, newest, sizes, settings, readers, has_all_readers }
    }

    fn stats(&self, call: &Call, topic: &TopicMetadata) -> TopicStats {
        let name = name_of(topic);
        let history = &call.console.history;
        let setting = |key: &str| self.settings.get(name)?.get(key);
        let records =
            |key| Some((offset_in(&self.ends, &key)? - offset_in(&self.starts, &key)?).max(0));

        let readers = self.readers.get(name).into_iter().flatten();
        let mut readers: Vec<_> =
            readers.map(|(group, lag)| Reader { group: group.clone(), lag: *lag }).collect();
        readers.sort_by_key(|reader| std::cmp::Reverse(reader.lag));

        let newest = partitions_of(topic)
            .filter_map(|key| Some(self.newest.get(&key)?.as_ref().ok()?.timestamp));
        let is_compacted =
            setting("cleanup.policy").is_some_and(|policy| policy.contains("compact"));
        let expires = setting("cleanup.policy").is_none_or(|policy| policy.contains("delete"));

        TopicStats {
            name: name.to_owned(),
            records: partitions_of(topic).map(records).sum(),
            size_bytes: partitions_of(topic).map(|key| self.sizes.get(&key)).sum(),
            rate: history.rate(name),
            sparkline: history.sparkline((Scope::Topic, name), "records_in"),
            last_write: newest.filter(|time| *time >= 0).max(),
            retention_ms: if expires {
                setting("retention.ms").and_then(|text| text.parse().ok())
            } else {
                Some(-1)
            },
            compacted: is_compacted,
            can_be_emptied: !is_compacted
                || setting("cleanup.policy").is_some_and(|policy| policy.contains("delete")),
            has_key_versions: setting("cleanup.policy").map(|_| {
                key_versions::is_enabled(setting(key_versions::SETTING).map(String::as_str))
            }),
            is_protected: setting(HEADWATER_ONLY).map(|_| {
                delete_protection::is_enabled(
                    setting(delete_protection::SETTING).map(String::as_str),
                )
            }),
            readers,
            has_all_readers: self.has_all_readers,
        }
    }
}

fn leaders(topics: &[TopicMetadata]) -> Vec<i32> {
    let mut leaders: Vec<_> = topics
        .iter()
        .flat_map(|it| &it.partitions)
        .map(|it| it.leader_id)
        .filter(|id| *id >= 0)
        .collect();
    leaders.sort_unstable();
    leaders.dedup();
    leaders
}

/// Requests a topic's tiered storage status from its partition leaders: local start offsets, remote
/// sizes, copy lag and problems.
async fn tiers(call: &Call, topic: &TopicMetadata) -> Option<TopicTiers> {
    let requested = partitions_of(topic).chain([TierReport::request_marker()]).collect();
    let mut report = TierReport::default();
    for (broker, sections) in
        call.kafka.log_directories(leaders(std::slice::from_ref(topic)), Some(requested)).await
    {
        report.add(broker, &sections.unwrap_or_default());
    }
    let partitions = topic.partitions.iter().zip(partitions_of(topic)).map(|(it, key)| {
        let leader = report.replicas.get(&(key, it.leader_id)).copied().unwrap_or_default();
        PartitionTiers {
            partition: it.partition_index,
            local_start_offset: leader.local_start_offset.map(Int64),
            remote_bytes: leader.sizes.remote_bytes,
            copy_lag_bytes: leader.sizes.copy_lag_bytes,
        }
    });
    let problems = report.problems.iter().map(|it| format!("{}; {}", it.summary(), it.example));
    (!report.replicas.is_empty())
        .then(|| TopicTiers { partitions: partitions.collect(), problems: problems.collect() })
}

async fn settings(
    call: &Call,
    topics: &[TopicMetadata],
) -> Result<HashMap<String, HashMap<String, String>>> {
    let names = [
        "retention.ms",
        "cleanup.policy",
        delete_protection::SETTING,
        key_versions::SETTING,
        HEADWATER_ONLY,
    ];
    let keys = || Some(names.map(str::to_owned).to_vec());
    let asked = topics
        .iter()
        .map(|topic| (ConfigResource::new(ResourceType::Topic, name_of(topic)), keys()))
        .collect();
    let described = call
        .kafka
        .run(async move |admin: &Admin| Ok(admin.describe_configs(asked, false, false).await))
        .await?;
    let of_topic = described.into_iter().map(|(topic, entries)| {
        (
            topic.name,
            entries
                .into_iter()
                .flatten()
                .filter_map(|entry| Some((entry.name, entry.value?)))
                .collect(),
        )
    });
    Ok(of_topic.collect())
}

/// Also returns whether the offsets of every group could be read.
async fn readers(call: &Call, topics: &[TopicMetadata]) -> Result<(Readers, bool)> {
    let mut readers: HashMap<_, _> =
        topics.iter().map(|topic| (name_of(topic).to_owned(), BTreeMap::new())).collect();
    let mut groups = lag::describe(&call.kafka, lag::list(&call.kafka).await?).await;
    groups
        .iter_mut()
        .for_each(|group| group.partitions.retain(|key, _| readers.contains_key(&key.topic)));
    call.console.next_records.measure(&call.kafka, &mut groups).await?;
    for group in &groups {
        let positions = Vec::from_iter(&group.partitions);
        for of_topic in positions.chunk_by(|left, right| left.0.topic == right.0.topic) {
            let lag = lag::total(of_topic.iter().map(|it| it.1)).0;
            readers.entry(of_topic[0].0.topic.clone()).or_default().insert(group.id.clone(), lag);
        }
    }
    Ok((readers, groups.iter().all(|group| group.error.is_none())))
}

pub(super) async fn many(
    call: Call,
    Json(request): Json<TopicStatsRequest>,
) -> Result<Json<Vec<TopicStats>>> {
    if request.names.len() > MAX_TOPICS {
        return Err(ApiError::invalid(format!(
            "One request has the figures of at most {MAX_TOPICS} topics."
        )));
    }
    let mut topics = call.kafka.metadata(Some(request.names)).await?.topics;
    topics.retain(|topic| topic.error_code == 0);
    let figures = BrokerTopicStats::of(&call, &topics).await;
    Ok(Json(topics.iter().map(|topic| figures.stats(&call, topic)).collect()))
}

pub(super) async fn one(call: Call, Path(name): Path<String>) -> Result<Json<Topic>> {
    use AclOperation::{Alter, AlterConfigs, Delete, DescribeConfigs, Read, Write};

    let topic = call.kafka.topic(&name).await?;
    let (figures, tiers) = tokio::join!(
        BrokerTopicStats::of(&call, std::slice::from_ref(&topic)),
        tiers(&call, &topic)
    );

    let partitions =
        topic.partitions.iter().zip(partitions_of(&topic)).map(|(it, key)| Partition {
            partition: it.partition_index,
            leader: (it.leader_id >= 0).then_some(it.leader_id),
            replicas: it.replica_nodes.clone(),
            isr: it.isr_nodes.clone(),
            start_offset: offset_in(&figures.starts, &key).map(Int64),
            end_offset: offset_in(&figures.ends, &key).map(Int64),
            size_bytes: figures.sizes.get(&key).copied(),
            error: figures.ends.get(&key).and_then(|end| end.clone().err()),
        });
    let wanted = [Read, Write, Delete, Alter, DescribeConfigs, AlterConfigs];
    Ok(Json(Topic {
        id: topic.topic_id.to_string(),
        internal: is_internal(&topic),
        stats: figures.stats(&call, &topic),
        partitions: partitions.collect(),
        denied: call.kafka.denied(
            topic.topic_authorized_operations,
            &wanted,
            Resource::Topic(&name),
        ),
        tiers,
        name,
    }))
}
