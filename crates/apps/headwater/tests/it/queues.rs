//! End-to-end tests of share groups, on clusters whose nodes are real processes.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::membership::{User, says};
use crate::unknown_state::start_two_without_super_users;

const SERVER: &str = "--bootstrap-server HOST:9092";
const OPTIONS: &str = "--background --services off --override offsets.topic.num.partitions=1 \
                       --override share.coordinator.state.topic.num.partitions=1";

fn produce(user: &User, jobs: Range<u32>) {
    user.produce("jobs -b HOST:9092", &Vec::from_iter(jobs.map(|job| job.to_string())).join("\n"));
}

#[track_caller]
fn consume(user: &User, jobs: Range<u32>, options: &str) {
    let count = jobs.len();
    let output = user.ok(&format!(
        "kafka-console-share-consumer {SERVER} --topic jobs --group workers --timeout-ms 60000 \
         --max-messages {count}{options}"
    ));
    let received: BTreeSet<u32> = output.lines().filter_map(|line| line.parse().ok()).collect();
    assert_eq!(received, BTreeSet::from_iter(jobs), "{output}");
}

fn configure_group(user: &User, setting: &str) {
    user.ok(&format!("kafka-configs {SERVER} --alter --group workers --add-config {setting}"));
}

#[test]
fn records_at_offsets_that_an_unclean_election_has_reused_are_delivered() {
    let user = User::with_own_address();
    user.ok(&format!("start --cluster 3 --listen HOST:9092 {OPTIONS}"));
    configure_group(&user, "share.auto.offset.reset=earliest");
    user.ok(&format!(
        "kafka-topics {SERVER} --create --topic jobs --replica-assignment 2:3 --config \
         min.insync.replicas=1"
    ));
    produce(&user, 0..10);
    consume(&user, 0..10, "");
    user.ok("stop 9094");
    produce(&user, 10..30);
    consume(&user, 10..30, "");
    user.kill("node-2");
    user.ok(&format!("start --data headwater-cluster/node-3 {OPTIONS}"));
    let describe = format!("kafka-topics {SERVER} --describe --topic jobs");
    user.until(&describe, "Leader: none");
    user.until(
        &format!(
            "kafka-leader-election {SERVER} --election-type unclean --topic jobs --partition 0"
        ),
        "Successfully",
    );
    user.until(&describe, "Leader: 3");
    produce(&user, 100..125);
    consume(&user, 100..125, "");
}

#[test]
fn brokers_with_only_cluster_action_write_dead_letters_to_each_other() {
    let user = User::with_own_address();
    start_two_without_super_users(&user, OPTIONS);
    let create = format!("kafka-topics {SERVER} --create --config min.insync.replicas=1 --topic");
    user.ok(&format!("{create} jobs --replica-assignment 2"));
    user.ok(&format!(
        "{create} dlq.jobs --replica-assignment 1 --config errors.deadletterqueue.group.enable=true"
    ));
    // Brokers and clients are all `User:ANONYMOUS`. Giving the dead-letter topic a READ-only ACL
    // removes their WRITE permission on it.
    user.ok(&format!(
        "kafka-acls {SERVER} --add --allow-principal User:ANONYMOUS --operation Read --topic \
         dlq.jobs"
    ));
    configure_group(
        &user,
        "share.auto.offset.reset=earliest,errors.deadletterqueue.topic.name=dlq.jobs",
    );
    user.wait_for_metadata(9092..=9093);
    produce(&user, 0..3);
    consume(&user, 0..3, " --reject");
    user.until(&format!("kafka-get-offsets {SERVER} --topic dlq.jobs"), "dlq.jobs:0:3");
    user.ok(&format!("kafka-features {SERVER} upgrade --feature share.version=2"));
    produce(&user, 3..5);
    consume(&user, 3..5, " --reject");
    user.until(&format!("kafka-get-offsets {SERVER} --topic dlq.jobs"), "dlq.jobs:0:5");
}

#[test]
fn a_missing_dead_letter_topic_is_reported_and_growth_protects_the_share_state() {
    let user = User::with_own_address();
    user.ok(&format!("start --data one --listen HOST:9092 {OPTIONS}"));
    user.ok("topics create jobs -p 1");
    configure_group(
        &user,
        "share.auto.offset.reset=earliest,errors.deadletterqueue.topic.name=dlq.jobs",
    );
    produce(&user, 0..200);
    let mut consumer = user.spawn(&format!(
        "kafka-console-share-consumer {SERVER} --topic jobs --group workers --reject --timeout-ms \
         120000"
    ));
    user.status("share group workers cannot write its dead letters");
    user.ok("topics create dlq.jobs -p 1");
    let findings = user.until("doctor --interval-s 10", "Share group workers makes no progress");
    says(
        &findings,
        &["with a lag of 200", "dlq.jobs does not accept the dead letters of share group workers"],
    );
    consumer.kill().unwrap();
    consumer.wait().unwrap();

    for (name, port) in [("two", 9093), ("three", 9094)] {
        user.ok(&format!("start --data {name} --listen HOST:{port} --join HOST:9092 {OPTIONS}"));
    }
    user.until(
        &format!("kafka-topics {SERVER} --describe --topic __share_group_state"),
        "min.insync.replicas=2",
    );
}
