//! Derives event-time watermarks from the group's committed offsets. Each commit's metadata holds
//! the event time that its source partition has reached.
//!
//! A task commits its input offsets only after its output is written. So a repartition topic's end
//! offsets, if listed after the committed offsets were read, cover all records up to the committed
//! partition times. A source partition whose task is lagging, restoring or unassigned has records
//! after its committed offset, and holds the watermark back.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use headwater_client::consumer::Offsets;
use headwater_client::{Admin, TopicPartition};
use headwater_runtime::sync::oneshot;
use headwater_topology::{OffsetMetadata, WatermarkKind, WatermarkSpec};

use super::AbortOnDrop;
use super::active::ActiveTask;
use crate::error::{Error, Result};
use crate::instance::Instance;
use crate::lookup::{self, LogRanges};

/// How often a watermark lookup polls the group's committed offsets.
const COMMIT_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long to wait for lagging source partitions to commit before records buffered for timestamp
/// alignment are released. After this timeout, the watermark advances only to just before those
/// partitions' committed event times.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(1);
const POLLS_PER_IDLE_TIMEOUT: u32 = 5;

/// A watermark timestamp, and the offset ranges of the repartition topics that contain all records
/// up to that timestamp.
type TimeAndRanges = (i64, LogRanges);

struct Round {
    result: oneshot::Receiver<Result<TimeAndRanges>>,
    _running: AbortOnDrop,
}

/// The background tasks that look up the next watermark of each [`WatermarkSpec`] for one stream
/// thread.
pub(super) struct Watermarks {
    probe: Probe,
    thread: usize,
    rounds: Vec<Option<Round>>,
}

impl Watermarks {
    pub(super) fn new(instance: &Arc<Instance>, thread: usize, admin: Admin) -> Watermarks {
        let rounds = instance.topology.watermarks().iter().map(|_| None).collect();
        Watermarks { probe: Probe { instance: Arc::clone(instance), admin }, thread, rounds }
    }

    /// Cancels the watermark computations in progress. Each continues from the previous watermark,
    /// which a newly assigned task may not have received.
    pub(super) fn restart(&mut self) {
        self.rounds.fill_with(|| None);
    }

    /// Passes the results of completed watermark lookups to the tasks, and starts the next lookups.
    /// Returns whether any lookup completed.
    pub(super) fn advance(&mut self, tasks: &mut VecDeque<ActiveTask>) -> Result<bool> {
        let mut has_found = false;
        for (spec, round) in self.probe.instance.topology.watermarks().iter().zip(&mut self.rounds)
        {
            let tasks = tasks.iter_mut().filter(|task| task.id.subtopology == spec.subtopology);
            let Some(running) = round else {
                let time = match spec.kind {
                    WatermarkKind::Windows => tasks.map(|it| it.task.last_watermark()).min(),
                    WatermarkKind::Alignment => {
                        tasks.filter_map(|it| it.task.awaited_alignment()).max()
                    }
                };
                *round = time.map(|time| self.probe.clone().spawn(spec.clone(), time, self.thread));
                continue;
            };
            if let Some(result) = running.result.try_recv() {
                let (time, ranges) = result.map_err(|_| Error::stopped())??;
                tasks.for_each(|task| task.add_watermark(spec.kind, time, &ranges));
                *round = None;
                has_found = true;
            }
        }
        Ok(has_found)
    }
}

struct Commits(Offsets);

impl Commits {
    fn metadata(&self, partition: &TopicPartition) -> Option<OffsetMetadata> {
        OffsetMetadata::decode(&self.0.get(partition)?.metadata)
    }

    fn time(&self, partition: &TopicPartition) -> i64 {
        self.metadata(partition).map_or(-1, |it| it.partition_time)
    }

    fn lags(&self, partition: &TopicPartition, range: &Range<i64>) -> bool {
        self.0.get(partition).map_or(range.start, |it| it.offset.max(range.start)) < range.end
    }
}

#[derive(Clone)]
struct Probe {
    instance: Arc<Instance>,
    admin: Admin,
}

impl Probe {
    /// Starts a background task that computes the next event-time watermark. For
    /// `WatermarkKind::Windows`, `time` is the previous watermark. For `WatermarkKind::Alignment`,
    /// it is the timestamp that the stream tasks are waiting for.
    fn spawn(self, spec: WatermarkSpec, time: i64, thread: usize) -> Round {
        let (sender, result) = oneshot::channel();
        let running = self.instance.runtime.clone().spawn_local("streams-watermark", async move {
            let attempt = async || self.find(&spec, time).await;
            let _ = sender
                .send(lookup::retry(&self.instance.runtime, "find a watermark", attempt).await);
            self.instance.threads[thread].wake_thread.notify_one();
        });
        Round { result, _running: AbortOnDrop(running) }
    }

