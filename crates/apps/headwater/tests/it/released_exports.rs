//! Upgrade tests: the record files that release 0.2.0 exported are imported without a change.

use std::io::Write as _;
use std::process::Child;

use headwater_client::Record;
use headwater_testkit::http;
use serde_json::{Value, json};

use crate::membership::{User, ended, succeeded};
use crate::released_input::{committed_input, read_topic, user_with};

/// The topics with a schema and their schema files, in the order of the schema ids.
const SCHEMAS: [(&str, &str); 3] =
    [("avro", "avro.avsc"), ("protobuf", "protobuf.proto"), ("json", "json.json")];
/// The number of partitions of the exported topic `mixed`, and of every topic that a test creates.
const PARTITIONS: i32 = 3;

/// The exported files, and a new node that has their schemas.
struct Exports(User);

impl Exports {
    fn start() -> Self {
        let user = user_with("e435415/exports");
        user.ok("start --background --data node --listen HOST:9092 --services HOST:9021 \
                 --override log.retention.ms=-1");
        for (topic, file) in SCHEMAS {
            user.ok(&format!("schemas register {topic}-value {file}"));
        }
        Self(user)
    }

    fn file(&self, name: &str) -> String {
        std::fs::read_to_string(self.0.folder.path().join(name)).unwrap()
    }

    fn create(&self, topic: &str) {
        self.0.ok(&format!("topics create {topic} --partitions {PARTITIONS}"));
    }

    /// Creates a topic, and starts `headwater produce` with `text` as its input.
    fn produce(&self, topic: &str, options: &str, text: &str) -> Child {
        self.create(topic);
        let mut producer = self.0.spawn(&format!("produce {topic} {options}"));
        producer.stdin.take().unwrap().write_all(text.as_bytes()).unwrap();
        producer
    }

    /// Creates a topic, and imports `text` with the console.
    fn upload(&self, topic: &str, text: &str) {
        self.create(topic);
        let url = format!("http://{}:9021/api/topics/{topic}/import", self.0.host);
        let headers = ["Content-Type: application/octet-stream".to_owned()];
        let response = http::request("POST", &url, &headers, text);
        assert_eq!(response.status, 200, "{response:?}");
    }

    /// The input of an exported topic, by partition and without the topic's name.
    fn input(&self, topic: &str) -> Vec<Record> {
        let mut records = committed_input(&self.0);
        records.retain(|(_, record)| record.topic == topic);
        records.sort_by_key(|(offset, record)| (record.partition, *offset));
        assert!(!records.is_empty(), "{topic} has no input");
        without_topic_and_offset(records)
    }

    fn imported(&self, topic: &str) -> Vec<Record> {
        without_topic_and_offset(read_topic(&format!("{}:9092", self.0.host), topic, PARTITIONS))
    }
}

fn without_topic_and_offset(records: Vec<(i64, Record)>) -> Vec<Record> {
    records.into_iter().map(|(_, record)| Record { topic: String::new(), ..record }).collect()
}

fn values(records: Vec<Record>) -> Vec<Vec<u8>> {
    records.into_iter().map(|record| record.value.unwrap()).collect()
}

#[test]
fn an_export_restores_its_records_through_produce_and_the_console() {
    let exports = Exports::start();
    let expected = exports.input("mixed");

    for name in ["consume", "consume-raw", "download"] {
        let text = exports.file(&format!("{name}.jsonl"));
        succeeded(exports.produce(name, "--input-format export", &text));
        assert_eq!(exports.imported(name), expected, "{name}");

        let topic = format!("uploaded-{name}");
        exports.upload(&topic, &text);
        assert_eq!(exports.imported(&topic), expected, "{topic}");
    }
}

#[test]
fn the_checksums_of_an_export_detect_an_edit() {
    const ORIGINAL: &str = r#""value":{"count":"7""#;
    let exports = Exports::start();

    for name in ["consume", "download"] {
        let text = exports.file(&format!("{name}.jsonl"));
        let line = text.lines().find(|line| line.contains(ORIGINAL)).unwrap();
        let edited = line.replace(ORIGINAL, r#""value":{"count":"8""#);

        let refused = format!("refused-{name}");
        let (is_ok, output) = ended(exports.produce(&refused, "--input-format export", &edited));
        assert!(!is_ok && output.contains("edited"), "{output}");

        // With its schema, field 1 gets the new value and the unknown field 9 stays.
        succeeded(exports.produce(name, "--input-format export --schema protobuf-value", &edited));
        assert_eq!(values(exports.imported(name)), [b"\0\0\0\0\x02\0\x08\x08\x48\x01"]);
    }
}

#[test]
fn decoded_values_are_encoded_to_their_original_bytes() {
    let exports = Exports::start();

    for (topic, _) in SCHEMAS {
        let text = exports.file(&format!("{topic}.decoded"));
        succeeded(exports.produce(topic, &format!("--partition 0 --schema {topic}-value"), &text));
        assert_eq!(values(exports.imported(topic)), values(exports.input(topic)), "{topic}");
    }
}

#[test]
fn each_row_of_a_csv_download_becomes_an_object() {
    let exports = Exports::start();
    let text = exports.file("download.csv");
    succeeded(exports.produce("rows", "--partition 0 --input-format csv", &text));

    let row = |(offset, record): (usize, Record)| {
        json!({
            "partition": "0",
            "offset": offset.to_string(),
            "timestamp": record.timestamp.unwrap().to_string(),
            "key": String::from_utf8(record.key.unwrap()).unwrap(),
            "value": String::from_utf8(record.value.unwrap()).unwrap(),
            "headers": "",
        })
    };
    // A download begins with the newest record.
    let expected: Vec<_> = exports.input("text").into_iter().enumerate().rev().map(row).collect();

    let rows = values(exports.imported("rows"));
    let rows: Vec<Value> = rows.iter().map(|it| serde_json::from_slice(it).unwrap()).collect();
    assert_eq!(rows, expected);
}
