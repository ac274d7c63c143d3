//! Tests which dialect a statement gets, and the limits that only ksqlDB's has. `dialects.txt` has
//! the values of both.

use headwater_sql::ast::Statement;
use headwater_sql::{Command, Dialect, Planned, Planner, WriteLimits, parse, parse_in, split};
use headwater_topology::{Cause, RawRecord, TestDriver};

use crate::views::view::{record, select};
use crate::world::World;

const TOTALS: &str = "TABLE t AS SELECT s, SUM(price) AS n FROM o GROUP BY s";

fn world() -> World {
    let mut world = World::new();
    for statement in [
        "CREATE STREAM o (id INT, price DOUBLE, s TEXT, r STRUCT<f TEXT>) \
         WITH (kafka_topic='o', format='JSON', partitions=1)",
        "CREATE MATERIALIZED VIEW v AS SELECT id FROM o",
    ] {
        world.execute(statement).expect(statement);
    }
    world
}

fn command(world: &World, statement: &str) -> Command {
    let Planned::Command(prepared) = world.plan(statement).expect(statement) else { panic!() };
    prepared.command
}

fn set(world: &mut World, name: &str, value: &str) {
    world.properties = [(name.to_owned(), value.to_owned())].into();
}

#[test]
fn only_the_property_gives_a_select_the_dialect_of_ksqldb() {
    let mut world = world();
    let selects = [
        "SELECT id FROM o",
        "SELECT id FROM v",
        "SELECT v.id FROM v JOIN o ON o.id = v.id",
        "SELECT id FROM v EMIT CHANGES",
        "SELECT LATEST_BY_OFFSET(id) FROM o WINDOW TUMBLING (SIZE 1 DAY)",
    ];
    for (name, expected) in [
        ("auto", Dialect::Postgres),
        ("ksqldb", Dialect::Ksqldb),
        ("postgresql", Dialect::Postgres),
    ] {
        set(&mut world, Dialect::PROPERTY, name);
        for text in selects {
            let Planned::Select(select) = world.plan(text).expect(text) else { panic!() };
            assert_eq!(select.dialect(), expected, "{name}: {text}");
        }
    }
    for text in ["SELECT rank() OVER () FROM o", "(SELECT id FROM o)"] {
        assert!(parse_in(Some(Dialect::Ksqldb), text, &world.catalog).is_err(), "{text}");
    }
}

