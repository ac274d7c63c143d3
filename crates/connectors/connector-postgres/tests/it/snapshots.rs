use crate::database::{Database, ITEMS, connect, field, reads, replica};

const ROWS: &str = "INSERT INTO items SELECT id, 0, repeat('x', CASE id WHEN 3000 THEN 3000 ELSE \
                    20 END) FROM generate_series(1, 4000) id;";

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_change_during_the_snapshot_is_only_in_the_stream() {
    let mut database =
        Database::create("consistent", &format!("{ITEMS} {ROWS} ANALYZE items"), &[]).await;
    let mut task = database.start().await;
    database
        .sql(
            "INSERT INTO items VALUES (0, 0, 'new'); UPDATE items SET body = 'changed' WHERE id = \
             4000",
        )
        .await;
    let mut records = task.read(&mut database, 1).await;
    let progress = task.context.report().progress.expect("progress");
    assert_eq!((progress.done, progress.total), (records.len() as u64, Some(4000)));
    records.extend(task.catch_up(&mut database).await);
    assert_eq!(
        (reads(&records), records.len(), task.context.report().progress),
        (4000, 4002, None)
    );
    assert_ne!(field(&records[3999], "after.body").as_str(), Some("changed"));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn an_interrupted_snapshot_continues_and_misses_no_change() {
    let schema =
        format!("CREATE TABLE first (id int PRIMARY KEY); INSERT INTO first VALUES (1); {ITEMS}");
    let mut database = Database::create("interrupted", &schema, &[]).await;
    // Roll back an insert and vacuum the table, to leave free space in its first page.
    for statement in
        ["BEGIN; INSERT INTO items SELECT generate_series(1, 50); ROLLBACK", ROWS, "VACUUM items"]
    {
        database.sql(statement).await;
    }
    let mut records = database.start().await.read(&mut database, 1000).await;
    database.sql("DELETE FROM items WHERE id = 600").await;
    // Update a row that the snapshot has not read yet. This moves it to a page that was already
    // read, and its change event lacks the TOAST value.
    connect("interrupted")
        .await
        .batch_execute("UPDATE items SET n = 1 WHERE id = 3000")
        .await
        .expect("an update");
    assert!(database.text("SELECT ctid FROM items WHERE id = 3000").await.starts_with("(0,"));
    records.extend(database.start().await.read(&mut database, 1).await);
    records.extend(database.start().await.catch_up(&mut database).await);
    assert_eq!(replica(&records, "items"), database.rows("items").await);
    // Allow one or two duplicates, because each resumed snapshot attempt can read the updated row.
    assert!((4001..=4002).contains(&reads(&records)), "{}", reads(&records));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_table_that_is_rewritten_is_read_again() {
    let mut database = Database::create("rewritten", &format!("{ITEMS} {ROWS}"), &[]).await;
    let mut running = database.start().await;
    database.sql("ALTER TABLE items ALTER n TYPE int8").await;
    assert!(running.task.poll().await.expect_err("the table appears empty").is_retriable());
    drop(running);
    let mut records = database.start().await.read(&mut database, 1000).await;
    database.sql("CREATE INDEX backwards ON items (id DESC); CLUSTER items USING backwards").await;
    records.extend(database.start().await.catch_up(&mut database).await);
    assert_eq!(replica(&records, "items"), database.rows("items").await);
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn initial_only_needs_no_slot_and_always_reads_again() {
    let mut database = Database::create(
        "modes",
        &format!("{ITEMS} INSERT INTO items VALUES (1)"),
        &[("snapshot.mode", "initial_only")],
    )
    .await;
    assert_eq!(database.start().await.read(&mut database, 1).await.len(), 1);
    assert_eq!(database.start().await.poll(&mut database).await, []);
    assert_eq!(database.slot("count(*)").await, "0");
    database.set("snapshot.mode", "always");
    for _ in 0..2 {
        assert_eq!(reads(&database.start().await.catch_up(&mut database).await), 1);
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn an_incremental_snapshot_never_goes_back_in_time_and_continues_after_a_restart() {
    let schema =
        format!("{ITEMS} {ROWS} CREATE TABLE signals (id text PRIMARY KEY, type text, data text)");
    let settings = [
        ("snapshot.mode", "no_data"),
        ("table.include.list", "public.items"),
        ("signal.data.collection", "public.signals"),
        ("incremental.snapshot.chunk.size", "500"),
    ];
    let mut database = Database::create("incremental", &schema, &settings).await;
    let mut task = database.start().await;

    database.sql(r#"INSERT INTO signals VALUES ('a', 'execute-snapshot', '{'), ('b', 'execute-snapshot', '{"data-collections": ["public.it.*"]}')"#).await;
    let mut records = task.read(&mut database, 1000).await;
    assert!(task.warnings().contains("The signal a was ignored"));

    drop(task);
    let mut task = database.start().await;

    for round in 1.. {
        // Each round's changes commit before an incremental snapshot chunk is read, but are
        // streamed after it.
        database
            .sql(&format!(
                "UPDATE items SET n = {round} WHERE id % 100 = 0; DELETE FROM items WHERE id % 100 \
                 = {round}"
            ))
            .await;
        records.extend(task.poll(&mut database).await);
        if !database.offsets.iter().any(|(_, offset)| {
            offset.is_some_and(|offset| offset.get("incremental_snapshot_collections").is_some())
        }) {
            break;
        }
    }

    records.extend(task.catch_up(&mut database).await);
    assert_eq!(replica(&records, "items"), database.rows("items").await);
    assert!(reads(&records) < 4000);
    let versions = records.iter().filter(|record| field(record, "after.id").as_i64() == Some(3000));
    assert!(versions.map(|record| field(record, "after.n").as_i64()).is_sorted());
}
