//! How the producers of a topic place its keys. Plans rely on that, and inserted rows follow it.

use headwater_client::Consumer;
use headwater_client::shared::SharedConsumer;
use headwater_host::{AclOperation, Resource};
use headwater_sql::KeyPlacement;
use headwater_topic_profile::{
    Compaction, Doubt, PlacedKeys, SAMPLE_TIMEOUT, SEARCH_TIME, SampledEnds, place_keys,
    sample_keys, shared_consumer,
};

use crate::failure::Result;
use crate::server::Call;

/// The minimum number of distinct keys needed to conclude that a topic is partitioned by murmur2.
/// Fewer keys could be in the expected partitions by chance.
const MIN_PLACEMENT_KEYS: usize = 20;

enum Access {
    /// EXPLAIN and INSERT do not need READ, and CREATE is rejected later.
    Unreadable,
    OnePartition,
    Consumer(SharedConsumer),
}

async fn access(call: &Call, topic: &str) -> Result<Access> {
    if !call.caller.may(AclOperation::Read, Resource::Topic(topic)).await? {
        return Ok(Access::Unreadable);
    }

    let clients = call.caller.clients();
    if clients.admin()?.describe_topic(topic).await?.partitions.len() == 1 {
        return Ok(Access::OnePartition);
    }
    Ok(Access::Consumer(shared_consumer(&clients.config()?, "headwater-sql")?))
}

/// Determines whether a topic's oldest and newest keys are partitioned by murmur2.
pub(crate) async fn placement(call: &Call, topic: &str) -> Result<KeyPlacement> {
    let mut consumer = match access(call, topic).await? {
        Access::Unreadable => return Ok(KeyPlacement::Unknown),
        Access::OnePartition => return Ok(KeyPlacement::Murmur2),
        Access::Consumer(consumer) => consumer,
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
    let Access::Consumer(mut consumer) = access(call, topic).await? else {
        return Ok(PlacedKeys::default());
    };

    let mut settings = Vec::new();
    if call.caller.may(AclOperation::DescribeConfigs, Resource::Topic(topic)).await? {
        settings = call.caller.clients().admin()?.topic_config(topic).await.unwrap_or_default();
    }
    let policy = settings.iter().find(|setting| setting.name == "cleanup.policy");
    let compaction = Compaction::of(policy.and_then(|setting| setting.value.as_deref()));

    let topic = topic.to_owned();
    let read = async move |consumer: &Consumer| {
        place_keys(consumer, &topic, compaction, &keys, SEARCH_TIME).await
    };
    Ok(consumer.run(read).await??)
}
