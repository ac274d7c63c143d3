//! The work that an operator defers until the commit, so that it does it once for many changes.
//!
//! Deferred work is only in memory. A task finishes it before each commit, so the committed stores
//! and topics are those of an operator that defers nothing.

use std::collections::BTreeMap;

use headwater_topology::RecordContext;

use super::changes::{Context, Outcome};

/// The memory that one operator of one task can use for deferred work.
const MAX_MEMORY_BYTES: usize = 16 << 20;
/// The memory of a key's work, beside its key and its rows.
const ENTRY_BYTES: usize = 192;

/// The deferred work of each key, with the last record that has added to it.
pub(super) struct Deferred<T> {
    work: BTreeMap<Vec<u8>, (T, RecordContext)>,
    memory_bytes: usize,
    /// The estimated size of the rows that a join's work will change.
    pub fan_out_bytes: usize,
}

impl<T> Deferred<T> {
    pub fn new() -> Deferred<T> {
        Deferred { work: BTreeMap::new(), memory_bytes: 0, fan_out_bytes: 0 }
    }

    /// The work of a key, to which the current record adds.
    pub fn get_mut(&mut self, cx: &Context<'_, '_>, key: &[u8]) -> Option<&mut T> {
        let (work, record) = self.work.get_mut(key)?;
        *record = cx.record_context();
        Some(work)
    }

    pub fn is_empty(&self) -> bool {
        self.work.is_empty()
    }

    /// Whether the work of further keys must be done at once.
    pub fn is_full(&self) -> bool {
        self.memory_bytes >= MAX_MEMORY_BYTES
    }

    /// Defers the work of a key that has none. `bytes` is the memory of its rows.
    pub fn insert(&mut self, cx: &Context<'_, '_>, key: &[u8], work: T, bytes: usize) {
        self.memory_bytes += ENTRY_BYTES + key.len() + bytes;
        let replaced = self.work.insert(key.to_vec(), (work, cx.record_context()));
        assert!(replaced.is_none(), "a key's earlier work would be lost");
    }

    /// Takes the work of a key. Its memory counts until the commit.
    pub fn remove(&mut self, key: &[u8]) -> Option<T> {
        self.work.remove(key).map(|(work, _)| work)
    }

    /// Finishes the work of each key as part of its last record. So the results have that record's
    /// timestamp, and the limit on a record's fan-out does not apply to all keys together.
    pub fn drain(
        &mut self,
        cx: &mut Context<'_, '_>,
        mut finish: impl FnMut(&mut Context<'_, '_>, &[u8], T) -> Outcome,
    ) -> Outcome {
        for (key, (work, record)) in std::mem::replace(self, Deferred::new()).work {
            cx.with_record_context(record, |cx| finish(cx, &key, work))?;
        }
        Ok(())
    }
}
