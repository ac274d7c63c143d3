//! `--describe`: a group's lag, members or state.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::{ErrorCode, PartitionIndex, TopicPartition};
use headwater_client::Admin;
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_protocol::messages::streams_group_describe_response::{
    Assignment, DescribedGroup, Member,
};

use super::{describe_group, from_future, selected_groups, subtopologies};
use crate::console::{Console, Stop, Thrown};
use crate::consumer_groups::describe::{committed_offsets, coordinator};
use crate::consumer_groups::print_error;
use crate::format::Format;
use crate::java::{hash_order, partition_hash};
use crate::jopt::OptionSet;
use crate::listing::{Column, GROUP, Listing, MISSING, number, text};

const TOPIC: Column = text("TOPIC", "topic", 15).growing();
const PARTITION: Column = number("PARTITION", "partition", 10);
const MEMBER: Column = text("MEMBER", "member", 15).growing();
const PROCESS: Column = text("PROCESS", "process", 15).growing();
const CLIENT: Column = text("CLIENT-ID", "clientId", 15).growing();
const ASSIGNMENTS: Column = text("ASSIGNMENTS", "assignments", 0);
const TARGET_EPOCH: Column = number("TARGET-ASSIGNMENT-EPOCH", "targetAssignmentEpoch", 25);
const COORDINATOR: Column = text("COORDINATOR (ID)", "coordinator", 25).growing();
const STATE: Column = text("STATE", "state", 25);
const MEMBER_COUNT: Column = number("#MEMBERS", "members", 0);

const OFFSETS: &[Column] = &[GROUP, TOPIC, PARTITION, number("OFFSET-LAG", "lag", 0)];
const OFFSETS_VERBOSE: &[Column] = &[
    GROUP,
    TOPIC,
    PARTITION,
    number("CURRENT-OFFSET", "currentOffset", 15),
    number("LEADER-EPOCH", "leaderEpoch", 15),
    number("LOG-END-OFFSET", "logEndOffset", 15),
    number("OFFSET-LAG", "lag", 15),
];
const MEMBERS: &[Column] = &[GROUP, MEMBER, PROCESS, CLIENT, ASSIGNMENTS];
const MEMBERS_VERBOSE: &[Column] = &[
    GROUP,
    TARGET_EPOCH,
    number("TOPOLOGY-EPOCH", "topologyEpoch", 15).without_separator(),
    MEMBER,
    text("MEMBER-PROTOCOL", "memberProtocol", 15),
    number("MEMBER-EPOCH", "memberEpoch", 15),
    PROCESS,
    CLIENT,
    ASSIGNMENTS,
];
const STATES: &[Column] = &[GROUP, COORDINATOR, STATE, MEMBER_COUNT];
const STATES_VERBOSE: &[Column] = &[
    GROUP,
    COORDINATOR,
    STATE,
    number("GROUP-EPOCH", "groupEpoch", 15),
    TARGET_EPOCH,
    MEMBER_COUNT,
];

pub(super) async fn describe(
    admin: &Admin,
    options: &OptionSet<'_>,
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    let members = options.has("members");
    let state = options.has("state");
    let verbose = options.has("verbose");
    let mut listing = Listing::new(match (members, state, verbose) {
        (true, _, false) => MEMBERS,
        (true, _, true) => MEMBERS_VERBOSE,
        (_, true, false) => STATES,
        (_, true, true) => STATES_VERBOSE,
        (.., false) => OFFSETS,
        (.., true) => OFFSETS_VERBOSE,
    });

    for id in selected_groups(admin, options).await? {
        let group = describe_group(admin, &id).await.map_err(from_future)?;
        if members {
            listing
                .rows
                .extend(group.members.iter().map(|member| member_row(&group, member, verbose)));
        } else if state {
            listing.rows.push(state_row(admin, &group, verbose).await?);
        } else {
            listing.rows.extend(offset_rows(admin, &group, format, verbose).await?);
        }

        // In Kafka's output format, print a separate table for each group. A group without members
        // is printed only with `--state`.
        if format == Format::Kafka {
            if state && group.members.is_empty() {
                print_error(console, &format!("Streams group '{id}' has no active members."));
            }
            if state || !group.members.is_empty() {
                listing.show(format, console);
            }
            listing.rows.clear();
        }
    }

    if format != Format::Kafka {
        listing.show(format, console);
    }
    Ok(())
}

fn member_row(group: &DescribedGroup, member: &Member, verbose: bool) -> Vec<String> {
    let mut row = vec![group.group_id.clone()];
    let mut assignments = tasks("", &member.assignment);
    if verbose {
        let topology_epoch = group.topology.as_ref().map_or(0, |topology| topology.epoch);
        let protocol = if member.is_classic { "classic" } else { "streams" };
        row.extend([
            group.assignment_epoch.to_string(),
            topology_epoch.to_string(),
            member.member_id.clone(),
        ]);
        row.extend([protocol.to_owned(), member.member_epoch.to_string()]);
        assignments += &tasks("TARGET-", &member.target_assignment);
    } else {
        row.push(member.member_id.clone());
    }
    row.extend([member.process_id.clone(), member.client_id.clone(), assignments]);
    row
}

