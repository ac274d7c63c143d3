//! Tests that a SELECT which reads a view or a table by its keys has the rows of a scan.

use headwater_sql::{Planned, Select};
use headwater_testkit::{Random, seeds};

use super::queries::TABLES;
use super::view::{record, select, world};
use super::{captured, generator, lines};
use crate::world::World;

fn plan(world: &World, query: &str) -> Box<Select> {
    match world.plan(query) {
        Ok(Planned::Select(select)) => select,
        other => panic!("{query}: {other:?}"),
    }
}

/// The rows of `source` that satisfy a condition, and how EXPLAIN says that they are read.
///
/// A history query skips the records whose keys it does not look up. It derives no keys from a
/// CASE, so that gives the rows of a scan.
fn read(world: &World, source: &str, condition: &str) -> (Vec<String>, String) {
    let [query, scan] = [condition, &format!("CASE WHEN {condition} THEN true END")]
        .map(|condition| format!("(SELECT * FROM {source} WHERE {condition})"));
    assert_eq!(plan(world, &scan).inputs[0].bounds.keys, None);

    let [rows, scanned] = [&query, &scan].map(|it| select(world, it, usize::MAX).expect(it));
    assert_eq!(rows, scanned, "{query}");

    let explained = plan(world, &query).to_string();
    let (_, access) = explained.trim_end().rsplit_once(": ").expect("a line for the input");
    (rows, access.to_owned())
}

/// Checks that each condition matches a row, and is read by keys or by a scan.
fn check(world: &World, source: &str, looked_up: &[&str], scanned: &[&str]) {
    for (conditions, expected) in [(looked_up, "lookup"), (scanned, "scan")] {
        for condition in conditions {
            let (rows, access) = read(world, source, condition);
            assert!(access.starts_with(expected), "{source}, {condition}: {access}");
            assert!(!rows.is_empty(), "{source}, {condition}");
        }
    }
}

/// Runs statements, and then gives the stream `e` rows with all the values of the generator.
fn world_with(statements: impl IntoIterator<Item = String>, seed: u64) -> World {
    let mut world = world(lines(TABLES), 1);
    for statement in statements {
        world.execute(&statement).expect(&statement);
    }

    let mut random = Random::new(seed);
    for _ in 0..200 {
        if let (_, id, Some(row)) = generator::change(&mut random) {
            world.produce("e", record(id, Some(&row))).expect("the views run");
        }
    }
    world
}

/// A group key, the conditions on it that are lookups, and those that need a scan.
const GROUPS: [(&str, &[&str], &[&str]); 15] = [
    (
        "k",
        &[
            "g = 1",
            "2 = g",
            "g = '1'",
            "g = 1 + 1",
            "g = 1::bigint",
            "g = 1.00",
            "g IN (1, 1.5, NULL, 5000000000)",
            "g = ANY ('{1,2}')",
            "g = ANY (ARRAY[1.0, 2.5])",
            "g = 1 OR g IS NULL",
            "g = 1 AND c > 0",
        ],
        &[
            "g = 1::float8",
            "g + 1 = 2",
            "g <> 1",
            "g NOT IN (1)",
            "g = 1 OR c > 0",
            "g IN (1, g)",
            "g::text = '1'",
            "g::boolean",
        ],
    ),
    ("n", &["g = 5", "g = 5.0", "g::int = 5"], &["g > 2"]),
    (
        "m",
        &["g = 1", "g = 19.99", "g = 19.990", "g = '-0.25'", "g IN (2, 19.994, 1e30)"],
        &["g::int = 20", "g::numeric(5, 1) = 20", "g = 1::float8"],
    ),
    ("m / 4", &["g = 0.25", "g = 4.9975"], &[]),
    ("CASE WHEN b THEN k ELSE m * m END", &["g = 1", "g = 0.0625"], &[]),
    (
        "s",
        &["g = 'é'", "g = ''", "g IN ('x', 'y')", "g IS NULL"],
        &["g = 'x  '::char(3)", "lower(g) = 'y'"],
    ),
    ("s::char(3)", &["g IS NULL"], &["g = 'x'", "g::text = 'x'"]),
    ("f", &["g = 0", "g = '-0'", "g = 1.5", "g = 'NaN'", "g IS NULL"], &["g::real = 1.5"]),
    ("(m / 10)::real", &[], &["g = 0.1::real", "g IS NULL"]),
    ("b", &["g", "NOT g", "g = 'yes'", "g IS NULL"], &["g IS NOT TRUE"]),
    ("d", &["g = '2024-01-31'", "g = DATE '2024-01-31' + 1"], &["g = TIMESTAMP '2024-02-01'"]),
    (
        "t",
        &[
            "g = '2024-02-01 00:00:00.000001'",
            "g = DATE '2024-02-01'",
            "g = TIMESTAMPTZ '2024-02-01 01:00+01'",
        ],
        &["g::date = '2024-01-31'"],
    ),
    ("h", &[], &["g = '12:00:00.000001'"]),
    ("t - d", &[], &["g = '24 hours'"]),
    ("to_jsonb(m)", &[], &["g = '1'"]),
];

