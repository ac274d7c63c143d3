//! DescribeQuorum (key 55), versions 0–2 (KIP-595).
//!
//! Version 1 adds each replica's last fetch and last caught-up timestamps (KIP-836). Version 2 adds
//! directory ids, error messages and the voters' listeners (KIP-853).
//!
//! Only the single partition of the metadata log can be requested.

use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{AclOperation, NodeId};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::describe_quorum_request::DescribeQuorumRequest;
use headwater_protocol::messages::describe_quorum_response::{
    DescribeQuorumResponse, Listener, Node, PartitionData, ReplicaState, TopicData,
};
use headwater_raft::{METADATA_TOPIC, VoterNode};

use super::{ApiHandler, Close, ControllerRequest, Reply, Row, Scope};
use crate::quorum::QuorumDescription;

pub const ROW: Row = Row { key: ApiKey::DescribeQuorum, decides: ApiHandler::Controller(handle) };

const PARTITION: i32 = 0;
/// The first version whose response has directory ids and listeners.
const FIRST_VERSION_WITH_NODES: i16 = 2;

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: DescribeQuorumRequest = request.decode(body)?;
    if let Err(error) = request.check_cluster(AclOperation::Describe) {
        return Ok(request.answerer.now(&refused(error.code)));
    }
    if !is_metadata_partition(&message) {
        return Ok(request.answerer.now(&unknown(&message)));
    }
    let server = Arc::clone(request.server);
    let scope = request.peer.scope;
    let version = request.version;
    Ok(request.answerer.later(async move {
        match server.quorum.describe().await {
            Some(description) => describe(server.node_id, &description, version),
            // On a broker listener, this is reached only if no controller responded to the
            // forwarded request, so report a timeout.
            None if scope == Scope::Broker => refused(ErrorCode::RequestTimedOut),
            None => response(failed(PARTITION, ErrorCode::NotLeaderOrFollower), Vec::new()),
        }
    }))
}

fn refused(code: ErrorCode) -> DescribeQuorumResponse {
    DescribeQuorumResponse {
        error_code: code.code(),
        error_message: Some(code.message().to_owned()),
        ..DescribeQuorumResponse::default()
    }
}

fn is_metadata_partition(message: &DescribeQuorumRequest) -> bool {
    match message.topics.as_slice() {
        [topic] if topic.topic_name == METADATA_TOPIC => {
            matches!(
                topic.partitions.as_slice(), [partition] if partition.partition_index == PARTITION
            )
        }
        _ => false,
    }
}

fn failed(partition_index: i32, code: ErrorCode) -> PartitionData {
    PartitionData {
        partition_index,
        error_code: code.code(),
        error_message: Some(code.message().to_owned()),
        ..PartitionData::default()
    }
}

fn unknown(message: &DescribeQuorumRequest) -> DescribeQuorumResponse {
    let topics = message.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter();
        let unknown = |index: i32| failed(index, ErrorCode::UnknownTopicOrPartition);
        TopicData {
            topic_name: topic.topic_name.clone(),
            partitions: partitions.map(|partition| unknown(partition.partition_index)).collect(),
        }
    });
    DescribeQuorumResponse { topics: topics.collect(), ..DescribeQuorumResponse::default() }
}

fn describe(leader_id: NodeId, quorum: &QuorumDescription, version: i16) -> DescribeQuorumResponse {
    let with_nodes = version >= FIRST_VERSION_WITH_NODES;
    let replica = |state: &headwater_raft::ReplicaState| ReplicaState {
        replica_id: state.key.node_id.0,
        replica_directory_id: if with_nodes { state.key.directory_id } else { Default::default() },
        log_end_offset: state.log_end_offset.0,
        last_fetch_timestamp: state.last_fetch_ms,
        last_caught_up_timestamp: state.last_caught_up_ms,
    };
    let partition = PartitionData {
        partition_index: PARTITION,
        leader_id: leader_id.0,
        leader_epoch: quorum.epoch.0,
        high_watermark: quorum.high_watermark.map_or(-1, |offset| offset.0),
        current_voters: quorum.replication.voters.iter().map(replica).collect(),
        observers: quorum.replication.observers.iter().map(replica).collect(),
        ..PartitionData::default()
    };
    response(partition, quorum.voters.iter().filter(|_| with_nodes).map(node).collect())
}

fn response(partition: PartitionData, nodes: Vec<Node>) -> DescribeQuorumResponse {
    let topics =
        vec![TopicData { topic_name: METADATA_TOPIC.to_owned(), partitions: vec![partition] }];
    DescribeQuorumResponse { topics, nodes, ..DescribeQuorumResponse::default() }
}

fn node(voter: &VoterNode) -> Node {
    let listeners = voter.endpoints.iter().map(|endpoint| Listener {
        name: endpoint.name.clone(),
        host: endpoint.host.clone(),
        port: endpoint.port,
    });
    Node { node_id: voter.key.node_id.0, listeners: listeners.collect() }
}
