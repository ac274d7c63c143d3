//! Starts a partition at its beginning if it was added after an instance subscribed.
//!
//! Producers can learn of the partition before the group does, so `auto.offset.reset=latest` would
//! skip its first records, although they are newer than the subscription.

use std::collections::BTreeMap;

use headwater_client::shared::{SharedAdmin, SharedConsumer};
use headwater_client::{ErrorCode, Result, TopicPartition};

#[derive(Default)]
pub(crate) struct AddedPartitions {
    /// The number of partitions that each topic had at the subscription.
    counts: BTreeMap<String, usize>,
    /// The added partitions that were assigned since the last seek.
    assigned: Vec<TopicPartition>,
}

impl AddedPartitions {
    /// Counts the present partitions of these topics, or of all for a pattern.
    pub(crate) async fn count(
        &mut self,
        admin: &SharedAdmin,
        topics: Option<&[String]>,
    ) -> Result<()> {
        let names = match topics {
            Some(topics) => topics.to_vec(),
            None => Vec::from_iter(admin.list_topics().await?.into_iter().map(|it| it.name)),
        };
        let described = admin.run(async move |admin| admin.describe_topics(&names).await).await??;

        let earlier = std::mem::take(&mut self.counts);
        for (name, topic) in described {
            let count = match (earlier.get(&name), topic) {
                (Some(count), _) => *count,
                (None, Ok(topic)) => topic.partitions.len(),
                (None, Err(error)) if error.is(ErrorCode::UnknownTopicOrPartition) => 0,
                // The poll reports a denied topic.
                (None, Err(_)) => continue,
            };
            self.counts.insert(name, count);
        }
        Ok(())
    }

    pub(crate) fn note_assigned<'a>(
        &mut self,
        partitions: impl Iterator<Item = &'a TopicPartition>,
    ) {
        let is_added = |it: &&TopicPartition| {
            self.counts.get(&it.topic).is_some_and(|count| it.partition.0 as usize >= *count)
        };
        self.assigned.extend(partitions.filter(is_added).cloned());
    }

    /// Seeks in the added partitions that have no committed offset. It must succeed between an
    /// assignment and the next poll.
    pub(crate) async fn seek(&mut self, consumer: &mut SharedConsumer) -> Result<()> {
        if self.assigned.is_empty() {
            return Ok(());
        }

        let assignment = consumer.assignment().await?;
        for (partition, committed) in consumer.committed(&self.assigned).await? {
            if assignment.contains(&partition) && committed?.is_none() {
                consumer.seek_to_beginning(&[partition]).await?;
            }
        }
        self.assigned.clear();
        Ok(())
    }
}
