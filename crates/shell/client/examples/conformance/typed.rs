//! Streams, typed topics, and a producer for many threads.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::time::Duration;

use futures_core::Stream;
use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::shared::{ClientThread, SharedProducer};
use headwater_client::typed::format::{Json, Number, Text};
use headwater_client::typed::{Part, ReadError, TypedProducer, TypedTopic};
use headwater_client::{Consumer, Producer, Record};
use serde::{Deserialize, Serialize};

use crate::{Check, Outcome, World, checks, equal, text, typed};

pub const CHECKS: &[Check] = checks![
    typed::stream_gives_each_record_once,
    typed::streams_that_are_dropped_lose_nothing,
    typed::stream_commits_what_it_gave,
    typed::stream_of_a_group,
    typed::stream_tells_errors_and_goes_on,
    typed::typed_topic_there_and_back,
    typed::unreadable_records_are_skipped_or_read_again,
    typed::shared_producer_of_many_threads,
];

const WAIT: Duration = Duration::from_secs(10);

fn at(topic: &str, index: i32) -> TopicPartition {
    TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(index) }
}

fn consumer(world: &World, pairs: &[(&str, &str)]) -> Result<Consumer, String> {
    let mut all = world.with(&[("auto.offset.reset", "earliest")]);
    all.extend(headwater_client::config::properties(pairs.iter().copied()));
    Consumer::from_properties(&world.runtime, &all).map_err(text)
}

fn producer(world: &World) -> Result<Producer, String> {
    Producer::from_properties(&world.runtime, &world.with(&[])).map_err(text)
}

/// Writes `count` records to each of `partitions`, whose values are their offsets.
async fn fill(world: &World, topic: &str, partitions: i32, count: i64) -> Outcome {
    let producer = producer(world)?;
    for value in 0..count {
        for partition in 0..partitions {
            let record =
                Record { partition: Some(partition), ..Record::new(topic, value.to_be_bytes()) };
            drop(producer.enqueue(record).await.map_err(text)?);
        }
    }
    producer.close().await;
    Ok(())
}

async fn stream_gives_each_record_once(world: World) -> Outcome {
    let topic = world.topic("stream", 3).await?;
    fill(&world, &topic, 3, 700).await?;
    let consumer = consumer(&world, &[])?;
    consumer.assign((0..3).map(|index| at(&topic, index)).collect());
    let mut stream = consumer.stream();
    // Poll through the `Stream` trait, as a combinator would.
    let mut next = async || {
        let polled = std::future::poll_fn(|context| Pin::new(&mut stream).poll_next(context));
        world.runtime.timeout(WAIT, polled).await.map_err(|_| "no record came".to_owned())
    };
    let mut expected = BTreeMap::new();
    for _ in 0..2_100 {
        let record = next().await?.ok_or("the end")?.map_err(text)?;
        let offset = expected.entry(record.partition()).or_insert(0_i64);
        equal("offset", record.offset(), *offset)?;
        equal("value", record.value(), Some(&offset.to_be_bytes()[..]))?;
        equal(
            "position",
            consumer.position(&at(&topic, record.partition())).await.map_err(text)?,
            *offset + 1,
        )?;
        *offset += 1;
    }
    equal("partitions", expected.into_values().collect::<Vec<_>>(), vec![700; 3])
}

/// Drops pending reads and streams at random, with polls in between.
async fn streams_that_are_dropped_lose_nothing(world: World) -> Outcome {
    let topic = world.topic("given-up", 1).await?;
    fill(&world, &topic, 1, 1_000).await?;
    let consumer =
        consumer(&world, &[("max.poll.records", "7"), ("max.partition.fetch.bytes", "900")])?;
    consumer.assign(vec![at(&topic, 0)]);

    let mut expected = 0;
    let begun = world.runtime.now();
    let mut stream = consumer.stream();
    while expected < 1_000 {
        if world.runtime.now().since(begun) > Duration::from_secs(40) {
            return Err(format!("only {expected} records came"));
        }

        let allowed = Duration::from_micros(world.runtime.random_u64() % 400);
        match world.runtime.random_u64() % 20 {
            0 => stream = consumer.stream(),
            1 => {
                let polled = world.runtime.timeout(allowed, consumer.poll(WAIT)).await;
                for record in polled.into_iter().flatten().flat_map(|batch| {
                    batch.records().map(|record| record.offset()).collect::<Vec<_>>()
                }) {
                    equal("polled", record, expected)?;
                    expected += 1;
                }
            }
            _ => {
                if let Ok(Some(record)) = world.runtime.timeout(allowed, stream.next()).await {
                    equal("streamed", record.map_err(text)?.offset(), expected)?;
                    expected += 1;
                }
            }
        }
    }

    Ok(())
}

