//! Tests of transient SQL queries and their limits: one-time queries over stored records (history
//! queries) and push queries.

use headwater_client::Record;
use serde_json::{Value, json};

use crate::support::{
    ORDERS, Server, broker, eventually, options, order, produce, recent_ms, topics,
};

const RUNNING: &str = "headwater_sql_transient_queries";

#[test]
fn a_schema_id_is_read_in_the_context_of_its_topic() {
    let broker = broker().topic("stock", 1).topic("refunds", 1).start().unwrap();
    let server = Server::open(&options(&broker));
    let client = server.client();
    for (subject, topic, field) in
        [("stock-value", "stock", "items"), (":.eu:refunds-value", "refunds", "cents")]
    {
        let schema =
            json!({"type": "record", "name": "R", "fields": [{"name": field, "type": "int"}]});
        let body = json!({"schema": schema.to_string()}).to_string();
        assert_eq!(
            client.send("POST", &format!("/registry/subjects/{subject}/versions"), body).json()["id"],
            1
        );
        produce(&broker, [Record::new(topic, [0, 0, 0, 0, 1, 14])]);
        client.run(&format!(
            "CREATE STREAM declared_{topic} WITH (kafka_topic='{topic}', value_format='AVRO');"
        ));
        assert_eq!(client.rows(&format!("SELECT {field} FROM {topic};")), "[7]");
        assert_eq!(client.rows(&format!("SELECT {field} FROM declared_{topic};")), "[7]");
    }
}

#[test]
fn a_topic_is_queried_without_a_stream_and_conditions_narrow_the_scan() {
    let broker = broker().topic("sales", 2).start().unwrap();
    let start = recent_ms();
    let sale = |partition, at, value: Value| Record {
        partition: Some(partition),
        ..Record::new("sales", value.to_string()).with_timestamp(at)
    };
    produce(
        &broker,
        (0..6).map(|n| sale(n % 2, start + i64::from(n), json!({"shop": n % 3, "sum": n}))),
    );
    let server = Server::open(&options(&broker).set("headwater.sql.errors.policy", "skip"));
    let client = server.client();
    assert_eq!(
        client.rows("SELECT sum FROM sales LIMIT 4;"),
        "[0] [1] [2] [3]",
        "partitions are merged by time"
    );
    assert_eq!(
        client.rows(
            "SELECT shop, SUM(sum) AS total FROM sales GROUP BY shop ORDER BY total DESC LIMIT 2;"
        ),
        "[2,7] [1,5]"
    );
    assert_eq!(topics(&broker), ["sales"], "queries create no topic");

    // Declare the column as BOOLEAN so that every record fails to deserialize. The error count then
    // equals the number of scanned records.
    client.run(
        "CREATE STREAM unreadable (sum BOOLEAN) WITH (kafka_topic='sales', value_format='JSON');",
    );
    let [late, future] = [4, 6].map(|ms| format!("ROWTIME >= {}", start + ms));
    for (condition, scanned) in [
        ("true", 6),
        ("ROWPARTITION = 1", 3),
        ("ROWOFFSET = 1", 2),
        (late.as_str(), 2),
        (future.as_str(), 0),
    ] {
        let before = server.metric("headwater_sql_processing_errors_total");
        assert_eq!(client.rows(&format!("SELECT * FROM unreadable WHERE {condition};")), "");
        assert_eq!(
            server.metric("headwater_sql_processing_errors_total") - before,
            scanned,
            "{condition}"
        );
    }
}

#[test]
fn a_push_query_follows_new_records_until_it_is_closed_or_its_client_leaves() {
    let broker = broker().start().unwrap();
    let server = Server::open(&options(&broker).set("headwater.sql.max.push.queries", "1"));
    let client = server.client();
    client.run(&format!(
        "{ORDERS} CREATE TABLE prices (item STRING PRIMARY KEY, price INT) WITH (kafka_topic='prices', value_format='JSON', partitions=4);
         INSERT INTO prices VALUES ('tea', 3); INSERT INTO orders VALUES ('tea', 100);"
    ));
    let query =
        "SELECT o.item, count * price FROM orders o JOIN prices p ON o.item = p.item EMIT CHANGES;";
    let mut reply = client.post("/query-stream", query);
    let header: Value = serde_json::from_str(&reply.line().unwrap()).unwrap();
    produce(&broker, [order("tea", 2)]);
    assert_eq!(reply.line().unwrap(), r#"["tea",6]"#);
    client.refused(query, 40003, "max.push.queries");
    assert_eq!(client.run("SHOW QUERIES;")[0]["queries"][0]["id"], header["queryId"]);
    assert_eq!(
        client
            .send("POST", "/close-query", json!({"queryId": header["queryId"]}).to_string())
            .status,
        200
    );
    assert_eq!(reply.line(), None);

    let reply = client.post("/query", query);
    assert_eq!((reply.status, server.metric(RUNNING)), (200, 1));
    drop(reply);
    eventually(|| server.metric(RUNNING), 0);
}

#[test]
fn memory_is_limited_and_a_reader_that_does_not_read_holds_its_query_back() {
    let broker = broker().start().unwrap();
    let options = options(&broker).set("headwater.sql.query.max.bytes", "8000000");
    let options = options.set("headwater.sql.query.max.spill.bytes", "20000000");
    let server = Server::open(&options.set("headwater.sql.errors.policy", "skip"));
    let client = server.client();
    client.run(ORDERS);
    produce(&broker, (0..3_000).map(|count| order("tea", count)));
    // The query returns 60 MB in total. It divides by zero in each row on purpose, so that the
    // error metric shows how many records it has processed.
    let wide = format!("SELECT '{}', count / 0 FROM orders", "x".repeat(20_000));
    let mut reply = client.post("/query-stream", &format!("{wide};"));
    let header: Value = serde_json::from_str(&reply.line().unwrap()).unwrap();
    let processed = || server.metric("headwater_sql_processing_errors_total");
    eventually(
        || {
            let before = processed();
            std::thread::sleep(std::time::Duration::from_millis(300));
            before > 0 && processed() == before
        },
        true,
    );
    assert!(processed() < 2_000, "{} rows are buffered", processed());
    client.run(&format!("TERMINATE {};", header["queryId"].as_str().unwrap()));
    assert!(reply.text().lines().last().unwrap().contains("The query was terminated."));

    // A sort of 10 MB goes through the temporary file, and one of all rows exceeds that.
    let sorted = client.rows(&format!("{wide} WHERE count < 500 ORDER BY count;"));
    assert_eq!(sorted.matches("null").count(), 500);
    assert!(client.rows(&format!("{wide} ORDER BY count;")).contains("query.max.spill.bytes"));
}
