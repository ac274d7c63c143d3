use crate::database::{Database, ITEMS, connect, reads};

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn the_slot_advances_only_to_stored_offsets_and_status_is_sent_without_polls() {
    let mut database = Database::create("confirms", ITEMS, &[]).await;
    let mut running = database.start().await;
    running.catch_up(&mut database).await;
    database.sql("INSERT INTO items VALUES (1)").await;
    while running.task.poll().await.expect("a poll").records.is_empty() {}
    let now = database.text("clock_timestamp()").await;
    let has_replied = format!(
        "EXISTS (SELECT FROM pg_stat_replication WHERE pid = active_pid AND reply_time > '{now}')"
    );
    for attempt in 0.. {
        running.task.keep_alive().await.expect("a status");
        if database.slot(&has_replied).await == "true" {
            break;
        }
        assert!(attempt < 100_000, "the server gets a status");
    }
    drop(running);
    assert_eq!(database.start().await.catch_up(&mut database).await.len(), 1);
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn the_slot_follows_the_log_while_only_another_database_changes() {
    let mut database = Database::create("quiet", ITEMS, &[]).await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;
    connect("postgres")
        .await
        .batch_execute("CREATE TABLE busy AS SELECT generate_series(1, 1000)")
        .await
        .expect("a table");
    let has_passed =
        format!("confirmed_flush_lsn >= '{}'", database.text("pg_current_wal_flush_lsn()").await);
    while database.slot(&has_passed).await == "false" {
        assert_eq!(task.poll(&mut database).await, []);
    }
    assert!(task.context.report().gauges["retained_bytes"] > 0);
    drop(task);
    database.start().await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_gap_between_the_offset_and_the_slot_stops_the_task() {
    let mut database = Database::create("gaps", ITEMS, &[]).await;
    database.start().await.catch_up(&mut database).await;
    database.await_inactive_slot().await;
    database.sql("INSERT INTO items VALUES (1)").await;
    database.slot("pg_replication_slot_advance(slot_name, pg_current_wal_flush_lsn())").await;
    assert!(database.failure().await.contains("slot gaps is at"));
    database.set("offset.mismatch.strategy", "trust_slot");
    assert_eq!(database.start().await.catch_up(&mut database).await, []);

    database.await_inactive_slot().await;
    database.slot("pg_drop_replication_slot(slot_name)").await;
    assert!(database.failure().await.contains("slot gaps does not exist"));
    database.set("snapshot.mode", "when_needed");
    assert_eq!(reads(&database.start().await.catch_up(&mut database).await), 1);
    assert_eq!(database.start().await.catch_up(&mut database).await, []);

    let (partition, offset) = database
        .offsets
        .iter()
        .next()
        .map(|(partition, offset)| (partition.clone(), offset.cloned()))
        .expect("an offset");
    database.offsets.set(partition, offset.map(|offset| offset.with("lsn_commit", 1i64 << 50)));
    database.set("snapshot.mode", "initial");
    database.set("offset.mismatch.strategy", "no_validation");
    assert!(database.failure().await.contains("log ends at"));
}
