//! One pass of the mirror: lists the offsets of both clusters, and copies the committed batches
//! that the target lacks.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use futures_util::future::{join_all, try_join};
use futures_util::{StreamExt as _, stream};
use headwater_client::admin::IsolationLevel::{ReadCommitted, ReadUncommitted};
use headwater_client::admin::OffsetSpec::{Earliest, Latest};
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::{ErrorCode, TopicPartition};
use headwater_records::copy::CopyBuffer;

use super::checkpoint::{self, Checkpoint};
use super::disk_space::DiskSpace;
use super::log_start::StartWait;
use super::{COPY_AGAIN, Clusters, Mirror, PARTITIONS_AT_ONCE};
use crate::error::{Error, Result};
use crate::partition_log::{FetchedBatch, PartitionLog, invalid_batch, truncated};

/// The maximum number of fetches for one partition in a mirroring pass, so that a partition with a
/// backlog does not delay the others.
const FETCHES_PER_PASS: usize = 32;
/// How long a pass waits for the offsets of one broker's partitions, while the others are not copied.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(5);

/// The mirroring state of one partition: its offset ranges in the source and target clusters, and
/// its checkpoint.
#[derive(Default)]
pub(super) struct Mirrored {
    /// The source partition's offsets, from the log start offset to the high watermark.
    pub source: Range<i64>,
    /// The source's last stable offset.
    pub stable_offset: i64,
    /// The target partition's offset range. If the topic has been switched over to the target
    /// cluster, the range ends at the switchover offset.
    pub copy: Range<i64>,
    /// The partition's mirror checkpoint; `None` until it has been loaded for the target's log end
    /// offset and checked against the source cluster.
    pub checkpoint: Option<Checkpoint>,
    /// Whether the partition's offsets were listed in the current mirroring pass.
    is_listed: bool,
    start_wait: StartWait,
}

