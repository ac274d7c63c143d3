//! The options of a store, and its description in a built topology.

use std::any::Any;
use std::collections::BTreeMap;
use std::time::Duration;

use super::layout::{Layout, Segmented, Shape, StoreKey};
use crate::error::Result;
use crate::format::{Field, Formats, Part, WindowedKeys};
use crate::id::NodeId;
use crate::record::{Data, Value};
use crate::window::{Window, to_ms};

/// The name and the options of a store. A `&str` converts into one with the defaults: on disk,
/// cached, with a changelog.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Materialized {
    pub(crate) name: String,
    pub(crate) in_memory: bool,
    pub(crate) cached: bool,
    pub(crate) caches_new_keys: bool,
    pub(crate) suffix_bytes: Option<usize>,
    pub(crate) logged: bool,
    pub(crate) retention_ms: Option<i64>,
    pub(crate) original_retention_ms: Option<i64>,
    pub(crate) history_ms: Option<i64>,
    pub(crate) purges_changelog: bool,
    pub(crate) changelog_configs: BTreeMap<String, String>,
}

impl Materialized {
    /// The default options for a store. Its name is used in queries, and is part of its changelog
    /// topic's name.
    pub fn new(name: impl Into<String>) -> Self {
        Materialized {
            name: name.into(),
            in_memory: false,
            cached: true,
            caches_new_keys: true,
            suffix_bytes: None,
            logged: true,
            retention_ms: None,
            original_retention_ms: None,
            history_ms: None,
            purges_changelog: false,
            changelog_configs: BTreeMap::new(),
        }
    }

    /// Keeps the store in memory, so each start restores it from the changelog.
    #[must_use]
    pub fn in_memory(self) -> Self {
        Materialized { in_memory: true, ..self }
    }

    /// Disables the record cache, so that every update is emitted and written to the changelog
    /// immediately.
    #[must_use]
    pub fn without_cache(self) -> Self {
        Materialized { cached: false, ..self }
    }

    /// For a processor's key-value store: caches an entry only once it is read. Most keys of a
    /// large table are written once, and would only displace those that change often.
    #[doc(hidden)]
    #[must_use]
    pub fn without_caching_new_keys(self) -> Self {
        Materialized { caches_new_keys: false, ..self }
    }

    /// Promises that every key in a range of
    /// [`first_entries`](crate::KeyValueStore::first_entries) has this many bytes after the prefix.
    /// The store can then know that a prefix has no entries.
    #[doc(hidden)]
    #[must_use]
    pub fn suffix_bytes(self, bytes: usize) -> Self {
        Materialized { suffix_bytes: Some(bytes), ..self }
    }

    /// Writes no changelog, so the state is lost when its task moves.
    #[must_use]
    pub fn without_changelog(self) -> Self {
        Materialized { logged: false, ..self }
    }

    /// Sets how long, in stream time, the store retains windows, so that closed windows can still
    /// be queried.
    #[must_use]
    pub fn retention(self, retention: Duration) -> Self {
        Materialized { retention_ms: Some(to_ms(retention)), ..self }
    }

    /// Keeps the layout and the changelog settings that the store of an aggregation or a join had
    /// with this retention, so that an application with state can lengthen it by up to a day.
    #[doc(hidden)]
    #[must_use]
    pub fn original_retention(self, retention: Duration) -> Self {
        Materialized { original_retention_ms: Some(to_ms(retention)), ..self }
    }

    /// Makes the store versioned: it keeps each row's past versions for `history`, so that joins
    /// see the row as of a record's timestamp. Updates older than that are dropped.
    #[must_use]
    pub fn versioned(self, history: Duration) -> Self {
        Materialized { history_ms: Some(to_ms(history)), ..self }
    }

    /// For a store with windows: creates the changelog without a time limit. The application
    /// deletes its records as the store expires them. Without this option, an instance removes the
    /// limit itself, for which it needs ALTER_CONFIGS on the changelog.
    #[must_use]
    pub fn purge_changelog(self) -> Self {
        Materialized { purges_changelog: true, ..self }
    }

