//! Tests of servers beside those of other releases, and of the conversion of stored sources.

use std::sync::{Arc, Mutex};

use axum::Router;
use axum::extract::State;
use axum::http::{Method, StatusCode, Uri};
use headwater_client::messages::streams_group_heartbeat_request::{
    Endpoint, StreamsGroupHeartbeatRequest, Topology,
};
use headwater_client::{Record, Target};
use headwater_host::Service;
use headwater_host::platform::releases::Release;
use headwater_query::SQL;
use headwater_serdes::block_on;
use headwater_test_broker::TestBroker;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::runtime::Runtime;

use crate::support::*;

const CATALOG: &str = "_headwater-sql-default_-catalog";
/// Commands of version 1: a stream, a table, and a query that joins them.
const VERSION_1: &str = include_str!("../../testdata/catalog-v1.jsonl");
/// A source without cuts and collations, in its first two commands.
const PIPELINE: &str = include_str!("../../../../core/sql/testdata/views/stored-pipeline.jsonl");
/// Its command has version 5.
const NEW_VIEW: &str = "CREATE MATERIALIZED VIEW numbers AS VALUES (1);";

/// Two releases, for which version 5 is a new format.
static OLD: Service =
    Service { start: |it| (SQL.start)(it.with_release(release("old", 4))), ..SQL };
static NEW: Service =
    Service { start: |it| (SQL.start)(it.with_release(release("new", 5))), ..SQL };

fn release(name: &'static str, format_level: u32) -> Release {
    Release { name, format_level, common_level: 4 }
}

fn broker_with_catalog(topics: &[&str]) -> TestBroker {
    let builder = topics.iter().fold(broker(), |it, name| it.topic(name, 1));
    builder.topic(CATALOG, 1).set("log.cleanup.policy", "compact").start().unwrap()
}

fn store(broker: &TestBroker, entries: impl Iterator<Item = String>) {
    produce(
        broker,
        entries.zip(0..).map(|(it, n)| Record::new(CATALOG, it).with_key(format!("{n}"))),
    );
}

fn await_servers(broker: &TestBroker, count: usize) {
    let admin = admin(broker);
    let group = || block_on(admin.describe_group("_headwater-sql-default_-servers"));
    eventually(|| group().map_or(0, |it| it.members.len()), count);
}

fn error_of(server: &Server, statement: &str) -> String {
    let body = server.client().post("/ksql", statement).json();
    body["message"].as_str().unwrap_or_default().to_owned()
}

/// What a process of another release responds, and what it has been asked.
#[derive(Default)]
struct Responses {
    /// Connect's `commit`, or the version of a SQL server. Without one, the process is away.
    release: Option<&'static str>,
    settings: Value,
    requests: Vec<String>,
}

struct Mock {
    responses: Arc<Mutex<Responses>>,
    port: u16,
    _runtime: Runtime,
}

async fn respond(
    responses: State<Arc<Mutex<Responses>>>,
    method: Method,
    uri: Uri,
    body: String,
) -> (StatusCode, String) {
    let mut responses = responses.lock().unwrap();
    let request = format!("{method} {}", uri.path());
    responses.requests.push(request.clone());
    let Some(release) = responses.release else {
        return (StatusCode::SERVICE_UNAVAILABLE, String::new());
    };

    let body = match &*request {
        "GET /" => json!({"commit": release}),
        "GET /info" => json!({"KsqlServerInfo": {"ksqlServiceId": "default_", "version": release}}),
        "GET /connectors/shop/config" => responses.settings.clone(),
        "PATCH /connectors/shop/config" => {
            let patch: serde_json::Map<_, _> = serde_json::from_str(&body).unwrap();
            responses.settings.as_object_mut().unwrap().extend(patch);
            Value::Null
        }
        _ => return (StatusCode::NOT_FOUND, String::new()),
    };
    (StatusCode::OK, body.to_string())
}

impl Mock {
    fn start(release: Option<&'static str>) -> Mock {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
        let port = listener.local_addr().unwrap().port();
        let settings = json!({"headwater.owner": "a8c86b65b9513e96"});
        let responses = Arc::new(Mutex::new(Responses { release, settings, requests: Vec::new() }));
        let router = Router::new().fallback(respond).with_state(Arc::clone(&responses));
        runtime.spawn(axum::serve(listener, router).into_future());
        Mock { responses, port, _runtime: runtime }
    }

    fn url(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }

