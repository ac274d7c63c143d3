//! Tests of the consumer group protocol (KIP-848): fencing of stale or paused members, and
//! pathological regex subscriptions (failure cases T1 and P11).

use std::time::{Duration, Instant};

use headwater_base::{ErrorCode, Uuid};
use headwater_protocol::ApiKey;
use headwater_protocol::messages::consumer_group_heartbeat_request::{
    ConsumerGroupHeartbeatRequest, TopicPartitions,
};
use headwater_protocol::messages::consumer_group_heartbeat_response::ConsumerGroupHeartbeatResponse;
use headwater_protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};

use super::member::{code, committed, find, offsets};
use crate::client::Client;
use crate::node::{Node, TestDir};

struct Member {
    client: Client,
    id: String,
    epoch: i32,
    owned: Vec<(Uuid, Vec<i32>)>,
}

impl Member {
    fn new(node: &Node, id: &str) -> Member {
        let mut client = node.client();
        find(&mut client, "g");
        Member { client, id: id.to_owned(), epoch: 0, owned: Vec::new() }
    }

    fn request(&self) -> ConsumerGroupHeartbeatRequest {
        let owned = self.owned.iter().map(|(topic_id, partitions)| TopicPartitions {
            topic_id: *topic_id,
            partitions: partitions.clone(),
        });
        ConsumerGroupHeartbeatRequest {
            group_id: "g".to_owned(),
            member_id: self.id.clone(),
            member_epoch: self.epoch,
            rebalance_timeout_ms: if self.epoch == 0 { 5_000 } else { -1 },
            subscribed_topic_names: (self.epoch == 0).then(|| vec!["t".to_owned()]),
            topic_partitions: Some(owned.collect()),
            ..ConsumerGroupHeartbeatRequest::default()
        }
    }

    /// Sends a heartbeat, and adopts the epoch and the assignment of the response.
    fn heartbeat(&mut self) -> ErrorCode {
        let request = self.request();
        let answer: ConsumerGroupHeartbeatResponse =
            self.client.call(ApiKey::ConsumerGroupHeartbeat, 1, &request);
        if answer.error_code == 0 {
            self.epoch = answer.member_epoch;
            if let Some(assignment) = answer.assignment {
                let given = assignment.topic_partitions.into_iter();
                self.owned = given.map(|given| (given.topic_id, given.partitions)).collect();
            }
        }
        code(answer.error_code)
    }

    fn partitions(&self) -> usize {
        self.owned.iter().map(|(_, partitions)| partitions.len()).sum()
    }

    fn commit(&mut self, epoch: i32, partition_index: i32, committed_offset: i64) -> ErrorCode {
        let partition = OffsetCommitRequestPartition {
            partition_index,
            committed_offset,
            ..Default::default()
        };
        let request = OffsetCommitRequest {
            group_id: "g".to_owned(),
            generation_id_or_member_epoch: epoch,
            member_id: self.id.clone(),
            topics: vec![OffsetCommitRequestTopic {
                name: "t".to_owned(),
                partitions: vec![partition],
                ..OffsetCommitRequestTopic::default()
            }],
            ..OffsetCommitRequest::default()
        };
        let answer = self.client.call(ApiKey::OffsetCommit, 9, &request);
        committed(&answer)
    }
}

/// Sends heartbeats for all members until the condition holds.
fn until(what: &str, members: &mut [&mut Member], holds: impl Fn(&[&mut Member]) -> bool) {
    let begun = Instant::now();
    while !holds(members) {
        assert!(begun.elapsed() < Duration::from_secs(60), "{what}");
        for member in &mut *members {
            assert_eq!(member.heartbeat(), ErrorCode::None, "{what}");
        }
        std::thread::sleep(Duration::from_millis(20));
    }
}

const SHORT: &[&str] = &[
    "group.consumer.min.session.timeout.ms=500",
    "group.consumer.session.timeout.ms=4000",
    "group.consumer.min.heartbeat.interval.ms=100",
    "group.consumer.heartbeat.interval.ms=200",
];

