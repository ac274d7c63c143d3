//! Finds the partitions of the keys that the console writes, with the user's own credentials.

use std::time::{Duration, Instant};

use headwater_base::AclOperation;
use headwater_client::Consumer;
use headwater_topic_profile::{
    KeySample, LiveKeys, RangeReader, SAMPLE_TIMEOUT, SampledEnds, sample_keys, shared_consumer,
    whole_ranges,
};

use crate::console::Call;
use crate::kafka::{TopicMetadata, name_of};

/// How long a topic is searched for a key. It is below the timeout of [`read`], so that a partial
/// result is not lost.
const SEARCH_TIME: Duration = Duration::from_secs(6);

/// Whether keys can be in several partitions, and the user may find out in which.
fn is_searchable(call: &Call, topic: &TopicMetadata) -> bool {
    topic.partitions.len() > 1 && call.kafka.require(topic, AclOperation::Read).is_ok()
}

/// `None` after a failure, which need not prevent a write.
async fn read<T: Send + 'static>(
    call: &Call,
    work: impl AsyncFnOnce(&Consumer) -> headwater_client::Result<T> + Send + 'static,
) -> Option<T> {
    let config = call.caller.clients().config().ok()?;
    let mut consumer = shared_consumer(&config, "headwater-console").ok()?;
    tokio::time::timeout(SAMPLE_TIMEOUT, consumer.run(work)).await.ok()?.ok()?.ok()
}

/// The topic's newest keys. The sample is empty if they cannot be read.
pub(super) async fn sample(call: &Call, topic: &TopicMetadata) -> KeySample {
    let name = name_of(topic).to_owned();
    let work = async move |it: &Consumer| sample_keys(it, &name, SampledEnds::Newest).await;

    let sample = if is_searchable(call, topic) { read(call, work).await } else { None };
    sample.unwrap_or_else(|| KeySample::new(topic.partitions.len() as i32))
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
