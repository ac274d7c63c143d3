//! Sends the records of a backup to their partitions, and translates group offsets, where an exact
//! copy is not possible.
//!
//! A restored partition has no offset gaps, so the backup's nth record is at `base + n`, where
//! `base` is the first restored offset. An interrupted restore uses this to resume. A group's new
//! offset is `base` plus the number of backed-up records before its old offset.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::ControlFlow;
use std::time::Duration;

use headwater_client::admin::{CommittedOffset, TopicOrigins};
use headwater_client::config::Properties;
use headwater_client::producer::RecordRef;
use headwater_client::{Consumer, Delivery, Producer, Runtime, TopicPartition};
use headwater_records::{Header, Record};
use headwater_redrive::LEDGER_TOPIC;

use super::commit_metadata::portable;
use super::copy::consumer;
use super::directory::BackupDirectory;
use super::manifest::{Partition, Topic};
use super::records::RecordReader;
use super::references::{Origin, References};
use crate::Observer;
use crate::error::{Error, Result};
use crate::groups::{Group, GroupOffsets};
use crate::inventory::partition;

/// The maximum number of unacknowledged batches during a restore, across all partitions.
const BATCHES_IN_FLIGHT: usize = 32;
const READ_TIMEOUT: Duration = Duration::from_secs(30);

/// The offsets of a partition into which a backup is restored.
#[derive(Clone, Copy, Debug)]
pub(super) struct Target {
    /// The offset of the first restored record.
    pub base: i64,
    /// The target partition's end offset before this restore run.
    pub end: i64,
}

#[derive(Default)]
pub(super) struct Replayed {
    pub records: u64,
    pub commits: BTreeMap<Group, GroupOffsets>,
    /// The topics in which at least one restored record has a different offset than it originally
    /// had.
    pub renumbered: BTreeSet<String>,
    /// The topics that were restored as offset-preserving copies and must still be converted to
    /// ordinary topics. Each is listed with the source topics that its records came from.
    pub copies: Vec<(String, TopicOrigins)>,
}

pub(super) struct Replayer<'a> {
    producer: Producer,
    consumer: Consumer,
    directory: &'a BackupDirectory,
    pub references: References<'a>,
    until_ms: i64,
    /// The batches that were sent but not yet acknowledged, each with the offset expected for its
    /// last record.
    in_flight: VecDeque<(TopicPartition, i64, Delivery)>,
}

/// The restore progress of one partition.
struct Cursor {
    name: TopicPartition,
    target: Target,
    /// The offset that the next restored record gets in the target partition.
    next: i64,
    is_renumbered: bool,
    /// The groups whose committed offsets still have to be translated to restored offsets, sorted
    /// by original offset, descending.
    groups: Vec<(Group, CommittedOffset)>,
    translated: Vec<(Group, CommittedOffset)>,
}

impl<'a> Replayer<'a> {
    pub(super) fn new(
        runtime: &Runtime,
        client: &Properties,
        directory: &'a BackupDirectory,
        references: References<'a>,
        until_ms: i64,
    ) -> Result<Self> {
        let defaults = [("compression.type", "lz4"), ("batch.size", "524288"), ("linger.ms", "5")];
        let fixed = [
            ("acks", "all"),
            ("enable.idempotence", "true"),
            ("max.request.size", "104857600"),
            ("buffer.memory", "134217728"),
        ];
        let owned = |(name, value): (&str, &str)| (name.to_owned(), value.to_owned());
        let mut properties: Properties = defaults.map(owned).into();
        properties.extend(client.clone().into_iter().chain(fixed.map(owned)));
        Ok(Self {
            producer: Producer::from_properties(runtime, &properties)?,
            consumer: consumer(runtime, client)?,
            directory,
            references,
            until_ms,
            in_flight: VecDeque::new(),
        })
    }

    pub(super) async fn replay(
        &mut self,
        topics: &[&Topic],
        targets: &BTreeMap<TopicPartition, Target>,
        replayed: &mut Replayed,
        observer: &mut dyn Observer,
    ) -> Result<()> {
        let total = replayed.records + topics.iter().map(|topic| topic.records()).sum::<u64>();
        for topic in topics {
            for (index, stored) in topic.partitions.iter().enumerate() {
                let name = partition(&topic.name, index as i32);
                let mut groups = Vec::from_iter(stored.groups().map(|(group, commit)| {
                    (group, portable(commit.offset, &commit.metadata, topic.uuid()))
                }));
                groups.sort_by_key(|(_, commit)| std::cmp::Reverse(commit.offset));
                let target = targets[&name];
                let mut cursor = Cursor {
                    name,
                    target,
                    next: target.base,
                    is_renumbered: false,
                    groups,
                    translated: Vec::new(),
                };

                let before = replayed.records;
                let mut progress = |count| observer.progress("records", before + count, total);
                self.replay_partition(
                    &self.directory.of_partition(&topic.id, index)?,
                    stored,
                    &mut cursor,
                    &mut progress,
                )
                .await?;

                // Fail if the target has more records than the backup. The topic that tracks resent
                // dead letters is exempt, because an interrupted restore may have appended
                // translated entries to it.
                if cursor.next < target.end && topic.name != LEDGER_TOPIC {
                    return Err(foreign_records(&cursor.name));
                }

                cursor.pass(i64::MAX);
                replayed.records += (cursor.next - target.base).cast_unsigned();
                replayed.renumbered.extend(cursor.is_renumbered.then(|| topic.name.clone()));
                for (group, commit) in cursor.translated {
                    replayed.commits.entry(group).or_default().insert(cursor.name.clone(), commit);
                }
            }
        }

        self.await_deliveries(0).await
    }

