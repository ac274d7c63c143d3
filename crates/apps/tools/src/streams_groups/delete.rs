//! Implements `kafka-streams-groups --delete` and `--delete-offsets`, which delete streams groups
//! or their committed offsets.

use std::collections::BTreeMap;

use headwater_client::Admin;

use super::{
    describe_group, from_future, input_offsets, internal_topics, selected_groups, streams_groups,
};
use crate::console::{Console, Stop, Thrown};
use crate::consumer_groups::delete::offsets_of_topics;
use crate::consumer_groups::print_error;
use crate::format::Format;
use crate::java::{hash_order, string_hash};
use crate::jopt::OptionSet;

pub(super) async fn groups(
    admin: &Admin,
    options: &OptionSet<'_>,
    console: &mut Console,
) -> Result<(), Stop> {
    let mut ids = hash_order(selected_groups(admin, options).await?, |id| string_hash(id));
    ids.dedup();
    let existing = streams_groups(admin).await?;

    let mut deleted = Vec::new();
    let mut failed = Vec::new();
    let mut topics = BTreeMap::new();
    for id in ids {
        let refusal = match existing.iter().find(|group| group.group_id == id) {
            None => Some(Thrown::illegal_argument(format!(
                "Group '{id}' does not exist or is not a streams group."
            ))),
            Some(group) if group.group_state != "Empty" => Some(Thrown::new(
                "org.apache.kafka.common.errors.GroupNotEmptyException",
                format!("Streams group '{id}' is not EMPTY."),
            )),
            Some(_) => None,
        };
        if let Some(thrown) = refusal {
            failed.push((id, thrown));
            continue;
        }

        let mut internal = Vec::new();
        if options.has("delete-all-internal-topics") {
            internal = internal_topics::deletable(
                &describe_group(admin, &id).await.map_err(from_future)?,
                console,
            );
        }

        for (id, result) in admin.delete_groups(&[id]).await {
            console.note_result(&result);
            match result {
                Ok(()) => {
                    topics.insert(id.clone(), std::mem::take(&mut internal));
                    deleted.push(id);
                }
                Err(error) => failed.push((id, error.into())),
            }
        }
    }

    topics.retain(|_, topics| !topics.is_empty());
    let topic_failures = delete_topics(admin, &topics, console).await?;
    report(&deleted, &failed, console);

    deleted.retain(|id| topics.contains_key(id));
    if !topic_failures.is_empty() {
        console.line("Deletion of some associated internal topics failed:");
    } else if !deleted.is_empty() {
        let groups = deleted.join("', '");
        console.line(format!(
            "Deletion of associated internal topics of the streams groups ('{groups}') was \
             successful."
        ));
    }
    for (id, thrown) in topic_failures {
        let cause = thrown.described();
        console.line(format!(
            "* Internal topics of the streams group '{id}' could not be deleted due to: {cause}"
        ));
    }
    Ok(())
}

/// Deletes the groups' internal topics, and returns the last error of each group for which a
/// deletion failed.
async fn delete_topics<'a>(
    admin: &Admin,
    topics: &'a BTreeMap<String, Vec<String>>,
    console: &mut Console,
) -> Result<BTreeMap<&'a str, Thrown>, Stop> {
    let mut failures = BTreeMap::new();
    for (group, topics) in topics {
        for (topic, result) in admin.delete_topics(topics).await? {
            if let Err(error) = result {
                console.line(format!("Failed to delete internal topic: {topic}"));
                failures.insert(group.as_str(), error.into());
            }
        }
    }
    Ok(failures)
}

fn report(deleted: &[String], failed: &[(String, Thrown)], console: &mut Console) {
    let groups = deleted.join("', '");
    if failed.is_empty() {
        return console
            .line(format!("Deletion of requested streams groups ('{groups}') was successful."));
    }
    print_error(console, "Deletion of some streams groups failed:");
    for (id, thrown) in failed {
        console.line(format!("* Group '{id}' could not be deleted due to: {}", thrown.described()));
    }
    if !deleted.is_empty() {
        console.line(format!("\nThese streams groups were deleted successfully: '{groups}'."));
    }
}

pub(super) async fn offsets(
    admin: &Admin,
    options: &OptionSet<'_>,
    format: Format,
    console: &mut Console,
) -> Result<(), Stop> {
    let group = options.value("group")?.unwrap_or_default();
    let topics = if options.has("all-input-topics") {
        input_offsets(admin, &group)
            .await?
            .keys()
            .map(|it| format!("{}:{}", it.topic, it.partition.0))
            .collect()
    } else {
        options.values("input-topic")?
    };
    offsets_of_topics(admin, group, topics, format, console).await
}
