//! Reads topics for verification, without a consumer group, from their beginning to end offsets
//! that the caller can later refresh.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use headwater_client::admin::OffsetSpec;
use headwater_client::shared::{SharedAdmin, SharedConsumer};
use headwater_client::{Batch, ConsumedRecord, ErrorCode, PartitionIndex, TopicPartition};
use headwater_connect_data::Result;
use headwater_connector_api::Plugin;
use headwater_table_repair::{RecordPosition, RowImages, Writer};

use super::Job;
use super::digest::bytes_digest;
use crate::clients::{ClientSettings, connect_error};

const POLL_TIMEOUT: Duration = Duration::from_millis(100);

/// The header, without a value, of a repair record that was written after the sinks had passed its
/// key's records in other partitions.
pub(super) const SUPERSEDES: &str = "__headwater.repair.supersedes";

pub(crate) type Offsets = BTreeMap<TopicPartition, i64>;

pub(super) struct TopicReader<'a> {
    job: &'a Job,
    admin: SharedAdmin,
    consumer: SharedConsumer,
    topics: BTreeSet<String>,
    /// The topics from which no record has been read.
    pub unread_topics: BTreeSet<String>,
    /// The topics whose first records were deleted.
    pub expired_topics: BTreeSet<String>,
    /// Maps each assigned topic partition to an index, counted from 0 in the order of assignment.
    numbers: BTreeMap<TopicPartition, usize>,
    /// The offsets before which records are skipped. Set them before the first [`Self::extend`].
    pub starts: Offsets,
    /// The offset up to which each partition is read. It is the high watermark instead of the last
    /// stable offset, because a committed transaction may not have its markers yet.
    pub ends: Offsets,
    /// For each partition, the first offset that may be newer than the table scan. In unlisted
    /// partitions, any record may be newer.
    pub recent: Offsets,
}

impl<'a> TopicReader<'a> {
    pub(super) fn open(job: &'a Job, topics: Vec<String>) -> Result<Self> {
        let mut settings = ClientSettings::for_reader(
            &job.worker.base,
            &job.worker.config,
            &job.connector,
            "verification",
        )?;

        // Disable offset resets, so that the verification fails if retention deletes records before
        // they are read.
        settings.overrides.insert("auto.offset.reset".to_owned(), "none".to_owned());
        settings.overrides.insert("fetch.max.wait.ms".to_owned(), "20".to_owned());
        if matches!(job.connector.plugin, Plugin::Source(_)) {
            settings.overrides.insert("isolation.level".to_owned(), "read_committed".to_owned());
        }

        let consumer = settings
            .base
            .consumer()
            .thread(&job.worker.task_thread)
            .set_all(&settings.overrides)
            .commit_by_hand();
        Ok(Self {
            job,
            admin: job.worker.connector_admin(&job.connector)?,
            consumer: consumer.build().map_err(connect_error)?,
            unread_topics: topics.iter().cloned().collect(),
            topics: topics.into_iter().collect(),
            expired_topics: BTreeSet::new(),
            numbers: BTreeMap::new(),
            starts: Offsets::new(),
            ends: Offsets::new(),
            recent: Offsets::new(),
        })
    }

    /// Refreshes the end offsets to read to, including those of new topics and partitions.
    pub(super) async fn extend(&mut self) -> Result<()> {
        let mut partitions = Vec::new();
        for topic in &self.topics {
            partitions.extend(partitions_of(&self.admin, topic).await?);
        }

        self.ends = list_offsets(&self.admin, &partitions, OffsetSpec::Latest).await?;
        partitions.retain(|partition| !self.numbers.contains_key(partition));
        if partitions.is_empty() {
            return Ok(());
        }

        let mut positions = list_offsets(&self.admin, &partitions, OffsetSpec::Earliest).await?;
        for (partition, start) in positions.iter().filter(|(_, start)| **start > 0) {
            self.expired_topics.insert(partition.topic.clone());
            self.job.note(&format!(
                "{partition} starts at offset {start}, so rows whose records were deleted are only \
                 in the table."
            ));
        }
        for (partition, position) in &mut positions {
            // A recreated topic can be shorter.
            let start =
                self.starts.get(partition).filter(|it| Some(*it) <= self.ends.get(partition));
            *position = start.copied().unwrap_or_default().max(*position);
        }
        for partition in self.numbers.keys() {
            positions.insert(
                partition.clone(),
                self.consumer.position(partition).await.map_err(connect_error)?,
            );
        }
        self.numbers.extend(partitions.into_iter().zip(self.numbers.len()..));

        // Assign and seek in one call, so that the consumer never has a partition without a
        // position.
        let assign = self.consumer.run(async move |consumer| {
            consumer.assign(positions.keys().cloned().collect());
            positions.iter().try_for_each(|(partition, offset)| consumer.seek(partition, *offset))
        });
        assign.await.flatten().map_err(connect_error)
    }

