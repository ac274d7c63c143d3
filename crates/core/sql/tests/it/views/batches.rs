//! SELECTs over more rows than fit into a batch or into memory.

use std::sync::atomic::Ordering;

use headwater_sql::{Error, Next, Planned, RecordBlock, RecordQueue, Run, Value};
use headwater_testkit::{Random, seeds};

use super::oracle::sorted;
use super::view::{View, record, select, world};
use crate::world::World;

const TABLES: [&str; 2] = [
    "a (id INT PRIMARY KEY, k INT, m DECIMAL(30, 2), s VARCHAR, f DOUBLE)",
    "b (id INT PRIMARY KEY, k INT, m DECIMAL(30, 2), s VARCHAR, f DOUBLE)",
];

/// The state of each is several times as large as [`LITTLE_MEMORY`].
const QUERIES: [&str; 13] = [
    "SELECT a.id, b.s FROM a JOIN b USING (k)",
    "SELECT a.id, b.s, b.m FROM a LEFT JOIN b ON a.k = b.k AND a.m < b.m",
    "SELECT a.id, b.s FROM a FULL JOIN b ON a.k = b.k AND a.id % 2 = b.id % 2 AND a.f < b.f",
    "SELECT a.s, b.id FROM a RIGHT JOIN b ON a.s = b.s",
    "SELECT id FROM a WHERE s NOT IN (SELECT s FROM b WHERE s IS NOT NULL)",
    "SELECT id, EXISTS (SELECT FROM b WHERE b.k = a.k AND b.s > a.s) AS e FROM a WHERE id % 3 = 0",
    "SELECT id FROM a WHERE id % 2 = 0 AND m < (SELECT avg(m) FROM b WHERE b.s = a.s)",
    "SELECT s, count(*) AS n, count(m) AS c, sum(m) AS m, min(f) AS f, max(k) AS k FROM a GROUP BY s",
    "SELECT k % 3 AS k, count(DISTINCT s) AS s, sum(DISTINCT m) AS m, sum(f) AS f FROM a GROUP BY 1",
    "SELECT k, string_agg(s, ',' ORDER BY id) AS s, sum(f) AS f FROM a GROUP BY k",
    "SELECT id, s, rank() OVER (PARTITION BY k ORDER BY m) AS r FROM a",
    "SELECT DISTINCT ON (k) k, s FROM a ORDER BY k, m DESC, id",
    "SELECT id, s FROM (SELECT * FROM a ORDER BY s DESC, id LIMIT 300 OFFSET 7) x",
];

const LITTLE_MEMORY: usize = 24_000;

