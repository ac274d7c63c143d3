//! A table above the memory limit is read once, and gives the same rows as in memory.

use std::sync::atomic::Ordering;

use headwater_sql::{Next, Planned, ResultRow, Run};
use headwater_testkit::{Random, seeds};
use headwater_topology::InputRecord;

use crate::world::World;

type Record = (Vec<u8>, Option<String>);

fn rows(world: &World, query: &str, records: &[Record], max_bytes: usize) -> Vec<ResultRow> {
    let Ok(Planned::Select(select)) = world.plan(query) else { panic!("{query}") };
    let mut run = Run::new(&select, &world.host, max_bytes).expect("it compiles");
    assert_eq!(run.advance(), Ok(Next::Read(0)));
    for ((key, value), timestamp) in records.iter().zip(0..) {
        let value = value.as_deref().map(str::as_bytes);
        run.feed(0, 0, InputRecord { key: Some(key), value, timestamp, ..InputRecord::default() })
            .expect("it fits");
    }
    let mut rows = Vec::new();
    while let next = run.advance()
        && next != Ok(Next::End)
    {
        assert_eq!(next, Ok(Next::Continue));
        rows.extend(run.take_rows());
    }
    rows
}

#[test]
fn spilling_does_not_change_the_rows_of_a_table() {
    for seed in seeds(4) {
        let random = &mut Random::new(seed);
        let is_windowed = seed % 2 == 1;
        let window = if is_windowed { ", WINDOW_TYPE='TUMBLING', WINDOW_SIZE='1 SECOND'" } else { "" };
        let mut world = World::new();
        let create = format!(
            "CREATE TABLE t (k INT PRIMARY KEY, v INT) WITH (KAFKA_TOPIC='t', VALUE_FORMAT='JSON', PARTITIONS=1{window});"
        );
        world.execute(&create).expect("it is valid");
        let record = |_| {
            let mut key = (random.below(400) as i32 - 200).to_be_bytes().to_vec();
            if is_windowed {
                key.extend((random.below(2) as i64 * 1_000).to_be_bytes());
            }
            (key, (!random.one_in(5)).then(|| format!(r#"{{"v":{}}}"#, random.below(10))))
        };
        let records: Vec<Record> = (0..1_500).map(record).collect();
        let queries = [
            "SELECT *, ROWTIME t FROM t;",
            "SELECT k FROM t WHERE v < 7;",
            "SELECT v, COUNT(*) FROM t GROUP BY v;",
            "SELECT * FROM t LIMIT 3;",
        ];
        for query in queries {
            let expected = rows(&world, query, &records, usize::MAX);
            assert!(expected.len() >= 3);
            assert_eq!(
                rows(&world, query, &records, 15_000 + random.below(15_000)),
                expected,
                "seed {seed}: {query}"
            );
        }
        assert_eq!(world.registry.spill_files.load(Ordering::Relaxed), queries.len());
    }
}
