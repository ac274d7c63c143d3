//! Tests of group members that pause for longer than their session timeout (test case T1), and of
//! two members with the same `group.instance.id` (T2).

use std::time::{Duration, Instant};

use headwater_base::ErrorCode;

use super::member::{self, Member};
use crate::administration::static_voters;
use crate::node::{Node, TestDir};

const SHORT_SESSIONS: &[&str] = &["group.min.session.timeout.ms=100"];

/// Rebalances the group so that both members are in one generation. The first member leads, and
/// gives itself the assignment `a` and the second member `b`.
fn join_second_member(first: &mut Member, second: &mut Member) {
    second.come();
    let begun = Instant::now();
    while first.heartbeat() != ErrorCode::RebalanceInProgress {
        assert!(begun.elapsed() < Duration::from_secs(60));
    }
    assert_eq!(first.join().error_code, 0);
    assert_eq!(second.joined().error_code, 0);
    assert_eq!(first.generation, second.generation);
    second.ask_to_sync(&[]);
    let one = first.id.clone();
    let other = second.id.clone();
    assert_eq!(first.sync(&[(&one, b"a"), (&other, b"b")]), (ErrorCode::None, b"a".to_vec()));
    assert_eq!(second.synced(), (ErrorCode::None, b"b".to_vec()));
}

#[test]
fn t1_a_member_that_paused_too_long_commits_nothing() {
    let folder = TestDir::new();
    let node = Node::start_with(&folder, SHORT_SESSIONS);
    node.client().create_topic("t", 2, &[]);

    let mut stays = Member::new(&node, "g");
    stays.alone(b"all");
    let mut pauses = Member { session_timeout_ms: 4_000, ..Member::new(&node, "g") };
    join_second_member(&mut stays, &mut pauses);
    assert_eq!(pauses.commit(2, 5, "in time"), ErrorCode::None);

    // One member sends no heartbeat for longer than its session timeout, while the other continues.
    let begun = Instant::now();
    while stays.heartbeat() != ErrorCode::RebalanceInProgress {
        assert!(begun.elapsed() < Duration::from_secs(60), "it is never put out");
        std::thread::sleep(Duration::from_millis(20));
    }

    let old = stays.generation;
    assert_eq!(stays.join().error_code, 0);
    let id = stays.id.clone();
    assert_eq!(stays.sync(&[(&id, b"all")]).0, ErrorCode::None);
    assert_eq!(stays.commit(2, 9, "newer"), ErrorCode::None);

    assert_eq!(pauses.commit(2, 6, "too late"), ErrorCode::UnknownMemberId);
    assert_eq!(pauses.heartbeat(), ErrorCode::UnknownMemberId);

    // A commit with the previous generation is rejected too.
    stays.generation = old;
    assert_eq!(stays.commit(2, 7, "of the generation before"), ErrorCode::IllegalGeneration);
    assert_eq!(stays.offsets(), [(0, 9), (1, 9)]);
    let described = stays.describe();
    assert_eq!(described.members.len(), 1);
    assert_eq!(described.members[0].member_assignment, b"all");
}

#[test]
fn t2_the_older_of_two_with_one_instance_id_is_fenced() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    node.client().create_topic("t", 1, &[]);

    let mut older = Member::with_instance(&node, "g", "i");
    older.alone(b"all");
    assert_eq!(older.commit(1, 1, ""), ErrorCode::None);

    let mut newer = Member::with_instance(&node, "g", "i");
    let joined = newer.join();
    // The replacing static member keeps the generation and the assignment.
    assert_eq!((joined.error_code, joined.generation_id), (0, older.generation));
    assert!(joined.skip_assignment);
    assert_eq!(newer.sync(&[]), (ErrorCode::None, b"all".to_vec()));

    assert_eq!(older.heartbeat(), ErrorCode::FencedInstanceId);
    assert_eq!(older.commit(1, 2, ""), ErrorCode::FencedInstanceId);
    assert_eq!(older.sync(&[]).0, ErrorCode::FencedInstanceId);
    assert_eq!(older.join().error_code, ErrorCode::FencedInstanceId.code());
    assert_eq!(newer.commit(1, 3, ""), ErrorCode::None);
    assert_eq!(newer.offsets(), [(0, 3)]);

    // Fencing also applies during a rebalance: the older member's pending JoinGroup completes when
    // the newer one joins.
    let mut other = Member::new(&node, "g");
    other.come();
    while newer.heartbeat() != ErrorCode::RebalanceInProgress {}

    let mut waits = Member::with_instance(&node, "g", "j");
    waits.ask_to_join();
    let mut newest = Member::with_instance(&node, "g", "j");
    let is_there = |member: &mut Member| {
        member
            .describe()
            .members
            .iter()
            .any(|member| member.group_instance_id.as_deref() == Some("j"))
    };
    while !is_there(&mut newer) {}

    newest.ask_to_join();
    assert_eq!(waits.joined().error_code, ErrorCode::FencedInstanceId.code());
    assert_eq!(newer.join().error_code, 0);
    assert_eq!(newest.joined().error_code, 0);
    assert_eq!(other.joined().error_code, 0);
}

#[test]
fn the_first_find_coordinator_request_fails_as_in_kafka() {
    let folder = TestDir::new();
    let (properties, address) = static_voters(&folder);
    let node = Node::serve(&folder, &properties, address);
    let mut client = node.client();
    assert_eq!(member::look(&mut client, "g"), ErrorCode::CoordinatorNotAvailable);
    member::find(&mut client, "g");
    node.stop();
    // Without an initial rebalance delay, as with `headwater start`, the first request succeeds
    // without a retry.
    let folder = TestDir::new();
    let node = Node::start_with(&folder, &[]);
    assert_eq!(member::look(&mut node.client(), "g"), ErrorCode::None);
}

#[test]
fn the_groups_command_does_not_wait_for_an_assigned_topic_that_was_deleted() {
    // An encoded assignment of partition 0 of `t` and `u`. A classic member's assignment still
    // names a topic after its deletion.
    const ASSIGNMENT: &[u8] =
        b"\0\0\0\0\0\x02\0\x01t\0\0\0\x01\0\0\0\0\0\x01u\0\0\0\x01\0\0\0\0\xff\xff\xff\xff";
    let folder = TestDir::new();
    let node = Node::start_with(&folder, &["group.initial.rebalance.delay.ms=0"]);
    node.client().create_topic("t", 1, &[]);
    node.client().create_topic("u", 1, &[]);
    let mut member = Member { session_timeout_ms: 300_000, ..Member::new(&node, "g") };
    member.alone(ASSIGNMENT);
    node.client().delete_topic("u");
    let begun = Instant::now();
    let (code, json) =
        crate::living::Home::new().run(&format!("groups g --format json -b {}", node.address));
    assert!(begun.elapsed() < Duration::from_secs(60), "ListOffsets was retried until its timeout");
    let expected = r#""uncommitted":[{"topic":"t","partition":0,"end":0,"maxLag":0}]"#;
    assert!(code == 0 && json.contains(expected), "{json}");
}
