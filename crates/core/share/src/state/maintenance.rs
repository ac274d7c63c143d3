//! The coordinator's periodic work, which keeps `__share_group_state` short.

use super::record::{Change, Snapshot, StateRecord};
use super::{Context, Decision, Effect, Entry, Event, Shard};

/// The share coordinator's maintenance timers. Those with the same deadline run in declaration
/// order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Timer {
    DeletedTopics,
    ColdSnapshots,
    Prune,
}

impl Shard {
    pub(super) fn first_timer(&self) -> Option<Timer> {
        self.timers.iter().min_by_key(|(_, at_ms)| **at_ms).map(|(timer, _)| *timer)
    }

    pub(super) fn run(&self, timer: Timer, context: &Context<'_>) -> Decision {
        let mut decision = Decision::default();
        let interval_ms = match timer {
            Timer::DeletedTopics => {
                decision.records = self.tombstones_of_deleted_topics(context);
                if !decision.records.is_empty() {
                    decision.events.push(Event::DeletedWithTopics {
                        share_partitions: decision.records.len(),
                    });
                }
                None
            }
            Timer::ColdSnapshots => {
                decision.records = self.cold_snapshots(context);
                Some(context.config.cold_snapshot_interval_ms)
            }
            // Delete the log before the oldest snapshot still needed. The deletion starts only
            // after all earlier records are committed, so none of the needed snapshots can be lost.
            Timer::Prune => {
                let needed = self
                    .entries
                    .values()
                    .map(|entry| entry.snapshot_offset)
                    .min()
                    .or(self.last_offset);
                decision
                    .effects
                    .extend(needed.filter(|offset| offset.0 > 0).map(Effect::DeleteRecordsBefore));
                Some(context.config.prune_interval_ms)
            }
        };

        decision.independent = decision.records.len();
        decision.soft.push((
            timer,
            interval_ms.map(|interval_ms| context.now_ms.saturating_add(interval_ms.max(1))),
        ));
        decision
    }

    fn tombstones_of_deleted_topics(&self, context: &Context<'_>) -> Vec<StateRecord> {
        let deleted =
            self.entries.keys().filter(|key| context.image.topics.by_id(key.topic_id).is_none());
        deleted.map(|key| StateRecord { key: key.clone(), change: Change::Tombstone }).collect()
    }

    /// Builds new snapshot records for share partitions whose snapshot is older than the cold
    /// snapshot interval. Returns none if all were already rewritten and are unchanged, so that an
    /// idle log does not grow.
    fn cold_snapshots(&self, context: &Context<'_>) -> Vec<StateRecord> {
        let is_settled =
            |entry: &Entry| entry.updates == 0 && entry.state.write_ms != entry.state.create_ms;
        if self.entries.values().all(is_settled) {
            return Vec::new();
        }
        let interval_ms = context.config.cold_snapshot_interval_ms;
        let cold = self
            .entries
            .iter()
            .filter(|(_, entry)| context.since_ms(entry.state.write_ms) >= interval_ms);
        cold.map(|(key, Entry { state, .. })| {
            let snapshot_epoch = state.snapshot_epoch.wrapping_add(1);
            let snapshot = Snapshot { snapshot_epoch, write_ms: context.wall_ms, ..state.clone() };
            StateRecord { key: key.clone(), change: Change::Snapshot(snapshot) }
        })
        .collect()
    }
}
