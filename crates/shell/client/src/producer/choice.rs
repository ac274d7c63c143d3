//! Which partition a record goes to (`BuiltInPartitioner`, `RoundRobinPartitioner`).
//!
//! Records without a key stick to one partition for about one batch (KIP-794): until it has
//! received `batch.size` bytes and has no open batch, or at most twice that size. Batches that
//! `linger.ms` sends early therefore do not scatter the records. The next partition is random,
//! weighted towards short queues (`partitioner.adaptive.partitioning.enable`).

use std::collections::BTreeMap;

use headwater_records::partitioner::partition_for_key;

use super::config::Partitioner;
use crate::machine::metadata::Topic;

/// The partitioner's state for one topic.
#[derive(Debug, Default)]
struct TopicState {
    /// The sticky partition for records without a key, and the bytes appended to it.
    sticky: Option<(i32, usize)>,
    /// The partitions and their cumulative weights, for the adaptive partitioner's weighted random
    /// choice; `None` if all weights are equal.
    loads: Option<Vec<(i32, u64)>>,
    turn: u32,
}

/// Selects the partition for each produced record. Holds the configured partitioner and its
/// per-topic state.
#[derive(Debug)]
pub(super) struct PartitionChooser {
    partitioner: Partitioner,
    ignore_keys: bool,
    batch_size: usize,
    topics: BTreeMap<String, TopicState>,
}

/// The partition that the producer's partitioner selected for a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct PartitionChoice {
    pub(super) partition: i32,
    /// Whether this is the sticky partition (KIP-794), whose appends the caller must report to
    /// [`PartitionChooser::placed`].
    pub(super) sticky: bool,
}

impl PartitionChooser {
    pub(super) fn new(
        partitioner: Partitioner,
        ignore_keys: bool,
        batch_size: usize,
    ) -> PartitionChooser {
        PartitionChooser {
            partitioner,
            ignore_keys,
            batch_size: batch_size.max(1),
            topics: BTreeMap::new(),
        }
    }

    /// Chooses the partition for a record. `is_open` returns whether a partition has a batch that
    /// accepts more records. The topic must have at least one partition.
    pub(super) fn partition(
        &mut self,
        topic: &Topic,
        key: Option<&[u8]>,
        random: u64,
        is_open: impl Fn(i32) -> bool,
    ) -> PartitionChoice {
        let count = i32::try_from(topic.partitions.len()).unwrap_or(i32::MAX);
        if let (Partitioner::Default, false, Some(key)) = (self.partitioner, self.ignore_keys, key)
        {
            return PartitionChoice { partition: partition_for_key(key, count), sticky: false };
        }

        let memory = match self.topics.get_mut(&topic.name) {
            Some(memory) => memory,
            None => self.topics.entry(topic.name.clone()).or_default(),
        };

        if self.partitioner == Partitioner::RoundRobin {
            let turn = memory.turn & i32::MAX.unsigned_abs();
            memory.turn = memory.turn.wrapping_add(1);
            return PartitionChoice { partition: pick(topic, u64::from(turn)), sticky: false };
        }

        let full =
            |(partition, bytes): (i32, usize)| bytes >= self.batch_size && !is_open(partition);
        let partition = match memory.sticky {
            Some(sticky) if sticky.0 < count && !full(sticky) => sticky.0,
            _ => {
                let next = memory.next(topic, random);
                memory.sticky = Some((next, 0));
                next
            }
        };
        PartitionChoice { partition, sticky: true }
    }

    /// Counts `bytes` appended to the sticky partition; `is_open` is whether its batch is still
    /// open. Returns whether to call [`PartitionChooser::switch`].
    #[must_use]
    pub(super) fn placed(&mut self, topic: &str, bytes: usize, is_open: bool) -> bool {
        let memory = self.topics.get_mut(topic);
        let Some((_, produced)) = memory.and_then(|memory| memory.sticky.as_mut()) else {
            return false;
        };
        *produced += bytes;
        (*produced >= self.batch_size && !is_open) || *produced >= self.batch_size.saturating_mul(2)
    }

    /// Chooses a new sticky partition.
    pub(super) fn switch(&mut self, topic: &Topic, random: u64) {
        if let Some(memory) = self.topics.get_mut(&topic.name) {
            memory.sticky = Some((memory.next(topic, random), 0));
        }
    }

    /// The topics that use sticky partitioning.
    pub(super) fn topics(&self) -> impl Iterator<Item = &str> {
        let sticky = self.topics.iter().filter(|_| self.partitioner == Partitioner::Default);
        sticky.map(|(name, _)| name.as_str())
    }

    /// Updates the weights for adaptive partitioning. `waiting` has the queue length of each
    /// reachable partition, or is `None` until all `count` partitions of the topic have been
    /// written to.
    pub(super) fn set_loads(
        &mut self,
        topic: &str,
        waiting: Option<&[(i32, usize)]>,
        count: usize,
    ) {
        if let Some(memory) = self.topics.get_mut(topic) {
            memory.loads = waiting.and_then(|waiting| weights(waiting, count));
        }
    }
}

/// Cumulative weights, where a shorter queue has a higher weight; `None` if all are equal.
fn weights(waiting: &[(i32, usize)], count: usize) -> Option<Vec<(i32, u64)>> {
    let most = waiting.iter().map(|it| it.1).max()?;
    let alike = waiting.iter().all(|it| it.1 == most);
    if count < 2 || (alike && waiting.len() == count) {
        return None;
    }
    let mut sum = 0;
    let weigh = |(partition, batches): &(i32, usize)| {
        sum += (most + 1 - batches) as u64;
        (*partition, sum)
    };
    Some(waiting.iter().map(weigh).collect())
}

impl TopicState {
    fn next(&self, topic: &Topic, random: u64) -> i32 {
        let loads = self.loads.as_deref().unwrap_or_default();
        let Some((_, sum)) = loads.last() else { return pick(topic, random) };
        let weighted = random % sum;
        loads[loads.partition_point(|(_, sum)| *sum <= weighted)].0
    }
}

/// Picks the n-th partition with a leader, wrapping around. If none has a leader, picks among all.
fn pick(topic: &Topic, n: u64) -> i32 {
    let led: Vec<i32> = topic
        .partitions
        .iter()
        .filter(|partition| partition.leader.is_some())
        .map(|it| it.index)
        .collect();
    match led.len() as u64 {
        0 => (n % topic.partitions.len().max(1) as u64) as i32,
        many => led[(n % many) as usize],
    }
}

#[cfg(test)]
mod tests;
