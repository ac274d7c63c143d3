//! Attempts a record five times through `stat-retry-2000` to `stat-retry-16000`, and then writes it
//! to `stat-dlt`. Later records do not wait. This is Spring Kafka's
//! `@RetryableTopic(attempts = "5")` with a delay of 2 s that doubles. The brokers are in
//! `$BOOTSTRAP_SERVERS`.
#![allow(clippy::print_stdout)]

use std::time::Duration;

use headwater_client::typed::{Immediate, format::Json};
use headwater_listener::{Backoff, Listener, Message};

#[derive(serde::Deserialize)]
struct Stat {
    count: String,
}

#[tokio::main]
async fn main() -> headwater_client::Result<()> {
    let servers =
        std::env::var("BOOTSTRAP_SERVERS").unwrap_or_else(|_| "localhost:9092".to_owned());
    let listener = Listener::new(&servers, "statGroup", ["stat"])
        .retry_topics(Backoff::exponential(Duration::from_secs(2), 2.0, 4));
    let running = listener.start(Immediate(Json), async |message: Message<Stat>| {
        if let Some(stat) = &message.value {
            println!("attempt {} of {}", message.delivery(), stat.count);
            println!("counted {}", stat.count.parse::<u64>()?);
        }
        Ok(())
    });
    running.await?.until_signal().await
}
