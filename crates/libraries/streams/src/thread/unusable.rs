//! The error handling policy for records that cannot be deserialized or processed.

use std::ops::ControlFlow;
use std::time::Duration;

use headwater_client::consumer::Discontinuity;
use headwater_client::{ConsumedRecord, Consumer, TopicPartition};
use headwater_records::partitioner::partition_for_key;
use headwater_topology::{BadRecord, Cause, OutputRecord, Partitioning, UnusableRecord};

use super::output::{Deliveries, Output};
use crate::config::{BadRecords, Config, with_client_id};
use crate::error::{Error, ErrorKind, Result};
use crate::instance::Instance;
use crate::lookup;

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

/// The error with which an application fails at a record.
pub(super) fn failure(config: &Config, unusable: &UnusableRecord) -> Error {
    let remedy = match unusable.cause == Cause::Deleted && config.listeners.unusable.is_none() {
        true => " To continue without those records, set auto.offset.reset to earliest.",
        false => "",
    };
    Error::new(ErrorKind::BadRecord, format!("{unusable}{remedy}"))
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
        (Cause::Deleted, ..) if !config.skips_deleted_input => return ControlFlow::Break(()),
        (Cause::Unreadable, BadRecords::Skip, Some(listener)) => listener(&unusable.record),
        (Cause::Unreadable, BadRecords::Skip, None) => {
            tracing::warn!(topic, partition, offset, reason, "skipping a bad record")
        }
        _ => tracing::debug!(topic, partition, offset, reason, "skipping a record"),
    }
    ControlFlow::Continue(())
}

/// Reads source records again for their dead letters. A repartition topic has the bytes of a source
/// record only if the application had a dead-letter topic when it wrote there.
#[derive(Default)]
pub(super) struct SourceReader(Option<Consumer>);

impl SourceReader {
    /// Gives a record without a key and a value those at its offset, unless they have been deleted.
    pub(super) async fn complete(
        &mut self,
        instance: &Instance,
        UnusableRecord { cause, record }: &mut UnusableRecord,
    ) -> Result<()> {
        const POLL_TIMEOUT: Duration = Duration::from_millis(100);
        const TIMEOUT: Duration = Duration::from_secs(10);

        let has_bytes = record.key.is_some() || record.value.is_some();
        if has_bytes || *cause == Cause::Unreadable || record.topic.is_empty() || record.offset < 0
        {
            return Ok(());
        }

        let consumer = self.consumer(instance)?;
        let partition = lookup::partition(&record.topic, record.partition);
        consumer.assign(vec![partition.clone()]);
        consumer.seek(&partition, record.offset)?;

        let deadline = instance.runtime.now() + TIMEOUT;
        while consumer.position(&partition).await? == record.offset {
            if instance.runtime.now() >= deadline {
                let message = format!("cannot read {partition} for a dead letter");
                return Err(Error::new(ErrorKind::Unavailable, message));
            }

            let batch = consumer.poll(POLL_TIMEOUT).await?;
            if let Some(source) = batch.records().find(|it| it.offset() == record.offset) {
                record.timestamp = source.timestamp();
                record.key = source.key().map(<[u8]>::to_vec);
                record.value = source.value().map(<[u8]>::to_vec);
            }
        }
        Ok(())
    }

    fn consumer(&mut self, instance: &Instance) -> Result<&Consumer> {
        if let Some(consumer) = self.0.take() {
            return Ok(self.0.insert(consumer));
        }

        let clients = &instance.config.clients;
        let id = instance.client_id("dead-letter-consumer");
        let mut overrides = with_client_id(&clients.restore_consumer, id);
        // A fetch returns at least one batch, and one for a deleted offset moves the position.
        for (key, value) in [("max.partition.fetch.bytes", "1"), ("auto.offset.reset", "latest")] {
            overrides.insert(key.to_owned(), value.to_owned());
        }
        Ok(self.0.insert(clients.base.local_consumer(&instance.runtime, &overrides)?))
    }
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
