use headwater_client::shared::SharedAdmin;
use headwater_host::Options;
use headwater_test_broker::TestBroker;
use headwater_testkit::http;
use serde_json::Value::Null;
use serde_json::json;

use crate::Proxy;

#[test]
fn json_keeps_its_digits_and_order_and_arrives_with_the_first_request() {
    let proxy = Proxy::start(&[]);
    let body = r#"{"records": [{"key": "k", "value": {"z": 18446744073709551616, "a": 1.10}}, {"key": "k"}]}"#;
    let response = proxy.raw("POST /topics/t", "json", body);
    assert_eq!(response.content_type, "application/vnd.kafka.v2+json");
    assert!(
        response.body.contains(r#"{"partition":0,"offset":1,"error_code":null,"error":null}"#),
        "{response:?}"
    );
    let instance = proxy.subscribe("a%20b", "json");
    assert_eq!(
        proxy.raw(&format!("GET {instance}/records"), "json", "").body,
        r#"[{"topic":"t","key":"k","value":{"z":18446744073709551616,"a":1.10},"partition":0,"offset":0},{"topic":"t","key":"k","value":null,"partition":0,"offset":1}]"#
    );
    proxy.fails(&format!("GET {instance}/records"), "avro", Null, 40601);
    assert_eq!(
        proxy.fetch(&proxy.subscribe("raw", "binary"), "", "key"),
        json!(["Imsi", "Imsi"]),
        "with its quotes"
    );
}

#[test]
fn records_with_a_schema_round_trip() {
    for (format, schema, value) in [
        (
            "avro",
            r#"{"type":"record","name":"R","fields":[{"name":"a","type":["null","int"]}]}"#,
            json!({"a": {"int": 1}}),
        ),
        (
            "jsonschema",
            r#"{"type":"object","properties":{"a":{"type":"integer"}}}"#,
            json!({"a": 1}),
        ),
        ("protobuf", r#"syntax = "proto3"; message R { int32 a = 1; }"#, json!({"a": 1})),
    ] {
        let proxy = Proxy::start(&[]);
        let good = json!({"value": value});
        proxy.fails("POST /topics/t", format, json!({"records": [good]}), 42202);

        let id = &proxy.send(
            "POST /topics/t",
            format,
            json!({"value_schema": schema, "records": [good]}),
            200,
        )["value_schema_id"];
        proxy.send(
            "POST /topics/t",
            format,
            json!({"value_schema_id": id, "records": [good]}),
            200,
        );

        let bad = json!({"value_schema_id": id, "records": [good, {"value": {"a": "x"}}]});
        assert!(proxy.fails("POST /topics/t", format, bad, 42203).starts_with("records[1]"));
        assert_eq!(
            proxy.fetch(&proxy.subscribe("g", format), "", "value"),
            json!([value, value]),
            "{format}"
        );
    }
}

#[test]
fn records_that_were_in_no_response_are_neither_skipped_nor_committed() {
    let proxy = Proxy::start(&[]);
    // Four Base64-encoded record values: `0`, `1`, a byte that is not valid JSON, and `3`.
    let records = ["MA==", "MQ==", "/w==", "Mw=="].map(|value| json!({"value": value}));
    proxy.send("POST /topics/t", "binary", json!({"records": records}), 200);
    let first = proxy.subscribe("g", "json");
    assert_eq!(proxy.fetch(&first, "max_bytes=1", "value"), json!([0]));
    proxy.send(&format!("POST {first}/offsets"), "", Null, 200);
    proxy.send(&format!("DELETE {first}"), "", Null, 204);
    proxy.fails(&format!("GET {first}/records"), "", Null, 40403);

    let second = proxy.subscribe("g", "json");
    let post =
        |path: &str, body, status| proxy.send(&format!("POST {second}/{path}"), "", body, status);
    let committed = || proxy.get(&format!("{second}/offsets"))["offsets"][0]["offset"].clone();
    assert_eq!(proxy.fetch(&second, "", "value"), json!([1]));
    assert!(
        proxy.fails(&format!("GET {second}/records"), "", Null, 42203).contains("offset 2 of t-0")
    );
    post("offsets", Null, 200);
    assert_eq!(committed(), 2);
    let last = json!({"offsets": [{"topic": "t", "partition": 0, "offset": 3}]});
    post("positions", last.clone(), 204);
    assert_eq!(proxy.fetch(&second, "", "value"), json!([3]));
    post("offsets", last, 200);
    assert_eq!(committed(), 4);
}

#[test]
fn an_invalid_position_is_reported_once_and_no_record_is_skipped() {
    let proxy = Proxy::start(&[]);
    let produce = |values: &[i32]| {
        let records = Vec::from_iter(values.iter().map(|value| json!({"value": value})));
        proxy.send("POST /topics/t", "json", json!({"records": records}), 200);
    };
    produce(&[1, 2]);
    proxy.send(
        "POST /consumers/g",
        "",
        json!({"name": "i", "format": "json", "auto.offset.reset": "earliest"}),
        200,
    );
    let instance = "/consumers/g/instances/i";
    let post = |path: &str, body| proxy.send(&format!("POST {instance}/{path}"), "", body, 204);
    post("assignments", json!({"partitions": [{"topic": "t", "partition": 0}]}));
    let next_has = |expected: &str| {
        let fetch = || proxy.raw(&format!("GET {instance}/records"), "", "").body;
        let body = headwater_testkit::wait_for("records or an error", || {
            Some(fetch()).filter(|body| body != "[]")
        });
        assert!(body.contains(expected), "{body}");
    };
    next_has(r#""value":2"#);

    let topics = format!(
        "/v3/clusters/{}/topics",
        proxy.get("/v3/clusters")["data"][0]["cluster_id"].as_str().unwrap()
    );
    proxy.send(&format!("DELETE {topics}/t"), "", Null, 204);
    proxy.send(
        &format!("POST {topics}"),
        "",
        json!({"topic_name": "t", "partitions_count": 1}),
        201,
    );
    produce(&[7, 8, 9]);
    next_has(r#"40950,"message":"The topic of t-0 was recreated"#);
    next_has(r#""value":7"#);

    post("positions", json!({"offsets": [{"topic": "t", "partition": 0, "offset": 50}]}));
    next_has(r#"40950,"message":"Offset 50 is after the end of t-0"#);
    next_has(r#""value":7"#);
}

#[test]
fn assigned_partitions_are_read_from_either_end() {
    let proxy = Proxy::start(&[]);
    let produce = |value: i32| {
        proxy.send(
            "POST /topics/wide/partitions/2",
            "json",
            json!({"records": [{"value": value}]}),
            200,
        )
    };
    produce(1);
    proxy.send("POST /consumers/g", "", json!({"name": "i", "format": "json"}), 200);
    let instance = "/consumers/g/instances/i";
    proxy.fails(&format!("GET {instance}/records"), "", Null, 40903);
    let partitions = json!({"partitions": [{"topic": "wide", "partition": 2}]});
    let post =
        |path: &str| proxy.send(&format!("POST {instance}/{path}"), "", partitions.clone(), 204);
    post("assignments");
    assert_eq!(proxy.get(&format!("{instance}/assignments")), partitions);
    post("positions/end");
    produce(2);
    assert_eq!(proxy.fetch(instance, "timeout=10000", "value"), json!([2]));
    post("positions/beginning");
    assert_eq!(proxy.fetch(instance, "timeout=10000", "value"), json!([1, 2]));
    assert_eq!(
        proxy.get("/topics/wide/partitions/2/offsets"),
        json!({"beginning_offset": 0, "end_offset": 2})
    );
}

#[test]
fn instances_are_limited_and_expire() {
    let proxy =
        Proxy::start(&[("max.consumer.instances", "1"), ("consumer.instance.timeout.ms", "5000")]);
    proxy.fails("POST /consumers/g", "", json!({"bootstrap.servers": "other:1"}), 42204);
    proxy.send("POST /consumers/g", "", json!({"name": "i"}), 200);
    proxy.fails("POST /consumers/g", "", json!({"name": "i"}), 40902);
    proxy.fails("POST /consumers/g", "", Null, 429);
    headwater_testkit::eventually(|| proxy.raw("POST /consumers/g", "", "").status, 200);
    proxy.fails("GET /consumers/g/instances/i/subscription", "", Null, 40403);
}

#[test]
fn metadata_is_listed_and_invalid_requests_write_nothing() {
    let proxy = Proxy::start(&[]);
    assert_eq!(proxy.get("/topics"), json!(["t", "wide"]));
    let id = &proxy.get("/brokers")["brokers"][0];
    let partitions = json!([{
        "partition": 0,
        "leader": id,
        "replicas": [{"broker": id, "leader": true, "in_sync": true}]
    }]);
    assert_eq!(proxy.get("/topics/t")["partitions"], partitions);

    let one = || json!({"records": [{"value": "abcd"}]});
    proxy.fails(
        "POST /topics/missing",
        "json",
        json!({"records": vec![json!({"value": 1}); 20]}),
        40401,
    );
    proxy.fails("POST /topics/t/partitions/1", "json", one(), 40402);
    proxy.fails("POST /topics/t", "", one(), 415);
    proxy.fails("POST /topics/t", "json", json!({"records": [{"key": 1, "valeu": 1}]}), 422);
    proxy.fails("POST /topics/t", "json", json!({"records": vec![json!({}); 50_001]}), 413);

    let partly = proxy.send(
        "POST /topics/t",
        "json",
        json!({"records": [{"value": 1, "partition": 9}, {"value": 2}]}),
        200,
    );
    assert_eq!(partly["offsets"][0]["error"], "Topic t has no partition 9.");
    assert_eq!(partly["offsets"][1]["offset"], 0);
}

#[test]
fn unpadded_base64_and_a_trailing_slash_are_accepted() {
    let proxy = Proxy::start(&[]);
    proxy.send("POST /topics/t/", "binary", json!({"records": [{"value": "MA"}]}), 200);
    assert_eq!(proxy.next_values(&proxy.subscribe("g", "binary")), json!(["MA=="]));
}

#[test]
fn a_record_that_consumers_would_misread_or_that_outgrows_the_limit_is_refused() {
    let proxy = Proxy::start(&[]);
    let cluster = proxy.get("/v3/clusters")["data"][0]["cluster_id"].as_str().unwrap().to_owned();
    let v3 = format!("POST /v3/clusters/{cluster}/topics/t/records");
    let request = |field: serde_json::Value, records: serde_json::Value| {
        let schema = json!({"type": "record", "name": "R", "fields": [field]});
        json!({"value_schema": schema.to_string(), "records": records})
    };

    let decimal = json!({"type": "bytes", "logicalType": "decimal", "precision": 6, "scale": 2});
    let amount =
        |value| request(json!({"name": "a", "type": decimal}), json!([{"value": {"a": value}}]));
    let refusal = proxy.fails("POST /topics/wide", "avro", amount("12.50"), 42203);
    assert!(refusal.contains("at most 4 digits before the point"), "{refusal}");
    let id =
        &proxy.send("POST /topics/wide", "avro", amount("\u{4}\u{e2}"), 200)["value_schema_id"];

    let foreign = json!({"value_schema_id": id, "records": [{"value": {"a": 1}}]});
    proxy.send("POST /topics/wide", "avro", foreign.clone(), 200);
    assert!(proxy.fails("POST /topics/t", "avro", foreign, 42205).contains("subject t-value"));
    let foreign = json!({"value": {"schema_id": id, "data": {"a": 1}}});
    assert_eq!(proxy.send(&v3, "", foreign, 200)["error_code"], 42205);

    let padded = json!({"name": "a", "type": "string", "default": "x".repeat(100_000)});
    let empty = request(padded, json!(vec![json!({"value": {}}); 1_000]));
    proxy.fails("POST /topics/t", "avro", empty, 413);
    assert_eq!(proxy.raw(&v3, "", &r#"{"value": {"data": {}}}"#.repeat(1_000)).status, 413);

    let long_name = format!("POST /topics/{}", "t".repeat(250));
    proxy.fails(&long_name, "json", json!({"records": [{"value": 1}]}), 40401);
    assert_eq!(proxy.get("/topics/t/partitions/0/offsets")["end_offset"], 0);
}

#[test]
fn a_decimal_in_quotes_is_refused_unless_a_setting_reads_it_as_bytes() {
    let default = Proxy::start(&[]);
    let lenient = Proxy::start(&[("avro.refuse.quoted.decimals", "false")]);
    let decimal = json!({"type": "bytes", "logicalType": "decimal", "precision": 18, "scale": 2});
    let fields =
        json!([{"name": "version", "type": "string"}, {"name": "n", "type": ["null", decimal]}]);
    let schema = json!({"type": "record", "name": "R", "fields": fields}).to_string();

    for (amount, quoted_so_far) in [
        (json!(12.5), 0),
        (json!("\u{4}\u{e2}"), 0),
        (json!("N "), 0),
        (json!("12.50"), 1),
        (json!("1250"), 2),
        (json!("-1.505"), 3),
    ] {
        let records = json!([{"value": {"version": "1.5", "n": {"bytes": amount}}}]);
        let body = json!({"value_schema": schema, "records": records});
        lenient.send("POST /topics/t", "avro", body.clone(), 200);
        assert_eq!(lenient.counter("ambiguous_decimals"), quoted_so_far, "{amount}");

        if quoted_so_far == 0 {
            default.send("POST /topics/t", "avro", body, 200);
        } else {
            let refusal = default.fails("POST /topics/t", "avro", body, 42203);
            assert!(refusal.contains("avro.refuse.quoted.decimals=false"), "{refusal}");
        }
    }
    assert_eq!(default.get("/topics/t/partitions/0/offsets")["end_offset"], 3);
}

#[test]
fn a_consumer_can_ask_for_the_plain_json_of_avro_records() {
    let proxy = Proxy::start(&[("avro.refuse.quoted.decimals", "false")]);
    let decimal = json!({"type": "bytes", "logicalType": "decimal", "precision": 999, "scale": 2});
    let schema = json!(["null", decimal]).to_string();
    let records = json!([{"value": 125.92}, {"value": {"bytes": "10"}}]);
    proxy.send("POST /topics/t", "avro", json!({"value_schema": schema, "records": records}), 200);
    assert_eq!(proxy.counter("ambiguous_decimals"), 1);

    let values = |group, query| proxy.fetch(&proxy.subscribe(group, "avro"), query, "value");
    assert_eq!(values("standard", ""), json!([{"bytes": "10"}, {"bytes": "10"}]));
    assert_eq!(values("plain", "plain_json=true"), json!([125.92, 125.92]));
}

#[test]
fn the_ids_of_soft_deleted_versions_and_of_record_name_subjects_are_accepted() {
    let proxy = Proxy::start(&[]);
    let registry = |method, path: &str, body: &str| {
        let url = format!("{}/registry/subjects/{path}", proxy.host.url());
        let headers = ["Content-Type: application/json".to_owned()];
        let response = http::request(method, &url, &headers, body);
        assert_eq!(response.status, 200, "{}", response.body);
        serde_json::from_str::<serde_json::Value>(&response.body).unwrap()
    };
    let with_id_in = |subject: &str, name: &str| {
        let schema = json!({"type": "record", "name": name, "fields": []});
        let body = json!({"schema": schema.to_string()}).to_string();
        let id = registry("POST", &format!("{subject}/versions"), &body)["id"].take();
        json!({"value_schema_id": id, "records": [{"value": {}}]})
    };

    let deleted = with_id_in("t-value", "Old");
    registry("DELETE", "t-value/versions/1", "");
    with_id_in("t-value", "New");
    proxy.send("POST /topics/t", "avro", deleted, 200);

    // The topic `wide` has no subject of its own.
    let named = with_id_in("shop.Order", "shop.Order");
    proxy.send("POST /topics/wide", "avro", named.clone(), 200);
    proxy.fails("POST /topics/t", "avro", named.clone(), 42205);

    let admin = SharedAdmin::builder(proxy._broker.bootstrap_servers()).build().unwrap();
    let strategy = "headwater.schema.subject.name.strategy";
    headwater_client::run(async |_| {
        admin.set_topic_config("t", &[(strategy, Some("record"))]).await
    })
    .unwrap();
    proxy.send("POST /topics/t", "avro", named, 200);
}

#[test]
fn an_instances_url_has_the_base_path() {
    let broker = TestBroker::builder().start().unwrap();
    let options =
        Options::new(broker.bootstrap_servers()).set("headwater.services.base.path", "/kafka");
    let proxy = Proxy::open(broker, options);

    let created = proxy.send("POST /consumers/g", "", json!({"name": "i"}), 200);
    let url = created["base_uri"].as_str().unwrap();
    assert!(url.ends_with("/kafka/rest/consumers/g/instances/i"), "{url}");
    assert_eq!(http::request("DELETE", url, &proxy.headers, "").status, 204);
}
