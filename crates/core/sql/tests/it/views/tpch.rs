//! Compares the 22 queries of TPC-H with PostgreSQL, as views under inserts, updates and deletes,
//! and as history queries.
//!
//! The rows are few, so their values are drawn from those that the queries ask for.

use headwater_testkit::Random;
use serde_json::{Map, Value};

use super::lines;
use super::oracle::{Oracle, rounded, sorted};
use super::view::{View, record, select, world};

struct Table {
    name: &'static str,
    row_count: usize,
    /// The name, the type and the values of each column.
    columns: Vec<[&'static str; 3]>,
}

/// A table, a key, and the JSON of its new row.
type Change = (&'static str, usize, Option<String>);

fn tables() -> Vec<Table> {
    let mut tables: Vec<Table> = Vec::new();
    for line in lines(include_str!("../../../testdata/views/tpch-tables.txt")) {
        match Vec::from_iter(line.trim().splitn(3, ' '))[..] {
            [name, ty, values] => {
                tables.last_mut().expect("a table").columns.push([name, ty, values])
            }
            [name, count] => tables.push(Table {
                name,
                row_count: count.parse().expect(line),
                columns: Vec::new(),
            }),
            _ => panic!("{line}"),
        }
    }
    tables
}

impl Table {
    fn definition(&self) -> String {
        let columns =
            Vec::from_iter(self.columns.iter().map(|[name, ty, _]| format!("{name} {ty}")));
        format!("{} (id INT PRIMARY KEY, {})", self.name, columns.join(", "))
    }

    fn row(&self, id: usize, random: &mut Random) -> Change {
        let mut row = Map::from_iter([("id".to_owned(), id.into())]);
        for [name, _, values] in &self.columns {
            let choices = Vec::from_iter(values.trim_start_matches('=').split('|'));
            let value = match values.split_at(1) {
                ("<", end) => random.below(end.parse().expect("a number")).to_string(),
                ("=", _) => choices[id % choices.len()].to_owned(),
                _ => random.pick(&choices).replace('@', &id.to_string()),
            };
            row.insert((*name).to_owned(), value.into());
        }
        (self.name, id, Some(Value::from(row).to_string()))
    }
}

/// All rows in a random order, and then updates and deletes in the larger tables.
fn changes(tables: &[Table], random: &mut Random) -> Vec<Change> {
    let (mut inserts, mut later) = (Vec::new(), Vec::new());
    for (table, id) in tables.iter().flat_map(|it| (0..it.row_count).map(move |id| (it, id))) {
        inserts.insert(random.below(inserts.len() + 1), table.row(id, random));
        if table.row_count > 10 && random.one_in(6) {
            later.push(if random.one_in(2) {
                table.row(id, random)
            } else {
                (table.name, id, None)
            });
        }
    }
    [inserts, later].concat()
}

#[test]
fn all_queries_equal_postgresql() {
    let tables = tables();
    let definitions = Vec::from_iter(tables.iter().map(Table::definition));
    let mut world = world(definitions.iter().map(String::as_str), 1);
    let mut oracle = Oracle::default();
    definitions.iter().for_each(|table| oracle.create_table(table));

    let changes = changes(&tables, &mut Random::new(1));
    for (table, id, row) in &changes {
        world.produce(table, record(id, row.as_deref())).unwrap();
        oracle.execute(&format!("DELETE FROM {table} WHERE id = {id}"));
        row.iter().for_each(|row| oracle.insert(table, row));
    }

    let queries = Vec::from_iter(lines(include_str!("../../../testdata/views/tpch.sql")));
    assert_eq!(queries.len(), 22);
    let mut without_result = Vec::new();
    for (query, number) in queries.into_iter().zip(1..) {
        let mut view = View::create(&world, query).expect(query);
        changes.iter().for_each(|(table, id, row)| view.send(table, id, row.as_deref()));
        let (rows, failures) = view.read();
        assert_eq!(failures, 0, "Q{number}");
        without_result.extend(rows.iter().all(|row| row.contains("null")).then_some(number));
        oracle.expect(&format!("Q{number}"), query, &["true".to_owned()], &view.columns, &rows);

        world.claim_sizes(number);
        let normalized = |rows: &[String]| sorted(rows.iter().map(String::as_str), &view.columns);
        let selected = |query: &str| normalized(&select(&world, query, usize::MAX).expect(query));
        assert_eq!(selected(&format!("({query})")), normalized(&rows), "Q{number}");
        // Without parentheses, half of the queries have ksqlDB's rules, where an AVG is a DOUBLE.
        assert_eq!(rounded(&selected(query), 13), rounded(&normalized(&rows), 13), "Q{number}");
    }

    oracle.check("tpch.digests");
    assert!(without_result.is_empty(), "no row meets the conditions of {without_result:?}");
}
