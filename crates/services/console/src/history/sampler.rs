//! The background task that periodically samples end offsets and group lag for the console's
//! history, and saves that history to disk.

use std::collections::{HashMap, HashSet};
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use headwater_client::TopicPartition;
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::messages::metadata_response::MetadataResponse;
use headwater_host::{CancellationToken, TaskResult};
use headwater_runtime::sync::lock;
use tokio::task::spawn_blocking;

use super::{GroupSample, History, Scope, Store};
use crate::clock::now_ms;
use crate::error::Result;
use crate::files::replace_file;
use crate::kafka::{Kafka, is_internal, name_of, offset_in, partition_sizes, partitions_of};
use crate::lag;

const FILE: &str = "history.json.gz";
const SAVE_INTERVAL: Duration = Duration::from_secs(300);
/// Limits the load of sampling: the pause after a sample is at least the sample's duration times
/// this factor, capped at `MAX_REST`.
const REST_FACTOR: u32 = 5;
const MAX_REST: Duration = Duration::from_secs(60);
/// The maximum number of partitions, across all groups, whose lag trend is tracked.
const MAX_TRACKS: usize = 100_000;
const CLUSTER: (Scope, &str) = (Scope::Cluster, "");

/// The end offset of every partition; `None` where it could not be read.
type EndOffsets = HashMap<TopicPartition, Option<i64>>;

struct Sampler {
    history: Arc<History>,
    /// The path of the history file; `None` until the file has been read.
    path: Option<PathBuf>,
    /// The time and the end offsets of the last sample, if it succeeded.
    last: Option<(i64, EndOffsets)>,
}

pub(super) async fn run(history: Arc<History>, stop: CancellationToken) -> TaskResult {
    let mut sampler = Sampler { history, path: None, last: None };
    let work = async {
        let mut saved = Instant::now();
        loop {
            let started = Instant::now();
            let interval = sampler.history.interval;
            if let Err(error) = sampler.sample().await {
                tracing::debug!(error = error.message, "the console cannot sample the cluster");
            }
            let took = started.elapsed();
            if saved.elapsed() >= SAVE_INTERVAL {
                sampler.save().await;
                saved = Instant::now();
            }
            tokio::time::sleep(
                interval.saturating_sub(took).max((took * REST_FACTOR).min(MAX_REST)),
            )
            .await;
        }
    };
    stop.run_until_cancelled(work).await;
    sampler.save().await;
    Ok(())
}

impl Sampler {
    /// Loads the history file from the state directory. Without a state directory, the history is
    /// kept only in memory.
    async fn load(&mut self) {
        let Ok(directory) = self.history.context.state_directory().await else { return };
        let path = directory.join(FILE);
        let history = Arc::clone(&self.history);
        let read = move || {
            match std::fs::read(&path).ok().map(|file| Store::decode(&file, now_ms())) {
                Some(Some(store)) => *lock(&history.store) = store,
                Some(None) => {
                    tracing::warn!(
                        file = %path.display(),
                        "cannot read the console's history; starting with an empty one"
                    )
                }
                None => {}
            }
            path
        };
        self.path = spawn_blocking(read).await.ok();
    }

    async fn save(&self) {
        let (Some(path), history) = (self.path.clone(), Arc::clone(&self.history)) else { return };
        let write = move || {
            let store = lock(&history.store).clone();
            replace_file(&path, &store.encode())
        };
        if let Ok(Err(error)) = spawn_blocking(write).await {
            tracing::warn!(%error, "cannot save the console's history");
        }
    }

    async fn sample(&mut self) -> Result<()> {
        let last = self.last.take();
        let kafka = Kafka::new(self.history.context.clients().admin()?, "");
        let metadata = kafka.metadata(None).await?;
        if self.path.is_none() {
            self.load().await;
        }
        let now = now_ms();
        let (since, old_ends) = last.unwrap_or((now, HashMap::new()));
        let ends = self.sample_topics(&kafka, &metadata, since..=now, &old_ends).await;
        self.last = Some((now, ends));
        self.sample_nodes(&metadata, since..=now).await;
        sample_groups(&self.history, &kafka, since..=now).await
    }

