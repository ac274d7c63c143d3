//! Listing, creating, growing, emptying and deleting topics.

use axum::Json;
use axum::extract::{Path, Query};
use axum::http::StatusCode;
use headwater_base::config::delete_protection;
use headwater_base::{AclOperation, Resource};
use headwater_client::Admin;
use headwater_client::admin::{NewPartitions, NewTopic};

use super::DONE;
use super::sql::require_no_owner;
use crate::api::*;
use crate::console::Call;
use crate::error::Result;
use crate::history::Scope;
use crate::kafka::{TopicMetadata, all, is_internal, name_of, partition, partitions_of};

pub(super) async fn list(call: Call) -> Result<Json<Vec<TopicName>>> {
    let describe = |topic: &TopicMetadata| {
        let led = || topic.partitions.iter().filter(|it| it.leader_id >= 0);
        TopicName {
            name: name_of(topic).to_owned(),
            internal: is_internal(topic),
            partitions: topic.partitions.len(),
            replication_factor: topic.partitions.first().map_or(0, |it| it.replica_nodes.len()),
            offline_partitions: topic.partitions.len() - led().count(),
            under_replicated_partitions: led()
                .filter(|it| it.isr_nodes.len() < it.replica_nodes.len())
                .count(),
        }
    };
    Ok(Json(call.kafka.metadata(None).await?.topics.iter().map(describe).collect()))
}

pub(super) async fn create(call: Call, Json(request): Json<CreateTopic>) -> Result<StatusCode> {
    let CreateTopic { name, partitions, replication_factor, settings, validate_only } = request;
    let configs = settings.into_iter().flatten().map(|(name, value)| (name, Some(value))).collect();
    let topic = NewTopic { partitions, replication_factor, configs, ..NewTopic::new(&name) };
    let work = async move |admin: &Admin| {
        all(admin.create_topics(vec![topic], validate_only == Some(true)).await?)
    };
    call.kafka.run_as((AclOperation::Create, Resource::Topic(&name)), work).await?;
    if validate_only != Some(true) {
        wait_for(&call, &name, |topic| {
            topic.is_some_and(|topic| topic.partitions.iter().all(|it| it.leader_id >= 0))
        })
        .await;
    }
    Ok(DONE)
}

/// Waits briefly until a topic change is visible in the metadata, so that the next page shows it.
/// Brokers apply a change after the controller has confirmed it.
async fn wait_for(call: &Call, name: &str, is_visible: impl Fn(Option<TopicMetadata>) -> bool) {
    let wait = async {
        while !is_visible(call.kafka.topic(name).await.ok()) {
            tokio::time::sleep(std::time::Duration::from_millis(50)).await;
        }
    };
    let _ = tokio::time::timeout(std::time::Duration::from_secs(3), wait).await;
}

pub(super) async fn delete(call: Call, Path(name): Path<String>) -> Result<StatusCode> {
    require_no_owner(&call, &name).await?;

    let names = [name.clone()];
    let work = async move |admin: &Admin| all(admin.delete_topics(&names).await?);
    call.kafka.run_as((AclOperation::Delete, Resource::Topic(&name)), work).await?;
    wait_for(&call, &name, |topic| topic.is_none()).await;
    Ok(DONE)
}

pub(super) async fn add_partitions(
    call: Call,
    Path(name): Path<String>,
    Json(request): Json<AddPartitions>,
) -> Result<StatusCode> {
    require_no_owner(&call, &name).await?;

    let partitions = NewPartitions { topic: name.clone(), total: request.total, assignments: None };
    let work =
        async move |admin: &Admin| all(admin.create_partitions(vec![partitions], false).await?);
    call.kafka.run_as((AclOperation::Alter, Resource::Topic(&name)), work).await?;
    wait_for(&call, &name, |topic| {
        topic.is_some_and(|topic| topic.partitions.len() as i32 >= request.total)
    })
    .await;
    Ok(DONE)
}

pub(super) async fn empty(
    call: Call,
    Path(name): Path<String>,
    Json(request): Json<EmptyTopic>,
) -> Result<StatusCode> {
    let topic = call.kafka.topic(&name).await?;
    require_no_owner(&call, &name).await?;

    let mut partitions: Vec<_> = partitions_of(&topic).collect();
    if let Some(chosen) = request.partitions {
        if let Some(absent) =
            chosen.iter().find(|index| !partitions.contains(&partition(&name, **index)))
        {
            return Err(ApiError::invalid(format!("The topic {name} has no partition {absent}.")));
        }
        partitions.retain(|it| chosen.contains(&it.partition.0));
    }

    // In DeleteRecords, offset -1 means the high watermark.
    let work = async move |admin: &Admin| {
        all(admin.delete_records(partitions.into_iter().map(|it| (it, -1)).collect()).await)
    };
    match call.kafka.run_as((AclOperation::Delete, Resource::Topic(&name)), work).await {
        Err(error) if error.kafka_code.as_deref() == Some("POLICY_VIOLATION") => {
            Err(ApiError { message: why_records_stay(&call, &name).await, ..error })
        }
        outcome => outcome.map(|()| DONE),
    }
}

/// Explains a POLICY_VIOLATION of DeleteRecords, whose response has no message.
async fn why_records_stay(call: &Call, topic: &str) -> String {
    const POLICY: &str = "Records can be deleted only if cleanup.policy includes delete";
    const SETTING: &str = delete_protection::SETTING;

    let Ok(settings) = call.kafka.admin.topic_config(topic).await else {
        return format!("{POLICY}, and {SETTING} is not true.");
    };
    let value = settings.iter().find(|it| it.name == SETTING).and_then(|it| it.value.as_deref());
    match delete_protection::is_enabled(value) {
        true => delete_protection::refusal(topic),
        false => format!("{POLICY}."),
    }
}

pub(super) async fn history(
    call: Call,
    Path(name): Path<String>,
    Query(query): Query<HistoryQuery>,
) -> Result<Json<Chart>> {
    call.kafka.topic(&name).await?;
    let mut chart =
        call.console.history.chart((Scope::Topic, &name), &["records_in", "size_bytes"], &query);
    // Hide the topic's size history from a user who lacks DESCRIBE on the cluster, because the
    // sizes come from DescribeLogDirs.
    if !call.caller.may(AclOperation::Describe, headwater_host::Resource::Cluster).await? {
        chart.series[1].values.fill(None);
    }
    Ok(Json(chart))
}