async fn stream_commits_what_it_gave(world: World) -> Outcome {
    let topic = world.topic("stream-commit", 1).await?;
    fill(&world, &topic, 1, 100).await?;
    let group = world.fresh("group");
    let pairs = [("group.id", group.as_str()), ("enable.auto.commit", "false")];
    let first = consumer(&world, &pairs)?;
    first.assign(vec![at(&topic, 0)]);
    let mut stream = first.stream();
    for _ in 0..37 {
        stream.next().await.ok_or("the end")?.map_err(text)?;
    }
    first.commit().await.map_err(text)?;
    let second = consumer(&world, &pairs)?;
    second.assign(vec![at(&topic, 0)]);
    let next = second.stream().next().await.ok_or("the end")?.map_err(text)?;
    equal("the first that was not given", next.offset(), 37)
}

async fn stream_of_a_group(world: World) -> Outcome {
    let topic = world.topic("stream-group", 4).await?;
    fill(&world, &topic, 4, 50).await?;
    let group = world.fresh("group");
    let pairs = [("group.id", group.as_str()), ("auto.commit.interval.ms", "100")];
    let first = consumer(&world, &pairs)?;
    first.subscribe(&[&topic]).map_err(text)?;
    let mut stream = first.into_stream();
    let mut found = BTreeMap::new();
    for _ in 0..200 {
        let next =
            world.runtime.timeout(WAIT, stream.next()).await.map_err(|_| "no record came")?;
        let record = next.ok_or("the end")?.map_err(text)?;
        *found.entry(record.partition()).or_insert(0) += 1;
    }
    equal("all of it", found.into_values().collect::<Vec<_>>(), vec![50; 4])?;
    stream.into_consumer().close().await.map_err(text)?;
    // Closing has committed the offsets, so nothing is redelivered.
    let second = consumer(&world, &pairs)?;
    second.subscribe(&[&topic]).map_err(text)?;
    let mut stream = second.stream();
    let again = world.runtime.timeout(Duration::from_secs(2), stream.next()).await;
    equal("what comes again", again.is_err(), true)?;
    fill(&world, &topic, 1, 1).await?;
    let next =
        world.runtime.timeout(WAIT, stream.next()).await.map_err(|_| "the new one did not come")?;
    equal("the new one", next.ok_or("the end")?.map_err(text)?.offset(), 50)
}

