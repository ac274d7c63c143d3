//! Validates records against a JSON Schema of draft 4 to 2020-12.
//!
//! JSON Schema validation does not use the crate `jsonschema`, which has no work limit (`allOf`
//! over `$ref` can take exponential time) and enables `regex` features that would change the
//! broker's own patterns. Nor does it reuse the compatibility checker's schema graph, which omits
//! the keywords that Confluent does not compare.
//!
//! Validation does not enforce JSON Schema's `format` and `content*` keywords, and a `$ref` to a
//! meta-schema accepts every value.

mod check;
mod compile;
mod containers;
mod regex;
mod scalars;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use super::Combinator;
use crate::record::fields::{FieldInfo, Fields, Types};
use crate::value::decimal::Decimal;
use crate::value::{JsonString, Value};
use regex::Regex;

pub(crate) use compile::compile;

/// Identifies a compiled JSON subschema by its index in [`Validator::nodes`].
type NodeId = usize;

/// The maximum number of subschemas to search when determining a column's type.
const MAX_SUBSCHEMAS_PER_COLUMN: usize = 1024;

#[derive(Debug)]
pub(crate) struct Validator {
    /// The compiled subschemas; the first is the root.
    nodes: Vec<Node>,
    /// The targets of dynamic references, by resource and anchor. `$recursiveAnchor` is the empty
    /// anchor.
    dynamic_anchors: BTreeMap<(usize, usize), NodeId>,
    /// Whether the schema uses `unevaluatedProperties` or `unevaluatedItems`, so that validation
    /// must track what each subschema has evaluated.
    has_unevaluated: bool,
    title: Option<String>,
}

#[derive(Debug, Default)]
struct Node {
    /// The index of the subschema's base URI.
    resource: usize,
    /// The subschema's validation rules, with the type first and `Unevaluated` last.
    rules: Vec<Rule>,
}

#[derive(Debug)]
enum Rule {
    /// The schema `false`.
    Nothing,
    /// A keyword that cannot be applied, with the reason. It fails only the records that reach it.
    Unusable(String),
    Type(Types),
    /// The value must be one of those allowed by the JSON Schema keyword `enum` or `const`.
    Values(Box<Values>),
    Number(Box<NumberRule>),
    /// Bounds on the number of characters of a string, items of an array or members of an object.
    Count(Types, CountRange),
    Pattern(Box<Regex>),
    Items {
        tuple: Vec<NodeId>,
        rest: Option<NodeId>,
    },
    Contains {
        schema: NodeId,
        count: CountRange,
        evaluates: bool,
    },
    UniqueItems,
    Properties(Box<Properties>),
    PropertyNames(NodeId),
    /// Required properties. With `when`, they are required only if the object has that member.
    Required {
        when: Option<String>,
        names: Vec<String>,
    },
    DependentSchema(String, NodeId),
    Ref(NodeId),
    /// A dynamic reference: its anchor, and the target if no resource in the dynamic scope has that
    /// anchor.
    DynamicRef(usize, NodeId),
    Combined(Combinator, Vec<NodeId>),
    Not(NodeId),
    Conditional {
        condition: NodeId,
        then: Option<NodeId>,
        otherwise: Option<NodeId>,
    },
    /// The keyword `unevaluatedItems` or `unevaluatedProperties`.
    Unevaluated(Types, NodeId),
}

#[derive(Debug)]
struct Values {
    strings: BTreeSet<String>,
    /// The allowed values that are not strings, each in the canonical form of [`key`].
    others: BTreeSet<String>,
    types: Types,
    /// The allowed values as shown in error messages.
    description: String,
}

#[derive(Debug)]
struct NumberRule {
    relation: Relation,
    operand: Decimal,
    written: String,
}

#[derive(Clone, Copy, Debug)]
enum Relation {
    AtLeast,
    Above,
    AtMost,
    Below,
    MultipleOf,
}

#[derive(Clone, Copy, Debug)]
struct CountRange {
    min: usize,
    max: usize,
}

#[derive(Debug)]
struct Properties {
    named: BTreeMap<String, NodeId>,
    patterns: Vec<(Regex, NodeId)>,
    additional: Option<NodeId>,
}

