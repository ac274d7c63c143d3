//! Compares and sets the offsets of consumer, streams and share groups.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::{Admin, TopicPartition};

use super::Mirror;
use super::checkpoint::CHECKPOINT_GROUP;
use crate::backup::commit_metadata::portable;
use crate::error::{Error, Result, all};
use crate::groups::{self, Group, GroupOffsets};

/// A group's state in the source or target cluster: whether it has members, and its offsets.
#[derive(Default)]
pub(super) struct GroupState {
    pub has_members: bool,
    /// The group's offsets in the topics that are still being mirrored. Topics already promoted to
    /// normal topics in the target cluster are excluded.
    pub offsets: GroupOffsets,
}

pub(super) struct MirroredGroup {
    pub group: Group,
    pub source: GroupState,
    pub target: GroupState,
}

impl MirroredGroup {
    /// The partitions in which the group's offset in the target cluster is ahead of the source's,
    /// so that consumers would skip records. This can follow a failover test.
    pub(super) fn ahead(&self) -> impl Iterator<Item = &TopicPartition> {
        let offsets = self.target.offsets.iter();
        offsets
            .filter(|(name, own)| {
                self.source.offsets.get(name).is_none_or(|it| it.offset < own.offset)
            })
            .map(|(name, _)| name)
    }

    /// Replaces the group's offsets in the target cluster with those of the source cluster.
    pub(super) async fn overwrite(&self, target: &Admin) -> Result<()> {
        let id = &self.group.id;
        let extra = Vec::from_iter(
            self.ahead().filter(|name| !self.source.offsets.contains_key(name)).cloned(),
        );
        if !extra.is_empty() && self.group.is_share {
            let topics = BTreeSet::from_iter(extra.into_iter().map(|name| name.topic));
            all(target.delete_share_group_offsets(id, &Vec::from_iter(topics)).await?)?;
        } else if !extra.is_empty() {
            all(target.delete_group_offsets(id, &extra).await?)?;
        }
        self.group.set_offsets(target, self.source.offsets.clone()).await
    }
}

impl Mirror<'_> {
    /// The selected groups that have offsets in the source.
    pub(super) async fn read_groups(&mut self) -> Result<Vec<MirroredGroup>> {
        let ends = BTreeMap::from_iter(
            self.partitions.iter().map(|(name, it)| (name.clone(), it.stable_offset)),
        );
        let (sources, omitted) = self.groups_of(&self.clusters.source, "source", &ends).await?;
        let (mut targets, _) =
            self.groups_of(&self.clusters.target, "target", &BTreeMap::new()).await?;
        let mut mirrored = Vec::new();
        for (group, mut source) in sources.into_iter().filter(|(_, it)| !it.offsets.is_empty()) {
            for (name, it) in &mut source.offsets {
                *it = portable(it.offset, &it.metadata, self.topics[&name.topic].source_id);
            }
            mirrored.push(MirroredGroup {
                target: targets.remove(&group).unwrap_or_default(),
                group,
                source,
            });
        }
        for (group, _) in targets.iter().filter(|(_, it)| !it.offsets.is_empty()) {
            self.notes.insert(format!(
                "Group {} has offsets only in the target, and keeps them.",
                group.id
            ));
        }
        if !omitted.is_empty() {
            self.notes.insert(format!("These groups are not mirrored: {}.", omitted.join(", ")));
        }
        Ok(mirrored)
    }

    /// Returns the state of the cluster's groups that are selected for mirroring, and the ids of
    /// those that are not.
    async fn groups_of(
        &self,
        admin: &Admin,
        cluster: &str,
        ends: &BTreeMap<TopicPartition, i64>,
    ) -> Result<(BTreeMap<Group, GroupState>, Vec<String>)> {
        let mut selected = BTreeMap::new();
        let mut omitted = Vec::new();
        for (group, has_members) in
            groups::list(admin).await?.into_iter().filter(|(it, _)| it.id != CHECKPOINT_GROUP)
        {
            if !(self.options.has_group)(&group.id) {
                omitted.push(group.id);
                continue;
            }

            let mut offsets = match group.offsets(admin, ends).await {
                Err(Error::Client(error)) if !error.retriable() => {
                    return Err(Error::about(
                        format!("the offsets of group {} in the {cluster}", group.id),
                        &error,
                    ));
                }
                offsets => offsets?,
            };
            offsets.retain(|name, _| {
                self.partitions.contains_key(name) && !self.topics[&name.topic].is_promoted
            });
            selected.insert(group, GroupState { has_members, offsets });
        }

        Ok((selected, omitted))
    }

    /// Advances the committed offsets of the target cluster's groups to those of the source, for
    /// failover tests and in case the source is lost. Only a switch-over moves offsets backwards.
    pub(super) async fn advance_groups(&mut self) -> Result<()> {
        for MirroredGroup { group, source, target } in self.read_groups().await? {
            let mut offsets = source.offsets;
            offsets.retain(|name, it| {
                it.offset = it.offset.min(self.partitions[name].copy.end);
                self.topics[&name.topic].is_copying()
                    && target.offsets.get(name).is_none_or(|own| own.offset < it.offset)
            });
            if !offsets.is_empty()
                && !target.has_members
                && let Err(error) = group.set_offsets(&self.clusters.target, offsets).await
            {
                self.notes
                    .insert(format!("The offsets of group {} were not set: {error}", group.id));
            }
        }
        Ok(())
    }
}
