//! The loads of `bench/run events`, with the broker in `$BOOTSTRAP`. Each prints one number.
//!
//! | arguments | load | result |
//! |---|---|---|
//! | `conditional TOPIC WRITERS SECONDS` | each writer appends one event at a time to its own keys | appends a second |
//! | `plain TOPIC WRITERS SECONDS` | the same without versions, each writer with a producer | appends a second |
//! | `fill TOPIC KEYS EVENTS` | writes EVENTS rounds of one event for each key, with its version | records |
//! | `read TOPIC KEYS EVENTS` | waits for the index of such a topic, and reads keys one after another | median in microseconds |
#![allow(clippy::print_stdout)]

use std::time::{Duration, Instant};

use headwater_base::key_versions::HEADER;
use headwater_client::config::properties;
use headwater_client::shared::{EventStore, SharedProducer};
use headwater_client::{ErrorKind, Producer, Record, Result};
use headwater_runtime::{RealConfig, RealGround};
use tokio::task::JoinSet;

const EVENT: &[u8] = &[b'x'; 100];
/// The number of events after which a writer goes on to a new key.
const EVENTS_PER_KEY: u64 = 20;
const READS: u64 = 1_000;
const INDEX_TIME: Duration = Duration::from_secs(3_600);

fn event(topic: &str, key: u64) -> Record {
    Record::new(topic, EVENT).with_key(format!("key-{key}"))
}

/// The rate of writers that wait for each append. They get a key and its version.
async fn rate<F>(
    (writers, seconds): (u64, u64),
    writer: impl Fn() -> Result<Box<dyn Fn(u64, u64) -> F + Send>>,
) -> Result<u64>
where
    F: Future<Output = Result<()>> + Send + 'static,
{
    let (mut tasks, begun) = (JoinSet::new(), Instant::now());
    for number in 0..writers {
        let append = writer()?;
        tasks.spawn(async move {
            let mut count = 0;
            while begun.elapsed() < Duration::from_secs(seconds) {
                let appended =
                    append(count / EVENTS_PER_KEY * writers + number, count % EVENTS_PER_KEY);
                appended.await?;
                count += 1;
            }
            Result::Ok(count)
        });
    }
    let total: u64 = tasks.join_all().await.into_iter().sum::<Result<_>>()?;
    Ok((total as f64 / begun.elapsed().as_secs_f64()) as u64)
}

/// Produces on the client's own thread, because passing each record to it would take most of the
/// time.
fn fill(servers: String, topic: &'static str, (keys, events): (u64, u64)) -> Result<u64> {
    let ground = RealGround::start(&RealConfig { data_cores: 1 }).expect("threads");
    ground.block_on(move |runtime| async move {
        let settings = properties([("bootstrap.servers", servers.as_str())]);
        let producer = Producer::from_properties(&runtime, &settings)?;
        for number in 0..keys * events {
            let version = (number / keys + 1).to_string();
            let record = event(topic, number % keys).with_header(HEADER, version);
            producer.send_with(record, |outcome| _ = outcome.expect("an append")).await?;
        }
        producer.flush().await;
        Ok(keys * events)
    })
}

/// Waits until each partition has built its index, which can take longer than one read may.
async fn await_index(store: &EventStore, topic: &str) -> Result<()> {
    let begun = Instant::now();
    for number in 0..READS {
        while let Err(error) = store.read_last(topic, format!("absent-{number}")).await {
            if error.kind() != ErrorKind::Timeout || begun.elapsed() > INDEX_TIME {
                return Err(error);
            }
        }
    }
    Ok(())
}

async fn read(store: &EventStore, topic: &str, (keys, events): (u64, u64)) -> Result<u64> {
    await_index(store, topic).await?;

    let mut times = Vec::new();
    for number in 0..READS {
        let (key, begun) = (format!("key-{}", number * 2_654_435_761 % keys), Instant::now());
        let history = store.read(topic, key, 0).await?;
        times.push(begun.elapsed().as_micros() as u64);
        assert_eq!(history.records.len() as u64, events, "the topic is not filled");
    }
    times.sort_unstable();
    Ok(times[times.len() / 2])
}

#[tokio::main]
async fn main() -> std::result::Result<(), Box<dyn std::error::Error>> {
    let (servers, arguments) = (std::env::var("BOOTSTRAP")?, Vec::from_iter(std::env::args()));
    let [_, load, topic, first, second] = &arguments[..] else {
        return Err("usage: LOAD TOPIC NUMBER NUMBER".into());
    };
    let (numbers, topic) = ((first.parse()?, second.parse()?), &*topic.clone().leak());
    let store = EventStore::builder(&servers).build()?;

    let result =
        match load.as_str() {
            "conditional" => rate(numbers, || {
                let store = store.clone();
                Ok(Box::new(move |key, version| {
                    let store = store.clone();
                    async move { store.append(version, vec![event(topic, key)]).await.map(drop) }
                }))
            })
            .await?,
            "plain" => {
                rate(numbers, || {
                    let producer = SharedProducer::builder(&servers).set("linger.ms", 0).build()?;
                    Ok(Box::new(move |key, _| {
                        let producer = producer.clone();
                        async move { producer.send(event(topic, key)).await.map(drop) }
                    }))
                })
                .await?
            }
            "fill" => tokio::task::spawn_blocking(move || fill(servers, topic, numbers)).await??,
            "read" => read(&store, topic, numbers).await?,
            _ => return Err("the loads are conditional, plain, fill and read".into()),
        };
    println!("{result}");
    Ok(())
}
