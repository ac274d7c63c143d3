//! `--describe`: offsets, members or state.

use headwater_base::TopicPartition;
use headwater_client::Admin;
use headwater_client::admin::ShareOffset;
use headwater_protocol::messages::share_group_describe_response::{DescribedGroup, Member};

use super::{RUNTIME_EXCEPTION, from_future, share_groups};
use crate::console::{Console, Stop, Thrown};
use crate::consumer_groups::describe::coordinator;
use crate::consumer_groups::print_error;
use crate::format::Format;
use crate::jopt::OptionSet;
use crate::listing::{Column, GROUP, Listing, MISSING, number, text};

const TOPIC: Column = text("TOPIC", "topic", 15).growing();
const PARTITION: Column = number("PARTITION", "partition", 10);
const START_OFFSET: Column = number("START-OFFSET", "startOffset", 13);
const LAG: Column = number("LAG", "lag", 0);
const OFFSETS: &[Column] = &[GROUP, TOPIC, PARTITION, START_OFFSET, LAG];
const VERBOSE_OFFSETS: &[Column] =
    &[GROUP, TOPIC, PARTITION, number("LEADER-EPOCH", "leaderEpoch", 13), START_OFFSET, LAG];

const CONSUMER_ID: Column = text("CONSUMER-ID", "consumerId", 15).growing();
const HOST: Column = text("HOST", "host", 15).growing();
const CLIENT_ID: Column = text("CLIENT-ID", "clientId", 15).growing();
const PARTITIONS: Column = number("#PARTITIONS", "partitions", 12);
const ASSIGNMENT: Column = text("ASSIGNMENT", "assignment", 0);
const MEMBERS: &[Column] = &[GROUP, CONSUMER_ID, HOST, CLIENT_ID, PARTITIONS, ASSIGNMENT];
const VERBOSE_MEMBERS: &[Column] = &[
    GROUP,
    CONSUMER_ID,
    HOST,
    CLIENT_ID,
    PARTITIONS,
    number("MEMBER-EPOCH", "memberEpoch", 13),
    ASSIGNMENT,
];

const COORDINATOR: Column = text("COORDINATOR (ID)", "coordinator", 25).growing();
const STATE: Column = text("STATE", "state", 15);
const MEMBER_COUNT: Column = number("#MEMBERS", "members", 0);
const STATES: &[Column] = &[GROUP, COORDINATOR, STATE, MEMBER_COUNT];
const VERBOSE_STATES: &[Column] = &[
    GROUP,
    COORDINATOR,
    STATE,
    number("GROUP-EPOCH", "groupEpoch", 12),
    number("ASSIGNMENT-EPOCH", "assignmentEpoch", 17),
    MEMBER_COUNT,
];

type Rows = Vec<Vec<String>>;

pub(super) async fn describe(
    admin: &Admin,
    options: &OptionSet<'_>,
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    let mut names = match options.has("all-groups") {
        true => share_groups(admin).await?.into_iter().map(|group| group.group_id).collect(),
        false => options.values("group")?,
    };
    names.sort();
    names.dedup();

    let verbose = options.has("verbose") || format == Format::Json;
    let (members, state) = (options.has("members"), options.has("state"));
    let columns = match (members, state) {
        (true, _) => [MEMBERS, VERBOSE_MEMBERS],
        (_, true) => [STATES, VERBOSE_STATES],
        _ => [OFFSETS, VERBOSE_OFFSETS],
    };

    let groups = admin
        .describe_share_groups(&names)
        .await
        .into_iter()
        .map(|(_, group)| group.map_err(from_future));
    let mut listing = Listing::new(columns[usize::from(verbose)]);
    for group in groups.collect::<Result<Vec<_>, _>>()? {
        let id = &group.group_id;
        let rows = match (members, state) {
            (true, _) => member_rows(&group, verbose),
            (_, true) => state_rows(admin, &group, verbose).await?,
            _ => offset_rows(admin, id, verbose).await?,
        };

        match (members || state, group.group_state.as_str()) {
            _ if format == Format::Json => {}
            (true, "Dead") => print_error(console, &format!("Share group '{id}' does not exist.")),
            (true, "Empty") => {
                console.error_line(format!("\nShare group '{id}' has no active members."))
            }
            (false, _) if rows.is_empty() => {
                console.line(format!("\nShare group '{id}' has no offset information."))
            }
            _ => {}
        }
        listing.rows.extend(rows);
        // In Kafka's output format, print a separate table for each group.
        if format == Format::Kafka && !listing.rows.is_empty() {
            console.line("");
            listing.show(format, console);
            listing.rows.clear();
        }
    }

    if format == Format::Json || !listing.rows.is_empty() {
        listing.show(format, console);
    }
    Ok(())
}

