//! Tests the tables in which one key, or one name, stands for several rows.

use headwater_connector_api::Connector as _;
use headwater_connector_postgres::PostgresConnector;

use crate::database::{Database, context, field, replica};

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn rows_that_share_a_deferrable_key_within_a_transaction_all_reach_a_copy() {
    const SCHEMA: &str =
        "CREATE TABLE t (id int PRIMARY KEY DEFERRABLE INITIALLY DEFERRED, body text);
        ALTER TABLE t REPLICA IDENTITY FULL;
        INSERT INTO t SELECT n, 'row ' || n FROM generate_series(1, 5000) n";
    let mut database = Database::create("deferred_keys", SCHEMA, &[]).await;
    let mut task = database.start().await;
    let mut records = task.catch_up(&mut database).await;

    // The task is replaced within the transaction.
    database.sql("UPDATE t SET id = id + 1").await;
    records.extend(task.read(&mut database, 1).await);
    drop(task);
    let mut task = database.start().await;

    for transaction in [
        "",
        "UPDATE t SET id = 5 - id WHERE id IN (2, 3)",
        "INSERT INTO t VALUES (4, 'new'); DELETE FROM t WHERE id = 4 AND body <> 'new'",
        "INSERT INTO t VALUES (5, 'a'); UPDATE t SET body = 'b' WHERE id = 5 AND body <> 'a';
         DELETE FROM t WHERE body = 'a'",
        "DELETE FROM t WHERE id = 6; UPDATE t SET id = 6 WHERE id = 7",
    ] {
        database.sql(transaction).await;
        records.extend(task.catch_up(&mut database).await);
        assert!(replica(&records, "t") == database.rows("t").await, "{transaction}");
    }
    assert_eq!((task.gaps(), task.warnings()), (Vec::new(), String::new()));

    // A consumer that subtracts each `before` and adds each `after` has as many rows.
    let count = |path| records.iter().filter(|it| !field(it, path).is_null()).count();
    assert_eq!(count("after") - count("before"), database.rows("t").await.len());

    // No change shows that the key has had another row all along.
    database.sql("INSERT INTO t VALUES (9, 'c'); DELETE FROM t WHERE body = 'c'").await;
    task.catch_up(&mut database).await;
    assert_eq!(task.gaps(), ["missed-changes public.t"]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn the_rows_of_a_child_table_are_only_in_its_own_topic() {
    const SCHEMA: &str = "CREATE TABLE parent (id int PRIMARY KEY, body text);
        CREATE TABLE child (PRIMARY KEY (id)) INHERITS (parent);
        INSERT INTO parent VALUES (1, 'own'); INSERT INTO child VALUES (1, 'a'), (2, 'b')";
    let mut database = Database::create("inheritance", SCHEMA, &[]).await;
    let mut task = database.start().await;
    let mut records = task.catch_up(&mut database).await;
    database.sql("DELETE FROM parent WHERE id = 2").await;
    records.extend(task.catch_up(&mut database).await);

    assert_eq!(replica(&records, "parent"), database.rows("ONLY parent").await);
    assert_eq!(replica(&records, "child"), database.rows("child").await);
    assert_eq!(task.warnings(), "");

    database.set("table.include.list", "public.parent");
    for is_refused in [true, false] {
        let problems = PostgresConnector.check(&database.properties, &context()).await;
        let refusal = problems.iter().find(|it| !it.is_warning);
        assert_eq!(refusal.is_some(), is_refused, "{problems:?}");
        assert!(refusal.is_none_or(|it| it.message.contains("rows: public.child.")));
        database.set("headwater.accept.uncaptured.children", "true");
    }
}
