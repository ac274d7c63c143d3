//! `--describe`: fetches the groups' state, members and offsets.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::{PartitionIndex, TopicPartition};
use headwater_client::admin::{CommittedOffset, GroupDescription, IsolationLevel, OffsetSpec};
use headwater_client::{Admin, Target};
use headwater_protocol::Reader;
use headwater_protocol::data::consumer_protocol_assignment::ConsumerProtocolAssignment;
use headwater_protocol::messages::consumer_group_describe_response::Assignment;
use headwater_protocol::messages::find_coordinator_request::FindCoordinatorRequest;

use super::print;
use crate::concurrent::try_join_all;
use crate::console::{Console, Stop, Thrown};
use crate::format::Format;
use crate::jopt::OptionSet;

/// How many groups are asked for their offsets at a time.
const CONCURRENT_GROUPS: usize = 64;

/// The printed fields of a group.
pub(super) struct Group {
    pub id: String,
    pub state: String,
    pub assignor: String,
    pub epoch: Option<i32>,
    pub assignment_epoch: Option<i32>,
    pub members: Vec<Member>,
}

/// The printed fields of a member.
pub(super) struct Member {
    pub id: String,
    pub instance_id: String,
    pub client_id: String,
    pub host: String,
    pub assignment: Vec<TopicPartition>,
    pub target: Vec<TopicPartition>,
    pub epoch: Option<i32>,
    pub upgraded: Option<bool>,
}

/// A row of the offsets table.
pub(super) struct OffsetRow {
    pub partition: TopicPartition,
    pub committed: Option<CommittedOffset>,
    pub end: Option<i64>,
    /// The member id, host and client id of the partition's owner.
    pub member: Option<(String, String, String)>,
}

pub(super) async fn describe(
    admin: &Admin,
    options: &OptionSet<'_>,
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    let names = super::groups(admin, options).await?;
    let mut groups: BTreeMap<String, Group> = BTreeMap::new();
    for (name, found) in admin.describe_consumer_groups(&names).await {
        let group = found.map_err(Thrown::from).and_then(|found| group_of(&name, found));
        let group =
            group.map_err(|thrown| thrown.wrapped("java.util.concurrent.ExecutionException"))?;
        groups.insert(name, group);
    }

    let verbose = options.has("verbose");
    if options.has("members") {
        print::members(&groups, verbose, format, console);
    } else if options.has("state") {
        let mut coordinators = Vec::new();
        for group in groups.values() {
            coordinators.push(coordinator(admin, &group.id).await?);
        }
        print::states(&groups, &coordinators, verbose, format, console);
    } else {
        let rows = offset_rows(admin, &Vec::from_iter(groups.values())).await?;
        print::offsets(&groups, &rows, verbose, format, console);
    }
    Ok(())
}

fn group_of(name: &str, found: GroupDescription) -> Result<Group, Thrown> {
    match found {
        GroupDescription::Consumer(group) => Ok(Group {
            id: name.to_owned(),
            state: group.group_state,
            assignor: group.assignor_name,
            epoch: Some(group.group_epoch),
            assignment_epoch: Some(group.assignment_epoch),
            members: group
                .members
                .into_iter()
                .map(|member| Member {
                    id: member.member_id,
                    instance_id: member.instance_id.unwrap_or_default(),
                    client_id: member.client_id,
                    host: member.client_host,
                    assignment: named(&member.assignment),
                    target: named(&member.target_assignment),
                    epoch: Some(member.member_epoch),
                    upgraded: (member.member_type != -1).then_some(member.member_type == 1),
                })
                .collect(),
        }),
        GroupDescription::Classic(group) => {
            if !group.protocol_type.is_empty() && group.protocol_type != "consumer" {
                let kind = &group.protocol_type;
                let message = format!("GroupId {name} is not a consumer group ({kind}).");
                return Err(Thrown::illegal_argument(message));
            }

            Ok(Group {
                id: name.to_owned(),
                state: group.group_state,
                assignor: group.protocol_data,
                epoch: None,
                assignment_epoch: None,
                members: group
                    .members
                    .into_iter()
                    .map(|member| Member {
                        id: member.member_id,
                        instance_id: member.group_instance_id.unwrap_or_default(),
                        client_id: member.client_id,
                        host: member.client_host,
                        assignment: classic_assignment(&member.member_assignment),
                        target: Vec::new(),
                        epoch: None,
                        upgraded: None,
                    })
                    .collect(),
            })
        }
    }
}

fn named(assignment: &Assignment) -> Vec<TopicPartition> {
    let of =
        |it: &headwater_protocol::messages::consumer_group_describe_response::TopicPartitions| {
            let topic = it.topic_name.clone();
            it.partitions
                .iter()
                .map(move |index| TopicPartition {
                    topic: topic.clone(),
                    partition: PartitionIndex(*index),
                })
                .collect::<Vec<_>>()
        };
    assignment.topic_partitions.iter().flat_map(of).collect()
}

