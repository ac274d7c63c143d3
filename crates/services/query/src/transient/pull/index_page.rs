//! One read of an index in a local snapshot, for this server's query or for another's.

use headwater_sql::{KeyRange, TableStore};
use headwater_streams::StoreSnapshot;
use headwater_streams::topology::{Entry, Order, RawRecord};
use serde::{Deserialize, Serialize};
use tokio::task::block_in_place;

use super::{PAGE_BYTES, WireRecord, from_wire, to_wire};

pub(super) const MAX_PAGE_ROWS: usize = 2_048;

#[derive(Serialize, Deserialize)]
pub(super) struct IndexRequest {
    pub partition: i32,
    pub index: u64,
    pub ranges: Vec<KeyRange>,
    pub is_reversed: bool,
    pub max_rows: usize,
}

#[derive(Serialize, Deserialize)]
pub(super) struct IndexPage<R> {
    /// False if the partition has no complete index.
    pub is_built: bool,
    pub records: Vec<R>,
    /// The index key of each record.
    pub keys: Vec<Vec<u8>>,
    /// The parts of the request's ranges that have not been read.
    pub rest: Vec<KeyRange>,
}

impl IndexPage<RawRecord> {
    pub(super) fn read(
        store: &TableStore,
        snapshot: &StoreSnapshot,
        IndexRequest { index, ranges, is_reversed, max_rows, .. }: IndexRequest,
    ) -> Option<IndexPage<RawRecord>> {
        let is_built = snapshot.has_index(index);
        let order = if is_reversed { Order::Descending } else { Order::Ascending };
        let mut page =
            IndexPage { is_built, records: Vec::new(), keys: Vec::new(), rest: Vec::new() };

        let (mut rows, mut bytes, mut is_full) = (0, 0, false);
        for (from, to) in ranges.into_iter().filter(|_| is_built) {
            if is_full {
                page.rest.push((from, to));
                continue;
            }

            let is_enough = |entry: &Entry| {
                (rows, bytes) = (rows + 1, bytes + entry.key.len() + entry.value.len());
                is_full = rows >= max_rows.min(MAX_PAGE_ROWS) || bytes >= PAGE_BYTES;
                is_full
            };
            let found =
                block_in_place(|| snapshot.index_page(index, (&from, &to), order, is_enough));
            let found = found.ok()?;
            page.rest.extend(found.rest);

            for (key, entry) in found.entries {
                if let Some(record) =
                    store.record(&entry.key, None, &entry.value, entry.timestamp).ok()?
                {
                    page.records.push(record);
                    page.keys.push(key);
                }
            }
        }
        Some(page)
    }

    pub(super) fn into_wire(self) -> IndexPage<WireRecord> {
        let IndexPage { is_built, records, keys, rest } = self;
        IndexPage { is_built, records: to_wire(records), keys, rest }
    }

    pub(super) fn from_wire(page: IndexPage<WireRecord>) -> Option<IndexPage<RawRecord>> {
        let IndexPage { is_built, records, keys, rest } = page;
        Some(IndexPage { is_built, records: from_wire(records)?, keys, rest })
    }
}
