//! Compares the statements of ksqlDB's grammar with PostgreSQL: a SELECT over a topic, a push query
//! and a persistent query must have its types, its values and its errors.

use std::collections::BTreeMap;

use headwater_sql::{Field, JsonStyle, Next, Run, Select, Type, Value, read_json, write_json};
use headwater_testkit::Random;
use headwater_topology::{InputRecord, RawRecord};
use serde_json::Value as Json;

use super::oracle::{APPROXIMATELY, FAILED, Oracle, rounded, sorted};
use super::view::world;
use crate::world::{Outcome, World};

/// The name of each type's columns, the type, and its values between bars.
const TYPES: [(&str, &str, &str); 9] = [
    ("b", "BOOLEAN", "true|false"),
    ("i", "INT", "0|1|-1|2|3|7|-15|25000000|2147483647|-2147483648"),
    ("n", "BIGINT", "0|1|-1|7|25|10000|2147483648|9223372036854775807|-9223372036854775808"),
    ("m", "DECIMAL(14, 3)", "0|1|2.5|-2.5|0.05|-0.001|19.99|7|9999.95|99999999999.999"),
    ("f", "DOUBLE", "0|1|2.5|-3.5|19.99|0.1|7|3e9|1e308|1e-300|NaN|Infinity|-Infinity"),
    ("s", "VARCHAR", "|a| a b |a_bc|axbc|%b%|Étéß😀-x1y|1| -7 |2.50|off"),
    ("d", "DATE", "2024-02-29|2024-03-31|1969-12-31|2021-01-03"),
    ("c", "TIME", "00:00:00|12:30:00|23:59:59.999"),
    ("t", "TIMESTAMP", "2024-01-31T00:00:00|2024-07-29T12:45:00.001|1969-12-31T23:59:59.999"),
];

/// PostgreSQL refuses these, which ksqlDB's statements keep, or its JSON has other spellings of their
/// distant years and whole minutes, or its decimals have NaN.
fn is_incomparable(expression: &str) -> bool {
    let has = |columns: &[&str]| columns.iter().any(|column| expression.contains(column));
    ["s1 + s2", "d1 + i2", "d1 - i2", "i1 + d2"].contains(&expression)
        || ["greatest(c1, c2)", "CAST(f1 AS DECIMAL(8, 2))"].contains(&expression)
        || expression.contains('%') && has(&["f1", "f2"])
        || has(&["t1 - ", " - t2"]) && !expression.starts_with("EXTRACT")
        || has(&["s1", "s2"]) && has(&["d1", "d2", "c1", "c2", "t1", "t2"]) && !has(&["||"])
}

fn table() -> String {
    let columns = TYPES.map(|(name, ty, _)| format!("{name}1 {ty}, {name}2 {ty}"));
    format!("t (id INT, {})", columns.join(", "))
}

/// Rows with two columns of each type. The first takes each value in turn, and the second a random
/// one.
fn rows() -> Vec<Json> {
    let mut random = Random::new(1);
    let row = |id: usize| {
        let mut row = BTreeMap::from([("id".to_owned(), Json::from(id))]);
        for (name, _, values) in TYPES {
            let values = Vec::from_iter(values.split('|').map(Json::from).chain([Json::Null]));
            row.insert(format!("{name}1"), values[id % values.len()].clone());
            row.insert(format!("{name}2"), random.pick(&values).clone());
        }
        Json::from_iter(row)
    };
    (0..16).map(row).collect()
}

fn instances(template: &str) -> Vec<String> {
    let with = |text: &str, number: usize| {
        let replace = |name| text.replace(&format!("${number}"), &format!("{name}{number}"));
        TYPES.map(|(name, ..)| replace(name))
    };
    let mut all = Vec::from_iter(with(template, 1).iter().flat_map(|it| with(it, 2)));
    all.sort();
    all.dedup();
    all.retain(|it| !is_incomparable(it));
    all
}

fn plan(world: &mut World, query: &str) -> Option<Box<Select>> {
    match world.execute(query) {
        Ok(Outcome::Select(select)) => Some(select),
        _ => None,
    }
}

fn object(values: &[Value], columns: &[Field]) -> String {
    let member = |(value, column): (&Value, &Field)| {
        let mut json = Vec::new();
        write_json(value, &column.ty, JsonStyle::Result, &mut json);
        format!("\"{}\":{}", column.name, String::from_utf8(json).expect("JSON is UTF-8"))
    };
    format!("{{{}}}", Vec::from_iter(values.iter().zip(columns).map(member)).join(","))
}

fn has_failed(world: &World) -> bool {
    !std::mem::take(&mut *world.registry.log.lock().expect("not poisoned")).is_empty()
}

/// The rows of a history or push query for these records.
fn run(world: &World, select: &Select, records: &[String]) -> Vec<String> {
    let mut run = Run::new(select, &world.host, 1 << 20).expect("it compiles");
    let feed = |run: &mut Run| {
        records.iter().zip(0..).try_for_each(|(record, offset)| {
            let (value, headers) = (Some(record.as_bytes()), Vec::new());
            run.feed(0, 0, InputRecord { offset, timestamp: 0, key: None, value, headers })
        })
    };

    let mut outcome = if select.is_push { feed(&mut run) } else { Ok(()) };
    while !select.is_push && outcome.is_ok() {
        match run.advance() {
            Ok(Next::End) => break,
            Ok(Next::Read(_)) => outcome = feed(&mut run),
            other => outcome = other.map(drop),
        }
    }
    if has_failed(world) || outcome.is_err() {
        return vec![FAILED.to_owned()];
    }
    run.take_rows().iter().map(|row| object(&row.values, &select.columns)).collect()
}

