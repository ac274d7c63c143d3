//! At-most-once consumption: records are committed first and processed afterwards. A crash may skip
//! records, but none is processed twice. `at_most_once TOPIC GROUP`, with the broker in
//! `$BOOTSTRAP`.
#![allow(clippy::print_stdout)]

use std::time::Duration;

use headwater_client::{Consumer, Error, Runtime, config::properties};

async fn read(
    runtime: Runtime,
    bootstrap: String,
    topic: String,
    group: String,
) -> Result<(), Error> {
    let consumer = Consumer::from_properties(
        &runtime,
        &properties([
            ("bootstrap.servers", bootstrap.as_str()),
            ("group.id", group.as_str()),
            ("enable.auto.commit", "false"),
        ]),
    )?;
    consumer.subscribe(&[topic])?;

    loop {
        let batch = consumer.poll(Duration::from_secs(5)).await?;
        if batch.is_empty() {
            return consumer.close().await;
        }

        // Commit first, so that these records are never redelivered. If the commit fails, skip
        // them.
        if let Err(error) = consumer.commit().await {
            println!("not committed, so not worked on: {error}");
            continue;
        }

        for record in batch.records() {
            println!("{}-{} {}", record.topic, record.partition, record.offset());
        }
    }
}

fn main() {
    let bootstrap = std::env::var("BOOTSTRAP").unwrap_or_else(|_| "localhost:9092".to_owned());
    let (Some(topic), Some(group)) = (std::env::args().nth(1), std::env::args().nth(2)) else {
        println!("at_most_once TOPIC GROUP");
        return;
    };
    if let Err(error) = headwater_client::run(|runtime| read(runtime, bootstrap, topic, group)) {
        println!("{error:#}");
    }
}
