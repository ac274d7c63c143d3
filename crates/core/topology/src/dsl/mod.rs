//! The typed streams DSL. Streams and tables are `Copy` handles into a [`Builder`], so chaining
//! operators does not produce nested generic types.

mod grouped;
mod stream;
mod stream_join;
mod table;
mod topic;

use std::any::TypeId;
use std::cell::RefCell;
use std::marker::PhantomData;
use std::time::Duration;

pub use grouped::{Cogroup, GroupedStream, GroupedTable, SessionStream, WindowedStream};
pub use stream::Stream;
pub use table::{GlobalTable, Table};
pub use topic::Topic;

use crate::error::BuildError;
use crate::format::{AnyFormat, Bytes, Format, Formats, Number, Text};
use crate::graph::{Flow, Graph};
use crate::processor::{KeyValueStore, SessionStore, WindowStore};
use crate::record::Data;
use crate::store::Materialized;
use crate::topology::Topology;

/// Collects the operators of an application (Java's `StreamsBuilder`). Mistakes are reported by
/// [`Builder::build`].
///
/// A stream keeps its key and value serialization formats from one operator to the next. If an
/// operator changes a type, the new type's default format applies: [`Text`] for `String`, [`Bytes`]
/// for `Vec<u8>`, [`Number`] for numbers, or the one set with [`Builder::default_format`].
pub struct Builder(RefCell<Draft>);

struct Draft {
    graph: Graph,
    flows: Vec<Flow>,
    /// The default serialization formats of Rust types. Later entries take precedence.
    default_formats: Vec<AnyFormat>,
}

impl Builder {
    /// Creates an empty topology builder. The application id is used as the group id and as the
    /// prefix of internal topics.
    pub fn new(application_id: &str) -> Builder {
        let default_formats = vec![
            AnyFormat::new(Text),
            AnyFormat::new(Bytes),
            AnyFormat::new::<i16>(Number),
            AnyFormat::new::<i32>(Number),
            AnyFormat::new::<i64>(Number),
            AnyFormat::new::<f32>(Number),
            AnyFormat::new::<f64>(Number),
        ];
        let mut graph = Graph::new(application_id);
        graph.infers_watermarks = true;
        graph.requires_keys = true;
        graph.may_purge_changelogs = true;
        Builder(RefCell::new(Draft { graph, flows: Vec::new(), default_formats }))
    }

    /// Enables event-time watermarks for every topology; see [`Graph::use_watermarks`]. Windows
    /// after a repartition have them anyway. This call also changes the format of repartition
    /// topics, so an application can neither add nor remove it later.
    pub fn use_watermarks(&self) {
        self.graph(Graph::use_watermarks);
    }

    /// Closes the windows after a repartition by the largest timestamp of any upstream task, as
    /// Kafka Streams does. Much of a backlog is then dropped as late.
    pub fn without_watermarks(&self) {
        self.graph(|graph| graph.infers_watermarks = false);
    }

    /// Lets aggregations, tables and repartitions drop the records without a key, as Kafka Streams
    /// does. Otherwise such a record fails an aggregation or a table.
    pub fn drop_null_keys(&self) {
        self.graph(|graph| graph.requires_keys = false);
    }

    /// Sets the format of a type for the operators that are added from now on.
    pub fn default_format<T: Data>(&self, format: impl Format<T>) {
        self.0.borrow_mut().default_formats.push(AnyFormat::new(format));
    }

