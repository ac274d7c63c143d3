//! Tests that a query returns the same rows whether its table fits in memory or spills to disk.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;

use headwater_sql::{Next, Planned, ResultRow, Run, Value};
use headwater_testkit::{Random, seeds};
use headwater_topology::InputRecord;

use crate::world::World;

type Record = (Vec<u8>, Option<String>);

/// Runs a query, and returns its result rows and the number of passes over the input records.
fn rows(
    world: &World,
    query: &str,
    records: &[Record],
    max_bytes: usize,
) -> (Vec<ResultRow>, usize) {
    let Ok(Planned::Select(select)) = world.plan(query) else { panic!("{query}") };
    let mut run = Run::new(&select, &world.host, max_bytes).expect("it compiles");
    let mut rows = Vec::new();
    let mut passes = 0;
    while let next = run.advance().expect("it fits")
        && next != Next::End
    {
        if next == Next::Read(0) {
            passes += 1;
            for ((key, value), timestamp) in records.iter().zip(0..) {
                let value = value.as_deref().map(str::as_bytes);
                run.feed(
                    0,
                    0,
                    InputRecord { key: Some(key), value, timestamp, ..InputRecord::default() },
                )
                .expect("it fits");
            }
        }
        rows.extend(run.take_rows());
    }
    (rows, passes)
}

#[test]
fn spilling_does_not_change_the_rows_of_a_table() {
    for seed in seeds(4) {
        let random = &mut Random::new(seed);
        let is_windowed = seed % 2 == 1;
        let window =
            if is_windowed { ", WINDOW_TYPE='TUMBLING', WINDOW_SIZE='1 SECOND'" } else { "" };
        let mut world = World::new();
        let create = format!(
            "CREATE TABLE t (k INT PRIMARY KEY, v INT) WITH (KAFKA_TOPIC='t', VALUE_FORMAT='JSON', \
             PARTITIONS=1{window});"
        );
        world.execute(&create).expect("it is valid");

        let record = |_| {
            let mut key = (random.below(2_000) as i32 - 1_000).to_be_bytes().to_vec();
            if is_windowed {
                key.extend((random.below(2) as i64 * 1_000).to_be_bytes());
            }
            (key, (!random.one_in(5)).then(|| format!(r#"{{"v":{}}}"#, random.below(10))))
        };
        let records: Vec<Record> = (0..7_500).map(record).collect();

        let queries = [
            "SELECT *, ROWTIME t FROM t;",
            "SELECT k FROM t WHERE v < 7;",
            "SELECT v, COUNT(*) FROM t GROUP BY v;",
            "SELECT * FROM t LIMIT 1000;",
        ];
        for query in queries {
            let expected = rows(&world, query, &records, usize::MAX);
            assert!(expected.0.len() >= 3 && expected.1 == 1);
            assert_eq!(
                rows(&world, query, &records, 15_000 + random.below(15_000)),
                expected,
                "seed {seed}: {query}"
            );
        }

        assert_eq!(world.registry.spill_files.load(Ordering::Relaxed), queries.len());
    }
}

/// A key's type and format, and a function that generates a key with its value.
type KeyKind = (&'static str, &'static str, fn(&mut Random) -> (Vec<u8>, Value));

const KEY_KINDS: [KeyKind; 2] = [
    ("STRING", "KAFKA", |random| {
        let parts = ["a", "\0", "{", "1234567", "a long common part", "é", "\u{fffd}"];
        let key = String::from_iter((0..random.below(7)).map(|_| *random.pick(&parts)));
        (key.clone().into_bytes(), key.into())
    }),
    ("ARRAY<INT>", "JSON", |random| {
        let items = [None, Some(-1), Some(0), Some(256)];
        let key: Vec<Option<i32>> = (0..random.below(7)).map(|_| *random.pick(&items)).collect();
        (serde_json::to_vec(&key).expect("JSON"), Value::array(key.into_iter().map(Value::from)))
    }),
];

#[test]
fn a_table_has_the_last_row_of_each_key_in_key_order() {
    for seed in seeds(4) {
        let random = &mut Random::new(seed);
        let (ty, format, generate) = KEY_KINDS[seed as usize % KEY_KINDS.len()];
        let mut world = World::new();
        let create = format!(
            "CREATE TABLE t (k {ty} PRIMARY KEY, v INT) WITH (KAFKA_TOPIC='t', \
             KEY_FORMAT='{format}', VALUE_FORMAT='JSON', PARTITIONS=1);"
        );
        world.execute(&create).expect("it is valid");

        let mut model = BTreeMap::new();
        let mut records = Vec::new();
        for number in 0..3_000 {
            let (bytes, key) = generate(random);
            let value = (!random.one_in(5)).then_some(number);
            records.push((bytes, value.map(|it| format!(r#"{{"v":{it}}}"#))));
            model.insert(key, value.map(Value::Integer));
        }
        let expected: Vec<Value> = model.into_values().flatten().collect();

        for max_bytes in [usize::MAX, 300_000, 15_000 + random.below(60_000)] {
            for query in ["SELECT v FROM t;", "SELECT v, k FROM t;"] {
                let (found, _) = rows(&world, query, &records, max_bytes);
                let found: Vec<Value> = found.iter().map(|row| row.values[0].clone()).collect();
                assert_eq!(found, expected, "seed {seed}, {max_bytes} bytes: {query}");
            }
        }
    }
}

#[test]
fn a_table_gives_its_memory_to_a_later_stage() {
    let mut world = World::new();
    let create = "CREATE TABLE t (k INT PRIMARY KEY, v STRING) WITH (KAFKA_TOPIC='t', \
                  VALUE_FORMAT='JSON', PARTITIONS=1);";
    world.execute(create).expect("it is valid");

    // The rows take 60 % of the memory in the table, and again in the sort.
    let record = |n: i32| (n.to_be_bytes().to_vec(), Some(format!(r#"{{"v":"{n:6000}"}}"#)));
    let records: Vec<Record> = (0..100).map(record).collect();
    let (found, _) = rows(&world, "SELECT v FROM t ORDER BY k DESC;", &records, 1_000_000);
    assert_eq!(found.len(), 100);
}

#[test]
fn a_limit_keeps_the_smallest_keys_and_reads_again_if_they_are_deleted() {
    let mut world = World::new();
    world
        .execute(
            "CREATE TABLE t (k INT PRIMARY KEY, v INT) WITH (KAFKA_TOPIC='t', VALUE_FORMAT='JSON', \
             PARTITIONS=1);",
        )
        .expect("it is valid");
    let key = |n: i32| n.to_be_bytes().to_vec();
    let query = "SELECT * FROM t LIMIT 5 OFFSET 1;";
    let mut records: Vec<Record> =
        (0..400).map(|n| (key(n * 7 % 200), Some(format!(r#"{{"v":{n}}}"#)))).collect();
    assert_eq!(rows(&world, query, &records, 20_000), rows(&world, query, &records, usize::MAX));
    assert_eq!(world.registry.spill_files.load(Ordering::Relaxed), 0);
    // Delete the smallest keys one by one, so that the rows kept for LIMIT run out and the query
    // must read the table a second time.
    for deleted in 0..80 {
        records.push((key(deleted), None));
        let (expected, _) = rows(&world, query, &records, usize::MAX);
        assert_eq!(expected.len(), 5);
        assert_eq!(
            rows(&world, query, &records, 20_000).0,
            expected,
            "after the deletion of {deleted}"
        );
    }
    assert_eq!(rows(&world, query, &records, 20_000).1, 2);
}
