//! Reads the committed records that a backup lacks, a few partitions at a time.

use std::ops::Range;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::config::Properties;
use headwater_client::{Consumer, ErrorCode, Runtime, TopicPartition};
use headwater_streams_formats::is_repartition_topic;

use super::consistency_point::ConsistencyPoint;
use super::outage::offline_partitions;
use super::records::RecordWriter;
use super::save::Run;
use super::scan::Uncommitted;
use crate::Observer;
use crate::error::{Error, Result};
use crate::partition_log::{Fetched, FetchedBatch, PartitionLog, truncated};

/// The number of partitions that are copied concurrently, which bounds memory and open files.
const PARTITIONS_AT_ONCE: usize = 16;
const SAVE_INTERVAL_MS: u64 = 5_000;

/// The backup of one partition's offset range, with the writer of its backup files.
struct Job {
    name: TopicPartition,
    offsets: Range<i64>,
    /// The uncommitted transactions whose records the backup must skip. Set only when it copies
    /// past the first open transaction, where a `read_committed` fetch would stop.
    uncommitted: Option<Uncommitted>,
    /// The offset after the last record that this job has written to the backup file, and that
    /// record's leader epoch.
    last_record: Option<(i64, i32)>,
    /// The leader epoch of the batch that precedes the offsets still to be copied, or -1.
    last_epoch: i32,
    writer: RecordWriter,
}

impl Job {
    fn remaining(&self) -> u64 {
        (self.offsets.end - self.offsets.start).max(0).cast_unsigned()
    }
}

