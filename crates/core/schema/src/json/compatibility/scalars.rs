//! The JSON Schema compatibility rules for strings, numbers, enums and constants.

use std::collections::BTreeSet;

use super::Entries;
use super::report::{Entry, Problem, Step};
use crate::incompatibility::Pair;
use crate::json::{Bounds, NumberRules, Shape, StringRules};
use crate::limits::{Budget, Exhausted};

/// The names for reporting changes to a JSON Schema bound: its keyword, the error type for adding
/// it, and the error type for tightening it. The upper bound's names come first, then the lower
/// bound's.
pub struct BoundNames([[&'static str; 3]; 2]);

const LENGTH: BoundNames = BoundNames([
    ["maxLength", "MAX_LENGTH_ADDED", "MAX_LENGTH_DECREASED"],
    ["minLength", "MIN_LENGTH_ADDED", "MIN_LENGTH_INCREASED"],
]);
const INCLUSIVE: BoundNames = BoundNames([
    ["maximum", "MAXIMUM_ADDED", "MAXIMUM_DECREASED"],
    ["minimum", "MINIMUM_ADDED", "MINIMUM_INCREASED"],
]);
const EXCLUSIVE: BoundNames = BoundNames([
    ["exclusiveMaximum", "EXCLUSIVE_MAXIMUM_ADDED", "EXCLUSIVE_MAXIMUM_DECREASED"],
    ["exclusiveMinimum", "EXCLUSIVE_MINIMUM_ADDED", "EXCLUSIVE_MINIMUM_INCREASED"],
]);
pub const PROPERTIES: BoundNames = BoundNames([
    ["maxProperties", "MAX_PROPERTIES_ADDED", "MAX_PROPERTIES_DECREASED"],
    ["minProperties", "MIN_PROPERTIES_ADDED", "MIN_PROPERTIES_INCREASED"],
]);
pub const ITEMS: BoundNames = BoundNames([
    ["maxItems", "MAX_ITEMS_ADDED", "MAX_ITEMS_DECREASED"],
    ["minItems", "MIN_ITEMS_ADDED", "MIN_ITEMS_INCREASED"],
]);
pub const CONTAINS: BoundNames = BoundNames([
    ["maxContains", "MAX_CONTAINS_ADDED", "MAX_CONTAINS_DECREASED"],
    ["minContains", "MIN_CONTAINS_ADDED", "MIN_CONTAINS_INCREASED"],
]);

pub fn bounds(names: &BoundNames, bounds: Pair<Bounds>, found: &mut Entries<'_>) {
    let sides = [(bounds.map(|it| it.max), 1.0), (bounds.map(|it| it.min), -1.0)];
    for ([keyword, added, stricter], (values, sign)) in names.0.into_iter().zip(sides) {
        let (kind, reader) = match (values.reader, values.writer) {
            (Some(reader), None) => (added, reader),
            (Some(reader), Some(writer)) if sign * reader < sign * writer => (stricter, reader),
            _ => continue,
        };
        found.push(Entry::at(
            Step::Keyword(keyword),
            kind,
            Problem::Bound { keyword, reader, writer: values.writer },
        ));
    }
}

/// Compares two JSON Schema constraints of the same kind that have no subschemas.
pub fn compare<'a>(
    shapes: Pair<&'a Shape>,
    budget: &mut Budget,
    found: &mut Entries<'a>,
) -> Result<(), Exhausted> {
    match (shapes.reader, shapes.writer) {
        (Shape::String(reader), Shape::String(writer)) => {
            budget.spend_on_text(reader.pattern.as_ref().map_or(0, String::len))?;
            strings(reader, writer, found);
        }
        (Shape::Number(reader), Shape::Number(writer)) => numbers(reader, writer, found),
        (Shape::Enum(reader), Shape::Enum(writer)) => {
            reader.iter().chain(writer).try_for_each(|value| budget.spend_on_text(value.len()))?;
            enums(reader, writer, found);
        }
        (Shape::Const(reader), Shape::Const(writer)) => {
            budget.spend_on_text(reader.len())?;
            if reader != writer {
                found.push(Entry::at(
                    Step::Keyword("const"),
                    "ENUM_ARRAY_CHANGED",
                    Problem::ValueMissing(writer),
                ));
            }
        }
        (Shape::External(reader), Shape::External(writer)) => {
            budget.spend_on_text(reader.len())?;
            if reader != writer {
                found.push(Entry::at(
                    Step::Here,
                    "TYPE_CHANGED",
                    Problem::Type(Pair { reader, writer }),
                ));
            }
        }
        _ => {}
    }

    Ok(())
}

fn strings(reader: &StringRules, writer: &StringRules, found: &mut Entries<'_>) {
    bounds(&LENGTH, Pair { reader: reader.length, writer: writer.length }, found);
    match (&reader.pattern, &writer.pattern) {
        (Some(_), None) => found.push(Entry::stricter("pattern", "PATTERN_ADDED")),
        (Some(reader), Some(writer)) if reader != writer => {
            found.push(Entry::stricter("pattern", "PATTERN_CHANGED"))
        }
        _ => {}
    }
}

fn numbers(reader: &NumberRules, writer: &NumberRules, found: &mut Entries<'_>) {
    bounds(&INCLUSIVE, Pair { reader: reader.inclusive, writer: writer.inclusive }, found);
    bounds(&EXCLUSIVE, Pair { reader: reader.exclusive, writer: writer.exclusive }, found);
    if let Some(step) = reader.multiple_of
        && let Some(kind) =
            writer.multiple_of.map_or(Some("MULTIPLE_OF_ADDED"), |writer| multiples(step, writer))
    {
        let problem =
            Problem::Bound { keyword: "multipleOf", reader: step, writer: writer.multiple_of };
        found.push(Entry::at(Step::Keyword("multipleOf"), kind, problem));
    }
    if reader.is_integer && !writer.is_integer {
        found.push(Entry::at(
            Step::Here,
            "TYPE_NARROWED",
            Problem::Type(Pair { reader: "an integer", writer: "any number" }),
        ));
    }
}

/// Compares the `multipleOf` values of the reader and writer schemas by their integer parts, as
/// Confluent does. If the writer's integer part is 0, a case in which Confluent fails, the exact
/// values are compared.
fn multiples(reader: f64, writer: f64) -> Option<&'static str> {
    if reader == writer {
        return None;
    }
    let is_exact = writer.trunc() == 0.0;
    let is_multiple = |value: f64, step: f64| {
        let quotient = value / step;
        if is_exact {
            (quotient - quotient.round()).abs() < quotient.abs() * 1e-12
        } else {
            value.trunc() % step.trunc() == 0.0
        }
    };
    if is_multiple(reader, writer) {
        Some("MULTIPLE_OF_EXPANDED")
    } else {
        (!is_multiple(writer, reader)).then_some("MULTIPLE_OF_CHANGED")
    }
}

fn enums<'a>(reader: &'a BTreeSet<String>, writer: &'a BTreeSet<String>, found: &mut Entries<'a>) {
    if let Some(missing) = writer.difference(reader).next() {
        let kind =
            if reader.is_subset(writer) { "ENUM_ARRAY_NARROWED" } else { "ENUM_ARRAY_CHANGED" };
        found.push(Entry::at(Step::Keyword("enum"), kind, Problem::ValueMissing(missing)));
    }
}
