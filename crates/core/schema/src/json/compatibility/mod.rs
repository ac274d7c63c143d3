//! Confluent's rules for JSON Schema: the reader must accept every document that the writer
//! accepts, as far as a comparison keyword by keyword can tell. `format`, `propertyNames`, `if` and
//! the `unevaluated` keywords are not compared.
//!
//! A pair of reader and writer subschemas that is reached through a `$ref` is compared only once.
//! Its incompatibilities have relative paths, so they can be reused for every reference to the
//! pair.

mod combinations;
mod containers;
mod report;
mod scalars;

use std::collections::BTreeMap;

use regex::Regex;

use super::{JsonSchema, Node, NodeId, Shape};
use crate::Incompatibility;
use crate::incompatibility::Pair;
use crate::limits::{Budget, Exhausted, MAX_STEPS};
use crate::parameters::Policy;
use report::{Entry, ListId, Problem, Step};

pub(crate) fn incompatibilities(
    reader: &JsonSchema,
    writer: &JsonSchema,
    policy: Policy,
) -> Result<Vec<Incompatibility>, Exhausted> {
    let mut comparison = Comparison {
        schemas: Pair { reader, writer },
        policy,
        is_negated: false,
        lists: Vec::new(),
        compared: BTreeMap::new(),
        provisional: Vec::new(),
        patterns: BTreeMap::new(),
        budget: Budget::new(MAX_STEPS),
    };
    let outcome = comparison.compare(Pair { reader: reader.root, writer: writer.root })?;
    outcome.map_or(Ok(Vec::new()), |list| report::flatten(&comparison.lists, list))
}

/// The incompatibilities of a pair of subschemas; `None` if they are compatible.
type Outcome = Option<ListId>;
type Entries<'a> = Vec<Entry<'a>>;
/// Identifies one comparison: the reader and writer subschemas, and whether they are nested in an
/// odd number of `not` keywords.
type Key = (Pair<NodeId>, bool);

struct Comparison<'a> {
    /// The reader and writer schemas, which are swapped inside `not`.
    schemas: Pair<&'a JsonSchema>,
    policy: Policy,
    is_negated: bool,
    lists: Vec<Entries<'a>>,
    compared: BTreeMap<Key, State>,
    /// The pairs of subschemas found compatible so far, in order. With recursive schemas, these
    /// results may assume that a pair that is still being compared is compatible.
    provisional: Vec<Key>,
    patterns: BTreeMap<&'a str, Option<Regex>>,
    budget: Budget,
}

enum State {
    /// The pair of subschemas is being compared. `is_assumed`: recursion reached the pair again and
    /// assumed it to be compatible.
    InProgress {
        is_assumed: bool,
    },
    Done(Outcome),
}

