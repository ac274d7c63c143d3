//! Implements the `kafka-share-groups` options that modify groups: `--delete`, `--delete-offsets`
//! and `--reset-offsets`.

use std::collections::{BTreeMap, BTreeSet};

use headwater_base::ErrorCode;
use headwater_client::admin::OffsetReset;
use headwater_client::{Admin, Error};

use super::{describe, share_groups};
use crate::console::{Console, Stop, Thrown};
use crate::consumer_groups::plan::Offsets;
use crate::consumer_groups::{print_error, reset, targets};
use crate::format::Format;
use crate::java::{hash_order, hash_order_sized, partition_hash, string_hash};
use crate::jopt::OptionSet;
use crate::listing::{Column, Listing, text};

const STATUS_COLUMNS: &[Column] =
    &[text("TOPIC", "topic", 15).growing(), text("STATUS", "status", 0)];

pub(super) async fn delete_groups(
    admin: &Admin,
    options: &OptionSet<'_>,
    console: &mut Console,
) -> Result<(), Stop> {
    let states: BTreeMap<_, _> =
        share_groups(admin).await?.into_iter().map(|it| (it.group_id, it.group_state)).collect();
    let names: BTreeSet<String> = match options.has("all-groups") {
        true => states.keys().cloned().collect(),
        false => options.values("group")?.into_iter().collect(),
    };

    let (mut empty, mut failed) = (Vec::new(), Vec::new());
    for group in names {
        let (class, message) = match states.get(&group).map(String::as_str) {
            Some("Empty") => {
                empty.push(group);
                continue;
            }
            None => (
                "org.apache.kafka.common.errors.GroupIdNotFoundException",
                format!("Group '{group}' is not a share group."),
            ),
            Some("Dead") => (
                "java.lang.IllegalStateException",
                format!("Share group '{group}' group state is DEAD."),
            ),
            Some(_) => (
                "org.apache.kafka.common.errors.GroupNotEmptyException",
                format!("Share group '{group}' is not EMPTY."),
            ),
        };
        failed.push((group, Thrown::new(class, message)));
    }

    // Print failures in the same order as Kafka's tool, which iterates over a `HashMap` whose
    // capacity depends on their number.
    let mut failed = hash_order(failed, |(group, _)| string_hash(group));
    let room = if failed.is_empty() { 16 } else { failed.len() * 4 / 3 + 1 };

    let mut deleted = Vec::new();
    for (group, result) in admin.delete_groups(&empty).await {
        console.note_result(&result);
        match result {
            Ok(()) => deleted.push(group),
            Err(error) => failed.push((group, error.into())),
        }
    }

    let deleted: Vec<String> =
        hash_order(deleted, |it| string_hash(it)).iter().map(|it| format!("'{it}'")).collect();
    if failed.is_empty() {
        console.line(format!(
            "Deletion of requested share groups ({}) was successful.",
            deleted.join(", ")
        ));
        return Ok(());
    }

    print_error(console, "Deletion of some share groups failed:");
    for (group, thrown) in hash_order_sized(failed, room, |(group, _)| string_hash(group)) {
        console
            .line(format!("* Group '{group}' could not be deleted due to: {}", thrown.described()));
    }
    if !deleted.is_empty() {
        console.line(format!(
            "\nThese share groups were deleted successfully: {}",
            deleted.join(", ")
        ));
    }
    Ok(())
}

