//! AssignReplicasToDirs (key 73), version 0: a broker says in which directories it keeps replicas
//! (KIP-858).
//!
//! The active controller processes this request; the logic is in `assign_replicas_to_dirs.rs` of
//! `headwater_controller`.

use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::assign_replicas_to_dirs_request::AssignReplicasToDirsRequest;
use headwater_protocol::messages::assign_replicas_to_dirs_response::AssignReplicasToDirsResponse;

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row =
    Row { key: ApiKey::AssignReplicasToDirs, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    request.of_node::<AssignReplicasToDirsRequest>(body, |error| AssignReplicasToDirsResponse {
        error_code: error.code(),
        ..AssignReplicasToDirsResponse::default()
    })
}
