//! The mirror source task, which consumes its assigned partitions from the source cluster for the
//! worker to write to the target cluster.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use headwater_client::admin::OffsetSpec;
use headwater_client::consumer::{Discontinuity, DiscontinuityKind};
use headwater_client::shared::SharedConsumer;
use headwater_client::{ConsumedRecord, TopicPartition};
use headwater_connect_data::{Header, Record, Schema, SchemaAndValue, SchemaType};
use headwater_connector_api::gaps::{Gap, GapSubject, kinds};
use headwater_connector_api::{
    ConnectError, Context, Result, SourceBatch, SourceOffsets, SourceTask, WriteObserver,
    async_trait, now_ms,
};
use tokio::task::JoinSet;
use tokio::time::sleep;
use tracing::Instrument as _;

use super::limits::{self, COMPRESSION, Limits, WriteBlocker};
use super::loops::LoopDetector;
use super::position::{Position, is_other_topic};
use super::processes::has_opposite_mirror;
use super::space::TargetSpace;
use super::syncs::SyncWriter;
use super::topic_settings::{self, SettingRules};
use super::topics::{self, Admins};
use super::{acls, source_partition};
use crate::cluster::Cluster;
use crate::flow::{Flow, POLL_TIMEOUT, Timer, client_settings};
use crate::formats::partition;
use crate::scanner::Scanner;
use crate::settings::{ASSIGNED_PARTITIONS, SourceConfig};

const SCHEMAS_TOPIC: &str = "_schemas";

struct TopicState {
    remote: Arc<str>,
    /// The target topic's limits, such as on record size and timestamps. Set only in a migration
    /// (`headwater mirror`).
    limits: Option<Limits>,
}

pub(super) struct MirrorTask {
    flow: Arc<Flow>,
    consumer: SharedConsumer,
    topics: HashMap<String, TopicState>,
    admins: Arc<Admins>,
    positions: BTreeMap<TopicPartition, Position>,
    /// The partitions whose mirroring position has changed, and must be stored as a source offset
    /// with the next batch.
    changed: BTreeSet<TopicPartition>,
    /// The timer for advancing the stored `positions` to the source consumer's current positions.
    position_check: Timer,
    bytes: Schema,
    syncs: Option<SyncWriter>,
    loops: LoopDetector,
    /// Set only in a migration.
    space: Option<TargetSpace>,
    /// Copies topic settings and ACLs until the task is dropped.
    _background: JoinSet<()>,
}

fn source_error(error: headwater_client::Error) -> ConnectError {
    Cluster::Source.error(error)
}

impl MirrorTask {
    pub(super) async fn start(
        config: &SourceConfig,
        context: &Context,
        offsets: &SourceOffsets,
    ) -> Result<Self> {
        let parse = |text: &str| {
            text.rsplit_once('-')
                .and_then(|(topic, index)| Some(partition(topic, index.parse().ok()?)))
        };
        let partitions: Option<Vec<_>> =
            config.assigned_partitions.iter().map(String::as_str).map(parse).collect();
        let mut partitions = partitions
            .ok_or_else(|| ConnectError::config(format!("{ASSIGNED_PARTITIONS} is malformed.")))?;

        let flow = Arc::new(Flow::new(&config.flow, context));
        let admins = &Arc::new(Admins::new(&flow)?);
        let existing = topics::mirrored(&flow, admins).await?;
        partitions.retain(|it| existing.contains_key(&it.topic));

        let state =
            |topic: &str| TopicState { remote: flow.naming.remote(topic).into(), limits: None };
        let topics =
            HashMap::from_iter(partitions.iter().map(|it| (it.topic.clone(), state(&it.topic))));
        let source_topics =
            topics.iter().map(|(name, state)| (Arc::clone(&state.remote), name.clone())).collect();
        let syncs = flow
            .config
            .topics
            .emits_syncs
            .then(|| SyncWriter::new(&flow, config.max_sync_lag, source_topics));

        let position = |it: &TopicPartition| Position {
            stopped: None,
            ..Position::read(offsets.get(&source_partition(&flow, it)))
        };
        let mut task = Self {
            consumer: flow
                .client(Cluster::Source, "consumer")?
                .consumer()
                .commit_by_hand()
                .build()
                .map_err(source_error)?,
            topics,
            admins: Arc::clone(admins),
            positions: partitions.iter().map(|it| (it.clone(), position(it))).collect(),
            changed: BTreeSet::new(),
            position_check: Timer::new(Some(POLL_TIMEOUT)),
            bytes: Schema::optional(SchemaType::Bytes),
            syncs: syncs.transpose()?,
            loops: LoopDetector::default(),
            space: flow.is_migration().then(|| TargetSpace::new(&flow)),
            _background: copy_settings_and_acls(&flow, config, admins, &partitions),
            flow,
        };

        task.consumer.report_discontinuities().await.map_err(source_error)?;
        task.consumer.assign(partitions).await.map_err(source_error)?;
        if task.flow.is_migration() {
            task.read_limits().await?;
            task.check_copies().await?;
        } else if let Err(error) = task.warn_of_appending(offsets).await {
            // MirrorMaker needs no right to describe the target's partitions.
            tracing::warn!(%error, "cannot tell whether the target's topics already have records");
        }

        task.apply_reset_policy(offsets).await?;
        task.seek(&existing).await?;

        tracing::info!(
            topics = task.topics.len(),
            partitions = task.positions.len(),
            "mirroring records"
        );
        Ok(task)
    }

