//! BrokerRegistration (key 62), versions 0–4: a broker registers with the controller at startup and
//! receives its broker epoch.
//!
//! Version 1 adds migration from ZooKeeper, which is rejected. Version 2 adds the log directories,
//! and version 3 the previous broker epoch. From version 4, supported feature ranges may begin at
//! level 0.
//!
//! The active controller processes this request; the logic is in `register_broker.rs` of
//! `headwater_controller`.

use headwater_base::{AclOperation, ErrorCode, NodeId};
use headwater_controller::RegisterRemoteBroker;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::broker_registration_request::BrokerRegistrationRequest;
use headwater_protocol::messages::broker_registration_response::BrokerRegistrationResponse;
use headwater_runtime::LineLimit;

use super::older_nodes::check_release;
use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row =
    Row { key: ApiKey::BrokerRegistration, decides: ApiHandler::Controller(handle) };

fn failed(error: ErrorCode) -> BrokerRegistrationResponse {
    BrokerRegistrationResponse { error_code: error.code(), ..BrokerRegistrationResponse::default() }
}

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    static LINES: LineLimit = LineLimit::new();
    let message: BrokerRegistrationRequest = request.decode(body)?;
    let checked = request.check_cluster(AclOperation::ClusterAction);
    if let Err(error) = checked.and_then(|()| check_release(request, message.broker_id)) {
        return Ok(request.answerer.now(&failed(error.code)));
    }
    let broker = message.broker_id;
    let address = request.peer.address;
    let connected_epoch = request.server.broker_connections.epoch_of(NodeId(broker));
    let quorum = request.server.quorum.clone();
    let runtime = request.server.runtime.clone();
    Ok(request.answerer.later(async move {
        match quorum.submit(RegisterRemoteBroker { request: message, connected_epoch }).await {
            Ok((answer, refusal)) => {
                if let Some(why) = refusal
                    && let Some(unlogged) = LINES.admit(runtime.now())
                {
                    tracing::warn!(
                        broker, %address, %why, unlogged, "broker registration rejected"
                    );
                }
                answer
            }
            Err(error) => failed(error.error_code()),
        }
    }))
}
