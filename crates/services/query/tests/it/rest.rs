//! Tests that the SQL service's REST requests and responses have ksqlDB's format.

use serde_json::json;

use crate::support::{ORDERS, Server, broker, options, topics};

#[test]
fn each_resource_has_the_layout_of_ksqldb() {
    let broker = broker().start().unwrap();
    let server = Server::open(&options(&broker));
    let client = server.client();
    let get = |path: &str| client.send("GET", path, String::new()).json();
    assert_eq!(get("/info")["KsqlServerInfo"]["ksqlServiceId"], "default_");
    assert_eq!((&get("/sql/healthcheck")["isHealthy"], topics(&broker).len()), (&json!(true), 0));

    let created = &client.run(ORDERS)[0];
    assert_eq!(
        [&created["commandId"], &created["commandStatus"]["status"]],
        ["stream/`ORDERS`/create", "SUCCESS"]
    );
    assert_eq!(get("/status/stream/ORDERS/create")["status"], "SUCCESS");
    let described = &client.run("DESCRIBE orders EXTENDED;")[0]["sourceDescription"];
    assert_eq!(
        (&described["fields"][0]["type"], &described["partitions"]),
        (&json!("KEY"), &json!(4))
    );

    let rows = "{\"target\": \"orders\"}\n{\"item\": \"tea\", \"COUNT\": 2}\n{\"count\": \
                \"many\"}\n{\"count\": 3}\n";
    let acks = server
        .client()
        .with("accept", "application/json")
        .send("POST", "/inserts-stream", rows.to_owned())
        .json();
    assert_eq!(
        acks.as_array().unwrap().iter().map(|ack| &ack["status"]).collect::<Vec<_>>(),
        ["ok", "error"]
    );

    let request = json!({"ksql": "SELECT * FROM ${name} EMIT CHANGES LIMIT 1;", "sessionVariables": {"name": "orders"},
        "streamsProperties": {"ksql.streams.auto.offset.reset": "earliest"}});
    let pushed = client.send("POST", "/query", request.to_string()).json();
    assert_eq!(pushed[0]["header"]["schema"], "`ITEM` STRING, `COUNT` INTEGER");
    assert_eq!(
        [&pushed[1], &pushed[2]],
        [&json!({"row": {"columns": ["tea", 2]}}), &json!({"finalMessage": "Limit Reached"})]
    );
    let pulled = server
        .client()
        .with("accept", "application/json")
        .post("/query-stream", "SELECT * FROM orders;")
        .json();
    assert_eq!(
        [&pulled[0]["columnTypes"], &pulled[1]],
        [&json!(["STRING", "INTEGER"]), &json!(["tea", 2])]
    );
    assert!(
        client
            .post("/query", "PRINT orders FROM BEGINNING LIMIT 1;")
            .text()
            .contains(r#"key: tea, value: {"COUNT":2}"#)
    );
}

#[test]
fn a_failure_names_its_statement_and_its_place() {
    let broker = broker().start().unwrap();
    let server =
        Server::open(&options(&broker).set("headwater.sql.query.persistent.active.limit", "0"));
    let client = server.client();

    let failed = client
        .post(
            "/ksql",
            &format!(
                "{ORDERS}\n\nCREATE STREAM a AS\nSELECT item, cuont FROM orders; SHOW STREAMS;"
            ),
        )
        .json();
    let message = failed["message"].as_str().unwrap();
    assert!(
        message.starts_with("line 4:14: ")
            && message.contains("COUNT")
            && message.ends_with("   ^^^^^"),
        "{message}"
    );
    assert_eq!(
        (&failed["error_code"], failed["entities"].as_array().unwrap().len()),
        (&json!(40001), 1)
    );

    assert_eq!(client.post("/ksql", "SELECT * FROM orders;").json()["error_code"], 40002);
    assert_eq!(client.send("POST", "/ksql", "{".to_owned()).json()["error_code"], 40000);
    for (path, field) in [
        ("/sql/ksql", "ksql"),
        ("/query", "ksql"),
        ("/query-stream", "sql"),
        ("/sql/script", "sql"),
    ] {
        let body = client.send("POST", path, "{}".to_owned()).json();
        let message =
            format!("The request's JSON is invalid: missing field `{field}` at line 1 column 2");
        assert_eq!(
            (&body["error_code"], &body["message"]),
            (&json!(40000), &json!(message)),
            "{path}"
        );
    }

    client.refused(
        "CREATE STREAM a AS SELECT * FROM orders;",
        40001,
        "query.persistent.active.limit",
    );
    client.refused("SET 'bootstrap.servers'='localhost:1';", 40001, "cannot be set");
    client.refused(
        "ASSERT TOPIC orders WITH (PARTITIONS=1) TIMEOUT 1 MILLISECOND;",
        41700,
        "PARTITIONS=4",
    );
    client.refused("SHOW CONNECTORS;", 40001, "connect.url");

    let read_only = server.client().with("x-headwater-read-only", "true");
    read_only.refused("INSERT INTO orders VALUES ('tea', 1);", 40300, "read-only");
    read_only.refused("DROP STREAM orders;", 40300, "read-only");
    assert_eq!(read_only.rows("SELECT COUNT(*) FROM orders;"), "[0]");
}
