//! Attempts a record three times, one second apart, and then writes it to `statistic.DLT`. Later
//! records of its partition wait. This is Spring Kafka's `DefaultErrorHandler` with
//! `FixedBackOff(1000, 2)`. The brokers are in `$BOOTSTRAP_SERVERS`.
#![allow(clippy::print_stdout)]

use std::time::Duration;

use headwater_client::typed::{Immediate, format::Json};
use headwater_listener::{Backoff, Listener, Message};

#[derive(serde::Deserialize)]
struct Statistic {
    count: String,
}

#[tokio::main]
async fn main() -> headwater_client::Result<()> {
    let servers =
        std::env::var("BOOTSTRAP_SERVERS").unwrap_or_else(|_| "localhost:9092".to_owned());
    let listener = Listener::new(&servers, "statisticGroup", ["statistic"])
        .retry(Backoff::fixed(Duration::from_secs(1), 2))
        .dead_letter_suffix(".DLT");
    let running = listener.start(Immediate(Json), async |message: Message<Statistic>| {
        if let Some(statistic) = message.value {
            println!("attempt {} of {}", message.attempt, statistic.count);
            println!("counted {}", statistic.count.parse::<u64>()?);
        }
        Ok(())
    });
    running.await?.until_signal().await
}
