//! Sends each line of standard input to the topic `readings`. While the cluster is unreachable, the
//! lines go to a file, and this or a later run sends them. `durable_producer FILE`, with the
//! brokers in `$BOOTSTRAP_SERVERS`.
#![allow(clippy::print_stdout)]

use std::time::Duration;

use headwater_client::Record;
use headwater_failure_store::{DurableProducer, Outcome};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let servers =
        std::env::var("BOOTSTRAP_SERVERS").unwrap_or_else(|_| "localhost:9092".to_owned());
    let file = std::env::args().nth(1).ok_or("usage: durable_producer FILE")?;
    let producer = DurableProducer::builder(&servers, file).max_bytes(100 << 20).open().await?;
    for line in std::io::stdin().lines() {
        let line = line?;
        // An error means that the record is neither sent nor stored, for example because the store
        // is full.
        match producer.send(Record::new("readings", line.as_str())).await? {
            Outcome::Sent(_) => println!("sent {line}"),
            Outcome::Stored => println!("stored {line}"),
        }
    }
    if tokio::time::timeout(Duration::from_secs(60), producer.flush()).await.is_err() {
        println!("{} records stay in the file", producer.status().waiting_records);
    }
    producer.close().await;
    Ok(())
}