    /// Reads a topic as a stream. To use it in several places, copy the stream.
    pub fn stream<K: Data, V: Data>(&self, topic: &Topic<K, V>) -> Stream<'_, K, V> {
        Stream::new(self.handle(self.graph(|graph| graph.stream(topic.erased()))))
    }

    /// Reads a topic as a table: the last value of each key.
    pub fn table<K: Data, V: Data>(
        &self,
        store: impl Into<Materialized>,
        topic: &Topic<K, V>,
    ) -> Table<'_, K, V> {
        self.stream(topic).to_table(store)
    }

    /// Reads all partitions of a topic into a table that every instance keeps in full.
    pub fn global_table<K: Data, V: Data>(
        &self,
        store: impl Into<Materialized>,
        topic: &Topic<K, V>,
    ) -> GlobalTable<'_, K, V> {
        let store = store.into();
        GlobalTable::new(self, self.graph(|graph| graph.global_table(topic.erased(), store)))
    }

    /// Adds a key-value store for processors.
    pub fn key_value_store<K: Data, V: Data>(
        &self,
        store: impl Into<Materialized>,
        key: impl Format<K>,
        value: impl Format<V>,
    ) -> KeyValueStore<K, V> {
        let store = store.into();
        let formats = formats(key, value);
        KeyValueStore(self.graph(|graph| graph.key_value_store(store, formats)), PhantomData)
    }

    /// Adds a window store for processors. It needs a [`Materialized::retention`].
    pub fn window_store<K: Data, V: Data>(
        &self,
        store: Materialized,
        size: Duration,
        key: impl Format<K>,
        value: impl Format<V>,
    ) -> WindowStore<K, V> {
        WindowStore(
            self.graph(|graph| graph.window_store(store, formats(key, value), Some(size))),
            PhantomData,
        )
    }

    /// Adds a session store for processors. It needs a [`Materialized::retention`].
    pub fn session_store<K: Data, V: Data>(
        &self,
        store: Materialized,
        key: impl Format<K>,
        value: impl Format<V>,
    ) -> SessionStore<K, V> {
        SessionStore(
            self.graph(|graph| graph.window_store(store, formats(key, value), None)),
            PhantomData,
        )
    }

    /// Gives a store or a repartition topic (without the application id) another name, such as one
    /// that Kafka Streams generated.
    pub fn rename(&self, name: &str, new_name: &str) {
        self.graph(|graph| graph.rename(name, new_name));
    }

    /// Builds the topology, or returns a message for each error in it.
    pub fn build(self) -> Result<Topology, BuildError> {
        self.0.into_inner().graph.build()
    }

    /// Modifies the operator graph. `change` must not call user code, which could use this builder.
    fn graph<T>(&self, change: impl FnOnce(&mut Graph) -> T) -> T {
        change(&mut self.0.borrow_mut().graph)
    }

    fn handle(&self, flow: Flow) -> Handle<'_> {
        let flows = &mut self.0.borrow_mut().flows;
        flows.push(flow);
        Handle { app: self, index: flows.len() - 1 }
    }

    /// The serialization format for a type: `previous` if it is for that type, otherwise the type's
    /// default format.
    fn format_of(&self, type_id: TypeId, previous: Option<AnyFormat>) -> Option<AnyFormat> {
        let defaults = &self.0.borrow().default_formats;
        previous.iter().chain(defaults.iter().rev()).find(|format| format.is_for(type_id)).cloned()
    }
}

fn formats<K: Data, V: Data>(key: impl Format<K>, value: impl Format<V>) -> Formats {
    Formats { key: AnyFormat::new(key), value: AnyFormat::new(value) }
}

/// A reference to a stream or table in the topology builder, without its key and value types.
#[derive(Clone, Copy)]
struct Handle<'a> {
    app: &'a Builder,
    index: usize,
}

impl<'a> Handle<'a> {
    fn flow(self) -> Flow {
        self.app.0.borrow().flows[self.index].clone()
    }

    /// Returns the dataflow of `other`, the second input of a join or merge. If it belongs to a
    /// different builder, which is a build error, returns this handle's dataflow as a substitute.
    fn flow_of(self, other: Handle<'_>) -> Flow {
        if self.is_with(other.app) { other.flow() } else { self.flow() }
    }

    fn is_with(self, app: &Builder) -> bool {
        let same = std::ptr::eq(self.app, app);
        if !same {
            self.app.graph(|graph| {
                graph.mistake("Streams or tables of two builders are combined.".to_owned())
            });
        }
        same
    }

    /// Adds an operator whose results have keys `K` and values `V`.
    fn then<K: Data, V: Data>(self, add: impl FnOnce(&mut Graph, &Flow) -> Flow) -> Handle<'a> {
        let input = self.flow();
        let result = self.app.graph(|graph| add(graph, &input));
        self.typed(input, result, TypeId::of::<K>(), TypeId::of::<V>())
    }

    fn typed(self, input: Flow, mut result: Flow, key: TypeId, value: TypeId) -> Handle<'a> {
        result.key_format = self.app.format_of(key, result.key_format.or(input.key_format));
        result.value_format = self.app.format_of(value, result.value_format.or(input.value_format));
        self.app.handle(result)
    }

    fn with(self, change: impl FnOnce(&mut Flow)) -> Handle<'a> {
        let mut flow = self.flow();
        change(&mut flow);
        self.app.handle(flow)
    }
}

/// Implements `Clone` and `Copy` without bounds on the types of keys and values.
macro_rules! copy {
    ($($name:ident),*) => {$(
        impl<K, V> Clone for $name<'_, K, V> {
            fn clone(&self) -> Self {
                *self
            }
        }

        impl<K, V> Copy for $name<'_, K, V> {}
    )*};
}

copy!(Stream, Table, GlobalTable, GroupedStream, WindowedStream, SessionStream);
