//! Log directories that disappear or become unreadable, including the metadata directory, without
//! which the node cannot run.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use headwater_protocol::messages::init_producer_id_request::InitProducerIdRequest;

use super::shim::EIO;
use super::{STORAGE_ERROR, TwoDirectories, metadata, produce, start, values, wait_until};
use crate::client::batch;
use crate::node::{command, log_of};

#[test]
fn d5_a_directory_that_disappears_goes_offline_at_its_next_use() {
    let it = TwoDirectories::start_with_checkpoints();
    let [in_a, in_b] = it.partitions;
    let mut client = it.node.client();
    assert_eq!(produce(&mut client, in_b, "first"), 0);
    let b = it.folder.path().join("b");
    let away = it.folder.path().join("away");
    std::fs::rename(&b, &away).unwrap();
    // This write may still succeed through the open files. The next checkpoint fails because the
    // log directory is gone, which takes it offline.
    let _ = produce(&mut client, in_b, "second");
    wait_until("the directory goes offline", || produce(&mut client, in_b, "x") == STORAGE_ERROR);
    assert_eq!(produce(&mut client, in_a, "goes on"), 0);
    wait_until("the controller hears of it", || metadata(&mut client, in_b).leader_id == -1);
    // Check that a new topic is writable, which means that it was placed in the log directory that
    // is still online.
    client.create_topic("new", 2, &[]);
    for index in 0..2 {
        assert_eq!(client.produce("new", -1, &[(index, batch(&["v"]))]).remove(0).error_code, 0);
    }
    std::fs::rename(&away, &b).unwrap();
    let it = it.restart();
    let mut client = it.node.client();
    wait_until("the partition is led again", || metadata(&mut client, in_b).leader_id == 1);
    assert_eq!(values(&mut client, in_b)[0], "first");
    assert_eq!(client.read_all("new", 0).len(), 1);
}

/// Removes the files below a directory, as a cleanup job would. Skips `.tmp` files, which the
/// running node is about to rename.
fn remove_files(folder: &Path) {
    for entry in std::fs::read_dir(folder).unwrap().map(Result::unwrap) {
        if entry.file_type().unwrap().is_dir() {
            remove_files(&entry.path());
        } else if entry.path().extension().is_none_or(|extension| extension != "tmp") {
            std::fs::remove_file(entry.path()).unwrap();
        }
    }
}

/// Calls `take_away` to remove or replace the open files in one of a node's two log directories.
/// Asserts that no later write to that directory is acknowledged, because it would be lost when the
/// process exits.
fn nothing_is_acknowledged_after(take_away: impl FnOnce(&Path)) {
    let it = TwoDirectories::start();
    let [in_a, in_b] = it.partitions;
    let mut client = it.node.client();
    assert_eq!(produce(&mut client, in_b, "first"), 0);
    take_away(&it.folder.path().join("b"));
    assert_eq!(produce(&mut client, in_b, "nowhere"), STORAGE_ERROR);
    assert_eq!(produce(&mut client, in_a, "goes on"), 0);
    wait_until("the controller hears of it", || metadata(&mut client, in_b).leader_id == -1);
    let log = log_of(&it.folder);
    let lines: Vec<&str> =
        log.lines().filter(|line| line.contains("log directory goes offline")).collect();
    let file = format!("t-{in_b}/00000000000000000000.log");
    assert!(
        lines.len() == 1 && lines[0].contains(&file) && lines[0].contains("another program"),
        "{log}"
    );
}

#[test]
fn d5_files_that_are_removed_under_the_node_take_their_directory_offline() {
    nothing_is_acknowledged_after(remove_files);
}

#[test]
fn d5_a_directory_that_is_replaced_under_the_node_goes_offline() {
    nothing_is_acknowledged_after(|b| {
        std::fs::rename(b, b.with_extension("before")).unwrap();
        let copied = std::process::Command::new("cp")
            .arg("-r")
            .arg(b.with_extension("before"))
            .arg(b)
            .status();
        assert!(copied.unwrap().success());
    });
}

#[test]
fn d5_losing_the_metadata_files_stops_the_node_with_an_error() {
    let it = TwoDirectories::start();
    remove_files(&it.folder.path().join("a"));
    let request =
        InitProducerIdRequest { transactional_id: None, ..InitProducerIdRequest::default() };
    it.node.client().send(headwater_protocol::ApiKey::InitProducerId, 4, &request);
    let TwoDirectories { folder, node, .. } = it;
    assert_eq!(node.wait().code(), Some(1));
    let log = log_of(&folder);
    assert!(
        log.contains("__cluster_metadata-0/00000000000000000000.log")
            && log.contains("another program"),
        "{log}"
    );
}