    async fn sample_topics(
        &self,
        kafka: &Kafka,
        metadata: &MetadataResponse,
        times: RangeInclusive<i64>,
        old_ends: &EndOffsets,
    ) -> EndOffsets {
        let ends = kafka
            .offsets(&metadata.topics, OffsetSpec::Latest, IsolationLevel::ReadUncommitted)
            .await;
        let directories = kafka
            .log_directories(metadata.brokers.iter().map(|it| it.node_id).collect(), None)
            .await;
        let sizes = partition_sizes(&directories);

        let seconds = (times.end() - times.start()) as f64 / 1_000.0;
        let history = &self.history;
        let mut rates = HashMap::new();
        let mut store = lock(&history.store);
        let names: HashSet<_> = metadata.topics.iter().map(name_of).collect();
        store.retain(Scope::Topic, |name| names.contains(name));

        // A partition that is newer than the last sample has grown from 0.
        let old_end = |key: &TopicPartition| old_ends.get(key).copied().unwrap_or(Some(0));
        for topic in &metadata.topics {
            let resource = (Scope::Topic, name_of(topic));
            let growth = partitions_of(topic)
                .filter_map(|key| Some((offset_in(&ends, &key)? - old_end(&key)?).max(0)));
            if let Some(growth) = growth.reduce(|a, b| a + b).filter(|_| seconds > 0.0) {
                store.record(resource, "records_in", times.clone(), growth as f64 / seconds);
                rates.insert(name_of(topic).to_owned(), growth as f64 / seconds);
            }
            if let Some(size) = partitions_of(topic).map(|key| sizes.get(&key)).sum::<Option<i64>>()
            {
                store.record(resource, "size_bytes", times.clone(), size as f64);
            }
        }

        // Record no cluster-wide rate if topics exist but none has a rate yet: the cluster's rate
        // is then unknown, not zero.
        if seconds > 0.0 && (!rates.is_empty() || metadata.topics.is_empty()) {
            let external = metadata
                .topics
                .iter()
                .filter(|topic| !is_internal(topic))
                .filter_map(|topic| rates.get(name_of(topic)));
            store.record(
                CLUSTER,
                "records_in",
                times.clone(),
                external.fold(0.0, |sum, rate| sum + rate),
            );
        }

        if directories.values().all(Result::is_ok) {
            let bytes = directories
                .values()
                .flatten()
                .flatten()
                .map(|it| headwater_health::Directory::from(it).log_bytes);
            store.record(CLUSTER, "disk_bytes", times, bytes.sum::<u64>() as f64);
        }

        drop(store);
        lock(&history.recent).rates = rates;
        ends.keys().map(|key| (key.clone(), offset_in(&ends, key))).collect()
    }

    /// Records cluster throughput and latency, but only if all brokers report metrics. The
    /// cluster's latency is that of the slowest broker.
    async fn sample_nodes(&self, metadata: &MetadataResponse, times: RangeInclusive<i64>) {
        let nodes =
            self.history.metrics.scrape(metadata.cluster_id.as_deref().unwrap_or_default()).await;
        let Some(brokers) =
            metadata.brokers.iter().map(|it| nodes.get(&it.node_id)).collect::<Option<Vec<_>>>()
        else {
            return;
        };
        let mut store = lock(&self.history.store);
        for (index, (traffic, latency)) in
            [("bytes_in", "produce_p50_ms"), ("bytes_out", "produce_p99_ms")]
                .into_iter()
                .enumerate()
        {
            if let Some(rate) = brokers.iter().map(|it| it.rates.map(|rates| rates[index])).sum() {
                store.record(CLUSTER, traffic, times.clone(), rate);
            }
            if let Some(slowest) =
                brokers.iter().filter_map(|it| it.produce_ms[index]).reduce(f64::max)
            {
                store.record(CLUSTER, latency, times.clone(), slowest);
            }
        }
    }
}

pub(super) async fn sample_groups(
    history: &History,
    kafka: &Kafka,
    times: RangeInclusive<i64>,
) -> Result<()> {
    let mut groups = lag::describe(kafka, lag::list(kafka).await?).await;
    history.next_records.measure(kafka, &mut groups).await?;
    history.next_records.evict_unused();

    let now = now_ms();
    let mut room = MAX_TRACKS;
    let mut sample = GroupSample { taken: Some(Instant::now()), ..GroupSample::default() };

    for group in groups.iter().filter(|group| group.error.is_none()) {
        let mut recent = lock(&history.recent);
        let tracks = recent.tracks.entry(group.id.clone()).or_default();
        tracks.retain(|key, _| group.partitions.contains_key(key));
        let followed = group.partitions.iter().take(room);
        let read = followed.filter_map(|(key, it)| {
            tracks.entry(key.clone()).or_default().record(now, it, !group.members.is_empty())
        });
        let read = read.reduce(|a, b| a + b).filter(|_| times.start() < times.end());
        room = room.saturating_sub(tracks.len());
        drop(recent);

        let summary = history.summarize(group).0;
        let rate = read.map(|read| read as f64 * 1_000.0 / (times.end() - times.start()) as f64);
        let figures = [
            ("lag", summary.lag.map(|it| it as f64)),
            ("lag_ms", summary.lag.and(summary.lag_ms).map(|it| it as f64)),
            ("records_read", rate),
        ];
        for (figure, value) in
            figures.into_iter().filter_map(|(figure, value)| Some((figure, value?)))
        {
            lock(&history.store).record((Scope::Group, &group.id), figure, times.clone(), value);
        }

        let behind = group.partitions.iter().filter(|(_, position)| position.lag != Some(0));
        let behind: HashSet<_> = behind.map(|(partition, _)| &partition.topic).collect();
        sample
            .consumed_topics
            .extend(summary.topics.iter().filter(|topic| !behind.contains(topic)).cloned());
        sample.rates.extend(rate.map(|rate| (group.id.clone(), rate)));
        sample.summaries.push(summary);
    }

    let ids: HashSet<_> = groups.iter().map(|group| &*group.id).collect();
    let mut recent = lock(&history.recent);
    recent.tracks.retain(|id, _| ids.contains(&**id));
    recent.groups = Arc::new(sample);
    drop(recent);

    // Drop the history of groups missing from the latest listing only if the history store is full.
    // Such a group may still exist, with its coordinator temporarily down.
    lock(&history.store).make_room(Scope::Group, |id| ids.contains(id));
    Ok(())
}
