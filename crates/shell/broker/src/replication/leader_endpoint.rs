//! A follower's connection and requests to one leader (`RemoteLeaderEndPoint`).

use std::io;
use std::rc::Rc;
use std::sync::Arc;

use headwater_base::config::host_port::HostPort;
use headwater_base::config::node::ReplicaFetchValues;
use headwater_base::{ErrorCode, LeaderEpoch, NodeId, Offset, TopicIdPartition, TopicPartition};
use headwater_link::{Answer, Backoff, Destination, LinkConfig, LinkError, Security};
use headwater_metadata::MetadataVersion;
use headwater_protocol::messages::fetch_request::{
    FetchPartition, FetchRequest, FetchTopic, ForgottenTopic, ReplicaState,
};
use headwater_protocol::messages::fetch_response::FetchResponse;
use headwater_protocol::messages::list_offsets_request::{
    ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic,
};
use headwater_protocol::messages::offset_for_leader_epoch_request::{
    OffsetForLeaderEpochRequest, OffsetForLeaderPartition, OffsetForLeaderTopic,
};
use headwater_protocol::{DecodeError, Message as _, Reader, Request};
use headwater_replica::SessionRequest;
use headwater_runtime::Runtime;
use headwater_storage::RequestError;

/// The defaults of `socket.connection.setup.timeout.ms` and
/// `socket.connection.setup.timeout.max.ms`.
const SETUP: (u64, u64) = (10_000, 30_000);
/// Fetch responses have no size limit, because the leader returns the first batch whole, however
/// large.
const MAX_RESPONSE_BYTES: usize = i32::MAX as usize;
const OFFSET_FOR_LEADER_EPOCH_VERSION: i16 = 4;

/// The leader offset that a follower requests with ListOffsets: the log end, the log start, or the
/// local log start.
#[derive(Clone, Copy, Debug)]
pub(super) enum LogBound {
    /// Requests the leader's latest offset. For a follower, ListOffsets returns the log end offset
    /// instead of the high watermark.
    Latest = -1,
    /// The log start offset.
    Earliest = -2,
    /// The first offset on the leader's disk.
    EarliestLocal = -4,
}

/// A Fetch response. Its records stay in the received frame and are appended from there.
pub(super) struct Fetched {
    /// The decoded Fetch response, whose `Records::InPlace` positions are relative to the start of
    /// the response body.
    pub response: FetchResponse,
    pub answer: Arc<Answer>,
}

/// Why a request to a leader failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum LeaderError {
    #[error("not connected")]
    NotConnected,
    #[error(transparent)]
    Link(#[from] LinkError),
    #[error("Fetch response: {0}")]
    MalformedFetch(DecodeError),
    #[error("the response names no partition")]
    NoPartition,
    #[error("{}", .0.name())]
    Rejected(ErrorCode),
}

impl From<LeaderError> for RequestError {
    fn from(error: LeaderError) -> Self {
        match error {
            LeaderError::Rejected(code) => Self::Rejected(code),
            error => Self::Transport(io::Error::other(error)),
        }
    }
}

/// A connection to a leader, with one request in flight at a time.
pub(super) struct LeaderEndpoint {
    runtime: Runtime,
    link: Rc<LinkConfig>,
    destination: Destination,
    /// This follower's node id.
    node_id: NodeId,
}

impl LeaderEndpoint {
    pub(super) fn new(
        runtime: &Runtime,
        node_id: NodeId,
        number: u32,
        leader: HostPort,
        security: Security,
    ) -> Self {
        let link = LinkConfig {
            client_id: format!("broker-{node_id}-fetcher-{number}"),
            // Skip ApiVersions, because followers choose request versions by `metadata.version`.
            asks_versions: false,
            max_in_flight: 1,
            request_timeout_ms: SETUP.0,
            setup_timeout: Backoff::new(SETUP.0, SETUP.1),
            max_idle_ms: None,
            max_response_bytes: MAX_RESPONSE_BYTES,
            security,
        };
        Self {
            runtime: runtime.clone(),
            link: Rc::new(link),
            destination: Destination::new(leader),
            node_id,
        }
    }

    /// Updates the leader's address, which may change after a restart.
    pub(super) fn move_to(&mut self, leader: &HostPort) {
        if self.destination.address() != leader {
            self.destination = Destination::new(leader.clone());
        }
    }

    /// Closes the connection, so that the next request does not wait for an abandoned one.
    pub(super) fn disconnect(&mut self) {
        self.destination = Destination::new(self.destination.address().clone());
    }

