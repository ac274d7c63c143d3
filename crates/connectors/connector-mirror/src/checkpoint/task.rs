//! The checkpoint connector's task. It periodically translates every group's offsets, commits them
//! in the target cluster, and emits the changed ones as checkpoint records.

use std::collections::BTreeMap;

use headwater_client::admin::CommittedOffset;
use headwater_client::consumer::LogPosition;
use headwater_client::shared::GroupListing;
use headwater_client::{ErrorCode, TopicPartition};
use headwater_connector_api::{
    Context, Fields, Result, SourceBatch, SourceTask, async_trait, now_ms,
};
use headwater_streams_formats::without_topic_ids;

use super::locator::Locator;
use super::store::{CheckpointMap, Checkpoints, Syncs};
use super::{
    PendingOffsets, group_offsets, has_members, is_share_group, list_groups, share_groups_note,
};
use crate::cluster::Cluster;
use crate::flow::{Extent, Flow, Timer, internal_record};
use crate::formats::Checkpoint;
use crate::settings::{CheckpointConfig, GroupFilter};
use crate::source::topics::{self, Admins};

/// The number of checkpoint records after which a poll stops processing further consumer groups.
const MAX_BATCH_RECORDS: usize = 2000;

pub(super) struct CheckpointTask {
    flow: Flow,
    group_filter: GroupFilter,
    admins: Admins,
    syncs: Syncs,
    /// Translates offsets by comparing records. Used only in a migration, because it needs
    /// permission to read both clusters.
    locator: Option<Locator>,
    groups: Vec<GroupListing>,
    /// The last checkpoint emitted for each consumer group and partition.
    emitted: CheckpointMap,
    /// The last offsets that this connector has committed in the target.
    committed: BTreeMap<(String, TopicPartition), i64>,
    refresh_timer: Timer,
    emit_timer: Timer,
    commit_timer: Timer,
    round: Round,
}

#[derive(Default)]
struct Round {
    remaining_groups: Vec<GroupListing>,
    commits: bool,
    /// The first and the end offset of each mirrored partition in the target.
    extents: BTreeMap<TopicPartition, Extent>,
}

/// Removes the source's topic ids from an offset's metadata. A consumer or a Streams application
/// would otherwise mistake the target's topics for recreated ones.
fn portable_metadata(committed: CommittedOffset) -> String {
    if LogPosition::from(&committed).topic_id.is_zero() {
        without_topic_ids(&committed.metadata).unwrap_or(committed.metadata)
    } else {
        String::new()
    }
}

/// Lists the selected groups whose offsets can be translated, and reports the share groups.
async fn translated_groups(
    flow: &Flow,
    filter: &GroupFilter,
    admins: &Admins,
) -> Result<Vec<GroupListing>> {
    let groups = list_groups(filter, admins.of(Cluster::Source)).await?;
    let (omitted, translated): (Vec<_>, Vec<_>) = groups.into_iter().partition(is_share_group);

    flow.context.set_gauge("omitted_share_groups", omitted.len() as i64);
    // A migration's monitor has the same message among its notes.
    if !flow.config.topics.is_migration
        && let Some(message) = share_groups_note(&omitted)
    {
        flow.context.warn(message);
    }
    Ok(translated)
}

impl CheckpointTask {
    pub(super) async fn start(config: CheckpointConfig, context: &Context) -> Result<Self> {
        let flow = Flow::new(&config.flow, context);
        let admins = Admins::new(&flow)?;
        flow.find_service_topics(&admins.source).await?;
        let emitted =
            std::mem::take(&mut *Checkpoints::open(&flow, &config.replicas).await?.state());
        let groups = translated_groups(&flow, &config.groups, &admins).await?;
        tracing::info!(
            groups = groups.len(),
            checkpoints = emitted.len(),
            "translating group offsets"
        );
        Ok(Self {
            syncs: Syncs::open(&flow).await?,
            locator: flow.config.topics.is_migration.then(|| Locator::new(&flow)).transpose()?,
            groups,
            committed: emitted
                .iter()
                .map(|(key, checkpoint)| (key.clone(), checkpoint.downstream))
                .collect(),
            emitted,
            refresh_timer: Timer::new(config.refresh_interval),
            emit_timer: Timer::new(config.emission.interval()),
            commit_timer: Timer::new(config.commit_interval),
            round: Round::default(),
            group_filter: config.groups,
            admins,
            flow,
        })
    }

