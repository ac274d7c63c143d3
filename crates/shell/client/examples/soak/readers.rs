//! Group members that join, leave and cancel reads at random, and the final reader of the whole
//! log.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::admin::CommittedOffset;
use headwater_client::consumer::{Offsets, RebalanceListener};
use headwater_client::{Consumer, Error};

use crate::World;
use crate::checker::Checker;

/// The next offset of each partition, for as long as it stays with the reader.
#[derive(Clone, Default)]
struct Next(Rc<RefCell<BTreeMap<TopicPartition, i64>>>);

impl Next {
    fn forget(&self, partitions: &[TopicPartition]) {
        self.0.borrow_mut().retain(|key, _| !partitions.contains(key));
    }
}

impl RebalanceListener for Next {
    fn revoked(&mut self, partitions: &[TopicPartition]) -> Offsets {
        self.forget(partitions);
        Offsets::new()
    }

    fn lost(&mut self, partitions: &[TopicPartition]) {
        self.forget(partitions);
    }
}

/// The readers' behaviour in the current phase.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum ReaderPhase {
    /// Readers join, leave and cancel reads at random.
    Random,
    /// Readers stay in the group to catch up.
    CatchingUp,
    /// Readers stop.
    Over,
}

/// Consumes in the group until the run ends, as a new member in each iteration.
pub async fn member(
    world: World,
    group: String,
    checker: Rc<RefCell<Checker>>,
    mood: Rc<Cell<ReaderPhase>>,
) {
    let mut number = world.below(1_000) as u32 * 1_000;
    while mood.get() != ReaderPhase::Over {
        number += 1;
        let rounds = 200 + world.below(3_000);
        if let Err(error) = read_as_member(&world, &group, &checker, (number, rounds), &mood).await
        {
            tell(&error);
            world.runtime.sleep(Duration::from_millis(100)).await;
        }
    }
}

/// Prints an error only with `SOAK_TELL`, because errors are expected while the broker is down.
fn tell(error: &Error) {
    if std::env::var_os("SOAK_TELL").is_some() {
        println!("reader: {error}");
    }
}

async fn read_as_member(
    world: &World,
    group: &str,
    checker: &Rc<RefCell<Checker>>,
    (number, rounds): (u32, u64),
    mood: &Cell<ReaderPhase>,
) -> Result<(), Error> {
    let properties = world.with(&[
        ("group.id", group),
        ("enable.auto.commit", "false"),
        ("auto.offset.reset", "earliest"),
        ("session.timeout.ms", "6000"),
        ("heartbeat.interval.ms", "500"),
    ]);
    let consumer = Consumer::from_properties(&world.runtime, &properties)?;
    let next = Next::default();
    consumer.set_listener(next.clone());
    consumer.subscribe(&world.topics)?;

    let mut stream = consumer.stream();
    // The processed offsets, committed manually for at-least-once delivery.
    let mut done: BTreeMap<TopicPartition, CommittedOffset> = BTreeMap::new();
    for round in 0.. {
        if mood.get() == ReaderPhase::Over || (mood.get() == ReaderPhase::Random && round >= rounds)
        {
            break;
        }

        // Cancelling a read at a random time must lose no record.
        let most = if mood.get() == ReaderPhase::CatchingUp || world.below(50) == 0 {
            300_000
        } else {
            2_000
        };
        let allowed = Duration::from_micros(world.below(most));
        let Ok(Some(record)) = world.runtime.timeout(allowed, stream.next()).await else {
            continue;
        };
        let record = match record {
            Ok(record) => record,
            Err(error) => {
                tell(&error);
                continue;
            }
        };

        let place = (record.topic().to_owned(), record.partition());
        let offset = record.offset();
        let at_ms = world.runtime.now().as_millis();
        let value = record.value().unwrap_or_default();
        checker.borrow_mut().delivers(&place, offset, value, number, at_ms);

        let key = TopicPartition { topic: place.0.clone(), partition: PartitionIndex(place.1) };
        match next.0.borrow_mut().insert(key.clone(), offset + 1) {
            Some(expected) if expected != offset => {
                checker.borrow_mut().skipped(&place, expected, offset, number);
            }
            _ => {}
        }
        done.insert(key, (offset + 1).into());

        if world.below(300) == 0 {
            let assigned = consumer.assignment();
            done.retain(|key, _| assigned.contains(key));
            let allowed = Duration::from_micros(world.below(20_000));
            // A cancelled commit may or may not take effect. Both are valid.
            if let Ok(Err(error)) =
                world.runtime.timeout(allowed, consumer.commit_offsets(done.clone())).await
            {
                tell(&error);
            }
        }
    }

    drop(stream);
    match world.below(3) {
        // Drop the consumer without closing it, which approximates a crash.
        0 => Ok(()),
        _ => {
            world.runtime.timeout(Duration::from_secs(5), consumer.close()).await.unwrap_or(Ok(()))
        }
    }
}

/// Reads all partitions from start to end.
pub async fn all(world: &World, checker: &RefCell<Checker>) -> Result<(), Error> {
    let consumer = Consumer::from_properties(
        &world.runtime,
        &world.with(&[("auto.offset.reset", "earliest")]),
    )?;
    let keys = world
        .places()
        .map(|(topic, index)| TopicPartition { topic, partition: PartitionIndex(index) });
    consumer.assign(keys.collect());
    let mut next: BTreeMap<(String, i32), i64> = BTreeMap::new();
    loop {
        let batch = consumer.poll(Duration::from_secs(4)).await?;
        if batch.is_empty() {
            return consumer.close().await;
        }
        for record in batch.records() {
            let place = (record.topic.to_owned(), record.partition);
            let expected = next.insert(place.clone(), record.offset() + 1).unwrap_or(0);
            if expected != record.offset() {
                let text = format!("{place:?}: {} came, and not {expected}", record.offset());
                checker.borrow_mut().faults.push(text);
            }
            checker.borrow_mut().finds(&place, record.offset(), record.value().unwrap_or_default());
        }
    }
}