    /// Sets a topic configuration of the changelog.
    #[must_use]
    pub fn changelog_config(mut self, name: &str, value: &str) -> Self {
        self.changelog_configs.insert(name.to_owned(), value.to_owned());
        self
    }

    /// Whether the options leave open when the records of a changelog with windows are deleted.
    pub(crate) fn has_default_expiry(&self) -> bool {
        let configs = &self.changelog_configs;
        !self.purges_changelog
            && !configs.contains_key("retention.ms")
            && configs.get("cleanup.policy").is_none_or(|policy| policy.contains("delete"))
    }

    /// Copies these store options for an operator's internal store, with `suffix` appended to the
    /// name and caching disabled.
    pub(crate) fn internal(&self, suffix: &str) -> Materialized {
        Materialized { name: format!("{}{suffix}", self.name), cached: false, ..self.clone() }
    }
}

impl From<&str> for Materialized {
    fn from(name: &str) -> Self {
        Materialized::new(name)
    }
}

impl From<String> for Materialized {
    fn from(name: String) -> Self {
        Materialized::new(name)
    }
}

/// Which queries a store supports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum StoreKind {
    /// One value for each key.
    KeyValue,
    /// A versioned key-value store, which keeps earlier values of each key by timestamp.
    Versioned,
    /// One value for each key and window.
    Window,
    /// One value for each key and session.
    Session,
    /// The private state of a join or a suppression, which cannot be queried.
    Internal,
}

/// The definition of a state store in a topology, including its name, changelog topic and
/// serialization formats.
#[derive(Clone)]
pub struct StoreSpec {
    /// The store's name, unique in the topology.
    pub name: String,
    /// The changelog topic from which the store is restored.
    pub changelog: Option<String>,
    /// Whether the store is configured to be kept in memory.
    pub in_memory: bool,
    /// The subtopology that owns the store; `None` for a global store.
    pub subtopology: Option<usize>,
    pub(crate) layout: Layout,
    pub(crate) formats: Formats,
    pub(crate) internal: bool,
    pub(crate) cached: bool,
    pub(crate) caches_new_keys: bool,
    pub(crate) suffix_bytes: Option<usize>,
    /// The topic name passed to the store's serializers: that of the changelog, even if logging is
    /// disabled.
    pub(crate) topic: String,
    /// The index of the store's changelog among the topics that the topology writes, if the store
    /// has one.
    pub(crate) changelog_id: Option<usize>,
    /// The table node from which the store's record cache emits updates.
    pub(crate) emitter: Option<NodeId>,
    /// The functions that convert between `Windowed` keys and their key and window parts; `None`
    /// unless the store belongs to a windowed table.
    pub(crate) windowed_keys: Option<WindowedKeys>,
    /// Whether the store's retention is measured from the task's watermark.
    pub(crate) follows_watermarks: bool,
    /// How long a join of streams reads records past the retention. Its window includes both ends,
    /// so a record that is exactly one retention period old can still be matched.
    pub(crate) join_margin_ms: i64,
    /// Whether the application deletes expired changelog records, instead of the broker.
    pub(crate) purges_changelog: bool,
    pub(crate) may_purge_changelog: bool,
}

impl std::fmt::Debug for StoreSpec {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("StoreSpec").field("name", &self.name).field("layout", &self.layout).finish()
    }
}

impl StoreSpec {
    /// The kind of store, which determines the queries that it supports.
    pub fn kind(&self) -> StoreKind {
        match self.layout {
            _ if self.internal => StoreKind::Internal,
            Layout::KeyValue => StoreKind::KeyValue,
            Layout::Versioned { .. } => StoreKind::Versioned,
            Layout::Segmented(Segmented { shape: Shape::Window { .. }, .. }) => StoreKind::Window,
            Layout::Segmented(Segmented { shape: Shape::Session, .. }) => StoreKind::Session,
        }
    }

