//! Removes the rows of erased keys from a copy. The mark of an erasure has only the hash of the
//! record's key, so one pass over the copy finds the rows for all marks of a poll.

use std::collections::BTreeMap;

use headwater_key_marks::{KeyHash, Mark};
use headwater_sql::copied_record;
use headwater_streams::topology::InputRecord;
use headwater_table_copy::{Error, TableCopy};

use super::tail::Fetched;

/// The key that a record erases.
pub(super) fn erased_by(record: &InputRecord<'_>) -> Option<KeyHash> {
    let headers = record.headers.iter().map(|(name, value)| (name.as_bytes(), value.as_deref()));
    match Mark::of_parts(record.key, record.value, headers)? {
        Mark::Erasure(key) => Some(key),
        Mark::Versions(_) => None,
    }
}

/// The offset of each key's last erasure among some records.
pub(super) struct Erasures(BTreeMap<KeyHash, i64>);

impl Erasures {
    /// Those from the offset `from` on.
    pub(super) fn of(fetched: &Fetched, from: i64) -> Erasures {
        let marks = fetched.records.iter().filter(|it| it.value().is_none() && it.offset() >= from);
        Erasures(marks.filter_map(|it| Some((erased_by(&it.to_input())?, it.offset()))).collect())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    fn offset_of(&self, key: Option<&[u8]>) -> Option<i64> {
        self.0.get(&KeyHash::of(key.filter(|_| !self.is_empty())?)).copied()
    }

    pub(super) fn cover(&self, record: &InputRecord<'_>) -> bool {
        self.offset_of(record.key).is_some_and(|mark| record.offset < mark)
    }

    /// By the offset of a mark, the key of the row that it erases in `copy`.
    pub(super) fn rows_in(&self, copy: &mut TableCopy) -> Result<BTreeMap<i64, Vec<u8>>, Error> {
        let mut rows = BTreeMap::new();
        if !self.is_empty() {
            copy.for_each_row(|key, record| {
                let mark = self.offset_of(copied_record(record).key.as_deref());
                rows.extend(mark.map(|offset| (offset, key.to_vec())));
            })?;
        }
        Ok(rows)
    }
}
