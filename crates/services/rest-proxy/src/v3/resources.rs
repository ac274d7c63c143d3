//! The fields that all REST Proxy v3 resources share (`kind`, `metadata`, `cluster_id` and links),
//! and the top-level cluster resource.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::Path;
use serde::Serialize;

use crate::call::Call;
use crate::error::{ErrorKind, Result};

#[derive(Serialize)]
pub(super) struct Resource {
    kind: &'static str,
    metadata: ResourceMetadata,
    cluster_id: String,
    #[serde(flatten)]
    links: BTreeMap<&'static str, Link>,
}

#[derive(Serialize)]
struct ResourceMetadata {
    #[serde(rename = "self")]
    url: String,
    resource_name: String,
}

#[derive(Serialize)]
struct Link {
    related: String,
}

impl Resource {
    /// Creates a v3 resource. `name` is appended to the cluster's CRN, and `links` pairs each JSON
    /// field name with a path relative to `url`.
    pub(super) fn new(
        kind: &'static str,
        cluster_id: &str,
        name: &str,
        url: String,
        links: &[(&'static str, &str)],
    ) -> Resource {
        let links = links
            .iter()
            .map(|(member, path)| (*member, Link { related: format!("{url}/{path}") }))
            .collect();
        let metadata =
            ResourceMetadata { url, resource_name: format!("crn:///kafka={cluster_id}{name}") };
        Resource { kind, metadata, cluster_id: cluster_id.to_owned(), links }
    }
}

#[derive(Serialize)]
pub(super) struct List<T> {
    kind: &'static str,
    metadata: ListMetadata,
    data: Vec<T>,
}

#[derive(Serialize)]
struct ListMetadata {
    #[serde(rename = "self")]
    url: String,
    /// The link to the next page is always null, because lists are not paginated.
    next: (),
}

impl<T> List<T> {
    pub(super) fn new(kind: &'static str, url: String, data: Vec<T>) -> List<T> {
        List { kind, metadata: ListMetadata { url, next: () }, data }
    }
}

/// Returns 404 unless `id` is this cluster's id, so that a request meant for another cluster cannot
/// change this one.
pub(super) async fn check_cluster(call: &Call, id: &str) -> Result<()> {
    let own = call.admin()?.describe_cluster().await?.id;
    if own != id {
        return Err(ErrorKind::NotFound
            .with(format!("Cluster {id} not found. This server's cluster is {own}.")));
    }
    Ok(())
}

/// Builds the cluster resource. It includes links to unimplemented routes, because generated
/// clients require all links.
async fn describe_cluster(call: &Call) -> Result<Resource> {
    let cluster = call.admin()?.describe_cluster().await?;
    let controller = cluster.controller.map(|id| format!("brokers/{id}"));
    let mut links = vec![
        ("acls", "acls"),
        ("brokers", "brokers"),
        ("broker_configs", "broker-configs"),
        ("consumer_groups", "consumer-groups"),
        ("topics", "topics"),
        ("partition_reassignments", "topics/-/partitions/-/reassignment"),
    ];
    links.extend(controller.as_deref().map(|path| ("controller", path)));
    Ok(Resource::new(
        "KafkaCluster",
        &cluster.id,
        "",
        call.url(&["v3", "clusters", &cluster.id]),
        &links,
    ))
}

pub(super) async fn clusters(call: Call) -> Result<Json<List<Resource>>> {
    let cluster = describe_cluster(&call).await?;
    Ok(Json(List::new("KafkaClusterList", call.url(&["v3", "clusters"]), vec![cluster])))
}

pub(super) async fn cluster(call: Call, Path(id): Path<String>) -> Result<Json<Resource>> {
    check_cluster(&call, &id).await?;
    describe_cluster(&call).await.map(Json)
}
