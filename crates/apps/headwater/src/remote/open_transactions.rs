//! Tells when an open transaction keeps a command from reading acknowledged records.

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::config::Properties;
use headwater_client::{Admin, PartitionIndex, Runtime, TopicPartition};
use headwater_topic_profile::{RangeReader, Ranges};

use super::admin::READ_ALL;
use super::topic;
use crate::failure::Failure;

/// The transactions of healthy producers overlap, but end within this time.
const PATIENCE: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Returns a sentence if a transaction that is still open has another producer's records behind it.
/// `stable_ends` has the last stable offsets at which reading stops, by partition.
pub async fn hidden_records(
    runtime: &Runtime,
    given: &Properties,
    admin: &Admin,
    name: &str,
    stable_ends: BTreeMap<i32, i64>,
) -> Result<Option<String>, Failure> {
    let named =
        |index: &i32| TopicPartition { topic: name.to_owned(), partition: PartitionIndex(*index) };
    let partitions = Vec::from_iter(stable_ends.keys().map(named));
    let ends = topic::offsets(admin, &partitions, OffsetSpec::Latest).await?;

    let mut unread =
        Ranges::from_iter(stable_ends.iter().map(|(it, end)| (*it, *end..ends[&named(it)])));
    unread.retain(|_, range| !range.is_empty());
    let retain_blocked = async |unread: &mut Ranges| {
        let asked = unread.keys().map(|it| (named(it), OffsetSpec::Latest)).collect();
        for (partition, now) in admin.list_offsets(asked, IsolationLevel::ReadCommitted).await {
            if now?.offset > stable_ends[&partition.partition.0] {
                unread.remove(&partition.partition.0);
            }
        }
        Ok::<_, Failure>(())
    };

    retain_blocked(&mut unread).await?;
    if unread.is_empty() {
        return Ok(None);
    }

    let others = other_producers(runtime, given, name, unread.clone()).await?;
    unread.retain(|index, _| others.contains_key(index));

    let deadline = runtime.now() + PATIENCE;
    let has_only_transactions = others.values().all(|it| *it);
    while has_only_transactions && !unread.is_empty() && runtime.now() < deadline {
        runtime.sleep(POLL_INTERVAL).await;
        retain_blocked(&mut unread).await?;
    }

    let count: i64 = unread.values().map(|it| it.end - it.start).sum();
    Ok(unread.first_key_value().map(|(index, range)| {
        format!(
            "reading stops at an open transaction at offset {} of {}, so up to {count} later \
             records are left out. Try again when it has ended; `kafka-transactions list` shows \
             it.",
            range.start,
            named(index)
        )
    }))
}

/// The partitions in which a range has a second producer, and whether that one is transactional.
async fn other_producers(
    runtime: &Runtime,
    given: &Properties,
    name: &str,
    ranges: Ranges,
) -> Result<BTreeMap<i32, bool>, Failure> {
    let consumer = topic::consumer(runtime, given, READ_ALL)?;
    let count = ranges.len();
    let mut reader = RangeReader::new(&consumer, name, ranges)?;
    let (mut first_producers, mut others) = (BTreeMap::new(), BTreeMap::new());

    while others.len() < count && reader.advance().await? {
        for record in reader.records() {
            let batch = record.batch_info();
            if *first_producers.entry(record.partition).or_insert(batch.producer_id)
                != batch.producer_id
            {
                others.entry(record.partition).or_insert(batch.is_transactional);
            }
        }
    }

    consumer.close().await?;
    Ok(others)
}
