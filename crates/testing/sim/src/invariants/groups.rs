//! The invariants of consumer groups.
//!
//! The table shows, for each invariant, a bug that was deliberately injected into the group
//! coordinator, and in how many of the first 40 simulation seeds the invariant detected it:
//!
//! | invariant | found | in seeds |
//! |---|---|---:|
//! | `one_owner_in_a_generation` | SyncGroup gave every member the first one's assignment | 6 |
//! | `one_owner_at_once` | a partition was reassigned before its owner had released it | 4 |
//! | `generations_never_go_back` | a group that was loaded counted its generations from 0 | 1 |
//! | `old_generations_do_not_commit` | OffsetCommit did not compare the generation | 10 |
//! | `commits_stay` | a commit was acknowledged and its record not written, when the offset grew by one | 20 |
//! | `groups_survive` | session timers did not start after a restart, so members never expired | 9 |
//! | `offsets_go_with_their_topic` | the coordinator did not check for deleted topics | 11 |
//! | `groups_converge` | heartbeats did not signal a rebalance; consumer groups missed new partitions | 1; 2 |

use std::collections::BTreeSet;

use crate::history::History;
use crate::history::groups::{FetchedOffset, GroupHistory};

/// The maximum number of violations reported per invariant and group.
const FEW: usize = 3;

fn each<'a>(
    history: &'a History,
    check: impl Fn(&'a GroupHistory) -> Vec<String> + 'a,
) -> impl Iterator<Item = String> + 'a {
    let groups = history.groups.iter();
    groups.flat_map(move |(id, group)| {
        check(group).into_iter().take(FEW).map(move |what| format!("{id}: {what}"))
    })
}

pub(super) fn one_owner_in_a_generation(history: &History) -> Vec<String> {
    let check = |group: &GroupHistory| -> Vec<String> {
        let shared = group.owners.iter().filter(|(_, owners)| owners.len() > 1);
        shared
            .map(|((generation, place), owners)| {
                format!("{place} in generation {generation}: {owners:?}")
            })
            .collect()
    };
    each(history, check).collect()
}

pub(super) fn one_owner_at_once(history: &History) -> Vec<String> {
    each(history, |group| group.doubled.clone()).collect()
}

pub(super) fn generations_never_go_back(history: &History) -> Vec<String> {
    let check = |group: &GroupHistory| -> Vec<String> {
        let back = group.generations.iter().filter(|told| told.generation < told.floor);
        back.map(|told| {
            format!(
                "generation {} was returned in incarnation {} when {} was known",
                told.generation, told.incarnation, told.floor
            )
        })
        .collect()
    };
    each(history, check).collect()
}

pub(super) fn old_generations_do_not_commit(history: &History) -> Vec<String> {
    each(history, |group| group.late.iter().map(|late| format!("{late:?}")).collect()).collect()
}

pub(super) fn commits_stay(history: &History) -> Vec<String> {
    let check = |group: &GroupHistory| -> Vec<String> {
        group.fetched.iter().filter_map(|fetched| wrong_offset(group, fetched)).collect()
    };
    each(history, check).collect()
}

fn wrong_offset(group: &GroupHistory, fetched: &FetchedOffset) -> Option<String> {
    let (place, incarnation, floor) = (fetched.place, fetched.incarnation, fetched.floor);
    if fetched.offset == -1 {
        return floor.map(|floor| {
            format!("{place} has no offset in incarnation {incarnation}, and {floor:?}")
        });
    }

    let Some(sent) = group.sent.get(&fetched.metadata) else {
        return Some(format!("{place}: {:?} was never committed", fetched.metadata));
    };
    if sent.refused {
        return Some(format!(
            "{place}: {sent:?} was rejected, but is fetched in incarnation {incarnation}"
        ));
    }
    if sent.place != place || sent.offset != fetched.offset {
        return Some(format!(
            "{place}: {} of {:?} was committed as {sent:?}",
            fetched.offset, fetched.metadata
        ));
    }

    let floor = floor.filter(|floor| sent.order < floor.order)?;
    // Allow an older offset if its commit got no response, because that commit may take effect at
    // any time until the node restarts.
    let may_be_late = !sent.answered && sent.incarnation >= floor.incarnation;
    (!may_be_late).then(|| {
        format!(
            "{place}: {sent:?} in incarnation {incarnation}, and {floor:?} was acknowledged before"
        )
    })
}

pub(super) fn groups_survive(history: &History) -> Vec<String> {
    let check = |group: &GroupHistory| -> Vec<String> {
        let unlisted = group.views.iter().any(|view| view.state.is_none());
        let mut wrong = Vec::new();
        if unlisted && !group.acknowledged.is_empty() {
            wrong.push("the group has offsets but is not listed".to_owned());
        }
        let haunted = group
            .views
            .iter()
            .filter_map(|view| view.state.as_deref().filter(|state| *state != "Empty"));
        wrong.extend(
            haunted.map(|state| format!("the group is {state} after all members have left")),
        );
        if let [before, after] = group.views.as_slice()
            && before != after
        {
            wrong.push(format!("{before:?} before a clean restart, {after:?} after"));
        }
        wrong
    };
    each(history, check).collect()
}

pub(super) fn offsets_go_with_their_topic(history: &History) -> Vec<String> {
    let topics = history.topics.values();
    let gone: BTreeSet<&str> =
        topics.filter(|topic| topic.deleted).map(|topic| topic.name.as_str()).collect();
    let here: BTreeSet<&str> = history
        .topics
        .values()
        .filter(|topic| !topic.deleted)
        .map(|topic| topic.name.as_str())
        .collect();
    let check = |group: &GroupHistory| -> Vec<String> {
        let offsets = group.views.iter().flat_map(|view| &view.offsets);
        let left = offsets.filter(|((topic, _), _)| {
            gone.contains(topic.as_str()) && !here.contains(topic.as_str())
        });
        left.map(|(place, offset)| format!("{place:?} is deleted and has {offset:?}")).collect()
    };
    each(history, check).collect()
}

pub(super) fn groups_converge(history: &History) -> Vec<String> {
    history.restless.clone()
}