#[test]
fn a_lookup_by_a_group_has_the_rows_of_a_scan_for_every_type() {
    let names = Vec::from_iter((0..GROUPS.len()).map(|index| format!("v{index}")));
    let views = GROUPS.iter().zip(&names).flat_map(|((key, ..), name)| {
        ["JSON", "AVRO"].map(|format| {
            format!(
                "CREATE MATERIALIZED VIEW {name}_{format} WITH (VALUE_FORMAT='{format}') AS \
                 SELECT count(*) AS c, {key} AS g FROM e GROUP BY 2"
            )
        })
    });
    let world = world_with(views, 0);

    for ((_, looked_up, scanned), name) in GROUPS.iter().zip(&names) {
        for format in ["json", "avro"] {
            check(&world, &format!("{name}_{format}"), looked_up, scanned);
        }
    }
}

#[test]
fn a_lookup_needs_all_columns_of_the_unique_key() {
    let views = [
        "pairs AS SELECT count(*) AS c, s, k FROM e GROUP BY k, s",
        "partial AS SELECT k, count(*) AS c FROM e GROUP BY k, s",
        "totals AS SELECT k, count(*) AS c FROM e GROUP BY ROLLUP (k)",
        "latest AS SELECT DISTINCT ON (k) k, s FROM e ORDER BY k, t DESC",
        "busy AS SELECT k AS renamed, s FROM pairs WHERE c > 1",
    ];
    let world = world_with(views.map(|view| format!("CREATE MATERIALIZED VIEW {view}")), 0);

    let both = ["k = 1 AND s = 'x'", "(k, s) = (1, 'x')", "(s, k) IN (('x', 1), ('Y', 2))"];
    check(
        &world,
        "pairs",
        &both,
        &["k = 1", "k = 1 OR s = 'x'", "k = 1 AND s = 'x' AND ROWOFFSET >= 0"],
    );
    check(&world, "partial", &[], &["k = 1"]);
    check(&world, "totals", &[], &["k IS NULL"]);
    check(&world, "latest", &["k = 1"], &["s IS NULL OR s >= ''"]);
    check(&world, "busy", &["renamed IN (0, 1, 2) AND s = 'x'"], &[]);

    let access = |condition: &str| read(&world, "pairs", condition).1;
    assert_eq!(access("k IN (1, 2, 2.0) AND s IN ('x', 'Y', 'z')"), "lookup of 6 keys");
    assert_eq!(access("k = NULL AND s = 'x'"), "lookup of 0 keys");

    let list = Vec::from_iter((0..101).map(|it| format!("'{it}'"))).join(", ");
    assert_eq!(access(&format!("k IN ({list}) AND s IN ({list})")), "scan");
}

