//! Tests of the console's report, its URL base path, partition reassignments, and its use of an
//! existing Connect cluster.

use std::time::Duration;

use axum::http::{HeaderMap, StatusCode, Uri};
use axum::{Json, Router};
use headwater_client::Record;
use headwater_client::shared::SharedConsumer;
use headwater_console::CONSOLE;
use headwater_host::platform::{Problem, ServiceReport};
use headwater_host::{Host, Options, Service};
use headwater_test_broker::TestBroker;
use headwater_testkit::{eventually, wait_until};
use serde_json::{Value, json};

use crate::dead_letters::{letter, outcome};
use crate::support::{World, block_on, encoded};

/// The titles of the reported problems; `None` while a report is incomplete.
fn problems(world: &World) -> Option<String> {
    let report: headwater_host::platform::Report =
        serde_json::from_value(world.raw("GET /platform", "", b"").ok()).unwrap();
    let titles: Vec<_> = report.problems().iter().map(|it| it.title.as_str()).collect();
    report.services.iter().all(|it| it.error.is_none()).then(|| titles.join("; "))
}

#[track_caller]
fn expect_problems(world: &World, titles: &str) {
    eventually(|| problems(world), Some(titles.to_owned()));
}

#[test]
fn dead_letters_are_a_problem_until_they_are_sent_back() {
    let world = World::new(
        TestBroker::builder().topic("t", 1).topic("t.DLT", 1).topic("deadlines", 1),
        &[],
    );
    world.produce([
        letter("t.DLT", "t", "1"),
        letter("t.DLT", "t", "2"),
        letter("deadlines", "t", "3"),
        Record::new("t.DLT", "4"),
    ]);
    expect_problems(&world, "Topic t.DLT has 2 waiting dead letters");
    let sample = r#"headwater_services_problems{kind="dead-letters",severity="warning",subject="topic t.DLT"} 1"#;
    wait_until("the metrics have it", || {
        world.raw("GET /metrics", "", b"").text().contains(sample)
    });
    assert_eq!(outcome(&world, "POST /topics/t.DLT/redrive", json!({}))["report"]["sent"], 2);
    expect_problems(&world, "");
}

#[test]
fn a_stuck_group_is_reported_without_a_use_of_the_console() {
    let world = World::new(
        TestBroker::builder().topic("t", 1),
        &[("history.interval.ms", "50"), ("group.stuck.ms", "100")],
    );
    world.produce((0..5).map(|_| Record::new("t", "a")));
    crate::groups::commit(&world, 3);
    let _consumer = block_on(async {
        let mut consumer = SharedConsumer::builder(world.broker.bootstrap_servers())
            .group(crate::groups::ID)
            .commit_by_hand()
            .build()
            .unwrap();
        consumer.subscribe(["t"]).await.unwrap();
        while consumer.poll(Duration::from_millis(200)).await.unwrap().is_empty() {}
        consumer
    });
    wait_until("the group is stuck", || {
        problems(&world).is_some_and(|it| it.ends_with("is stuck"))
    });
    assert!(!world.directory.exists());

    let filter = encoded("key.topic == 't' && value.offset == 3");
    assert_eq!(world.scan("__consumer_offsets", &format!("filter={filter}")).offsets().len(), 1);
}

#[test]
fn requests_are_served_with_and_without_the_base_path() {
    const SETTING: &str = "headwater.services.base.path";
    let world = World::with(TestBroker::builder(), &[], |it| {
        drop(it.settings.insert(SETTING.into(), "tools/kafka/".into()))
    });
    for base in ["", "/tools/kafka"] {
        assert_eq!(
            world.raw(&format!("GET {base}/api/registry/subjects?a=b"), "", b"").ok(),
            json!([])
        );
        let page = world.raw(&format!("GET {base}/topics"), "", b"").text();
        assert!(page.contains("base: \"/tools/kafka\"") && !page.contains("\"/_app"), "{page}");
    }
    for invalid in ["/a\"b", "https://a.test/kafka", "/a/..", "/api/v1"] {
        let error =
            Host::open(&[&CONSOLE], &world.options.clone().set(SETTING, invalid)).err().unwrap();
        assert!(error.to_string().contains(SETTING), "{invalid}");
    }
}

#[test]
fn impossible_and_stale_reassignments_are_refused() {
    let world = World::new(TestBroker::builder().topic("t", 1), &[]);
    let replicas = world.get("/topics/t").ok()["partitions"][0]["replicas"].take();
    let preview = |brokers: &Value, factor: u8| {
        world.send(
            "POST /topics/t/reassignment-preview",
            json!({"brokers": brokers, "replication_factor": factor}),
        )
    };
    assert_eq!(preview(&replicas, 1).ok(), json!([]));
    preview(&replicas, 2).error(400, "between 1 and");
    preview(&json!([77]), 1).error(400, "Broker 77");
    world
        .send("PUT /topics/t/reassignment", json!([{"partition": 0, "old": [77], "new": replicas}]))
        .error(409, "have changed");
    world.send("DELETE /topics/t/reassignment", Value::Null).ok();
}

