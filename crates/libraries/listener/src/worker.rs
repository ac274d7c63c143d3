//! Passes a sequence of one partition's records to the listener's handler in order, with blocking
//! retries.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use headwater_client::Record;
use headwater_client::shared::ConsumerRecord;
use tokio::sync::Semaphore;

use crate::handler::{self, CallError, Handler};
use crate::partition::Job;
use crate::policy::Policy;
use crate::route::Routes;
use crate::{Failure, Guarantee};

/// Backoff while the deserializer cannot reach its schema registry.
const UNAVAILABLE_BACKOFF: Duration = Duration::from_secs(1);

/// The state that all workers of a listener share.
pub(crate) struct Context<H> {
    pub handler: H,
    pub policy: Policy,
    pub routes: Routes,
    /// Limits the number of concurrent handler calls when record keys are processed in parallel. A
    /// record that waits for a retry holds no permit.
    pub calls: Option<Semaphore>,
}

/// Signals that record processing must stop, because the partition is being revoked or the listener
/// is shutting down.
struct Stopped;

struct Worker<'a, H> {
    context: &'a Context<H>,
    hop: usize,
    job: &'a Job,
}

/// Passes a job's records to the handler. Returns the job once all are processed, or once
/// processing of its partition is stopped.
pub(crate) async fn run<H: Handler>(context: Arc<Context<H>>, hop: usize, job: Job) -> Job {
    // Return the job even if it was stopped early, because `Job::unfinished` records its progress.
    let (Ok(()) | Err(Stopped)) = Worker { context: &context, hop, job: &job }.run().await;
    job
}

fn now_ms() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as i64)
}

impl<H: Handler> Worker<'_, H> {
    async fn run(&self) -> Result<(), Stopped> {
        let records = &self.job.records;
        let may_repeat = self.context.policy.guarantee != Guarantee::AtMostOnce;
        // Handle the records of a retry topic one at a time, because each has its own due time.
        let batch_size = if self.hop == 0 { H::MAX_RECORDS } else { 1 };

        for start in (0..records.len()).step_by(batch_size) {
            let end = records.len().min(start + batch_size);
            if end - start > 1 {
                match self.call(&records[start..end], 1).await? {
                    Ok(output) => {
                        self.finish(end - 1, output);
                        continue;
                    }
                    Err(failure) if !may_repeat => {
                        (start..end).for_each(|index| {
                            self.finish(index, self.forward(&records[index], &failure))
                        });
                        continue;
                    }
                    // The batch failed. Calling the handler once per record finds the records that
                    // cause it.
                    Err(_) => {}
                }
            }

            for (index, record) in (start..).zip(&records[start..end]) {
                self.finish(index, self.handle(record).await?);
            }
        }
        Ok(())
    }

    /// Handles a record with in-place retries. Returns the handler's output, or on failure the
    /// record for the next retry or dead-letter topic.
    async fn handle(&self, record: &Arc<ConsumerRecord>) -> Result<Vec<Record>, Stopped> {
        if self.hop > 0 {
            self.sleep(self.context.routes.remaining_delay(self.hop, record, now_ms())).await?;
        }
        let mut retried = 0;
        loop {
            let failure = match self.call(std::slice::from_ref(record), retried + 1).await? {
                Ok(output) => return Ok(output),
                Err(failure) => failure,
            };
            let Some(delay) = self.context.policy.in_place(&failure).delay(retried) else {
                return Ok(self.forward(record, &failure));
            };
            self.sleep(delay).await?;
            retried += 1;
        }
    }

    async fn call(
        &self,
        records: &[Arc<ConsumerRecord>],
        attempt: u32,
    ) -> Result<Result<Vec<Record>, Failure>, Stopped> {
        loop {
            let permit = match &self.context.calls {
                Some(calls) => calls.acquire().await.ok(),
                None => None,
            };
            if *self.job.partition.is_stopping.borrow() {
                return Err(Stopped);
            }

            if self.context.policy.guarantee == Guarantee::AtMostOnce {
                self.job
                    .partition
                    .started_to
                    .fetch_max(records[records.len() - 1].offset + 1, Ordering::Relaxed);
            }
            match handler::call(&self.context.handler, records, attempt).await {
                Ok(output) => return Ok(Ok(output)),
                Err(CallError::Failed(failure)) => {
                    return Ok(Err(self.context.policy.classify(failure)));
                }
                Err(CallError::Unavailable(error)) => {
                    tracing::warn!(%error, "cannot deserialize a record yet; retrying")
                }
            }

            drop(permit);
            self.sleep(UNAVAILABLE_BACKOFF).await?;
        }
    }

    fn forward(&self, record: &ConsumerRecord, failure: &Failure) -> Vec<Record> {
        let copy = self.context.routes.forward(self.hop, record, failure, now_ms());
        let ConsumerRecord { topic, partition, offset, .. } = record;
        tracing::warn!(
            %topic,
            partition,
            offset,
            to = copy.topic,
            error = %failure,
            "the handler failed; forwarding the record"
        );
        vec![copy]
    }

    /// Marks the job's records up to and including `index` as finished, and queues their output.
    fn finish(&self, index: usize, output: Vec<Record>) {
        let Job { records, unfinished, partition, .. } = self.job;
        if !output.is_empty() {
            partition
                .output()
                .extend(output.into_iter().map(|record| (records[index].offset, record)));
        }
        unfinished.store(
            records.get(index + 1).map_or(Job::FINISHED, |next| next.offset),
            Ordering::Release,
        );
    }

    async fn sleep(&self, delay: Duration) -> Result<(), Stopped> {
        if delay.is_zero() {
            // Yield cooperatively, so that a handler that never awaits cannot starve the consumer's
            // poll loop.
            tokio::task::coop::consume_budget().await;
            return Ok(());
        }
        let mut is_stopping = self.job.partition.is_stopping.subscribe();
        let has_stopped = tokio::time::timeout(delay, is_stopping.wait_for(|it| *it)).await.is_ok();
        if has_stopped { Err(Stopped) } else { Ok(()) }
    }
}
