//! Tests that a service's problem, such as a failed connector, is reported by the CLI commands, the
//! metrics and the console.

use std::process::Stdio;

use headwater_testkit::wait_until;
use serde_json::json;

use super::{Platform, create_stream, register};
use crate::living::signal;

#[test]
fn a_failed_connector_and_a_skipping_query_show_everywhere() {
    let platform = Platform::start("--topic orders");
    platform.add_user("guest", &[]);
    let statements = create_stream("orders", "orders")
        + "SET 'ksql.errors.policy' = 'skip'; CREATE STREAM copied AS SELECT * FROM orders;";
    platform.expect(200, "admin", &statements);
    let config = json!({
        "connector.class": "FileStreamSink", "topics": "orders", "file": "out.txt",
        "value.converter": "org.apache.kafka.connect.json.JsonConverter", "value.converter.schemas.enable": "false",
    });
    platform.expect(201, "admin", &format!("PUT /connect/connectors/file/config {config}"));
    wait_until("all is well", || platform.run("status --services --interval-s 0", b"").0);
    platform.ok_with("produce orders", "{\"n\": 1}\nbroken\n");

    let has_both = |text: &str| {
        text.contains("Connector file has failed")
            && text.contains("Query COPIED has skipped 1 record")
    };
    for (command, succeeds, part) in [
        ("status", true, "warning Connector"),
        ("status --services", false, "PROBLEM Connector"),
        ("doctor", false, "consume orders --partition 0 --offset 1"),
    ] {
        wait_until(command, || {
            let (has_succeeded, output) = platform.run(&format!("{command} --interval-s 0"), b"");
            has_succeeded == succeeds && has_both(&output) && output.contains(part)
        });
    }
    assert_eq!(platform.ok("doctor --interval-s 0 --skip-services"), "No findings.\n");
    wait_until("the overview has both", || {
        has_both(&platform.request("admin", "GET /api/overview"))
    });
    for (user, subject) in [("admin", "connector file"), ("guest", "")] {
        let sample =
            format!(r#"{{kind="connector-failed",severity="critical",subject="{subject}"}} 1"#);
        wait_until(&sample, || platform.request(user, "GET /metrics").contains(&sample));
    }
    wait_until("a user without ACLs sees that there is a failure", || {
        platform.request("guest", "GET /api/overview").contains("Service connect reports a failure")
    });
    let restricted = platform.expect(200, "guest", "GET /platform");
    assert!(
        ["orders", "COPIED", "file"].iter().all(|name| !restricted.contains(name)),
        "{restricted}"
    );
    wait_until("can-stop names the services", || {
        platform.run("cluster can-stop 1 --services", b"").1.contains("only known instance")
    });

    platform.ok("connectors delete file");
    wait_until("only a warning remains", || {
        platform.run("status --services --interval-s 0", b"").0
    });
}

#[test]
fn an_operator_with_wildcard_acls_can_check_a_stop_but_not_read_protected_topics() {
    let platform = Platform::start("--topic orders");
    platform.add_user("operator", &["--operation All --topic *"]);
    platform.audit_log_with(&["CreateAcls"]);
    let run = |line: &str| platform.run(&format!("{line} --command-config operator"), b"");
    let is_audit_topic_hidden = || {
        let (_, output) = run("cluster can-stop 1");
        output.contains("cannot stop now").then(|| output.contains("lacks DESCRIBE"))
    };
    assert!(!run("topics describe __headwater_audit").0);
    platform.allow("operator", "--operation Describe --cluster");
    wait_until("the check covers all topics", || is_audit_topic_hidden() == Some(false));
    assert!(!run("topics --all").1.contains("__headwater_audit"));
    assert!(!run("consume __headwater_audit").0);
    platform.ok("kafka-acls --add --deny-principal User:operator --operation Describe --topic \
                 __headwater_audit");
    wait_until("a DENY applies", || is_audit_topic_hidden() == Some(true));
}

#[test]
fn a_backup_reports_renamed_state_topics_that_its_user_cannot_list() {
    let platform = Platform::start("--override headwater.registry.kafkastore.topic=renamed");
    // The registry creates its topic for the first schema.
    platform.expect(200, "admin", &register("other-value", "\"int\""));
    platform.add_user("operator", &["--operation All --topic * --group * --cluster"]);
    wait_until("the backup names the topic and the prefix", || {
        let (is_complete, output) = platform.run("backup saved --command-config operator", b"");
        !is_complete
            && output.contains("Topic renamed was not copied")
            && output.contains("protected prefix _headwater-sql-")
    });
}

#[test]
fn a_service_beside_those_of_the_node_is_named_by_its_group() {
    const GROUP: &str = "_headwater-sql-other-1";
    let platform = Platform::start("--topic orders");
    let doctor = || platform.run("doctor --interval-s 0", b"").1;
    assert!(!doctor().contains("are not checked"));

    // This group stands for a query of a SQL server with another service id.
    let consume = format!(
        "kafka-console-consumer --bootstrap-server {} --topic orders --group {GROUP} --timeout-ms \
         120000",
        platform.broker
    );
    let mut consumer = platform.home.headwater(&consume).stderr(Stdio::null()).spawn().unwrap();

    wait_until("doctor names it", || doctor().contains(&format!("{GROUP} are not checked")));
    wait_until("the overview names it", || {
        platform.request("admin", "GET /api/overview").contains(&format!("the group {GROUP}, but"))
    });

    consumer.kill().unwrap();
    consumer.wait().unwrap();
}

#[test]
fn a_stalled_queue_shows_everywhere() {
    let platform = Platform::start(
        "--topic jobs --override share.coordinator.state.topic.num.partitions=1 --override \
         headwater.console.history.interval.ms=200 --override headwater.console.group.stuck.ms=200",
    );
    platform.ok("topics create dlq.jobs --config errors.deadletterqueue.group.enable=true");
    platform.ok("groups config workers share.auto.offset.reset=earliest \
                 errors.deadletterqueue.topic.name=dlq.jobs");

    // Delete the share group's dead-letter topic, so that rejected records stay unfinished.
    platform.ok("topics delete dlq.jobs");
    let timestamp = crate::client::now_ms() - 600_000;
    let job = json!({
        "partition": 0,
        "offset": 0,
        "timestamp": timestamp,
        "key": null,
        "value": "a",
        "headers": []
    });
    platform.ok_with("produce jobs --input-format export", &format!("{job}\n").repeat(100));

    let expect = |kind: &str, text: &str| {
        let sample = format!(r#"{{kind="{kind}",severity="warning",subject="group workers"}} 1"#);
        wait_until(&sample, || platform.request("admin", "GET /metrics").contains(&sample));
        for command in ["status --interval-s 0", "doctor --interval-s 0"] {
            wait_until(command, || platform.run(command, b"").1.contains(text));
        }
        wait_until("the overview", || {
            platform.request("admin", "GET /api/overview").contains(text)
        });
    };

    let mut command = platform.home.headwater(
        "kafka-console-share-consumer --topic jobs --group workers --reject --timeout-ms 120000",
    );
    let mut consumer = command
        .args(["--bootstrap-server", &platform.broker])
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    expect("group-stuck", "Group workers is stuck");

    signal("-TERM", consumer.id());
    consumer.wait().unwrap();
    expect("group-behind", "it has no members");
}

#[test]
fn a_backup_names_a_denied_topic_although_its_user_has_all_other_rights() {
    let platform = Platform::start("--topic orders --topic salaries");
    platform.ok_with("produce orders", "a\n");
    platform.ok("consume orders --group billing");

    platform.deny("operator", "--operation All --topic salaries --topic __consumer_offsets");
    platform.add_user("operator", &["--operation All --topic * --group * --cluster"]);
    for prefix in ["_schemas", "_headwater-", "default_ksql_processing_log"] {
        platform.ok(&format!("acls create operator all --prefixed --topic {prefix}"));
    }

    wait_until("the backup names the topic", || {
        let (_, output) = platform.run("backup saved --command-config operator", b"");
        output.contains("the user lacks DESCRIBE on 1 topic: salaries")
    });
}
