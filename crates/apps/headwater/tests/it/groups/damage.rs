//! Tests the group coordinator with a corrupt `__consumer_offsets` partition, which startup does
//! not detect because a clean shutdown skips log recovery.

use std::path::PathBuf;
use std::process::Command;

use headwater_base::ErrorCode;
use headwater_protocol::ApiKey;
use headwater_protocol::messages::list_groups_request::ListGroupsRequest;
use headwater_protocol::messages::list_groups_response::ListGroupsResponse;

use super::member::Member;
use crate::node::{Node, TestDir, log_of};

/// The first segment of the `__consumer_offsets` partition of group `g` (hash code 103 modulo 50).
const LOG: &str = "data/__consumer_offsets-3/00000000000000000000.log";
/// The id of a group whose `__consumer_offsets` partition is not the one that the test damages.
const OTHER: &str = "h";

const PARTITIONS: i32 = 100;

/// The byte position of each batch.
fn starts(bytes: &[u8]) -> Vec<usize> {
    let mut found = Vec::new();
    let mut at = 0;
    while let Some(length) = bytes.get(at + 8..at + 12) {
        match u32::from_be_bytes(length.try_into().unwrap()) as usize {
            0 => break,
            length => {
                found.push(at);
                at += 12 + length;
            }
        }
    }
    found
}

/// Corrupts a `__consumer_offsets` partition and checks that the coordinator does not serve the
/// offsets from before the damage, which would silently revert commits. Other groups must keep
/// working, and the affected group must resume once an operator accepts the loss.
fn check(damage: impl Fn(&mut [u8], usize), said: &str) {
    let folder = TestDir::new();
    // Use small segments, so that the corruption is in an old segment, which is not checked at
    // startup.
    let node = Node::start_with(&folder, &["offsets.topic.segment.bytes=1048576"]);
    node.client().create_topic("t", PARTITIONS, &[]);
    let mut member = Member::new(&node, "g");
    let mut other = Member::new(&node, OTHER);
    let metadata = "m".repeat(2_000);
    for offset in 1..=10 {
        assert_eq!(member.commit(PARTITIONS, offset, &metadata), ErrorCode::None);
    }
    assert_eq!(other.commit(1, 10, ""), ErrorCode::None);
    node.stop();
    let path: PathBuf = folder.path().join(LOG);
    let mut bytes = std::fs::read(&path).unwrap();
    let middle = starts(&bytes)[3];
    damage(&mut bytes, middle);
    std::fs::write(&path, &bytes).unwrap();

    let node = Node::start(&folder);
    let mut member = member.reconnected(&node);
    let mut other = other.reconnected(&node);
    assert_eq!(other.offsets(), [(0, 10)]);
    assert_eq!(member.commit(1, 11, ""), ErrorCode::NotCoordinator, "{}", log_of(&folder));
    let listed = headwater_testkit::wait_for("the other partitions are loaded", || {
        let listed: ListGroupsResponse =
            other.client.call(ApiKey::ListGroups, 5, &ListGroupsRequest::default());
        (listed.error_code != ErrorCode::CoordinatorLoadInProgress.code()).then_some(listed)
    });
    let names: Vec<&str> = listed.groups.iter().map(|group| &*group.group_id).collect();
    assert_eq!((listed.error_code, &*names), (0, &[OTHER][..]), "the others are told all the same");
    let log = log_of(&folder);
    let line = log.lines().find(|line| line.contains("cannot load groups")).unwrap();
    assert!(line.contains("__consumer_offsets-3") && line.contains(said), "{line}");

    let run = |arguments: &[&str]| {
        let output = Command::new(env!("CARGO_BIN_EXE_headwater"))
            .args(arguments)
            .args(["--bootstrap-server", &node.address.to_string()])
            .output()
            .unwrap();
        (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    };
    let (code, text) = run(&["status"]);
    assert!(
        code == Some(1) && text.contains("offsets 300 to 399 of __consumer_offsets-3"),
        "{text}"
    );
    let (code, text) = run(&["cluster", "accept-loss", "__consumer_offsets"]);
    assert!(code == Some(0) && text.contains("Nothing was changed"), "{text}");
    assert_eq!(member.commit(1, 11, ""), ErrorCode::NotCoordinator);
    let (code, text) = run(&["cluster", "accept-loss", "__consumer_offsets", "--execute"]);
    assert_eq!(
        (code, &*text),
        (Some(0), "Accepted the loss of offsets 300 to 399 of __consumer_offsets-3.\n")
    );
    headwater_testkit::wait_for("the group is loaded", || {
        (member.commit(1, 11, "") == ErrorCode::None).then_some(())
    });
    assert_eq!(member.offsets()[..2], [(0, 11), (1, 10)]);
    assert_eq!(run(&["status"]).0, Some(0));
}

#[test]
fn d9_a_damaged_record_reverts_no_commit() {
    check(|bytes, batch| bytes[batch + 61 + 40] ^= 0x10, "are damaged: stored checksum");
}

#[test]
fn d9_a_damaged_length_reverts_no_commit() {
    check(|bytes, batch| bytes[batch + 8] ^= 0x10, "offsets 300 to 399");
}
