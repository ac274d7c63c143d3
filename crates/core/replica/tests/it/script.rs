//! Scripts in `testdata/*.txt`: a command, `----`, and the expected leader state. `UPDATE=1`
//! rewrites the expected output.
//!
//! Node 1 leads in epoch 5. Commands: `lead isr=… replicas=… start=… watermark=… min=…`,
//! `append END [HELD]`, `fetch NODE END MS [START]`, `starts START NODES`, `read OFFSET NODES`,
//! `advance MS`, `propose MS`, `answer NUMBER CODE`,
//! `done NUMBER LEADER_EPOCH PARTITION_EPOCH ISR`, `metadata PARTITION_EPOCH ISR`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use headwater_base::{ErrorCode, LeaderEpoch, NodeId, Offset};
use headwater_replica::{AlterPartitionResult, Leader, Progress, Registration};
use headwater_testkit::script::{self, Format};

const EPOCH: LeaderEpoch = LeaderEpoch(5);

fn number<T: std::str::FromStr>(text: &str) -> T {
    text.parse().ok().unwrap_or_else(|| panic!("{text} is no number"))
}

fn nodes(text: &str) -> BTreeSet<NodeId> {
    text.split(',').map(|id| NodeId(number(id))).collect()
}

fn lead(arguments: &[&str]) -> Leader {
    let given: BTreeMap<&str, &str> =
        arguments.iter().filter_map(|pair| pair.split_once('=')).collect();
    let registration = Registration {
        leader_epoch: EPOCH,
        partition_epoch: 0,
        replicas: nodes(given["replicas"]),
        isr: nodes(given["isr"]),
    };
    let start = Offset(number(given["start"]));
    let watermark = Offset(number(given["watermark"]));
    let mut leader = Leader::new(NodeId(1), registration, start, watermark, 0);
    leader.configure(1_000, number(given["min"]));
    leader
}

fn run(leader: &mut Leader, command: &str, arguments: &[&str]) -> String {
    let brokers: BTreeMap<NodeId, i64> =
        (1..=4).map(|id| (NodeId(id), 100 + i64::from(id))).collect();
    let registration = |epoch: &str, isr: &str, replicas| Registration {
        leader_epoch: EPOCH,
        partition_epoch: number(epoch),
        replicas,
        isr: nodes(isr),
    };

    match (command, arguments) {
        ("append", [end, held @ ..]) => {
            let held = held.first().unwrap_or(end);
            leader.appended(Offset(number(end)), Offset(number(held)));
            String::new()
        }
        ("fetch", [node, end, ms, start @ ..]) => {
            let node: i32 = number(node);
            let progress = Progress {
                broker_epoch: 100 + i64::from(node),
                log_start_offset: start.first().map_or(Offset::ZERO, |start| Offset(number(start))),
                end_offset: Offset(number(end)),
            };
            let known = leader.fetched(NodeId(node), progress, number(ms));
            if known { String::new() } else { "no replica\n".to_owned() }
        }
        ("advance", [ms]) => format!("moved: {}\n", leader.advance(&brokers, number(ms))),
        ("starts", [log_start, at_work]) => {
            let brokers = nodes(at_work).into_iter().map(|node| (node, 0)).collect();
            format!("low watermark {}\n", leader.low_watermark(Offset(number(log_start)), &brokers))
        }
        ("read", [offset, nearby]) => {
            format!(
                "from {:?}\n",
                leader.closest_replica(&nodes(nearby), Offset(number(offset))).map(|it| it.0)
            )
        }
        ("propose", [ms]) => {
            format!("{:?}\n", leader.propose(&brokers, number(ms)).map(|it| (it.number, it.isr)))
        }
        ("answer", [name, code]) => {
            let code = ErrorCode::from_code(number(code));
            format!(
                "{}: {:?}\n",
                code.name(),
                leader.answered(number(name), AlterPartitionResult::Refused(code))
            )
        }
        ("done", [name, leader_epoch, partition_epoch, isr]) => {
            let leader_epoch = LeaderEpoch(number(leader_epoch));
            let answer = AlterPartitionResult::Done {
                leader_epoch,
                partition_epoch: number(partition_epoch),
                isr: nodes(isr),
            };
            format!("{:?}\n", leader.answered(number(name), answer))
        }
        ("metadata", [epoch, isr]) => {
            leader.registered(registration(epoch, isr, nodes("1,2,3")), 0);
            String::new()
        }
        _ => panic!("{command} {arguments:?}"),
    }
}

fn check(name: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata").join(name);
    let mut leader = None;
    script::check(&path, Format::Dashes, |line| {
        let words: Vec<&str> = line.split_whitespace().collect();
        let said = if words[0] == "lead" {
            leader = Some(lead(&words[1..]));
            String::new()
        } else {
            run(leader.as_mut().expect("it begins with lead"), words[0], &words[1..])
        };
        let leader = leader.as_ref().expect("there is one");
        let isr: Vec<String> = leader.isr().iter().map(ToString::to_string).collect();
        let state = format!("watermark {} isr {}", leader.high_watermark(), isr.join(","));
        said.lines().map(str::to_owned).chain([state]).collect()
    });
}

#[test]
fn watermark() {
    check("watermark.txt");
}

#[test]
fn reads_and_deletions() {
    check("reads.txt");
}

#[test]
fn in_sync_replicas() {
    check("isr.txt");
}
