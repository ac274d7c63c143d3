//! Test helpers that start a broker and SQL servers, and call the servers' REST API.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::http::Request;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_client::Record;
use headwater_client::shared::{SharedAdmin, SharedProducer};
use headwater_host::{Host, Options, Peers, Service};
use headwater_query::SQL;
use headwater_registry::REGISTRY;
use headwater_serdes::block_on;
use headwater_test_broker::{Builder, TestBroker};
use headwater_testkit::TempDir;
pub use headwater_testkit::eventually;
use http_body_util::BodyExt as _;
use serde_json::{Value, json};
use tokio::runtime::Runtime;

pub const TIMEOUT: Duration = Duration::from_secs(90);

pub const SKIP: (&str, &str) = ("headwater.sql.errors.policy", "skip");

pub fn broker() -> Builder {
    TestBroker::builder()
        .set("group.streams.initial.rebalance.delay.ms", "0")
        .set("group.streams.assignment.interval.ms", "0")
        .set("group.streams.min.heartbeat.interval.ms", "100")
        .set("group.streams.heartbeat.interval.ms", "100")
}

/// The setting with which a server's new statements have ksqlDB's values.
pub const KSQLDB: (&str, &str) = ("headwater.sql.dialect", "ksqldb");

pub fn options(broker: &TestBroker) -> Options {
    let options =
        Options::new(broker.bootstrap_servers()).set("headwater.services.listener", "127.0.0.1:0");
    options.set("headwater.sql.streams.commit.interval.ms", "20")
}

pub fn admin(broker: &TestBroker) -> SharedAdmin {
    SharedAdmin::builder(broker.bootstrap_servers()).build().unwrap()
}

pub fn topics(broker: &TestBroker) -> Vec<String> {
    let mut names: Vec<_> =
        block_on(admin(broker).list_topics()).unwrap().into_iter().map(|it| it.name).collect();
    names.sort();
    names
}

pub fn produce(broker: &TestBroker, records: impl IntoIterator<Item = Record>) {
    let producer = SharedProducer::builder(broker.bootstrap_servers()).build().unwrap();
    let deliveries: Vec<_> =
        records.into_iter().map(|record| block_on(producer.enqueue(record)).unwrap()).collect();
    deliveries.into_iter().for_each(|delivery| drop(block_on(delivery).unwrap()));
}

/// Runs `work` while another thread produces a numbered record every few milliseconds.
pub fn while_producing(
    broker: &TestBroker,
    record: impl Fn(i64) -> Record + Send,
    work: impl FnOnce(),
) {
    let producer = SharedProducer::builder(broker.bootstrap_servers()).build().unwrap();
    let (is_working, until_done) = mpsc::channel::<()>();

    std::thread::scope(|scope| {
        scope.spawn(move || {
            let mut number = 0;
            while until_done.recv_timeout(Duration::from_millis(5))
                == Err(RecvTimeoutError::Timeout)
            {
                drop(block_on(producer.enqueue(record(number))).unwrap());
                number += 1;
            }
        });

        // The sender is also dropped if `work` panics.
        let _is_working = is_working;
        work();
    });
}

/// A host with the SQL service and a registry, and empty local state.
pub struct Server {
    runtime: Runtime,
    host: Host,
    _directory: TempDir,
}

/// A test HTTP client that adds the same headers to every request.
pub struct Client<'a> {
    server: &'a Server,
    headers: Vec<(&'static str, String)>,
}

/// A response whose body is read on demand.
pub struct Reply<'a> {
    pub status: u16,
    runtime: &'a Runtime,
    body: Body,
    unread: Vec<u8>,
}

impl Server {
    pub fn open(options: &Options) -> Server {
        Server::of(&SQL, options)
    }

    /// `sql` is a variant of the SQL service.
    pub fn of(sql: &'static Service, options: &Options) -> Server {
        let directory = TempDir::new("sql");
        let options = options.clone().set("headwater.services.dir", directory.to_str().unwrap());
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        Server {
            runtime,
            host: Host::open(&[sql, &REGISTRY], &options).unwrap(),
            _directory: directory,
        }
    }

    pub fn address(&self) -> &str {
        self.host.url().split_once("://").unwrap().1
    }

