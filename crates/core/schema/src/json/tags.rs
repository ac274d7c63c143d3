//! Finds the objects and properties of a JSON Schema that can have tags. A tag path alternates
//! between a subschema's kind and the name or index of its child, as in
//! `object.lines.array.oneof.1.object.id`.
//!
//! In a tag path, Confluent numbers the subschemas of `allOf`, `anyOf` and `oneOf` by kind and
//! title, not in source order. It also treats a list of types as an `anyof`, and several kinds of
//! constraint in one subschema as an `allof`. A path may omit these implied segments.

use super::Combinator;
use crate::limits::Exhausted;
use crate::tags::{EntityType, Walk};
use crate::value::{Object, Value};

/// The kinds of JSON Schema constraint. Subschemas are sorted in this order to get the indexes used
/// in the paths of tagged fields.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Array,
    Boolean,
    /// A combination of subschemas, with its segment in a tag path: `allof`, `anyof` or `oneof`.
    Combined(&'static str),
    Conditional,
    Const,
    Empty,
    Enum,
    Not,
    Null,
    Number,
    Object,
    Reference,
    String,
}

/// The path by which a tag addresses a JSON Schema element, in two forms: with and without the
/// segments for implicit `allof` and `anyof` combinations.
#[derive(Default)]
struct Path {
    full: String,
    short: String,
}

impl Path {
    fn then(&self, walk: &mut Walk<'_>, step: &str) -> Result<Self, Exhausted> {
        Ok(Self { full: walk.join(&self.full, step)?, short: walk.join(&self.short, step)? })
    }

    /// Builds the path by which tags address one `kind` of constraints, such as those for objects
    /// or arrays, in a JSON subschema. A subschema with several `kinds` is treated as a combination
    /// of one schema per kind, so `step` and the kind's index are appended to the path.
    fn among(
        &self,
        walk: &mut Walk<'_>,
        step: &str,
        kinds: &[Kind],
        kind: Kind,
    ) -> Result<Self, Exhausted> {
        let full = match kinds.iter().position(|it| *it == kind) {
            Some(index) if kinds.len() > 1 => walk.join(&self.full, &format!("{step}.{index}"))?,
            _ => walk.join("", &self.full)?,
        };
        Ok(Self { full, short: self.short.clone() })
    }
}

const COMBINATIONS: [(Combinator, &str); 3] =
    [(Combinator::All, "allof"), (Combinator::Any, "anyof"), (Combinator::One, "oneof")];

/// Lists the types that a JSON Schema declares in `type`, or else those implied by its other
/// keywords, in sorted order.
fn types(schema: &Object) -> Vec<Kind> {
    let of_name = |name: &Value| match name.as_str()? {
        "array" => Some(Kind::Array),
        "boolean" => Some(Kind::Boolean),
        "null" => Some(Kind::Null),
        "integer" | "number" => Some(Kind::Number),
        "object" => Some(Kind::Object),
        "string" => Some(Kind::String),
        _ => None,
    };
    let mut types: Vec<Kind> = match schema.get("type") {
        Some(Value::Array(names)) => names.iter().filter_map(of_name).collect(),
        Some(name) => of_name(name).into_iter().collect(),
        None => present(schema, [("items", Kind::Array), ("properties", Kind::Object)]).collect(),
    };
    types.sort_unstable();
    types
}

fn present<const N: usize>(
    schema: &Object,
    keywords: [(&str, Kind); N],
) -> impl Iterator<Item = Kind> {
    keywords.into_iter().filter(|(keyword, _)| schema.get(keyword).is_some()).map(|(_, kind)| kind)
}

/// The kind of constraint for a subschema's list of types; several types count as an `anyof`.
fn kind_of_types(types: &[Kind]) -> Option<Kind> {
    if types.len() > 1 { Some(Kind::Combined("anyof")) } else { types.first().copied() }
}

