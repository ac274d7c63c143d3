//! This client's part in `conformance/clients/transactions`: `transact TOPIC NAME` and
//! `print TOPIC COUNT ISOLATION`.
//!
//! `conformance/lib/transactions.py` defines the series of transactions.

use std::time::Duration;

use headwater_client::{Consumer, PartitionIndex, Record, TopicPartition};

use crate::{World, text, transactions};

const TRANSACTIONS: i32 = 10;
const RECORDS: i32 = 10;
const PARTITIONS: i32 = 3;

pub async fn run(world: World, verb: &str, arguments: &[String]) -> Result<(), String> {
    match (verb, arguments) {
        ("transact", [topic, name]) => write(&world, topic, name).await,
        ("print", [topic, count, isolation]) => {
            print(&world, topic, count.parse().map_err(|_| "no number")?, isolation).await
        }
        _ => Err("transact TOPIC NAME | print TOPIC COUNT ISOLATION".to_owned()),
    }
}

async fn write(world: &World, topic: &str, name: &str) -> Result<(), String> {
    let mut producer = transactions::producer(world, &format!("{topic}-{name}")).await?;
    for number in 0..TRANSACTIONS {
        let transaction = producer.begin().await.map_err(text)?;
        let mut sent = Vec::new();
        for index in 0..RECORDS {
            let record = Record::new(topic, format!("{number} {index}")).with_key(name);
            let record = record.with_partition(index % PARTITIONS);
            sent.push(transaction.enqueue(record).await.map_err(text)?);
        }
        // An abort drops unsent records, but `read_uncommitted` consumers expect all of them.
        for delivery in sent {
            delivery.await.map_err(text)?;
        }
        if number % 2 == 0 { transaction.commit().await } else { transaction.abort().await }
            .map_err(text)?;
    }
    producer.close().await;
    Ok(())
}

async fn print(world: &World, topic: &str, count: usize, isolation: &str) -> Result<(), String> {
    let given = transactions::reader(world, topic, isolation);
    let consumer = Consumer::from_properties(&world.runtime, &given).map_err(text)?;
    let partition =
        |index| TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) };
    consumer.assign((0..PARTITIONS).map(partition).collect());
    let mut found = 0;
    loop {
        let patience =
            if found < count { Duration::from_secs(30) } else { Duration::from_millis(300) };
        let batch = consumer.poll(patience).await.map_err(text)?;
        if batch.is_empty() {
            break;
        }
        for record in batch.records() {
            found += 1;
            let [key, value] = [record.key(), record.value()]
                .map(|it| String::from_utf8_lossy(it.unwrap_or_default()));
            println!("{} {} {key} {value}", record.place().partition.0, record.offset());
        }
    }
    consumer.close().await.map_err(text)?;
    if found == count { Ok(()) } else { Err(format!("{found} records of {count}")) }
}