    async fn begin_round(&mut self, commits: bool) -> Result<()> {
        let flow = &self.flow;
        let target = self.admins.of(Cluster::Target);
        if self.refresh_timer.take() {
            self.groups = translated_groups(flow, &self.group_filter, &self.admins).await?;
        }
        if self.groups.is_empty() {
            return Ok(());
        }
        self.syncs.refresh().await?;
        let prefix = flow.naming.remote("");
        let topics = topics::list(flow, target, |name| name.starts_with(&prefix)).await?;
        let extents = topics::extents(flow, target, &topics).await?;
        self.round = Round { remaining_groups: self.groups.clone(), commits, extents };
        Ok(())
    }

    async fn checkpoints_of(&mut self, group: &GroupListing) -> Result<Vec<Checkpoint>> {
        let flow = &self.flow;
        let mut offsets =
            group_offsets(flow, self.admins.of(Cluster::Source), &group.id, PendingOffsets::Ignore)
                .await?;
        offsets.retain(|source, _| flow.mirrors(&source.topic));

        let mut checkpoints = Vec::new();
        for (source, committed) in offsets {
            let key = (group.id.clone(), flow.remote_partition(&source));
            let Some(&Extent { start, end }) = self.round.extents.get(&key.1) else { continue };
            let upstream = committed.offset;

            // Translate the committed offset, taking into account the target end offset read for
            // this round of checkpoints. An offset sync can exceed that end offset if it was
            // written later or belongs to a deleted topic.
            let downstream = match &mut self.locator {
                // For a group without members, translate the offset without using the previous
                // checkpoint, which may refer to the target topic of an earlier trial migration.
                Some(locator) if !has_members(group) => {
                    let translation = locator
                        .translate(flow, &source, self.syncs.locate(&source, upstream), end)
                        .await?;
                    translation.map_or(start, |it| it.offset.max(start))
                }
                _ => {
                    let previous = self.emitted.get(&key).map(|it| (it.upstream, it.downstream));
                    choose(
                        upstream,
                        self.syncs.translate(&source, upstream),
                        previous,
                        (start, end),
                    )
                }
            };

            checkpoints.push(Checkpoint {
                group: key.0,
                target: key.1,
                upstream,
                downstream,
                metadata: portable_metadata(committed),
            });
        }

        Ok(checkpoints)
    }

    /// Commits a group's translated offsets in the target cluster. An offset is lowered only if
    /// this connector committed its current value.
    async fn commit(&mut self, group: &str, checkpoints: &[Checkpoint]) -> Result<()> {
        let current =
            group_offsets(&self.flow, self.admins.of(Cluster::Target), group, PendingOffsets::Fail)
                .await?;

        let key = |checkpoint: &Checkpoint| (group.to_owned(), checkpoint.target.clone());
        let is_due = |it: &&Checkpoint| match current
            .get(&it.target)
            .map(|committed| committed.offset)
        {
            Some(offset) if offset > it.downstream => self.committed.get(&key(it)) == Some(&offset),
            offset => offset != Some(it.downstream),
        };
        let due = Vec::from_iter(checkpoints.iter().filter(is_due));
        if due.is_empty() {
            return Ok(());
        }

        let offset = |it: &Checkpoint| CommittedOffset {
            offset: it.downstream,
            leader_epoch: -1,
            metadata: it.metadata.clone(),
        };
        let offsets = due.iter().map(|it| (it.target.clone(), offset(it))).collect();
        match self.admins.target.alter_group_offsets(group, offsets).await {
            // Ignore the commit errors that mean that the group has active members in the target
            // cluster.
            Err(error)
                if error.is(ErrorCode::UnknownMemberId)
                    || error.is(ErrorCode::RebalanceInProgress) => {}
            outcome => {
                if self
                    .flow
                    .tolerate(
                        Cluster::Target,
                        &format!("Cannot commit offsets for group {group}"),
                        outcome,
                    )?
                    .is_some()
                {
                    if due.iter().all(|it| self.committed.contains_key(&key(it))) {
                        tracing::debug!(
                            group,
                            partitions = due.len(),
                            "committed offsets in the target"
                        );
                    } else {
                        tracing::info!(
                            group,
                            partitions = due.len(),
                            "started to commit offsets in the target"
                        );
                    }
                    self.committed.extend(due.iter().map(|it| (key(it), it.downstream)));
                }
            }
        }

        Ok(())
    }

