//! Orders and groups changes for statements with many rows. The result is that of applying them one by one.
//!
//! With upserts or updates, each table gets its truncate, then its deletes, then its writes, in the order of their keys so that
//! tasks do not deadlock. No group has a key twice, which PostgreSQL would refuse. Inserts keep their order.

use std::cmp::Ordering;
use std::collections::HashMap;

use headwater_database::{Cell, TableName};

use super::mapping::{Change, Operation};
use super::settings::InsertMode;

/// Changes with the same operation and layout; never empty.
pub(super) type Group<'a> = Vec<&'a Change>;

pub(super) fn plan(changes: &[Change], mode: InsertMode) -> Vec<Group<'_>> {
    let mut groups = Vec::new();
    for table in by_table(changes) {
        if mode == InsertMode::Insert {
            groups.extend(table.chunk_by(|left, right| is_alike(left, right)).map(<[_]>::to_vec));
        } else {
            reduce(table, &mut groups);
        }
    }
    groups
}

/// In the order of first appearance, which is usually the one that foreign keys need.
fn by_table(changes: &[Change]) -> Vec<Vec<&Change>> {
    let mut positions: HashMap<&TableName, usize> = HashMap::new();
    let mut tables: Vec<Vec<&Change>> = Vec::new();
    for run in changes.chunk_by(|left, right| left.layout.table == right.layout.table) {
        let position = *positions.entry(&run[0].layout.table).or_insert(tables.len());
        tables.resize_with(tables.len().max(position + 1), Vec::new);
        tables[position].extend(run);
    }
    tables
}

fn reduce<'a>(mut changes: Vec<&'a Change>, groups: &mut Vec<Group<'a>>) {
    if let Some(last) = changes.iter().rposition(|change| change.operation == Operation::Truncate) {
        groups.push(vec![changes[last]]);
        changes.drain(..=last);
    }
    // Round 0 has the deletes, and round N the Nth write that remains of each key.
    let mut rounds: Vec<Vec<Group<'a>>> = Vec::new();
    let mut add = |round: usize, change: &'a Change| {
        rounds.resize_with(rounds.len().max(round + 1), Vec::new);
        match rounds[round].iter_mut().find(|group| is_alike(group[0], change)) {
            Some(group) => group.push(change),
            None => rounds[round].push(vec![change]),
        }
    };
    // The sort is stable, so each key's changes keep their order.
    changes.sort_by(|left, right| compare_keys(left, right));
    for history in changes.chunk_by(|left, right| compare_keys(left, right).is_eq()) {
        let last_delete = history.iter().rposition(|change| change.operation == Operation::Delete);
        last_delete.into_iter().for_each(|at| add(0, history[at]));
        // A write replaces the one before it only if it has the same columns.
        let writes =
            history[last_delete.map_or(0, |at| at + 1)..].chunk_by(|left, right| is_alike(left, right));
        writes.enumerate().for_each(|(round, same)| add(round + 1, same[same.len() - 1]));
    }
    groups.extend(rounds.into_iter().flatten());
}

fn is_alike(left: &Change, right: &Change) -> bool {
    left.operation == right.operation && left.layout == right.layout
}

fn compare_keys(left: &Change, right: &Change) -> Ordering {
    let mut orders = left.key().iter().zip(right.key()).map(|(left, right)| compare_cells(left, right));
    orders.find(|order| order.is_ne()).unwrap_or_else(|| left.key().len().cmp(&right.key().len()))
}

fn compare_cells(left: &Cell, right: &Cell) -> Ordering {
    let rank = |cell: &Cell| match cell {
        Cell::Null => 0,
        Cell::Integer(_) => 1,
        Cell::Float(_) => 2,
        Cell::Text(_) => 3,
        Cell::Bytes(_) => 4,
    };
    match (left, right) {
        (Cell::Integer(left), Cell::Integer(right)) => left.cmp(right),
        (Cell::Float(left), Cell::Float(right)) => left.total_cmp(right),
        (Cell::Text(left), Cell::Text(right)) => left.cmp(right),
        (Cell::Bytes(left), Cell::Bytes(right)) => left.cmp(right),
        _ => rank(left).cmp(&rank(right)),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};
    use std::sync::Arc;

    use headwater_testkit::{Random, seeds};

    use super::super::mapping::Layout;
    use super::*;

    /// For each table and key, the index of the change that last wrote each column.
    fn apply<'a>(
        changes: impl Iterator<Item = &'a Change>,
    ) -> BTreeMap<(&'a str, Option<i64>), BTreeMap<&'a str, usize>> {
        let mut rows = BTreeMap::from([(("a", Some(0)), BTreeMap::from([("old", 0)]))]);
        for change in changes {
            let key = (change.layout.table.name.as_str(), change.cells.first().and_then(Cell::to_integer));
            match change.operation {
                Operation::Truncate => rows.retain(|(table, _), _| *table != key.0),
                Operation::Delete => drop(rows.remove(&key)),
                Operation::Write => rows
                    .entry(key)
                    .or_default()
                    .extend(change.layout.columns.iter().map(|it| (it.as_str(), change.index))),
            }
        }
        rows
    }

    fn random_change(index: usize, random: &mut Random) -> Change {
        let table = TableName { schema: None, name: (*random.pick(&["a", "b"])).to_owned() };
        if random.one_in(30) {
            return Change::truncate(index, table);
        }
        let operation = if random.one_in(4) { Operation::Delete } else { Operation::Write };
        let columns =
            random.pick(&["id x y", "id x y", "id x", "id y"]).split(' ').map(str::to_owned).collect();
        let layout = Arc::new(Layout { table, columns, key_count: 1, avoids_upsert: false });
        Change { index, operation, layout, cells: vec![Cell::Integer(random.below(5) as i64)] }
    }

    #[test]
    fn a_plan_has_the_result_of_its_changes_and_no_key_twice_in_a_group() {
        for seed in seeds(500) {
            let mut random = Random::new(seed);
            let changes: Vec<Change> =
                (0..random.below(40)).map(|index| random_change(index, &mut random)).collect();
            let groups = plan(&changes, InsertMode::Upsert);
            assert_eq!(apply(groups.iter().flatten().copied()), apply(changes.iter()), "seed {seed}");
            for group in groups {
                let keys: Vec<_> =
                    group.iter().map(|change| change.cells.first().and_then(Cell::to_integer)).collect();
                assert_eq!(keys, Vec::from_iter(BTreeSet::from_iter(keys.clone())), "seed {seed}");
            }
        }
    }
}
