//! Produces and consumes for `$SECONDS_TO_WRITE` seconds, dropping futures, producers and consumers
//! at random, while `conformance/clients/native/soak` kills and restarts the broker. Then checks
//! every record's topic, partition, number, offset and checksum: acknowledged records are in the
//! log once and in order, rejected ones are absent, and a group has received the whole log.
//!
//! `REPLICAS` sets the replication factor. `SOAK_PRODUCER` adds producer settings
//! (`enable.idempotence=false` provokes a failure). `SOAK_TELL` prints the readers' errors.
#![allow(clippy::print_stdout, clippy::unwrap_used, clippy::expect_used)]

mod checker;
mod planted;
mod readers;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use headwater_client::admin::NewTopic;
use headwater_client::config::{Properties, properties};
use headwater_client::{Admin, Error, Producer, Record, RecordMetadata};
use headwater_runtime::{RealConfig, RealGround, Runtime};

use checker::{Checker, Name, Place, SendOutcome};
use readers::ReaderPhase;

const PARTITIONS: i32 = 3;
const WRITERS: u32 = 2;
const READERS: usize = 2;

/// The context shared by all tasks.
#[derive(Clone)]
pub struct World {
    runtime: Runtime,
    bootstrap: String,
    topics: Vec<String>,
}

impl World {
    fn with(&self, pairs: &[(&str, &str)]) -> Properties {
        let mut all = properties([("bootstrap.servers", self.bootstrap.as_str())]);
        all.extend(properties(pairs.iter().copied()));
        all
    }

    fn below(&self, limit: u64) -> u64 {
        self.runtime.random_u64() % limit.max(1)
    }

    fn places(&self) -> impl Iterator<Item = Place> {
        self.topics.iter().flat_map(|topic| (0..PARTITIONS).map(|index| (topic.clone(), index)))
    }