async fn stream_tells_errors_and_goes_on(world: World) -> Outcome {
    let topic = world.topic("stream-error", 2).await?;
    fill(&world, &topic, 2, 10).await?;
    let consumer = consumer(&world, &[("auto.offset.reset", "none")])?;
    consumer.assign(vec![at(&topic, 0), at(&topic, 1)]);
    consumer.seek(&at(&topic, 0), 5).map_err(text)?;
    consumer.seek(&at(&topic, 1), 99).map_err(text)?;
    let mut read = Vec::new();
    let mut errors = 0;
    let mut stream = consumer.stream();
    while read.len() < 5 || errors == 0 {
        let next = world.runtime.timeout(WAIT, stream.next()).await.map_err(|_| "nothing came")?;
        match next.ok_or("the end")? {
            Ok(record) => read.push(record.offset()),
            Err(error) => {
                equal("error", error.kind(), headwater_client::ErrorKind::NoOffset)?;
                errors += 1;
            }
        }
    }
    equal("the other partition", read, (5..10).collect())
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Order {
    item: String,
    count: u32,
}

fn orders(topic: &str) -> TypedTopic<i64, Order> {
    TypedTopic::new(topic, Number, Json)
}

async fn typed_topic_there_and_back(world: World) -> Outcome {
    let topic = world.topic("typed", 3).await?;
    let orders = orders(&topic);
    let order = |count| Order { item: format!("thing {count}"), count };

    let writer = TypedProducer::new(&producer(&world)?, orders.clone());
    for count in 0..60 {
        drop(writer.enqueue(i64::from(count), order(count)).await.map_err(text)?);
    }
    let gone = writer.send_tombstone(7).await.map_err(text)?;
    writer.producer().flush().await;

    let consumer = consumer(&world, &[])?;
    consumer.assign((0..3).map(|index| at(&topic, index)).collect());
    let mut stream = orders.stream(&consumer);
    let mut found = BTreeMap::new();

    for _ in 0..61 {
        let next =
            world.runtime.timeout(WAIT, stream.next()).await.map_err(|_| "no record came")?;
        let record = next.ok_or("the end")?.map_err(|error| error.to_string())?;
        let key = record.key.ok_or("a key")?;
        match record.value {
            Some(value) => equal("order", found.insert(key, value.clone()).is_none(), true)?,
            None => equal(
                "tombstone",
                (key, record.partition, record.offset),
                (7, gone.partition, gone.offset),
            )?,
        }
    }

    equal("orders", found, (0..60).map(|count| (i64::from(count), order(count))).collect())
}

async fn unreadable_records_are_skipped_or_read_again(world: World) -> Outcome {
    let topic = world.topic("unreadable", 1).await?;
    let numbers = TypedTopic::<String, i32>::new(&topic, Text, Number);
    let producer = producer(&world)?;
    for (key, value) in [("a", &[0, 0, 0, 1][..]), ("b", &[1, 2]), ("c", &[0, 0, 0, 3])] {
        producer.send(Record::new(&topic, value).with_key(key)).await.map_err(text)?;
    }

    let consumer = consumer(&world, &[])?;
    consumer.assign(vec![at(&topic, 0)]);
    let mut stream = numbers.stream(&consumer);
    let first = stream.next().await.ok_or("the end")?.map_err(|error| error.to_string())?;
    equal("first", (first.key.as_deref(), first.value), (Some("a"), Some(1)))?;

    for _ in 0..2 {
        let Some(Err(ReadError::Unreadable(bad))) = stream.next().await else {
            return Err("it does not fit".to_owned());
        };
        equal(
            "where",
            (bad.part, bad.place(), bad.record.offset),
            (Part::Value, at(&topic, 0), 1),
        )?;
        equal("bytes", bad.record.value, Some(vec![1, 2]))?;
        // Seek back to read the same record again.
        consumer.seek(&at(&topic, 0), bad.record.offset).map_err(text)?;
    }

    consumer.seek(&at(&topic, 0), 2).map_err(text)?;
    let last = stream.next().await.ok_or("the end")?.map_err(|error| error.to_string())?;
    equal("last", (last.key.as_deref(), last.value, last.offset), (Some("c"), Some(3), 2))?;

    consumer.seek_to_beginning(&[]).map_err(text)?;
    let mut read = Vec::new();
    while read.len() < 3 {
        let batch = consumer.poll(WAIT).await.map_err(text)?;
        read.extend(
            numbers
                .records(&batch)
                .map(|record| record.map(|record| record.value).map_err(|it| it.record.offset)),
        );
    }
    equal("batch", read, vec![Ok(Some(1)), Err(1), Ok(Some(3))])
}

/// Tasks of two other threads write through one producer; each one's records stay in order.
async fn shared_producer_of_many_threads(world: World) -> Outcome {
    let topic = world.topic("shared", 1).await?;
    let thread = ClientThread::start("kafka").map_err(|error| error.to_string())?;
    let producer = SharedProducer::from_properties(&thread, &world.with(&[])).map_err(text)?;

    let (told, mut outcomes) = headwater_runtime::sync::mpsc::channel(4);
    for (core, word) in [(0, "a"), (0, "b"), (world.runtime.control_core(), "c")] {
        let producer = producer.clone();
        let topic = topic.clone();
        let told = told.clone();
        world.runtime.spawn_on(core, "writer", move |_| async move {
            let mut outcome = Ok(());
            for number in 0..500 {
                let record = Record::new(&topic, format!("{word}{number:03}"));
                // Wait for the acknowledgement of every hundredth record.
                let sent = match number % 100 {
                    0 => producer.send(record).await.map(|_| ()),
                    _ => producer.enqueue(record).await.map(drop),
                };
                outcome = outcome.and(sent);
            }
            let _ = told.send(outcome).await;
        });
    }

    for _ in 0..3 {
        outcomes.recv().await.ok_or("an outcome")?.map_err(text)?;
    }
    producer.flush().await.map_err(text)?;

    let written = world.with(&[("auto.offset.reset", "earliest")]);
    let expected_topic = topic.clone();
    // The consumer runs on the client thread and returns its records here.
    let read = thread.run(move |runtime| async move {
        let consumer = Consumer::from_properties(&runtime, &written)?;
        consumer.assign(vec![at(&expected_topic, 0)]);

        let mut values = Vec::new();
        while values.len() < 1_500 {
            let batch = consumer.poll(WAIT).await?;
            let texts =
                batch.records().filter_map(|it| String::from_utf8(it.value()?.to_vec()).ok());
            values.extend(texts);
            if batch.is_empty() {
                break;
            }
        }
        Ok::<Vec<String>, headwater_client::Error>(values)
    });

    let values = read.await.map_err(text)?.map_err(text)?;
    for word in ["a", "b", "c"] {
        let own: Vec<&String> = values.iter().filter(|value| value.starts_with(word)).collect();
        let expected: Vec<String> = (0..500).map(|number| format!("{word}{number:03}")).collect();
        equal("in order", own, expected.iter().collect())?;
    }
    producer.close().await.map_err(text)
}
