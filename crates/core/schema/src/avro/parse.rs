//! Parses an Avro schema's JSON into a graph of types. Illegal names and defaults are accepted
//! here, because old registries stored them.

use std::collections::{BTreeMap, BTreeSet};

use super::{AvroSchema, Field, Name, Naming, Node, NodeId, Primitive, Record, Shape};
use crate::SchemaError;
use crate::error::Quoted;
use crate::limits::{Budget, MAX_NAME_BYTES};
use crate::parameters::Dependency;
use crate::value::number::through_double;
use crate::value::{self, Object, Value};

const TYPE_ATTRIBUTES: &[&str] = &[
    "type",
    "name",
    "namespace",
    "doc",
    "aliases",
    "fields",
    "symbols",
    "items",
    "values",
    "size",
];
const FIELD_ATTRIBUTES: &[&str] = &["name", "type", "doc", "default", "order", "aliases"];

pub(crate) fn parse(
    text: &str,
    dependencies: &[Dependency<'_>],
) -> Result<AvroSchema, SchemaError> {
    let mut parser = Parser {
        nodes: Vec::new(),
        by_name: BTreeMap::new(),
        undefined: BTreeSet::new(),
        open: Vec::new(),
        unresolvable: None,
        redefinitions: Vec::new(),
        name_bytes: Budget::new(MAX_NAME_BYTES),
    };
    let referenced = dependencies
        .iter()
        .map(|dependency| {
            parser.document(dependency.text).map_err(|error| error.in_reference(dependency.name))
        })
        .collect::<Result<_, _>>()?;
    let root = parser.document(text)?;
    super::records::assign_logical_types(&mut parser.nodes);
    Ok(AvroSchema { nodes: parser.nodes, root, referenced, unresolvable: parser.unresolvable })
}

struct Parser {
    nodes: Vec<Node>,
    by_name: BTreeMap<Name, NodeId>,
    /// The types whose name was used before any definition.
    undefined: BTreeSet<NodeId>,
    /// The stack of Avro record types whose first definition is still being parsed.
    open: Vec<NodeId>,
    unresolvable: Option<NodeId>,
    /// Repeated definitions of named Avro types. Each is compared with the type's first definition
    /// after that has been fully parsed.
    redefinitions: Vec<(NodeId, Node)>,
    name_bytes: Budget,
}

impl Parser {
    fn document(&mut self, text: &str) -> Result<NodeId, SchemaError> {
        let mut json = value::parse(text)?;
        json.map_numbers(&through_double);
        let root = self.schema(&json, "")?;
        if let Some(id) = self.undefined.first() {
            let name = Quoted(self.nodes[*id].branch_name());
            return Err(SchemaError::invalid(format!(
                "The type {name} is not defined: define it in the schema or add a reference to it"
            )));
        }
        for (id, second) in std::mem::take(&mut self.redefinitions) {
            if !self.same_definition(&self.nodes[id], &second) {
                let name = Quoted(second.branch_name());
                return Err(SchemaError::invalid(format!(
                    "The type {name} has two different definitions"
                )));
            }
        }
        Ok(root)
    }

    fn schema(&mut self, json: &Value, namespace: &str) -> Result<NodeId, SchemaError> {
        let object = match json {
            Value::Object(object) => object,
            Value::String(name) => return self.type_by_name(name, namespace),
            Value::Array(branches) => return self.union(branches, namespace),
            other => {
                let found = other.to_string();
                return Err(SchemaError::invalid(format!(
                    "Expected an Avro type, found {}",
                    Quoted(&found)
                )));
            }
        };

        let shape = match required(object, "A type", "type", "a string", Value::as_str)? {
            kind @ ("record" | "error" | "enum" | "fixed") => {
                return self.named(kind, object, namespace);
            }
            "array" => Shape::Array(
                self.schema(required(object, "An array", "items", "a type", Some)?, namespace)?,
            ),
            "map" => Shape::Map(
                self.schema(required(object, "A map", "values", "a type", Some)?, namespace)?,
            ),
            name => match Primitive::from_name(name) {
                Some(primitive) => Shape::Primitive(primitive),
                None => return self.type_by_name(name, namespace),
            },
        };

        Ok(self.add(shape, properties(object, |name| TYPE_ATTRIBUTES.contains(&name))))
    }

    fn add(&mut self, shape: Shape, properties: Object) -> NodeId {
        self.nodes.push(Node { shape, naming: None, properties, logical: None });
        self.nodes.len() - 1
    }

    fn name(&mut self, name: &str, namespace: &str) -> Result<Name, SchemaError> {
        let name = Name::new(name, namespace);
        self.name_bytes.spend(name.0.len())?;
        Ok(name)
    }

    /// Returns the node of a named type, adding an unresolved node if the name has not been seen
    /// yet.
    fn declare(&mut self, name: &Name) -> NodeId {
        if let Some(id) = self.by_name.get(name) {
            return *id;
        }
        let id = self.add(Shape::Record(Record::default()), Object::default());
        self.nodes[id].naming =
            Some(Box::new(Naming { name: name.clone(), doc: None, aliases: Vec::new() }));
        self.by_name.insert(name.clone(), id);
        self.undefined.insert(id);
        id
    }

    /// Resolves a type name. An unqualified name is looked up in the enclosing namespace, then in
    /// the null namespace.
    fn type_by_name(&mut self, name: &str, namespace: &str) -> Result<NodeId, SchemaError> {
        if let Some(primitive) = Primitive::from_name(name) {
            return Ok(self.add(Shape::Primitive(primitive), Object::default()));
        }
        let qualified = self.name(name, namespace)?;
        let defined =
            |name: &Name| self.by_name.get(name).copied().filter(|id| !self.undefined.contains(id));
        if let Some(id) = defined(&qualified) {
            return Ok(id);
        }
        let in_null_namespace = defined(&Name::new(name, ""));
        self.unresolvable =
            self.unresolvable.or(in_null_namespace.filter(|id| self.open.contains(id)));
        Ok(in_null_namespace.unwrap_or_else(|| self.declare(&qualified)))
    }

    fn union(&mut self, branches: &[Value], namespace: &str) -> Result<NodeId, SchemaError> {
        let mut ids = Vec::new();
        for branch in branches {
            if branch.as_array().is_some() {
                return Err(SchemaError::invalid("A union cannot be a branch of another union"));
            }
            ids.push(self.schema(branch, namespace)?);
        }
        let mut seen = BTreeSet::new();
        if let Some(name) =
            ids.iter().map(|id| self.nodes[*id].branch_name()).find(|name| !seen.insert(*name))
        {
            return Err(SchemaError::invalid(format!(
                "A union has the type {} twice",
                Quoted(name)
            )));
        }
        Ok(self.add(Shape::Union(ids), Object::default()))
    }

    fn named(
        &mut self,
        kind: &str,
        object: &Object,
        namespace: &str,
    ) -> Result<NodeId, SchemaError> {
        let (owner, naming) = self.naming(kind, object, namespace)?;

        let id = self.declare(&naming.name);
        let is_first = self.undefined.remove(&id);
        self.open.extend(is_first.then_some(id));

        let shape = match kind {
            "enum" => enumeration(object, &owner)?,
            "fixed" => {
                let size = |size: &Value| usize::try_from(size.as_integer::<i32>()?).ok();
                Shape::Fixed(required(object, &owner, "size", "a non-negative integer", size)?)
            }
            _ => self.record(object, &owner, naming.name.namespace(), kind == "error")?,
        };
        let properties = properties(object, |name| {
            TYPE_ATTRIBUTES.contains(&name) || kind == "enum" && name == "default"
        });
        let node = Node { shape, naming: Some(naming), properties, logical: None };

        if is_first {
            self.open.pop();
            self.nodes[id] = node;
        } else {
            self.redefinitions.push((id, node));
        }
        Ok(id)
    }

    /// Parses the name and aliases of a named type. Also returns a description of the type for
    /// error messages.
    fn naming(
        &mut self,
        kind: &str,
        object: &Object,
        namespace: &str,
    ) -> Result<(String, Box<Naming>), SchemaError> {
        let name = required(object, &format!("Every {kind}"), "name", "a string", Value::as_str)?;
        let name = self.name(name, object.get_str("namespace").unwrap_or(namespace))?;
        let owner = format!("The {kind} {}", Quoted(&name.0));
        if Primitive::from_name(&name.0).is_some() {
            return Err(SchemaError::invalid(format!("{owner} has the name of a primitive type")));
        }
        let aliases = aliases(object, &owner, |alias| self.name(alias, name.namespace()))?;
        Ok((
            owner,
            Box::new(Naming { name, doc: object.get_str("doc").map(str::to_owned), aliases }),
        ))
    }

    fn record(
        &mut self,
        object: &Object,
        owner: &str,
        namespace: &str,
        is_error: bool,
    ) -> Result<Shape, SchemaError> {
        let mut record = Record { is_error, ..Record::default() };
        for field in required(object, owner, "fields", "an array", Value::as_array)? {
            let named = field.as_object().and_then(|field| Some((field, field.get_str("name")?)));
            let (field, name) = named.ok_or_else(|| {
                SchemaError::invalid(format!("{owner} has a field without a name"))
            })?;
            if record.positions.insert(name.to_owned(), record.fields.len()).is_some() {
                return Err(SchemaError::invalid(format!(
                    "{owner} has the field {} twice",
                    Quoted(name)
                )));
            }
            record.fields.push(self.field(field, name, namespace)?);
        }
        Ok(Shape::Record(record))
    }

    fn field(
        &mut self,
        object: &Object,
        name: &str,
        namespace: &str,
    ) -> Result<Field, SchemaError> {
        let owner = format!("The field {}", Quoted(name));
        let node = self.schema(required(object, &owner, "type", "a type", Some)?, namespace)?;
        let is_floating = matches!(
            self.nodes[node].shape,
            Shape::Primitive(Primitive::Float | Primitive::Double)
        );
        let default = object.get("default").map(|default| {
            let number = default.as_str().filter(|_| is_floating).and_then(parse_java_double);
            number.map_or_else(|| default.clone(), Value::double)
        });
        Ok(Field {
            name: name.to_owned(),
            node,
            doc: object.get_str("doc").map(str::to_owned),
            default,
            order: order(object, &owner)?,
            aliases: aliases(object, &owner, |alias| Ok(alias.to_owned()))?,
            properties: properties(object, |name| FIELD_ATTRIBUTES.contains(&name)),
        })
    }

    /// Whether two definitions of a named type agree. Docs, aliases and the default of an enum may
    /// differ.
    fn same_definition(&self, a: &Node, b: &Node) -> bool {
        let same_type = |a: &NodeId, b: &NodeId| {
            let (left, right) = (&self.nodes[*a], &self.nodes[*b]);
            a == b
                || left.naming.is_none()
                    && right.naming.is_none()
                    && self.same_definition(left, right)
        };
        let same_field = |(a, b): (&Field, &Field)| {
            (&a.name, &a.default, a.order, &a.properties)
                == (&b.name, &b.default, b.order, &b.properties)
                && same_type(&a.node, &b.node)
        };
        a.properties == b.properties
            && match (&a.shape, &b.shape) {
                (Shape::Array(a), Shape::Array(b)) | (Shape::Map(a), Shape::Map(b)) => {
                    same_type(a, b)
                }
                (Shape::Union(a), Shape::Union(b)) => {
                    a.len() == b.len() && a.iter().zip(b).all(|(a, b)| same_type(a, b))
                }
                (Shape::Record(a), Shape::Record(b)) => {
                    a.fields.len() == b.fields.len()
                        && a.fields.iter().zip(&b.fields).all(same_field)
                }
                (Shape::Enum { symbols: a, .. }, Shape::Enum { symbols: b, .. }) => a == b,
                (a, b) => a == b,
            }
    }
}

fn required<'a, T>(
    object: &'a Object,
    owner: &str,
    attribute: &str,
    expected: &str,
    read: impl Fn(&'a Value) -> Option<T>,
) -> Result<T, SchemaError> {
    let missing = || {
        SchemaError::invalid(format!("{owner} needs the attribute '{attribute}' with {expected}"))
    };
    object.get(attribute).and_then(read).ok_or_else(missing)
}

fn strings(json: &Value) -> Option<Vec<&str>> {
    json.as_array()?.iter().map(Value::as_str).collect()
}

fn properties(object: &Object, is_defined: impl Fn(&str) -> bool) -> Object {
    object
        .iter()
        .filter(|(name, _)| !is_defined(name))
        .map(|(name, value)| (name, value.clone()))
        .collect()
}

/// The aliases in the order written, each once.
fn aliases<T: Clone + Ord>(
    object: &Object,
    owner: &str,
    mut convert: impl FnMut(&str) -> Result<T, SchemaError>,
) -> Result<Vec<T>, SchemaError> {
    let written = object.get("aliases").map_or(Some(Vec::new()), strings);
    let written = written.ok_or_else(|| {
        SchemaError::invalid(format!("{owner} has aliases that are not an array of strings"))
    })?;
    let mut aliases = written.into_iter().map(&mut convert).collect::<Result<Vec<_>, _>>()?;
    let mut seen = BTreeSet::new();
    aliases.retain(|alias| seen.insert(alias.clone()));
    Ok(aliases)
}

fn order(field: &Object, owner: &str) -> Result<Option<&'static str>, SchemaError> {
    match field
        .get("order")
        .map(|order| order.as_str().unwrap_or_default().to_ascii_lowercase())
        .as_deref()
    {
        None | Some("ascending") => Ok(None),
        Some("descending") => Ok(Some("descending")),
        Some("ignore") => Ok(Some("ignore")),
        Some(_) => Err(SchemaError::invalid(format!(
            "{owner} has an order other than ascending, descending or ignore"
        ))),
    }
}

