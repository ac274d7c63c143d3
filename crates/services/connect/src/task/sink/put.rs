//! Calls a sink task's `put` with a time budget, and handles a call that accepts only some of the
//! records.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_client::admin::OffsetSpec;
use headwater_client::shared::SharedConsumer;
use headwater_client::{Batch, ConsumedRecord, PartitionIndex, TopicPartition};
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::reporter::ReporterRecord;
use headwater_connector_api::{
    Durable, Partition, PutContext, PutHost, RawRecord, SinkRecord, async_trait,
};
use headwater_host::platform::RecordLocation;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::Instant;

use super::Running;
use super::backlog::{Backlog, DequeuedRecord};
use crate::clients::connect_error;
use crate::pipeline::StageError;
use crate::task::Command;

/// The time budget of one `put` call, after which a sink starts no further request.
const BUDGET: Duration = Duration::from_millis(500);
/// The target duration of a `put` for a sink that ignores its time budget. After a slower `put`,
/// the batch size is reduced to fit this time.
const MAX_PUT_TIME: Duration = Duration::from_secs(10);

/// Limits the timing and batch size of a sink task's `put` calls. This state survives the task's
/// restarts after a failure.
pub(in crate::task) struct PutThrottle {
    pub(super) next_put: Instant,
    max_records: usize,
    /// The number of offsets that the sink had buffered when it failed. The outage is over when it
    /// buffers more, or when a record becomes durable.
    pub(super) buffered_at_failure: i64,
}

impl PutThrottle {
    pub(in crate::task) fn new() -> Self {
        Self { next_put: Instant::now(), max_records: usize::MAX, buffered_at_failure: 0 }
    }

    fn note_put(&mut self, count: usize, elapsed: Duration) {
        if elapsed > MAX_PUT_TIME {
            self.max_records =
                ((count as f64 * MAX_PUT_TIME.div_duration_f64(elapsed)) as usize).max(1);
        } else if elapsed < MAX_PUT_TIME / 2 {
            self.max_records = self.max_records.max(count * 2);
        }
    }
}

#[derive(Debug)]
struct WorkerPutHost {
    command: watch::Receiver<Command>,
    /// The sink's requests for end offsets. The task serves them with its consumer, which has the
    /// right cluster and credentials.
    end_offset_requests: mpsc::Sender<(TopicPartition, oneshot::Sender<Result<i64>>)>,
    /// The sink's requests to confirm its assignment.
    confirmation_requests: mpsc::Sender<oneshot::Sender<Result<()>>>,
}

#[async_trait]
impl PutHost for WorkerPutHost {
    fn is_interrupted(&self) -> bool {
        *self.command.borrow() != Command::Run
    }

    async fn end_offset(&self, partition: &Partition) -> Result<i64> {
        let partition = TopicPartition {
            topic: partition.topic.to_string(),
            partition: PartitionIndex(partition.index),
        };
        let (sender, response) = oneshot::channel();
        // Ignore a failure to queue the end offset request: it drops `sender`, so awaiting the
        // response below fails instead.
        let _ = self.end_offset_requests.send((partition, sender)).await;
        response.await.map_err(|_| ConnectError::retriable("The put has ended."))?
    }

    async fn confirm_assignment(&self) -> Result<()> {
        let (sender, response) = oneshot::channel();
        let _ = self.confirmation_requests.send(sender).await;
        response.await.map_err(|_| ConnectError::retriable("The put has ended."))?
    }
}

async fn end_offset(
    consumer: &SharedConsumer,
    partition: TopicPartition,
) -> headwater_client::Result<i64> {
    let listed = consumer.list_offsets(vec![(partition, OffsetSpec::Latest)]).await?;
    Ok(listed.into_iter().next().expect("one result for one partition").1?.offset)
}

/// Whether one position of the task covers both records.
fn is_same_run(left: &ConsumedRecord<'_>, right: &ConsumedRecord<'_>) -> bool {
    (left.partition, left.leader_epoch(), left.topic)
        == (right.partition, right.leader_epoch(), right.topic)
}