    /// A producer with random settings.
    fn producer(&self) -> Producer {
        let any = |values: &[&'static str]| values[self.below(values.len() as u64) as usize];
        let mut all = self.with(&[
            ("linger.ms", any(&["0", "5", "40"])),
            ("batch.size", any(&["0", "700", "16384"])),
            ("compression.type", any(&["none", "gzip", "snappy", "lz4", "zstd"])),
            ("max.in.flight.requests.per.connection", any(&["1", "2", "5"])),
            ("buffer.memory", any(&["20000", "33554432"])),
        ]);
        let more = std::env::var("SOAK_PRODUCER").unwrap_or_default();
        all.extend(properties(more.split(',').filter_map(|pair| pair.split_once('='))));
        Producer::from_properties(&self.runtime, &all).expect("configuration")
    }
}

fn fate(outcome: Result<RecordMetadata, Error>) -> SendOutcome {
    match outcome {
        Ok(place) => SendOutcome::Acknowledged((place.offset >= 0).then_some(place.offset)),
        Err(error) if !error.may_have_been_written() => SendOutcome::Refused,
        Err(_) => SendOutcome::Unknown,
    }
}

/// Sends a record through a randomly chosen API, and may drop the future at any time.
async fn send(
    world: &World,
    producer: &Producer,
    checker: &Rc<RefCell<Checker>>,
    place: Place,
    name: Name,
) {
    let value = checker::write(&place, &name);
    let record = Record { partition: Some(place.1), ..Record::new(&place.0, value) };
    let checker = checker.clone();
    let told = move |outcome| {
        let fate = fate(outcome);
        if fate != SendOutcome::Unknown {
            checker.borrow_mut().told(&place, &name, fate);
        }
    };

    match world.below(40) {
        0 => {
            // If the future is dropped before or after enqueueing, the record is written at most
            // once.
            let allowed = Duration::from_micros(world.below(3_000));
            if let Ok(outcome) = world.runtime.timeout(allowed, producer.send(record)).await {
                told(outcome);
            }
        }
        1 => match producer.enqueue(record).await {
            Ok(delivery) if world.below(2) == 0 => drop(delivery),
            Ok(delivery) => {
                world.runtime.spawn_detached("delivery", async move { told(delivery.await) })
            }
            Err(error) => told(Err(error)),
        },
        _ => {
            if let Err(error) = producer.send_with(record, told.clone()).await {
                told(Err(error));
            }
        }
    }
}

/// Writes until the time is over; its producers are numbered `first`, `first + WRITERS` and so on.
async fn write(world: World, first: u32, seconds: u64, checker: Rc<RefCell<Checker>>) {
    let end = world.runtime.now() + Duration::from_secs(seconds);
    let places: Vec<Place> = world.places().collect();
    let mut writer = first;
    while world.runtime.now() < end {
        let producer = world.producer();
        let mut rest = 1_000 + world.below(30_000);
        while rest > 0 && world.runtime.now() < end {
            rest -= 1;
            let place = places[world.below(places.len() as u64) as usize].clone();
            let name = checker.borrow_mut().sends(&place, writer);
            send(&world, &producer, &checker, place, name).await;
            if rest.is_multiple_of(40) {
                world.runtime.sleep(Duration::from_millis(1)).await;
            }
        }
        if world.runtime.now() >= end || world.below(2) == 0 {
            producer.close().await;
        }
        // Otherwise the producer is dropped with its pending records.
        writer += WRITERS;
    }
}

async fn soak(runtime: Runtime, bootstrap: String, seconds: u64) -> Result<Checker, Error> {
    let word = format!("soak-{:010x}", runtime.random_u64() >> 24);
    let topics = vec![format!("{word}-a"), format!("{word}-bb")];
    let world = World { runtime: runtime.clone(), bootstrap, topics };

    let admin = Admin::from_properties(&runtime, &world.with(&[]))?;
    let replicas = std::env::var("REPLICAS").ok().and_then(|text| text.parse().ok());
    let new = |name: &String| NewTopic {
        partitions: Some(PARTITIONS),
        replication_factor: Some(replicas.unwrap_or(1)),
        ..NewTopic::new(name)
    };
    for (_, made) in admin.create_topics(world.topics.iter().map(new).collect(), false).await? {
        made?;
    }

    let checker = Rc::new(RefCell::new(Checker::default()));
    let mood = Rc::new(Cell::new(ReaderPhase::Random));
    for _ in 0..READERS {
        let task = readers::member(world.clone(), word.clone(), checker.clone(), mood.clone());
        runtime.spawn_detached("reader", task);
    }

    let writers: Vec<_> = (0..WRITERS)
        .map(|first| {
            runtime.spawn_local("writer", write(world.clone(), first, seconds, checker.clone()))
        })
        .collect();
    for writer in writers {
        let _ = writer.await;
    }

    mood.set(ReaderPhase::CatchingUp);
    readers::all(&world, &checker).await?;
    // Wait until the group has consumed the whole log.
    let until = runtime.now() + Duration::from_secs(90);
    while !checker.borrow().all_delivered() && runtime.now() < until {
        runtime.sleep(Duration::from_millis(100)).await;
    }

    mood.set(ReaderPhase::Over);
    // The last writer's callbacks still hold references to the checker.
    Ok(checker.take())
}

fn main() {
    if let Some(unfound) = planted::unfound() {
        println!("FAIL soak-checker a planted fault was not found: {unfound}");
        std::process::exit(1);
    }
    println!("ok soak-checker");
    let bootstrap = std::env::var("BOOTSTRAP").unwrap_or_else(|_| "127.0.0.1:9092".to_owned());
    let seconds =
        std::env::var("SECONDS_TO_WRITE").ok().and_then(|text| text.parse().ok()).unwrap_or(20);
    let ground = RealGround::start(&RealConfig { data_cores: 1 }).expect("threads");
    let faults = match ground.block_on(|runtime| soak(runtime, bootstrap, seconds)) {
        Ok(mut checker) => {
            checker.judge();
            let (sent, acknowledged, found) = checker.counts();
            println!("{sent} sent, {acknowledged} acknowledged, {found} there");
            checker.faults
        }
        Err(error) => vec![error.to_string()],
    };
    faults.iter().for_each(|fault| println!("  {fault}"));
    match faults.first() {
        None => println!("ok soak"),
        Some(fault) => println!("FAIL soak {fault}"),
    }
    std::process::exit(i32::from(!faults.is_empty()));
}
