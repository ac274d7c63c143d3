//! Validates a JSON value recursively against a schema's subschemas, including combining keywords
//! such as `anyOf` and `not`.

use super::{NodeId, Rule, Validator};
use crate::json::Combinator;
use crate::limits::{Budget, Exhausted};
use crate::record::{Found, Stop, Walked, mismatch, stop, too_complex};
use crate::value::Value;

pub enum Failure {
    /// The value violates the schema. There are no error details if the caller only tests whether a
    /// subschema matches.
    Invalid(Option<Stop>),
    /// Validation could not finish. Unlike with a mismatch, an enclosing `not` or `anyOf` must not
    /// turn this result into a success.
    Undecided(Stop),
}

pub type Checked<T = ()> = Result<T, Failure>;

/// For each item or member of a value, whether a subschema has evaluated it. Empty if no rule needs
/// to know.
pub type Evaluated = [bool];

impl From<Exhausted> for Failure {
    fn from(exhausted: Exhausted) -> Self {
        Self::Undecided(too_complex(exhausted))
    }
}

impl Failure {
    pub fn map(self, change: impl FnOnce(Stop) -> Stop) -> Self {
        match self {
            Self::Invalid(stop) => Self::Invalid(stop.map(change)),
            Self::Undecided(stop) => Self::Undecided(change(stop)),
        }
    }
}

impl Validator {
    /// Validates a JSON value against the schema. `text_bytes` is the size of the value's text,
    /// which bounds the work.
    pub fn check(&self, value: &Value, text_bytes: usize) -> Walked {
        let budget = Budget::for_record(text_bytes, self.nodes.len());
        let mut checker = Checker {
            validator: self,
            budget,
            is_trying: false,
            scope: Vec::new(),
            types_matched: 0,
        };
        checker.node(self.root(), value, &mut []).map_err(|failure| match failure {
            Failure::Invalid(stop) => stop.expect("only attempts fail without an explanation"),
            Failure::Undecided(stop) => stop,
        })
    }
}

pub struct Checker<'a> {
    validator: &'a Validator,
    pub budget: Budget,
    is_trying: bool,
    /// The dynamic scope of JSON Schema: the schema resources being applied, outermost first.
    /// Dynamic references are resolved against it.
    scope: Vec<usize>,
    /// The number of `type`, `const` and `enum` checks that have passed, used to find which failed
    /// alternative of a schema came closest to matching.
    pub types_matched: usize,
}