    async fn read_limits(&mut self) -> Result<()> {
        let mut states = Vec::from_iter(self.topics.values_mut());
        for states in states.chunks_mut(topic_settings::TOPICS_PER_REQUEST) {
            let remotes = states.iter().map(|state| state.remote.to_string()).collect();
            let settings =
                topic_settings::describe(&self.flow, self.admins.of(Cluster::Target), remotes)
                    .await?;
            for state in states {
                state.limits =
                    settings.get(&*state.remote).map(|settings| Limits::new(&self.flow, settings));
            }
        }
        Ok(())
    }

    /// Detects recreated target topics, and mirrors their partitions again from the start unless
    /// they already have records.
    async fn check_copies(&mut self) -> Result<()> {
        let copies = topics::list_copies(&self.flow, &self.admins, self.topics.keys()).await?;
        let extents = topics::extents(&self.flow, self.admins.of(Cluster::Target), &copies).await?;
        let mut scanner = Scanner::new(&self.flow, Cluster::Target)?;
        for (partition, stored) in self.positions.clone() {
            let remote = self.flow.remote_partition(&partition);
            let Some((copy, extent)) = copies.get(&remote.topic).zip(extents.get(&remote)) else {
                return Err(ConnectError::retriable(format!(
                    "The target does not have {remote} yet."
                )));
            };
            let is_recreated =
                stored.next_offset > 0 && is_other_topic(stored.target_topic_id, copy.id);
            if is_recreated && scanner.first(&remote, extent.start..extent.end).await?.is_some() {
                let cause = "its copy was recreated and already has records. Stop the mirror, \
                             delete the topic in the target, and start the mirror.";
                self.stop_partition(&partition, cause).await?;
                continue;
            }

            let is_new = stored.next_offset == 0 && stored.target_topic_id != copy.id;
            if is_new && scanner.has_value(&remote, extent.start..extent.end).await? {
                if let Some(cause) = self.append_obstacle(&remote.topic).await? {
                    self.stop_partition(&partition, cause).await?;
                    continue;
                }
                self.flow.context.warn(format!(
                    "{remote} already has records in the target. Those of the source are appended."
                ));
            }

            let kept = if is_recreated || extent.end == 0 { Position::default() } else { stored };
            *self.update(&partition) = Position { target_topic_id: copy.id, ..kept };
        }
        Ok(())
    }

