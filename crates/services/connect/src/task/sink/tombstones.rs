//! Reports a gap if compaction may have removed tombstones before the sink could read them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use headwater_client::admin::OffsetSpec;
use headwater_client::consumer::{Origin, TombstoneWatch};
use headwater_client::shared::{SharedAdmin, SharedConsumer};
use headwater_client::{Batch, TopicPartition};
use headwater_connect_data::Result;
use headwater_connector_api::gaps::{Gap, GapSubject, Repair, kinds};
use headwater_connector_api::{Context, Fields, now_us};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};

use super::progress::Progress;
use crate::clients::connect_error;
use crate::store::notes::NoteType;
use crate::store::offsets::OffsetStore;
use crate::task::Attempt;
use crate::task::recreated_topics::COMPARE_DESTINATION;
use crate::task::table_topics::{tombstone_retention_ms, topic_settings};

const TIME_MS: &str = "time_ms";
const SETTINGS_INTERVAL: Duration = Duration::from_secs(60);
/// How long an unreachable broker may delay the task's other partitions.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
/// The end offsets are read this often within the shortest retention, and with the settings.
const CHECKS_PER_RETENTION: u64 = 8;

pub(super) struct Tombstones {
    admin: SharedAdmin,
    store: Arc<OffsetStore>,
    context: Context,
    has_tables: bool,
    /// The assigned partitions of compacted topics.
    watches: BTreeMap<TopicPartition, TombstoneWatch>,
    /// The topics whose settings are not asked for again, because the broker logs each denial.
    denied_topics: BTreeSet<String>,
    next_settings: Instant,
    next_ends: Instant,
    ends_interval: Duration,
    /// A source's open transaction can delay a write, for which the sink need not wait.
    write: JoinSet<Result<()>>,
}

impl Tombstones {
    pub(super) fn new(attempt: &Attempt<'_>, has_tables: bool) -> Result<Self> {
        Ok(Self {
            admin: attempt.topic_admin()?,
            store: Arc::clone(&attempt.task.worker.offsets),
            context: attempt.task.status.context.clone(),
            has_tables,
            watches: BTreeMap::new(),
            denied_topics: BTreeSet::new(),
            next_settings: Instant::now() + SETTINGS_INTERVAL,
            next_ends: Instant::now(),
            ends_interval: SETTINGS_INTERVAL,
            write: JoinSet::new(),
        })
    }

    /// Reads the settings of the assigned topics. Call it before the first records of an assignment.
    pub(super) async fn refresh(&mut self, consumer: &SharedConsumer) -> Result<()> {
        self.next_settings = Instant::now() + SETTINGS_INTERVAL;
        let mut partitions = consumer.assignment().await.map_err(connect_error)?;
        partitions.retain(|it| !self.denied_topics.contains(&it.topic));

        let mut retentions = BTreeMap::new();
        for topic in BTreeSet::from_iter(partitions.iter().map(|it| it.topic.clone())) {
            let settings = topic_settings(&self.admin, &topic).await?;
            if let Some(ms) = tombstone_retention_ms(&settings) {
                retentions.insert(topic, ms);
            } else if settings.is_empty() && self.admin.describe_topic(&topic).await.is_ok() {
                self.denied_topics.insert(topic);
            }
        }

        let shortest_ms = retentions.values().min().map_or(u64::MAX, |ms| ms.unsigned_abs());
        self.ends_interval =
            SETTINGS_INTERVAL.min(Duration::from_millis(shortest_ms / CHECKS_PER_RETENTION));
        self.next_ends = Instant::now();

        partitions.retain(|it| retentions.contains_key(&it.topic));
        self.watches.retain(|partition, _| partitions.contains(partition));
        for (partition, watch) in &mut self.watches {
            watch.set_retention_ms(retentions[&partition.topic]);
        }
        partitions.retain(|it| !self.watches.contains_key(it));
        if partitions.is_empty() {
            return Ok(());
        }

        let notes = self.store.notes(self.context.connector_name(), NoteType::CaughtUp).await?;
        for (partition, committed) in
            consumer.committed(&partitions).await.map_err(connect_error)?
        {
            // The offsets of a sink that was away for long can have expired too.
            let offset = committed.map_err(connect_error)?.map_or(0, |it| it.offset);
            let caught_up_ms = notes.get(&partition.to_string()).and_then(|it| it.integer(TIME_MS));
            let watch =
                TombstoneWatch::new(retentions[&partition.topic], Some(offset), caught_up_ms);
            self.watches.insert(partition, watch);
        }
        Ok(())
    }

