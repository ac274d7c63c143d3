//! Reads the batch headers and transaction markers of a partition, which a consumer does not see.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, Range};

use headwater_client::ErrorCode;
use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_records::BatchView;

use crate::error::{Error, Result};
use crate::partition_log::{FetchedBatch, PartitionLog, is_abort_marker};

/// The transactions in a scanned offset range that were aborted, or are still open at its end.
#[derive(Debug, Default)]
pub(super) struct Uncommitted {
    /// The first offset of each open transaction, by producer id.
    open: BTreeMap<i64, i64>,
    /// The offsets of abort markers, by producer id and first offset.
    aborted: BTreeMap<(i64, i64), i64>,
}

impl Uncommitted {
    /// The first offset of the oldest open transaction.
    pub(super) fn first_open(&self) -> Option<i64> {
        self.open.values().copied().min()
    }

    pub(super) fn contains(&self, producer_id: i64, offset: i64) -> bool {
        let last_aborted = self.aborted.range((producer_id, 0)..=(producer_id, offset)).next_back();
        self.open.get(&producer_id).is_some_and(|first| *first <= offset)
            || last_aborted.is_some_and(|(_, marker)| offset < *marker)
    }

    fn add(&mut self, batch: &BatchView<'_>) {
        let producer_id = batch.producer_id.0;
        if !batch.is_control() {
            self.open.entry(producer_id).or_insert(batch.base_offset.0);
        } else if let Some(first) = self.open.remove(&producer_id)
            && is_abort_marker(batch)
        {
            self.aborted.insert((producer_id, first), batch.base_offset.0);
        }
    }
}

impl PartitionLog<'_> {
    /// Reads from the offset `start`, and again from the log start offset whenever retention or a
    /// purge has passed the read.
    pub(super) async fn read_retained<T>(
        &self,
        mut start: i64,
        read: impl AsyncFn(i64) -> Result<T>,
    ) -> Result<T> {
        loop {
            let outcome = read(start).await;
            if !matches!(&outcome, Err(Error::Client(it)) if it.is(ErrorCode::OffsetOutOfRange)) {
                return outcome;
            }

            let log_start = self.log_start().await?;
            if log_start <= start {
                return outcome;
            }
            start = log_start;
        }
    }

    pub(super) async fn log_start(&self) -> Result<i64> {
        self.list_offset(OffsetSpec::Earliest, IsolationLevel::ReadUncommitted).await
    }

    pub(super) async fn uncommitted(&self, offsets: Range<i64>) -> Result<Uncommitted> {
        let mut uncommitted = Uncommitted::default();
        let visit = |FetchedBatch { batch, .. }: &FetchedBatch<'_>| {
            if batch.is_transactional() && batch.record_count > 0 {
                uncommitted.add(batch);
            }
            Ok(ControlFlow::Continue(()))
        };
        self.for_each(offsets, IsolationLevel::ReadUncommitted, visit).await?;
        Ok(uncommitted)
    }

    /// Whether the log still has a record or marker at each of these offsets.
    pub(super) async fn is_contiguous(&self, offsets: Range<i64>) -> Result<bool> {
        let mut next = offsets.start;
        let visit = |FetchedBatch { batch, .. }: &FetchedBatch<'_>| {
            if batch.base_offset.0 > next || batch.record_count <= batch.last_offset_delta {
                return Ok(ControlFlow::Break(()));
            }
            next = batch.next_offset().0;
            Ok(ControlFlow::Continue(()))
        };
        self.for_each(offsets.clone(), IsolationLevel::ReadUncommitted, visit).await?;
        Ok(next >= offsets.end)
    }
}
