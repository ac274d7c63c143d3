//! Integration tests of the REST Proxy, with a Schema Registry and an in-process broker.
#![allow(clippy::unwrap_used)]

mod client_life;
mod key_versions;
mod security;
mod v2;
mod v3;

use headwater_host::{Host, Options};
use headwater_test_broker::TestBroker;
use headwater_testkit::http::{Response, request};
use serde_json::{Value, json};

struct Proxy {
    host: Host,
    _broker: TestBroker,
    /// The HTTP headers that the test sends with every request.
    headers: Vec<String>,
}

impl Proxy {
    /// Starts a broker and a REST proxy with `settings`. The broker has the topics `t` (one
    /// partition) and `wide` (three).
    fn start(settings: &[(&str, &str)]) -> Proxy {
        let broker = TestBroker::builder()
            .topic("t", 1)
            .topic("wide", 3)
            .set("auto.create.topics.enable", "false");
        // Disable retention, because some test records have a fixed timestamp in the past.
        let broker = broker.set("log.retention.ms", "-1").start().unwrap();
        let options = Options::new(broker.bootstrap_servers());
        Proxy::open(
            broker,
            settings.iter().fold(options, |all, (name, value)| {
                all.set(&format!("headwater.rest.{name}"), value)
            }),
        )
    }

    fn open(broker: TestBroker, options: Options) -> Proxy {
        let options = options.set("headwater.services.listener", "127.0.0.1:0");
        let host = Host::open(
            &[&headwater_rest_proxy::REST_PROXY, &headwater_registry::REGISTRY],
            &options,
        )
        .unwrap();
        Proxy { host, _broker: broker, headers: Vec::new() }
    }

    /// Sends a request to the proxy. `line` is the method and path; `format` selects the v2 media
    /// type, or `application/json` if it is empty.
    fn raw(&self, line: &str, format: &str, body: &str) -> Response {
        let (method, path) = line.split_once(' ').unwrap();
        let media_type = if format.is_empty() {
            "json".to_owned()
        } else {
            format!("vnd.kafka.{format}.v2+json")
        };
        let mut headers = self.headers.clone();
        headers.extend(
            ["Content-Type", "Accept"].map(|name| format!("{name}: application/{media_type}")),
        );
        request(method, &format!("{}/rest{path}", self.host.url()), &headers, body)
    }

    #[track_caller]
    fn send(&self, line: &str, format: &str, body: Value, status: u16) -> Value {
        let response =
            self.raw(line, format, &if body.is_null() { String::new() } else { body.to_string() });
        assert_eq!(response.status, status, "{line}: {}", response.body);
        serde_json::from_str(&response.body).unwrap_or_default()
    }

    #[track_caller]
    fn get(&self, path: &str) -> Value {
        self.send(&format!("GET {path}"), "", Value::Null, 200)
    }

    #[track_caller]
    fn fails(&self, line: &str, format: &str, body: Value, code: u16) -> String {
        let error = self.send(line, format, body, if code < 1000 { code } else { code / 100 });
        assert_eq!(error["error_code"], code, "{error}");
        error["message"].as_str().unwrap().to_owned()
    }

    /// The value of a counter of the proxy.
    #[track_caller]
    fn counter(&self, name: &str) -> u64 {
        let metrics = request("GET", &format!("{}/metrics", self.host.url()), &self.headers, "");
        let prefix = format!("headwater_rest_{name}_total ");
        metrics.body.lines().find_map(|line| line.strip_prefix(&prefix)).unwrap().parse().unwrap()
    }

    /// Creates a REST consumer instance that reads the topic `t` from the beginning, and returns
    /// its URL path.
    #[track_caller]
    fn subscribe(&self, group: &str, format: &str) -> String {
        let settings = json!({
            "format": format,
            "consumer.request.timeout.ms": 10_000
        });
        let created = self.send(&format!("POST /consumers/{group}"), "", settings, 200);
        let path = created["base_uri"]
            .as_str()
            .unwrap()
            .strip_prefix(&format!("{}/rest", self.host.url()))
            .unwrap();
        self.send(&format!("POST {path}/subscription"), "", json!({"topics": ["t"]}), 204);
        path.to_owned()
    }

    /// Fetches records from a consumer instance, and returns the JSON field `member` of each.
    #[track_caller]
    fn fetch(&self, instance: &str, query: &str, member: &str) -> Value {
        self.get(&format!("{instance}/records?{query}"))
            .as_array()
            .unwrap()
            .iter()
            .map(|it| it[member].clone())
            .collect()
    }
}
