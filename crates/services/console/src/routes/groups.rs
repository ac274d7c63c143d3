//! The console's HTTP handlers for consumer groups: lag, members, rebalances and offset resets.

use std::collections::{BTreeMap, BTreeSet};

use axum::Json;
use axum::extract::{Path, Query};
use axum::http::StatusCode;
use headwater_base::{AclOperation, Resource};
use headwater_client::admin::{CommittedOffset, OffsetReset};
use headwater_client::messages::describe_groups_request::DescribeGroupsRequest;
use headwater_client::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_client::{Admin, Target, TopicPartition};
use headwater_host::audit;

use super::DONE;
use crate::api::*;
use crate::clock::now_ms;
use crate::console::Call;
use crate::error::Result;
use crate::history::Scope;
use crate::kafka::{all, partition, partitions_of};
use crate::lag::{self, GroupState};
use crate::resets::starts_at;

/// Summaries of the groups, the most lagging first.
pub(super) async fn summaries(call: &Call, mut groups: Vec<GroupState>) -> Result<Vec<TopicGroup>> {
    call.console.next_records.measure(&call.kafka, &mut groups).await?;
    let summarize = |group| call.console.history.summarize(group);
    let mut all: Vec<_> = groups
        .iter()
        .map(summarize)
        .map(|(summary, partitions)| TopicGroup { summary, partitions })
        .collect();
    all.sort_by_key(|it| {
        let summary = &it.summary;
        std::cmp::Reverse((summary.is_unavailable(), summary.lag_ms, summary.least_lag()))
    });
    Ok(all)
}

pub(super) async fn list(call: Call) -> Result<Json<Vec<GroupSummary>>> {
    let groups = lag::describe(&call.kafka, lag::list(&call.kafka).await?).await;
    Ok(Json(summaries(&call, groups).await?.into_iter().map(|it| it.summary).collect()))
}

pub(super) async fn of_topic(
    call: Call,
    Path(name): Path<String>,
) -> Result<Json<Vec<TopicGroup>>> {
    call.kafka.topic(&name).await?;
    let mut groups = lag::describe(&call.kafka, lag::list(&call.kafka).await?).await;
    groups.iter_mut().for_each(|group| group.partitions.retain(|key, _| key.topic == name));
    groups.retain(|group| !group.partitions.is_empty());
    summaries(&call, groups).await.map(Json)
}

/// Looks up the broker id of a group's coordinator. Requires `DESCRIBE` on the group, which need
/// not exist.
async fn coordinator(call: &Call, id: &str) -> Result<i32> {
    let request =
        FindCoordinatorRequest { coordinator_keys: vec![id.to_owned()], ..Default::default() };
    let response =
        call.kafka.run(async move |admin: &Admin| admin.call(&Target::Any, &request).await).await?;
    let found = response
        .coordinators
        .first()
        .ok_or_else(|| ApiError::internal("The response names no coordinator."))?;
    ApiError::check(found.error_code)
        .map_err(|error| call.kafka.explain(error, AclOperation::Describe, Resource::Group(id)))?;
    Ok(found.node_id)
}

async fn find(call: &Call, id: &str) -> Result<GroupState> {
    let mut listed = lag::list(&call.kafka).await?;
    listed.retain(|group| group.group_id == id);
    match lag::describe(&call.kafka, listed).await.pop() {
        Some(GroupState { error: Some(error), .. }) => Err(error),
        Some(group) => Ok(group),
        None if call.caller.is_authenticated() => match coordinator(call, id).await {
            Err(error) if error.kind == ErrorKind::Forbidden => Err(error),
            _ => Err(ApiError::not_found(format!("There is no group {id}."))),
        },
        None => Err(ApiError::not_found(format!("There is no group {id}."))),
    }
}

/// Requests the operations that the caller is authorized to perform on a group, as Kafka's bit set.
async fn authorized_operations(call: &Call, group: &GroupState) -> Result<i32> {
    use headwater_client::messages::consumer_group_describe_request::ConsumerGroupDescribeRequest;
    let target = Target::Group(group.id.clone());
    let ids = vec![group.id.clone()];
    let is_consumer = group.kind == "consumer";
    let work = async move |admin: &Admin| {
        Ok(if is_consumer {
            let request = ConsumerGroupDescribeRequest {
                group_ids: ids,
                include_authorized_operations: true,
            };
            admin.call(&target, &request).await?.groups.first().map(|it| it.authorized_operations)
        } else {
            let request =
                DescribeGroupsRequest { groups: ids, include_authorized_operations: true };
            admin.call(&target, &request).await?.groups.first().map(|it| it.authorized_operations)
        })
    };
    Ok(call.kafka.run(work).await?.unwrap_or(i32::MIN))
}

