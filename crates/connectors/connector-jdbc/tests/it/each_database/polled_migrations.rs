//! Tests that the source reads or reports the rows that its position alone would skip.

use std::time::{Duration, Instant};

use headwater_connector_api::{
    Connector as _, Context, Fields, SourceConnector as _, SourceOffsets, SourceTask,
};
use headwater_connector_jdbc::JdbcSource;
use headwater_database::Dialect;
use headwater_database::testing::TestDatabase;

use super::source::{read, read_ids};
use super::{context, databases, properties};

async fn start(
    database: &TestDatabase,
    settings: &str,
    offsets: &SourceOffsets,
) -> (Box<dyn SourceTask>, Context) {
    let context = context();
    let mut properties = properties(database, &format!("poll.interval.ms=5; {settings}"));
    let mut configs = JdbcSource.task_configs(&properties, 1, &context).await.expect("tasks");
    properties.extend(configs.remove(0));
    (JdbcSource.start(&properties, offsets, context.clone()).await.expect("a task"), context)
}

async fn poll_until(task: &mut dyn SourceTask, is_done: impl Fn() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while !is_done() {
        assert!(Instant::now() < deadline, "nothing was reported");
        task.poll().await.expect("a poll");
    }
}

fn gaps(context: &Context) -> Vec<String> {
    context.open_gaps().into_iter().map(|it| it.gap.kind).collect()
}

#[tokio::test]
async fn reused_ids_are_a_gap_and_deleted_rows_are_none() {
    for mut database in databases("reused").await {
        database.run("CREATE TABLE reused (id int NOT NULL PRIMARY KEY)").await;
        database.run("INSERT INTO reused VALUES (1), (2), (3)").await;
        let settings = "table.whitelist=reused; mode=incrementing";
        let (mut task, context) = start(&database, settings, &SourceOffsets::new()).await;
        let (_, offsets) = read(&mut *task, 3).await;

        database.run("DELETE FROM reused WHERE id > 1").await;
        poll_until(&mut *task, || !context.report().warnings.is_empty()).await;
        database.run("INSERT INTO reused VALUES (4)").await;
        assert_eq!((read_ids(&mut *task, 1).await, gaps(&context)), (vec![4], Vec::new()));
        drop(task);

        database.run("DELETE FROM reused WHERE id > 1").await;
        let (mut task, context) = start(&database, settings, &offsets).await;
        poll_until(&mut *task, || !context.report().warnings.is_empty()).await;
        database.run("INSERT INTO reused VALUES (2), (3), (4)").await;
        assert_eq!(read_ids(&mut *task, 1).await, [4]);
        assert_eq!(gaps(&context), ["reused-ids"]);
    }
}

#[tokio::test]
async fn a_column_that_read_rows_have_gained_is_a_gap_also_after_a_restart() {
    for mode in ["incrementing", "timestamp", "timestamp+incrementing"] {
        for mut database in databases("gained").await {
            database
                .run("CREATE TABLE gained (id int NOT NULL PRIMARY KEY, at TIMESTAMP NOT NULL)")
                .await;
            database.run("INSERT INTO gained VALUES (1, '2024-01-01')").await;
            let settings = format!("table.whitelist=gained; mode={mode}; timestamp.column.name=at");
            let (mut task, _) = start(&database, &settings, &SourceOffsets::new()).await;
            let (_, offsets) = read(&mut *task, 1).await;
            drop(task);

            database.run("ALTER TABLE gained ADD harmless int").await;
            database.run("ALTER TABLE gained ADD filled int NOT NULL DEFAULT 4").await;
            database.run("INSERT INTO gained VALUES (2, '2024-01-02', 5, 6)").await;
            let (mut task, context) = start(&database, &settings, &offsets).await;
            assert_eq!(read_ids(&mut *task, 1).await, [2]);
            let cause = &context.open_gaps()[0].gap.cause;
            assert!(cause.ends_with("has: filled was added with values."), "{mode}: {cause}");
        }
    }
}