impl Checker<'_> {
    pub fn require(&self, holds: bool, explain: impl FnOnce() -> Stop) -> Checked {
        if holds { Ok(()) } else { Err(Failure::Invalid((!self.is_trying).then(explain))) }
    }

    /// Validates a value against a subschema. On success, the items or properties that it evaluated
    /// are marked in `outer`.
    pub fn node(&mut self, id: NodeId, value: &Value, outer: &mut Evaluated) -> Checked {
        self.budget.descend()?;
        let node = &self.validator.nodes[id];
        let children = match value {
            Value::Array(items) if self.validator.has_unevaluated => items.len(),
            Value::Object(object) if self.validator.has_unevaluated => object.len(),
            _ => 0,
        };
        self.budget.spend(node.rules.len() / 4 + children / 32)?;
        let mut evaluated = vec![false; children];
        let is_dynamic = !self.validator.dynamic_anchors.is_empty();
        self.scope.extend(is_dynamic.then_some(node.resource));
        let mut result = Ok(());
        for rule in &node.rules {
            result = self.rule(rule, value, &mut evaluated);
            if result.is_err() {
                break;
            }
        }
        self.scope.pop();
        self.budget.ascend();
        result.map(|()| outer.iter_mut().zip(evaluated).for_each(|(outer, inner)| *outer |= inner))
    }

    pub fn fits(&mut self, id: NodeId, value: &Value, evaluated: &mut Evaluated) -> Checked<bool> {
        let was_trying = std::mem::replace(&mut self.is_trying, true);
        let result = self.node(id, value, evaluated);
        self.is_trying = was_trying;
        match result {
            Err(Failure::Invalid(_)) => Ok(false),
            other => other.map(|()| true),
        }
    }

    fn rule(&mut self, rule: &Rule, value: &Value, evaluated: &mut Evaluated) -> Checked {
        match (rule, value) {
            (Rule::Ref(target), _) => self.node(*target, value, evaluated),
            (Rule::DynamicRef(anchor, fallback), _) => {
                self.budget.spend(self.scope.len())?;
                let anchors = &self.validator.dynamic_anchors;
                let outermost =
                    self.scope.iter().find_map(|resource| anchors.get(&(*resource, *anchor)));
                self.node(*outermost.unwrap_or(fallback), value, evaluated)
            }
            (Rule::Combined(Combinator::All, parts), _) => {
                parts.iter().try_for_each(|part| self.node(*part, value, evaluated))
            }
            (Rule::Combined(combinator, parts), _) => {
                self.alternatives(*combinator, parts, value, evaluated)
            }
            (Rule::Not(schema), _) => {
                let fits = self.fits(*schema, value, &mut [])?;
                self.require(!fits, || {
                    mismatch("a value that does not match the schema in 'not'", value)
                })
            }
            (Rule::Conditional { condition, then, otherwise }, _) => {
                let chosen =
                    if self.fits(*condition, value, evaluated)? { then } else { otherwise };
                chosen.map_or(Ok(()), |schema| self.node(schema, value, evaluated))
            }
            (
                Rule::Nothing
                | Rule::Unusable(_)
                | Rule::Type(_)
                | Rule::Values(_)
                | Rule::Count(..),
                _,
            ) => self.any_type(rule, value),
            (Rule::Number(rule), Value::Number(digits)) => self.number(rule, digits, value),
            (Rule::Pattern(regex), Value::String(text)) => self.pattern(regex, text, value),
            (_, Value::Array(items)) => self.array(rule, items, evaluated),
            (Rule::DependentSchema(name, schema), Value::Object(object)) => {
                self.budget.spend_on_text(name.len())?;
                object.get(name).map_or(Ok(()), |_| self.node(*schema, value, evaluated))
            }
            (_, Value::Object(object)) => self.object(rule, object, evaluated),
            _ => Ok(()),
        }
    }

    /// Validates `anyOf` or `oneOf`. If no subschema matches, reports the error of the closest
    /// match.
    fn alternatives(
        &mut self,
        combinator: Combinator,
        parts: &[NodeId],
        value: &Value,
        evaluated: &mut Evaluated,
    ) -> Checked {
        let (mut matching, mut closest) = (None, None);
        for (index, part) in parts.iter().enumerate() {
            let before = self.types_matched;
            if !self.fits(*part, value, evaluated)? {
                let progress = self.types_matched - before;
                closest = closest.filter(|(most, _)| *most >= progress).or(Some((progress, *part)));
            } else if let (Combinator::One, Some(first)) = (combinator, matching) {
                return self.require(false, || {
                    stop(format_args!(
                        "{} matches the schemas {first} and {index} of 'oneOf', but must match \
                         only one",
                        Found(value)
                    ))
                });
            } else if combinator == Combinator::Any && evaluated.is_empty() {
                return Ok(());
            } else {
                matching = Some(index);
            }
        }

        match closest {
            Some((progress, part))
                if matching.is_none() && !self.is_trying && (progress > 0 || parts.len() == 1) =>
            {
                self.node(part, value, &mut [])
            }
            _ => self.require(matching.is_some(), || self.no_alternative(combinator, parts, value)),
        }
    }

    fn no_alternative(&self, combinator: Combinator, parts: &[NodeId], value: &Value) -> Stop {
        let rules = self.validator.rules_from(parts.to_vec());
        let described = rules.iter().rev().filter_map(|rule| match rule {
            Rule::Type(types) => Some(super::scalars::describe(*types)),
            Rule::Values(values) => Some(values.description.clone()),
            _ => None,
        });
        let mut described: Vec<String> = described.take(9).collect();
        described.dedup();
        if described.len() == parts.len() && (1..9).contains(&parts.len()) {
            return mismatch(described.join(" or "), value);
        }
        mismatch(
            format_args!(
                "a value that matches one of the {} schemas in '{}'",
                parts.len(),
                combinator.keyword()
            ),
            value,
        )
    }
}
