//! Follows the committed records of some partitions.

use std::time::Duration;

use headwater_client::admin::IsolationLevel;
use headwater_client::consumer::{Consumer, ResetPolicy};
use headwater_client::shared::SharedConsumer;
use headwater_client::{PartitionIndex, TopicPartition};
use headwater_sql::RecordQueue;

use crate::failure::Result;
use crate::server::Server;
use crate::topics::scan::Polled;

const POLL_RECORDS: usize = 8_000;
/// A poll that only passes a transaction marker ends with its timeout, so that must be short while
/// fetched offsets remain.
const LAGGING_TIMEOUT: Duration = Duration::from_millis(5);

pub(crate) struct Tail {
    consumer: SharedConsumer,
    /// See [`Polled::drops_headers`].
    pub drops_headers: bool,
}

/// What one poll has read of a partition.
pub(crate) struct Fetched {
    pub topic: String,
    pub partition: usize,
    pub records: RecordQueue,
    pub position: i64,
    /// The last stable offset in the latest fetch response.
    pub stable_end: i64,
}

pub(crate) fn only_partition(topic: &str) -> TopicPartition {
    partition_of(topic, 0)
}

pub(crate) fn partition_of(topic: &str, index: usize) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index as i32) }
}

impl Tail {
    /// Begins at an offset in each partition. A poll fails if one has been truncated or recreated, or
    /// has lost unread records.
    pub(crate) async fn open(server: &Server, starts: &[(TopicPartition, i64)]) -> Result<Tail> {
        let builder = server.context.clients().config()?.consumer().client_id("headwater-sql");
        let builder =
            builder.isolation(IsolationLevel::ReadCommitted).start_at(ResetPolicy::Earliest);
        let builder = builder.max_poll_records(POLL_RECORDS).set("allow.auto.create.topics", false);
        let mut consumer = builder.set("fetch.max.bytes", 4 << 20).build()?;

        consumer.report_discontinuities().await?;
        consumer.assign(starts.iter().map(|(partition, _)| partition.clone()).collect()).await?;
        for (partition, offset) in starts {
            consumer.seek(partition, *offset).await?;
        }
        Ok(Tail { consumer, drops_headers: false })
    }

    pub(crate) async fn poll(
        &mut self,
        timeout: Duration,
    ) -> headwater_client::Result<Vec<Fetched>> {
        let drops_headers = self.drops_headers;
        let poll = async move |consumer: &Consumer| -> headwater_client::Result<_> {
            let lags = consumer.positions().keys().any(|it| consumer.lag(it) != Some(0));
            let timeout = if lags { LAGGING_TIMEOUT } else { timeout };

            let mut polled = Polled { drops_headers, ..Polled::default() };
            consumer
                .poll_in_place(timeout, |topic, index, records| polled.add(topic, index, records))
                .await?;

            let fetched = consumer.positions().into_iter().map(|(partition, position)| {
                let mut records = RecordQueue::default();
                let own = polled.blocks.extract_if(.., |(own, _)| *own == partition);
                own.for_each(|(_, block)| records.push(block));

                let stable_end = position.offset + consumer.lag(&partition).unwrap_or(0);
                let (topic, partition) = (partition.topic, partition.partition.0 as usize);
                Fetched { topic, partition, records, position: position.offset, stable_end }
            });
            Ok(Vec::from_iter(fetched))
        };
        self.consumer.run(poll).await?
    }
}
