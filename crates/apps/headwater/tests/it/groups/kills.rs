//! Tests that kill the group coordinator during a rebalance, during offset commits, and before it
//! has removed a deleted topic's offsets (test case T3).

use std::path::Path;
use std::process::Command;

use headwater_base::{ErrorCode, Uuid};
use headwater_protocol::ApiKey;
use headwater_protocol::messages::metadata_request::{MetadataRequest, MetadataRequestTopic};
use headwater_protocol::messages::metadata_response::MetadataResponse;
use headwater_protocol::messages::offset_fetch_request::{
    OffsetFetchRequest, OffsetFetchRequestGroup, OffsetFetchRequestTopics,
};
use headwater_protocol::messages::offset_fetch_response::OffsetFetchResponse;

use super::member::{Member, find, offsets};
use crate::client::Client;
use crate::node::{Node, TestDir};

const PARTITIONS: i32 = 40;

/// When the node is killed during offset commits, each multi-partition commit must be atomic, and
/// acknowledged commits must survive.
#[test]
fn t3_killed_in_the_middle_of_commits() {
    let folder = TestDir::new();
    let mut node = Node::start(&folder);
    node.client().create_topic("t", PARTITIONS, &[]);
    let mut member = Member::new(&node, "g");
    member.alone(b"all");

    let mut next = 1;
    for round in 0..6 {
        let mut acknowledged = next - 1;
        // Pipeline many offset commits, and kill the node after reading only some of the responses.
        for offset in next..next + 60 {
            let request = member.commit_request(PARTITIONS, offset, "");
            member.client.send(ApiKey::OffsetCommit, 9, &request);
        }
        for _ in 0..round * 9 {
            let answer = member.client.receive_as(ApiKey::OffsetCommit, 9).1;
            assert_eq!(super::member::committed(&answer), ErrorCode::None);
            acknowledged += 1;
        }

        node.kill();
        node = Node::start(&folder);
        member = member.reconnected(&node);

        let found = offsets(&mut member.client, "g");
        if acknowledged > 0 {
            assert_eq!(found.len(), PARTITIONS as usize);
        }
        let first = found.first().map_or(0, |(_, offset)| *offset);
        assert!(found.iter().all(|(_, offset)| *offset == first), "half a commit: {found:?}");
        assert!(
            (acknowledged..next + 60).contains(&first),
            "{first}, and {acknowledged} was acknowledged"
        );

        // Check that after the restart the member is still in the group, with the same generation
        // and assignment.
        assert_eq!(member.heartbeat(), ErrorCode::None);
        assert_eq!(member.describe().members[0].member_assignment, b"all");
        next = first + 1;
    }
}

/// Kills the node during a rebalance. A group generation survives only if a member has received its
/// assignment. After the restart, the members rejoin.
#[test]
fn t3_killed_in_the_middle_of_a_rebalance() {
    let folder = TestDir::new();
    let mut node = Node::start(&folder);
    node.client().create_topic("t", 2, &[]);
    let mut leader = Member::new(&node, "g");
    leader.alone(b"all");
    assert_eq!(leader.commit(2, 3, ""), ErrorCode::None);

    // Kill the node during the join phase.
    let mut other = Member::new(&node, "g");
    other.come();
    while leader.heartbeat() != ErrorCode::RebalanceInProgress {}
    node.kill();
    node = Node::start(&folder);
    leader = leader.reconnected(&node);
    other = other.reconnected(&node);
    assert_eq!(leader.heartbeat(), ErrorCode::None, "its generation was told, so it is there");

    other.id.clear();
    other.come();
    while leader.heartbeat() != ErrorCode::RebalanceInProgress {}
    assert_eq!(leader.join().error_code, 0);
    assert_eq!(other.joined().error_code, 0);

    // Kill the node before the leader has sent the assignment.
    other.ask_to_sync(&[]);
    node.kill();
    node = Node::start(&folder);
    leader = leader.reconnected(&node);
    other = other.reconnected(&node);

    let one = leader.id.clone();
    let two = other.id.clone();
    let told = leader.sync(&[(&one, b"a"), (&two, b"b")]).0;
    assert_eq!(told, ErrorCode::IllegalGeneration, "the new generation was never written down");
    assert_eq!(leader.commit(2, 4, ""), ErrorCode::IllegalGeneration);
    assert_eq!(leader.offsets(), [(0, 3), (1, 3)]);

    // Let both members rejoin and complete the rebalance, so that the coordinator persists the new
    // generation.
    other.id.clear();
    assert_eq!(leader.join().error_code, 0);
    let id = leader.id.clone();
    assert_eq!(leader.sync(&[(&id, b"all")]).0, ErrorCode::None);

    other.come();
    while leader.heartbeat() != ErrorCode::RebalanceInProgress {}
    assert_eq!(leader.join().error_code, 0);
    assert_eq!(other.joined().error_code, 0);
    other.ask_to_sync(&[]);
    let one = leader.id.clone();
    let two = other.id.clone();
    assert_eq!(leader.sync(&[(&one, b"a"), (&two, b"b")]).0, ErrorCode::None);
    assert_eq!(other.synced(), (ErrorCode::None, b"b".to_vec()));

    node.kill();
    node = Node::start(&folder);
    leader = leader.reconnected(&node);
    other = other.reconnected(&node);
    assert_eq!((leader.heartbeat(), other.heartbeat()), (ErrorCode::None, ErrorCode::None));
    assert_eq!(other.sync(&[]), (ErrorCode::None, b"b".to_vec()));
}

