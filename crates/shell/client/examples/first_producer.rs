//! Writes a few records, in the three ways there are. `first_producer TOPIC`, with the broker in
//! `$BOOTSTRAP`.
#![allow(clippy::print_stdout)]

use headwater_client::shared::{Codec, SharedProducer};
use headwater_client::{Error, Record};

async fn write(bootstrap: &str, topic: &str) -> Result<(), Error> {
    // The defaults are `acks=all` and idempotence.
    let producer = SharedProducer::builder(bootstrap).compression(Codec::Lz4).build()?;

    // Send one record and wait for its acknowledgement.
    let place = producer.send(Record::new(topic, "rivers").with_key("first")).await?;
    println!("{}-{} {}", place.topic, place.partition, place.offset);

    // Enqueue many records. They share batches, and this waits only while `buffer.memory` is full.
    let mut deliveries = Vec::new();
    for index in 0..100 {
        let record = Record::new(topic, format!("drop {index}"));
        deliveries.push(producer.enqueue(record).await?);
    }
    for delivery in deliveries {
        if let Err(error) = delivery.await {
            let fate = if error.may_have_been_written() { "may be there" } else { "is not there" };
            println!("{error}: the record {fate}");
        }
    }

    // Await the result in a separate task.
    let delivery = producer.enqueue(Record::new(topic, "sea")).await?;
    let task = tokio::spawn(async { println!("the last one: {}", delivery.await.is_ok()) });
    task.await.expect("the task does not panic");

    // Closing waits for pending records.
    producer.close().await
}

#[tokio::main]
async fn main() {
    let bootstrap = std::env::var("BOOTSTRAP").unwrap_or_else(|_| "localhost:9092".to_owned());
    let Some(topic) = std::env::args().nth(1) else {
        println!("first_producer TOPIC");
        return;
    };
    if let Err(error) = write(&bootstrap, &topic).await {
        println!("{error:#}");
    }
}
