//! The context of a sink task's `put` call, which gives the task its time limit and collects the
//! results of individual records.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use headwater_connect_data::{ConnectError, Result};
use tokio::time::{Instant, sleep};

use crate::reporter::ReporterRecord;
use crate::sink_record::{Durable, Partition};

/// The worker's services to a sink task during `put`: checking for a pause or stop request, and
/// looking up end offsets.
#[async_trait]
pub trait PutHost: fmt::Debug + Send + Sync {
    /// Whether the task is to pause or stop.
    fn is_interrupted(&self) -> bool;

    /// The current end offset of a partition.
    async fn end_offset(&self, partition: &Partition) -> Result<i64>;

    /// Fails with a retriable error unless the task still has the partitions of this `put`.
    async fn confirm_assignment(&self) -> Result<()> {
        Ok(())
    }
}

/// The context of one call of a sink task's `put`: its deadline, and the records that the task has
/// acknowledged or rejected. Indexes and counts refer to that call's records.
#[derive(Debug, Default)]
pub struct PutContext {
    is_tolerant: bool,
    deadline: Option<Instant>,
    host: Option<Arc<dyn PutHost>>,
    bad_records: BTreeMap<usize, String>,
    reporter_records: Vec<(usize, ReporterRecord)>,
    acknowledged: usize,
    is_deferred: bool,
    is_within_transaction: bool,
    retry_at: Option<Instant>,
}

/// The methods with which a sink reports bad records and its progress to the worker during `put`.
impl PutContext {
    /// Reports a record that the external system refuses. The worker logs it and writes it to the
    /// dead-letter queue. Never report a record because of an outage.
    ///
    /// # Errors
    /// Bad records are not tolerated. Return the error from `put`.
    pub fn report(&mut self, index: usize, message: impl Into<String>) -> Result<()> {
        let message = self.bad_records.entry(index).or_insert(message.into());
        if self.is_tolerant { Ok(()) } else { Err(ConnectError::data(message.as_str())) }
    }

    /// Queues a record for a reporter topic. The worker writes it before it commits the offset of
    /// the input record at `index`.
    pub fn publish(&mut self, index: usize, record: ReporterRecord) {
        self.reporter_records.push((index, record));
    }

    /// Declares that the first `count` records, and all records of earlier puts, are durable or
    /// reported as bad. The worker commits their offsets even if this `put` fails.
    pub fn acknowledge(&mut self, count: usize) {
        self.acknowledged = self.acknowledged.max(count);
    }

    /// Whether the sink must end this `put` call with [`Self::defer`] instead of starting another
    /// request. The call's time limit applies only after a record has been acknowledged, so that
    /// even a very slow destination makes progress.
    #[must_use]
    pub fn should_yield(&self) -> bool {
        let is_late = self.acknowledged > 0 && self.deadline.is_some_and(|it| Instant::now() >= it);
        is_late
            || self.retry_at.is_some()
            || self.host.as_ref().is_some_and(|host| host.is_interrupted())
    }

    /// The result of a `put` that ends early. The unacknowledged records are put again, unless
    /// their partitions are revoked.
    #[must_use]
    pub fn defer(&mut self) -> Durable {
        self.is_deferred = true;
        Durable::Unchanged
    }

    /// Waits `delay` before a retry. If that would exceed the `put`'s time budget, returns at once
    /// and leaves the wait to the worker; [`Self::should_yield`] is then true.
    pub async fn back_off(&mut self, delay: Duration) {
        let end = Instant::now() + delay;
        match self.deadline {
            Some(deadline) if end >= deadline => self.retry_at = Some(end),
            _ => sleep(delay).await,
        }
    }

    /// Requests a partition's current end offset from the brokers; `None` if the task is not
    /// running in a Connect worker.
    ///
    /// # Errors
    /// The brokers are not available.
    pub async fn end_offset(&self, partition: &Partition) -> Result<Option<i64>> {
        let Some(host) = &self.host else { return Ok(None) };
        host.end_offset(partition).await.map(Some)
    }

    /// Confirms that the task still has the partitions of these records. Call it before committing
    /// a transaction that holds its locks: a task whose worker was frozen would otherwise overwrite
    /// what its successor has written.
    ///
    /// # Errors
    /// The partitions may belong to another task. Roll back, and return the error from `put`.
    pub async fn confirm_assignment(&self) -> Result<()> {
        let Some(host) = &self.host else { return Ok(()) };
        host.confirm_assignment().await
    }

    /// Whether these records must not become visible before those of a later `put`, which may have
    /// none. See [`SinkTask::keeps_transactions`](crate::SinkTask::keeps_transactions).
    #[must_use]
    pub fn is_within_transaction(&self) -> bool {
        self.is_within_transaction
    }

    /// Whether bad records are skipped (`errors.tolerance=all`) instead of failing the task.
    #[must_use]
    pub fn is_tolerant(&self) -> bool {
        self.is_tolerant
    }
}

/// The methods with which the worker and tests set up a `PutContext` and read its results.
impl PutContext {
    /// Creates the context for a sink task's `put` call, without a time limit. `is_tolerant` is
    /// true for `errors.tolerance=all`.
    #[must_use]
    pub fn new(is_tolerant: bool) -> Self {
        Self { is_tolerant, ..Self::default() }
    }

    /// Sets the deadline of the sink's `put` call to `budget` from now.
    #[must_use]
    pub fn with_budget(self, budget: Duration) -> Self {
        Self { deadline: Some(Instant::now() + budget), ..self }
    }

    /// Sets [`Self::is_within_transaction`].
    #[must_use]
    pub fn within_transaction(self, is_within_transaction: bool) -> Self {
        Self { is_within_transaction, ..self }
    }

    /// Attaches the worker's callbacks for this `put`.
    #[must_use]
    pub fn with_host(self, host: Arc<dyn PutHost>) -> Self {
        Self { host: Some(host), ..self }
    }

    /// The indexes and messages of the bad records, in order.
    pub fn iter(&self) -> impl Iterator<Item = (usize, &str)> {
        self.bad_records.iter().map(|(index, message)| (*index, message.as_str()))
    }

    /// The reporter topic records queued by [`Self::publish`], each with the index of its sink
    /// record.
    #[must_use]
    pub fn reporter_records(&self) -> &[(usize, ReporterRecord)] {
        &self.reporter_records
    }

    /// The number of records that the sink has acknowledged with [`Self::acknowledge`].
    #[must_use]
    pub fn acknowledged(&self) -> usize {
        self.acknowledged
    }

    /// Whether the sink ended the `put` early with [`Self::defer`].
    #[must_use]
    pub fn is_deferred(&self) -> bool {
        self.is_deferred
    }

    /// The earliest time of the next `put`.
    #[must_use]
    pub fn retry_at(&self) -> Option<Instant> {
        self.retry_at
    }
}
