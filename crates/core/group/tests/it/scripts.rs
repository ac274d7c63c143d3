//! Script-driven tests of the group coordinator. In a script, each command is followed by its
//! expected output.
//!
//! `A join g range:x` — client A joins group g; further words: `as=B` with B's member id,
//! `instance=`, `session=`, `rebalance=`, `v=`. `A sync 1 A=x B=y` (`A=t:0,1` for partitions),
//! `A heartbeat 1`, `A leave`, `A commit 1 t-0=5`, `A txncommit 1 7 t-0=5` (in the transaction of
//! producer 7), `fetch g t-0 t-1`, `describe g`, `delete g`, `kick g i` (an administrator takes an
//! instance out), `deleteoffset g t-0`, `expire offsets`, `deleted topic t`, `wait 3000`,
//! `late 250` (time passes and the deadlines are looked at afterwards), `config max=2`,
//! `read g t-0` (a fetch that names topics by their ids), `clock -600000` (the wall clock is set
//! back by ten minutes), `disk broken`, `disk whole`, `restart`.
//!
//! Transactional offsets can be written directly to the log, as Apache Kafka would:
//! `producer 7 sends g t-0=9`, `producer 7 commits`, `producer 7 aborts`. `peek g t-0` is a fetch
//! that does not require stable offsets.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;
use std::sync::Arc;

use headwater_base::error_code::ErrorCode;
use headwater_base::{ProducerId, Uuid};
use headwater_coordinator::ChangedTopics;
use headwater_group::{Caller, GroupRecord};
use headwater_protocol::group::offset_commit_key::OffsetCommitKey;
use headwater_protocol::group::offset_commit_value::OffsetCommitValue;
use headwater_protocol::messages::heartbeat_request::HeartbeatRequest;
use headwater_protocol::messages::join_group_request::{
    JoinGroupRequest, JoinGroupRequestProtocol,
};
use headwater_protocol::messages::join_group_response::JoinGroupResponse;
use headwater_protocol::messages::leave_group_request::{LeaveGroupRequest, MemberIdentity};
use headwater_protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use headwater_protocol::messages::offset_delete_request::{
    OffsetDeleteRequest, OffsetDeleteRequestPartition, OffsetDeleteRequestTopic,
};
use headwater_protocol::messages::offset_fetch_request::{
    OffsetFetchRequestGroup, OffsetFetchRequestTopics,
};
use headwater_protocol::messages::sync_group_request::{
    SyncGroupRequest, SyncGroupRequestAssignment,
};
use headwater_protocol::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequest, TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use headwater_testkit::script::{self, Format};

use crate::asked::{Answer, Input};
use crate::consumer::{
    Reached, is_consumers, show_consumer_record, show_group, show_heartbeat, topic_id,
};
use crate::world::{Logged, Outcome, World};

#[derive(Default)]
pub struct Player {
    pub members: BTreeMap<String, String>,
    pub groups: BTreeMap<String, String>,
    pub instances: BTreeMap<String, String>,
    /// The epoch and assignment that each consumer group member last received.
    pub reached: BTreeMap<String, Reached>,
}

/// The arguments of a script command: named ones such as `session=6000`, and positional ones.
pub struct Words<'a> {
    pub named: BTreeMap<&'a str, &'a str>,
    pub plain: Vec<&'a str>,
}