    /// Polls the next batch of records; `None` once all partitions have reached their end offsets.
    /// A batch may include records beyond those offsets.
    pub(super) async fn next(&mut self) -> Result<Option<Batch>> {
        let positions = self.consumer.positions().await.map_err(connect_error)?;
        if self
            .ends
            .iter()
            .all(|(partition, end)| positions.get(partition).is_some_and(|it| it.offset >= *end))
        {
            return Ok(None);
        }
        let batch = self.consumer.poll_batch(POLL_TIMEOUT).await.map_err(connect_error)?;
        self.job.report.send_modify(|report| report.records_read += batch.len() as u64);
        for record in batch.records() {
            self.unread_topics.remove(record.topic);
        }
        Ok(Some(batch))
    }

    pub(super) fn position(&self, record: &ConsumedRecord<'_>) -> RecordPosition {
        let partition = record.place();
        RecordPosition {
            partition: self.numbers[&partition],
            offset: record.offset(),
            timestamp_ms: record.timestamp(),
            is_recent: self.recent.get(&partition).is_none_or(|first| record.offset() >= *first),
            key_digest: bytes_digest(record.key()),
            supersedes: record.headers().any(|(name, _)| name == SUPERSEDES.as_bytes()),
            writer: Writer::Unknown,
            spooled: None,
            key_bytes: None,
            adds_row: false,
            images: RowImages::default(),
            is_tombstone: record.value().is_none(),
        }
    }

    /// The partition index of a [`RecordPosition::partition`], with its topic's number of partitions.
    pub(super) fn partition(&self, number: usize) -> (i32, i32) {
        let (found, _) = self.numbers.iter().find(|(_, it)| **it == number).expect("it was read");
        (found.partition.0, self.ends.keys().filter(|it| it.topic == found.topic).count() as i32)
    }
}

/// Whether the first record of any of the topic's partitions is older than this time.
pub(super) async fn has_record_before(job: &Job, topic: &str, time_ms: i64) -> Result<bool> {
    let admin = job.worker.connector_admin(&job.connector)?;
    let partitions = partitions_of(&admin, topic).await?;
    let first = list_offsets(&admin, &partitions, OffsetSpec::Timestamp(0)).await?;
    let newer = list_offsets(&admin, &partitions, OffsetSpec::Timestamp(time_ms)).await?;
    Ok(first.iter().any(|(it, offset)| *offset >= 0 && newer.get(it) != Some(offset)))
}

/// The partitions of a topic; none if it does not exist.
pub(crate) async fn partitions_of(admin: &SharedAdmin, topic: &str) -> Result<Vec<TopicPartition>> {
    let count = match admin.describe_topic(topic).await {
        Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => 0,
        described => described.map_err(connect_error)?.partitions.len() as i32,
    };
    let indexes = (0..count).map(PartitionIndex);
    Ok(indexes.map(|partition| TopicPartition { topic: topic.to_owned(), partition }).collect())
}

pub(crate) async fn list_offsets(
    admin: &SharedAdmin,
    partitions: &[TopicPartition],
    spec: OffsetSpec,
) -> Result<Offsets> {
    // Callers read up to the end offsets, and would miss the records after a deposed leader's end.
    if spec == OffsetSpec::Latest {
        let confirmed = admin.run(async |admin| admin.confirm_brokers().await).await;
        confirmed.flatten().map_err(connect_error)?;
    }

    let wanted = partitions.iter().map(|partition| (partition.clone(), spec)).collect();
    let listed = admin.list_offsets(wanted).await.map_err(connect_error)?;
    listed
        .into_iter()
        .map(|(partition, listed)| Ok((partition, listed.map_err(connect_error)?.offset)))
        .collect()
}
