//! DescribeConfigs (key 32), versions 1–4.
//!
//! Version 1 adds synonyms, version 3 the type and documentation of each setting, and version 4 the
//! flexible encoding.
//!
//! The response is built from this node's metadata image and configuration
//! (`kafka.server.ConfigHelper`). The documentation texts are our own. Entries are sorted by name;
//! Kafka does not sort them.
//!
//! Unlike in Kafka, [`IGNORED_SETTINGS_KEY`] lists the stored settings that a broker ignores, and
//! [`client_report`] lists the metrics of its clients.

mod clients;
mod entry;
mod nodes;
mod resources;

use std::rc::Rc;
use std::sync::Arc;

use headwater_base::extensions::{IGNORED_SETTINGS_KEY, client_report};
use headwater_base::{AclOperation, ErrorCode};
use headwater_controller::{ApiError, topic_name};
use headwater_metadata::ResourceType;
use headwater_protocol::api::ApiKey;
use headwater_protocol::messages::describe_configs_request::{
    DescribeConfigsRequest, DescribeConfigsResource,
};
use headwater_protocol::messages::describe_configs_response::{
    DescribeConfigsResourceResult, DescribeConfigsResponse, DescribeConfigsResult,
};

use super::answer::collect_in_steps;
use super::authorization::check_config;
use super::{ApiHandler, Close, ControllerRequest, Reply, Row};
use crate::request::Peer;
use crate::shared_server::SharedServer;

pub const ROW: Row = Row { key: ApiKey::DescribeConfigs, decides: ApiHandler::Both(handle) };

/// The number of resources that are described before other connections get a turn.
const RESOURCES_PER_STEP: usize = 8;

type Entries = Vec<DescribeConfigsResourceResult>;

fn handle(request: &ControllerRequest<'_>, body: &mut [u8]) -> Result<Reply, Close> {
    let message: DescribeConfigsRequest = request.decode(body)?;
    let (server, peer) = (Arc::clone(request.server), Rc::clone(request.peer));
    let version = request.version;

    Ok(request.answerer.when_ready(async move { answer(&server, &peer, version, &message).await }))
}

async fn answer(
    server: &SharedServer,
    peer: &Peer,
    version: i16,
    message: &DescribeConfigsRequest,
) -> DescribeConfigsResponse {
    let is_known = |resource: &DescribeConfigsResource| {
        matches!(
            ResourceType(resource.resource_type),
            ResourceType::TOPIC
                | ResourceType::BROKER
                | ResourceType::BROKER_LOGGER
                | ResourceType::CLIENT_METRICS
                | ResourceType::GROUP
        )
    };
    // One unknown resource type fails the whole request.
    let all_known = message.resources.iter().all(is_known);

    let mut defaults = resources::TopicDefaults::new();
    let result = |resource: &DescribeConfigsResource| {
        let kind = ResourceType(resource.resource_type);
        let configs = if all_known {
            check_config(peer, AclOperation::DescribeConfigs, kind, &resource.resource_name)
                .and_then(|()| describe(server, resource, &mut defaults))
        } else {
            Err(ApiError::with_default_message(ErrorCode::InvalidRequest))
        };

        let mut result = DescribeConfigsResult {
            resource_type: resource.resource_type,
            resource_name: resource.resource_name.clone(),
            ..DescribeConfigsResult::default()
        };
        match configs {
            Ok(mut configs) => {
                if let Some(keys) =
                    resource.configuration_keys.as_ref().filter(|keys| !keys.is_empty())
                {
                    configs.retain(|entry| keys.contains(&entry.name));
                    if kind == ResourceType::BROKER && *keys == [IGNORED_SETTINGS_KEY] {
                        configs = nodes::ignored_settings(server);
                    }
                    // The report can be large, so a request gets it only once.
                    let is_only_broker =
                        kind == ResourceType::BROKER && message.resources.len() == 1;
                    if is_only_broker && keys[0] == client_report::KEY {
                        configs = clients::report(server, &keys[1..]);
                    }
                }
                if kind == ResourceType::TOPIC {
                    resources::report_as_defaults(&mut configs, peer, message.include_synonyms);
                }
                configs.iter_mut().for_each(|entry| trim(entry, message, version));
                result.configs = configs;
            }
            Err(error) => {
                result.error_code = error.code.code();
                result.error_message = error.message;
            }
        }
        result
    };

    let results = collect_in_steps(message.resources.iter().map(result), RESOURCES_PER_STEP).await;
    DescribeConfigsResponse { throttle_time_ms: 0, results }
}

/// Clears the fields that were not requested or that the version lacks.
fn trim(entry: &mut DescribeConfigsResourceResult, message: &DescribeConfigsRequest, version: i16) {
    if !message.include_synonyms {
        entry.synonyms.clear();
    }
    if !message.include_documentation {
        entry.documentation = None;
    }
    if version < 3 {
        entry.config_type = 0;
        entry.documentation = Some(String::new());
    }
}

fn describe(
    server: &SharedServer,
    resource: &DescribeConfigsResource,
    defaults: &mut resources::TopicDefaults,
) -> Result<Entries, ApiError> {
    let name = resource.resource_name.as_str();
    let invalid = |message: String| Err(ApiError::new(ErrorCode::InvalidRequest, message));
    let ours = server.node_id;

    match ResourceType(resource.resource_type) {
        ResourceType::TOPIC => {
            topic_name::validate(name).map_err(|error| {
                ApiError::new(ErrorCode::InvalidTopicException, error.to_string())
            })?;
            let keys = resource.configuration_keys.as_deref().unwrap_or_default();
            match resources::topic(server, name, keys, defaults) {
                Some(entries) => Ok(entries),
                None => Err(ApiError::new(ErrorCode::UnknownTopicOrPartition, "")),
            }
        }
        ResourceType::BROKER if name.is_empty() => Ok(nodes::all_brokers(server)),
        ResourceType::BROKER if broker_id(name)? != ours.0 => invalid(format!(
            "Unexpected broker id, expected {ours} or empty string, but received {name}"
        )),
        ResourceType::BROKER => Ok(nodes::this_broker(server)),
        ResourceType::BROKER_LOGGER if name.is_empty() => {
            invalid("Broker id must not be empty".to_owned())
        }
        ResourceType::BROKER_LOGGER if broker_id(name)? != ours.0 => {
            invalid(format!("Unexpected broker id, expected {ours} but received {name}"))
        }
        ResourceType::BROKER_LOGGER => Ok(nodes::loggers(server)),
        ResourceType::CLIENT_METRICS if name.is_empty() => {
            invalid("Client metrics subscription name must not be empty".to_owned())
        }
        ResourceType::CLIENT_METRICS => Ok(resources::client_metrics(server, name)),
        _ if name.is_empty() => invalid("Group name must not be empty".to_owned()),
        _ => Ok(resources::group(server, name)),
    }
}

fn broker_id(name: &str) -> Result<i32, ApiError> {
    name.parse().map_err(|_| {
        ApiError::new(
            ErrorCode::InvalidRequest,
            format!("Broker id must be an integer, but it is: {name}"),
        )
    })
}
