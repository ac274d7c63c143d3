//! How the producers of a topic place its keys. Plans rely on that, and inserted rows follow it.

use headwater_client::Consumer;
use headwater_host::{AclOperation, Resource};
use headwater_sql::KeyPlacement;
use headwater_topic_profile::{
    KeySample, SAMPLE_TIMEOUT, SampledEnds, sample_keys, shared_consumer,
};

use crate::failure::Result;
use crate::server::Call;

/// The minimum number of distinct keys needed to conclude that a topic is partitioned by murmur2.
/// Fewer keys could be in the expected partitions by chance.
const MIN_PLACEMENT_KEYS: usize = 20;

enum Sampled {
    /// EXPLAIN and INSERT do not need READ, and CREATE is rejected later.
    Unreadable,
    OnePartition,
    Keys(KeySample),
}

async fn sample(call: &Call, topic: &str, ends: SampledEnds) -> Result<Sampled> {
    if !call.caller.may(AclOperation::Read, Resource::Topic(topic)).await? {
        return Ok(Sampled::Unreadable);
    }

    let clients = call.caller.clients();
    if clients.admin()?.describe_topic(topic).await?.partitions.len() == 1 {
        return Ok(Sampled::OnePartition);
    }

    let topic = topic.to_owned();
    let read = async move |consumer: &Consumer| sample_keys(consumer, &topic, ends).await;
    let mut consumer = shared_consumer(&clients.config()?, "headwater-sql")?;
    Ok(Sampled::Keys(consumer.run(read).await??))
}

/// Determines whether a topic's oldest and newest keys are partitioned by murmur2.
pub(crate) async fn placement(call: &Call, topic: &str) -> Result<KeyPlacement> {
    Ok(match sample(call, topic, SampledEnds::Both).await? {
        Sampled::Keys(keys) if keys.has_other_partitioner() => KeyPlacement::Other,
        Sampled::Keys(keys) if keys.distinct_keys() < MIN_PLACEMENT_KEYS => KeyPlacement::Unknown,
        Sampled::Keys(_) | Sampled::OnePartition => KeyPlacement::Murmur2,
        Sampled::Unreadable => KeyPlacement::Unknown,
    })
}

/// The sample by which inserted rows get their partitions; `None` leaves that to the producer,
/// which also reports a topic that is unavailable.
pub(crate) async fn for_insert(call: &Call, topic: &str) -> Option<KeySample> {
    match tokio::time::timeout(SAMPLE_TIMEOUT, sample(call, topic, SampledEnds::Newest)).await {
        Ok(Ok(Sampled::Keys(keys))) => Some(keys).filter(KeySample::has_other_partitioner),
        _ => None,
    }
}
