//! Checks that groups can be given their offsets, and that their state matches those offsets.
//!
//! A Streams application or a SQL query has its state in the topics `GROUP-STORE-changelog`. It
//! counts records twice if that state is newer than its offsets, and omits records if it is missing.
//! Its repartition topics have the records that it has read, but not yet added to its state.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::Admin;
use headwater_client::admin::{IsolationLevel, OffsetSpec, TopicDescription, TopicOrigins};
use headwater_health::words::{some_of, things};
use headwater_streams_formats::is_repartition_topic;

use super::{Backlog, Change, Choices, GroupStart, Lag, Operation, Transfer};
use crate::error::Result;
use crate::exact;
use crate::groups::{self, Group};
use crate::inventory::{TopicSettings, offsets, partition};

/// The prefix of the groups of Headwater's SQL queries.
const QUERY_PREFIX: &str = "_headwater-sql-";
const EXCLUDE: &str = "To leave the group out, add it to --set groups.exclude.";

pub(crate) fn is_changelog(topic: &str) -> bool {
    topic.ends_with("-changelog")
}

/// The group that has its state in this topic.
fn owner<'g, T>(topic: &str, groups: &'g BTreeMap<Group, T>) -> Option<&'g Group> {
    application(topic.strip_suffix("-changelog")?, groups)
}

/// The group that reads this topic, if it is a repartition topic.
pub(crate) fn repartition_reader<'g, T>(
    topic: &str,
    groups: &'g BTreeMap<Group, T>,
) -> Option<&'g Group> {
    application(topic, groups).filter(|_| is_repartition_topic(topic))
}

/// The group whose id begins the name of an internal topic. The longest id wins, because the topics
/// of `app-v2` also begin with `app-`.
fn application<'g, T>(name: &str, groups: &'g BTreeMap<Group, T>) -> Option<&'g Group> {
    name.rmatch_indices('-').find_map(|(end, _)| {
        Some(groups.get_key_value(&Group { id: name[..end].to_owned(), is_share: false })?.0)
    })
}

/// Whether one of the transferred groups has its state in this topic.
fn has_state_in(transfer: &Transfer<'_>, topic: &str) -> bool {
    owner(topic, &transfer.groups).is_some()
}

/// Whether the plan for the groups depends on this topic of the target.
pub(super) fn depends_on(transfer: &Transfer<'_>, topic: &str) -> bool {
    has_state_in(transfer, topic)
        || (transfer.known_groups.is_some() && is_changelog(topic))
        || transfer.backlogs.iter().any(|it| it.topic == topic)
}

/// The queries of a cluster are not mirrored, so the target of a switch-over does not use their
/// groups.
fn is_used(transfer: &Transfer<'_>, group: &Group) -> bool {
    transfer.operation == Operation::Restore || !group.id.starts_with(QUERY_PREFIX)
}

pub(super) async fn plan(
    target: &Admin,
    transfer: &Transfer<'_>,
    existing: &BTreeMap<String, TopicDescription>,
    choices: Choices,
    change: &mut Change,
) -> Result<()> {
    let mut names = transfer.topics.keys().copied().chain(existing.keys().map(String::as_str));
    if transfer.groups.is_empty() && !names.any(is_changelog) {
        return Ok(());
    }

    let present = groups::list(target).await?;
    for (group, has_members) in &present {
        if *has_members && transfer.groups.contains_key(group) {
            change.blockers.push(has_members_in("target", group));
        }
    }

    check_missing_state(transfer, existing, change);
    check_backlogs(target, transfer, existing, change).await?;
    if transfer.operation == Operation::Restore {
        check_older_state(transfer, &present, change);
        check_unknown_state(target, transfer, existing, &present, change).await?;

        let newer = newer_state(target, transfer, existing).await?;
        for (group, lag) in &transfer.groups {
            plan_start(group, lag, newer.get(group), choices, change);
        }
    }
    Ok(())
}

pub(crate) fn has_members_in(cluster: &str, group: &Group) -> String {
    format!("Group {} has members in the {cluster}. Stop them.", group.id)
}

fn check_missing_state(
    transfer: &Transfer<'_>,
    existing: &BTreeMap<String, TopicDescription>,
    change: &mut Change,
) {
    for topic in transfer.changelogs.keys() {
        if let Some(group @ Group { id, .. }) = owner(topic, &transfer.groups)
            && is_used(transfer, group)
            && !transfer.topics.contains_key(topic)
            && !existing.contains_key(*topic)
        {
            change.lacks(
                transfer.operation,
                format!(
                    "Group {id} would continue without its state, unless --topic also selects \
                     {topic}."
                ),
                EXCLUDE,
            );
        }
    }
}

