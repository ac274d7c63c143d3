//! Tests that need a MySQL or MariaDB server. `conformance/services/mysql/run connector SERVER`
//! runs them one at a time.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use headwater_change_events::partition;
use headwater_connect_data::Record;
use headwater_connector_api::suite::{SourceFixture as _, check_source};
use headwater_connector_api::{Connector as _, SourceOffsets, SourceTask};

use super::database::{Database, properties};
use crate::BinlogConnector;

/// Creates a test database with one row (id 0) and completes the connector's snapshot, so that
/// later changes come from the binlog.
async fn streaming(name: &'static str) -> Database {
    let mut database = Database::create(name).await;
    database.append(0..1).await;
    assert_eq!(database.read(&[], 1).await, rows(&["id=0"]));
    database
}

fn rows(rows: &[&str]) -> headwater_connect_data::Result<Vec<String>> {
    Ok(rows.iter().map(|row| format!("Struct{{{row}}}")).collect())
}

async fn failure(database: &mut Database, settings: &[(&str, &str)]) -> String {
    let error = database.read(settings, 1).await.expect_err("the task fails");
    assert!(!error.is_retriable(), "{error}");
    error.to_string()
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn it_passes_the_shared_suite() {
    check_source(&BinlogConnector::MariaDb, &mut Database::create("suite").await).await;
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_restart_after_each_batch_repeats_no_row_of_a_snapshot_or_a_transaction() {
    let mut database = Database::create("restarts").await;
    let mut found = Vec::new();
    for (ids, settings) in [(0..2500, "false"), (2500..7000, "false"), (7000..11_000, "true")] {
        database.append(ids.clone()).await;
        while found.len() < ids.end as usize {
            let batch =
                database.read(&[("gtid.ignore.on.recovery", settings)], 1).await.expect("rows");
            assert!(batch.len() < 3000, "a batch is bounded");
            found.extend(batch);
        }
    }
    assert!(found.into_iter().eq((0..11_000).map(|id| format!("Struct{{id={id}}}"))));
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn old_rows_are_decoded_with_the_definition_of_their_time() {
    let mut database = streaming("history").await;
    database
        .run(
            "ALTER TABLE t ADD a char(1) CHARSET latin1, ADD b char(1); INSERT INTO t VALUES (1, \
             'é', 'b')",
        )
        .await;
    assert_eq!(database.read(&[], 1).await, rows(&["id=1,a=é,b=b"]));

    database
        .run(
            "INSERT INTO t VALUES (2, 'é', 'b'); ALTER TABLE t CHANGE a b char(1), CHANGE b a \
             char(1); INSERT INTO t VALUES (3, 'é', 'a')",
        )
        .await;
    database
        .run(
            "CREATE TABLE ghost LIKE t; ALTER TABLE ghost DROP b; RENAME TABLE t TO old, ghost TO \
             t; INSERT INTO t VALUES (4, 'a')",
        )
        .await;
    database
        .run(
            "DROP TABLE t, old; CREATE TABLE t (x enum('y', 'z')); INSERT INTO t VALUES ('z'); \
             DROP TABLE t",
        )
        .await;

    let expected = rows(&["id=2,a=é,b=b", "id=3,b=é,a=a", "id=4,a=a", "x=z"]);
    assert_eq!(database.read(&[("table.include.list", "history.t")], 4).await, expected);
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn an_offset_without_definitions_uses_the_catalog_only_for_tables_that_have_not_changed_since()
 {
    let mut database = streaming("foreign_offset").await;
    let key = partition("foreign_offset");
    let position =
        database.offsets.get(&key).expect("an offset").clone().with("schema_version", ());
    let mut offsets = SourceOffsets::new();
    offsets.set(key, position);
    database.append(1..2).await;
    database.offsets = offsets.clone();
    assert_eq!(database.read(&[], 1).await, rows(&["id=1"]));

    database.run("ALTER TABLE t CHANGE id renamed int; INSERT INTO t VALUES (2)").await;
    database.offsets = offsets;
    assert!(
        failure(&mut database, &[]).await.contains("The definition of foreign_offset.t at bin.")
    );
    assert_eq!(
        database.read(&[("inconsistent.schema.handling.mode", "warn")], 1).await,
        rows(&["renamed=2"])
    );
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_purged_log_stops_the_task_unless_a_snapshot_is_allowed() {
    let mut database = streaming("purged").await;
    database.run("UPDATE t SET id = 1").await;
    database.purge_log().await;
    assert!(failure(&mut database, &[]).await.contains("changes would be lost"));
    assert!(
        failure(&mut database, &[("gtid.ignore.on.recovery", "true")])
            .await
            .contains("changes would be lost")
    );
    assert_eq!(database.read(&[("snapshot.mode", "when_needed")], 1).await, rows(&["id=1"]));
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn after_a_failover_the_stream_continues_by_gtids_whatever_the_file() {
    let mut database = streaming("failover").await;
    let key = partition("failover");
    let position = database
        .offsets
        .get(&key)
        .expect("an offset")
        .clone()
        .with("file", "other.000099")
        .with("pos", 77);
    database.offsets.set(key, position);
    database.append(1..2).await;
    assert_eq!(database.read(&[], 1).await, rows(&["id=1"]));
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn writers_continue_during_a_snapshot_and_their_changes_follow_it() {
    let mut database = Database::create("unlocked").await;
    database.append(0..3).await;
    let mut task = database.start(&[]).await.expect("a task");
    database.run("SET lock_wait_timeout = 20; INSERT INTO t VALUES (-1)").await;
    let mut ids = Vec::new();
    while ids.len() < 4 {
        let records = task.poll().await.expect("a batch").records;
        ids.extend(
            records
                .iter()
                .filter_map(|record| record.value.value.get("after")?.get("id")?.as_i64()),
        );
    }
    assert_eq!(ids, [0, 1, 2, -1]);
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn settings_that_lose_data_are_named() {
    let mut database = streaming("minimal").await;
    database
        .run("ALTER TABLE t ADD a int; SET binlog_row_image = MINIMAL; UPDATE t SET a = 1")
        .await;
    assert!(failure(&mut database, &[]).await.contains("binlog_row_image=FULL"));

    let context = database.context.clone();
    let check = async |settings| {
        let problems =
            BinlogConnector::MySql.check(&properties("minimal", settings), &context).await;
        problems
            .into_iter()
            .map(|it| format!("{} {}", it.is_warning, it.message))
            .collect::<Vec<_>>()
            .join("\n")
    };

    assert!(check(&[("database.server.id", "1")]).await.starts_with("false database.server.id"));
    let denied = check(&[("database.password", "a-secret")]).await;
    assert!(denied.contains("Access denied") && !denied.contains("a-secret"), "{denied}");

    database.run("SET GLOBAL binlog_format = MIXED").await;
    let refusal = check(&[]).await;
    database.run("SET GLOBAL binlog_format = ROW").await;
    assert!(refusal.starts_with("false The server has binlog_format=MIXED"), "{refusal}");
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn snapshot_and_stream_give_the_same_values() {
    let mut database = Database::create("same").await;
    let (columns, values, setting) = match database.is_mariadb().await {
        true => (
            "u uuid, u4 uuid, i4 inet4, i6 inet6, long_text text, UNIQUE (long_text)",
            "'123e4567-e89b-12d3-a456-426655440000', '0b0e4567-e89b-42d3-a456-426655440001', \
             '10.1.0.0', '2001:db8::', 'x'",
            "SET GLOBAL binlog_row_metadata = FULL",
        ),
        false => (
            "j json, k json, v vector(2), INDEX ((id + 1))",
            "JSON_ARRAY(1.50, 1e20, 1e-7, 1e-20, 3e0, 18446744073709551615, DATE '2024-02-29', \
             TIME '-01:02:03.5', TIMESTAMP '2024-02-29 13:14:15', CAST(repeat('a', 70) AS \
             BINARY)), JSON_OBJECT('a b', repeat('\\\\ ', 40000), 'n', -70000), \
             STRING_TO_VECTOR('[1.5, 2]')",
            "SET GLOBAL binlog_row_metadata = FULL; SET binlog_transaction_compression = ON; SET \
             gtid_next = 'AUTOMATIC:tag'",
        ),
    };
    let common = "f float, z decimal(6, 2) zerofill, e enum('ü') CHARSET latin1, c char(3) CHARSET \
                  utf32, b char(3) CHARSET binary, h int INVISIBLE DEFAULT 5";

    database.run(&format!("CREATE TABLE wide (id int, {common}, {columns})")).await;
    let insert = format!("INSERT INTO wide VALUES (1, 1.2345678, 1.5, 'ü', '😀', 'a', {values})");
    database.run(&insert).await;

    let snapshot = database.read(&[], 1).await.expect("a row");
    assert!(
        snapshot[0].starts_with("Struct{id=1,f=1.2345678,z=1.50,e=ü,c=😀,b=YQAA,h=5,"),
        "{snapshot:?}"
    );

    database.run(&format!("DELETE FROM wide; {setting}; {insert}")).await;
    let streamed = database.read(&[("skipped.operations", "d")], 1).await;
    database.run("SET GLOBAL binlog_row_metadata = DEFAULT").await;

    let short = |rows: Vec<String>| rows.concat().replace("\\\\ \\\\ ", "");
    assert_eq!(streamed.map(short), Ok(short(snapshot)));
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_user_with_a_password_and_without_the_global_lock_can_capture() {
    let mut database = Database::create("restricted").await;
    // Require TLS only on MySQL, which generates its own server certificate.
    let (tls, mode) =
        if database.is_mariadb().await { ("NONE", "disabled") } else { ("SSL", "required") };
    let user = "cdc@'127.0.0.1'";
    database
        .run(&format!(
            "CREATE USER {user} IDENTIFIED BY ' pass word' REQUIRE {tls}; INSERT INTO t VALUES (1)"
        ))
        .await;
    database.run(&format!(
        "GRANT SELECT, LOCK TABLES ON restricted.* TO {user}; GRANT REPLICATION SLAVE, REPLICATION \
         CLIENT ON *.* TO {user}"
    )).await;
    let mut settings = [
        ("database.user", "cdc"),
        ("database.password", " pass word"),
        ("snapshot.locking.mode", "extended"),
        ("database.ssl.mode", mode),
    ];
    assert_eq!(database.read(&settings, 1).await, rows(&["id=1"]));
    database.append(2..3).await;
    assert_eq!(database.read(&settings, 1).await, rows(&["id=2"]));
    settings[3].1 = "verify_ca";
    assert!(failure(&mut database, &settings).await.contains("TLS"));
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_table_that_is_swapped_during_the_snapshot_is_read_again() {
    let mut database = Database::create("swapped").await;
    database.run("INSERT INTO t VALUES (1); CREATE TABLE ghost LIKE t").await;
    let settings = [("table.include.list", "swapped.t")];
    let mut task = database.start(&settings).await.expect("a task");
    database.run("INSERT INTO ghost SELECT * FROM t; RENAME TABLE t TO old, ghost TO t").await;
    let error = loop {
        match task.poll().await {
            Ok(batch) => {
                let position = batch.offsets.get(&partition("swapped"));
                let is_complete = position.is_some_and(|it| it.get("snapshot").is_none());
                assert!(!is_complete, "the snapshot does not complete");
            }
            Err(error) => break error,
        }
    };
    assert!(error.is_retriable(), "{error}");
    assert_eq!(database.read(&settings, 1).await, rows(&["id=1"]));
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn the_metadata_in_the_log_corrects_a_definition() {
    let mut database = Database::create("unlogged").await;
    let special = if database.is_mariadb().await { "uuid" } else { "vector(2)" };
    database.run(&format!("ALTER TABLE t ADD (y year, b bit(3), d decimal, g point, j json, x \
                           {special}, raw blob, m int, n int, s set('😀'), e enum('new', 'paid'), k \
                           char(1) CHARSET latin1, c varchar(5) CHARSET latin1); INSERT INTO t \
                           (id) VALUES (0)")).await;
    database.read(&[], 1).await.expect("a row");
    database.run("SET GLOBAL binlog_row_metadata = FULL; SET sql_log_bin = 0;
        ALTER TABLE t MODIFY n int unsigned, MODIFY e enum('new', 'held', 'paid'), MODIFY c varchar(5) CHARSET utf8mb4; SET sql_log_bin = 1;
        INSERT INTO t (id, m, n, s, e, k, c) VALUES (1, -1, 3000000000, '😀', 'held', 'é', 'é'); SET GLOBAL binlog_row_metadata = DEFAULT").await;
    assert_eq!(database.read(&[], 1).await, rows(&["id=1,m=-1,n=3000000000,s=😀,e=held,k=é,c=é"]));
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn the_key_follows_changes_of_unique_indexes() {
    let mut database = streaming("unique_keys").await;
    database
        .run("CREATE TABLE u (a int NOT NULL, b int NOT NULL, c int NOT NULL, UNIQUE u (a))")
        .await;
    let mut task = database
        .start(&[("include.schema.changes", "false"), ("skipped.operations", "d")])
        .await
        .expect("a task");
    for (change, key) in [
        ("ALTER TABLE u DROP INDEX u, ADD UNIQUE u (a, b)", "Struct{a=1,b=2}"),
        ("ALTER TABLE u ADD UNIQUE (c), RENAME INDEX u TO v; DROP INDEX v ON u", "Struct{c=3}"),
        (
            "CREATE UNIQUE INDEX w ON u (b); ALTER TABLE u CHANGE b d int NOT NULL, DROP \
             CONSTRAINT c",
            "Struct{d=2}",
        ),
    ] {
        database.run(&format!("{change}; INSERT INTO u VALUES (1, 2, 3); DELETE FROM u")).await;
        assert_eq!(
            next_records(&mut *task, &mut database).await[0].key.value.to_string(),
            key,
            "{change}"
        );
    }
}

async fn next_records(task: &mut dyn SourceTask, database: &mut Database) -> Vec<Record> {
    let started = Instant::now();
    loop {
        let batch = task.poll().await.expect("a batch");
        database.offsets.merge(batch.offsets);
        if !batch.records.is_empty() {
            return batch.records;
        }
        assert!(
            started.elapsed() < Duration::from_secs(120),
            "no records: {:?}",
            database.context.report()
        );
    }
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn only_statements_about_captured_tables_give_warnings() {
    let mut database = streaming("warned").await;
    database
        .run(
            "CREATE TABLE other (id int); XA START 'x'; INSERT INTO other VALUES (1); XA END 'x'; \
             XA PREPARE 'x'; XA COMMIT 'x'",
        )
        .await;
    database
        .run(
            "ALTER TABLE t ADD n int DEFAULT 1; ALTER TABLE t PARTITION BY HASH (id); ALTER TABLE \
             t TRUNCATE PARTITION p0",
        )
        .await;
    database.append(1..2).await;
    database.read(&[("table.include.list", "warned.t")], 1).await.expect("a row");
    let warnings = database.context.report().warnings.concat();
    assert!(warnings.contains("partition of warned.t") && !warnings.contains("XA"), "{warnings}");
    assert!(!warnings.contains("warned.t.n"), "{warnings}");
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_table_that_is_swapped_during_the_stream_is_named_in_a_warning() {
    let mut database = streaming("renamed").await;
    database.run("CREATE TABLE ghost LIKE t; INSERT INTO ghost VALUES (7)").await;
    database.run("RENAME TABLE t TO old, ghost TO t").await;
    database.append(1..2).await;
    assert_eq!(database.read(&[("table.include.list", "renamed.t")], 1).await, rows(&["id=1"]));
    let warnings = database.context.report().warnings.concat();
    assert!(warnings.contains("Another table has taken the name renamed.t. "), "{warnings}");
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_logged_statement_from_another_database_gives_a_warning() {
    let mut database = streaming("qualified").await;
    database
        .run("CREATE DATABASE unqualified; USE unqualified; SET binlog_format = STATEMENT")
        .await;
    // Use REPEATABLE READ, because InnoDB rejects statement-based logging under READ COMMITTED.
    database.run("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ").await;
    database
        .run("INSERT INTO `qualified`.t VALUES (7); SET binlog_format = ROW; USE qualified")
        .await;
    database.append(1..2).await;
    assert_eq!(database.read(&[], 1).await, rows(&["id=1"]));
    let warnings = database.context.report().warnings.concat();
    assert!(warnings.contains("binlog_format is not ROW"), "{warnings}");
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_file_position_of_another_server_is_refused() {
    let mut database = streaming("other_server").await;
    let key = partition("other_server");
    let position =
        database.offsets.get(&key).expect("an offset").clone().with("headwater_server", "7");
    database.offsets.set(key, position);
    database.append(1..2).await;
    assert!(
        failure(&mut database, &[("gtid.ignore.on.recovery", "true")])
            .await
            .contains("belongs to the server 7")
    );
    assert_eq!(database.read(&[], 1).await, rows(&["id=1"]));
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn an_incremental_snapshot_gives_each_row_despite_changes_ddl_and_restarts() {
    for (name, ignores_gtids) in [("incremental", "false"), ("incremental_by_file", "true")] {
        let mut database = Database::create(name).await;
        database.append(0..120).await;
        database.run("CREATE TABLE signals (id varchar(9) PRIMARY KEY, type text, data text);
            CREATE TABLE items (e enum('z', 'a'), c char(1) CHARSET latin1, d datetime(3), b binary(2), big bigint, id int, n int, PRIMARY KEY (e, c, d, b, big));
            INSERT INTO items SELECT 1 + id % 2, ELT(1 + id % 3, 'a', 'Z', 'é'), '2024-01-01 00:00:00.5' + INTERVAL id DIV 60 DAY,
              CHAR(200 + id DIV 30), (1 << 60) + id, id, 0 FROM t").await;

        let signals = format!("{name}.signals");
        let settings = [
            ("snapshot.mode", "no_data"),
            ("signal.data.collection", &signals),
            ("incremental.snapshot.chunk.size", "7"),
            ("gtid.ignore.on.recovery", ignores_gtids),
        ];

        let mut task = database.start(&settings).await.expect("a task");
        database.run(r#"INSERT INTO signals VALUES ('a', 'execute-snapshot', '{"data-collections": [".*items"]}')"#).await;

        let mut copy = BTreeMap::new();
        for round in 1.. {
            match round {
                4 => database.run("ALTER TABLE items ADD extra int FIRST").await,
                8 => database.run("FLUSH BINARY LOGS").await,
                6 | 12 => task = database.start(&settings).await.expect("a task"),
                ..10 => database
                    .run(&format!(
                        "UPDATE items SET n = {round} WHERE id % 5 = 0; DELETE FROM items WHERE id \
                         = {round}"
                    ))
                    .await,
                _ => {}
            }

            for record in next_records(&mut *task, &mut database).await {
                let number = |row, name| record.value.value.get(row)?.get(name)?.as_i64();
                match (number("before", "id"), number("after", "id").zip(number("after", "n"))) {
                    (_, Some((id, n))) => {
                        assert!(copy.insert(id, n) <= Some(n), "the row {id} went back in time")
                    }
                    (Some(id), None) => drop(copy.remove(&id)),
                    (None, None) => {}
                }
            }

            let expected = database
                .connection
                .rows("SELECT id, n FROM items ORDER BY id")
                .await
                .expect("rows");
            if copy.iter().map(|(id, n)| [id.to_string(), n.to_string()]).eq(expected) {
                break;
            }
        }
    }
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_server_that_leaves_changes_out_of_its_log_is_refused() {
    let mut database = Database::create("ignored").await;
    database.append(0..1).await;
    assert!(
        failure(&mut database, &[])
            .await
            .contains("keeps the changes of ignored.t out of the binary log")
    );

    let mut database = streaming("replicated").await;
    database.append(1..2).await;
    // Start only the replica's applier thread, so that it never connects to the configured source.
    let source = if database.is_mariadb().await {
        "MASTER TO MASTER_HOST"
    } else {
        "REPLICATION SOURCE TO SOURCE_HOST"
    };
    database.run(&format!("CHANGE {source} = '127.0.0.1'; START REPLICA SQL_THREAD")).await;
    let outcome = database.read(&[], 1).await;
    database.run("STOP REPLICA; RESET REPLICA ALL").await;
    assert!(outcome.expect_err("the task fails").message().contains("_updates=ON"));
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_table_that_is_added_to_the_lists_is_named_in_a_warning() {
    let mut database = Database::create("added").await;
    database.run("CREATE TABLE u (id int PRIMARY KEY); INSERT INTO t VALUES (1)").await;
    database.read(&[("table.include.list", "added.t")], 1).await.expect("a snapshot");
    let stored =
        database.offsets.iter().find_map(|(_, offset)| offset?.text("headwater_selection"));
    assert_eq!(stored, Some(r#"{"database.include.list":"added","table.include.list":"added.t"}"#));
    database.start(&[]).await.expect("a task");
    let warnings = database.context.report().warnings;
    assert!(warnings[0].contains("added.u had before it was captured"), "{warnings:?}");
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_definition_that_was_stored_without_unique_indexes_gets_them() {
    let mut database = Database::create("completed").await;
    database.run("CREATE TABLE u (a int NOT NULL, UNIQUE one (a)); INSERT INTO u VALUES (1)").await;
    database.read(&[], 1).await.expect("a snapshot");
    let partition = headwater_change_events::partition("completed")
        .with("database", "completed")
        .with("table", "u");
    let entry = database.offsets.get(&partition).expect("an entry").clone();
    let complete = entry.text("definition").expect("a definition");
    let old = complete.replace(r#","unique_indexes":[{"name":"one","columns":["a"]}]"#, "");
    assert_ne!(old, complete);
    database.offsets.set(partition.clone(), entry.clone().with("definition", old));
    database.run("INSERT INTO u VALUES (2)").await;
    database.read(&[], 1).await.expect("a change");
    assert_eq!(
        database.offsets.get(&partition).and_then(|entry| entry.text("definition")),
        Some(complete)
    );
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn accepted_zero_dates_of_the_snapshot_and_the_stream_are_counted_and_are_gaps() {
    let accepted = [("event.converting.failure.handling.mode", "warn")];
    let mut database = Database::create("zeros").await;
    let values = "'0000-00-00', '2024-00-01 10:00:00', '0000-00-00 00:00:00', NULL, '1970-01-01'";
    database
        .run(&format!(
            "SET sql_mode = ''; ALTER TABLE t ADD a date, ADD b datetime NOT NULL, ADD c timestamp \
             NULL, ADD absent date, ADD epoch date NOT NULL; INSERT INTO t VALUES (1, {values})"
        ))
        .await;
    let snapshot = database.read(&accepted, 1).await.expect("a snapshot");
    assert_eq!(database.context.report().gauges["zero_dates"], 3);

    database.run(&format!("INSERT INTO t VALUES (2, {values})")).await;
    let streamed = database.read(&accepted, 1).await.expect("an event");
    assert_eq!(streamed[0].replace("id=2", "id=1"), snapshot[0]);
    assert_eq!(database.context.report().gauges["zero_dates"], 6);

    let gaps = database.context.open_gaps().into_iter();
    let gaps = Vec::from_iter(gaps.map(|it| format!("{} {}", it.gap.kind, it.gap.subject.name())));
    assert_eq!(gaps, ["a", "b", "c"].map(|column| format!("zero-dates zeros.t.{column}")));
}
