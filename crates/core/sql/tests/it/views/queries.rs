//! Compares views with PostgreSQL while their inputs change.

use headwater_sql::functions;
use headwater_testkit::{Random, seeds};

use super::oracle::{FAILED, Oracle, database, sorted};
use super::view::{View, record, select, world};
use super::{generator, lines};
use crate::world::World;

pub const TABLES: &str = include_str!("../../../testdata/views/tables.sql");
pub const LISTED: &str = include_str!("../../../testdata/views/queries.sql");

pub fn listed_plans() -> impl Iterator<Item = String> {
    let world = world(lines(TABLES), 1);
    lines(LISTED).filter_map(move |query| Some(View::create(&world, query).ok()?.json))
}

pub fn oracle() -> Oracle {
    let mut oracle = Oracle::default();
    lines(TABLES).for_each(|table| oracle.create_table(table));
    oracle
}

/// Only the first seeds are recorded.
pub fn rounds(recorded: u64) -> std::ops::Range<u64> {
    database().map_or(0..recorded, |_| seeds(recorded))
}

/// Compares a view before any change, and after each of several rounds of changes. A restart
/// restores its state from the changelogs. A history query must give the same rows.
fn compare(oracle: &mut Oracle, group: &str, query: &str, random: &mut Random) {
    compare_in(world(lines(TABLES), *random.pick(&[1, 3])), oracle, group, query, random);
}

pub fn compare_in(
    mut world: World,
    oracle: &mut Oracle,
    group: &str,
    query: &str,
    random: &mut Random,
) {
    // Another random number would change the recorded rounds.
    let create = if query.len().is_multiple_of(2) { View::create } else { View::with_rare_commits };
    let mut view = create(&world, query).unwrap_or_else(|error| panic!("{query}: {error}"));
    oracle.execute("TRUNCATE a, b, c, e");

    for changes in [0, 30, 15, 15, 15] {
        for _ in 0..changes {
            let (input, id, row) = generator::change(random);
            view.send(input, id, row.as_deref());
            world.produce(input, record(id, row.as_deref())).expect("no query runs");
            oracle.change(input, id, row.as_deref());
        }
        if random.one_in(4) {
            view.driver.restart().expect("the changelogs are valid");
        }

        let (rows, failures) = view.read();
        let rows = if failures == 0 { rows } else { vec![FAILED.to_owned()] };
        oracle.expect(group, query, &["true".to_owned()], &view.columns, &rows);

        let selected =
            select(&world, &format!("({query})"), usize::MAX).unwrap_or(vec![FAILED.to_owned()]);
        let [selected, rows] =
            [selected, rows].map(|it| sorted(it.iter().map(String::as_str), &view.columns));
        assert_eq!(selected, rows, "{group}: {query}");

        // In another order of the joins, other rows can reach an expression that fails.
        world.claim_sizes((query.len() + rows.len()) as u64);
        if let (Ok(reordered), 0) = (select(&world, &format!("({query})"), usize::MAX), failures) {
            let reordered = sorted(reordered.iter().map(String::as_str), &view.columns);
            assert_eq!(reordered, rows, "{group}, reordered: {query}");
        }
        world.row_counts.clear();
    }
    assert!(world.registry.warnings.lock().expect("not poisoned").is_empty(), "{query}");
}

#[test]
fn listed_queries_equal_postgresql() {
    let mut oracle = oracle();
    for seed in rounds(1) {
        let mut random = Random::new(seed);
        for (query, number) in lines(LISTED).zip(1..) {
            compare(&mut oracle, &format!("seed {seed}, query {number}"), query, &mut random);
        }
    }
    oracle.check("queries.digests");
}

#[test]
fn rows_of_a_composite_type_equal_postgresql() {
    let query = "SELECT k, jsonb_agg(ROW(s, m)::pg_temp.line ORDER BY id) AS lines, \
                 cardinality(array_agg(ROW(s, n)::line)) AS size FROM a GROUP BY k";
    let mut world = world(lines(TABLES), 1);
    world.execute("CREATE TYPE line AS STRUCT<item VARCHAR, price DECIMAL(12, 1)>").unwrap();

    let mut view = View::create(&world, "SELECT ROW(s, m)::line AS l FROM a").unwrap();
    view.send("a", 1, Some(r#"{"s":"tea","m":2.25}"#));
    assert_eq!(view.read().0, [r#"{"L":{"ITEM":"tea","PRICE":2.3}}"#]);
    assert!(View::create(&world, "SELECT ROW(s, m)::line = ROW(s, m)::line FROM a").is_err());

    let mut oracle = oracle();
    oracle.execute("CREATE TYPE pg_temp.line AS (item VARCHAR, price DECIMAL(12, 1))");
    compare_in(world, &mut oracle, "composite", query, &mut Random::new(1));
    oracle.check("composite.digests");
}

#[test]
fn generated_queries_equal_postgresql() {
    let mut oracle = oracle();
    let world = world(lines(TABLES), 1);
    for seed in rounds(40) {
        let mut random = Random::new(seed);
        let mut query = generator::query(&mut random, 2);
        while View::create(&world, &query).is_err_and(|error| generator::is_too_large(&error)) {
            query = generator::query(&mut random, 2);
        }
        compare(&mut oracle, &format!("seed {seed}"), &query, &mut random);
    }
    oracle.check("generated.digests");
}

#[test]
fn a_damaged_query_is_refused_or_runs() {
    let world = world(lines(TABLES), 1);
    let listed = LISTED.replace('(', " ( ").replace(')', " ) ");
    let queries: Vec<Vec<&str>> =
        lines(&listed).map(|it| it.split_whitespace().collect()).collect();
    let vocabulary = queries.concat();

    for seed in seeds(1_000) {
        let mut random = Random::new(seed);
        let mut words = random.pick(&queries).clone();
        let at = random.below(words.len());
        let end = words.len().min(at + random.below(3));
        words.splice(at..end, (!random.one_in(3)).then(|| *random.pick(&vocabulary)));

        let _ = select(&world, &format!("({})", words.join(" ")), 1 << 20);
        let Ok(mut view) = View::create(&world, &words.join(" ")) else { continue };
        for _ in 0..20 {
            let (input, id, row) = generator::change(&mut random);
            view.send(input, id, row.as_deref());
        }
        assert!(view.read().1 >= 0, "seed {seed}");
    }
}

#[test]
fn a_query_that_would_differ_from_postgresql_is_refused() {
    let world = world(lines(TABLES), 1);
    for line in lines(include_str!("../../../testdata/views/refused.sql")) {
        let (query, reason) = line.split_once(" -- ").expect("a query and a comment");
        let error = View::create(&world, query).err().expect(query);
        assert!(error.message.contains(reason), "{query}: {error}");
    }
}

#[test]
fn every_aggregate_function_is_compared() {
    // PostgreSQL has no GROUP_CONCAT.
    for name in functions::aggregates_of_views().filter(|name| *name != "GROUP_CONCAT") {
        let is_called = LISTED.split([' ', '(']).any(|word| word.eq_ignore_ascii_case(name));
        assert!(is_called, "queries.sql lacks {name}");
    }
}
