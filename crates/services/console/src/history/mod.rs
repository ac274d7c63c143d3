//! The history of rates, sizes and lag that the console shows. A background task, started when the
//! console is first used, samples the cluster with the services' credentials.

mod pace;
mod sampler;
mod store;

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use headwater_client::TopicPartition;
use headwater_host::Context;
use headwater_runtime::sync::lock;

use crate::api::{Chart, GroupPartition, GroupSummary, HistoryQuery, Int64, OffsetChange};
use crate::clock::now_ms;
use crate::error::Result;
use crate::kafka::{Kafka, partition};
use crate::lag::{self, GroupState, NextRecords};
use crate::metrics::Metrics;
use pace::Track;
pub(crate) use store::Scope;
use store::Store;

const DEFAULT_RANGE_MS: i64 = 3_600_000;

pub(crate) struct History {
    context: Context,
    metrics: Arc<Metrics>,
    next_records: Arc<NextRecords>,
    interval: Duration,
    stuck_ms: i64,
    is_started: AtomicBool,
    store: Mutex<Store>,
    recent: Mutex<Recent>,
}

/// Values that are derived from the latest samples and are not stored.
#[derive(Default)]
struct Recent {
    /// Records per second by topic.
    rates: HashMap<String, f64>,
    tracks: HashMap<String, BTreeMap<TopicPartition, Track>>,
    groups: Arc<GroupSample>,
}

/// The latest periodic sample of all groups: their summaries, consumption rates and fully consumed
/// topics.
#[derive(Default)]
pub(crate) struct GroupSample {
    taken: Option<Instant>,
    pub(crate) summaries: Vec<GroupSummary>,
    /// Records read per second, by group.
    pub(crate) rates: HashMap<String, f64>,
    /// The topics in which some group has offsets and no lag.
    pub(crate) consumed_topics: HashSet<String>,
}

impl History {
    pub(crate) fn new(
        context: Context,
        metrics: Arc<Metrics>,
        next_records: Arc<NextRecords>,
    ) -> Self {
        let settings = context.settings();
        Self {
            interval: settings.millis("history.interval.ms"),
            stuck_ms: settings.integer("group.stuck.ms"),
            is_started: AtomicBool::new(false),
            store: Mutex::default(),
            recent: Mutex::default(),
            context,
            metrics,
            next_records,
        }
    }

    /// Starts the sampler, unless it runs or is turned off.
    pub(crate) fn start(self: &Arc<Self>) {
        if !self.interval.is_zero() && !self.is_started.swap(true, Ordering::Relaxed) {
            self.context.spawn("sampler", |stop| sampler::run(Arc::clone(self), stop));
        }
    }

    pub(crate) fn chart(
        &self,
        resource: (Scope, &str),
        figures: &[&str],
        query: &HistoryQuery,
    ) -> Chart {
        lock(&self.store).chart(
            resource,
            figures,
            now_ms(),
            query.range_ms.unwrap_or(DEFAULT_RANGE_MS),
        )
    }

    pub(crate) fn sparkline(&self, resource: (Scope, &str), figure: &str) -> Vec<Option<f64>> {
        lock(&self.store).sparkline(resource, figure, now_ms())
    }

    /// The topic's rate in records per second, as of the latest sample.
    pub(crate) fn rate(&self, topic: &str) -> Option<f64> {
        lock(&self.recent).rates.get(topic).copied()
    }

    pub(crate) fn groups(&self) -> Arc<GroupSample> {
        Arc::clone(&lock(&self.recent).groups)
    }

    /// Samples the consumer groups if a sample is due and the background sampler is not running, so
    /// that reports work without it.
    pub(crate) async fn sample_on_demand(&self, kafka: &Kafka) -> Result<()> {
        let is_due = self.groups().taken.is_none_or(|taken| taken.elapsed() >= self.interval);
        if is_due && !self.interval.is_zero() && !self.is_started.load(Ordering::Relaxed) {
            let now = now_ms();
            sampler::sample_groups(self, kafka, now..=now).await?;
        }
        Ok(())
    }

    /// Keeps the offsets that a reset is about to skip from counting as records that were read.
    pub(crate) fn expect_reset(&self, group: &str, changes: &[OffsetChange]) {
        let mut recent = lock(&self.recent);
        let Some(tracks) = recent.tracks.get_mut(group) else { return };
        for change in changes {
            if let Some(track) = tracks.get_mut(&partition(&change.topic, change.partition)) {
                let (old, new) = (change.old.map(|it| it.0), change.new.map(|it| it.0));
                track.skips_to = new.filter(|_| new > old);
            }
        }
    }

    /// Summarizes a group from its current lag and its sampled history.
    pub(crate) fn summarize(&self, group: &GroupState) -> (GroupSummary, Vec<GroupPartition>) {
        let now = now_ms();
        let sparkline = self.sparkline((Scope::Group, &group.id), "lag");
        let recent = lock(&self.recent);
        let tracks = recent.tracks.get(&group.id);
        let tracked: Vec<_> = group
            .partitions
            .iter()
            .map(|(key, it)| (key, it, tracks.and_then(|all| all.get(key))))
            .collect();

        let owners: HashMap<_, _> = group
            .members
            .iter()
            .flat_map(|it| it.assignment.iter().map(|key| (key, &it.id)))
            .collect();
        let has_members = !group.members.is_empty();
        let partitions = tracked.iter().map(|(key, position, track)| GroupPartition {
            topic: key.topic.clone(),
            partition: key.partition.0,
            member: owners.get(key).map(|id| (*id).clone()),
            committed: position.committed.map(Int64),
            end_offset: position.end.map(Int64),
            lag: position.lag,
            lag_ms: position.lag_ms(now),
            stuck_since: track
                .filter(|_| has_members)
                .and_then(|track| track.stuck_since(position, self.stuck_ms)),
        });
        let partitions: Vec<_> = partitions.collect();

        let mut topics: Vec<_> = partitions.iter().map(|it| it.topic.clone()).collect();
        topics.dedup();
        let (lag, partial_lag) = lag::total(group.partitions.values());

        let summary = GroupSummary {
            id: group.id.clone(),
            kind: group.kind.clone(),
            state: group.state.clone(),
            members: group.members.len(),
            topics,
            lag,
            partial_lag,
            lag_ms: partitions
                .iter()
                .filter(|it| it.lag > Some(0) || lag == Some(0))
                .filter_map(|it| it.lag_ms)
                .max(),
            pace: match group.error {
                Some(_) => crate::api::Pace::Unknown,
                None => pace::pace(&tracked, has_members, self.stuck_ms),
            },
            sparkline,
            error: group.error.clone(),
        };
        (summary, partitions)
    }
}
