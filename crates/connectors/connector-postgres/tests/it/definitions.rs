//! Tests that each row change is decoded with the table definition in effect when it was made, and
//! that changes are read only from the server to which the stored offset belongs.

use headwater_change_events::partition;
use headwater_connect_data::Value;

use crate::database::{Database, ITEMS, field, replica};

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_table_or_column_that_is_swapped_during_the_snapshot_is_read_again() {
    for (name, migration) in [
        (
            "swapped_table",
            "CREATE TABLE new (LIKE items INCLUDING ALL); INSERT INTO new TABLE items;
            ALTER TABLE items RENAME TO old; ALTER TABLE new RENAME TO items",
        ),
        (
            "swapped_column",
            "ALTER TABLE items ADD new text; UPDATE items SET new = body;
            ALTER TABLE items DROP body; ALTER TABLE items RENAME new TO body",
        ),
        ("dropped_column", "ALTER TABLE items DROP n"),
    ] {
        let mut database =
            Database::create(name, &format!("{ITEMS} INSERT INTO items VALUES (1, 0, 'a')"), &[])
                .await;
        let mut task = database.start().await;
        database.sql(migration).await;
        assert!(task.error(&mut database).await.is_retriable(), "{name}");
        drop(task);
        let records = database.start().await.catch_up(&mut database).await;
        assert_eq!(replica(&records, "items"), database.rows("items").await, "{name}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn the_key_is_the_replica_identity_and_never_a_partial_index() {
    let schema = "CREATE TABLE t (a int NOT NULL, b int NOT NULL, c int NOT NULL); INSERT INTO t VALUES (1, 2, 3);
        CREATE UNIQUE INDEX a ON t (a) WHERE b > 0; CREATE UNIQUE INDEX b ON t (b); CREATE UNIQUE INDEX c ON t (c)";
    for (name, identity, key) in
        [("by_index", "USING INDEX c", "Struct{c=3}"), ("by_full", "FULL", "Struct{b=2}")]
    {
        let mut database = Database::create(
            name,
            &format!("{schema}; ALTER TABLE t REPLICA IDENTITY {identity}"),
            &[],
        )
        .await;
        assert_eq!(
            database.start().await.catch_up(&mut database).await[0].key.value.to_string(),
            key
        );
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn later_constraints_do_not_change_earlier_events() {
    let mut database = Database::create("constraints", ITEMS, &[]).await;
    database.start().await.catch_up(&mut database).await;
    database.sql("INSERT INTO items VALUES (1); DELETE FROM items").await;
    database.sql("ALTER TABLE items DROP CONSTRAINT items_pkey, ADD PRIMARY KEY (id, n)").await;
    let records = database.start().await.catch_up(&mut database).await;
    assert_eq!(field(&records[0], "after.n"), &Value::Null);
    assert_eq!(
        records[0].value.value.validate(records[0].value.schema.as_ref().expect("a schema")),
        Ok(())
    );
    assert_eq!(records[1].key.value.to_string(), "Struct{id=1}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn padded_columns_are_reported() {
    let schema = "CREATE TABLE t (id int PRIMARY KEY, code char(8))";
    let task = Database::create("padded", schema, &[]).await.start().await;
    assert!(task.warnings().contains("public.t.code"), "{}", task.warnings());
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn an_offset_of_another_cluster_is_refused() {
    let mut database = Database::create("other_cluster", ITEMS, &[]).await;
    database.start().await.catch_up(&mut database).await;
    let offset = database.offsets.get(&partition("p")).expect("an offset").clone();
    database.offsets.set(partition("p"), offset.with("headwater_system_id", "1"));
    assert!(database.failure().await.contains("system identifier"));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_masked_key_is_sent_only_if_a_setting_names_it() {
    let schema = "CREATE TABLE t (mail text PRIMARY KEY); INSERT INTO t VALUES ('a')";
    let mask = [("column.mask.with.3.chars", "public.t.mail")];
    let mut database = Database::create("masked_key", schema, &mask).await;
    let error = database.start().await.task.poll().await.expect_err("the task fails");
    assert!(error.message().contains("public.t.mail would be in the key"), "{error}");

    database.set("message.key.columns", "public.t:mail");
    let records = database.start().await.catch_up(&mut database).await;
    assert_eq!(records[0].key.value.to_string(), "Struct{mail=a}");
}