impl Mirror<'_> {
    /// Lists the offsets of both clusters. A partition whose leader is missing, or does not respond
    /// within `timeout`, is reported as an outage.
    pub(super) async fn list_offsets(&mut self, timeout: Duration) {
        self.outages.clear();
        let running =
            self.partitions.keys().filter(|name| self.topics[&name.topic].failure.is_none());
        let mut listed = BTreeMap::from_iter(running.map(|name| (name.clone(), [0; 5])));

        // List the target's offsets before the source's, and lower offsets before higher ones. Even
        // while the logs grow, the results are then consistent: start <= last stable <= end, and
        // the target's end offset never exceeds the source's.
        let lookups = [
            (true, Earliest, ReadUncommitted),
            (true, Latest, ReadUncommitted),
            (false, Earliest, ReadUncommitted),
            (false, Latest, ReadCommitted),
            (false, Latest, ReadUncommitted),
        ];
        for (index, (is_target, spec, isolation)) in lookups.into_iter().enumerate() {
            let names = Vec::from_iter(listed.keys().cloned());
            for (name, found) in self.look_up(names, is_target, spec, isolation, timeout).await {
                match found {
                    Ok(offset) => listed.entry(name).or_default()[index] = offset,
                    Err(error) => {
                        listed.remove(&name);
                        self.note_error(&name, &error.into());
                    }
                }
            }
        }

        for (name, mirrored) in &mut self.partitions {
            mirrored.is_listed = false;
            let (Some([copy_start, mut copy_end, start, stable_offset, end]), Some(topic)) =
                (listed.remove(name), self.topics.get_mut(&name.topic))
            else {
                continue;
            };

            if topic.is_promoted {
                copy_end = topic
                    .origins
                    .end_offset(topic.source_id, name.partition.0)
                    .unwrap_or(copy_end.min(end));
                if copy_end != end {
                    topic.failure = Some(format!(
                        "{name} was promoted at offset {copy_end}, but the source now ends at \
                         {end}. The target lacks that change."
                    ));
                }
            }

            let checkpoint = mirrored.checkpoint.filter(|_| mirrored.copy.end == copy_end);
            *mirrored = Mirrored {
                source: start..end,
                stable_offset,
                copy: copy_start..copy_end,
                checkpoint,
                is_listed: true,
                start_wait: if copy_start < start {
                    mirrored.start_wait
                } else {
                    StartWait::default()
                },
            };
        }
    }

    /// Lists one offset of the partitions that exist in a cluster, with a request for each leader.
    async fn look_up(
        &self,
        names: Vec<TopicPartition>,
        is_target: bool,
        spec: OffsetSpec,
        isolation: IsolationLevel,
        timeout: Duration,
    ) -> Vec<(TopicPartition, headwater_client::Result<i64>)> {
        let Clusters { runtime, source, target, .. } = &self.clusters;
        let (admin, cluster) = if is_target { (target, "target") } else { (source, "source") };

        let mut by_leader = BTreeMap::<_, Vec<_>>::new();
        for name in names {
            let topic = &self.topics[&name.topic];
            let leaders = if is_target { &topic.target_leaders } else { &topic.source_leaders };
            if let Some(leader) = leaders.get(&name.partition.0) {
                by_leader.entry(*leader).or_default().push((name, spec));
            }
        }

        let lookups = by_leader.into_iter().map(async |(leader, requests)| {
            let cause = if leader.is_some() {
                let listing = admin.list_offsets_of_existing_topics(requests.clone(), isolation);
                if let Ok(listed) = runtime.timeout(timeout, listing).await {
                    let offsets =
                        listed.into_iter().map(|(name, it)| (name, it.map(|it| it.offset)));
                    return Vec::from_iter(offsets);
                }
                format!("its leader in the {cluster} does not respond.")
            } else {
                format!("it has no leader in the {cluster}.")
            };
            let error = headwater_client::Error::api(ErrorCode::LeaderNotAvailable, Some(cause));
            requests.into_iter().map(|(name, _)| (name, Err(error.clone()))).collect()
        });
        join_all(lookups).await.concat()
    }

    /// Measures the target's free space if there are records to copy, and reports as an outage why
    /// they have to wait.
    async fn check_disk_space(&mut self) -> Result<()> {
        let Self { clusters: Clusters { runtime, target, .. }, topics, partitions, .. } = self;
        let behind = Vec::from_iter(partitions.iter().filter(|(name, it)| {
            it.is_listed && it.copy.end < it.stable_offset && topics[&name.topic].is_copying()
        }));

        if !behind.is_empty() && self.disk_space.needs_measuring(runtime) {
            let names = Vec::from_iter(partitions.keys().cloned());
            self.disk_space.measure(target, &names).await?;
        }
        for (name, _) in behind {
            self.outages.extend(self.disk_space.wait_causes(name));
        }
        Ok(())
    }

    pub(super) async fn copy_records(&mut self) -> Result<()> {
        let listed_ms = self.clusters.runtime.wall_clock_ms();
        self.list_offsets(LOOKUP_TIMEOUT).await;
        self.check_disk_space().await?;

        let Self { clusters, topics, partitions, disk_space, .. } = self;
        let copying = partitions
            .iter_mut()
            .filter(|(name, it)| it.is_listed && topics[&name.topic].is_copying());
        let copies = stream::iter(copying).map(async |(name, mirrored)| {
            let topic = &topics[&name.topic];
            let outcome = mirrored
                .catch_up(
                    clusters.logs(name, topic),
                    (topic.saved.tombstone_lifetime_ms(), topic.saved.may_have_gaps()),
                    listed_ms,
                    disk_space,
                )
                .await;
            outcome.err().map(|error| (name.clone(), error))
        });
        let errors: Vec<_> = copies.buffer_unordered(PARTITIONS_AT_ONCE).collect().await;
        for (name, error) in errors.into_iter().flatten() {
            self.note_error(&name, &error);
        }
        Ok(())
    }

    fn note_error(&mut self, name: &TopicPartition, error: &Error) {
        let remedy = match error {
            // Treat these errors as temporary. A later mirroring pass reads the new offsets, or
            // detects that another process has switched the topic over to the target cluster.
            Error::Client(it)
                if it.retriable()
                    || it.is(ErrorCode::OffsetOutOfRange)
                    || it.is(ErrorCode::PolicyViolation) =>
            {
                self.outages.insert(format!("{name}: {error}"));
                return;
            }
            Error::Client(_) => "Correct that, and restart the mirror.",
            _ => COPY_AGAIN,
        };
        if let Some(topic) = self.topics.get_mut(&name.topic) {
            topic.failure = Some(format!("{name} is not mirrored: {error} {remedy}"));
        }
    }
}

impl Mirrored {
    pub(super) fn lag(&self) -> i64 {
        (self.source.end - self.copy.end.max(self.source.start)).max(0)
    }

    pub(super) fn is_settled(&self) -> bool {
        self.copy.end >= self.stable_offset && !self.start_wait.is_waiting()
    }