/// Reports the backlogs whose topic the target has neither as the original nor as a copy.
async fn check_backlogs(
    target: &Admin,
    transfer: &Transfer<'_>,
    existing: &BTreeMap<String, TopicDescription>,
    change: &mut Change,
) -> Result<()> {
    let names = transfer.backlogs.iter().map(|it| it.topic.clone());
    let names = Vec::from_iter(names.filter(|name| existing.contains_key(name)));
    let settings =
        TopicSettings::of_readable(target, &names, Some(&[TopicOrigins::SETTING])).await?;

    for Backlog { group, topic, topic_id, offsets } in &transfer.backlogs {
        let is_original = existing.get(topic).is_some_and(|it| it.id == *topic_id);
        let is_copy = (settings.get(topic))
            .is_some_and(|it| exact::origins(&it.values).end_offset(*topic_id, 0).is_some());
        if !is_original && !is_copy && is_used(transfer, group) {
            let finding = format!(
                "Group {} would never process {} of its repartition topic, unless --topic also \
                 selects {topic}.",
                group.id,
                things(offsets.cast_unsigned(), "offset")
            );
            change.lacks(transfer.operation, finding, EXCLUDE);
        }
    }
    Ok(())
}

/// Warns of the state of applications that had no offsets at the time of the backup. It is no
/// refusal, because deleting a topic has removed the evidence of who read it.
async fn check_unknown_state(
    target: &Admin,
    transfer: &Transfer<'_>,
    existing: &BTreeMap<String, TopicDescription>,
    present: &BTreeMap<Group, bool>,
    change: &mut Change,
) -> Result<()> {
    let Some(known) = &transfer.known_groups else { return Ok(()) };
    let mut is_known = BTreeMap::from_iter(present.keys().map(|it| (it.clone(), false)));
    is_known.extend(known.iter().chain(transfer.groups.keys()).map(|it| (it.clone(), true)));

    let unknown = existing.iter().filter(|(name, _)| {
        is_changelog(name)
            && !transfer.topics.contains_key(name.as_str())
            && owner(name, &is_known).is_none_or(|group| !is_known[group])
    });
    let partitions = Vec::from_iter(
        unknown.flat_map(|(name, it)| it.partitions.iter().map(|it| partition(name, it.index))),
    );

    // An offline partition of an unrelated application must not stop the restore.
    let requests = partitions.into_iter().map(|name| (name, OffsetSpec::Latest));
    let ends = target
        .list_offsets_of_existing_topics(requests.collect(), IsolationLevel::ReadUncommitted)
        .await;
    let used = ends.iter().filter(|(_, end)| !end.as_ref().is_ok_and(|it| it.offset == 0));
    let names = BTreeSet::from_iter(used.map(|(name, _)| name.topic.as_str()));
    if !names.is_empty() {
        change.notes.push(format!(
            "The backup has no offsets for the applications or queries that have state in {}. One \
             that has read a restored topic would count its records twice. Before it starts, reset \
             its state, or set its offsets with kafka-consumer-groups --reset-offsets.",
            Vec::from_iter(names).join(", ")
        ));
    }
    Ok(())
}

/// Reports the changelogs that are restored without the offsets of their groups. `present` says
/// whether each group of the target has members.
fn check_older_state(
    transfer: &Transfer<'_>,
    present: &BTreeMap<Group, bool>,
    change: &mut Change,
) {
    for topic in transfer.topics.keys().filter(|name| !has_state_in(transfer, name)) {
        let Some(group) = owner(topic, present) else { continue };
        if present[group] {
            change.blockers.push(has_members_in("target", group));
        }
        change.notes.push(format!(
            "Group {} keeps its offsets, so its state in {topic} lacks what it has processed since \
             the backup. Reset the offsets to the time of the backup.",
            group.id
        ));
    }
}

