//! Builds notes for the user on what the migration does not copy, such as omitted topics.

use headwater_client::ErrorCode;
use headwater_client::admin::{
    AclBindingFilter, AclOperation, AclPermissionType, AclResourceType, PatternType,
};
use headwater_connector_api::Result;

use crate::cluster::Cluster;
use crate::flow::Flow;
use crate::source::processes::{has_opposite_mirror, process_count};
use crate::source::topics::Admins;

pub(super) async fn list(flow: &Flow, admins: &Admins) -> Result<Vec<String>> {
    let mut notes = Vec::new();
    let topics = admins.source.list_topics().await.map_err(|error| Cluster::Source.error(error))?;
    let mut omitted = Vec::from_iter(topics.into_iter().map(|topic| topic.name));
    omitted.retain(|name| !flow.mirrors(name));
    omitted.sort();
    if !omitted.is_empty() {
        notes.push(format!("These topics are not mirrored: {}.", omitted.join(", ")));
    }

    if !may_describe_source(admins).await? {
        notes.push(
            "Topics and groups may be missing: the source's user lacks DESCRIBE on the cluster, and \
             the brokers list only those that it may describe."
                .to_owned(),
        );
    }

    if flow.naming.is_identity && has_opposite_mirror(admins).await? {
        notes.push(
            "Another mirror copies from the target to the source. A topic that both select would \
             be copied back and forth without end; use --prefix, or other topics."
                .to_owned(),
        );
    }

    let given = &flow.config.properties;
    let copies_acls = given.get("sync.topic.acls.enabled").is_none_or(|it| it.trim() == "true");
    let acls = if copies_acls { "ACLs other than those to read topics" } else { "ACLs" };
    notes.push(format!("Users, quotas, group settings and {acls} are not mirrored."));

    if !flow.is_migration() {
        notes.push(
            "The target's records are not checked, because of transforms or \
             migration.enabled=false."
                .to_owned(),
        );
    }

    if let Some(name) = given.get("name")
        && process_count(admins, Cluster::Target, name).await? > 1
    {
        notes.push(format!(
            "Another process also runs the mirror {name}. Only one of them copies, with its own \
             options; the other is a standby. To mirror other topics at the same time, add --set \
             name=NAME."
        ));
    }

    Ok(notes)
}

/// Whether the source's user has DESCRIBE on the cluster, which DescribeAcls needs too.
async fn may_describe_source(admins: &Admins) -> Result<bool> {
    let filter = AclBindingFilter {
        resource_type: AclResourceType::Cluster,
        name: None,
        pattern_type: PatternType::Any,
        principal: None,
        host: None,
        operation: AclOperation::Any,
        permission_type: AclPermissionType::Any,
    };
    let described = admins.source.run(async move |admin| admin.describe_acls(&filter).await).await;
    let described = described.map_err(|error| Cluster::Source.error(error))?;
    Ok(!described.is_err_and(|error| error.is(ErrorCode::ClusterAuthorizationFailed)))
}