/// The group's offsets, sorted. As in the Java client, a partition with an error is left out.
pub(super) async fn offsets(
    admin: &Admin,
    group: &str,
) -> Result<Vec<(TopicPartition, Option<ShareOffset>)>, headwater_client::Error> {
    let found = admin.list_share_group_offsets(group, None).await?;
    let mut offsets: Vec<_> = found
        .into_iter()
        .filter_map(|(partition, offset)| Some((partition, offset.ok()?)))
        .collect();
    offsets.sort_by(|a, b| a.0.cmp(&b.0));
    Ok(offsets)
}

async fn offset_rows(admin: &Admin, group: &str, verbose: bool) -> Result<Rows, Thrown> {
    let offsets = offsets(admin, group)
        .await
        .map_err(|error| from_future(error).wrapped(RUNTIME_EXCEPTION))?;
    let cell =
        |value: Option<i64>| value.map_or_else(|| MISSING.to_owned(), |value| value.to_string());
    let row = |(partition, offset): (TopicPartition, Option<ShareOffset>)| {
        let mut row = vec![group.to_owned(), partition.topic, partition.partition.to_string()];
        row.extend(verbose.then(|| cell(offset.and_then(|it| it.leader_epoch).map(i64::from))));
        row.extend([cell(offset.map(|it| it.start_offset)), cell(offset.and_then(|it| it.lag))]);
        row
    };
    Ok(offsets.into_iter().map(row).collect())
}

fn member_rows(group: &DescribedGroup, verbose: bool) -> Rows {
    let row = |member: &Member| {
        let topics = &member.assignment.topic_partitions;
        let mut assignment: Vec<String> =
            (topics.iter().filter(|topic| !topic.partitions.is_empty()))
                .map(|topic| {
                    let mut partitions = topic.partitions.clone();
                    partitions.sort_unstable();
                    let partitions: Vec<String> = partitions.iter().map(i32::to_string).collect();
                    format!("{}:{}", topic.topic_name, partitions.join(","))
                })
                .collect();
        assignment.sort();
        let count: usize = topics.iter().map(|topic| topic.partitions.len()).sum();
        let mut row = [&group.group_id, &member.member_id, &member.client_host, &member.client_id]
            .map(String::clone)
            .to_vec();
        row.push(count.to_string());
        row.extend(verbose.then(|| member.member_epoch.to_string()));
        row.push(assignment.join(";"));
        row
    };
    let mut rows: Rows = group.members.iter().map(row).collect();
    rows.sort();
    rows
}

async fn state_rows(admin: &Admin, group: &DescribedGroup, verbose: bool) -> Result<Rows, Stop> {
    let (address, id) = coordinator(admin, &group.group_id).await?;
    let mut row =
        vec![group.group_id.clone(), format!("{address}  ({id})"), group.group_state.clone()];
    if verbose {
        row.extend([group.group_epoch.to_string(), group.assignment_epoch.to_string()]);
    }
    row.push(group.members.len().to_string());
    Ok(vec![row])
}
