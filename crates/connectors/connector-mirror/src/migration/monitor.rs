//! Monitors a migration by comparing the source and target clusters twice a second.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use headwater_client::TopicPartition;
use headwater_client::admin::OffsetSpec;
use headwater_connector_api::{Properties, Result, SourceOffsets, now_ms};
use headwater_streams_formats::is_repartition_topic;

use super::settings::Comparison;
use super::{Progress, Status, context, fail_on_warning, omissions, partition_mismatch};
use crate::checkpoint::locator::Locator;
use crate::checkpoint::store::{Checkpoints, Syncs};
use crate::cluster::Cluster;
use crate::flow::{Extent, Flow, Timer};
use crate::settings::{CheckpointConfig, GroupFilter};
use crate::source::position::{Position, is_other_topic};
use crate::source::source_partition;
use crate::source::topics::{self, Admins, Topic};

const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// How often the migration status refreshes its notes on settings and on what is not mirrored,
/// while readiness for the switch-over is unchanged.
const NOTES_INTERVAL: Duration = Duration::from_secs(10);
const COPY_AGAIN: &str = "To copy the topic again, stop the mirror, delete the topic in the \
    target, and start the mirror.";

/// Tracks a migration's progress by comparing the offsets, consumer groups and topic settings of
/// the source and target clusters.
pub struct Monitor {
    pub(super) flow: Flow,
    pub(super) group_filter: GroupFilter,
    pub(super) admins: Admins,
    pub(super) syncs: Syncs,
    pub(super) checkpoints: Checkpoints,
    pub(super) locator: Locator,
    /// The consumer groups that have switched clusters: they had members in the target cluster
    /// after they last had any in the source cluster.
    pub(super) switched: BTreeSet<String>,
    started_ms: i64,
    /// The source partitions' offsets at the previous check. Catching up is measured against these,
    /// because a mirror never reaches the current end offsets while producers write.
    previous: BTreeMap<TopicPartition, Extent>,
    settings: Comparison,
    omissions: Vec<String>,
    notes_timer: Timer,
    /// Whether consumers could switch at the previous check, without and with the running sinks.
    readiness: (bool, bool),
}

/// A mirrored partition's offset ranges in the source and target clusters, and the copy position.
#[derive(Clone, Copy)]
pub(super) struct MirroredPartition {
    pub source: Extent,
    /// The target partition's offset range. `None` until the partition is created, and if the
    /// mirror has stopped copying it.
    pub target: Option<Extent>,
    /// The next source offset to copy.
    pub next_offset: i64,
}

impl Monitor {
    async fn open(connector: &Properties, started_ms: i64) -> Result<Self> {
        let config = CheckpointConfig::declaration().parse(connector)?;
        let flow = Flow::new(&config.flow, &context());
        let admins = Admins::new(&flow)?;
        if flow.naming.is_identity {
            admins.refuse_same_cluster().await?;
        }
        Ok(Self {
            syncs: Syncs::open(&flow).await?,
            checkpoints: Checkpoints::open(&flow, &config.replicas).await?,
            locator: Locator::new(&flow)?,
            group_filter: config.groups,
            switched: BTreeSet::new(),
            started_ms,
            previous: BTreeMap::new(),
            settings: Comparison::default(),
            omissions: Vec::new(),
            notes_timer: Timer::new(Some(NOTES_INTERVAL)),
            readiness: (false, false),
            flow,
            admins,
        })
    }

    /// Reports the mirror's progress like [`Monitor::watch_status`], but without the explanatory
    /// messages. The mirror is not reported as caught up while differences between the source and
    /// target clusters remain.
    ///
    /// # Errors
    /// As [`Monitor::watch_status`].
    pub async fn watch(
        connector: &Properties,
        stored: impl AsyncFn() -> Result<SourceOffsets>,
        mut report: impl FnMut(Result<Progress>) -> bool,
    ) -> Result<()> {
        let progress = |status: Status| Progress {
            is_caught_up: status.progress.is_caught_up && status.differences.is_empty(),
            ..status.progress
        };
        Self::watch_status(connector, stored, |outcome| report(outcome.map(progress))).await
    }

