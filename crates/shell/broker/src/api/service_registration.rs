//! Lets the services add their own principal to [`SERVICE_REGISTRATIONS`].
//!
//! They need no ALTER_CONFIGS on the cluster for that, but READ and WRITE on one of their topics.
//! A client with those rights can already read the connectors' passwords or run a query as the
//! services, and it gains nothing by an entry.

use headwater_base::config::protection::{
    REGISTER_SELF, REGISTRATION_COMPLETE, SERVICE_REGISTRATIONS, entry_matches,
};
use headwater_base::{AclOperation, Resource};
use headwater_controller::AlterConfigOp;
use headwater_metadata::ResourceType;
use headwater_security::acl::{Client, ProtectedResources, Registrations};

use super::ControllerRequest;
use super::config_changes::ResourceChange;

/// If the change only appends its client to the list: whether it also completes the list.
fn completes(change: &ResourceChange) -> Option<bool> {
    let [key] = &change.keys[..] else { return None };
    let appends = change.kind == ResourceType::BROKER
        && change.name.is_empty()
        && key.name == SERVICE_REGISTRATIONS
        && key.operation == AlterConfigOp::Append.code();

    match Vec::from_iter(key.value.as_deref().filter(|_| appends)?.split(','))[..] {
        [REGISTER_SELF] => Some(false),
        [REGISTER_SELF, REGISTRATION_COMPLETE] => Some(true),
        _ => None,
    }
}

/// Whether the change is a registration that the client may make without ALTER_CONFIGS.
pub(super) fn is_permitted(request: &ControllerRequest<'_>, change: &ResourceChange) -> bool {
    if completes(change).is_none() {
        return false;
    }

    let (peer, image) = (request.peer, request.server.image());
    let client = Client { principal: &peer.principal, host: &peer.host };
    let keeps_state_in = |entry: &str| {
        let topic = Resource::Topic(entry.trim_end_matches('*'));
        [AclOperation::Read, AclOperation::Write].iter().all(|it| peer.allows_silently(*it, topic))
    };
    Registrations::stored_in(&image.configs).unwrap_or_default().admit(client)
        && state_topics(&resources(request)).any(keeps_state_in)
}

/// Puts the client's principal into each registration. The first one in a cluster without any of the
/// services' topics completes the list, because no services can have worked there before.
pub(super) fn name_client(request: &ControllerRequest<'_>, changes: &mut [ResourceChange]) {
    for change in changes {
        let Some(completes) = completes(change) else { continue };

        let (resources, image) = (resources(request), request.server.image());
        let is_state = |name: &str| state_topics(&resources).any(|it| entry_matches(it, name));
        let is_first = Registrations::stored_in(&image.configs).is_none()
            && !image.topics.iter().any(|topic| is_state(&topic.name));

        let mut entries = Registrations::entry(&request.peer.principal);
        if completes || is_first {
            entries = format!("{entries},{REGISTRATION_COMPLETE}");
        }
        change.keys[0].value = Some(entries);
    }
}

fn resources(request: &ControllerRequest<'_>) -> ProtectedResources {
    ProtectedResources::of_node(request.server.config.file())
}

/// The topics that only the services use. A ksqlDB server can have the same processing log.
fn state_topics(resources: &ProtectedResources) -> impl Iterator<Item = &str> {
    resources.service_topics().filter(|name| !name.ends_with("ksql_processing_log"))
}
