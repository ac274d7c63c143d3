//! Tests the types with which a view writes its columns.

use headwater_sql::{Planned, Type};
use headwater_topology::Part;

use super::view::{View, record, select, world};
use crate::world::{Topic, World};

const PAY: &str = "pay (id INT PRIMARY KEY, price DECIMAL(10, 2), n INT, big BIGINT, x DOUBLE)";

fn plan(world: &World, statement: &str) -> (Type, String) {
    let Ok(Planned::Command(prepared)) = world.plan(statement) else {
        panic!("{statement}: {:?}", world.plan(statement).err())
    };
    let view = prepared.command.query().and_then(|query| query.plan.sink.as_ref()).expect("a view");
    let json = serde_json::to_string(&prepared.command).expect("a command is JSON");
    (view.fields(Part::Value).remove(0).ty, json)
}

fn first_type(world: &World, query: &str) -> Type {
    plan(world, &format!("CREATE OR REPLACE MATERIALIZED VIEW v AS {query}")).0
}

#[test]
fn a_decimal_that_its_inputs_bound_has_38_digits() {
    let mut world = world([PAY], 1);
    let sums = "CREATE MATERIALIZED VIEW sums AS SELECT n, SUM(price) AS total FROM pay GROUP BY n";
    world.execute(sums).expect("a view");

    for (column, precision, scale) in [
        ("price", 10, 2),
        ("SUM(price)", 38, 2),
        ("SUM(big)", 38, 0),
        ("SUM(price * n * (1 - 0.15))", 38, 4),
        ("COALESCE(SUM(price) FILTER (WHERE n > 0), 0)", 38, 2),
        ("SUM(price) OVER (PARTITION BY n) - LAG(price * 2) OVER (ORDER BY id)", 38, 2),
        ("AVG(price)", 38, 30),
        ("AVG(n) OVER (PARTITION BY big)", 38, 28),
        ("ROUND(AVG(big), 3)", 38, 3),
        ("ROUND(100 * SUM(price) / SUM(n), 1)", 38, 1),
        ("(SELECT SUM(total) * 2 FROM sums)", 38, 2),
        ("(SUM(x)::numeric)::numeric(20, 3)", 20, 3),
        ("AVG(big)", 1000, 32),
        ("SUM(price) / COUNT(n)", 1000, 34),
        ("big::numeric * big * big", 1000, 0),
        ("ROUND(x::numeric, 2)", 1000, 2),
    ] {
        let ty = first_type(&world, &format!("SELECT {column} FROM pay"));
        assert_eq!(ty, Type::Decimal { precision, scale }, "{column}");
    }
}

#[test]
fn a_replacement_keeps_the_type_of_a_decimal() {
    let [bounded, unbounded] = ["SUM(price)", "ROUND(SUM(x)::numeric, 2)"];
    for (first, second, precision, scale) in [
        (unbounded, bounded, 1000, 2),
        (bounded, unbounded, 38, 2),
        ("AVG(price)", "AVG(price::numeric(5, 2))", 38, 30),
        ("AVG(price)", "AVG(price * 10)", 38, 28),
        (bounded, "SUM(price * 0.5)", 38, 3),
    ] {
        let mut world = world([PAY], 1);
        let create = format!("CREATE MATERIALIZED VIEW v AS SELECT {first} AS c FROM pay");
        world.execute(&create).expect("a view");

        let ty = first_type(&world, &format!("SELECT {second} AS c FROM pay"));
        assert_eq!(ty, Type::Decimal { precision, scale }, "{first}, then {second}");
    }
}

#[test]
fn a_value_beyond_38_digits_is_reported() {
    let mut world = world([PAY], 1);
    world.execute("CREATE MATERIALIZED VIEW v AS SELECT price * 2 AS c FROM pay").expect("a view");
    let replace = "CREATE OR REPLACE MATERIALIZED VIEW v AS SELECT ROUND(x::numeric, 2) c FROM pay";

    let mut view = View::load(&world, plan(&world, replace).1);
    view.send("pay", 1, Some(r#"{"x": 1.5}"#));
    view.send("pay", 2, Some(r#"{"x": 1e40}"#));
    assert_eq!(view.read(), (vec![r#"{"C":1.50}"#.to_owned()], 1));
}

#[test]
fn a_select_returns_a_narrowed_average_without_padding() {
    let mut world = world([PAY], 1);
    world.execute("CREATE MATERIALIZED VIEW v AS SELECT AVG(n) FROM pay").expect("a view");
    for n in [1, 2] {
        world.produce("pay", record(n, Some(&format!(r#"{{"n": {n}}}"#)))).expect("the view runs");
    }
    assert_eq!(select(&world, "SELECT * FROM v", usize::MAX).expect("rows"), [r#"{"AVG":1.5}"#]);
}

#[test]
fn only_a_view_of_release_0_4_0_appends_a_zone_to_a_local_timestamp() {
    let statement = "CREATE OR REPLACE MATERIALIZED VIEW v AS \
                     SELECT at::timestamp AS local, at::timestamptz AS zoned FROM t";
    let written = |world: &World| {
        let mut view = View::load(world, plan(world, statement).1);
        view.send("t", 1, Some(r#"{"at": "2024-01-31 10:00:00.000001"}"#));
        view.read().0.remove(0).replace("2024-01-31T10:00:00.000001", "…")
    };

    let mut world = world(["t (id INT PRIMARY KEY, at STRING)"], 1);
    assert_eq!(written(&world), r#"{"LOCAL":"…","ZONED":"…Z"}"#);

    let released = plan(&world, statement).1.replace(r#","local_timestamps":[0]"#, "");
    world.apply(&released).expect("a stored command");
    assert_eq!(written(&world), r#"{"LOCAL":"…Z","ZONED":"…Z"}"#);
}

#[test]
fn the_stored_digits_and_local_timestamps_are_read() {
    let stored = include_str!("../../../testdata/views/stored-narrowed.jsonl");
    let (table, view) = stored.split_once('\n').expect("two commands");
    let mut world = World::new();
    for topic in ["pay", "NARROWED"] {
        world.topics.insert(topic.to_owned(), Topic { partitions: 1, records: Vec::new() });
    }
    [table, view].iter().for_each(|command| world.apply(command).expect("a stored command"));
    assert_eq!(first_type(&world, "SELECT SUM(total) FROM narrowed"), Type::decimal(38, 2));

    world.produce("pay", record(1, Some(r#"{"price": 1.25}"#))).expect("the view runs");
    let row = world.topics["NARROWED"].records.last().and_then(|record| record.value.clone());
    assert_eq!(row.expect("a row"), br#"{"TOTAL":1.25,"AT":"2024-01-31T00:00:00.000000"}"#);
}

#[test]
fn a_replacement_keeps_a_sum_a_bigint_after_its_column_has_become_one() {
    let mut world = super::view::world(["t (id INT PRIMARY KEY, n INT)"], 1);
    world.execute("CREATE MATERIALIZED VIEW v AS SELECT sum(n) AS total FROM t").unwrap();

    let statement =
        "CREATE OR REPLACE MATERIALIZED VIEW v AS SELECT sum(n::bigint) AS total FROM t";
    let next = super::view::View::of_statement(&world, statement).unwrap();
    assert_eq!(next.columns[0].ty, headwater_sql::Type::BigInt);
}
