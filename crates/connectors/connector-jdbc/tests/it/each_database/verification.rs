use headwater_connect_data::{Record, Value};
use headwater_connector_api::tables::{Absence, Effect, SinkTables, TableRow, is_unavailable};
use headwater_connector_api::{Partition, SinkConnector as _, SinkRecord};
use headwater_connector_jdbc::DebeziumJdbcSink;
use headwater_database::Dialect;
use headwater_database::testing::TestDatabase;
use tokio::sync::mpsc;

use super::evolution::{BY_SOURCE, TOAST, at, event, required, servers, tombstone, wide_values};
use super::sink::{ACCEPTS_CHANGES, DEBEZIUM, keyed, put, row, start};
use super::{context, databases, properties};

#[tokio::test]
async fn a_record_and_the_row_that_it_wrote_have_the_same_form() {
    for database in databases("verified").await {
        let record = |ratio: f64| {
            let fields = [
                ("ratio", ratio.into()),
                ("paid", true.into()),
                ("raw", Value::Bytes(vec![0, 255])),
                ("note", Value::Null),
            ];
            keyed("verified", 1, Some(row(&fields)))
        };

        put(&mut *start(&DebeziumJdbcSink, &database, DEBEZIUM).await, vec![record(0.1)]).await;

        let tables = DebeziumJdbcSink.tables(&properties(&database, DEBEZIUM), &context()).await;
        let mut tables = tables.expect("a connection").expect("the sink has tables");

        let records =
            [record(0.1), record(0.2), keyed("verified", 1, None)].map(|record| SinkRecord {
                partition: Partition { topic: record.topic.clone(), index: 0 },
                record,
                offset: 0,
            });
        let effects = tables.effects(&records).await.expect("effects");
        let [Effect::Write(same), Effect::Write(other), Effect::Delete(deleted)] = &effects[..]
        else {
            panic!("{effects:?}")
        };

        let (sender, mut batches) = mpsc::channel(1);
        tables.scan(sender).await.expect("a scan");
        let stored = batches.recv().await.expect("a batch").remove(0);

        assert_eq!([&same.key, &deleted.key, &stored.key], [r#"{"id":"1"}"#; 3]);
        let equal = [same, other]
            .map(|row| row.columns.iter().filter(|it| stored.columns.contains(it)).count());
        assert_eq!(equal, [4, 3], "{stored:?} {effects:?}");
    }
}

pub async fn open(database: &TestDatabase) -> Box<dyn SinkTables> {
    let properties = properties(database, &format!("primary.key.mode=record_key; {BY_SOURCE}"));
    let tables = DebeziumJdbcSink.tables(&properties, &context()).await;
    tables.expect("a connection").expect("the sink has tables")
}

/// The effects of `records`, whose timestamps are their indexes.
pub async fn effects(tables: &mut dyn SinkTables, records: &[Record]) -> Vec<Effect> {
    let stamp = |(record, ms): (&Record, i64)| Record { timestamp_ms: Some(ms), ..record.clone() };
    let records = at(0, 0, records.iter().zip(0..).map(stamp).collect());
    tables.effects(&records).await.expect("effects")
}

pub async fn scan(tables: &mut dyn SinkTables) -> Vec<TableRow> {
    let (sender, mut batches) = mpsc::channel(1);
    tables.scan(sender).await.expect("a scan");
    batches.recv().await.expect("a batch")
}

#[tokio::test]
async fn rejected_rows_markers_and_skipped_deletes_keep_their_keys() {
    for mut database in databases("doubtful").await {
        // MySQL refuses such a default in a new table, unless the session is lenient.
        let zero_date = "SET sql_mode = ''; CREATE TABLE doubtful (id BIGINT PRIMARY KEY, t \
                         VARCHAR(4), old DATE NOT NULL DEFAULT '0000-00-00')";
        let plain = "CREATE TABLE doubtful (id BIGINT PRIMARY KEY, t VARCHAR(4), old DATE)";
        database.run(database.dialect.choose([plain, zero_date, plain])).await;

        let write = |id, text| event("doubtful", "u", id, vec![required("t", text)]);
        let oldest = event("doubtful", "c", 0, vec![required("old", "2024-01-01")]);
        let mut tables = open(&database).await;
        let records = [oldest, write(1, "too long"), write(2, TOAST), tombstone("doubtful", 3)];
        let effects = effects(&mut *tables, &records).await;

        let [Effect::Write(_), Effect::Write(long), Effect::Write(marked), Effect::Delete(deleted)] =
            &effects[..]
        else {
            panic!("{effects:?}")
        };
        assert_eq!([&long.key, &deleted.key], [r#"{"id":"1"}"#, r#"{"id":"3"}"#]);
        assert_eq!(long.columns[0].1.as_str().is_some(), database.dialect == Dialect::Sqlite);
        assert!(is_unavailable(&marked.columns[0].1));

        let absences = tables.coverage().absences;
        let absences = Vec::from_iter(absences.iter().map(|(_, column, it)| (&**column, *it)));
        assert_eq!(absences[1..], [("old", Absence::Dropped), ("t", Absence::Unknown)]);
    }
}

#[tokio::test]
async fn records_from_before_a_change_of_the_key_get_the_present_key() {
    for mut database in databases("rekeyed").await {
        database
            .run(
                "CREATE TABLE rekeyed (id BIGINT, site VARCHAR(9), PRIMARY KEY (id, site)); INSERT \
                 INTO rekeyed VALUES (1, 'a'), (1, 'b'), (1, 'c')",
            )
            .await;
        let old =
            |operation, id, site| event("rekeyed", operation, id, vec![required("site", site)]);
        let new = |operation, id: i64, site| Record {
            key: row(&[("id", id.into()), ("site", Value::from(site))]).into(),
            ..old(operation, id, site)
        };
        let records = [old("c", 1, "b"), old("c", 2, "a"), old("d", 2, ""), new("c", 1, "a")];

        let mut tables = open(&database).await;
        effects(&mut *tables, &records).await;
        assert!(tables.adopt_newest_keys());

        let key = |effect| match effect {
            Effect::Write(row) | Effect::Delete(row) => row.key,
            other => panic!("{other:?}"),
        };
        let keys = Vec::from_iter(effects(&mut *tables, &records).await.into_iter().map(key));
        let expected = [(1, "b"), (2, "a"), (2, "a"), (1, "a")];
        assert_eq!(keys, expected.map(|(id, site)| format!(r#"{{"id":"{id}","site":"{site}"}}"#)));
        assert!(scan(&mut *tables).await.iter().any(|row| row.key == keys[0]));
    }
}

#[tokio::test]
async fn a_rounded_value_differs_from_its_record() {
    for (column, schema, value, _) in wide_values().into_iter().take(4) {
        for mut database in servers("inexact").await {
            database
                .run(&format!("CREATE TABLE inexact (id BIGINT PRIMARY KEY, v {column})"))
                .await;
            let record = event("inexact", "c", 1, vec![("v", schema.clone(), value.clone())]);
            let settings = format!("primary.key.mode=record_key; {BY_SOURCE}; {ACCEPTS_CHANGES}");
            let mut task = start(&DebeziumJdbcSink, &database, &settings).await;
            put(&mut *task, vec![record.clone()]).await;

            let mut tables = open(&database).await;
            let effects = tables.effects(&at(0, 0, vec![record])).await.expect("effects");
            let [Effect::Write(written)] = &effects[..] else { panic!("{effects:?}") };
            let (sender, mut batches) = mpsc::channel(1);
            tables.scan(sender).await.expect("a scan");
            let stored = batches.recv().await.expect("a batch").remove(0);
            assert_ne!(written.columns, stored.columns, "{column}");
        }
    }
}
