//! Tests the operator commands when part of the cluster's state is unknown: a node is unresponsive,
//! ACLs hide a topic, or a broker dies while replicas are balanced.

use crate::membership::{User, says};

const SERVER: &str = "--bootstrap-server HOST:9092";
const CLUSTER: &str = "start --cluster 3 --listen HOST:9092 --background --services off";

/// Starts two nodes with an authorizer but no `super.users`. Only the first is a voter, because
/// several voters could not elect a leader without `super.users`.
pub fn start_two_without_super_users(user: &User, options: &str) {
    for node in ["--data one --listen HOST:9092", "--data two --listen HOST:9093 --join HOST:9092"]
    {
        user.ok(&format!(
            "start {node} {options} --override allow.everyone.if.no.acl.found=true --override \
             authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
        ));
    }
}

#[test]
fn a_frozen_node_is_named_before_its_session_expires() {
    let user = User::with_own_address();
    user.ok(&format!("{CLUSTER} --override broker.session.timeout.ms=300000"));
    // Add node 4 as the node to freeze. It is not a voter, so freezing it cannot stop the active
    // controller.
    user.ok("start --data four --listen HOST:9095 --join HOST:9092 --background --services off");
    user.ok(&format!("kafka-topics {SERVER} --create --topic orders --replica-assignment 4:2:1"));
    user.wait_for_metadata(9092..=9095);
    user.ok("cluster can-stop 2 --wait 100");
    assert!(
        headwater_testkit::kill_command()
            .arg("-STOP")
            .args(user.pids("four"))
            .status()
            .unwrap()
            .success()
    );
    std::thread::scope(|scope| {
        for command in ["cluster can-stop 2", "status", "doctor --interval-s 0", "cluster balance"]
        {
            let user = &user;
            scope.spawn(move || {
                user.refused(&format!("{command} {SERVER}"), "node 4 does not respond")
            });
        }
    });
}

#[test]
fn a_hidden_topic_is_named_and_an_unreplicated_one_can_be_accepted() {
    let user = User::with_own_address();
    start_two_without_super_users(&user, "--background --services off");
    user.ok(&format!("kafka-topics {SERVER} --create --topic payroll --replica-assignment 2"));
    user.wait_for_metadata(9092..=9093);
    user.until("cluster can-stop 2", "would have no leader");
    says(
        &user.ok("cluster can-stop 2 --allow-unreplicated --wait 100"),
        &["can stop", "only replica of 1 partition"],
    );

    user.ok(&format!(
        "kafka-acls {SERVER} --add --allow-principal User:ann --operation All --topic payroll"
    ));
    user.wait_for_metadata(9092..=9093);
    let hidden = "the user lacks DESCRIBE on 1 topic: payroll";
    user.status(hidden);
    says(&user.ok("status --interval-s 0"), &["● UNKNOWN", hidden]);
    for command in ["cluster can-stop 2", "doctor --interval-s 0", "cluster balance"] {
        user.until(command, hidden);
        user.refused(command, hidden);
    }
}

#[test]
fn a_balance_names_a_dead_broker_and_can_be_cancelled() {
    let user = User::with_own_address();
    user.ok(CLUSTER);
    user.ok("topics create orders -p 4");
    user.ok("kafka-producer-perf-test --topic orders --num-records 400 --record-size 100000 \
             --throughput -1 --producer-props bootstrap.servers=HOST:9092");
    for way_out in ["cluster balance --cancel", "cluster remove 4"] {
        user.ok(
            "start --data four --listen HOST:9095 --join HOST:9092 --background --services off",
        );
        user.wait_for_metadata(9092..=9095);
        user.until("cluster balance", "The plan copies");
        let mut balance = user.spawn("cluster balance --execute --throttle 1000");
        user.until("cluster balance", "in progress");
        user.kill("four");
        balance.kill().unwrap();
        balance.wait().unwrap();
        user.until(
            "cluster balance --execute",
            "The reassignments cannot finish: broker 4 is down.",
        );
        user.wait_for_metadata(9092..=9094);
        says(&user.ok(way_out), &["Cancelled"]);
        user.until(
            &format!("kafka-reassign-partitions {SERVER} --list"),
            "No partition reassignments",
        );
        headwater_testkit::wait_until("the throttle is removed", || {
            !user
                .ok(&format!("kafka-configs {SERVER} --describe --topic orders"))
                .contains("throttled")
        });
    }
}

#[test]
fn the_doctor_finds_state_topics_that_a_wildcard_acl_exposes() {
    let user = User::with_own_address();
    user.ok("start --listen HOST:9092 --background --services off --override \
             super.users=User:ANONYMOUS --override \
             authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    user.ok("topics create _headwater-connect-configs");
    let allow = format!("kafka-acls {SERVER} --add --allow-principal User:ann --topic *");
    user.ok(&format!("{allow} --operation Read"));
    assert_eq!(user.ok("doctor --interval-s 0"), "No findings.\n");

    // A node without services takes a principal with both rights for theirs.
    user.ok(&format!("{allow} --operation Write"));
    let findings = user
        .until("doctor --interval-s 0", "User:ann can read or write _headwater-connect-configs");
    user.ok(findings.lines().map(str::trim).find(|line| line.starts_with("kafka-acls")).unwrap());
    user.until("doctor --interval-s 0", "No findings.");
}

#[test]
fn a_user_without_describe_on_the_cluster_is_not_told_that_it_is_healthy() {
    let user = User::with_own_address();
    start_two_without_super_users(&user, "--background --services off");
    // Grant CLUSTER_ACTION to all users, because the nodes also connect to each other as the
    // anonymous user.
    user.ok(&format!(
        "kafka-acls {SERVER} --add --cluster --allow-principal User:* --operation ClusterAction"
    ));
    let cause = "the user lacks DESCRIBE on the cluster";
    let status = format!("status {SERVER}");
    user.until(&status, cause);
    user.wait_for_metadata(9092..=9093);
    says(&user.ok(&status), &["● UNKNOWN", cause]);
    for command in ["cluster can-stop 2", "doctor --interval-s 0"] {
        user.refused(command, cause);
    }
    // Repeat the check with only one broker running, because `status` then requests the integrity
    // report in a different way.
    user.ok("stop 9093");
    says(&user.until(&status, "1 active"), &[cause]);
}
