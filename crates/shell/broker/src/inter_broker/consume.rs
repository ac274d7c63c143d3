//! Reads committed records from a partition's leader: in this broker's log, or as a consumer on
//! another broker's inter-broker listener.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::{ErrorCode, LeaderEpoch, Offset, TopicIdPartition, TopicPartition};
use headwater_protocol::Records;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_storage::partition::{FetchBound, Partition, ReadRequest};

use super::list_offsets::{CONSUMER_ID, SpecialOffset};
use super::{InterBrokerSender, Leader, RemoteBroker};

const READ_BYTES: i32 = 1 << 20;
/// The time limit of each request, including the connection setup.
const TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) struct InternalConsumer<'a> {
    pub(crate) sender: &'a InterBrokerSender,
    pub(crate) leader: Leader,
    pub(crate) topic: &'a str,
    pub(crate) id: TopicIdPartition,
}

fn check(code: ErrorCode) -> Result<(), ErrorCode> {
    if code == ErrorCode::None { Ok(()) } else { Err(code) }
}

impl InternalConsumer<'_> {
    /// Returns the range of offsets up to the high watermark, starting at `from`, or at the log
    /// start offset if that is later. Its end is below `from` if the log was truncated. Fails with
    /// OFFSET_NOT_AVAILABLE until a new leader's high watermark has caught up.
    pub(crate) async fn offsets_from(&self, from: Offset) -> Result<Range<Offset>, ErrorCode> {
        match &self.leader {
            Leader::Local(partition) => {
                let offsets = partition.offsets(LeaderEpoch::NONE)?;
                let is_current = offsets.high_watermark >= offsets.epoch_start;
                is_current
                    .then_some(offsets.log_start.max(from)..offsets.high_watermark)
                    .ok_or(ErrorCode::OffsetNotAvailable)
            }
            Leader::Remote(broker) => match self
                .list_offset(broker, SpecialOffset::HighWatermark)
                .await?
            {
                end if end <= from => Ok(from..end),
                end => Ok(self.list_offset(broker, SpecialOffset::LogStart).await?.max(from)..end),
            },
        }
    }

    /// Reads committed batches from the partition's leader, starting with the batch that contains
    /// offset `from`. The last batch may be incomplete.
    pub(crate) async fn read(&self, from: Offset) -> Result<Vec<u8>, ErrorCode> {
        self.read_up_to(from, READ_BYTES).await
    }

    /// As [`Self::read`], with a size limit that only the first batch may exceed.
    pub(crate) async fn read_up_to(
        &self,
        from: Offset,
        max_bytes: i32,
    ) -> Result<Vec<u8>, ErrorCode> {
        let broker = match &self.leader {
            Leader::Remote(broker) => broker.clone(),
            Leader::Local(partition) => {
                let shared = Arc::clone(partition);
                let read = move || read_replica(&shared, from, max_bytes, false);
                return partition.directory().background.run(read).await;
            }
        };

        let partition = FetchPartition {
            partition: self.id.partition.0,
            fetch_offset: from.0,
            partition_max_bytes: max_bytes,
            ..FetchPartition::default()
        };
        let topics = vec![FetchTopic {
            topic: self.topic.to_owned(),
            topic_id: self.id.topic_id,
            partitions: vec![partition],
        }];
        let request =
            FetchRequest { replica_id: CONSUMER_ID, max_bytes, topics, ..FetchRequest::default() };

        let response = self.sender.send(broker, request, TIMEOUT).await?;
        check(ErrorCode::from_code(response.error_code))?;

        let data = response.responses.into_iter().flat_map(|topic| topic.partitions).next();
        let data = data.ok_or(ErrorCode::UnknownServerError)?;
        check(ErrorCode::from_code(data.error_code))?;
        Ok(if let Records::Bytes(bytes) = data.records { bytes } else { Vec::new() })
    }

    async fn list_offset(
        &self,
        broker: &RemoteBroker,
        wanted: SpecialOffset,
    ) -> Result<Offset, ErrorCode> {
        let partition =
            TopicPartition { topic: self.topic.to_owned(), partition: self.id.partition };
        let listed = self.sender.list_offsets(broker, &[partition].into(), wanted, TIMEOUT).await?;
        listed.into_values().next().ok_or(ErrorCode::UnknownServerError)?
    }
}

/// Reads committed batches from a replica on this broker, which must be the leader unless
/// `from_follower` is set. It may block on the disk.
pub(crate) fn read_replica(
    partition: &Arc<Partition>,
    from: Offset,
    max_bytes: i32,
    from_follower: bool,
) -> Result<Vec<u8>, ErrorCode> {
    let request = ReadRequest {
        from,
        max_bytes: max_bytes as u64,
        min_one_batch: true,
        bound: FetchBound::HighWatermark,
        from_follower,
        current_leader_epoch: LeaderEpoch::NONE,
        last_fetched_epoch: LeaderEpoch::NONE,
    };
    let read = partition.read(&request, None);
    check(read.error)?;
    let Some(slice) = read.slice else { return Ok(Vec::new()) };
    let mut bytes = vec![0; slice.len as usize];
    if let Err(error) = slice.file.read_at(&mut bytes, slice.position) {
        partition.range_failed(error);
        return Err(ErrorCode::KafkaStorageError);
    }
    Ok(bytes)
}