/// Sends a record to the persistent query, and returns the value that it writes to the topic `R`, in
/// the form of a SELECT's row.
fn persist(world: &mut World, record: &str, columns: &[Field]) -> String {
    let value = Some(record.into());
    let sent = world.produce("t", RawRecord { key: None, value, timestamp: 0, headers: vec![] });
    let written = world.topics.get_mut("R").expect("the query's topic").records.pop();
    let is_right = !has_failed(world) && sent.is_ok();
    let Some(json) = written.and_then(|it| it.value).filter(|_| is_right) else {
        return FAILED.to_owned();
    };

    let row = read_json(&String::from_utf8_lossy(&json), &Type::Struct(columns.to_vec()));
    object(row.expect("it has the columns").as_slice().expect("a struct"), columns)
}

fn oracle_with(rows: &[Json]) -> Oracle {
    let mut oracle = Oracle::default();
    oracle.create_table(&table());
    rows.iter().for_each(|row| oracle.insert("t", &row.to_string()));
    oracle
}

#[test]
fn every_kind_of_query_gives_an_expression_its_value_or_its_error_in_postgresql() {
    let (mut world, rows) = (world([table().as_str()], 1), rows());
    let mut oracle = oracle_with(&rows);
    let conditions = Vec::from_iter((0..rows.len()).map(|id| format!("id={id}")));

    for template in super::lines(include_str!("../../../testdata/views/streams.sql")) {
        let mut accepted = 0;
        for expression in instances(template.trim_start_matches(APPROXIMATELY)) {
            let query = format!("SELECT id, {expression} AS result FROM t");
            let Some(push) = plan(&mut world, &format!("{query} EMIT CHANGES")) else { continue };
            let history = plan(&mut world, &query).expect(&query);
            world.execute(&format!("CREATE STREAM r AS {query}")).expect(&query);
            accepted += 1;

            let mut found: [Vec<String>; 3] = Default::default();
            for row in &rows {
                let members = row.as_object().expect("an object").clone().into_iter();
                let used = Json::from_iter(members.filter(|(name, _)| query.contains(name)));
                found[0].extend(run(&world, &history, &[used.to_string()]));
                found[1].extend(run(&world, &push, &[used.to_string()]));
                found[2].push(persist(&mut world, &used.to_string(), &push.columns));
            }
            world.execute("DROP STREAM r DELETE TOPIC").expect("it exists");

            let normalized = |rows: &[String]| sorted(rows.iter().map(|it| &**it), &push.columns);
            assert_eq!(normalized(&found[0]), normalized(&found[1]), "{query}");
            assert_eq!(normalized(&found[1]), normalized(&found[2]), "{query}");
            let query = query.replace("ARRAY<INT>", "INT[]");
            oracle.expect(template, &query, &conditions, &push.columns, &found[0]);
        }
        assert!(accepted > 0, "{template} is always refused");
    }
    oracle.check("streams.digests");
}

#[test]
fn every_kind_of_query_gives_an_aggregate_its_value_in_postgresql() {
    const AGGREGATES: [&str; 9] = [
        "sum($1)",
        "avg($1)",
        "sum($1) / count(*)",
        "≈stddev_samp($1)",
        "≈stddev($1)",
        "count(DISTINCT $1)",
        "round(avg(m1), 2)",
        "sum(i1) FILTER (WHERE NOT i2 > 0)",
        "≈corr(i1, i2)",
    ];

    // Groups of one, two and many rows, and one with only NULLs. The doubles are summed exactly.
    let mut rows = rows();
    rows.push(serde_json::json!({}));
    for (index, row) in rows.iter_mut().enumerate() {
        row["id"] = [0, 1, 1, 2, 3, 3, 3].get(index).unwrap_or(&(4 + index / 16)).to_owned().into();
        row["f1"] = if index < 16 { (index as f64 * 0.75).into() } else { Json::Null };
    }
    let records = Vec::from_iter(rows.iter().map(Json::to_string));
    let (mut world, mut oracle) = (world([table().as_str()], 1), oracle_with(&rows));

    for template in AGGREGATES {
        for expression in instances(template.trim_start_matches(APPROXIMATELY)) {
            let query = format!("SELECT id AS g, {expression} AS result FROM t GROUP BY id");
            let Some(push) = plan(&mut world, &format!("{query} EMIT CHANGES")) else { continue };
            let history = plan(&mut world, &query).expect(&query);
            let expected = run(&world, &history, &records);

            world.execute(&format!("CREATE TABLE r AS {query}")).expect(&query);
            let mut last = BTreeMap::new();
            for (row, record) in rows.iter().zip(&records) {
                let key = format!("{{\"G\":{},", row["id"]);
                let value = persist(&mut world, record, &push.columns[1..]);
                last.insert(key.clone(), value.replacen('{', &key, 1));
            }
            world.execute("DROP TABLE r DELETE TOPIC").expect("it exists");
            let pushed = run(&world, &push, &records).into_iter();
            let pushed = BTreeMap::from_iter(pushed.map(|row| (row[..7].to_owned(), row)));

            let normalized = |rows: Vec<&String>| {
                rounded(&sorted(rows.into_iter().map(|it| &**it), &push.columns), 15)
            };
            for found in [last, pushed] {
                let found = normalized(found.values().collect());
                assert_eq!(found, normalized(expected.iter().collect()), "{query}");
            }
            oracle.expect(template, &query, &["true".to_owned()], &push.columns, &expected);
        }
    }
    oracle.check("stream-aggregates.digests");
}
