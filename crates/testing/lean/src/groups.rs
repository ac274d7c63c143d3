//! Group benchmarks: commits, rebalances, and the time to a new group's first record.

use std::thread;
use std::time::{Duration, Instant};

use crate::admin;
use crate::arguments::Arguments;
use crate::batch::{self, Shape};
use crate::crowd::{GroupMembers, Protocol};
use crate::group::{Member, commit_frame, committed, committed_offset, find};
use crate::latency::{Latencies, closed_loop};
use crate::modern;
use crate::usage::Usage;
use crate::wire::{Connection, earliest, fetch_request, fetched, produce_request, produced};

const PATIENCE: Duration = Duration::from_secs(120);
/// The heartbeat interval in the rebalance benchmark. On average, members notice a rebalance after
/// half of it.
const HEARTBEAT: Duration = Duration::from_millis(50);

/// How long the benchmark retries while the group coordinator may still be loading.
const WARM: Duration = Duration::from_secs(10);

/// A name that is unique across runs.
pub fn fresh(what: &str) -> String {
    let now =
        std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    format!("{what}-{}-{}", std::process::id(), now.as_nanos())
}

/// Commits offsets in a closed loop. Each connection has its own group, or cycles through
/// `--groups` groups.
pub fn commits(given: &Arguments) -> Result<String, String> {
    let (connections, requests) = (given.count("connections", 1)?, given.count("requests", 1_000)?);
    let (partitions, groups) = (given.count("partitions", 1)?, given.count("groups", 1)?);
    let broker = &given.broker;
    let topic = &given.topic;
    let name = fresh("commits");
    let group_of = |index: usize, number: usize| format!("{name}-{index}-{}", number % groups);

    let mut ready = Connection::open_all(broker, connections)?;
    for (index, connection) in ready.iter_mut().enumerate() {
        find(connection, &group_of(index, 0))?;
    }
    configure_offsets(given)?;
    for (index, connection) in ready.iter_mut().enumerate() {
        warm(connection, &group_of(index, 0), topic)?;
    }

    let usage = Usage::start(given.pids()?);
    let workers = ready.into_iter().enumerate().collect();
    let latencies = closed_loop(workers, requests / connections, |(index, connection), number| {
        let offset = i64::try_from(number).unwrap_or(i64::MAX);
        connection.send(&commit_frame(
            &group_of(*index, number),
            (-1, ""),
            topic,
            partitions,
            offset,
        ))?;
        committed(connection.receive()?)
    })?;

    let cost = usage.line();
    let seconds = usage.seconds();
    let count = latencies.len() as f64;
    Ok(format!("requests={count} requests_s={:.0} {} {cost}", count / seconds, latencies.line()))
}

/// Retries a commit until the group's coordinator accepts it.
fn warm(connection: &mut Connection, group: &str, topic: &str) -> Result<(), String> {
    find(connection, group)?;
    let begun = Instant::now();
    loop {
        connection.send(&commit_frame(group, (-1, ""), topic, 1, 0))?;
        match committed(connection.receive()?) {
            Err(_) if begun.elapsed() < WARM => thread::sleep(Duration::from_millis(20)),
            outcome => return outcome,
        }
    }
}

/// Applies `--config` to `__consumer_offsets`, whose settings determine the durability of commits.
fn configure_offsets(given: &Arguments) -> Result<(), String> {
    if given.config()?.is_empty() {
        return Ok(());
    }
    admin::alter(&given.about("__consumer_offsets")).map(drop)
}

/// Benchmarks rebalances in a group of `--members` members. In each of `--rounds` rounds, one
/// member joins and one leaves. Measures the time until all members are in the same generation
/// again.
pub fn rebalance(given: &Arguments) -> Result<String, String> {
    let (members, rounds) = (given.count("members", 10)?, given.count("rounds", 5)?);
    let protocol = Protocol::given(given)?;
    let mut crowd =
        GroupMembers::new(&given.broker, &fresh("rebalance"), &given.topic, HEARTBEAT, protocol);
    let begun = Instant::now();
    crowd.come(members)?;
    let mut generation = crowd.together(0, PATIENCE)?;
    let first_ms = begun.elapsed().as_secs_f64() * 1e3;
    let usage = Usage::start(given.pids()?);
    let (mut joins, mut leaves) = (Latencies::default(), Latencies::default());
    for _ in 0..rounds {
        let begun = Instant::now();
        crowd.come(1)?;
        generation = crowd.together(generation, PATIENCE)?;
        joins.add(begun.elapsed());
        let begun = Instant::now();
        crowd.leave(1)?;
        generation = crowd.together(generation, PATIENCE)?;
        leaves.add(begun.elapsed());
    }
    let cost = usage.line();
    crowd.leave(members)?;
    Ok(format!(
        "first_ms={first_ms:.1} join_ms={:.1} leave_ms={:.1} {cost}",
        joins.median_us() / 1e3,
        leaves.median_us() / 1e3
    ))
}

/// Measures the time from the first connection to the first record, for a series of new groups.
pub fn first(given: &Arguments) -> Result<String, String> {
    let rounds = given.count("rounds", 5)?;
    let mut connection = Connection::open(&given.broker)?;
    let batch = batch::build(&Shape::ONE, batch::now_ms());
    connection.send(&produce_request(&given.topic, 0, -1, &batch))?;
    produced(connection.receive()?)?;

    let protocol = Protocol::given(given)?;
    let usage = Usage::start(given.pids()?);
    let mut latencies = Latencies::default();
    for _ in 0..rounds {
        let begun = Instant::now();
        let group = fresh("first");
        match protocol {
            Protocol::Classic => {
                let mut member = Member::open(&given.broker, &group, &given.topic)?;
                member.enter()?;
                let position = committed_offset(&mut member.connection, &group, &given.topic)?;
                first_record(&mut member.connection, &given.topic, position)?;
                latencies.add(begun.elapsed());
                member.leave()?;
            }
            Protocol::Consumer { .. } => {
                let mut member = modern::Member::open(&given.broker, &group, &given.topic)?;
                member.enter()?;
                while member.partitions() == 0 {
                    thread::sleep(HEARTBEAT);
                    match member.heartbeat()? {
                        0 => {}
                        code => return Err(format!("ConsumerGroupHeartbeat: error {code}")),
                    }
                }

                let position = committed_offset(&mut member.connection, &group, &given.topic)?;
                first_record(&mut member.connection, &given.topic, position)?;
                latencies.add(begun.elapsed());
                member.leave()?;
            }
        }
    }

    let median_ms = latencies.median_us() / 1e3;
    Ok(format!("first_record_ms={median_ms:.1} {} {}", latencies.line(), usage.line()))
}

/// Fetches from the committed offset, or from the log start offset if there is none.
fn first_record(connection: &mut Connection, topic: &str, committed: i64) -> Result<(), String> {
    let position = if committed < 0 { earliest(connection, topic, 0)? } else { committed };
    connection.send(&fetch_request(topic, &[(0, position)], 1 << 20, 1, 500))?;
    let mut records = 0;
    fetched(connection.receive()?, |one| records += batch::walk(one.records).1)?;
    if records == 0 { Err("the first fetch gave nothing".to_owned()) } else { Ok(()) }
}
