//! Tests what SQL registers in the Schema Registry, and how it reports the registry's denials.

use axum::Router;
use axum::http::{Method, StatusCode, Uri};
use headwater_client::Record;
use serde_json::json;
use tokio::net::TcpListener;

use crate::support::*;

fn declaration(name: &str, columns: &str, properties: &str) -> String {
    format!("CREATE STREAM {name} {columns} WITH (value_format='AVRO', {properties});")
}

#[test]
fn only_a_source_declaration_leaves_the_first_schema_to_the_topics_producer() {
    let it = Fixture::start(&[("captured", 1), ("inserted", 1)]);
    let versions = |topic: &str| {
        let path = format!("/registry/subjects/{topic}-value/versions");
        it.server.client().send("GET", &path, String::new())
    };
    let captured = declaration("captured", "(amount INT)", "kafka_topic='captured'");
    it.run(&captured.replace("CREATE", "CREATE SOURCE"));
    assert_eq!(versions("captured").status, 404);

    // Its name and its required field are incompatible with the schema that SQL would derive.
    let fields = json!([{"name": "id", "type": "int"}, {"name": "amount", "type": "int"}]);
    let schema = json!({"type": "record", "name": "Value", "fields": fields}).to_string();
    let body = json!({"schema": schema}).to_string();
    let reply = it.server.client().send("POST", "/registry/subjects/captured-value/versions", body);
    let id = reply.json()["id"].as_u64().expect("an id") as u8;
    it.produce([Record::new("captured", vec![0, 0, 0, 0, id, 2, 20])]);
    assert_eq!(it.rows("SELECT amount FROM captured;"), "[10]");

    // Producers with `use.latest.version` rely on the schema of any other declaration.
    it.run(&declaration("inserted", "(amount INT)", "kafka_topic='inserted'"));
    assert_eq!(versions("inserted").text(), "[1]");
    it.run(&declaration("inferred", "", "kafka_topic='inserted'"));
    it.run("INSERT INTO inserted (amount) VALUES (7);");
    assert_eq!(it.rows("SELECT amount FROM inferred;"), "[7]");
    assert_eq!(versions("inserted").text(), "[1]");

    it.run(&declaration("created", "(amount INT)", "kafka_topic='created', partitions=1"));
    assert_eq!(versions("created").text(), "[1]");
}

/// A registry that denies everything, except that it reports subjects that begin with `new` as missing.
async fn deny(method: Method, uri: Uri) -> (StatusCode, &'static str) {
    if method == Method::GET && uri.path().starts_with("/subjects/new") {
        return (StatusCode::NOT_FOUND, r#"{"error_code":40401,"message":"Not found"}"#);
    }
    (StatusCode::FORBIDDEN, r#"{"error_code":40301,"message":"User is denied"}"#)
}

#[test]
fn a_denial_of_the_registry_is_forbidden_and_names_the_subject() {
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    runtime.spawn(axum::serve(listener, Router::new().fallback(deny)).into_future());

    let it = Fixture::with_settings(
        &[("s", 1), ("new", 1)],
        &[("headwater.sql.schema.registry.url", &url)],
    );
    it.produce([Record::new("s", vec![0, 0, 0, 0, 1, 2])]);
    for (statement, subject) in [
        (declaration("s", "", "kafka_topic='s'"), "s-value"),
        (declaration("n", "(v INT)", "kafka_topic='newer', partitions=1"), "newer-value"),
        ("SELECT * FROM s;".to_owned(), "s-value"),
    ] {
        let denial = format!("denies access to the subject {subject}: User is denied");
        it.server.client().refused(&statement, 40300, &denial);
    }

    // Only the record's own schema is denied to this query.
    it.produce([Record::new("new", vec![0, 0, 0, 0, 1, 2])]);
    it.run("CREATE SOURCE STREAM n (v INT) WITH (value_format='AVRO', kafka_topic='new');");
    let rows = it.server.client().post("/query-stream", "SELECT * FROM n;").text();
    assert!(rows.contains(r#""error_code":40300"#) && rows.contains("subject new-value"), "{rows}");
}