pub(super) async fn one(
    call: Call,
    Query(GroupQuery { id }): Query<GroupQuery>,
) -> Result<Json<Group>> {
    let mut groups = [find(&call, &id).await?];
    call.console.next_records.measure(&call.kafka, &mut groups).await?;
    let [group] = groups;
    let (summary, partitions) = call.console.history.summarize(&group);

    let (coordinator, operations, metadata) = tokio::join!(
        coordinator(&call, &id),
        authorized_operations(&call, &group),
        call.kafka.metadata(Some(Vec::new()))
    );
    let rebalances = match (&coordinator, metadata?.cluster_id) {
        (Ok(node), Some(cluster_id)) => {
            call.console.metrics.rebalances(&cluster_id, *node, &id).await
        }
        _ => None,
    };
    let denied = call.kafka.denied(
        operations.unwrap_or(i32::MIN),
        &[AclOperation::Read, AclOperation::Delete],
        Resource::Group(&id),
    );

    let last_reset = call.console.resets.undoable(&group);
    let members = group.members.into_iter();
    let members = members.map(|it| Member {
        id: it.id,
        instance_id: it.instance_id,
        client_id: it.client_id,
        host: it.host,
    });
    let coordinator = coordinator.ok();
    let assignor = group.assignor;
    Ok(Json(Group {
        summary,
        coordinator,
        assignor,
        members: members.collect(),
        partitions,
        rebalances,
        denied,
        last_reset,
    }))
}

pub(super) async fn history(
    call: Call,
    Query(group): Query<GroupQuery>,
    Query(query): Query<HistoryQuery>,
) -> Result<Json<Chart>> {
    find(&call, &group.id).await?;
    Ok(Json(call.console.history.chart(
        (Scope::Group, &group.id),
        &["lag", "lag_ms", "records_read"],
        &query,
    )))
}

pub(super) async fn delete(
    call: Call,
    Query(GroupQuery { id }): Query<GroupQuery>,
) -> Result<StatusCode> {
    let ids = [id.clone()];
    let work = async move |admin: &Admin| all(admin.delete_groups(&ids).await);
    call.kafka.run_as((AclOperation::Delete, Resource::Group(&id)), work).await.map(|()| DONE)
}

pub(super) async fn preview_reset(
    call: Call,
    Query(GroupQuery { id }): Query<GroupQuery>,
    Json(request): Json<ResetRequest>,
) -> Result<Json<ResetPlan>> {
    let group = find(&call, &id).await?;
    let mut partitions: Vec<_> = match &request.topic {
        Some(topic) => partitions_of(&call.kafka.topic(topic).await?).collect(),
        None => group.partitions.keys().cloned().collect(),
    };
    let is_absent = |index: &&i32| partitions.iter().all(|it| it.partition.0 != **index);
    if let Some(absent) = request.partitions.iter().flatten().find(is_absent) {
        let owner = request.topic.map_or(format!("group {id}"), |name| format!("topic {name}"));
        return Err(ApiError::invalid(format!("The {owner} has no partition {absent}.")));
    }
    partitions.retain(|it| {
        request.partitions.as_ref().is_none_or(|chosen| chosen.contains(&it.partition.0))
    });

    let committed = |key: &_| group.partitions.get(key).and_then(|position| position.committed);
    let shifted = |by: i64| {
        partitions
            .iter()
            .filter_map(|key| Some((key.clone(), committed(key)?.saturating_add(by))))
            .collect()
    };

    // Shifted offsets are computed here, because the admin client's shift supports only consumer
    // groups.
    let (reset, shifted) = match request.target {
        ResetTarget::Start => (Some(OffsetReset::Earliest), BTreeMap::new()),
        ResetTarget::End => (Some(OffsetReset::Latest), BTreeMap::new()),
        ResetTarget::Time { time } => (Some(OffsetReset::Timestamp(time.max(0))), BTreeMap::new()),
        ResetTarget::Offset { offset } => (Some(OffsetReset::Offset(offset.0)), BTreeMap::new()),
        ResetTarget::Shift { by } => (None, shifted(by.0)),
    };
    let work = async move |admin: &Admin| match reset {
        Some(reset) => Ok(admin.plan_offset_reset(&id, &partitions, reset).await?.offsets),
        None => admin.clamp_offsets(shifted).await,
    };
    let offsets = call.kafka.run(work).await?;

    let mut plan =
        ResetPlan { members: group.members.len(), changes: Vec::new(), reads_again: 0, skips: 0 };
    for (key, new) in offsets {
        let old = committed(&key);
        plan.reads_again += old.map_or(0, |old| (old - new).max(0));
        plan.skips += old.map_or(0, |old| (new - old).max(0));
        plan.changes.push(OffsetChange {
            topic: key.topic,
            partition: key.partition.0,
            old: old.map(Int64),
            new: Some(Int64(new)),
        });
    }

    Ok(Json(plan))
}

