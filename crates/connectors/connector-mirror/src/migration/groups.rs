//! Checks for each consumer group whether its committed offsets in the target cluster would let it
//! resume at the correct records.

use std::collections::{BTreeMap, BTreeSet};

use headwater_client::TopicPartition;
use headwater_client::admin::CommittedOffset;
use headwater_connector_api::Result;

use super::monitor::{MirroredPartition, Monitor};
use super::{GroupState, Status};
use crate::checkpoint::{
    PendingOffsets, group_offsets, has_members, is_share_group, list_groups, share_groups_note,
};
use crate::cluster::Cluster;

impl Monitor {
    pub(super) async fn check_groups(
        &mut self,
        partitions: &BTreeMap<TopicPartition, MirroredPartition>,
        status: &mut Status,
    ) -> Result<()> {
        let in_target = list_groups(&self.group_filter, self.admins.of(Cluster::Target)).await?;
        let active_in_target =
            BTreeSet::from_iter(in_target.into_iter().filter(has_members).map(|it| it.id));

        let in_source =
            self.admins.source.list_groups().await.map_err(|error| Cluster::Source.error(error))?;
        let (mut selected, excluded): (Vec<_>, Vec<_>) =
            in_source.into_iter().partition(|group| self.group_filter.accepts(&group.id));
        selected.sort_by(|left, right| left.id.cmp(&right.id));
        status.omitted_groups.extend(excluded.into_iter().map(|group| group.id));
        status.notes.extend(share_groups_note(&selected));

        for group in selected {
            if is_share_group(&group) {
                status.omitted_groups.insert(group.id);
                continue;
            }

            // For a group without members, fail on pending transactional offsets: it is not ready
            // to switch until its last transaction has ended.
            let pending =
                if has_members(&group) { PendingOffsets::Ignore } else { PendingOffsets::Fail };
            let mut offsets =
                group_offsets(&self.flow, self.admins.of(Cluster::Source), &group.id, pending)
                    .await?;
            offsets.retain(|partition, _| partitions.contains_key(partition));

            let state = if offsets.is_empty() {
                continue;
            } else if has_members(&group) {
                self.switched.remove(&group.id);
                GroupState::Active
            } else if active_in_target.contains(&group.id) || self.switched.contains(&group.id) {
                self.switched.insert(group.id.clone());
                GroupState::Switched
            } else {
                self.check_stopped_group(&group.id, &offsets, partitions, status).await?
            };
            status.progress.groups.insert(group.id, state);
        }

        Ok(())
    }

    async fn check_stopped_group(
        &mut self,
        group: &str,
        offsets: &BTreeMap<TopicPartition, CommittedOffset>,
        partitions: &BTreeMap<TopicPartition, MirroredPartition>,
        status: &mut Status,
    ) -> Result<GroupState> {
        // Read the checkpoints before the group's target offsets, because the checkpoint task
        // commits offsets before it writes the checkpoint.
        let checkpoints = Vec::from_iter(offsets.keys().map(|partition| {
            let key = (group.to_owned(), self.flow.remote_partition(partition));
            self.checkpoints.state().get(&key).map(|it| (it.upstream, it.downstream))
        }));
        let commits =
            group_offsets(&self.flow, self.admins.of(Cluster::Target), group, PendingOffsets::Fail)
                .await?;

        let mut differences = Vec::new();
        for ((partition, upstream), checkpoint) in offsets.iter().zip(checkpoints) {
            let upstream = upstream.offset;
            let remote = self.flow.remote_partition(partition);
            let (
                Some(&MirroredPartition { source, target: Some(target), next_offset }),
                Some(committed),
            ) = (partitions.get(partition), commits.get(&remote).map(|it| it.offset))
            else {
                return Ok(GroupState::Waiting);
            };
            if next_offset < upstream.min(source.end) {
                return Ok(GroupState::Waiting);
            }

            let location = self.syncs.locate(partition, upstream);
            let translation =
                self.locator.translate(&self.flow, partition, location, target.end).await?;
            let expected = translation.map_or(target.start, |it| it.offset.max(target.start));

            // Treat the committed and the expected offset as equivalent if only transaction markers
            // lie between them.
            let between = committed.min(expected)..committed.max(expected);
            let is_equivalent = (target.start..=target.end).contains(&committed)
                && self.locator.target.first(&remote, between).await?.is_none();
            if !is_equivalent {
                // Keep waiting if the checkpoint task can still correct the group's offset in the
                // target cluster. That task can advance any offset, but rewinds only an offset that
                // it committed itself.
                if committed < expected
                    || checkpoint.is_none_or(|(from, to)| from != upstream || to == committed)
                {
                    return Ok(GroupState::Waiting);
                }
                differences.push(format!(
                    "Group {group} is ahead in the target: it has offset {committed} of {remote} \
                     instead of {expected}, and would skip records. Unless it has already \
                     switched, delete the group in the target."
                ));
            }

            if target.start > 0
                && expected == target.start
                && !self.is_present(partition, upstream.max(source.start), target).await?
            {
                differences.push(format!(
                    "The target has deleted records of {partition} that group {group} has not read."
                ));
            } else if translation.is_some_and(|it| !it.is_exact) {
                status
                    .notes
                    .insert(format!("Group {group} may read some records of {remote} again."));
            }
        }

        if differences.is_empty() {
            return Ok(GroupState::Ready);
        }
        status.differences.extend(differences);
        status.differing_groups.insert(group.to_owned());
        Ok(GroupState::Waiting)
    }
}
