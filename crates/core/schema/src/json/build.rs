//! Builds the graph of a JSON Schema for compatibility checks. Subschemas go through a queue, so
//! neither nesting nor `$ref` causes recursion.
//!
//! This is not validation against the meta-schema: as with Confluent, a keyword needs the right
//! JSON type and no more, so `"maxLength": -1` passes.

use std::collections::{BTreeMap, BTreeSet};

use super::references::{Location, Resolver};
use super::{
    Additional, ArrayRules, Bounds, Combinator, Draft, JsonSchema, Node, NodeId, NumberRules,
    ObjectRules, Shape, StringRules, pattern,
};
use crate::SchemaError;
use crate::error::Quoted;
use crate::limits::{Budget, Exhausted, MAX_STEPS};
use crate::value::Value;

pub fn build(root: &Value, documents: &[(&str, Value)]) -> Result<JsonSchema, SchemaError> {
    let (resolver, root) = Resolver::new(root, documents)?;
    let mut graph = Graph {
        resolver,
        nodes: Vec::new(),
        by_address: BTreeMap::new(),
        queue: Vec::new(),
        defect: None,
        budget: Budget::new(MAX_STEPS),
    };
    let root = graph.schedule(root);
    while let Some((id, location)) = graph.queue.pop() {
        let at = graph.resolver.enter(&location)?;
        graph.nodes[id] = Subschema { graph: &mut graph, at }.node()?;
    }
    Ok(JsonSchema { nodes: graph.nodes, root, defect: graph.defect })
}

struct Graph<'a> {
    resolver: Resolver<'a>,
    nodes: Vec<Node>,
    /// Maps the memory address of a JSON value to the schema node built from it. The map is only
    /// used for lookups, so the order of addresses does not affect results.
    by_address: BTreeMap<*const Value, NodeId>,
    queue: Vec<(NodeId, Location<'a>)>,
    defect: Option<SchemaError>,
    budget: Budget,
}

impl<'a> Graph<'a> {
    fn add(&mut self, shape: Shape) -> NodeId {
        self.nodes.push(Node { shape, ..Node::default() });
        self.nodes.len() - 1
    }

    /// Returns the graph node id for a subschema. A subschema that was not seen before is queued to
    /// be built later.
    fn schedule(&mut self, location: Location<'a>) -> NodeId {
        let address = std::ptr::from_ref(location.value);
        if let Some(id) = self.by_address.get(&address) {
            return *id;
        }
        let id = self.add(Shape::Anything);
        self.by_address.insert(address, id);
        self.queue.push((id, location));
        id
    }

    /// Serializes a JSON value with sorted members, so that equal values give equal strings.
    fn key(&mut self, value: &Value) -> Result<String, Exhausted> {
        let mut sorted = value.clone();
        sorted.sort();
        let key = sorted.to_string();
        self.budget.spend_on_text(key.len()).map(|()| key)
    }
}

/// Reads the keywords of one subschema.
struct Subschema<'g, 'a> {
    graph: &'g mut Graph<'a>,
    at: Location<'a>,
}