impl Running<'_, '_> {
    /// Lets the sink buffer the first records of a poll without their conversion, and returns their
    /// number. They must not overtake others, and a `put` must be able to follow them at once.
    pub(super) fn put_raw(&mut self, batch: &Batch) -> usize {
        let is_next = self.backlogs.is_empty()
            && self.discontinued.is_empty()
            && Instant::now() >= self.throttle.next_put;
        if !(is_next && self.sink.reads_raw_records() && self.decoder.pipeline.only_converts()) {
            return 0;
        }

        let mut consumed = Vec::with_capacity(batch.len());
        consumed.extend(batch.records());
        let mut count = 0;
        for run in consumed.chunk_by(is_same_run) {
            let records = Vec::from_iter(run.iter().map(|it| RawRecord {
                offset: it.offset(),
                timestamp_ms: Some(it.timestamp()).filter(|timestamp| *timestamp >= 0),
                key: it.key(),
                value: it.value(),
            }));
            let partition = Partition { topic: run[0].topic.into(), index: run[0].partition };
            let taken = &run[..self.sink.put_raw(&partition, &records)];

            if let Some(last) = taken.last() {
                self.progress.note_processed(last);
            }
            count += taken.len();
            if taken.len() < run.len() {
                break;
            }
        }
        count
    }

    /// Passes the first records of the backlog, if any, to the sink's `put`.
    pub(super) async fn put(&mut self) -> Result<()> {
        let Some(mut backlog) = self.backlogs.pop_front() else {
            if self.sink.has_postponed_writes() {
                let durable = self.call_sink(&[], false).await.1?;
                self.note_durable(durable);
            }
            return Ok(());
        };

        let writable = match backlog.first_choice(&*self.sink) {
            None => backlog.records().len(),
            Some((0, choice)) => return Err(choice.error(&backlog.records()[0])),
            Some((index, _)) => index,
        };

        let offered = writable.min(self.throttle.max_records);
        let has_more = offered < backlog.records().len()
            || backlog.has_failures()
            || !self.backlogs.is_empty();
        let (put, outcome) = self.call_sink(&backlog.records()[..offered], has_more).await;
        let (count, durable) = match &outcome {
            Ok(durable) if !put.is_deferred() => (offered, durable.clone()),
            _ if put.acknowledged() > 0 => (put.acknowledged().min(offered), Durable::All),
            _ => (0, Durable::Unchanged),
        };
        // Count dropped and skipped records, which never reach the sink, as durable if all earlier
        // records are.
        let durable =
            if count == 0 && self.progress.is_all_durable() { Durable::All } else { durable };
        self.settle(backlog.take(count), &put, durable).await?;
        if let Err(error) = outcome {
            return self.reject_fatal_record(&backlog, &put, count).await.and(Err(error));
        }
        if !backlog.records().is_empty() {
            self.backlogs.push_front(backlog);
        }
        Ok(())
    }

    /// `has_more` says whether polled records follow these.
    async fn call_sink(
        &mut self,
        records: &[SinkRecord],
        has_more: bool,
    ) -> (PutContext, Result<Durable>) {
        let (end_offset_requests, mut requests) = mpsc::channel(1);
        let (confirmation_requests, mut confirmations) = mpsc::channel(1);
        let host = Arc::new(WorkerPutHost {
            command: self.attempt.task.command.clone(),
            end_offset_requests,
            confirmation_requests,
        });
        let is_within_transaction =
            self.sink.keeps_transactions() && (has_more || self.transaction.continues());
        let mut put = PutContext::new(self.attempt.is_tolerant())
            .with_budget(BUDGET)
            .with_host(host)
            .within_transaction(is_within_transaction);

        if records.is_empty() && !self.sink.has_postponed_writes() {
            return (put, Ok(Durable::Unchanged));
        }

        let started = Instant::now();
        let mut writing = self.sink.put(records, &mut put);
        let outcome = loop {
            tokio::select! {
                outcome = &mut writing => break outcome,
                Some((partition, response)) = requests.recv() => {
                    let _ = response.send(
                        end_offset(&self.consumer, partition).await.map_err(connect_error)
                    );
                }
                Some(response) = confirmations.recv() => {
                    if is_within_transaction {
                        self.transaction.note_early_commit();
                    }

                    let offsets = self.progress.durable_offsets(records);
                    // The confirmation commits offsets, which must not pass an unstored gap.
                    let _ = response.send(match self.attempt.store_gaps().await {
                        Ok(()) => self.lease.confirm(&self.consumer, offsets).await,
                        Err(error) => Err(error),
                    });
                }
            }
        };
        drop(writing);
        self.has_sink_failed |= outcome.is_err();

        self.throttle.next_put = put.retry_at().unwrap_or(started);
        if outcome.is_ok() && !put.is_deferred() && put.acknowledged() == 0 {
            self.throttle.note_put(records.len(), started.elapsed());
        }
        (put, outcome)
    }

