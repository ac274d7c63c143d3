//! The loads of `bench/run events`, with the broker in `$BOOTSTRAP`. Each prints one number.
//!
//! | arguments | load | result |
//! |---|---|---|
//! | `conditional TOPIC WRITERS SECONDS` | each writer appends one event at a time to its own keys | appends a second |
//! | `plain TOPIC WRITERS SECONDS` | the same without versions, each writer with a producer | appends a second |
//! | `fill TOPIC KEYS EVENTS` | writes EVENTS rounds of one event for each key | records |
//! | `read TOPIC KEYS EVENTS` | reads keys of such a topic, one after another | median in microseconds |
#![allow(clippy::print_stdout)]

use std::time::{Duration, Instant};

use headwater_client::shared::{EventStore, SharedProducer};
use headwater_client::{Record, Result};
use tokio::task::JoinSet;

const EVENT: &[u8] = &[b'x'; 100];
/// The number of events after which a writer goes on to a new key.
const EVENTS_PER_KEY: u64 = 20;
const READS: u64 = 1_000;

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

async fn fill(servers: &str, topic: &str, (keys, events): (u64, u64)) -> Result<u64> {
    let producer = SharedProducer::builder(servers).build()?;
    let mut deliveries = std::collections::VecDeque::new();
    for number in 0..keys * events {
        deliveries.push_back(producer.enqueue(event(topic, number % keys)).await?);
        if deliveries.len() > 50_000
            && let Some(oldest) = deliveries.pop_front()
        {
            oldest.await?;
        }
    }
    for delivery in deliveries {
        delivery.await?;
    }
    Ok(keys * events)
}

async fn read(store: &EventStore, topic: &str, (keys, events): (u64, u64)) -> Result<u64> {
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
            "fill" => fill(&servers, topic, numbers).await?,
            "read" => read(&store, topic, numbers).await?,
            _ => return Err("the loads are conditional, plain, fill and read".into()),
        };
    println!("{result}");
    Ok(())
}
