//! Reads the committed records that a backup lacks, a few partitions at a time.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::config::Properties;
use headwater_client::consumer::{Discontinuity, DiscontinuityKind, LogPosition};
use headwater_client::{Batch, Consumer, Runtime, TopicPartition};

use super::cut::Cut;
use super::manifest::RecordFile;
use super::records::RecordWriter;
use super::save::Run;
use super::scan::Uncommitted;
use crate::Observer;
use crate::error::{Error, Result};

/// It bounds the memory and the open files.
const PARTITIONS_AT_ONCE: usize = 16;
const POLL_TIMEOUT: Duration = Duration::from_millis(100);
const SAVE_INTERVAL_MS: u64 = 5_000;
/// Partitions are left out when none of them has advanced for this long.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);

/// Offsets of a partition to copy.
struct Job {
    name: TopicPartition,
    offsets: Range<i64>,
    /// For a tail, the transactions to leave out. A `read_committed` consumer cannot pass an open one.
    uncommitted: Option<Uncommitted>,
    /// The end offset and the leader epoch of the last record in `writer`.
    last_record: Option<(i64, i32)>,
    writer: RecordWriter,
}

impl Job {
    fn remaining(&self) -> u64 {
        (self.offsets.end - self.offsets.start).max(0).cast_unsigned()
    }
}

type Jobs = BTreeMap<TopicPartition, Job>;

