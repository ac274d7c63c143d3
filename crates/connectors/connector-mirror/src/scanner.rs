//! Reads offset ranges of partitions and computes checksums of their records, to compare the source
//! and target clusters.

use std::collections::VecDeque;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::ops::Range;
use std::time::Duration;

use headwater_client::admin::IsolationLevel;
use headwater_client::shared::SharedConsumer;
use headwater_client::{ConsumedRecord, TopicPartition};
use headwater_connector_api::{ConnectError, Result};
use tokio::time::Instant;

use crate::cluster::Cluster;
use crate::flow::Flow;

const POLL_TIMEOUT: Duration = Duration::from_millis(20);
const STALL_TIMEOUT: Duration = Duration::from_secs(60);

/// A record's offset and timestamp, with hashes of its key and content. The hashes are comparable
/// only within one process.
#[derive(Clone, Copy)]
pub(crate) struct Digest {
    pub offset: i64,
    pub timestamp: i64,
    pub is_tombstone: bool,
    pub key: u64,
    /// A hash of the record's key, value, headers and timestamp.
    pub content: u64,
}

impl Digest {
    fn of(record: &ConsumedRecord<'_>) -> Self {
        let mut hasher = DefaultHasher::new();
        record.key().hash(&mut hasher);
        let key = hasher.finish();
        (record.value(), record.timestamp()).hash(&mut hasher);
        record.headers().for_each(|header| header.hash(&mut hasher));
        Self {
            offset: record.offset(),
            timestamp: record.timestamp(),
            is_tombstone: record.value().is_none(),
            key,
            content: hasher.finish(),
        }
    }
}

pub(crate) struct Scanner {
    cluster: Cluster,
    consumer: SharedConsumer,
}

pub(crate) struct Scan<'a> {
    scanner: &'a mut Scanner,
    partition: TopicPartition,
    unread: Range<i64>,
    polled: VecDeque<Digest>,
}

impl Scanner {
    /// Creates a scanner. It reads the source with the mirror's isolation level, and only committed
    /// records of the target.
    pub(crate) fn new(flow: &Flow, cluster: Cluster) -> Result<Self> {
        let mut builder = flow.client(cluster, "consumer")?.consumer().commit_by_hand();
        if cluster == Cluster::Target {
            builder = builder.isolation(IsolationLevel::ReadCommitted);
        }
        let consumer = builder.set("fetch.max.wait.ms", POLL_TIMEOUT.as_millis()).build();
        Ok(Self { cluster, consumer: consumer.map_err(|error| cluster.error(error))? })
    }

    /// Starts reading an offset range of a partition. Offsets before the log start offset are
    /// skipped.
    pub(crate) async fn scan(
        &mut self,
        partition: &TopicPartition,
        offsets: Range<i64>,
    ) -> Result<Scan<'_>> {
        if !offsets.is_empty() {
            let error = |error| self.cluster.error(error);
            self.consumer.assign(vec![partition.clone()]).await.map_err(error)?;
            self.consumer.seek(partition, offsets.start).await.map_err(error)?;
        }
        Ok(Scan {
            scanner: self,
            partition: partition.clone(),
            unread: offsets,
            polled: VecDeque::new(),
        })
    }

    /// Reads the first record in an offset range of a partition and returns its digest; `None` if
    /// the range has no record.
    pub(crate) async fn first(
        &mut self,
        partition: &TopicPartition,
        offsets: Range<i64>,
    ) -> Result<Option<Digest>> {
        let first = self.scan(partition, offsets).await?.next().await?;
        self.stop().await?;
        Ok(first)
    }

    /// Whether an offset range of a partition has a record with a value. A Schema Registry without
    /// schemas has written only records without one.
    pub(crate) async fn has_value(
        &mut self,
        partition: &TopicPartition,
        offsets: Range<i64>,
    ) -> Result<bool> {
        let mut scan = self.scan(partition, offsets).await?;
        let has_value = loop {
            match scan.next().await? {
                Some(record) if record.is_tombstone => {}
                found => break found.is_some(),
            }
        };
        self.stop().await?;
        Ok(has_value)
    }

    /// Unassigns the consumer's partitions, so that it stops fetching for the last scan.
    pub(crate) async fn stop(&mut self) -> Result<()> {
        self.consumer.assign(Vec::new()).await.map_err(|error| self.cluster.error(error))
    }
}

impl Scan<'_> {
    pub(crate) async fn next(&mut self) -> Result<Option<Digest>> {
        let Scanner { cluster, consumer } = &mut *self.scanner;
        let mut stalled_since = None;
        while self.polled.is_empty() && !self.unread.is_empty() {
            let batch =
                consumer.poll_batch(POLL_TIMEOUT).await.map_err(|error| cluster.error(error))?;
            let wanted = batch.records().filter(|record| self.unread.contains(&record.offset()));
            self.polled.extend(wanted.map(|record| Digest::of(&record)));
            let position =
                consumer.position(&self.partition).await.map_err(|error| cluster.error(error))?;
            if position > self.unread.start {
                self.unread.start = position;
                stalled_since = None;
            } else if stalled_since.get_or_insert_with(Instant::now).elapsed() > STALL_TIMEOUT {
                return Err(ConnectError::retriable(format!(
                    "Cannot read {} of the {} at offset {position}: it is offline, or a \
                     transaction is open.",
                    self.partition,
                    cluster.name()
                )));
            }
        }
        Ok(self.polled.pop_front())
    }
}
