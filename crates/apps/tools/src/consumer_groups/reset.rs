//! Implements `kafka-consumer-groups --reset-offsets`, which computes new offsets for inactive
//! groups and can commit them.

use headwater_base::{ErrorCode, TopicPartition};
use headwater_client::admin::{CommittedOffset, OffsetReset};
use headwater_client::{Admin, Error, ErrorKind};

use super::describe::committed_offsets;
use super::plan::Offsets;
use super::{given, plan, print_error, targets};
use crate::command_line::usage;
use crate::console::{Console, Stop, Thrown};
use crate::diagnosis::warn_if_missing;
use crate::files::read_text;
use crate::format::Format;
use crate::java::{
    hash_order, hash_order_sized, parse_date_time, parse_duration_ms, partition_hash, string_hash,
};
use crate::jopt::OptionSet;
use crate::json::Json;
use crate::progress::Progress;
use crate::table::Table;

/// The new offsets of each group.
pub(crate) type Plan = Vec<(String, Vec<(TopicPartition, i64)>)>;

pub(super) async fn reset(
    admin: &Admin,
    options: &OptionSet<'_>,
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    // Sort the groups into the output order of Kafka's tool, which passes them through two
    // `HashMap`s: one that grows by insertion, and a copy sized to fit.
    let names = hash_order(super::groups(admin, options).await?, |name| string_hash(name));
    let room = names.len() * 4 / 3 + 1;
    let names = hash_order_sized(names, room, |name| string_hash(name));

    let mut plan: Plan = Vec::new();
    let progress = Progress::quiet("groups", Some(names.len() as u64));
    for (group, found) in admin.describe_consumer_groups(&names).await {
        let active_state = match found {
            Ok(group) => (!group.is_inactive()).then(|| group.state().to_owned()),
            Err(error) if error.is(ErrorCode::GroupIdNotFound) => None,
            Err(error) => {
                let thrown = Thrown::from(error).wrapped("java.util.concurrent.ExecutionException");
                return Err(thrown.wrapped("java.lang.RuntimeException").into());
            }
        };

        let mut offsets = Offsets::new();
        progress.at(plan.len() as u64);
        if let Some(state) = active_state {
            progress.erase();
            print_error(
                console,
                &format!(
                    "Assignments can only be reset if the group '{group}' is inactive, but the \
                     current state is {state}."
                ),
            );
        } else {
            offsets = reset_group(admin, options, &group, console).await?;
        }

        plan.retain(|(it, _)| *it != group);
        plan.push((group, hash_order(offsets.into_iter().collect(), |(it, _)| partition_hash(it))));
    }

    progress.erase();
    let plan = hash_order(plan, |(group, _)| string_hash(group));
    match format {
        Format::Json => console.line(json(&plan).to_string()),
        _ if options.has("export") => export(options, &plan, console)?,
        Format::Table => table(&plan).show(console),
        Format::Kafka => print(&plan, console),
    }
    Ok(())
}

pub(crate) fn json(plan: &Plan) -> Json {
    let groups = plan.iter().map(|(group, offsets)| {
        let partitions = offsets.iter().map(|(it, offset)| {
            Json::object([
                ("topic", Json::text(&it.topic)),
                ("partition", Json::integer(i64::from(it.partition.0))),
                ("newOffset", Json::integer(*offset)),
            ])
        });
        Json::object([
            ("group", Json::text(group)),
            ("partitions", Json::Array(partitions.collect())),
        ])
    });
    Json::Array(groups.collect())
}

pub(crate) fn table(plan: &Plan) -> Table {
    let mut table = Table::new(&["TOPIC", "PARTITION", "NEW-OFFSET"]);
    for (group, offsets) in plan {
        table.title(group);
        let mut offsets: Vec<_> = offsets.iter().collect();
        offsets.sort();
        for (it, offset) in offsets {
            table.row([it.topic.clone(), it.partition.0.to_string(), offset.to_string()]);
        }
    }
    table
}

