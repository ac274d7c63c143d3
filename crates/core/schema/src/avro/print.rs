//! Prints a parsed Avro schema as text. A named type is written out where it is first used.
//!
//! None of the output formats is Avro's Parsing Canonical Form: they all keep docs, defaults,
//! aliases and unknown attributes.

use std::collections::{BTreeMap, BTreeSet};

use super::{AvroSchema, Field, Name, Naming, Node, NodeId, Primitive, Shape};
use crate::SchemaError;
use crate::limits::{MAX_DEPTH, too_deep};
use crate::value::{Object, Value};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    /// The schema text that the registry stores.
    Stored,
    /// The schema text as the registry stores it, but with attributes and aliases sorted, and each
    /// default converted to its field's type.
    Normalized,
    /// The first normalized form, in which names can conflict. Stored schemas may have it.
    FormerlyNormalized,
    /// The schema as the registry stores it, but with the definitions of referenced types inlined.
    Resolved,
}

/// Prints an Avro schema. Fails if the text would be nested too deeply, which a chain of named
/// types can cause even in a shallow source.
pub(crate) fn print(schema: &AvroSchema, form: Form) -> Result<String, SchemaError> {
    let mut printer = Printer::new(schema, form);
    let mut json = printer.node(schema.root, "", 0)?;

    // With inherited namespaces, this text would be unreadable or mean another schema.
    if form == Form::Normalized && printer.has_name_conflict() {
        printer = Printer { inherits_namespaces: false, ..Printer::new(schema, form) };
        json = printer.node(schema.root, "", 0)?;
    }

    if json.depth() > MAX_DEPTH { Err(too_deep()) } else { Ok(json.to_string()) }
}

type Members<'a> = Vec<(&'a str, Value)>;

struct Printer<'a> {
    schema: &'a AvroSchema,
    normalize: bool,
    /// The named types whose further uses are printed as a name instead of a full definition.
    written: BTreeSet<NodeId>,
    /// Whether a type in the null namespace gets the enclosing one, as in Confluent's normalized
    /// form, which cannot express a nested null namespace.
    inherits_namespaces: bool,
    /// The inherited namespaces, by the original names of their types.
    inherited: BTreeMap<&'a str, &'a str>,
    /// Whether a type is used outside the namespace that it has inherited.
    has_unresolved_use: bool,
}

impl<'a> Printer<'a> {
    fn new(schema: &'a AvroSchema, form: Form) -> Self {
        let normalize = matches!(form, Form::Normalized | Form::FormerlyNormalized);
        let written =
            if form == Form::Resolved { BTreeSet::new() } else { schema.referenced.clone() };

        Self {
            schema,
            normalize,
            written,
            inherits_namespaces: normalize,
            inherited: BTreeMap::new(),
            has_unresolved_use: false,
        }
    }

    /// Whether an inherited namespace has broken a reference, or given a type the name of another.
    fn has_name_conflict(&self) -> bool {
        let is_taken = |name: &Name| self.inherited.get(name.simple()) == Some(&name.namespace());
        let mut namings = self.schema.nodes.iter().filter_map(|node| node.naming.as_ref());

        self.has_unresolved_use || namings.any(|naming| is_taken(&naming.name))
    }