    fn set_release(&self, release: &'static str) {
        self.responses.lock().unwrap().release = Some(release);
    }

    fn count(&self, request: &str) -> usize {
        self.responses.lock().unwrap().requests.iter().filter(|it| *it == request).count()
    }
}

/// Has `mock` join the group of the stored query with the epoch 0, or leave it with -1.
fn heartbeat(broker: &TestBroker, mock: &Mock, member_epoch: i32) {
    let request = StreamsGroupHeartbeatRequest {
        group_id: "_headwater-sql-default_-2-CSAS_PRICED_0".to_owned(),
        member_id: "silent".to_owned(),
        member_epoch,
        rebalance_timeout_ms: 60_000,
        topology: (member_epoch == 0).then(Topology::default),
        active_tasks: Some(Vec::new()),
        standby_tasks: Some(Vec::new()),
        warmup_tasks: Some(Vec::new()),
        process_id: Some("silent".to_owned()),
        user_endpoint: Some(Endpoint { host: "127.0.0.1".to_owned(), port: mock.port }),
        ..Default::default()
    };
    let admin = admin(broker);
    let send = || {
        let request = request.clone();
        let target = Target::Group(request.group_id.clone());
        let response = block_on(admin.run(async move |it| it.call(&target, &request).await));
        response.unwrap().map(|it| (it.error_code, it.error_message)).ok()
    };
    eventually(send, Some((0, None)));
}

