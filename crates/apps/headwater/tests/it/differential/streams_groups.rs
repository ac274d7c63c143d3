//! Streams groups (KIP-1071): refused heartbeats, internal topics, reconciliation, and other APIs
//! on such a group.

use std::time::Duration;

use headwater_protocol::ApiKey;
use headwater_protocol::messages::create_topics_request::CreateTopicsRequest;
use headwater_protocol::messages::create_topics_response::CreateTopicsResponse;
use headwater_protocol::messages::delete_groups_request::DeleteGroupsRequest;
use headwater_protocol::messages::describe_groups_request::DescribeGroupsRequest;
use headwater_protocol::messages::list_groups_request::ListGroupsRequest;
use headwater_protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use headwater_protocol::messages::streams_group_describe_request::StreamsGroupDescribeRequest;
use headwater_protocol::messages::streams_group_heartbeat_request::{
    CopartitionGroup, Endpoint, KeyValue, StreamsGroupHeartbeatRequest as Request, Subtopology,
    TaskIds, TopicInfo, Topology,
};
use headwater_protocol::messages::streams_group_heartbeat_response::StreamsGroupHeartbeatResponse as Response;
use headwater_protocol::messages::streams_group_topology_description_update_request::StreamsGroupTopologyDescriptionUpdateRequest as DescriptionUpdate;

use super::consumer_groups;
use super::state::creatable;
use super::target::{Target, body};

const GROUP: &str = "streams-app";
const SOURCE: &str = "streams-in";
const OTHER_SOURCE: &str = "streams-other";
const CHANGELOG: &str = "streams-app-changelog";

pub fn chapter(target: &mut Target) {
    let topics = vec![creatable(SOURCE, 2, &[]), creatable(OTHER_SOURCE, 3, &[])];
    let request = CreateTopicsRequest { topics, timeout_ms: 30_000, validate_only: false };
    let _: CreateTopicsResponse = target.call(ApiKey::CreateTopics, 7, &request);
    target.learn_topics(&[SOURCE, OTHER_SOURCE]);
    refused(target);
    not_ready(target);
    first_member(target);
    second_member(target);
    other_apis(target);
    end(target);
    static_members(target);
}

fn topic(name: &str, partitions: i32) -> TopicInfo {
    TopicInfo { name: name.to_owned(), partitions, ..TopicInfo::default() }
}

fn joining(group: &str, member: &str) -> Request {
    let topic_configs =
        vec![KeyValue { key: "cleanup.policy".to_owned(), value: "compact".to_owned() }];
    let subtopology = Subtopology {
        subtopology_id: "0".to_owned(),
        source_topics: vec![SOURCE.to_owned()],
        state_changelog_topics: vec![TopicInfo { topic_configs, ..topic(CHANGELOG, 0) }],
        ..Subtopology::default()
    };
    Request {
        group_id: group.to_owned(),
        rebalance_timeout_ms: 60_000,
        process_id: Some(format!("process-{member}")),
        topology: Some(Topology { epoch: 1, subtopologies: vec![subtopology] }),
        ..owning(member, 0, &[])
    }
}

fn owning(member: &str, member_epoch: i32, partitions: &[i32]) -> Request {
    let tasks = TaskIds { subtopology_id: "0".to_owned(), partitions: partitions.to_vec() };
    Request {
        group_id: GROUP.to_owned(),
        member_id: member.to_owned(),
        member_epoch,
        active_tasks: Some(if partitions.is_empty() { Vec::new() } else { vec![tasks] }),
        standby_tasks: Some(Vec::new()),
        warmup_tasks: Some(Vec::new()),
        ..Request::default()
    }
}

fn subtopology(request: &mut Request) -> &mut Subtopology {
    &mut request.topology.as_mut().expect("a joining request").subtopologies[0]
}

fn beat(target: &mut Target, name: &str, request: &Request) {
    target.ask_raw(
        &format!("heartbeat: {name}"),
        ApiKey::StreamsGroupHeartbeat,
        1,
        &body(request, 1),
    );
}

fn describe(target: &mut Target, name: &str, groups: &[&str]) {
    let group_ids = groups.iter().map(|group| (*group).to_owned()).collect();
    let request = StreamsGroupDescribeRequest {
        group_ids,
        include_authorized_operations: true,
        include_topology_description: false,
    };
    target.ask_raw(
        &format!("describe: {name}"),
        ApiKey::StreamsGroupDescribe,
        0,
        &body(&request, 0),
    );
    let request = StreamsGroupDescribeRequest { include_topology_description: true, ..request };
    target.ask_raw(
        &format!("describe: {name}"),
        ApiKey::StreamsGroupDescribe,
        1,
        &body(&request, 1),
    );
}