    pub fn client(&self) -> Client<'_> {
        Client { server: self, headers: Vec::new() }
    }

    /// A client that authenticates as this user, whose password equals the user name.
    pub fn user(&self, name: &str) -> Client<'_> {
        self.client().with(
            "authorization",
            &format!("Basic {}", BASE64_STANDARD.encode(format!("{name}:{name}"))),
        )
    }

    pub fn metric(&self, series: &str) -> u64 {
        let text = self.client().send("GET", "/metrics", String::new()).text();
        text.lines()
            .find_map(|line| line.strip_prefix(series))
            .map_or(0, |value| value.trim().parse().unwrap())
    }
}

impl<'a> Client<'a> {
    pub fn with(mut self, name: &'static str, value: &str) -> Client<'a> {
        self.headers.push((name, value.to_owned()));
        self
    }

    pub fn send(&self, method: &str, path: &str, body: String) -> Reply<'a> {
        let request =
            Request::builder().method(method).uri(format!("{}{path}", self.server.host.url()));
        let request = self
            .headers
            .iter()
            .fold(request, |request, (name, value)| request.header(*name, value));
        let http = Peers::trusting(Default::default(), TIMEOUT).unwrap();
        let response = self
            .server
            .runtime
            .block_on(http.stream(request.body(Bytes::from(body)).unwrap()))
            .unwrap();
        Reply {
            status: response.status().as_u16(),
            runtime: &self.server.runtime,
            body: response.into_body(),
            unread: Vec::new(),
        }
    }

    pub fn post(&self, path: &str, sql: &str) -> Reply<'a> {
        self.send("POST", path, json!({"ksql": sql}).to_string())
    }

    /// Runs SQL statements, asserts that they succeed, and returns their JSON results.
    #[track_caller]
    pub fn run(&self, statements: &str) -> Value {
        let reply = self.post("/sql/ksql", statements);
        let status = reply.status;
        let body = reply.json();
        assert_eq!(status, 200, "{body}");
        body
    }

    /// Runs a bounded query through `/query-stream`, and returns its result rows joined by spaces.
    #[track_caller]
    pub fn rows(&self, query: &str) -> String {
        let reply = self.post("/sql/query-stream", query);
        let status = reply.status;
        let text = reply.text();
        assert_eq!(status, 200, "{text}");
        text.lines().skip(1).collect::<Vec<_>>().join(" ")
    }

    #[track_caller]
    pub fn refused(&self, statement: &str, code: u64, part: &str) {
        let is_query = statement.starts_with("SELECT") || statement.starts_with("PRINT");
        let body = self.post(if is_query { "/query-stream" } else { "/ksql" }, statement).json();
        assert!(
            body["error_code"] == code && body["message"].as_str().unwrap().contains(part),
            "{statement}: {body}"
        );
    }
}

impl Reply<'_> {
    /// Reads the next line of the HTTP response body; `None` at the end of the body.
    pub fn line(&mut self) -> Option<String> {
        while !self.unread.contains(&b'\n') {
            let frame = self.runtime.block_on(async {
                tokio::time::timeout(TIMEOUT, self.body.frame()).await.unwrap()
            });
            let Some(frame) = frame else { break };
            self.unread.extend(frame.unwrap().into_data().unwrap());
        }
        let end = self
            .unread
            .iter()
            .position(|byte| *byte == b'\n')
            .map_or(self.unread.len(), |end| end + 1);
        (end > 0).then(|| {
            String::from_utf8(self.unread.drain(..end).collect()).unwrap().trim_end().to_owned()
        })
    }

    pub fn text(mut self) -> String {
        std::iter::from_fn(|| self.line()).collect::<Vec<_>>().join("\n")
    }

    #[track_caller]
    pub fn json(self) -> Value {
        let text = self.text();
        serde_json::from_str(&text).unwrap_or_else(|_| panic!("not JSON: {text}"))
    }
}

/// Returns the start of the previous hour, a timestamp recent enough that retention does not delete
/// the test's records.
pub fn recent_ms() -> i64 {
    (std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() as i64 / 3600 - 1) * 3_600_000
}

pub const ORDERS: &str = "CREATE STREAM orders (item STRING KEY, count INT) WITH \
    (kafka_topic='orders', value_format='JSON', partitions=4);";

pub fn order(item: &str, count: i32) -> Record {
    Record::new("orders", json!({"count": count}).to_string()).with_key(item)
}

