//! Tests the transaction coordinator's response to every request in every transaction state, with
//! the current, previous and next producer epoch, and with an unrelated producer id.

use std::fmt::Write as _;

use headwater_testkit::script;
use headwater_transaction::{
    AddPartitions, EndTransaction, InitProducerId, MarkersWritten, ProducerIdAndEpoch,
    TransactionState, VerifyPartitions,
};

use crate::world::{World, partition, producer, show_code, show_outcome, show_producer, testdata};

const ID: &str = "A";

fn end(world: &mut World, asking: ProducerIdAndEpoch, committed: bool, version: i16) -> String {
    show_outcome(world.ask_with_id(|new_producer_id| EndTransaction {
        transactional_id: ID.to_owned(),
        producer: asking,
        committed,
        client_version: version,
        new_producer_id,
        sent_after_ms: i64::MAX,
    }))
}

fn init(world: &mut World, expected: Option<ProducerIdAndEpoch>) -> String {
    show_outcome(world.ask_with_id(|new_producer_id| InitProducerId {
        transactional_id: ID.to_owned(),
        timeout_ms: 60_000,
        expected,
        new_producer_id,
    }))
}

fn add(world: &mut World, asking: ProducerIdAndEpoch, version: i16) -> String {
    let partitions = [partition("t-0")].into();
    let request = AddPartitions {
        may_wait: false,
        transactional_id: ID.to_owned(),
        producer: asking,
        partitions,
        client_version: version,
    };
    show_code(world.ask(request))
}

/// A coordinator whose transactional id is in `state`, or unknown for `None`.
fn world_in_state(state: Option<TransactionState>, version: i16) -> World {
    use TransactionState::{
        CompleteAbort, CompleteCommit, Empty, Ongoing, PrepareAbort, PrepareCommit,
    };
    let mut world = World::new(version);
    let Some(state) = state else { return world };
    // Send InitProducerId twice, so that the tests also have an outdated producer epoch to use.
    init(&mut world, None);
    init(&mut world, None);
    if state == Empty {
        return world;
    }
    add(&mut world, producer(1_000, 1), version);
    if state == Ongoing {
        return world;
    }
    end(&mut world, producer(1_000, 1), matches!(state, PrepareCommit | CompleteCommit), version);
    if matches!(state, CompleteCommit | CompleteAbort) {
        let producer = world.shard.get(ID).expect("a transaction").producer;
        world.ask(MarkersWritten { transactional_id: ID.to_owned(), producer });
    }
    assert!(matches!(state, PrepareCommit | PrepareAbort | CompleteCommit | CompleteAbort));
    world
}

fn table(version: i16) -> String {
    type Request = fn(&mut World, ProducerIdAndEpoch, i16) -> String;
    let requests: [(&str, Request); 6] = [
        ("new producer", |world, _, _| init(world, None)),
        ("goes on", |world, asking, _| init(world, Some(asking))),
        ("add", add),
        ("verify", |world, producer, _| {
            let partitions = [partition("t-0")].into();
            let request =
                VerifyPartitions { transactional_id: ID.to_owned(), producer, partitions };
            world.ask(request).expect("nothing is written")[0].1.name().to_owned()
        }),
        ("commit", |world, asking, version| end(world, asking, true, version)),
        ("abort", |world, asking, version| end(world, asking, false, version)),
    ];

    let mut table = String::new();
    let states = [None, Some(0), Some(1), Some(2), Some(3), Some(4), Some(5)];
    for state in states.map(|id| id.and_then(TransactionState::from_id)) {
        let world = world_in_state(state, version);
        let known = world.shard.get(ID).map_or(producer(1_000, 1), |it| it.producer);
        let _ = writeln!(
            table,
            "{} {}",
            state.map_or("unknown", TransactionState::name),
            show_producer(known)
        );

        let askers = [
            ("current", known),
            ("before", producer(known.id.0, known.epoch.0 - 1)),
            ("next", producer(known.id.0, known.epoch.0 + 1)),
            ("stranger", producer(999, known.epoch.0)),
        ];
        for (name, request) in requests {
            for (who, asking) in askers.iter().take(if name == "new producer" { 1 } else { 4 }) {
                let mut world = world.clone();
                let answer = request(&mut world, *asking, version);
                let now = world.shard.get(ID).map_or("unknown".to_owned(), |it| {
                    format!("{} {}", it.state.name(), show_producer(it.producer))
                });
                let _ = writeln!(table, "    {name:<12} {who:<8} {answer:<28} {now}");
            }
        }
    }

    table
}

#[test]
fn t4_each_request_in_each_state() {
    for version in [0, 2] {
        script::compare(&testdata(&format!("table_{version}.txt")), &table(version));
    }
}
