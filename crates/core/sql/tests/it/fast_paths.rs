//! Tests that the fast paths of a history query are taken, and that they change no outcome.

use std::collections::BTreeMap;

use headwater_sql::{Error, Next, Planned, RecordBlock, RecordQueue, ResultRow, Run, Select};
use headwater_testkit::{Random, seeds};
use headwater_topology::RawRecord;

use crate::allocations;
use crate::world::World;

/// A key and a value.
type Record = (&'static str, Option<Vec<u8>>);

/// Has the stream `declared`, and its topic `inferred`.
fn world() -> World {
    let mut world = World::new();
    let create = "CREATE STREAM declared (k STRING KEY, page STRING, small INT, large BIGINT, \
                  price DOUBLE) WITH (KAFKA_TOPIC='inferred', VALUE_FORMAT='JSON', PARTITIONS=1);";
    world.execute(create).expect("it is valid");

    let value = Some(r#"{"page":"a","small":1,"large":1,"price":0.5}"#.into());
    let sample = RawRecord { key: None, value, timestamp: 0, headers: Vec::new() };
    world.produce("inferred", sample).expect("no query reads it");
    world
}

fn plan(world: &World, query: &str) -> Box<Select> {
    let Planned::Select(select) = world.plan(query).expect(query) else { panic!("{query}") };
    select
}

fn run(
    world: &World,
    select: &Select,
    records: &[Record],
    max_bytes: usize,
) -> Result<Vec<ResultRow>, Error> {
    let mut queue = RecordQueue::default();
    for records in records.chunks(250) {
        let mut block = RecordBlock::new("inferred", 0);
        for ((key, value), offset) in records.iter().zip(queue.len() as i64..) {
            block.push(offset, offset, Some(key.as_bytes()), value.as_deref());
        }
        queue.push(block);
    }

    let mut run = Run::new(select, &world.host, max_bytes)?;
    assert_eq!(run.advance()?, Next::Read(0));
    while !queue.is_empty() {
        let mut decoded = run.decoder().expect("it reads a topic").decode(&mut queue);
        while !decoded.is_empty() {
            run.feed_decoded(&mut decoded)?;
        }
    }
    while run.advance()? != Next::End {}
    Ok(run.take_rows())
}

/// Prefixes the values with a byte order mark, which only the general JSON reader accepts. Connect's
/// envelope cannot have one.
fn for_general_reader(records: &[Record]) -> Vec<Record> {
    let marked = |value: &Vec<u8>| {
        let mark = if value.starts_with(br#"{"schema""#) { "" } else { "\u{feff}" };
        [mark.as_bytes(), value].concat()
    };
    records.iter().map(|(key, value)| (*key, value.as_ref().map(marked))).collect()
}

#[test]
fn a_group_by_over_json_does_not_allocate_for_each_record() {
    let record = |n| {
        let value = format!(
            r#"{{"page":"é{}", "small":{n},"large":-{n},"price":{n}.25,"note":"\"{n}","ok":true}}"#,
            n % 10
        );
        ("key", Some(value.into_bytes()))
    };
    let records: Vec<Record> = (0..2_000).map(record).collect();

    let world = world();
    for source in ["declared", "inferred"] {
        let query = format!(
            "SELECT page, COUNT(*), SUM(small), AVG(price) FROM {source} WHERE small > 3 \
             GROUP BY page;"
        );
        let select = plan(&world, &query);
        let count = |records: &[Record]| {
            allocations::count(|| {
                assert_eq!(run(&world, &select, records, usize::MAX).expect(source).len(), 10);
            })
        };

        let fewer = count(&records[..1_000]);
        let more = count(&records);
        assert!(more < fewer + 50, "{source}: {fewer} and {more} allocations");
        assert!(count(&for_general_reader(&records[..1_000])) > fewer + 1_000);
    }
}

fn random_record(random: &mut Random) -> Record {
    #[rustfmt::skip]
    const UNUSUAL: [&str; 12] = [
        "null", "true", "1e2", "2.5", "2147483648", "9007199254740993", "9223372036854775807",
        "9223372036854775808", r#""7""#, r#""\u0061""#, r#""\ud800""#, r#"{"page":[1]}"#,
    ];

    let mut members = vec![
        ("page", *random.pick(&[r#""a""#, r#""A""#, r#""é""#, r#""""#])),
        ("small", *random.pick(&["0", "-3", "7", "2147483647"])),
        ("large", *random.pick(&["1", "-20", "99999999999999999"])),
        ("price", *random.pick(&["0.1", "-0.0", "3", "12345678.875"])),
    ];
    let index = random.below(members.len());
    let unusual = *random.pick(&UNUSUAL);
    match random.below(8) {
        0 => _ = members.remove(index),
        1 => members.swap(0, index),
        2 => members.insert(index, (*random.pick(&["PAGE", "Small", "large", "other"]), unusual)),
        3 | 4 => members[index].1 = unusual,
        _ => {}
    }

    let members: Vec<_> = members.iter().map(|(name, it)| format!(r#""{name}":{it}"#)).collect();
    let object = format!("{{{}}}", members.join(","));
    let mut value = object.clone().into_bytes();
    match random.below(12) {
        0 => value = format!(r#"{{"schema":null,"payload":{object}}}"#).into_bytes(),
        1 => value[random.below(object.len())] = *random.pick(b"\"\\},0\n\xff"),
        _ => {}
    }
    (*random.pick(&["", "key", r#"{"k":1}"#]), (!random.one_in(20)).then_some(value))
}

#[derive(Debug, PartialEq)]
struct Outcome {
    rows: Result<Vec<ResultRow>, String>,
    warnings: BTreeMap<String, u64>,
    log: Vec<String>,
}

fn outcome(query: &str, records: &[Record], max_bytes: usize) -> Outcome {
    let world = world();
    let rows = run(&world, &plan(&world, query), records, max_bytes);

    // The compared queries spell their expressions differently, so these are cut from messages.
    let after = |word, text: &str| text[text.find(word).unwrap_or(0)..].to_owned();
    let warnings = world.registry.warnings.lock().expect("not poisoned").clone();
    let log = world.registry.log.lock().expect("not poisoned");
    Outcome {
        rows: rows.map_err(|error| after("overflows", &error.message)),
        warnings,
        log: log.iter().map(|line| after("failed", line)).collect(),
    }
}

#[test]
fn the_fast_paths_give_the_rows_warnings_and_errors_of_the_general_paths() {
    for seed in seeds(40) {
        let random = &mut Random::new(seed);
        let records: Vec<_> = (0..100).map(|_| random_record(random)).collect();
        let (source, key) = *random.pick(&[("declared", "k"), ("inferred", "''")]);
        let condition = *random.pick(&[None, Some("small >= 0"), Some("10 / small > 0")]);
        let groups = *random.pick(&["", "GROUP BY page", "GROUP BY page, small"]);
        let max_bytes = if random.one_in(4) { random.below(5_000) } else { usize::MAX };
        let query = |function: &str, filter: &str| {
            format!(
                "SELECT COUNT(*), MIN(page), COUNT({function}(page)), SUM({function}(small)), \
                 SUM({function}(large)), SUM({function}(price)) FROM {source} {filter} {groups};"
            )
        };

        let fast = query("", &condition.map_or(String::new(), |it| format!("WHERE {it}")));
        // This query computes its arguments, uses the key, and cannot skip its filter stage.
        let condition = condition.unwrap_or("TRUE");
        let general =
            query("COALESCE", &format!("WHERE {condition} AND RANDOM() + LEN({key}) >= 0"));
        assert_eq!(
            outcome(&fast, &records, max_bytes),
            outcome(&general, &for_general_reader(&records), max_bytes),
            "seed {seed}: {fast}"
        );
    }
}
