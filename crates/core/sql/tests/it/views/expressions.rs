//! Compares each function and operator with PostgreSQL, for all types of arguments that it accepts.

use std::collections::BTreeSet;

use headwater_sql::functions;
use headwater_testkit::{Random, seed_count};
use serde_json::{Map, Value};

use super::oracle::{APPROXIMATELY, FAILED, Oracle, database};
use super::view::{View, world};

/// The name of each type's columns, the type, and its values between bars.
const TYPES: [(&str, &str, &str); 10] = [
    ("b", "BOOLEAN", "true|false"),
    ("i", "INT", "0|1|-1|2|3|7|-15|250|2147483647|-2147483648"),
    ("n", "BIGINT", "0|1|-1|7|25|10000|2147483648|9223372036854775807|-9223372036854775808"),
    ("m", "DECIMAL(14, 3)", "0|1|2.5|-2.5|0.05|-0.001|19.99|7|9999.95|99999999999.999"),
    ("f", "DOUBLE", "0|1|2.5|-3.5|19.99|0.1|7|3e9|1e308|1e-300|NaN|Infinity|-Infinity"),
    (
        "s",
        "VARCHAR",
        "|a| a b |a_bc|%b%|Étéß ǆ-x1y|1| -7 |2.50|off|1e400|2024-02-29|\
         2021-01-03T04:05:06.000007Z|12:30",
    ),
    ("y", "BYTES", "|AAAA|////"),
    ("d", "DATE", "2024-02-29|2024-03-31|1969-12-31|2021-01-03|2024-12-30|0900-07-04"),
    ("c", "TIME", "00:00:00|12:30:00|23:59:59.999999"),
    (
        "t",
        "TIMESTAMP",
        "2024-02-29T00:00:00|2024-02-29T12:00:00.000001|2024-02-29T12:00:00|\
         1969-12-31T23:59:59.999999|2021-01-03T04:05:06.5|2023-07-31T13:00:00",
    ),
];

/// Values of the types that no column has.
const COMPUTED: [&str; 4] = ["m@::real", "s@::bpchar", "age(t@, d@)", "t@::timestamptz"];

/// Rows with two columns of each type. The first takes each value in turn, and the second a random
/// one.
fn rows(count: usize) -> Vec<Map<String, Value>> {
    let mut random = Random::new(1);
    let mut rows = vec![Map::new(); count];
    for (id, row) in rows.iter_mut().enumerate() {
        row.insert("id".to_owned(), id.into());
        for (name, _, values) in TYPES {
            let values: Vec<Value> =
                values.split('|').map(Value::from).chain([Value::Null]).collect();
            row.insert(format!("{name}1"), values[id % values.len()].clone());
            row.insert(format!("{name}2"), random.pick(&values).clone());
        }
    }
    rows
}

/// The template for all types of its arguments.
fn instances(template: &str) -> BTreeSet<String> {
    let firsts = operands(1).map(|operand| template.replace("$1", &operand));
    firsts.flat_map(|it| operands(2).map(move |operand| it.replace("$2", &operand))).collect()
}

fn operands(number: usize) -> impl Iterator<Item = String> {
    let columns = TYPES.iter().map(|(name, ..)| format!("{name}@"));
    columns.chain(COMPUTED.map(str::to_owned)).map(move |it| it.replace('@', &number.to_string()))
}