fn row(random: &mut Random) -> String {
    let digits = if random.one_in(50) { "0".repeat(22) } else { String::new() };
    let exponent = if random.one_in(20) { random.below(600) as i64 - 300 } else { 0 };
    let members = [
        format!(r#""k":{}"#, random.below(300)),
        format!(r#""m":{}{digits}.25"#, 1 + random.below(400)),
        format!(r#""s":"{:40}""#, random.below(400)),
        format!(r#""f":{}.1e{exponent}"#, random.below(200) as i64 - 100),
    ];
    format!("{{{}}}", Vec::from_iter(members.into_iter().filter(|_| !random.one_in(12))).join(","))
}

#[test]
fn joins_groups_and_sorts_that_spill_give_the_rows_of_a_view() {
    for seed in seeds(1) {
        let (mut world, mut random) = (world(TABLES, 1), Random::new(seed));
        let rows =
            Vec::from_iter((0..1_000).map(|id| (["a", "b"][id % 2], id / 2, row(&mut random))));
        for (table, id, row) in &rows {
            world.produce(table, record(id, Some(row))).unwrap();
        }

        for query in QUERIES {
            let mut view = View::with_rare_commits(&world, query).expect(query);
            rows.iter().for_each(|(table, id, row)| view.send(table, id, Some(row)));
            let (expected, failures) = view.read();
            let normalized =
                |rows: &[String]| sorted(rows.iter().map(String::as_str), &view.columns);
            assert!(failures == 0 && expected.len() > 2, "{query}");

            // With these sizes, a filtered left side is read first.
            for counts in [Vec::new(), vec![("a".to_owned(), 10_000), ("b".to_owned(), 900_000)]] {
                world.row_counts = counts.into_iter().collect();
                for max_bytes in [usize::MAX, LITTLE_MEMORY] {
                    let found = select(&world, &format!("({query})"), max_bytes).expect(query);
                    assert_eq!(normalized(&found), normalized(&expected), "seed {seed}: {query}");
                }
            }
        }
    }
}

/// Runs a query over the streams `s` and `t`, whose records have the numbers below `count` as `n`.
fn of_numbers(world: &World, query: &str, count: i64, max_bytes: usize) -> Result<Vec<i64>, Error> {
    let Planned::Select(select) = world.plan(&format!("({query})"))? else { panic!("{query}") };
    let (mut run, mut rows) = (Run::new(&select, &world.host, max_bytes)?, Vec::new());
    while let next = run.advance()?
        && next != Next::End
    {
        let mut queue = RecordQueue::default();
        for start in (0..count).step_by(500).filter(|_| next != Next::Continue) {
            let mut block = RecordBlock::new("s", 0);
            for n in start..count.min(start + 500) {
                block.push(n, n, None, Some(format!(r#"{{"n":{n}}}"#).as_bytes()));
            }
            queue.push(block);
        }

        while !queue.is_empty() && !run.is_done() {
            let mut decoded = run.decoder().expect("it reads a topic").decode(&mut queue);
            while !decoded.is_empty() && !run.is_done() {
                run.feed_decoded(&mut decoded)?;
                rows.extend(run.take_rows());
            }
        }
        rows.extend(run.take_rows());
    }

    let number = |value: &Value| value.as_f64().map_or(-1, |it| it as i64);
    Ok(rows.iter().flat_map(|row| &row.values).map(number).collect())
}

fn streams() -> World {
    world(["s (n INT)", "t (n INT)"], 1)
}

#[test]
fn each_operator_spills_and_keeps_its_result() {
    const COUNT: i64 = 9_000;
    let all = || 0..COUNT;
    for (query, expected) in [
        ("SELECT n FROM s ORDER BY n % 2, n DESC", {
            Vec::from_iter(all().rev().skip(1).step_by(2).chain(all().rev().step_by(2)))
        }),
        (
            "SELECT n FROM s ORDER BY n % 2",
            all().step_by(2).chain(all().skip(1).step_by(2)).collect(),
        ),
        ("SELECT count(*), sum(s.n - t.n) FROM s JOIN t ON s.n = t.n + 1", vec![COUNT - 1; 2]),
        ("SELECT count(DISTINCT n / 2) FROM s", vec![COUNT / 2]),
        (
            "SELECT count(*), min(c) FROM (SELECT count(*) c FROM s GROUP BY n % 4500) x",
            vec![4_500, 2],
        ),
        (
            "SELECT sum(r) FROM (SELECT rank() OVER (PARTITION BY n / 2 ORDER BY n) r FROM s) x",
            vec![13_500],
        ),
    ] {
        for (max_bytes, files) in [(usize::MAX, 0), (150_000, 1)] {
            let world = streams();
            assert!(
                of_numbers(&world, query, COUNT, max_bytes).expect(query) == expected,
                "{query}"
            );
            assert_eq!(world.registry.spill_files.load(Ordering::Relaxed), files, "{query}");
        }
    }
}

#[test]
fn a_limit_or_few_groups_need_no_file() {
    let world = streams();
    for (query, expected) in [
        ("SELECT n FROM s ORDER BY n DESC LIMIT 2 OFFSET 1", vec![8_998, 8_997]),
        ("SELECT DISTINCT ON (n % 2) n FROM s ORDER BY n % 2, n DESC", vec![8_998, 8_999]),
        (
            "SELECT count(*), sum(n), max(n) FROM s GROUP BY n < 3",
            vec![8_997, 40_495_497, 8_999, 3, 3, 2],
        ),
    ] {
        assert_eq!(of_numbers(&world, query, 9_000, 150_000).expect(query), expected);
    }
    assert_eq!(world.registry.spill_files.load(Ordering::Relaxed), 0);
}

#[test]
fn an_error_names_its_record_and_counts_only_before_the_limit_or_a_match() {
    let run = |query: &str| of_numbers(&streams(), query, 300, usize::MAX).map_err(|it| it.message);
    for failing in [
        "SELECT 1 / (200 - n) FROM s",
        "SELECT n FROM s WHERE 1 / (200 - n) >= 0",
        "SELECT 1 / (200 - s.n) FROM s JOIN t USING (n)",
        "SELECT s.n FROM s LEFT JOIN t ON s.n = t.n AND 1 / (400 - s.n - t.n) > 0",
        "SELECT n FROM s WHERE EXISTS (SELECT FROM t WHERE t.n = s.n AND 1 / (400 - s.n - t.n) = 0)",
    ] {
        assert!(run(failing).unwrap_err().starts_with("At offset 200 of s-0, "), "{failing}");
        assert_eq!(run(&format!("{failing} LIMIT 200")).expect(failing).len(), 200);
    }

    let matched = "SELECT count(*) FROM s WHERE EXISTS \
                   (SELECT FROM t WHERE t.n / 300 = s.n / 300 AND (s.n + 9) / (2 - t.n) > s.n + 8)";
    assert_eq!(run(matched), Ok(vec![300]));
}

#[test]
fn rows_that_a_join_or_a_function_multiplies_are_returned_in_parts() {
    let world = streams();
    let pairs = of_numbers(&world, "SELECT t.n FROM s, t", 150, 100_000).unwrap();
    assert!(pairs.into_iter().eq((0..150).cycle().take(150 * 150)));

    let long = "SELECT length(x), x < '' FROM (SELECT repeat('ab', 500000 + n) x FROM s) y";
    let lengths = of_numbers(&world, long, 20, 100_000).unwrap();
    assert!(lengths.into_iter().step_by(2).eq((1_000_000..).step_by(2).take(20)));
}

#[test]
fn the_results_of_a_window_count_against_the_memory() {
    let world = streams();
    let query = "SELECT length(string_agg(repeat('x', 100), '') OVER ()) FROM s";
    assert_eq!(of_numbers(&world, query, 200, 1 << 20).unwrap(), [20_000; 200]);

    let running = query.replace("OVER ()", "OVER (ORDER BY n)");
    assert_eq!(of_numbers(&world, &running, 200, 64 << 20).unwrap().last(), Some(&20_000));
    let error = of_numbers(&world, &running, 200, 1 << 20).unwrap_err();
    assert!(error.message.contains("memory"), "{error:?}");
}
