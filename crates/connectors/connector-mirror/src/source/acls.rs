//! Copies the ACLs of topics by MirrorMaker 2's rules: only literal names, no permission to write, and none is ever deleted.

use headwater_client::ErrorCode;
use headwater_client::admin::{
    AclBinding, AclBindingFilter, AclOperation, AclPermissionType, AclResourceType, PatternType,
};
use headwater_connector_api::Result;

use super::topics::Admins;
use crate::cluster::Cluster;
use crate::flow::Flow;

pub(super) async fn sync(flow: &Flow, admins: &Admins) -> Result<()> {
    let filter = AclBindingFilter {
        resource_type: AclResourceType::Topic,
        name: None,
        pattern_type: PatternType::Literal,
        principal: None,
        host: None,
        operation: AclOperation::Any,
        permission_type: AclPermissionType::Any,
    };
    let described =
        match admins.source.run(async move |admin| admin.describe_acls(&filter).await).await.flatten() {
            Err(error) if error.is(ErrorCode::SecurityDisabled) => return Ok(()),
            outcome => {
                flow.tolerate(Cluster::Source, "Cannot read ACLs (sync.topic.acls.enabled)", outcome)?
            }
        };
    let acls = Vec::from_iter(described.into_iter().flatten().filter_map(|acl| of_target(flow, acl)));
    if acls.is_empty() {
        return Ok(());
    }
    let count = acls.len();
    let created = admins.target.run(async move |admin| {
        admin.create_acls(acls).await?.into_iter().try_for_each(|(_, outcome)| outcome)
    });
    let created = created.await.flatten().inspect(|()| tracing::info!(count, "copied ACLs to the target"));
    flow.tolerate(Cluster::Target, "Cannot create ACLs (sync.topic.acls.enabled)", created).map(drop)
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
