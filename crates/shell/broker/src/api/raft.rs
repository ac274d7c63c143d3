//! Routing and authorization of the Raft APIs (KIP-595, 630, 853, 996). Each is implemented in its
//! own file in `headwater_raft`.
//!
//! | API | Key | Versions |
//! |---|---|---|
//! | Vote | 52 | 0–2: v1 directory ids and where the leader listens · v2 pre-votes |
//! | BeginQuorumEpoch, EndQuorumEpoch | 53, 54 | 0–1: v1 the same as for Vote |
//! | FetchSnapshot | 59 | 0–1: v1 the same |
//! | AddRaftVoter | 80 | 0–1: v1 can respond before the commit |
//! | RemoveRaftVoter, UpdateRaftVoter | 81, 82 | 0 |
//!
//! Administrators add and remove voters, also through a broker. Only nodes send the other requests,
//! on a controller listener.

use std::sync::Arc;

use headwater_base::{AclOperation, ErrorCode};
use headwater_protocol::{Request, messages as m};
use headwater_raft::messages as raft;

use super::{ApiHandler, ControllerRequest, Reply, Row, Scope};

/// Builds the dispatch table entry of a Raft API that needs `$operation` on the cluster, and
/// reports errors in `error_code` and optionally `$message`.
macro_rules! row {
    ($request:ty, $operation:ident $(, $message:ident)?) => {
        Row {
            key: <$request as Request>::API,
            decides: ApiHandler::Controller(|request, body| {
                type Response = <$request as Request>::Response;
                let failed = |error: ErrorCode| Response {
                    error_code: error.code(),
                    $($message: Some(error.message().to_owned()),)?
                    ..Response::default()
                };
                let message: $request = request.decode(body)?;
                Ok(match request.check_cluster(AclOperation::$operation) {
                    Ok(()) => request.ask_raft(message, failed),
                    Err(error) => request.answerer.now(&failed(error.code)),
                })
            }),
        }
    };
}

pub const VOTE: Row = row!(m::vote_request::VoteRequest, ClusterAction);
pub const BEGIN_QUORUM_EPOCH: Row =
    row!(m::begin_quorum_epoch_request::BeginQuorumEpochRequest, ClusterAction);
pub const END_QUORUM_EPOCH: Row =
    row!(m::end_quorum_epoch_request::EndQuorumEpochRequest, ClusterAction);
pub const FETCH_SNAPSHOT: Row =
    row!(m::fetch_snapshot_request::FetchSnapshotRequest, ClusterAction);
pub const ADD_RAFT_VOTER: Row =
    row!(m::add_raft_voter_request::AddRaftVoterRequest, Alter, error_message);
pub const REMOVE_RAFT_VOTER: Row =
    row!(m::remove_raft_voter_request::RemoveRaftVoterRequest, Alter, error_message);
pub const UPDATE_RAFT_VOTER: Row =
    row!(m::update_raft_voter_request::UpdateRaftVoterRequest, ClusterAction);

impl ControllerRequest<'_> {
    /// Passes a request to this node's Raft state machine. `failed` builds the response if that has
    /// stopped.
    pub(super) fn ask_raft<R>(&self, message: R, failed: fn(ErrorCode) -> R::Response) -> Reply
    where
        R: Request + Into<raft::Request> + 'static,
        R::Response: TryFrom<raft::Response>,
    {
        let quorum = self.server.quorum.clone();
        let version = self.version;
        let scope = self.peer.scope;
        let listener = Arc::clone(&self.peer.listener);
        self.answerer.later(async move {
            if scope == Scope::Broker && !quorum.status().is_active {
                // On a broker listener, this is reached only if no controller responded to the
                // forwarded request, so report a timeout.
                return failed(ErrorCode::RequestTimedOut);
            }
            let response = quorum.serve(message.into(), listener).await.and_then(|mut response| {
                response.fit_to(version);
                response.try_into().ok()
            });
            response.unwrap_or_else(|| failed(ErrorCode::BrokerNotAvailable))
        })
    }
}
