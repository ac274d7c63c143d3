//! Randomized tests of a share partition: members fetch, acknowledge and leave, while state writes
//! fail or arrive late, and leaders and coordinators change. The checks use only what clients and
//! the coordinator see.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::{ErrorCode, Offset};
use headwater_share::{
    AckTicket, AcknowledgeType, Acknowledgement, AcquireMode, AcquireRequest, Action, Backoff,
    DeadLetter, FetchPosition, PartitionConfig, RecordInfo, StateWrite, delivery_state,
};
use headwater_testkit::{Random, seeds};

use crate::world::World;

const MEMBERS: [&str; 3] = ["a", "b", "c"];
const BACKOFF_MS: i64 = 200;

struct Model {
    random: Random,
    world: World,
    /// The records that a consumer should get, unless retention or compaction removes them.
    records: BTreeMap<i64, RecordInfo>,
    aborted: BTreeSet<i64>,
    log_start: i64,
    /// The member and deadline of each acquired offset, until an acknowledgement is sent.
    locks: BTreeMap<i64, (&'static str, i64)>,
    waiting: BTreeMap<AckTicket, Vec<(i64, AcknowledgeType)>>,
    accept_sent: BTreeSet<i64>,
    accepted: BTreeSet<i64>,
    not_before_ms: BTreeMap<i64, i64>,
    dead_letters: BTreeSet<i64>,
    delivered: BTreeSet<i64>,
    write: Option<StateWrite>,
    letters: Option<Vec<DeadLetter>>,
    /// A share state write that timed out but may still arrive, with the leader epoch in which it
    /// was sent.
    late_write: Option<(i32, StateWrite)>,
    stale_position: Option<FetchPosition>,
}

impl Model {
    fn new(seed: u64) -> Self {
        let mut random = Random::new(seed);
        let config = PartitionConfig {
            lock_duration_ms: 1_000,
            delivery_count_limit: 2 + random.below(4) as i16,
            max_record_locks: 4 + random.below(30) as u32,
            renew_enabled: true,
            backoff: random.one_in(3).then_some(Backoff { initial_ms: BACKOFF_MS, max_ms: 500 }),
            order_by_key: random.one_in(2),
            deliver_at: random.one_in(3),
            dead_letters: random.one_in(2),
            max_unfinished_records: 3 + random.below(40) as u32,
        };

        let mut world = World::new(config);
        world.coordinator.config.updates_per_snapshot = random.below(6) as u32;

        Self {
            random,
            world,
            records: BTreeMap::new(),
            aborted: BTreeSet::new(),
            log_start: 0,
            locks: BTreeMap::new(),
            waiting: BTreeMap::new(),
            accept_sent: BTreeSet::new(),
            accepted: BTreeSet::new(),
            not_before_ms: BTreeMap::new(),
            dead_letters: BTreeSet::new(),
            delivered: BTreeSet::new(),
            write: None,
            letters: None,
            late_write: None,
            stale_position: None,
        }
    }

    fn step(&mut self) {
        let member = *self.random.pick(&MEMBERS);

        match self.random.below(100) {
            0..12 => self.append(),
            12..37 => self.fetch(member),
            37..60 => self.acknowledge(member, true),
            60..82 => self.complete_writes(true),
            82..90 => self.world.pass(self.random.below(400) as i64),
            90..92 => {
                self.world.partition.release_member(member);
                self.locks.retain(|_, (owner, _)| *owner != member);
            }
            92..94 => {
                self.late_write = self.write.take().map(|write| (self.world.leader_epoch, write));
                self.world.fail_over();
                self.world.partition.advance_log_start(Offset(self.log_start));
                (self.locks, self.waiting, self.letters, self.stale_position) = Default::default();
            }
            94..97 => {
                if let Some((leader_epoch, write)) = self.late_write.take() {
                    let result = self.world.coordinator.write("g", (1, leader_epoch), write);
                    assert_eq!(result.is_ok(), leader_epoch == self.world.leader_epoch);
                }
            }
            97 => {
                self.world.coordinator.pass(300_000);
                self.world.coordinator.reload();
            }
            98 if !self.world.log.is_empty() => {
                let batch = self.world.log.remove(self.random.below(self.world.log.len()));
                self.records.retain(|offset, _| {
                    !(batch.base_offset.0..=batch.last_offset.0).contains(offset)
                });
            }
            _ => {
                self.log_start =
                    (self.log_start + self.random.below(8) as i64).min(self.world.log_end);
                self.world.partition.advance_log_start(Offset(self.log_start));
                self.records = self.records.split_off(&self.log_start);
            }
        }

        self.take_actions();
    }

