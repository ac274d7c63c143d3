//! The type-erased layer under the DSL, for programs that build a topology at run time, such as a
//! query planner.
//!
//! Keys and values are [`Value`]s, functions see nulls and whole records, and the caller names each
//! format. A mistake does not fail the call that makes it: [`Graph::build`] reports them all.
//!
//! ```
//! use headwater_topology::graph::{AnyFormat, AnyTopic, Formats, Graph, Value};
//! use headwater_topology::{TestDriver, Text};
//!
//! let formats = Formats { key: AnyFormat::new(Text), value: AnyFormat::new(Text) };
//! let mut graph = Graph::new("query");
//! let rows = graph.stream(&AnyTopic::new("in", formats.clone()));
//! let offsets = graph.transform(&rows, false, |mut record, out| {
//!     record.value = Some(Value::new(format!("offset {}", record.offset())));
//!     out.emit(record)
//! });
//! graph.sink(&offsets, &AnyTopic::new("out", formats));
//!
//! let mut test = TestDriver::new(graph.build()?);
//! test.send("in", "k", "v")?;
//! assert_eq!(test.read_values::<String>("out")?, ["offset 0"]);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod aggregate;
mod build;
mod changes;
mod join;
mod join_links;
mod partition;
mod stream;
mod table;
mod watermark;

use std::collections::BTreeMap;

pub use aggregate::{Aggregation, Regrouped, Windowing};
pub use changes::RowChange;
pub use table::GlobalTableId;

use crate::dataflow::{JoinLinks, Node, Operator, Source};
pub use crate::dataflow::{RecordFn, SourcePosition, TimestampExtractor, TimestampReader};
pub use crate::format::{AnyFormat, Formats, WindowedKeys};
use crate::id::{NodeId, StoreId};
use crate::operator::Sink;
pub use crate::operator::{Accumulator, Emitter, Initializer, JoinKind, Joiner, RowFn};
use crate::record::TopicId;
pub use crate::record::{AnyRecord, Headers, Value};
use crate::store::{Layout, Materialized, StoreSpec};
pub use crate::unusable::Refusal;

/// A source or sink topic of the application, with erased key and value types.
#[derive(Clone)]
pub struct AnyTopic {
    /// The topic name.
    pub name: String,
    /// The topic's key and value formats.
    pub formats: Formats,
    /// The timestamp extractor for records read from the topic.
    pub extractor: Option<TimestampExtractor>,
    /// The partitioner for records written to the topic. Its result is taken modulo the number of
    /// partitions.
    pub partitioner: Option<RecordFn<u32>>,
}

impl AnyTopic {
    /// Describes a topic that uses the records' own timestamps and is partitioned by key.
    pub fn new(name: &str, formats: Formats) -> AnyTopic {
        AnyTopic { name: name.to_owned(), formats, extractor: None, partitioner: None }
    }
}

/// A stream or a table in a [`Graph`].
#[derive(Clone)]
pub struct Flow {
    /// The format for storing or repartitioning keys. An operator that may change the keys clears
    /// it.
    pub key_format: Option<AnyFormat>,
    /// The format for storing or repartitioning values. An operator that may change the values
    /// clears it.
    pub value_format: Option<AnyFormat>,
    node: NodeId,
    /// Whether the keys may have changed, so that the records are no longer partitioned by key.
    key_changed: bool,
    /// For a windowed table: the functions that convert its windowed keys, and how long a window
    /// stays open after its end.
    windows: Option<(WindowedKeys, i64)>,
}

impl Flow {
    fn new(node: NodeId, formats: Option<Formats>) -> Flow {
        let (key_format, value_format) =
            formats.map(|formats| (formats.key, formats.value)).unzip();
        Flow { key_format, value_format, node, key_changed: false, windows: None }
    }

    /// The output of the operator `node`, which keeps this stream's key and value formats.
    fn at(&self, node: NodeId) -> Flow {
        Flow { node, ..self.clone() }
    }

