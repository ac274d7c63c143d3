//! The owners of sources and sinks, whose connectors run as the services' principal.

use headwater_client::admin::AclPermissionType;
use headwater_host::{AclOperation, Caller, Context};

use super::Owner;
use super::acls::Needs;
use super::rights::topic_acls;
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
