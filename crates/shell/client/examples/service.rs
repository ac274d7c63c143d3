//! Writes orders from many tasks and reads them in a group, on tokio's usual runtime.
//! `service TOPIC`, with the broker in `$BOOTSTRAP`.
#![allow(clippy::print_stdout)]

use headwater_client::consumer::ResetPolicy;
use headwater_client::shared::{SharedConsumer, SharedProducer};
use headwater_client::{Record, Result};

const ORDERS: usize = 100;

async fn place_order(producer: SharedProducer, topic: String, number: usize) -> Result<i64> {
    let record = Record::new(&topic, format!("order {number}")).with_header("source", "web");
    Ok(producer.send(record).await?.offset)
}

async fn bill(mut consumer: SharedConsumer, topic: String) -> Result<()> {
    consumer.subscribe([topic]).await?;
    for _ in 0..ORDERS {
        let order = consumer.next().await?;
        println!("{}-{} {}: {}", order.topic, order.partition, order.offset, order.text());
        // Commit after billing, so that unbilled orders are redelivered after a crash.
        consumer.commit_record(&order).await?;
    }
    consumer.close().await
}

#[tokio::main]
async fn main() -> std::result::Result<(), Box<dyn std::error::Error>> {
    let bootstrap = std::env::var("BOOTSTRAP").unwrap_or_else(|_| "localhost:9092".to_owned());
    let topic = std::env::args().nth(1).ok_or("service TOPIC")?;

    let producer = SharedProducer::builder(&bootstrap).build()?;
    let consumer = SharedConsumer::builder(&bootstrap)
        .group("billing")
        .start_at(ResetPolicy::Earliest)
        .commit_by_hand()
        .build()?;

    let orders: Vec<_> = (0..ORDERS)
        .map(|number| tokio::spawn(place_order(producer.clone(), topic.clone(), number)))
        .collect();
    let billing = tokio::spawn(bill(consumer, topic));
    for order in orders {
        order.await??;
    }
    billing.await??;
    producer.close().await?;
    Ok(())
}
