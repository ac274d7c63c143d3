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

use super::config_changes::{AlterKind, AlterRequest, Key, Outcome, ResourceChange, handle};
use super::controller::ControllerChannel;
use super::{ApiHandler, Row};

pub const ROW: Row = Row {
    key: ApiKey::IncrementalAlterConfigs,
    decides: ApiHandler::Preprocessed(handle::<IncrementalAlterConfigsRequest>),
};

impl AlterRequest for IncrementalAlterConfigsRequest {
    const KIND: AlterKind = AlterKind::Incremental;
    type Resource = AlterConfigsResource;

    fn into_parts(self) -> (Vec<Self::Resource>, bool) {
        (self.resources, self.validate_only)
    }

    fn from_parts(resources: Vec<Self::Resource>, validate_only: bool) -> Self {
        Self { resources, validate_only }
    }

    fn change(resource: &Self::Resource) -> ResourceChange {
        let keys = resource.configs.iter().map(|config| Key {
            name: config.name.clone(),
            operation: config.config_operation,
            value: config.value.clone(),
        });
        ResourceChange {
            kind: ResourceType(resource.resource_type),
            name: resource.resource_name.clone(),
            keys: keys.collect(),
        }
    }

    fn outcomes(response: Self::Response) -> impl Iterator<Item = Outcome> {
        response.responses.into_iter().map(|it| Outcome {
            error_code: it.error_code,
            error_message: it.error_message,
            resource_type: it.resource_type,
            resource_name: it.resource_name,
        })
    }

    fn response(outcomes: impl Iterator<Item = Outcome>) -> Self::Response {
        let responses = outcomes.map(|it| AlterConfigsResourceResponse {
            error_code: it.error_code,
            error_message: it.error_message,
            resource_type: it.resource_type,
            resource_name: it.resource_name,
        });
        IncrementalAlterConfigsResponse { throttle_time_ms: 0, responses: responses.collect() }
    }

    async fn decide(
        controller: &ControllerChannel,
        asked: &[&ResourceChange],
        mode: AlterMode,
    ) -> Result<Vec<(ConfigResource, Result<(), ApiError>)>, ApiError> {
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
        let changes = asked.iter().map(change).collect::<Option<_>>();
        let changes = changes.ok_or_else(|| ApiError::of(ErrorCode::UnknownServerError))?;
        controller.ask(IncrementalAlterConfigs { changes, mode }, None).await
    }
}
