//! Reads one state of a table or view from its local copy: by key, through an index, or by a scan.

mod columns;

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use headwater_sql::{
    Collection, CopiedIndexKeys, CopiedRows, Decoded, IndexScan, Input, InputDecoder, KeyRange,
    RangeCutoff, RowKeys, copied_record,
};
use headwater_table_copy::{Error, Index, IndexRange, Snapshot};
use tokio::task::{JoinHandle, block_in_place, spawn_blocking};

use super::decode::thread_count;
use crate::copies::explain;
use crate::engine::{QueryHost, random};
use crate::failure::{Failure, Result};
use crate::mutex::lock;
use crate::server::copies::LocalCopy;
use crate::server::{Call, Lookups};
use columns::BatchDecoder;

/// The size of the records that are read at a time by key or through an index. A query that needs
/// no more is a lookup, which does not count against `max.history.queries`.
const PAGE_BYTES: usize = 1 << 20;
/// The estimated memory of a record besides its bytes.
const RECORD_OVERHEAD_BYTES: usize = 96;

#[derive(Clone)]
pub(super) struct CopyRead {
    copy: Arc<LocalCopy>,
    snapshot: Snapshot,
    access: Access,
}

#[derive(Clone)]
enum Access {
    Scan,
    Keys(Vec<Vec<u8>>),
    Index(Index, Box<IndexScan>),
    /// The records of a lookup, which have been read.
    Found(Arc<[Vec<u8>]>),
}

pub(crate) fn failure(table: &str, error: Error) -> Failure {
    let error = match error {
        Error::IndexKey(cause) => match cause.downcast::<headwater_sql::Error>() {
            Ok(cause) => return (*cause).into(),
            Err(cause) => Error::IndexKey(cause),
        },
        error => error,
    };
    let cause = explain(&error);
    Failure::unavailable(format!(
        "This server cannot read its copy of {table}: {cause}. Try again."
    ))
}

impl CopyRead {
    pub(super) fn new(copy: Arc<LocalCopy>, snapshot: Snapshot) -> CopyRead {
        CopyRead { copy, snapshot, access: Access::Scan }
    }

    /// The number of rows of a lookup.
    pub(super) fn found_count(&self) -> Option<usize> {
        if let Access::Found(records) = &self.access { Some(records.len()) } else { None }
    }

    /// The sorted keys of the only rows that `input` needs, if a lookup finds all that a scan would.
    pub(super) fn listed_keys(&self, input: &Input) -> Option<Vec<Vec<u8>>> {
        // A lookup would miss the records with unusable keys, which the query must report.
        RowKeys::listed(input).filter(|_| !self.snapshot.may_have_key_below(RowKeys::FIRST_USABLE))
    }

    /// The record of one of those keys. It blocks.
    pub(super) fn get(&self, key: &[u8]) -> std::result::Result<Option<Vec<u8>>, Error> {
        self.snapshot.get(key)
    }

    /// Narrows a read of all rows to the keys or the index ranges of `input`.
    pub(super) fn narrowed(
        mut self,
        call: &Call,
        input: &Input,
        host: &Arc<QueryHost>,
    ) -> Result<Self> {
        self.access = match (self.listed_keys(input), &input.index) {
            (Some(keys), _) => {
                call.server.lookups.local.fetch_add(keys.len() as u64, Ordering::Relaxed);
                Access::Keys(keys)
            }
            (None, Some(scan)) => {
                Access::Index(self.index(call, &input.source, scan)?, Box::new(scan.clone()))
            }
            (None, None) => return Ok(self),
        };

        let mut selected = self.selected(host)?.expect("the read is no scan");
        let records = block_in_place(|| selected.next_page(&call.server.lookups));
        let records = records.map_err(|error| failure(&input.source.name, error))?;
        if selected.has_ended {
            self.access = Access::Found(records.into());
        }
        Ok(self)
    }

    /// The copy's index for `scan`. It is defined again if its relation has been changed, and
    /// indexes with the same keys share one.
    fn index(&self, call: &Call, table: &Collection, scan: &IndexScan) -> Result<Index> {
        let mut indexes = lock(&self.copy.indexes);
        if let Some(known) = indexes.values().find(|(keys, _)| keys.fits(table, scan)).cloned() {
            indexes.insert(scan.id, known.clone());
            return Ok(known.1);
        }

        // The index outlives this query, and so must not have its credentials.
        let host =
            QueryHost::new(&call.server, "copy", call.server.context.own_authorization()).as_host();
        let keys = Arc::new(CopiedIndexKeys::new(table, scan, &host)?);
        let own = Arc::clone(&keys);
        let index = Index { id: random(), key: Arc::new(move |record| Ok(own.key(record)?)) };
        indexes.insert(scan.id, (keys, index.clone()));
        Ok(index)
    }

    /// `None` for a scan.
    fn selected(&self, host: &Arc<QueryHost>) -> Result<Option<Selected>> {
        let rows = match &self.access {
            Access::Scan => return Ok(None),
            Access::Found(records) => Rows::Found(Arc::clone(records)),
            Access::Keys(keys) => Rows::Keys(keys.clone().into_iter()),
            Access::Index(index, scan) => {
                let unreadable = CopiedIndexKeys::UNREADABLE;
                let first = (unreadable.to_vec(), [unreadable, &[u8::MAX]].concat());
                Rows::Index(Box::new(IndexRows {
                    index: index.clone(),
                    ranges: [first].into_iter().chain(scan.ranges.iter().cloned()).collect(),
                    is_reversed: scan.is_reversed,
                    cutoff: scan.cutoff(&host.as_host())?,
                    current: None,
                }))
            }
        };
        Ok(Some(Selected { snapshot: self.snapshot.clone(), rows, has_ended: false }))
    }

