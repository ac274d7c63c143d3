//! Finds the partitions of the keys that the console writes, with the user's own credentials.

use std::time::{Duration, Instant};

use headwater_base::AclOperation;
use headwater_client::admin::{ConfigResource, ResourceType};
use headwater_client::{Admin, Consumer};
use headwater_topic_profile::{
    Compaction, Doubt, LiveKeys, Partitioner, PlacedKeys, RangeReader, SAMPLE_TIMEOUT, SEARCH_TIME,
    place_keys, shared_consumer, whole_ranges,
};

use crate::console::Call;
use crate::kafka::{TopicMetadata, name_of};

/// Whether keys can be in several partitions, and the user may find out in which.
fn is_searchable(call: &Call, topic: &TopicMetadata) -> bool {
    topic.partitions.len() > 1 && call.kafka.require(topic, AclOperation::Read).is_ok()
}

/// `None` after a failure, which need not prevent a write. The timeout is longer than a search, so
/// that a partial result is not lost.
async fn read<T: Send + 'static>(
    call: &Call,
    work: impl AsyncFnOnce(&Consumer) -> headwater_client::Result<T> + Send + 'static,
) -> Option<T> {
    let config = call.caller.clients().config().ok()?;
    let mut consumer = shared_consumer(&config, "headwater-console").ok()?;
    tokio::time::timeout(SAMPLE_TIMEOUT, consumer.run(work)).await.ok()?.ok()?.ok()
}

async fn compaction(call: &Call, topic: &TopicMetadata) -> Compaction {
    if call.kafka.require(topic, AclOperation::DescribeConfigs).is_err() {
        return Compaction::Unknown;
    }

    let wanted = vec![(ConfigResource::new(ResourceType::Topic, name_of(topic)), None)];
    let describe = async move |admin: &Admin| {
        admin.describe_configs(wanted, false, false).await.swap_remove(0).1
    };
    let settings = call.kafka.run(describe).await.unwrap_or_default();
    let policy = settings.iter().find(|setting| setting.name == "cleanup.policy");
    Compaction::of(policy.and_then(|setting| setting.value.as_deref()))
}

/// Places keys like the topic's other records, or by murmur2 if those cannot be read.
pub(super) async fn place(
    call: &Call,
    topic: &TopicMetadata,
    keys: Vec<Vec<u8>>,
    search_time: Duration,
) -> PlacedKeys {
    let count = (topic.partitions.len() as i32).max(1);
    let partitions = keys.iter().map(|key| Partitioner::Murmur2.partition(key, count)).collect();
    if keys.is_empty() || !is_searchable(call, topic) {
        return PlacedKeys { partitions, ..PlacedKeys::default() };
    }

    let name = name_of(topic).to_owned();
    let compaction = compaction(call, topic).await;
    let work = async move |consumer: &Consumer| {
        place_keys(consumer, &name, compaction, &keys, search_time).await
    };
    let unread = || PlacedKeys { partitions, doubts: [Doubt::IncompleteSearch].into() };
    read(call, work).await.unwrap_or_else(unread)
}

#[derive(Default)]
pub(super) struct KeySearch {
    /// The partitions in which the key has a value.
    pub partitions: Vec<i32>,
    pub is_incomplete: bool,
}

pub(super) async fn search(call: &Call, topic: &TopicMetadata, key: Vec<u8>) -> KeySearch {
    if !is_searchable(call, topic) {
        return KeySearch::default();
    }

    let name = name_of(topic).to_owned();
    let indexes = Vec::from_iter(topic.partitions.iter().map(|it| it.partition_index));
    let deadline = Instant::now() + SEARCH_TIME;
    let work = async move |consumer: &Consumer| {
        let ranges = whole_ranges(consumer, &name, &indexes).await?;
        let mut reader = RangeReader::new(consumer, &name, ranges)?;
        let mut live = LiveKeys::default();
        let mut is_incomplete = false;

        while !is_incomplete && reader.advance().await? {
            reader.records().filter(|it| it.key() == Some(&key[..])).for_each(|it| live.add(&it));
            is_incomplete = Instant::now() >= deadline;
        }

        let partitions = live.tombstones().filter_map(|it| it.partition).collect();
        Ok(KeySearch { partitions, is_incomplete })
    };

    read(call, work).await.unwrap_or(KeySearch { partitions: Vec::new(), is_incomplete: true })
}
