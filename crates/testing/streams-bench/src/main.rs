//! The Rust side of `bench/streams`. `bench/streams/Workloads.java` has the same applications for
//! Kafka Streams.
//!
//! ```text
//! streams-bench BOOTSTRAP run APPLICATION DATA WORKLOAD,… [KEY=VALUE…]   runs until SIGTERM, and prints how many records it has read
//! streams-bench BOOTSTRAP create TOPIC…
//! streams-bench BOOTSTRAP feed KIND DATA FROM TO START_MS KEYS           writes the events FROM..TO to the topics DATA-*
//! streams-bench BOOTSTRAP wait APPLICATION SLACK TOPIC…                  waits until all is committed; prints the topics' size
//! streams-bench BOOTSTRAP digest table|stream TOPIC                      prints the number and a hash of its rows or records
//! ```

#![allow(clippy::print_stdout)]

mod events;
mod topics;
mod workloads;

use std::time::Duration;

use headwater_streams::prelude::*;

type Outcome<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Outcome {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match &arguments.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [servers, "run", application, data, names, settings @ ..] => {
            run(servers, workloads::topology(application, data, names)?, settings).await
        }
        [servers, "create", names @ ..] => topics::create(servers, names).await,
        [servers, "feed", kind, data, from, to, start_ms, keys] => {
            let start_ms = start_ms.parse()?;
            let keys = keys.parse()?;
            let events = (from.parse()?..to.parse()?)
                .filter_map(|number| events::record(kind, data, number, start_ms, keys));
            topics::feed(servers, events).await
        }
        [servers, "wait", application, slack, inputs @ ..] => {
            topics::wait(servers, application, slack.parse()?, inputs).await
        }
        [servers, "digest", kind, topic] => topics::digest(servers, topic, *kind == "table").await,
        _ => Err("usage: streams-bench BOOTSTRAP run|create|feed|wait|digest …".into()),
    }
}

async fn run(servers: &str, topology: Topology, settings: &[&str]) -> Outcome {
    let pairs = settings.iter().filter_map(|setting| setting.split_once('='));
    let running = pairs
        .fold(topology.connect(servers), |application, (key, value)| application.set(key, value))
        .start()
        .await?;
    let progress = async {
        loop {
            println!("processed {}", running.metrics().processed_records);
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::select! {
        outcome = running.until_signal() => Ok(outcome?),
        () = progress => unreachable!("it never ends"),
    }
}
