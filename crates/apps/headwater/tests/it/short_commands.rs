//! The short commands that change a topic's partitions and a group's offsets, and the warnings of
//! `consume` and `doctor`.

use std::fs::File;
use std::io::Write as _;

use headwater_testkit::{TempDir, eventually};
use serde_json::{Value, json};

use crate::membership::{User, ended, succeeded};

fn start_with_records(lines: &str) -> User {
    let user = User::with_own_address();
    user.ok("start --background --data node --listen HOST:9092 --services off");
    user.ok("topics create t --config retention.ms=3d");
    produce(&user, "produce t", lines);
    user
}

fn produce(user: &User, command: &str, lines: &str) {
    let mut producer = user.spawn(command);
    producer.stdin.take().unwrap().write_all(lines.as_bytes()).unwrap();
    succeeded(producer);
}

#[test]
fn a_follower_reads_an_added_partition_and_a_recreated_topic_from_the_beginning() {
    let user = start_with_records("a\n");
    let directory = TempDir::new("follow");
    let file = File::create(directory.join("output")).unwrap();
    let follower = user.command("consume t --follow -n 4").stdout(file).spawn().unwrap();
    let output = || std::fs::read_to_string(directory.join("output")).unwrap();
    eventually(output, "a\n");

    user.ok("topics config t --partitions 2");
    user.until("topics describe t --format json", r#""partition":1"#);
    produce(&user, "produce t --partition 1", "b\n");
    eventually(output, "a\nb\n");

    user.ok("topics delete t");
    user.ok("topics create t");
    produce(&user, "produce t", "c\nd\n");
    eventually(output, "a\nb\nc\nd\n");
    assert!(succeeded(follower).contains("Reading continues at offset 0."));
}

#[test]
fn a_group_is_reset_in_all_partitions_and_only_with_execute() {
    let user = start_with_records("a\nb\n");
    assert!(user.ok("topics config t").contains("259200000"));
    assert_eq!(user.ok("consume t --group g"), "a\nb\n");
    user.ok("topics config t --partitions 2");
    user.until("topics describe t --format json", r#""partition":1"#);

    assert!(user.ok("groups reset g --to earliest").contains("Nothing was changed"));
    assert_eq!(user.ok("consume t --group g"), "");

    let plan = user.ok("groups reset g --to 1h --execute --format json");
    let expected = json!([
        {"topic": "t", "partition": 0, "old": 2, "new": 0},
        {"topic": "t", "partition": 1, "old": null, "new": 0},
    ]);
    assert_eq!(serde_json::from_str::<Value>(&plan).unwrap(), expected);
    assert_eq!(user.ok("consume t --group g"), "a\nb\n");

    user.refused("groups reset g --to-offset 1 --execute", "t-1 has the offsets 0 to 0");
    for position in ["--partition 0 --to-offset 1", "--shift-by -1"] {
        user.ok(&format!("groups reset g {position} --execute"));
        assert_eq!(user.ok("consume t --group g"), "b\n");
    }
}

#[test]
fn an_empty_result_names_what_was_not_seen() {
    let user = start_with_records("{\"total\":5}\n");
    assert!(user.ok("consume t --filter value.totl>1").contains("has the fields total"));
    assert_eq!(user.ok("consume t --filter value.total>1"), "{\"total\":5}\n");

    let doctor = user.spawn("doctor --interval-s 0 --services-url http://HOST:9021");
    let (is_ok, output) = ended(doctor);
    assert!(!is_ok && output.contains("give no report"), "{output}");
}

#[test]
fn bytes_that_cannot_be_omitted_without_a_registry_cause_a_warning() {
    let user = start_with_records("plain\n\0\0\0\0\x01private\n");
    let warns = |command| user.ok(command).contains("shown with all their bytes");

    assert!(warns("consume t --format json --omit-bytes"));
    assert!(!warns("consume t --format json --omit-bytes -n 1"));
    user.refused("consume t --omit-bytes", "needs --format json");
}

#[test]
fn doctor_finds_a_group_that_never_commits() {
    let user = start_with_records("a\nb\n");
    let mut consumer = user.spawn(
        "kafka-console-consumer --bootstrap-server HOST:9092 --topic t --group g --from-beginning \
         --consumer-property enable.auto.commit=false",
    );
    user.until("groups g --format json", "maxLag");

    let doctors = ["doctor --interval-s 10", "doctor --interval-s 10 --strict"];
    let [(passes, advice), (is_ok, output)] = doctors.map(|line| user.spawn(line)).map(ended);
    consumer.kill().unwrap();
    consumer.wait().unwrap();

    assert!(passes && advice.contains("Its lag may be up to 2 records."), "{advice}");
    assert!(!is_ok && output.contains("Its lag may be up to 2 records."), "{output}");
}