    /// Calls `report` twice a second with the mirror's status or an outage error, until it returns
    /// false. `connector` has the source connector's settings, and `stored` reads its committed
    /// offsets.
    ///
    /// # Errors
    /// Any error but an outage, such as a topic or group that cannot be read.
    pub async fn watch_status(
        connector: &Properties,
        stored: impl AsyncFn() -> Result<SourceOffsets>,
        mut report: impl FnMut(Result<Status>) -> bool,
    ) -> Result<()> {
        let started_ms = now_ms();
        let mut opened = None;
        loop {
            let check = async {
                let monitor = match &mut opened {
                    Some(monitor) => monitor,
                    empty => empty.insert(Self::open(connector, started_ms).await?),
                };
                monitor.status(&stored().await?).await
            };
            match check.await {
                Err(error) if !error.is_retriable() => return Err(error),
                outcome => {
                    if !report(outcome) {
                        return Ok(());
                    }
                }
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    async fn status(&mut self, stored: &SourceOffsets) -> Result<Status> {
        let topics = topics::mirrored(&self.flow, &self.admins).await?;
        if self.notes_timer.take() || !self.settings.retention.keys().eq(topics.keys()) {
            self.refresh_notes(&topics).await?;
        }
        let mut status = Status::default();
        let partitions = self.check_partitions(&topics, stored, &mut status).await?;
        self.check_groups(&partitions, &mut status).await?;

        // The command may end in either state of readiness, so its notes must be current then.
        let readiness =
            (status.progress.can_switch_except_running_sinks(), status.progress.can_switch());
        if readiness > self.readiness {
            self.refresh_notes(&topics).await?;
        }
        self.readiness = readiness;

        status.notes.extend(self.settings.notes());
        status.notes.extend(self.omissions.iter().cloned());
        fail_on_warning(&self.flow).map(|()| status)
    }

    async fn refresh_notes(&mut self, topics: &BTreeMap<String, Topic>) -> Result<()> {
        self.settings = Comparison::read(&self.flow, &self.admins, topics).await?;
        self.omissions = omissions::list(&self.flow, &self.admins).await?;
        Ok(())
    }

    async fn check_partitions(
        &mut self,
        topics: &BTreeMap<String, Topic>,
        stored: &SourceOffsets,
        status: &mut Status,
    ) -> Result<BTreeMap<TopicPartition, MirroredPartition>> {
        // Read in this order, so that each is at least as recent as the one before: the stored
        // source offsets, the offset syncs, and then the target cluster's offsets.
        self.syncs.refresh().await?;
        let synced_ends = BTreeMap::from_iter(
            self.syncs
                .state()
                .iter()
                .map(|(partition, map)| (partition.clone(), map.downstream_end())),
        );

        let copies = topics::list_copies(&self.flow, &self.admins, topics.keys()).await?;
        let targets = topics::extents(&self.flow, self.admins.of(Cluster::Target), &copies).await?;
        let sources = topics::extents(&self.flow, self.admins.of(Cluster::Source), topics).await?;

        status.progress.topics = topics.len();
        status.progress.partitions =
            topics.values().map(|topic| topic.partition_count as usize).sum();
        status.is_settled = sources.len() == status.progress.partitions;

        let mut partitions = BTreeMap::new();
        for (partition, &source) in &sources {
            let remote = self.flow.remote_partition(partition);
            let target = targets.get(&remote).copied();
            let position = Position::read(stored.get(&source_partition(&self.flow, partition)));

            // Ignore the mirror task's stored position if it is outdated: the topic was recreated
            // or truncated, or unread records were deleted, and the task has not noticed yet.
            let is_outdated = position.next_offset > 0
                && (is_other_topic(position.topic_id, topics[&partition.topic].id)
                    || !(source.start..=source.end).contains(&position.next_offset)
                    || (self.flow.is_migration()
                        && copies
                            .get(&remote.topic)
                            .is_none_or(|copy| copy.id != position.target_topic_id)));
            let next_offset =
                if is_outdated { source.start } else { position.next_offset.max(source.start) };

            status.progress.total += source.end - source.start;
            status.progress.lag += source.end - next_offset;
            let mirrored = MirroredPartition { source, target, next_offset };

            if let Some((_, cause)) =
                position.stopped.as_ref().filter(|(time_ms, _)| *time_ms >= self.started_ms)
            {
                status.failures.insert(cause.clone());
                partitions
                    .insert(partition.clone(), MirroredPartition { target: None, ..mirrored });
                continue;
            }

            let goal = self
                .previous
                .get(partition)
                .map_or(source.end, |previous| previous.end.min(source.end));
            status.is_settled &= target.is_some() && !is_outdated && next_offset >= goal;

            if !is_outdated {
                describe_history(partition, &position, status);
                let synced_end = synced_ends.get(partition).copied().unwrap_or(0);

                // Detect other producers' records in the target, allowing for one transaction
                // marker after the last mirrored record.
                if next_offset == source.end
                    && target.is_some_and(|target| target.end > synced_end + 1)
                {
                    status.notes.insert(format!(
                        "Another producer has written to {} in the target.",
                        remote.topic
                    ));
                }
                status.differences.extend(self.find_loss(partition, mirrored, synced_end).await?);
            }

            partitions.insert(partition.clone(), mirrored);
        }

        status.progress.is_caught_up = status.is_settled && status.failures.is_empty();
        if status.is_settled {
            status.notes.extend(
                topics.values().filter_map(|topic| partition_mismatch(&self.flow, topic, &copies)),
            );
            status.notes.extend(replication_notes(&self.flow, topics, &copies));
        }

        self.previous = sources;
        Ok(partitions)
    }

    /// Checks whether the target partition has lost mirrored records that the source still has. If
    /// so, returns a message about the loss.
    async fn find_loss(
        &mut self,
        partition: &TopicPartition,
        mirrored: MirroredPartition,
        synced_end: i64,
    ) -> Result<Option<String>> {
        let MirroredPartition { source, target: Some(target), next_offset } = mirrored else {
            return Ok(None);
        };
        if next_offset == source.start || !self.flow.is_migration() {
            return Ok(None);
        }

        if target.end < synced_end
            || self.syncs.state().get(partition).is_some_and(|map| map.was_truncated)
        {
            // Report the target's truncation only if the source still has an already mirrored
            // record. Otherwise there is nothing to copy again, and the offset syncs may be left
            // over from a deleted target topic.
            let first = self.locator.source.first(partition, source.start..next_offset).await?;
            return Ok(first.map(|_| {
                format!(
                    "The copy of {partition} was truncated, and lacks mirrored records. \
                     {COPY_AGAIN}"
                )
            }));
        }

        let retention = self.settings.retention.get(&partition.topic).copied().unwrap_or_default();
        if (retention.is_compacted && target.start == 0)
            || self.is_present(partition, source.start, target).await?
        {
            return Ok(None);
        }

        // Do not count records older than the retention time as lost, because the two clusters
        // delete them at different times.
        if let Some(retention_ms) = retention.time_ms {
            let spec = OffsetSpec::Timestamp((now_ms() - retention_ms).max(0));
            let listed = self
                .flow
                .list_offsets(self.admins.of(Cluster::Source), [partition.clone()], spec)
                .await?;
            let Some(&unexpired) = listed.get(partition).filter(|offset| **offset >= 0) else {
                return Ok(None);
            };
            if self.is_present(partition, unexpired, target).await? {
                return Ok(None);
            }
        }

        Ok(Some(format!(
            "The target has deleted records of {partition} that the source still has. Check its \
             retention. {COPY_AGAIN}"
        )))
    }

    pub(super) async fn is_present(
        &mut self,
        partition: &TopicPartition,
        upstream: i64,
        target: Extent,
    ) -> Result<bool> {
        let location = self.syncs.locate(partition, upstream);
        self.locator.is_present(&self.flow, partition, location, target.start).await
    }
}

/// Builds messages that list the target topics whose replication factor is lower than that of their
/// source topics.
fn replication_notes(
    flow: &Flow,
    topics: &BTreeMap<String, Topic>,
    copies: &BTreeMap<String, Topic>,
) -> Vec<String> {
    let mut names = BTreeMap::<(usize, usize), Vec<&str>>::new();
    for topic in topics.values() {
        if let Some(copy) = copies.get(&flow.naming.remote(&topic.name))
            && copy.replication_factor < topic.replication_factor
        {
            let factors = (topic.replication_factor, copy.replication_factor);
            names.entry(factors).or_default().push(copy.name.as_str());
        }
    }
    let notes = names.into_iter().map(|((source, target), names)| {
        let names = names.join(", ");
        format!(
            "The replication factor is {source} in the source and {target} in the target for \
             {names}."
        )
    });
    notes.collect()
}

/// Adds to `status` the differences that mirror tasks recorded for a partition, such as source
/// truncations and offsets deleted before they were mirrored.
fn describe_history(partition: &TopicPartition, position: &Position, status: &mut Status) {
    // Do not report deleted records of repartition topics, which Kafka Streams deletes as soon as
    // it has processed them.
    if position.deleted > 0 && !is_repartition_topic(&partition.topic) {
        status.differences.insert(format!(
            "The source deleted {} offsets of {partition} before they were mirrored.",
            position.deleted
        ));
    }
    if position.truncations > 0 {
        status.differences.insert(format!(
            "{partition} was truncated in the source, so its copy has records that the source has \
             lost. {COPY_AGAIN}"
        ));
    }
    if position.recreations > 0 {
        status.notes.insert(format!(
            "Topic {} was recreated in the source. Its copy also has the records of the deleted \
             topic.",
            partition.topic
        ));
    }
}
