//! Tests against a server that no event changes or discloses a value unnoticed.

use headwater_change_events::changed_values::ACCEPT_FAILURES;
use headwater_change_events::partition;
use headwater_connector_api::SourceOffsets;
use headwater_connector_api::suite::SourceFixture as _;
use headwater_connector_api::tables::UNREPRESENTABLE_VALUES;

use super::database::Database;
use super::migrations::gaps;

fn warnings(database: &Database) -> String {
    database.context.report().warnings.join("\n")
}

/// Each column type with a value that events keep, one that they would change, the setting that
/// accepts this, and what the value then becomes.
const LOSSES: [(&str, &str, &str, &str, &str); 8] = [
    ("bigint unsigned", "9223372036854775807", "~0", "bigint.unsigned.handling.mode=long", ",v=-1"),
    ("boolean", "1", "9", "headwater.boolean.as.tinyint=false", ",v=true"),
    ("real", "0.1", "0.1234567891", ACCEPT_FAILURES, ",v=0.12345679"),
    ("text CHARSET cp850", "'a'", "'é'", ACCEPT_FAILURES, ""),
    ("date", "'2024-02-29'", "'0000-00-00'", ACCEPT_FAILURES, ""),
    ("timestamp NULL", "'2024-12-31'", "0", ACCEPT_FAILURES, ""),
    ("date", "'2024-12-31'", "'1970-02-30'", ACCEPT_FAILURES, ",v=60"),
    (
        "text CHARSET utf8mb4",
        "x'EFBFBD'",
        "x'EDA080'",
        ACCEPT_FAILURES,
        ",v=\u{fffd}\u{fffd}\u{fffd}",
    ),
];

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_value_that_would_change_stops_only_its_table_unless_a_setting_accepts_it() {
    for (column_type, kept, changed, acceptance, accepted) in LOSSES {
        let mut database = Database::create("changed").await;
        // Only MariaDB stores an encoded surrogate. MySQL truncates the text before it.
        if changed == "x'EDA080'" && !database.is_mariadb().await {
            database.run("DROP DATABASE changed").await;
            continue;
        }

        database.append(0..1).await;
        database.read(&[], 1).await.expect("a snapshot");
        database.run(&format!("CREATE TABLE u (id int PRIMARY KEY, v {column_type})")).await;
        database.run(&format!("INSERT INTO u VALUES (1, {kept})")).await;
        database.read(&[], 1).await.expect("a row");
        assert_eq!(warnings(&database), "");

        let before = database.offsets.clone();
        database.run("SET sql_mode = 'ALLOW_INVALID_DATES'").await;
        database
            .run(&format!("INSERT INTO u VALUES (2, {changed}); INSERT INTO t VALUES (3)"))
            .await;
        assert_eq!(database.read(&[], 1).await, Ok(vec!["Struct{id=3}".to_owned()]));
        assert_eq!(gaps(&database), ["stopped-table u"]);
        assert!(database.context.open_gaps()[0].gap.cause.contains(acceptance));

        database.offsets = before;
        let rows = database.read(&Vec::from_iter(acceptance.split_once('=')), 1).await;
        assert_eq!(rows.expect("a row")[0], format!("Struct{{id=2{accepted}}}"));
        assert_eq!(database.context.report().gauges.get(UNREPRESENTABLE_VALUES), Some(&1));
        database.run("DROP DATABASE changed").await;
    }
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_snapshot_skips_such_a_row_only_if_a_repair_can_read_it_again() {
    const OUTBOX: &str = "io.debezium.transforms.outbox.EventRouter";
    const ROUTER: &str = "org.apache.kafka.connect.transforms.RegexRouter";
    let mut database = Database::create("skipped").await;
    database.run("ALTER TABLE t ADD v bigint unsigned; INSERT INTO t VALUES (1, ~0), (2, 7)").await;
    let must_fail = async |database: &mut Database, settings: &[(&str, &str)]| {
        database.offsets = SourceOffsets::new();
        let error = database.read(settings, 1).await.expect_err("the task fails");
        assert!(!error.is_retriable() && error.message().contains("mode=precise"), "{error}");
    };

    must_fail(&mut database, &[("transforms", "a"), ("transforms.a.type", OUTBOX)]).await;
    must_fail(&mut database, &[("snapshot.mode", "initial_only")]).await;
    assert_eq!(gaps(&database), [""; 0]);

    for settings in [&[][..], &[("transforms", "a"), ("transforms.a.type", ROUTER)]] {
        database.offsets = SourceOffsets::new();
        assert_eq!(database.read(settings, 1).await, Ok(vec!["Struct{id=2,v=7}".to_owned()]));
        assert_eq!(gaps(&database), ["stopped-table t"]);
    }

    database.run("ALTER TABLE t DROP PRIMARY KEY").await;
    must_fail(&mut database, &[]).await;
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn early_years_are_kept_unless_a_setting_moves_them() {
    let mut database = Database::create("early").await;
    database.run("ALTER TABLE t ADD d date; INSERT INTO t VALUES (1, '0001-01-01')").await;
    assert_eq!(database.read(&[], 1).await, Ok(vec!["Struct{id=1,d=-719162}".to_owned()]));
    database.run("INSERT INTO t VALUES (2, '0001-01-01')").await;
    assert_eq!(database.read(&[], 1).await, Ok(vec!["Struct{id=2,d=-719162}".to_owned()]));
    assert_eq!(warnings(&database), "");

    database.run("INSERT INTO t VALUES (3, '0001-01-01')").await;
    let moved = database.read(&[("enable.time.adjuster", "true")], 1).await;
    assert_eq!(moved, Ok(vec!["Struct{id=3,d=11323}".to_owned()]));
    assert_eq!(gaps(&database), ["unrepresentable-values d"]);
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_setting_that_changes_the_form_of_events_is_a_gap() {
    const EXCLUDED: (&str, &str) = ("column.exclude.list", "reformed.t.s");
    const HASHED: (&str, &str) = ("column.mask.hash.SHA-256.with.salt.pepper", "reformed.t.h");

    for (settings, expected) in [
        (&[EXCLUDED, HASHED, ("binary.handling.mode", "hex")][..], ""),
        (&[("column.exclude.list", "reformed.t.[sd]"), HASHED], ""),
        (&[HASHED], "s was added with values"),
        (&[EXCLUDED], "h was converted"),
        (&[EXCLUDED, HASHED, ("decimal.handling.mode", "string")], "d was converted"),
        (&[EXCLUDED, HASHED, ("message.key.columns", "reformed.t:d")], "The key of reformed.t"),
    ] {
        let mut database = Database::create("reformed").await;
        database.run("ALTER TABLE t ADD s text, ADD h text, ADD d decimal").await;
        database.append(0..1).await;
        database.read(&[EXCLUDED, HASHED], 1).await.expect("a snapshot");
        assert!(!format!("{:?}", database.offsets).contains("pepper"));

        let offset = database.offsets.get(&partition("reformed")).expect("an offset");
        let stored = include_str!("../../testdata/stored-representation.json");
        assert_eq!(offset.text("headwater_representation"), Some(stored.trim_end()));

        database.start(settings).await.expect("a task");
        let gaps = database.context.open_gaps();
        assert_eq!(gaps.len(), usize::from(!expected.is_empty()), "{settings:?}: {gaps:?}");
        assert!(gaps.iter().all(|it| it.gap.cause.contains(expected)), "{gaps:?}");
        database.run("DROP DATABASE reformed").await;
    }
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn a_masked_value_in_a_key_is_refused_and_in_a_copied_table_is_a_warning() {
    let mut database = Database::create("disclosed").await;
    let settings = [("column.mask.with.3.chars", "disclosed.u.mail")];
    database.run("CREATE TABLE u (mail varchar(9) PRIMARY KEY); INSERT INTO u VALUES ('a')").await;
    let error = database.read(&settings, 1).await;
    assert!(error.is_err_and(|it| it.message().contains("disclosed.u.mail would be in the key")));

    let settings = [settings[0], ("message.key.columns", "disclosed.u:mail")];
    database.read(&settings, 1).await.expect("a snapshot");

    database.run("CREATE TABLE backup AS SELECT * FROM u").await;
    database.read(&settings, 1).await.expect("a row");
    assert!(warnings(&database).contains("disclosed.backup was created like disclosed.u"));
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn the_events_of_a_masked_table_have_no_query() {
    let mut database = Database::create("quoted").await;
    if database.is_mariadb().await {
        return;
    }
    let settings = [("column.mask.with.3.chars", "quoted.u.ssn"), ("include.query", "true")];
    database.run("CREATE TABLE u (id int PRIMARY KEY, ssn text); INSERT INTO t VALUES (0)").await;
    database.read(&settings, 1).await.expect("a snapshot");

    database
        .run(
            "SET binlog_rows_query_log_events = ON; INSERT INTO u VALUES (1, 'secret');
             INSERT INTO t VALUES (1)",
        )
        .await;
    let mut task = database.start(&settings).await.expect("a task");
    let mut has_queries = Vec::new();
    for _ in 0..1000 {
        let records = task.poll().await.expect("a batch").records;
        let events = records.iter().map(|it| &it.value.value).filter(|it| it.get("op").is_some());
        has_queries
            .extend(events.filter_map(|it| Some(!it.get("source")?.get("query")?.is_null())));
        if has_queries.len() >= 2 {
            break;
        }
    }
    assert_eq!(has_queries, [false, true]);
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn neither_a_shared_key_nor_a_value_that_its_mask_cannot_hide_is_sent() {
    let mut database = Database::create("unsent").await;
    database.append(0..1).await;
    database.read(&[], 1).await.expect("a snapshot");

    // As in Debezium, only a statement in the log makes a nullable column the key.
    database.run("CREATE TABLE u (code int UNIQUE, pin int)").await;
    database.run("INSERT INTO u VALUES (NULL, 1), (2, 4711)").await;
    assert_eq!(database.read(&[], 1).await, Ok(vec!["Struct{code=2,pin=4711}".to_owned()]));
    assert_eq!(gaps(&database), ["stopped-table u"]);

    database.offsets = SourceOffsets::new();
    let error = database.read(&[("column.mask.with.3.chars", "unsent.u.pin")], 3).await;
    assert!(error.is_err_and(|it| it.message().contains("unsent.u.pin cannot be masked")));
}