pub(super) async fn delete_offsets(
    admin: &Admin,
    options: &OptionSet<'_>,
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    let group = options.value("group")?.unwrap_or_default();
    let topics = Vec::from_iter(options.values("topic")?.into_iter().collect::<BTreeSet<_>>());
    let results: BTreeMap<String, Result<(), Error>> =
        match admin.delete_share_group_offsets(&group, &topics).await {
            Ok(results) => results.into_iter().collect(),
            Err(error) => topics.into_iter().map(|topic| (topic, Err(error.clone()))).collect(),
        };

    if let Some(error) =
        results.values().find_map(|result| result.as_ref().err()).filter(|_| format != Format::Json)
    {
        match error.code() {
            Some(
                ErrorCode::InvalidGroupId
                | ErrorCode::GroupIdNotFound
                | ErrorCode::GroupAuthorizationFailed
                | ErrorCode::NonEmptyGroup,
            ) => print_error(console, error.message()),
            Some(ErrorCode::TopicAuthorizationFailed | ErrorCode::UnknownTopicOrPartition) => {}
            _ => print_error(
                console,
                &format!(
                    "Encounter some unknown error: {}",
                    Thrown::from(error.clone()).described()
                ),
            ),
        }
    }

    let mut listing = Listing::new(STATUS_COLUMNS);
    for (topic, result) in results {
        console.note_result(&result);
        let status = result.map_or_else(
            |error| format!("Error: {}", error.message()),
            |()| "Successful".to_owned(),
        );
        listing.rows.push(vec![topic, status]);
    }

    if format == Format::Kafka {
        console.line("");
    }
    listing.show(format, console);
    Ok(())
}

pub(super) async fn reset_offsets(
    admin: &Admin,
    options: &OptionSet<'_>,
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    let group = options.value("group")?.unwrap_or_default();
    for (_, described) in admin.describe_share_groups(std::slice::from_ref(&group)).await {
        let refusal = match described {
            Ok(described) if matches!(described.group_state.as_str(), "Empty" | "Dead") => continue,
            Err(error) if error.is(ErrorCode::GroupIdNotFound) => continue,
            Ok(_) => format!("Share group '{group}' is not empty."),
            Err(error) => error.message().to_owned(),
        };
        console.error_line(refusal);
        return Err(Stop::Exit(1));
    }

    let offsets = Vec::from_iter(new_offsets(admin, options, &group, console).await?);
    if options.has("execute") {
        for (_, result) in admin.alter_share_group_offsets(&group, offsets.clone()).await? {
            result?;
            console.note_change();
        }
    }

    let plan = vec![(group, hash_order(offsets, |(partition, _)| partition_hash(partition)))];
    match format {
        Format::Kafka | Format::Table if options.has("export") => {
            reset::export(options, &plan, console)?
        }
        Format::Kafka => reset::print(&plan, console),
        Format::Table => reset::table(&plan).show(console),
        Format::Json => console.line(reset::json(&plan).to_string()),
    }
    Ok(())
}

async fn new_offsets(
    admin: &Admin,
    options: &OptionSet<'_>,
    group: &str,
    console: &mut Console,
) -> Result<Offsets, Stop> {
    if let Some(file) = options.value("from-file")? {
        return reset::from_file(admin, options, group, &file, console).await;
    }

    let partitions = match options.has("topic") {
        true => targets::parse(admin, &options.values("topic")?).await?,
        false => describe::offsets(admin, group)
            .await?
            .into_iter()
            .map(|(partition, _)| partition)
            .collect(),
    };
    targets::check(admin, &partitions).await?;

    let target = match (options.value("to-datetime")?, options.long("to-offset")?) {
        (Some(text), _) => reset::to_datetime(&text)?,
        (_, Some(offset)) => OffsetReset::Offset(offset),
        _ if options.has("to-earliest") => OffsetReset::Earliest,
        _ => OffsetReset::Latest,
    };
    let mut offsets = reset::resolve(admin, group, &partitions, target, console).await?;

    if options.has("to-current") {
        // Only a partition without a start offset falls back to the latest offset. A failed lookup
        // is an error, because that fallback would skip records.
        for (partition, current) in admin.list_share_group_offsets(group, None).await? {
            if let Some(offset) = offsets.get_mut(&partition)
                && let Some(current) = current?
            {
                *offset = current.start_offset;
            }
        }
    }
    Ok(offsets)
}