    /// Sends a Fetch request. `broker_epoch` is that of this node's registration.
    pub(super) async fn fetch(
        &mut self,
        ask: SessionRequest,
        broker_epoch: i64,
        values: &ReplicaFetchValues,
        version: MetadataVersion,
    ) -> Result<Fetched, LeaderError> {
        let mut topics: Vec<FetchTopic> = Vec::new();
        for (id, position) in ask.changed {
            if topics.last().is_none_or(|topic| topic.topic_id != id.topic_id) {
                topics.push(FetchTopic { topic_id: id.topic_id, ..FetchTopic::default() });
            }
            let partition = FetchPartition {
                partition: id.partition.0,
                current_leader_epoch: position.leader_epoch.0,
                fetch_offset: position.offset.0,
                last_fetched_epoch: position.last_epoch.0,
                log_start_offset: position.log_start_offset.0,
                partition_max_bytes: values.partition_max_bytes,
                ..FetchPartition::default()
            };
            topics.last_mut().expect("there is one").partitions.push(partition);
        }

        let request = FetchRequest {
            replica_state: ReplicaState { replica_id: self.node_id.0, replica_epoch: broker_epoch },
            max_wait_ms: values.max_wait_ms,
            min_bytes: values.min_bytes,
            max_bytes: values.response_max_bytes,
            session_id: ask.session_id,
            session_epoch: ask.session_epoch,
            topics,
            forgotten_topics_data: forgotten(ask.forgotten),
            ..FetchRequest::default()
        };

        let answer = self.ask(version.fetch_version(), request, values).await?;
        let mut reader = Reader::new(&answer.frame[answer.body..]).records_in_place();
        let response = FetchResponse::decode_message(&mut reader, answer.version)
            .map_err(LeaderError::MalformedFetch)?;
        Ok(Fetched { response, answer: Arc::new(answer) })
    }

    /// Requests a partition's log start or end offset from the leader of `epoch`.
    pub(super) async fn offset(
        &mut self,
        partition: &TopicPartition,
        epoch: LeaderEpoch,
        bound: LogBound,
        values: &ReplicaFetchValues,
        version: MetadataVersion,
    ) -> Result<Offset, LeaderError> {
        let asked = ListOffsetsPartition {
            partition_index: partition.partition.0,
            current_leader_epoch: epoch.0,
            timestamp: bound as i64,
        };
        let request = ListOffsetsRequest {
            replica_id: self.node_id.0,
            topics: vec![ListOffsetsTopic {
                name: partition.topic.clone(),
                partitions: vec![asked],
            }],
            ..ListOffsetsRequest::default()
        };

        let answer = self.ask(version.list_offsets_version(), request, values).await?;
        let answer = answer.decode::<ListOffsetsRequest>()?;

        let mut partitions = answer.topics.iter().flat_map(|topic| &topic.partitions);
        let told = partitions.next().ok_or(LeaderError::NoPartition)?;
        match ErrorCode::from_code(told.error_code) {
            ErrorCode::None => Ok(Offset(told.offset)),
            code => Err(LeaderError::Rejected(code)),
        }
    }

    /// Asks the partition's leader for its largest leader epoch at or below `wanted`, and that
    /// epoch's end offset. `epoch` is the current leader epoch.
    pub(super) async fn end_of_epoch(
        &mut self,
        partition: &TopicPartition,
        epoch: LeaderEpoch,
        wanted: LeaderEpoch,
        values: &ReplicaFetchValues,
    ) -> Result<(LeaderEpoch, Offset), LeaderError> {
        let partitions = vec![OffsetForLeaderPartition {
            partition: partition.partition.0,
            current_leader_epoch: epoch.0,
            leader_epoch: wanted.0,
        }];
        let topics = vec![OffsetForLeaderTopic { topic: partition.topic.clone(), partitions }];
        let request = OffsetForLeaderEpochRequest { replica_id: self.node_id.0, topics };
        let response = self.ask(OFFSET_FOR_LEADER_EPOCH_VERSION, request, values).await?;
        let response = response.decode::<OffsetForLeaderEpochRequest>()?;
        let found = response
            .topics
            .iter()
            .flat_map(|topic| &topic.partitions)
            .next()
            .ok_or(LeaderError::NoPartition)?;
        match ErrorCode::from_code(found.error_code) {
            ErrorCode::None => Ok((LeaderEpoch(found.leader_epoch), Offset(found.end_offset))),
            code => Err(LeaderError::Rejected(code)),
        }
    }

    async fn ask<R: Request>(
        &mut self,
        version: i16,
        request: R,
        values: &ReplicaFetchValues,
    ) -> Result<Answer, LeaderError> {
        // No reconnect back-off here: the fetcher backs off after a failure.
        let link = self.destination.link(&self.runtime, &self.link, Backoff::new(0, 0));
        let link = link.map_err(|_| LeaderError::NotConnected)?;
        let deadline = self.runtime.now() + values.socket_timeout;
        let answer = async {
            link.ready().await?;
            let answer = link.send(version, &request, &[], deadline)?;
            answer.await.map_err(|_| LinkError::closed())?
        };
        answer.await.map_err(LeaderError::Link)
    }
}

fn forgotten(partitions: Vec<TopicIdPartition>) -> Vec<ForgottenTopic> {
    let mut topics: Vec<ForgottenTopic> = Vec::new();
    for id in partitions {
        match topics.last_mut() {
            Some(topic) if topic.topic_id == id.topic_id => topic.partitions.push(id.partition.0),
            _ => topics.push(ForgottenTopic {
                topic_id: id.topic_id,
                partitions: vec![id.partition.0],
                ..ForgottenTopic::default()
            }),
        }
    }
    topics
}