/// Decodes the assignment of a classic group member. Invalid bytes yield no partitions.
fn classic_assignment(bytes: &[u8]) -> Vec<TopicPartition> {
    let Some((version, rest)) = bytes.split_first_chunk::<2>() else { return Vec::new() };
    let version = i16::from_be_bytes(*version).clamp(0, 3);
    let mut reader = Reader::new(rest);
    let Ok(assignment) = ConsumerProtocolAssignment::decode(&mut reader, version) else {
        return Vec::new();
    };
    let mut partitions = Vec::new();
    for topic in assignment.assigned_partitions {
        for index in topic.partitions {
            partitions.push(TopicPartition {
                topic: topic.topic.clone(),
                partition: PartitionIndex(index),
            });
        }
    }
    partitions
}

/// Looks up a group's coordinator, and returns its `host:port` and node id.
pub(crate) async fn coordinator(admin: &Admin, group: &str) -> Result<(String, i32), Stop> {
    let request = FindCoordinatorRequest {
        coordinator_keys: vec![group.to_owned()],
        ..FindCoordinatorRequest::default()
    };
    let found = admin.call(&Target::Any, &request).await?;
    Ok(match found.coordinators.first() {
        Some(it) => (format!("{}:{}", it.host, it.port), it.node_id),
        None => (format!("{}:{}", found.host, found.port), found.node_id),
    })
}

/// The committed offsets of a group.
pub(crate) async fn committed_offsets(
    admin: &Admin,
    group: &str,
) -> Result<BTreeMap<TopicPartition, CommittedOffset>, Thrown> {
    let both = |error: Thrown| {
        error
            .wrapped("java.util.concurrent.ExecutionException")
            .wrapped("java.lang.RuntimeException")
    };
    let mut offsets = BTreeMap::new();
    let found =
        admin.list_group_offsets(group, None, false).await.map_err(|error| both(error.into()))?;
    for (partition, offset) in found {
        if let Some(offset) = offset.map_err(|error| both(error.into()))? {
            offsets.insert(partition, offset);
        }
    }
    Ok(offsets)
}

/// The rows of each group. The end offsets of all groups are listed together.
async fn offset_rows(admin: &Admin, groups: &[&Group]) -> Result<Vec<Vec<OffsetRow>>, Stop> {
    let mut tables = Vec::from_iter(groups.iter().map(|_| Vec::new()));
    let chunks = groups.chunks(CONCURRENT_GROUPS).zip(tables.chunks_mut(CONCURRENT_GROUPS));
    for (groups, tables) in chunks {
        let read = async |(group, rows): (&&Group, &mut Vec<OffsetRow>)| {
            *rows = rows_of(group, &committed_offsets(admin, &group.id).await?);
            Ok(())
        };
        try_join_all(groups.iter().zip(tables).map(&read)).await?;
    }

    let partitions = BTreeSet::from_iter(tables.iter().flatten().map(|it| it.partition.clone()));
    let ends = end_offsets(admin, Vec::from_iter(partitions)).await?;
    for row in tables.iter_mut().flatten() {
        row.end = ends.get(&row.partition).copied();
    }
    Ok(tables)
}

/// A group's rows without their end offsets: those of each member, and then the unassigned ones.
fn rows_of(group: &Group, committed: &BTreeMap<TopicPartition, CommittedOffset>) -> Vec<OffsetRow> {
    let row = |partition: &TopicPartition, member: Option<&Member>| OffsetRow {
        partition: partition.clone(),
        committed: committed.get(partition).cloned(),
        end: None,
        member: member.map(|it| (it.id.clone(), it.host.clone(), it.client_id.clone())),
    };

    let mut members = Vec::from_iter(&group.members);
    members.sort_by_key(|member| std::cmp::Reverse(member.assignment.len()));
    let (mut rows, mut assigned) = (Vec::new(), BTreeSet::new());
    for member in members {
        let partitions = BTreeSet::from_iter(&member.assignment);
        rows.extend(partitions.iter().map(|it| row(it, Some(member))));
        assigned.extend(partitions);
    }
    rows.extend(committed.keys().filter(|it| !assigned.contains(it)).map(|it| row(it, None)));
    rows
}

/// The end offsets of the partitions that have a leader.
async fn end_offsets(
    admin: &Admin,
    partitions: Vec<TopicPartition>,
) -> Result<BTreeMap<TopicPartition, i64>, Thrown> {
    let without_leader = super::targets::without_leader(admin, &partitions).await?;
    let without_leader = BTreeSet::from_iter(without_leader);
    let led = partitions.into_iter().filter(|it| !without_leader.contains(it));
    let questions = led.map(|it| (it, OffsetSpec::Latest)).collect();
    let mut ends = BTreeMap::new();
    for (partition, found) in admin.list_offsets(questions, IsolationLevel::ReadUncommitted).await {
        let found = found.map_err(|error| {
            let thrown = Thrown::from(error).wrapped("java.util.concurrent.ExecutionException");
            thrown.wrapped("java.lang.RuntimeException")
        })?;
        ends.insert(partition, found.offset);
    }
    Ok(ends)
}
