//! Reads a view through an index, from one snapshot of its partitions. A partition whose index has
//! not been built is read completely, so the result does not depend on the build.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use headwater_sql::{Host, IndexScan, KeyRange, RangeCutoff};
use headwater_streams::topology::RawRecord;
use tokio::task::block_in_place;

use super::Table;
use super::index_page::{IndexPage, IndexRequest, MAX_PAGE_ROWS};
use super::snapshot::{StoreScan, TableSnapshot};
use crate::catalog::State;
use crate::failure::Result;
use crate::server::Call;

const MAX_PAGE_RANGES: usize = 64;
/// A query within these limits is a lookup, which does not count against `max.history.queries`.
const MAX_LOOKUP_BYTES: usize = 1 << 20;
const MAX_LOOKUP_PAGES: usize = 256;

/// The position of a query in an index.
#[derive(Clone)]
pub(in crate::transient) struct IndexRead {
    snapshot: TableSnapshot,
    scan: IndexScan,
    /// The partitions that have not been read to their end. The last one is being read.
    partitions: Vec<i32>,
    /// What remains of the ranges in that partition.
    ranges: VecDeque<KeyRange>,
    cutoff: Option<RangeCutoff>,
    /// The rows that have been read of the present range. A selective WHERE makes the pages grow.
    range_rows: usize,
    unindexed: Option<StoreScan>,
    /// The records that [`IndexRead::open`] has read ahead.
    ahead: Vec<(i32, Vec<RawRecord>)>,
}

impl IndexRead {
    /// Takes the snapshot and reads the first rows. `None` if the view's state is not available.
    pub(in crate::transient) async fn open(
        call: &Call,
        table: &Table,
        scan: &IndexScan,
        host: &Arc<dyn Host>,
    ) -> Result<Option<IndexRead>> {
        match TableSnapshot::open(call, table, |_| true).await {
            Some(snapshot) => IndexRead::begin(call, snapshot, scan, host).await,
            None => Ok(None),
        }
    }

    /// Like [`IndexRead::open`], in the state of a scan that has not begun.
    pub(in crate::transient) async fn open_in(
        call: &Call,
        pinned: &StoreScan,
        scan: &IndexScan,
        host: &Arc<dyn Host>,
    ) -> Result<Option<IndexRead>> {
        IndexRead::begin(call, pinned.snapshot(), scan, host).await
    }

    async fn begin(
        call: &Call,
        snapshot: TableSnapshot,
        scan: &IndexScan,
        host: &Arc<dyn Host>,
    ) -> Result<Option<IndexRead>> {
        let mut read = IndexRead {
            partitions: snapshot.partitions(),
            snapshot,
            ranges: scan.ranges.iter().cloned().collect(),
            cutoff: scan.cutoff(host)?,
            scan: scan.clone(),
            range_rows: 0,
            unindexed: None,
            ahead: Vec::new(),
        };

        let mut bytes = 0;
        while bytes <= MAX_LOOKUP_BYTES
            && read.ahead.len() <= MAX_LOOKUP_PAGES
            && read.unindexed.is_none()
        {
            match read.step(call).await {
                Ok(Some((partition, records))) => {
                    let values = records.iter().flat_map(|record| &record.value);
                    bytes += values.map(|it| size_of::<RawRecord>() + it.len()).sum::<usize>();
                    read.ahead.push((partition, records));
                }
                Ok(None) => break,
                Err(_) => return Ok(None),
            }
        }
        Ok(Some(read))
    }

    /// Takes all records with their partitions, if they have been read ahead.
    pub(in crate::transient) fn take_all(&mut self) -> Option<Vec<(i32, RawRecord)>> {
        let pages = self.partitions.is_empty().then(|| std::mem::take(&mut self.ahead))?;
        let records = pages.into_iter().flat_map(|(partition, records)| {
            records.into_iter().map(move |record| (partition, record))
        });
        Some(records.collect())
    }

    /// The next records with their partition; `None` at the end.
    pub(in crate::transient) async fn next(
        &mut self,
        call: &Call,
    ) -> Result<Option<(i32, Vec<RawRecord>)>> {
        match self.ahead.pop() {
            Some(page) => Ok(Some(page)),
            None => self.step(call).await,
        }
    }

    async fn step(&mut self, call: &Call) -> Result<Option<(i32, Vec<RawRecord>)>> {
        while let Some(&partition) = self.partitions.last() {
            if let Some(scan) = &mut self.unindexed {
                if let Some(page) = scan.next(call).await? {
                    return Ok(Some(page));
                }
            } else if !self.ranges.is_empty() {
                return Ok(Some((partition, self.read_page(call, partition).await?)));
            }

            self.partitions.pop();
            self.ranges = self.scan.ranges.iter().cloned().collect();
            self.unindexed = None;
        }
        Ok(None)
    }

    async fn read_page(&mut self, call: &Call, partition: i32) -> Result<Vec<RawRecord>> {
        let (range_count, max_rows) = match &self.cutoff {
            Some(cutoff) => {
                let missing = usize::try_from(cutoff.missing_rows()).unwrap_or(usize::MAX);
                (1, missing.max(self.range_rows).max(1))
            }
            None => (MAX_PAGE_RANGES.min(self.ranges.len()), MAX_PAGE_ROWS),
        };
        let request = IndexRequest {
            partition,
            index: self.scan.id,
            ranges: self.ranges.drain(..range_count).collect(),
            is_reversed: self.scan.is_reversed,
            max_rows,
        };

        let IndexPage { is_built, mut records, keys, mut rest } =
            self.snapshot.index_page(call, request).await?;
        if !is_built {
            self.unindexed = Some(self.snapshot.only(partition).scan());
        }
        call.server.lookups.indexed_rows.fetch_add(records.len() as u64, Ordering::Relaxed);

        if let Some(cutoff) = &mut self.cutoff {
            let rows = keys.iter().zip(&records);
            let needed = block_in_place(|| rows.take_while(|it| cutoff.admit(it.0, it.1)).count());
            self.range_rows += needed;
            if needed < records.len() || cutoff.is_reached() || rest.is_empty() {
                rest.clear();
                cutoff.restart();
                self.range_rows = 0;
            }
            records.truncate(needed);
        }

        rest.into_iter().rev().for_each(|range| self.ranges.push_front(range));
        Ok(records)
    }
}

/// Whether all partitions of a view have built an index; `None` if one of them is not available.
pub(crate) async fn is_built(call: &Call, state: &State, view: &str, index: u64) -> Option<bool> {
    let snapshot = TableSnapshot::open(call, &Table::of(call, state, view)?, |_| true).await?;
    for partition in snapshot.partitions() {
        let request =
            IndexRequest { partition, index, ranges: Vec::new(), is_reversed: false, max_rows: 0 };
        if !snapshot.index_page(call, request).await.ok()?.is_built {
            return Some(false);
        }
    }
    Some(true)
}