/// A canonical string for comparing JSON values, independent of object member order and number
/// notation.
fn key(value: &Value) -> String {
    fn append(value: &Value, out: &mut String) -> std::fmt::Result {
        match value {
            Value::Number(digits) => {
                Decimal::parse(digits).map_or(Ok(()), |number| write!(out, "{number}"))?
            }
            Value::Array(items) => {
                out.push('[');
                items.iter().try_for_each(|item| append(item, out))?;
            }
            Value::Object(object) => {
                out.push('{');
                for (name, member) in object.iter_sorted() {
                    write!(out, "{}", JsonString(name))?;
                    append(member, out)?;
                }
            }
            other => write!(out, "{other}")?,
        }
        out.write_char(';')
    }
    let mut text = String::new();
    append(value, &mut text).expect("writing to a string cannot fail");
    text
}

impl Validator {
    pub fn root(&self) -> NodeId {
        0
    }

    pub fn title(&self) -> Option<&str> {
        self.title.as_deref()
    }

    pub fn unusable_keywords(&self) -> Vec<&str> {
        let rules = self.nodes.iter().flat_map(|node| &node.rules);
        rules
            .filter_map(|rule| {
                if let Rule::Unusable(reason) = rule { Some(reason.as_str()) } else { None }
            })
            .collect()
    }

    /// Collects the validation rules of the `pending` subschemas, following references,
    /// combinations and conditional branches.
    fn rules_from(&self, mut pending: Vec<NodeId>) -> Vec<&Rule> {
        let mut seen = BTreeSet::new();
        let mut rules = Vec::new();
        while let Some(id) = pending.pop().filter(|_| seen.len() < MAX_SUBSCHEMAS_PER_COLUMN) {
            for rule in if seen.insert(id) { self.nodes[id].rules.as_slice() } else { &[] } {
                match rule {
                    Rule::Ref(target) | Rule::DynamicRef(_, target) => pending.push(*target),
                    Rule::Combined(_, parts) => pending.extend(parts),
                    Rule::Conditional { then, otherwise, .. } => {
                        pending.extend(then.iter().chain(otherwise))
                    }
                    other => rules.push(other),
                }
            }
        }
        rules
    }

    /// The union of the JSON types that the given subschemas declare with `type`, `enum` or
    /// `const`; `None` if they declare none.
    pub(crate) fn declared_types(&self, schemas: Vec<NodeId>) -> Option<Types> {
        let declared = self.rules_from(schemas).into_iter().filter_map(|rule| match rule {
            Rule::Type(types) => Some(*types),
            Rule::Values(values) => Some(values.types),
            _ => None,
        });
        declared.reduce(|a, b| a | b)
    }

    fn properties(&self, owner: NodeId) -> impl Iterator<Item = &Properties> {
        let rules = self.rules_from(vec![owner]).into_iter();
        rules.filter_map(|rule| if let Rule::Properties(it) = rule { Some(&**it) } else { None })
    }
}

impl Fields for Validator {
    fn names(&self, owner: NodeId) -> Vec<&str> {
        let names: BTreeSet<&String> =
            self.properties(owner).flat_map(|it| it.named.keys()).collect();
        names.into_iter().map(String::as_str).collect()
    }

    /// Looks up the JSON Schema property for a CSV column name. Undeclared names are accepted here,
    /// because validation checks them later. A property without a type is treated as a string.
    fn field(&self, owner: NodeId, name: &str) -> Option<FieldInfo> {
        let mut schemas: Vec<NodeId> =
            self.properties(owner).filter_map(|it| it.named.get(name).copied()).collect();
        if schemas.is_empty() {
            let mut budget = crate::limits::Budget::for_record(name.len(), 0);
            for properties in self.properties(owner) {
                let matching = properties
                    .patterns
                    .iter()
                    .find(|(regex, _)| regex.is_match(name, &mut budget) == Ok(true));
                schemas.extend(matching.map(|(_, id)| *id).or(properties.additional));
            }
        }
        let is_required = |rule: &&Rule| {
            matches!(
                rule, Rule::Required { when: None, names } if names.iter().any(|it| it == name)
            )
        };
        Some(FieldInfo {
            types: self.declared_types(schemas.clone()).unwrap_or(Types::STRING),
            is_required: self.rules_from(vec![owner]).iter().any(is_required),
            owner: schemas.first().copied(),
            time: None,
        })
    }
}
