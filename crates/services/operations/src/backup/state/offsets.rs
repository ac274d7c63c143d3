//! Compares and restores the offsets of groups. A saved offset is used only if the log still has
//! the records that it had before that offset.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use headwater_client::TopicPartition;
use headwater_client::admin::{CommittedOffset, IsolationLevel, OffsetSpec};

use super::comparison::{Comparison, StateKind, StatePlan};
use crate::backup::commit_metadata::portable;
use crate::backup::history::PartitionState;
use crate::error::{Error, Result};
use crate::groups::{self, Group, GroupOffsets};
use crate::inventory::{offsets, partition};
use crate::partition_log::PartitionLog;
use crate::planner::groups::{has_members_in, is_changelog, lost_changelogs, newer_state, owner};
use crate::planner::{Lag, Operation, Transfer, existing_topics};
use crate::{exact, share_state};

type Changes = BTreeMap<Group, GroupOffsets>;

impl Comparison<'_> {
    /// Returns the offsets to set.
    pub(super) async fn offsets(&self, plan: &mut StatePlan) -> Result<Changes> {
        let inputs = self.inputs(plan);
        if inputs.is_empty()
            && plan.blockers.is_empty()
            && self.is_whole()
            && !self.readers().is_empty()
        {
            plan.blockers.insert("All topics with saved offsets are left out.".to_owned());
        }

        let names = BTreeSet::from_iter(inputs.values().flatten());
        let list = async |spec| {
            let names = names.iter().copied();
            let listed = offsets(self.admin, names, spec, IsolationLevel::ReadUncommitted).await;
            listed
                .map(|all| BTreeMap::from_iter(all.into_iter().map(|(name, it)| (name, it.offset))))
        };
        let starts = list(OffsetSpec::Earliest).await?;
        let ends = list(OffsetSpec::Latest).await?;
        let present = groups::list(self.admin).await?;

        let mut changes = Changes::new();
        for (group, partitions) in &inputs {
            let committed = match present.get(group) {
                Some(_) => group.offsets(self.admin, &ends).await.map_err(about(group))?,
                None => GroupOffsets::new(),
            };

            for name in partitions {
                let subject = format!("Group {} in {name}", group.id);
                let log = starts[name]..ends[name];
                let current = committed.get(name).map(|it| it.offset);
                let saved = self.saved_offset(group, name).or_else(|| {
                    // Clients commit nothing for a partition that is empty or does not exist yet.
                    let had_records =
                        self.saved_partition(name).is_some_and(|it| it.end_offset > log.start);
                    (current.is_some() && !had_records).then(|| log.start.into())
                });

                let Some(saved) = saved else {
                    let note = |it| format!("{subject} has no saved offset, and stays at {it}.");
                    plan.notes.extend(current.map(note));
                    continue;
                };
                let offset = saved.offset.max(log.start);
                if current == Some(saved.offset) || current == Some(offset) {
                    continue;
                }

                self.check_log(&subject, name, saved.offset, log, plan).await?;
                plan.add(StateKind::Offsets, subject, current, Some(offset));
                let restored = CommittedOffset { offset, ..saved };
                changes.entry(group.clone()).or_default().insert(name.clone(), restored);
            }
        }

        let active = changes.keys().filter(|group| present.get(group) == Some(&true));
        plan.blockers.extend(active.map(|group| {
            format!(
                "{} --group limits the restore to other groups.",
                has_members_in("cluster", group)
            )
        }));
        self.check_state(&changes, plan).await?;
        Ok(changes)
    }

    /// The partitions of each selected group's topics, if they are the saved topics or exact copies.
    fn inputs(&self, plan: &mut StatePlan) -> BTreeMap<Group, Vec<TopicPartition>> {
        let selected = self.groups();
        let mut inputs = BTreeMap::<_, Vec<_>>::new();
        for (name, live) in &self.live {
            let saved = &self.saved[name];
            let origins = exact::origins(&live.settings.values);
            let last_index = saved.state.partitions.len() as i32 - 1;
            let is_same = live.description.id == saved.id
                || origins.end_offset(saved.id, last_index).is_some();

            for group in saved.state.groups().into_iter().filter(|it| selected.contains(&it.id)) {
                if is_same {
                    let partitions = live.description.partitions.iter();
                    inputs
                        .entry(group)
                        .or_default()
                        .extend(partitions.map(|it| partition(name, it.index)));
                } else {
                    self.leave_out(
                        name,
                        "was created again, so its saved offsets are invalid",
                        plan,
                    );
                }
            }
        }
        inputs
    }

    fn saved_partition(&self, name: &TopicPartition) -> Option<&PartitionState> {
        self.saved[&name.topic].state.partitions.get(name.partition.0 as usize)
    }

    /// If the topic is an exact copy of the saved one, the offset from which it has other records.
    fn copied_end(&self, name: &TopicPartition) -> Option<i64> {
        let origins = exact::origins(&self.live[&name.topic].settings.values);
        origins.end_offset(self.saved[&name.topic].id, name.partition.0)
    }

    fn saved_offset(&self, group: &Group, name: &TopicPartition) -> Option<CommittedOffset> {
        let stored = self.saved_partition(name)?;
        let commits = if group.is_share { &stored.share_starts } else { &stored.commits };
        let commit = commits.get(&group.id)?;

        let Some(end) = self.copied_end(name) else {
            return Some(CommittedOffset {
                metadata: commit.metadata.clone(),
                ..commit.offset.into()
            });
        };
        let in_copy = portable(commit.offset, &commit.metadata, self.saved[&name.topic].id);
        Some(CommittedOffset { offset: in_copy.offset.min(end), ..in_copy })
    }

    fn log<'n>(&'n self, name: &'n TopicPartition) -> PartitionLog<'n> {
        let topic_id = self.live[&name.topic].description.id;
        PartitionLog { runtime: self.runtime, admin: self.admin, name, topic_id }
    }

    /// Reports a saved offset that retention has passed, or that a truncation has made invalid.
    async fn check_log(
        &self,
        subject: &str,
        name: &TopicPartition,
        offset: i64,
        log: Range<i64>,
        plan: &mut StatePlan,
    ) -> Result<()> {
        if offset < log.start {
            plan.notes.insert(format!(
                "{subject} was at {offset}, but the records before {} are deleted.",
                log.start
            ));
        } else if offset > log.end
            || (offset > log.start && self.was_truncated(name, offset).await?)
        {
            plan.blockers.insert(format!(
                "{subject} would skip records at {offset}, because the log was truncated before \
                 that offset. Select an earlier run, or other topics."
            ));
        }
        Ok(())
    }

    async fn was_truncated(&self, name: &TopicPartition, offset: i64) -> Result<bool> {
        let selector = &self.saved[&name.topic].selector;
        let mut versions = self.manifest.topics.iter().filter(|it| it.name == name.topic);
        let version = versions.find(|it| it.selector() == *selector);
        let last = version.and_then(|it| it.partitions.get(name.partition.0 as usize)?.last_record);
        // A copy has leader epochs of its own.
        let Some((end, epoch)) = last.filter(|_| self.copied_end(name).is_none()) else {
            return Ok(false);
        };

        match self.log(name).check_not_truncated(offset.min(end), epoch).await {
            Err(Error::Client(error)) => Err(Error::about(name, &error)),
            outcome => Ok(outcome.is_err()),
        }
    }

    /// Refuses to move a group whose state is lost, or whose state or output includes later records.
    async fn check_state(&self, changes: &Changes, plan: &mut StatePlan) -> Result<()> {
        if self.options.allows_newer_state {
            return Ok(());
        }

        // The other groups are needed to tell whose changelog a topic is.
        let groups = self.saved.values().flat_map(|it| it.state.groups());
        let changelogs = self.saved.iter().filter(|(name, _)| is_changelog(name));
        let transfer = Transfer {
            operation: Operation::Restore,
            topics: BTreeMap::new(),
            groups: groups.map(|group| (group, Lag::default())).collect(),
            known_groups: None,
            backlogs: Vec::new(),
            changelogs: changelogs
                .map(|(name, it)| (name.as_str(), it.state.original(it.id)))
                .collect(),
            is_same_cluster: true,
            acls: Vec::new(),
            wider_allows: Vec::new(),
            possibly_deleted_acls: BTreeSet::new(),
            schemas: None,
        };
        let is_affected =
            |topic: &str| owner(topic, &transfer.groups).is_some_and(|it| changes.contains_key(it));
        let existing = existing_topics(self.admin, is_affected).await?;

        for (group, topic) in lost_changelogs(self.admin, &transfer, &existing).await? {
            if changes.contains_key(&group) {
                plan.blockers.insert(format!(
                    "Group {} would continue without its state, because {topic} is missing or was \
                     created again. Restore that topic first, or add --stateful-groups saved.",
                    group.id
                ));
            }
        }
        for (group, cause) in newer_state(self.admin, &transfer, &existing).await? {
            if changes.contains_key(group) {
                plan.blockers.insert(format!(
                    "Group {} would process records twice, because {cause}. Add --stateful-groups \
                     saved to repeat them, or select other groups with --group.",
                    group.id
                ));
            }
        }
        Ok(())
    }

    /// Returns a message for each share group whose delivery state was not written.
    pub(super) async fn set_offsets(&self, changes: Changes) -> Result<BTreeSet<String>> {
        let mut omissions = BTreeSet::new();
        for (group @ Group { id, is_share }, offsets) in &changes {
            group.set_offsets(self.admin, offsets.clone()).await.map_err(about(group))?;

            for (name, start) in offsets.iter().filter(|_| *is_share) {
                if let Err(error) = self.set_deliveries(id, name, start.offset).await {
                    omissions.insert(format!(
                        "Share group {id} may repeat records of {} that it has acknowledged: \
                         {error}",
                        name.topic
                    ));
                }
            }
        }
        Ok(omissions)
    }

    async fn set_deliveries(&self, id: &str, name: &TopicPartition, start: i64) -> Result<()> {
        let Some(stored) = self.saved_partition(name) else { return Ok(()) };
        let Some(deliveries) = stored.share_deliveries.get(id) else { return Ok(()) };

        // The acknowledgements must not apply to other records at the same offsets.
        if self.copied_end(name).is_some_and(|end| end < stored.end_offset)
            || self.was_truncated(name, stored.end_offset).await?
        {
            return Err(Error::Refused("the log lacks the last saved records.".to_owned()));
        }
        Ok(share_state::write(id, self.log(name), start, deliveries).await?)
    }
}

/// Returns a function for `map_err` that adds the group's id to the error of a request.
fn about(group: &Group) -> impl FnOnce(Error) -> Error {
    move |error| match error {
        Error::Client(error) => Error::about(format!("the offsets of {}", group.id), &error),
        error => error,
    }
}
