//! UpdateFeatures (key 57), versions 0–2 (KIP-584).
//!
//! Version 0 has `allow_downgrade`, which Kafka ignores. Version 1 adds upgrade types and
//! `validate_only`. Version 2 has no per-feature results, because the update is atomic.
//!
//! The controller validates and applies the feature update (`headwater_controller`,
//! `update_features.rs`). When the response is sent, this node's ApiVersions reports the new
//! levels.

use headwater_base::AclOperation;
use headwater_controller::{ApiError, UpdateFeatures};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::update_features_request::UpdateFeaturesRequest;
use headwater_protocol::messages::update_features_response::UpdateFeaturesResponse;

use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::UpdateFeatures, decides: ApiHandler::Controller(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: UpdateFeaturesRequest = request.decode(body)?;
    if let Err(error) = request.check_cluster(AclOperation::Alter) {
        return Ok(request.answerer.now(&failed(error)));
    }
    let controller = request.controller();
    let version = request.version;
    Ok(request.answerer.later(async move {
        // Wait for the controller without a timeout, because Kafka ignores this request's
        // `timeout_ms`.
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
