//! The console's HTTP handlers for reassigning the partitions of one topic.

use std::collections::HashMap;

use axum::Json;
use axum::extract::Path;
use axum::http::StatusCode;
use headwater_base::{AclOperation, Resource};
use headwater_client::{Admin, ErrorCode, TopicPartition};
use headwater_health::View;
use headwater_operations::placement::plan_topic;

use super::DONE;
use crate::api::*;
use crate::console::Call;
use crate::error::Result;
use crate::kafka::{TopicMetadata, all, partition, partitions_of};

/// The number of partitions per reassignment request. The controller rejects a request that needs
/// more than 10,000 metadata records.
const MAX_PARTITIONS_PER_REQUEST: usize = 1_000;

/// The replicas of the partitions that can move. New replicas copy from the leader, and without one
/// the move could neither finish nor be cancelled.
fn movable_replicas(topic: TopicMetadata) -> HashMap<i32, Vec<i32>> {
    let led = topic.partitions.into_iter().filter(|it| it.leader_id >= 0);
    led.map(|it| (it.partition_index, it.replica_nodes)).collect()
}

pub(super) async fn ongoing(
    call: Call,
    Path(name): Path<String>,
) -> Result<Json<Vec<ReplicaChange>>> {
    let partitions = Vec::from_iter(partitions_of(&call.kafka.topic(&name).await?));
    let list =
        async move |admin: &Admin| admin.list_partition_reassignments(Some(&partitions)).await;
    let listed = call.kafka.run_as((AclOperation::Describe, Resource::Cluster), list).await?;
    let changes = listed.into_iter().map(|(name, it)| {
        let without = |excluded: &[i32]| {
            it.replicas.iter().copied().filter(|id| !excluded.contains(id)).collect()
        };
        ReplicaChange {
            partition: name.partition.0,
            old: without(&it.adding_replicas),
            new: without(&it.removing_replicas),
        }
    });
    Ok(Json(changes.collect()))
}

pub(super) async fn preview(
    call: Call,
    Path(name): Path<String>,
    Json(target): Json<ReassignmentTarget>,
) -> Result<Json<Vec<ReplicaChange>>> {
    let mut current = movable_replicas(call.kafka.topic(&name).await?);
    let metadata = call.kafka.metadata(Some(vec![name.clone()])).await?;
    let view =
        call.kafka.run(async move |admin: &Admin| View::of_brokers(admin, &metadata).await).await?;

    let mut brokers = view.brokers();
    if let Some(absent) = target.brokers.iter().find(|id| !brokers.contains(id)) {
        return Err(ApiError::invalid(format!("Broker {absent} is down or does not exist.")));
    }

    brokers.retain(|id| target.brokers.contains(id));
    if !(1..=brokers.len()).contains(&target.replication_factor) {
        return Err(ApiError::invalid(format!(
            "The replication factor must be between 1 and the number of chosen brokers, {}.",
            brokers.len()
        )));
    }

    let changes = plan_topic(&view, &name, &brokers, target.replication_factor)
        .into_iter()
        .filter_map(|(name, new)| {
            Some(ReplicaChange {
                partition: name.partition.0,
                old: current.remove(&name.partition.0)?,
                new,
            })
        });
    Ok(Json(changes.collect()))
}

pub(super) async fn start(
    call: Call,
    Path(name): Path<String>,
    Json(changes): Json<Vec<ReplicaChange>>,
) -> Result<StatusCode> {
    let topic = call.kafka.topic(&name).await?;
    let mut leaderless = topic.partitions.iter().filter(|it| it.leader_id < 0);
    if let Some(it) =
        leaderless.find(|it| changes.iter().any(|change| change.partition == it.partition_index))
    {
        let message = format!(
            "Partition {} has no leader, so its records cannot be copied. Move it when its broker \
             is back.",
            it.partition_index
        );
        return Err(ApiError::new(ErrorKind::Conflict, message));
    }

    let current = movable_replicas(topic);
    if let Some(stale) =
        changes.iter().find(|change| current.get(&change.partition) != Some(&change.old))
    {
        let message = format!(
            "The replicas of partition {} have changed since the preview.",
            stale.partition
        );
        return Err(ApiError::new(ErrorKind::Conflict, message));
    }
    alter(
        &call,
        changes.into_iter().map(|it| (partition(&name, it.partition), Some(it.new))).collect(),
    )
    .await
}

pub(super) async fn cancel(call: Call, Path(name): Path<String>) -> Result<StatusCode> {
    let topic = call.kafka.topic(&name).await?;
    alter(&call, partitions_of(&topic).map(|partition| (partition, None)).collect()).await
}

async fn alter(call: &Call, moves: Vec<(TopicPartition, Option<Vec<i32>>)>) -> Result<StatusCode> {
    let work = async move |admin: &Admin| {
        for moves in moves.chunks(MAX_PARTITIONS_PER_REQUEST) {
            let mut outcomes = admin.alter_partition_reassignments(moves.to_vec(), true).await?;
            outcomes.retain(|(_, it)| {
                !it.as_ref().is_err_and(|error| error.is(ErrorCode::NoReassignmentInProgress))
            });
            all(outcomes)?;
        }
        Ok(DONE)
    };
    call.kafka.run_as((AclOperation::Alter, Resource::Cluster), work).await
}