impl Run<'_> {
    /// Copies the records that are committed at the backup's consistency point.
    pub(super) async fn copy(
        &mut self,
        point: &ConsistencyPoint,
        observer: &mut dyn Observer,
    ) -> Result<()> {
        let mut jobs = Vec::new();
        let mut tails = Vec::new();
        for (name, start) in self.list_offsets(OffsetSpec::Earliest).await {
            let end = point.end_offsets[&name];
            let log = self.scan(&name);
            let scan = async |first| log.uncommitted(first..end).await;
            let uncommitted =
                match log.read_retained(point.stable_offsets[&name].max(start), scan).await {
                    Ok(uncommitted) => uncommitted,
                    Err(error) => {
                        self.fail(&name, &error);
                        continue;
                    }
                };
            let first_open = uncommitted.first_open().unwrap_or(end);
            let first = self.continue_partition(&name, start..end)?;
            jobs.push(self.job(&name, first..first_open, None)?);
            if first_open < end {
                tails.push(self.job(&name, first_open..end, Some(uncommitted))?);
            }
        }
        self.run_jobs(jobs, IsolationLevel::ReadCommitted, observer).await?;
        tails.retain(|job| self.partitions.contains_key(&job.name));
        self.run_jobs(tails, IsolationLevel::ReadUncommitted, observer).await
    }

    /// Prepares a partition's backup for a log with this offset range, and returns the first offset
    /// to copy.
    fn continue_partition(&mut self, name: &TopicPartition, log: Range<i64>) -> Result<i64> {
        let stored = self.stored(name);
        let replaced: u64 = stored.tail.iter().map(|file| file.records).sum();
        self.added_records -= replaced.cast_signed();
        self.keep_deleted_tail(name, log.start)?;
        let stored = self.stored(name);
        stored.start_offset = log.start;
        stored.end_offset = log.end;
        let next = stored.next_offset.unwrap_or(if is_repartition_topic(&name.topic) {
            0
        } else {
            log.start
        });
        // Resume directly after the last copied record. Later offsets have no known leader epoch,
        // so a truncation may have reassigned them to new records.
        let first = stored.last_record.map_or(next, |(end, _)| end.min(next)).max(log.start);
        stored.next_offset = Some(first);
        self.note_gap(name, next..log.start);
        Ok(first)
    }

    fn job(
        &mut self,
        name: &TopicPartition,
        offsets: Range<i64>,
        uncommitted: Option<Uncommitted>,
    ) -> Result<Job> {
        let directory = self.directory_of(name)?;
        let stored = self.stored(name);
        let writer = RecordWriter::new(directory, stored.generation);
        // When copying past an open transaction, give later backup files a new generation number.
        // The same records are copied again later, and that copy must not overwrite these files.
        stored.generation += u32::from(uncommitted.is_some());
        Ok(Job {
            name: name.clone(),
            offsets,
            uncommitted,
            last_record: None,
            last_epoch: -1,
            writer,
        })
    }

    async fn run_jobs(
        &mut self,
        mut waiting: Vec<Job>,
        isolation: IsolationLevel,
        observer: &mut dyn Observer,
    ) -> Result<()> {
        waiting.retain(|job| !job.offsets.is_empty());
        let total: u64 = waiting.iter().map(Job::remaining).sum();
        let mut done = 0;

        let Self { runtime, admin, .. } = *self;
        let fetch = async |job: Job, topic_id| {
            let log = PartitionLog { runtime, admin, name: &job.name, topic_id };
            (log.fetch(job.offsets.start, job.last_epoch, isolation).await, job)
        };

        let mut active = FuturesUnordered::new();
        loop {
            while active.len() < PARTITIONS_AT_ONCE
                && let Some(job) = waiting.pop()
            {
                let topic_id = self.partitions[&job.name];
                active.push(fetch(job, topic_id));
            }

            let Some((fetched, mut job)) = active.next().await else { return Ok(()) };
            let before = job.remaining();
            let outcome = match fetched {
                Err(Error::Client(error)) if error.is(ErrorCode::OffsetOutOfRange) => {
                    self.skip_deleted(&mut job).await
                }
                fetched => fetched.and_then(|fetched| self.write(&fetched, &mut job)),
            };
            match outcome {
                Ok(()) => {}
                Err(error @ Error::File(..)) => return Err(error),
                Err(error) => {
                    self.fail(&job.name, &error);
                    job.offsets.end = job.offsets.start;
                    if matches!(&error, Error::Client(it) if it.retriable()) {
                        done += self.skip_offline(&mut waiting).await;
                    }
                }
            }

            done += before - job.remaining();
            observer.progress("offsets", done, total);
            if job.offsets.is_empty() {
                self.end_file(&mut job)?;
            } else {
                waiting.push(job);
            }

            let now_ms = runtime.now().as_millis();
            if now_ms > self.saved_at_ms + SAVE_INTERVAL_MS {
                self.directory.save_progress(&self.manifest)?;
                self.saved_at_ms = now_ms;
            }
        }
    }

    /// Fails the waiting jobs whose partitions have gone offline, so that each does not wait for a
    /// timeout of its own. Returns their number of offsets.
    async fn skip_offline(&mut self, waiting: &mut Vec<Job>) -> u64 {
        if waiting.is_empty() {
            return 0;
        }

        let topics = Vec::from_iter(self.current.keys().cloned());
        let offline = offline_partitions(self.admin, &topics).await;
        let mut offsets = 0;
        for job in waiting.extract_if(.., |job| offline.contains(&job.name)) {
            self.fail(&job.name, &"it is offline.");
            offsets += job.remaining();
        }
        offsets
    }

    /// Resumes a partition's backup at the log start offset after its next records were deleted,
    /// and records the gap.
    async fn skip_deleted(&mut self, job: &mut Job) -> Result<()> {
        let start = self.scan(&job.name).log_start().await?;
        if start <= job.offsets.start {
            return Err(truncated(job.offsets.end));
        }
        self.note_gap(&job.name, job.offsets.start..start);
        self.stored(&job.name).start_offset = start;
        job.offsets.start = start;
        job.last_epoch = -1;
        self.end_file(job)
    }

    fn write(&mut self, fetched: &Fetched, job: &mut Job) -> Result<()> {
        for FetchedBatch { batch, is_visible } in fetched.batches()? {
            let skipped_end =
                if batch.record_count == 0 { batch.next_offset() } else { batch.base_offset };
            if job.offsets.start < skipped_end.0 {
                self.note_skipped(&job.name, job.offsets.start..skipped_end.0.min(job.offsets.end));
            }
            let is_uncommitted = job
                .uncommitted
                .as_ref()
                .is_some_and(|it| it.contains(batch.producer_id.0, batch.base_offset.0));
            if is_visible
                && !is_uncommitted
                && let Some(written) = job.writer.append(&batch, &job.offsets)?
            {
                self.added_records += i64::from(written.record_count);
                job.last_record = Some((written.next_offset().0, batch.leader_epoch.0));
            }
            job.offsets.start = batch.next_offset().0.clamp(job.offsets.start, job.offsets.end);
            job.last_epoch = batch.leader_epoch.0;
            if job.offsets.is_empty() {
                break;
            }
            if job.writer.is_full() {
                self.end_file(job)?;
            }
        }
        Ok(())
    }

    fn note_gap(&mut self, name: &TopicPartition, Range { start, end }: Range<i64>) {
        if start < end && is_repartition_topic(&name.topic) {
            self.stored(name).purged_before = end;
        } else if start < end {
            self.stored(name).gaps.push((start, end));
            self.manifest.unreported.insert(format!(
                "{name}: offsets {start} to {} were deleted before they were copied.",
                end - 1
            ));
        }
    }

    /// Finishes the current backup file of a partition, and records the file and the copy position
    /// in the manifest.
    fn end_file(&mut self, job: &mut Job) -> Result<()> {
        let file = job.writer.end_file(self.directory)?;
        let stored = self.stored(&job.name);
        stored.last_record = job.last_record.or(stored.last_record);
        if job.uncommitted.is_some() {
            stored.tail.extend(file);
        } else {
            stored.files.extend(file);
            stored.next_offset = Some(job.offsets.start);
        }
        Ok(())
    }
}

/// Creates a `read_committed` consumer without a group and with `auto.offset.reset=none`, so that
/// it never silently skips records.
pub(super) fn consumer(runtime: &Runtime, client: &Properties) -> Result<Consumer> {
    let mut properties = client.clone();
    properties.remove("group.id");
    let fixed = [
        ("isolation.level", "read_committed"),
        ("auto.offset.reset", "none"),
        ("allow.auto.create.topics", "false"),
        ("fetch.max.wait.ms", "100"),
    ];
    properties.extend(fixed.map(|(name, value)| (name.to_owned(), value.to_owned())));
    Ok(Consumer::from_properties(runtime, &properties)?)
}