    fn emit(&mut self, checkpoint: Checkpoint, batch: &mut SourceBatch) {
        let key = (checkpoint.group.clone(), checkpoint.target.clone());
        if self.emitted.get(&key) != Some(&checkpoint) {
            batch.records.push(internal_record(
                &self.flow.naming.checkpoints_topic(),
                checkpoint.key(),
                checkpoint.value(),
                now_ms(),
            ));
            let partition = Fields::new()
                .with("partition", key.1.partition.0)
                .with("topic", key.1.topic.as_str());
            batch
                .offsets
                .set(partition.with("group", key.0.as_str()), Fields::new().with("offset", 0));
            self.emitted.insert(key, checkpoint);
        }
    }
}

#[async_trait]
impl SourceTask for CheckpointTask {
    async fn poll(&mut self) -> Result<SourceBatch> {
        if self.round.remaining_groups.is_empty() {
            self.emit_timer.wait().await;
            let emits = self.emit_timer.take();
            let commits = self.commit_timer.take();
            if emits || commits {
                self.begin_round(commits).await?;
            }
        }
        let mut batch = SourceBatch::default();
        while batch.records.len() < MAX_BATCH_RECORDS
            && let Some(group) = self.round.remaining_groups.pop()
        {
            let checkpoints = self.checkpoints_of(&group).await?;
            if self.round.commits && !checkpoints.is_empty() {
                self.commit(&group.id, &checkpoints).await?;
            }
            checkpoints.into_iter().for_each(|checkpoint| self.emit(checkpoint, &mut batch));
        }
        Ok(batch)
    }
}

/// Chooses a group's offset in the target cluster for its source offset `upstream`: the highest one
/// that is known to skip no unconsumed record.
///
/// Uses the higher of the translated offset and the previous checkpoint, because translation gets
/// coarser as offset syncs age. The checkpoint is ignored if the group was rewound or the target
/// log truncated. The fallback is the log start offset, because a consumer without a valid offset
/// would by default skip to the end.
fn choose(
    upstream: i64,
    translated: Option<i64>,
    previous: Option<(i64, i64)>,
    (first, end): (i64, i64),
) -> i64 {
    let previous = previous
        .filter(|(previous_upstream, _)| *previous_upstream <= upstream)
        .map(|(_, downstream)| downstream);
    [translated, previous]
        .into_iter()
        .flatten()
        .filter(|offset| *offset <= end)
        .fold(first, i64::max)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_checkpoint_goes_back_only_with_its_group_or_the_targets_log() {
        assert_eq!(choose(50, Some(40), Some((45, 35)), (0, 100)), 40);
        assert_eq!(choose(50, Some(20), Some((45, 35)), (0, 100)), 35, "syncs were compacted");
        assert_eq!(choose(30, Some(20), Some((45, 35)), (0, 100)), 20, "the group was reset");
        assert_eq!(choose(50, Some(40), Some((45, 35)), (0, 10)), 0, "the target's topic is new");
        assert_eq!(choose(50, None, None, (7, 100)), 7);
        assert_eq!(choose(50, Some(3), None, (7, 100)), 7, "retention has deleted the offset");
    }
}
