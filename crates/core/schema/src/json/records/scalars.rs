//! Validates the JSON Schema keywords that have no subschemas.

use std::fmt;

use super::check::{Checked, Checker, Failure};
use super::regex::Regex;
use super::{CountRange, NumberRule, Relation, Rule, Values, key};
use crate::error::Quoted;
use crate::record::fields::Types;
use crate::record::{mismatch, stop};
use crate::value::Value;
use crate::value::decimal::Decimal;

impl Checker<'_> {
    pub fn any_type(&mut self, rule: &Rule, value: &Value) -> Checked {
        match rule {
            Rule::Unusable(reason) => Err(Failure::Undecided(stop(format_args!(
                "it cannot be checked, because {reason}"
            )))),
            Rule::Type(types) => {
                if let Value::Number(digits) = value {
                    self.budget.spend(digits.len() / 8)?;
                }
                self.require(types.intersects(Types::of(value)), || {
                    mismatch(describe(*types), value)
                })?;
                self.types_matched += 1;
                Ok(())
            }
            Rule::Values(values) => {
                let is_listed = self.is_listed(values, value)?;
                self.require(is_listed, || mismatch(&values.description, value))?;
                // When ranking failed alternatives for the error message, a matching constant
                // outweighs matching types: it usually identifies the intended one.
                self.types_matched += 16;
                Ok(())
            }
            Rule::Count(types, range) => self.count(*types, *range, value),
            _ => self.require(false, || stop("the schema does not allow it")),
        }
    }

    fn is_listed(&mut self, values: &Values, value: &Value) -> Checked<bool> {
        Ok(match value {
            Value::String(text) => {
                self.budget.spend(text.len() / 32)?;
                values.strings.contains(text)
            }
            _ => !values.others.is_empty() && values.others.contains(&self.key(value)?),
        })
    }

    pub fn key(&mut self, value: &Value) -> Checked<String> {
        let key = key(value);
        self.budget.spend(1 + text_bytes(value) / 4)?;
        Ok(key)
    }

    fn count(&mut self, types: Types, range: CountRange, value: &Value) -> Checked {
        let (count, unit) = match (types, value) {
            (Types::STRING, Value::String(text)) => {
                self.budget.spend(text.len() / 32)?;
                (text.chars().count(), "characters")
            }
            (Types::ARRAY, Value::Array(items)) => (items.len(), "items"),
            (Types::OBJECT, Value::Object(object)) => (object.len(), "properties"),
            _ => return Ok(()),
        };
        self.require(range.contains(count), || {
            stop(format_args!("expected {range} {unit}, found {count}"))
        })
    }

    pub fn number(&mut self, rule: &NumberRule, digits: &str, value: &Value) -> Checked {
        let is_division = matches!(rule.relation, Relation::MultipleOf);
        self.budget.spend(2 + digits.len() / 4 + if is_division { 16 } else { 0 })?;
        let number = Decimal::parse(digits).expect("the parser checked the grammar");
        let operand = &rule.operand;
        let (holds, words) = match rule.relation {
            Relation::AtLeast => (number >= *operand, "a number of at least"),
            Relation::Above => (number > *operand, "a number above"),
            Relation::AtMost => (number <= *operand, "a number of at most"),
            Relation::Below => (number < *operand, "a number below"),
            Relation::MultipleOf => {
                let undecided = || {
                    Failure::Undecided(stop(
                        "it cannot be checked, because 'multipleOf' is 0 or too long",
                    ))
                };
                (number.is_multiple_of(operand).ok_or_else(undecided)?, "a multiple of")
            }
        };
        self.require(holds, || mismatch(format_args!("{words} {:.60}", rule.written), value))
    }

    pub fn pattern(&mut self, regex: &Regex, text: &str, value: &Value) -> Checked {
        let is_match = regex.is_match(text, &mut self.budget)?;
        self.require(is_match, || {
            mismatch(format_args!("a string that matches {}", Quoted(regex.pattern())), value)
        })
    }
}

/// The approximate length of a value's JSON text, in bytes.
fn text_bytes(value: &Value) -> usize {
    2 + match value {
        Value::Null | Value::Bool(_) => 2,
        Value::Number(text) => 8 + text.len(),
        Value::String(text) => text.len(),
        Value::Array(items) => items.iter().map(text_bytes).sum(),
        Value::Object(object) => {
            object.iter().map(|(name, member)| name.len() + text_bytes(member)).sum()
        }
    }
}

pub fn describe(types: Types) -> String {
    let number = if types.intersects(Types::FRACTION) { "a number" } else { "an integer" };
    let names = [
        (Types::NULL, "null"),
        (Types::BOOLEAN, "a boolean"),
        (Types::NUMBER, number),
        (Types::STRING, "a string"),
        (Types::ARRAY, "an array"),
        (Types::OBJECT, "an object"),
    ];
    names
        .iter()
        .filter(|(it, _)| types.intersects(*it))
        .map(|(_, name)| *name)
        .collect::<Vec<_>>()
        .join(" or ")
}

impl CountRange {
    pub fn contains(self, count: usize) -> bool {
        (self.min..=self.max).contains(&count)
    }
}

impl fmt::Display for CountRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.min, self.max) {
            (min, max) if min == max => write!(f, "{min}"),
            (min, usize::MAX) => write!(f, "at least {min}"),
            (0, max) => write!(f, "at most {max}"),
            (min, max) => write!(f, "{min} to {max}"),
        }
    }
}
