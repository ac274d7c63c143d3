//! Tests that the work of a view follows the net change of each commit.
//!
//! Work is counted in allocations, which every row causes in every operator, and which do not depend
//! on the machine's load.

use std::collections::BTreeSet;

use headwater_testkit::{Random, seeds};

use super::lines;
use super::oracle::sorted;
use super::queries::{LISTED, TABLES};
use super::view::{View, record, select, world};
use crate::allocations;
use crate::world::World;

const INPUTS: [&str; 4] = ["a", "b", "c", "e"];
const FEW_ROWS: usize = 20;
/// Ten times the rows may cause this many times the work. Quadratic work approaches 100.
const LINEAR_GROWTH: f64 = 16.0;

/// Queries that compare rows with an aggregate of many rows, or whose result reads a large group.
const SUMMARIZING: [&str; 10] = [
    "SELECT id FROM a WHERE m > (SELECT avg(m) FROM a)",
    "SELECT id, m / (SELECT sum(m) FROM a) AS share FROM a",
    "SELECT id, m - mean AS gap FROM a JOIN (SELECT b, avg(m) AS mean FROM a GROUP BY b) x USING (b)",
    "SELECT id FROM a WHERE m > (SELECT avg(m) FROM a x WHERE x.b = a.b)",
    "SELECT id FROM a WHERE m > (SELECT avg(m) FROM a) AND n < (SELECT max(n) FROM b)",
    "SELECT a.id, x.id AS latest FROM a JOIN (SELECT DISTINCT ON (b) b, id FROM e ORDER BY b, id DESC) x USING (b)",
    "SELECT a.id, x.id AS latest FROM a, (SELECT id FROM e ORDER BY id DESC LIMIT 3) x",
    "SELECT id FROM a WHERE b IN (SELECT b FROM e)",
    "SELECT b, array_agg(id ORDER BY id), mode() WITHIN GROUP (ORDER BY m) FROM a GROUP BY b",
    "SELECT id FROM a JOIN (SELECT b, percentile_disc(0.5) WITHIN GROUP (ORDER BY m) AS median FROM a GROUP BY b) x USING (b) WHERE m > median",
];

/// Parts of the listed queries that ask for more than linear work, also as history queries.
const SUPERLINEAR: [&str; 17] = [
    // The rows are joined by a column with two values, and each pair is then tested.
    "b.b = a.b AND b.t <= a.t",
    "e.b = b.b AND e.t <= a.t",
    "FILTER (WHERE e.t > a.t)",
    "ORDER BY abs(b.m - a.m)",
    "ON a.b = b.b AND EXISTS",
    // A join has no equality, so each pair of rows is tested.
    "(SELECT sum(b.k * a.k) FROM b)",
    "c.k = a.k AND c.n = b.n))",
    "CROSS JOIN c WHERE c.k > a.k",
    "(k, n) IN (SELECT k, n FROM b) AS found",
    "(SELECT k, id FROM c) OR a.n = b.n",
    "c.k = a.k AND c.n <> b.n)",
    // Each row has a series or a list that grows with the table.
    "generate_series(k, 1, -1) AS g",
    "generate_series(k, 1, -1) WITH",
    "generate_series(c.k, a.id)",
    "LEFT JOIN unnest(string_to_array(s, 'a'), string_to_array(s, NULL))",
    "string_agg(s, '') OVER w",
    "UNBOUNDED PRECEDING AND 1 FOLLOWING",
];

/// A row whose columns `b`, `d` and `v` have few values. The others have more in a larger table, so
/// that a join by them has as many partners for a row.
fn row(id: usize, version: usize) -> String {
    let (key, amount) = (id / 2, 1 + 3 * id + version);
    let time = format!("{:02}:{:02}:00", key / 60 % 24, key % 60);
    format!(
        r#"{{"id":{id},"k":{key},"n":{},"m":{amount}.25,"s":"s{key}","f":{key}.5,"b":{},"d":"2024-02-0{}","t":"2024-02-01T{time}","h":"{time}","v":""}}"#,
        key + version,
        id.is_multiple_of(2),
        1 + id % 3,
    )
}

