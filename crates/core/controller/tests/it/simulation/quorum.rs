//! A simulated metadata quorum of one active controller and one standby controller.

use headwater_base::{Offset, PlantedBug};
use headwater_controller::{Activate, Bootstrap, Context, Controller, Operation};
use headwater_metadata::{Delta, Image};
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::begin_transaction_record::BeginTransactionRecord;
use headwater_protocol::metadata::remove_topic_record::RemoveTopicRecord;

use super::invariants::{Checked, ensure};
use crate::random::Random;
use crate::world::config;

pub struct Quorum {
    pub active: Controller,
    pub now_ms: i64,
    pub active_since_ms: i64,
    /// Whether the simulation randomly crashes the active controller while it writes an operation's
    /// records.
    pub is_failing: bool,
    standby: Controller,
    end: Offset,
    planted: PlantedBug,
    random: Random,
}

impl Quorum {
    pub fn new(seed: u64, planted: PlantedBug, bootstrap: Bootstrap) -> Self {
        let standby = Controller::new(config(9, false, &[]));
        let active = standby.clone();
        let random = Random::new(!seed);
        let mut quorum = Self {
            active,
            now_ms: 0,
            active_since_ms: 0,
            is_failing: false,
            standby,
            end: Offset::ZERO,
            planted,
            random,
        };
        quorum.activate(bootstrap);
        quorum
    }

    pub fn image(&self) -> &Image {
        self.active.image()
    }

    /// Runs an operation. Returns `None` if the controller failed with only a prefix of the records
    /// committed.
    pub fn ask<O: Operation>(&mut self, operation: &O) -> Checked<Option<O::Answer>> {
        let decision = self.active.decide(&self.context(), operation);
        let count = decision.records.len();
        if self.is_failing && count > 0 && self.random.one_in(15) {
            let committed = if decision.atomic {
                count * self.random.below(2)
            } else {
                self.random.below(count + 1)
            };
            self.append(&decision.records[..committed]);
            return self.fail_over().map(|()| None);
        }
        self.append(&decision.records);
        decision.soft.iter().for_each(|soft| self.active.apply_soft(soft));
        Ok(Some(decision.answer))
    }

    /// Fails over to the standby controller. Randomly restores the standby from a snapshot first,
    /// or leaves a metadata transaction open.
    pub fn fail_over(&mut self) -> Checked {
        let before = self.image().clone();
        if self.random.one_in(2) {
            let mut delta = Delta::for_snapshot(&Image::default());
            before
                .records()
                .iter()
                .for_each(|record| delta.replay(record).expect("a snapshot can be replayed"));
            self.standby = Controller::from_image(
                self.active.config().clone(),
                delta.apply(before.provenance).0,
            );
        }
        ensure(
            self.standby.same_state(&self.active, false),
            "replay_agrees",
            (&self.standby, &self.active),
        )?;
        if let Some(topic) = before.topics.iter().next().filter(|_| self.random.one_in(4)) {
            self.append(&[
                BeginTransactionRecord::default().into(),
                RemoveTopicRecord { topic_id: topic.id }.into(),
            ]);
        }
        self.active = self.standby.clone();
        self.activate(Bootstrap::default());
        ensure(self.image().same_content(&before), "transactions_are_whole", self.end)
    }

    fn activate(&mut self, bootstrap: Bootstrap) {
        self.active.plant(self.planted);
        self.active.begin_sessions(self.now_ms);
        self.active_since_ms = self.now_ms;
        self.append(&self.active.decide(&self.context(), &Activate(bootstrap)).records);
    }

    fn context(&self) -> Context {
        Context {
            now_ms: self.now_ms,
            next_offset: self.end,
            random: [self.end.0.unsigned_abs(), 1],
        }
    }

    fn append(&mut self, records: &[MetadataRecord]) {
        for record in records {
            for controller in [&mut self.active, &mut self.standby] {
                controller.apply(self.end, record).expect("what was decided can be applied");
            }
            self.end = self.end + 1;
        }
    }
}
