//! The REST Proxy's v2 endpoints that list and describe brokers, topics and partitions.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::Path;
use headwater_client::admin::{OffsetSpec, PartitionDescription};
use headwater_client::{PartitionIndex, TopicPartition};
use serde::Serialize;

use crate::call::{Call, no_partition};
use crate::error::Result;

#[derive(Serialize)]
pub(super) struct Brokers {
    brokers: Vec<i32>,
}

#[derive(Serialize)]
pub(super) struct Topic {
    name: String,
    configs: BTreeMap<String, Option<String>>,
    partitions: Vec<Partition>,
}

#[derive(Serialize)]
pub(super) struct Partition {
    partition: i32,
    leader: i32,
    replicas: Vec<Replica>,
}

#[derive(Serialize)]
struct Replica {
    broker: i32,
    leader: bool,
    in_sync: bool,
}

#[derive(Serialize)]
pub(super) struct OffsetRange {
    beginning_offset: i64,
    end_offset: i64,
}

impl From<&PartitionDescription> for Partition {
    fn from(it: &PartitionDescription) -> Partition {
        let replica = |&broker| Replica {
            broker,
            leader: it.leader == Some(broker),
            in_sync: it.isr.contains(&broker),
        };
        Partition {
            partition: it.index,
            leader: it.leader.unwrap_or(-1),
            replicas: it.replicas.iter().map(replica).collect(),
        }
    }
}

async fn describe_partitions(call: &Call, topic: &str) -> Result<Vec<Partition>> {
    Ok(call.admin()?.describe_topic(topic).await?.partitions.iter().map(Partition::from).collect())
}

pub(super) async fn describe_partition(call: &Call, topic: &str, index: i32) -> Result<Partition> {
    let partitions = describe_partitions(call, topic).await?;
    partitions
        .into_iter()
        .find(|it| it.partition == index)
        .ok_or_else(|| no_partition(topic, index))
}

pub(super) async fn brokers(call: Call) -> Result<Json<Brokers>> {
    let cluster = call.admin()?.describe_cluster().await?;
    Ok(Json(Brokers { brokers: cluster.brokers.iter().map(|broker| broker.id).collect() }))
}

pub(super) async fn topics(call: Call) -> Result<Json<Vec<String>>> {
    Ok(Json(call.admin()?.list_topics().await?.into_iter().map(|topic| topic.name).collect()))
}

pub(super) async fn topic(call: Call, Path(name): Path<String>) -> Result<Json<Topic>> {
    let partitions = describe_partitions(&call, &name).await?;
    let configs = call
        .admin()?
        .topic_config(&name)
        .await?
        .into_iter()
        .map(|it| (it.name, it.value))
        .collect();
    Ok(Json(Topic { name, configs, partitions }))
}

pub(super) async fn partitions(
    call: Call,
    Path(topic): Path<String>,
) -> Result<Json<Vec<Partition>>> {
    describe_partitions(&call, &topic).await.map(Json)
}

pub(super) async fn partition(
    call: Call,
    Path((topic, index)): Path<(String, i32)>,
) -> Result<Json<Partition>> {
    describe_partition(&call, &topic, index).await.map(Json)
}

pub(super) async fn offsets(
    call: Call,
    Path((topic, index)): Path<(String, i32)>,
) -> Result<Json<OffsetRange>> {
    describe_partition(&call, &topic, index).await?;
    let partition = TopicPartition { topic, partition: PartitionIndex(index) };
    let beginning_offset = list_offset(&call, &partition, OffsetSpec::Earliest).await?;
    Ok(Json(OffsetRange {
        beginning_offset,
        end_offset: list_offset(&call, &partition, OffsetSpec::Latest).await?,
    }))
}

async fn list_offset(call: &Call, partition: &TopicPartition, spec: OffsetSpec) -> Result<i64> {
    let listed = call.admin()?.list_offsets(vec![(partition.clone(), spec)]).await?.pop();
    let (_, listed) =
        listed.ok_or_else(|| no_partition(&partition.topic, partition.partition.0))?;
    Ok(listed?.offset)
}
