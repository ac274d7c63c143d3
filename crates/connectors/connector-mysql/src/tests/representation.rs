//! Tests against a server that it is reported if events change or disclose a value.

use headwater_change_events::partition;
use headwater_connector_api::suite::SourceFixture as _;
use headwater_connector_api::tables::UNREPRESENTABLE_VALUES;

use super::database::Database;

fn warnings(database: &Database) -> String {
    database.context.report().warnings.join("\n")
}

#[tokio::test]
#[ignore = "needs MySQL"]
async fn values_that_events_change_are_counted() {
    let mut database = Database::create("changed").await;
    database.append(0..1).await;
    database.read(&[], 1).await.expect("a snapshot");

    database
        .run(
            "ALTER TABLE t ADD d datetime, ADD b boolean, ADD r real, ADD u bigint unsigned;
             INSERT INTO t VALUES (1, '0100-01-01', 1, 0.1, 9223372036854775807)",
        )
        .await;
    database.read(&[], 1).await.expect("a row");
    assert_eq!(database.context.report().gauges.get(UNREPRESENTABLE_VALUES), None);

    database.run("INSERT INTO t VALUES (2, '0001-01-01', -1, 1234567.891, 1 << 63)").await;
    database.read(&[], 1).await.expect("a row");
    assert_eq!(database.context.report().gauges.get(UNREPRESENTABLE_VALUES), Some(&4));
    for column in ["d", "b", "r", "u"] {
        assert!(warnings(&database).contains(&format!("Values of changed.t.{column} ")));
    }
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
async fn a_masked_value_in_a_key_or_a_copied_table_is_a_warning() {
    let mut database = Database::create("disclosed").await;
    let settings = [("column.mask.with.3.chars", "disclosed.u.mail")];
    database.run("CREATE TABLE u (mail varchar(9) PRIMARY KEY); INSERT INTO u VALUES ('a')").await;
    database.read(&settings, 1).await.expect("a snapshot");
    assert!(warnings(&database).contains("disclosed.u.mail is in the key"));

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
