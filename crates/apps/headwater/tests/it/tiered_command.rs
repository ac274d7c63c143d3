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