    async fn find(&self, spec: &WatermarkSpec, time: i64) -> Result<TimeAndRanges> {
        let mut time = match spec.kind {
            WatermarkKind::Windows => self.window_time(&spec.source_topics, time).await?,
            WatermarkKind::Alignment => self.alignment_time(&spec.source_topics, time).await?,
        };
        for topic in &spec.intermediate_topics {
            let ranges = self.ranges(std::slice::from_ref(topic)).await?;
            let commits = self.await_commits(&ranges, Duration::MAX).await?;
            let limits = ranges
                .keys()
                .filter_map(|it| Some(commits.metadata(it)?.watermark_limit(spec.kind)));
            time = limits.fold(time, i64::min);
        }
        let inputs =
            &self.instance.topology.subtopologies()[spec.subtopology].repartition_source_topics;
        let inputs: Vec<String> = inputs.iter().map(|topic| topic.name.clone()).collect();
        Ok((time, self.ranges(&inputs).await?))
    }

    /// Returns the next watermark for closing windows: the lowest event time committed for any
    /// source partition that is not idle. Waits until that time is later than the previous
    /// watermark, `known`.
    ///
    /// A partition's idle timeout starts when another partition's event time gets ahead of it, not
    /// at its own last record. Otherwise the first batch after a quiet period would make the other
    /// partitions' batches late.
    async fn window_time(&self, topics: &[String], known: i64) -> Result<i64> {
        let runtime = &self.instance.runtime;
        let timeout = self.instance.config.watermark_idle_timeout;
        let mut waiting = None;
        loop {
            runtime.sleep(COMMIT_POLL_INTERVAL.max(timeout / POLLS_PER_IDLE_TIMEOUT)).await;
            let partitions = self.partitions(topics).await?;
            let commits = self.commits(&partitions).await?;
            let times = || partitions.iter().map(|partition| commits.time(partition));
            if let Some(earliest) = times().min().filter(|time| *time > known) {
                return Ok(earliest);
            }
            let Some(latest) = times().max().filter(|time| *time > known) else { continue };
            let ranges = lookup::log_ranges(&self.admin, &partitions).await?;
            let (since, target, before) =
                waiting.get_or_insert_with(|| (runtime.now(), latest, ranges.clone()));
            if runtime.now() - *since < timeout {
                continue;
            }
            let active = ranges.iter().filter(|(it, range)| {
                commits.lags(it, range) || before.get(*it).is_none_or(|old| old.end != range.end)
            });
            let time = active.map(|(partition, _)| commits.time(partition)).fold(*target, i64::min);
            if time > known {
                return Ok(time);
            }
            waiting = None;
        }
    }

    /// Computes the timestamp up to which records that are buffered for ordering by timestamp may
    /// be released. This is `wanted`, or earlier if a lagging partition may still have older
    /// records. Records produced after this call are ignored, because live processing would also
    /// handle them later.
    async fn alignment_time(&self, topics: &[String], wanted: i64) -> Result<i64> {
        let ranges = self.ranges(topics).await?;
        let commits = self.await_commits(&ranges, CATCH_UP_TIMEOUT).await?;
        let lagging = ranges.iter().filter(|(partition, range)| commits.lags(partition, range));
        Ok(lagging.map(|(partition, _)| commits.time(partition) - 1).fold(wanted, i64::min))
    }

    async fn await_commits(&self, ranges: &LogRanges, timeout: Duration) -> Result<Commits> {
        let runtime = &self.instance.runtime;
        let began = runtime.now();
        let partitions: Vec<_> = ranges.keys().cloned().collect();
        loop {
            runtime.sleep(COMMIT_POLL_INTERVAL).await;
            let commits = self.commits(&partitions).await?;
            if runtime.now() - began >= timeout
                || !ranges.iter().any(|(partition, range)| commits.lags(partition, range))
            {
                return Ok(commits);
            }
        }
    }

    async fn partitions(&self, topics: &[String]) -> Result<Vec<TopicPartition>> {
        let topics = lookup::topics(&self.admin, topics.to_vec()).await?;
        Ok(topics
            .iter()
            .flat_map(|(name, it)| (0..it.partitions).map(|index| lookup::partition(name, index)))
            .collect())
    }

    async fn ranges(&self, topics: &[String]) -> Result<LogRanges> {
        lookup::log_ranges(&self.admin, &self.partitions(topics).await?).await
    }

    async fn commits(&self, partitions: &[TopicPartition]) -> Result<Commits> {
        lookup::committed_offsets(
            &self.admin,
            self.instance.topology.application_id(),
            partitions,
            false,
        )
        .await
        .map(Commits)
    }
}
