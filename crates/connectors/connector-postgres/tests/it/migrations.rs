//! Tests that DDL is reported as a gap exactly if it can change existing rows or move keys, and
//! that masks survive it.

use std::collections::BTreeSet;

use headwater_connector_api::gaps::{GapState, Repair, RepairOutcome};
use headwater_connector_api::tables::{NEW_TOPIC, RENAMED};

use crate::database::{Database, ITEMS, connect, field, replica};

const FILTERED: (&str, &str) = ("publication.autocreate.mode", "filtered");
/// A table's changes then arrive from its creation on, also while no task runs.
const ALL_TABLES: (&str, &str) = ("publication.autocreate.mode", "all_tables");

const MASKS: [(&str, &str); 2] = [
    ("column.exclude.list", "public.users.card"),
    ("column.mask.with.3.chars", "public.users.ssn"),
];

/// Migrations of a table `$`, each with the kinds of its gaps. `$_mood` is the enum type of `m`.
const CASES: [(&str, &str); 30] = [
    ("ALTER TABLE $ ADD c int; ALTER TABLE $ ALTER c SET DEFAULT 3", "altered"),
    ("ALTER TABLE $ ADD c int; UPDATE $ SET c = 1; ALTER TABLE $ ALTER c SET DEFAULT 3", ""),
    ("UPDATE $ SET n = NULL; ALTER TABLE $ ALTER n SET DEFAULT 3", ""),
    (
        "ALTER TABLE $ ADD c int GENERATED ALWAYS AS (n * 2) STORED; UPDATE $ SET n = 2",
        "altered stopped-table",
    ),
    ("ALTER TABLE $ ALTER n SET NOT NULL, ALTER n SET DEFAULT 1, ALTER n SET STATISTICS 5", ""),
    ("ALTER TABLE $ ALTER v TYPE text, DROP n", ""),
    ("CREATE UNIQUE INDEX ON $ (n); ALTER TABLE $ ADD CHECK (n > 0), REPLICA IDENTITY FULL", ""),
    ("ALTER TYPE $_mood ADD VALUE 'new' BEFORE 'sad'; ALTER TYPE $_mood RENAME TO $_other", ""),
    ("ALTER TABLE $ ALTER n SET NOT NULL; CLUSTER $ USING $_pkey", ""),
    ("DELETE FROM $; ALTER TABLE $ ADD c int NOT NULL DEFAULT 1", ""),
    (
        "ALTER TABLE $ ADD c bool NOT NULL DEFAULT true; ALTER TABLE $ ALTER c DROP DEFAULT",
        "altered",
    ),
    ("ALTER TABLE $ ADD c text DEFAULT 'INV-' || random()", "altered"),
    ("ALTER TABLE $ ADD c int DEFAULT 1; CLUSTER $ USING $_pkey", "altered"),
    ("ALTER TABLE $ ADD c int GENERATED ALWAYS AS IDENTITY", "altered"),
    ("ALTER TABLE $ ADD v2 text; ALTER TABLE $ DROP v; ALTER TABLE $ RENAME v2 TO v", "altered"),
    ("ALTER TABLE $ DROP v, ADD v varchar(9)", "altered"),
    ("ALTER TABLE $ RENAME v TO w", "altered"),
    ("ALTER TABLE $ RENAME v TO w; UPDATE $ SET w = 'b'; ALTER TABLE $ RENAME w TO v", "altered"),
    ("ALTER TABLE $ ALTER n TYPE int USING n * 100", "altered"),
    ("ALTER TABLE $ ALTER d TYPE numeric", "altered"),
    ("ALTER TYPE $_mood RENAME VALUE 'ok' TO 'fine'", "altered"),
    ("ALTER TABLE $ ALTER id TYPE bigint", "altered keys-moved"),
    ("ALTER TABLE $ ALTER id SET DEFAULT 0", "keys-moved"),
    ("ALTER TABLE $ DROP CONSTRAINT $_pkey, ADD PRIMARY KEY (id, n)", "keys-moved"),
    ("TRUNCATE $", "truncated"),
    ("DROP TABLE $", "missed-changes"),
    ("ALTER TABLE $ SET SCHEMA other; CREATE VIEW $ AS TABLE other.$", "missed-changes"),
    ("DROP TABLE $; CREATE TABLE $ (id int PRIMARY KEY)", "missed-changes"),
    ("DROP TABLE $; CREATE TABLE $ (id text PRIMARY KEY)", "keys-moved missed-changes"),
    ("ALTER TABLE $ ALTER secret TYPE int USING secret + 1", ""),
];

