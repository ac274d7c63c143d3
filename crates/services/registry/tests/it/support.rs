//! Test helpers that start Schema Registry instances and send HTTP requests to them.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use headwater_client::shared::{LogEntry, TopicLog};
use headwater_host::{Host, Options};
use headwater_registry::REGISTRY;
use serde_json::{Value, json};

pub fn options(bootstrap_servers: &str) -> Options {
    let options = Options::new(bootstrap_servers).set("headwater.services.listener", "127.0.0.1:0");
    options.set("headwater.registry.kafkagroup.heartbeat.interval.ms", "100")
}

pub struct Instance(pub Host);

#[derive(Debug)]
pub struct Reply {
    pub status: u16,
    pub content_type: String,
    pub body: Value,
}

impl Reply {
    #[track_caller]
    pub fn ok(self) -> Value {
        assert_eq!(self.status, 200, "{self:?}");
        self.body
    }
}

impl Instance {
    pub fn open(options: &Options) -> Self {
        Self(Host::open(&[&REGISTRY], options).unwrap())
    }

    /// Sends an HTTP request to the registry. A non-JSON response body is returned as a string.
    pub fn raw(&self, method: &str, path: &str, headers: &[String], body: &str) -> Reply {
        let mut stream = TcpStream::connect(self.0.url().split_once("://").unwrap().1).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        let headers: String = headers.iter().map(|header| format!("{header}\r\n")).collect();
        let head = format!(
            "{method} {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: \
             {}\r\n",
            body.len()
        );
        stream.write_all(format!("{head}{headers}\r\n{body}").as_bytes()).unwrap();
        let mut reply = String::new();
        stream.read_to_string(&mut reply).unwrap();
        let (head, body) = reply.split_once("\r\n\r\n").unwrap();
        let content_type = head
            .lines()
            .find_map(|line| line.strip_prefix("content-type: "))
            .unwrap_or_default()
            .to_owned();
        Reply {
            status: head[9..12].parse().unwrap(),
            content_type,
            body: serde_json::from_str(body).unwrap_or(body.into()),
        }
    }

    pub fn send(&self, headers: &[String], line: &str, body: &Value) -> Reply {
        let (method, path) = line.split_once(' ').unwrap();
        self.raw(
            method,
            &format!("/registry{path}"),
            headers,
            &if body.is_null() { String::new() } else { body.to_string() },
        )
    }

    pub fn get(&self, path: &str) -> Reply {
        self.send(&[], &format!("GET {path}"), &Value::Null)
    }

    pub fn register(&self, subject: &str, field: &str) -> Reply {
        self.send(&[], &format!("POST /subjects/{subject}/versions"), &record(field))
    }

    pub fn is_leader(&self) -> bool {
        self.raw("GET", "/metrics", &[], "")
            .body
            .as_str()
            .unwrap()
            .contains("headwater_registry_leader 1")
    }
}

/// A schema registration body for an Avro record whose only field is `field`. The field has a
/// default, so any two such schemas are compatible.
pub fn record(field: &str) -> Value {
    json!({
        "schema": format!(
            r#"{{"type":"record","name":"R","fields":[{{"name":"{field}","type":"int","default":0}}]}}"#
        )
    })
}

pub fn block_on<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(future)
}

/// The keys and values of `_schemas`, after appending `entries`.
pub fn topic(bootstrap_servers: &str, entries: Vec<LogEntry>) -> Vec<(String, Option<String>)> {
    let records = Arc::new(Mutex::new(Vec::new()));
    let seen = Arc::clone(&records);
    let text = |bytes: Option<Vec<u8>>| bytes.map(|bytes| String::from_utf8(bytes).unwrap());
    block_on(async {
        let collect = move |record: headwater_client::shared::ConsumerRecord| {
            seen.lock().unwrap().push((text(record.key).unwrap(), text(record.value)))
        };
        let log = TopicLog::builder(bootstrap_servers, "_schemas").open(collect).await.unwrap();
        log.write_all(entries).await.unwrap();
    });
    records.lock().unwrap().clone()
}
