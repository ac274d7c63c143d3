//! Every writer of record files with every reader, between two clusters whose registries give the
//! same ids to different schemas. The target must read the records that the source was given.

mod everyday_tasks;
mod generator;
mod random_records;
mod saved_files;

use std::fs::File;
use std::io::Write as _;

use headwater_testkit::http;
use serde_json::{Value, json};

use crate::membership::{User, ended};

const PARTITIONS: usize = 3;
const READERS: [Reader; 3] = [Reader::Pipe, Reader::File, Reader::Console];

#[derive(Clone, Copy, Debug)]
enum Reader {
    Pipe,
    File,
    Console,
}

struct Cluster(User);

impl Cluster {
    fn start() -> Self {
        let user = User::with_own_address();
        user.ok("start --background --data node --listen HOST:9092 --services HOST:9021");
        Self(user)
    }

    fn http(&self, method: &str, path: &str, body: &str) -> (bool, String) {
        let url = format!("http://{}:9021{path}", self.0.host);
        let kind = if path.contains("/import") { "octet-stream" } else { "json" };
        let response =
            http::request(method, &url, &[format!("Content-Type: application/{kind}")], body);
        (response.status == 200, response.body)
    }

    fn register(&self, subject: &str, schema: &Value) -> Value {
        let path = format!("/registry/subjects/{subject}/versions");
        let (is_ok, body) = self.http("POST", &path, &schema.to_string());
        assert!(is_ok, "{schema}: {body}");
        serde_json::from_str(&body).unwrap()
    }

    fn create(&self, topic: &str) {
        self.0.ok(&format!("topics create {topic} --partitions {PARTITIONS}"));
    }

    fn pipe(&self, command: &str, text: &str) -> (bool, String) {
        let mut child = self.0.spawn(command);
        // A refusal may come before all input is read.
        _ = child.stdin.take().unwrap().write_all(text.as_bytes());
        ended(child)
    }

    fn produce(&self, arguments: &str, text: &str) {
        let (is_ok, output) = self.pipe(&format!("produce {arguments}"), text);
        assert!(is_ok, "{output}");
    }

    fn import(&self, reader: Reader, topic: &str, text: &str) -> (bool, String) {
        let command = format!("produce {topic} --input-format export");
        match reader {
            Reader::Pipe => self.pipe(&command, text),
            Reader::File => {
                let path = self.0.folder.path().join("export.jsonl");
                std::fs::write(&path, text).unwrap();
                ended(self.0.command(&command).stdin(File::open(path).unwrap()).spawn().unwrap())
            }
            Reader::Console => self.http("POST", &format!("/api/topics/{topic}/import"), text),
        }
    }

    /// The output of `consume`, and the console's download.
    fn exports(&self, topic: &str) -> [String; 2] {
        let download = self.http("GET", &format!("/api/topics/{topic}/download?format=jsonl"), "");
        [self.0.ok(&format!("consume {topic} --format json")), download.1]
    }

    /// The partition, key and value of each record, as readers decode them.
    fn decoded(&self, topic: &str) -> Vec<Value> {
        let output = self.0.ok(&format!("consume {topic} --format json --omit-bytes"));
        let mut lines = Vec::from_iter(output.lines().map(|line| {
            serde_json::from_str::<Value>(line).unwrap_or_else(|_| panic!("{topic}: {output}"))
        }));
        lines.sort_by_key(|line| line["partition"].as_i64());
        lines.iter().map(|it| json!([it["partition"], it["key"], it["value"]])).collect()
    }

    fn latest_schema(&self, subject: &str) -> Value {
        let (_, body) =
            self.http("GET", &format!("/registry/subjects/{subject}/versions/latest"), "");
        serde_json::from_str::<Value>(&body).unwrap()["schema"].take()
    }
}