/// Another test's open transaction could make the rows look as new as a rewrite.
async fn await_open_transactions(database: &Database) {
    let inserted = database.text("txid_current()").await;
    while database.text(&format!("txid_snapshot_xmin(txid_current_snapshot()) > {inserted}")).await
        != "true"
    {
        database.sql("SELECT pg_sleep(0.05)").await;
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_migration_is_a_gap_exactly_if_it_can_change_rows_or_keys() {
    const TABLE: &str = "CREATE TYPE $_mood AS ENUM ('sad', 'ok');
        CREATE TABLE $ (id int PRIMARY KEY, n int, v varchar(9), d numeric(6, 2), m $_mood, secret int);
        INSERT INTO $ VALUES (1, 1, 'a', 1.5, 'ok', 0);";
    let named = |sql: &str, index| sql.replace('$', &format!("t{index}"));
    let schema = String::from_iter((0..CASES.len()).map(|index| named(TABLE, index)));
    let settings = [("schema.include.list", "public"), ("column.exclude.list", ".*secret")];
    let mut database = Database::create("migrations", &schema, &settings).await;
    database.sql("CREATE SCHEMA other").await;

    await_open_transactions(&database).await;
    database.start().await.catch_up(&mut database).await;

    let mut expected = BTreeSet::new();
    for (index, (migration, kinds)) in CASES.into_iter().enumerate() {
        for statement in named(migration, index).split(';') {
            database.sql(statement).await;
        }
        expected.extend(kinds.split_whitespace().map(|kind| format!("{kind} public.t{index}")));
    }

    let mut task = database.start().await;
    task.catch_up(&mut database).await;
    assert_eq!(task.gaps(), Vec::from_iter(expected));

    drop(task);
    let mut task = database.start().await;
    task.catch_up(&mut database).await;
    assert_eq!(task.gaps(), [""; 0], "a migration is reported once");
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn the_gap_precedes_the_next_row_and_a_snapshot_repairs_it() {
    let schema = format!("{ITEMS} INSERT INTO items VALUES (1, 0, 'a'), (2, 0, 'b')");
    let settings = [("status.update.interval.ms", "3600000")];
    let mut database = Database::create("repaired", &schema, &settings).await;
    let mut task = database.start().await;
    let mut records = task.catch_up(&mut database).await;

    database.sql("ALTER TABLE items DROP body").await;
    database.sql("INSERT INTO items VALUES (3, 0)").await;
    task.catch_up(&mut database).await;
    assert_eq!(task.gaps(), [""; 0]);

    database.sql("ALTER TABLE items ADD body text; UPDATE items SET body = 'c' WHERE id = 3").await;
    records.extend(task.read(&mut database, 1).await);
    assert_eq!(task.gaps(), ["altered public.items"]);

    // The repair reads the first row before the stream reaches an update from before the rewrite.
    database.sql("UPDATE items SET body = 'old' WHERE id = 1").await;
    database.sql("ALTER TABLE items ALTER body TYPE text USING 'new'").await;
    task.context.gap_ledger().request_repair(&task.context.gaps()[0].id);
    while replica(&records, "items") != database.rows("items").await {
        records.extend(task.poll(&mut database).await);
    }

    task.context.gap_ledger().request_repair(&task.context.gaps()[0].id);
    while task.context.gaps()[0].state != GapState::Repaired {
        task.poll(&mut database).await;
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_table_that_is_created_and_migrated_while_the_task_is_down_is_checked_too() {
    let mut database = Database::create("unseen", ITEMS, &[ALL_TABLES]).await;
    database.start().await.catch_up(&mut database).await;
    for (table, migration) in [
        ("harmless", "ADD c int"),
        ("filled", "ADD c int DEFAULT 1"),
        ("renamed", "RENAME n TO m"),
        ("converted", "ALTER n TYPE int USING n + 1"),
        ("rekeyed", "DROP CONSTRAINT rekeyed_pkey, ADD PRIMARY KEY (n)"),
    ] {
        database.sql(&format!("CREATE TABLE {table} (id int PRIMARY KEY, n int)")).await;
        database.sql(&format!("INSERT INTO {table} VALUES (1, 1)")).await;
        database.sql(&format!("ALTER TABLE {table} {migration}")).await;
    }

    let mut task = database.start().await;
    task.catch_up(&mut database).await;
    let altered = ["converted", "filled", "renamed"].map(|table| format!("altered public.{table}"));
    assert_eq!(task.gaps(), [&altered[..], &["keys-moved public.rekeyed".to_owned()]].concat());
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_truncated_partition_and_a_converted_partitioned_table_are_gaps() {
    let schema = "CREATE TABLE items (id int PRIMARY KEY, n int) PARTITION BY LIST (id);
        CREATE TABLE one PARTITION OF items FOR VALUES IN (1); CREATE TABLE rest PARTITION OF items DEFAULT;
        INSERT INTO items VALUES (1, 0), (2, 0)";
    let settings = [("table.include.list", "public.items,public.itmes"), ALL_TABLES];
    let mut database = Database::create("truncated_partition", schema, &settings).await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;
    for warning in ["entries of table.include.list: public.itmes.", "is for all tables"] {
        assert!(task.warnings().contains(warning), "{}", task.warnings());
    }

    for (migration, gap) in [
        ("ALTER TABLE items ADD c int DEFAULT 1", "altered public.items"),
        ("ALTER TABLE items ALTER n TYPE int USING 1", "altered public.items"),
        ("TRUNCATE one", "missed-changes public.items"),
    ] {
        drop(task);
        database.sql(migration).await;
        task = database.start().await;
        task.catch_up(&mut database).await;
        assert_eq!(task.gaps(), [gap], "{migration}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn masks_cover_partitions_and_shadow_tables() {
    let schema = "CREATE TABLE users (id int PRIMARY KEY, card text, ssn text) PARTITION BY LIST (id);
        CREATE TABLE attached PARTITION OF users FOR VALUES IN (1, 2); CREATE TABLE users_3 PARTITION OF users FOR VALUES IN (3);
        CREATE TABLE dropped PARTITION OF users DEFAULT; INSERT INTO users VALUES (1, 'secret', 'secret');
        CREATE TABLE unrelated (LIKE users INCLUDING ALL)";
    let mut database = Database::create("masked", schema, &[MASKS[0], MASKS[1], ALL_TABLES]).await;
    let mut records = database.start().await.catch_up(&mut database).await;

    let repacked = format!("repack.table_{}", database.text("'attached'::regclass::oid").await);
    database
        .sql(&format!(
            "INSERT INTO users SELECT id, 'secret', 'secret' FROM generate_series(2, 4) id;
             ALTER TABLE users DETACH PARTITION users_3; DROP TABLE dropped;
             CREATE TABLE pgosc_st_users_ab12cd AS TABLE users LIMIT 1;
             CREATE SCHEMA repack; CREATE TABLE {repacked} AS TABLE users LIMIT 1;
             INSERT INTO unrelated VALUES (5, 'public', 'public')"
        ))
        .await;
    records.extend(database.start().await.catch_up(&mut database).await);

    let rows = Vec::from_iter(records.iter().map(|record| field(record, "after").to_string()));
    let (unrelated, masked) = rows.split_last().expect("events");
    assert_eq!((&**unrelated, masked.len()), ("Struct{id=5,card=public,ssn=public}", 7));
    assert!(
        masked.iter().all(|row| row.ends_with(",ssn=***}") && !row.contains("card")),
        "{rows:?}"
    );
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_rename_that_escapes_a_mask_fails_the_task_before_any_event() {
    let schema = "CREATE TABLE users (id int PRIMARY KEY, card text, ssn text)";
    let mut database = Database::create("unmasked", schema, &MASKS).await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;
    database
        .sql("ALTER TABLE users RENAME ssn TO tax; INSERT INTO users VALUES (1, 'a', 'b')")
        .await;
    assert!(task.error(&mut database).await.message().contains("is now named public.users.tax"));
    drop(task);
    assert!(database.failure().await.contains("is now named public.users.tax"));

    database.set(MASKS[1].0, "public.users.(ssn|tax)");
    let records = database.start().await.catch_up(&mut database).await;
    assert_eq!(field(&records[0], "after").to_string(), "Struct{id=1,tax=***}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn an_unpublished_table_is_a_gap_until_its_snapshot_ends() {
    let mut database = Database::create("late", ITEMS, &[FILTERED]).await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;
    for (migration, gaps) in [
        ("CREATE TABLE late AS SELECT 1 AS id", &["late-table public.late"][..]),
        ("ALTER TABLE late ADD PRIMARY KEY (id)", &[]),
    ] {
        database.sql(migration).await;
        while task.gaps() != gaps {
            task.poll(&mut database).await;
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_new_table_is_a_gap_only_if_it_was_written_before_it_was_published() {
    let mut database = Database::create("written_early", ITEMS, &[FILTERED]).await;
    database.start().await.catch_up(&mut database).await;
    database.sql("CREATE TABLE empty (LIKE items INCLUDING ALL)").await;
    database.sql("CREATE TABLE written (LIKE items INCLUDING ALL)").await;
    let writer = connect("written_early").await;
    writer.batch_execute("BEGIN; INSERT INTO written VALUES (1, 0, 'a')").await.expect("an insert");

    // The stream will never have this row, and no snapshot can see it yet.
    let mut task = database.start().await;
    let mut records = Vec::new();
    for _ in 0..3 {
        records.extend(task.catch_up(&mut database).await);
    }
    assert_eq!(task.gaps(), ["late-table public.written"]);

    writer.batch_execute("COMMIT").await.expect("a commit");
    database.sql("INSERT INTO empty VALUES (2, 0, 'b')").await;
    while !task.gaps().is_empty() {
        records.extend(task.poll(&mut database).await);
    }
    records.extend(task.catch_up(&mut database).await);

    for table in ["empty", "written"] {
        assert_eq!(replica(&records, table), database.rows(table).await, "{table}");
    }
    assert_eq!(task.context.gaps().len(), 1, "the empty table never had a gap");
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn publishing_new_tables_does_not_deadlock_with_a_migration() {
    let mut database = Database::create("deadlock", ITEMS, &[FILTERED]).await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;
    database.sql("CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id int PRIMARY KEY)").await;

    // PostgreSQL aborts the migration if it closes a cycle after the task's own deadlock check.
    let migration = connect("deadlock").await;
    migration.batch_execute("BEGIN; ALTER TABLE b ADD n int").await.expect("a lock");
    let migrate = migration.batch_execute(
        "DO $$ BEGIN
           WHILE NOT EXISTS (SELECT FROM pg_locks WHERE relation = 'b'::regclass AND NOT granted) LOOP
             PERFORM pg_sleep(0.02);
           END LOOP;
         END $$;
         SELECT pg_sleep(1.5); ALTER TABLE a ADD n int; COMMIT",
    );
    let publish = async {
        while database.text("SELECT count(*) FROM pg_publication_rel").await != "3" {
            task.poll(&mut database).await;
        }
    };
    tokio::join!(async { migrate.await.expect("the migration succeeds") }, publish);
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_table_that_is_renamed_within_the_lists_has_gaps_that_a_repair_ends() {
    let settings = [("table.exclude.list", "public.archive")];
    let mut database = Database::create("renamed", ITEMS, &settings).await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;

    database.sql("ALTER TABLE items RENAME TO goods").await;
    while task.gaps() != ["renamed p.public.items", "unread-rows public.goods"] {
        task.poll(&mut database).await;
    }
    for gap in task.context.gaps() {
        assert_ne!(gap.gap.repair, Repair::Manual, "{}", gap.gap.cause);
        let new_topic = (gap.gap.kind == RENAMED).then_some("p.public.goods");
        assert_eq!(gap.gap.details.text(NEW_TOPIC), new_topic);
        task.context.finish_repair(&gap.id, gap.revision, RepairOutcome::Repaired);
    }
    assert!(task.warnings().contains("p.public.items and its copies keep"), "{}", task.warnings());

    database.sql("ALTER TABLE goods RENAME TO archive").await;
    while task.gaps() != ["missed-changes public.goods"] {
        task.poll(&mut database).await;
    }
    assert_eq!(task.context.open_gaps()[0].gap.repair, Repair::Manual);
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn each_table_that_takes_the_name_of_a_renamed_one_is_a_gap() {
    // These are more names than the history of the publication keeps.
    const TABLES: usize = 40;
    let for_each =
        |sql: &str| String::from_iter((0..TABLES).map(|it| sql.replace('$', &format!("t{it}"))));
    let creation = for_each("CREATE TABLE $ (id int PRIMARY KEY);");
    let mut database = Database::create("reused_names", &creation, &[]).await;
    let mut task = database.start().await;
    task.catch_up(&mut database).await;

    let renames = for_each("ALTER TABLE $ RENAME TO former_$;");
    for (migration, kind) in [(renames, "renamed"), (creation, "missed-changes")] {
        database.sql(&migration).await;
        while task.gaps().iter().filter(|gap| gap.starts_with(kind)).count() < TABLES {
            task.poll(&mut database).await;
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn a_vacuumed_partition_is_no_gap_for_a_user_who_may_read_only_its_root() {
    let schema = "CREATE TABLE events (id int PRIMARY KEY) PARTITION BY RANGE (id);
        CREATE TABLE low PARTITION OF events FOR VALUES FROM (0) TO (9);
        CREATE TABLE high PARTITION OF events DEFAULT;
        INSERT INTO events VALUES (1), (11);
        CREATE USER root_reader REPLICATION;
        GRANT SELECT ON events TO root_reader;
        CREATE PUBLICATION dbz_publication FOR TABLE events WITH (publish_via_partition_root)";
    let settings = [("table.include.list", "public.events"), ("database.user", "root_reader")];
    let mut database = Database::create("vacuumed", schema, &settings).await;
    await_open_transactions(&database).await;
    database.start().await.catch_up(&mut database).await;

    for (sql, gaps) in [("VACUUM FULL low", 0), ("TRUNCATE low", 1)] {
        database.sql(sql).await;
        let mut task = database.start().await;
        task.catch_up(&mut database).await;
        assert_eq!(task.gaps().len(), gaps, "{sql}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL"]
async fn the_snapshot_of_a_repair_lets_other_tables_stream_while_its_table_is_locked() {
    let schema = "CREATE TABLE locked (id int PRIMARY KEY, n int); INSERT INTO locked VALUES (1);
        CREATE TABLE other (id int PRIMARY KEY)";
    let mut database = Database::create("yielding", schema, &[]).await;
    database.start().await.catch_up(&mut database).await;
    database.sql("ALTER TABLE locked RENAME n TO m").await;
    let mut task = database.start().await;

    let migration = connect("yielding").await;
    migration.batch_execute("BEGIN; LOCK locked").await.expect("a lock");
    task.context.gap_ledger().request_repair(&task.context.gaps()[0].id);
    database.sql("INSERT INTO other VALUES (1)").await;
    assert_eq!(&*task.read(&mut database, 1).await[0].topic, "p.public.other");

    migration.batch_execute("COMMIT").await.expect("a commit");
    assert_eq!(&*task.read(&mut database, 1).await[0].topic, "p.public.locked");
}