    /// Returns the output stream or table of an operator `node` that changes only the values. The
    /// key format carries over, and the value format becomes unknown.
    fn keys_at(&self, node: NodeId) -> Flow {
        Flow { value_format: None, ..self.at(node) }
    }
}

/// Whether a graph node is a stream or a table, and the parent tables from which a table without a
/// store computes its rows and old values.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Stream,
    /// A table with no parent table from which its rows could be computed.
    Root,
    Mapped(NodeId),
    Suppressed(NodeId),
    Joined(NodeId, NodeId),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum TopicKind {
    User,
    Repartition {
        partitions: Option<i32>,
    },
    /// Not a real topic: only a name that is passed to serializers, formed from the given topic's
    /// name and a suffix.
    Subject(TopicId),
}

struct DraftTopic {
    /// The topic name; for a repartition topic, without the application id.
    name: String,
    kind: TopicKind,
    formats: Option<Formats>,
}

struct DraftStore {
    options: Materialized,
    /// The store's description. Its names and its subtopology are set by `build`.
    spec: StoreSpec,
}

/// A topology under construction.
#[derive(Default)]
pub struct Graph {
    application_id: String,
    nodes: Vec<Node>,
    roles: Vec<Role>,
    sources: Vec<Source>,
    topics: Vec<DraftTopic>,
    stores: Vec<DraftStore>,
    global_stores: Vec<StoreSpec>,
    /// The sink operators that write to repartition topics. They are added to their graph nodes
    /// later, once it is known whether they may drop records with null keys.
    repartition_sinks: Vec<(NodeId, Sink)>,
    /// The left and outer stream join nodes. They need records with null keys, so upstream
    /// repartitioning must not drop those.
    need_null_keys: Vec<NodeId>,
    /// The table nodes whose updates must include the key's previous value as well as the new one.
    need_old: Vec<NodeId>,
    /// The tables whose updates should include the key's previous value, but only if that needs no
    /// additional state store.
    want_old: Vec<NodeId>,
    /// Pairs of an operator node and a table node in which that operator looks up rows.
    lookups: Vec<(NodeId, NodeId)>,
    /// The tables that are a side of a join of tables.
    joined_tables: Vec<NodeId>,
    /// The versioning requirements to check when the topology is built: a table, its minimum
    /// history retention (`None` if it must not be versioned), and the error message.
    versioning: Vec<(NodeId, Option<i64>, String)>,
    copartitioned: Vec<(NodeId, NodeId)>,
    renames: BTreeMap<String, String>,
    uses_watermarks: bool,
    /// Whether [`Graph::build`] enables watermarks if a window follows a repartition.
    pub(crate) infers_watermarks: bool,
    /// Whether a record without a key is unusable for an aggregation or a table, and is kept by a
    /// repartition. Otherwise they drop it.
    pub(crate) requires_keys: bool,
    /// Whether the runtime may take over the expiry of the changelogs of windows.
    pub(crate) may_purge_changelogs: bool,
    /// Whether windows follow watermarks even if their records were not repartitioned.
    always_uses_watermarks: bool,
    default_partitions: Option<i32>,
    mistakes: Vec<String>,
}

impl Graph {
    /// Creates an empty graph. The application id is used as the group id and as the prefix of
    /// internal topics.
    pub fn new(application_id: &str) -> Graph {
        Graph { application_id: application_id.to_owned(), ..Graph::default() }
    }

    /// Gives a store or a repartition topic (without the application id) another name, such as one
    /// that Kafka Streams generated.
    pub fn rename(&mut self, name: &str, new_name: &str) {
        self.renames.insert(name.to_owned(), new_name.to_owned());
    }

    /// Sets the partition count of repartition topics that have no explicit count and are not
    /// joined with a user's topic. By default the count follows the source topics, and the
    /// application fails when they get more partitions.
    pub fn default_partitions(&mut self, count: i32) {
        self.default_partitions = Some(count);
    }

    pub(crate) fn mistake(&mut self, sentence: String) {
        if !self.mistakes.contains(&sentence) {
            self.mistakes.push(sentence);
        }
    }

