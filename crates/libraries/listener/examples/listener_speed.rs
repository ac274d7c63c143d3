//! The program of `bench/run listener`: `listener_speed SERVERS rate TOPIC RECORDS WAY` or
//! `listener_speed SERVERS delay TOPIC SECONDS WAY`.
#![allow(clippy::print_stdout)]

use std::hint::black_box;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use headwater_client::Record;
use headwater_client::consumer::ResetPolicy;
use headwater_client::shared::{SharedConsumer, SharedProducer};
use headwater_client::typed::Immediate;
use headwater_client::typed::format::{Deserializer as _, Json};
use headwater_listener::{Backoff, Failure, Guarantee, Listener, Message};
use tokio::sync::Notify;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

/// The records of `delay`: so many a second, of so many keys in turn.
const RATE: u64 = 1_000;
const KEYS: u64 = 100;
/// The poison record is attempted for two seconds.
const POISON_BACKOFF: Backoff = Backoff::fixed(Duration::from_secs(1), 2);

#[derive(serde::Deserialize)]
struct Event {
    /// In `delay`, the microseconds from the program's start to the send; negative for the poison
    /// record.
    number: i64,
    text: String,
}

/// Measures from the first record to the last, so joining the group does not count.
#[derive(Default)]
struct Counter {
    total: u64,
    handled: AtomicU64,
    started: OnceLock<Instant>,
    elapsed: OnceLock<Duration>,
    done: Notify,
}

impl Counter {
    fn handle(&self, event: Option<Event>) {
        black_box(event.map(|event| event.text));
        let started = self.started.get_or_init(Instant::now);
        if self.handled.fetch_add(1, Ordering::Relaxed) + 1 == self.total {
            self.elapsed.get_or_init(|| started.elapsed());
            self.done.notify_one();
        }
    }
}

fn new_group() -> String {
    format!("bench-{}", std::process::id())
}

async fn poll_loop(servers: &str, topic: &str, counter: &Counter) -> Result<()> {
    let mut consumer = SharedConsumer::builder(servers)
        .group(&new_group())
        .start_at(ResetPolicy::Earliest)
        .build()?;
    consumer.subscribe([topic]).await?;
    while counter.elapsed.get().is_none() {
        for record in consumer.poll(Duration::from_secs(1)).await? {
            counter.handle(record.value.map(|bytes| Json.deserialize(topic, &bytes)).transpose()?);
        }
    }
    Ok(consumer.close().await?)
}

/// Prints the records a second.
async fn measure_throughput(servers: &str, topic: &str, total: u64, way: &str) -> Result<()> {
    let counter = Arc::new(Counter { total, ..Counter::default() });
    let listener = Listener::new(servers, &new_group(), [topic]);
    let shared = Arc::clone(&counter);
    let listener = match way {
        "parallel-keys" => listener.parallel_keys(64),
        "exactly-once" => listener.guarantee(Guarantee::ExactlyOnce),
        _ => listener,
    };

    match way {
        "poll" => poll_loop(servers, topic, &counter).await?,
        "batches" => {
            let handler = move |messages: Vec<Message<Event>>| {
                messages.into_iter().for_each(|message| shared.handle(message.value));
                std::future::ready(Ok(()))
            };
            listener
                .start_batches(Immediate(Json), handler)
                .await?
                .until(counter.done.notified())
                .await?;
        }
        _ => {
            let handler = move |message: Message<Event>| {
                shared.handle(message.value);
                std::future::ready(Ok(()))
            };
            listener.start(Immediate(Json), handler).await?.until(counter.done.notified()).await?;
        }
    }

    println!(
        "{}",
        total as f64 / counter.elapsed.get().ok_or("not all records were read")?.as_secs_f64()
    );
    Ok(())
}

/// Prints the median, the 99th percentile and the maximum of the milliseconds from a send to its
/// handler.
async fn measure_latency(servers: &str, topic: &str, seconds: u64, way: &str) -> Result<()> {
    let started = Instant::now();
    let delays = Arc::new(Mutex::new(Vec::new()));
    let listener = Listener::new(servers, &new_group(), [topic]);
    let shared = Arc::clone(&delays);
    let listener = match way {
        "retry-topics" => listener.retry_topics(POISON_BACKOFF),
        "parallel-keys" => listener.retry(POISON_BACKOFF).parallel_keys(64),
        _ => listener.retry(POISON_BACKOFF),
    };

    let handler = move |message: Message<Event>| {
        let sent_us = message.value.map(|event| event.number).filter(|number| *number >= 0);
        let delay_us = sent_us.map(|sent_us| started.elapsed().as_micros() as i64 - sent_us);
        shared.lock().unwrap_or_else(PoisonError::into_inner).extend(delay_us);
        std::future::ready(delay_us.map(drop).ok_or_else(|| Failure::new("poison")))
    };
    let running = listener.start(Immediate(Json), handler).await?;

    let producer = SharedProducer::builder(servers).build()?;
    let event = |key: &str, number: i64| {
        Record::new(topic, format!(r#"{{"number":{number},"text":""}}"#)).with_key(key)
    };
    let handled = async |count: u64| {
        while (delays.lock().unwrap_or_else(PoisonError::into_inner).len() as u64) < count {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };

    // The first record waits for the group, and does not count.
    producer.send(event("first", 0)).await?;
    handled(1).await;
    if way != "no-poison" {
        producer.send(event("poison", -1)).await?;
    }

    let mut ticks = tokio::time::interval(Duration::from_secs(1) / RATE as u32);
    for number in 0..seconds * RATE {
        ticks.tick().await;
        drop(
            producer
                .enqueue(event(&(number % KEYS).to_string(), started.elapsed().as_micros() as i64))
                .await?,
        );
    }
    running.until(handled(1 + seconds * RATE)).await?;

    let mut delays = delays.lock().unwrap_or_else(PoisonError::into_inner).split_off(1);
    delays.sort_unstable();
    let [median, p99, max] =
        [50, 99, 100].map(|percent| delays[(delays.len() - 1) * percent / 100] as f64 / 1e3);
    println!("{median} {p99} {max}");
    Ok(())
}

#[tokio::main]
async fn main() -> Result<()> {
    match &std::env::args().skip(1).collect::<Vec<_>>()[..] {
        [servers, what, topic, count, way] if what == "rate" => {
            measure_throughput(servers, topic, count.parse()?, way).await
        }
        [servers, what, topic, seconds, way] if what == "delay" => {
            measure_latency(servers, topic, seconds.parse()?, way).await
        }
        _ => Err("usage: listener_speed SERVERS rate|delay TOPIC COUNT WAY".into()),
    }
}
