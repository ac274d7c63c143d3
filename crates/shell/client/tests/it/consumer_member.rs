//! Tests the client's KIP-848 group member state machine with the script
//! `testdata/consumer_member.txt`.
//!
//! Topics are `a`, `b`, …, with ids 1, 2, …. `known a b` sets the names in the consumer's metadata
//! (initially the first three). Partitions are written `a0`.

use headwater_base::{ErrorCode, TopicPartition, Uuid};
use headwater_protocol::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest;
use headwater_protocol::messages::consumer_group_heartbeat_response::{
    Assignment, ConsumerGroupHeartbeatResponse, TopicPartitions,
};

use crate::script;
use headwater_client::machine::backoff::Backoff;
use headwater_client::machine::member::consumer::{ConsumerMember, Due, Interest, Settings};
use headwater_client::machine::member::{Effect, Todo};
use headwater_client::{Error, ErrorKind, ErrorReason};

fn id(letter: &str) -> u128 {
    u128::from(letter.as_bytes()[0] - b'a' + 1)
}

fn letter(id: Uuid) -> String {
    char::from(b'a' + u8::try_from(id.0).unwrap() - 1).to_string()
}

fn request(it: &ConsumerGroupHeartbeatRequest) -> String {
    let mut text = format!("epoch={}", it.member_epoch);
    let mut add = |name: &str, value: Option<String>| {
        if let Some(value) = value {
            text.push_str(&format!(" {name}={value}"));
        }
    };
    add("instance", it.instance_id.clone());
    add("rack", it.rack_id.clone());
    add("timeout", (it.rebalance_timeout_ms >= 0).then(|| it.rebalance_timeout_ms.to_string()));
    add("topics", it.subscribed_topic_names.as_ref().map(|names| names.join(",")));
    add("pattern", it.subscribed_topic_regex.as_ref().map(|pattern| format!("'{pattern}'")));
    add("assignor", it.server_assignor.clone());
    add(
        "has",
        it.topic_partitions.as_ref().map(|topics| {
            let one = |topic: &u128, index: &i32| format!("{}{index}", letter(Uuid(*topic)));
            let all = topics
                .iter()
                .flat_map(|it| it.partitions.iter().map(move |index| (it.topic_id.0, *index)));
            all.map(|(topic, index)| one(&topic, &index)).collect::<Vec<_>>().join(",")
        }),
    );
    text
}

fn partitions(keys: &[TopicPartition]) -> String {
    keys.iter().map(|key| format!(" {}{}", key.topic, key.partition.0)).collect()
}

fn assignment(words: &[&str]) -> Assignment {
    let one = |word: &&str| TopicPartitions {
        topic_id: Uuid(id(word)),
        partitions: vec![word[1..].parse().unwrap()],
    };
    Assignment { topic_partitions: words.iter().map(one).collect() }
}

struct World {
    member: ConsumerMember,
    known: Vec<String>,
    last: u64,
}

fn member(is_static: bool) -> ConsumerMember {
    let settings = Settings {
        group: "g".to_owned(),
        instance_id: is_static.then(|| "one".to_owned()),
        rack: is_static.then(|| "r".to_owned()),
        assignor: is_static.then(|| "range".to_owned()),
        max_poll_interval_ms: 60_000,
        backoff: Backoff::new(100, 1_000),
    };
    ConsumerMember::new(settings, Uuid(1))
}

impl World {
    fn effect(&self, effect: Option<Effect>) -> Vec<String> {
        let effect = effect.map(|effect| match effect {
            Effect::FindCoordinator => "find coordinator".to_owned(),
            Effect::Tell(error) => format!("tell {error}"),
        });
        effect.into_iter().chain([format!("{:?}", self.member.state())]).collect()
    }

