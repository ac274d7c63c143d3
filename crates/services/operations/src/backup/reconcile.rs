//! Finds where a backup no longer matches its topics: missing files, truncated logs, and records
//! that compaction or retention removed.

use std::collections::BTreeMap;

use headwater_client::TopicPartition;
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::consumer::{DiscontinuityKind, LogPosition, PositionCheck};
use headwater_streams_formats::is_repartition_topic;

use super::copy::consumer;
use super::directory::check_length;
use super::manifest::{Partition, Topic, Verified};
use super::records::for_each_record;
use super::save::Run;
use crate::error::{Error, Result};

impl Run<'_> {
    /// Removes invalid data from the backup of the current topics, such as truncated records and
    /// missing files, so that it is copied again. Returns the partitions that start again because
    /// tombstones may have expired, each with its earlier backup.
    pub(super) async fn reconcile(&mut self) -> Result<Vec<(TopicPartition, Partition)>> {
        for (name, start) in self.list_offsets(OffsetSpec::Earliest).await {
            self.stored(&name).start_offset = start;
        }

        for name in Vec::from_iter(self.partitions.keys().cloned()) {
            match self.compare_records(&name).await {
                Err(error @ Error::File(..)) => return Err(error),
                Err(error) => self.fail(&name, &error),
                Ok(()) => {}
            }
        }

        // Check whether the cluster's logs were truncated before repairing damaged backup files.
        // The check needs the leader epoch of the last backed-up record, which a repair discards.
        self.follow_truncations().await?;

        let mut restarted = Vec::new();
        for name in Vec::from_iter(self.partitions.keys().cloned()) {
            let directory = self.directory_of(&name)?;
            let stored = self.stored(&name);
            let start = stored.start_offset;
            let damaged = stored
                .files
                .iter()
                .find(|file| file.first_offset >= start && check_length(&directory, file).is_err());
            if let Some(offset) = damaged.map(|file| file.first_offset) {
                self.truncate(&name, offset)?;
                self.notes.insert(format!(
                    "{name} was copied again from offset {offset}, because a file was missing or \
                     incomplete."
                ));
            }

            if self.stored(&name).may_lack_tombstones {
                let earlier = self.stored(&name).clone();
                self.start_again(&name)?;
                restarted.push((name, earlier));
            }
        }

        Ok(restarted)
    }

    /// Starts a new version of a topic if the records of a partition show that its backup cannot
    /// be continued.
    async fn compare_records(&mut self, name: &TopicPartition) -> Result<()> {
        if !is_repartition_topic(&name.topic) && self.was_restored_in_place(name).await? {
            let earlier = self.start_again(name)?;
            self.notes.insert(format!(
                "{name} was emptied and restored, so it was copied again. The earlier version is \
                 {earlier}."
            ));
        } else if self.lacks_last_record(name).await? {
            let earlier = self.keep_version(&name.topic);
            let start = self.stored(name).start_offset;
            self.truncate(name, start)?;
            self.manifest.unreported.insert(format!(
                "{name} was truncated: the cluster has lost records. The backup follows the \
                 cluster, and keeps them in {earlier}."
            ));
        }
        Ok(())
    }

    /// Starts a new version of a topic, in which this partition has no records yet. Returns the
    /// earlier version's `--topic` selector.
    fn start_again(&mut self, name: &TopicPartition) -> Result<String> {
        let earlier = self.keep_version(&name.topic);
        let stored = self.stored(name);
        *stored = Partition {
            files: Vec::new(),
            gaps: Vec::new(),
            tail: Vec::new(),
            next_offset: None,
            verified: None,
            may_lack_tombstones: false,
            ..stored.clone()
        };
        let start = stored.start_offset;
        self.truncate(name, start)?;
        Ok(earlier)
    }

    async fn follow_truncations(&mut self) -> Result<()> {
        let mut positions = Vec::new();
        for (name, topic_id) in self.partitions.clone() {
            let stored = self.stored(&name);
            // Check for log truncation at the last backed-up record, if it is known. It can be
            // beyond the backup's `next_offset`, because records may have been copied past an open
            // transaction.
            let last = stored.last_record.or(stored.next_offset.map(|offset| (offset, -1)));
            positions.extend(last.map(|(offset, leader_epoch)| {
                (name, LogPosition { topic_id, offset, leader_epoch })
            }));
        }

        if positions.is_empty() {
            return Ok(());
        }

        let consumer = consumer(self.runtime, self.client)?;
        for (name, check) in consumer.check_positions(positions).await {
            match check {
                Ok(PositionCheck::Invalid(it))
                    if matches!(
                        it.kind,
                        DiscontinuityKind::Truncated | DiscontinuityKind::BeyondEnd
                    ) =>
                {
                    let earlier = self.keep_version(&name.topic);
                    self.truncate(&name, it.resume_at.offset)?;
                    self.manifest.unreported.insert(format!(
                        "{it}: the cluster has lost records. The backup follows the cluster, and \
                         keeps them in {earlier}."
                    ));
                }
                Ok(_) => {}
                Err(error) => self.fail(&name, &error),
            }
        }
        Ok(consumer.close().await?)
    }

    /// Preserves a topic's backup as an earlier version and starts a new one, at most once per run.
    /// The versions share files. Returns the earlier version's `--topic` selector.
    fn keep_version(&mut self, name: &str) -> String {
        let topics = &mut self.manifest.topics;
        let replace = || {
            let earlier = &mut topics[self.current[name]];
            let later = Topic { version: earlier.version + 1, ..earlier.clone() };
            earlier.missing_since_ms = Some(self.manifest.time_ms);
            let selector = earlier.selector();
            self.current.insert(name.to_owned(), topics.len());
            topics.push(later);
            selector
        };
        self.replaced.entry(name.to_owned()).or_insert_with(replace).clone()
    }

    /// Removes a partition's backed-up records from `offset` on, and those copied provisionally
    /// past an open transaction.
    fn truncate(&mut self, name: &TopicPartition, offset: i64) -> Result<()> {
        self.keep_deleted_tail(
            name,
            offset.min(self.topic(name).partitions[name.partition.0 as usize].start_offset),
        )?;
        self.end_files_at(name, offset)?;
        let stored = self.stored(name);
        stored.gaps.retain(|(from, _)| *from < offset);
        stored.next_offset = stored.next_offset.map(|next| next.min(offset));
        stored.last_record = None;
        // Repeat the check for missed tombstones from the truncation offset: the records from there
        // on are read again, and the age of their tombstones is unknown.
        stored.verified = stored
            .verified
            .map(|it| if offset < it.offset { Verified { offset, time_ms: 0, ..it } } else { it });
        Ok(())
    }

    /// Discards a partition's provisional backup files (`tail`). Their records before `offset`
    /// become part of the permanent backup, because the cluster has already deleted them.
    pub(super) fn keep_deleted_tail(&mut self, name: &TopicPartition, offset: i64) -> Result<()> {
        let stored = self.stored(name);
        let tail = std::mem::take(&mut stored.tail);
        if tail.first().is_some_and(|file| file.first_offset < offset) {
            stored.files.extend(tail);
            self.end_files_at(name, offset)?;
        }
        Ok(())
    }

    fn end_files_at(&mut self, name: &TopicPartition, offset: i64) -> Result<()> {
        let directory = self.directory_of(name)?;
        let stored = self.stored(name);
        stored.generation += 1;
        stored.files.retain(|file| file.first_offset < offset);
        if let Some(last) = stored.files.last_mut() {
            last.end_offset = Some(last.end_offset.map_or(offset, |end| end.min(offset)));
            let mut records = 0;
            match for_each_record(&directory, last, |_| records += 1) {
                Ok(()) => last.records = records,
                Err(error) => self.manifest.unreported.extend([error.to_string()]),
            }
        }
        Ok(())
    }

    /// Checks that compaction has removed no record needed for the backup's consistency point at
    /// `time_ms`. Returns a message for each partition where it may have.
    pub(super) async fn check_compaction(&mut self, time_ms: i64) -> Vec<String> {
        let mut doubts = Vec::new();
        for (name, end_now) in self.list_offsets(OffsetSpec::Latest).await {
            let tombstone_lifetime_ms = self.topic(&name).tombstone_lifetime_ms();
            let now_ms = self.runtime.wall_clock_ms();
            let stored = self.stored(&name);

            let verified = Verified {
                offset: stored.next_offset.unwrap_or(stored.start_offset),
                time_ms,
                tombstone_lifetime_ms,
            };
            let previous =
                stored.verified.unwrap_or(Verified { offset: stored.start_offset, ..verified });
            let has_earlier_records =
                stored.files.first().is_some_and(|file| file.first_offset < previous.offset);
            let lifetime_ms =
                previous.tombstone_lifetime_ms.into_iter().chain(tombstone_lifetime_ms).min();
            let may_have_expired = has_earlier_records
                && lifetime_ms.is_some_and(|ms| now_ms - previous.time_ms >= ms);

            // Compaction can have removed a record that the backup needs only if newer records were
            // written after the backup's end offset.
            let may_be_replaced = lifetime_ms.is_some() && end_now > stored.end_offset;
            let copied = previous.offset.max(stored.start_offset)..stored.end_offset;

            if may_have_expired || may_be_replaced {
                match self.scan(&name).is_contiguous(copied).await {
                    Ok(true) => {}
                    Ok(false) => {
                        self.stored(&name).may_lack_tombstones = may_have_expired;
                        doubts.push(format!(
                            "{name} was compacted while it was copied, so some keys may have older \
                             values or be missing."
                        ));
                    }
                    Err(error) => {
                        doubts.push(format!(
                            "{name} may have been compacted while it was copied: {error}"
                        ));
                        continue;
                    }
                }
            }
            self.stored(&name).verified = Some(verified);
        }

        doubts
    }

    /// Reports the repartition topics from which Kafka Streams purged records before the backup
    /// copied them. Purged records below the group's backed-up offset are ignored, because they
    /// were already processed.
    pub(super) fn check_purges(&self) -> Vec<String> {
        let is_needed = |name: &&TopicPartition| {
            let stored = &self.topic(name).partitions[name.partition.0 as usize];
            let mut readers =
                stored.commits.iter().filter(|(group, _)| name.topic.starts_with(*group));
            readers.any(|(_, commit)| commit.offset < stored.purged_before)
        };
        self.partitions
            .keys()
            .filter(is_needed)
            .map(|name| format!("{name} was purged while it was copied."))
            .collect()
    }

    /// Lists an offset for each partition being backed up. Failed partitions are reported and
    /// excluded from this backup round.
    pub(super) async fn list_offsets(&mut self, spec: OffsetSpec) -> BTreeMap<TopicPartition, i64> {
        let requests = self.partitions.keys().map(|name| (name.clone(), spec)).collect();
        let mut offsets = BTreeMap::new();
        for (name, listed) in self
            .admin
            .list_offsets_of_existing_topics(requests, IsolationLevel::ReadUncommitted)
            .await
        {
            match listed {
                Ok(listed) => offsets.extend([(name, listed.offset)]),
                Err(error) => self.fail(&name, &error),
            }
        }
        offsets
    }
}