    /// Produces the additional `records`, which do not come from the backup, and closes the
    /// producer.
    pub(super) async fn finish(self, records: Vec<headwater_client::Record>) -> Result<()> {
        for record in records {
            self.producer.send(record).await?;
        }
        self.producer.close().await;
        Ok(())
    }

    async fn replay_partition(
        &mut self,
        directory: &std::path::Path,
        stored: &Partition,
        cursor: &mut Cursor,
        progress: &mut dyn FnMut(u64),
    ) -> Result<()> {
        for file in stored.all_files() {
            let mut reader = RecordReader::open(directory, file)?;
            while let Some(mut records) = reader.next_batch()? {
                if cursor.name.topic == LEDGER_TOPIC {
                    records.retain(|entry| !self.references.replaces(entry));
                }
                let flow = self.send(&records, cursor).await?;
                progress((cursor.next - cursor.target.base).cast_unsigned());
                if flow.is_break() {
                    return Ok(());
                }
            }
        }
        Ok(())
    }

    /// Produces the backed-up records that the target partition does not have yet. Returns `Break`
    /// at the first record that is newer than the time being restored to.
    async fn send(
        &mut self,
        records: &[Record<'_>],
        cursor: &mut Cursor,
    ) -> Result<ControlFlow<()>> {
        let count = records.iter().take_while(|record| record.timestamp <= self.until_ms).count();

        let mut missing = Vec::new();
        for record in &records[..count] {
            cursor.pass(record.offset.0);
            cursor.is_renumbered |= cursor.next != record.offset.0;
            cursor.next += 1;
            if cursor.next == cursor.target.end {
                self.check_last_record(cursor, record).await?;
            } else if cursor.next > cursor.target.end {
                missing.push((record, self.references.origin(record)?));
            }
        }

        if !missing.is_empty() {
            let topic = cursor.name.topic.as_str();
            let partition = Some(cursor.name.partition.0);
            let headers = Vec::from_iter(
                missing.iter().map(|(record, origin)| headers(record, origin.as_ref())),
            );
            let sent = missing.iter().zip(&headers).map(|((record, _), headers)| {
                let timestamp = Some(record.timestamp);
                RecordRef {
                    topic,
                    partition,
                    key: record.key,
                    value: record.value,
                    headers,
                    timestamp,
                }
            });

            let delivery = self.producer.enqueue_all(&sent.collect::<Vec<_>>()).await?;
            self.in_flight.push_back((cursor.name.clone(), cursor.next - 1, delivery));
            self.await_deliveries(BATCHES_IN_FLIGHT).await?;
        }

        Ok(if count < records.len() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
    }

    /// Before resuming an interrupted restore, checks that the partition's last record is the
    /// expected one from the backup.
    async fn check_last_record(&self, cursor: &Cursor, expected: &Record<'_>) -> Result<()> {
        self.consumer.assign(vec![cursor.name.clone()]);
        self.consumer.seek(&cursor.name, cursor.target.end - 1)?;
        let batch = self.consumer.poll(READ_TIMEOUT).await?;
        let last = batch.records().next().map(|it| (it.timestamp(), it.key(), it.value()));
        let is_same = last == Some((expected.timestamp, expected.key, expected.value));
        self.consumer.assign(Vec::new());
        if is_same { Ok(()) } else { Err(foreign_records(&cursor.name)) }
    }

    async fn await_deliveries(&mut self, allowed: usize) -> Result<()> {
        while self.in_flight.len() > allowed
            && let Some((name, offset, delivery)) = self.in_flight.pop_front()
        {
            let written = delivery.await.map_err(|error| Error::about(&name, &error))?;
            // Fail if the offset is higher than expected, because another producer has then written
            // to the partition. Allow a lower value, because a broker returns no offset for a batch
            // that it recognizes as an old duplicate.
            if written.offset > offset {
                return Err(foreign_records(&name));
            }
        }
        Ok(())
    }
}

impl Cursor {
    /// Translates consumer group offsets during a restore: each untranslated offset up to
    /// `old_offset`, the next record's original offset, maps to that record's new offset.
    fn pass(&mut self, old_offset: i64) {
        while let Some((group, commit)) =
            self.groups.pop_if(|(_, commit)| commit.offset <= old_offset)
        {
            self.translated.push((group, CommittedOffset { offset: self.next, ..commit }));
        }
    }
}

fn headers<'a>(record: &Record<'a>, origin: Option<&'a Origin>) -> Vec<Header<'a>> {
    let mut headers = Vec::from_iter(record.headers());
    if let Some(origin) = origin {
        origin.apply(&mut headers);
    }
    headers
}

pub(super) fn foreign_records(name: &TopicPartition) -> Error {
    Error::Refused(format!(
        "{name} has records that are not from this restore. Stop its producers, delete the topic, \
         and repeat this command."
    ))
}
