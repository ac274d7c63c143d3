//! The counts and bounds of a data file's columns, by which readers skip files.

use std::collections::BTreeMap;

use crate::datum::Datum;
use crate::schema::{Field, Type};

/// The characters or bytes that a bound of a text or binary column keeps.
const BOUND_LENGTH: usize = 16;

/// Each map is by field id.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Metrics {
    pub column_sizes: BTreeMap<i32, i64>,
    pub value_counts: BTreeMap<i32, i64>,
    pub null_counts: BTreeMap<i32, i64>,
    pub nan_counts: BTreeMap<i32, i64>,
    pub lower_bounds: BTreeMap<i32, Vec<u8>>,
    pub upper_bounds: BTreeMap<i32, Vec<u8>>,
}

/// Collects the metrics of one column.
#[derive(Clone, Debug, Default)]
pub struct Range {
    values: i64,
    pub(crate) nulls: i64,
    pub(crate) nans: i64,
    pub(crate) lower: Datum,
    pub(crate) upper: Datum,
}

impl Range {
    #[inline]
    pub fn add(&mut self, value: &Datum) {
        self.values += 1;
        // Most values are numbers, which need no general comparison.
        match (value, &mut self.lower, &mut self.upper) {
            (Datum::Integer(number), Datum::Integer(lower), Datum::Integer(upper)) => {
                (*lower, *upper) = ((*lower).min(*number), (*upper).max(*number));
            }
            (Datum::Real(number), Datum::Real(lower), Datum::Real(upper))
                if *lower < *number && *number < *upper => {}
            (Datum::Null, ..) => self.nulls += 1,
            _ if value.is_nan() => self.nans += 1,
            _ => self.widen(value),
        }
    }

    /// Adds a text, which is copied only if it becomes a bound.
    #[inline]
    pub fn add_text(&mut self, text: &str) {
        match (&self.lower, &self.upper) {
            (Datum::Text(lower), Datum::Text(upper)) if **lower <= *text && *text <= **upper => {
                self.values += 1;
            }
            _ => self.add(&Datum::Text(text.into())),
        }
    }

    /// Adds the values that another range has collected.
    pub fn merge(&mut self, other: &Self) {
        self.values += other.values;
        self.nulls += other.nulls;
        self.nans += other.nans;
        if !other.lower.is_null() {
            self.widen(&other.lower);
            self.widen(&other.upper);
        }
    }

    fn widen(&mut self, value: &Datum) {
        if self.lower.is_null() {
            (self.lower, self.upper) = (value.clone(), value.clone());
        } else if *value > self.upper {
            self.upper = value.clone();
        } else if *value < self.lower {
            self.lower = value.clone();
        }
    }
}

impl Metrics {
    /// Adds a primitive column. Its bounds are truncated unless `is_exact`.
    pub fn add(&mut self, Field { id, ty, .. }: &Field, range: &Range, is_exact: bool) {
        self.value_counts.insert(*id, range.values);
        self.null_counts.insert(*id, range.nulls);
        if matches!(ty, Type::Float | Type::Double) {
            self.nan_counts.insert(*id, range.nans);
        }

        // Java compares UUIDs as signed numbers and other readers as bytes, so any bounds would
        // make one of them skip matching rows.
        if *ty == Type::Uuid {
            return;
        }

        let (lower, upper) = match ty {
            Type::String | Type::Binary if !is_exact => {
                (truncate(&range.lower, BOUND_LENGTH), truncate_upward(&range.upper))
            }
            _ => (range.lower.clone(), range.upper.clone()),
        };
        if let Some((lower, upper)) = lower.to_bound(ty).zip(upper.to_bound(ty)) {
            self.lower_bounds.insert(*id, lower);
            self.upper_bounds.insert(*id, upper);
        }
    }

    /// Whether the column may have one of these values, which are in ascending order.
    pub fn may_contain(&self, field: &Field, sorted: &[&Datum]) -> bool {
        let is_unbounded =
            |value: Option<&&Datum>| value.is_some_and(|v| v.is_null() || v.is_nan());
        if is_unbounded(sorted.first()) || is_unbounded(sorted.last()) || field.ty == Type::Uuid {
            return true;
        }

        let bound =
            |bounds: &BTreeMap<i32, Vec<u8>>| Datum::from_bound(bounds.get(&field.id)?, &field.ty);
        let Some((lower, upper)) = bound(&self.lower_bounds).zip(bound(&self.upper_bounds)) else {
            return true;
        };
        sorted.get(sorted.partition_point(|value| **value < lower)).is_some_and(|it| **it <= upper)
    }
}

pub(crate) fn truncate(value: &Datum, length: usize) -> Datum {
    match value {
        Datum::Text(text) => match text.char_indices().nth(length) {
            Some((end, _)) => Datum::Text(text[..end].into()),
            None => value.clone(),
        },
        Datum::Bytes(bytes) => Datum::Bytes(bytes[..bytes.len().min(length)].into()),
        other => other.clone(),
    }
}

/// A short value that is not below `value`; NULL if there is none.
fn truncate_upward(value: &Datum) -> Datum {
    match truncate(value, BOUND_LENGTH) {
        short if short == *value => short,
        Datum::Text(text) => {
            let next = |last: char| (last..=char::MAX).nth(1);
            let found = text.char_indices().rev().find_map(|(at, last)| Some((at, next(last)?)));
            found.map_or(Datum::Null, |(at, last)| {
                Datum::Text(format!("{}{last}", &text[..at]).into())
            })
        }
        Datum::Bytes(bytes) => match bytes.iter().rposition(|byte| *byte < u8::MAX) {
            Some(at) => Datum::Bytes([&bytes[..at], &[bytes[at] + 1]].concat().into()),
            None => Datum::Null,
        },
        _ => Datum::Null,
    }
}
