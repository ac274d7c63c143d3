//! Tests of the SQL statements that manage connectors, against a mock server that responds like a
//! Java Connect worker.

use axum::Router;
use axum::http::{Method, StatusCode, Uri};
use tokio::net::TcpListener;

use crate::support::{Server, broker, options};

/// A connector status from a Java worker, with a state and a field that the native worker never
/// sends, and no `version`.
const STATUS: &str = r#"{"connector":{"state":"DESTROYED","worker_id":"a:1"},"name":"old","new":1,"tasks":[],"type":"sink"}"#;
const INFO: &str =
    r#"{"name":"old","config":{"connector.class":"x.Sink","unset":null},"tasks":[],"type":"sink"}"#;

async fn respond(method: Method, uri: Uri) -> (StatusCode, String) {
    let body = match (method.as_str(), uri.to_string().as_str()) {
        ("POST", _) => {
            return (
                StatusCode::CONFLICT,
                r#"{"error_code":409,"message":"Rebalancing"}"#.to_owned(),
            );
        }
        (_, "/connectors?expand=status") => format!(r#"{{"old":{{"status":{STATUS}}}}}"#),
        (_, "/connectors?expand=info") => format!(r#"{{"old":{{"info":{INFO}}}}}"#),
        (_, "/connectors/old") => INFO.to_owned(),
        (_, "/connectors/old/status") => STATUS.to_owned(),
        (_, "/connectors/old/topics") => r#"{"old":{"topics":["b","a"]}}"#.to_owned(),
        _ => return (StatusCode::NOT_FOUND, String::new()),
    };
    (StatusCode::OK, body)
}

#[test]
fn the_responses_of_a_java_worker_are_read_and_passed_on() {
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    runtime.spawn(axum::serve(listener, Router::new().fallback(respond)).into_future());
    let broker = broker().start().unwrap();
    let server = Server::open(&options(&broker).set("headwater.sql.connect.url", &url));
    let client = server.client();

    assert_eq!(
        client.run("SHOW SINK CONNECTORS;")[0]["connectors"].to_string(),
        r#"[{"className":"x.Sink","name":"old","state":"DESTROYED (0/0 tasks RUNNING)","type":"sink"}]"#
    );
    let expected = [
        r#"[{"@type":"connector_description","connectorClass":"x.Sink","sources":[],"#,
        r#""statementText":"DESCRIBE CONNECTOR `old`;","status":"#,
        STATUS,
        r#","topics":["b","a"],"warnings":[]}]"#,
    ];
    assert_eq!(client.post("/ksql", "DESCRIBE CONNECTOR `old`;").text(), expected.concat());

    let create =
        |name| format!("CREATE SINK CONNECTOR IF NOT EXISTS `{name}` WITH ('password'='secret');");
    let existing = &client.run(&create("old"))[0];
    assert_eq!(existing["message"], "The connector old already exists.");
    assert_eq!(existing["statementText"], "CREATE SINK CONNECTOR `old` WITH (…);");
    client.refused(&create("new"), 40900, "Rebalancing");
}
