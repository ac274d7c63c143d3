//! Tests the warnings and gauges of changed values and of long waits.

use std::time::Duration;

use headwater_connect_data::{ConnectError, Properties, Value};
use headwater_connector_api::{Connector as _, SourceConnector as _, SourceOffsets};
use headwater_connector_jdbc::JdbcSource;
use headwater_database::Dialect;
use tokio::time::{sleep, timeout};

use super::evolution::{event, gap_kinds, required, start};
use super::sink::{DEBEZIUM, put, typed};
use super::{context, databases, properties, server};

const PATIENCE: Duration = Duration::from_secs(60);

#[tokio::test]
#[ignore = "needs the servers of conformance/services/jdbc"]
async fn the_source_changes_zero_dates_and_cuts_times_only_if_settings_accept_that() {
    let mut database = server(Dialect::MySql, "zeros").await;
    database
        .run(
            "SET sql_mode = ''; CREATE TABLE zeros (a DATE, b DATE NOT NULL, c DATETIME(6), d \
             TIME(6)); INSERT INTO zeros VALUES ('0000-00-00', '2024-00-00', \
             '2024-01-01 10:00:00.000001', '10:00:00.000001')",
        )
        .await;

    let context = context();
    let poll = async |mut properties: Properties| {
        let mut configs = JdbcSource.task_configs(&properties, 1, &context).await.expect("tasks");
        properties.extend(configs.remove(0));
        let mut task =
            JdbcSource.start(&properties, &SourceOffsets::new(), context.clone()).await?;
        loop {
            if let Some(record) = task.poll().await?.records.pop() {
                return Ok::<_, ConnectError>(record.value.value);
            }
        }
    };

    for (column, given, setting) in [
        ("a", "", "zeroDateTimeBehavior=convertToNull"),
        ("c", "", "timestamp.granularity=micros_timestamp"),
        ("d", "", "headwater.accept.changed.values=true"),
        ("d", "; timestamp.granularity=micros_long", "headwater.accept.changed.values=true"),
    ] {
        let settings =
            format!("query=SELECT {column} FROM zeros; topic.prefix=t; mode=bulk{given}");
        let error = poll(properties(&database, &settings)).await.expect_err(column);
        assert!(!error.is_retriable() && error.message().contains(setting), "{error}");
    }

    // A sink writes these microseconds as the timestamp that they were.
    let settings = "query=SELECT 1 AS id, c FROM zeros; topic.prefix=t; mode=bulk; \
                    timestamp.granularity=micros_timestamp; db.timezone=Asia/Tokyo";
    let row = poll(properties(&database, settings)).await.expect("a row");
    let row = row.as_struct().expect("a struct");
    let (field, value) = row.iter().last().expect("a field");
    let mut copy = server(Dialect::Postgres, "exact").await;
    let record = event("exact", "c", 1, vec![("c", field.schema.clone(), value.clone())]);
    put(&mut *start(&copy, DEBEZIUM).await.0, vec![record]).await;
    assert_eq!(copy.rows("SELECT c FROM exact").await, ["2024-01-01 10:00:00.000001"]);

    let settings = "table.whitelist=zeros; mode=bulk; timestamp.granularity=connect_logical";
    let mut accepting = properties(&database, settings);
    let url = accepting.get_mut("connection.url").expect("a URL");
    url.push(if url.contains('?') { '&' } else { '?' });
    url.push_str("zeroDateTimeBehavior=convertToNull");
    let row = poll(accepting).await.expect("a row");

    assert_eq!([row.get("a"), row.get("b")], [Some(&Value::Null), Some(&Value::Date(0))]);
    let report = context.report();
    assert_eq!((report.gauges["zero_dates"], report.gauges["truncated_times"]), (2, 2));
    assert!(report.warnings.concat().contains("Zero dates of"), "{report:?}");
}

#[tokio::test]
#[ignore = "needs the servers of conformance/services/jdbc"]
async fn a_batch_that_waits_for_a_lock_is_shown_until_it_is_written() {
    let mut database = server(Dialect::Postgres, "locked").await;
    let (mut task, context) = start(&database, DEBEZIUM).await;
    let write = |text| vec![event("locked", "u", 1, vec![required("t", text)])];
    put(&mut *task, write("old")).await;

    // A transaction that has written would hold up the sources of other tests.
    database.run("BEGIN; LOCK TABLE locked IN SHARE MODE").await;
    let blocked = || context.report().gauges.get("blocked_batches").copied();
    let release = async {
        while blocked() != Some(1) {
            sleep(Duration::from_millis(100)).await;
        }
        assert!(context.report().warnings.concat().contains("may hold locks"));
        database.run("COMMIT").await;
    };
    let both = async { tokio::join!(put(&mut *task, write("new")), release) };
    timeout(PATIENCE, both).await.expect("the wait is shown");

    assert_eq!(blocked(), Some(0));
    assert!(!context.report().warnings.concat().contains("may hold locks"));
    assert_eq!(database.rows("SELECT t FROM locked").await, ["new"]);
}

#[tokio::test]
async fn a_table_that_is_dropped_under_the_sink_is_a_gap() {
    for mut database in databases("dropped_target").await {
        let (mut task, context) = start(&database, DEBEZIUM).await;
        let write = |id| vec![event("dropped_target", "c", id, vec![required("t", "a")])];
        put(&mut *task, write(1)).await;
        put(&mut *task, write(2)).await;
        assert_eq!(gap_kinds(&context), [""; 0]);

        database.run("DROP TABLE dropped_target").await;
        put(&mut *task, write(3)).await;
        assert_eq!(gap_kinds(&context), ["table-dropped"]);
    }
}

#[tokio::test]
async fn key_columns_that_omit_a_field_of_the_key_are_a_gap() {
    for (columns, expected) in [("a,b", &[][..]), ("a", &["partial-key"])] {
        for database in databases("partial_key").await {
            let settings = format!("{DEBEZIUM}; primary.key.fields={columns}");
            let (mut task, context) = start(&database, &settings).await;

            let mut record = event("partial_key", "c", 1, vec![required("t", "a")]);
            record.key = typed("Key", vec![required("a", "1"), required("b", "2")]).into();
            put(&mut *task, vec![record]).await;
            assert_eq!(gap_kinds(&context), expected);
        }
    }
}