    fn run(&mut self, words: &[&str]) -> Vec<String> {
        let number = |index: usize| words[index].parse::<u64>().unwrap();
        let strings =
            |from: usize| words[from..].iter().map(|it| (*it).to_owned()).collect::<Vec<_>>();

        match words[0] {
            "new" => self.member = member(words.get(1) == Some(&"static")),
            "known" => self.known = strings(1),
            "subscribe" => {
                self.member.subscribe(Interest { topics: strings(2), pattern: None }, number(1));
            }
            "pattern" => {
                let pattern = Some(words[2].to_owned());
                self.member.subscribe(Interest { topics: Vec::new(), pattern }, number(1));
            }
            "poll" => return vec![self.poll(number(1))],
            "touch" => self.member.touched(number(1)),
            "due" => return vec![self.due(number(1))],
            "revoked" => self.member.revoked(number(1)),
            "assigned" => {
                self.member.assigned();
                return vec![format!("{:?}", self.member.state())];
            }
            "released" => {
                self.member.released();
                return vec![format!("{:?}", self.member.state())];
            }
            "leave" => {
                let said = self.member.leave().map_or("nothing".to_owned(), |it| request(&it));
                return vec![said, format!("{:?}", self.member.state())];
            }
            // Simulate a heartbeat response: `ok NOW EPOCH [partitions…]` carries an assignment,
            // and `same NOW EPOCH` has none.
            "ok" | "same" => {
                let response = ConsumerGroupHeartbeatResponse {
                    member_epoch: words[2].parse().unwrap(),
                    heartbeat_interval_ms: 5_000,
                    assignment: (words[0] == "ok").then(|| assignment(&words[3..])),
                    ..ConsumerGroupHeartbeatResponse::default()
                };
                let effect = self.member.answered(self.last, number(1), 0, &response);
                return self.effect(effect);
            }
            "code" => {
                let code: i16 = words[2].parse().unwrap();
                let message = format!("why {}", ErrorCode::from_code(code));
                let response = ConsumerGroupHeartbeatResponse {
                    error_code: code,
                    error_message: Some(message),
                    ..ConsumerGroupHeartbeatResponse::default()
                };
                let effect = self.member.answered(self.last, number(1), 0, &response);
                return self.effect(effect);
            }
            "fails" => {
                let kind = match words[2] {
                    "version" | "pattern" => ErrorKind::UnsupportedVersion,
                    "closed" => ErrorKind::Closed,
                    _ => ErrorKind::Disconnected,
                };
                let mut error = Error::new(kind, words[3..].join(" "));
                if words[2] == "pattern" {
                    error = error.with_reason(ErrorReason::PatternUnsupported);
                }

                let effect = self.member.unanswered(self.last, number(1), 0, error);
                return self.effect(effect);
            }
            "identity" => return vec![format!("{:?}", self.member.identity().map(|it| it.0))],
            "nameless" => {
                let known = self.known.clone();
                let ids =
                    self.member.nameless(|id| Some(letter(id)).filter(|name| known.contains(name)));
                let names: Vec<String> = ids.into_iter().map(letter).collect();
                return vec![if names.is_empty() { "none".to_owned() } else { names.join(" ") }];
            }
            other => panic!("{other}"),
        }

        Vec::new()
    }

    fn poll(&mut self, now: u64) -> String {
        let known = self.known.clone();
        match self.member.polled(now, |id| Some(letter(id)).filter(|name| known.contains(name))) {
            Todo::Nothing => format!("nothing, {:?}", self.member.state()),
            Todo::Lose => "lose".to_owned(),
            Todo::Revoke(number, target) => format!("revoke {number}, keep{}", partitions(&target)),
            Todo::Assign(target) => format!("assign{}", partitions(&target)),
        }
    }

    fn due(&mut self, now: u64) -> String {
        match self.member.due(now) {
            Due::Nothing => "nothing".to_owned(),
            Due::At(at) => format!("at {at}"),
            Due::Leave(it) => format!("leave {}", request(&it)),
            Due::Send(number, it) => {
                self.last = number;
                format!("send {}, {:?}", request(&it), self.member.state())
            }
        }
    }
}

#[test]
fn scripts() {
    let known = ["a", "b", "c"].map(str::to_owned).to_vec();
    let mut world = World { member: member(false), known, last: 0 };
    script::check("consumer_member.txt", |words| world.run(words));
}
