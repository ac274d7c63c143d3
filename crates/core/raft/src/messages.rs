//! The Kafka messages that quorum members exchange, as one enum for requests and one for responses.

use headwater_protocol::messages as m;

macro_rules! messages {
    ($($api:ident: $request:ty => $response:ty,)*) => {
        /// A request between quorum members.
        #[derive(Clone, Debug, PartialEq)]
        pub enum Request {
            $(#[doc = stringify!($api)] $api($request),)*
        }

        /// A response between quorum members.
        #[derive(Clone, Debug, PartialEq)]
        pub enum Response {
            $(#[doc = stringify!($api)] $api($response),)*
        }

        $(
            impl From<$request> for Request {
                fn from(request: $request) -> Self {
                    Self::$api(request)
                }
            }

            impl From<$response> for Response {
                fn from(response: $response) -> Self {
                    Self::$api(response)
                }
            }

            impl TryFrom<Response> for $response {
                type Error = Response;

                fn try_from(response: Response) -> Result<Self, Response> {
                    match response {
                        Response::$api(response) => Ok(response),
                        other => Err(other),
                    }
                }
            }
        )*
    };
}

messages! {
    Vote: m::vote_request::VoteRequest => m::vote_response::VoteResponse,
    BeginQuorumEpoch: m::begin_quorum_epoch_request::BeginQuorumEpochRequest
        => m::begin_quorum_epoch_response::BeginQuorumEpochResponse,
    EndQuorumEpoch: m::end_quorum_epoch_request::EndQuorumEpochRequest
        => m::end_quorum_epoch_response::EndQuorumEpochResponse,
    Fetch: m::fetch_request::FetchRequest => m::fetch_response::FetchResponse,
    FetchSnapshot: m::fetch_snapshot_request::FetchSnapshotRequest
        => m::fetch_snapshot_response::FetchSnapshotResponse,
    AddRaftVoter: m::add_raft_voter_request::AddRaftVoterRequest
        => m::add_raft_voter_response::AddRaftVoterResponse,
    RemoveRaftVoter: m::remove_raft_voter_request::RemoveRaftVoterRequest
        => m::remove_raft_voter_response::RemoveRaftVoterResponse,
    UpdateRaftVoter: m::update_raft_voter_request::UpdateRaftVoterRequest
        => m::update_raft_voter_response::UpdateRaftVoterResponse,
    ApiVersions: m::api_versions_request::ApiVersionsRequest => m::api_versions_response::ApiVersionsResponse,
}

impl Response {
    /// Removes the leader's endpoints if `version` of the API has no field for them (KIP-853).
    pub fn fit_to(&mut self, version: i16) {
        match self {
            Self::Vote(response) if version < 1 => response.node_endpoints.clear(),
            Self::BeginQuorumEpoch(response) if version < 1 => response.node_endpoints.clear(),
            Self::EndQuorumEpoch(response) if version < 1 => response.node_endpoints.clear(),
            Self::FetchSnapshot(response) if version < 1 => response.node_endpoints.clear(),
            Self::Fetch(response) if version < 17 => response.node_endpoints.clear(),
            _ => {}
        }
    }
}

/// Returns a list's only element, or `None` if its length is not 1. Raft messages must contain
/// exactly one topic and one partition.
pub(crate) fn only<T>(list: &[T]) -> Option<&T> {
    match list {
        [one] => Some(one),
        _ => None,
    }
}

/// Converts a list of listeners between message types, each of which has its own struct for name,
/// host and port.
macro_rules! listeners {
    ($from:expr => $to:ident) => {
        $from
            .iter()
            .map(|it| $to { name: it.name.clone(), host: it.host.clone(), port: it.port })
            .collect::<Vec<_>>()
    };
}
pub(crate) use listeners;

/// The metadata partition's entry in a Vote, BeginQuorumEpoch or EndQuorumEpoch message; `None`
/// unless it is the only partition.
macro_rules! the_partition {
    ($message:expr) => {
        $crate::messages::only(&$message.topics)
            .filter(|topic| topic.topic_name == $crate::METADATA_TOPIC)
            .and_then(|topic| $crate::messages::only(&topic.partitions))
            .filter(|partition| partition.partition_index == 0)
    };
}
pub(crate) use the_partition;
