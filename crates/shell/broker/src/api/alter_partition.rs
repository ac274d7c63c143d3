//! AlterPartition (key 56), versions 2–3 (KIP-497): a leader requests an ISR change.
//!
//! Version 3 adds the broker epoch of each ISR member (KIP-903).
//!
//! The active controller processes this request; the logic is in `alter_partition.rs` of
//! `headwater_controller`.

use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::alter_partition_request::{AlterPartitionRequest, BrokerState};
use headwater_protocol::messages::alter_partition_response::AlterPartitionResponse;

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::AlterPartition, decides: ApiHandler::Controller(handle) };

/// The first version that includes broker epochs.
const EPOCHS_FROM: i16 = 3;

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let mut message: AlterPartitionRequest = request.decode(body)?;
    if request.version < EPOCHS_FROM {
        for partition in message.topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
            let members = std::mem::take(&mut partition.new_isr).into_iter();
            // Older request versions have no broker epochs. Leave them unset, so that the
            // controller skips the epoch check.
            let member = |broker_id| BrokerState { broker_id, ..BrokerState::default() };
            partition.new_isr_with_epochs = members.map(member).collect();
        }
    }
    Ok(request.asked_by_node(message, |error| AlterPartitionResponse {
        error_code: error.code(),
        ..AlterPartitionResponse::default()
    }))
}
