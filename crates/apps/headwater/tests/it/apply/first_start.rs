//! The definition of a new cluster: `start --apply`, `run --apply` and the image's variable.

use headwater_testkit::wait_until;

use super::{Site, start, topic, user};
use crate::living::signal;

#[test]
fn only_the_first_start_applies() {
    let site = Site::new();
    let options = "--secure --apply p --apply-option --secrets=secrets";
    site.write(
        "p/a.yaml",
        user("ann", &[("type: topic, name: a", "Read")]) + &topic("a", "{replicas: 2}"),
    );
    site.expect(&start(options), 1, &["p/a.yaml:7: error:", "The next start tries again."]);

    site.write("p/a.yaml", user("ann", &[("type: topic, name: a", "Read")]) + &topic("a", "{}"));
    site.ok(&start(options));
    site.ok("apply p --check");
    site.ok("acls delete ann read --topic a");

    site.ok("stop");
    site.ok(&start(options));
    site.expect("apply p --check", 3, &["create ACL ALLOW User:ann READ on topic a"]);
}

#[test]
fn a_start_without_the_definition_ends_the_attempts() {
    let site = Site::new();
    site.write("p/a.yaml", topic("a", "{replicas: 2}"));
    site.expect(&start("--apply p"), 1, &["was not applied"]);
    site.ok(&start(""));
    site.ok("stop");

    site.write("p/a.yaml", topic("a", "{}"));
    site.ok(&start("--apply p"));
    site.expect("apply p --check", 3, &["create topic a"]);
}

#[test]
fn a_cluster_for_a_command_has_the_definition_from_the_beginning() {
    let site = Site::new();
    site.write("p/a.yaml", topic("a", "{replicas: 3}"));
    let check = format!("{} apply p --check", env!("CARGO_BIN_EXE_headwater"));

    site.ok(&format!("run --cluster 3 --apply p -- {check}"));
    site.ok(&format!("run --apply p --apply-option=--test-cluster -- {check} --test-cluster"));
}

#[test]
fn the_image_applies_at_the_first_start_of_its_cluster() {
    let site = Site::new();
    let host = headwater_testkit::test_host();
    let variables = [
        ("KAFKA_NODE_ID", "1".to_owned()),
        ("KAFKA_PROCESS_ROLES", "broker,controller".to_owned()),
        ("KAFKA_LISTENERS", format!("PLAINTEXT://{host}:9092,CONTROLLER://{host}:9093")),
        ("KAFKA_CONTROLLER_LISTENER_NAMES", "CONTROLLER".to_owned()),
        ("KAFKA_CONTROLLER_QUORUM_VOTERS", format!("1@{host}:9093")),
        ("KAFKA_LOG_DIRS", site.0.path("data").display().to_string()),
        ("KAFKA_HEADWATER_METRICS_LISTENER", "off".to_owned()),
        ("HEADWATER_APPLY", site.0.path("p").display().to_string()),
    ];

    for (name, code) in [("first", 0), ("later", 3)] {
        site.write("p/a.yaml", topic(name, "{}"));
        let mut command = site.0.headwater("server --from-env --log warn --port-file");
        command.arg(site.0.path(name)).envs(variables.clone()).stdout(std::process::Stdio::null());
        let mut node = command.spawn().unwrap();

        wait_until("the node is ready", || site.0.path(name).exists());
        site.expect(&format!("apply p --check --server {host}:9092"), code, &[]);
        signal("-TERM", node.id());
        assert!(node.wait().unwrap().success());
    }
}

/// A node that has lost its disk cannot tell its first start from that of the cluster.
#[test]
fn one_of_several_nodes_applies_only_to_an_unused_cluster() {
    let site = Site::start("");

    for (name, expected) in [("first", "Applied 1 change."), ("later", "already in use")] {
        site.write("p/a.yaml", topic(name, "{}"));
        site.write("marker", "undecided\n");
        site.expect("apply p --first-start ./marker", 0, &[expected]);
    }
}
