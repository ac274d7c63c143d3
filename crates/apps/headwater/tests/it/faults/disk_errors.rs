//! Tests how a running node handles disk reads, writes and syncs that fail (failure cases D4 and
//! D5).

use std::time::Duration;

use headwater_log::{Disk, OpenMode};
use headwater_protocol::ApiKey;
use headwater_protocol::messages::fetch_response::FetchResponse;
use headwater_runtime::{RealDisk, RealFile};

use super::shim::{EIO, EMFILE, ENOSPC, EROFS};
use super::{
    LEADER_NOT_AVAILABLE, STORAGE_ERROR, TwoDirectories, metadata, produce, values, wait_until,
};
use crate::client::batch;
use crate::fetches;
use crate::node::log_of;

const NOT_LEADER: i16 = 6;

/// Checks that the directory `b` is offline and reported as such, and that `a` still works.
fn b_is_offline(it: &TwoDirectories, why: &str) {
    let [in_a, in_b] = it.partitions;
    let mut client = it.node.client();
    assert_eq!(client.fetch("t", in_b, 0).error_code, STORAGE_ERROR);
    let old: FetchResponse = client.call(ApiKey::Fetch, 5, &fetches::request("t", &[(in_b, 0, 1)]));
    assert_eq!(
        old.responses[0].partitions[0].error_code, NOT_LEADER,
        "clients of then look for the leader"
    );
    assert_eq!(produce(&mut client, in_b, "late"), STORAGE_ERROR);
    assert_eq!(produce(&mut client, in_a, "other directories go on"), 0);
    wait_until("the controller takes the leadership away", || {
        metadata(&mut client, in_b).leader_id == -1
    });
    let offline = metadata(&mut client, in_b);
    assert_eq!((offline.error_code, offline.leader_id), (LEADER_NOT_AVAILABLE, -1));
    assert_eq!((&*offline.isr_nodes, &*offline.offline_replicas), (&[1][..], &[1][..]));
    let online = metadata(&mut client, in_a);
    assert_eq!((online.error_code, online.leader_id), (0, 1));
    assert!(online.offline_replicas.is_empty());
    // Requests for the offline partition still fail with KAFKA_STORAGE_ERROR, not
    // NOT_LEADER_OR_FOLLOWER.
    assert_eq!(client.fetch("t", in_b, 0).error_code, STORAGE_ERROR);
    assert_eq!(produce(&mut client, in_b, "later"), STORAGE_ERROR);
    let log = log_of(&it.folder);
    let lines: Vec<&str> =
        log.lines().filter(|line| line.contains("log directory goes offline")).collect();
    assert!(lines.len() == 1 && lines[0].contains(why), "{log}");
}

#[test]
fn d4_a_failed_sync_is_never_repeated_and_takes_its_directory_offline() {
    let it = TwoDirectories::start_with_checkpoints();
    let [in_a, in_b] = it.partitions;
    let mut client = it.node.client();
    for value in ["first", "second"] {
        assert_eq!(produce(&mut client, in_b, value), 0);
        assert_eq!(produce(&mut client, in_a, value), 0);
    }
    let file = format!("/b/t-{in_b}/");
    // Fail only one fsync, as a real kernel does: after the first failure, it treats the data as
    // written and later fsyncs succeed.
    it.shim.fail(&[("sync", EIO, 1, &file)]);
    assert_eq!(produce(&mut client, in_b, "third"), STORAGE_ERROR, "not acknowledged");
    b_is_offline(&it, "a sync failed");
    // Wait longer than the intervals of checkpoints and background syncs.
    std::thread::sleep(Duration::from_millis(1500));
    let calls = it.shim.record();
    let last = calls.iter().rfind(|line| line.contains(&file)).unwrap();
    assert!(last.starts_with("failed sync"), "a sync followed the failed one: {calls:?}");
    let it = it.restart();
    let mut client = it.node.client();
    wait_until("the partition is led again", || metadata(&mut client, in_b).leader_id == 1);
    let found = values(&mut client, in_b);
    assert!(found.starts_with(&["first".to_owned(), "second".to_owned()]), "{found:?}");
    assert_eq!(produce(&mut client, in_b, "after the restart"), 0);
    assert_eq!(values(&mut client, in_b).last().unwrap(), "after the restart");
}

