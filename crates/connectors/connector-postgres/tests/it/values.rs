//! Tests the values that change without a row event, or that an event can only approximate.

use crate::database::{Database, field};

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn an_added_or_dropped_attribute_of_a_composite_type_is_a_gap() {
    const CASES: [(&str, &str); 3] = [
        ("added", "ADD ATTRIBUTE z int"),
        ("dropped", "DROP ATTRIBUTE y"),
        // The text of a value has no names.
        ("renamed", "RENAME ATTRIBUTE y TO z"),
    ];
    let table = |(name, _)| {
        format!(
            "CREATE TYPE {name}_pair AS (x int, y int);
             CREATE TABLE {name} (id int PRIMARY KEY, pair {name}_pair);
             INSERT INTO {name} VALUES (1, (1, 2));"
        )
    };
    let settings = [("include.unknown.datatypes", "true")];
    let mut database = Database::create("composites", &CASES.map(table).concat(), &settings).await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;
    assert_eq!(task.gaps(), [""; 0]);

    let alter = |(name, change)| format!("ALTER TYPE {name}_pair {change};");
    database.sql(&CASES.map(alter).concat()).await;
    while task.gaps().len() < 2 {
        task.poll(&mut database).await;
    }
    task.catch_up(&mut database).await;
    assert_eq!(task.gaps(), ["altered public.added", "altered public.dropped"]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn intervals_with_months_are_counted_unless_they_are_strings() {
    const SCHEMA: &str = "CREATE TABLE spans (id int PRIMARY KEY, one interval);
        INSERT INTO spans VALUES (1, '1 month'), (2, '45 days')";

    for (name, mode, month, count) in [
        ("numeric_spans", "numeric", "2629800000000", Some(&2)),
        ("string_spans", "string", "P0Y1M0DT0H0M0S", None),
    ] {
        let mut database =
            Database::create(name, SCHEMA, &[("interval.handling.mode", mode)]).await;
        let mut task = database.start().await;
        let snapshot = task.read(&mut database, 2).await;
        assert_eq!(field(&snapshot[0], "after.one").to_string(), month);

        database.sql("INSERT INTO spans VALUES (3, '-2 years')").await;
        task.catch_up(&mut database).await;
        assert_eq!(task.context.report().gauges.get("approximated_intervals"), count, "{mode}");
        assert_eq!(task.warnings().contains("interval.handling.mode=string"), count.is_some());
    }
}
