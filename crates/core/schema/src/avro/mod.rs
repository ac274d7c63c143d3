//! Avro schemas, with the behaviour of Apache Avro 1.12 for Java, which Confluent's registry uses.
//!
//! A parsed Avro schema is a graph of type nodes, stored in one vector. A named type has a single
//! node however often it is used; any other type has one node per occurrence.

mod compatibility;
mod outline;
mod parse;
mod print;
pub(crate) mod records;
mod tags;
mod validate;
pub(crate) mod view;

use std::collections::{BTreeMap, BTreeSet};

use crate::error::Quoted;
use crate::value::{Object, Value};

pub(crate) use compatibility::incompatibilities;
pub(crate) use outline::outline;
pub(crate) use parse::parse;
pub(crate) use print::{Form, print};
pub(crate) use tags::walk_entities;
pub(crate) use validate::{validate, validate_normalized};

/// Identifies a type within an Avro schema by its index in [`AvroSchema::nodes`].
type NodeId = usize;

#[derive(Debug)]
pub(crate) struct AvroSchema {
    nodes: Vec<Node>,
    root: NodeId,
    /// The top-level types of the referenced schemas. The schema text that the registry stores has
    /// only their names, not their definitions.
    referenced: BTreeSet<NodeId>,
    /// A recursive record type that Avro 1.12 cannot resolve, although older versions could: it is
    /// in the null namespace, and a nested type in another namespace refers to it.
    unresolvable: Option<NodeId>,
}

#[derive(Debug)]
struct Node {
    shape: Shape,
    /// The name and aliases of a record, enum or fixed type; `None` for other types.
    naming: Option<Box<Naming>>,
    /// Attributes that Avro does not define for this type, including those of logical types.
    properties: Object,
    /// Set once the whole schema is parsed.
    logical: Option<records::Logical>,
}

#[derive(Debug, PartialEq)]
enum Shape {
    Primitive(Primitive),
    Array(NodeId),
    Map(NodeId),
    Union(Vec<NodeId>),
    Record(Record),
    Enum { symbols: Vec<String>, default: Option<String> },
    Fixed(usize),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Primitive {
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
}

#[derive(Debug)]
struct Naming {
    name: Name,
    doc: Option<String>,
    aliases: Vec<Name>,
}

/// The full name of an Avro type, including its namespace.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Name(String);

#[derive(Debug, Default, PartialEq)]
struct Record {
    is_error: bool,
    fields: Vec<Field>,
    /// Positions in `fields` by name.
    positions: BTreeMap<String, usize>,
}

#[derive(Debug, PartialEq)]
struct Field {
    name: String,
    node: NodeId,
    doc: Option<String>,
    default: Option<Value>,
    /// The field's sort order, `descending` or `ignore`; `None` is ascending.
    order: Option<&'static str>,
    aliases: Vec<String>,
    properties: Object,
}

impl Primitive {
    fn from_name(name: &str) -> Option<Self> {
        [
            Self::Null,
            Self::Boolean,
            Self::Int,
            Self::Long,
            Self::Float,
            Self::Double,
            Self::Bytes,
            Self::String,
        ]
        .into_iter()
        .find(|primitive| primitive.name() == name)
    }

    fn name(self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Boolean => "boolean",
            Self::Int => "int",
            Self::Long => "long",
            Self::Float => "float",
            Self::Double => "double",
            Self::Bytes => "bytes",
            Self::String => "string",
        }
    }
}

impl Name {
    /// Builds an Avro full name. `namespace` is used only if `name` has no dot; an empty one means
    /// the null namespace.
    fn new(name: &str, namespace: &str) -> Self {
        let (namespace, name) = name.rsplit_once('.').unwrap_or((namespace, name));
        Self(if namespace.is_empty() { name.to_owned() } else { format!("{namespace}.{name}") })
    }

    fn simple(&self) -> &str {
        self.0.rsplit_once('.').map_or(&self.0, |(_, simple)| simple)
    }

    fn namespace(&self) -> &str {
        self.0.rsplit_once('.').map_or("", |(namespace, _)| namespace)
    }
}

impl Record {
    fn field(&self, name: &str) -> Option<&Field> {
        self.positions.get(name).map(|position| &self.fields[*position])
    }
}

impl Shape {
    fn type_name(&self) -> &'static str {
        match self {
            Self::Primitive(primitive) => primitive.name(),
            Self::Array(_) => "array",
            Self::Map(_) => "map",
            Self::Union(_) => "union",
            Self::Record(_) => "record",
            Self::Enum { .. } => "enum",
            Self::Fixed(_) => "fixed",
        }
    }
}

impl Node {
    /// The name that identifies the type as a branch of a union.
    fn branch_name(&self) -> &str {
        self.naming.as_ref().map_or(self.shape.type_name(), |naming| &naming.name.0)
    }

    /// Describes the type for an error message: `int`, or `record 'a.B'`.
    fn describe(&self) -> String {
        match &self.naming {
            Some(naming) => format!("{} {}", self.shape.type_name(), Quoted(&naming.name.0)),
            None => self.shape.type_name().to_owned(),
        }
    }
}