impl<'a> Words<'a> {
    pub fn of(words: &[&'a str]) -> Self {
        let named = words.iter().filter_map(|word| word.split_once('=')).collect();
        let plain = words.iter().filter(|word| !word.contains('=')).copied().collect();
        Self { named, plain }
    }

    pub fn number(&self, name: &str, default: i32) -> i32 {
        self.named.get(name).map_or(default, |text| text.parse().expect("a number"))
    }
}

/// Encodes a subscription to one topic in the consumer protocol's format.
fn subscription(topic: &str) -> Vec<u8> {
    let mut bytes = vec![0, 0, 0, 0, 0, 1, 0, topic.len() as u8];
    bytes.extend(topic.as_bytes());
    bytes.extend([255; 4]);
    bytes
}

/// `t:0,1` is encoded as a consumer assignment; any other text is used as raw bytes.
fn assignment(text: &str) -> Vec<u8> {
    let Some((topic, partitions)) = text.split_once(':') else { return text.as_bytes().to_vec() };
    let partitions: Vec<i32> =
        partitions.split(',').map(|partition| partition.parse().expect("a partition")).collect();
    let mut bytes = vec![0, 0, 0, 0, 0, 1, 0, topic.len() as u8];
    bytes.extend(topic.as_bytes());
    bytes.extend((partitions.len() as i32).to_be_bytes());
    bytes.extend(partitions.iter().flat_map(|partition| partition.to_be_bytes()));
    bytes.extend([255; 4]);
    bytes
}

pub fn topic_partition(text: &str) -> (&str, i32) {
    let (topic, partition) = text.split_once('-').expect("topic-partition");
    (topic, partition.parse().expect("a partition"))
}

/// Builds an OffsetFetch request for the given partitions of a group, or for all of them.
fn fetch_request(
    group: &str,
    places: &[&str],
    id_of: impl Fn(&str) -> Uuid,
) -> OffsetFetchRequestGroup {
    let topic = |place: &&str| {
        let (name, partition) = topic_partition(place);
        OffsetFetchRequestTopics {
            name: name.to_owned(),
            topic_id: id_of(name),
            partition_indexes: vec![partition],
        }
    };
    OffsetFetchRequestGroup {
        group_id: group.to_owned(),
        topics: (!places.is_empty()).then(|| places.iter().map(topic).collect()),
        ..OffsetFetchRequestGroup::default()
    }
}

/// Converts the script command `producer N sends …`, `commits` or `aborts` to a log entry: a
/// transactional offset commit or a transaction marker.
fn transactional(producer: ProducerId, words: &[&str]) -> Logged {
    match words {
        ["commits"] => Logged::End(producer, true),
        ["aborts"] => Logged::End(producer, false),
        ["sends", group, commit] => {
            let (place, offset) = commit.split_once('=').expect("topic-partition=offset");
            let (topic, partition) = topic_partition(place);
            let key =
                OffsetCommitKey { group: (*group).to_owned(), topic: topic.to_owned(), partition };
            let value = OffsetCommitValue {
                offset: offset.parse().expect("an offset"),
                expire_timestamp: -1,
                ..OffsetCommitValue::default()
            };
            Logged::Record(Some(producer), GroupRecord::Offset(key, Some(value)))
        }
        other => panic!("cannot read {other:?}"),
    }
}

impl Player {
    pub fn id(&self, client: &str) -> String {
        self.members.get(client).cloned().unwrap_or_default()
    }

    pub fn group(&self, client: &str) -> String {
        self.groups.get(client).cloned().unwrap_or_default()
    }

    fn input(&mut self, client: &str, verb: &str, words: &[&str]) -> Input {
        let given = Words::of(words);
        let generation =
            || given.plain.first().map_or(-1, |text| text.parse().expect("a generation"));
        let member_id = self.id(client);
        let group_id = self.group(client);
        let group_instance_id = self.instances.get(client).cloned();

        match verb {
            "join" => self.join(client, &given),
            "sync" => Input::Sync(SyncGroupRequest {
                group_id,
                generation_id: generation(),
                member_id,
                group_instance_id,
                assignments: given
                    .named
                    .iter()
                    .map(|(to, what)| SyncGroupRequestAssignment {
                        member_id: self.id(to),
                        assignment: assignment(what),
                    })
                    .collect(),
                ..SyncGroupRequest::default()
            }),
            "heartbeat" => Input::Heartbeat(HeartbeatRequest {
                group_id,
                generation_id: generation(),
                member_id,
                group_instance_id,
            }),
            "leave" => Input::Leave(LeaveGroupRequest {
                group_id,
                members: vec![MemberIdentity { member_id, group_instance_id, reason: None }],
                ..LeaveGroupRequest::default()
            }),
            "commit" => {
                let topics = given.named.iter().map(|(place, offset)| {
                    let (topic, partition_index) = topic_partition(place);
                    OffsetCommitRequestTopic {
                        name: topic.to_owned(),
                        topic_id: topic_id(topic),
                        partitions: vec![OffsetCommitRequestPartition {
                            partition_index,
                            committed_offset: offset.parse().expect("an offset"),
                            ..OffsetCommitRequestPartition::default()
                        }],
                    }
                });

                let request = OffsetCommitRequest {
                    generation_id_or_member_epoch: generation(),
                    topics: topics.collect(),
                    group_id,
                    member_id,
                    group_instance_id,
                    ..OffsetCommitRequest::default()
                };
                Input::CommitOffsets(request, 9)
            }
            "txncommit" => {
                let topics = given.named.iter().map(|(place, offset)| {
                    let (topic, partition_index) = topic_partition(place);
                    let partition = TxnOffsetCommitRequestPartition {
                        partition_index,
                        committed_offset: offset.parse().expect("an offset"),
                        ..TxnOffsetCommitRequestPartition::default()
                    };
                    TxnOffsetCommitRequestTopic {
                        name: topic.to_owned(),
                        partitions: vec![partition],
                        ..Default::default()
                    }
                });

                Input::TxnOffsetCommit(TxnOffsetCommitRequest {
                    producer_id: given.plain[1].parse().expect("a producer's id"),
                    generation_id_or_member_epoch: generation(),
                    topics: topics.collect(),
                    group_id,
                    member_id,
                    group_instance_id,
                    ..TxnOffsetCommitRequest::default()
                })
            }
            other => panic!("no verb {other}"),
        }
    }

