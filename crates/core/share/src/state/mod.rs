//! The share coordinator: a state machine that stores the state of share partitions in the topic
//! `__share_group_state`.
//!
//! The topic is not compacted. Each share partition has a snapshot and the updates after it. The
//! coordinator deletes the log up to the oldest snapshot that is still needed, and rewrites the
//! snapshots of idle share partitions so that they do not pin the log.

mod maintenance;
mod operations;
mod record;
mod truncation;

use std::collections::BTreeMap;

use headwater_base::{LeaderEpoch, Offset, ProducerId};
use headwater_coordinator::{ChangedTopics, Machine};
use headwater_protocol::{EncodeError, FrameError};

pub use self::maintenance::Timer;
pub use self::operations::{
    DeleteState, InitializeState, ReadState, ReadStateSummary, StateSummary, StoredState,
    WriteState,
};
pub use self::record::StateRecord;
use self::record::{Change, Snapshot};
use crate::key::SharePartitionKey;

pub type Context<'a> = headwater_coordinator::Context<'a, CoordinatorConfig>;
pub type Decision = headwater_coordinator::Decision<Shard>;

/// The settings `share.coordinator.*`; the default is Apache Kafka's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CoordinatorConfig {
    /// `snapshot.update.records.per.snapshot`.
    pub updates_per_snapshot: u32,
    /// `state.topic.prune.interval.ms`.
    pub prune_interval_ms: i64,
    /// `cold.partition.snapshot.interval.ms`.
    pub cold_snapshot_interval_ms: i64,
}

impl Default for CoordinatorConfig {
    fn default() -> Self {
        Self {
            updates_per_snapshot: 500,
            prune_interval_ms: 300_000,
            cold_snapshot_interval_ms: 300_000,
        }
    }
}

/// An action that the broker performs for the share coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Advance the log start offset of this partition of `__share_group_state`.
    DeleteRecordsBefore(Offset),
}

/// A share coordinator event to be logged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The state of share partitions was deleted because their topics were.
    DeletedWithTopics { share_partitions: usize },
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Entry {
    /// The last snapshot, with the updates since.
    state: Snapshot,
    snapshot_offset: Offset,
    updates: u32,
    /// The highest stored leader epoch, used for fencing. It survives InitializeShareGroupState,
    /// which resets the epoch in `state`.
    fencing_leader_epoch: LeaderEpoch,
}

/// The share coordinator's state for all share partitions stored in one partition of
/// `__share_group_state` (`ShareCoordinatorShard`).
#[derive(Debug, Default)]
pub struct Shard {
    entries: BTreeMap<SharePartitionKey, Entry>,
    /// The offset of the last record applied from this `__share_group_state` partition.
    last_offset: Option<Offset>,
    timers: BTreeMap<Timer, i64>,
}

impl Shard {
    /// The start offset and the count of finished records of every share partition.
    #[must_use]
    pub fn summaries(&self) -> Vec<(SharePartitionKey, StateSummary)> {
        let summary = |state: &Snapshot| StateSummary {
            state_epoch: state.state_epoch,
            leader_epoch: state.leader_epoch,
            start_offset: state.start_offset,
            delivery_complete_count: state.delivery_complete_count,
        };
        self.entries.iter().map(|(key, entry)| (key.clone(), summary(&entry.state))).collect()
    }

    #[must_use]
    pub fn share_partition_count(&self) -> usize {
        self.entries.len()
    }
}

impl Machine for Shard {
    type Config = CoordinatorConfig;
    type Record = StateRecord;
    /// A state change that is not written to the log: sets a timer's deadline, or cancels the timer
    /// with `None`.
    type Soft = (Timer, Option<i64>);
    type Event = Event;
    type Effect = Effect;

    fn encode(record: &StateRecord) -> Result<(Vec<u8>, Option<Vec<u8>>), EncodeError> {
        record.encode()
    }

    fn decode(key: &[u8], value: Option<&[u8]>) -> Result<Option<StateRecord>, FrameError> {
        StateRecord::decode(key, value)
    }

    fn apply(&mut self, offset: Offset, _: Option<ProducerId>, record: &StateRecord) {
        self.last_offset = Some(offset);
        match &record.change {
            Change::Snapshot(state) => {
                let before = self.entries.get(&record.key).map(|entry| entry.fencing_leader_epoch);
                let fencing_leader_epoch =
                    before.unwrap_or(LeaderEpoch::NONE).max(state.leader_epoch);
                let entry = Entry {
                    state: state.clone(),
                    snapshot_offset: offset,
                    updates: 0,
                    fencing_leader_epoch,
                };
                self.entries.insert(record.key.clone(), entry);
            }
            // Ignore an update of an unknown share partition: its snapshot was pruned, so a later
            // snapshot or a tombstone follows.
            Change::Update(update) => {
                if let Some(entry) = self.entries.get_mut(&record.key) {
                    entry.state.apply(update);
                    entry.updates = entry.updates.saturating_add(1);
                    entry.fencing_leader_epoch =
                        entry.fencing_leader_epoch.max(update.leader_epoch);
                }
            }
            Change::Tombstone => drop(self.entries.remove(&record.key)),
        }
    }

    fn apply_soft(&mut self, (timer, at_ms): Self::Soft) {
        match at_ms {
            Some(at_ms) => self.timers.insert(timer, at_ms),
            None => self.timers.remove(&timer),
        };
    }

    /// Starts the periodic timers. The check for deleted topics is delayed, because this node's
    /// metadata may still lack a topic that the previous coordinator knew.
    fn loaded(&mut self, context: &Context<'_>) {
        let after = |interval_ms| context.now_ms.saturating_add(interval_ms);
        self.timers.insert(Timer::DeletedTopics, after(context.config.prune_interval_ms));
        self.timers.insert(Timer::ColdSnapshots, after(context.config.cold_snapshot_interval_ms));
        self.timers.insert(Timer::Prune, after(context.config.prune_interval_ms));
    }

    fn topics_changed(&mut self, context: &Context<'_>, changed: &ChangedTopics) {
        if changed.deleted && !self.entries.is_empty() {
            self.timers.insert(Timer::DeletedTopics, context.now_ms);
        }
    }

    fn next_deadline_ms(&self) -> Option<i64> {
        self.timers.values().copied().min()
    }

    fn expire(&self, context: &Context<'_>) -> Decision {
        self.first_timer().map(|timer| self.run(timer, context)).unwrap_or_default()
    }

    fn postpone(&mut self, until_ms: i64) {
        if let Some(timer) = self.first_timer() {
            self.timers.insert(timer, until_ms);
        }
    }
}
