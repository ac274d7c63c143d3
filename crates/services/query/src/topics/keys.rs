//! How the producers of a topic place its keys. Plans rely on that, and inserted rows follow it.

use headwater_client::Consumer;
use headwater_client::admin::IsolationLevel::ReadUncommitted;
use headwater_client::admin::TopicDescription;
use headwater_client::shared::SharedConsumer;
use headwater_host::{AclOperation, Resource};
use headwater_sql::KeyPlacement;
use headwater_topic_profile::{
    Compaction, Doubt, PlacedKeys, SAMPLE_TIMEOUT, SampledEnds, sample_keys, shared_consumer,
};

use crate::failure::Result;
use crate::server::Call;
use crate::server::placers::Kept;
use crate::server::topic_ends::topic_ends;

/// The minimum number of distinct keys needed to conclude that a topic is partitioned by murmur2.
/// Fewer keys could be in the expected partitions by chance.
const MIN_PLACEMENT_KEYS: usize = 20;

enum Access {
    /// EXPLAIN and INSERT do not need READ, and CREATE is rejected later.
    Unreadable,
    OnePartition,
    Partitions(TopicDescription),
}

async fn access(call: &Call, topic: &str) -> Result<Access> {
    if !call.caller.may(AclOperation::Read, Resource::Topic(topic)).await? {
        return Ok(Access::Unreadable);
    }

    let described = call.caller.clients().admin()?.describe_topic(topic).await?;
    Ok(match described.partitions.len() {
        1 => Access::OnePartition,
        _ => Access::Partitions(described),
    })
}

fn consumer(call: &Call) -> Result<SharedConsumer> {
    Ok(shared_consumer(&call.caller.clients().config()?, "headwater-sql")?)
}

/// Determines whether a topic's oldest and newest keys are partitioned by murmur2.
pub(crate) async fn placement(call: &Call, topic: &str) -> Result<KeyPlacement> {
    let mut consumer = match access(call, topic).await? {
        Access::Unreadable => return Ok(KeyPlacement::Unknown),
        Access::OnePartition => return Ok(KeyPlacement::Murmur2),
        Access::Partitions(_) => consumer(call)?,
    };

    let topic = topic.to_owned();
    let read =
        async move |consumer: &Consumer| sample_keys(consumer, &topic, SampledEnds::Both).await;
    Ok(match consumer.run(read).await?? {
        keys if keys.has_other_partitioner() => KeyPlacement::Other,
        keys if keys.distinct_keys() < MIN_PLACEMENT_KEYS => KeyPlacement::Unknown,
        _ => KeyPlacement::Murmur2,
    })
}

/// The partitions of inserted keys. Without any, the choice is left to the producer, which also
/// reports a topic that is unavailable.
pub(crate) async fn for_insert(call: &Call, topic: &str, keys: Vec<Vec<u8>>) -> PlacedKeys {
    match tokio::time::timeout(SAMPLE_TIMEOUT, place(call, topic, keys)).await {
        Ok(Ok(placed)) => placed,
        _ => PlacedKeys { partitions: Vec::new(), doubts: [Doubt::IncompleteSearch].into() },
    }
}

async fn place(call: &Call, topic: &str, keys: Vec<Vec<u8>>) -> Result<PlacedKeys> {
    let Access::Partitions(described) = access(call, topic).await? else {
        return Ok(PlacedKeys::default());
    };

    let mut settings = Vec::new();
    if call.caller.may(AclOperation::DescribeConfigs, Resource::Topic(topic)).await? {
        settings = call.caller.clients().admin()?.topic_config(topic).await.unwrap_or_default();
    }
    let policy = settings.iter().find(|setting| setting.name == "cleanup.policy");
    let compaction = Compaction::of(policy.and_then(|setting| setting.value.as_deref()));

    let slot = call.server.placers.slot(topic);
    let mut kept = slot.lock().await;
    let admin = call.caller.clients().admin()?;
    let ends = topic_ends(&admin, &[described], ReadUncommitted).await?.remove(topic);
    let ends = ends.expect("each described topic has ends");
    if let Some(placed) = kept.as_ref().and_then(|it| it.place((&ends, compaction), &keys)) {
        return Ok(placed);
    }

    let (earlier, topic) = (kept.take(), topic.to_owned());
    let read = async move |consumer: &Consumer| {
        Kept::read(earlier, (consumer, &topic), (ends, compaction), &keys).await
    };
    let (renewed, placed) = consumer(call)?.run(read).await??;
    *kept = Some(renewed);
    Ok(placed)
}
