//! Runs `testdata/classic_member.txt`. Topics are `a`, `b`, …, partitions are written `a0`.

use std::collections::BTreeMap;

use headwater_base::{ErrorCode, PartitionIndex, TopicPartition};
use headwater_client::machine::assignor::{Assignor, read_assignment, write_assignment};
use headwater_client::machine::backoff::Backoff;
use headwater_client::machine::member::classic::{Ask, ClassicMember, Due, Settings};
use headwater_client::machine::member::{Effect, Todo};
use headwater_client::{Error, ErrorKind};
use headwater_protocol::messages::join_group_response::{
    JoinGroupResponse, JoinGroupResponseMember,
};
use headwater_protocol::messages::sync_group_response::SyncGroupResponse;

use crate::script;

fn key(word: &&str) -> TopicPartition {
    TopicPartition {
        topic: word[..1].to_owned(),
        partition: PartitionIndex(word[1..].parse().unwrap()),
    }
}

fn show(keys: &[TopicPartition]) -> String {
    keys.iter().map(|key| format!(" {}{}", key.topic, key.partition.0)).collect()
}

fn member(assignors: &[&str], instance_id: Option<&str>) -> ClassicMember {
    ClassicMember::new(Settings {
        group: "g".to_owned(),
        instance_id: instance_id.map(str::to_owned),
        assignors: assignors.iter().map(|name| Assignor::from_name(name).unwrap()).collect(),
        session_timeout_ms: 45_000,
        heartbeat_ms: 3_000,
        max_poll_interval_ms: 60_000,
        backoff: Backoff::new(100, 1_000),
    })
}

struct World {
    member: ClassicMember,
    assignors: Vec<String>,
    last: u64,
    given: u64,
    /// The consumer's current assignment.
    owned: Vec<TopicPartition>,
}

impl World {
    fn state(&self, effect: Option<Effect>) -> Vec<String> {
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
            "new" => {
                self.assignors = words[1].split(',').map(str::to_owned).collect();
                let assignors: Vec<&str> = self.assignors.iter().map(String::as_str).collect();
                self.member = member(&assignors, words.get(2).copied());
                self.owned.clear();
            }
            "subscribe" => self.member.subscribe(strings(2), number(1)),
            "touch" => self.member.touched(number(1)),
            "poll" => return vec![self.poll(number(1))],
            "committed" => {
                self.member.revoked(self.given);
                return self.state(None);
            }
            "due" => return vec![self.due(number(1))],
            "identity" => return vec![format!("{:?}", self.member.identity())],
            "watched" => return self.member.watched(),
            "leave" => {
                let said = self.member.leave().map(|it| it.members[0].member_id.clone());
                return vec![format!("{said:?}, {:?}", self.member.state())];
            }
            "looked" => {
                let count: i32 = words[1].parse().unwrap();
                self.member
                    .looked(|names| names.iter().map(|name| (name.clone(), count)).collect());
            }
            "commit" => {
                let code = ErrorCode::from_code(words[2].parse().unwrap());
                self.member.commit_refused(words[1].parse().unwrap(), code);
                return self.state(None);
            }
            _ => return self.answer(words, number(1)),
        }