/// An HTTP handler that mocks a Java Connect worker with one failed sink connector. It requires the
/// user `a` and the password `b`.
async fn java_worker(uri: Uri, headers: HeaderMap) -> Result<Json<Value>, StatusCode> {
    headers
        .get("authorization")
        .filter(|it| *it == "Basic YTpi")
        .ok_or(StatusCode::UNAUTHORIZED)?;
    let config = json!({
        "connector.class": "a.Sink",
        "topics": "t",
        "pin": "s3cret",
        "db.password": "s3cret",
        "url": "db://u:s3cret@h"
    });
    let run = json!({"state": "FAILED", "worker_id": "w:1", "trace": "Refused"});
    let mut expanded =
        json!({"status": {"name": "s", "type": "sink", "connector": run, "tasks": []}});
    if uri.query().is_some_and(|query| query.contains("info")) {
        expanded["info"] = json!({"name": "s", "type": "sink", "config": config, "tasks": []});
    }
    Ok(Json(match uri.path() {
        "/connectors" => json!({"s": expanded}),
        "/connector-plugins/a.Sink/config" => json!([{"name": "pin", "type": "PASSWORD"}]),
        _ => config,
    }))
}

#[test]
fn an_existing_connect_cluster_is_shown_without_its_secrets() {
    static WORKER: Service = Service::new("worker", "", |_| Router::new().fallback(java_worker));
    let worker = Host::open(
        &[&WORKER],
        &Options::new("127.0.0.1:1").set("headwater.services.listener", "127.0.0.1:0"),
    )
    .unwrap();
    let world = World::new(
        TestBroker::builder(),
        &[("connect.url", worker.url()), ("connect.basic.auth.user.info", "a:b")],
    );
    expect_problems(&world, "Connector s has failed");
    assert_eq!(world.get("/cluster").ok()["health"], "critical");
    assert_eq!(world.get("/connect/connectors/s/config").ok()["topics"], "t");
    for line in ["GET /s/config", "PATCH /s/config", "GET /s", "GET /s/tasks", "GET ?expand=info"] {
        assert!(
            !world
                .send(&line.replace(' ', " /connect/connectors"), Value::Null)
                .text()
                .contains("s3cret"),
            "{line}"
        );
    }
    drop(worker);
    expect_problems(&world, "Service external-connect is not available");
}

#[test]
fn a_sql_server_in_another_process_is_part_of_the_overview() {
    static SQL: Service = Service::new("sql", "", |context| {
        let state = std::sync::Arc::new(());
        context.add_report("sql", &state, |_| async {
            let problems = vec![Problem::of_service("sql", "has failed", "It was asked to.")];
            ServiceReport { problems, ..ServiceReport::default() }
        });
        Router::new().layer(axum::Extension(state))
    });
    let options = Options::new("127.0.0.1:1").set("headwater.services.listener", "127.0.0.1:0");
    let server = Host::open(&[&SQL], &options).unwrap();
    let world = World::new(TestBroker::builder(), &[("sql.url", &format!("{}/sql", server.url()))]);

    let overview = || world.get("/overview").text().to_string();
    wait_until("the overview has the problem", || overview().contains("Service sql has failed"));
    assert_eq!(world.get("/cluster").ok()["health"], "critical");

    drop(server);
    wait_until("the overview names the server", || overview().contains("sql is not available"));
}

#[test]
fn a_worker_that_accepts_connections_and_never_responds_is_a_problem() {
    let worker = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", worker.local_addr().unwrap());
    let world = World::new(TestBroker::builder(), &[("connect.url", &url)]);

    wait_until("the overview names the worker", || {
        world.get("/overview").text().contains(r#""cause":"It did not respond in time."#)
    });
}

#[test]
fn a_sql_server_without_an_address_is_named_by_its_group() {
    let world = World::new(TestBroker::builder().topic("t", 1), &[]);
    assert!(!world.get("/overview").text().contains("sql.url"));

    world.produce([Record::new("t", "a")]);
    let _consumer = block_on(async {
        let mut consumer = SharedConsumer::builder(world.broker.bootstrap_servers())
            .group("_headwater-sql-default_-1")
            .build()
            .unwrap();
        consumer.subscribe(["t"]).await.unwrap();
        consumer.poll(Duration::from_millis(200)).await.unwrap();
        consumer
    });
    wait_until("the overview names the setting", || {
        world.get("/overview").text().contains("Set headwater.console.sql.url")
    });
}
