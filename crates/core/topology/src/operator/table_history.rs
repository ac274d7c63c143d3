//! The earlier rows of a table, for stream records that reach a join after later updates of it.
//!
//! Each update stores the row that it replaces. The row at a time is then the one that the first
//! later update replaced, or the current one if there is no such update. An entry is removed when
//! the join's watermark reaches its time.
//!
//! An entry's key is [`BY_KEY`], the length (4 bytes) and bytes of the table's key, and the update's
//! time (8). Its value is 0 if there was no row, or 1 and the row. An index entry has the key
//! [`BY_TIME`], the time, and the table's key with its length.

use crate::dataflow::{Context, Node, Operator};
use crate::error::{Error, Result};
use crate::format::{Field, Formats};
use crate::id::{NodeId, StoreId};
use crate::reader::put_nullable;
use crate::record::{AnyRecord, Headers, Value};
use crate::store::{Layout, StoreKey};

const BY_KEY: u8 = 0;
const BY_TIME: u8 = 1;

/// As an operator, it is a child of the table and records its updates. The table has no cache.
#[derive(Clone)]
pub(crate) struct TableHistory {
    pub store: StoreId,
    pub formats: Formats,
    /// The join, whose time is the watermark.
    pub join: NodeId,
}

impl Operator for TableHistory {
    fn process(&self, cx: &mut Context<'_>, _: &Node, record: AnyRecord) -> Result<()> {
        let time = cx.provenance(&record).time;
        let Some(key) = record.key.as_ref().filter(|_| time > cx.node(self.join).stream_time)
        else {
            return Ok(());
        };

        // An update that is not later than the key's previous one takes effect together with it.
        let key = self.sized_key(cx, key)?;
        if self.first_entry(cx, &key, time)?.is_some() {
            return Ok(());
        }

        let mut entry = vec![u8::from(record.old.is_some())];
        if let Some(old) = &record.old {
            let field = Field::value(&cx.plan.stores[self.store.0].topic);
            self.formats.value.write(field, old.as_any(), &mut entry)?;
        }
        self.put(cx, &entry_key(&key, time), Some(&entry))?;
        self.put(cx, &index_key(time, &key), Some(&[0]))
    }
}

impl TableHistory {
    /// The row that a key had at `time`; `None` if that is still its current one.
    pub fn replaced_row(
        &self,
        cx: &mut Context<'_>,
        key: &Value,
        time: i64,
    ) -> Result<Option<Option<Value>>> {
        let key = self.sized_key(cx, key)?;
        let Some(entry) = self.first_entry(cx, &key, time.saturating_add(1))? else {
            return Ok(None);
        };

        let field = Field::value(&cx.plan.stores[self.store.0].topic);
        match entry.split_first() {
            Some((0, [])) => Ok(Some(None)),
            Some((1, row)) => Ok(Some(Some(self.formats.value.read(field, row)?))),
            _ => Err(corrupt()),
        }
    }

    /// Removes the entries that no record at or after the watermark needs.
    pub fn expire(&self, cx: &mut Context<'_>) -> Result<()> {
        // Start after the removed entries, so that an on-disk store need not step over tombstones.
        let state = cx.node(self.join);
        let end = state.stream_time.saturating_add(1);
        let start = state.scan_time.replace(end).unwrap_or(0);
        if start >= end {
            return Ok(());
        }

        let mut expired = Vec::new();
        let [from, to] = [start, end].map(|time| index_key(time, &[]));
        cx.store(self.store).scan(from.stored(), to.stored(), |stored, _| {
            let (time, key) = stored[2..].split_first_chunk().ok_or_else(corrupt)?;
            expired.push((i64::from_be_bytes(*time), key.to_vec()));
            Ok(true)
        })?;

        for (time, key) in expired {
            self.put(cx, &entry_key(&key, time), None)?;
            self.put(cx, &index_key(time, &key), None)?;
        }
        Ok(())
    }

    /// A table's key with its length, so that no key is a prefix of another.
    fn sized_key(&self, cx: &Context<'_>, key: &Value) -> Result<Vec<u8>> {
        let field = Field::key(&cx.plan.stores[self.store.0].topic);
        let mut sized = Vec::new();
        put_nullable(&mut sized, Some(&self.formats.key.to_vec(field, key.as_any())?));
        Ok(sized)
    }

    /// The entry of a key's first update at or after `time`.
    fn first_entry(&self, cx: &mut Context<'_>, key: &[u8], time: i64) -> Result<Option<Vec<u8>>> {
        let mut first = None;
        let end = StoreKey::of(Layout::KeyValue, &[&[BY_KEY], key, &[u8::MAX]]);
        cx.store(self.store).scan(entry_key(key, time).stored(), end.stored(), |_, entry| {
            first = Some(entry.to_vec());
            Ok(false)
        })?;
        Ok(first)
    }

    fn put(&self, cx: &mut Context<'_>, key: &StoreKey, value: Option<&[u8]>) -> Result<()> {
        let now_ms = cx.env.now_ms;
        let (state, output) = cx.store_and_output(self.store);
        state.put_bytes(output, key.stored(), value, now_ms, Headers::default())
    }
}

fn entry_key(key: &[u8], time: i64) -> StoreKey {
    StoreKey::of(Layout::KeyValue, &[&[BY_KEY], key, &time.to_be_bytes()])
}

fn index_key(time: i64, key: &[u8]) -> StoreKey {
    StoreKey::of(Layout::KeyValue, &[&[BY_TIME], &time.to_be_bytes(), key])
}

fn corrupt() -> Error {
    Error::Format("The history of a table has an entry in an unknown format.".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_keys_are_stable() {
        let key = b"\0\0\0\x01k";
        assert_eq!(entry_key(key, 9).stored(), b"\0\0\0\0\0\x01k\0\0\0\0\0\0\0\x09");
        assert_eq!(index_key(9, key).stored(), b"\0\x01\0\0\0\0\0\0\0\x09\0\0\0\x01k");
    }
}