    fn append(&mut self) {
        let random = &mut self.random;
        let wall_ms = self.world.now.wall_ms;
        let records: Vec<_> = (0..random.below(7))
            .map(|_| {
                let key_hash = (!random.one_in(5)).then(|| random.below(6) as u64);
                (key_hash, random.one_in(5).then(|| wall_ms + random.below(3_000) as i64))
            })
            .collect();
        let aborted = !records.is_empty() && random.one_in(8);
        self.world.append(&records, aborted);
        for record in self.world.log.last().unwrap().records.iter().flatten() {
            if aborted {
                self.aborted.insert(record.offset.0);
            } else {
                self.records.insert(record.offset.0, *record);
            }
        }
    }

    fn fetch(&mut self, member: &'static str) {
        let mode = *self.random.pick(&[AcquireMode::BatchOptimized, AcquireMode::RecordLimit]);
        let max_records = 1 + self.random.below(12) as i32;
        let batch_size = self.random.below(8) as i32;
        let request = AcquireRequest { member: member.into(), mode, max_records, batch_size };
        let position = self.world.partition.fetch_position();
        let max_batches = 1 + self.random.below(5);
        let acquired = match std::mem::replace(&mut self.stale_position, position) {
            Some(stale) if self.random.one_in(4) => {
                self.world.acquire_at(stale, &request, max_batches)
            }
            _ => self.world.fetch(&request, max_batches),
        };
        let offsets: Vec<_> =
            acquired.iter().flat_map(|it| it.first_offset..=it.last_offset).collect();
        assert!(offsets.is_sorted_by(|a, b| a < b));
        assert!(mode == AcquireMode::BatchOptimized || offsets.len() <= max_records as usize);
        assert!(
            acquired.iter().all(|it| it.delivery_count <= self.world.config.delivery_count_limit)
        );
        offsets.into_iter().for_each(|offset| self.check_delivery(member, offset));
    }

    fn check_delivery(&mut self, member: &'static str, offset: i64) {
        let (now, config) = (self.world.now, self.world.config);
        let lock = self.locks.insert(offset, (member, now.monotonic_ms + config.lock_duration_ms));
        assert!(
            lock.is_none_or(|(_, deadline_ms)| deadline_ms <= now.monotonic_ms),
            "{offset} has two owners"
        );
        assert!(
            self.waiting.values().flatten().all(|(it, _)| *it != offset),
            "{offset} is being acknowledged"
        );
        assert!(!self.accepted.contains(&offset), "{offset} was accepted");
        assert!(
            !self.aborted.contains(&offset) && offset >= self.log_start,
            "{offset} must not be delivered"
        );
        assert!(
            self.not_before_ms.get(&offset).is_none_or(|at_ms| *at_ms <= now.monotonic_ms),
            "{offset} backs off"
        );

        self.delivered.insert(offset);
        let Some(record) = self.records.get(&offset) else { return };
        assert!(
            !config.deliver_at || record.deliver_at_ms <= Some(now.wall_ms),
            "{offset} is early"
        );

        if config.order_by_key && record.key_hash.is_some() {
            let stored = self.world.stored();
            let finished =
                stored.batches.iter().filter(|it| it.delivery_state != delivery_state::AVAILABLE);
            for earlier in self
                .records
                .values()
                .filter(|it| it.key_hash == record.key_hash && it.offset.0 < offset)
            {
                let is_finished = earlier.offset < stored.start_offset
                    || finished
                        .clone()
                        .any(|it| (it.first_offset..=it.last_offset).contains(&earlier.offset));
                assert!(is_finished, "{offset} overtakes {}", earlier.offset);
            }
        }
    }