impl<'a> Comparison<'a> {
    fn nodes(&self, ids: Pair<NodeId>) -> Pair<&'a Node> {
        self.schemas.zip(ids).map(|(schema, id)| &schema.nodes[id])
    }

    /// Follows `$ref`s. A cycle of them ends at a node that is still a `$ref`.
    fn resolve(&mut self, ids: Pair<NodeId>) -> Result<Pair<NodeId>, Exhausted> {
        self.schemas.zip(ids).try_map(|(schema, mut id)| {
            for _ in 0..schema.nodes.len() {
                let Shape::Ref(target) = schema.nodes[id].shape else { break };
                self.budget.spend(1)?;
                id = target;
            }
            Ok(id)
        })
    }

    fn compare(&mut self, ids: Pair<NodeId>) -> Result<Outcome, Exhausted> {
        if !matches!(
            self.nodes(ids).map(|node| &node.shape),
            Pair { reader: Shape::Ref(_), .. } | Pair { writer: Shape::Ref(_), .. }
        ) {
            return self.compare_resolved(ids);
        }
        let key = (self.resolve(ids)?, self.is_negated);
        match self.compared.get_mut(&key) {
            Some(State::Done(outcome)) => return Ok(*outcome),
            Some(State::InProgress { is_assumed }) => {
                *is_assumed = true;
                return Ok(None);
            }
            None => self.budget.spend(4)?,
        }
        self.compared.insert(key, State::InProgress { is_assumed: false });
        let start = self.provisional.len();
        let outcome = self.compare_resolved(key.0)?;
        let before = self.compared.insert(key, State::Done(outcome));
        if outcome.is_none() {
            self.provisional.push(key);
        } else if matches!(before, Some(State::InProgress { is_assumed: true })) {
            // A recursive pair of subschemas was wrongly assumed compatible, so discard the results
            // that may depend on it.
            self.provisional.drain(start..).for_each(|key| _ = self.compared.remove(&key));
        }
        Ok(outcome)
    }

    fn compare_resolved(&mut self, ids: Pair<NodeId>) -> Result<Outcome, Exhausted> {
        self.budget.descend()?;
        let mut found = Entries::new();
        if !self.fits_through_one_subschema(ids)? {
            self.compare_shapes(self.nodes(ids), &mut found)?;
        }
        self.budget.ascend();
        if self.policy == Policy::Lenient {
            found.retain(
                |entry| !matches!(entry, Entry::Finding { kind, .. } if is_lenient_about(kind)),
            );
        }
        if found.is_empty() {
            return Ok(None);
        }
        self.budget.spend(8 * found.len())?;
        found.shrink_to_fit();
        self.lists.push(found);
        Ok(Some(self.lists.len() - 1))
    }

    /// Compares a pair of subschemas under the path segment `step`, and returns whether they are
    /// compatible.
    fn compare_below(
        &mut self,
        step: Step<'a>,
        ids: Pair<NodeId>,
        found: &mut Entries<'a>,
    ) -> Result<bool, Exhausted> {
        let outcome = self.compare(ids)?;
        found.extend(outcome.map(|list| Entry::Below(step, list)));
        Ok(outcome.is_none())
    }

    fn compare_shapes(
        &mut self,
        nodes: Pair<&'a Node>,
        found: &mut Entries<'a>,
    ) -> Result<(), Exhausted> {
        match (&nodes.reader.shape, &nodes.writer.shape) {
            (Shape::Object(reader), Shape::Object(writer)) => {
                self.objects(Pair { reader, writer }, found)?
            }
            (Shape::Array(reader), Shape::Array(writer)) => {
                self.arrays(Pair { reader, writer }, found)?
            }
            (Shape::Combined(ours, reader), Shape::Combined(theirs, writer)) => {
                self.combinations(
                    Pair { reader: *ours, writer: *theirs },
                    Pair { reader, writer },
                    found,
                )?;
            }
            (Shape::Not(reader), Shape::Not(writer)) => {
                self.negations(Pair { reader: *reader, writer: *writer }, found)?
            }
            (Shape::Anything, _) | (_, Shape::Nothing) => {}
            (reader, writer) if reader.name() == writer.name() => {
                scalars::compare(Pair { reader, writer }, &mut self.budget, found)?;
            }
            _ if nodes.reader.is_connect_bytes && nodes.writer.is_connect_bytes => {}
            _ => found.push(Entry::at(
                Step::Here,
                "TYPE_CHANGED",
                Problem::Type(nodes.map(|node| node.shape.name())),
            )),
        }

        Ok(())
    }

    /// Compares two `not` subschemas. The reader may exclude only what the writer excludes, so
    /// their roles are swapped.
    fn negations(&mut self, ids: Pair<NodeId>, found: &mut Entries<'a>) -> Result<(), Exhausted> {
        (self.schemas, self.is_negated) = (self.schemas.swapped(), !self.is_negated);
        let outcome = self.compare(ids.swapped())?;
        (self.schemas, self.is_negated) = (self.schemas.swapped(), !self.is_negated);
        if outcome.is_some() {
            found.push(Entry::stricter("not", "NOT_TYPE_EXTENDED"));
        }
        Ok(())
    }
}

/// Whether the lenient compatibility policy ignores this kind of incompatibility. It ignores those
/// that arise only because a record may have undeclared properties, or because the reader schema
/// rejects undeclared properties.
fn is_lenient_about(kind: &str) -> bool {
    kind.starts_with("ADDITIONAL_PROPERTIES_")
        || kind.starts_with("PROPERTY_")
        || kind == "OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"
        || kind == "REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL"
}
