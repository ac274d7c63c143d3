//! Fetch (key 1) on the listener of a controller: replicas on other nodes follow the metadata log
//! (KIP-595).
//!
//! The single partition of the metadata log is addressed by topic id. As in Kafka, Fetch versions
//! before 13 are rejected, because they have only topic names.

use headwater_base::{AclOperation, ErrorCode};
use headwater_protocol::Records;
use headwater_protocol::messages::fetch_request::{FetchRequest, FetchTopic};
use headwater_protocol::messages::fetch_response::{
    FetchResponse, FetchableTopicResponse, PartitionData,
};

use super::{Close, ControllerRequest, Reply};

/// The first Fetch version that identifies topics by id instead of by name.
const TOPIC_IDS_FROM: i16 = 13;

pub(super) fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: FetchRequest = request.decode(body)?;
    if let Err(error) = request.check_cluster(AclOperation::ClusterAction) {
        return Ok(request.answerer.now(&refused(request.version, message, error.code)));
    }
    Ok(request.ask_raft(message, |error| FetchResponse {
        error_code: error.code(),
        ..FetchResponse::default()
    }))
}

/// Builds an error response. Versions without topic ids also set the error on each partition, since
/// the oldest have no top-level error (`FetchRequest.getErrorResponse`).
fn refused(version: i16, request: FetchRequest, error: ErrorCode) -> FetchResponse {
    let partition = |partition_index| PartitionData {
        partition_index,
        error_code: error.code(),
        high_watermark: -1,
        records: Records::Bytes(Vec::new()),
        ..PartitionData::default()
    };
    let topic = |topic: FetchTopic| FetchableTopicResponse {
        topic: topic.topic,
        topic_id: topic.topic_id,
        partitions: topic.partitions.iter().map(|asked| partition(asked.partition)).collect(),
    };
    let topics = if version < TOPIC_IDS_FROM { request.topics } else { Vec::new() };
    FetchResponse {
        error_code: error.code(),
        session_id: request.session_id,
        responses: topics.into_iter().map(topic).collect(),
        ..FetchResponse::default()
    }
}