pub(super) async fn set_offsets(
    call: Call,
    Query(GroupQuery { id }): Query<GroupQuery>,
    Json(SetOffsets { changes }): Json<SetOffsets>,
) -> Result<Json<SetOffsets>> {
    let group = find(&call, &id).await?;
    let conflict = |message| Err(ApiError::new(ErrorKind::Conflict, message));
    if !group.members.is_empty() {
        return conflict(format!(
            "The group {id} has members. Stop them before you change its offsets."
        ));
    }

    let mut offsets = BTreeMap::new();
    for change @ OffsetChange { topic, partition: index, new, .. } in &changes {
        if !starts_at(&group, change) {
            return conflict(format!(
                "The offset in {topic}-{index} has changed meanwhile. Preview the reset again."
            ));
        }
        if new.is_some_and(|new| new.0 < 0) {
            return Err(ApiError::invalid(format!("The offset for {topic}-{index} is negative.")));
        }
        offsets.insert(partition(topic, *index), new.map(|new| new.0));
    }

    // The console audits the offset reset, because a broker cannot distinguish it from a consumer's
    // commit.
    let text = |offset: Option<Int64>| offset.map_or(-1, |it| it.0);
    let targets = changes.iter().map(|OffsetChange { topic, partition, old, new }| {
        format!("{topic}-{partition}={} (was {})", text(*new), text(*old))
    });
    let detail = Vec::from_iter(targets).join(", ");
    call.console.history.expect_reset(&id, &changes);
    let outcome = write_offsets(&call, &group, offsets).await;
    let event = audit::change(
        "ResetOffsets",
        outcome.as_ref().map_or_else(ApiError::status, |()| StatusCode::OK),
    );
    call.caller.audit(event.resource(format!("GROUP {id}")).detail(detail));

    outcome?;
    let inverse = changes.iter().map(|it| OffsetChange { old: it.new, new: it.old, ..it.clone() });
    let undo = SetOffsets { changes: inverse.collect() };
    let user = call.caller.is_authenticated().then(|| call.caller.name().to_owned());
    let reset = LastReset { time: now_ms(), user, undo: undo.clone() };
    call.console.resets.record(&id, &changes, reset);
    Ok(Json(undo))
}

/// Writes a group's offsets. `None` deletes the committed offset, which undoes a reset of a
/// partition that had none.
async fn write_offsets(
    call: &Call,
    group: &GroupState,
    offsets: BTreeMap<TopicPartition, Option<i64>>,
) -> Result<()> {
    let deleted: Vec<_> =
        offsets.iter().filter(|(_, new)| new.is_none()).map(|(key, _)| key.clone()).collect();
    let topics: BTreeSet<_> = deleted.iter().map(|key| key.topic.clone()).collect();
    let id = group.id.clone();
    let is_share = group.is_share();
    let resource = Resource::Group(&group.id);

    if is_share
        && group.partitions.keys().any(|key| topics.contains(&key.topic) && !deleted.contains(key))
    {
        return Err(ApiError::invalid(
            "A share group's offsets can be deleted only for a whole topic.",
        ));
    }

    let set: Vec<_> = offsets.into_iter().filter_map(|(key, new)| Some((key, new?))).collect();
    if !set.is_empty() {
        let id = id.clone();
        let work = async move |admin: &Admin| match is_share {
            true => all(admin.alter_share_group_offsets(&id, set).await?),
            false => all(admin
                .alter_group_offsets(
                    &id,
                    set.into_iter().map(|(key, new)| (key, CommittedOffset::from(new))).collect(),
                )
                .await?),
        };
        call.kafka.run_as((AclOperation::Read, resource), work).await?;
    }

    if !deleted.is_empty() {
        let work = async move |admin: &Admin| match is_share {
            true => all(admin.delete_share_group_offsets(&id, &Vec::from_iter(topics)).await?),
            false => all(admin.delete_group_offsets(&id, &deleted).await?),
        };
        call.kafka.run_as((AclOperation::Delete, resource), work).await?;
    }
    Ok(())
}
