//! Tests the `headwater tiered` command against a running node that uses a local directory as its
//! remote storage.

use std::fs;
use std::path::{Path, PathBuf};

use headwater_testkit::wait_until;

use crate::membership::{User, says};

const SERVER: &str = "--bootstrap-server HOST:9092";
const START: &str = "start --data one --listen HOST:9092 --background --services off \
                     --tiered-storage store --override remote.log.manager.task.interval.ms=50 \
                     --override log.retention.check.interval.ms=50 --override \
                     log.initial.task.delay.ms=0 --override \
                     rlmm.config.remote.log.metadata.topic.num.partitions=1";

fn entries(directory: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<_> =
        fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()).collect();
    // Omit the nodes' markers.
    paths.retain(|path| !path.file_name().unwrap().to_str().unwrap().starts_with(".headwater-"));
    paths.sort();
    paths
}

/// Starts a node on which the first two records of the topic `orders` are only in remote storage,
/// and returns the remote storage directory.
fn with_two_remote_segments() -> (User, PathBuf) {
    let user = User::with_own_address();
    user.ok(START);
    user.ok(&format!(
        "kafka-topics {SERVER} --create --topic orders --partitions 1 --config \
         internal.segment.bytes=120 --config remote.storage.enable=true --config \
         local.retention.bytes=1"
    ));
    for value in ["first", "second", "third"] {
        user.produce("orders", value);
    }
    user.until(
        &format!("kafka-get-offsets {SERVER} --topic orders --time earliest-local"),
        "orders:0:2",
    );
    let store = user.folder.path().join("store");
    (user, store)
}

#[test]
fn verify_finds_damaged_short_missing_and_unknown_objects() {
    let (user, store) = with_two_remote_segments();
    says(&user.ok("tiered verify store --deep"), &["Checked 2 remote segments"]);
    let log = entries(&entries(&store)[0].join("0")).remove(1);
    let mut bytes = fs::read(&log).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    fs::write(&log, &bytes).unwrap();
    user.refused("tiered verify store --deep", "the batch at offset 0 is damaged");
    fs::write(&log, &bytes[..9]).unwrap();
    user.refused("tiered verify store --topic orders", "it has 9 bytes instead of");
    fs::rename(&log, log.with_file_name("other.log")).unwrap();
    user.refused("tiered verify store --format json", "missing_object");
    user.refused("tiered verify store", "other.log: the object has no metadata");

    fs::rename(log.with_file_name("other.log"), &log).unwrap();
    says(&user.ok("tiered sweep --execute"), &["No deleted topic"]);
    user.ok(&format!("kafka-topics {SERVER} --delete --topic orders"));
    wait_until("the objects and their directories are deleted", || entries(&store).is_empty());
    user.ok("tiered verify store");
}

#[test]
fn rebuild_restores_lost_metadata_and_a_missing_store_is_not_recreated() {
    let (user, store) = with_two_remote_segments();
    user.ok("stop");
    fs::remove_file(
        user.folder.path().join("one/__remote_log_metadata-0/00000000000000000000.log"),
    )
    .unwrap();
    fs::rename(&store, store.with_file_name("unmounted")).unwrap();
    user.ok(START);
    user.refused("tiered verify store", "cannot list the store");
    fs::rename(store.with_file_name("unmounted"), &store).unwrap();

    user.status("no in-sync replica has offsets 0 to");
    user.ok("cluster accept-loss __remote_log_metadata --execute");
    says(&user.ok("tiered rebuild store"), &["adds 2 segments"]);
    user.refused("tiered verify store", "orders-0: offsets 0 to 1 are neither");
    says(&user.ok("tiered rebuild store --execute"), &["Added 2 segments"]);
    user.ok("tiered verify store --deep");
    says(&user.ok("consume orders"), &["first", "second", "third"]);
}

#[test]
fn disabling_tiering_says_how_many_records_it_deletes() {
    let (user, _) = with_two_remote_segments();
    let disable =
        "topics config orders remote.storage.enable=false remote.log.delete.on.disable=true";
    says(&user.ok(disable), &["This deletes about 2 records"]);
}

