//! Reads a topic from its beginning, first in batches, then as a stream, until nothing comes for
//! two seconds. `first_consumer TOPIC`, with the broker in `$BOOTSTRAP`.
#![allow(clippy::print_stdout)]

use std::time::Duration;

use headwater_client::{
    Consumer, Error, PartitionIndex, Runtime, TopicPartition, config::properties,
};

async fn read(runtime: Runtime, bootstrap: String, topic: String) -> Result<(), Error> {
    let consumer = Consumer::from_properties(
        &runtime,
        &properties([("bootstrap.servers", bootstrap.as_str())]),
    )?;
    // Assign all partitions manually, without a group.
    let partitions = consumer.partitions_for(&topic).await?.partitions;
    let at = |index| TopicPartition { topic: topic.clone(), partition: PartitionIndex(index) };
    consumer.assign(partitions.iter().map(|partition| at(partition.index)).collect());

    // A batch borrows its records from the fetch responses.
    let batch = consumer.poll(Duration::from_secs(2)).await?;
    for record in batch.records() {
        let value = String::from_utf8_lossy(record.value().unwrap_or_default());
        println!("{}-{} {}: {value}", record.topic, record.partition, record.offset());
    }

    // A stream returns single records, and continues where the batch ended.
    let mut records = consumer.stream();
    while let Ok(Some(record)) = runtime.timeout(Duration::from_secs(2), records.next()).await {
        let record = record?;
        let value = String::from_utf8_lossy(record.value().unwrap_or_default());
        println!("{}-{} {}: {value}", record.topic(), record.partition(), record.offset());
    }
    consumer.close().await
}

fn main() {
    let bootstrap = std::env::var("BOOTSTRAP").unwrap_or_else(|_| "localhost:9092".to_owned());
    let Some(topic) = std::env::args().nth(1) else {
        println!("first_consumer TOPIC");
        return;
    };
    if let Err(error) = headwater_client::run(|runtime| read(runtime, bootstrap, topic)) {
        println!("{error:#}");
    }
}
