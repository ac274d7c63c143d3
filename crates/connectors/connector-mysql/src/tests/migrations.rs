//! Tests against a server that statements without row events are reported as gaps, and that masks
//! survive them.

use std::time::{Duration, Instant};

use headwater_change_events::partition;
use headwater_connector_api::gaps::GapState;
use headwater_connector_api::suite::SourceFixture as _;

use super::database::Database;

/// The open gaps, each as its kind and its table's name.
pub fn gaps(database: &Database) -> Vec<String> {
    let gaps = database.context.open_gaps().into_iter().map(|it| {
        format!("{} {}", it.gap.kind, it.gap.subject.name().rsplit('.').next().unwrap_or_default())
    });
    let mut gaps = Vec::from_iter(gaps);
    gaps.sort();
    gaps
}

/// Runs a task until `is_done`, and returns the `op` and `after` of its change events.
pub async fn run_until(
    database: &mut Database,
    settings: &[(&str, &str)],
    is_done: impl Fn(&Database, &[String]) -> bool,
) -> Vec<String> {
    let mut task = database.start(settings).await.expect("a task");
    let mut events = Vec::new();
    let started = Instant::now();
    while !is_done(database, &events) {
        assert!(started.elapsed() < Duration::from_secs(120), "{:?}", database.context.report());
        let batch = task.poll().await.expect("a batch");
        database.offsets.merge(batch.offsets);
        events.extend(batch.records.iter().filter_map(|record| {
            let value = &record.value.value;
            let after = value.get("after").filter(|row| !row.is_null()).map(ToString::to_string);
            Some(format!("{} {}", value.get("op")?.as_str()?, after.unwrap_or_default()))
        }));
    }
    events
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_statement_is_a_gap_exactly_if_it_can_change_rows_or_keys() {
    const CASES: [(&str, &str); 13] = [
        ("ALTER TABLE $ ADD c int, MODIFY n bigint NOT NULL, DROP v, ADD INDEX (n)", ""),
        ("ALTER TABLE $ ADD b boolean, ADD j json, ADD e enum('a', 'é'), ADD t text(9)", ""),
        ("DELETE FROM $; ALTER TABLE $ ADD c int NOT NULL", ""),
        ("CREATE TABLE _$_new LIKE $; DROP TABLE _$_new", ""),
        ("ALTER TABLE $ ADD c int DEFAULT 1; ALTER TABLE $ ALTER c DROP DEFAULT", "altered"),
        ("ALTER TABLE $ DROP v; ALTER TABLE $ ADD v text", "altered"),
        ("ALTER TABLE $ MODIFY id bigint", "keys-moved"),
        ("ALTER TABLE $ DROP PRIMARY KEY, ADD PRIMARY KEY (id, n)", "keys-moved"),
        ("TRUNCATE $", "truncated"),
        ("DROP TABLE $", "missed-changes"),
        ("CREATE TABLE _$_new LIKE $; RENAME TABLE $ TO _$_old, _$_new TO $", "missed-changes"),
        ("SET sql_mode = ''; ALTER TABLE $ MODIFY n tinyint; SET sql_mode = DEFAULT", "altered"),
        (
            "SET sql_log_bin = 0; ALTER TABLE $ MODIFY n int unsigned; SET sql_log_bin = 1",
            "missed-changes",
        ),
    ];
    let named = |sql: &str, index| sql.replace('$', &format!("t{index}"));
    let mut database = Database::create("migrations").await;
    database.run("SET sql_mode = DEFAULT").await;
    for index in 0..CASES.len() {
        let table =
            "CREATE TABLE $ (id int PRIMARY KEY, n int, v text); INSERT INTO $ VALUES (1, 1, 'a')";
        database.run(&named(table, index)).await;
    }
    database.read(&[], CASES.len()).await.expect("a snapshot");

    let mut expected = Vec::new();
    for (index, (migration, kind)) in CASES.into_iter().enumerate() {
        database.run(&named(migration, index)).await;
        expected.extend((!kind.is_empty()).then(|| format!("{kind} t{index}")));
    }
    expected.sort();

    // The last case is found only when the stream has reached the end of the log.
    let last = format!("missed-changes t{}", CASES.len() - 1);
    run_until(&mut database, &[], |database, _| gaps(database).contains(&last)).await;
    assert_eq!(gaps(&database), expected);

    // A new task compares every table with the catalog, and finds nothing more.
    for id in 1..3 {
        database.append(id..id + 1).await;
        run_until(&mut database, &[], |_, events| !events.is_empty()).await;
    }
    assert_eq!(gaps(&database), expected);
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_snapshot_repairs_an_added_column() {
    let mut database = Database::create("repaired").await;
    database.append(1..2).await;
    database.read(&[], 1).await.expect("a snapshot");

    database.run("ALTER TABLE t ADD n int DEFAULT 1").await;
    run_until(&mut database, &[], |database, _| !gaps(database).is_empty()).await;

    // The repair must not end with the batch that stores this table's definition.
    database.run("CREATE TABLE u (id int PRIMARY KEY)").await;
    database.context.gap_ledger().request_repair(&database.context.gaps()[0].id);
    let is_repaired =
        |it: &Database, _: &[String]| it.context.gaps()[0].state == GapState::Repaired;
    let events = run_until(&mut database, &[], is_repaired).await;
    assert!(matches!(&events[..], [event] if event.starts_with("r Struct{id=1,n=1")), "{events:?}");
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn masks_cover_shadow_tables_and_a_rename_cannot_escape_them() {
    let mut database = Database::create("masked").await;
    let settings =
        [("column.exclude.list", "masked.t.card"), ("column.mask.with.3.chars", "masked.t.ssn")];
    database
        .run("ALTER TABLE t ADD card text, ADD ssn text; INSERT INTO t VALUES (1, 'a', 'b')")
        .await;
    let masked = database.read(&settings, 1).await;
    assert_eq!(masked, Ok(vec!["Struct{id=1,ssn=***}".to_owned()]));

    database.run("CREATE TABLE _t_new LIKE t; INSERT INTO _t_new SELECT * FROM t").await;
    assert_eq!(database.read(&settings, 1).await, masked);

    database.run("RENAME TABLE t TO _t_old, _t_new TO t; UPDATE _t_old SET card = 'c'").await;
    assert_eq!(database.read(&settings, 1).await, masked);

    database.run("CREATE TABLE other LIKE t; INSERT INTO other (id) VALUES (1)").await;
    database.read(&settings, 1).await.expect("a row");
    assert!(database.context.report().warnings.concat().contains("created like masked.t"));

    database.run("RENAME TABLE t TO u; UPDATE u SET card = 'c'").await;
    let error = database.read(&settings, 1).await.expect_err("the task fails");
    assert!(error.message().contains("masked.t.card is now named masked.u.card"), "{error}");
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_killed_or_repeated_snapshot_is_followed_by_the_deletes_since_the_first() {
    let mut database = Database::create("killed").await;
    database.append(1..4).await;

    // The worker is killed after it has written the first records, and before their offset.
    let mut task = database.start(&[]).await.expect("a task");
    loop {
        let batch = task.poll().await.expect("a batch");
        if !batch.records.is_empty() {
            break;
        }
        if batch.confirm {
            database.offsets.merge(batch.offsets);
        }
    }
    drop(task);

    for (id, mode) in [(1, "initial"), (2, "always")] {
        database.run(&format!("DELETE FROM t WHERE id = {id}; INSERT INTO t VALUES (-{id})")).await;
        let is_inserted =
            |_: &Database, events: &[String]| events.iter().any(|it| it.starts_with('c'));
        let events = run_until(&mut database, &[("snapshot.mode", mode)], is_inserted).await;
        assert_eq!(String::from_iter(events.iter().map(|event| &event[..1])), "rrrdc", "{mode}");
    }
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_filter_that_was_removed_from_the_server_is_a_gap() {
    let mut database = Database::create("unfiltered").await;
    database.append(1..2).await;
    database.read(&[], 1).await.expect("a snapshot");

    let offset = database.offsets.get(&partition("unfiltered")).expect("an offset").clone();
    assert_eq!(offset.text("headwater_log_filter"), Some(r#"{"ignored":"ignored","only":""}"#));
    let filter = r#"{"ignored":"ignored,unfiltered","only":""}"#;
    database.offsets.set(partition("unfiltered"), offset.with("headwater_log_filter", filter));
    database.start(&[]).await.expect("a task");
    assert_eq!(gaps(&database), ["missed-changes t"]);
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn only_captured_tables_have_schema_change_events_unless_a_setting_asks_for_more() {
    const ALL: (&str, &str) = ("schema.history.internal.store.only.captured.tables.ddl", "false");
    let secret_table = |name: &str| format!("CREATE TABLE {name} (pin char(6) DEFAULT 'secret')");

    for (settings, secrets) in [(&[][..], 0), (&[ALL], 5)] {
        let mut database = Database::create("published").await;
        database.run("CREATE DATABASE private").await;
        database.run(&["private.a", "b"].map(secret_table).join(";")).await;

        let lists = [
            ("database.include.list", ""),
            ("table.include.list", "published.t"),
            ("snapshot.mode", "no_data"),
        ];
        let mut task = database.start(&[&lists[..], settings].concat()).await.expect("a task");
        database.run(&["private.c", "d"].map(secret_table).join(";")).await;
        database
            .run(
                "CREATE DATABASE secret; DROP DATABASE private; ALTER TABLE t ADD n int; RENAME \
                 TABLE t TO old; RENAME TABLE old TO t; DROP DATABASE published",
            )
            .await;

        let mut statements = Vec::new();
        let started = Instant::now();
        while statements.last().is_none_or(|last| last != "DROP DATABASE published") {
            assert!(started.elapsed() < Duration::from_secs(120), "{statements:?}");
            let records = task.poll().await.expect("a batch").records;
            statements.extend(
                records
                    .iter()
                    .filter_map(|it| Some(it.value.value.get("ddl")?.as_str()?.to_owned())),
            );
        }
        database.run("DROP DATABASE secret").await;

        let count = |text: &str| statements.iter().filter(|it| it.contains(text)).count();
        assert!(count("CREATE TABLE `t`") > 0 && count("ADD n int") == 1, "{statements:?}");
        assert_eq!(count("RENAME TABLE"), 2, "{statements:?}");
        assert_eq!(count("secret"), secrets, "{statements:?}");
        assert_eq!(count("private") > 0, secrets > 0, "{statements:?}");
    }
}
