//! AllocateProducerIds (key 67), version 0: a broker requests a block of unused producer ids.
//!
//! The active controller processes this request; the logic is in `allocate_producer_ids.rs` of
//! `headwater_controller`.

use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::allocate_producer_ids_request::AllocateProducerIdsRequest;
use headwater_protocol::messages::allocate_producer_ids_response::AllocateProducerIdsResponse;

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row =
    Row { key: ApiKey::AllocateProducerIds, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    request.of_node::<AllocateProducerIdsRequest>(body, |error| AllocateProducerIdsResponse {
        error_code: error.code(),
        ..AllocateProducerIdsResponse::default()
    })
}
