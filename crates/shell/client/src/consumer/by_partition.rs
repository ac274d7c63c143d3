//! Reading one partition at a time, for a caller that decides the order of its partitions itself.

use std::future::Future;
use std::time::Duration;

use headwater_base::TopicPartition;

use super::Consumer;
use super::records::{Batch, Part};
use crate::admin::IsolationLevel;
use crate::error::{Error, ErrorKind, Result};
use crate::machine::poll_budget::PollBudget;

/// The decompressed size at which a poll of one partition ends. It is small because the caller may
/// buffer a poll of each partition.
const MAX_DECOMPRESSED_BYTES: usize = 1 << 20;

/// The result of [`Consumer::poll_partition`].
#[derive(Debug)]
#[non_exhaustive]
pub struct PartitionBatch {
    /// The records; none if no fetch has returned any.
    pub records: Batch,
    /// The next offset to read, once it is known. It also advances past transaction markers and
    /// aborted records.
    pub position: Option<i64>,
    /// The high watermark, or with `read_committed` the last stable offset, as of the last fetch.
    pub end_offset: Option<i64>,
}

impl Consumer {
    /// Takes up to `max_records` records that have been fetched from one partition, without
    /// waiting. It is for partitions that were assigned with [`Consumer::assign`]: it neither
    /// commits nor takes part in a group. It stops early after 1 MiB of decompressed data. It
    /// begins no batch while those that unpaused partitions have begun exceed `fetch.max.bytes`.
    ///
    /// Pause any partition that you stop polling. Otherwise its buffer fills up and blocks all
    /// fetches from its broker.
    ///
    /// # Errors
    /// [`ErrorKind::IllegalState`] for a partition that is not assigned. Otherwise as
    /// [`Consumer::poll`]: the error may be that of another partition.
    pub fn poll_partition(
        &self,
        partition: &TopicPartition,
        max_records: usize,
    ) -> Result<PartitionBatch> {
        let core = &self.core;
        let state = &mut *core.state.borrow_mut();
        state.is_polled_by_partition = true;
        if let Some(error) = state.next_error() {
            return Err(error);
        }

        let mut budget = PollBudget::new(max_records, MAX_DECOMPRESSED_BYTES);
        let has_records = state.partitions.get(partition).is_some_and(|it| !it.fetched.is_empty());
        if has_records && !core.poll_budget(state).admits_batch() {
            budget.decompressed_bytes = budget.max_bytes;
        }

        let assigned = state.partitions.get_mut(partition).ok_or_else(|| {
            Error::new(
                ErrorKind::IllegalState,
                format!("No current assignment for partition {partition}"),
            )
        })?;

        let mut records = Vec::new();
        let buffered = assigned.fetched.len();
        let outcome = match assigned.is_readable() {
            true => {
                assigned.take_records(&mut budget, &mut core.scratch.borrow_mut(), &mut records)
            }
            false => Ok(()),
        };
        if assigned.fetched.len() < buffered {
            core.wake.notify_one();
        }

        let mut batch = PartitionBatch {
            records: Batch::default(),
            position: assigned
                .position
                .filter(|_| assigned.reset.is_none())
                .map(|position| position.offset),
            end_offset: match core.config.isolation {
                IsolationLevel::ReadUncommitted => assigned.high_watermark,
                IsolationLevel::ReadCommitted => assigned.last_stable_offset,
            },
        };
        if records.is_empty() {
            return outcome.map(|()| batch);
        }

        core.counters.borrow_mut().records += records.len() as u64;
        let topic = assigned.topic.clone();
        let partition = assigned.partition;
        batch.records.parts.push_back(Part { topic, partition, records: records.into() });
        if let Err(error) = outcome {
            state.tell(error);
        }
        Ok(batch)
    }

    /// Replaces `fetch.max.wait.ms` until it is set to `None`, so that a consumer without new
    /// records wakes up less often. New records still end a fetch at once, but a partition that is
    /// assigned or resumed meanwhile waits for the fetch in flight.
    pub fn set_idle_fetch_wait(&self, wait: Option<Duration>) {
        let longest = Duration::from_millis(self.core.config.client.request_timeout_ms / 2);
        self.core.idle_fetch_wait.set(wait.map(|wait| wait.min(longest)));
    }

    /// Completes when a fetch or an offset lookup ends after this call. Call it before polling the
    /// partitions, and await it if they had no records.
    pub fn next_fetch(&self) -> impl Future<Output = ()> + '_ {
        self.core.arrived.notified()
    }
}