impl<'a> Subschema<'_, 'a> {
    fn refuse(&mut self, message: impl FnOnce() -> String) {
        self.graph.defect.get_or_insert_with(|| SchemaError::invalid(message()));
    }

    fn is_modern(&self) -> bool {
        self.at.draft >= Draft::V2019
    }

    fn get(&self, keyword: &str) -> Option<&'a Value> {
        self.at.value.as_object()?.get(keyword)
    }

    fn has_any(&self, keywords: &[&str]) -> bool {
        keywords.iter().any(|keyword| self.get(keyword).is_some())
    }

    /// Reads a JSON Schema keyword. If `read` rejects its value, the error is recorded and the
    /// keyword counts as absent.
    fn read<T>(
        &mut self,
        keyword: &str,
        expected: &str,
        read: impl FnOnce(&'a Value) -> Option<T>,
    ) -> Option<T> {
        let value = self.get(keyword)?;
        let result = read(value);
        if result.is_none() {
            self.refuse(|| {
                format!(
                    "The keyword '{keyword}' must be {expected}, not {}",
                    Quoted(&value.to_string())
                )
            });
        }
        result
    }

    fn string(&mut self, keyword: &str) -> Option<&'a str> {
        self.read(keyword, "a string", Value::as_str)
    }

    fn boolean(&mut self, keyword: &str) -> Option<bool> {
        self.read(keyword, "true or false", |value| {
            if let Value::Bool(flag) = value { Some(*flag) } else { None }
        })
    }

    fn bounds(&mut self, min: &str, max: &str) -> Bounds {
        Bounds {
            min: self.read(min, "a number", as_number),
            max: self.read(max, "a number", as_number),
        }
    }

    fn counts(&mut self, min: &str, max: &str) -> Bounds {
        let integer = |value| as_number(value).filter(|number| number.fract() == 0.0);
        Bounds {
            min: self.read(min, "an integer", integer),
            max: self.read(max, "an integer", integer),
        }
    }

    fn child(&mut self, value: &'a Value) -> NodeId {
        self.graph.schedule(self.at.child(value))
    }

    fn schema(&mut self, keyword: &str) -> Option<NodeId> {
        let is_schema = |value: &&Value| matches!(value, Value::Object(_) | Value::Bool(_));
        let value = self.read(keyword, "a schema", |value| Some(value).filter(is_schema))?;
        Some(self.child(value))
    }

    fn schema_list(&mut self, keyword: &str) -> Vec<NodeId> {
        let items = self.read(keyword, "an array of schemas", Value::as_array).unwrap_or_default();
        items.iter().map(|item| self.child(item)).collect()
    }

    fn members(&mut self, keyword: &str) -> Vec<(&'a str, &'a Value)> {
        self.read(keyword, "an object", Value::as_object)
            .map_or_else(Vec::new, |object| object.iter().collect())
    }

    fn schema_map(&mut self, keyword: &str) -> BTreeMap<String, NodeId> {
        self.members(keyword)
            .into_iter()
            .map(|(name, value)| (name.to_owned(), self.child(value)))
            .collect()
    }

    fn node(mut self) -> Result<Node, Exhausted> {
        let shape = match self.at.value {
            Value::Object(_) => {
                let mut parts = self.parts()?;
                if parts.len() > 1 {
                    self.combine(Combinator::All, parts)
                } else {
                    parts.pop().unwrap_or_default()
                }
            }
            Value::Bool(true) => Shape::Anything,
            Value::Bool(false) => Shape::Nothing,
            other => {
                self.refuse(|| {
                    format!(
                        "A schema must be an object or a boolean, not {}",
                        Quoted(&other.to_string())
                    )
                });
                Shape::Anything
            }
        };

        for annotation in [self.at.draft.id_keyword(), "title", "description"] {
            self.string(annotation);
        }

        Ok(Node {
            shape,
            // In the newer JSON Schema drafts, treat `"default": null` as no default, as Confluent
            // does.
            has_default: self
                .get("default")
                .is_some_and(|default| *default != Value::Null || !self.is_modern()),
            is_connect_bytes: self.get("connect.type").and_then(Value::as_str) == Some("bytes"),
        })
    }

    fn combine(&mut self, combinator: Combinator, shapes: Vec<Shape>) -> Shape {
        Shape::Combined(combinator, shapes.into_iter().map(|shape| self.graph.add(shape)).collect())
    }

    /// Splits a subschema into one part for each kind of constraint.
    fn parts(&mut self) -> Result<Vec<Shape>, Exhausted> {
        let mut parts = Vec::new();
        if let Some(reference) = self.string("$ref") {
            parts.push(self.reference(reference)?);
            // Up to JSON Schema draft 7, the sibling keywords of a `$ref` are ignored.
            if !self.is_modern() {
                return Ok(parts);
            }
        }

        if self.is_modern() {
            // In the newer JSON Schema drafts, validate `$defs` even if nothing refers to them, as
            // Confluent does.
            self.schema_map("$defs");
            if let Some(reference) =
                self.string("$dynamicRef").or_else(|| self.string("$recursiveRef"))
            {
                parts.push(self.reference(reference)?);
            }
        }

        if let Some(values) = self.read("enum", "an array", Value::as_array) {
            parts.push(Shape::Enum(
                values.iter().map(|value| self.graph.key(value)).collect::<Result<_, _>>()?,
            ));
        }
        if let Some(value) = self.get("const").filter(|_| self.at.draft > Draft::V4) {
            parts.push(Shape::Const(self.graph.key(value)?));
        }

        for combinator in [Combinator::All, Combinator::Any, Combinator::One] {
            parts.extend(self.combination(combinator)?);
        }
        parts.extend(self.schema("not").map(Shape::Not));
        if self.at.draft >= Draft::V7
            && ["if", "then", "else"].map(|keyword| self.schema(keyword)) != [None; 3]
        {
            parts.push(Shape::Conditional);
        }

        self.typed_parts(&mut parts);
        Ok(parts)
    }

    fn reference(&mut self, reference: &str) -> Result<Shape, Exhausted> {
        if let Some(target) = self.graph.resolver.resolve(&self.at.base, reference)? {
            return Ok(Shape::Ref(self.graph.schedule(target)));
        }
        let is_meta_schema = reference.split('#').next().and_then(Draft::from_uri).is_some();
        if !is_meta_schema {
            self.refuse(|| {
                format!(
                    "The $ref {} is neither in the schema nor in its references; it is never \
                     loaded from a network or a file",
                    Quoted(reference)
                )
            });
        }
        Ok(Shape::External(reference.to_owned()))
    }

    /// Reads `allOf`, `anyOf` or `oneOf`. Equal subschemas count once.
    fn combination(&mut self, combinator: Combinator) -> Result<Option<Shape>, Exhausted> {
        let Some(items) = self.read(combinator.keyword(), "an array of schemas", Value::as_array)
        else {
            return Ok(None);
        };
        let mut seen = BTreeSet::new();
        let mut ids = Vec::new();
        for item in items {
            if items.len() == 1 || seen.insert(self.graph.key(item)?) {
                ids.push(self.child(item));
            }
        }
        Ok(Some(Shape::Combined(combinator, ids)))
    }

    /// Adds a subschema's type-specific constraints: first for the types that its `type` keyword
    /// lists, then for types that are only implied by its other keywords.
    fn typed_parts(&mut self, parts: &mut Vec<Shape>) {
        let names = |value: &'a Value| {
            value.as_str().map(|name| BTreeSet::from([name])).or_else(|| as_strings(value))
        };
        let declared =
            self.read("type", "a string or an array of strings", names).unwrap_or_default();
        let shapes: Vec<Shape> = declared.iter().filter_map(|name| self.typed(name)).collect();
        match self.get("type") {
            Some(Value::Array(_)) => parts.push(self.combine(Combinator::Any, shapes)),
            _ => parts.extend(shapes),
        }
        for name in ["array", "object", "number", "string"] {
            let is_declared =
                declared.contains(name) || name == "number" && declared.contains("integer");
            if !is_declared && self.implies(name) {
                parts.extend(self.typed(name));
            }
        }
    }

    fn implies(&self, type_name: &str) -> bool {
        let (always, up_to_draft_7, later): (&[&str], &[&str], &[&str]) = match type_name {
            "array" => (
                &["items", "minItems", "maxItems", "uniqueItems", "contains"],
                &["additionalItems"],
                &["prefixItems"],
            ),
            "object" => (
                &[
                    "properties",
                    "patternProperties",
                    "additionalProperties",
                    "propertyNames",
                    "required",
                    "minProperties",
                    "maxProperties",
                ],
                &["dependencies"],
                &["dependentRequired", "dependentSchemas"],
            ),
            "number" => (
                &["minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum", "multipleOf"],
                &[],
                &[],
            ),
            _ => (&["minLength", "maxLength", "pattern"], &["format"], &[]),
        };
        self.has_any(always) || self.has_any(if self.is_modern() { later } else { up_to_draft_7 })
    }

    fn typed(&mut self, name: &str) -> Option<Shape> {
        Some(match name {
            "null" => Shape::Null,
            "boolean" => Shape::Boolean,
            "string" => Shape::String(Box::new(self.string_rules())),
            "number" | "integer" => Shape::Number(Box::new(self.number_rules(name == "integer"))),
            "object" => Shape::Object(Box::new(self.object_rules())),
            "array" => Shape::Array(Box::new(self.array_rules())),
            _ => {
                self.refuse(|| {
                    format!(
                        "The type {} is not one of null, boolean, string, number, integer, object \
                         and array",
                        Quoted(name)
                    )
                });
                return None;
            }
        })
    }

    fn check_pattern(&mut self, pattern: &str) {
        if let Err(problem) = pattern::check(pattern) {
            self.refuse(|| {
                format!("The pattern {} is not a regular expression: {problem}", Quoted(pattern))
            });
        }
    }

    fn string_rules(&mut self) -> StringRules {
        self.string("format");
        let pattern = self.string("pattern").inspect(|pattern| self.check_pattern(pattern));
        StringRules {
            length: self.counts("minLength", "maxLength"),
            pattern: pattern.map(str::to_owned),
        }
    }

    fn number_rules(&mut self, is_integer: bool) -> NumberRules {
        let exclusive = if self.at.draft == Draft::V4 {
            // In draft 4, `exclusiveMinimum` and `exclusiveMaximum` are booleans, which Confluent
            // does not compare.
            self.boolean("exclusiveMinimum");
            self.boolean("exclusiveMaximum");
            Bounds::default()
        } else {
            self.bounds("exclusiveMinimum", "exclusiveMaximum")
        };
        let multiple_of = self.read("multipleOf", "a number other than 0", |value| {
            as_number(value).filter(|it| *it != 0.0)
        });
        NumberRules {
            is_integer,
            inclusive: self.bounds("minimum", "maximum"),
            exclusive,
            multiple_of,
        }
    }

    fn additional(&mut self, keyword: &str) -> Additional {
        match self.get(keyword) {
            Some(Value::Bool(true)) => Additional::Allowed,
            Some(Value::Bool(false)) => Additional::Forbidden,
            _ => self.schema(keyword).map_or(Additional::Allowed, Additional::Matching),
        }
    }

    fn object_rules(&mut self) -> ObjectRules {
        self.schema("propertyNames");

        let required = self.read("required", "an array of strings", as_strings).unwrap_or_default();
        let mut rules = ObjectRules {
            properties: self.schema_map("properties"),
            pattern_properties: self.schema_map("patternProperties"),
            additional: self.additional("additionalProperties"),
            required: required.into_iter().map(str::to_owned).collect(),
            dependent_required: BTreeMap::new(),
            dependent_schemas: BTreeMap::new(),
            count: self.counts("minProperties", "maxProperties"),
        };
        rules.pattern_properties.keys().for_each(|pattern| self.check_pattern(pattern));

        let keywords: &[&str] = if self.is_modern() {
            &["dependentRequired", "dependentSchemas"]
        } else {
            &["dependencies"]
        };
        for keyword in keywords {
            for (name, value) in self.members(keyword) {
                if let Some(names) = as_strings(value) {
                    rules
                        .dependent_required
                        .insert(name.to_owned(), names.into_iter().map(str::to_owned).collect());
                } else {
                    rules.dependent_schemas.insert(name.to_owned(), self.child(value));
                }
            }
        }

        rules
    }

    fn array_rules(&mut self) -> ArrayRules {
        let is_old_tuple =
            self.at.draft < Draft::V2020 && matches!(self.get("items"), Some(Value::Array(_)));
        let (items, tuple, additional) = if is_old_tuple {
            (None, self.schema_list("items"), self.additional("additionalItems"))
        } else if self.is_modern() {
            match (self.schema_list("prefixItems"), self.additional("items")) {
                (tuple, Additional::Matching(items)) if tuple.is_empty() => {
                    (Some(items), tuple, Additional::Allowed)
                }
                (tuple, additional) => (None, tuple, additional),
            }
        } else {
            (self.schema("items"), Vec::new(), self.additional("additionalItems"))
        };

        let mut contains = Bounds::default();
        if self.schema("contains").is_some() && self.is_modern() {
            contains = self.counts("minContains", "maxContains");
            contains.min.get_or_insert(1.0);
        }

        let is_unique = self.boolean("uniqueItems").unwrap_or(false);
        ArrayRules {
            items,
            tuple,
            additional,
            count: self.counts("minItems", "maxItems"),
            contains,
            is_unique,
        }
    }
}

fn as_number(value: &Value) -> Option<f64> {
    if let Value::Number(digits) = value { digits.parse().ok() } else { None }
}

fn as_strings(value: &Value) -> Option<BTreeSet<&str>> {
    value.as_array()?.iter().map(Value::as_str).collect()
}
