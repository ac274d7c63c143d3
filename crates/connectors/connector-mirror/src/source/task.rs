//! A task that reads its partitions of the source.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use headwater_client::admin::OffsetSpec;
use headwater_client::shared::SharedConsumer;
use headwater_client::{ConsumedRecord, TopicPartition, Uuid};
use headwater_connect_data::{Header, Record, Schema, SchemaAndValue, SchemaType};
use headwater_connector_api::{
    ConnectError, Fields, Result, SourceBatch, SourceOffsets, SourceTask, WriteObserver, async_trait,
};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::syncs::SyncWriter;
use super::topics::{self, Admins};
use super::{ASSIGNED_PARTITIONS, acls, source_partition, topic_settings};
use crate::flow::{Cluster, Flow, POLL_TIMEOUT, Timer};
use crate::formats::partition;
use crate::settings;

/// Our addition to a stored offset.
const TOPIC_ID: &str = "topic_id";

struct TopicState {
    remote: Arc<str>,
    id: Uuid,
}

pub(super) struct MirrorTask {
    flow: Arc<Flow>,
    consumer: SharedConsumer,
    topics: HashMap<String, TopicState>,
    /// The offset after the last one that a batch has reported.
    reported: BTreeMap<TopicPartition, i64>,
    /// When the consumer's positions are compared with `reported`.
    position_check: Timer,
    bytes: Schema,
    syncs: Option<SyncWriter>,
    /// Copies topic settings and ACLs until the task is dropped.
    _background: JoinSet<()>,
}

fn source_error(error: headwater_client::Error) -> ConnectError {
    Cluster::Source.error(error)
}

/// The offset of the next record to copy; `None` if nothing is stored, or it is of an earlier topic with the same name.
pub(crate) fn next_offset(stored: &Fields, topic_id: Uuid) -> Option<i64> {
    let is_other_topic =
        topic_id != Uuid::ZERO && stored.text(TOPIC_ID).is_some_and(|id| id != topic_id.to_string());
    stored.integer("offset").filter(|offset| *offset >= 0 && !is_other_topic)?.checked_add(1)
}

impl MirrorTask {
    pub(super) async fn start(flow: Flow, offsets: &SourceOffsets) -> Result<Self> {
        let parse = |text: &str| {
            text.rsplit_once('-').and_then(|(topic, index)| Some(partition(topic, index.parse().ok()?)))
        };
        let partitions: Option<Vec<_>> =
            flow.config.list(ASSIGNED_PARTITIONS).into_iter().map(parse).collect();
        let mut partitions =
            partitions.ok_or_else(|| ConnectError::config(format!("{ASSIGNED_PARTITIONS} is malformed.")))?;
        let admins = &Arc::new(Admins::new(&flow)?);
        let flow = Arc::new(flow);
        let existing = topics::list(&flow, admins.of(Cluster::Source), |name| flow.mirrors(name)).await?;
        partitions.retain(|it| existing.contains_key(&it.topic));
        let state =
            |topic: &str| TopicState { remote: flow.naming.remote(topic).into(), id: existing[topic].id };
        let topics = HashMap::from_iter(partitions.iter().map(|it| (it.topic.clone(), state(&it.topic))));
        let source_topics =
            topics.iter().map(|(name, state)| (Arc::clone(&state.remote), name.clone())).collect();
        let syncs =
            flow.config.boolean("emit.offset-syncs.enabled").then(|| SyncWriter::new(&flow, source_topics));
        let mut task = Self {
            consumer: flow
                .client(Cluster::Source, "consumer")?
                .consumer()
                .commit_by_hand()
                .build()
                .map_err(source_error)?,
            topics,
            reported: BTreeMap::new(),
            position_check: Timer::new(Some(POLL_TIMEOUT)),
            bytes: Schema::optional(SchemaType::Bytes),
            syncs: syncs.transpose()?,
            _background: copy_settings_and_acls(&flow, admins, &partitions),
            flow,
        };
        task.seek(admins, partitions, offsets).await?;
        Ok(task)
    }

