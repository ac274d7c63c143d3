//! Derives an event-time watermark from committed offsets. Each commit's metadata holds the event
//! time that its source partition has reached.
//!
//! A task commits its input offsets only after its output is written. So a topic's end offsets, if
//! listed after its writers' committed offsets were read, cover all records up to the committed
//! partition times. That holds for a repartition topic and for the sink topic of another
//! application alike, and the lookup repeats the step along a [`Route`]. A source partition whose
//! task is lagging, restoring or unassigned has records after its committed offset, and holds the
//! watermark back.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use headwater_client::admin::CommittedOffset;
use headwater_client::{Admin, TopicPartition};
use headwater_topology::{OffsetMetadata, WatermarkKind, WatermarkSpec};

use crate::error::Result;
use crate::instance::Instance;
use crate::lookup::{self, LogRanges};
use crate::machine::route::{Route, Stage};

/// The shortest and the longest interval at which a lookup polls committed offsets. The interval
/// is a tenth of the time waited so far, since an upstream application can be stopped for long.
const MIN_POLL_INTERVAL: Duration = Duration::from_millis(50);
const MAX_POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long to wait for lagging source partitions to commit before records buffered for timestamp
/// alignment are released. After this timeout, the watermark advances only to just before those
/// partitions' committed event times.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(1);
const POLLS_PER_IDLE_TIMEOUT: u32 = 5;

/// A group, and a partition that it reads.
type Reader<'a> = (&'a str, TopicPartition);
type Ranges<'a> = BTreeMap<Reader<'a>, Range<i64>>;

struct Commits<'a>(BTreeMap<Reader<'a>, CommittedOffset>);

impl<'a> Commits<'a> {
    fn metadata(&self, reader: &Reader<'a>) -> Option<OffsetMetadata> {
        OffsetMetadata::decode(&self.0.get(reader)?.metadata)
    }

    fn time(&self, reader: &Reader<'a>) -> i64 {
        self.metadata(reader).map_or(-1, |it| it.partition_time)
    }

    fn lags(&self, reader: &Reader<'a>, range: &Range<i64>) -> bool {
        self.0.get(reader).map_or(range.start, |it| it.offset.max(range.start)) < range.end
    }
}

pub(super) struct Probe<'a> {
    pub(super) instance: &'a Instance,
    pub(super) admin: &'a Admin,
    pub(super) spec: &'a WatermarkSpec,
    pub(super) route: Route,
}

