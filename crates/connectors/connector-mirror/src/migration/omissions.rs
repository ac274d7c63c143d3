//! Builds notes for the user on what the migration does not copy, such as omitted topics.

use headwater_client::Target;
use headwater_client::messages::describe_groups_request::DescribeGroupsRequest;
use headwater_connector_api::Result;

use crate::cluster::Cluster;
use crate::flow::Flow;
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
        && process_count(admins, name).await? > 1
    {
        notes.push(format!(
            "Another process also runs the mirror {name}. Only one of them copies, with its own \
             options; the other is a standby. To mirror other topics at the same time, add --set \
             name=NAME."
        ));
    }

    Ok(notes)
}

/// The number of running mirror processes, counted as the members of the embedded Connect workers'
/// group.
async fn process_count(admins: &Admins, connector: &str) -> Result<usize> {
    let group = format!("headwater-connector-{connector}");
    let request =
        DescribeGroupsRequest { groups: vec![group.clone()], ..DescribeGroupsRequest::default() };
    let response = admins
        .target
        .run(async move |admin| admin.call(&Target::Group(group), &request).await)
        .await;
    let groups = response.flatten().map_err(|error| Cluster::Target.error(error))?.groups;
    // Count members only while the group is stable, because during a rebalance it can still include
    // a killed process.
    Ok(groups.iter().filter(|it| it.group_state == "Stable").map(|it| it.members.len()).sum())
}