impl Run<'_> {
    /// Copies the records that are committed in the cut.
    pub(super) async fn copy(&mut self, cut: &Cut, observer: &mut dyn Observer) -> Result<()> {
        let mut jobs = Vec::new();
        let mut tails = Vec::new();
        for (name, start) in self.list_offsets(OffsetSpec::Earliest).await {
            let end = cut.end_offsets[&name];
            let uncommitted =
                match self.scan(&name).uncommitted(cut.stable_offsets[&name].max(start)..end).await {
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

    /// Returns the first offset to read of a log with these offsets.
    fn continue_partition(&mut self, name: &TopicPartition, log: Range<i64>) -> Result<i64> {
        let stored = self.stored(name);
        let replaced: u64 = stored.tail.iter().map(|file| file.records).sum();
        self.added_records -= replaced.cast_signed();
        self.keep_deleted_tail(name, log.start)?;
        let stored = self.stored(name);
        stored.start_offset = log.start;
        stored.end_offset = log.end;
        let next = stored.next_offset.unwrap_or(if is_repartition(name) { 0 } else { log.start });
        // The offsets after the last record have no known leader epoch, so a truncation may have given them to new records.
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
        // The offsets of a tail are copied again.
        stored.generation += u32::from(uncommitted.is_some());
        Ok(Job { name: name.clone(), offsets, uncommitted, last_record: None, writer })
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
        let mut advance = |count| {
            done += count;
            observer.progress("offsets", done, total);
        };
        let mut shared = consumer(self.runtime, self.client, isolation)?;
        while !waiting.is_empty() {
            let jobs = waiting.drain(waiting.len().saturating_sub(PARTITIONS_AT_ONCE)..);
            let mut active = Jobs::from_iter(jobs.map(|job| (job.name.clone(), job)));
            match self.read(&shared, &mut active, &mut advance).await {
                Err(Error::Client(_)) => shared = consumer(self.runtime, self.client, isolation)?,
                outcome => outcome?,
            }
            // A consumer's error does not name its partition, so the remaining ones are read one by one.
            for (name, job) in active {
                let own = consumer(self.runtime, self.client, isolation)?;
                let mut alone = Jobs::from([(name.clone(), job)]);
                match self.read(&own, &mut alone, &mut advance).await {
                    Err(Error::Client(error)) => self.fail(&name, &error),
                    outcome => outcome?,
                }
                alone.values_mut().try_for_each(|job| self.end_file(job))?;
            }
        }
        Ok(shared.close().await?)
    }

    /// Reads until `active` is empty, or the consumer fails.
    async fn read(
        &mut self,
        consumer: &Consumer,
        active: &mut Jobs,
        advance: &mut dyn FnMut(u64),
    ) -> Result<()> {
        consumer.report_discontinuities();
        consumer.assign(active.keys().cloned().collect());
        for Job { name, offsets, .. } in active.values() {
            consumer.seek_to_position(
                name,
                LogPosition { topic_id: self.partitions[name], offset: offsets.start, leader_epoch: -1 },
            )?;
        }
        let mut advanced_at = self.runtime.now();
        while !active.is_empty() {
            let before: u64 = active.values().map(Job::remaining).sum();
            self.step(consumer, active).await?;
            let count = before - active.values().map(Job::remaining).sum::<u64>();
            advance(count);
            let now = self.runtime.now();
            if count > 0 {
                advanced_at = now;
            } else if now.since(advanced_at) > STALL_TIMEOUT {
                for (name, mut job) in std::mem::take(active) {
                    self.end_file(&mut job)?;
                    self.fail(&name, &format!("offset {} cannot be read.", job.offsets.start));
                }
            }
            if now.as_millis() > self.saved_at_ms + SAVE_INTERVAL_MS {
                self.directory.save_progress(&self.manifest)?;
                self.saved_at_ms = now.as_millis();
            }
        }
        Ok(())
    }

    /// Polls once, and removes the jobs that have ended.
    async fn step(&mut self, consumer: &Consumer, active: &mut Jobs) -> Result<()> {
        match consumer.poll(POLL_TIMEOUT).await {
            Ok(batch) => self.write(&batch, active)?,
            Err(error) => {
                let Some(discontinuity) = error.discontinuity() else { return Err(error.into()) };
                if let Some(job) = active.get_mut(&discontinuity.partition) {
                    self.handle_discontinuity(job, discontinuity)?;
                }
                consumer.resume_after(discontinuity);
            }
        }
        // Positions also pass transaction markers and aborted records.
        for (name, position) in consumer.positions() {
            let Some(job) = active.get_mut(&name) else { continue };
            job.offsets.start = job.offsets.start.max(position.offset.min(job.offsets.end));
            if job.offsets.is_empty() {
                self.end_file(job)?;
                consumer.pause(std::slice::from_ref(&name))?;
                active.remove(&name);
            }
        }
        Ok(())
    }

    fn handle_discontinuity(&mut self, job: &mut Job, discontinuity: &Discontinuity) -> Result<()> {
        if discontinuity.kind == DiscontinuityKind::RecordsDeleted {
            let start = discontinuity.resume_at.offset;
            self.note_gap(&job.name, job.offsets.start..start);
            self.stored(&job.name).start_offset = start;
            job.offsets.start = start;
        } else {
            self.fail(&job.name, discontinuity);
            job.offsets.end = job.offsets.start;
        }
        self.end_file(job)
    }

    fn write(&mut self, batch: &Batch, active: &mut Jobs) -> Result<()> {
        let mut records = batch.records().peekable();
        while let Some(name) = records.peek().map(|record| record.place()) {
            let mut job = active.get_mut(&name);
            while let Some(record) =
                records.next_if(|it| it.partition == name.partition.0 && it.topic == name.topic)
            {
                let Some(job) = job.as_mut().filter(|job| job.offsets.contains(&record.offset())) else {
                    continue;
                };
                job.offsets.start = record.offset() + 1;
                if job
                    .uncommitted
                    .as_ref()
                    .is_some_and(|it| it.contains(record.batch_info().producer_id, record.offset()))
                {
                    continue;
                }
                self.added_records += 1;
                job.last_record = Some((job.offsets.start, record.leader_epoch()));
                if let Some(file) = job.writer.append(&record)? {
                    self.store(job, Some(file));
                }
            }
        }
        Ok(())
    }

    fn note_gap(&mut self, name: &TopicPartition, Range { start, end }: Range<i64>) {
        if start < end && is_repartition(name) {
            self.stored(name).purged_before = end;
        } else if start < end {
            self.stored(name).gaps.push((start, end));
            self.manifest.unreported.insert(format!(
                "{name}: offsets {start} to {} were deleted before they were copied.",
                end - 1
            ));
        }
    }

    fn end_file(&mut self, job: &mut Job) -> Result<()> {
        let file = job.writer.end_file()?;
        self.store(job, file);
        Ok(())
    }

    /// Records a job's progress, when all that it has read is in complete files.
    fn store(&mut self, job: &Job, file: Option<RecordFile>) {
        let stored = self.stored(&job.name);
        stored.last_record = job.last_record.or(stored.last_record);
        if job.uncommitted.is_some() {
            stored.tail.extend(file);
        } else {
            stored.files.extend(file);
            stored.next_offset = Some(job.offsets.start);
        }
    }
}

fn is_repartition(name: &TopicPartition) -> bool {
    name.topic.ends_with("-repartition")
}

/// A consumer that belongs to no group, and never skips an offset by itself.
pub(super) fn consumer(
    runtime: &Runtime,
    client: &Properties,
    isolation: IsolationLevel,
) -> Result<Consumer> {
    let mut properties = client.clone();
    properties.remove("group.id");
    let fixed = [
        (
            "isolation.level",
            if isolation == IsolationLevel::ReadCommitted { "read_committed" } else { "read_uncommitted" },
        ),
        ("auto.offset.reset", "none"),
        ("allow.auto.create.topics", "false"),
        ("max.poll.records", "10000"),
        ("fetch.max.wait.ms", "100"),
    ];
    properties.extend(fixed.map(|(name, value)| (name.to_owned(), value.to_owned())));
    Ok(Consumer::from_properties(runtime, &properties)?)
}
