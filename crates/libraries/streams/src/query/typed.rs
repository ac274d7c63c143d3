//! Queries with the key and value types of the store.

use std::marker::PhantomData;

use headwater_topology::{Data, Entry, Window};

use super::{Location, Query, StoreReader};
use crate::error::Result;

/// The value of one key in one window.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct WindowedValue<K, V> {
    /// The record key.
    pub key: K,
    /// The time window to which the value belongs.
    pub window: Window,
    /// The key's value in this window.
    pub value: V,
}

/// A typed handle for interactive queries on one state store. Cheap to clone. Its methods return
/// the errors of [`StoreReader::query`], and also fail if `K` or `V` is not the store's type.
pub struct TableReader<K, V> {
    store: StoreReader,
    types: PhantomData<fn() -> (K, V)>,
}

impl<K, V> Clone for TableReader<K, V> {
    fn clone(&self) -> Self {
        TableReader { store: self.store.clone(), types: PhantomData }
    }
}

impl<K: Data, V: Data> TableReader<K, V> {
    pub(crate) fn new(store: StoreReader) -> Self {
        TableReader { store, types: PhantomData }
    }

    /// Restricts queries to this instance's stores; see [`StoreReader::local`].
    #[must_use]
    pub fn local(self) -> Self {
        TableReader::new(self.store.local())
    }

    /// Lets queries read standby replicas, which may lag; see [`StoreReader::allow_standby`].
    #[must_use]
    pub fn allow_standby(self) -> Self {
        TableReader::new(self.store.allow_standby())
    }

    /// Restricts queries to one partition; see [`StoreReader::partition`].
    #[must_use]
    pub fn partition(self, partition: i32) -> Self {
        TableReader::new(self.store.partition(partition))
    }

    fn encode(&self, key: impl Into<K>) -> Result<Vec<u8>> {
        Ok(self.store.spec().encode_key(&key.into())?)
    }

    fn decode(&self, entry: &Entry) -> Result<(K, V)> {
        Ok((
            self.store.spec().decode_key(&entry.key)?,
            self.store.spec().decode_value(&entry.value)?,
        ))
    }

    /// The partition of a key and the instances that host it; see [`StoreReader::locate`].
    pub fn locate(&self, key: impl Into<K>) -> Result<Location> {
        self.store.locate(&self.encode(key)?)
    }

    /// Looks up the value of a key in the state store.
    pub async fn get(&self, key: impl Into<K>) -> Result<Option<V>> {
        let entries = self.store.query(Query::Get { key: self.encode(key)? }).await?;
        Ok(entries.first().map(|entry| self.store.spec().decode_value(&entry.value)).transpose()?)
    }

    /// The first `limit` entries whose serialized keys are between those of `from` and `to`, both
    /// inclusive.
    pub async fn range(
        &self,
        from: impl Into<K>,
        to: impl Into<K>,
        limit: usize,
    ) -> Result<Vec<(K, V)>> {
        self.entries(Query::Range {
            from: Some(self.encode(from)?),
            to: Some(self.encode(to)?),
            limit,
        })
        .await
    }

    /// All entries, ordered by their serialized keys.
    pub async fn all(&self) -> Result<Vec<(K, V)>> {
        self.entries(Query::Range { from: None, to: None, limit: usize::MAX }).await
    }

    async fn entries(&self, query: Query) -> Result<Vec<(K, V)>> {
        self.store.query(query).await?.iter().map(|entry| self.decode(entry)).collect()
    }

    /// The windows of a key that start between two times, both inclusive. For sessions, those that
    /// overlap this span.
    pub async fn windows(
        &self,
        key: impl Into<K>,
        from_ms: i64,
        to_ms: i64,
    ) -> Result<Vec<WindowedValue<K, V>>> {
        self.windowed(Query::Windows { key: Some(self.encode(key)?), from_ms, to_ms }).await
    }

    /// The windows of all keys in a time range, selected as in [`TableReader::windows`].
    pub async fn all_windows(&self, from_ms: i64, to_ms: i64) -> Result<Vec<WindowedValue<K, V>>> {
        self.windowed(Query::Windows { key: None, from_ms, to_ms }).await
    }

    async fn windowed(&self, query: Query) -> Result<Vec<WindowedValue<K, V>>> {
        let entries = self.store.query(query).await?;
        let decode = |(entry, window)| {
            self.decode(entry).map(|(key, value)| WindowedValue { key, window, value })
        };
        entries.iter().filter_map(|entry| Some((entry, entry.window?))).map(decode).collect()
    }
}
