//! A consumer group that lags: it reads the flights at half the rate at which they arrive.

use headwater_client::consumer::ResetPolicy;
use headwater_client::shared::{SharedAdmin, SharedConsumer};
use headwater_client::{PartitionIndex, TopicPartition};

use crate::Result;
use crate::feed::{FLIGHTS_PARTITIONS, FLIGHTS_TOPIC, INTERVAL};

pub const GROUP: &str = "billing";

/// Creates the billing consumer group by committing offset 0 for every partition, so that its lag
/// is visible at once. A partition without a committed offset shows no lag, and the consumer would
/// take seconds to commit for all of them.
pub async fn create_group(admin: &SharedAdmin) -> Result<()> {
    let partition = |index| TopicPartition {
        topic: FLIGHTS_TOPIC.to_owned(),
        partition: PartitionIndex(index),
    };
    let offsets = (0..FLIGHTS_PARTITIONS).map(|index| (partition(index), 0.into())).collect();
    Ok(admin.alter_group_offsets(GROUP, offsets).await?)
}

pub async fn run(broker: &str) -> Result<()> {
    let mut consumer = SharedConsumer::builder(broker)
        .group(GROUP)
        .set("client.id", GROUP)
        .start_at(ResetPolicy::Earliest)
        .max_poll_records(5)
        .commit_by_hand()
        .build()?;
    consumer.subscribe([FLIGHTS_TOPIC]).await?;
    loop {
        let record = consumer.next().await?;
        tokio::time::sleep(INTERVAL * 2).await;
        // Ignore commit errors, which occur during a rebalance, for example when the user adds a
        // consumer. The next commit covers this offset.
        let _ = consumer.commit_record(&record).await;
    }
}
