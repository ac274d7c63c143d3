//! JSON Schema, drafts 4 to 2020-12.
//!
//! The stored text is the JSON without white space. For comparisons a schema becomes a graph in
//! which every node has one kind of constraint: `{"type":"string","enum":["a"]}` is the `allOf` of
//! a string and an enum. Confluent's rules are defined on that graph.

mod build;
mod compatibility;
mod outline;
mod pattern;
pub(crate) mod records;
mod references;
mod tags;

use std::collections::{BTreeMap, BTreeSet};

use crate::SchemaError;
use crate::parameters::Dependency;
use crate::value::number::through_big_decimal;
use crate::value::{self, Value};

pub(crate) use compatibility::incompatibilities;
pub(crate) use outline::outline;
pub(crate) use tags::walk_entities;

/// A position in [`JsonSchema::nodes`].
type NodeId = usize;

#[derive(Debug)]
pub(crate) struct JsonSchema {
    nodes: Vec<Node>,
    root: NodeId,
    /// The error for the first invalid keyword or unresolved `$ref`, if any. The parsed schema
    /// omits the invalid part.
    defect: Option<SchemaError>,
}

#[derive(Debug, Default)]
struct Node {
    shape: Shape,
    has_default: bool,
    /// Whether the subschema has Kafka Connect's `"connect.type":"bytes"`. Such schemas exist with
    /// different JSON types, so two of them are compatible even if their types differ.
    is_connect_bytes: bool,
}

#[derive(Debug, Default)]
enum Shape {
    /// The schema `true` or `{}`, which accepts every value.
    #[default]
    Anything,
    /// The schema `false`, which accepts no value.
    Nothing,
    Null,
    Boolean,
    String(Box<StringRules>),
    Number(Box<NumberRules>),
    Object(Box<ObjectRules>),
    Array(Box<ArrayRules>),
    /// The values of `enum`, as JSON with sorted members.
    Enum(BTreeSet<String>),
    Const(String),
    Not(NodeId),
    /// A schema with `if`, `then` and `else`. Compatibility checks do not compare these keywords.
    Conditional,
    Combined(Combinator, Vec<NodeId>),
    Ref(NodeId),
    /// A `$ref` whose target is not available, with its URI.
    External(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Combinator {
    All,
    Any,
    One,
}

/// A lower and an upper bound.
#[derive(Clone, Copy, Debug, Default)]
struct Bounds {
    min: Option<f64>,
    max: Option<f64>,
}

#[derive(Debug)]
struct StringRules {
    length: Bounds,
    pattern: Option<String>,
}

#[derive(Debug)]
struct NumberRules {
    is_integer: bool,
    inclusive: Bounds,
    exclusive: Bounds,
    multiple_of: Option<f64>,
}

#[derive(Debug)]
struct ObjectRules {
    properties: BTreeMap<String, NodeId>,
    pattern_properties: BTreeMap<String, NodeId>,
    additional: Additional,
    required: BTreeSet<String>,
    dependent_required: BTreeMap<String, BTreeSet<String>>,
    dependent_schemas: BTreeMap<String, NodeId>,
    count: Bounds,
}

#[derive(Debug)]
struct ArrayRules {
    /// The schema of all items.
    items: Option<NodeId>,
    /// The positional (tuple) schemas of an array: the first schema applies to the first item, and
    /// so on.
    tuple: Vec<NodeId>,
    additional: Additional,
    count: Bounds,
    contains: Bounds,
    is_unique: bool,
}

/// The constraint on properties or items that have no schema of their own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Additional {
    Allowed,
    Forbidden,
    Matching(NodeId),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Draft {
    V4,
    V6,
    V7,
    V2019,
    V2020,
}

impl JsonSchema {
    /// Parses a JSON Schema, and also returns the text that the registry stores.
    pub fn parse(
        text: &str,
        dependencies: &[Dependency<'_>],
    ) -> Result<(String, Self), SchemaError> {
        let root = parse_document(text)?;
        let schema = build::build(&root, &parse_dependencies(dependencies)?)?;
        Ok((root.to_string(), schema))
    }

    pub fn validate(&self) -> Result<(), SchemaError> {
        self.defect.clone().map_or(Ok(()), Err)
    }
}

/// The normal form: the stored text with the members of all objects sorted.
pub(crate) fn normalize(stored: &str) -> Result<String, SchemaError> {
    let mut document = parse_document(stored)?;
    document.sort();
    Ok(document.to_string())
}

fn parse_dependencies<'a>(
    dependencies: &[Dependency<'a>],
) -> Result<Vec<(&'a str, Value)>, SchemaError> {
    let parse = |dependency: &Dependency<'a>| {
        let document =
            parse_document(dependency.text).map_err(|error| error.in_reference(dependency.name))?;
        Ok((dependency.name, document))
    };
    dependencies.iter().map(parse).collect()
}

fn parse_document(text: &str) -> Result<Value, SchemaError> {
    let mut document = value::parse_first(text)?;
    document.map_numbers(&through_big_decimal);
    Ok(document)
}

impl Draft {
    /// The draft of a `$schema` URI.
    fn from_uri(uri: &str) -> Option<Self> {
        let uri = uri.strip_prefix("http://").or_else(|| uri.strip_prefix("https://"))?;
        match uri.strip_prefix("json-schema.org/")?.trim_end_matches('#') {
            "schema" | "draft-04/schema" => Some(Self::V4),
            "draft-06/schema" => Some(Self::V6),
            "draft-07/schema" => Some(Self::V7),
            "draft/2019-09/schema" => Some(Self::V2019),
            "draft/2020-12/schema" => Some(Self::V2020),
            _ => None,
        }
    }

    fn id_keyword(self) -> &'static str {
        if self == Self::V4 { "id" } else { "$id" }
    }
}

impl Combinator {
    fn keyword(self) -> &'static str {
        match self {
            Self::All => "allOf",
            Self::Any => "anyOf",
            Self::One => "oneOf",
        }
    }
}

impl Shape {
    /// Describes the kind of value that the subschema accepts, such as "a string", for messages.
    /// Subschemas with different descriptions count as different types.
    fn name(&self) -> &'static str {
        match self {
            Self::Anything => "any value",
            Self::Nothing => "no value",
            Self::Null => "null",
            Self::Boolean => "a boolean",
            Self::String(_) => "a string",
            Self::Number(_) => "a number",
            Self::Object(_) => "an object",
            Self::Array(_) => "an array",
            Self::Enum(_) => "an enum",
            Self::Const(_) => "a constant",
            Self::Not(_) => "a negation",
            Self::Conditional => "a conditional",
            Self::Combined(..) => "a combination of types or constraints",
            Self::Ref(_) | Self::External(_) => "an unresolved reference",
        }
    }
}