/// The work of a view that gets `rows` rows of each input in one commit and updates of them in the
/// next, and the work of a history query over the same rows.
fn work(query: &str, partitions: u64, rows: usize) -> [f64; 2] {
    let mut world = world(lines(TABLES), partitions);
    let mut view = View::with_rare_commits(&world, query).expect(query);

    let mut view_work = 0;
    for version in 0..2 {
        let values = Vec::from_iter((0..rows).map(|id| row(id, version)));
        let records = values.iter().enumerate().flat_map(|it| INPUTS.map(|input| (input, it)));
        for (input, (id, value)) in records {
            view_work += allocations::count(|| view.send(input, id, Some(value)));
            world.produce(input, record(id, Some(value))).expect("no query runs");
        }
        view_work += allocations::count(|| _ = view.read());
    }

    let query = format!("({query})");
    let planning = allocations::count(|| _ = world.plan(&query));
    let history_work = allocations::count(|| _ = select(&world, &query, usize::MAX)) - planning;
    [view_work as f64, history_work as f64]
}

/// How the work of a view and of its history query grows with ten times the rows.
fn growth(query: &str, partitions: u64) -> [f64; 2] {
    let [few, many] = [FEW_ROWS, 10 * FEW_ROWS].map(|rows| work(query, partitions, rows));
    [many[0] / few[0], many[1] / few[1]]
}

#[test]
fn comparing_rows_with_their_aggregate_takes_linear_work() {
    let mut excessive = Vec::new();
    for query in SUMMARIZING {
        for partitions in [1, 3] {
            let growth = growth(query, partitions);
            if growth.iter().any(|factor| *factor > LINEAR_GROWTH) {
                excessive.push(format!("{growth:.0?} with {partitions} partitions: {query}"));
            }
        }
    }
    assert!(excessive.is_empty(), "{}", excessive.join("\n"));
}

#[test]
fn the_work_of_listed_views_grows_only_as_their_results_need() {
    for part in SUPERLINEAR {
        assert_eq!(lines(LISTED).filter(|query| query.contains(part)).count(), 1, "{part}");
    }

    let mut excessive = Vec::new();
    for query in lines(LISTED).filter(|query| !SUPERLINEAR.iter().any(|it| query.contains(it))) {
        let growth = growth(query, 1);
        if growth.iter().any(|factor| *factor > LINEAR_GROWTH) {
            excessive.push(format!("{growth:.0?}: {query}"));
        }
    }
    assert!(excessive.is_empty(), "{}", excessive.join("\n"));
}

fn assert_equals_history_query(view: &mut View, world: &World, query: &str, seed: u64) {
    let (rows, failures) = view.read();
    let expected = select(world, &format!("({query})"), usize::MAX).expect(query);
    let [rows, expected] =
        [rows, expected].map(|rows| sorted(rows.iter().map(String::as_str), &view.columns));
    assert_eq!((rows, failures), (expected, 0), "seed {seed}: {query}");
}

/// The tables that are compared with PostgreSQL are so small that a join seldom defers a change.
#[test]
fn joins_that_defer_changes_equal_their_history_queries() {
    const JOINS: [&str; 6] = [
        "SELECT a.id, b.n FROM a JOIN b USING (b)",
        "SELECT a.id, b.n FROM a FULL JOIN b ON a.d = b.d AND a.n > b.n + 3",
        "SELECT id, EXISTS (SELECT FROM b WHERE b.b = a.b AND b.n > a.n + 10) FROM a",
        "SELECT x.n, y.n AS other FROM a x LEFT JOIN a y ON x.b = y.b AND x.m > 2 * y.m",
        "SELECT * FROM (SELECT b, k, sum(m) FROM a GROUP BY b, k) x FULL JOIN (SELECT b, n, count(*) FROM b GROUP BY b, n) y USING (b)",
        "SELECT b, count(*), max(c.n) FROM a JOIN b USING (b) LEFT JOIN c USING (b) WHERE a.id < 9 AND b.id < 12 GROUP BY b",
    ];

    for seed in seeds(1) {
        let mut random = Random::new(seed);
        for query in JOINS.into_iter().chain(SUMMARIZING) {
            let mut world = world(lines(TABLES), *random.pick(&[1, 1, 3]));
            let mut view = View::with_rare_commits(&world, query).expect(query);

            for changes in [200, 3, 30, 200] {
                for _ in 0..changes {
                    let (input, id) = (*random.pick(&INPUTS), random.below(40));
                    let is_kept = input == "e" || !random.one_in(5);
                    let value = is_kept.then(|| row(id, random.below(4)));
                    view.send(input, id, value.as_deref());
                    world.produce(input, record(id, value.as_deref())).expect("no query runs");
                }
                if random.one_in(3) {
                    view.driver.restart().expect("the changelogs are valid");
                }
                assert_equals_history_query(&mut view, &world, query, seed);
            }
        }
    }
}

