//! Sends the same requests to Apache Kafka and to the binary, in the same state. The responses must
//! be equal, field by field.
//!
//! The test corpus, [`CORPUS`], is a list of request sequences that run against both Kafka and
//! Headwater. Each named request adds one entry to that node's [`target::Target`]: the response as
//! `path = value` lines, or `closed`, or `silent` (no response). Values that necessarily differ
//! (ids, ports, times) are replaced with fixed text.
//!
//! `differences.txt` lists the intentional differences, with reasons. The list is checked both
//! ways: an unlisted difference fails, and so does an entry that no longer matches a difference.

mod acls;
mod addresses;
mod answers;
mod batches;
mod cluster;
mod config_cases;
mod configs;
mod consumer_groups;
mod controllers;
mod cordons;
mod coverage;
mod differences;
mod fetch;
mod flatten;
mod forwarded;
mod frames;
mod group_migrations;
mod group_offsets;
mod groups;
mod idempotence;
mod levels;
mod logs;
mod metadata;
mod offsets;
mod partitions;
mod produce;
mod quotas;
mod record_sizes;
mod reference_node;
mod sessions;
mod share_groups;
mod share_records;
mod share_state;
mod state;
mod streams_groups;
mod target;
mod tokens;
mod topics;
mod transactions;
mod users;
mod voters;

use std::collections::BTreeSet;
use std::time::Instant;

use crate::node::{IMMEDIATE_SEQUENCE_CHECK, Node, TestDir};
use reference_node::ReferenceNode;
use target::Target;

pub use configs::alteration;

/// The name and response of each request, and the API keys and versions that were sent.
type RecordedResponses = (Vec<(String, Vec<String>)>, BTreeSet<(i16, i16)>);

type Chapter = fn(&mut Target);

/// The request sequences that are sent to both Kafka and Headwater, in execution order. Each starts
/// in the state that the earlier ones left.
const CORPUS: &[(&str, Chapter)] = &[
    ("state", state::prepare),
    ("frames", frames::chapter),
    ("metadata", metadata::chapter),
    ("produce", produce::chapter),
    ("batches", batches::chapter),
    ("idempotence", idempotence::chapter),
    ("offsets", offsets::chapter),
    ("fetch", fetch::chapter),
    ("sessions", sessions::chapter),
    ("topics", topics::chapter),
    ("logs", logs::chapter),
    ("configs", configs::chapter),
    ("partitions", partitions::chapter),
    ("cluster", cluster::chapter),
    ("controllers", controllers::chapter),
    ("addresses", addresses::chapter),
    ("groups", groups::chapter),
    ("consumer groups", consumer_groups::chapter),
    ("streams groups", streams_groups::chapter),
    ("transactions", transactions::chapter),
    ("share groups", share_groups::chapter),
    ("share records", share_records::chapter),
    ("share state", share_state::chapter),
    ("users", users::chapter),
    ("tokens", tokens::chapter),
    ("acls", acls::chapter),
    ("quotas", quotas::chapter),
    ("record sizes", record_sizes::chapter),
];

/// The minimum number of compared responses. Fewer means that part of the corpus did not run.
const MIN_PAIRS: usize = 3_000;

/// The non-default settings of both nodes.
const OVERRIDES: &[&str] = &[
    "log.retention.ms=-1",
    // Give both nodes the leader imbalance check interval that `headwater start` uses by default.
    "leader.imbalance.check.interval.seconds=5",
    "num.partitions=1",
    "max.request.partition.size.limit=8",
    "socket.request.max.bytes=8000000",
    "group.initial.rebalance.delay.ms=0",
    // Compute target assignments immediately, so that the heartbeat that receives them does not
    // depend on timing.
    "group.consumer.assignment.interval.ms=0",
    "group.streams.assignment.interval.ms=0",
    "group.streams.initial.rebalance.delay.ms=0",
    "offsets.topic.replication.factor=1",
    "group.share.assignment.interval.ms=0",
    // If this is written, a share group that names no dead-letter topic has none, as in Kafka.
    "errors.deadletterqueue.auto.create.topics.enable=false",
    "share.coordinator.state.topic.num.partitions=2",
    "share.coordinator.state.topic.replication.factor=1",
    "share.coordinator.state.topic.min.isr=1",
    "transaction.state.log.replication.factor=1",
    "transaction.state.log.min.isr=1",
];

/// The settings with which our node does what Kafka does by default.
const KAFKA_DEFAULTS: &[&str] = &[
    IMMEDIATE_SEQUENCE_CHECK,
    "headwater.share.auto.offset.reset=latest",
    "headwater.share.isolation.level=read_uncommitted",
];

#[test]
#[ignore = "needs Apache Kafka"]
fn same_answers_as_the_reference() {
    let reference = ReferenceNode::start(OVERRIDES);
    let folder = TestDir::new();
    let node = Node::start_with(&folder, &[OVERRIDES, KAFKA_DEFAULTS].concat());
    let begun = Instant::now();
    // The two nodes are independent, so the corpus runs against both in parallel.
    let (expected, found, asked) = std::thread::scope(|scope| {
        let expected = scope.spawn(|| run(Target::new(reference.address)));
        let found = scope.spawn(|| run(Target::new(node.address)));
        let (expected, _) = expected.join().expect("the reference was asked");
        let (found, asked) = found.join().expect("the node was asked");
        (expected, found, asked)
    });
    let report = differences::compare(&expected, &found);
    eprintln!("{} pairs in {:?}; {}", expected.len(), begun.elapsed(), report.summary);
    assert!(report.failures.is_empty(), "\n{}\n{}", report.failures.join("\n"), report.summary);
    assert!(expected.len() >= MIN_PAIRS, "only {} pairs", expected.len());
    let missing = coverage::holes(&asked);
    assert!(missing.is_empty(), "no case sends: {}", missing.join(", "));
}

/// Runs the corpus against one node. Returns the named responses, and the API keys and versions
/// that were sent.
fn run(mut target: Target) -> RecordedResponses {
    for (name, chapter) in CORPUS {
        target.chapter = name;
        chapter(&mut target);
    }
    (target.entries, target.asked)
}
