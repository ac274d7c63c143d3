//! Randomized producers: only one at a time may write, and no transaction changes its outcome.

use std::collections::BTreeMap;

use headwater_transaction::{
    AddPartitions, Effect, EndTransaction, InitProducerId, MarkersWritten, ProducerIdAndEpoch,
    TransactionState, WriteMarkers,
};

use crate::world::{World, partition};

struct Random(u64);

impl Random {
    fn below(&mut self, end: u64) -> u64 {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % end
    }
}

fn is_newer(one: ProducerIdAndEpoch, other: ProducerIdAndEpoch) -> bool {
    (one.id, one.epoch) > (other.id, other.epoch)
}

/// Runs the randomized test for one seed: two clients share a transactional id, with restarts,
/// failed appends and delayed markers.
fn run_random_requests(seed: u64, version: i16) -> usize {
    let mut random = Random(seed);
    let mut world = World::new(version);
    let mut clients: [Option<ProducerIdAndEpoch>; 2] = [None, None];
    let mut markers: Vec<WriteMarkers> = Vec::new();
    // The transaction outcome for each producer id and epoch that wrote.
    let mut outcomes: BTreeMap<(i64, i16), bool> = BTreeMap::new();
    let mut newest = ProducerIdAndEpoch::NONE;
    let mut committed = 0;

    for _ in 0..400 {
        let client = random.below(2) as usize;
        let id = || "A".to_owned();

        match (random.below(10), clients[client]) {
            (0, _) | (_, None) if random.below(3) == 0 => {
                let expected = clients[client].filter(|_| random.below(2) == 0);
                let make = |new_producer_id| InitProducerId {
                    transactional_id: id(),
                    timeout_ms: 10_000,
                    expected,
                    new_producer_id,
                };
                if let Some(Ok(producer)) = world.ask_with_id(make) {
                    assert!(
                        !is_newer(newest, producer),
                        "seed {seed}: {producer:?} behind {newest:?}"
                    );
                    newest = producer;
                    clients[client] = Some(producer);
                }
            }
            (1..=4, Some(producer)) => {
                let partitions = [partition(&format!("t-{}", random.below(4)))].into();
                let request = AddPartitions {
                    transactional_id: id(),
                    producer,
                    partitions,
                    client_version: version,
                    may_wait: false,
                };
                if world.ask(request) == Some(headwater_base::ErrorCode::None) {
                    assert_eq!(producer, newest, "seed {seed}: a fenced producer writes");
                }
            }
            (5 | 6, Some(producer)) => {
                let wants = random.below(3) > 0;
                let was = world.shard.get("A").map(|it| it.state);
                let make = |new_producer_id| EndTransaction {
                    transactional_id: id(),
                    producer,
                    committed: wants,
                    client_version: version,
                    new_producer_id,
                    sent_after_ms: i64::MAX,
                };
                if let Some(Ok(next)) = world.ask_with_id(make) {
                    committed += usize::from(wants && was == Some(TransactionState::Ongoing));
                    if next != ProducerIdAndEpoch::NONE {
                        newest = next;
                        clients[client] = Some(next);
                    }
                }
            }
            (7, _) if !markers.is_empty() => {
                let it = markers.swap_remove(random.below(markers.len() as u64) as usize);
                let said =
                    outcomes.entry((it.producer.id.0, it.producer.epoch.0)).or_insert(it.committed);
                assert!(
                    version < 2 || *said == it.committed,
                    "seed {seed}: two outcomes of {it:?}"
                );
                if world
                    .ask(MarkersWritten { transactional_id: id(), producer: it.producer })
                    .is_none()
                {
                    markers.push(it);
                }
            }
            (8, _) => {
                world.broken = random.below(6) == 0;
                world.wait(random.below(2_000) as i64);
            }
            (9, _) if random.below(5) == 0 => {
                world.restart();
                markers.clear();
                world.wait(0);
            }
            _ => {}
        }

        for effect in std::mem::take(&mut world.effects) {
            match effect {
                Effect::WriteMarkers(it) => markers.push(it),
                other => panic!("seed {seed}: epochs do not end so soon: {other:?}"),
            }
        }

        let known = world.shard.get("A");
        let is_prepared = known.is_some_and(|it| it.state.is_prepared());
        let on_its_way =
            known.is_some_and(|known| markers.iter().any(|it| it.producer == known.producer));
        assert!(!is_prepared || on_its_way, "seed {seed}: prepared, and no markers on their way");

        newest = known.map_or(newest, |known| {
            if is_newer(known.producer, newest) { known.producer } else { newest }
        });
    }

    committed
}

#[test]
fn one_producer_at_a_time_and_one_outcome() {
    let rounds = headwater_testkit::seed_count(100);
    for version in [0, 1, 2] {
        let committed: usize = (0..rounds).map(|seed| run_random_requests(seed, version)).sum();
        assert!(committed as u64 > rounds * 3, "too little happened: {committed}");
    }
}