#[test]
fn d4_a_failed_background_sync_takes_the_directory_offline_promptly() {
    let it = TwoDirectories::start();
    let in_b = it.partitions[1];
    let mut waiting = it.node.client();
    it.shim.fail(&[("sync", EIO, 1, "/b/t-")]);
    // With acks=1 the response does not wait for the disk, so the background sync fails after it.
    let answer = waiting.produce("t", 1, &[(in_b, batch(&["lost, and never promised"]))]).remove(0);
    assert_eq!(answer.error_code, 0);
    let mut client = it.node.client();
    // Only the background sync can find the failure: nothing else is written, and the next
    // checkpoint is ten minutes away.
    wait_until("the directory goes offline", || {
        client.fetch("t", in_b, 0).error_code == STORAGE_ERROR
    });
    b_is_offline(&it, "a sync failed");
}

#[test]
fn d5_a_failed_write_leaves_no_half_batch() {
    let it = TwoDirectories::start();
    let in_b = it.partitions[1];
    let mut client = it.node.client();
    assert_eq!(produce(&mut client, in_b, "first"), 0);
    it.shim.fail(&[("write", EIO, 1, &format!("/b/t-{in_b}/"))]);
    assert_eq!(produce(&mut client, in_b, "second"), STORAGE_ERROR);
    b_is_offline(&it, "an append failed");
    let it = it.restart();
    let mut client = it.node.client();
    assert_eq!(values(&mut client, in_b), ["first"]);
    assert_eq!(produce(&mut client, in_b, "third"), 0);
    assert_eq!(values(&mut client, in_b), ["first", "third"]);
}

#[test]
fn d5_a_failed_read_takes_the_directory_offline() {
    let it = TwoDirectories::start();
    let in_b = it.partitions[1];
    let mut client = it.node.client();
    assert_eq!(produce(&mut client, in_b, "first"), 0);
    it.shim.fail(&[("read", EIO, 0, &format!("/b/t-{in_b}/"))]);
    // The Linux I/O backend reads cached pages without `pread`, and so avoids the injected error.
    // The portable backend uses `pread` for every read, and fails at once.
    let is_portable = std::env::var_os("HEADWATER_TEST_PORTABLE").is_some();
    assert_eq!(client.fetch("t", in_b, 0).error_code, if is_portable { STORAGE_ERROR } else { 0 });
    let disk = RealDisk::open(&it.folder.path().join(format!("b/t-{in_b}"))).unwrap();
    let log = disk.open("00000000000000000000.log", OpenMode::Existing).unwrap();
    let log = log.as_any().downcast_ref::<RealFile>().unwrap();
    // A cache miss makes the kernel start reading the page. If that completes at once, the injected
    // error is not hit, so retry.
    wait_until("the disk is asked", || {
        log.drop_from_cache();
        client.fetch("t", in_b, 0).error_code == STORAGE_ERROR
    });
    b_is_offline(&it, "a read failed");
    let it = it.restart();
    assert_eq!(values(&mut it.node.client(), in_b), ["first"]);
}

#[test]
fn d4_a_failed_directory_sync_is_handled_like_a_failed_file_sync() {
    let it = TwoDirectories::start();
    let in_b = it.partitions[1];
    let mut client = it.node.client();
    // Inject fsync errors for the partition directory, which is synced together with the first
    // record.
    let folder = format!("b/t-{in_b}");
    it.shim.fail(&[("sync", EIO, 2, &folder)]);
    assert_eq!(produce(&mut client, in_b, "first"), STORAGE_ERROR);
    b_is_offline(&it, "a sync failed");
    let it = it.restart();
    let mut client = it.node.client();
    assert_eq!(produce(&mut client, in_b, "second"), 0);
    let found = values(&mut client, in_b);
    assert_eq!(found.last().unwrap(), "second");
}

