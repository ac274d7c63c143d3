//! Compares share groups (KIP-932) with Apache Kafka's: membership, offsets, and how other APIs
//! treat a share group.

use std::time::Duration;

use headwater_protocol::messages::{
    alter_share_group_offsets_request as alter, create_topics_request::CreateTopicsRequest,
    create_topics_response::CreateTopicsResponse, delete_groups_request::DeleteGroupsRequest,
    delete_share_group_offsets_request as delete, describe_groups_request::DescribeGroupsRequest,
    describe_share_group_offsets_request as offsets,
    describe_share_group_offsets_response::DescribeShareGroupOffsetsResponse,
    list_groups_request::ListGroupsRequest, offset_commit_request as commit,
    offset_fetch_request as offset_fetch, share_group_describe_request::ShareGroupDescribeRequest,
    share_group_heartbeat_request::ShareGroupHeartbeatRequest,
    share_group_heartbeat_response::ShareGroupHeartbeatResponse,
};
use headwater_protocol::{ApiKey, Request};

use super::consumer_groups;
use super::state::{append, batch, creatable};
use super::target::{Target, body};

const GROUP: &str = "sharers";
const TOPIC: &str = "shared";

/// Sends a request and records the response.
pub fn ask<R: Request>(target: &mut Target, name: &str, version: i16, request: &R) {
    target.ask_raw(
        &format!("{}: {name}", R::API.row().name),
        R::API,
        version,
        &body(request, version),
    );
}

pub fn create(target: &mut Target, topic: &str, partitions: i32) {
    let topics = vec![creatable(topic, partitions, &[])];
    let request = CreateTopicsRequest { topics, timeout_ms: 30_000, validate_only: false };
    let _: CreateTopicsResponse = target.call(ApiKey::CreateTopics, 7, &request);
    target.learn_topics(&[topic]);
}

pub fn chapter(target: &mut Target) {
    create(target, TOPIC, 2);
    append(target, TOPIC, 0, batch(1_700_000_000_000, &["a", "b", "c"]));
    refused(target);
    members(target);
    other_apis(target);
    administration(target, "with a member");
    ask(target, "leaves", 1, &heartbeat("a", -1));
    describe(target, "empty");
    administration(target, "without members");
    ask(target, "a share group", 2, &DeleteGroupsRequest { groups_names: vec![GROUP.to_owned()] });
    describe(target, "deleted");
    describe_offsets(target, "deleted", GROUP, Some(&[(TOPIC, 0)]));
}

fn heartbeat(member: &str, member_epoch: i32) -> ShareGroupHeartbeatRequest {
    let group_id = GROUP.to_owned();
    let member_id = member.to_owned();
    let subscribed_topic_names = (member_epoch == 0).then(|| vec![TOPIC.to_owned()]);
    ShareGroupHeartbeatRequest {
        group_id,
        member_id,
        member_epoch,
        rack_id: None,
        subscribed_topic_names,
    }
}

fn describe(target: &mut Target, name: &str) {
    let group_ids = [GROUP, "", "no-such-group"].map(str::to_owned).into();
    ask(
        target,
        name,
        1,
        &ShareGroupDescribeRequest { group_ids, include_authorized_operations: true },
    );
}