    fn next_node(&self) -> NodeId {
        NodeId(self.nodes.len())
    }

    fn add(
        &mut self,
        label: &'static str,
        role: Role,
        parents: &[NodeId],
        operator: impl Operator + 'static,
    ) -> NodeId {
        self.add_boxed(label, role, parents, Box::new(operator))
    }

    fn add_boxed(
        &mut self,
        label: &'static str,
        role: Role,
        parents: &[NodeId],
        operator: Box<dyn Operator>,
    ) -> NodeId {
        let id = self.next_node();
        parents.iter().for_each(|parent| self.nodes[parent.0].children.push(id));
        self.roles.push(role);
        self.nodes.push(Node {
            id,
            label,
            operator,
            children: Vec::new(),
            store: None,
            other_stores: Vec::new(),
            writes: None,
            send_old: false,
            versioned: false,
            joins: JoinLinks::default(),
        });
        id
    }

    fn add_topic(&mut self, name: String, kind: TopicKind, formats: Option<Formats>) -> TopicId {
        self.topics.push(DraftTopic { name, kind, formats });
        TopicId(self.topics.len() as u32 - 1)
    }

    fn user_topic(&mut self, topic: &AnyTopic) -> TopicId {
        match self
            .topics
            .iter()
            .position(|known| known.kind == TopicKind::User && known.name == topic.name)
        {
            Some(index) => TopicId(index as u32),
            None => {
                self.add_topic(topic.name.clone(), TopicKind::User, Some(topic.formats.clone()))
            }
        }
    }

    fn add_store(&mut self, options: Materialized, layout: Layout, formats: Formats) -> StoreId {
        let name = &options.name;
        if options.history_ms.is_some() && !matches!(layout, Layout::Versioned { .. }) {
            self.mistake(format!(
                "The store \"{name}\" cannot be versioned; only tables without windows can."
            ));
        }
        if options.retention_ms.is_some() && !matches!(layout, Layout::Segmented(_)) {
            self.mistake(format!(
                "The store \"{name}\" has no windows, so it cannot have a retention."
            ));
        }
        self.stores.push(DraftStore { spec: new_spec(&options, layout, formats), options });
        StoreId(self.stores.len() - 1)
    }

    fn add_internal_store(
        &mut self,
        options: Materialized,
        layout: Layout,
        formats: Formats,
    ) -> StoreId {
        let store = self.add_store(options, layout, formats);
        self.stores[store.0].spec.internal = true;
        store
    }

    /// Returns a key or value format, or records a build error if it is unknown. `user` names what
    /// needs it, such as `The store "x"`.
    fn require(&mut self, format: &Option<AnyFormat>, part: crate::Part, user: &str) -> AnyFormat {
        format.clone().unwrap_or_else(|| {
            self.mistake(format!(
                "{user} needs a format for its {part}s. Call with_{part}_format() before it."
            ));
            AnyFormat::raw()
        })
    }

    fn formats(&mut self, flow: &Flow, user: &str) -> Formats {
        let key = self.require(&flow.key_format, crate::Part::Key, user);
        Formats { key, value: self.require(&flow.value_format, crate::Part::Value, user) }
    }
}

fn new_spec(options: &Materialized, layout: Layout, formats: Formats) -> StoreSpec {
    StoreSpec {
        name: options.name.clone(),
        changelog: None,
        in_memory: options.in_memory,
        subtopology: None,
        layout,
        formats,
        internal: false,
        cached: options.cached && !matches!(layout, Layout::Versioned { .. }),
        caches_new_keys: options.caches_new_keys,
        suffix_bytes: options.suffix_bytes,
        topic: String::new(),
        changelog_id: None,
        emitter: None,
        windowed_keys: None,
        follows_watermarks: false,
        join_margin_ms: 0,
        purges_changelog: options.purges_changelog && matches!(layout, Layout::Segmented(_)),
        may_purge_changelog: false,
    }
}

fn key_value_layout(options: &Materialized) -> Layout {
    options.history_ms.map_or(Layout::KeyValue, |history_ms| Layout::Versioned { history_ms })
}