/// A broker and one server, on which queries start at the earliest offset.
pub struct Fixture {
    pub server: Server,
    pub broker: TestBroker,
}

impl Fixture {
    pub fn start(topics: &[(&str, i32)]) -> Fixture {
        Fixture::with_settings(topics, &[])
    }

    /// Its queries skip the records that they cannot use.
    pub fn skipping(topics: &[(&str, i32)]) -> Fixture {
        Fixture::with_settings(topics, &[SKIP])
    }

    pub fn with_settings(topics: &[(&str, i32)], settings: &[(&str, &str)]) -> Fixture {
        let broker = topics
            .iter()
            .fold(broker(), |it, (name, count)| it.topic(name, *count))
            .start()
            .unwrap();
        let options = options(&broker).set("headwater.sql.streams.auto.offset.reset", "earliest");
        let options = settings.iter().fold(options, |it, (name, value)| it.set(name, value));
        Fixture { server: Server::open(&options), broker }
    }

    #[track_caller]
    pub fn run(&self, statements: &str) -> Value {
        self.server.client().run(statements)
    }

    #[track_caller]
    pub fn rows(&self, query: &str) -> String {
        self.server.client().rows(query)
    }

    #[track_caller]
    pub fn await_rows(&self, query: &str, expected: &str) {
        // On a busy machine a build can outlast the wait of one SELECT.
        let rows = || {
            let reply = self.server.client().post("/sql/query-stream", query);
            let (status, text) = (reply.status, reply.text());
            assert!(status == 200 || text.contains("is still being built"), "{text}");
            if status == 200 { text.lines().skip(1).collect::<Vec<_>>().join(" ") } else { text }
        };
        eventually(rows, expected);
    }

    pub fn produce(&self, records: impl IntoIterator<Item = Record>) {
        produce(&self.broker, records);
    }

    /// The description of the persistent query that writes to a stream or table.
    pub fn query(&self, sink: &str) -> Value {
        let all = self.run("SHOW QUERIES EXTENDED;");
        all[0]["queryDescriptions"]
            .as_array()
            .unwrap()
            .iter()
            .find(|it| it["sinks"][0] == sink)
            .unwrap()
            .clone()
    }

    #[track_caller]
    pub fn await_error(&self, sink: &str, part: &str) {
        eventually(
            || {
                let errors = self.query(sink)["queryErrors"].to_string();
                if errors.contains(part) { part.to_owned() } else { errors }
            },
            part,
        );
    }

    /// Pauses all queries and waits until they have stopped.
    pub fn pause(&self) {
        self.stop("PAUSE ALL;", "headwater_sql_query_failed{");
    }

    /// Runs a statement that stops queries, and waits until no metric contains `text`.
    pub fn stop(&self, statement: &str, text: &str) {
        self.run(statement);
        let metrics = || self.server.client().send("GET", "/metrics", String::new()).text();
        eventually(|| metrics().contains(text), false);
    }

    /// The warnings of SHOW QUERIES, as JSON.
    pub fn warnings(&self) -> String {
        let mut attempts = (0..15).map(|_| self.run("SHOW QUERIES;")[0]["warnings"].to_string());
        attempts.find(|it| !it.contains("A check has timed out")).expect("all checks complete")
    }

    /// The problems of the platform's report, each as a line with its kind and its subject.
    pub fn problems(&self) -> String {
        let report = self.server.client().send("GET", "/platform", String::new()).json();
        let services = report["services"].as_array().unwrap().iter();
        let problems = services.flat_map(|it| it["problems"].as_array().unwrap());
        let lines = problems.map(|it| format!("{} {}", it["kind"], it["subject"]["name"]));
        Vec::from_iter(lines).join("\n").replace('"', "")
    }

    #[track_caller]
    pub fn await_problem(&self, kind: &str, query: &str) {
        eventually(|| self.problems().lines().any(|it| it == format!("{kind} {query}")), true);
    }

    #[track_caller]
    pub fn await_warning(&self, part: &str) {
        let found = |all: String| if all.contains(part) { part.to_owned() } else { all };
        eventually(|| found(self.warnings()), part);
    }
}

pub fn record(topic: &str, partition: i64, value: Value) -> Record {
    Record { partition: Some(partition as i32), ..Record::new(topic, value.to_string()) }
}
