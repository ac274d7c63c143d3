use serde_json::Value::{self, Null};
use serde_json::json;

use crate::Proxy;

fn cluster(proxy: &Proxy) -> String {
    format!("/v3/clusters/{}", proxy.get("/v3/clusters")["data"][0]["cluster_id"].as_str().unwrap())
}

#[test]
fn topics_are_created_extended_and_deleted() {
    let proxy = Proxy::start(&[]);
    let topics = format!("{}/topics", cluster(&proxy));
    proxy.send(
        &format!("POST {topics}"),
        "",
        json!({"topic_name": "n", "validate_only": true}),
        200,
    );
    let new = json!({
        "topic_name": "n",
        "partitions_count": 2,
        "configs": [{"name": "cleanup.policy", "value": "compact"}]
    });
    let created = proxy.send(&format!("POST {topics}"), "", new.clone(), 201);
    assert_eq!(proxy.get(&topics)["data"][0], created);
    assert_eq!(proxy.get("/topics/n")["configs"]["cleanup.policy"], "compact");
    proxy.fails(&format!("POST {topics}"), "", new, 40002);
    proxy.send(&format!("PATCH {topics}/n"), "", json!({"partitions_count": 5}), 200);
    proxy.fails("DELETE /v3/clusters/other/topics/n", "", Null, 404);
    assert_eq!(proxy.get(&format!("{topics}/n"))["partitions_count"], 5);
    proxy.send(&format!("DELETE {topics}/n"), "", Null, 204);
    proxy.fails(&format!("GET {topics}/n"), "", Null, 40401);
    proxy.fails(&format!("GET {}/acls", cluster(&proxy)), "", Null, 501);
}

#[test]
fn each_record_has_its_own_format_and_result() {
    let proxy = Proxy::start(&[]);
    let line = format!("POST {}/topics/t/records", cluster(&proxy));
    let headers = json!([{"name": "h", "value": "AQ=="}]);
    let records = [
        json!({
            "value": {"type": "STRING", "data": "a"},
            "headers": headers,
            "timestamp": "2026-01-02T04:04:05.678+01:00"
        }),
        json!({"value": {"type": "BINARY", "data": "?"}}),
        json!({"value": {"type": "AVRO", "schema": r#""int""#, "data": 1}}),
        json!({"value": {"data": 2}}),
    ];
    let body = proxy.raw(&line, "", &records.map(|it| it.to_string()).concat()).body;
    let results: Vec<Value> =
        body.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(
        Value::from_iter(results.iter().map(|it| it["error_code"].clone())),
        json!([200, 42203, 200, 200])
    );
    assert_eq!(results[0]["timestamp"], "2026-01-02T03:04:05.678Z");
    assert_eq!(
        results[3]["value"],
        json!({
            "type": "AVRO",
            "subject": "t-value",
            "schema_id": 1,
            "schema_version": 1,
            "size": 6
        })
    );

    let entries = json!({
        "entries": [
            {"id": "x", "partition_id": 4}, {"id": "y", "value": {"type": "JSON", "data": 0}}
        ]
    });
    let batch = proxy.send(&format!("{line}:batch"), "", entries, 207);
    assert_eq!(
        json!([batch["failures"][0]["id"], batch["successes"][0]["offset"]]),
        json!(["x", 3])
    );
    // Poll until all records have arrived: the first record's old timestamp rolls the segment, and
    // a fetch reads only one segment.
    let instance = proxy.subscribe("a", "binary");
    let mut values = Vec::new();
    headwater_testkit::wait_for("four records", || {
        values.append(proxy.fetch(&instance, "", "value").as_array_mut().unwrap());
        (values.len() >= 4).then_some(())
    });
    assert_eq!(json!(values), json!(["YQ==", "AAAAAAEC", "AAAAAAEE", "MA=="]));
    assert_eq!(proxy.fetch(&proxy.subscribe("b", "binary"), "headers=true", "headers")[0], headers);
}

#[test]
fn records_for_a_missing_topic_are_not_written_once_it_is_created() {
    let proxy = Proxy::start(&[]);
    let records = json!({"records": vec![json!({"value": 1}); 20]});
    proxy.fails("POST /topics/late", "json", records.clone(), 40401);
    proxy.send(
        &format!("POST {}/topics", cluster(&proxy)),
        "",
        json!({"topic_name": "late", "partitions_count": 1}),
        201,
    );
    assert_eq!(proxy.send("POST /topics/late", "json", records, 200)["offsets"][0]["offset"], 0);
}