    /// The changelog, if the topology declares it with a time limit that the application has not
    /// chosen. The runtime should remove that limit, and delete the expired records itself.
    pub fn changelog_with_default_expiry(&self) -> Option<&String> {
        self.changelog.as_ref().filter(|_| self.may_purge_changelog)
    }

    /// Serializes a key, without a window. The result also determines the key's partition.
    pub fn encode_key<K: Data>(&self, key: &K) -> Result<Vec<u8>> {
        self.formats.key.expect::<K>(Part::Key, &self.name)?;
        self.formats.key.to_vec(Field::key(&self.topic), key)
    }

    /// Deserializes the key of an [`Entry`](crate::Entry).
    pub fn decode_key<K: Data>(&self, bytes: &[u8]) -> Result<K> {
        self.formats.key.expect::<K>(Part::Key, &self.name)?;
        self.read_key(bytes).map(Value::take)
    }

    /// Deserializes the value of an [`Entry`](crate::Entry).
    pub fn decode_value<V: Data>(&self, bytes: &[u8]) -> Result<V> {
        self.formats.value.expect::<V>(Part::Value, &self.name)?;
        self.read_value(bytes).map(Value::take)
    }

    pub(crate) fn read_key(&self, bytes: &[u8]) -> Result<Value> {
        self.formats.key.read(Field::key(&self.topic), bytes)
    }

    pub(crate) fn read_value(&self, bytes: &[u8]) -> Result<Value> {
        self.formats.value.read(Field::value(&self.topic), bytes)
    }

    pub(crate) fn write_value(&self, value: &Value, out: &mut Vec<u8>) -> Result<()> {
        self.formats.value.write(Field::value(&self.topic), value.as_any(), out)
    }

    /// Serializes a key without a window into `out`.
    pub(crate) fn fill_key(&self, key: &dyn Any, out: &mut StoreKey) -> Result<()> {
        out.fill(self.layout, |bytes| self.formats.key.write(Field::key(&self.topic), key, bytes))
    }

    /// Serializes a key of this store's table into `out`.
    pub(crate) fn fill_table_key(&self, key: &Value, out: &mut StoreKey) -> Result<()> {
        let Some(keys) = self.windowed_keys else { return self.fill_key(key.as_any(), out) };
        let (key, window) = (keys.split)(key);
        self.fill_key(key, out)?;
        out.set_window(self.segmented(), window);
        Ok(())
    }

    /// Deserializes a store key into the table's key, including its window. The inverse of
    /// [`StoreSpec::fill_table_key`].
    pub(crate) fn table_key(&self, stored: &[u8]) -> Result<Value> {
        let Layout::Segmented(layout) = self.layout else {
            return self.read_key(&stored[self.layout.prefix_len()..]);
        };
        Ok(self.windowed(self.read_key(layout.split(stored).0)?, layout.window(stored)))
    }

    pub(crate) fn windowed(&self, key: Value, window: Window) -> Value {
        (self.windowed_keys.expect("the store of a windowed table").join)(key, window)
    }

    pub(crate) fn segmented(&self) -> Segmented {
        let Layout::Segmented(layout) = self.layout else { panic!("{} has no windows", self.name) };
        layout
    }

    /// How long after their retention has ended a table with caching can still read its windows.
    /// This mimics Kafka Streams, which applies retention to the underlying store but not to the
    /// cache. It affects results: without a grace period, a session expires 1 ms before the last
    /// time at which a record can extend it.
    pub(crate) fn cache_margin_ms(&self) -> i64 {
        match self.layout {
            Layout::Segmented(layout) if self.cached && self.emitter.is_some() => {
                2 * layout.segment_ms()
            }
            _ => 0,
        }
    }

    pub(crate) fn has_sessions(&self) -> bool {
        matches!(self.layout, Layout::Segmented(Segmented { shape: Shape::Session, .. }))
    }
}