    /// Warns of each target topic that has records before a MirrorMaker connector copies its first.
    async fn warn_of_appending(&self, offsets: &SourceOffsets) -> Result<()> {
        let is_new =
            |it: &&TopicPartition| offsets.get(&source_partition(&self.flow, it)).is_none();
        let new = Vec::from_iter(self.positions.keys().filter(is_new));
        if new.is_empty() {
            return Ok(());
        }

        let names = BTreeSet::from_iter(new.iter().map(|it| &it.topic));
        let copies = topics::list_copies(&self.flow, &self.admins, names).await?;
        let extents = topics::extents(&self.flow, self.admins.of(Cluster::Target), &copies).await?;
        let risk = match self.flow.naming.is_identity {
            true => {
                " If another mirror copies the topic back, records go back and forth without end."
            }
            false => "",
        };

        for remote in new.into_iter().map(|it| self.flow.remote_partition(it)) {
            if extents.get(&remote).is_some_and(|extent| extent.start < extent.end) {
                self.flow.context.add_to_gauge("appended_partitions", 1);
                self.flow.context.warn(format!(
                    "{} already has records in the target. Those of the source are appended.{risk}",
                    remote.topic
                ));
            }
        }
        Ok(())
    }

    /// Why records must not be appended to a target topic that has its own.
    async fn append_obstacle(&self, remote_topic: &str) -> Result<Option<&'static str>> {
        Ok(if remote_topic == SCHEMAS_TOPIC {
            Some(
                "the target has its own schemas, whose ids would get another meaning. Use --exact, \
                 which merges them, or --set topics.exclude=_schemas.",
            )
        } else if self.flow.naming.is_identity && has_opposite_mirror(&self.admins).await? {
            Some(
                "the target has its own records, and another mirror copies from the target to the \
                 source. They would go back and forth without end. Use --prefix.",
            )
        } else {
            None
        })
    }

    /// Applies `auto.offset.reset` to partitions without a stored offset. Does nothing for the
    /// default, `earliest`, which [`Self::seek`] handles.
    async fn apply_reset_policy(&mut self, offsets: &SourceOffsets) -> Result<()> {
        let given = client_settings(&self.flow.config.properties, Cluster::Source, "consumer");
        if given.get("auto.offset.reset").is_none_or(|policy| policy.trim() == "earliest") {
            return Ok(());
        }
        for partition in Vec::from_iter(self.positions.keys().cloned()) {
            if offsets.get(&source_partition(&self.flow, &partition)).is_none() {
                let offset = self.consumer.position(&partition).await.map_err(source_error)?;
                self.update(&partition).next_offset = offset;
            }
        }
        Ok(())
    }

    async fn seek(&mut self, existing: &BTreeMap<String, topics::Topic>) -> Result<()> {
        let partitions = Vec::from_iter(self.positions.keys().cloned());
        let starts = self
            .flow
            .list_offsets(self.admins.of(Cluster::Source), partitions, OffsetSpec::Earliest)
            .await?;
        for (partition, position) in &mut self.positions {
            if position.next_offset == 0 || position.topic_id.is_zero() {
                position.topic_id = existing[&partition.topic].id;
            }
            if position.next_offset == 0 {
                position.next_offset = starts.get(partition).copied().unwrap_or(0);
            }
            self.consumer
                .seek_to_position(partition, position.log_position())
                .await
                .map_err(source_error)?;
        }
        Ok(())
    }

    /// Returns a partition's position for modification, and marks it to be stored with the next
    /// batch.
    fn update(&mut self, partition: &TopicPartition) -> &mut Position {
        self.changed.insert(partition.clone());
        self.positions.entry(partition.clone()).or_default()
    }

    /// Stops mirroring one partition. The other partitions continue.
    async fn stop_partition(&mut self, partition: &TopicPartition, cause: &str) -> Result<()> {
        let position = self.update(partition);
        let message =
            format!("{partition} is not mirrored from offset {} on: {cause}", position.next_offset);
        position.stopped = Some((now_ms(), message.clone()));
        self.flow.context.warn(message);
        self.consumer.pause(std::slice::from_ref(partition)).await.map_err(source_error)
    }

    /// Pauses the partitions whose copies lack disk space, and resumes the others.
    async fn check_disk_space(&mut self) -> Result<()> {
        let Some(space) = &mut self.space else { return Ok(()) };
        if !space.needs_measuring() {
            return Ok(());
        }

        let running = self.positions.iter().filter(|(_, position)| position.stopped.is_none());
        let running = running.map(|(partition, _)| partition.clone()).collect();
        let (copied, waiting) = space.measure(&self.flow, &self.admins.target, running).await?;

        // An empty slice would select all partitions.
        if !waiting.is_empty() {
            self.consumer.pause(&waiting).await.map_err(source_error)?;
        }
        if !copied.is_empty() {
            self.consumer.resume(&copied).await.map_err(source_error)?;
        }
        Ok(())
    }

    async fn resume_after(&mut self, discontinuity: &Discontinuity) -> Result<()> {
        if self.update(&discontinuity.partition).resume_after(discontinuity) {
            self.flow.report_gap(gap_of(discontinuity));
        }
        self.consumer.resume_after(discontinuity).await.map_err(source_error)
    }

    /// Prepares the target topic to accept one partition's records. Returns the index of the first
    /// record that it cannot accept, with the cause.
    async fn adjust_target_limits(
        &mut self,
        records: &[ConsumedRecord<'_>],
    ) -> Result<Option<(usize, String)>> {
        let Some(TopicState { remote, limits: Some(limits) }) =
            self.topics.get_mut(records[0].topic)
        else {
            return Ok(None);
        };

        let now_ms = now_ms();
        for (index, record) in records.iter().enumerate() {
            while let Some(obstacle) = limits.obstacle(record, now_ms) {
                let (name, value) = match obstacle {
                    WriteBlocker::Setting(name, value) => (name, value),
                    WriteBlocker::Permanent(cause) => return Ok(Some((index, cause))),
                };

                match limits::change(&self.admins.target, remote, name, &value).await {
                    Ok(()) => {}
                    Err(error) if error.retriable() => return Err(Cluster::Target.error(error)),
                    Err(error) if name == COMPRESSION => self.flow.context.warn(format!(
                        "{remote} is not compressed in the target. \
                         Set producer.override.compression.type. Cause: {error}"
                    )),
                    Err(error) => {
                        let cause = format!(
                            "the copy needs {name}={value}, which the target refuses: {error}"
                        );
                        return Ok(Some((index, cause)));
                    }
                }
                limits.set(name, &value);
            }
        }

        Ok(None)
    }

    async fn detect_loops(&mut self, consumed: &[ConsumedRecord<'_>]) -> Result<()> {
        let runs = consumed.chunk_by(is_same_partition);
        let returned = runs.filter(|records| self.loops.has_return(records));
        let partitions = BTreeSet::from_iter(returned.map(|records| records[0].place()));
        if partitions.is_empty() {
            return Ok(());
        }

        let source = self.admins.of(Cluster::Source);
        let ends = self.flow.list_offsets(source, partitions, OffsetSpec::Latest).await?;
        for (partition, end) in ends {
            self.loops.count_return(&partition, end, &self.flow);
        }
        Ok(())
    }

    /// Converts consumed records of one source partition for the target topic, and adds them to
    /// `batch`.
    async fn copy(
        &mut self,
        records: &[ConsumedRecord<'_>],
        batch: &mut SourceBatch,
    ) -> Result<()> {
        let partition = records[0].place();
        if self.positions[&partition].stopped.is_some() {
            return Ok(());
        }
        let refusal = self.adjust_target_limits(records).await?;
        let admitted = &records[..refusal.as_ref().map_or(records.len(), |(index, _)| *index)];
        let remote = &self.topics[&partition.topic].remote;
        batch.records.extend(admitted.iter().map(|record| self.convert(remote, record)));
        if let Some(space) = &mut self.space {
            space.count(&self.flow.remote_partition(&partition), admitted);
        }
        if let Some(last) = admitted.last() {
            let position = self.update(&partition);
            position.next_offset = last.offset() + 1;
            position.last_record = Some((position.next_offset, last.leader_epoch()));
        }
        match refusal {
            Some((_, cause)) => self.stop_partition(&partition, &cause).await,
            None => Ok(()),
        }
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
}

#[async_trait]
impl SourceTask for MirrorTask {
    async fn poll(&mut self) -> Result<SourceBatch> {
        let mut batch = SourceBatch::default();
        if self.topics.is_empty() {
            // Idle if all of the task's topics were deleted, until the connector notices that at
            // its next topic refresh.
            sleep(POLL_TIMEOUT).await;
            return Ok(batch);
        }

        self.check_disk_space().await?;
        match self.consumer.poll_batch(POLL_TIMEOUT).await {
            Ok(polled) => {
                let consumed = Vec::from_iter(polled.records());
                self.detect_loops(&consumed).await?;

                batch.records.reserve(consumed.len());
                for records in consumed.chunk_by(is_same_partition) {
                    self.copy(records, &mut batch).await?;
                }
            }
            Err(error) => match error.discontinuity() {
                Some(discontinuity) => self.resume_after(discontinuity).await?,
                None => return Err(source_error(error)),
            },
        }

        // Periodically store the consumer's positions, which also advance past transaction markers
        // and aborted records. Otherwise a transactional topic would always appear to lag.
        if self.position_check.take() {
            for (partition, consumed) in self.consumer.positions().await.map_err(source_error)? {
                let position = &self.positions[&partition];
                if position.stopped.is_none() && consumed.offset > position.next_offset {
                    self.update(&partition).next_offset = consumed.offset;
                }
            }
        }

        for partition in std::mem::take(&mut self.changed) {
            batch.offsets.set(
                source_partition(&self.flow, &partition),
                self.positions[&partition].to_fields(),
            );
        }

        Ok(batch)
    }

    fn write_observer(&mut self) -> Option<Box<dyn WriteObserver>> {
        Some(Box::new(self.syncs.take()?))
    }
}

fn is_same_partition(left: &ConsumedRecord<'_>, right: &ConsumedRecord<'_>) -> bool {
    left.partition == right.partition && left.topic == right.topic
}

/// Starts the periodic sync of topic settings and ACLs to the target cluster. Each task syncs the
/// settings of the topics whose partition 0 it mirrors; only task 0 syncs ACLs.
fn copy_settings_and_acls(
    flow: &Arc<Flow>,
    config: &SourceConfig,
    admins: &Arc<Admins>,
    partitions: &[TopicPartition],
) -> JoinSet<()> {
    let topics = Vec::from_iter(
        partitions.iter().filter(|it| it.partition.0 == 0).map(|it| it.topic.clone()),
    );
    let rules = SettingRules::new(flow, config);
    let mut settings_timer = Timer::new(config.settings_interval);
    let mut acls_timer = Timer::new(config.acls_interval.filter(|_| flow.context.task_id() == 0));

    let flow = Arc::clone(flow);
    let admins = Arc::clone(admins);
    let mut tasks = JoinSet::new();

    let copy = async move {
        // Only warn if syncing topic settings or ACLs fails, so that records keep being mirrored.
        // The next interval retries.
        let warn = |error: ConnectError| flow.context.warn(error.to_string());
        let mut copied_acls = Vec::new();
        loop {
            if settings_timer.take() {
                topic_settings::sync(&flow, &rules, &admins, &topics).await.unwrap_or_else(warn);
            }
            if acls_timer.take() {
                acls::sync(&flow, &admins, &mut copied_acls).await.unwrap_or_else(warn);
            }
            settings_timer.wait().await;
        }
    };

    tasks.spawn(copy.in_current_span());
    tasks
}

/// The gap of records that the source has lost before they were copied, or afterwards.
fn gap_of(discontinuity: &Discontinuity) -> Gap {
    const APPENDED: &str = "The source's new records are appended to the copy.";
    let (kind, consequence) = match discontinuity.kind {
        DiscontinuityKind::RecordsDeleted => (kinds::RECORDS_DELETED, "The copy lacks them."),
        DiscontinuityKind::TopicRecreated => (kinds::TOPIC_RECREATED, APPENDED),
        _ => (kinds::LOG_TRUNCATED, APPENDED),
    };

    let Discontinuity { partition, .. } = discontinuity;
    let subject = GapSubject::Topic(partition.topic.clone());
    Gap::new(subject, kind, format!("{discontinuity}. {consequence}"))
        .at(format_args!("{partition} at time {} ms", now_ms()))
}
