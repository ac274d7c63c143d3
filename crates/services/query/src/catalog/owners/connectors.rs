//! The owners of sources and sinks, whose connectors run as the services' principal.

use headwater_client::admin::AclPermissionType;
use headwater_host::{AclOperation, Caller, Context};
use headwater_sql::SourceOrSink;

use super::Owner;
use super::acls::{Denials, Needs, owned_connectors};
use super::rights::{Grants, pausing_acls, topic_acls};
use crate::catalog::State;
use crate::failure::Result;

/// Describes the caller as the owner of a source, or of a sink that reads the topic `input`.
///
/// Every such caller has ALTER on the cluster, and so may be a super user. One to whom an ACL gives
/// READ is taken to depend on it.
pub(crate) async fn describe(
    context: &Context,
    caller: &Caller,
    input: Option<&str>,
) -> Result<Option<Owner>> {
    let Some(mut owner) = Owner::of(caller).await? else { return Ok(None) };

    if let Some(topic) = input
        && let Some(allows) = topic_acls(context, AclPermissionType::Allow).await?
    {
        let needs = Needs::new(caller.name(), &owner, vec![(AclOperation::Read, topic)]);
        owner.had_allow = needs.missing_rights(&allows).is_empty();
    }
    Ok(Some(owner))
}

/// Why the owner of `sink` may not export another topic through a sink that is added without that
/// user's credentials.
pub(crate) async fn refusal(
    context: &Context,
    state: &State,
    sink: &SourceOrSink,
    topic: &str,
) -> Result<Option<String>> {
    let owned = owned_connectors(state).find(|it| it.connector.name == sink.name);
    let Some(owned) = owned.filter(|it| it.can_be_paused) else { return Ok(None) };
    let needs = owned.needs.with_rights(vec![(AclOperation::Read, topic)]);

    let denials = Denials::default();
    denials.replace(pausing_acls(context).await?);
    let loss = Grants::read(context, state).await?.loss(&needs);
    Ok(denials.of(&needs).or(loss.map(|_| {
        format!("Its owner User:{} does not exist, or lacks READ on topic {topic}.", needs.user)
    })))
}
