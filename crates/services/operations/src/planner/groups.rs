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

use super::{Backlog, Change, Choices, GroupStart, Lag, Operation, Original, Transfer};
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
pub(crate) fn owner<'g, T>(topic: &str, groups: &'g BTreeMap<Group, T>) -> Option<&'g Group> {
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

/// The group whose changelog or repartition topic this is.
pub(crate) fn internal_user<'g, T>(
    topic: &str,
    groups: &'g BTreeMap<Group, T>,
) -> Option<&'g Group> {
    owner(topic, groups).or_else(|| repartition_reader(topic, groups))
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
    let has_changelogs = transfer.topics.keys().any(|name| is_changelog(name));
    if transfer.groups.is_empty() && existing.is_empty() && !has_changelogs {
        return Ok(());
    }

    let present = groups::list(target).await?;
    for (group, has_members) in &present {
        if *has_members && transfer.groups.contains_key(group) {
            change.blockers.push(has_members_in("target", group));
        }
    }

    let internal = InternalTopics::of(target, transfer, existing).await?;
    check_missing_state(transfer, &internal, change);
    check_backlogs(transfer, &internal, change);
    if transfer.operation == Operation::Restore {
        check_older_state(transfer, &present, change);
        check_kept_offsets(target, transfer, existing, &present, change).await;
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

/// The target's changelog and repartition topics that belong to the transferred groups.
struct InternalTopics<'a> {
    existing: &'a BTreeMap<String, TopicDescription>,
    settings: BTreeMap<String, TopicSettings>,
}

impl<'a> InternalTopics<'a> {
    async fn of(
        target: &Admin,
        transfer: &Transfer<'_>,
        existing: &'a BTreeMap<String, TopicDescription>,
    ) -> Result<Self> {
        let names = existing.keys().filter(|name| internal_user(name, &transfer.groups).is_some());
        let names = Vec::from_iter(names.cloned());
        let settings =
            TopicSettings::of_readable(target, &names, Some(&[TopicOrigins::SETTING])).await?;
        Ok(Self { existing, settings })
    }

    /// Whether the target has the original itself, or a completed copy of all its records. The name
    /// does not show that, because an application creates the internal topics that it lacks.
    fn has(&self, topic: &str, original: &Original) -> bool {
        let Some(present) = self.existing.get(topic) else { return false };
        let origins = self.settings.get(topic).map(|it| exact::origins(&it.values));
        let copied_end = |index| origins.as_ref()?.end_offset(original.id, index);

        // The setting omits the last partitions of a very wide topic.
        let is_copied = |(index, end): (i32, &i64)| {
            *end == 0 || copied_end(index).map_or(copied_end(0).is_some(), |copied| copied >= *end)
        };
        present.id == original.id || (0..).zip(&original.end_offsets).all(is_copied)
    }
}

/// The changelogs of which `existing` has neither the original nor a completed copy, each after its
/// group.
pub(crate) async fn lost_changelogs(
    target: &Admin,
    transfer: &Transfer<'_>,
    existing: &BTreeMap<String, TopicDescription>,
) -> Result<Vec<(Group, String)>> {
    let internal = InternalTopics::of(target, transfer, existing).await?;

    let mut lost = Vec::new();
    for (topic, original) in &transfer.changelogs {
        if let Some(group) = owner(topic, &transfer.groups)
            && !internal.has(topic, original)
        {
            lost.push((group.clone(), (*topic).to_owned()));
        }
    }
    Ok(lost)
}

fn check_missing_state(
    transfer: &Transfer<'_>,
    internal: &InternalTopics<'_>,
    change: &mut Change,
) {
    for (topic, original) in &transfer.changelogs {
        if let Some(group @ Group { id, .. }) = owner(topic, &transfer.groups)
            && is_used(transfer, group)
            && !transfer.topics.contains_key(topic)
            && !internal.has(topic, original)
        {
            let mut finding = format!(
                "Group {id} would continue without its state, unless --topic also selects {topic}."
            );
            if internal.existing.contains_key(*topic) {
                finding.push_str(" The target's topic of that name is not a completed exact copy.");
            }
            change.lacks(transfer.operation, finding, EXCLUDE);
        }
    }
}

fn check_backlogs(transfer: &Transfer<'_>, internal: &InternalTopics<'_>, change: &mut Change) {
    for Backlog { group, topic, original, offsets } in &transfer.backlogs {
        if !internal.has(topic, original) && is_used(transfer, group) {
            let finding = format!(
                "Group {} would never process {} of its repartition topic, unless --topic also \
                 selects {topic}.",
                group.id,
                things(offsets.cast_unsigned(), "offset")
            );
            change.lacks(transfer.operation, finding, EXCLUDE);
        }
    }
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

/// Reports the offsets that the target's groups keep although they do not match what is restored:
/// those in the other inputs of a restored state, and those in a restored topic that the backup
/// lacks.
async fn check_kept_offsets(
    target: &Admin,
    transfer: &Transfer<'_>,
    existing: &BTreeMap<String, TopicDescription>,
    present: &BTreeMap<Group, bool>,
    change: &mut Change,
) {
    let is_restored = |topic: &&str| transfer.topics.contains_key(topic);
    let fills_existing = existing.keys().any(|name| is_restored(&name.as_str()));
    let stateful =
        BTreeSet::from_iter(transfer.topics.keys().filter_map(|it| owner(it, &transfer.groups)));

    for group @ Group { id, .. } in present.keys() {
        let has_restored_state = stateful.contains(group);
        if !has_restored_state && (!fills_existing || transfer.groups.contains_key(group)) {
            continue;
        }
        let offsets = match group.offsets(target, &BTreeMap::new()).await {
            Ok(offsets) => offsets,
            Err(error) => {
                change.notes.push(format!("The offsets of group {id} were not checked: {error}"));
                continue;
            }
        };

        let topics = BTreeSet::from_iter(offsets.keys().map(|it| it.topic.as_str()));
        let (restored, mut kept): (Vec<_>, Vec<_>) = topics.into_iter().partition(is_restored);
        // The group writes the records of its repartition topics again when it repeats its input.
        kept.retain(|name| !is_repartition_topic(name));

        if has_restored_state && !kept.is_empty() {
            change.notes.push(format!(
                "Group {id} keeps its offsets in {}, so its restored state lacks what it has \
                 processed there since the backup. Reset those offsets to the time of the backup.",
                some_of(&kept)
            ));
        } else if !has_restored_state && !restored.is_empty() {
            change.notes.push(format!(
                "Group {id} has offsets in {} only in the target, and keeps them, so it also \
                 processes the restored records that it has processed before.",
                some_of(&restored)
            ));
        }
    }
}

/// Finds the groups whose state or output may include records after their saved offsets, each with
/// the evidence.
pub(crate) async fn newer_state<'t>(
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
        let saved = transfer.changelogs.get(topic).and_then(|it| it.end_offsets.get(index));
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
