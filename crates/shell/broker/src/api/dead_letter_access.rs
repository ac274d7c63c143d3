//! With the secured profile, a client needs READ on a share group's topics to redirect its dead
//! letters, because the broker copies those records with its own rights. Kafka has no such check.
//!
//! The controller does not know a group's topics, so the receiving broker checks them before it
//! passes the request on. A refusal fails all resources of the request.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use headwater_base::config::Value;
use headwater_base::config::protection::{PROFILE, SECURED};
use headwater_base::{AclOperation, ErrorCode, Resource};
use headwater_controller::ApiError;
use headwater_metadata::{ConfigResource, ResourceType};
use headwater_protocol::messages::alter_configs_request::AlterConfigsRequest;
use headwater_protocol::messages::incremental_alter_configs_request::IncrementalAlterConfigsRequest;
use headwater_protocol::messages::{alter_configs_response, incremental_alter_configs_response};
use headwater_protocol::{ApiKey, Message as _, Reader};

use super::{Reply, ResponseEncoder, Server};
use crate::broker::Broker;
use crate::request::{Peer, Response};

/// The group settings that decide where records are copied, each with the value that copies none.
const SETTINGS: [(&str, &str); 2] = [
    ("errors.deadletterqueue.topic.name", ""),
    ("errors.deadletterqueue.copy.record.enable", "false"),
];

/// A resource of a request, with its settings and their new values.
type Change = (ConfigResource, Vec<(String, Option<String>)>);

/// Puts the check before `reply`, which changes no group until it is awaited.
pub(super) fn guard(
    server: &Server,
    peer: &Rc<Peer>,
    answerer: ResponseEncoder,
    body: &[u8],
    reply: Reply,
) -> Reply {
    let Server::Broker(broker) = server else { return reply };
    let Some(changes) = decode(answerer, body).filter(|_| applies_to(broker, peer)) else {
        return reply;
    };
    let Reply::Later(unchecked) = reply else { return reply };

    let (broker, peer) = (Arc::clone(broker), Rc::clone(peer));
    Reply::Later(Box::pin(async move {
        let redirected = changes.iter().filter(|change| redirects(&broker, change));
        for group in BTreeSet::from_iter(redirected.map(|(group, _)| &*group.name)) {
            if let Err(error) = check(&broker, &peer, group).await {
                return refusal(answerer, &changes, &error);
            }
        }
        unchecked.await
    }))
}

/// A client with ALTER on the cluster is exempt, because it can give itself READ.
fn applies_to(broker: &Broker, peer: &Peer) -> bool {
    matches!(broker.config.file().value(PROFILE), Value::Text(profile) if profile == SECURED)
        && !peer.allows_silently(AclOperation::Alter, Resource::Cluster)
}

fn redirects(broker: &Broker, (resource, settings): &Change) -> bool {
    let image = broker.image();
    let is_new = |name: &str, value: &str| {
        SETTINGS.iter().any(|(setting, off)| name == *setting && value != *off)
            && image.configs.value(resource, name) != Some(value)
    };
    resource.kind == ResourceType::GROUP
        && settings.iter().any(|(name, value)| value.as_ref().is_some_and(|it| is_new(name, it)))
}

async fn check(broker: &Broker, peer: &Peer, group: &str) -> Result<(), ApiError> {
    // The controller refuses this client, which must learn nothing about the group.
    if !peer.allows_silently(AclOperation::AlterConfigs, Resource::Group(group)) {
        return Ok(());
    }

    let topics = broker.shares.context.topics_of_group(&broker.groups, group).await;
    let topics = topics.map_err(|cause| {
        let message =
            format!("The broker cannot list the topics of group {group}: {}", cause.name());
        ApiError::new(ErrorCode::CoordinatorNotAvailable, message)
    })?;
    if topics.iter().all(|topic| peer.allows(AclOperation::Read, Resource::Topic(topic))) {
        return Ok(());
    }

    let message =
        format!("Redirecting the dead letters of group {group} needs READ on its topics.");
    Err(ApiError::new(ErrorCode::TopicAuthorizationFailed, message))
}

/// The changes of an AlterConfigs or IncrementalAlterConfigs request.
fn decode(answerer: ResponseEncoder, body: &[u8]) -> Option<Vec<Change>> {
    macro_rules! changes {
        ($request:ty) => {{
            let request = <$request>::decode_message(&mut Reader::new(body), answerer.version);
            Vec::from_iter(request.ok()?.resources.into_iter().map(|it| {
                let kind = ResourceType(it.resource_type);
                let resource = ConfigResource { kind, name: it.resource_name.as_str().into() };
                (resource, it.configs.into_iter().map(|it| (it.name, it.value)).collect())
            }))
        }};
    }

    match answerer.key {
        ApiKey::AlterConfigs => Some(changes!(AlterConfigsRequest)),
        ApiKey::IncrementalAlterConfigs => Some(changes!(IncrementalAlterConfigsRequest)),
        _ => None,
    }
}

fn refusal(answerer: ResponseEncoder, changes: &[Change], error: &ApiError) -> Response {
    macro_rules! refuse {
        ($module:ident::$response:ident) => {{
            let refused = |(resource, _): &Change| $module::AlterConfigsResourceResponse {
                error_code: error.code.code(),
                error_message: error.message.clone(),
                resource_type: resource.kind.0,
                resource_name: resource.name.to_string(),
            };
            let responses = changes.iter().map(refused).collect();
            answerer.answer(&$module::$response { throttle_time_ms: 0, responses })
        }};
    }

    match answerer.key {
        ApiKey::AlterConfigs => refuse!(alter_configs_response::AlterConfigsResponse),
        _ => refuse!(incremental_alter_configs_response::IncrementalAlterConfigsResponse),
    }
}