type Change = (&'static str, fn(&mut Request));

fn refused(target: &mut Target) {
    let cases: &[Change] = &[
        ("no member id", |it| it.member_id.clear()),
        ("no group id", |it| it.group_id = " ".to_owned()),
        ("an empty rack", |it| it.rack_id = Some(String::new())),
        ("an empty instance id", |it| it.instance_id = Some(String::new())),
        ("no rebalance timeout", |it| it.rebalance_timeout_ms = -1),
        ("no topology", |it| it.topology = None),
        ("no active tasks", |it| it.active_tasks = None),
        ("standby tasks", |it| it.standby_tasks = Some(vec![TaskIds::default()])),
        ("warm-up tasks", |it| it.warmup_tasks = Some(vec![TaskIds::default()])),
        ("a topology after joining", |it| it.member_epoch = 1),
        ("one list of tasks missing", |it| (it.member_epoch, it.standby_tasks) = (1, None)),
        ("epoch -2", |it| it.member_epoch = -2),
        ("epoch -3", |it| it.member_epoch = -3),
        ("no such group", |it| (it.member_epoch, it.topology) = (1, None)),
        ("no such group, leaving", |it| (it.member_epoch, it.topology) = (-1, None)),
        ("a pattern", |it| subtopology(it).source_topic_regex.push("a.*".to_owned())),
        ("a coordinator's topic", |it| {
            subtopology(it).source_topics.push("__consumer_offsets".to_owned())
        }),
        ("an invalid topic name", |it| {
            subtopology(it).repartition_sink_topics.push("a b".to_owned())
        }),
        ("a changelog with partitions", |it| {
            subtopology(it).state_changelog_topics[0].partitions = 2
        }),
        ("no source topics", |it| subtopology(it).source_topics.clear()),
        ("a repartition topic without a sink", |it| {
            subtopology(it).repartition_source_topics.push(topic("r", 0))
        }),
    ];

    for (name, change) in cases {
        let mut request = joining("streams-refused", "a");
        change(&mut request);
        beat(target, &format!("refused: {name}"), &request);
    }

    describe(target, "no such group", &["streams-refused"]);
    describe(target, "no group id", &[""]);
}

fn not_ready(target: &mut Target) {
    let cases: &[Change] = &[
        ("missing-sources", |it| {
            subtopology(it).source_topics.extend(["d", "c", "b", "a"].map(|it| format!("no-{it}")))
        }),
        ("not-copartitioned", |it| {
            subtopology(it).source_topics.push(OTHER_SOURCE.to_owned());
            subtopology(it).copartition_groups =
                vec![CopartitionGroup { source_topics: vec![0, 1], ..Default::default() }];
        }),
        ("existing-changelog", |it| {
            subtopology(it).state_changelog_topics = vec![topic(OTHER_SOURCE, 0)]
        }),
        ("fixed-repartition", |it| {
            let group = CopartitionGroup {
                source_topics: vec![0],
                repartition_source_topics: vec![0],
                ..Default::default()
            };
            subtopology(it).repartition_source_topics.push(topic("r", 5));
            subtopology(it).copartition_groups = vec![group];
        }),
    ];

    for (name, change) in cases {
        let mut request = joining(&format!("streams-{name}"), "a");
        change(&mut request);
        beat(target, name, &request);
        describe(target, name, &[&request.group_id]);
        let leaving = Request { group_id: request.group_id, ..owning("a", -1, &[]) };
        beat(target, &format!("{name}, leaving"), &leaving);
    }
}

fn first_member(target: &mut Target) {
    beat(target, "an internal topic is missing", &joining(GROUP, "a"));
    target.learn_topics(&[CHANGELOG]);
    // Repeat the heartbeat until the epoch changes: Kafka's group coordinator sees the new
    // changelog topic slightly later than its metadata cache does.
    while target
        .call::<Response>(ApiKey::StreamsGroupHeartbeat, 0, &owning("a", 2, &[]))
        .member_epoch
        == 2
    {
        std::thread::sleep(Duration::from_millis(100));
    }

    describe(target, "one member", &[GROUP]);
    beat(target, "nothing new", &owning("a", 3, &[0, 1]));
    target.ask::<Response>(
        "heartbeat: nothing new",
        ApiKey::StreamsGroupHeartbeat,
        0,
        &owning("a", 3, &[0, 1]),
    );

    let description = DescriptionUpdate {
        group_id: GROUP.to_owned(),
        member_id: "a".to_owned(),
        ..Default::default()
    };
    target.ask_raw(
        "a topology description",
        ApiKey::StreamsGroupTopologyDescriptionUpdate,
        0,
        &body(&description, 0),
    );

    beat(target, "a task that does not exist", &owning("a", 3, &[2]));
    beat(target, "a later epoch", &owning("a", 4, &[0, 1]));
    beat(target, "a much earlier epoch", &owning("a", 1, &[0, 1]));
    beat(target, "an unknown member", &owning("x", 3, &[]));

    let mut changed = joining(GROUP, "x");
    subtopology(&mut changed).state_changelog_topics.clear();
    beat(target, "another topology", &changed);
}

fn second_member(target: &mut Target) {
    let mut stale = Request {
        user_endpoint: Some(Endpoint { host: "b".to_owned(), port: 80 }),
        ..joining(GROUP, "b")
    };
    stale.topology.as_mut().expect("a joining request").epoch = 0;
    beat(target, "waiting: a second member with a stale topology", &stale);
    beat(target, "the first member must revoke", &owning("a", 3, &[0, 1]));
    describe(target, "reconciling", &[GROUP]);
    beat(target, "the first member has revoked", &owning("a", 3, &[0]));
    beat(target, "the second member gets its task", &owning("b", 4, &[]));
    beat(target, "the first member learns the endpoints", &owning("a", 4, &[0]));
    describe(target, "two members", &[GROUP]);
}

fn other_apis(target: &mut Target) {
    let commits = [
        (8, "a", 4, 0),
        (9, "a", 4, 1),
        (9, "a", 3, 0),
        (9, "a", 3, 1),
        (9, "a", 2, 0),
        (9, "a", 5, 0),
        (9, "", -1, 0),
    ];

    for (version, member, epoch, partition_index) in commits {
        let partitions =
            vec![OffsetCommitRequestPartition { partition_index, ..Default::default() }];
        let request = OffsetCommitRequest {
            group_id: GROUP.to_owned(),
            member_id: member.to_owned(),
            generation_id_or_member_epoch: epoch,
            topics: vec![OffsetCommitRequestTopic {
                name: SOURCE.to_owned(),
                partitions,
                ..Default::default()
            }],
            ..Default::default()
        };
        let name =
            format!("commit: member '{member}' in epoch {epoch}, partition {partition_index}");
        target.ask_raw(&name, ApiKey::OffsetCommit, version, &body(&request, version));
    }

    let request = ListGroupsRequest {
        states_filter: vec!["stable".to_owned()],
        types_filter: vec!["streams".to_owned()],
    };
    target.ask_raw("list", ApiKey::ListGroups, 5, &body(&request, 5));

    let request = DescribeGroupsRequest {
        groups: vec![GROUP.to_owned()],
        include_authorized_operations: false,
    };
    target.ask_raw("describe as a classic group", ApiKey::DescribeGroups, 6, &body(&request, 6));

    consumer_groups::beat(
        target,
        "a consumer joins",
        &consumer_groups::joining(GROUP, "c", &[SOURCE]),
    );
}

fn end(target: &mut Target) {
    let delete = body(&DeleteGroupsRequest { groups_names: vec![GROUP.to_owned()] }, 2);
    target.ask_raw("delete with members", ApiKey::DeleteGroups, 2, &delete);
    beat(
        target,
        "leaving with a shutdown",
        &Request { shutdown_application: true, ..owning("a", -1, &[]) },
    );
    beat(target, "told of the shutdown", &owning("b", 4, &[1]));
    beat(target, "the last member leaves", &owning("b", -1, &[]));
    describe(target, "empty", &[GROUP]);
    target.ask_raw("delete", ApiKey::DeleteGroups, 2, &delete);
    describe(target, "deleted", &[GROUP]);
}

fn static_members(target: &mut Target) {
    let restarted = || Request { process_id: Some("process-a".to_owned()), ..joining(GROUP, "b") };
    for (name, instance, request) in [
        ("joins", "i", joining(GROUP, "a")),
        ("the instance id is in use", "i", restarted()),
        ("an unknown instance id", "j", owning("a", 2, &[0, 1])),
        ("leaves and keeps its tasks", "i", owning("a", -2, &[])),
        ("restarts", "i", restarted()),
        ("the replaced member", "i", owning("a", 2, &[0, 1])),
        ("the replaced member leaves", "i", owning("a", -1, &[])),
        ("leaves again", "i", owning("b", -2, &[])),
        ("restarts with another process id", "i", joining(GROUP, "c")),
        ("leaves permanently", "i", owning("c", -1, &[])),
    ] {
        let name = format!("static: {name}");
        beat(target, &name, &Request { instance_id: Some(instance.to_owned()), ..request });
        describe(target, &name, &[GROUP]);
    }
}