pub(crate) fn print(plan: &Plan, console: &mut Console) {
    let length = |text: &str| text.chars().count();
    let group_width = plan.iter().map(|(group, _)| length(group)).chain([15]).max().unwrap_or(15);
    let topics = plan.iter().flat_map(|(_, offsets)| offsets).map(|(it, _)| length(&it.topic));
    let topic_width = topics.chain([15]).max().unwrap_or(15);
    let line = |group: &str, topic: &str, partition: &str, offset: &str| {
        format!("\n{group:group_width$} {topic:topic_width$} {partition:10} {offset}")
    };
    if !plan.is_empty() {
        console.text(line("GROUP", "TOPIC", "PARTITION", "NEW-OFFSET"));
    }
    for (group, offsets) in plan {
        for (it, offset) in offsets {
            console.text(line(group, &it.topic, &it.partition.0.to_string(), &offset.to_string()));
        }
    }
    console.line("");
}

/// Formats a CSV cell as Jackson does (`CsvEncoder._mayNeedQuotes`). It is quoted if it is longer
/// than 24 characters, or contains a comma or any character before the comma in ASCII order.
fn cell(text: &str) -> String {
    const LONGEST_LOOKED_THROUGH: usize = 24;
    let is_long = text.encode_utf16().count() > LONGEST_LOOKED_THROUGH;
    if is_long || text.chars().any(|letter| letter <= ',') {
        format!("\"{}\"", text.replace('"', "\"\""))
    } else {
        text.to_owned()
    }
}

pub(crate) fn export(
    options: &OptionSet<'_>,
    plan: &Plan,
    console: &mut Console,
) -> Result<(), Stop> {
    let single = options.values("group")?.len() == 1;
    for (group, offsets) in plan {
        for (it, offset) in offsets {
            let group = if single { String::new() } else { format!("{},", cell(group)) };
            console.line(format!("{group}{},{},{offset}", cell(&it.topic), it.partition.0));
        }
    }
    console.line("");
    Ok(())
}

async fn reset_group(
    admin: &Admin,
    options: &OptionSet<'_>,
    group: &str,
    console: &mut Console,
) -> Result<Offsets, Stop> {
    let partitions = if options.has("all-topics") {
        committed_offsets(admin, group).await?.into_keys().collect()
    } else if options.has("topic") {
        targets::parse(admin, &options.values("topic")?).await?
    } else if options.has("from-file") {
        Vec::new()
    } else {
        let message = "One of the reset scopes should be defined: --all-topics, --topic.";
        return Err(usage(console, options.rows(), message));
    };
    targets::check(admin, &partitions).await?;
    let offsets = prepare(admin, options, group, partitions, console).await?;

    if options.has("execute") && !options.has("dry-run") {
        let commits = offsets
            .iter()
            .map(|(it, offset)| {
                let leader_epoch = -1;
                (
                    it.clone(),
                    CommittedOffset { offset: *offset, leader_epoch, metadata: String::new() },
                )
            })
            .collect();
        for (_, result) in admin.alter_group_offsets(group, commits).await? {
            result?;
            console.note_change();
        }
    }

    Ok(offsets)
}

pub(crate) async fn prepare(
    admin: &Admin,
    options: &OptionSet<'_>,
    group: &str,
    partitions: Vec<TopicPartition>,
    console: &mut Console,
) -> Result<Offsets, Stop> {
    let reset = if let Some(offset) = given(options, "to-offset")? {
        OffsetReset::Offset(offset.parse().unwrap_or_default())
    } else if options.has("to-earliest") {
        OffsetReset::Earliest
    } else if options.has("to-latest") {
        OffsetReset::Latest
    } else if let Some(by) = given(options, "shift-by")? {
        OffsetReset::ShiftBy(by.parse().unwrap_or_default())
    } else if let Some(date) = given(options, "to-datetime")? {
        to_datetime(&date)?
    } else if let Some(duration) = given(options, "by-duration")? {
        let duration = parse_duration_ms(&duration).ok_or_else(|| {
            let class = "java.time.format.DateTimeParseException";
            Thrown::new(class, "Text cannot be parsed to a Duration")
        })?;
        let now = jiff::Timestamp::now().as_millisecond();
        OffsetReset::Timestamp(now.saturating_sub(duration))
    } else if let Some(file) = given(options, "from-file")? {
        return from_file(admin, options, group, &file, console).await;
    } else if options.has("to-current") {
        OffsetReset::Current
    } else {
        let scenarios = "[[to-offset], [shift-by], [to-datetime], [by-duration], [to-earliest], \
                         [to-latest], [to-current], [from-file]]";
        let message = format!(
            "Option '[reset-offsets]' requires one of the following scenarios: {scenarios}"
        );
        return Err(usage(console, options.rows(), &message));
    };

    resolve(admin, group, &partitions, reset, console).await
}

