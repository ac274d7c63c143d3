//! With the secured profile, a client needs READ on a share group's topics to redirect its dead
//! letters, because the broker copies those records with its own rights. Kafka has no such check.
//!
//! The controller does not know a group's topics, so the receiving broker checks them before it
//! passes the request on. A refusal fails all resources of the request. The active controller
//! also stores the client as the [`DeadLetterOwner`], which covers later topics and ACLs.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use headwater_base::config::Value;
use headwater_base::config::node::NodeConfig;
use headwater_base::config::protection::{PROFILE, SECURED};
use headwater_base::{AclOperation, ErrorCode, Resource};
use headwater_controller::{AlterConfigOp, ApiError, DEAD_LETTER_OWNER};
use headwater_metadata::{ConfigResource, ResourceType};
use headwater_protocol::messages::alter_configs_request::AlterConfigsRequest;
use headwater_protocol::messages::incremental_alter_configs_request::IncrementalAlterConfigsRequest;
use headwater_protocol::messages::{alter_configs_response, incremental_alter_configs_response};
use headwater_protocol::{ApiKey, Message as _, Reader};

use super::config_changes::{Key, ResourceChange};
use super::{ControllerRequest, Reply, ResponseEncoder, Server};
use crate::broker::Broker;
use crate::request::{Peer, Response};
use crate::share::DeadLetterOwner;

const TOPIC: &str = "errors.deadletterqueue.topic.name";
/// The group settings that decide where records are copied, each with the value that copies none.
const SETTINGS: [(&str, &str); 2] =
    [(TOPIC, ""), ("errors.deadletterqueue.copy.record.enable", "false")];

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
    let Some(changes) = decode(answerer, body).filter(|_| applies_to(broker.config.file(), peer))
    else {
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

/// Adds the owner to each change that configures a group's dead letters, or removes the earlier one.
pub(super) fn record_owner(request: &ControllerRequest<'_>, changes: &mut [ResourceChange]) {
    let peer = request.peer;
    let enables = |key: &Key| {
        key.operation == AlterConfigOp::Set.code()
            && key.value.as_ref().is_some_and(|value| enables_letters(&key.name, value))
    };

    for change in changes.iter_mut().filter(|it| it.kind == ResourceType::GROUP) {
        let is_enabled = change.keys.iter().any(enables);
        if !is_enabled && change.keys.iter().all(|key| key.name != TOPIC) {
            continue;
        }

        let (operation, value) = if is_enabled && applies_to(request.server.config.file(), peer) {
            let owner = DeadLetterOwner {
                principal: peer.principal.clone(),
                host: peer.host.to_string(),
                groups: peer.authorizer.groups().clone(),
            };
            (AlterConfigOp::Set.code(), Some(owner.encode()))
        } else {
            (AlterConfigOp::Delete.code(), None)
        };
        change.keys.push(Key { name: DEAD_LETTER_OWNER.to_owned(), operation, value });
    }
}

/// A client with ALTER on the cluster is exempt, because it can give itself READ.
fn applies_to(config: &NodeConfig, peer: &Peer) -> bool {
    matches!(config.value(PROFILE), Value::Text(profile) if profile == SECURED)
        && !peer.allows_silently(AclOperation::Alter, Resource::Cluster)
}

fn enables_letters(name: &str, value: &str) -> bool {
    SETTINGS.iter().any(|(setting, off)| name == *setting && value != *off)
}

fn redirects(broker: &Broker, (resource, settings): &Change) -> bool {
    let image = broker.image();
    let is_new = |name: &str, value: &str| {
        enables_letters(name, value) && image.configs.value(resource, name) != Some(value)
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