fn topic_id(client: &mut Client) -> Uuid {
    let topic =
        MetadataRequestTopic { name: Some("t".to_owned()), ..MetadataRequestTopic::default() };
    let request = MetadataRequest { topics: Some(vec![topic]), ..MetadataRequest::default() };
    let answer: MetadataResponse = client.call(ApiKey::Metadata, 12, &request);
    answer.topics[0].topic_id
}

/// The committed offset of group `g` for the first partition of `t`, fetched by topic id as KIP-848
/// consumers do.
fn offset_by_id(client: &mut Client) -> i64 {
    let topic = OffsetFetchRequestTopics {
        topic_id: topic_id(client),
        partition_indexes: vec![0],
        ..OffsetFetchRequestTopics::default()
    };
    let group = OffsetFetchRequestGroup {
        group_id: "g".to_owned(),
        topics: Some(vec![topic]),
        ..OffsetFetchRequestGroup::default()
    };
    let request = OffsetFetchRequest { groups: vec![group], ..OffsetFetchRequest::default() };
    let answer: OffsetFetchResponse = client.call(ApiKey::OffsetFetch, 10, &request);
    answer.groups[0].topics[0].partitions[0].committed_offset
}

fn copy(from: &Path, to: &Path) {
    assert!(Command::new("cp").arg("-r").arg(from).arg(to).status().unwrap().success());
}

/// Simulates a kill right after a topic's deletion, by restoring the `__consumer_offsets` logs to
/// their state before the deletion.
#[test]
fn t3_killed_before_the_offsets_of_a_deleted_topic_are_forgotten() {
    let folder = TestDir::new();
    let mut node = Node::start(&folder);
    node.client().create_topic("t", 1, &[]);
    let mut member = Member::new(&node, "g");
    assert_eq!(member.commit(1, 7, ""), ErrorCode::None);
    assert_eq!((member.offsets(), offset_by_id(&mut member.client)), (vec![(0, 7)], 7));
    node.kill();
    let data = folder.path().join("data");
    let kept = folder.path().join("kept");
    copy(&data, &kept);
    node = Node::start(&folder);
    node.client().delete_topic("t");
    node.client().create_topic("t", 1, &[]);
    node.kill();
    for partition in 0..50 {
        let name = format!("__consumer_offsets-{partition}");
        std::fs::remove_dir_all(data.join(&name)).unwrap();
        copy(&kept.join(&name), &data.join(&name));
    }
    node = Node::start(&folder);
    let mut client = node.client();
    find(&mut client, "g");
    assert_eq!(offset_by_id(&mut client), -1, "the new topic begins anew");
    assert_eq!(offsets(&mut client, "g"), [], "nor is anything left for those who ask by name");
}
