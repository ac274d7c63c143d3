//! Runs generated refusals, retries and leader changes against the log's real sequence check.

use headwater_base::Offset;
use headwater_records::{BatchBuilder, BatchOptions};
use headwater_testkit::{Random, seeds};

use super::*;
use crate::producer::check::Origin;
use crate::producer::{ProducerState, Update};

const RECORDS_PER_BATCH: i32 = 3;

fn batch(producer: usize, base_sequence: i32) -> BatchHeader {
    let mut builder = BatchBuilder::new(BatchOptions {
        producer_id: ProducerId(producer as i64),
        producer_epoch: ProducerEpoch(0),
        base_sequence,
        ..BatchOptions::default()
    });
    for _ in 0..RECORDS_PER_BATCH {
        builder.append(0, None, None, &[]);
    }
    BatchHeader::parse(&builder.build()).expect("it was just built")
}

/// A part of the rule that a run leaves out.
#[derive(Clone, Copy, PartialEq)]
enum Omission {
    Partition,
    Connection,
}

/// Where a batch gets a retriable error that has nothing to do with its sequence number.
#[derive(Clone, Copy, PartialEq)]
enum Refusal {
    BeforePartition,
    AtPartition,
}

#[derive(Debug, PartialEq)]
enum Violation {
    Overtaken,
    OutOfOrder,
    Stuck,
}

/// A leader, and one producer's connection to it. Batches are numbered from 0.
#[derive(Default)]
struct Leader {
    omission: Option<Omission>,
    first_sequence: i32,
    appended: usize,
    producers: ProducerState,
    gaps: SequenceGaps,
    connection: ConnectionSequences,
}

impl Leader {
    /// Returns whether the batch is acknowledged.
    fn produce(&mut self, number: usize, refusal: Option<Refusal>) -> Result<bool, Violation> {
        let batch =
            batch(0, increment_sequence(self.first_sequence, number as i32 * RECORDS_PER_BATCH));
        let is_pipelined =
            self.connection.receive(0, &batch) && self.omission != Some(Omission::Connection);
        if refusal == Some(Refusal::BeforePartition) {
            return Ok(false);
        }

        let gap = self.gaps.check(self.producers.get(batch.producer_id), &batch, is_pipelined, 0);
        let is_omitted = self.omission == Some(Omission::Partition) && !is_pipelined;
        if (gap == Gap::Suspected && !is_omitted) || refusal.is_some() {
            return Ok(false);
        }
        if self.producers.find_duplicate(&batch).is_some() {
            return Ok(true);
        }

        let mut update = Update::default();
        let checked = self.producers.check(&mut update, &batch, None, Origin::Client, -1);
        checked.map_err(|_| Violation::OutOfOrder)?;
        if number != self.appended {
            return Err(Violation::Overtaken);
        }

        self.producers.commit(update, Offset::ZERO);
        self.gaps.forget(&batch);
        self.appended += 1;
        Ok(true)
    }
}

/// In each round the producer sends up to five batches, from its oldest unacknowledged one.
fn run(seed: u64, omission: Option<Omission>) -> Result<(), Violation> {
    let mut random = Random::new(seed);
    let first_sequence = *random.pick(&[0, 1_000, i32::MAX - 30]);
    let mut leader = Leader { omission, first_sequence, ..Leader::default() };
    let refusals = [Refusal::BeforePartition, Refusal::AtPartition];
    let mut oldest = 0;

    for _ in 0..40 {
        let (mut start, end) = (oldest, oldest + 1 + random.below(5));
        match random.below(6) {
            // The leader changes, and the oldest batches go to the previous one.
            0 => {
                (leader.gaps, leader.connection) = Default::default();
                start += random.below(5);
            }
            1 => leader.connection = ConnectionSequences::default(),
            // The producer's state expires.
            2 if oldest == leader.appended => leader.producers = ProducerState::default(),
            _ => {}
        }

        let are_responses_lost = random.one_in(6);
        for number in start..end {
            let refusal = random.one_in(3).then(|| *random.pick(&refusals));
            // Like librdkafka, the producer takes a success for that of all earlier batches.
            if leader.produce(number, refusal)? && !are_responses_lost {
                oldest = number + 1;
            }
        }
    }

    // Without faults, one retry is enough.
    let mut round = || -> Result<Vec<bool>, Violation> {
        (oldest..oldest + 5).map(|number| leader.produce(number, None)).collect()
    };
    round()?;
    if round()? == [true; 5] { Ok(()) } else { Err(Violation::Stuck) }
}

#[test]
fn r6_no_batch_overtakes_an_earlier_one() {
    for seed in seeds(500) {
        assert_eq!(run(seed, None), Ok(()), "seed {seed}");
    }
}

#[test]
fn r6_neither_part_of_the_rule_is_enough_alone() {
    for omission in [Omission::Partition, Omission::Connection] {
        for violation in [Violation::Overtaken, Violation::OutOfOrder].map(Err) {
            assert!((0..200).any(|seed| run(seed, Some(omission)) == violation), "{violation:?}");
        }
    }
}

#[test]
fn a_lower_batch_resets_the_higher_ones_and_a_dropped_batch_blocks_nothing() {
    let mut gaps = SequenceGaps::default();
    let mut check = |sequence| gaps.check(None, &batch(0, sequence), false, 0);

    assert_eq!([9, 6, 9, 3, 6, 9].map(&mut check), [Gap::Suspected; 6]);
    assert_eq!(check(6), Gap::Confirmed);

    assert!((4..1_000).all(|number| check(3 * number) == Gap::Suspected));
    assert_eq!(check(3 * 999), Gap::Confirmed);
}

#[test]
fn a_full_partition_refuses_new_producers_until_others_are_abandoned() {
    let mut gaps = SequenceGaps::default();
    let mut check = |producer, now_ms| gaps.check(None, &batch(producer, 3), false, now_ms);
    assert!((0..=MAX_PRODUCERS).all(|producer| check(producer, 0) == Gap::Suspected));

    assert_eq!(check(MAX_PRODUCERS, 1), Gap::Suspected);
    assert_eq!(check(0, 1), Gap::Confirmed);

    assert_eq!(check(MAX_PRODUCERS, ABANDONED_AFTER_MS), Gap::Suspected);
    assert_eq!(check(MAX_PRODUCERS, ABANDONED_AFTER_MS), Gap::Confirmed);
}

#[test]
fn a_full_connection_never_takes_a_later_batch_for_a_retry() {
    let mut connection = ConnectionSequences::default();
    let mut random = Random::new(1);
    let mut pairs = Vec::from_iter((0..2 * MAX_PAIRS).map(|_| random.next_u64()));
    let (first, second) = (batch(0, 0), batch(0, 3));

    for &pair in &pairs {
        connection.receive(pair, &first);
    }
    assert!(pairs.iter().all(|&pair| connection.receive(pair, &second)));
    assert_eq!(connection.by_pair.len(), MAX_PAIRS);

    for _ in 0..20 {
        pairs.retain(|&pair| connection.receive(pair, &first));
    }
    assert!(pairs.is_empty(), "{} retries were never recognized", pairs.len());
}

#[test]
fn only_the_success_of_the_last_batch_ends_a_pipeline() {
    let mut connection = ConnectionSequences::default();
    let epoch = batch(0, 0).producer_epoch;
    connection.receive(1, &batch(0, 0));
    connection.receive(1, &batch(0, 3));

    connection.acknowledge(1, epoch, 0);
    assert!(connection.receive(1, &batch(0, 6)));

    connection.acknowledge(1, epoch, 6);
    assert!(!connection.receive(1, &batch(0, 9)));
}