        Vec::new()
    }

    /// Runs the rebalance steps of a consumer's poll, without committing offsets.
    fn poll(&mut self, now: u64) -> String {
        let mut said = Vec::new();
        loop {
            match self.member.polled(now, &self.owned) {
                Todo::Nothing => break,
                Todo::Lose => {
                    said.push(format!("lost{}", show(&std::mem::take(&mut self.owned))));
                    self.member.released();
                }
                Todo::Revoke(number, target) => {
                    let gone: Vec<TopicPartition> =
                        self.owned.iter().filter(|key| !target.contains(key)).cloned().collect();
                    self.owned.retain(|key| target.contains(key));
                    self.given = number;

                    if !gone.is_empty() {
                        // The revoked partitions' offsets are committed in the background.
                        said.push(format!("gave up{}", show(&gone)));
                        break;
                    }
                    self.member.revoked(number);
                }
                Todo::Assign(target) => {
                    said.push(format!("reads{}", show(&target)));
                    self.owned = target;
                    self.member.assigned();
                }
            }
        }

        said.push(format!("{:?}", self.member.state()));
        said.join(", ")
    }

    fn due(&mut self, now: u64) -> String {
        match self.member.due(now) {
            Due::Nothing => "nothing".to_owned(),
            Due::At(at) => format!("at {at}"),
            Due::Leave(it) => format!("leave {:?}", it.map(|it| it.members[0].member_id.clone())),
            Due::Ask(number, ask) => {
                self.last = number;
                self.ask(ask)
            }
        }
    }

    fn ask(&self, ask: Ask) -> String {
        match ask {
            Ask::Join(it) => {
                let protocols: Vec<String> = it
                    .protocols
                    .iter()
                    .map(|protocol| {
                        let assignor = Assignor::from_name(&protocol.name).unwrap();
                        let said = assignor.member("", None, &protocol.metadata).unwrap();
                        format!("{}({}{})", protocol.name, said.topics.join(","), show(&said.owned))
                    })
                    .collect();
                let instance =
                    it.group_instance_id.map(|it| format!(" instance={it}")).unwrap_or_default();
                let times = format!("{}/{}", it.session_timeout_ms, it.rebalance_timeout_ms);
                format!("join '{}'{instance} {times} {}", it.member_id, protocols.join(" "))
            }
            Ask::Count(names) => format!("count {}", names.join(",")),
            Ask::Sync(it) => {
                let share =
                    |it: &headwater_protocol::messages::sync_group_request::SyncGroupRequestAssignment| {
                        format!(
                            " {}:{}", it.member_id, show(&read_assignment(&it.assignment).unwrap())
                        )
                    };
                let shares: String = it.assignments.iter().map(share).collect();
                format!("sync {} '{}'{shares}", it.generation_id, it.member_id)
            }
            Ask::Heartbeat(it) => format!("heartbeat {} '{}'", it.generation_id, it.member_id),
        }
    }

    fn answer(&mut self, words: &[&str], now: u64) -> Vec<String> {
        let effect = match words[0] {
            // Script syntax: `joined NOW GENERATION PROTOCOL MY-ID LEADER [topics of another
            // member…]`.
            "joined" => {
                let leads = words[4] == words[5];
                let one = |id: &str, topics: &[&str]| {
                    let topics: Vec<String> = topics.iter().map(|it| (*it).to_owned()).collect();
                    let assignor = Assignor::from_name(words[3]).unwrap_or(Assignor::Range);
                    let metadata = assignor.subscription(&topics, &[], -1);
                    JoinGroupResponseMember {
                        member_id: id.to_owned(),
                        metadata,
                        ..Default::default()
                    }
                };

                let members = if leads {
                    vec![one(words[4], &["a"]), one("other", &words[6..])]
                } else {
                    vec![]
                };
                let response = JoinGroupResponse {
                    generation_id: words[2].parse().unwrap(),
                    protocol_type: Some("consumer".to_owned()),
                    protocol_name: Some(words[3].to_owned()),
                    member_id: words[4].to_owned(),
                    leader: words[5].to_owned(),
                    members,
                    ..JoinGroupResponse::default()
                };
                self.member.joined(self.last, now, 0, Ok(response))
            }
            // Script syntax: `returned NOW GENERATION`, for a static member that is alone.
            "returned" => {
                let metadata = Assignor::Range.subscription(&["a".to_owned()], &[], -1);
                let member_id = "m1".to_owned();
                let response = JoinGroupResponse {
                    generation_id: words[2].parse().unwrap(),
                    protocol_type: Some("consumer".to_owned()),
                    protocol_name: Some("range".to_owned()),
                    member_id: member_id.clone(),
                    leader: member_id.clone(),
                    skip_assignment: true,
                    members: vec![JoinGroupResponseMember {
                        member_id,
                        metadata,
                        ..Default::default()
                    }],
                    ..JoinGroupResponse::default()
                };
                self.member.joined(self.last, now, 0, Ok(response))
            }
            "join-code" => {
                let response = JoinGroupResponse {
                    error_code: words[2].parse().unwrap(),
                    member_id: words.get(3).copied().unwrap_or_default().to_owned(),
                    ..JoinGroupResponse::default()
                };
                self.member.joined(self.last, now, 0, Ok(response))
            }
            "join-fails" => self.member.joined(self.last, now, 0, Err(gone())),
            "counted" => {
                let pair = |word: &&str| (word[..1].to_owned(), word[1..].parse().unwrap());
                let counts: BTreeMap<String, i32> = words[2..].iter().map(pair).collect();
                self.member.counted(self.last, now, 0, Some(counts));
                None
            }
            "count-fails" => {
                self.member.counted(self.last, now, 0, None);
                None
            }
            "synced" => {
                let keys: Vec<TopicPartition> = words[2..].iter().map(key).collect();
                let response = SyncGroupResponse {
                    assignment: write_assignment(&keys),
                    ..SyncGroupResponse::default()
                };
                self.member.synced(self.last, now, 0, Ok(response))
            }
            "sync-code" => {
                let response = SyncGroupResponse {
                    error_code: words[2].parse().unwrap(),
                    ..Default::default()
                };
                self.member.synced(self.last, now, 0, Ok(response))
            }
            "sync-fails" => self.member.synced(self.last, now, 0, Err(gone())),
            "beaten" => self.member.beaten(self.last, now, 0, Ok(words[2].parse().unwrap())),
            "beat-fails" => self.member.beaten(self.last, now, 0, Err(gone())),
            other => panic!("{other}"),
        };

        self.state(effect)
    }
}

fn gone() -> Error {
    Error::new(ErrorKind::Disconnected, "gone")
}

#[test]
fn scripts() {
    let mut world = World {
        member: member(&["range"], None),
        assignors: Vec::new(),
        last: 0,
        given: 0,
        owned: Vec::new(),
    };
    script::check("classic_member.txt", |words| world.run(words));
}
