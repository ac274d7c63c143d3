//! A coordinator write that fails affects only its own request: the coordinator does not reload,
//! and no member is removed.

use headwater_base::ErrorCode;

use super::member::Member;
use crate::node::{Node, TestDir, log_of};

/// If a request's coordinator records exceed the log's batch size limit, only that request fails.
#[test]
fn records_that_are_too_large_are_refused_alone() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    node.client().create_topic("t", 300, &[]);
    let mut member = Member::new(&node, "g");
    let mut waits = Member::new(&node, "g");
    assert_eq!(member.join().error_code, 0);
    waits.come();
    while member.heartbeat() != ErrorCode::RebalanceInProgress {}
    assert_eq!(member.join().error_code, 0);
    assert_eq!(waits.joined().error_code, 0);
    waits.ask_to_sync(&[]);
    // The leader's assignments exceed the size limit. Only the leader gets the error, and it can
    // retry.
    let one = member.id.clone();
    let other = waits.id.clone();
    let large = vec![b'x'; 2 << 20];
    assert_eq!(member.sync(&[(&one, &large), (&other, b"b")]).0, ErrorCode::UnknownServerError);
    assert_eq!(member.heartbeat(), ErrorCode::None);
    assert_eq!(member.sync(&[(&one, b"a"), (&other, b"b")]), (ErrorCode::None, b"a".to_vec()));
    assert_eq!(waits.synced(), (ErrorCode::None, b"b".to_vec()));
    // A commit of 300 offsets with 4 KiB of metadata each exceeds the batch size limit.
    assert_eq!(member.commit(300, 1, &"m".repeat(4_096)), ErrorCode::UnknownServerError);
    assert_eq!(member.offsets(), []);
    assert_eq!(member.commit(300, 1, &"m".repeat(100)), ErrorCode::None);
    assert_eq!(member.offsets().len(), 300);
    assert_eq!((member.heartbeat(), waits.heartbeat()), (ErrorCode::None, ErrorCode::None));
    assert!(!log_of(&folder).contains("group coordinator ends"));
}
