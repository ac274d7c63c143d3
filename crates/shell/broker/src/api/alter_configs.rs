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

use super::config_changes::{AlterKind, AlterRequest, Key, Outcome, ResourceChange, handle};
use super::controller::ControllerChannel;
use super::{ApiHandler, Row};

pub const ROW: Row = Row {
    key: ApiKey::AlterConfigs,
    decides: ApiHandler::Preprocessed(handle::<AlterConfigsRequest>),
};

impl AlterRequest for AlterConfigsRequest {
    const KIND: AlterKind = AlterKind::Replacing;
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
            operation: AlterConfigOp::Set.code(),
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
        AlterConfigsResponse { throttle_time_ms: 0, responses: responses.collect() }
    }

    async fn decide(
        controller: &ControllerChannel,
        asked: &[&ResourceChange],
        mode: AlterMode,
    ) -> Result<Vec<(ConfigResource, Result<(), ApiError>)>, ApiError> {
        let replacement = |asked: &&ResourceChange| ConfigReplacement {
            resource: ConfigResource { kind: asked.kind, name: asked.name.as_str().into() },
            configs: asked
                .keys
                .iter()
                .filter_map(|key| Some((key.name.clone(), key.value.clone()?)))
                .collect(),
        };
        let replacements = asked.iter().map(replacement).collect();
        controller.ask(AlterConfigs { replacements, mode }, None).await
    }
}