#[test]
fn generated_conditions_have_the_rows_of_a_scan() {
    const VALUES: [&str; 8] = ["0", "1", "2.0", "-0.25", "19.99", "19.991", "NULL", "5000000000"];
    const SUBJECTS: [&str; 7] =
        ["k", "m", "k", "m", "m::int", "k::numeric(9, 3)", "m::numeric(4, 1)"];

    fn condition(random: &mut Random, depth: usize) -> String {
        let [subject, value, other] = [&SUBJECTS[..], &VALUES, &VALUES].map(|it| *random.pick(it));
        match random.below(if depth == 0 { 4 } else { 9 }) {
            0 | 1 => format!("{subject} = {value}"),
            2 => format!("{subject} IN ({value}, {other})"),
            3 => format!("{subject} IS NULL"),
            4 => format!("NOT ({})", condition(random, depth - 1)),
            choice => {
                let [left, right] = [(); 2].map(|()| condition(random, depth - 1));
                format!("({left} {} {right})", if choice < 7 { "OR" } else { "AND" })
            }
        }
    }

    for seed in seeds(1) {
        let view = "CREATE MATERIALIZED VIEW v AS SELECT m, k, count(*) FROM e GROUP BY k, m";
        let world = world_with([view.to_owned()], seed);
        let mut random = Random::new(seed);

        let found_by_keys = (0..300).filter(|_| {
            let conditions = [0, 1, 2].map(|depth| condition(&mut random, depth));
            let (rows, access) = read(&world, "v", &conditions[random.below(2)..].join(" AND "));
            !rows.is_empty() && access != "scan"
        });
        assert!(found_by_keys.count() > 0, "seed {seed}");
    }
}

#[test]
fn the_types_of_a_database_are_looked_up_only_by_their_own_equality() {
    let mut world = captured::with_captured_table();
    for column in ["c", "x", "e", "u", "a", "z"] {
        let query = format!("SELECT {column} AS g, count(*) FROM t GROUP BY 1");
        world.execute(&format!("CREATE MATERIALIZED VIEW by_{column} AS {query}")).expect(column);
    }
    for (id, row) in captured::ROWS.into_iter().enumerate() {
        world.produce("t", record(id, Some(row))).expect("the views run");
    }

    check(&world, "by_c", &[], &["g = 'ab'", "g IN ('ab ', '')"]);
    check(&world, "by_x", &["g::text = 'Ann'"], &["g = 'ANN'"]);
    check(&world, "by_e", &["g = 'low'", "g::text = 'high'"], &[]);
    check(&world, "by_u", &["g = 'A0EEBC999C0B4EF8BB6D6BB9BD380A11'"], &[]);
    check(&world, "by_a", &["g = '10.0.0.1'"], &[]);
    check(&world, "by_z", &["g = '2024-01-01 09:00+09'"], &[]);
}

#[test]
fn a_table_is_looked_up_by_the_bytes_that_its_store_has() {
    let tables: [(&str, &[&str], &[&str]); 8] = [
        ("k", &["g = 1", "g = 1::bigint", "g = 2.0"], &["g = 1::float8"]),
        ("n", &["g = 5"], &[]),
        ("m", &["g = 1", "g = 19.990"], &["g::int = 20"]),
        ("round(m, 1)", &["g = 20"], &[]),
        ("b", &["g"], &[]),
        ("d", &["g = '2024-01-31'"], &[]),
        ("f", &[], &["g = 0"]),
        ("t", &[], &["g = '2024-02-01'"]),
    ];
    let statements = tables.iter().enumerate().map(|(index, (key, ..))| {
        format!("CREATE TABLE t{index} AS SELECT {key} AS g, count(*) AS c FROM e GROUP BY {key}")
    });
    let world = world_with(statements, 0);

    for (index, (_, looked_up, scanned)) in tables.into_iter().enumerate() {
        let name = format!("T{index}");
        check(&world, &name, looked_up, scanned);

        let query = &world.queries[&world.catalog.materializer(&name).expect("a query").id];
        let store = query.table.as_ref().expect("the table has a store");
        let changelog = &query.changelogs[&format!("app-{}-changelog", store.name())];
        for condition in looked_up {
            let select = plan(&world, &format!("(SELECT * FROM {name} WHERE {condition})"));
            let key = store.key(&select.inputs[0].bounds.keys.as_ref().unwrap()[0]).ok();
            assert!(changelog.iter().any(|record| record.key == key), "{name}, {condition}");
        }
    }

    // No query has the state of a table that is only declared.
    assert_eq!(read(&world, "a", "id = 1").1, "scan");
}
