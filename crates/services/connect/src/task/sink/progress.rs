//! Tracks a sink task's processed, durable and committed offsets for each partition, each with its
//! topic id and leader epoch.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::Uuid;
use headwater_client::consumer::{LogPosition, Offsets};
use headwater_client::{Batch, ConsumedRecord, PartitionIndex, TopicPartition};
use headwater_connector_api::{Durable, SinkRecord};

use super::backlog::first_records;

struct Positions {
    /// For each leader epoch, the position after the last record that is processed (put, dropped by
    /// a transform, or skipped) but not durable yet.
    processed: Vec<LogPosition>,
    durable: LogPosition,
    committed: Option<LogPosition>,
}

impl Positions {
    /// Marks a partition's processed records before `offset` as durable. Returns whether the
    /// durable position has advanced.
    fn make_durable(&mut self, offset: i64) -> bool {
        let covering =
            self.processed.iter().find(|it| it.offset >= offset).or(self.processed.last());
        let Some(covering) = covering.filter(|_| offset > self.durable.offset) else {
            return false;
        };
        self.durable = LogPosition { offset: offset.min(covering.offset), ..*covering };
        self.processed.retain(|it| it.offset > offset);
        true
    }
}

#[derive(Default)]
pub(super) struct Progress(BTreeMap<TopicPartition, Positions>);

impl Progress {
    pub(super) fn topic_id(&self, partition: &TopicPartition) -> Option<Uuid> {
        Some(self.0.get(partition)?.durable.topic_id).filter(|id| !id.is_zero())
    }

    /// Starts tracking the offsets of a polled batch's partitions, taking their topic ids from the
    /// consumer's `positions`. A new partition's first offset becomes committable immediately;
    /// otherwise `auto.offset.reset=latest` would skip the batch after an outage.
    pub(super) fn identify(&mut self, batch: &Batch, positions: &Offsets) {
        for first in first_records(batch) {
            let topic_id = positions
                .get(&first.place())
                .map_or(Uuid::ZERO, |it| LogPosition::from(it).topic_id);
            let durable = LogPosition {
                topic_id,
                offset: first.offset(),
                leader_epoch: first.leader_epoch(),
            };
            let new = Positions { processed: Vec::new(), durable, committed: None };
            self.0.entry(first.place()).or_insert(new).durable.topic_id = topic_id;
        }
    }

    /// Marks this record and the earlier ones of its leader epoch as processed.
    pub(super) fn note_processed(&mut self, last: &ConsumedRecord<'_>) {
        let positions = self.0.get_mut(&last.place()).expect("the batch was identified");
        let leader_epoch = last.leader_epoch();
        positions.processed.pop_if(|it| it.leader_epoch == leader_epoch);
        positions.processed.push(LogPosition {
            offset: last.offset() + 1,
            leader_epoch,
            ..positions.durable
        });
    }

    pub(super) fn is_all_durable(&self) -> bool {
        self.0.values().all(|it| it.processed.is_empty())
    }

    /// Returns the number of offsets that the sink task has processed but not yet reported as
    /// durable in its destination.
    pub(super) fn buffered(&self) -> i64 {
        self.0.values().filter_map(|it| Some(it.processed.last()?.offset - it.durable.offset)).sum()
    }

    /// Advances the durable positions as the sink reported. Returns whether any record has become
    /// durable.
    pub(super) fn apply(&mut self, durable: Durable) -> bool {
        let mut has_moved = false;
        match durable {
            Durable::All => {
                self.0.values_mut().for_each(|it| has_moved |= it.make_durable(i64::MAX))
            }
            Durable::Unchanged => {}
            Durable::Before(offsets) => {
                for (partition, offset) in offsets {
                    let key = TopicPartition {
                        topic: partition.topic.to_string(),
                        partition: PartitionIndex(partition.index),
                    };
                    has_moved |= self.0.get_mut(&key).is_some_and(|it| it.make_durable(offset));
                }
            }
        }
        has_moved
    }

    /// Sets the durable positions to the consumer's positions. All polled records must already be
    /// durable.
    pub(super) fn skip_to(&mut self, positions: &Offsets) {
        let entry = |(partition, position): (&TopicPartition, _)| {
            let committed = self.0.get(partition).and_then(|it| it.committed);
            (
                partition.clone(),
                Positions {
                    processed: Vec::new(),
                    durable: LogPosition::from(position),
                    committed,
                },
            )
        };
        self.0 = positions.iter().map(entry).collect();
    }

    pub(super) fn forget(&mut self, partitions: &[TopicPartition]) {
        for partition in partitions {
            self.0.remove(partition);
        }
    }

    /// Forgets the records that the sink has processed but not made durable. Returns the last
    /// durable position, for the consumer to seek to, of each partition that had such records or is
    /// in `unfinished`.
    pub(super) fn rewind(
        &mut self,
        unfinished: &BTreeSet<TopicPartition>,
    ) -> Vec<(TopicPartition, LogPosition)> {
        let mut rewound = Vec::new();
        for (partition, positions) in &mut self.0 {
            if !positions.processed.is_empty() || unfinished.contains(partition) {
                positions.processed.clear();
                rewound.push((partition.clone(), positions.durable));
            }
        }
        rewound
    }

    /// The durable positions of the partitions that the sink is writing: those of `records`, and
    /// those with buffered records.
    pub(super) fn durable_offsets(&self, records: &[SinkRecord]) -> Offsets {
        let runs = records.chunk_by(|left, right| left.partition == right.partition);
        let offered: BTreeSet<_> =
            runs.map(|run| (&*run[0].partition.topic, run[0].partition.index)).collect();
        let written = self.0.iter().filter(|(key, it)| {
            !it.processed.is_empty() || offered.contains(&(key.topic.as_str(), key.partition.0))
        });
        written.map(|(partition, it)| (partition.clone(), it.durable.into())).collect()
    }

    pub(super) fn committed(&self, partition: &TopicPartition) -> Option<i64> {
        Some(self.0.get(partition)?.committed?.offset)
    }

    pub(super) fn uncommitted(&self) -> Offsets {
        let moved = self.0.iter().filter(|(_, it)| it.committed != Some(it.durable));
        moved.map(|(partition, it)| (partition.clone(), it.durable.into())).collect()
    }

    pub(super) fn note_commit(&mut self) {
        self.0.values_mut().for_each(|it| it.committed = Some(it.durable));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_durable_position_has_the_epoch_of_the_record_before_it() {
        let at = |offset, leader_epoch| LogPosition { topic_id: Uuid::ZERO, offset, leader_epoch };
        let mut positions = Positions {
            processed: vec![at(10, 1), at(20, 4)],
            durable: at(0, -1),
            committed: None,
        };
        for (offset, expected) in
            [(5, at(5, 1)), (3, at(5, 1)), (10, at(10, 1)), (11, at(11, 4)), (99, at(20, 4))]
        {
            positions.make_durable(offset);
            assert_eq!(positions.durable, expected);
        }
        assert!(positions.processed.is_empty());
    }
}