    async fn seek(
        &mut self,
        admins: &Admins,
        partitions: Vec<TopicPartition>,
        offsets: &SourceOffsets,
    ) -> Result<()> {
        let flow = &self.flow;
        let first_offsets =
            flow.list_offsets(admins.of(Cluster::Source), partitions.clone(), OffsetSpec::Earliest).await?;
        self.consumer.assign(partitions).await.map_err(source_error)?;
        for (partition, first) in first_offsets {
            let Some(stored) = offsets.get(&source_partition(flow, &partition)) else { continue };
            let next = next_offset(stored, self.topics[&partition.topic].id);
            match next {
                None => flow.context.warn(format!("Topic {} was deleted and created again in the source. Its new records are appended to the copy.", partition.topic)),
                Some(next) if next < first => flow.context.warn(format!("The source deleted offsets {next} to {} of {partition} before they were mirrored.", first - 1)),
                Some(_) => {}
            }
            self.consumer.seek(&partition, next.unwrap_or(first).max(first)).await.map_err(source_error)?;
            self.reported.extend(next.map(|next| (partition, next)));
        }
        Ok(())
    }

    fn convert(&self, remote: &Arc<str>, consumed: &ConsumedRecord<'_>) -> Record {
        let bytes = |bytes: Option<&[u8]>| SchemaAndValue::new(self.bytes.clone(), bytes);
        Record {
            topic: Arc::clone(remote),
            partition: Some(consumed.partition),
            offset: Some(consumed.offset()),
            timestamp_ms: Some(consumed.timestamp()).filter(|timestamp| *timestamp >= 0),
            key: bytes(consumed.key()),
            value: bytes(consumed.value()),
            headers: consumed
                .headers()
                .map(|(name, value)| Header::new(String::from_utf8_lossy(name), bytes(value)))
                .collect(),
        }
    }

    fn report(&mut self, partition: TopicPartition, next: i64, offsets: &mut SourceOffsets) {
        if next > 0 && self.reported.get(&partition) != Some(&next) {
            let (offset, id) = (Fields::new().with("offset", next - 1), self.topics[&partition.topic].id);
            let offset = if id == Uuid::ZERO { offset } else { offset.with(TOPIC_ID, id.to_string()) };
            offsets.set(source_partition(&self.flow, &partition), offset);
            self.reported.insert(partition, next);
        }
    }
}

#[async_trait]
impl SourceTask for MirrorTask {
    async fn poll(&mut self) -> Result<SourceBatch> {
        let mut batch = SourceBatch::default();
        if self.topics.is_empty() {
            // Its topics were deleted; the connector notices that at its next refresh.
            sleep(POLL_TIMEOUT).await;
            return Ok(batch);
        }
        let polled = self.consumer.poll_batch(POLL_TIMEOUT).await.map_err(source_error)?;
        let consumed = Vec::from_iter(polled.records());
        batch.records.reserve(consumed.len());
        for run in
            consumed.chunk_by(|left, right| left.partition == right.partition && left.topic == right.topic)
        {
            let last = run[run.len() - 1];
            let remote = &self.topics[last.topic].remote;
            batch.records.extend(run.iter().map(|record| self.convert(remote, record)));
            self.report(last.place(), last.offset() + 1, &mut batch.offsets);
        }
        // Positions also pass markers and aborted records. Without them a transactional topic would always seem to lag.
        if self.position_check.take() {
            for (partition, position) in self.consumer.positions().await.map_err(source_error)? {
                self.report(partition, position.offset, &mut batch.offsets);
            }
        }
        Ok(batch)
    }

    fn write_observer(&mut self) -> Option<Box<dyn WriteObserver>> {
        Some(Box::new(self.syncs.take()?))
    }
}

/// A task copies the settings of the topics whose first partition it has. The first task copies ACLs.
fn copy_settings_and_acls(
    flow: &Arc<Flow>,
    admins: &Arc<Admins>,
    partitions: &[TopicPartition],
) -> JoinSet<()> {
    let topics =
        Vec::from_iter(partitions.iter().filter(|it| it.partition.0 == 0).map(|it| it.topic.clone()));
    let mut settings_timer = Timer::new(settings::interval(&flow.config, "sync.topic.configs"));
    let mut acls_timer = Timer::new(
        settings::interval(&flow.config, "sync.topic.acls").filter(|_| flow.context.task_id() == 0),
    );
    let (flow, admins, mut tasks) = (Arc::clone(flow), Arc::clone(admins), JoinSet::new());
    tasks.spawn(async move {
        // An outage must not stop the records. The next interval tries again.
        let warn = |error: ConnectError| flow.context.warn(error.to_string());
        loop {
            if settings_timer.take() {
                topic_settings::sync(&flow, &admins, &topics).await.unwrap_or_else(warn);
            }
            if acls_timer.take() {
                acls::sync(&flow, &admins).await.unwrap_or_else(warn);
            }
            settings_timer.wait().await;
        }
    });
    tasks
}