/// The query is paused in the catalog, so that only `mock` is a member of its group.
fn broker_with_silent_server(mock: &Mock) -> TestBroker {
    let broker = broker_with_catalog(&["orders", "prices"]);
    let paused = |line: &str| line.replace(r#""paused":false"#, r#""paused":true"#);
    store(&broker, VERSION_1.lines().take(3).map(paused));
    heartbeat(&broker, mock, 0);
    broker
}

fn store_pipeline(broker: &TestBroker, cluster_id: &str) {
    let entry = |(line, sequence): (&str, u64)| {
        let command: Value =
            serde_json::from_str(&line.replace("GtZsGhOsQI2lmY4Rzu-WBQ", cluster_id)).unwrap();
        let entry = json!({
            "sequence": sequence, "nonce": sequence, "user": "ann", "commandId": "", "message": "",
            "statement": "", "command": command,
        });
        entry.to_string()
    };
    store(broker, PIPELINE.lines().take(2).zip(0..).map(entry));
}

#[test]
fn a_new_format_waits_for_a_server_without_queries_and_then_stays_open() {
    let broker = broker_with_catalog(&[]);
    store(&broker, VERSION_1.lines().take(1).map(str::to_owned));
    let (old, new) = (Server::of(&OLD, &options(&broker)), Server::of(&NEW, &options(&broker)));
    await_servers(&broker, 2);

    let remedy = format!("Upgrade or stop the SQL server {} (release old).", old.address());
    new.client().refused(NEW_VIEW, 40900, &remedy);
    assert!(!topics(&broker).contains(&"NUMBERS".to_owned()));

    drop(old);
    let _upgraded = Server::of(&NEW, &options(&broker));
    await_servers(&broker, 2);
    new.client().run(NEW_VIEW);

    let _returned = Server::of(&OLD, &options(&broker));
    await_servers(&broker, 3);
    new.client().run(&NEW_VIEW.replace("numbers", "more"));
}

#[test]
fn a_silent_server_closes_the_gate_until_it_is_gone() {
    let silent = Mock::start(None);
    let broker = broker_with_silent_server(&silent);
    let new = Server::of(&NEW, &options(&broker));

    let name = format!("Upgrade or stop the SQL server 127.0.0.1:{}", silent.port);
    new.client().refused(NEW_VIEW, 40900, &format!("{name}."));
    silent.set_release("8.0.0+headwater.0.5.0");
    new.client().refused(NEW_VIEW, 40900, &format!("{name} (release 0.5.0)."));

    heartbeat(&broker, &silent, -1);
    new.client().run(NEW_VIEW);
}

#[test]
fn a_statement_in_a_common_format_asks_no_peer() {
    let silent = Mock::start(Some("8.0.0+headwater.0.5.0"));
    let broker = broker_with_silent_server(&silent);
    let server = Server::open(&options(&broker));
    // The server itself looks once at its start.
    eventually(|| silent.count("GET /info"), 1);

    server.client().run("CREATE TYPE money AS INT;");
    assert_eq!(silent.responses.lock().unwrap().requests, ["GET /info"]);
}

#[test]
fn no_command_is_written_beside_an_unsupported_server() {
    let earlier = Mock::start(Some("8.0.0+headwater.0.4.0"));
    let broker = broker_with_silent_server(&earlier);
    let server = Server::open(&options(&broker));
    // The second request shows that the server has evaluated the first response.
    eventually(|| earlier.count("GET /info") > 1, true);

    let refusal = format!(
        "All SQL servers and Connect workers must be of release 0.5.0 or later. Upgrade or stop the \
         SQL server 127.0.0.1:{} (release 0.4.0).",
        earlier.port
    );
    assert_eq!(error_of(&server, "CREATE TYPE t AS INT;"), refusal);

    earlier.set_release("8.0.0+headwater.0.5.0");
    eventually(|| error_of(&server, "CREATE TYPE t AS INT;"), "");
}

#[test]
fn a_column_list_is_sent_only_to_workers_that_are_known_to_be_supported() {
    const SOURCE: &str = "CREATE SOURCE shop FROM 'postgresql://db/shop' FOR TABLES (users (id));";
    let connect = Mock::start(None);
    let broker = broker().start().unwrap();
    let server = Server::open(&options(&broker).set("headwater.sql.connect.url", &connect.url()));

    server.client().refused(SOURCE, 50300, "The Connect workers cannot be listed");
    connect.set_release("headwater-0.4.0");
    let remedy = format!("Upgrade or stop the Connect worker {} (release 0.4.0).", connect.url());
    server.client().refused(SOURCE, 40900, &remedy);
    server.client().refused(&SOURCE.replace(" (id)", ""), 40900, &remedy);
    assert_eq!(connect.count("POST /provisioning/source"), 0);

    // The second is the commit of a Java worker. The mock cannot plan a source.
    for release in ["headwater-0.5.0", "13f70256db3c994c"] {
        connect.set_release(release);
        server.client().refused(SOURCE, 40001, "needs its connector");
    }
    assert_eq!(connect.count("POST /provisioning/source"), 2);
}

#[test]
fn a_new_format_waits_for_the_workers_of_a_source_unless_they_are_java_workers() {
    let connect = Mock::start(None);
    let broker = broker_with_catalog(&[]);
    store_pipeline(&broker, "another");
    let options = options(&broker).set("headwater.sql.connect.url", &connect.url());
    let new = Server::of(&NEW, &options);

    new.client().refused(NEW_VIEW, 50300, "The Connect workers cannot be listed");
    connect.set_release("headwater-0.5.0");
    new.client().refused(NEW_VIEW, 40900, &format!("worker {} (release 0.5.0)", connect.url()));
    connect.set_release("13f70256db3c994c");
    new.client().run(NEW_VIEW);

    // The source is a copy that is not adopted.
    assert_eq!(connect.count("GET /connectors/shop/config"), 0);
}

#[test]
fn two_servers_give_a_stored_source_whole_transactions_once_it_writes_cuts() {
    const CUTS: &str = "_headwater-sql-default_-cuts-a8c86b65b9513e96";
    let connect = Mock::start(Some("headwater-0.4.0"));
    let broker = broker_with_catalog(&["shop.public.customers", "shop.public.orders"]);
    store_pipeline(&broker, &block_on(admin(&broker).describe_cluster()).unwrap().id);
    let options = options(&broker).set("headwater.sql.connect.url", &connect.url());
    let servers = [Server::open(&options), Server::open(&options)];

    let has_whole_transactions = |server: &Server| {
        let plan =
            server.client().run("EXPLAIN CREATE MATERIALIZED VIEW v AS SELECT id FROM orders;");
        plan.to_string().contains("Consistency: whole transactions of the source SHOP")
    };
    let cut_topic = || connect.responses.lock().unwrap().settings["headwater.cut.topic"].clone();

    eventually(|| connect.count("GET /") > 8, true);
    assert_eq!(cut_topic(), Value::Null);

    connect.set_release("headwater-0.5.0");
    eventually(cut_topic, CUTS);
    assert!(!servers.iter().any(has_whole_transactions));

    produce(&broker, [Record::new(CUTS, "a cut")]);
    eventually(|| servers.iter().all(has_whole_transactions), true);
    let next = &servers[0].client().run("CREATE TYPE t AS INT;")[0];
    assert_eq!(next["commandSequenceNumber"], 3, "the catalog has the conversion once");
}