const WIDE_INPUTS: [&str; 2] =
    ["a (id INT PRIMARY KEY, k INT, s VARCHAR)", "b (id INT PRIMARY KEY, k INT, s VARCHAR)"];

fn wide_row(key: usize, text: &str) -> String {
    format!(r#"{{"k":{key},"s":"{text}"}}"#)
}

#[test]
fn the_updates_of_a_joined_row_are_joined_once_for_a_commit() {
    let work_of = |updates: usize| {
        let query = "SELECT a.id, b.s FROM a JOIN b ON a.k = b.id";
        let mut view = View::with_rare_commits(&world(WIDE_INPUTS, 1), query).unwrap();
        (0..500).for_each(|id| view.send("a", id, Some(&wide_row(1, ""))));
        view.send("b", 1, Some(&wide_row(1, "")));
        view.read();

        allocations::count(|| {
            (1..=updates).for_each(|it| view.send("b", 1, Some(&wide_row(1, &it.to_string()))));
            let rows = view.read().0;
            assert!(rows.iter().all(|row| row.ends_with(&format!(r#""S":"{updates}"}}"#))));
        })
    };

    assert!(work_of(50) < 2 * work_of(1));
}

/// A task cannot commit while it finishes deferred work, so that work must be bounded.
#[test]
fn a_join_defers_only_a_bounded_fan_out() {
    const KEYS: usize = 40;
    let query = "SELECT a.id, b.s FROM a JOIN b ON a.k = b.id";
    let mut view = View::with_rare_commits(&world(WIDE_INPUTS, 1), query).unwrap();
    (0..10 * KEYS).for_each(|id| view.send("a", id, Some(&wide_row(id % KEYS, ""))));
    let update_all = |view: &mut View, letter: &str| {
        (0..KEYS).for_each(|id| view.send("b", id, Some(&wide_row(id, &letter.repeat(50_000)))));
    };
    update_all(&mut view, "x");
    view.read();

    // The join's store has no cache, so its changelog shows which keys have been joined. Each of
    // them has a fan-out of just over a megabyte, and a record for its old and its new row.
    let topics = view.driver.produced_topics();
    let changelog = topics.iter().find(|topic| topic.contains("join")).unwrap();
    view.driver.read_raw(changelog);
    update_all(&mut view, "y");
    let joined_keys = view.driver.read_raw(changelog).len() / 2;
    assert!((4..=8).contains(&(KEYS - joined_keys)), "{joined_keys}");

    let rows = view.read().0;
    assert!(rows.len() == 10 * KEYS && rows.iter().all(|row| row.ends_with(r#"y"}"#)));
}

#[test]
fn a_deferred_result_has_the_time_of_its_last_record() {
    let query = "SELECT k, count(*) FROM a GROUP BY k";
    let mut view = View::with_rare_commits(&world(WIDE_INPUTS, 1), query).unwrap();
    view.driver.advance_clock(std::time::Duration::from_secs(1)).unwrap();
    for (id, key, timestamp) in [(1, 1, 10), (2, 1, 20), (3, 2, 30)] {
        let mut record = record(id, Some(&wide_row(key, "")));
        record.timestamp = timestamp;
        view.driver.send_raw("a", record).unwrap();
    }
    view.driver.commit().unwrap();

    let times = BTreeSet::from_iter(view.driver.read_raw("V").iter().map(|it| it.timestamp));
    assert_eq!(times, [20, 30].into());
}

#[test]
fn a_group_before_a_join_is_joined_once_for_its_consecutive_rows() {
    const GROUPS: usize = 10;
    let query =
        "SELECT b.id, n FROM (SELECT k, count(*) AS n FROM a GROUP BY k) x JOIN b ON x.k = b.id";
    let mut view = View::with_rare_commits(&world(WIDE_INPUTS, 1), query).unwrap();
    (0..GROUPS).for_each(|id| view.send("b", id, Some(&wide_row(id, ""))));
    view.read();

    let topics = view.driver.produced_topics();
    let changelog = topics.iter().find(|topic| topic.contains("join")).unwrap();
    view.driver.read_raw(changelog);
    (0..5 * GROUPS).for_each(|id| view.send("a", id, Some(&wide_row(id / 5, ""))));

    // Only the last group waits for the commit, whose fan-out must be bounded.
    assert_eq!(view.driver.read_raw(changelog).len(), GROUPS - 1);
    let rows = view.read().0;
    assert!(rows.len() == GROUPS && rows.iter().all(|row| row.ends_with(r#""N":5}"#)), "{rows:?}");
}
