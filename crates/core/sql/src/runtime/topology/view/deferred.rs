//! The work that an operator defers until the commit, so that it does it once for many changes.
//!
//! Deferred work is only in memory. A task finishes it before each commit, so the committed stores
//! and topics are those of an operator that defers nothing.

use std::collections::BTreeMap;

use headwater_topology::RecordContext;

use super::changes::Context;

/// The memory that one operator of one task can use for deferred work.
const MAX_MEMORY_BYTES: usize = 16 << 20;
/// The memory of a key's work, beside its key and its rows.
const ENTRY_BYTES: usize = 192;

/// A key, its work, and the last record that has added to that.
pub(super) type KeyWork<T> = (Vec<u8>, (T, RecordContext));

/// The deferred work of each key.
pub(super) struct Deferred<T> {
    work: BTreeMap<Vec<u8>, (T, RecordContext)>,
    /// The work that waits only while consecutive changes have its key.
    run: Option<KeyWork<T>>,
    ended_run: Option<KeyWork<T>>,
    memory_bytes: usize,
    /// The estimated size of the rows that a join's work will change.
    pub fan_out_bytes: usize,
}

impl<T> Deferred<T> {
    pub fn new() -> Deferred<T> {
        Deferred {
            work: BTreeMap::new(),
            run: None,
            ended_run: None,
            memory_bytes: 0,
            fan_out_bytes: 0,
        }
    }

    /// The work of a key, to which the current record adds.
    pub fn get_mut(&mut self, cx: &Context<'_, '_>, key: &[u8]) -> Option<&mut T> {
        let (work, record) = match &mut self.run {
            Some((own, work)) if own[..] == *key => work,
            _ => self.work.get_mut(key)?,
        };
        *record = cx.record_context();
        Some(work)
    }

    pub fn is_empty(&self) -> bool {
        self.work.is_empty() && self.run.is_none() && self.ended_run.is_none()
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

    /// Defers the work of a key that has none, but only until the next call. The commit thus gets the
    /// fan-out of one such key at most.
    pub fn begin_run(&mut self, cx: &Context<'_, '_>, key: &[u8], work: T) {
        assert!(self.ended_run.is_none(), "the work of an earlier run would be lost");
        self.ended_run = self.run.replace((key.to_vec(), (work, cx.record_context())));
    }

    /// The work that [`Deferred::begin_run`] has displaced, and that must be finished now.
    pub fn take_ended_run(&mut self) -> Option<KeyWork<T>> {
        self.ended_run.take()
    }

    /// Takes the work of a key. Its memory counts until the commit.
    pub fn remove(&mut self, key: &[u8]) -> Option<T> {
        self.work.remove(key).map(|(work, _)| work)
    }

    pub fn take_all(&mut self) -> impl Iterator<Item = KeyWork<T>> + use<T> {
        let Deferred { work, run, ended_run, .. } = std::mem::replace(self, Deferred::new());
        ended_run.into_iter().chain(run).chain(work)
    }
}
