//! IncrementalAlterConfigs (key 44), versions 0–1.
//!
//! Version 1 uses the flexible encoding (compact types and tagged fields).
//!
//! This broker validates the request first (`config_changes.rs`), and the controller decides the
//! rest (`headwater_controller`, `incremental_alter_configs.rs`). The response is sent once the
//! change is committed and applied on this node.

use headwater_base::ErrorCode;
use headwater_controller::{
    AlterConfigOp, AlterMode, ApiError, ConfigChange, IncrementalAlterConfigs,
};
use headwater_metadata::{ConfigResource, ResourceType};
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::incremental_alter_configs_request::{
    AlterConfigsResource, IncrementalAlterConfigsRequest,
};
use headwater_protocol::messages::incremental_alter_configs_response::{
    AlterConfigsResourceResponse, IncrementalAlterConfigsResponse,
};

use super::config_changes::{
    AlterKind, Key, Outcome, ResourceChange, forwarded_results, left, outcomes, prepare,
};
use super::controller::ControllerChannel;
use super::dead_letter_access::record_owner;
use super::forwarding::Forwarder;
use super::{ApiHandler, Close, ControllerRequest, Reply, Row};

pub const ROW: Row =
    Row { key: ApiKey::IncrementalAlterConfigs, decides: ApiHandler::Preprocessed(handle) };

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: IncrementalAlterConfigsRequest = request.decode(body)?;
    let controller = request.controller();
    let forwarder = Forwarder::new(request);

    let resource = |resource: AlterConfigsResource| {
        let keys = resource.configs.into_iter().map(|config| Key {
            name: config.name,
            operation: config.config_operation,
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
    let prepared = prepare(request, AlterKind::Incremental, mode, &asked);
    record_owner(request, &mut asked);

    Ok(request.answerer.later(async move {
        let resources = left(message.resources, &prepared);
        let passed = IncrementalAlterConfigsRequest { resources, validate_only };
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
        IncrementalAlterConfigsResponse { throttle_time_ms: 0, responses }
    }))
}

/// Submits the configuration changes to the controller. Returns one result for each resource.
async fn decide(
    controller: &ControllerChannel,
    asked: &[&ResourceChange],
    mode: AlterMode,
) -> Vec<Result<(), ApiError>> {
    let change = |asked: &&ResourceChange| {
        let operation = |key: &Key| {
            let operation = AlterConfigOp::from_code(key.operation)?;
            Some((key.name.clone(), (operation, key.value.clone())))
        };
        Some(ConfigChange {
            resource: ConfigResource { kind: asked.kind, name: asked.name.as_str().into() },
            operations: asked.keys.iter().map(operation).collect::<Option<_>>()?,
        })
    };
    // As in Kafka, an unknown operation fails all resources that would go to the controller.
    let Some(changes) = asked.iter().map(change).collect() else {
        return vec![Err(ApiError::of(ErrorCode::UnknownServerError)); asked.len()];
    };
    match controller.ask(IncrementalAlterConfigs { changes, mode }, None).await {
        Ok(results) => results.into_iter().map(|(_, result)| result).collect(),
        Err(error) => vec![Err(error); asked.len()],
    }
}
