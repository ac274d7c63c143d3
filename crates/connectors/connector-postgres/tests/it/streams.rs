use std::ops::Range;

use headwater_connect_data::{Properties, Record, Value};
use headwater_connector_api::suite::{SourceFixture, check_source};
use headwater_connector_postgres::PostgresConnector;

use crate::database::{Database, ITEMS, connect, field, id};

impl SourceFixture for Database {
    fn properties(&self) -> Properties {
        self.properties.clone()
    }

    async fn append(&mut self, ids: Range<u64>) {
        self.sql(&format!(
            "INSERT INTO items SELECT generate_series({}, {} - 1)",
            ids.start, ids.end
        ))
        .await;
    }

    fn id_of(&self, record: &Record) -> Option<u64> {
        id(record).map(i64::cast_unsigned)
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn the_promises_of_every_source() {
    check_source(&PostgresConnector, &mut Database::create("suite", ITEMS, &[]).await).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn interleaved_transactions_continue_exactly_after_a_crash_in_any_batch() {
    let mut database =
        Database::create("interleaved", ITEMS, &[("provide.transaction.metadata", "true")]).await;
    database.start().await.catch_up(&mut database).await;
    // The transaction that commits last has the lowest and the highest LSNs. Its first rows are in
    // a subtransaction and share LSNs.
    let other = connect("interleaved").await;
    other
        .batch_execute(
            "BEGIN; SAVEPOINT s; COPY items (id) FROM PROGRAM 'seq 1501 4000'; RELEASE s",
        )
        .await
        .expect("a copy");
    database.append(1..1501).await;
    other.batch_execute("INSERT INTO items VALUES (4001); COMMIT").await.expect("a commit");
    let mut records: Vec<Record> = Vec::new();
    while records.iter().filter(|record| field(record, "event_count").as_i64() > Some(1)).count()
        < 2
    {
        records.extend(database.start().await.read(&mut database, 1).await);
    }
    assert_eq!(Vec::from_iter(records.iter().filter_map(id)), Vec::from_iter(1..4002));
    let counts = records
        .iter()
        .filter(|record| &*record.topic == "p.transaction")
        .map(|record| field(record, "event_count").as_i64());
    assert!(Vec::from_iter(counts).ends_with(&[None, Some(1500), None, Some(2501)]));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_toast_value_is_read_again_where_a_placeholder_would_lose_it() {
    let schema = format!(
        "{ITEMS} ALTER TABLE items ADD numbers float8[], ALTER numbers SET STORAGE EXTERNAL;
         INSERT INTO items VALUES (1, 0, repeat('x', 3000), array_fill(0.5, ARRAY[400]))"
    );
    let settings = [("snapshot.mode", "no_data"), ("unavailable.value.placeholder", "unchanged")];
    let mut database = Database::create("toast", &schema, &settings).await;
    let mut task = database.start().await;
    database.sql("UPDATE items SET n = 1").await;
    let update = task.catch_up(&mut database).await.remove(0);
    assert_eq!(field(&update, "after.body").as_str(), Some("unchanged"));
    assert_eq!(field(&update, "after.numbers"), &Value::Array(vec![Value::Float64(0.5); 400]));
    database.sql("UPDATE items SET id = 2").await;
    let create = task.catch_up(&mut database).await.remove(2);
    assert_eq!(field(&create, "after.body").as_str(), Some("x".repeat(3000).as_str()));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn old_changes_are_read_with_the_columns_that_they_had() {
    let mut database = Database::create("history", ITEMS, &[]).await;
    database.start().await.catch_up(&mut database).await;
    for statement in [
        "INSERT INTO items VALUES (1, 7)",
        "ALTER TABLE items ALTER n TYPE text",
        "INSERT INTO items VALUES (2, 'a')",
        "DROP TABLE items",
    ] {
        database.sql(statement).await;
    }
    let records = database.start().await.catch_up(&mut database).await;
    let rows =
        Vec::from_iter(records.iter().map(|record| (id(record), field(record, "after.n").clone())));
    assert_eq!(rows, [(Some(1), Value::Int32(7)), (Some(2), "a".into())]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn what_events_cannot_show_is_reported() {
    let mut database = Database::create(
        "reported",
        "CREATE TABLE t (id int PRIMARY KEY, amount numeric, q tsquery)",
        &[
            ("event.converting.failure.handling.mode", "warn"),
            ("include.unknown.datatypes", "false"),
        ],
    )
    .await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;
    database.sql("INSERT INTO t VALUES (1, 'NaN'); TRUNCATE t").await;
    assert_eq!(task.catch_up(&mut database).await.len(), 1);
    for words in
        ["public.t was truncated", "public.t.amount does not fit", "public.t.q is left out"]
    {
        assert!(task.warnings().contains(words), "{}", task.warnings());
    }
    assert!(task.context.open_gaps().iter().any(|it| it.gap.kind == "unrepresentable-values"));
    drop(task);
    database.set("event.converting.failure.handling.mode", "fail");
    database.sql("INSERT INTO t VALUES (1, 'NaN')").await;
    let mut running = database.start().await;
    let error = loop {
        match running.task.poll().await {
            Ok(batch) => assert_eq!(batch.records, []),
            Err(error) => break error,
        }
    };
    assert!(error.message().contains("decimal.handling.mode"), "{error}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn heartbeats_run_their_query() {
    let settings = [
        ("heartbeat.interval.ms", "3600000"),
        ("heartbeat.action.query", "INSERT INTO items VALUES (7)"),
    ];
    let mut database = Database::create("heartbeats", ITEMS, &settings).await;
    let records = database.start().await.read(&mut database, 2).await;
    assert_eq!((&*records[0].topic, records[0].partition), ("__debezium-heartbeat.p", Some(0)));
    assert_eq!(
        (records[0].key.value.get("serverName"), id(&records[1])),
        (Some(&"p".into()), Some(7))
    );
}
