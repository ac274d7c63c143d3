//! The S3 sink task: buffers the records of each Kafka partition, and decides when to commit a
//! buffer to the bucket.

use std::collections::BTreeMap;

use headwater_connect_data::{Record, Result};
use headwater_connector_api::{
    Choice, Context, Durable, Flush, Partition, PutContext, SinkRecord, SinkTask, TopicInfo,
    async_trait,
};

use super::batch::Batch;
use super::settings::Settings;
use super::writer::{ConsumerProgress, Writer};
use crate::bucket::Bucket;
use crate::commit::CommitLog;

struct PartitionState {
    writer: Writer,
    batch: Batch,
    consumed: ConsumerProgress,
    /// The timestamp that the timestamp extractor returned for the first record of the buffered
    /// batch.
    first_time_ms: Option<i64>,
    /// The wall-clock time by which the partition's buffered records must be committed to S3.
    deadline_ms: Option<i64>,
}

pub(super) struct Task {
    bucket: Bucket,
    settings: Settings,
    context: Context,
    partitions: BTreeMap<Partition, PartitionState>,
    topic_ids: BTreeMap<String, String>,
    /// The total size of all buffered batches.
    buffered_bytes: usize,
    replayed_records: i64,
}

impl Task {
    pub fn new(bucket: Bucket, settings: Settings, context: Context) -> Self {
        Self {
            bucket,
            settings,
            context,
            partitions: BTreeMap::new(),
            topic_ids: BTreeMap::new(),
            buffered_bytes: 0,
            replayed_records: 0,
        }
    }

    /// Whether the record is in the bucket already.
    async fn is_replayed(&mut self, record: &SinkRecord) -> Result<bool> {
        // Commit the buffer if offsets go backward: the topic was recreated or truncated, so the
        // buffer has the only copy of the old records.
        let next_offset =
            self.partitions.get(&record.partition).and_then(|state| state.consumed.next_offset);
        if Some(record.offset) < next_offset {
            self.commit(&record.partition).await?;
        }

        let state =
            self.partitions.entry(record.partition.clone()).or_insert_with_key(|partition| {
                let log = CommitLog::new(
                    &self.settings.topics_dir,
                    self.context.connector_name(),
                    partition.clone(),
                );
                PartitionState {
                    writer: Writer::new(log),
                    batch: Batch::default(),
                    consumed: ConsumerProgress::default(),
                    first_time_ms: None,
                    deadline_ms: None,
                }
            });

        // If offsets were skipped, reload the partition's commits from S3, because another task may
        // have owned it in between. A task without buffered records is not notified of rebalances.
        let has_gap =
            |next: i64| record.offset > next && state.writer.end_offset() <= Some(record.offset);
        if state.batch.records() == 0 && state.consumed.next_offset.is_none_or(has_gap) {
            state.writer.recover(&self.bucket, &self.settings, record.offset).await?;
        }
        if state.batch.records() == 0 {
            state.consumed.topic_id = self.topic_ids.get(&*record.partition.topic).cloned();
        }

        let is_replayed = state.writer.has_written(record, state.consumed.topic_id.as_deref())?;
        if is_replayed {
            state.consumed.next_offset = Some(record.offset + 1);
        }
        Ok(is_replayed)
    }

    /// Buffers a record. The inner error means that the record itself is invalid.
    async fn buffer(&mut self, record: &SinkRecord, now_ms: i64) -> Result<Result<()>> {
        let interval_ms = self.settings.rotate_interval_ms;
        // A record from which no timestamp can be extracted, such as a tombstone, does not trigger
        // time-based file rotation.
        let time_ms =
            interval_ms.and_then(|_| self.settings.partitioner.time_ms(record, now_ms).ok());
        let first_time_ms = self.partitions[&record.partition].first_time_ms;
        if time_ms
            .zip(first_time_ms)
            .is_some_and(|(time, first)| Some(time.saturating_sub(first)) >= interval_ms)
        {
            self.commit(&record.partition).await?;
        }

        let state = self.partitions.get_mut(&record.partition).expect("is_replayed has added it");
        let records_before = state.batch.records();
        let bytes_before = state.batch.bytes();
        let added = state.batch.add(&self.settings, record, now_ms);
        self.buffered_bytes += state.batch.bytes() - bytes_before;

        state.consumed.next_offset = Some(record.offset + 1);
        state.consumed.max_timestamp = state.consumed.max_timestamp.max(record.record.timestamp_ms);
        if state.batch.records() > records_before {
            state.first_time_ms = state.first_time_ms.or(time_ms);
            state.deadline_ms = state.deadline_ms.or_else(|| deadline_ms(&self.settings, now_ms));
        }

        if state.batch.records() >= self.settings.flush_size {
            self.commit(&record.partition).await?;
        }

        while self.buffered_bytes > self.settings.buffer_memory {
            let largest = self.partitions.iter().max_by_key(|(_, state)| state.batch.bytes());
            let largest = largest.expect("the bytes are in a batch").0.clone();
            self.commit(&largest).await?;
        }
        Ok(added)
    }

