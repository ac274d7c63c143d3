//! Checks whether a controller is running, by connecting to it with the credentials from a stopped
//! node's configuration.
//!
//! The probe is a Raft pre-vote request that reports an empty log, so it cannot affect an election.
//! It includes the voter's directory id, so a node whose disk was replaced is not mistaken for that
//! voter.

use std::rc::Rc;
use std::time::Duration;

use headwater_base::config::host_port::HostPort;
use headwater_base::{ErrorCode, LeaderEpoch, METADATA_TOPIC, NodeId, Uuid};
use headwater_link::{Backoff, Link, LinkConfig, LinkErrorKind};
use headwater_protocol::messages::vote_request::{PartitionData, TopicData, VoteRequest};
use headwater_raft::ReplicaKey;
use headwater_runtime::Runtime;

use crate::quorum::QuorumConfig;
use crate::quorum::quorum_links::send;

pub(super) const TIMEOUT_MS: u64 = 10_000;
const MAX_RESPONSE_BYTES: usize = 1 << 20;

/// Whether a probe during quorum recovery found the expected voter at an address: absent, present
/// or unclear.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Reply {
    /// The voter is not at the probed address: nothing listens there, or the node there belongs to
    /// another cluster or lacks the voter's data.
    Absent,
    /// The expected controller responded, with its epoch and leader.
    Present { epoch: LeaderEpoch, leader: NodeId },
    /// The probe cannot tell whether the voter is at this address: the peer rejects this node's TLS
    /// or SASL settings, or is not a controller.
    Unclear(String),
}

/// Probes the controller at `address` with a quorum request for `epoch`. If `voter` is `None`, any
/// controller of this cluster may respond.
pub(crate) async fn probe(
    runtime: &Runtime,
    config: &QuorumConfig,
    epoch: LeaderEpoch,
    voter: Option<ReplicaKey>,
    address: HostPort,
) -> Reply {
    let local = config.raft.local.key;
    let voter = voter.unwrap_or(ReplicaKey::new(NodeId::NONE, Uuid::ZERO));
    let partition = PartitionData {
        replica_epoch: epoch.0,
        replica_id: local.node_id.0,
        replica_directory_id: local.directory_id,
        voter_directory_id: voter.directory_id,
        pre_vote: true,
        ..PartitionData::default()
    };
    let request = VoteRequest {
        cluster_id: Some(config.raft.cluster_id.clone()),
        voter_id: voter.node_id.0,
        topics: vec![TopicData {
            topic_name: METADATA_TOPIC.to_owned(),
            partitions: vec![partition],
        }],
    };

    let link = connect(runtime, config, address);
    let timeout = Duration::from_millis(TIMEOUT_MS);
    let response =
        match runtime.timeout(timeout, send(&link, &request, runtime.now() + timeout)).await {
            Ok(Ok(response)) => response,
            Ok(Err(error))
                if !matches!(error.kind, LinkErrorKind::Disconnected | LinkErrorKind::Timeout) =>
            {
                return Reply::Unclear(error.to_string());
            }
            _ => return Reply::Absent,
        };

    let partition = response.topics.first().and_then(|topic| topic.partitions.first());
    match (ErrorCode::from_code(response.error_code), partition) {
        (ErrorCode::InconsistentClusterId, _) => Reply::Absent,
        (ErrorCode::None, Some(it)) if it.error_code == ErrorCode::InvalidVoterKey.code() => {
            Reply::Absent
        }
        (ErrorCode::None, Some(it)) => {
            Reply::Present { epoch: LeaderEpoch(it.leader_epoch), leader: NodeId(it.leader_id) }
        }
        (error, _) => Reply::Unclear(error.name().to_owned()),
    }
}

pub(super) fn connect(runtime: &Runtime, config: &QuorumConfig, address: HostPort) -> Link {
    let link_config = Rc::new(LinkConfig {
        client_id: format!("recover-{}", config.raft.local.key.node_id),
        asks_versions: true,
        max_in_flight: 1,
        request_timeout_ms: TIMEOUT_MS,
        setup_timeout: Backoff::new(TIMEOUT_MS, TIMEOUT_MS),
        max_idle_ms: None,
        max_response_bytes: MAX_RESPONSE_BYTES,
        security: config.link.security(),
    });
    Link::open_quietly(runtime, &link_config, address)
}
