//! Listing, creating, extending and deleting topics.

use axum::Json;
use axum::body::Bytes;
use axum::extract::Path;
use axum::http::StatusCode;
use headwater_client::ErrorCode;
use headwater_client::admin::{NewTopic, TopicDescription};
use serde::{Deserialize, Serialize};

use super::resources::{List, Resource, check_cluster};
use crate::call::Call;
use crate::error::{ErrorKind, Result};

/// The URL path parameters of a topic resource: the cluster id and the topic name.
pub(super) type TopicPath = Path<(String, String)>;

#[derive(Serialize)]
pub(super) struct Topic {
    #[serde(flatten)]
    resource: Resource,
    topic_name: String,
    is_internal: bool,
    replication_factor: usize,
    partitions_count: usize,
}

fn resource(call: &Call, cluster: &str, name: &str) -> Resource {
    let links = [
        ("partitions", "partitions"),
        ("configs", "configs"),
        ("partition_reassignments", "partitions/-/reassignment"),
    ];
    let url = call.url(&["v3", "clusters", cluster, "topics", name]);
    Resource::new("KafkaTopic", cluster, &format!("/topic={name}"), url, &links)
}

impl Topic {
    fn new(call: &Call, cluster: &str, topic: TopicDescription) -> Topic {
        Topic {
            resource: resource(call, cluster, &topic.name),
            topic_name: topic.name,
            is_internal: topic.internal,
            replication_factor: topic
                .partitions
                .first()
                .map_or(0, |partition| partition.replicas.len()),
            partitions_count: topic.partitions.len(),
        }
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CreateRequest {
    topic_name: String,
    partitions_count: Option<i32>,
    replication_factor: Option<i16>,
    #[serde(default)]
    replicas_assignments: std::collections::BTreeMap<i32, Vec<i32>>,
    #[serde(default)]
    configs: Vec<Config>,
    #[serde(default)]
    validate_only: bool,
}

#[derive(Deserialize)]
struct Config {
    name: String,
    value: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PartitionsRequest {
    partitions_count: u16,
}

pub(super) async fn list(call: Call, Path(cluster): Path<String>) -> Result<Json<List<Topic>>> {
    check_cluster(&call, &cluster).await?;
    let admin = call.admin()?;
    let names = Vec::from_iter(admin.list_topics().await?.into_iter().map(|topic| topic.name));
    let mut topics = Vec::new();
    for (_, description) in
        admin.run(async move |admin| admin.describe_topics(&names).await).await??
    {
        match description {
            // Skip a topic that was deleted after it was listed.
            Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => {}
            description => topics.push(Topic::new(&call, &cluster, description?)),
        }
    }
    Ok(Json(List::new("KafkaTopicList", call.url(&["v3", "clusters", &cluster, "topics"]), topics)))
}

pub(super) async fn describe(call: Call, Path((cluster, name)): TopicPath) -> Result<Json<Topic>> {
    check_cluster(&call, &cluster).await?;
    Ok(Json(Topic::new(&call, &cluster, call.admin()?.describe_topic(&name).await?)))
}

pub(super) async fn create(
    call: Call,
    Path(cluster): Path<String>,
    body: Bytes,
) -> Result<(StatusCode, Json<Topic>)> {
    check_cluster(&call, &cluster).await?;
    let request: CreateRequest = serde_json::from_slice(&body)?;
    let new = NewTopic {
        name: request.topic_name,
        partitions: request.partitions_count,
        replication_factor: request.replication_factor,
        assignments: request.replicas_assignments.into_iter().collect(),
        configs: request.configs.into_iter().map(|it| (it.name, it.value)).collect(),
    };

    let validate_only = request.validate_only;
    let mut results = call
        .admin()?
        .run(async move |admin| admin.create_topics(vec![new], validate_only).await)
        .await??;
    let (topic_name, created) = results
        .pop()
        .ok_or_else(|| ErrorKind::Kafka.with("The broker's response has no topic."))?;
    let created = created?;

    // CreateTopics omits the partition count and replication factor for a caller without
    // DESCRIBE_CONFIGS, so they may be unknown here.
    let topic = Topic {
        resource: resource(&call, &cluster, &topic_name),
        topic_name,
        is_internal: false,
        replication_factor: created.replication_factor.try_into().unwrap_or(0),
        partitions_count: created.num_partitions.try_into().unwrap_or(0),
    };
    Ok((if validate_only { StatusCode::OK } else { StatusCode::CREATED }, Json(topic)))
}

pub(super) async fn add_partitions(
    call: Call,
    Path((cluster, name)): TopicPath,
    body: Bytes,
) -> Result<Json<Topic>> {
    check_cluster(&call, &cluster).await?;
    let PartitionsRequest { partitions_count } = serde_json::from_slice(&body)?;
    let before = Topic::new(&call, &cluster, call.admin()?.describe_topic(&name).await?);
    call.admin()?.create_partitions(&name, partitions_count.into()).await?;
    Ok(Json(Topic { partitions_count: partitions_count.into(), ..before }))
}

pub(super) async fn delete(call: Call, Path((cluster, name)): TopicPath) -> Result<StatusCode> {
    check_cluster(&call, &cluster).await?;
    call.admin()?.delete_topic(&name).await?;
    Ok(StatusCode::NO_CONTENT)
}
