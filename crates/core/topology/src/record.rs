//! The record types of a topology: statically typed records for processors and tests, and
//! type-erased ones for internal use.

use std::any::{Any, type_name};
use std::sync::Arc;

/// The types that can be a record's key or value.
pub trait Data: Any + Clone + Send + Sync {}

impl<T: Any + Clone + Send + Sync> Data for T {}

/// A record header: its name and its value.
pub type Header = (String, Option<Vec<u8>>);

/// A record with all its parts, as processors and tests see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record<K, V> {
    /// The key, unless it is null.
    pub key: Option<K>,
    /// The value; `None` is a tombstone.
    pub value: Option<V>,
    /// The record timestamp, in milliseconds since 1970.
    pub timestamp: i64,
    /// The headers in their order.
    pub headers: Vec<Header>,
}

impl<K, V> Record<K, V> {
    /// A record with a key and a value, and without headers.
    pub fn new(key: impl Into<K>, value: impl Into<V>, timestamp: i64) -> Self {
        Record { key: Some(key.into()), value: Some(value.into()), timestamp, headers: Vec::new() }
    }

    /// A record that deletes a key.
    pub fn tombstone(key: impl Into<K>, timestamp: i64) -> Self {
        Record { key: Some(key.into()), value: None, timestamp, headers: Vec::new() }
    }
}

/// A key or a value of any type. Clones share it, and it is copied only when a shared one is
/// modified or unwrapped.
///
/// # Panics
/// The methods that name a type panic if the value has another one. The typed DSL rules that out.
#[derive(Clone)]
pub struct Value(Arc<dyn Any + Send + Sync>);

impl Value {
    /// Wraps a key or value, erasing its type.
    pub fn new<T: Data>(value: T) -> Value {
        Value(Arc::new(value))
    }

    /// Borrows the wrapped value as a `T`.
    pub fn get<T: Data>(&self) -> &T {
        self.0.downcast_ref().unwrap_or_else(|| wrong_type(type_name::<T>()))
    }

    /// Mutably borrows the wrapped value as a `T`, copying it first if it is shared.
    pub fn get_mut<T: Data>(&mut self) -> &mut T {
        if Arc::strong_count(&self.0) > 1 {
            *self = Value::new(self.get::<T>().clone());
        }
        let unique = Arc::get_mut(&mut self.0).expect("a value has no weak references");
        unique.downcast_mut().unwrap_or_else(|| wrong_type(type_name::<T>()))
    }

    /// Returns the wrapped value as a `T`, copying it if it is shared.
    pub fn take<T: Data>(self) -> T {
        Arc::unwrap_or_clone(self.0.downcast().unwrap_or_else(|_| wrong_type(type_name::<T>())))
    }

    pub(crate) fn as_any(&self) -> &dyn Any {
        &*self.0
    }
}

#[cold]
fn wrong_type(expected: &str) -> ! {
    panic!("a key or value in the topology is not of the type {expected}")
}

/// The headers of a record. Clones share them, and an empty list needs no allocation.
#[derive(Clone, Default)]
pub struct Headers(Option<Arc<Vec<Header>>>);

impl Headers {
    /// The headers in their order.
    pub fn as_slice(&self) -> &[Header] {
        self.0.as_deref().map_or(&[], Vec::as_slice)
    }

    pub(crate) fn into_vec(self) -> Vec<Header> {
        self.0.map(Arc::unwrap_or_clone).unwrap_or_default()
    }

    pub(crate) fn byte_size(&self) -> usize {
        self.as_slice()
            .iter()
            .map(|(name, value)| name.len() + value.as_ref().map_or(0, Vec::len))
            .sum()
    }
}

impl From<Vec<Header>> for Headers {
    fn from(headers: Vec<Header>) -> Headers {
        Headers((!headers.is_empty()).then(|| Arc::new(headers)))
    }
}

/// Identifies a topic by its index in the topology's list of topics.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TopicId(pub u32);

/// The position of the input record that caused a record.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Origin {
    pub topic: Option<TopicId>,
    pub partition: i32,
    pub offset: i64,
}

impl Origin {
    /// The origin of a record that a punctuation emits, which has no input record.
    pub const NONE: Origin = Origin { topic: None, partition: -1, offset: -1 };
}

/// A record of a stream, or an update of a table, with erased types.
#[derive(Clone)]
pub struct AnyRecord {
    /// The key, unless it is null.
    pub key: Option<Value>,
    /// The value; `None` is a tombstone.
    pub value: Option<Value>,
    /// The record timestamp, in milliseconds since 1970.
    pub timestamp: i64,
    /// The record headers.
    pub headers: Headers,
    /// The row before this update, if an operator downstream needs it.
    pub(crate) old: Option<Value>,
    /// False if this is an out-of-order update of a versioned table, which already has a newer
    /// version for the key.
    pub(crate) latest: bool,
    pub(crate) origin: Origin,
}

impl AnyRecord {
    pub(crate) fn new(
        key: Option<Value>,
        value: Option<Value>,
        timestamp: i64,
        origin: Origin,
    ) -> AnyRecord {
        AnyRecord {
            key,
            value,
            timestamp,
            headers: Headers::default(),
            old: None,
            latest: true,
            origin,
        }
    }

    /// A synthetic input record for output that is triggered by time and not by a record.
    pub(crate) fn timer(timestamp: i64) -> AnyRecord {
        AnyRecord::new(None, None, timestamp, Origin::NONE)
    }

    /// Creates a record with a new key and value, and with this record's timestamp, headers and
    /// origin.
    #[must_use]
    pub fn with(&self, key: Option<Value>, value: Option<Value>) -> AnyRecord {
        AnyRecord {
            headers: self.headers.clone(),
            ..AnyRecord::new(key, value, self.timestamp, self.origin)
        }
    }

    /// The partition of the input record from which this record was derived; −1 if a punctuation
    /// produced it.
    pub fn partition(&self) -> i32 {
        self.origin.partition
    }

    /// The offset of the input record that caused this one; −1 for a punctuation.
    pub fn offset(&self) -> i64 {
        self.origin.offset
    }

    pub(crate) fn typed_key<K: Data>(&self) -> Option<&K> {
        self.key.as_ref().map(Value::get)
    }

    pub(crate) fn typed_value<V: Data>(&self) -> Option<&V> {
        self.value.as_ref().map(Value::get)
    }

    pub(crate) fn into_typed<K: Data, V: Data>(self) -> Record<K, V> {
        Record {
            key: self.key.map(Value::take),
            value: self.value.map(Value::take),
            timestamp: self.timestamp,
            headers: self.headers.into_vec(),
        }
    }

    pub(crate) fn from_typed<K: Data, V: Data>(record: Record<K, V>, origin: Origin) -> AnyRecord {
        let key = record.key.map(Value::new);
        let value = record.value.map(Value::new);
        AnyRecord {
            headers: record.headers.into(),
            ..AnyRecord::new(key, value, record.timestamp, origin)
        }
    }
}

/// A row of a table with the timestamp of its last update.
#[derive(Clone)]
pub(crate) struct Row {
    pub value: Value,
    pub timestamp: i64,
}
