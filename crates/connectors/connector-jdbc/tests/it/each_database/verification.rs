use headwater_connect_data::Value;
use headwater_connector_api::tables::Effect;
use headwater_connector_api::{Partition, SinkConnector as _, SinkRecord};
use headwater_connector_jdbc::DebeziumJdbcSink;
use tokio::sync::mpsc;

use super::sink::{DEBEZIUM, keyed, put, row, start};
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