#[test]
fn t1_a_member_of_an_old_epoch_commits_nothing_and_one_that_paused_is_out() {
    let folder = TestDir::new();
    let node = Node::start_with(&folder, SHORT);
    node.client().create_topic("t", 4, &[]);

    let mut one = Member::new(&node, "one");
    until("all partitions", &mut [&mut one], |members| members[0].partitions() == 4);
    let old = one.epoch;

    let mut other = Member::new(&node, "other");
    until("half of them each", &mut [&mut one, &mut other], |members| {
        members.iter().all(|member| member.partitions() == 2)
    });
    assert!(one.epoch > old);
    let both: Vec<i32> =
        one.owned.iter().chain(&other.owned).flat_map(|(_, given)| given.clone()).collect();
    let distinct: std::collections::BTreeSet<i32> = both.iter().copied().collect();
    assert_eq!(distinct.len(), 4, "nothing is owned twice: {both:?}");

    let kept = one.owned[0].1[0];
    let moved = other.owned[0].1[0];
    let epoch = one.epoch;
    // With its old epoch the member may commit a partition that it has kept (KIP-1251), but not one
    // that was reassigned.
    assert_eq!(one.commit(old, kept, 4), ErrorCode::None);
    assert_eq!(one.commit(old, moved, 3), ErrorCode::StaleMemberEpoch);
    assert_eq!(one.commit(epoch, kept, 5), ErrorCode::None);

    // Let the second member's session expire, so that the remaining member gets all four
    // partitions.
    until("all partitions again", &mut [&mut one], |members| members[0].partitions() == 4);
    let epoch = other.epoch;
    assert_eq!(other.commit(epoch, moved, 1), ErrorCode::UnknownMemberId);
    assert_eq!(other.heartbeat(), ErrorCode::UnknownMemberId);
    assert_eq!(offsets(&mut one.client, "g"), [(kept, 5)]);

    // The expired member rejoins, and gets partitions only after the member that stayed in the
    // group has revoked them.
    (other.epoch, other.owned) = (0, Vec::new());
    until("half of them each, again", &mut [&mut one, &mut other], |members| {
        members.iter().all(|member| member.partitions() == 2)
    });
}

#[test]
fn p11_pathological_regexes_are_refused_or_cheap() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    node.client().create_topic("t", 1, &[]);
    node.client().create_topic(&"a".repeat(240), 1, &[]);
    let mut healthy = Member::new(&node, "healthy");
    assert_eq!(healthy.heartbeat(), ErrorCode::None);

    // Include a subscription regex of 32,767 bytes, the longest string that the Kafka protocol
    // allows.
    let long = "a".repeat(i16::MAX as usize);
    let lies = [
        // Regular expressions that take exponential time in a backtracking engine.
        "(a+)+$".to_owned(),
        "(a|aa)+$".to_owned(),
        "(.*a){20}b".to_owned(),
        // Regular expressions that are expensive to compile.
        "((a{0,100}){0,100}){0,100}".to_owned(),
        format!("{}{}", "(".repeat(15_000), ")".repeat(15_000)),
        long,
        // Invalid regular expressions.
        "(".to_owned(),
        "[".to_owned(),
        "(?=a)b".to_owned(),
    ];

    for (number, regex) in lies.iter().enumerate() {
        let mut member = Member::new(&node, &format!("m{number}"));
        let mut request = member.request();
        request.subscribed_topic_names = None;
        request.subscribed_topic_regex = Some(regex.clone());

        let begun = node.cpu_time();
        let answer: ConsumerGroupHeartbeatResponse =
            member.client.call(ApiKey::ConsumerGroupHeartbeat, 1, &request);
        let found = code(answer.error_code);
        let fine = matches!(found, ErrorCode::None | ErrorCode::InvalidRegularExpression);
        let shown: String = regex.chars().take(40).collect();
        assert!(fine, "{shown}: {} {:?}", found.name(), answer.error_message);
        let used = node.cpu_time() - begun;
        assert!(used < Duration::from_secs(5), "{shown}: {used:?}");
        assert_eq!(healthy.heartbeat(), ErrorCode::None);
    }

    let begun = node.cpu_time();
    assert_eq!(healthy.heartbeat(), ErrorCode::None);
    let used = node.cpu_time() - begun;
    assert!(used < Duration::from_secs(2), "others are not held up: {used:?}");
}

#[test]
fn the_groups_command_reports_assigned_partitions_without_a_commit() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    node.client().create_topic("t", 2, &[]);
    let input = folder.path().join("input");
    std::fs::write(&input, "a\nb\nc\n").unwrap();
    let home = crate::living::Home::new();
    let run = |line: &str| {
        let mut command = home.headwater(&format!("{line} -b {}", node.address));
        let output = command.stdin(std::fs::File::open(&input).unwrap()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap())
    };
    run("produce t --partition 1");
    let mut member = Member::new(&node, "one");
    until("all partitions", &mut [&mut member], |members| members[0].partitions() == 2);
    assert_eq!(member.commit(member.epoch, 0, 0), ErrorCode::None);
    let [table, warning] = run("groups g");
    assert_eq!(
        Vec::from_iter(table.split_whitespace()).join(" "),
        "TOPIC PARTITION COMMITTED END LAG t 0 0 0 0"
    );
    assert!(warning.contains("higher by up to 3."), "{warning}");
    let [json, _] = run("groups g --format json");
    assert!(
        json.contains(r#""uncommitted":[{"topic":"t","partition":1,"end":3,"maxLag":3}]"#),
        "{json}"
    );
}