#[test]
fn an_import_checks_the_target_before_its_first_write() {
    let source = Cluster::start();
    let target = Cluster::start();

    let money =
        json!({"type": "record", "name": "Money", "fields": [{"name": "cents", "type": "int"}]});
    let pay =
        json!({"type": "record", "name": "Pay", "fields": [{"name": "sum", "type": "Money"}]});
    let reference = json!({"name": "Money", "subject": "money", "version": 1});
    source.register("money", &json!({"schema": money.to_string()}));
    source.register("pay-value", &json!({"schema": pay.to_string(), "references": [reference]}));
    source.create("pay");
    source.produce("pay -p 0 --key-separator =", "k=text");
    source.produce("pay -p 0 --schema pay-value", r#"{"sum":{"cents":5}}"#);
    let [export, _] = source.exports("pay");

    target.0.ok("topics create narrow:2 wide:6 taken:3");
    target.register("taken-value", &json!({"schema": "\"string\""}));
    for (reader, topic, cause) in [
        (Reader::Pipe, "narrow", "no partition 2"),
        (Reader::File, "taken", "incompatible with the subject taken-value"),
        (Reader::Console, "taken", "incompatible with the subject taken-value"),
    ] {
        let (is_ok, output) = target.import(reader, topic, &export);
        assert!(!is_ok && output.contains(cause), "{output}");
        assert_eq!(target.decoded(topic), [] as [Value; 0]);
    }

    let (is_ok, output) = target.import(Reader::File, "new", &export);
    assert!(is_ok && output.contains("Created topic new with 3 partitions"), "{output}");
    assert!(output.contains("the new topic new gets the default retention"), "{output}");
    assert_eq!(target.decoded("new"), source.decoded("pay"));

    let (is_ok, output) = target.import(Reader::Pipe, "wide", &export);
    assert!(is_ok && output.contains("go to other partitions"), "{output}");

    target.produce("taken --input-format export --keep-schema-ids", &export);
    let bytes = |cluster: &Cluster, topic| cluster.0.ok(&format!("consume {topic} --raw"));
    assert_eq!(bytes(&target, "taken"), bytes(&source, "pay"));
}

#[test]
fn the_schema_of_a_late_record_is_registered_before_the_first_write() {
    let source = Cluster::start();
    let target = Cluster::start();

    source.create("t");
    for name in ["early", "late"] {
        let fields = [json!({"name": name, "type": "int"})];
        let schema = json!({"type": "record", "name": name, "fields": fields});
        source.register(name, &json!({"schema": schema.to_string()}));
        source
            .produce(&format!("t -p 0 --schema {name}"), &format!("{{\"{name}\":1}}\n").repeat(3));
    }
    let [export, _] = source.exports("t");

    // The check cannot foresee this refusal.
    let set_mode = |mode: &str| {
        let body = json!({"mode": mode}).to_string();
        assert!(target.http("PUT", "/registry/mode/late", &body).0);
    };
    set_mode("READONLY");
    let (is_ok, output) = target.import(Reader::File, "t", &export);
    assert!(!is_ok && output.contains("line 4") && output.contains("Nothing was"), "{output}");
    assert_eq!(target.decoded("t"), [] as [Value; 0]);

    set_mode("READWRITE");
    let (is_ok, output) = target.import(Reader::File, "t", &export);
    assert!(is_ok, "{output}");
    assert_eq!(target.decoded("t"), source.decoded("t"));
}

#[test]
fn an_import_refuses_records_that_retention_would_delete() {
    let cluster = Cluster::start();
    let lines = [0, 20].map(|days| {
        let timestamp = crate::client::now_ms() - days * 86_400_000;
        let record = json!({
            "partition": 0, "offset": days, "timestamp": timestamp, "key": null, "value": "v",
            "headers": [],
        });
        format!("{record}\n")
    });
    let export = lines.concat();
    cluster.0.ok("topics create t");
    cluster.0.ok("topics create kept -c retention.ms=-1");

    for reader in READERS {
        let (is_ok, output) = cluster.import(reader, "t", &export);
        assert!(!is_ok && output.contains("older than the topic's retention.ms"), "{output}");
        assert_eq!(cluster.decoded("t").len(), 0, "{reader:?}");

        let (is_ok, output) = cluster.import(reader, "kept", &export);
        assert!(is_ok && !output.contains("retention"), "{output}");
    }
    assert_eq!(cluster.decoded("kept").len(), 6);

    let (is_ok, preview) = cluster.http("POST", "/api/topics/t/import?validate_only=true", &export);
    assert!(is_ok && preview.contains("use new timestamps"), "{preview}");
    assert!(cluster.http("POST", "/api/topics/t/import?new_timestamps=true", &export).0);
    cluster.produce("t --input-format export --allow-expired", &export);
    assert_eq!(cluster.decoded("t").len(), 4);
}

#[test]
fn an_import_refuses_more_than_the_size_limit_keeps() {
    let cluster = Cluster::start();
    let line = |partition| {
        let record = json!({
            "partition": partition, "offset": 0, "timestamp": crate::client::now_ms(), "key": null,
            "value": "v".repeat(400_000), "headers": [],
        });
        format!("{record}\n")
    };
    cluster.0.ok("topics create t:2 -c retention.bytes=1000 -c segment.bytes=1048576");

    let (is_ok, output) = cluster.import(Reader::File, "t", &[0, 0, 0].map(line).concat());
    assert!(!is_ok && output.contains("exceed the topic's retention.bytes"), "{output}");
    assert!(output.contains("Nothing was written"), "{output}");

    let (is_ok, output) = cluster.import(Reader::File, "t", &[0, 0, 1].map(line).concat());
    assert!(is_ok, "{output}");
}

#[test]
fn a_refused_import_names_the_settings_that_its_new_topic_lacks() {
    let cluster = Cluster::start();
    let record = json!({
        "partition": 0, "offset": 0, "timestamp": 1, "key": null, "value": "v", "headers": [],
        "partitionCount": 1,
        "settings": {"retention.ms": "86400000", "message.timestamp.type": "LogAppendTime"},
    });

    let (is_ok, output) = cluster.import(Reader::File, "new", &record.to_string());
    assert!(!is_ok && output.contains("topics config new retention.ms=-1"), "{output}");
    assert!(output.contains("set message.timestamp.type=LogAppendTime"), "{output}");
    assert_eq!(cluster.decoded("new"), [] as [Value; 0]);
}

#[test]
fn the_first_export_with_schemas_stays_readable() {
    let target = Cluster::start();
    target.register("a-value", &json!({"schema": "\"int\""}));
    target.register("b-value", &json!({"schema": "\"string\""}));

    let export = include_str!("../../released/4d22dbf/export.jsonl");
    target.produce("pay --input-format export --new-timestamps", export);

    let expected = [
        json!([1, "a", {"payer": "acme", "cents": 1250}]),
        json!([1, "b", {"payer": "bolt", "cents": 7}]),
    ];
    assert_eq!(target.decoded("pay"), expected);
}

#[test]
fn an_id_that_may_be_of_an_unrelated_json_schema_gets_a_warning() {
    let cluster = Cluster::start();
    cluster.register("t-value", &json!({"schemaType": "JSON", "schema": r#"{"type":"object"}"#}));
    cluster.produce("t --schema t-value", r#"{"n":1}"#);

    let mut line: Value = serde_json::from_str(&cluster.exports("t")[0]).unwrap();
    line.as_object_mut().unwrap().remove("schemas");
    cluster.create("other");

    for reader in READERS {
        for (topic, has_warning) in [("t", false), ("other", true)] {
            let (is_ok, output) = cluster.import(reader, topic, &line.to_string());
            assert!(is_ok, "{output}");
            assert_eq!(output.contains("unrelated JSON Schema"), has_warning, "{output}");
        }
    }
}

#[test]
fn a_binary_long_that_looks_like_a_schema_id_keeps_its_bytes() {
    let source = Cluster::start();
    let target = Cluster::start();
    source.register("other-value", &json!({"schema": "\"string\""}));
    target.register("other-value", &json!({"schema": "\"int\""}));

    // The number 17,064,290 is also the schema id 1 and the Avro string "ab".
    let long = "\0\0\0\0\x01\x04ab";
    source.create("counts");
    source.produce("counts --key-separator =", &format!("{long}={long}"));

    for (writer, export) in source.exports("counts").iter().enumerate() {
        for (index, reader) in READERS.into_iter().enumerate() {
            let copy = format!("counts-{writer}-{index}");
            target.create(&copy);

            let (is_ok, output) = target.import(reader, &copy, export);
            assert!(is_ok && output.contains("may be a binary long"), "{copy}: {output}");
            let bytes = target.0.ok(&format!("consume {copy} --keys --raw"));
            assert_eq!(bytes, format!("{long}\t{long}\n"), "{copy}");
        }
    }
}

#[test]
fn an_export_that_cannot_restore_its_records_is_refused_or_gets_a_warning() {
    let source = Cluster::start();
    let target = Cluster::start();
    source.register("t-value", &json!({"schema": "[\"int\"]"}));
    source.create("t");
    source.produce("t --schema t-value", "5");

    let csv = source.http("GET", "/api/topics/t/download?format=csv", "").1;
    let as_hex = source.http("GET", "/api/topics/t/download?format=jsonl&value_format=hex", "").1;
    let undecoded = ["without being decoded"; 2];

    // The expected text from `produce`, and from the console, which detects the format.
    for (writer, (export, [of_produce, of_console])) in [
        (source.0.ok("consume t --format json --raw"), undecoded),
        (as_hex, undecoded),
        (source.0.ok("consume t --format json --omit-bytes"), ["select its schema"; 2]),
        (csv, ["this is not JSON", "Only a JSON Lines download restores records"]),
    ]
    .into_iter()
    .enumerate()
    {
        let copy = format!("copy-{writer}");
        target.create(&copy);
        for (reader, expected) in READERS.into_iter().zip([of_produce, of_produce, of_console]) {
            let (_, output) = target.import(reader, &copy, &export);
            assert!(output.contains(expected), "writer {writer}, {reader:?}: {output}");
        }
    }
}

#[test]
fn json_without_its_bytes_gets_a_warning_where_it_has_two_readings() {
    let cluster = Cluster::start();
    let protobuf = "syntax = 'proto3'; message A { int32 n = 1; } message B { int32 n = 1; }";
    cluster.register("p-value", &json!({"schemaType": "PROTOBUF", "schema": protobuf}));
    cluster.register("u-value", &json!({"schema": r#"["null", "int"]"#}));
    cluster.produce("p --schema p-value --message B", r#"{"n":1}"#);
    cluster.produce("u --schema u-value", "null");

    for (topic, warning) in [("p", "become the selected message"), ("u", "becomes a tombstone")] {
        let export = cluster.0.ok(&format!("consume {topic} --format json --omit-bytes"));
        let command = format!("produce {topic} --input-format export --schema {topic}-value");
        let (is_ok, output) = cluster.pipe(&command, &export);
        assert!(is_ok && output.contains(warning), "{output}");
    }
}

#[test]
fn decoded_text_gets_a_warning_for_its_tombstones() {
    let cluster = Cluster::start();
    cluster.produce("t", "kept");
    assert_eq!(cluster.0.ok("consume t --decode"), "kept\n");

    let tombstone = json!({
        "topic": "t", "partition": 0, "offset": 0, "timestamp": -1, "key": "k", "value": null,
        "headers": [],
    });
    cluster.produce("t --input-format export", &tombstone.to_string());
    let output = cluster.0.ok("consume t --decode");
    assert!(output.starts_with("kept\n\nWarning: tombstones"), "{output}");
}

#[test]
fn a_topic_with_fewer_partitions_takes_an_export_only_if_all_its_records_fit() {
    let cluster = Cluster::start();
    cluster.0.ok("topics create two:2 piped:1 filed:1");
    cluster.produce("two -p 0 --key-separator =", "k=a\nl=b");
    let fitting = cluster.0.ok("consume two --format json");
    cluster.produce("two -p 1", "c");
    let all = fitting.clone() + &cluster.0.ok("consume two -p 1 --format json");

    for (reader, topic) in [(Reader::Pipe, "piped"), (Reader::File, "filed")] {
        let (is_ok, output) = cluster.import(reader, topic, &all);
        assert!(!is_ok && output.contains("Nothing was written"), "{output}");

        let (is_ok, output) = cluster.import(reader, topic, &fitting);
        assert!(is_ok && !output.contains("Warning"), "{output}");
        assert_eq!(cluster.0.ok(&format!("consume {topic}")), "a\nb\n");
    }
}

#[test]
fn a_flag_decides_whether_a_cell_has_hexadecimal_digits() {
    let cluster = Cluster::start();
    let avro = json!({"type": "record", "name": "R", "fields": [{"name": "b", "type": "bytes"}]});
    let protobuf = r#"syntax = "proto3"; message R { bytes b = 1; }"#;

    for (topic, schema, decoded) in [
        ("avro", json!({"schema": avro.to_string()}), "ABC"),
        ("proto", json!({"schema": protobuf, "schemaType": "PROTOBUF"}), "QUJD"),
    ] {
        cluster.register(&format!("{topic}-value"), &schema);
        for flag in ["", " --hex-cells bytes", " --hex-cells text"] {
            let command =
                format!("produce {topic} --schema {topic}-value --input-format csv{flag}");
            let (is_ok, output) = cluster.pipe(&command, "b\n0x414243\n");
            assert!(is_ok && output.contains("--hex-cells text") == flag.is_empty(), "{output}");
        }

        let expected = [decoded, decoded, "0x414243"].map(|it| format!("{}\n", json!({"b": it})));
        assert_eq!(cluster.0.ok(&format!("consume {topic} --decode")), expected.concat());
    }
}
