//! AlterConfigs (key 33), versions 0–2.
//!
//! From version 1 the response is sent before the client is throttled. Version 2 uses the flexible
//! encoding.
//!
//! The request replaces all settings of a resource. This broker validates it first
//! (`config_changes.rs`), and the controller decides the rest (`headwater_controller`,
//! `alter_configs.rs`).

use headwater_controller::{AlterConfigOp, AlterConfigs, AlterMode, ApiError, ConfigReplacement};
use headwater_metadata::{ConfigResource, ResourceType};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::alter_configs_request::{
    AlterConfigsRequest, AlterConfigsResource,
};
use headwater_protocol::messages::alter_configs_response::{
    AlterConfigsResourceResponse, AlterConfigsResponse,
};

use super::config_changes::{
    AlterKind, Key, Outcome, ResourceChange, forwarded_results, left, outcomes, prepare,
};
use super::controller::ControllerChannel;
use super::dead_letter_access::record_owner;
use super::forwarding::Forwarder;
use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row = Row { key: ApiKey::AlterConfigs, decides: ApiHandler::Preprocessed(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: AlterConfigsRequest = request.decode(body)?;
    let controller = request.controller();
    let forwarder = Forwarder::new(request);

    let resource = |resource: AlterConfigsResource| {
        let keys = resource.configs.into_iter().map(|config| Key {
            name: config.name,
            operation: AlterConfigOp::Set.code(),
            value: config.value,
        });
        ResourceChange {
            kind: ResourceType(resource.resource_type),
            name: resource.resource_name,
            keys: keys.collect(),
        }
    };
    let mut asked: Vec<ResourceChange> = message.resources.iter().cloned().map(resource).collect();

    let validate_only = message.validate_only;
    let mode = AlterMode { validate_only, direct: request.peer.is_at_controller() };
    let prepared = prepare(request, AlterKind::Replacing, mode, &asked);
    record_owner(request, &mut asked);

    Ok(request.answerer.later(async move {
        let resources = left(message.resources, &prepared);
        let passed = AlterConfigsRequest { resources, validate_only };
        let changes = left(&asked, &prepared);

        let decided = if changes.is_empty() {
            Vec::new()
        } else if let Some(response) = forwarder.ask(&passed).await {
            let outcomes = response.responses.into_iter().map(|it| Outcome {
                error_code: it.error_code,
                error_message: it.error_message,
                resource_type: it.resource_type,
                resource_name: it.resource_name,
            });
            forwarded_results(&changes, outcomes)
        } else {
            decide(&controller, &changes, mode).await
        };

        let response = |outcome: Outcome| AlterConfigsResourceResponse {
            error_code: outcome.error_code,
            error_message: outcome.error_message,
            resource_type: outcome.resource_type,
            resource_name: outcome.resource_name,
        };
        let responses = outcomes(asked, prepared, decided).map(response).collect();
        AlterConfigsResponse { throttle_time_ms: 0, responses }
    }))
}

/// Submits the new configurations to the controller. Returns one result for each resource.
async fn decide(
    controller: &ControllerChannel,
    asked: &[&ResourceChange],
    mode: AlterMode,
) -> Vec<Result<(), ApiError>> {
    let replacement = |asked: &&ResourceChange| ConfigReplacement {
        resource: ConfigResource { kind: asked.kind, name: asked.name.as_str().into() },
        configs: asked
            .keys
            .iter()
            .filter_map(|key| Some((key.name.clone(), key.value.clone()?)))
            .collect(),
    };
    let replacements = asked.iter().map(replacement).collect();
    match controller.ask(AlterConfigs { replacements, mode }, None).await {
        Ok(results) => results.into_iter().map(|(_, result)| result).collect(),
        Err(error) => vec![Err(error); asked.len()],
    }
}
