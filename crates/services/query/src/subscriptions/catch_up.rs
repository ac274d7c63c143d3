//! Reads the changes between two states of a copy, for one subscriber a page at a time.

use std::collections::BTreeMap;
use std::iter::{from_fn, once};
use std::sync::{Arc, Mutex};

use headwater_sql::{Row, RowKeys, RowQuery, RowReader};
use headwater_table_copy::{Error, RowChange, Snapshot};

use super::groups::{Change, byte_size, decode};
use super::position::Point;
use crate::failure::Result;
use crate::mutex::lock;
use crate::server::Call;
use crate::server::copies::LocalCopy;
use crate::statements::subscribe::Plan;
use crate::transient::{copy_failure, indexed_records};

const PAGE_BYTES: usize = 128 << 10;
/// A page also ends after this many changes, so that a selective filter gives up its thread.
const PAGE_CHANGES: usize = 4_096;
const MAX_DIGESTS: usize = 4_096;

/// Each change has its partition.
pub(super) type Changes =
    Box<dyn Iterator<Item = std::result::Result<(usize, RowChange), Error>> + Send>;

/// By their ends, the digests of recent states of one copy.
#[derive(Default)]
pub(super) struct Digests(Mutex<BTreeMap<Arc<[i64]>, u64>>);

impl Digests {
    pub(super) fn insert(&self, ends: &Arc<[i64]>, digest: u64) {
        let mut digests = lock(&self.0);
        if digests.len() >= MAX_DIGESTS {
            digests.pop_first();
        }
        digests.insert(Arc::clone(ends), digest);
    }
}

/// One state of a copy.
#[derive(Clone)]
pub(super) struct CopiedRows {
    pub copy: Arc<LocalCopy>,
    /// The rows of each partition.
    pub parts: Arc<[Snapshot]>,
    pub digests: Arc<Digests>,
}

impl CopiedRows {
    /// See [`Snapshot::earlier`].
    pub(super) fn earlier(&self, point: &Point) -> Option<CopiedRows> {
        let parts = self.parts.iter().enumerate().map(|(index, it)| it.earlier(point.end(index)));
        Some(CopiedRows { parts: parts.collect::<Option<_>>()?, ..self.clone() })
    }

    pub(super) fn empty(&self) -> CopiedRows {
        CopiedRows { parts: self.parts.iter().map(Snapshot::empty).collect(), ..self.clone() }
    }

    /// The partitions that differ from `earlier`, each with its two states.
    fn pairs(&self, earlier: &CopiedRows) -> Vec<(usize, Snapshot, Snapshot)> {
        let pairs = earlier.parts.iter().zip(&*self.parts).enumerate();
        let changed = pairs.filter(|(_, (old, new))| old.end() != new.end());
        changed.map(|(index, (old, new))| (index, old.clone(), new.clone())).collect()
    }

    pub(super) fn changes_since(&self, earlier: &CopiedRows) -> Changes {
        Box::new(self.pairs(earlier).into_iter().flat_map(|(index, old, new)| -> Changes {
            match new.diff_from(&old) {
                Ok(mut diff) => Box::new(
                    from_fn(move || diff.next_change().transpose())
                        .map(move |change| Ok((index, change?))),
                ),
                Err(error) => Box::new(once(Err(error))),
            }
        }))
    }

    /// The changes of the rows that a query can select.
    pub(super) fn selected_since(&self, earlier: &CopiedRows, plan: &Plan) -> Changes {
        let Some(keys) = RowKeys::listed(&plan.input) else { return self.changes_since(earlier) };
        Box::new(self.pairs(earlier).into_iter().flat_map(move |(index, old, new)| {
            let change = move |key: Vec<u8>| {
                Ok((index, RowChange { old: old.get(&key)?, new: new.get(&key)? }))
            };
            keys.clone().into_iter().map(change)
        }))
    }

    /// The rows that a query can select, as additions.
    pub(super) fn selected(&self, call: &Call, plan: &Plan) -> Result<Changes> {
        let mut parts = Vec::new();
        for (index, part) in self.parts.iter().enumerate() {
            let Some(records) = indexed_records(call, (&self.copy, part), &plan.input, &plan.host)?
            else {
                return Ok(self.selected_since(&self.empty(), plan));
            };
            parts.push(records.map(move |it| Ok((index, RowChange { old: None, new: Some(it?) }))));
        }
        Ok(Box::new(parts.into_iter().flatten()))
    }

    /// The digest of the state at `ends`, which is `earlier`. `own` is that of this state.
    pub(super) fn digest_at(
        &self,
        own: u64,
        (ends, earlier): (&Arc<[i64]>, &CopiedRows),
    ) -> Result<u64> {
        if let Some(known) = lock(&self.digests.0).get(ends) {
            return Ok(*known);
        }

        let mut digest = own;
        for change in self.changes_since(earlier) {
            let (_, change) = change.map_err(|error| copy_failure(&self.copy.table.name, error))?;
            digest = digest.wrapping_sub(change.digest());
        }
        self.digests.insert(ends, digest);
        Ok(digest)
    }
}

/// The old and the new row of the result, or neither if they are the same.
pub(super) fn result_of(query: &RowQuery, [old, new]: &Change) -> Result<Change> {
    let apply = |row: &Option<Row>| row.as_deref().map_or(Ok(None), |row| query.apply(row));
    let (old, new) = (apply(old)?, apply(new)?);

    // Equal values can differ for a client, as 1.0 and 1.00 do.
    let is_same = old == new && format!("{old:?}") == format!("{new:?}");
    Ok(if is_same { [None, None] } else { [old, new] })
}

/// The next rows of the result on one side of a [`Change`]; `None` at the end.
pub(super) fn next_page(
    changes: &mut Changes,
    (plan, reader): (&Plan, &RowReader),
    side: usize,
) -> Result<Option<Vec<Row>>> {
    let (mut page, mut bytes) = (None, 0);
    for change in changes.take(PAGE_CHANGES) {
        let (partition, change) = change.map_err(|it| copy_failure(&plan.input.source.name, it))?;
        let rows = page.get_or_insert_with(Vec::new);
        if [&change.old, &change.new][side].is_some()
            && let Some(row) =
                result_of(&plan.query, &decode(reader, partition, &change)?)?[side].take()
        {
            bytes += byte_size(&row);
            rows.push(row);
        }
        if bytes >= PAGE_BYTES {
            break;
        }
    }
    Ok(page)
}