#[test]
fn d5_a_failed_metadata_directory_stops_the_node_with_an_error() {
    let it = TwoDirectories::start();
    let mut client = it.node.client();
    assert_eq!(produce(&mut client, it.partitions[1], "first"), 0);
    it.shim.fail(&[("sync", EIO, 1, "/a/__cluster_metadata-0/")]);
    client.send(
        headwater_protocol::ApiKey::InitProducerId,
        4,
        &InitProducerIdRequest { transactional_id: None, ..InitProducerIdRequest::default() },
    );
    let TwoDirectories { folder, shim, node, partitions } = it;
    assert_eq!(node.wait().code(), Some(1));
    let log = log_of(&folder);
    assert!(log.lines().last().unwrap().contains("metadata log failed"), "{log}");
    assert!(!folder.path().join("a/.kafka_cleanshutdown").exists(), "it was no stop in order");
    assert!(folder.path().join("b/.kafka_cleanshutdown").exists(), "and the other one was");
    shim.heal();
    let node = start(&folder, &shim);
    assert_eq!(values(&mut node.client(), partitions[1]), ["first"]);
}

#[test]
fn d5_a_failed_partition_sync_in_the_metadata_directory_stops_the_node() {
    let it = TwoDirectories::start();
    let in_a = it.partitions[0];
    let mut client = it.node.client();
    assert_eq!(produce(&mut client, in_a, "first"), 0);
    it.shim.fail(&[("sync", EIO, 1, "/a/t-")]);
    let request = crate::client::produce_request("t", -1, &[(in_a, batch(&["second"]))]);
    client.send(headwater_protocol::ApiKey::Produce, 9, &request);
    let TwoDirectories { folder, node, .. } = it;
    assert_eq!(node.wait().code(), Some(1));
    let log = log_of(&folder);
    assert!(
        log.lines().last().unwrap().contains("the directory of the metadata log failed"),
        "{log}"
    );
}

#[test]
fn d5_a_node_starts_without_a_failed_directory() {
    let it = TwoDirectories::start();
    let [in_a, in_b] = it.partitions;
    let mut client = it.node.client();
    assert_eq!(produce(&mut client, in_a, "a"), 0);
    assert_eq!(produce(&mut client, in_b, "b"), 0);
    let TwoDirectories { folder, shim, node, .. } = it;
    node.stop();
    shim.fail(&[("open", EIO, 0, "/b/")]);
    let node = start(&folder, &shim);
    let mut client = node.client();
    assert_eq!(values(&mut client, in_a), ["a"]);
    assert_eq!(produce(&mut client, in_b, "not in its place"), STORAGE_ERROR);
    assert_eq!(metadata(&mut client, in_b).leader_id, -1);
    assert!(
        !folder.path().join(format!("a/t-{in_b}")).exists(),
        "nothing begins anew in its place"
    );
    assert!(log_of(&folder).contains("log directory is offline at startup"), "{}", log_of(&folder));
    node.stop();
    shim.heal();
    let node = start(&folder, &shim);
    let mut client = node.client();
    assert_eq!(values(&mut client, in_b), ["b"]);
    assert_eq!(produce(&mut client, in_b, "b2"), 0);
}

#[test]
fn d5_failure_of_all_directories_at_startup_is_reported() {
    let it = TwoDirectories::start();
    let TwoDirectories { folder, shim, node, .. } = it;
    node.stop();
    shim.fail(&[("open", EIO, 0, "/b/"), ("open", EIO, 0, "/a/")]);
    let a = folder.path().join("a");
    let b = folder.path().join("b");
    let log_dirs = format!("log.dirs={},{}", a.display(), b.display());
    let mut command = command(&folder, &[&log_dirs]);
    shim.load(&mut command);
    let output = command.output().unwrap();
    let words = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(1) && words.contains("/a"), "{words}");
    // The failed start changed nothing, so the node starts once the faults are gone.
    std::fs::set_permissions(&a, std::fs::Permissions::from_mode(0o755)).unwrap();
    shim.heal();
    start(&folder, &shim).stop();
}