    /// Writes the dead letters and reporter records for the records that the sink task has
    /// processed, and only then advances the offsets to commit.
    async fn settle(
        &mut self,
        mut taken: Vec<DequeuedRecord<'_>>,
        put: &PutContext,
        durable: Durable,
    ) -> Result<()> {
        let bad = BTreeMap::from_iter(put.iter());
        let mut reports = BTreeMap::<usize, Vec<&ReporterRecord>>::new();
        for (index, record) in put.reporter_records() {
            reports.entry(*index).or_default().push(record);
        }

        let mut verdict = Ok(());
        let mut settled = 0;
        for DequeuedRecord { consumed, index, failure } in &mut taken {
            for record in index.and_then(|index| reports.remove(&index)).unwrap_or_default() {
                self.outputs.send_report(self.attempt, consumed, record).await?;
            }
            if let Some(failure) =
                failure.take().or_else(|| Some(self.refusal(bad.get(index.as_ref()?)?)))
            {
                verdict = self.reject(consumed, &failure).await;
            }
            if verdict.is_err() {
                break;
            }
            settled += 1;
        }

        self.outputs.flush().await?;

        for run in taken[..settled].chunk_by(|a, b| is_same_run(&a.consumed, &b.consumed)) {
            self.progress.note_processed(&run[run.len() - 1].consumed);
        }
        self.note_durable(durable);

        verdict
    }

    /// Sends the bad record that ended a sink's `put` call to the dead-letter queue, and returns
    /// the error that fails the task. Does nothing if `errors.tolerance` is `all`, because the
    /// retried call reports its bad records again.
    async fn reject_fatal_record(
        &mut self,
        backlog: &Backlog,
        put: &PutContext,
        taken: usize,
    ) -> Result<()> {
        let Some((index, message)) = put.iter().next().filter(|_| !self.attempt.is_tolerant())
        else {
            return Ok(());
        };
        let Some(consumed) = backlog.origin(index.saturating_sub(taken)) else { return Ok(()) };
        if let Some((_, record)) = put.reporter_records().iter().find(|(it, _)| *it == index) {
            self.outputs.send_report(self.attempt, &consumed, record).await?;
        }
        let verdict = self.reject(&consumed, &self.refusal(message)).await;
        self.outputs.flush().await.and(verdict)
    }

    fn refusal(&self, message: &str) -> StageError {
        let class = self.attempt.connector.plugin.connector().task_class();
        StageError { stage: "TASK_PUT", class, error: ConnectError::data(message) }
    }

    /// Sends a bad record to the dead-letter queue, then applies `errors.tolerance`. As in Kafka,
    /// the record is sent even if it then fails the task.
    async fn reject(&mut self, consumed: &ConsumedRecord<'_>, failure: &StageError) -> Result<()> {
        self.outputs.send_dead_letter(self.attempt, consumed, failure).await?;
        let location = RecordLocation::new(consumed.topic, consumed.partition, consumed.offset());
        self.attempt.task.status.note_bad_record(location, self.attempt.is_tolerant());

        let record = format!("the record at offset {} of {}", consumed.offset(), consumed.place());
        self.attempt.tolerate(failure, &record)?;
        if self.decoder.pipeline.is_change_event(consumed) {
            self.attempt.report_undelivered_change(consumed);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_sink_gets_fewer_records_until_it_is_fast_again() {
        let mut throttle = PutThrottle::new();
        for (count, seconds, expected) in
            [(2000, 400, 50), (50, 9, 50), (3, 0, 50), (50, 1, 100), (1, 60, 1)]
        {
            throttle.note_put(count, Duration::from_secs(seconds));
            assert_eq!(throttle.max_records, expected);
        }
    }
}