#[test]
fn e5_running_out_of_file_descriptors_is_not_a_disk_failure() {
    let it = TwoDirectories::start();
    let in_b = it.partitions[1];
    let mut client = it.node.client();
    it.shim.fail(&[("open", EMFILE, 0, &format!("/b/t-{in_b}/"))]);
    assert_eq!(produce(&mut client, in_b, "refused"), STORAGE_ERROR);
    it.shim.heal();
    assert_eq!(produce(&mut client, in_b, "taken"), 0, "it recovers by itself");
    assert_eq!(values(&mut client, in_b), ["taken"]);
    assert!(!log_of(&it.folder).contains("goes offline"));
}

/// If client connections have used up all file descriptors, a sync must be retried later instead of
/// being treated as a disk failure.
#[test]
fn e5_a_sync_that_finds_no_descriptor_is_made_later() {
    let it = TwoDirectories::start();
    let in_b = it.partitions[1];
    let mut client = it.node.client();
    // Make opening the new partition directory fail with EMFILE; the first record's sync opens that
    // directory and its parent.
    it.shim.fail(&[("open", EMFILE, 5, &format!("/b/t-{in_b}$"))]);
    assert_eq!(produce(&mut client, in_b, "first"), 0);
    let tried = it.shim.record().iter().filter(|line| line.starts_with("failed open")).count();
    assert_eq!(tried, 5);
    assert_eq!(values(&mut client, in_b), ["first"]);
    assert!(!log_of(&it.folder).contains("goes offline"));
}

#[test]
fn d6_no_space_for_a_write_is_refused_and_recovers() {
    let it = TwoDirectories::start();
    let in_b = it.partitions[1];
    let mut client = it.node.client();
    assert_eq!(produce(&mut client, in_b, "first"), 0);
    // Simulate other programs filling the disk completely, including the space that the broker
    // keeps free.
    it.shim.fail(&[("write", ENOSPC, 0, "/b/t-")]);
    for _ in 0..5 {
        assert_eq!(produce(&mut client, in_b, "refused"), STORAGE_ERROR);
    }
    assert_eq!(values(&mut client, in_b), ["first"], "reading goes on");
    it.shim.heal();
    assert_eq!(produce(&mut client, in_b, "second"), 0);
    assert_eq!(values(&mut client, in_b), ["first", "second"]);
    assert!(!log_of(&it.folder).contains("goes offline"));
}

#[test]
fn d6_a_partition_directory_is_created_once_there_is_space() {
    let it = TwoDirectories::start();
    it.shim.fail(&[("mkdir", ENOSPC, 0, "/new-")]);
    let mut client = it.node.client();
    client.create_topic("new", 1, &[]);
    assert_eq!(client.produce_one("new", batch(&["refused"])).error_code, STORAGE_ERROR);
    it.shim.heal();
    assert_eq!(client.produce_one("new", batch(&["taken"])).error_code, 0);
    assert_eq!(client.read_all("new", 0).len(), 1);
}

#[test]
fn d5_a_file_system_that_becomes_read_only_takes_its_directory_offline() {
    let it = TwoDirectories::start();
    let in_b = it.partitions[1];
    let mut client = it.node.client();
    assert_eq!(produce(&mut client, in_b, "first"), 0);
    // Simulate a file system that became read-only after an error: all modifications fail.
    let changes = ["write", "sync", "truncate", "rename", "mkdir"];
    it.shim.fail(&changes.map(|change| (change, EROFS, 0, "/b/")));
    assert_eq!(produce(&mut client, in_b, "second"), STORAGE_ERROR);
    b_is_offline(&it, "Read-only file system");
    let it = it.restart();
    assert_eq!(values(&mut it.node.client(), in_b), ["first"]);
}
