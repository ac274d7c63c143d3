//! Tests that the connector either delivers all changes of each captured table or reports why it
//! cannot.

use crate::database::{Database, ITEMS, field, reads, replica};

const PARTITIONED: &str =
    "CREATE TABLE items (id int PRIMARY KEY, n int, body text) PARTITION BY RANGE (id);
    CREATE TABLE part PARTITION OF items DEFAULT; INSERT INTO items VALUES (1, 0, 'a');";
const ONLY_ITEMS: (&str, &str) = ("table.include.list", "public.items");
const FILTERED: (&str, &str) = ("publication.autocreate.mode", "filtered");
const VIA_ROOT: (&str, &str) = ("publish.via.partition.root", "true");

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn each_row_and_change_of_a_partitioned_table_is_sent_once() {
    for (name, setting) in [("root_named", ONLY_ITEMS), ("via_root", VIA_ROOT)] {
        let mut database = Database::create(name, PARTITIONED, &[setting]).await;
        let mut task = database.start().await;
        database.sql("INSERT INTO items VALUES (2, 0, 'b')").await;
        let records = task.catch_up(&mut database).await;
        assert_eq!((records.len(), replica(&records, "items")), (2, database.rows("items").await));
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_publication_that_omits_changes_fails_with_the_statement_that_fixes_it() {
    let schema =
        format!("{PARTITIONED} CREATE PUBLICATION dbz_publication WITH (publish = 'insert')");
    let mut database = Database::create("omitting", &schema, &[ONLY_ITEMS]).await;
    for _ in ["table", "root", "operations"] {
        let failure = database.failure().await;
        database.sql(failure.split_once("run: ").expect(&failure).1).await;
    }
    let mut task = database.start().await;
    database.sql("UPDATE items SET body = 'b'").await;
    assert_eq!(replica(&task.catch_up(&mut database).await, "items"), database.rows("items").await);

    database.sql("ALTER PUBLICATION dbz_publication SET (publish = 'insert')").await;
    database.sql("UPDATE items SET body = 'missed'").await;
    let failure = task.error(&mut database).await.to_string();
    drop(task);
    database.sql(failure.split_once("run: ").expect(&failure).1).await;
    let records = database.start().await.read(&mut database, 1).await;
    assert_eq!(replica(&records, "items"), database.rows("items").await);
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_second_filtered_connector_keeps_the_tables_of_the_first() {
    let schema = format!("{ITEMS} CREATE TABLE other (id int PRIMARY KEY)");
    let mut database = Database::create("shared", &schema, &[ONLY_ITEMS, FILTERED]).await;
    database.start().await;
    database.set("slot.name", "shared_2");
    database.set("table.include.list", "public.other");
    database.start().await;
    assert_eq!(database.text("SELECT count(*) FROM pg_publication_tables").await, "2");
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_recreated_table_is_published_and_read_again() {
    let mut database = Database::create("recreated", ITEMS, &[ONLY_ITEMS, FILTERED]).await;
    let mut task = database.start().await;
    for is_restarted in [false, true] {
        task.catch_up(&mut database).await;
        database
            .sql(&format!(
                "DROP TABLE items; {ITEMS} INSERT INTO items VALUES (1, 0, '{is_restarted}')"
            ))
            .await;
        if is_restarted {
            drop(task);
            task = database.start().await;
        }
        let mut records = task.read(&mut database, 1).await;
        database.sql("INSERT INTO items VALUES (2, 0, 'b')").await;
        records.extend(task.catch_up(&mut database).await);
        assert_eq!(replica(&records, "items"), database.rows("items").await);
        assert!(
            task.warnings().contains("Changes of public.items may be missing"),
            "{}",
            task.warnings()
        );
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_table_that_was_left_out_of_the_lists_for_a_time_is_read_again() {
    let schema = format!("{ITEMS} CREATE TABLE other (id int PRIMARY KEY)");
    let mut database = Database::create("left_out", &schema, &[]).await;
    database.start().await.catch_up(&mut database).await;
    database.set("table.include.list", "public.other");
    database.sql("INSERT INTO items VALUES (1, 0, 'skipped')").await;
    assert_eq!(database.start().await.catch_up(&mut database).await, []);

    database.set("table.include.list", "public.other,public.items");
    let mut task = database.start().await;
    assert!(
        task.warnings().contains("Changes of public.items may be missing"),
        "{}",
        task.warnings()
    );
    let records = task.read(&mut database, 1).await;
    assert_eq!(replica(&records, "items"), database.rows("items").await);
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_gap_that_no_snapshot_may_fill_fails_the_task_once() {
    let mut database =
        Database::create("unfilled", ITEMS, &[FILTERED, ("snapshot.mode", "no_data")]).await;
    database.start().await.catch_up(&mut database).await;
    database
        .sql("ALTER PUBLICATION dbz_publication DROP TABLE items; INSERT INTO items VALUES (1)")
        .await;
    let error = database.start().await.error(&mut database).await;
    assert!(error.message().contains("Changes of public.items may be missing"), "{error}");
    assert_eq!(database.start().await.catch_up(&mut database).await, []);
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn the_snapshot_obeys_the_row_filter_and_the_column_list() {
    let schema = format!(
        "{ITEMS} INSERT INTO items VALUES (1, 0, 'a'), (2, 0, 'b');
        CREATE PUBLICATION dbz_publication FOR TABLE items (id, n) WHERE (id > 1)"
    );
    let mut database = Database::create("row_filter", &schema, &[]).await;
    let records = database.start().await.catch_up(&mut database).await;
    assert_eq!(
        (reads(&records), field(&records[0], "after").to_string()),
        (1, "Struct{id=2,n=0}".to_owned())
    );
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn row_level_security_fails_the_snapshot() {
    let schema = format!(
        "{ITEMS} ALTER TABLE items ENABLE ROW LEVEL SECURITY; CREATE PUBLICATION dbz_publication \
         FOR TABLE items"
    );
    let settings = [
        ("database.initial.statements", "SET ROLE pg_read_all_data"),
        ("snapshot.mode", "initial_only"),
    ];
    let mut database = Database::create("row_security", &schema, &settings).await;
    assert!(
        database.start().await.error(&mut database).await.message().contains("row-level security")
    );
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn the_application_can_still_update_after_the_connector_starts() {
    let partitioned = PARTITIONED.replace("PRIMARY KEY", "");
    let keyless = format!("{ITEMS} CREATE TABLE part (n int)");
    let generated = format!(
        "{keyless}; ALTER TABLE part ADD twice int GENERATED ALWAYS AS (n * 2) STORED, REPLICA \
         IDENTITY FULL"
    );
    let autoset = ("replica.identity.autoset.values", "public.items:FULL");
    for (name, schema, settings) in [
        ("keyless_partition", partitioned, &[ONLY_ITEMS, FILTERED, VIA_ROOT, autoset][..]),
        ("keyless_uncaptured", keyless, &[ONLY_ITEMS]),
        ("generated_identity", generated, &[ONLY_ITEMS]),
    ] {
        let mut database = Database::create(name, &schema, settings).await;
        let mut task = database.start().await;
        database.sql("UPDATE part SET n = 1; INSERT INTO items VALUES (2, 0, 'new')").await;
        let last = task.catch_up(&mut database).await.pop().expect("an event");
        assert_eq!(field(&last, "after.body").as_str(), Some("new"), "{name}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn by_default_a_later_table_is_published_only_if_it_can_still_be_updated() {
    let mut database = Database::create("later_tables", ITEMS, &[]).await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;
    assert_eq!(task.warnings(), "");

    database.sql("CREATE TABLE keyless AS SELECT 1 AS n").await;
    database.sql("CREATE TABLE keyed (LIKE items INCLUDING ALL)").await;
    database.sql("INSERT INTO keyed VALUES (1, 0, 'a')").await;
    let records = task.read(&mut database, 1).await;
    assert_eq!(replica(&records, "keyed"), database.rows("keyed").await);
    database.sql("UPDATE keyless SET n = 2; DELETE FROM keyless").await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_later_table_without_a_key_has_each_row_once_when_it_gets_a_replica_identity() {
    let settings = [("incremental.snapshot.chunk.size", "7")];
    let mut database = Database::create("later_keyless", ITEMS, &settings).await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;

    database.sql("CREATE TABLE log AS SELECT n / 2 AS n FROM generate_series(1, 50) n").await;
    while !task.warnings().contains("not in the publication: public.log") {
        task.poll(&mut database).await;
    }

    // The table changes before, during and after its snapshot.
    database.sql("ALTER TABLE log REPLICA IDENTITY FULL").await;
    let mut records = Vec::new();
    for step in 0.. {
        let change = format!(
            "INSERT INTO log VALUES ({step}); UPDATE log SET n = n + 1 WHERE n % 5 = {step} % 5"
        );
        database.sql(&change).await;
        if task.gaps().is_empty() {
            break;
        }
        records.extend(task.poll(&mut database).await);
    }
    records.extend(task.catch_up(&mut database).await);

    let mut rows = Vec::new();
    for record in &records {
        if let Some(old) = field(record, "before.n").as_i64() {
            rows.swap_remove(rows.iter().position(|n| *n == old).expect("a row that has an event"));
        }
        rows.extend(field(record, "after.n").as_i64());
    }
    rows.sort_unstable();
    let expected = database.text("SELECT string_agg(n::text, ', ' ORDER BY n) FROM log").await;
    assert_eq!(format!("{rows:?}"), format!("[{expected}]"));
    assert!(!task.warnings().contains("publication"), "{}", task.warnings());
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn by_default_a_later_outbox_loses_no_event() {
    let router = [
        ("transforms", "outbox"),
        ("transforms.outbox.type", "io.debezium.transforms.outbox.EventRouter"),
    ];
    let mut database = Database::create("later_outbox", ITEMS, &router).await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;

    database.sql("CREATE TABLE outbox (id int PRIMARY KEY)").await;
    database.sql("INSERT INTO outbox VALUES (1); DELETE FROM outbox").await;
    let records = task.catch_up(&mut database).await;
    let first = records.iter().find(|record| record.topic.ends_with(".outbox"));
    assert_eq!(first.and_then(|record| record.value.value.get("op")?.as_str()), Some("c"));
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn by_default_an_existing_publication_keeps_its_tables() {
    const PUBLISHED: &str =
        "SELECT string_agg(tablename, ' ' ORDER BY tablename) FROM pg_publication_tables";
    let schema = format!("{ITEMS} CREATE TABLE other (id int PRIMARY KEY)");
    let mut database = Database::create("kept_tables", &schema, &[ONLY_ITEMS]).await;
    database.start().await;
    assert_eq!(database.text(PUBLISHED).await, "items");

    database.set("table.include.list", "public.other");
    database.start().await;
    assert_eq!(database.text(PUBLISHED).await, "items other");

    database
        .sql("DROP PUBLICATION dbz_publication; CREATE PUBLICATION dbz_publication FOR ALL TABLES")
        .await;
    database.start().await;
    assert_eq!(database.text("SELECT puballtables FROM pg_publication").await, "true");
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_new_table_that_cannot_be_published_is_a_warning_until_it_can() {
    let settings = [FILTERED, ("table.include.list", "public.items,public.keyless,public.scratch")];
    let mut database = Database::create("ordinary_ddl", ITEMS, &settings).await;
    database.start().await.catch_up(&mut database).await;
    database
        .sql("CREATE TABLE keyless AS SELECT 1 AS id; CREATE UNLOGGED TABLE scratch (id int)")
        .await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;
    for warning in ["not in the publication: public.keyless", "unlogged tables: public.scratch"] {
        assert!(task.warnings().contains(warning), "{}", task.warnings());
    }
    database.sql("UPDATE keyless SET id = 2; ALTER TABLE keyless ADD PRIMARY KEY (id)").await;
    let records = task.read(&mut database, 1).await;
    assert_eq!(field(&records[0], "after").to_string(), "Struct{id=2}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn an_attached_partition_is_read_and_a_detached_one_is_reported() {
    let schema = format!(
        "{PARTITIONED} CREATE TABLE old (LIKE items); INSERT INTO old VALUES (10, 0, 'old')"
    );
    let mut database = Database::create("attached", &schema, &[ONLY_ITEMS, FILTERED]).await;
    let mut records = database.start().await.catch_up(&mut database).await;
    let attach = "ALTER TABLE items ATTACH PARTITION old FOR VALUES FROM (10) TO (20)";
    database
        .sql(
            "CREATE TABLE created PARTITION OF items FOR VALUES FROM (20) TO (30); INSERT INTO \
             items VALUES (20, 0, 'b')",
        )
        .await;
    database.sql(attach).await;
    let mut task = database.start().await;
    records.extend(task.read(&mut database, 2).await);
    assert_eq!(replica(&records, "items"), database.rows("items").await);
    assert!(!task.warnings().contains("partition"), "{}", task.warnings());

    database
        .sql(&format!(
            "ALTER TABLE items DETACH PARTITION old; UPDATE old SET body = 'changed'; {attach}"
        ))
        .await;
    while replica(&records, "items") != database.rows("items").await {
        records.extend(task.poll(&mut database).await);
    }
    assert_eq!(reads(&records), 3, "the first row, and the attached one twice");
    assert!(
        task.warnings().contains("A partition of public.items was detached"),
        "{}",
        task.warnings()
    );
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn rows_that_a_changed_or_lifted_row_filter_admits_are_read() {
    let schema = format!(
        "{ITEMS} INSERT INTO items VALUES (1, 0, 'a'), (2, 0, 'b'), (3, 0, 'c');
        CREATE PUBLICATION dbz_publication FOR TABLE items WHERE (id > 2)"
    );
    let mut database = Database::create("changed_filter", &schema, &[]).await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;
    for (change, rows) in
        [("SET TABLE items WHERE (id > 1)", 2), ("ADD TABLES IN SCHEMA public", 3)]
    {
        database.sql(&format!("ALTER PUBLICATION dbz_publication {change}")).await;
        assert_eq!(replica(&task.read(&mut database, rows).await, "items").len(), rows);
    }
    assert!(task.warnings().contains("another row filter"), "{}", task.warnings());
}
