//! The history of a captured table.

use std::time::Duration;

use headwater_connect_data::{Schema, SchemaAndValue, SchemaBuilder, SchemaType, Value};
use headwater_connector_api::provisioning::TableName;
use headwater_connector_api::tables::TableRow;
use headwater_connector_api::{Connector, PutContext, SinkConnector, SinkRecord, now_ms};
use headwater_connector_iceberg::IcebergSink;

use crate::{Lake, STREAM, commit, int, record, row, text};

const LAG: &str = "headwater.table.history.lag.ms";

async fn history(lag_ms: &str) -> Lake {
    let columns =
        [("id", SchemaType::Int32), ("count", SchemaType::Int32), ("note", SchemaType::String)];
    let settings = [("headwater.table.follows.migrations", "true"), STREAM, (LAG, lag_ms)];
    Lake::declared(&columns.map(|(name, ty)| (name, Schema::optional(ty))), &settings).await
}

/// For each row in the order of the offsets, the columns of the table's own that have a value.
async fn filled_columns(lake: &Lake, records: &[SinkRecord]) -> Vec<String> {
    let tables = IcebergSink.tables(&lake.settings, &lake.context).await;
    let mut tables = tables.expect("a catalog").expect("it can be verified");
    tables.effects(records).await.expect("effects");
    let (sender, mut receiver) = tokio::sync::mpsc::channel(100);
    tables.scan(sender).await.expect("a scan");

    let mut rows = Vec::from_iter(std::iter::from_fn(|| receiver.try_recv().ok()).flatten());
    rows.sort_by(|left, right| left.key.cmp(&right.key));
    let names = |row: &TableRow| {
        let filled = row.columns.iter().filter(|(_, value)| !value.is_null());
        let is_own = |name: &&str| !name.starts_with('_') || *name == "_unchanged";
        Vec::from_iter(filled.map(|(name, _)| &**name).filter(is_own)).join(" ")
    };
    rows.iter().map(names).collect()
}

#[tokio::test]
async fn every_change_is_a_row_and_no_migration_removes_a_value() {
    let lake = history("604800000").await;
    let marker = text("note", "__debezium_unavailable_value");
    let records = [
        record(0, 1, row(&[int("id", 1), int("count", 5), text("note", "new")])),
        record(1, 1, row(&[int("id", 1), int("count", 6), marker])),
        record(2, 1, SchemaAndValue::NULL),
        // A migration drops `note`, and makes `count` a text. Another one changes a name's case.
        record(3, 2, row(&[int("id", 2), text("count", "many")])),
        record(4, 2, row(&[int("ID", 2), int("count", 7), int("extra", 1)])),
    ];
    commit(&mut *lake.start().await.expect("a task"), &records[..4]).await.expect("a commit");
    commit(&mut *lake.start().await.expect("a task"), &records).await.expect("a commit");

    lake.assert_rows(&records, "the history").await;
    assert_eq!(
        filled_columns(&lake, &records).await,
        ["id count note", "id count _unchanged", "id", "id count__string", "id count extra"]
    );
    assert!(!lake.context.has_unstored_gaps());
}

#[tokio::test]
async fn only_a_late_change_from_after_the_start_is_a_gap() {
    let lake = history("0").await;
    let change = |offset, time_ms| {
        let mut change = record(offset, 1, row(&[int("id", 1)]));
        change.record.timestamp_ms = Some(time_ms);
        [change]
    };
    let mut task = lake.start().await.expect("a task");
    let put = &mut PutContext::new(false).within_transaction(true);

    task.put(&change(0, now_ms() - 3_600_000), put).await.expect("a put");
    task.put(&change(1, now_ms() + 3_600_000), put).await.expect("a put");
    assert!(!lake.context.has_unstored_gaps());

    let late = change(2, now_ms());
    tokio::time::sleep(Duration::from_millis(5)).await;
    task.put(&late, put).await.expect("a put");
    assert!(lake.context.has_unstored_gaps());
}

#[tokio::test]
async fn no_other_input_returns_to_a_history() {
    let mut lake = history("604800000").await;
    let name = [TableName { schema: Some("shop".to_owned()), name: "items".to_owned() }];
    let provisioner = IcebergSink.provisioner().expect("a provisioner");
    let found = provisioner.inspect(&lake.settings, &name, &lake.context).await;
    assert_eq!(found.expect("a catalog").refusals, [""; 0]);

    lake.settings.remove(LAG);
    let found = provisioner.inspect(&lake.settings, &name, &lake.context).await;
    let refusals = found.expect("a catalog").refusals;
    assert!(refusals[0].contains("has the history of a table on the topic items"), "{refusals:?}");
}

#[tokio::test]
async fn a_value_that_does_not_fit_gets_no_advice_for_a_stream() {
    let time = SchemaBuilder::new(SchemaType::Int64).name("io.debezium.time.MicroTime").build();
    let records = [record(0, 1, row(&[("end", time, Value::Int64(86_400_000_000))]))];
    let lake = history("604800000").await;

    let error = commit(&mut *lake.start().await.expect("a task"), &records).await;
    let error = error.expect_err("no time is 24:00").to_string();
    assert!(error.contains("A history skips") && !error.contains("dead-letter"), "{error}");
}