    fn join(&mut self, client: &str, given: &Words<'_>) -> Input {
        let member_id = given.named.get("as").map(|alias| self.id(alias)).unwrap_or_default();
        let group_id = given.plain.first().copied().unwrap_or_default().to_owned();
        self.groups.insert(client.to_owned(), group_id.clone());
        if let Some(instance) = given.named.get("instance") {
            self.instances.insert(client.to_owned(), (*instance).to_owned());
        }
        let protocols = given.plain.iter().skip(1).map(|protocol| {
            let (name, topic) = protocol.split_once(':').expect("protocol:topic");
            JoinGroupRequestProtocol { name: name.to_owned(), metadata: subscription(topic) }
        });
        let request = JoinGroupRequest {
            group_id,
            session_timeout_ms: given.number("session", 10_000),
            rebalance_timeout_ms: given.number("rebalance", 30_000),
            member_id,
            group_instance_id: self.instances.get(client).cloned(),
            protocol_type: given.named.get("type").copied().unwrap_or("consumer").to_owned(),
            protocols: protocols.collect(),
            reason: None,
        };
        let caller = Caller {
            client_id: client.to_owned(),
            client_host: "/127.0.0.1".to_owned(),
            ..Caller::default()
        };
        Input::Join(request, caller, given.number("v", 9) as i16)
    }

    fn line(&mut self, world: &mut World, words: &[&str]) -> String {
        match words {
            ["wait", ms] => {
                let outcomes = world.pass(ms.parse().expect("milliseconds"));
                outcomes.iter().fold(String::new(), |text, (at, outcome)| {
                    let shown = self.show(outcome);
                    text + &shown.lines().map(|line| format!("{at} {line}\n")).collect::<String>()
                })
            }
            ["config", setting] => {
                let (name, value) = setting.split_once('=').expect("name=value");
                let value: i64 = value.parse().expect("a number");
                match name {
                    "max" => world.config.max_size = value as usize,
                    "delay" => world.config.initial_rebalance_delay_ms = value as i32,
                    "retention" => world.config.offsets_retention_ms = value,
                    other => panic!("no setting {other}"),
                }
                String::new()
            }
            ["clock", ms] => {
                world.wall_ahead_ms += ms.parse::<i64>().expect("milliseconds");
                String::new()
            }
            // Advance the clock without running timers, so that they fire late.
            ["late", ms] => {
                world.now_ms += ms.parse::<i64>().expect("milliseconds");
                String::new()
            }
            ["disk", state] => {
                world.broken = *state == "broken";
                String::new()
            }
            ["restart"] => {
                world.restart();
                String::new()
            }
            ["producer", id, words @ ..] => {
                world.write(transactional(ProducerId(id.parse().expect("a producer's id")), words));
                String::new()
            }
            ["read", group, places @ ..] => {
                let id_of = |topic: &str| world.image.topics.id_of(topic).expect("the topic");
                let request = fetch_request(group, places, id_of);
                let outcome = world.ask("read", Input::FetchOffsets(request, true));
                self.show(&outcome)
            }
            ["deleted", "topic", topic] => {
                let names = [Arc::from(*topic)].into();
                world.topics_changed(&ChangedTopics { names, created: false, deleted: true });
                let outcomes = world.pass(0);
                outcomes.iter().fold(String::new(), |text, (_, outcome)| text + &self.show(outcome))
            }
            words if is_consumers(words) => self.consumer_line(world, words),
            words => {
                let (client, input) = self.parse_request(words);
                let outcome = world.ask(client, input);
                if outcome.refused {
                    return format!("{client} nothing was written, nothing has changed\n");
                }

                // Run the timers that are already due: without an initial rebalance delay, the
                // first rebalance completes immediately.
                let at_once = world.pass(0);
                at_once
                    .iter()
                    .fold(self.show(&outcome), |text, (_, outcome)| text + &self.show(outcome))
            }
        }
    }