impl Probe<'_> {
    /// Returns the next watermark, and the offset ranges of the subtopology's inputs that contain
    /// all records up to it. For [`WatermarkKind::Windows`], `time` is the previous watermark. For
    /// [`WatermarkKind::Alignment`], it is the timestamp that the tasks are waiting for.
    pub(super) async fn find(&self, time: i64) -> Result<(i64, LogRanges)> {
        let kind = self.spec.kind;
        let mut time = match kind {
            WatermarkKind::Windows => self.window_time(time).await?,
            WatermarkKind::Alignment => self.alignment_time(time).await?,
        };
        time = time.min(self.origins_buffer_limit().await?);

        for hop in &self.route.hops {
            let ranges = self.ranges(&self.readers([hop]).await?).await?;
            let commits = self.await_commits(&ranges, Duration::MAX).await?;
            let is_own = hop.group == self.instance.topology.application_id();
            for metadata in ranges.keys().filter_map(|reader| commits.metadata(reader)) {
                let limit = if is_own {
                    metadata.watermark_limit(kind)
                } else {
                    metadata.buffer_limit(kind)
                };
                time = time.min(limit);
            }
        }

        let topics = lookup::topics(self.admin, self.route.ends.clone()).await?;
        let ends: Vec<_> = (topics.iter())
            .flat_map(|(name, it)| (0..it.partitions).map(|index| lookup::partition(name, index)))
            .collect();
        Ok((time, self.log_ranges(&ends).await?))
    }

    /// Returns the next watermark for closing windows: the lowest event time committed for any
    /// source partition that is not idle. Waits until that time is later than the previous
    /// watermark, `known`.
    ///
    /// A partition's idle timeout starts when another partition's event time gets ahead of it, not
    /// at its own last record. Otherwise the first batch after a quiet period would make the other
    /// partitions' batches late.
    async fn window_time(&self, known: i64) -> Result<i64> {
        let runtime = &self.instance.runtime;
        let timeout = self.instance.config.watermark_idle_timeout;
        let mut waiting = None;
        loop {
            runtime.sleep(MIN_POLL_INTERVAL.max(timeout / POLLS_PER_IDLE_TIMEOUT)).await;
            let origins = self.readers(&self.route.origins).await?;
            // A followed topic can also have producers that are no application. Their records must
            // close windows too once the original topics are idle.
            let followed = self.readers(&self.route.followed).await?;
            let commits = self.commits(origins.iter().chain(&followed)).await?;
            let times = self.capped_times(&commits).await?;
            let time_of = |reader| times.get(reader).copied().unwrap_or(-1);

            if let Some(earliest) = origins.iter().map(time_of).min().filter(|time| *time > known) {
                return Ok(earliest);
            }
            let Some(latest) = times.values().copied().max().filter(|time| *time > known) else {
                continue;
            };

            let ranges = self.ranges(&origins).await?;
            let (since, target, before) =
                waiting.get_or_insert_with(|| (runtime.now(), latest, ranges.clone()));
            if runtime.now() - *since < timeout {
                continue;
            }

            let active = ranges.iter().filter(|(it, range)| {
                commits.lags(it, range) || before.get(*it).is_none_or(|old| old.end != range.end)
            });
            let time = active.map(|(reader, _)| time_of(reader)).fold(*target, i64::min);
            if time > known {
                return Ok(time);
            }
            waiting = None;
        }
    }

    /// The committed time of each partition. If one is ahead of the clock, it says nothing about
    /// the partition's next records. The clock takes its place, less the idle timeout for records
    /// that are on their way, once the records that the partition has now are processed.
    async fn capped_times<'a>(&self, commits: &Commits<'a>) -> Result<BTreeMap<Reader<'a>, i64>> {
        let config = &self.instance.config;
        let mut times: BTreeMap<_, _> =
            commits.0.keys().map(|reader| (reader.clone(), commits.time(reader))).collect();
        let Some(max_ahead_ms) = config.max_ahead_ms else { return Ok(times) };

        let limit = self.instance.runtime.wall_clock_ms().saturating_add(max_ahead_ms);
        let ahead: Vec<_> =
            times.iter().filter(|(_, time)| **time > limit).map(|(it, _)| it.clone()).collect();
        if ahead.is_empty() {
            return Ok(times);
        }

        self.await_commits(&self.ranges(&ahead).await?, Duration::MAX).await?;
        let timeout_ms = i64::try_from(config.watermark_idle_timeout.as_millis());
        let capped = limit.saturating_sub(timeout_ms.unwrap_or(i64::MAX));
        times.extend(ahead.into_iter().map(|reader| (reader, capped)));
        Ok(times)
    }

    /// The limit that the records impose which the readers of the original topics still buffer.
    /// The subtopology's own tasks are left out, because this watermark releases their records.
    async fn origins_buffer_limit(&self) -> Result<i64> {
        let topology = &self.instance.topology;
        let inputs = &topology.subtopologies()[self.spec.subtopology].inputs;
        let others = (self.route.origins.iter())
            .filter(|it| it.group != topology.application_id() || !inputs.contains(&it.topic));

        let readers = self.readers(others).await?;
        let commits = self.commits(&readers).await?;
        let limits = readers.iter().filter_map(|reader| commits.metadata(reader));
        Ok(limits.map(|it| it.buffer_limit(self.spec.kind)).fold(i64::MAX, i64::min))
    }

    /// Computes the timestamp up to which records that are buffered for ordering by timestamp may
    /// be released. This is `wanted`, or earlier if a lagging partition may still have older
    /// records. Records produced after this call are ignored, because live processing would also
    /// handle them later.
    async fn alignment_time(&self, wanted: i64) -> Result<i64> {
        let ranges = self.ranges(&self.readers(&self.route.origins).await?).await?;
        let commits = self.await_commits(&ranges, CATCH_UP_TIMEOUT).await?;
        let lagging = ranges.iter().filter(|(reader, range)| commits.lags(reader, range));
        Ok(lagging.map(|(reader, _)| commits.time(reader) - 1).fold(wanted, i64::min))
    }

    async fn await_commits<'a>(
        &self,
        ranges: &Ranges<'a>,
        timeout: Duration,
    ) -> Result<Commits<'a>> {
        let runtime = &self.instance.runtime;
        let began = runtime.now();
        loop {
            let interval = (runtime.now() - began) / 10;
            runtime.sleep(interval.clamp(MIN_POLL_INTERVAL, MAX_POLL_INTERVAL)).await;
            let commits = self.commits(ranges.keys()).await?;
            if runtime.now() - began >= timeout
                || !ranges.iter().any(|(reader, range)| commits.lags(reader, range))
            {
                return Ok(commits);
            }
        }
    }

    async fn readers<'a>(
        &self,
        stages: impl IntoIterator<Item = &'a Stage>,
    ) -> Result<Vec<Reader<'a>>> {
        let stages: Vec<&Stage> = stages.into_iter().collect();
        let names = stages.iter().map(|stage| stage.topic.clone()).collect();
        let topics = lookup::topics(self.admin, names).await?;

        let of_stage = |Stage { group, topic }: &'a Stage| {
            let count = topics.get(topic).map_or(0, |it| it.partitions);
            (0..count).map(move |index| (group.as_str(), lookup::partition(topic, index)))
        };
        Ok(stages.into_iter().flat_map(of_stage).collect())
    }

    async fn ranges<'a>(&self, readers: &[Reader<'a>]) -> Result<Ranges<'a>> {
        let mut partitions: Vec<_> = readers.iter().map(|(_, it)| it.clone()).collect();
        partitions.sort();
        partitions.dedup();

        let ranges = self.log_ranges(&partitions).await?;
        Ok(readers.iter().map(|reader| (reader.clone(), ranges[&reader.1].clone())).collect())
    }

    async fn log_ranges(&self, partitions: &[TopicPartition]) -> Result<LogRanges> {
        // A deposed leader's end offset stands still, so its partition would look idle, and the
        // watermark would pass the records that its successor has.
        self.admin.confirm_brokers().await?;
        lookup::log_ranges(self.admin, partitions).await
    }

    async fn commits<'r, 'a: 'r>(
        &self,
        readers: impl IntoIterator<Item = &'r Reader<'a>>,
    ) -> Result<Commits<'a>> {
        let mut groups = BTreeMap::<&str, Vec<TopicPartition>>::new();
        for (group, partition) in readers {
            groups.entry(group).or_default().push(partition.clone());
        }

        let mut commits = BTreeMap::new();
        for (group, partitions) in groups {
            let offsets = lookup::committed_offsets(self.admin, group, &partitions, false).await?;
            commits.extend(offsets.into_iter().map(|(partition, it)| ((group, partition), it)));
        }
        Ok(Commits(commits))
    }
}
