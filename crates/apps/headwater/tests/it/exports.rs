//! Every writer of record files with every reader, between two clusters whose registries give the
//! same ids to different schemas. The target must read the records that the source was given.

use std::fs::File;
use std::io::Write as _;

use headwater_testkit::{Random, http, seeds};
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
        let kind = if path.ends_with("/import") { "octet-stream" } else { "json" };
        let response =
            http::request(method, &url, &[format!("Content-Type: application/{kind}")], body);
        (response.status == 200, response.body)
    }

    fn register(&self, subject: &str, schema: &Value) {
        let path = format!("/registry/subjects/{subject}/versions");
        let (is_ok, body) = self.http("POST", &path, &schema.to_string());
        assert!(is_ok, "{body}");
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

/// A schema whose fields are strings and integers in turn. Only the first is required, so a schema
/// with more fields is compatible.
fn schema(kind: &str, names: &[String]) -> Value {
    let is_text = |index: usize| index.is_multiple_of(2);
    let fields = names.iter().enumerate();

    let text = match kind {
        "AVRO" => {
            let field = |(index, name)| match is_text(index) {
                true => json!({"name": name, "type": "string", "default": ""}),
                false => json!({"name": name, "type": "int", "default": 0}),
            };
            json!({"type": "record", "name": "R", "fields": Vec::from_iter(fields.map(field))})
                .to_string()
        }
        "JSON" => {
            let field = |(index, name): (usize, &String)| {
                (name.clone(), json!({"type": if is_text(index) { "string" } else { "integer" }}))
            };
            let properties = serde_json::Map::from_iter(fields.map(field));
            json!({"type": "object", "properties": properties, "additionalProperties": false})
                .to_string()
        }
        _ => {
            let field = |(index, name)| {
                format!(
                    "{} {name} = {};",
                    if is_text(index) { "string" } else { "int32" },
                    index + 1
                )
            };
            let body = String::from_iter(fields.map(field));
            format!("syntax = \"proto3\"; message First {{ {body} }} message R {{ {body} }}")
        }
    };
    json!({"schemaType": kind, "schema": text})
}

fn random_names(random: &mut Random, prefix: &str) -> Vec<String> {
    (0..3 + random.below(3)).map(|index| format!("{prefix}{index}x{}", random.below(100))).collect()
}

/// Writes keyed records of two schema versions and a tombstone, and returns them as JSON. The newer
/// version is in the lower partition, so that an export may begin with it.
fn fill(
    source: &Cluster,
    topic: &str,
    kind: &str,
    random: &mut Random,
) -> (Vec<Value>, [Value; 2]) {
    let names = random_names(random, "a");
    let message = if kind == "PROTOBUF" { " --message R" } else { "" };
    source.create(topic);
    source.register(&format!("{topic}-key"), &json!({"schema": "\"long\""}));

    let mut records = Vec::new();
    let versions = [(1, &names[..2]), (0, &names[..])].map(|(partition, names)| {
        let version = schema(kind, names);
        source.register(&format!("{topic}-value"), &version);

        let member = |(index, name): (usize, &String)| {
            let number = 1 + random.below(1000);
            (name.clone(), if index % 2 == 0 { json!(format!("é{number}")) } else { json!(number) })
        };
        let value = Value::Object(names.iter().enumerate().map(member).collect());
        let schemas = format!("--schema {topic}-value --key-schema {topic}-key{message}");
        source.produce(
            &format!("{topic} -p {partition} {schemas} --key-separator ="),
            &format!("7={value}"),
        );

        records.insert(0, json!([partition, 7, value]));
        version
    });

    let tombstone = json!({
        "topic": topic, "partition": 2, "offset": 0, "timestamp": -1, "key": "k", "value": null,
        "headers": [],
    });
    source.produce(&format!("{topic} --input-format export"), &tombstone.to_string());
    records.push(json!([2, "k", null]));
    (records, versions)
}

/// Removes the members that release 0.2.0 did not write. They follow all others in a line, except
/// for the labels in the output of `consume`, which mean nothing without definitions.
fn without_schemas(export: &str) -> String {
    let cut = |line: &str| {
        let end = line.find(r#","partitionCount""#).or(line.find(r#","partition_count""#));
        format!("{}}}\n", &line[..end.unwrap()])
    };
    export.lines().map(cut).collect()
}

#[test]
fn every_export_gives_every_reader_the_same_records_or_is_refused() {
    let source = Cluster::start();
    let target = Cluster::start();

    for seed in seeds(3) {
        let mut random = Random::new(seed);
        let kind = ["AVRO", "PROTOBUF", "JSON"][seed as usize % 3];
        let topic = format!("t{seed}");
        let (expected, versions) = fill(&source, &topic, kind, &mut random);
        assert_eq!(source.decoded(&topic), expected, "seed {seed}");

        // These schemas read the same bytes without an error.
        for other in 0..3 {
            let decoy = schema(kind, &random_names(&mut random, "z")[..2]);
            target.register(&format!("decoy{seed}x{other}-value"), &decoy);
        }

        for (writer, export) in source.exports(&topic).iter().enumerate() {
            for (index, reader) in READERS.into_iter().enumerate() {
                let case = format!("seed {seed}, writer {writer}, {reader:?}");
                let copy = format!("{topic}-{writer}-{index}");
                target.create(&copy);

                // One reader of each export first gets it without its schemas.
                let is_old = index == (seed as usize + writer) % READERS.len();
                let text = if is_old { without_schemas(export) } else { export.clone() };
                if is_old {
                    let (is_ok, output) = target.import(reader, &copy, &text);
                    assert!(!is_ok && output.contains("register the schema"), "{case}: {output}");

                    // A pipe may have delivered the tombstone before the refusal.
                    target.0.ok(&format!("topics delete {copy}"));
                    target.create(&copy);
                    target.register(&format!("{copy}-key"), &json!({"schema": "\"long\""}));
                    versions.iter().for_each(|it| target.register(&format!("{copy}-value"), it));
                }

                let (is_ok, output) = target.import(reader, &copy, &text);
                assert!(is_ok, "{case}: {output}");
                assert_eq!(target.decoded(&copy), expected, "{case}");
                assert_eq!(
                    target.latest_schema(&format!("{copy}-value")),
                    source.latest_schema(&format!("{topic}-value")),
                    "{case}"
                );
            }
        }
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
    assert_eq!(target.decoded("new"), source.decoded("pay"));

    let (is_ok, output) = target.import(Reader::Pipe, "wide", &export);
    assert!(is_ok && output.contains("go to other partitions"), "{output}");

    target.produce("taken --input-format export --keep-schema-ids", &export);
    let bytes = |cluster: &Cluster, topic| cluster.0.ok(&format!("consume {topic} --raw"));
    assert_eq!(bytes(&target, "taken"), bytes(&source, "pay"));
}

#[test]
fn the_first_export_with_schemas_stays_readable() {
    let target = Cluster::start();
    target.register("a-value", &json!({"schema": "\"int\""}));
    target.register("b-value", &json!({"schema": "\"string\""}));

    let export = include_str!("../released/4d22dbf/export.jsonl");
    target.produce("pay --input-format export --new-timestamps", export);

    let expected = [
        json!([1, "a", {"payer": "acme", "cents": 1250}]),
        json!([1, "b", {"payer": "bolt", "cents": 7}]),
    ];
    assert_eq!(target.decoded("pay"), expected);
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