type Change = (&'static str, fn(&mut ShareGroupHeartbeatRequest));

fn refused(target: &mut Target) {
    let cases: [Change; 8] = [
        ("no member id", |it| it.member_id.clear()),
        ("a long member id", |it| it.member_id = "m".repeat(37)),
        ("no group id", |it| it.group_id = " ".to_owned()),
        ("an empty rack", |it| it.rack_id = Some(String::new())),
        ("no topics", |it| it.subscribed_topic_names = Some(Vec::new())),
        ("epoch -2", |it| it.member_epoch = -2),
        ("no such group", |it| it.member_epoch = 1),
        ("no such group, leaving", |it| it.member_epoch = -1),
    ];
    for (name, change) in cases {
        let mut request = heartbeat("a", 0);
        change(&mut request);
        ask(target, name, 1, &request);
    }
}

fn offsets_request(
    group: &str,
    topics: Option<&[(&str, i32)]>,
) -> offsets::DescribeShareGroupOffsetsRequest {
    let topic = |(name, index): &(&str, i32)| offsets::DescribeShareGroupOffsetsRequestTopic {
        topic_name: (*name).to_owned(),
        partitions: vec![*index],
    };
    let topics = topics.map(|topics| topics.iter().map(topic).collect());
    let groups =
        vec![offsets::DescribeShareGroupOffsetsRequestGroup { group_id: group.to_owned(), topics }];
    offsets::DescribeShareGroupOffsetsRequest { groups }
}

pub fn describe_offsets(
    target: &mut Target,
    name: &str,
    group: &str,
    topics: Option<&[(&str, i32)]>,
) {
    for version in 0..=1 {
        ask(target, name, version, &offsets_request(group, topics));
    }
}

/// Waits until the group coordinator has recorded that the state of a topic is initialized.
pub fn wait_until_initialized(target: &mut Target, group: &str) {
    for _ in 0..3_000 {
        let response: DescribeShareGroupOffsetsResponse =
            target.call(ApiKey::DescribeShareGroupOffsets, 1, &offsets_request(group, None));
        if !response.groups[0].topics.is_empty() {
            return;
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    panic!("the share state of {group} is not initialized");
}

fn members(target: &mut Target) {
    ask(target, "pending: the first member", 1, &heartbeat("a", 0));
    wait_until_initialized(target, GROUP);
    ask(target, "it gets the partitions", 1, &heartbeat("a", 2));
    ask(target, "nothing new", 1, &heartbeat("a", 3));
    ask(target, "the previous epoch", 1, &heartbeat("a", 2));
    ask(target, "an older epoch", 1, &heartbeat("a", 1));
    ask(target, "a later epoch", 1, &heartbeat("a", 9));
    ask(target, "an unknown member", 1, &heartbeat("b", 3));
    ask(target, "an unknown member leaves", 1, &heartbeat("b", -1));
    ask(target, "it joins again", 1, &heartbeat("a", 0));
    describe(target, "one member");
    // The assignor chooses which partition the new member gets, so this response is not compared.
    let joined: ShareGroupHeartbeatResponse =
        target.call(ApiKey::ShareGroupHeartbeat, 1, &heartbeat("b", 0));
    assert_eq!(joined.assignment.expect("an assignment").topic_partitions[0].partitions.len(), 1);
    ask(target, "the second member leaves", 1, &heartbeat("b", -1));
    ask(target, "the first keeps both", 1, &heartbeat("a", 3));
}

fn other_apis(target: &mut Target) {
    let group_id = GROUP.to_owned();
    ask(
        target,
        "share groups",
        5,
        &ListGroupsRequest { types_filter: vec!["share".to_owned()], ..Default::default() },
    );
    ask(
        target,
        "a share group",
        6,
        &DescribeGroupsRequest { groups: vec![group_id.clone()], ..Default::default() },
    );
    ask(target, "a share group", 1, &consumer_groups::joining(GROUP, "c", &[TOPIC]));
    ask(target, "with a member", 2, &DeleteGroupsRequest { groups_names: vec![group_id.clone()] });

    let partitions = vec![commit::OffsetCommitRequestPartition::default()];
    let topics = vec![commit::OffsetCommitRequestTopic {
        name: TOPIC.to_owned(),
        partitions,
        ..Default::default()
    }];
    ask(
        target,
        "a share group",
        9,
        &commit::OffsetCommitRequest { group_id: group_id.clone(), topics, ..Default::default() },
    );

    let groups = vec![offset_fetch::OffsetFetchRequestGroup {
        group_id,
        topics: None,
        ..Default::default()
    }];
    ask(
        target,
        "a share group",
        9,
        &offset_fetch::OffsetFetchRequest { groups, ..Default::default() },
    );
}

pub fn alter_request(
    group: &str,
    topics: &[(&str, i32, i64)],
) -> alter::AlterShareGroupOffsetsRequest {
    let topic = |&(name, partition_index, start_offset): &(&str, i32, i64)| {
        alter::AlterShareGroupOffsetsRequestTopic {
            topic_name: name.to_owned(),
            partitions: vec![alter::AlterShareGroupOffsetsRequestPartition {
                partition_index,
                start_offset,
            }],
        }
    };
    alter::AlterShareGroupOffsetsRequest {
        group_id: group.to_owned(),
        topics: topics.iter().map(topic).collect(),
    }
}

fn administration(target: &mut Target, when: &str) {
    ask(
        target,
        when,
        0,
        &alter_request(GROUP, &[(TOPIC, 0, 1), ("nowhere", 0, 1), ("plain", 99, 1)]),
    );
    ask(target, &format!("{when}, no group id"), 0, &alter_request("", &[(TOPIC, 0, 1)]));
    describe_offsets(target, &format!("{when}, all"), GROUP, None);
    describe_offsets(
        target,
        &format!("{when}, some"),
        GROUP,
        Some(&[(TOPIC, 0), ("plain", 0), ("nowhere", 0)]),
    );
    for group in [GROUP, "", "no-such-group"] {
        let topic = |name: &str| delete::DeleteShareGroupOffsetsRequestTopic {
            topic_name: name.to_owned(),
        };
        let topics = [TOPIC, "data", "nowhere"].map(topic).into();
        ask(
            target,
            &format!("{when}, {group:?}"),
            0,
            &delete::DeleteShareGroupOffsetsRequest { group_id: group.to_owned(), topics },
        );
    }
    describe_offsets(target, &format!("{when}, after the deletion"), GROUP, None);
}