    async fn commit(&mut self, partition: &Partition) -> Result<()> {
        let state = self.partitions.get_mut(partition).expect("the caller has found it");
        let batch = std::mem::take(&mut state.batch);
        (state.first_time_ms, state.deadline_ms) = (None, None);
        self.buffered_bytes -= batch.bytes();
        state.writer.commit(&self.bucket, &self.settings, batch, &state.consumed).await
    }

    async fn commit_where(&mut self, is_due: impl Fn(&PartitionState) -> bool) -> Result<()> {
        let due = self.partitions.iter().filter(|(_, state)| is_due(state));
        let due: Vec<Partition> = due.map(|(partition, _)| partition.clone()).collect();
        for partition in due {
            self.commit(&partition).await?;
        }
        Ok(())
    }

    async fn commit_overdue(&mut self, now_ms: i64) -> Result<()> {
        self.commit_where(|state| state.deadline_ms.is_some_and(|deadline| deadline <= now_ms))
            .await
    }

    fn report(&self) -> Durable {
        self.context.set_gauge("buffered_bytes", self.buffered_bytes as i64);
        self.context.set_gauge("replayed_records", self.replayed_records);
        if self.buffered_bytes == 0
            && self.partitions.values().all(|state| state.writer.repair_offset().is_none())
        {
            return Durable::All;
        }
        let durable = self.partitions.iter().filter_map(|(partition, state)| {
            let needed = state.writer.repair_offset().or(state.batch.first_offset());
            Some((partition.clone(), needed.or(state.consumed.next_offset)?))
        });
        Durable::Before(durable.collect())
    }
}

#[async_trait]
impl SinkTask for Task {
    fn writes_keys(&self) -> bool {
        self.settings.encodings[1].is_some()
    }

    fn writes_headers(&self) -> bool {
        self.settings.encodings[2].is_some()
    }

    fn needs_topics(&self) -> bool {
        true
    }

    fn set_topic(&mut self, topic: TopicInfo) {
        self.topic_ids.insert(topic.name, topic.id);
    }

    fn required_choice(&self, record: &Record, _: bool) -> Option<Choice> {
        // Debezium's context only identifies the task that has written a record.
        let has_header = record.headers.iter().any(|it| !it.key.starts_with("__debezium.context."));
        let of_key = self.settings.key_choice.filter(|_| !record.key.value.is_null());
        of_key.or(self.settings.header_choice.filter(|_| has_header))
    }

    async fn put(&mut self, records: &[SinkRecord], bad: &mut PutContext) -> Result<Durable> {
        let now_ms = jiff::Timestamp::now().as_millisecond();
        self.commit_overdue(now_ms).await?;
        // Validate redelivered records that are already committed to S3 by adding them to a
        // throwaway batch. Invalid ones must be reported again, because their dead letters may not
        // have been written before that commit.
        let mut discarded = Batch::default();
        for (index, record) in records.iter().enumerate() {
            let outcome = if self.is_replayed(record).await? {
                self.replayed_records += 1;
                let before = discarded.records();
                let added = discarded.add(&self.settings, record, now_ms);
                if discarded.records() > before {
                    let state = self
                        .partitions
                        .get_mut(&record.partition)
                        .expect("is_replayed has added it");
                    state.writer.replay(&self.bucket, &self.settings, record).await?;
                }
                added
            } else {
                self.buffer(record, now_ms).await?
            };
            outcome.or_else(|error| bad.report(index, error.message()))?;
        }
        Ok(self.report())
    }

    async fn flush(&mut self, flush: Flush) -> Result<Durable> {
        match flush {
            Flush::Periodic => self.commit_overdue(jiff::Timestamp::now().as_millisecond()).await?,
            Flush::Final => self.commit_where(|_| true).await?,
        }
        let durable = self.report();
        if matches!(flush, Flush::Final) {
            self.partitions.clear();
        }
        Ok(durable)
    }
}

/// Computes the wall-clock time at which a new batch of records must be committed to S3: the next
/// scheduled rotation or the end of `rotate.interval.ms`, whichever is first. The interval applies
/// here too, because on an idle topic no later record would trigger the rotation.
fn deadline_ms(settings: &Settings, now_ms: i64) -> Option<i64> {
    let aged = settings.rotate_interval_ms.map(|interval| now_ms.saturating_add(interval));
    let scheduled = settings
        .schedule_interval_ms
        .map(|interval| settings.partitioner.next_scheduled_ms(now_ms, interval));
    aged.into_iter().chain(scheduled).min()
}
