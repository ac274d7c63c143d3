//! Reads and appends to `__remote_log_metadata`, the list of a cluster's segments in tiered
//! storage.

use headwater_base::config::remote::METADATA_TOPIC;
use headwater_base::{Offset, PartitionIndex, TopicIdPartition};
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::messages::produce_request::ProduceRequest;
use headwater_client::{Admin, ErrorCode, Runtime, TopicPartition, Uuid};
use headwater_records::{BatchBuilder, BatchOptions};
use headwater_tier::Catalog;
use headwater_tier::records::metadata_partition;

use crate::error::{Error, Result, all};
use crate::exact::append;
use crate::partition_log::{PartitionLog, no_data};

/// A copy of the remote log metadata, which is empty until the first [`RemoteMetadata::refresh`].
pub struct RemoteMetadata<'a> {
    pub catalog: Catalog,
    runtime: &'a Runtime,
    admin: &'a Admin,
    topic_id: Uuid,
    /// The next offset to read from each partition; empty if the topic does not exist.
    next_offsets: Vec<Offset>,
}

fn partition(index: i32) -> TopicPartition {
    TopicPartition { topic: METADATA_TOPIC.to_owned(), partition: PartitionIndex(index) }
}

impl<'a> RemoteMetadata<'a> {
    #[must_use]
    pub fn new(runtime: &'a Runtime, admin: &'a Admin) -> Self {
        Self {
            catalog: Catalog::default(),
            runtime,
            admin,
            topic_id: Uuid::ZERO,
            next_offsets: Vec::new(),
        }
    }

    /// Reads all records that were committed before the call.
    pub async fn refresh(&mut self) -> Result<()> {
        let runtime = self.runtime;
        let admin = self.admin;
        let topic = match admin
            .describe_topics(&[METADATA_TOPIC.to_owned()])
            .await?
            .pop()
            .ok_or_else(no_data)?
            .1
        {
            Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => return Ok(()),
            described => described.map_err(|error| Error::about(METADATA_TOPIC, &error))?,
        };

        if topic.id != self.topic_id {
            *self = Self { topic_id: topic.id, ..Self::new(runtime, admin) };
        }
        self.next_offsets.resize(topic.partitions.len(), Offset::ZERO);

        let isolation = IsolationLevel::ReadUncommitted;
        for spec in [OffsetSpec::Earliest, OffsetSpec::Latest] {
            let partitions =
                topic.partitions.iter().map(|it| (partition(it.index), spec)).collect();
            for (name, listed) in all(admin.list_offsets(partitions, isolation).await)? {
                let log = PartitionLog { runtime, admin, name: &name, topic_id: topic.id };
                let next =
                    self.next_offsets.get_mut(name.partition.0 as usize).ok_or_else(no_data)?;
                if spec == OffsetSpec::Earliest {
                    next.0 = next.0.max(listed.offset);
                }
                while next.0 < listed.offset {
                    let fetched = log.fetch(next.0, -1, isolation).await;
                    for it in fetched
                        .map_err(|error| Error::Refused(format!("{name}: {error}")))?
                        .batches()?
                    {
                        let replayed = self.catalog.replay(next, it.batch.bytes());
                        replayed.map_err(|error| Error::Refused(format!("{name}: {error}.")))?;
                    }
                }
            }
        }

        Ok(())
    }

    /// Atomically appends records about one partition to the remote log metadata topic. A retry may
    /// write duplicates, which do not change the resulting metadata.
    pub async fn append(&self, about: TopicIdPartition, values: &[Vec<u8>]) -> Result<()> {
        if self.next_offsets.is_empty() {
            return Err(Error::Refused(format!(
                "There is no topic {METADATA_TOPIC}. Brokers create it once a topic is tiered."
            )));
        }
        let mut batch = BatchBuilder::new(BatchOptions::default());
        for value in values {
            batch.append(self.runtime.wall_clock_ms(), None, Some(value.as_slice()), &[]);
        }
        let name = partition(metadata_partition(about, self.next_offsets.len()).0);
        let request =
            ProduceRequest { acks: -1, ..append::request(&name, self.topic_id, batch.build()) };
        let log = PartitionLog {
            runtime: self.runtime,
            admin: self.admin,
            name: &name,
            topic_id: self.topic_id,
        };
        log.call_leader(&request, append::outcome).await
    }
}