    fn parse_request<'a>(&mut self, words: &[&'a str]) -> (&'a str, Input) {
        match words {
            ["expire", "offsets"] => ("-", Input::ExpireOffsets),
            [verb @ ("fetch" | "peek"), group, places @ ..] => (
                *verb,
                Input::FetchOffsets(fetch_request(group, places, |_| Uuid::ZERO), *verb == "fetch"),
            ),
            ["kick", group, instance] => {
                let identity = MemberIdentity {
                    group_instance_id: Some((*instance).to_owned()),
                    ..MemberIdentity::default()
                };
                let request = LeaveGroupRequest {
                    group_id: (*group).to_owned(),
                    members: vec![identity],
                    ..LeaveGroupRequest::default()
                };
                ("kick", Input::Leave(request))
            }
            ["describe", group] => ("describe", Input::Describe((*group).to_owned(), 6)),
            ["delete", group] => ("delete", Input::Delete((*group).to_owned())),
            ["deleteoffset", group, place] => {
                let (topic, partition_index) = topic_partition(place);
                let request = OffsetDeleteRequest {
                    group_id: (*group).to_owned(),
                    topics: vec![OffsetDeleteRequestTopic {
                        name: topic.to_owned(),
                        partitions: vec![OffsetDeleteRequestPartition { partition_index }],
                    }],
                };
                ("deleteoffset", Input::DeleteOffsets(request))
            }
            [client, verb, words @ ..] => (client, self.input(client, verb, words)),
            other => panic!("cannot read {other:?}"),
        }
    }

    /// Replaces member ids with the script's client names.
    fn named(&self, text: &str) -> String {
        let mut text = text.to_owned();
        for (client, id) in &self.members {
            if !id.is_empty() {
                text = text.replace(id, client);
            }
        }
        text
    }

    pub fn show(&mut self, outcome: &Outcome) -> String {
        let mut text = String::new();
        for (client, answer) in &outcome.answers {
            if let Answer::Join(joined) = answer
                && !joined.member_id.is_empty()
            {
                self.members.insert(client.clone(), joined.member_id.clone());
            }
            self.remember(client, answer);
            let _ = writeln!(text, "{client} {}", show_answer(answer));
        }
        for event in &outcome.events {
            let _ = writeln!(text, "  ! {event}");
        }
        for record in &outcome.records {
            let _ = writeln!(text, "  + {}", show_record(record));
        }
        self.named(&text)
    }
}

pub fn error(code: i16) -> String {
    ErrorCode::from_code(code).name().to_owned()
}

fn show_join(answer: &JoinGroupResponse) -> String {
    if answer.error_code != 0 {
        return error(answer.error_code);
    }
    let members: Vec<&str> =
        answer.members.iter().map(|member| member.member_id.as_str()).collect();
    let skip = if answer.skip_assignment { ", need not assign" } else { "" };
    format!(
        "in generation {} with {}, leader {}, members [{}]{skip}",
        answer.generation_id,
        answer.protocol_name.as_deref().unwrap_or("-"),
        answer.leader,
        members.join(" "),
    )
}