    pub(super) fn forget(&mut self, partitions: &[TopicPartition]) {
        self.watches.retain(|partition, _| !partitions.contains(partition));
    }

    pub(super) fn observe_records(&mut self, batch: &Batch) {
        if self.watches.is_empty() {
            return;
        }

        let records = Vec::from_iter(batch.records());
        for run in records.chunk_by(|a, b| (a.partition, a.topic) == (b.partition, b.topic)) {
            let offsets = run.iter().map(|it| (it.offset(), Origin::of(it.batch_info())));
            self.observe(&run[0].place(), offsets, run[run.len() - 1].offset() + 1, None);
        }
    }

    /// Checks the offsets that the consumer has passed without records. Call it before a commit.
    pub(super) async fn observe_positions(&mut self, consumer: &SharedConsumer) -> Result<()> {
        // After a failure, the earlier settings and end offsets stay in use.
        if Instant::now() >= self.next_settings {
            let _ = timeout(REQUEST_TIMEOUT, self.refresh(consumer)).await;
        }
        if self.watches.is_empty() {
            return Ok(());
        }

        let mut ends = BTreeMap::new();
        if Instant::now() >= self.next_ends {
            self.next_ends = Instant::now() + self.ends_interval;
            let wanted = self.watches.keys().map(|it| (it.clone(), OffsetSpec::Latest)).collect();
            if let Ok(Ok(listed)) = timeout(REQUEST_TIMEOUT, consumer.list_offsets(wanted)).await {
                ends.extend(
                    listed.into_iter().filter_map(|(it, end)| Some((it, end.ok()?.offset))),
                );
            }
        }

        for (partition, position) in consumer.positions().await.map_err(connect_error)? {
            self.observe(
                &partition,
                std::iter::empty(),
                position.offset,
                ends.get(&partition).copied(),
            );
        }
        Ok(())
    }

    /// Stores the times up to which the committed offsets cover their partitions.
    pub(super) fn store_times(&mut self, progress: &Progress) {
        // A failed write is repeated below, because the stored time still differs.
        self.write.try_join_next();
        if self.watches.is_empty() || !self.write.is_empty() {
            return;
        }

        let name = self.context.connector_name().to_owned();
        let stored = self.store.notes_if_open(&name, NoteType::CaughtUp);
        let changed = self.watches.iter_mut().filter_map(|(partition, watch)| {
            let note = Fields::new().with(TIME_MS, watch.commit(progress.committed(partition)?)?);
            let id = partition.to_string();
            (stored.get(&id) != Some(&note)).then_some((id, Some(note)))
        });

        let (notes, store) = (Vec::from_iter(changed), Arc::clone(&self.store));
        if !notes.is_empty() {
            self.write
                .spawn(async move { store.write_notes(&name, NoteType::CaughtUp, notes).await });
        }
    }

    fn observe(
        &mut self,
        partition: &TopicPartition,
        records: impl Iterator<Item = (i64, Option<Origin>)>,
        position: i64,
        end_offset: Option<i64>,
    ) {
        if let Some(watch) = self.watches.get_mut(partition)
            && let Some(offset) = watch.observe(records, position, end_offset, now_us() / 1000)
        {
            self.context.report_gap(self.gap(partition, offset));
        }
    }

    fn gap(&self, partition: &TopicPartition, offset: i64) -> Gap {
        let topic = &partition.topic;
        let cause = format!(
            "The sink has been behind {topic} for longer than its delete.retention.ms, and \
             compaction has removed unread records. The destination may keep deleted rows."
        );
        let gap = Gap::new(GapSubject::Topic(topic.clone()), kinds::EXPIRED_TOMBSTONES, cause)
            .at(format_args!("offset {offset} of {partition}"));
        if !self.has_tables {
            return gap.with_remedy(COMPARE_DESTINATION);
        }

        gap.repaired_by(Repair::Verification).with_remedy(format!(
            "If the topic has a captured table, run headwater connectors prune {}. Otherwise empty \
             the destination and reset the connector's offsets. Then repair this gap.",
            self.context.connector_name()
        ))
    }
}
