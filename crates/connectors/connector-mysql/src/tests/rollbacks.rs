//! Tests against a server that events are a gap if their transaction is rolled back.

use std::time::{Duration, Instant};

use headwater_connector_api::SourceTask;
use headwater_connector_api::gaps::Repair;
use headwater_connector_api::suite::SourceFixture as _;

use super::database::Database;
use super::migrations::gaps;

fn prepared(change: &str) -> String {
    format!("XA START 'x', 'y'; {change}; XA END 'x', 'y'; XA PREPARE 'x', 'y'")
}

/// Polls until the task has read the whole log. Returns whether a repair could read tables then.
async fn catch_up(task: &mut dyn SourceTask, database: &mut Database) -> bool {
    let end = task.end_position().await.expect("a position").expect("the same server");
    let started = Instant::now();
    while !task.has_streamed(&end).await.expect("a connection") {
        assert!(started.elapsed() < Duration::from_secs(120), "{:?}", database.context.report());
        database.offsets.merge(task.poll().await.expect("a batch").offsets);
    }
    task.has_reached(&end).await.expect("a connection")
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn only_the_rollback_of_captured_changes_is_a_gap() {
    let mut database = Database::create("undone").await;
    database.run("CREATE TABLE other (id int)").await;
    let mut task = database.start(&[("table.include.list", "undone.t")]).await.expect("a task");

    for (table, outcome, expected) in [
        ("t", "COMMIT", &[][..]),
        ("other", "ROLLBACK", &[]),
        ("t", "ROLLBACK", &["missed-changes t"]),
    ] {
        database.run(&prepared(&format!("INSERT INTO {table} VALUES ({})", outcome.len()))).await;
        assert_eq!(catch_up(&mut *task, &mut database).await, table == "other");

        database.run(&format!("XA {outcome} 'x', 'y'")).await;
        assert!(catch_up(&mut *task, &mut database).await);
        assert_eq!(gaps(&database), expected, "{outcome} in {table}");
    }
    assert_eq!(database.context.open_gaps()[0].gap.repair, Repair::Verification);

    // The offset has passed the rollback, so the next task does not report it for all tables.
    drop(task);
    let mut task = database.start(&[("table.include.list", "undone.t")]).await.expect("a task");
    catch_up(&mut *task, &mut database).await;
    assert_eq!(gaps(&database), ["missed-changes t"]);
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_rollback_after_a_restart_is_a_gap_of_all_tables() {
    let mut database = Database::create("undone_later").await;
    database.append(0..1).await;
    database.read(&[], 1).await.expect("a snapshot");

    for (id, outcome, expected) in [(1, "COMMIT", &[][..]), (2, "ROLLBACK", &["missed-changes "])] {
        database.run(&prepared(&format!("INSERT INTO t VALUES ({id})"))).await;
        let mut task = database.start(&[]).await.expect("a task");
        catch_up(&mut *task, &mut database).await;
        drop(task);

        database.run(&format!("XA {outcome} 'x', 'y'")).await;
        let mut task = database.start(&[]).await.expect("a task");
        catch_up(&mut *task, &mut database).await;
        assert_eq!(gaps(&database), expected, "{outcome}");
    }
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_commit_that_the_snapshot_has_missed_is_a_gap() {
    let mut database = Database::create("undecided").await;
    database.run(&prepared("INSERT INTO t VALUES (1)")).await;
    let mut task = database.start(&[("snapshot.locking.mode", "none")]).await.expect("a task");
    catch_up(&mut *task, &mut database).await;

    database.run("XA COMMIT 'x', 'y'").await;
    catch_up(&mut *task, &mut database).await;
    assert_eq!(gaps(&database), ["missed-changes "]);
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_logged_rollback_to_a_savepoint_is_a_gap() {
    let mut database = Database::create("saved").await;
    // MySQL with GTIDs refuses a transaction that changes both kinds of tables.
    if !database.is_mariadb().await {
        return;
    }
    database.run("CREATE TABLE plain (id int) ENGINE MyISAM").await;
    let mut task = database.start(&[("table.include.list", "saved.t")]).await.expect("a task");
    database
        .run(
            "BEGIN; INSERT INTO t VALUES (1); SAVEPOINT s; INSERT INTO t VALUES (2); INSERT INTO \
             plain VALUES (1); ROLLBACK TO s; COMMIT",
        )
        .await;
    catch_up(&mut *task, &mut database).await;
    assert_eq!(gaps(&database), ["missed-changes t"]);
}