/// Finds the groups whose state or output may include records after their saved offsets, each with
/// the evidence.
async fn newer_state<'t>(
    target: &Admin,
    transfer: &'t Transfer<'_>,
    existing: &BTreeMap<String, TopicDescription>,
) -> Result<BTreeMap<&'t Group, String>> {
    let kept = existing.iter().filter(|(name, _)| {
        has_state_in(transfer, name) && !transfer.topics.contains_key(name.as_str())
    });
    let kept = Vec::from_iter(
        kept.flat_map(|(name, it)| it.partitions.iter().map(|it| partition(name, it.index))),
    );
    let listed =
        offsets(target, &kept, OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await?;

    let of_target =
        listed.iter().map(|(name, it)| (name.topic.as_str(), name.partition.0 as usize, it.offset));
    let transferred = transfer.topics.iter().flat_map(|(name, it)| {
        it.end_offsets.iter().enumerate().map(|(index, end)| (*name, index, *end))
    });

    let mut newer = BTreeMap::new();
    let mut stateful = BTreeSet::new();
    for (topic, index, end) in of_target.chain(transferred) {
        let Some(group) = owner(topic, &transfer.groups) else { continue };
        stateful.insert(group);
        let saved = transfer.changelogs.get(topic).and_then(|ends| ends.get(index));
        if end > saved.copied().unwrap_or(0) {
            newer.insert(group, format!("its state in {topic} is newer than its saved offsets"));
        }
    }

    // A query without state leaves no evidence, but its cluster still has what it wrote,
    // unless the catalog of all queries is restored too.
    let is_catalog = |name: &&str| name.starts_with(QUERY_PREFIX) && name.ends_with("-catalog");
    if transfer.is_same_cluster && !transfer.topics.keys().any(is_catalog) {
        let queries = transfer.groups.keys().filter(|it| it.id.starts_with(QUERY_PREFIX));
        for group in queries.filter(|it| !stateful.contains(it)) {
            newer.insert(group, "its output may be newer than its saved offsets".to_owned());
        }
    }
    Ok(newer)
}

fn plan_start(
    group: &Group,
    lag: &Lag,
    newer_state: Option<&String>,
    choices: Choices,
    change: &mut Change,
) {
    let id = &group.id;
    // A Streams application reads a partition without a committed offset from its start.
    let total = lag.offsets + lag.uncommitted.values().sum::<i64>();
    let offsets = things(total.cast_unsigned(), "offset");
    match (newer_state.filter(|_| total > 0), choices.stateful_groups) {
        (Some(cause), None) => change.blockers.push(format!(
            "Group {id} would process {offsets} twice, because {cause}. Add --stateful-groups end \
             if it had processed all restored records, or --stateful-groups saved to repeat them."
        )),
        (Some(_), Some(GroupStart::End)) => {
            change.groups_at_end.insert(group.clone());
            change.notes.push(format!(
                "Group {id} continues at the end, {offsets} after its saved offsets."
            ));
        }
        _ => change.notes.extend(saved_start_notes(group, lag)),
    }
}

/// Describes what a group repeats or may skip if it continues at its saved offsets.
fn saved_start_notes(Group { id, is_share }: &Group, lag: &Lag) -> impl Iterator<Item = String> {
    let repeated = (lag.offsets > 0).then(|| {
        format!(
            "Group {id} continues {} before the end, and repeats those that it has processed since.",
            things(lag.offsets.cast_unsigned(), "offset")
        )
    });

    let names = Vec::from_iter(lag.uncommitted.keys().map(ToString::to_string));
    let setting = if *is_share { "share.auto.offset.reset" } else { "auto.offset.reset" };
    let skipped = (!names.is_empty()).then(|| {
        format!(
            "Group {id} has no saved offset in {}, so {setting} applies: with latest it skips {}. \
             Set its offsets there before it starts.",
            some_of(&Vec::from_iter(names.iter().map(String::as_str))),
            things(lag.uncommitted.values().sum::<i64>().cast_unsigned(), "offset")
        )
    });
    repeated.into_iter().chain(skipped)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changelog_belongs_to_the_longest_group_id_that_it_begins_with() {
        let groups = ["app", "app-v2"].map(|id| (Group { id: id.to_owned(), is_share: false }, 0));
        let groups = BTreeMap::from(groups);
        let topics = [
            "app-my-store-changelog",
            "app-v2-store-changelog",
            "app-changelog",
            "apple-store-changelog",
            "app-store-repartition",
        ];

        let owners = topics.map(|topic| owner(topic, &groups).map(|it| it.id.as_str()));
        assert_eq!(owners, [Some("app"), Some("app-v2"), None, None, None]);
    }
}
