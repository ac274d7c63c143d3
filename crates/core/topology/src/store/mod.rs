//! State stores. The streams runtime supplies ordered byte key-value maps ([`Store`]), and this
//! module builds these layers on them:
//!
//! | File | Job |
//! | --- | --- |
//! | `spec` | what a store is: name, formats, layout, changelog |
//! | `layout` | the bytes of stored keys and values |
//! | `writer`, `versioned` | writes with their index and retention, for tasks and for restoration |
//! | `query` | reads without a task |
//! | `state`, `cache`, `recent`, `prefixes` | a store inside a task: changelog records, write-back cache of values, read caches of windows and of key prefixes |

mod cache;
mod filter;
mod inline_key;
mod layout;
mod prefixes;
mod query;
mod recent;
mod spec;
mod state;
mod versioned;
mod writer;

use std::any::Any;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ops::Bound;

use crate::error::StoreError;

pub use filter::{KeyFilter, WindowFilter};
pub use inline_key::InlineKey;
pub(crate) use layout::{Layout, Segmented, Shape, StoreKey, prefix_end};
pub use prefixes::FirstEntries;
pub use query::{Entry, Page};
pub use spec::{Materialized, StoreKind, StoreSpec};
pub(crate) use state::{Eviction, Put, State};
pub use writer::Restorer;

/// How much longer the changelog topic of a window or versioned store retains records than the
/// store itself, as in Kafka Streams.
pub(crate) const CHANGELOG_MARGIN_MS: i64 = 86_400_000;

/// The direction of a scan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// Smallest key first.
    Ascending,
    /// Largest key first.
    Descending,
}

/// Read-only access to a state store: lookups and range scans, with keys ordered as unsigned bytes.
pub trait ReadStore {
    /// The value of a key.
    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StoreError>;

    /// Visits the entries with `from <= key < to` until `visit` returns false. `to` is never less
    /// than `from`.
    fn scan(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        order: Order,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), StoreError>;
}

/// A sorted key-value store of byte strings, whose reads see its own earlier writes. Keys are never
/// empty, but values may be.
pub trait Store: ReadStore + Any + Send {
    /// Inserts or replaces an entry.
    fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), StoreError>;

    /// Removes an entry if it exists.
    fn delete(&mut self, key: &[u8]) -> Result<(), StoreError>;

    /// Removes the entries with `from <= key < to`. This is how windows expire.
    fn delete_range(&mut self, from: &[u8], to: &[u8]) -> Result<(), StoreError> {
        const PAGE: usize = 4096;
        let mut from = from.to_vec();
        loop {
            let mut keys = Vec::new();
            self.scan(&from, Some(to), Order::Ascending, &mut |key, _| {
                keys.push(key.to_vec());
                keys.len() < PAGE
            })?;
            keys.iter().try_for_each(|key| self.delete(key))?;
            match keys.pop() {
                Some(last) if keys.len() + 1 == PAGE => from = last,
                _ => return Ok(()),
            }
        }
    }
}

/// A store in memory.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MemoryStore(BTreeMap<Box<[u8]>, Box<[u8]>>);

impl ReadStore for MemoryStore {
    fn get(&self, key: &[u8]) -> Result<Option<Cow<'_, [u8]>>, StoreError> {
        Ok(self.0.get(key).map(|value| Cow::Borrowed(&**value)))
    }

    fn scan(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        order: Order,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> bool,
    ) -> Result<(), StoreError> {
        let bounds = (Bound::Included(from), to.map_or(Bound::Unbounded, Bound::Excluded));
        let mut entries = self.0.range::<[u8], _>(bounds);
        match order {
            Order::Ascending => entries.all(|(key, value)| visit(key, value)),
            Order::Descending => entries.rev().all(|(key, value)| visit(key, value)),
        };
        Ok(())
    }
}

impl Store for MemoryStore {
    fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
        self.0.insert(key.into(), value.into());
        Ok(())
    }

    fn delete(&mut self, key: &[u8]) -> Result<(), StoreError> {
        self.0.remove(key);
        Ok(())
    }

    fn delete_range(&mut self, from: &[u8], to: &[u8]) -> Result<(), StoreError> {
        self.0.extract_if(Box::from(from)..Box::from(to), |_, _| true).for_each(drop);
        Ok(())
    }
}
