//! Tests `headwater start --tiered-storage`, and that the `__remote_log_metadata` topic is
//! protected against unsafe changes.

use crate::membership::{User, says};

const START: &str = "start --background --services off --override \
                     remote.log.manager.task.interval.ms=100 --override \
                     rlmm.config.remote.log.metadata.topic.num.partitions=1";
const METADATA: &str = "__remote_log_metadata";
const SERVER: &str = "--bootstrap-server HOST:9092";

/// Creates the topic `t` with one record that is only in remote storage.
fn create_tiered_topic(user: &User) {
    user.ok(&format!(
        "kafka-topics {SERVER} --create --topic t --config remote.storage.enable=true --config \
         local.retention.ms=1"
    ));
    user.produce("t", "old");
    user.until(&format!("kafka-get-offsets {SERVER} --topic t --time earliest-local"), "t:0:1");
}

#[test]
fn the_location_is_stored_and_the_metadata_topic_is_protected() {
    let user = User::with_own_address();
    let start = format!("{START} --data one --listen HOST:9092");
    user.refused(&format!("{start} --tiered-storage one/store"), "outside the data directory");
    user.ok(&format!("{start} --tiered-storage store"));
    user.refused(&format!("topics create {METADATA}"), "Brokers create");
    create_tiered_topic(&user);
    let deletion = format!(
        r#"{{"version":1,"partitions":[{{"topic":"{METADATA}","partition":0,"offset":1}}]}}"#
    );
    std::fs::write(user.folder.path().join("deletion"), deletion).unwrap();
    user.until(
        &format!("kafka-delete-records {SERVER} --offset-json-file deletion"),
        "InvalidTopicException",
    );
    for (command, reason) in [
        ("kafka-topics --delete", "lists the remote segments"),
        ("kafka-topics --alter --partitions 2", "Cannot add partitions"),
        ("kafka-configs --alter --add-config retention.ms=1", "shorten its retention"),
        (
            "kafka-configs --alter --add-config remote.storage.enable=true",
            "cannot use remote log storage",
        ),
    ] {
        user.refused(&format!("{command} {SERVER} --topic {METADATA}"), reason);
    }
    user.refused(
        &format!("kafka-configs {SERVER} --alter --topic t --delete-config remote.storage.enable"),
        "without deleting remote data",
    );
    says(
        &user.ok(&format!("kafka-configs {SERVER} --describe --all --broker 1")),
        &["rsm.config.storage.root=null sensitive=true"],
    );
    user.ok("stop");

    user.refused(
        &format!("{start} --tiered-storage other"),
        "the remote segments of this cluster are in",
    );
    user.refused(&format!("{start} --override rsm.config.storage.root=other"), "conflicts with");
    user.ok(&start);
    says(&user.ok("consume t"), &["old"]);
    user.ok("stop");

    std::fs::remove_file(user.folder.path().join("one/.headwater_tiered")).unwrap();
    user.refused(&start, "--tiered-storage LOCATION");
}

#[test]
fn joining_nodes_inherit_the_location_and_replicate_the_metadata_topic() {
    let user = User::with_own_address();
    user.ok(&format!("{START} --data one --listen HOST:9092 --tiered-storage store"));
    create_tiered_topic(&user);
    let join = format!("{START} --join HOST:9092");
    user.refused(
        &format!("{join} --data two --listen HOST:9093 --tiered-storage other"),
        "the remote segments",
    );
    let output = user.ok(&format!("{join} --data two --listen HOST:9093"));
    assert!(!output.contains("has no effect"), "{output}");
    user.ok(&format!("{join} --data three --listen HOST:9094"));
    let described = user.until(
        &format!("kafka-topics {SERVER} --describe --topic {METADATA}"),
        "min.insync.replicas=2",
    );
    says(&described, &["ReplicationFactor: 3"]);
    user.ok("stop 9092");
    says(&user.ok("consume t"), &["old"]);
}

#[test]
fn consume_waits_for_a_slow_download() {
    let user = User::with_own_address();
    // At this rate, the batch of 71 bytes takes five seconds.
    let rate = "--override remote.log.manager.fetch.max.bytes.per.second=14";
    user.ok(&format!("{START} --data one --listen HOST:9092 --tiered-storage store {rate}"));
    create_tiered_topic(&user);
    says(&user.ok("consume t"), &["old"]);
}

#[test]
fn the_remote_segments_of_the_first_format_are_read() {
    let user = User::with_own_address();
    let archive = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released/7dc6d3f/tiered.tar.zst");
    crate::released::unpack(archive.as_ref(), user.folder.path());
    let file = user.folder.path().join("one/.headwater_tiered");
    let stored = std::fs::read_to_string(&file).unwrap();
    std::fs::write(file, stored.replace("DIRECTORY", user.folder.path().to_str().unwrap()))
        .unwrap();
    user.ok(&format!("{START} --data one --listen HOST:9092"));
    says(&user.ok("consume t"), &["a\nb\nc\n"]);
    says(&user.ok("tiered verify store --deep"), &["2 remote segments"]);
}

#[test]
fn a_tiered_topic_of_a_release_is_continued() {
    continue_tiered_topic("e435415/tiered");
    continue_tiered_topic("b3ce84b/tiered");
    continue_tiered_topic("2863c89/tiered");
    continue_tiered_topic("282f09e/tiered");
}

/// The release stored the numbers 1 to 4000 with 1000 digits each, and was killed when the first
/// 3000 were only in remote storage.
fn continue_tiered_topic(archive: &str) {
    let user = crate::released_input::user_with(archive);

    // A node stores the absolute path of its store.
    let folder = user.folder.path().join("tiered");
    let file = folder.join("node/.headwater_tiered");
    let location = format!("location={}", folder.join("store").display());
    let stored = std::fs::read_to_string(&file).unwrap();
    std::fs::write(file, stored.replace("location=store", &location)).unwrap();
    user.ok("start --background --services off --data tiered/node --listen HOST:9092 --override \
             remote.log.manager.task.interval.ms=100 --override log.initial.task.delay.ms=0 \
             --override log.retention.check.interval.ms=100");

    let values: Vec<_> = (1..=7000).map(|number| format!("{number:01000}")).collect();
    user.produce("events", &values[4000..].join("\n"));
    headwater_testkit::wait_until("new records are only in remote storage", || {
        let start =
            user.ok(&format!("kafka-get-offsets {SERVER} --topic events --time earliest-local"));
        start.trim().strip_prefix("events:0:").unwrap().parse::<i64>().unwrap() > 5500
    });

    let output = user.spawn("consume events").wait_with_output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let found = String::from_utf8(output.stdout).unwrap();
    assert_eq!(found.lines().count(), values.len());
    assert_eq!(found.lines().zip(&values).position(|(found, value)| found != value), None);
    user.ok("tiered verify tiered/store --deep");
}