fn copy_directory(user: &User, from: &str, to: &str) {
    let mut copy = std::process::Command::new("cp");
    assert!(
        copy.args(["-a", from, to]).current_dir(user.folder.path()).status().unwrap().success()
    );
}

fn await_local_start(user: &User, topic: &str, offset: i64) {
    let command = format!("kafka-get-offsets {SERVER} --topic {topic} --time earliest-local");
    user.until(&command, &format!("{topic}:0:{offset}"));
}

const NOT_OWNER: &str = "deletes no remote segments";

#[test]
fn a_copy_of_the_data_directory_deletes_nothing_and_a_moved_one_does() {
    let (user, store) = with_two_remote_segments();
    user.ok("stop");
    copy_directory(&user, "one", "rehearsal");

    // The copy starts first, so the store's marker cannot tell it from the original.
    says(&user.ok(&START.replace("--data one", "--data rehearsal")), &["tiered to"]);
    user.status(NOT_OWNER);
    user.ok(&format!("kafka-topics {SERVER} --delete --topic orders"));
    wait_until("the copy refuses the deletion", || {
        user.ok("logs").contains("cannot delete the remote segments")
    });
    user.ok("stop");

    fs::rename(user.folder.path().join("one"), user.folder.path().join("moved")).unwrap();
    user.ok(&START.replace("--data one", "--data moved"));
    says(&user.ok("consume orders"), &["first", "second", "third"]);
    user.ok(&format!("kafka-topics {SERVER} --delete --topic orders"));
    wait_until("the objects are deleted", || entries(&store).is_empty());
}

#[test]
fn after_a_rollback_rebuild_adds_no_abandoned_segment_and_adopt_resumes_deletions() {
    let (user, store) = with_two_remote_segments();
    user.ok("stop");
    copy_directory(&user, "one", "backup");
    user.ok(START);
    ["old", "old", "old"].into_iter().for_each(|value| user.produce("orders", value));
    await_local_start(&user, "orders", 5);
    user.ok("stop");

    fs::remove_dir_all(user.folder.path().join("one")).unwrap();
    copy_directory(&user, "backup", "one");
    user.ok(START);
    says(&user.ok("tiered rebuild store --execute"), &["Skipped 3 segments", "no segment to add"]);
    ["new", "new", "new"].into_iter().for_each(|value| user.produce("orders", value));
    await_local_start(&user, "orders", 5);
    says(&user.ok("tiered rebuild store --execute"), &["Skipped 3 segments", "no segment to add"]);
    says(&user.ok("consume orders"), &["third\nnew\nnew\nnew\n"]);

    user.status(NOT_OWNER);
    says(&user.ok("tiered adopt store"), &["Broker 1 last used", "Nothing was changed"]);
    user.ok("tiered adopt store --execute");
    user.ok(&format!("kafka-topics {SERVER} --delete --topic orders"));
    let partition = entries(&store)[0].join("0");
    wait_until("only the abandoned segments remain", || entries(&partition).len() == 3 * 3);
}

#[test]
fn an_emptied_store_gets_the_local_segments_again_once_it_is_adopted() {
    let user = User::with_own_address();
    user.ok(START);
    // The name and the id of this topic are too long for one directory.
    let topic = "t".repeat(240);
    user.ok(&format!(
        "kafka-topics {SERVER} --create --topic {topic} --partitions 1 --config \
         internal.segment.bytes=120 --config remote.storage.enable=true"
    ));
    ["first", "second", "third"].into_iter().for_each(|value| user.produce(&topic, value));
    user.until(&format!("tiered verify store --topic {topic}"), "Checked 2 remote segments");

    let store = user.folder.path().join("store");
    user.ok("stop");
    fs::remove_dir_all(&store).unwrap();
    fs::create_dir(&store).unwrap();
    user.ok(START);
    user.ok(&format!(
        "kafka-configs {SERVER} --alter --topic {topic} --add-config local.retention.bytes=1"
    ));
    user.status("the object store is unavailable or the wrong one");
    assert_eq!(fs::read_dir(&store).unwrap().count(), 0);

    user.ok("tiered adopt store --execute");
    await_local_start(&user, &topic, 2);
    user.ok("tiered verify store --deep");
    says(&user.ok(&format!("consume {topic}")), &["first", "second", "third"]);
}
