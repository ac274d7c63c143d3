//! Evaluates a case's operators over their whole input with nested loops, without the engine.

use std::collections::BTreeMap;

use headwater_topology::graph::JoinKind;

use super::case::{KEYS, Operator, Step, combine, foreign_key, keep, map};

/// A key, a value and a timestamp. The timestamp of a table's row is zero.
pub type Row = (i64, i64, i64);

/// A row whose value can be a tombstone.
pub type Update = (i64, Option<i64>, i64);

/// Returns the sorted rows of the operator that follows those whose rows are in `earlier`.
///
/// Returns `None` for a suppression, whose rows depend on timing by design.
pub fn evaluate(operator: Operator, earlier: &[Vec<Row>], steps: &[Step]) -> Option<Vec<Row>> {
    let rows = |input: usize| earlier[input].iter().copied();
    let written = steps.iter().filter_map(|step| match *step {
        Step::Write(source, key, value, time) if source == earlier.len() => {
            Some((key, value, time))
        }
        _ => None,
    });

    let mut result = match operator {
        Operator::Table => as_table(written),
        Operator::Stream => as_stream(written),
        Operator::Filter(a) => rows(a).filter(|(key, value, _)| keep(*key, *value)).collect(),
        Operator::Map(a) => rows(a).map(|(key, value, time)| (key, map(value), time)).collect(),
        Operator::Repartition(a) => rows(a).collect(),
        Operator::Sum(a) => sum(rows(a)),
        Operator::Regroup(a) => sum(rows(a).map(|(_, value, _)| (value % KEYS, value, 0))),
        Operator::Suppress(_) => return None,
        Operator::Join(kind, a, b) => join(kind, &earlier[a], &earlier[b], |a, b| a.0 == b.0),
        Operator::ForeignKeyJoin(kind, a, b) => {
            join(kind, &earlier[a], &earlier[b], |a, b| foreign_key(a.1) == Some(b.0))
        }
        Operator::WindowJoin(kind, a, b, bounds) => join(kind, &earlier[a], &earlier[b], |a, b| {
            a.0 == b.0 && (a.2 - bounds.before..=a.2 + bounds.after).contains(&b.2)
        }),
    };
    result.sort_unstable();
    Some(result)
}

pub fn as_table(updates: impl Iterator<Item = Update>) -> Vec<Row> {
    let mut last = BTreeMap::new();
    for (key, value, _) in updates {
        last.insert(key, value);
    }
    as_stream(last.into_iter().map(|(key, value)| (key, value, 0)))
}

pub fn as_stream(updates: impl Iterator<Item = Update>) -> Vec<Row> {
    let mut rows: Vec<_> =
        updates.filter_map(|(key, value, time)| Some((key, value?, time))).collect();
    rows.sort_unstable();
    rows
}

/// Each row adds one more than its value, so that only an empty group has the sum zero.
fn sum(rows: impl Iterator<Item = Row>) -> Vec<Row> {
    let mut sums = BTreeMap::new();
    for (key, value, _) in rows {
        *sums.entry(key).or_insert(0) += value + 1;
    }
    sums.into_iter().map(|(key, sum)| (key, sum, 0)).collect()
}

fn join(kind: JoinKind, left: &[Row], right: &[Row], on: impl Fn(&Row, &Row) -> bool) -> Vec<Row> {
    let mut rows = Vec::new();
    for a in left {
        for b in right.iter().filter(|b| on(a, b)) {
            rows.push((a.0, combine(Some(a.1), Some(b.1)), a.2.max(b.2)));
        }
        if kind != JoinKind::Inner && !right.iter().any(|b| on(a, b)) {
            rows.push((a.0, combine(Some(a.1), None), a.2));
        }
    }
    for b in right {
        if kind == JoinKind::Outer && !left.iter().any(|a| on(a, b)) {
            rows.push((b.0, combine(None, Some(b.1)), b.2));
        }
    }
    rows
}
