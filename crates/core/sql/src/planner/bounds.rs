//! Derives from a query's WHERE clause which records need to be read.

use std::ops::RangeInclusive;
use std::sync::Arc;

use headwater_topology::Part;

use crate::ast::Comparison;
use crate::collection::{Collection, CollectionKind};
use crate::expr::{Expr, Op, eval};
use crate::format::Format;
use crate::host::Host;
use crate::types::Type;
use crate::value::{Row, Value};

/// The maximum number of keys to look up individually. A query for more keys uses a scan.
const MAX_KEYS: usize = 10_000;
const ALL: RangeInclusive<i64> = i64::MIN..=i64::MAX;

/// The timestamps, offsets, partitions, windows and keys that a query's WHERE clause can match.
/// Other records need not be read. The query still applies the whole WHERE clause.
#[derive(Clone, Debug, PartialEq)]
pub struct Bounds {
    /// The range of record timestamps to read.
    pub time: RangeInclusive<i64>,
    pub offset: RangeInclusive<i64>,
    pub partition: RangeInclusive<i64>,
    pub window_start: RangeInclusive<i64>,
    pub window_end: RangeInclusive<i64>,
    /// The partitions to read, if WHERE lists them.
    pub partitions: Option<Vec<i32>>,
    /// The keys to read, if WHERE lists the values of every key column.
    pub keys: Option<Vec<Row>>,
}

impl Bounds {
    /// Derives a source's read bounds from WHERE. `offset` is the position of the source's columns
    /// in the joined row.
    pub(super) fn new(
        source: &Collection,
        offset: usize,
        filter: Option<&Expr>,
        host: &Arc<dyn Host>,
    ) -> Bounds {
        let first_key = offset + source.fields(Part::Value).len();
        let first_pseudo = offset + source.columns.len();
        let range =
            |index: usize| filter.map_or(ALL, |filter| range(filter, first_pseudo + index, host));
        let values = |column: usize| filter.and_then(|filter| values(filter, column, host));
        // Offset and time bounds apply only to streams: in a table, a later record outside the
        // bounds still replaces its key's row.
        let is_stream = source.kind == CollectionKind::Stream;

        let key_count = source.fields(Part::Key).len();

        Bounds {
            time: if is_stream && source.timestamp.is_none() { range(0) } else { ALL },
            partition: range(1),
            offset: if is_stream { range(2) } else { ALL },
            window_start: range(3),
            window_end: range(4),
            partitions: values(first_pseudo + 1)
                .map(|it| it.iter().filter_map(|value| value.as_i64()?.try_into().ok()).collect()),
            keys: combinations((first_key..first_key + key_count).map(values)),
        }
    }

    /// The bytes of the key, if WHERE selects one key of a stream and no other bytes decode to it.
    pub fn only_key(&self, source: &Collection) -> Option<Vec<u8>> {
        let is_plain = source.kind == CollectionKind::Stream
            && source.key_format.format == Format::Kafka
            && source.window.is_none();
        let [key] = &self.keys.as_ref().filter(|_| is_plain)?[..] else { return None };
        let ([column], [value]) = (&source.fields(Part::Key)[..], &key[..]) else { return None };

        match (&column.ty, value) {
            // Any invalid UTF-8 is read as the replacement character.
            (Type::String, Value::String(text)) if !text.contains(char::REPLACEMENT_CHARACTER) => {
                Some(text.as_bytes().to_vec())
            }
            (Type::Bytes, Value::Bytes(bytes)) => Some(bytes.to_vec()),
            (Type::Integer, Value::Integer(number)) => Some(number.to_be_bytes().to_vec()),
            (Type::BigInt, Value::BigInt(number)) => Some(number.to_be_bytes().to_vec()),
            _ => None,
        }
    }
}

/// All keys whose columns have the listed values; `None` if a column has no list, if there is no
/// column, or if the keys are too many. They are sorted if the lists are.
pub(super) fn combinations(columns: impl Iterator<Item = Option<Vec<Value>>>) -> Option<Vec<Row>> {
    let mut columns = columns.peekable();
    columns.peek()?;

    columns.try_fold(vec![Row::new()], |keys, values| {
        let values = values.filter(|values| keys.len() * values.len() <= MAX_KEYS)?;
        let extended =
            keys.iter().flat_map(|key| values.chunks(1).map(move |value| [key, value].concat()));
        Some(extended.collect())
    })
}

/// Derives from a condition the sorted list of values that a column can have in matching rows.
/// Returns `None` if the condition does not restrict the column to a list.
fn values(condition: &Expr, column: usize, host: &Arc<dyn Host>) -> Option<Vec<Value>> {
    let of = |part: &Expr| values(part, column, host);
    let mut found = match (condition.as_test()?, &condition.args[..]) {
        (Op::And, parts) => parts.iter().filter_map(of).min_by_key(Vec::len)?,
        (Op::Or, parts) => parts.iter().map(of).collect::<Option<Vec<_>>>()?.concat(),
        (Op::Compare(Comparison::Equal), [value, subject])
            if subject.as_column() == Some(column) =>
        {
            vec![eval::constant(value, host)?]
        }
        (Op::Compare(Comparison::Equal) | Op::In, [subject, list @ ..])
            if subject.as_column() == Some(column) =>
        {
            list.iter().map(|value| eval::constant(value, host)).collect::<Option<_>>()?
        }
        _ => return None,
    };
    found.retain(|value| !value.is_null());
    found.sort();
    found.dedup();
    Some(found)
}

/// The range of values that an integer column can have in rows that satisfy a condition.
pub(super) fn range(condition: &Expr, column: usize, host: &Arc<dyn Host>) -> RangeInclusive<i64> {
    let is_column = |expr: &Expr| {
        let is_widened = expr.op == Op::Cast && expr.ty == Type::BigInt;
        if is_widened { &expr.args[0] } else { expr }.as_column() == Some(column)
    };
    let number = |expr: &Expr| eval::constant(expr, host)?.as_i64();
    let parts = || condition.args.iter().map(|part| range(part, column, host));

    let Some(test) = condition.as_test() else { return ALL };
    let found = match (test, &condition.args[..]) {
        (Op::And, _) => parts().reduce(|a, b| *a.start().max(b.start())..=*a.end().min(b.end())),
        (Op::Or, _) => parts().reduce(|a, b| *a.start().min(b.start())..=*a.end().max(b.end())),
        (Op::Between, [subject, low, high]) if is_column(subject) => {
            Some(number(low).unwrap_or(i64::MIN)..=number(high).unwrap_or(i64::MAX))
        }
        (Op::In, [subject, list @ ..]) if is_column(subject) => list
            .iter()
            .map(number)
            .collect::<Option<Vec<_>>>()
            .and_then(|it| Some(*it.iter().min()?..=*it.iter().max()?)),
        (Op::Compare(operator), [left, right]) if is_column(left) || is_column(right) => {
            let is_first = is_column(left);
            number(if is_first { right } else { left }).map(|bound| match (operator, is_first) {
                (Comparison::Equal, _) => bound..=bound,
                (Comparison::Less, true) | (Comparison::Greater, false) => {
                    i64::MIN..=bound.saturating_sub(1)
                }
                (Comparison::LessOrEqual, true) | (Comparison::GreaterOrEqual, false) => {
                    i64::MIN..=bound
                }
                (Comparison::Less | Comparison::Greater, _) => bound.saturating_add(1)..=i64::MAX,
                (Comparison::LessOrEqual | Comparison::GreaterOrEqual, _) => bound..=i64::MAX,
                _ => ALL,
            })
        }
        _ => None,
    };

    found.unwrap_or(ALL)
}