fn calls(plan: &str, function: &str) -> bool {
    plan.contains(&format!(r#"{{"Postgres":"{function}"}}"#))
}

#[test]
fn every_function_and_operator_equals_postgresql() {
    let columns = TYPES.map(|(name, ty, _)| format!("{name}1 {ty}, {name}2 {ty}"));
    let table = format!("t (id INT, {})", columns.join(", "));
    let world = world([table.as_str()], 1);
    let rows = rows(16 * database().map_or(1, |_| seed_count(1)) as usize);

    let mut oracle = Oracle::default();
    oracle.create_table(&table);
    rows.iter().for_each(|row| oracle.insert("t", &Value::from(row.clone()).to_string()));
    let decoded = |name| format!("{name} = decode(encode({name}, 'escape'), 'base64')");
    oracle.execute(&format!("UPDATE t SET {}, {}", decoded("y1"), decoded("y2")));

    // The comparison of queries covers the functions of subqueries, aggregates and FROM.
    let mut untested = Vec::from_iter(functions::of_views());
    for plan in super::queries::listed_plans() {
        untested.retain(|name| !calls(&plan, name));
    }

    // PostgreSQL has no counterpart of these. `views.txt` shows them.
    untested.retain(|name| !["AS RESULT", "AS ENUM"].contains(name));
    // The tests of `dialects` have those that ksqlDB's statements and functions need.
    let of_streams = ["IS BETWEEN", "CAST OF PARTS", "IN MICROSECONDS", "INSTR IN CHARACTERS"];
    untested.retain(|name| !of_streams.contains(name) && !name.ends_with(" DOUBLE"));
    // `time_zones` and `collations` compare the queries of streams that call these with views.
    untested.retain(|name| !["IN MILLISECONDS", "AS COLLATED"].contains(name));
    // `microseconds.txt` and `parity` have this one.
    untested.retain(|name| *name != "PARSE WITH PATTERN");
    // `database_types` and `addresses_and_ranges` compare these.
    untested.retain(|name| !["ADDRESS ", "RANGE ", "UUID_"].iter().any(|it| name.starts_with(it)));
    untested.retain(|name| !["LOWER ELEMENTS", "LIKE BY KEY"].contains(name));
    // `json` compares these, and `conformance/services/postgres-port` those of enums and sessions.
    let of_json = ["JSONB_PATH_", "JSONB PATH", "JSONB_SET", "JSONB_INSERT", "#-", "JSONB KEY"];
    untested.retain(|name| !of_json.iter().any(|it| name.starts_with(it)));
    untested.retain(|name| !["JSONB WITHOUT PARTS", "CAST TO ENUM", "ISO INTERVAL"].contains(name));
    // `clock` and `collations` compare these.
    let is_for_order = |name: &str| {
        name.ends_with(" KEY") && !name.ends_with("BY KEY") && !name.starts_with("JSONB")
    };
    untested
        .retain(|name| !is_for_order(name) && !name.ends_with("IN ZONE") && *name != "CLOCK VALUE");
    let mut refused = Vec::new();
    for template in super::lines(include_str!("../../../testdata/views/expressions.sql")) {
        let mut computed = 0;
        for expression in instances(template.trim_start_matches(['~', APPROXIMATELY])) {
            let query = format!("SELECT id, {expression} AS result FROM t");
            let Ok(mut view) = View::create(&world, &query) else { continue };
            if ["ROUND DOUBLE", "TRUNC DOUBLE"].iter().any(|name| calls(&view.json, name)) {
                continue;
            }
            untested.retain(|name| !calls(&view.json, name));

            for row in &rows {
                let used = row.iter().filter(|(name, _)| query.contains(*name));
                let used = Value::from_iter(used.map(|(name, value)| (name, value.clone())));
                view.send("t", 0, Some(&used.to_string()));
            }
            let (mut found, failures) = view.read();
            assert_eq!(found.len() + failures as usize, rows.len(), "{query}");
            computed += found.len();

            let mut ids: Vec<usize> = (0..rows.len()).collect();
            if template.starts_with('~') {
                ids.retain(|id| {
                    found.iter().any(|row| row.starts_with(&format!(r#"{{"ID":{id},"#)))
                });
            }
            found.resize(ids.len(), FAILED.to_owned());
            let conditions = Vec::from_iter(ids.iter().map(|id| format!("id={id}")));
            oracle.expect(template, &query, &conditions, &view.columns, &found);
        }
        refused.extend((computed == 0).then_some(template));
    }

    oracle.check("expressions.digests");
    assert!(refused.is_empty(), "{refused:?} are always refused");
    assert!(untested.is_empty(), "expressions.sql lacks {untested:?}");
}