    pub(super) fn open(&self, decoder: Arc<InputDecoder>, host: &Arc<QueryHost>) -> Result<Reader> {
        let name = self.copy.table.name.clone();
        let source = match self.selected(host)? {
            Some(selected) => Source::Selected(selected),
            None => Source::Scan {
                scan: block_in_place(|| self.snapshot.scan()).map_err(|it| failure(&name, it))?,
                batches: BatchDecoder::new(Arc::clone(&decoder)),
                jobs: VecDeque::new(),
            },
        };
        Ok(Reader { name, decoder, source })
    }
}

/// The records of a state that `input` selects through an index; `None` if it uses none. They block.
pub(crate) fn indexed_records(
    call: &Call,
    (copy, snapshot): (&Arc<LocalCopy>, &Snapshot),
    input: &Input,
    host: &Arc<QueryHost>,
) -> Result<Option<impl Iterator<Item = std::result::Result<Vec<u8>, Error>> + Send + use<>>> {
    let Some(scan) = &input.index else { return Ok(None) };
    let mut read = CopyRead::new(Arc::clone(copy), snapshot.clone());
    read.access = Access::Index(read.index(call, &input.source, scan)?, Box::new(scan.clone()));

    let Some(Selected { snapshot, rows: Rows::Index(mut rows), .. }) = read.selected(host)? else {
        unreachable!("the read has an index")
    };
    Ok(Some(std::iter::from_fn(move || rows.next(&snapshot).transpose())))
}

/// The rows that a query has listed by their keys, or by ranges of an index.
struct Selected {
    snapshot: Snapshot,
    rows: Rows,
    has_ended: bool,
}

enum Rows {
    Found(Arc<[Vec<u8>]>),
    Keys(std::vec::IntoIter<Vec<u8>>),
    Index(Box<IndexRows>),
}

struct IndexRows {
    index: Index,
    ranges: VecDeque<KeyRange>,
    is_reversed: bool,
    cutoff: Option<RangeCutoff>,
    current: Option<IndexRange>,
}

impl IndexRows {
    fn next(&mut self, snapshot: &Snapshot) -> std::result::Result<Option<Vec<u8>>, Error> {
        loop {
            let is_reached = self.cutoff.as_ref().is_some_and(RangeCutoff::is_reached);
            if let Some(range) = self.current.as_mut().filter(|_| !is_reached)
                && let Some(row) = range.next_row()?
            {
                let is_counted = row.index_key != CopiedIndexKeys::UNREADABLE;
                let cutoff = self.cutoff.as_mut().filter(|_| is_counted);
                if cutoff.is_none_or(|it| it.admit(&row.index_key, &copied_record(&row.record))) {
                    return Ok(Some(row.record));
                }
            }

            let Some((from, to)) = self.ranges.pop_front() else { return Ok(None) };
            self.cutoff.iter_mut().for_each(RangeCutoff::restart);
            self.current =
                Some(snapshot.index_range(&self.index, (&from, &to), self.is_reversed)?);
        }
    }
}

impl Selected {
    fn next_page(&mut self, counts: &Lookups) -> std::result::Result<Vec<Vec<u8>>, Error> {
        let (mut records, mut bytes) = (Vec::new(), 0);
        while bytes <= PAGE_BYTES && !self.has_ended {
            let record = match &mut self.rows {
                Rows::Found(found) => {
                    records.extend_from_slice(found);
                    None
                }
                Rows::Keys(keys) => {
                    keys.find_map(|it| self.snapshot.get(&it).transpose()).transpose()?
                }
                Rows::Index(rows) => rows.next(&self.snapshot)?.inspect(|_| {
                    counts.indexed_rows.fetch_add(1, Ordering::Relaxed);
                }),
            };

            self.has_ended = record.is_none();
            bytes += record.as_ref().map_or(0, |record| RECORD_OVERHEAD_BYTES + record.len());
            records.extend(record);
        }
        Ok(records)
    }
}

/// Returns the decoded rows of a read.
pub(super) struct Reader {
    name: String,
    decoder: Arc<InputDecoder>,
    source: Source,
}

enum Source {
    Selected(Selected),
    /// The batches of a scan are decoded on several threads, and returned in their order.
    Scan {
        scan: headwater_table_copy::Scan,
        batches: BatchDecoder,
        jobs: VecDeque<JoinHandle<std::result::Result<Decoded, Error>>>,
    },
}

impl Reader {
    /// Returns `None` at the end.
    pub(super) async fn next(&mut self, call: &Call) -> Result<Option<Decoded>> {
        let Reader { name, decoder, source } = self;
        let counts = &call.server.lookups;
        let decoded = match source {
            Source::Selected(Selected { has_ended: true, .. }) => return Ok(None),
            Source::Selected(selected) => block_in_place(|| {
                let records = selected.next_page(counts)?;
                Ok(decoder.decode_copied(records.iter().map(|it| CopiedRows::Record(it))))
            }),
            Source::Scan { scan, batches, jobs } => {
                while jobs.len() < thread_count()
                    && !jobs.front().is_some_and(JoinHandle::is_finished)
                    && let Some(batch) =
                        block_in_place(|| scan.next_batch()).map_err(|it| failure(name, it))?
                {
                    let count: usize = batch.rows.iter().map(|(_, rows)| rows.len()).sum();
                    counts.scanned_rows.fetch_add(count as u64, Ordering::Relaxed);
                    jobs.push_back(spawn_blocking(batches.job(batch)));
                }

                let Some(job) = jobs.pop_front() else { return Ok(None) };
                job.await
                    .map_err(|it| Failure::unavailable(format!("Decoding has failed: {it}")))?
            }
        };
        decoded.map(Some).map_err(|error| failure(name, error))
    }
}