#[test]
fn a_null_in_an_array_sorts_last_unless_the_dialect_is_that_of_ksqldb() {
    let mut world = world();
    for row in [r#"{"id":1}"#, r#"{"id":2,"price":1}"#] {
        world.produce("o", record(0, Some(row))).unwrap();
    }
    // The lambda needs ksqlDB's grammar.
    let ids = |world: &World| {
        let query = "SELECT id FROM o ORDER BY TRANSFORM(ARRAY[price], x => x)";
        select(world, query, usize::MAX).unwrap().concat()
    };

    assert_eq!(ids(&world), r#"{"ID":2}{"ID":1}"#);
    set(&mut world, Dialect::PROPERTY, "ksqldb");
    assert_eq!(ids(&world), r#"{"ID":1}{"ID":2}"#);
}

#[test]
fn a_select_can_call_the_functions_of_both_systems() {
    let world = world();
    for text in [
        "SELECT UCASE(s), LEN(s), IFNULL(id, 0), ROUND(price, 1), rank() OVER () FROM o",
        "SELECT VAR_POP(price), UCASE(MAX(s)) FROM o",
        "SELECT MD5(r->f) FROM o",
        "SELECT BTRIM(LATEST_BY_OFFSET(s), 'x') FROM o",
        "SELECT REVERSE(s), CONCAT(s, id) FROM o EMIT CHANGES",
        "SELECT COLLECT_LIST(id), TOPK(id, 2), MAX_BY(id, ROWTIME) FROM v",
    ] {
        world.plan(text).expect(text);
    }
}

#[test]
fn a_command_has_format_5_exactly_if_it_has_new_values() {
    let mut world = world();
    let view = |expr| format!("CREATE MATERIALIZED VIEW w AS SELECT {expr} FROM o");
    assert_eq!(command(&world, &format!("CREATE {TOTALS}")).version, 5);
    assert_eq!(command(&world, &view("ROUND(price, 1)")).version, 5);

    set(&mut world, Dialect::PROPERTY, "ksqldb");
    assert_eq!(command(&world, &format!("CREATE {TOTALS}")).version, 4);
}

#[test]
fn a_replacement_keeps_the_dialect_of_its_query_and_is_no_drift() {
    for (own, other) in [("ksqldb", "postgresql"), ("postgresql", "ksqldb")] {
        let mut world = world();
        set(&mut world, Dialect::PROPERTY, own);
        world.execute(&format!("CREATE {TOTALS}")).unwrap();

        set(&mut world, Dialect::DEFAULT_PROPERTY, other);
        let replacement = format!("CREATE OR REPLACE {TOTALS} HAVING SUM(price) > 1");
        let replaced = command(&world, &replacement);
        assert_eq!(Some(replaced.query().unwrap().plan.dialect()), Dialect::named(own));

        let World { catalog, host, properties, .. } = &world;
        let planner = Planner { catalog, topics: &world, host, properties };
        for text in [TOTALS.to_owned(), TOTALS.replace("SUM(price)", "sum(o.price)")] {
            let Ok(Statement::Create(create)) = parse(&format!("CREATE {text}"), catalog) else {
                panic!()
            };
            assert!(planner.is_defined_by(catalog.collection("T").unwrap(), &create).unwrap());
        }

        set(&mut world, Dialect::PROPERTY, other);
        let refusal = world.plan(&replacement).unwrap_err().message;
        assert!(refusal.contains("OR REPLACE cannot change its dialect"), "{refusal}");
    }
}

#[test]
fn a_stored_query_whose_results_can_differ_is_listed_with_statements_that_replace_it() {
    let cases = [
        ("CREATE STREAM d AS SELECT id + 1 AS n FROM o WHERE id > 1 OR s IN ('a')", ""),
        ("CREATE STREAM d AS SELECT ROUND(price, 1) AS p FROM o", "ROUND takes a half upwards"),
        ("INSERT INTO e SELECT id FROM o WHERE id NOT IN (1)", "a comparison with NULL is false"),
        (&*format!("CREATE {TOTALS};"), ""),
        (
            &*format!("CREATE {};", TOTALS.replace("SUM", "STDDEV_SAMP")),
            "STDDEV_SAMP is the variance",
        ),
    ];
    for (statement, rules) in cases {
        let mut world = world();
        let stream = "CREATE STREAM e (id INT) WITH (kafka_topic='e', format='JSON', partitions=1)";
        world.execute(stream).unwrap();
        let outdated =
            |world: &World| world.catalog.queries().find_map(|it| world.catalog.outdated(it));

        set(&mut world, Dialect::PROPERTY, "ksqldb");
        assert_eq!(world.catalog.outdated(command(&world, statement).query().unwrap()), None);

        // An earlier release has stored no property.
        set(&mut world, Dialect::DEFAULT_PROPERTY, "ksqldb");
        world.execute(statement).expect(statement);
        let found = outdated(&world);
        assert_eq!(found.as_ref().map_or("", |it| &it.rules), rules);

        world.properties.clear();
        for step in found.iter().flat_map(|it| split(&it.replacement)) {
            match parse(step, &world.catalog).expect(step) {
                Statement::Set { name, value } => drop(world.properties.insert(name, value)),
                _ => drop(world.execute(step).expect(step)),
            }
        }
        assert_eq!((outdated(&world), world.catalog.queries().count()), (None, 2), "{statement}");
    }
}

/// Aggregates the ids below `count` in one group. Returns the last result, and the number of records
/// that were refused for the size of the state.
fn aggregate(world: &World, call: &str, count: i32, limits: WriteLimits) -> (String, usize) {
    let statement = format!("CREATE TABLE t AS SELECT s, {call} AS n FROM o GROUP BY s");
    let command = command(world, &statement);
    let built = command.query().expect("a query").plan.build("app", &world.host, limits);
    let mut driver = TestDriver::with_cache(built.expect(call).topology, 1 << 24);

    let mut refused = 0;
    for id in 0..count {
        let value = Some(format!(r#"{{"id":{id},"s":"a"}}"#).into_bytes());
        let record = RawRecord { key: None, value, timestamp: 0, headers: Vec::new() };
        driver.send_raw("o", record).expect(call);
        refused += driver.take_unusable().iter().filter(|it| it.cause == Cause::Unwritable).count();
    }
    driver.commit().expect(call);
    let last = driver.read_raw("T").pop().and_then(|record| record.value).expect(call);
    (String::from_utf8(last).expect("JSON is UTF-8"), refused)
}

#[test]
fn a_continuous_query_keeps_every_value_or_refuses_the_record() {
    let mut world = world();
    let calls = [
        "COUNT(DISTINCT id)",
        "ARRAY_LENGTH(COLLECT_SET(id))",
        "ARRAY_LENGTH(COLLECT_LIST(id))",
        "ARRAY_LENGTH(MAP_KEYS(HISTOGRAM(CAST(id AS STRING))))",
    ];
    let small = WriteLimits { internal_bytes: 4_096, ..WriteLimits::NONE };
    for call in calls {
        let all = aggregate(&world, call, 1_100, WriteLimits::NONE);
        assert_eq!(all, (r#"{"N":1100}"#.to_owned(), 0), "{call}");

        let (kept, refused) = aggregate(&world, call, 1_100, small);
        assert!(refused > 0, "{call}");
        assert_eq!(kept, format!(r#"{{"N":{}}}"#, 1_100 - refused), "{call}");
    }

    set(&mut world, Dialect::PROPERTY, "ksqldb");
    assert_eq!(aggregate(&world, calls[1], 1_100, WriteLimits::NONE).0, r#"{"N":1000}"#);
}

#[test]
fn a_query_cannot_group_the_rows_without_a_partner_by_their_nulls() {
    let mut world = world();
    let join = "FROM a LEFT JOIN b ON a.id = b.id";
    for statement in [
        "CREATE TABLE a (id INT PRIMARY KEY, x INT) WITH (kafka_topic='a', format='JSON', partitions=1)",
        "CREATE TABLE b (id INT PRIMARY KEY, y INT) WITH (kafka_topic='b', format='JSON', partitions=1)",
        &format!("CREATE TABLE j AS SELECT a.id, x, y {join}"),
    ] {
        world.execute(statement).expect(statement);
    }

    for input in [join, "FROM j"] {
        for (keys, filter, is_refused) in [
            ("y", "", true),
            ("y + x", "WHERE x > 0 OR y > 0", true),
            ("y", "WHERE y IS NOT NULL", false),
            ("COALESCE(y, 0)", "", false),
            ("x", "", false),
            ("x, y", "", false),
        ] {
            let text = format!(
                "CREATE TABLE g AS SELECT {keys}, COUNT(*) {input} {filter} GROUP BY {keys}"
            );
            match world.plan(&text) {
                Ok(_) => assert!(!is_refused, "{text}"),
                Err(error) => assert!(is_refused && error.message.contains("COALESCE"), "{error}"),
            }
        }
    }
}

#[test]
fn a_record_with_which_doubles_overflow_changes_no_aggregate() {
    for (function, price) in [("SUM", "1e308"), ("AVG", "1e308"), ("STDDEV_SAMP", "-1e200")] {
        let world = world();
        let text =
            format!("CREATE TABLE t AS SELECT s, COUNT(*) n, {function}(price) FROM o GROUP BY s");
        let command = command(&world, &text);
        let built = command.query().unwrap().plan.build("app", &world.host, WriteLimits::NONE);
        let mut driver = TestDriver::new(built.unwrap().topology);

        for price in [price.trim_start_matches('-'), price, r#""Infinity""#] {
            let value = Some(format!(r#"{{"s":"a","price":{price}}}"#).into());
            let record = RawRecord { key: None, value, timestamp: 0, headers: Vec::new() };
            driver.send_raw("o", record).unwrap();
        }
        let causes = Vec::from_iter(driver.take_unusable().iter().map(|it| it.cause));
        assert_eq!(causes, [Cause::Overflow], "{function}");
        let last = driver.read_raw("T").pop().unwrap().value.unwrap();
        assert!(last.starts_with(br#"{"N":2,"#), "{function}");
    }
}