    fn node(&mut self, id: NodeId, enclosing: &'a str, depth: usize) -> Result<Value, SchemaError> {
        if depth > MAX_DEPTH {
            return Err(too_deep());
        }

        let node = &self.schema.nodes[id];
        let mut members = vec![("type", node.shape.type_name().into())];
        let mut namespace = enclosing;
        if let Some(naming) = &node.naming {
            if !self.written.insert(id) {
                let inherited = self.inherited.get(naming.name.0.as_str());
                self.has_unresolved_use |= inherited.is_some_and(|it| *it != enclosing);
                return Ok(relative_name(&naming.name, enclosing).into());
            }
            namespace = self.naming(naming, enclosing, &mut members);
        }

        match &node.shape {
            Shape::Primitive(primitive) if node.properties.is_empty() => {
                return Ok(primitive.name().into());
            }
            Shape::Primitive(_) => {}
            Shape::Array(items) => {
                members.push(("items", self.node(*items, namespace, depth + 1)?))
            }
            Shape::Map(values) => {
                members.push(("values", self.node(*values, namespace, depth + 1)?))
            }
            Shape::Union(branches) => {
                let branches =
                    branches.iter().map(|branch| self.node(*branch, namespace, depth + 1));
                return branches.collect::<Result<_, _>>().map(Value::Array);
            }
            Shape::Record(record) => {
                if record.is_error && !self.normalize {
                    members[0].1 = "error".into();
                }
                let fields =
                    record.fields.iter().map(|field| self.field(field, namespace, depth + 2));
                members.push(("fields", Value::Array(fields.collect::<Result<_, _>>()?)));
            }
            Shape::Enum { symbols, default } => {
                members.push((
                    "symbols",
                    Value::Array(symbols.iter().map(|it| it.as_str().into()).collect()),
                ));
                members.extend(default.as_deref().map(|default| ("default", default.into())));
            }
            Shape::Fixed(size) => members.push(("size", Value::Number(size.to_string()))),
        }

        self.properties(&node.properties, logical_attributes(node), &mut members);
        if let Some(naming) = &node.naming {
            self.type_aliases(naming, &mut members);
        }
        Ok(Value::Object(members.into_iter().collect()))
    }

    /// Prints the name of a named type, and returns the namespace for its nested types.
    fn naming(
        &mut self,
        naming: &'a Naming,
        enclosing: &'a str,
        members: &mut Members<'a>,
    ) -> &'a str {
        let inherits = self.inherits_namespaces && naming.name.namespace().is_empty();
        if inherits && !enclosing.is_empty() {
            self.inherited.insert(naming.name.simple(), enclosing);
        }

        let namespace = if inherits { enclosing } else { naming.name.namespace() };
        members.push(("name", naming.name.simple().into()));
        if namespace != enclosing {
            members.push(("namespace", namespace.into()));
        }
        let doc = naming.doc.as_deref().filter(|doc| !(self.normalize && doc.is_empty()));
        members.extend(doc.map(|doc| ("doc", doc.into())));
        namespace
    }

    fn type_aliases(&self, naming: &Naming, members: &mut Members<'a>) {
        let mut aliases: Vec<&Name> = naming.aliases.iter().collect();
        if self.normalize {
            aliases.sort();
        }
        let namespace = naming.name.namespace();
        let spell = |alias| relative_name(alias, namespace).into();
        if !aliases.is_empty() {
            members.push(("aliases", Value::Array(aliases.into_iter().map(spell).collect())));
        }
    }

    fn field(
        &mut self,
        field: &'a Field,
        namespace: &'a str,
        depth: usize,
    ) -> Result<Value, SchemaError> {
        let mut members = vec![
            ("name", field.name.as_str().into()),
            ("type", self.node(field.node, namespace, depth + 1)?),
        ];
        members.extend(field.doc.as_deref().map(|doc| ("doc", doc.into())));
        let default = match &field.default {
            Some(default) if self.normalize => self.normalized_default(default, field.node),
            default => default.clone(),
        };
        members.extend(default.map(|default| ("default", default)));
        members.extend(field.order.map(|order| ("order", order.into())));
        let mut aliases: Vec<&str> = field.aliases.iter().map(String::as_str).collect();
        if self.normalize {
            aliases.sort_unstable();
        }
        if !aliases.is_empty() {
            members.push(("aliases", Value::Array(aliases.into_iter().map(Value::from).collect())));
        }
        self.properties(&field.properties, &[], &mut members);
        Ok(Value::Object(members.into_iter().collect()))
    }

    /// Adds an Avro type's extra attributes to its JSON `members`. In the normalized form they are
    /// sorted by name, with those listed in `first` before the others.
    fn properties(&self, properties: &'a Object, first: &[&str], members: &mut Members<'a>) {
        let start = members.len();
        members.extend(properties.iter().map(|(name, value)| (name, value.clone())));
        if self.normalize {
            members[start..].sort_by_key(|(name, _)| (!first.contains(name), *name));
            members[start..].iter_mut().for_each(|(_, value)| value.sort());
        }
    }

    /// Converts a default value to its field's type; for a union, to the first branch. Like
    /// Confluent, this drops a number or a string that does not match the type.
    fn normalized_default(&self, default: &Value, id: NodeId) -> Option<Value> {
        let or_unchanged = |value: &Value, id: Option<NodeId>| {
            let mut value = id
                .and_then(|id| self.normalized_default(value, id))
                .unwrap_or_else(|| value.clone());
            value.sort();
            value
        };

        let shape = &self.schema.nodes[id].shape;
        match (default, shape) {
            (_, Shape::Union(branches)) => self.normalized_default(default, *branches.first()?),
            (Value::Null | Value::Bool(_), _) => Some(default.clone()),
            (Value::Number(digits), Shape::Primitive(Primitive::Float)) => {
                Some(Value::double(digits.parse::<f32>().ok()?.to_string().parse().ok()?))
            }
            (Value::Number(digits), Shape::Primitive(Primitive::Double)) => {
                digits.parse().ok().map(Value::double)
            }
            (Value::Number(_), Shape::Primitive(Primitive::Int | Primitive::Long)) => {
                default.as_integer::<i64>().map(|_| default.clone())
            }
            (Value::String(_), Shape::Primitive(Primitive::Null | Primitive::Boolean))
            | (Value::String(_), Shape::Primitive(Primitive::Int | Primitive::Long))
            | (Value::String(_), Shape::Array(_) | Shape::Map(_) | Shape::Record(_))
            | (Value::Number(_), _) => None,
            (Value::String(_), _) => Some(default.clone()),
            (Value::Array(items), _) => {
                let item_type = if let Shape::Array(id) = shape { Some(*id) } else { None };
                Some(Value::Array(items.iter().map(|item| or_unchanged(item, item_type)).collect()))
            }
            (Value::Object(object), _) => {
                let member_type = |name| match shape {
                    Shape::Map(id) => Some(*id),
                    Shape::Record(record) => record.field(name).map(|field| field.node),
                    _ => None,
                };
                let members = object
                    .iter_sorted()
                    .map(|(name, value)| (name, or_unchanged(value, member_type(name))));
                Some(Value::Object(members.collect()))
            }
        }
    }
}

