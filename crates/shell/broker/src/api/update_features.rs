//! UpdateFeatures (key 57), versions 0–2 (KIP-584).
//!
//! v0 may allow a downgrade, which the reference reads and does not look at · v1 types of upgrades, and trying without
//! doing · v2 has no result for each feature, as all change or none.
//!
//! The controller decides (`headwater_controller`, `update_features.rs`); when the answer comes, this node's ApiVersions
//! says the new levels.

use headwater_base::AclOperation;
use headwater_controller::{ApiError, UpdateFeatures};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::update_features_request::UpdateFeaturesRequest;
use headwater_protocol::messages::update_features_response::UpdateFeaturesResponse;

use super::{Close, ControllerRequest, Decides, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::UpdateFeatures, decides: Decides::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: UpdateFeaturesRequest = request.decode(body)?;
    if let Err(error) = request.check_cluster(AclOperation::Alter) {
        return Ok(request.answerer.now(&failed(error)));
    }
    let (controller, version) = (request.controller(), request.version);
    Ok(request.answerer.later(async move {
        // The reference looks at no timeout here.
        match controller.ask(UpdateFeatures { request: message, version }, None).await {
            Ok(answer) => answer,
            Err(error) => failed(error),
        }
    }))
}

fn failed(error: ApiError) -> UpdateFeaturesResponse {
    UpdateFeaturesResponse {
        error_code: error.code.code(),
        error_message: error.message,
        ..UpdateFeaturesResponse::default()
    }
}