fn show_answer(answer: &Answer) -> String {
    match answer {
        Answer::Join(answer) => show_join(answer),
        Answer::Sync(answer) if answer.error_code == 0 => {
            format!("assigned {:?}", String::from_utf8_lossy(&answer.assignment))
        }
        Answer::Sync(answer) => error(answer.error_code),
        Answer::Heartbeat(code) => code.name().to_owned(),
        Answer::Leave(answer) if answer.error_code != 0 => error(answer.error_code),
        Answer::Leave(answer) => answer
            .members
            .iter()
            .map(|member| error(member.error_code))
            .collect::<Vec<_>>()
            .join(" "),
        Answer::CommitOffsets(answer) => {
            let partitions = answer.topics.iter().flat_map(|topic| &topic.partitions);
            partitions.map(|partition| error(partition.error_code)).collect::<Vec<_>>().join(" ")
        }
        Answer::TxnOffsetCommit(answer) => {
            let partitions = answer.topics.iter().flat_map(|topic| &topic.partitions);
            partitions.map(|partition| error(partition.error_code)).collect::<Vec<_>>().join(" ")
        }
        Answer::FetchOffsets(answer) => {
            let partitions = answer.topics.iter().flat_map(|topic| {
                topic.partitions.iter().map(move |partition| {
                    let what = match partition.error_code {
                        0 => partition.committed_offset.to_string(),
                        code => error(code),
                    };
                    format!("{}-{}={what}", topic.name, partition.partition_index)
                })
            });
            partitions.collect::<Vec<_>>().join(" ")
        }
        Answer::DeleteOffsets(answer) if answer.error_code != 0 => error(answer.error_code),
        Answer::DeleteOffsets(answer) => {
            let partitions = answer.topics.iter().flat_map(|topic| &topic.partitions);
            partitions.map(|partition| error(partition.error_code)).collect::<Vec<_>>().join(" ")
        }
        Answer::Describe(group) => {
            let members: Vec<&str> =
                group.members.iter().map(|member| member.member_id.as_str()).collect();
            let state = &group.group_state;
            let code = error(group.error_code);
            format!(
                "{state} {code} {:?} {:?} [{}]",
                group.protocol_type,
                group.protocol_data,
                members.join(" ")
            )
        }
        Answer::List(groups) => {
            let shown = groups.iter().map(|group| {
                format!(
                    "{} {} {:?} {}",
                    group.group_id, group.group_type, group.protocol_type, group.group_state
                )
            });
            shown.collect::<Vec<_>>().join(" · ")
        }
        Answer::Delete(answer) => error(answer.error_code),
        Answer::ConsumerHeartbeat(answer) => show_heartbeat(answer),
        Answer::ConsumerDescribe(group) => show_group(group),
    }
}

fn show_record(record: &GroupRecord) -> String {
    match record {
        GroupRecord::Group(key, None) => format!("group {} is gone", key.group),
        GroupRecord::Group(key, Some(value)) => {
            let members = value.members.iter().map(|member| {
                format!("{}={:?}", member.member_id, String::from_utf8_lossy(&member.assignment))
            });
            let members = members.collect::<Vec<_>>().join(" ");
            let leader = value.leader.as_deref().unwrap_or("-");
            format!(
                "group {} generation {} leader {leader} [{members}]",
                key.group, value.generation
            )
        }
        GroupRecord::Offset(key, None) => {
            format!("offset {} {}-{} is gone", key.group, key.topic, key.partition)
        }
        GroupRecord::Offset(key, Some(value)) => {
            format!("offset {} {}-{}={}", key.group, key.topic, key.partition, value.offset)
        }
        of_consumer => show_consumer_record(of_consumer),
    }
}

pub fn check(name: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata").join(format!("{name}.txt"));
    let mut world = World::new();
    let mut player = Player::default();
    script::check(&path, Format::Indented(4), |line| {
        let output = player.line(&mut world, &line.split_whitespace().collect::<Vec<_>>());
        world.check_law();
        output.lines().map(str::to_owned).collect()
    });
}

#[test]
fn one_member() {
    check("one_member");
}

#[test]
fn two_members() {
    check("two_members");
}

#[test]
fn static_members() {
    check("static_members");
}

#[test]
fn limits() {
    check("limits");
}

#[test]
fn measured() {
    check("measured");
}

#[test]
fn offsets() {
    check("offsets");
}

#[test]
fn a_recreated_topic_starts_without_offsets() {
    check("namesakes");
}

#[test]
fn transactions() {
    check("transactions");
}

#[test]
fn failures() {
    check("failures");
}

#[test]
fn consumer_members() {
    check("consumer_members");
}

#[test]
fn consumer_limits() {
    check("consumer_limits");
}

#[test]
fn consumer_static() {
    check("consumer_static");
}

#[test]
fn consumer_topics() {
    check("consumer_topics");
}

#[test]
fn consumer_upgrade() {
    check("consumer_upgrade");
}

#[test]
fn consumer_upgrade_static() {
    check("consumer_upgrade_static");
}

#[test]
fn consumer_downgrade() {
    check("consumer_downgrade");
}

#[test]
fn consumer_offsets() {
    check("consumer_offsets");
}

#[test]
fn c1_consumer_clock() {
    check("consumer_clock");
}
