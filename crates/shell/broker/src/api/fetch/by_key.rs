//! A read by key: a Fetch request with a special isolation level, which only Headwater's clients
//! send. [`headwater_base::key_versions`] has its fields. It needs READ on the topic, and counts
//! against the client's fetch quota.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::key_versions::{KeyStart, decode_key};
use headwater_base::{AclOperation, LeaderEpoch};
use headwater_protocol::Records;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::fetch_response::{
    FetchResponse, FetchableTopicResponse, PartitionData,
};
use headwater_runtime::Tick;
use headwater_storage::partition::{KeyRead, KeyReadRequest, Partition};

use super::TOPIC_IDS_FROM;
use crate::api::{Reply, Request};
use crate::broker::Broker;

/// The size at which a response ends, because it is built in memory.
const MAX_BYTES: usize = 1 << 20;

pub(super) fn handle(request: &Request<'_>, message: &FetchRequest) -> Reply {
    let sole = match &message.topics[..] {
        [topic] if topic.partitions.len() == 1 => {
            decode_key(&message.rack_id).map(|it| (topic, it))
        }
        _ => None,
    };
    let Some((topic, key)) = sole else {
        let error_code = ErrorCode::InvalidRequest.code();
        return request.answerer.now(&FetchResponse { error_code, ..FetchResponse::default() });
    };

    let wanted = &topic.partitions[0];
    let partition = find(request, topic, wanted);
    let read = KeyReadRequest {
        key,
        start: KeyStart::from_fields(wanted.log_start_offset, wanted.fetch_offset),
        max_bytes: usize::try_from(wanted.partition_max_bytes).unwrap_or(0).min(MAX_BYTES),
        current_leader_epoch: LeaderEpoch(wanted.current_leader_epoch),
    };

    let broker = Arc::clone(request.broker);
    let max_wait = Duration::from_millis(u64::try_from(message.max_wait_ms).unwrap_or(0));
    let deadline = broker.runtime.now() + max_wait;
    let (partition_index, topic_id, topic) =
        (wanted.partition, topic.topic_id, topic.topic.clone());
    request.answerer.later(async move {
        let data = match async { read_committed(&broker, partition?, read, deadline).await }.await {
            Ok(KeyRead { version, records, next, .. }) => PartitionData {
                high_watermark: next.map_or(-1, |offset| offset.0),
                last_stable_offset: version.cast_signed(),
                records: Records::Bytes(records),
                ..PartitionData::default()
            },
            Err(error) => PartitionData {
                error_code: error.code(),
                records: Records::Bytes(Vec::new()),
                ..PartitionData::default()
            },
        };
        let partitions = vec![PartitionData { partition_index, ..data }];
        let responses = vec![FetchableTopicResponse { topic, topic_id, partitions }];
        FetchResponse { responses, ..FetchResponse::default() }
    })
}

pub(super) fn find(
    request: &Request<'_>,
    topic: &FetchTopic,
    wanted: &FetchPartition,
) -> Result<Arc<Partition>, ErrorCode> {
    if request.version < TOPIC_IDS_FROM {
        request.check_topic(AclOperation::Read, &topic.topic, topic.topic_id)?;
        return request.broker.partition(&topic.topic, wanted.partition);
    }
    request.check_topic(AclOperation::Read, "", topic.topic_id)?;
    request.broker.partition_by_id(topic.topic_id, wanted.partition)
}

async fn read_committed(
    broker: &Broker,
    partition: Arc<Partition>,
    request: KeyReadRequest,
    deadline: Tick,
) -> Result<KeyRead, ErrorCode> {
    let mut read = broker.cold_reads.run(move || partition.read_key(&request)).await?;
    if let Some(commit) = read.commit.take() {
        let reported = broker.runtime.timeout_at(deadline, commit).await;
        reported
            .map_err(|_| ErrorCode::RequestTimedOut)?
            .map_err(|_| ErrorCode::NotLeaderOrFollower)??;
    }
    Ok(read)
}
