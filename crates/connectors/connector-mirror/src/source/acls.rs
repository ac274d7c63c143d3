//! Copies the ACLs of topics by MirrorMaker 2's rules: only literal names, no permission to write,
//! and none is ever deleted.

use headwater_client::ErrorCode;
use headwater_client::admin::{
    AclBinding, AclBindingFilter, AclOperation, AclPermissionType, AclResourceType, PatternType,
};
use headwater_connector_api::Result;

use super::topics::Admins;
use crate::cluster::Cluster;
use crate::flow::Flow;

/// Copies the ACLs, and logs those that are not in `copied`, the sorted ACLs of the last successful
/// call.
pub(super) async fn sync(flow: &Flow, admins: &Admins, copied: &mut Vec<AclBinding>) -> Result<()> {
    let filter = AclBindingFilter {
        resource_type: AclResourceType::Topic,
        name: None,
        pattern_type: PatternType::Literal,
        principal: None,
        host: None,
        operation: AclOperation::Any,
        permission_type: AclPermissionType::Any,
    };
    let described = match admins
        .source
        .run(async move |admin| admin.describe_acls(&filter).await)
        .await
        .flatten()
    {
        Err(error) if error.is(ErrorCode::SecurityDisabled) => return Ok(()),
        outcome => {
            flow.tolerate(Cluster::Source, "Cannot read ACLs (sync.topic.acls.enabled)", outcome)?
        }
    };

    let mut acls =
        Vec::from_iter(described.into_iter().flatten().filter_map(|acl| of_target(flow, acl)));
    if acls.is_empty() {
        return Ok(());
    }

    acls.sort_unstable();
    let requested = acls.clone();
    let created = admins.target.run(async move |admin| {
        admin.create_acls(requested).await?.into_iter().try_for_each(|(_, outcome)| outcome)
    });
    let created = created.await.flatten();

    if created.is_ok() {
        for acl in acls.iter().filter(|acl| copied.binary_search(acl).is_err()) {
            tracing::info!(
                topic = %acl.pattern.name, entry = ?acl.entry, "copied an ACL to the target"
            );
        }
        *copied = acls;
    }
    flow.tolerate(Cluster::Target, "Cannot create ACLs (sync.topic.acls.enabled)", created)
        .map(drop)
}

fn of_target(flow: &Flow, mut acl: AclBinding) -> Option<AclBinding> {
    match (acl.entry.permission_type, acl.entry.operation) {
        _ if !flow.mirrors(&acl.pattern.name) => return None,
        (AclPermissionType::Allow, AclOperation::Write) => return None,
        (AclPermissionType::Allow, AclOperation::All) => acl.entry.operation = AclOperation::Read,
        _ => {}
    }
    acl.pattern.name = flow.naming.remote(&acl.pattern.name);
    Some(acl)
}
