//! `--reset-offsets`, which can also delete the group's internal topics.

use headwater_base::{ErrorCode, TopicPartition};
use headwater_client::Admin;
use headwater_protocol::messages::streams_group_describe_response::DescribedGroup;

use super::{
    RUNTIME_EXCEPTION, describe_group, from_future, input_offsets, internal_topics, selected_groups,
};
use crate::command_line::usage;
use crate::console::{Console, Stop};
use crate::consumer_groups::describe::committed_offsets;
use crate::consumer_groups::reset::{Plan, export, json, prepare, table};
use crate::consumer_groups::{print_error, targets};
use crate::format::Format;
use crate::java::{hash_order, partition_hash, string_hash};
use crate::jopt::OptionSet;

pub(super) async fn reset(
    admin: &Admin,
    options: &OptionSet<'_>,
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    let mut ids = hash_order(selected_groups(admin, options).await?, |id| string_hash(id));
    ids.dedup();

    let mut plan = Plan::new();
    for id in ids {
        let group = match describe_group(admin, &id).await {
            Ok(group) => Some(group),
            Err(error) if error.is(ErrorCode::GroupIdNotFound) => None,
            Err(error) => return Err(from_future(error).wrapped(RUNTIME_EXCEPTION).into()),
        };
        let offsets = match group {
            Some(DescribedGroup { group_state: state, members, .. }) if !members.is_empty() => {
                let message = format!(
                    "Assignments can only be reset if the group '{id}' is inactive, but the \
                     current state is {state}."
                );
                print_error(console, &message);
                Vec::new()
            }
            group => reset_group(admin, options, &id, group.as_ref(), console).await?,
        };
        plan.push((id, hash_order(offsets, |(partition, _)| partition_hash(partition))));
    }

    match format {
        Format::Json => console.line(json(&plan).to_string()),
        _ if options.has("export") => export(options, &plan, console)?,
        Format::Table => table(&plan).show(console),
        Format::Kafka => print(&plan, console),
    }
    Ok(())
}

async fn reset_group(
    admin: &Admin,
    options: &OptionSet<'_>,
    id: &str,
    group: Option<&DescribedGroup>,
    console: &mut Console,
) -> Result<Vec<(TopicPartition, i64)>, Stop> {
    let partitions = if options.has("all-input-topics") {
        input_offsets(admin, id).await?.into_keys().collect()
    } else if options.has("input-topic") {
        let partitions = targets::parse(admin, &options.values("input-topic")?).await?;
        targets::check(admin, &partitions).await?;
        let committed = committed_offsets(admin, id).await?;
        if !partitions.iter().all(|partition| committed.contains_key(partition)) {
            // Stop here. Kafka's tool would continue and delete the internal topics, although it
            // has reset no offsets.
            print_error(console, &format!("One or more topics are not part of the group '{id}'."));
            return Ok(Vec::new());
        }
        partitions
    } else if options.has("from-file") {
        Vec::new()
    } else {
        return Err(usage(
            console,
            options.rows(),
            "One of the reset scopes should be defined: --all-input-topics, --input-topic.",
        ));
    };

    let offsets = prepare(admin, options, id, partitions, console).await?;

    if options.has("execute") {
        let commits = offsets
            .iter()
            .map(|(partition, offset)| (partition.clone(), (*offset).into()))
            .collect();
        for (_, result) in admin.alter_group_offsets(id, commits).await? {
            result?;
            console.note_change();
        }
        if let Some(group) = group {
            delete_internal_topics(admin, options, group, console).await?;
        }
    }

    Ok(offsets.into_iter().collect())
}

async fn delete_internal_topics(
    admin: &Admin,
    options: &OptionSet<'_>,
    group: &DescribedGroup,
    console: &mut Console,
) -> Result<(), Stop> {
    let topics = if options.has("delete-all-internal-topics") {
        internal_topics::deletable(group, console)
    } else {
        options.values("delete-internal-topic")?
    };
    if topics.is_empty() {
        return Ok(());
    }
    if let Some(error) =
        admin.delete_topics(&topics).await?.into_iter().find_map(|(_, result)| result.err())
    {
        let why = match error.is(ErrorCode::UnknownTopicOrPartition) {
            true => "because the topics do not exist.".to_owned(),
            false => format!("due to {}", from_future(error).text()),
        };
        print_error(
            console,
            &format!("Deleting internal topics for group '{}' failed {why}", group.group_id),
        );
    }
    Ok(())
}

fn print(plan: &Plan, console: &mut Console) {
    let line = |group: &str, topic: &str, partition: &str, offset: &str| {
        format!("\n{group:30} {topic:30} {partition:10} {offset:15}")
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
