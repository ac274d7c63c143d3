//! Checks that groups can be given their offsets, and that their state matches those offsets.
//!
//! A Streams application or a SQL query has its state in the topics `GROUP-STORE-changelog`. It
//! counts records twice if that state is newer than its offsets, and omits records if it is missing.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::Admin;
use headwater_client::admin::{IsolationLevel, OffsetSpec, TopicDescription};
use headwater_health::words::things;

use super::{Change, Choices, GroupStart, Operation, Transfer};
use crate::error::Result;
use crate::groups::{self, Group};
use crate::inventory::{offsets, partition};

/// The prefix of the groups of Headwater's SQL queries.
const QUERY_PREFIX: &str = "_headwater-sql-";

pub(crate) fn is_changelog(topic: &str) -> bool {
    topic.ends_with("-changelog")
}

/// The group that has its state in this topic. The longest id wins, because the changelogs of
/// `app-v2` also begin with `app-`.
fn owner<'g, T>(topic: &str, groups: &'g BTreeMap<Group, T>) -> Option<&'g Group> {
    let stem = topic.strip_suffix("-changelog")?;
    stem.rmatch_indices('-').find_map(|(end, _)| {
        Some(groups.get_key_value(&Group { id: stem[..end].to_owned(), is_share: false })?.0)
    })
}

/// Whether one of the transferred groups has its state in this topic.
pub(super) fn has_state_in(transfer: &Transfer<'_>, topic: &str) -> bool {
    owner(topic, &transfer.groups).is_some()
}

pub(super) async fn plan(
    target: &Admin,
    transfer: &Transfer<'_>,
    existing: &BTreeMap<String, TopicDescription>,
    choices: Choices,
    change: &mut Change,
) -> Result<()> {
    if transfer.groups.is_empty() && !transfer.topics.keys().any(|name| is_changelog(name)) {
        return Ok(());
    }

    let present = groups::list(target).await?;
    for (group, has_members) in &present {
        if *has_members && transfer.groups.contains_key(group) {
            change.blockers.push(has_members_in("target", group));
        }
    }

    check_missing_state(transfer, existing, change);
    if transfer.operation == Operation::Restore {
        check_older_state(transfer, &present, change);
        let newer = newer_state(target, transfer, existing).await?;
        for (group, lag) in transfer.groups.iter().filter(|(_, lag)| **lag > 0) {
            plan_start(group, *lag, newer.get(group), choices, change);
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
        // The queries of a cluster are not mirrored, so a target does not use their groups.
        let is_used = |group: &&Group| {
            transfer.operation == Operation::Restore || !group.id.starts_with(QUERY_PREFIX)
        };
        if let Some(Group { id, .. }) = owner(topic, &transfer.groups).filter(is_used)
            && !transfer.topics.contains_key(topic)
            && !existing.contains_key(*topic)
        {
            change.lacks(
                transfer.operation,
                format!(
                    "Group {id} would continue without its state, unless --topic also selects \
                     {topic}."
                ),
                "To leave the group out, add it to --set groups.exclude.",
            );
        }
    }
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
    let kept = existing.iter().filter(|(name, _)| !transfer.topics.contains_key(name.as_str()));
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
    lag: i64,
    newer_state: Option<&String>,
    choices: Choices,
    change: &mut Change,
) {
    let id = &group.id;
    let offsets = things(lag.cast_unsigned(), "offset");
    match (newer_state, choices.stateful_groups) {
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
        _ => change.notes.push(format!(
            "Group {id} continues {offsets} before the end, and repeats those that it has \
             processed since."
        )),
    }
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