/// The kinds of constraint in a subschema, sorted.
fn kinds(schema: &Object) -> Vec<Kind> {
    let combinations =
        COMBINATIONS.map(|(combinator, step)| (combinator.keyword(), Kind::Combined(step)));
    let others = [
        ("if", Kind::Conditional),
        ("const", Kind::Const),
        ("enum", Kind::Enum),
        ("not", Kind::Not),
        ("$ref", Kind::Reference),
    ];
    let mut kinds: Vec<Kind> =
        present(schema, combinations).chain(present(schema, others)).collect();
    kinds.extend(kind_of_types(&types(schema)));
    kinds.sort_unstable();
    kinds
}

/// Computes the sort key of a subschema within `allOf`, `anyOf` or `oneOf`. Subschemas with equal
/// keys keep their original order.
fn rank(schema: &Value) -> impl Ord + use<> {
    let empty = Object::default();
    let schema = schema.as_object().unwrap_or(&empty);
    let kind = match kinds(schema)[..] {
        [] => Kind::Empty,
        [kind] => kind,
        _ => Kind::Combined("allof"),
    };
    let texts = ["title", "description", "default"].map(|keyword| {
        schema
            .get(keyword)
            .map(|value| value.as_str().map_or_else(|| value.to_string(), str::to_owned))
    });
    let properties = schema.get("properties").and_then(Value::as_object).unwrap_or(&empty);
    let names: Vec<String> = properties.iter_sorted().map(|(name, _)| name.to_owned()).collect();
    (kind, texts, names.len(), names)
}

pub(crate) fn walk_entities(walk: &mut Walk<'_>, root: &mut Value) -> Result<(), Exhausted> {
    // Traverse with an explicit stack to avoid recursion. Each entry is a subschema, its tag path,
    // and whether it defines a property.
    let mut pending = vec![(root, Path::default(), false)];
    while let Some((schema, path, is_property)) = pending.pop() {
        let Value::Object(schema) = schema else { continue };
        if is_property {
            walk.visit_object(EntityType::Field, Some(&path.full), &[&path.short], schema);
        }

        let kinds = kinds(schema);
        let types = types(schema);
        let typed =
            path.among(walk, "allof", &kinds, kind_of_types(&types).unwrap_or(Kind::Empty))?;
        let object = typed.among(walk, "anyof", &types, Kind::Object)?.then(walk, "object")?;
        if types.contains(&Kind::Object) {
            // List the tags of an object-typed property only once, as field tags, and not again as
            // record tags.
            let listed = Some(object.full.as_str()).filter(|_| !is_property);
            walk.visit_object(EntityType::Record, listed, &[&object.full, &object.short], schema);
        }

        let first_child = pending.len();
        for (keyword, value) in schema.iter_mut() {
            let combination =
                COMBINATIONS.iter().find(|(combinator, _)| combinator.keyword() == keyword);
            match (keyword, value, combination) {
                ("properties" | "definitions" | "$defs", Value::Object(members), _) => {
                    let scope = if keyword == "properties" {
                        &object
                    } else {
                        &object.then(walk, keyword)?
                    };
                    for (name, member) in members.iter_mut() {
                        pending.push((member, scope.then(walk, name)?, keyword == "properties"));
                    }
                }
                (_, Value::Array(parts), Some((_, step))) => {
                    let scope = path
                        .among(walk, "allof", &kinds, Kind::Combined(step))?
                        .then(walk, step)?;
                    let mut parts: Vec<&mut Value> = parts.iter_mut().collect();
                    parts.sort_by_cached_key(|part| rank(part));
                    for (index, part) in parts.into_iter().enumerate() {
                        pending.push((part, scope.then(walk, &index.to_string())?, false));
                    }
                }
                ("items", items, _) => {
                    pending.push((
                        items,
                        typed.among(walk, "anyof", &types, Kind::Array)?.then(walk, "array")?,
                        false,
                    ));
                }
                ("not", negated, _) => {
                    pending.push((
                        negated,
                        path.among(walk, "allof", &kinds, Kind::Not)?.then(walk, "not")?,
                        false,
                    ));
                }
                ("if" | "then" | "else", branch, _) => {
                    let scope = path.among(walk, "allof", &kinds, Kind::Conditional)?;
                    pending.push((
                        branch,
                        scope.then(walk, &format!("conditional.{keyword}"))?,
                        false,
                    ));
                }
                _ => {}
            }
        }

        pending[first_child..].reverse();
    }

    Ok(())
}
