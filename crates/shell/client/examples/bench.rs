//! Produces or consumes records as fast as possible, for `bench/client`: `bench
//! produce|consume|stream TOPIC COUNT SIZE [key=value…]`, with the broker in `$BOOTSTRAP`. Prints
//! `seconds=S records=N`.
#![allow(clippy::print_stdout, clippy::expect_used)]

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::config::{Properties, properties};
use headwater_client::{Consumer, Error, Producer, Record};
use headwater_runtime::{RealConfig, RealGround, Runtime};

async fn produce(
    runtime: Runtime,
    all: Properties,
    topic: &str,
    count: u64,
    size: usize,
) -> Result<(f64, u64), Error> {
    let producer = Producer::from_properties(&runtime, &all)?;
    producer.partitions_for(topic).await?;
    let value = vec![b'x'; size];
    let begun = runtime.now();
    let written = Rc::new(Cell::new(0));
    for _ in 0..count {
        let written = written.clone();
        let told =
            move |outcome: Result<_, _>| written.set(written.get() + u64::from(outcome.is_ok()));
        producer.send_with(Record::new(topic, value.clone()), told).await?;
    }
    producer.flush().await;
    Ok((runtime.now().since(begun).as_secs_f64(), written.get()))
}

async fn consumer(runtime: &Runtime, mut all: Properties, topic: &str) -> Result<Consumer, Error> {
    all.insert("auto.offset.reset".to_owned(), "earliest".to_owned());
    let consumer = Consumer::from_properties(runtime, &all)?;
    let partitions = consumer.partitions_for(topic).await?.partitions;
    let at = |index| TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) };
    consumer.assign(partitions.iter().map(|it| at(it.index)).collect());
    Ok(consumer)
}

async fn consume(
    runtime: Runtime,
    all: Properties,
    topic: &str,
    count: u64,
) -> Result<(f64, u64), Error> {
    let consumer = consumer(&runtime, all, topic).await?;
    let begun = runtime.now();
    let mut read = 0;
    let mut bytes = 0;
    while read < count {
        let batch = consumer.poll(Duration::from_secs(20)).await?;
        for record in batch.records() {
            read += 1;
            bytes += record.value().map_or(0, <[u8]>::len);
        }
        if batch.is_empty() {
            break;
        }
    }
    std::hint::black_box(bytes);
    Ok((runtime.now().since(begun).as_secs_f64(), read))
}

async fn stream(
    runtime: Runtime,
    all: Properties,
    topic: &str,
    count: u64,
) -> Result<(f64, u64), Error> {
    let consumer = consumer(&runtime, all, topic).await?;
    let mut records = consumer.stream();
    let begun = runtime.now();
    let mut read = 0;
    let mut bytes = 0;
    while read < count {
        let Some(record) = records.next().await else { break };
        bytes += record?.value().map_or(0, <[u8]>::len);
        read += 1;
    }
    std::hint::black_box(bytes);
    Ok((runtime.now().since(begun).as_secs_f64(), read))
}

fn main() {
    let bootstrap = std::env::var("BOOTSTRAP").unwrap_or_else(|_| "127.0.0.1:9092".to_owned());
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [what, topic, count, size, more @ ..] = &words[..] else {
        println!("bench produce|consume|stream TOPIC COUNT SIZE [key=value…]");
        return;
    };
    let count = count.parse().expect("a count");
    let size = size.parse().expect("a size");
    let mut all = properties([("bootstrap.servers", bootstrap.as_str())]);
    all.extend(properties(more.iter().filter_map(|pair| pair.split_once('='))));
    let ground = RealGround::start(&RealConfig { data_cores: 1 }).expect("threads");
    let outcome = ground.block_on(|runtime| async move {
        match what.as_str() {
            "produce" => produce(runtime, all, topic, count, size).await,
            "consume" => consume(runtime, all, topic, count).await,
            _ => stream(runtime, all, topic, count).await,
        }
    });
    match outcome {
        Ok((seconds, records)) => println!("seconds={seconds} records={records}"),
        Err(error) => {
            println!("{error}");
            std::process::exit(1);
        }
    }
}