    fn acknowledge(&mut self, member: &'static str, with_failures: bool) {
        use AcknowledgeType::{Accept, Gap, Reject, Release, Renew};

        let now = self.world.now;
        let mut chosen = Vec::new();
        for (offset, _) in
            self.locks.iter().filter(|(_, lock)| lock.0 == member && lock.1 > now.monotonic_ms)
        {
            let kind =
                *self.random.pick(&[Accept, Accept, Accept, Release, Release, Reject, Renew]);
            let kind = if !self.records.contains_key(offset) {
                Gap
            } else if with_failures {
                kind
            } else {
                Accept
            };
            chosen.extend((!with_failures || !self.random.one_in(4)).then_some((*offset, kind)));
        }

        let batches = chosen.chunk_by(|a, b| a.0 + 1 == b.0).map(|run| Acknowledgement {
            first_offset: Offset(run[0].0),
            last_offset: Offset(run[run.len() - 1].0),
            types: run.iter().map(|(_, kind)| *kind as i8).collect(),
        });
        let ticket =
            self.world.partition.acknowledge(now, member, &batches.collect::<Vec<_>>()).unwrap();

        for &(offset, kind) in &chosen {
            self.locks.remove(&offset);
            match kind {
                Renew => drop(self.locks.insert(
                    offset,
                    (member, now.monotonic_ms + self.world.config.lock_duration_ms),
                )),
                Accept => drop(self.accept_sent.insert(offset)),
                _ => {}
            }
        }

        chosen.retain(|(_, kind)| *kind != Renew);
        self.waiting.extend(ticket.map(|ticket| (ticket, chosen)));
    }

    fn complete_writes(&mut self, with_failures: bool) {
        let world = &mut self.world;
        let mut fails = || with_failures && self.random.one_in(6);
        if let Some(letters) = self.letters.take() {
            let written = !fails();
            let offsets = letters.iter().flat_map(|it| it.first_offset.0..=it.last_offset.0);
            self.dead_letters.extend(offsets.filter(|_| written));
            world.partition.dead_letters_completed(world.now, written);
        }
        if let Some(write) = self.write.take() {
            let result = if fails() {
                self.late_write = Some((world.leader_epoch, write));
                Err(ErrorCode::CoordinatorNotAvailable)
            } else {
                world.store(write)
            };
            world.partition.write_completed(world.now, result);
        }
    }

    fn take_actions(&mut self) {
        while let Some(action) = self.world.partition.next_action() {
            match action {
                Action::WriteState(write) => assert_eq!(self.write.replace(write), None),
                Action::WriteDeadLetters(letters) => {
                    assert_eq!(self.letters.replace(letters), None)
                }
                Action::Respond(ticket, result) => {
                    for (offset, kind) in
                        self.waiting.remove(&ticket).unwrap().into_iter().filter(|_| result.is_ok())
                    {
                        if kind == AcknowledgeType::Accept {
                            self.accepted.insert(offset);
                        } else if kind == AcknowledgeType::Release
                            && self.world.config.backoff.is_some()
                        {
                            self.not_before_ms
                                .insert(offset, self.world.now.monotonic_ms + BACKOFF_MS);
                        }
                    }
                }
            }
        }
    }

    /// Runs without further faults until every record is acknowledged or archived.
    fn drain(&mut self) {
        // Append one more record. A delayed state write may have stored a stale count of finished
        // records, which acknowledging this record corrects.
        self.world.append(&[(None, None)], false);
        self.records.extend(
            self.world.log.last().unwrap().records.iter().flatten().map(|it| (it.offset.0, *it)),
        );

        for _ in 0..5_000 {
            if self.world.partition.stats().start_offset.0 == self.world.log_end
                && self.write.is_none()
            {
                break;
            }
            self.fetch("a");
            self.acknowledge("a", false);
            self.take_actions();
            self.complete_writes(false);
            self.take_actions();
            self.world.pass(50);
            self.take_actions();
        }

        let stats = self.world.partition.stats();
        assert_eq!(
            (stats.start_offset.0, stats.locked_records, stats.finished_records),
            (self.world.log_end, 0, 0)
        );
        assert!(self.waiting.is_empty());

        self.world.pass(1_000);
        self.take_actions();
        self.complete_writes(false);
        assert_eq!(self.world.lag(), 0);

        for offset in self.records.keys() {
            assert!(self.delivered.contains(offset), "{offset} was never delivered");
            let is_safe = self.accept_sent.contains(offset) || self.dead_letters.contains(offset);
            assert!(
                is_safe || !self.world.config.dead_letters,
                "{offset} was archived without a dead letter"
            );
        }
    }
}

#[test]
fn invariants_hold_under_faults() {
    for seed in seeds(200) {
        let run = std::panic::catch_unwind(|| {
            let mut model = Model::new(seed);
            (0..400).for_each(|_| model.step());
            model.drain();
        });
        assert!(run.is_ok(), "seed {seed}");
    }
}