fn enumeration(object: &Object, owner: &str) -> Result<Shape, SchemaError> {
    let symbols = required(object, owner, "symbols", "an array of strings", strings)?;
    let mut seen = BTreeSet::new();
    if let Some(symbol) = symbols.iter().find(|symbol| !seen.insert(**symbol)) {
        return Err(SchemaError::invalid(format!(
            "{owner} has the symbol {} twice",
            Quoted(symbol)
        )));
    }
    let default = object.get_str("default");
    if let Some(default) = default.filter(|default| !seen.contains(default)) {
        let default = Quoted(default);
        return Err(SchemaError::invalid(format!(
            "{owner} has the default {default}, which is not one of its symbols"
        )));
    }
    Ok(Shape::Enum {
        symbols: symbols.into_iter().map(str::to_owned).collect(),
        default: default.map(str::to_owned),
    })
}

/// Parses a number in Java's syntax. The default of a `float` or `double` field may be such a
/// string, so that it can be `NaN` or `Infinity`.
fn parse_java_double(text: &str) -> Option<f64> {
    let text = text.trim();
    match text.trim_start_matches(['+', '-']) {
        "NaN" | "Infinity" => text.parse().ok(),
        unsigned if unsigned.starts_with(char::is_alphabetic) => None,
        _ => text.strip_suffix(['f', 'F', 'd', 'D']).unwrap_or(text).parse().ok(),
    }
}
