//! Tests the operator commands that report and accept data loss after a partition's only replica
//! has lost a segment.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::membership::{User, says};

const SERVER: &str = "--bootstrap-server HOST:9092";
const START: &str = "start --data one --listen HOST:9092 --background --services off --override \
                     allow.everyone.if.no.acl.found=true --override \
                     authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
const RANGE: &str = "offsets 1 to 1 of orders-0";

/// Starts a node with three records in `orders`, each in its own segment.
fn with_three_segments() -> User {
    let user = User::with_own_address();
    user.ok(START);
    user.ok(&format!(
        "kafka-topics {SERVER} --create --topic orders --partitions 1 --config \
         internal.segment.bytes=120"
    ));
    for value in ["a", "b", "c"] {
        user.produce("orders", value);
    }
    user
}

fn delete_second_segment(user: &User) {
    user.ok("stop");
    std::fs::remove_file(user.folder.path().join("one/orders-0/00000000000000000001.log")).unwrap();
    user.ok(START);
    user.status(RANGE);
}

#[test]
fn a_lost_range_fails_status_but_not_the_health_check_of_the_image() {
    let user = with_three_segments();
    delete_second_segment(&user);
    user.refused("status --interval-s 0", &format!("PROBLEM no in-sync replica has {RANGE}"));
    let output =
        Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../packaging/container/health"))
            .env_clear()
            .env("PATH", Path::new(env!("CARGO_BIN_EXE_headwater")).parent().unwrap())
            .env("HEADWATER_RUN_DIR", user.folder.path().join("run"))
            .output()
            .unwrap();
    assert!(output.status.success(), "{output:?}");
    says(
        &String::from_utf8_lossy(&output.stdout),
        &[&format!("warning no in-sync replica has {RANGE}")],
    );
}

#[test]
fn a_backup_names_a_lost_range_and_is_incomplete_if_it_lacks_the_records() {
    let user = with_three_segments();
    user.ok("backup early");
    delete_second_segment(&user);
    says(&user.ok("backup early"), &[RANGE, "The backup has 3 records"]);
    user.ok("backup early --verify");

    let loss = "orders-0: offsets 1 to 1 were lost before they were copied.";
    let output = user.spawn("backup late --format json").wait_with_output().unwrap();
    assert_eq!(output.status.code(), Some(3), "{output:?}");
    assert_eq!(serde_json::from_slice::<Value>(&output.stdout).unwrap()["losses"], json!([loss]));
    says(&String::from_utf8_lossy(&output.stderr), &[loss]);
    says(&user.ok("backup late"), &[RANGE, "The backup has 2 records"]);
    user.refused("backup late --verify", "orders-0 lacks offsets 1 to 1.");
}

#[test]
fn accept_loss_names_a_missing_permission() {
    let user = with_three_segments();
    delete_second_segment(&user);
    let allow =
        |acl: &str| user.ok(&format!("kafka-acls {SERVER} --add --allow-principal User:* {acl}"));
    let accept = "cluster accept-loss orders --execute";
    allow("--topic orders --operation Describe");
    user.until(&format!("kafka-acls {SERVER} --list"), "orders");
    user.refused(accept, "the user lacks DELETE on the topic");
    allow("--topic orders --operation Delete");
    allow("--cluster --operation Describe --operation ClusterAction");
    user.until(&format!("kafka-acls {SERVER} --list"), "CLUSTER_ACTION");
    user.refused(accept, "the user lacks ALTER on the cluster");
}

#[test]
fn accept_loss_names_a_leaderless_partition_and_handles_the_others() {
    let user = with_three_segments();
    delete_second_segment(&user);
    user.ok("start --data two --listen HOST:9093 --join HOST:9092 --background --services off");
    user.ok(&format!(
        "kafka-topics {SERVER} --alter --topic orders --partitions 2 --replica-assignment 1,2"
    ));
    user.kill("two");
    user.until(&format!("kafka-topics {SERVER} --describe --topic orders"), "Leader: none");
    user.refused("cluster accept-loss orders --execute", &format!("Accepted the loss of {RANGE}."));
    user.refused("cluster accept-loss orders", "1 partition without a leader, such as orders-1,");
}

#[test]
fn a_single_node_skips_a_segment_that_is_deleted_while_it_runs() {
    let user = with_three_segments();
    user.ok("stop");
    user.ok(&format!(
        "{START} --override log.initial.task.delay.ms=0 --override \
         headwater.log.scrub.interval.ms=1000"
    ));
    std::fs::remove_file(user.folder.path().join("one/orders-0/00000000000000000001.log")).unwrap();
    user.status(RANGE);
    assert_eq!(user.ok(&format!("consume orders {SERVER}")), "a\nc\n");
}
