//! Writes a few records, in the three ways there are. `first_producer TOPIC`, with the broker in
//! `$BOOTSTRAP`.
#![allow(clippy::print_stdout)]
#![allow(deprecated)]

use headwater_client::{Error, Producer, Record, Runtime, config::properties};

async fn write(runtime: Runtime, bootstrap: String, topic: String) -> Result<(), Error> {
    // Kafka's keys. All replicas have to acknowledge and nothing is written twice, unless told
    // otherwise.
    let producer = Producer::from_properties(
        &runtime,
        &properties([("bootstrap.servers", bootstrap.as_str()), ("compression.type", "lz4")]),
    )?;

    // One, and wait for it.
    let place = producer.send(Record::new(&topic, "rivers").with_key("first")).await?;
    println!("{}-{} {}", place.topic, place.partition, place.offset);

    // Many: they share batches, and this waits only while `buffer.memory` is full.
    let mut deliveries = Vec::new();
    for index in 0..100 {
        let record = Record::new(&topic, format!("drop {index}"));
        deliveries.push(producer.enqueue(record).await?);
    }
    for delivery in deliveries {
        if let Err(error) = delivery.await {
            let fate = if error.may_have_been_written() { "may be there" } else { "is not there" };
            println!("{error}: the record {fate}");
        }
    }

    // With a function that is called once it is known.
    let told = |outcome: Result<_, Error>| println!("the last one: {}", outcome.is_ok());
    producer.send_with(Record::new(&topic, "sea"), told).await?;

    // Waits for what is under way.
    producer.close().await;
    Ok(())
}

fn main() {
    let bootstrap = std::env::var("BOOTSTRAP").unwrap_or_else(|_| "localhost:9092".to_owned());
    let Some(topic) = std::env::args().nth(1) else {
        println!("first_producer TOPIC");
        return;
    };
    if let Err(error) = headwater_client::run(|runtime| write(runtime, bootstrap, topic)) {
        println!("{error:#}");
    }
}
