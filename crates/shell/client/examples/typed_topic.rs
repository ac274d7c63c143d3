//! A topic with text keys and JSON values. Writes three orders and one invalid record, then reads
//! the orders and reports the skipped record. `typed_topic TOPIC GROUP`, with the broker in
//! `$BOOTSTRAP`.
#![allow(clippy::print_stdout)]

use std::time::Duration;

use headwater_client::config::properties;
use headwater_client::typed::format::{Json, Text};
use headwater_client::typed::{ReadError, TypedProducer, TypedTopic};
use headwater_client::{Consumer, Error, Producer, Record, Runtime};
use serde::{Deserialize, Serialize};

#[derive(Debug, Serialize, Deserialize)]
struct Order {
    item: String,
    count: u32,
}

async fn run(
    runtime: Runtime,
    bootstrap: String,
    topic: String,
    group: String,
) -> Result<(), Error> {
    let orders = TypedTopic::<String, Order>::new(&topic, Text, Json);

    let producer = Producer::from_properties(
        &runtime,
        &properties([("bootstrap.servers", bootstrap.as_str())]),
    )?;
    let writer = TypedProducer::new(&producer, orders.clone());
    for (customer, item, count) in [("ann", "tea", 2), ("bob", "rice", 1), ("ann", "milk", 3)] {
        writer.send(customer.to_owned(), Order { item: item.to_owned(), count }).await?;
    }
    producer.send(Record::new(&topic, "no order").with_key("bob")).await?;
    producer.close().await;

    let consumer = Consumer::from_properties(
        &runtime,
        &properties([("bootstrap.servers", bootstrap.as_str()), ("group.id", group.as_str())]),
    )?;
    consumer.subscribe(&[orders.name()])?;
    let mut stream = orders.into_stream(consumer);
    for _ in 0..4 {
        match runtime.timeout(Duration::from_secs(10), stream.next()).await {
            Ok(Some(Ok(record))) => println!("{:?} {:?}", record.key, record.value),
            // The error contains the raw record, and the stream continues with the next one.
            Ok(Some(Err(ReadError::Unreadable(it)))) => println!("left out: {it}"),
            Ok(Some(Err(ReadError::Client(error)))) => return Err(error),
            Ok(None) | Err(_) => break,
        }
    }
    stream.into_consumer().close().await
}

fn main() {
    let bootstrap = std::env::var("BOOTSTRAP").unwrap_or_else(|_| "localhost:9092".to_owned());
    let (Some(topic), Some(group)) = (std::env::args().nth(1), std::env::args().nth(2)) else {
        println!("typed_topic TOPIC GROUP");
        return;
    };
    if let Err(error) = headwater_client::run(|runtime| run(runtime, bootstrap, topic, group)) {
        println!("{error:#}");
    }
}
