//! Finds other processes of `headwater mirror` by the groups of their embedded Connect workers.

use headwater_client::Target;
use headwater_client::messages::describe_groups_request::DescribeGroupsRequest;
use headwater_connector_api::Result;

use super::topics::Admins;
use crate::cluster::Cluster;

/// The alias of a source whose topics keep their names. Source offsets are stored under the alias,
/// so it must be unique per source and independent of broker addresses.
pub(crate) fn default_alias(cluster_id: &str) -> String {
    let id = cluster_id.replace(|it: char| !it.is_ascii_alphanumeric() && it != '_', "-");
    format!("cluster-{id}")
}

pub(crate) fn default_name(alias: &str) -> String {
    format!("mirror-{alias}")
}

/// Whether a mirror with unchanged names runs from the target to the source.
pub(crate) async fn has_opposite_mirror(admins: &Admins) -> Result<bool> {
    let target = admins.target.describe_cluster().await;
    let alias = default_alias(&target.map_err(|error| Cluster::Target.error(error))?.id);
    Ok(process_count(admins, Cluster::Source, &default_name(&alias)).await? > 0)
}

/// The number of running mirror processes that write to a cluster, counted as the members of the embedded Connect workers'
/// group.
pub(crate) async fn process_count(
    admins: &Admins,
    cluster: Cluster,
    connector: &str,
) -> Result<usize> {
    let group = format!("headwater-connector-{connector}");
    let request =
        DescribeGroupsRequest { groups: vec![group.clone()], ..DescribeGroupsRequest::default() };
    let response = admins
        .of(cluster)
        .1
        .run(async move |admin| admin.call(&Target::Group(group), &request).await)
        .await;
    let groups = response.flatten().map_err(|error| cluster.error(error))?.groups;
    // Count members only while the group is stable, because during a rebalance it can still include
    // a killed process.
    Ok(groups.iter().filter(|it| it.group_state == "Stable").map(|it| it.members.len()).sum())
}
