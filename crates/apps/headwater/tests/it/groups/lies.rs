//! Tests that the coordinator stores malformed member metadata and assignments unchanged, and can
//! still load its log after a restart (test case P14).

use headwater_base::ErrorCode;

use super::member::Member;
use crate::node::{Node, TestDir, log_of};

#[test]
fn p14_malformed_metadata_and_assignments_are_stored_unchanged() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    node.client().create_topic("t", 1, &[]);

    // Malformed member metadata: empty, truncated, with lengths beyond the end, and with negative
    // versions and lengths.
    let lies: [&[u8]; 7] = [
        b"",
        b"\0",
        b"\0\0\x7f\xff\xff\xff",
        b"\0\x01\0\0\0\x01\0\x09t",
        b"\xff\xff\0\0\0\0",
        b"\0\0\xff\xff\xff\xfe\0\0",
        b"\0\x03\0\0\0\x01\0\x01t\x7f\xff\xff\xff\0\0\0\x01",
    ];

    let mut members = Vec::new();
    for (number, lie) in lies.iter().enumerate() {
        let mut member =
            Member { metadata: lie.to_vec(), ..Member::new(&node, &format!("g{number}")) };
        member.alone(lie);
        assert_eq!(member.commit(1, 7, ""), ErrorCode::None);
        members.push(member);
    }

    node.kill();
    let node = Node::start(&folder);
    for (member, lie) in members.into_iter().zip(lies) {
        let mut member = member.reconnected(&node);
        assert_eq!(member.heartbeat(), ErrorCode::None);
        let described = member.describe();
        assert_eq!((&*described.group_state, described.members.len()), ("Stable", 1));
        assert_eq!(described.members[0].member_metadata, lie);
        assert_eq!(described.members[0].member_assignment, lie);
        assert_eq!(member.offsets(), [(0, 7)]);
    }

    let log = log_of(&folder);
    assert!(!log.contains("panic") && !log.contains("cannot be read"), "{log}");
}
