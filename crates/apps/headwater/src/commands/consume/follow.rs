//! `consume --follow`: waits for records, also in added partitions and in a recreated topic.

use std::time::Duration;

use headwater_client::{Admin, Batch, Consumer, PartitionIndex, Runtime, TopicPartition};
use headwater_runtime::Tick;

use super::{ConsumeArguments, SILENCE, poll};
use crate::failure::Failure;

/// The interval between the lookups of the topic's partitions, and the timeout of each.
const LOOKUP_INTERVAL: Duration = Duration::from_secs(2);

pub(super) struct Follower<'a> {
    runtime: &'a Runtime,
    consumer: &'a Consumer,
    admin: &'a Admin,
    arguments: &'a ConsumeArguments,
    next_lookup: Tick,
    grown_to: Option<usize>,
}

impl<'a> Follower<'a> {
    pub(super) fn new(
        runtime: &'a Runtime,
        consumer: &'a Consumer,
        admin: &'a Admin,
        arguments: &'a ConsumeArguments,
    ) -> Self {
        consumer.report_discontinuities();

        let next_lookup = runtime.now() + LOOKUP_INTERVAL;
        Self { runtime, consumer, admin, arguments, next_lookup, grown_to: None }
    }

    /// The partition count of the only topic, if it has grown.
    pub(super) fn grown_to(&self) -> Option<usize> {
        self.grown_to
    }

    pub(super) async fn next_batch(&mut self) -> Result<Batch, Failure> {
        loop {
            if self.arguments.selection.partitions.is_empty()
                && self.runtime.now() >= self.next_lookup
            {
                self.assign_added_partitions().await?;
                self.next_lookup = self.runtime.now() + LOOKUP_INTERVAL;
            }

            let batch = poll(self.consumer, SILENCE).await?;
            if !batch.is_empty() {
                return Ok(batch);
            }
        }
    }

    async fn assign_added_partitions(&mut self) -> Result<(), Failure> {
        let topics = self.arguments.topics();
        let deadline = self.runtime.now() + LOOKUP_INTERVAL;
        let lookup = self.runtime.timeout_at(deadline, self.admin.describe_topics(&topics));

        // The command outlasts outages, and the next lookup finds what this one misses.
        let Ok(Ok(described)) = lookup.await else { return Ok(()) };

        for (topic, described) in described {
            let Ok(described) = described else { continue };
            let mut assigned = Vec::from_iter(self.consumer.assignment());
            let known = assigned.iter().filter(|partition| partition.topic == topic).count();
            let count = described.partitions.len();
            if count <= known {
                continue;
            }

            let partition =
                |index| TopicPartition { topic: topic.clone(), partition: PartitionIndex(index) };
            let added = Vec::from_iter((known as i32..count as i32).map(partition));
            assigned.extend(added.iter().cloned());
            self.consumer.assign(assigned);
            self.consumer.seek_to_beginning(&added)?;
            self.grown_to = (topics.len() == 1).then_some(count);
        }
        Ok(())
    }
}
