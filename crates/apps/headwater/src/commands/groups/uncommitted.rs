//! The partitions that are assigned to a group's members but have no committed offset.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::PartitionIndex;
use headwater_client::admin::{GroupDescription, OffsetSpec};
use headwater_client::shared::ConsumerGroupDescription;
use headwater_client::{Admin, Result, TopicPartition};

use crate::remote::admin::READ_ALL;

#[derive(Clone)]
pub struct UncommittedPartition {
    pub partition: TopicPartition,
    pub end: i64,
    /// The lag of a member that reads from the log start offset. The broker does not know the
    /// member's position.
    pub max_lag: i64,
}

/// The partitions that the members of a consumer group are assigned. The group is described
/// unless it has been.
pub async fn consumer_assignment(
    admin: &Admin,
    group: &str,
    mut described: Option<GroupDescription>,
) -> Result<BTreeSet<TopicPartition>> {
    if described.is_none() {
        let mut each = admin.describe_consumer_groups(&[group.to_owned()]).await;
        described = each.pop().map(|(_, it)| it).transpose()?;
    }
    let members = described.into_iter().flat_map(|it| ConsumerGroupDescription::from(it).members);
    Ok(members.flat_map(|member| member.assignment).collect())
}

/// The input partitions of the active tasks of a streams group.
pub async fn streams_assignment(admin: &Admin, group: &str) -> Result<BTreeSet<TopicPartition>> {
    let mut assigned = BTreeSet::new();
    for (_, described) in admin.describe_streams_groups(&[group.to_owned()]).await {
        let described = described?;
        let subtopologies = described.topology.and_then(|it| it.subtopologies).unwrap_or_default();
        for tasks in described.members.iter().flat_map(|member| &member.assignment.active_tasks) {
            let topics = subtopologies
                .iter()
                .filter(|it| it.subtopology_id == tasks.subtopology_id)
                .flat_map(|it| {
                    it.source_topics
                        .iter()
                        .chain(it.repartition_source_topics.iter().map(|topic| &topic.name))
                });
            for topic in topics {
                assigned.extend(tasks.partitions.iter().map(|index| TopicPartition {
                    topic: topic.clone(),
                    partition: PartitionIndex(*index),
                }));
            }
        }
    }
    Ok(assigned)
}

/// Returns the partitions that have a leader. The client would retry ListOffsets for a deleted or
/// leaderless partition until its timeout.
async fn with_leader(admin: &Admin, partitions: &BTreeSet<TopicPartition>) -> Vec<TopicPartition> {
    let mut topics: Vec<String> = partitions.iter().map(|it| it.topic.clone()).collect();
    topics.dedup();
    let mut online = Vec::new();
    if topics.is_empty() {
        return online;
    }
    for (topic, described) in admin.describe_topics(&topics).await.unwrap_or_default() {
        let led =
            described.into_iter().flat_map(|it| it.partitions).filter(|it| it.leader.is_some());
        online.extend(led.map(|it| TopicPartition {
            topic: topic.clone(),
            partition: PartitionIndex(it.index),
        }));
    }
    online.retain(|it| partitions.contains(it));
    online
}

/// Looks up the log start and end offsets of partitions that have no committed offset. Omits
/// partitions for which the lookup fails, such as deleted ones.
pub async fn measure(
    admin: &Admin,
    partitions: &BTreeSet<TopicPartition>,
) -> BTreeMap<TopicPartition, UncommittedPartition> {
    let partitions = with_leader(admin, partitions).await;
    let offsets = async |spec: OffsetSpec| {
        let listed = admin
            .list_offsets(partitions.iter().map(|it| (it.clone(), spec)).collect(), READ_ALL)
            .await;
        BTreeMap::from_iter(
            listed.into_iter().filter_map(|(partition, it)| Some((partition, it.ok()?.offset))),
        )
    };
    let starts = offsets(OffsetSpec::Earliest).await;
    let measured = offsets(OffsetSpec::Latest).await.into_iter().filter_map(|(partition, end)| {
        let max_lag = (end - starts.get(&partition)?).max(0);
        Some((partition.clone(), UncommittedPartition { partition, end, max_lag }))
    });
    measured.collect()
}
