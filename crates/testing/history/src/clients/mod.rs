//! Clients that record their operations in a history.

pub mod read;
pub mod send;
pub mod write;

use std::time::Duration;

use headwater_client::admin::NewTopic;
use headwater_client::config::{Properties, properties};
use headwater_client::{Admin, PartitionIndex, Result, Runtime, TopicPartition};
use headwater_history::format::Step;

/// The size of each client's range of record values and committed offsets.
const NUMBERS: u64 = 1_000_000;

/// The settings that all clients share.
pub struct Cluster {
    /// The async runtime, which provides the clients' clocks, threads and random numbers.
    pub runtime: Runtime,
    /// `bootstrap.servers`.
    pub bootstrap: String,
    /// The name of the topic that all test clients use.
    pub topic: String,
    /// The topic's partition count.
    pub partitions: i32,
    /// Command-line overrides for each client's configuration.
    pub given: Properties,
    /// The pause between two operations of a producer.
    pub pause: Duration,
}

impl Cluster {
    fn with(&self, pairs: &[(&str, &str)]) -> Properties {
        let mut all = properties([("bootstrap.servers", self.bootstrap.as_str())]);
        all.extend(properties(pairs.iter().copied()));
        all.extend(self.given.clone());
        all
    }

    fn below(&self, limit: u64) -> u64 {
        self.runtime.random_u64() % limit.max(1)
    }

    fn places(&self) -> Vec<TopicPartition> {
        let place =
            |index| TopicPartition { topic: self.topic.clone(), partition: PartitionIndex(index) };
        (0..self.partitions).map(place).collect()
    }

    /// Fetches a group's committed offset for the first partition, once no transactional commit is
    /// pending.
    async fn fetch_offset(&self, admin: &Admin, group: &str) -> Result<Vec<Step>> {
        let mut steps = Vec::new();
        for (place, found) in
            admin.list_group_offsets(group, Some(&self.places()[..1]), true).await?
        {
            let offset = found?.map_or(-1, |found| found.offset);
            steps.push(Step::Fetched {
                group: group.to_owned(),
                partition: place.to_string(),
                offset,
            });
        }
        Ok(steps)
    }

    /// Creates the topic that the test clients write and read.
    pub async fn create(&self) -> Result<()> {
        let admin = Admin::from_properties(&self.runtime, &self.with(&[]))?;
        let new = NewTopic { partitions: Some(self.partitions), ..NewTopic::new(&self.topic) };
        for (_, made) in admin.create_topics(vec![new], false).await? {
            made?;
        }
        Ok(())
    }
}
