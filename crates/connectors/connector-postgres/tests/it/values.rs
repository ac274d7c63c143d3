//! Tests the values that change without a row event, or that an event can only approximate.

use headwater_connector_api::SourceOffsets;

use crate::database::{Database, ITEMS, field, id};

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

const WARN: &str = "event.converting.failure.handling.mode=warn";

/// Each column type with a value that events keep, one that they would change, the setting that
/// accepts this, and what the value then becomes.
const LOSSES: [(&str, &str, &str, &str, &str); 9] = [
    ("interval", "'45 days'", "'1 month'", "interval.handling.mode=numeric", ",v=2629800000000"),
    (
        "interval",
        "'1 day'",
        "'200000000 days'",
        "interval.handling.mode=numeric",
        ",v=9223372036854775807",
    ),
    ("numeric(9, 2)", "1", "'NaN'", WARN, ""),
    ("numeric", "1", "'-Infinity'", WARN, ""),
    ("timestamp", "'0001-01-01'", "'294276-12-31'", WARN, ""),
    ("int[]", "'{1}'", "'{{1},{2}}'", WARN, ""),
    ("int[]", "'{1}'", "'[0:0]={7}'", WARN, ",v=[7]"),
    ("pair", "NULL", "'(1,2)'", "include.unknown.datatypes=false", ""),
    ("xml[]", "NULL", "'{<a/>}'", WARN, ""),
];

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_value_that_would_change_stops_only_its_table_unless_a_setting_accepts_it() {
    let schema = "CREATE TYPE pair AS (x int, y int); CREATE TABLE other (id serial PRIMARY KEY);";
    let tables = LOSSES.iter().enumerate().map(|(index, (column_type, kept, ..))| {
        format!(
            "CREATE TABLE t{index} (id int PRIMARY KEY, v {column_type});
             INSERT INTO t{index} VALUES (1, {kept});"
        )
    });
    let schema = format!("{schema} {}", String::from_iter(tables));
    let mut database = Database::create("changed_values", &schema, &[]).await;
    let defaults = database.properties.clone();

    let mut task = database.start().await;
    assert_eq!(task.catch_up(&mut database).await.len(), LOSSES.len());
    assert_eq!((task.gaps(), task.warnings().contains("public.t")), (Vec::new(), false));
    drop(task);

    for (index, (.., changed, acceptance, accepted)) in LOSSES.into_iter().enumerate() {
        database.properties.clone_from(&defaults);
        let mut task = database.start().await;
        database.sql(&format!("INSERT INTO t{index} VALUES (2, {changed})")).await;
        let end = database.text("pg_current_wal_lsn()").await;
        database.sql("INSERT INTO other DEFAULT VALUES").await;

        let records = task.catch_up(&mut database).await;
        assert_eq!(Vec::from_iter(records.iter().map(|it| &*it.topic)), ["p.public.other"]);
        assert_eq!(task.gaps(), [format!("stopped-table public.t{index}")]);
        assert!(task.context.open_gaps()[0].gap.cause.contains(acceptance), "{changed}");
        while database.slot(&format!("confirmed_flush_lsn >= '{end}'")).await != "true" {
            task.poll(&mut database).await;
        }
        drop(task);

        let (name, value) = acceptance.split_once('=').expect("a setting");
        database.set(name, value);
        let mut task = database.start().await;
        database.sql(&format!("INSERT INTO t{index} VALUES (3, {changed})")).await;
        let row = field(&task.catch_up(&mut database).await[0], "after").to_string();
        assert_eq!(row, format!("Struct{{id=3{accepted}}}"));
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_snapshot_skips_such_a_row_only_if_a_repair_can_read_it_again() {
    const OUTBOX: &str = "io.debezium.transforms.outbox.EventRouter";
    const SCHEMA: &str = "CREATE TABLE t (id int PRIMARY KEY, v varbit, day date);
        INSERT INTO t VALUES (1, '01'), (3, '0');
        INSERT INTO t VALUES (2, '10', '0001-01-01'), (4, '0', NULL)";
    let mut database = Database::create("skipped_rows", SCHEMA, &[]).await;
    let defaults = database.properties.clone();

    let mut task = database.start().await;
    let records = task.catch_up(&mut database).await;
    assert_eq!(Vec::from_iter(records.iter().map(id)), [Some(2)]);
    assert_eq!(field(&records[0], "after.day").as_i64(), Some(-719_162));
    assert_eq!(field(&records[0], "source.snapshot").as_str(), Some("last"));
    assert_eq!(task.gaps(), ["stopped-table public.t"]);
    drop(task);

    database.offsets = SourceOffsets::new();
    database.set("transforms", "a");
    database.set("transforms.a.type", "org.apache.kafka.connect.transforms.RegexRouter");
    let mut task = database.start().await;
    assert_eq!(task.catch_up(&mut database).await.len(), 1);
    assert_eq!(task.gaps(), ["stopped-table public.t"]);
    drop(task);

    for (settings, statement) in [
        (&[("transforms", "a"), ("transforms.a.type", OUTBOX)][..], ""),
        (&[("snapshot.mode", "initial_only")], ""),
        (&[], "ALTER TABLE t REPLICA IDENTITY FULL, DROP CONSTRAINT t_pkey"),
    ] {
        (database.properties, database.offsets) = (defaults.clone(), SourceOffsets::new());
        settings.iter().for_each(|(name, value)| database.set(name, value));
        database.sql(statement).await;

        let mut task = database.start().await;
        let error = task.error(&mut database).await;
        assert!(!error.is_retriable() && error.message().contains("zero bit"), "{error}");
        assert_eq!(task.gaps(), [""; 0]);
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn an_unchanged_toast_value_is_read_from_its_table() {
    let schema = format!("{ITEMS} INSERT INTO items VALUES (1, 0, repeat('x', 3000))");
    let mut database = Database::create("reselected", &schema, &[]).await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;

    database.sql("UPDATE items SET n = 1").await;
    let update = task.catch_up(&mut database).await.remove(0);
    assert_eq!(field(&update, "after.body").as_str(), Some("x".repeat(3000).as_str()));

    // The last update of a deleted row keeps its event.
    database.sql("UPDATE items SET n = 2; DELETE FROM items").await;
    let records = task.catch_up(&mut database).await;
    let last = field(&records[0], "after").to_string();
    assert_eq!(last, "Struct{id=1,n=2,body=__debezium_unavailable_value}");
    assert_eq!(field(&records[1], "op").as_str(), Some("d"));
    assert_eq!((task.gaps(), task.warnings().contains("items")), (Vec::new(), false));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_value_that_equals_the_marker_stops_its_table_unless_a_setting_keeps_it() {
    const MARKER: &str = "__debezium_unavailable_value";
    const STOPPED: &[&str] = &["stopped-table public.t"];
    const ACCEPTED: &[&str] = &["unrepresentable-values public.t.body"];

    for (name, setting, events, gaps) in [
        ("marker", None, 0, STOPPED),
        ("other_marker", Some(("unavailable.value.placeholder", "another")), 2, &[]),
        ("sent_marker", Some(("event.converting.failure.handling.mode", "warn")), 2, ACCEPTED),
    ] {
        let schema = format!(
            "CREATE TABLE t (id int PRIMARY KEY, body text); INSERT INTO t VALUES (1, '{MARKER}')"
        );
        let mut database = Database::create(name, &schema, setting.as_slice()).await;
        let mut task = database.start().await;
        let mut records = task.catch_up(&mut database).await;
        database.sql(&format!("INSERT INTO t VALUES (2, '{MARKER}')")).await;
        records.extend(task.catch_up(&mut database).await);

        assert_eq!(records.len(), events, "{setting:?}");
        assert!(records.iter().all(|it| field(it, "after.body").as_str() == Some(MARKER)));
        assert_eq!(task.gaps(), gaps);
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn no_event_has_a_key_that_is_not_its_rows() {
    const SCHEMA: &str =
        "CREATE TABLE codes (code text UNIQUE); ALTER TABLE codes REPLICA IDENTITY FULL;
        CREATE TABLE chosen (id int PRIMARY KEY, n int NOT NULL); INSERT INTO chosen VALUES (1, 7)";
    let settings = [("message.key.columns", "public.chosen:n")];
    let mut database = Database::create("wrong_keys", SCHEMA, &settings).await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;

    database.sql("INSERT INTO codes VALUES (NULL), ('a'); INSERT INTO chosen VALUES (2, 8)").await;
    database.sql("DELETE FROM chosen").await;
    let records = task.catch_up(&mut database).await;
    let keys = Vec::from_iter(records.iter().map(|it| it.key.value.to_string()));
    assert_eq!(keys, ["Struct{code=a}", "Struct{n=8}"]);
    assert_eq!(task.gaps(), ["stopped-table public.chosen", "stopped-table public.codes"]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_value_that_its_mask_cannot_hide_is_not_sent() {
    let schema = "CREATE TABLE t (id int PRIMARY KEY, pin int); INSERT INTO t VALUES (1, 4711)";
    let mask = [("column.mask.with.3.chars", "public.t..*")];
    let mut database = Database::create("unmaskable", schema, &mask).await;

    let error = database.start().await.task.poll().await.expect_err("the task fails");
    assert!(error.message().contains("public.t.id would be in the key"), "{error}");

    database.set("message.key.columns", "public.t:id");
    let error = database.start().await.task.poll().await.expect_err("the task fails");
    assert!(error.message().contains("public.t.pin cannot be masked"), "{error}");

    database.set("column.exclude.list", "public.t.pin");
    let records = database.start().await.catch_up(&mut database).await;
    assert_eq!(field(&records[0], "after").to_string(), "Struct{id=1}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_generated_column_that_is_not_streamed_stops_its_table_until_a_setting_decides() {
    const SCHEMA: &str = "CREATE TABLE other (id serial PRIMARY KEY);
        CREATE TABLE t (id serial PRIMARY KEY, twice int GENERATED ALWAYS AS (id * 2) STORED);
        INSERT INTO t DEFAULT VALUES; CREATE PUBLICATION dbz_publication FOR ALL TABLES";
    const INSERTS: &str = "INSERT INTO t DEFAULT VALUES; INSERT INTO other DEFAULT VALUES";
    let mut database = Database::create("generated", SCHEMA, &[]).await;
    let defaults = database.properties.clone();

    let mut task = database.start().await;
    let mut records = task.catch_up(&mut database).await;
    database.sql(INSERTS).await;
    records.extend(task.catch_up(&mut database).await);
    assert_eq!(Vec::from_iter(records.iter().map(|it| &*it.topic)), ["p.public.other"]);
    assert_eq!(task.gaps(), ["stopped-table public.t"]);
    assert!(task.context.open_gaps()[0].gap.cause.contains("public.t.twice are generated"));
    drop(task);

    for (setting, gaps) in
        [(WARN, &["generated-columns public.t"][..]), ("column.exclude.list=.*twice", &[])]
    {
        let (name, value) = setting.split_once('=').expect("a setting");
        database.properties.clone_from(&defaults);
        database.set(name, value);
        let mut task = database.start().await;
        database.sql(INSERTS).await;
        assert_eq!(task.catch_up(&mut database).await.len(), 2);
        assert_eq!(task.gaps(), gaps);
    }
}