/// The shortest spelling of `name` inside `namespace`.
fn relative_name<'a>(name: &'a Name, namespace: &str) -> &'a str {
    let simple = name.simple();
    let is_keyword = Primitive::from_name(simple).is_some()
        || ["record", "enum", "array", "map", "union", "fixed"].contains(&simple);
    if name.namespace() == namespace && !is_keyword { simple } else { &name.0 }
}

/// The attributes that define the logical type of a node. There are none if it is unknown or
/// invalid.
fn logical_attributes(node: &Node) -> &'static [&'static str] {
    let is_valid = match (node.properties.get_str("logicalType").unwrap_or_default(), &node.shape) {
        ("decimal", _) => return decimal_attributes(node).unwrap_or_default(),
        ("big-decimal", Shape::Primitive(Primitive::Bytes))
        | ("uuid", Shape::Primitive(Primitive::String) | Shape::Fixed(16))
        | ("duration", Shape::Fixed(12))
        | ("date" | "time-millis", Shape::Primitive(Primitive::Int))
        | ("time-micros", Shape::Primitive(Primitive::Long)) => true,
        (name, Shape::Primitive(Primitive::Long)) => matches!(
            name.strip_prefix("local-").unwrap_or(name),
            "timestamp-millis" | "timestamp-micros" | "timestamp-nanos"
        ),
        _ => false,
    };
    if is_valid { &["logicalType"] } else { &[] }
}

fn decimal_attributes(node: &Node) -> Option<&'static [&'static str]> {
    let max_precision = match node.shape {
        Shape::Primitive(Primitive::Bytes) => i32::MAX,
        Shape::Fixed(size) => ((8.0 * size as f64 - 1.0) * std::f64::consts::LOG10_2) as i32,
        _ => return None,
    };
    let precision: i32 = node.properties.get("precision")?.as_integer()?;
    let scale: i32 = node.properties.get("scale").map_or(Some(0), Value::as_integer)?;
    let attributes: &[&str] = if scale == 0 {
        &["logicalType", "precision"]
    } else {
        &["logicalType", "precision", "scale"]
    };
    ((1..=max_precision).contains(&precision) && (0..=precision).contains(&scale))
        .then_some(attributes)
}
