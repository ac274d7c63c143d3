//! Builds a case's topology. Operator N has the store `nN` and the topics `in-N` and `out-N`.

use std::collections::BTreeMap;

use headwater_topology::graph::JoinKind::{Inner, Left, Outer};
use headwater_topology::prelude::*;

use super::case::{Case, KEYS, Operator, Storage, combine, foreign_key, keep, map};

type Streams<'a> = BTreeMap<usize, Stream<'a, i64, i64>>;

fn topic(prefix: &str, index: usize) -> Topic<i64, i64> {
    Topic::new(&format!("{prefix}-{index}"), Number, Number)
}

/// Returns the topology, and the indexes of the operators that are streams.
pub fn topology(case: &Case) -> (Topology, Vec<usize>) {
    let app = Builder::new("app");
    app.without_watermarks();
    let mut streams = Streams::new();
    let mut tables = BTreeMap::<usize, Table<'_, i64, i64>>::new();

    let inner = |a: &i64, b: &i64| combine(Some(*a), Some(*b));
    let left = |a: &i64, b: Option<&i64>| combine(Some(*a), b.copied());
    let outer = |a: Option<&i64>, b: Option<&i64>| combine(a.copied(), b.copied());
    let select = |_: &i64, value: &i64| foreign_key(*value);
    let add = |_: &i64, value: &i64, sum: &mut i64| *sum += value + 1;
    let subtract = |_: &i64, value: &i64, sum: &mut i64| *sum -= value + 1;

    for (index, (operator, storage)) in case.operators.iter().copied().enumerate() {
        if let Some(stream) = stream(&app, &streams, index, operator) {
            stream.to(&topic("out", index));
            streams.insert(index, stream);
            continue;
        }

        let name = &*format!("n{index}");
        let store = || match storage {
            Storage::Uncached => Materialized::new(name).without_cache(),
            _ => Materialized::new(name),
        };
        let stored = |table| match storage {
            Storage::Computed => table,
            _ => Table::materialize(table, store()),
        };
        let table = match operator {
            Operator::Table => app.table(store(), &topic("in", index)),
            Operator::Filter(a) => stored(tables[&a].filter(|key, value| keep(*key, *value))),
            Operator::Map(a) => stored(tables[&a].map_values(|_, value| map(*value))),
            Operator::Sum(a) => streams[&a].group_by_key().aggregate(store(), Number, || 0, add),
            Operator::Regroup(a) => tables[&a]
                .group_by(name, Number, |_, value| (value % KEYS, *value))
                .aggregate(store(), Number, || 0, add, subtract)
                .filter(|_, sum| *sum != 0),
            Operator::Suppress(a) => {
                tables[&a].suppress(name, Suppressed::until_time_limit(millis(4)).max_records(1))
            }
            Operator::Join(Inner, a, b) => stored(tables[&a].join(tables[&b], inner)),
            Operator::Join(Left, a, b) => stored(tables[&a].left_join(tables[&b], left)),
            Operator::Join(Outer, a, b) => stored(tables[&a].outer_join(tables[&b], outer)),
            Operator::ForeignKeyJoin(Inner, a, b) => {
                stored(tables[&a].foreign_key_join(name, tables[&b], select, inner))
            }
            Operator::ForeignKeyJoin(_, a, b) => {
                stored(tables[&a].foreign_key_left_join(name, tables[&b], select, left))
            }
            _ => unreachable!("{operator:?} is a stream"),
        };
        table.to(&topic("out", index));
        tables.insert(index, table);
    }

    let streams = streams.into_keys().collect();
    (app.build().expect("a valid case"), streams)
}

/// Returns `None` if the operator is a table.
fn stream<'a>(
    app: &'a Builder,
    streams: &Streams<'a>,
    index: usize,
    operator: Operator,
) -> Option<Stream<'a, i64, i64>> {
    let name = &*format!("n{index}");
    Some(match operator {
        Operator::Stream => app.stream(&topic("in", index)),
        Operator::Filter(a) => {
            streams.get(&a)?.filter(|key, value| keep(*key.expect("a key"), *value))
        }
        Operator::Map(a) => streams.get(&a)?.map_values(map),
        Operator::Repartition(a) => streams[&a].repartition(name),
        Operator::WindowJoin(kind, a, b, bounds) => {
            let [before, after, grace] =
                [bounds.before, bounds.after, bounds.grace].map(|ms| millis(ms as u64));
            let within = Within::new(before, after).grace(grace);
            let (a, b) = (streams[&a], streams[&b]);
            match kind {
                Inner => a.join(name, b, within).map_values(|(a, b)| combine(Some(a), Some(b))),
                Left => a.left_join(name, b, within).map_values(|(a, b)| combine(Some(a), b)),
                Outer => a.outer_join(name, b, within).map_values(|(a, b)| combine(a, b)),
            }
        }
        _ => return None,
    })
}
