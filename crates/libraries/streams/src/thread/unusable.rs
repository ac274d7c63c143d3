//! The error handling policy for records that cannot be deserialized or processed.

use std::ops::ControlFlow;

use headwater_client::ConsumedRecord;
use headwater_client::TopicPartition;
use headwater_client::consumer::Discontinuity;
use headwater_records::partitioner::partition_for_key;
use headwater_topology::{BadRecord, Cause, OutputRecord, Partitioning, UnusableRecord};

use super::output::{Deliveries, Output};
use crate::config::{BadRecords, Config};
use crate::error::Result;

/// Whether Kafka's default partitioner (murmur2) would assign `key` to a partition other than
/// `partition`.
#[must_use]
pub fn is_misplaced(key: &[u8], partition: i32, partition_count: i32) -> bool {
    partition_count > 1 && partition_for_key(key, partition_count) != partition
}

fn at(partition: &TopicPartition, offset: i64, cause: Cause, reason: String) -> UnusableRecord {
    let topic = partition.topic.clone();
    let record = BadRecord {
        topic,
        partition: partition.partition.0,
        offset,
        timestamp: -1,
        key: None,
        value: None,
        headers: Vec::new(),
        reason,
    };
    UnusableRecord { cause, record }
}

pub(super) fn check_partition(
    config: &Config,
    record: &ConsumedRecord<'_>,
    partition: &TopicPartition,
    count: i32,
) -> Option<UnusableRecord> {
    const REASON: &str = "Its key is not in the partition that murmur2 gives, so it misses the \
                          other records of that key. Clients based on librdkafka need \
                          partitioner=murmur2_random.";
    const OTHER_FORM: &str = "Its key is serialized in another form than the application's own, \
                              which belongs in another partition, so joins and lookups miss it.";
    let key = record.key().filter(|_| count > 1)?;
    let is_elsewhere = |key: &[u8]| is_misplaced(key, partition.partition.0, count);

    let reason = if is_elsewhere(key) {
        REASON
    } else {
        let rewritten = config.listeners.key_rewriter.as_ref()?(&partition.topic, key)?;
        is_elsewhere(&rewritten).then_some(OTHER_FORM)?
    };
    Some(at(partition, record.offset(), Cause::Misplaced, reason.to_owned()))
}

pub(super) fn deleted(gap: &Discontinuity) -> UnusableRecord {
    at(&gap.partition, gap.position.offset, Cause::Deleted, format!("{gap}."))
}

/// Decides whether the application continues after a record that it cannot process.
pub(super) fn decide(config: &Config, unusable: &UnusableRecord) -> ControlFlow<()> {
    if let Some(handler) = &config.listeners.unusable {
        return handler(unusable);
    }
    let BadRecord { topic, partition, offset, reason, .. } = &unusable.record;
    match (unusable.cause, &config.bad_records, &config.listeners.skipped) {
        (Cause::Misplaced, ..) | (Cause::Unreadable, BadRecords::Fail, _) => {
            return ControlFlow::Break(());
        }
        (Cause::Unreadable, BadRecords::Skip, Some(listener)) => listener(&unusable.record),
        (Cause::Unreadable, BadRecords::Skip, None) => {
            tracing::warn!(topic, partition, offset, reason, "skipping a bad record")
        }
        _ => tracing::debug!(topic, partition, offset, reason, "skipping a record"),
    }
    ControlFlow::Continue(())
}

/// Writes an unprocessable record to the dead letter topic, with the error headers that Kafka
/// Streams uses.
pub(super) async fn send_dead_letter(
    topic: &str,
    unusable: UnusableRecord,
    output: &mut Output<'_>,
    deliveries: &mut Deliveries,
) -> Result<()> {
    let UnusableRecord { cause, mut record } = unusable;

    let exception = match cause {
        Cause::Unreadable => "org.apache.kafka.common.errors.SerializationException",
        _ => "org.apache.kafka.streams.errors.StreamsException",
    };
    let details = [
        ("exception", exception.to_owned()),
        ("message", record.reason.clone()),
        ("stacktrace", format!("{exception}: {}\n", record.reason)),
        ("topic", record.topic),
        ("partition", record.partition.to_string()),
        ("offset", record.offset.to_string()),
    ];
    record.headers.extend(
        details.map(|(name, text)| (format!("__streams.errors.{name}"), Some(text.into_bytes()))),
    );

    let dead_letter = OutputRecord {
        topic,
        topic_id: None,
        changelog_of: None,
        partitioning: record.key.as_deref().map_or(Partitioning::Any, Partitioning::Hash),
        key: record.key.as_deref(),
        value: record.value.as_deref(),
        timestamp: record.timestamp,
        headers: &record.headers,
    };
    output.send(&[dead_letter], deliveries).await
}
