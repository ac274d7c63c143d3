//! Orders row changes and groups them into multi-row SQL statements, with the same result as
//! applying them one by one.
//!
//! By default, row changes keep their order, and only consecutive ones share a SQL statement. For a
//! table whose rows are independent, the deletes run first and then the last write of each key, in
//! key order.

use std::cmp::Ordering;
use std::collections::{BTreeSet, HashMap, HashSet};

use headwater_database::{Cell, TableName};

use super::catalog::Triggers;
use super::mapping::{Change, Operation};

/// A non-empty group of row changes with the same operation and columns. No key is written twice in
/// it, which PostgreSQL would reject.
pub(super) type Group<'a> = Vec<&'a Change>;

/// Groups row changes into SQL statements. Only changes to `independent` tables, where a change
/// affects only the row with its key, may be reordered. A change that must keep its position is a
/// barrier that no other change moves across.
pub(super) fn plan<'a>(changes: &'a [Change], independent: &HashSet<&TableName>) -> Vec<Group<'a>> {
    let is_free = |change: &Change| may_move(change) && independent.contains(&change.layout.table);
    let mut groups = Vec::new();
    for run in changes.chunk_by(|left, right| is_free(left) == is_free(right)) {
        if !is_free(&run[0]) {
            group_neighbours(run, &mut groups);
            continue;
        }
        for mut table in by_table(run) {
            for part in table.chunk_by_mut(|left, right| key_columns(left) == key_columns(right)) {
                reduce(part, &mut groups);
            }
        }
    }
    groups
}

/// Whether a row change can be reordered, provided that its table is independent of other tables.
pub(super) fn may_move(change: &Change) -> bool {
    change.has_exact_key && change.layout.triggers == Triggers::None
}

fn key_columns(change: &Change) -> &[String] {
    &change.layout.columns[..change.layout.key_count]
}

fn group_neighbours<'a>(changes: &'a [Change], groups: &mut Vec<Group<'a>>) {
    // If the table has per-row triggers, combine writes into one statement, but not deletes: a
    // statement writes rows in the given order, but deletes them in any order.
    let shares_statement = |change: &Change| match change.layout.triggers {
        Triggers::None => true,
        Triggers::Immediate => change.operation == Operation::Write,
        Triggers::AfterStatement => false,
    };
    for run in changes.chunk_by(|left, right| is_alike(left, right) && shares_statement(left)) {
        let mut group = Vec::new();
        let mut written = BTreeSet::new();
        for change in run {
            if change.operation == Operation::Write
                && !change.key().is_empty()
                && !written.insert(ByKey(change))
            {
                groups.push(std::mem::take(&mut group));
                written = BTreeSet::from([ByKey(change)]);
            }
            group.push(change);
        }
        groups.push(group);
    }
}

struct ByKey<'a>(&'a Change);

impl Ord for ByKey<'_> {
    fn cmp(&self, other: &Self) -> Ordering {
        compare_keys(self.0, other.0)
    }
}

impl PartialOrd for ByKey<'_> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for ByKey<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for ByKey<'_> {}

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

fn reduce<'a>(changes: &mut [&'a Change], groups: &mut Vec<Group<'a>>) {
    // Group the changes into rounds that run in order: round 0 has the deletes, and round N has the
    // Nth remaining write of each key.
    let mut rounds: Vec<Vec<Group<'a>>> = Vec::new();
    let mut add = |round: usize, change: &'a Change| {
        rounds.resize_with(rounds.len().max(round + 1), Vec::new);
        match rounds[round].iter_mut().find(|group| is_alike(group[0], change)) {
            Some(group) => group.push(change),
            None => rounds[round].push(vec![change]),
        }
    };
    // Group the changes by key with a stable sort, so that each key's changes keep their order.
    changes.sort_by(|left, right| compare_keys(left, right));
    for history in changes.chunk_by(|left, right| compare_keys(left, right).is_eq()) {
        let last_delete = history.iter().rposition(|change| change.operation == Operation::Delete);
        last_delete.into_iter().for_each(|at| add(0, history[at]));
        // Of a key's consecutive writes, keep only the last if they have the same columns. Writes
        // with different columns must each be executed.
        let writes = history[last_delete.map_or(0, |at| at + 1)..]
            .chunk_by(|left, right| is_alike(left, right));
        writes.enumerate().for_each(|(round, same)| add(round + 1, same[same.len() - 1]));
    }
    groups.extend(rounds.into_iter().flatten());
}

fn is_alike(left: &Change, right: &Change) -> bool {
    left.operation == right.operation && left.layout == right.layout
}

fn compare_keys(left: &Change, right: &Change) -> Ordering {
    let mut orders =
        left.key().iter().zip(right.key()).map(|(left, right)| compare_cells(left, right));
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

    use headwater_connect_data::{Record, SchemaAndValue};
    use headwater_connector_api::{Partition, SinkRecord};
    use headwater_testkit::{Random, seeds};

    use super::super::mapping::Layout;
    use super::*;

    /// A test model of the database: applies the changes in order, and returns for each table, key
    /// and column the index of the change that last wrote it.
    fn apply<'a>(
        changes: impl Iterator<Item = &'a Change>,
    ) -> BTreeMap<(&'a str, Option<i64>), BTreeMap<&'a str, usize>> {
        let mut rows = BTreeMap::from([(("a", Some(0)), BTreeMap::from([("old", 0)]))]);
        for change in changes {
            let key = (
                change.layout.table.name.as_str(),
                change.cells.first().and_then(Cell::to_integer),
            );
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
        let record = Record::new("t", SchemaAndValue::NULL, SchemaAndValue::NULL);
        let partition = Partition { topic: "t".into(), index: 0 };
        let truncate =
            Change::truncate(index, &SinkRecord { record, partition, offset: 0 }, table.clone());
        if random.one_in(30) {
            return truncate;
        }
        let operation = if random.one_in(4) { Operation::Delete } else { Operation::Write };
        let columns = random
            .pick(&["id x y", "id x y", "id x", "id y"])
            .split(' ')
            .map(str::to_owned)
            .collect();
        let layout = Arc::new(Layout::new(table, columns, 1));
        Change {
            operation,
            layout,
            cells: vec![Cell::Integer(random.below(5) as i64)],
            nulled: Vec::new(),
            has_exact_key: !random.one_in(20),
            ..truncate
        }
    }

    #[test]
    fn a_plan_has_the_result_of_its_changes_and_no_key_twice_in_a_group() {
        for seed in seeds(500) {
            let mut random = Random::new(seed);
            let changes: Vec<Change> =
                (0..random.below(40)).map(|index| random_change(index, &mut random)).collect();
            assert!(
                plan(&changes, &HashSet::new())
                    .concat()
                    .iter()
                    .map(|it| it.index)
                    .eq(0..changes.len()),
                "seed {seed}"
            );
            let groups =
                plan(&changes, &changes.iter().take(2).map(|it| &it.layout.table).collect());
            assert_eq!(
                apply(groups.iter().flatten().copied()),
                apply(changes.iter()),
                "seed {seed}"
            );
            for group in groups.iter().filter(|group| group[0].operation == Operation::Write) {
                let keys: Vec<_> = group
                    .iter()
                    .map(|change| change.cells.first().and_then(Cell::to_integer))
                    .collect();
                assert_eq!(keys.len(), BTreeSet::from_iter(&keys).len(), "seed {seed}");
            }
        }
    }
}
