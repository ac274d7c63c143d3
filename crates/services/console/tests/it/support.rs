//! A broker with a console and a registry, an HTTP client, and Kafka clients.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::PathBuf;
use std::time::Duration;

use headwater_client::Record;
use headwater_client::shared::{Codec, SharedProducer};
use headwater_console::CONSOLE;
use headwater_host::{Host, Options};
use headwater_registry::REGISTRY;
use headwater_test_broker::{Builder, TestBroker};
use headwater_testkit::TempDir;
use serde_json::Value;

const PATIENCE: Duration = Duration::from_secs(120);

pub struct World {
    host: Option<Host>,
    pub options: Options,
    pub broker: TestBroker,
    pub directory: PathBuf,
    _parent: TempDir,
    /// Extra HTTP header lines, such as a session cookie, that the test sends with every request.
    pub headers: String,
}

#[derive(Debug)]
pub struct Reply {
    pub status: u16,
    pub head: String,
    pub body: Vec<u8>,
}

impl Reply {
    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_default()
    }

    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }

    #[track_caller]
    pub fn ok(&self) -> Value {
        assert!(matches!(self.status, 200 | 204), "{} {}", self.status, self.text());
        self.json()
    }

    #[track_caller]
    pub fn error(&self, status: u16, part: &str) -> Value {
        assert!(
            self.status == status && self.text().contains(part),
            "{} {}",
            self.status,
            self.text()
        );
        self.json()
    }

    pub fn header(&self, name: &str) -> &str {
        self.head
            .lines()
            .find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
            .unwrap_or_default()
    }
}

/// The JSON events in the response to one record scan request.
pub struct Page(pub Vec<Value>);

impl Page {
    pub fn of_type(&self, name: &str) -> Vec<&Value> {
        self.0.iter().filter(|event| event["type"] == name).collect()
    }

    pub fn positions(&self) -> Vec<(i64, i64)> {
        self.of_type("row")
            .iter()
            .map(|row| (row["partition"].as_i64().unwrap(), number(&row["offset"])))
            .collect()
    }

    pub fn offsets(&self) -> Vec<i64> {
        self.positions().into_iter().map(|it| it.1).collect()
    }

    pub fn end(&self) -> &Value {
        self.0.last().unwrap()
    }
}

impl World {
    pub fn new(broker: Builder, settings: &[(&str, &str)]) -> Self {
        Self::with(broker, settings, |_| {})
    }

    /// Starts a test broker and its services. `settings` are console settings without their prefix.
    pub fn with(
        broker: Builder,
        settings: &[(&str, &str)],
        adjust: impl FnOnce(&mut Options),
    ) -> Self {
        let parent = TempDir::new("console");
        let directory = parent.join("data.services");
        let broker = broker
            .set("offsets.topic.num.partitions", "1")
            .set("transaction.state.log.num.partitions", "1");
        let broker = broker.start().unwrap();

        let mut options = Options::new(broker.bootstrap_servers())
            .set("headwater.services.listener", "127.0.0.1:0")
            .set("headwater.services.dir", directory.to_str().unwrap())
            .set("headwater.console.scan.max.ms", "120000");
        options.settings.extend(
            settings
                .iter()
                .map(|(name, value)| (format!("headwater.console.{name}"), (*value).to_owned())),
        );
        adjust(&mut options);

        let mut world = Self {
            host: None,
            options,
            broker,
            directory,
            _parent: parent,
            headers: String::new(),
        };
        world.restart();
        world
    }

    pub fn restart(&mut self) {
        self.host = None;
        self.host = Some(Host::open(&[&CONSOLE, &REGISTRY], &self.options).unwrap());
    }

    pub fn url(&self) -> &str {
        self.host.as_ref().unwrap().url()
    }

    /// Sends a request, and returns the response's status line and headers, and a reader for its
    /// body. It uses HTTP/1.0, so that the body is not chunked.
    pub fn open(&self, line: &str, headers: &str, body: &[u8]) -> (String, BufReader<TcpStream>) {
        let mut stream = TcpStream::connect(self.url().split_once("://").unwrap().1).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        let head = format!(
            "{line} HTTP/1.0\r\nHost: localhost\r\nContent-Length: {}\r\n{}{headers}\r\n",
            body.len(),
            self.headers
        );
        stream.write_all(&[head.as_bytes(), body].concat()).unwrap();
        let mut head = String::new();
        let mut reader = BufReader::new(stream);
        while !head.ends_with("\r\n\r\n") {
            assert_ne!(reader.read_line(&mut head).unwrap(), 0, "{line}: {head}");
        }
        (head, reader)
    }

    pub fn raw(&self, line: &str, headers: &str, body: &[u8]) -> Reply {
        let ((head, mut reader), mut body) = (self.open(line, headers, body), Vec::new());
        reader.read_to_end(&mut body).unwrap();
        Reply { status: head[9..12].parse().unwrap(), head, body }
    }

    /// Sends a JSON request. `line` is the method and a path relative to `/api`.
    pub fn send(&self, line: &str, body: Value) -> Reply {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        self.raw(
            &line.replacen(' ', " /api", 1),
            "Content-Type: application/json\r\n",
            body.as_bytes(),
        )
    }

    pub fn get(&self, path: &str) -> Reply {
        self.send(&format!("GET {path}"), Value::Null)
    }

    #[track_caller]
    pub fn scan(&self, topic: &str, query: &str) -> Page {
        let reply = self.get(&format!("/topics/{topic}/records?{query}"));
        reply.ok();
        let page =
            Page(reply.text().lines().map(|line| serde_json::from_str(line).unwrap()).collect());
        assert!(
            page.end()["type"] == "end" && page.of_type("partition_error").is_empty(),
            "{}",
            reply.text()
        );
        page
    }

    /// Scans a topic page by page to its end, and returns all pages concatenated.
    pub fn scan_all(&self, topic: &str, start: &str, query: &str) -> Page {
        let mut all = self.scan(topic, &format!("start={start}&{query}"));
        while all.end()["reason"] != "exhausted" {
            let cursor = all.end()["progress"]["cursor"].as_str().unwrap();
            all.0.extend(self.scan(topic, &format!("start=cursor:{cursor}&{query}")).0);
        }
        all
    }

    pub fn produce(&self, records: impl IntoIterator<Item = Record>) {
        self.produce_with(Codec::None, records);
    }

    pub fn produce_with(&self, codec: Codec, records: impl IntoIterator<Item = Record>) {
        block_on(async {
            let builder = SharedProducer::builder(self.broker.bootstrap_servers())
                .set_all(&self.options.client);
            let producer = builder.compression(codec).build().unwrap();
            let mut deliveries = Vec::new();
            for record in records {
                deliveries.push(producer.enqueue(record).await.unwrap());
            }
            for delivery in deliveries {
                delivery.await.unwrap();
            }
        });
    }
}

pub fn block_on<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(future)
}

pub fn now_ms() -> i64 {
    std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64
}

/// Parses a 64-bit integer, which the API encodes as a JSON string.
pub fn number(text: &Value) -> i64 {
    text.as_str().unwrap().parse().unwrap()
}

/// Percent-encodes text for a URL query.
pub fn encoded(text: &str) -> String {
    text.bytes().map(|byte| format!("%{byte:02X}")).collect()
}
