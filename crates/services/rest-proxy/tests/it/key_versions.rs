//! `If-Match` and reads by key.

use serde_json::Value::{self, Null};
use serde_json::json;

use crate::Proxy;

impl Proxy {
    /// Creates the topic `accounts` with key versions, and returns its v3 path.
    pub(crate) fn create_accounts(&self) -> String {
        let cluster = &self.get("/v3/clusters")["data"][0]["cluster_id"];
        let topics = format!("/v3/clusters/{}/topics", cluster.as_str().unwrap());
        let configs = json!([{"name": "headwater.key.versions", "value": "true"}]);
        let new = json!({"topic_name": "accounts", "partitions_count": 3, "configs": configs});
        self.send(&format!("POST {topics}"), "", new, 201);
        format!("{topics}/accounts")
    }
}

fn events(key: &str, values: &[i64]) -> Value {
    json!({"records": Vec::from_iter(values.iter().map(|it| json!({"key": key, "value": it})))})
}

/// The version and the values in a read.
fn read(proxy: &Proxy, key_and_query: &str) -> (Value, Value) {
    let found =
        proxy.send(&format!("GET /topics/accounts/keys/{key_and_query}"), "json", Null, 200);
    let values = found["records"].as_array().unwrap().iter().map(|it| it["value"].clone());
    (found["version"].clone(), values.collect())
}

#[test]
fn a_request_with_a_condition_writes_all_or_nothing() {
    let mut proxy = Proxy::start(&[]);
    proxy.create_accounts();
    let line = "POST /topics/accounts";
    proxy.headers = vec!["If-None-Match: *".to_owned()];
    let response = proxy.raw(line, "json", &events("ada", &[10, 20]).to_string());
    assert_eq!((response.status, response.header("etag")), (200, Some("\"2\"")));

    // A retry is refused, and so is a stale writer.
    assert_eq!(proxy.send(line, "json", events("ada", &[10, 20]), 412)["current_version"], 2);
    proxy.headers = vec!["If-Match: \"1\"".to_owned()];
    assert_eq!(proxy.send(line, "json", events("ada", &[30]), 412)["current_version"], 2);

    proxy.headers = vec!["If-Match: \"2\"".to_owned()];
    let mixed = json!({"records": [{"key": "ada", "value": 1}, {"key": "bob", "value": 2}]});
    assert!(proxy.fails(line, "json", mixed, 400).contains("same topic and key"));
    let refusal = proxy.fails("POST /topics/t", "json", events("ada", &[30]), 40002);
    assert!(refusal.contains("needs headwater.key.versions=true"), "{refusal}");
    proxy.fails("POST /topics/absent", "json", events("ada", &[30]), 40401);
    assert_eq!(proxy.send(line, "json", events("ada", &[30]), 200)["offsets"][0]["offset"], 2);

    for condition in ["If-Match: *", "If-Match: W/\"3\"", "If-Match: 3, 4", "If-None-Match: \"3\""]
    {
        proxy.headers = vec![condition.to_owned()];
        proxy.fails(line, "json", events("ada", &[40]), 400);
    }

    proxy.headers.clear();
    proxy.send(line, "json", events("ada", &[40]), 200);
    assert_eq!(read(&proxy, "ada"), (json!(4), json!([10, 20, 30, 40])));
    assert_eq!(read(&proxy, "ada?from_version=3"), (json!(4), json!([30, 40])));
    assert_eq!(read(&proxy, "ImFkYSI=?base64=true&last=true"), (json!(4), json!([40])));
    assert_eq!(read(&proxy, "bob"), (json!(0), json!([])));
    assert_eq!(
        proxy.raw("GET /topics/accounts/keys/ada", "json", "").header("etag"),
        Some("\"4\"")
    );
    proxy.fails("GET /topics/accounts/keys/ada?last=true&from_version=1", "json", Null, 400);
    proxy.fails("GET /topics/t/keys/ada", "json", Null, 40002);
    assert_eq!(proxy.get("/topics/t/partitions/0/offsets")["end_offset"], 0);
}

#[test]
fn a_long_history_has_pages_and_only_the_last_has_an_etag() {
    let mut proxy = Proxy::start(&[]);
    let topic = proxy.create_accounts();
    let line = format!("POST {topic}/records");
    let record = |value: Value| json!({"key": {"type": "STRING", "data": "a/b"}, "value": {"type": "JSON", "data": value}});
    for version in 0..3 {
        proxy.headers = vec![format!("If-Match: {version}")];
        let written = proxy.send(&line, "", record(json!("x".repeat(600_000))), 200);
        assert_eq!(written["offset"], version);
    }
    proxy.fails(&line, "", record(json!(1)), 412);

    // The JSON format would begin a second history, under the key with quotes.
    proxy.headers = vec!["If-Match: 0".to_owned()];
    let refusal = proxy.fails("POST /topics/accounts", "json", events("a/b", &[1]), 400);
    assert!(refusal.contains("exists as plain text"), "{refusal}");

    // One record that cannot be converted stops the others.
    proxy.headers = vec!["If-Match: 3".to_owned()];
    let invalid =
        json!({"key": {"type": "STRING", "data": "a/b"}, "value": {"type": "BINARY", "data": "?"}});
    assert_eq!(proxy.raw(&line, "", &format!("{}{invalid}", record(json!(1)))).status, 422);

    let first = proxy.raw("GET /topics/accounts/keys/a%2Fb", "json", "");
    let page: Value = serde_json::from_str(&first.body).unwrap();
    assert_eq!((first.header("etag"), &page["next_offset"]), (None, &json!(2)));
    assert_eq!(page["records"].as_array().unwrap().len(), 2);
    let last = proxy.raw("GET /topics/accounts/keys/a%2Fb?offset=2", "json", "");
    assert_eq!(last.header("etag"), Some("\"3\""));
    assert_eq!(serde_json::from_str::<Value>(&last.body).unwrap()["records"][0]["version"], 3);
}