/// Formats an assignment, such as `ACTIVE: 0:[0,1]; 1:[0]; STANDBY: 1:[1]; `.
fn tasks(prefix: &str, assignment: &Assignment) -> String {
    let roles = [
        ("ACTIVE", &assignment.active_tasks),
        ("STANDBY", &assignment.standby_tasks),
        ("WARMUP", &assignment.warmup_tasks),
    ];
    let mut text = String::new();
    for (role, list) in roles.into_iter().filter(|(_, list)| !list.is_empty()) {
        text += &format!("{prefix}{role}: ");
        for ids in list {
            let partitions: Vec<String> = ids.partitions.iter().map(i32::to_string).collect();
            text += &format!("{}:[{}]; ", ids.subtopology_id, partitions.join(","));
        }
    }
    text
}

async fn state_row(
    admin: &Admin,
    group: &DescribedGroup,
    verbose: bool,
) -> Result<Vec<String>, Stop> {
    let (address, node) = coordinator(admin, &group.group_id).await?;
    let mut row =
        vec![group.group_id.clone(), format!("{address} ({node})"), group.group_state.clone()];
    if verbose {
        row.extend([group.group_epoch.to_string(), group.assignment_epoch.to_string()]);
    }
    row.push(group.members.len().to_string());
    Ok(row)
}

/// The offset table's rows: one for each input partition of an active task and, except in Kafka's
/// output format, for each partition with a committed offset.
async fn offset_rows(
    admin: &Admin,
    group: &DescribedGroup,
    format: Format,
    verbose: bool,
) -> Result<Vec<Vec<String>>, Stop> {
    let committed = committed_offsets(admin, &group.group_id).await?;
    let mut partitions = active_partitions(group);
    if format != Format::Kafka {
        partitions.extend(committed.keys().cloned());
    }

    let starts = log_offsets(admin, &partitions, OffsetSpec::Earliest).await?;
    let mut ends: Vec<_> =
        log_offsets(admin, &partitions, OffsetSpec::Latest).await?.into_iter().collect();
    if format == Format::Kafka {
        ends = hash_order(ends, |(partition, _)| partition_hash(partition));
    }

    let shown =
        |value: Option<i64>| value.map_or_else(|| MISSING.to_owned(), |value| value.to_string());
    let row = |(partition, end): (TopicPartition, i64)| {
        let offset = committed.get(&partition).map(|it| it.offset);
        let leader_epoch = committed
            .get(&partition)
            .map(|it| i64::from(it.leader_epoch))
            .filter(|epoch| *epoch >= 0);
        let lag = offset.or_else(|| starts.get(&partition).copied()).map(|position| end - position);

        let mut row =
            vec![group.group_id.clone(), partition.topic, partition.partition.0.to_string()];
        if verbose {
            row.extend([shown(offset), shown(leader_epoch), end.to_string()]);
        }
        row.push(shown(lag));
        row
    };

    Ok(ends.into_iter().map(row).collect())
}

fn active_partitions(group: &DescribedGroup) -> BTreeSet<TopicPartition> {
    let mut partitions = BTreeSet::new();
    for ids in group.members.iter().flat_map(|member| &member.assignment.active_tasks) {
        let Some(inputs) = subtopologies(group).find(|it| it.subtopology_id == ids.subtopology_id)
        else {
            continue;
        };
        for topic in inputs
            .source_topics
            .iter()
            .chain(inputs.repartition_source_topics.iter().map(|it| &it.name))
        {
            let partition = |index: &i32| TopicPartition {
                topic: topic.clone(),
                partition: PartitionIndex(*index),
            };
            partitions.extend(ids.partitions.iter().map(partition));
        }
    }
    partitions
}

/// Lists the partitions' offsets for `spec`. Omits partitions that do not exist: a topic can have
/// fewer partitions than its subtopology has tasks.
async fn log_offsets(
    admin: &Admin,
    partitions: &BTreeSet<TopicPartition>,
    spec: OffsetSpec,
) -> Result<BTreeMap<TopicPartition, i64>, Thrown> {
    let topics: BTreeSet<String> =
        partitions.iter().map(|partition| partition.topic.clone()).collect();
    let mut counts = BTreeMap::new();
    for (name, topic) in
        admin.describe_topics(&Vec::from_iter(topics)).await.map_err(from_future)?
    {
        match topic {
            Ok(topic) => drop(counts.insert(name, topic.partitions.len())),
            Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => {}
            Err(error) => return Err(from_future(error)),
        }
    }
    let exists = |it: &&TopicPartition| {
        counts.get(&it.topic).is_some_and(|count| (it.partition.0 as usize) < *count)
    };
    let wanted =
        partitions.iter().filter(exists).map(|partition| (partition.clone(), spec)).collect();
    let listed = admin.list_offsets(wanted, IsolationLevel::ReadUncommitted).await;
    listed
        .into_iter()
        .map(|(partition, found)| Ok((partition, found.map_err(from_future)?.offset)))
        .collect()
}
