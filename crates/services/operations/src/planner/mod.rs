//! Plans the change that a restore or a switch-over makes to its target cluster.
//!
//! Both describe what they bring as a [`Transfer`]. [`plan`] compares it with the target, and
//! writes nothing. The resulting [`Change`] has a blocker for each result that would be wrong, and
//! each blocker names the option that decides.
//!
//! | File | What the selected topics depend on |
//! | --- | --- |
//! | `acls.rs` | the ACLs that match them, and the ACLs that the target has |
//! | `groups.rs` | their groups' members, and the internal topics that must match the groups' offsets |
//! | `schemas.rs` | the meaning of their schema ids |

pub(crate) mod acls;
pub(crate) mod groups;
pub(crate) mod schemas;

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::admin::{AclBinding, TopicDescription};
use headwater_client::{Admin, Runtime, TopicPartition, Uuid};

use crate::error::{Error, Result, all};
use crate::groups::Group;
use crate::inventory::REMOTE_STORAGE;
use crate::registry::Registry;

/// The user's decisions on results that are refused by default.
#[derive(Clone, Copy, Debug, Default)]
pub struct Choices {
    pub acls: Option<AclChoice>,
    pub stateful_groups: Option<GroupStart>,
    /// Whether a topic may have more partitions in the target, so that its keys move.
    pub allows_more_partitions: bool,
    /// Whether the topics' schema ids may have another meaning in the target.
    pub ignores_schemas: bool,
}

/// What happens to the ACLs that the target lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AclChoice {
    Add,
    Skip,
}

/// Where a group continues whose state is newer than its saved offsets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GroupStart {
    Saved,
    End,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Operation {
    /// A restore often serves only to look at old records, so it warns of what an application would
    /// lack in the target.
    Restore,
    /// A switch-over moves the applications, so it refuses that.
    SwitchOver,
}

/// What a restore or a switch-over brings to the target.
pub(crate) struct Transfer<'a> {
    pub operation: Operation,
    /// The topics that are still to be completed.
    pub topics: BTreeMap<&'a str, TransferredTopic<'a>>,
    /// The groups whose offsets are set, each with its lag in those topics.
    pub groups: BTreeMap<Group, Lag>,
    /// The groups that had offsets in any topic at the time of those offsets. It is `None` unless
    /// the target may be the source itself, where applications can have started since.
    pub known_groups: Option<BTreeSet<Group>>,
    /// What the groups have yet to process in the repartition topics that are not selected.
    pub backlogs: Vec<Backlog>,
    /// The source's changelog topics at the time of the groups' offsets. A switch-over gives only
    /// those that are not selected, because it moves no group back in time.
    pub changelogs: BTreeMap<&'a str, Original>,
    /// Whether the target is known to be the source itself, which has changed since.
    pub is_same_cluster: bool,
    /// The ACLs to have in the target.
    pub acls: Vec<AclBinding>,
    /// The prefixed and wildcard ALLOWs that match the topics or the groups, and are left out.
    pub wider_allows: Vec<AclBinding>,
    /// Those of `acls` that may have been deleted on purpose if the target lacks them.
    pub possibly_deleted_acls: BTreeSet<AclBinding>,
    /// The source's schemas, unless they are transferred too.
    pub schemas: Option<Registry>,
}

/// The transferred offsets that a group has not committed.
#[derive(Debug, Default)]
pub(crate) struct Lag {
    /// The number of offsets after the group's committed ones.
    pub offsets: i64,
    /// The partitions of the group's topics that have records but no committed offset, each with
    /// its number of offsets.
    pub uncommitted: BTreeMap<TopicPartition, i64>,
}

/// The part of a repartition topic that its application has not processed.
pub(crate) struct Backlog {
    pub group: Group,
    pub topic: String,
    pub original: Original,
    pub offsets: i64,
}

/// A topic of the source, with which a topic of that name in the target is compared.
#[derive(Clone, Debug)]
pub(crate) struct Original {
    pub id: Uuid,
    /// Empty if they are unknown.
    pub end_offsets: Vec<i64>,
}

pub(crate) struct TransferredTopic<'a> {
    /// The settings that the topic itself has in the source.
    pub settings: &'a BTreeMap<String, String>,
    /// The end offset of each partition after the transfer, in the source's offsets.
    pub end_offsets: Vec<i64>,
}

/// What a transfer changes in the target besides its topics, and why it must not begin.
#[derive(Clone, Debug, Default)]
pub(crate) struct Change {
    pub new_acls: Vec<AclBinding>,
    /// The groups that continue at the end of the topics instead of their saved offsets.
    pub groups_at_end: BTreeSet<Group>,
    pub notes: Vec<String>,
    pub blockers: Vec<String>,
}

impl Change {
    /// Reports something that the applications would lack in the target.
    fn lacks(&mut self, operation: Operation, finding: String, remedy: &str) {
        match operation {
            Operation::Restore => self.notes.push(finding),
            Operation::SwitchOver => self.blockers.push(format!("{finding} {remedy}")),
        }
    }
}

pub(crate) async fn plan(
    runtime: &Runtime,
    target: &Admin,
    transfer: &Transfer<'_>,
    choices: Choices,
) -> Result<Change> {
    let is_related =
        |name: &str| transfer.topics.contains_key(name) || groups::depends_on(transfer, name);
    let existing = existing_topics(target, is_related).await?;

    let mut change = Change::default();
    check_topics(transfer, &existing, choices, &mut change);
    groups::plan(target, transfer, &existing, choices, &mut change).await?;
    schemas::plan(runtime, target, transfer, choices, &mut change).await?;
    acls::plan(target, transfer, choices, &mut change).await?;
    Ok(change)
}

pub(crate) async fn existing_topics(
    target: &Admin,
    is_wanted: impl Fn(&str) -> bool,
) -> Result<BTreeMap<String, TopicDescription>> {
    let mut names = Vec::from_iter(target.list_topics(false).await?.into_iter().map(|it| it.name));
    names.retain(|name| is_wanted(name));
    if names.is_empty() {
        return Ok(BTreeMap::new());
    }
    Ok(BTreeMap::from_iter(all(target.describe_topics(&names).await?)?))
}

/// Fails with the heading and one line for each cause, if there is any.
pub(crate) fn refuse_if_any(heading: &str, causes: impl IntoIterator<Item = String>) -> Result<()> {
    let causes = Vec::from_iter(causes);
    if causes.is_empty() {
        Ok(())
    } else {
        Err(Error::Refused(format!("{heading}\n{}", causes.join("\n"))))
    }
}

fn check_topics(
    transfer: &Transfer<'_>,
    existing: &BTreeMap<String, TopicDescription>,
    choices: Choices,
    change: &mut Change,
) {
    for (name, topic) in &transfer.topics {
        let count = topic.end_offsets.len();
        let present = existing.get(*name).map_or(0, |it| it.partitions.len());
        if present > count {
            let finding = format!(
                "Topic {name} has {present} partitions in the target instead of {count}, so keys \
                 would move: new records of a key go to another partition than its old ones."
            );
            if choices.allows_more_partitions {
                change.notes.push(finding);
            } else {
                change.blockers.push(format!(
                    "{finding} Stop the clients that create it and delete it, or add \
                     --allow-more-partitions."
                ));
            }
        }

        let is_true = |name: &str| topic.settings.get(name).is_some_and(|it| it == "true");
        if is_true(REMOTE_STORAGE) && is_true("remote.log.copy.disable") {
            change.notes.push(format!(
                "Topic {name} has remote.log.copy.disable=true, so its records can stay on the \
                 target's disks."
            ));
        }
    }
}
