//! Checks of a StreamsGroupHeartbeat that need no group (`GroupCoordinatorService`).

use std::collections::BTreeSet;

use headwater_base::error_code::ErrorCode;
use headwater_protocol::messages::streams_group_heartbeat_request::{
    StreamsGroupHeartbeatRequest, Subtopology, Topology,
};

use crate::consumer::is_blank;
use crate::state::streams::member::{JOIN_EPOCH, STATIC_LEAVE_EPOCH};

/// The maximum number of subtopologies, because deriving partition counts takes quadratic time in
/// the worst case.
const MAX_SUBTOPOLOGIES: usize = 2_000;
/// The maximum number of task offsets that a member may report, because the coordinator keeps them
/// in memory.
const MAX_TASK_OFFSETS: usize = 100_000;

/// Checks a request before it goes to its coordinator.
///
/// # Errors
/// INVALID_REQUEST or STREAMS_INVALID_TOPOLOGY with a message, which is Kafka's where Kafka has the
/// check.
pub fn check_heartbeat(request: &StreamsGroupHeartbeatRequest) -> Result<(), (ErrorCode, String)> {
    if let Some(message) = unsupported(request).or_else(|| invalid(request)) {
        return Err((ErrorCode::InvalidRequest, message));
    }
    match request.topology.as_ref().and_then(invalid_topology) {
        Some(message) => Err((ErrorCode::StreamsInvalidTopology, message)),
        None => Ok(()),
    }
}

fn first_violated(rules: &[(bool, &str)]) -> Option<String> {
    rules.iter().find(|(is_violated, _)| *is_violated).map(|(_, message)| (*message).to_owned())
}

fn unsupported(request: &StreamsGroupHeartbeatRequest) -> Option<String> {
    let mut subtopologies = request.topology.iter().flat_map(|topology| &topology.subtopologies);
    let has_regex = subtopologies.any(|it| !it.source_topic_regex.is_empty());
    has_regex.then(|| "Regular expressions for source topics are not supported yet.".to_owned())
}

fn invalid(request: &StreamsGroupHeartbeatRequest) -> Option<String> {
    let epoch = request.member_epoch;
    let joins = request.member_epoch == JOIN_EPOCH;
    let lists = [&request.active_tasks, &request.standby_tasks, &request.warmup_tasks];
    let [active, standby, warmup] =
        lists.map(|list| joins && list.as_ref().is_none_or(|it| !it.is_empty()));
    let offsets = [&request.task_offsets, &request.task_end_offsets]
        .into_iter()
        .flatten()
        .map(Vec::len)
        .max();

    let rules = [
        (is_blank(&request.member_id), "MemberId can't be empty."),
        (is_blank(&request.group_id), "GroupId can't be empty."),
        (request.instance_id.as_deref().is_some_and(is_blank), "InstanceId can't be empty."),
        (request.rack_id.as_deref().is_some_and(is_blank), "RackId can't be empty."),
        (
            joins && request.rebalance_timeout_ms == -1,
            "RebalanceTimeoutMs must be provided in first request.",
        ),
        (active, "ActiveTasks must be empty when (re-)joining."),
        (standby, "StandbyTasks must be empty when (re-)joining."),
        (warmup, "WarmupTasks must be empty when (re-)joining."),
        (joins && request.topology.is_none(), "Topology must be non-null when (re-)joining."),
        (epoch == STATIC_LEAVE_EPOCH && request.instance_id.is_none(), "InstanceId can't be null."),
        (
            lists.iter().any(|list| list.is_some() != lists[0].is_some()),
            "If one task-type is non-null, all must be non-null.",
        ),
        (!joins && request.topology.is_some(), "Topology can only be provided when (re-)joining."),
    ];

    if epoch < STATIC_LEAVE_EPOCH {
        Some(format!("MemberEpoch is {epoch}, but must be greater than or equal to -2."))
    } else if offsets > Some(MAX_TASK_OFFSETS) {
        Some(format!("A member can report the offsets of at most {MAX_TASK_OFFSETS} tasks."))
    } else {
        first_violated(&rules)
    }
}

fn invalid_topology(topology: &Topology) -> Option<String> {
    if topology.epoch < 0 {
        return Some("Topology epoch must be non-negative.".to_owned());
    }
    if topology.subtopologies.len() > MAX_SUBTOPOLOGIES {
        return Some(format!("A topology can have at most {MAX_SUBTOPOLOGIES} subtopologies."));
    }
    let mut ids = BTreeSet::new();
    if let Some(duplicate) =
        topology.subtopologies.iter().find(|it| !ids.insert(&it.subtopology_id))
    {
        return Some(format!("Subtopology {} is defined twice.", duplicate.subtopology_id));
    }
    topology.subtopologies.iter().find_map(invalid_subtopology)
}

fn invalid_subtopology(subtopology: &Subtopology) -> Option<String> {
    if let Some(topic) =
        subtopology.state_changelog_topics.iter().find(|topic| topic.partitions != 0)
    {
        return Some(format!(
            "Changelog topic {} must have an undefined partition count, but it is set to {}.",
            topic.name, topic.partitions
        ));
    }
    if let Some(topic) =
        subtopology.repartition_source_topics.iter().find(|topic| topic.partitions < 0)
    {
        return Some(format!("Repartition topic {} has a negative partition count.", topic.name));
    }
    let exist = |indexes: &[i16], len| {
        indexes.iter().all(|index| usize::try_from(*index).is_ok_and(|it| it < len))
    };
    let valid = subtopology.copartition_groups.iter().all(|group| {
        exist(&group.source_topics, subtopology.source_topics.len())
            && exist(&group.repartition_source_topics, subtopology.repartition_source_topics.len())
    });
    let id = &subtopology.subtopology_id;
    (!valid).then(|| {
        format!(
            "A copartition group of subtopology {id} refers to a topic that it does not consume."
        )
    })
}