/// Parses the value of `--to-datetime` into an offset reset by timestamp.
pub(crate) fn to_datetime(text: &str) -> Result<OffsetReset, Thrown> {
    parse_date_time(text)
        .map(OffsetReset::Timestamp)
        .map_err(|error| Thrown::from(error).wrapped("java.lang.RuntimeException"))
}

/// Looks up the offsets to which a group would be reset. For a reset by timestamp, warns about
/// partitions that have no record at or after that time.
pub(crate) async fn resolve(
    admin: &Admin,
    group: &str,
    partitions: &[TopicPartition],
    reset: OffsetReset,
    console: &mut Console,
) -> Result<Offsets, Stop> {
    refuse_duplicates(admin, group, partitions, reset).await?;
    let plan = admin.plan_offset_reset(group, partitions, reset).await.map_err(failed)?;
    for it in hash_order(plan.without_record, partition_hash) {
        console.line(format!(
            "\nWarn: Partition {} from topic {} is empty. Falling back to latest known offset.",
            it.partition.0, it.topic
        ));
    }
    Ok(plan.offsets)
}

fn failed(error: Error) -> Stop {
    if error.kind() == ErrorKind::NoOffset {
        return Thrown::illegal_argument(error.message()).into();
    }
    let thrown = Thrown::from(error).wrapped("java.util.concurrent.ExecutionException");
    thrown.wrapped("java.lang.RuntimeException").into()
}

/// Rejects a partition that is listed twice, but only if the reset must look up its offset. Kafka's
/// tool fails in the same cases.
async fn refuse_duplicates(
    admin: &Admin,
    group: &str,
    partitions: &[TopicPartition],
    reset: OffsetReset,
) -> Result<(), Thrown> {
    match reset {
        OffsetReset::Earliest => once(partitions, "EarliestSpec"),
        OffsetReset::Latest => once(partitions, "LatestSpec"),
        OffsetReset::Timestamp(_) => once(partitions, "TimestampSpec"),
        OffsetReset::Current if once(partitions, "LatestSpec").is_err() => {
            let current = committed_offsets(admin, group).await?;
            let looked_up: Vec<_> =
                partitions.iter().filter(|it| !current.contains_key(it)).cloned().collect();
            once(&looked_up, "LatestSpec")
        }
        _ => Ok(()),
    }
}

/// Fails with Kafka's "Duplicate key" error if a partition is listed twice. The message cannot
/// match Kafka's exactly, because Kafka's contains object identity hashes that vary between JVMs.
fn once(partitions: &[TopicPartition], class: &str) -> Result<(), Thrown> {
    let Some(twice) = partitions.iter().enumerate().find(|(at, it)| partitions[..*at].contains(it))
    else {
        return Ok(());
    };
    let object = format!(
        "org.apache.kafka.clients.admin.OffsetSpec${class}@{:08x}",
        partition_hash(twice.1)
    );
    let message =
        format!("Duplicate key {} (attempted merging values {object} and {object})", twice.1);
    Err(Thrown::new("java.lang.IllegalStateException", message))
}

/// A group's offsets from `--from-file`.
pub(crate) async fn from_file(
    admin: &Admin,
    options: &OptionSet<'_>,
    group: &str,
    file: &str,
    console: &mut Console,
) -> Result<Offsets, Stop> {
    let text = read_text(file).map_err(|error| error.wrapped("java.lang.RuntimeException"))?;
    let groups = options.values("group")?;
    let single = if let [single] = &groups[..] { Some(single.as_str()) } else { None };
    let plan = plan::read(&text, single)?;
    match plan.get(group) {
        Some(wanted) => {
            let partitions: Vec<TopicPartition> = wanted.keys().cloned().collect();
            warn_if_missing(admin, &partitions, admin.clamp_offsets(wanted.clone()))
                .await
                .map_err(failed)
        }
        None => {
            print_error(console, &format!("No reset plan for group {group} found."));
            Ok(Offsets::new())
        }
    }
}