#[tokio::test]
async fn stored_offsets_open_with_and_without_columns() {
    for mut database in databases("upgraded").await {
        database.run("CREATE TABLE upgraded (id int NOT NULL PRIMARY KEY, v int)").await;
        database.run("INSERT INTO upgraded VALUES (1, 1), (2, 2)").await;
        let table = database.dialect.choose(["public.upgraded", "test.upgraded", "upgraded"]);

        let released = Fields::new().with("incrementing", 1);
        let with_columns = released.clone().with("headwater_columns", r#"{"id":"INTEGER"}"#);
        for (offset, expected) in [(released, &[][..]), (with_columns, &["altered"])] {
            let mut offsets = SourceOffsets::new();
            offsets.set(Fields::new().with("protocol", "1").with("table", table), offset);
            let settings = "table.whitelist=upgraded; mode=incrementing";
            let (mut task, context) = start(&database, settings, &offsets).await;
            assert_eq!(read_ids(&mut *task, 1).await, [2]);
            assert_eq!(gaps(&context), expected);
        }
    }
}

#[tokio::test]
async fn a_table_that_is_gone_is_a_gap_unless_it_is_no_longer_selected() {
    for mut database in databases("vanished").await {
        database.run("DROP TABLE IF EXISTS remaining").await;
        for table in ["vanished", "remaining"] {
            database.run(&format!("CREATE TABLE {table} (id int NOT NULL PRIMARY KEY)")).await;
        }
        database.run("INSERT INTO vanished VALUES (1)").await;
        let both = "table.whitelist=vanished,remaining; mode=incrementing";
        let (_, offsets) =
            read(&mut *start(&database, both, &SourceOffsets::new()).await.0, 1).await;

        // This task has been given the table, and has no offset for it.
        let mut assigned = properties(&database, both);
        assigned.extend(
            JdbcSource.task_configs(&assigned, 1, &context()).await.expect("tasks").remove(0),
        );
        database.run("DROP TABLE vanished").await;
        let polling = context();
        let task = JdbcSource.start(&assigned, &SourceOffsets::new(), polling.clone()).await;
        poll_until(&mut *task.expect("a task"), || gaps(&polling) == ["removed"]).await;

        assert_eq!(gaps(&start(&database, both, &offsets).await.1), ["removed"]);
        let one = "table.whitelist=remaining; mode=incrementing";
        assert!(gaps(&start(&database, one, &offsets).await.1).is_empty());
    }
}

#[tokio::test]
async fn the_first_poll_reads_rows_from_before_1970() {
    for mode in ["timestamp", "timestamp+incrementing"] {
        for mut database in databases("ancient").await {
            let timestamp = database.dialect.choose(["timestamp", "DATETIME", "TIMESTAMP"]);
            database
                .run(&format!(
                    "CREATE TABLE ancient (id int NOT NULL PRIMARY KEY, at {timestamp} NOT NULL)"
                ))
                .await;
            database.run("INSERT INTO ancient VALUES (1, '0001-01-01')").await;
            let settings =
                format!("table.whitelist=ancient; mode={mode}; timestamp.column.name=at");
            let (mut task, _) = start(&database, &settings, &SourceOffsets::new()).await;
            let (_, offsets) = read(&mut *task, 1).await;
            drop(task);

            database.run("INSERT INTO ancient VALUES (2, '1970-01-01')").await;
            let (mut task, _) = start(&database, &settings, &offsets).await;
            assert_eq!(read_ids(&mut *task, 1).await, [2]);
        }
    }
}

#[tokio::test]
async fn a_day_is_read_when_it_is_over_unless_the_user_chooses_otherwise() {
    for mut database in databases("dated").await {
        database.run("CREATE TABLE dated (id int NOT NULL PRIMARY KEY, at DATE NOT NULL)").await;
        database.run("INSERT INTO dated VALUES (1, '2024-01-01'), (2, '2024-01-02')").await;

        // The delay makes the poll end at noon of the second day.
        let noon: jiff::Timestamp = "2024-01-02T12:00:00Z".parse().expect("a time");
        let delay = jiff::Timestamp::now().as_millisecond() - noon.as_millisecond();
        let settings = format!(
            "table.whitelist=dated; mode=timestamp; timestamp.column.name=at; \
             timestamp.delay.interval.ms={delay}"
        );
        let is_sqlite = database.dialect == Dialect::Sqlite;
        for (waits, expected) in [(true, &[1][..]), (false, if is_sqlite { &[1, 2] } else { &[1] })]
        {
            let settings = format!("{settings}; headwater.wait.for.writers={waits}");
            let (mut task, _) = start(&database, &settings, &SourceOffsets::new()).await;
            assert_eq!(read_ids(&mut *task, 1).await, expected);
        }

        let (mut task, _) = start(&database, &settings, &SourceOffsets::new()).await;
        if is_sqlite {
            assert!(task.poll().await.expect_err("no choice").message().contains("is a DATE"));
        } else {
            assert_eq!(read_ids(&mut *task, 1).await, [1]);
        }
    }
}