    /// Copies a partition's missing batches to the target. An error clears the cached checkpoint,
    /// so the next pass loads the stored one.
    async fn catch_up(
        &mut self,
        [source, copy]: [PartitionLog<'_>; 2],
        (tombstone_lifetime_ms, may_have_gaps): (Option<i64>, bool),
        listed_ms: i64,
        disk_space: &DiskSpace,
    ) -> Result<()> {
        if self.copy.end > self.source.end {
            return Err(truncated(self.copy.end));
        }
        let mut checkpoint = match self.checkpoint.take() {
            Some(checkpoint) => checkpoint,
            None => {
                let (mut loaded, stored_at) = Checkpoint::load(copy, self.copy.end).await?;
                source.check_not_truncated(self.copy.end, loaded.epoch).await?;
                if !self.has_same_records_from(stored_at, [source, copy]).await? {
                    // The clusters compact and erase at different times, so only the switch-over
                    // can compare them.
                    if !may_have_gaps {
                        return Err(Error::Refused(format!(
                            "the target has records from offset {stored_at} on that are not the \
                             source's, so another producer has written to it."
                        )));
                    }
                    loaded.needs_verification = true;
                }
                loaded
            }
        };

        if self.copy.start > self.source.start {
            let start = self.copy.start;
            return Err(Error::Refused(format!(
                "the target has deleted the records before offset {start}, which the source still \
                 has."
            )));
        }

        let adopts_start = self.copy.start < self.source.start
            && self.start_wait.may_adopt(source, self.source.start).await?;
        if self.copy.end < self.source.start {
            if !adopts_start {
                self.checkpoint = Some(checkpoint);
                return Ok(());
            }

            checkpoint = checkpoint.in_epoch(-1, self.copy.end);
            checkpoint::store(copy.admin, &[(copy.name.clone(), checkpoint.at(self.copy.end))])
                .await?;
            self.append(copy, &[], self.source.start).await?;
        }
        if adopts_start {
            copy.start_at(self.source.start).await?;
            self.copy.start = self.source.start;
        }

        for _ in 0..FETCHES_PER_PASS {
            if self.copy.end >= self.stable_offset || !disk_space.has_room(copy.name) {
                break;
            }
            let fetched = source.fetch(self.copy.end, checkpoint.epoch, ReadCommitted).await?;
            // Other partitions may have taken the room during the fetch.
            if !disk_space.try_take(copy.name, fetched.size()) {
                break;
            }

            // Mark the copy for verification if the mirror has lagged for longer than the tombstone
            // retention: the source may have removed a tombstone for a key that the target still
            // has.
            let behind_ms = source.runtime.wall_clock_ms() - checkpoint.caught_up_ms;
            let may_lack_tombstones =
                !self.copy.is_empty() && tombstone_lifetime_ms.is_some_and(|ms| behind_ms >= ms);

            for batches in
                fetched.batches()?.chunk_by(|a, b| a.batch.leader_epoch == b.batch.leader_epoch)
            {
                let last = batches[batches.len() - 1].batch;
                let mut next = checkpoint.in_epoch(last.leader_epoch.0, self.copy.end);
                next.needs_verification |= may_lack_tombstones;
                if next != checkpoint {
                    checkpoint::store(copy.admin, &[(copy.name.clone(), next.at(self.copy.end))])
                        .await?;
                    checkpoint = next;
                }
                self.append(copy, batches, last.next_offset().0).await?;
            }
        }

        if self.copy.end >= self.stable_offset {
            checkpoint.caught_up_ms = listed_ms;
        }
        self.checkpoint = Some(checkpoint);
        Ok(())
    }

    /// Compares the records after the stored checkpoint. A mirror that was killed has written them,
    /// or else a producer while the copy had no mark.
    async fn has_same_records_from(
        &self,
        offset: i64,
        [source, copy]: [PartitionLog<'_>; 2],
    ) -> Result<bool> {
        let offsets = offset.max(self.source.start).max(self.copy.start)..self.copy.end;
        let (original, copied) =
            try_join(source.digest(offsets.clone()), copy.digest(offsets)).await?;
        Ok(original == copied)
    }

    async fn append(
        &mut self,
        copy: PartitionLog<'_>,
        batches: &[FetchedBatch<'_>],
        end_offset: i64,
    ) -> Result<()> {
        let mut buffer = CopyBuffer::starting_at(self.copy.end);
        for FetchedBatch { batch, .. } in batches.iter().filter(|it| it.is_visible) {
            buffer
                .push(batch, end_offset)
                .map_err(|error| invalid_batch(batch.base_offset.0, error))?;
        }
        buffer.skip_to(end_offset);
        copy.append_copied(&mut buffer).await?;
        self.copy.end = buffer.next_offset();
        Ok(())
    }
}
