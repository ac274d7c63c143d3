//! BrokerHeartbeat: keeps the broker unfenced, reports offline and cordoned log directories
//! (KIP-631, KIP-858, KIP-1066), and requests controlled shutdown.

use std::sync::Arc;
use std::time::Duration;

use headwater_base::error_code::ErrorCode;
use headwater_base::{NodeId, Offset};
use headwater_metadata::Image;
use headwater_protocol::messages::broker_heartbeat_request::BrokerHeartbeatRequest;
use headwater_protocol::messages::broker_heartbeat_response::BrokerHeartbeatResponse;
use headwater_runtime::sync::{Either3, select3};

use super::error::ControllerError;
use crate::broker::Broker;
use crate::silent_brokers;

/// How long a stopping broker waits for the controller's permission.
const SHUTDOWN_WAIT: Duration = Duration::from_secs(30);
/// The timeout of a controlled shutdown heartbeat on a node that is one of several voters. It is
/// short because the last nodes of a stopping cluster have no quorum to respond.
const MAJORITY_WAIT: Duration = Duration::from_millis(1_500);
/// The interval between heartbeats during controlled shutdown.
const SHUTDOWN_ASK: Duration = Duration::from_millis(50);

/// Sends one heartbeat, with the directories that went offline since the registration and those
/// that are cordoned now.
pub(crate) async fn heartbeat(
    broker: &Broker,
    want_shut_down: bool,
) -> Result<BrokerHeartbeatResponse, ControllerError> {
    let image = broker.image();
    let config = broker.config.current();
    let cordoned = broker.data.all().filter(|directory| config.is_cordoned(&directory.path));
    let cordoned = broker.knows_cordons().then(|| cordoned.map(|it| it.id).collect());
    let request = BrokerHeartbeatRequest {
        broker_id: broker.node_id.0,
        broker_epoch: broker.broker_epoch(),
        current_metadata_offset: image.provenance.offset.0,
        // Request fencing while the metadata is stale, because this broker would not learn that it
        // was elected as a leader.
        want_fence: broker.quorum.status().is_log_stalled,
        want_shut_down,
        offline_log_dirs: broker.data.offline(),
        cordoned_log_dirs: cordoned,
    };
    match broker.quorum.ask(request).await {
        Ok(answer) if answer.error_code == 0 => Ok(answer),
        Ok(answer) => Err(ControllerError::Rejected(ErrorCode::from_code(answer.error_code))),
        Err(error) => Err(ControllerError::Submit(error)),
    }
}

/// Sends broker heartbeats periodically for as long as the node runs. One is also sent immediately
/// after a new active controller is elected, and after a metadata update while this broker is
/// fenced or another broker is in controlled shutdown.
pub(crate) async fn run(broker: Arc<Broker>, interval: Duration) {
    let mut statuses = broker.quorum.statuses();
    let mut images = broker.quorum.images();
    let mut told_epoch = statuses.get().epoch;
    let mut told_offset = Offset::NONE;
    let short_interval = silent_brokers::heartbeat_interval(broker.config.file())
        .map_or(interval, |it| it.min(interval));
    loop {
        // Use the normal heartbeat interval if this node is the active controller. Only brokers on
        // other nodes need the short one, to avoid being fenced after the failover timeout.
        let interval = if statuses.get().is_active { interval } else { short_interval };
        let elected =
            statuses.wait_for(|status| status.leader_id.is_some() && status.epoch != told_epoch);
        let awaited = images.wait_for(|image| {
            image.provenance.offset > told_offset && is_awaited(image, broker.node_id)
        });
        if let Either3::First(Err(_)) | Either3::Second(Err(_)) =
            select3(elected, awaited, broker.runtime.sleep(interval)).await
        {
            // Stop sending heartbeats, because the metadata quorum task has ended.
            return;
        }
        (told_epoch, told_offset) = (statuses.get().epoch, images.get().provenance.offset);

        let sent = broker.runtime.now();
        match send(&broker).await {
            Some(answer) if !answer.is_fenced => {
                broker.lease.renew(sent, broker.runtime.now(), interval);
            }
            _ => broker.lease.end(),
        }
    }
}

/// Whether the controller is waiting for a heartbeat from this broker: either to unfence it, or to
/// confirm that it has seen another broker's controlled shutdown.
fn is_awaited(image: &Image, own: NodeId) -> bool {
    image
        .cluster
        .brokers()
        .any(|it| if it.id == own { it.fenced } else { it.in_controlled_shutdown && !it.fenced })
}

/// Sends one heartbeat now. A failure is only logged, because the next heartbeat follows.
pub(crate) async fn send(broker: &Broker) -> Option<BrokerHeartbeatResponse> {
    let answer = heartbeat(broker, false).await;
    answer.inspect_err(|why| tracing::warn!(%why, "the controller rejected a heartbeat")).ok()
}

/// Requests controlled shutdown and waits a limited time for the controller's permission.
pub(crate) async fn controlled_shutdown(broker: &Broker) {
    let deadline = broker.runtime.now() + SHUTDOWN_WAIT;
    let needs_others = broker.config.file().roles.controller && !broker.quorum.is_only_voter();
    let patience = if needs_others { MAJORITY_WAIT } else { SHUTDOWN_WAIT };
    while broker.runtime.now() < deadline {
        let answer = broker.runtime.timeout(patience, heartbeat(broker, true)).await;
        match answer.unwrap_or(Err(ControllerError::NoResponse)) {
            Ok(answer) if answer.should_shut_down => return,
            Ok(_) => broker.runtime.sleep(SHUTDOWN_ASK).await,
            Err(why) => {
                tracing::warn!(%why, "controlled shutdown was not granted; stopping anyway");
                return;
            }
        }
    }
}
