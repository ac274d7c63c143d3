//! Helpers for Connect tests: starting brokers and workers, calling the REST API, and accessing
//! topics.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use headwater_client::admin::{IsolationLevel, OffsetSpec};
use headwater_client::shared::{ConsumerRecord, SharedAdmin, SharedConsumer, SharedProducer};
use headwater_client::{PartitionIndex, Record, TopicPartition};
use headwater_host::{Host, Options, Service};
use headwater_test_broker::TestBroker;
pub use headwater_testkit::eventually;
use serde_json::{Value, json};

use crate::connectors::PLUGINS;

const STRINGS: &str = "org.apache.kafka.connect.storage.StringConverter";

static SERVICE: Service = Service {
    start: |context| headwater_connect::start(context, PLUGINS),
    ..headwater_connect::CONNECT
};

pub fn broker() -> TestBroker {
    TestBroker::builder()
        .set("offsets.topic.num.partitions", "1")
        .set("transaction.state.log.num.partitions", "1")
        .start()
        .unwrap()
}

pub fn options(broker: &TestBroker) -> Options {
    let settings = [
        ("heartbeat.interval.ms", "100"),
        ("offset.flush.interval.ms", "50"),
        ("key.converter", STRINGS),
        ("value.converter", STRINGS),
    ];
    let options =
        Options::new(broker.bootstrap_servers()).set("headwater.services.listener", "127.0.0.1:0");
    settings.iter().fold(options, |options, (name, value)| {
        options.set(&format!("headwater.connect.{name}"), value)
    })
}

pub struct Worker(pub Host);

impl Worker {
    pub fn open(options: &Options) -> Self {
        Self(Host::open(&[&SERVICE], options).unwrap())
    }

    pub fn id(&self) -> &str {
        self.0.url().split_once("://").unwrap().1
    }

    /// Sends a request (`line` is its method and path), and returns the status and JSON body. A
    /// non-JSON body is returned as null.
    pub fn raw(&self, line: &str, headers: &str, body: &str) -> (u16, Value) {
        self.send(&line.replacen(' ', " /connect", 1), headers, body)
    }

    /// Connect's section of the platform report.
    pub fn report(&self) -> Value {
        self.send("GET /platform", "", "").1["services"][0].take()
    }

    fn send(&self, line: &str, headers: &str, body: &str) -> (u16, Value) {
        let mut stream = TcpStream::connect(self.id()).unwrap();
        let head = format!(
            "{line} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: {}\r\n",
            body.len()
        );
        stream.write_all(format!("{head}{headers}\r\n{body}").as_bytes()).unwrap();
        let mut reply = String::new();
        stream.read_to_string(&mut reply).unwrap();
        (
            reply[9..12].parse().unwrap(),
            serde_json::from_str(reply.split_once("\r\n\r\n").unwrap().1).unwrap_or_default(),
        )
    }

    /// Sends a REST request to the Connect worker, asserts that it succeeds, and returns the
    /// response body.
    #[track_caller]
    pub fn call(&self, line: &str, body: &Value) -> Value {
        let (status, body) = self.raw(line, "", &body.to_string());
        assert!(status < 300, "{line}: {status} {body}");
        body
    }

    #[track_caller]
    pub fn ask(&self, line: &str) -> Value {
        self.call(line, &Value::Null)
    }

    /// Creates or updates a test source connector that writes to the topic with the connector's
    /// name.
    #[track_caller]
    pub fn put_source(&self, name: &str, more: Value) {
        self.call(
            &format!("PUT /connectors/{name}/config"),
            &merged(json!({"connector.class": "Numbers", "topic": name}), more),
        );
    }

    #[track_caller]
    pub fn put_sink(&self, name: &str, topic: &str, more: Value) {
        self.call(
            &format!("PUT /connectors/{name}/config"),
            &merged(json!({"connector.class": "Memory", "topics": topic}), more),
        );
    }

    /// Fetches a connector's status, and returns the value of `field` for each of its tasks as a
    /// JSON array.
    pub fn tasks(&self, name: &str, field: &str) -> Value {
        let status = self.ask(&format!("GET /connectors/{name}/status"));
        status["tasks"].as_array().unwrap().iter().map(|task| task[field].clone()).collect()
    }

    #[track_caller]
    pub fn await_states(&self, name: &str, states: &[&str]) {
        eventually(|| self.tasks(name, "state"), json!(states));
    }

    pub fn first_offset(&self, name: &str) -> Value {
        self.ask(&format!("GET /connectors/{name}/offsets"))["offsets"][0]["offset"].clone()
    }
}

pub fn merged(mut object: Value, more: Value) -> Value {
    object.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    object
}

pub fn block_on<T>(future: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(future)
}

pub fn admin(broker: &TestBroker) -> SharedAdmin {
    SharedAdmin::builder(broker.bootstrap_servers()).build().unwrap()
}

pub fn produce(broker: &TestBroker, topic: &str, values: &[&str]) {
    let producer = SharedProducer::builder(broker.bootstrap_servers()).build().unwrap();
    for value in values {
        block_on(
            producer.send(Record::new(topic, *value).with_partition(0).with_header("own", "kept")),
        )
        .unwrap();
    }
}

/// The records of a topic's first partition; none if it does not exist.
pub fn read(broker: &TestBroker, topic: &str, isolation: IsolationLevel) -> Vec<ConsumerRecord> {
    let partition = TopicPartition { topic: topic.to_owned(), partition: PartitionIndex(0) };
    block_on(async {
        let mut records = Vec::new();
        if admin(broker).describe_topic(topic).await.is_ok() {
            let builder = SharedConsumer::builder(broker.bootstrap_servers()).isolation(isolation);
            let mut consumer = builder.set("auto.offset.reset", "earliest").build().unwrap();
            consumer.assign(vec![partition.clone()]).await.unwrap();
            let ends =
                consumer.list_offsets(vec![(partition.clone(), OffsetSpec::Latest)]).await.unwrap();
            let end = ends.into_iter().next().unwrap().1.unwrap().offset;
            while consumer.position(&partition).await.unwrap() < end {
                records.extend(consumer.poll(Duration::from_millis(50)).await.unwrap());
            }
        }
        records
    })
}

pub fn committed_values(broker: &TestBroker, topic: &str) -> Vec<String> {
    read(broker, topic, IsolationLevel::ReadCommitted)
        .iter()
        .map(|record| record.text().into_owned())
        .collect()
}

/// The record values that task 0 of the test source emits for these numbers.
pub fn numbers(numbers: impl IntoIterator<Item = i64>) -> Vec<String> {
    numbers.into_iter().map(|number| format!("0:{number}")).collect()
}
