//! Tests of the events that a node and its services write to the audit log.

use headwater_testkit::wait_until;
use serde_json::Value;

use super::{PASSWORD, Platform, create_file_sink, create_stream, register};

impl Platform {
    /// Waits until the audit log has each of these texts, and returns it with one event on each
    /// line.
    pub(super) fn audit_log_with(&self, expected: &[&str]) -> String {
        let read = || {
            let (_, records) = self.run("consume __headwater_audit", b"");
            let events =
                records.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
            let fields =
                ["source", "principal", "outcome", "action", "resource", "detail", "error"];
            events
                .map(|event| fields.map(|name| event[name].as_str().unwrap()).join("|") + "\n")
                .collect::<String>()
        };
        let mut log = String::new();
        for text in expected {
            wait_until(&format!("the audit log has {text}; it had\n{log}"), || {
                if !log.contains(text) {
                    log = read();
                }
                log.contains(text)
            });
        }
        log
    }
}

#[test]
fn changes_denials_and_sign_ins_are_recorded_without_secrets_or_traffic() {
    let platform = Platform::start("--topic orders");
    platform.add_user("ann", &["--operation Create --topic mine"]);
    assert!(!platform.run("topics create mine theirs --command-config ann", b"").0);
    platform.ok("kafka-configs --alter --topic orders --add-config retention.ms=600000");
    platform.run(
        "kafka-configs --alter --broker 1 --add-config ssl.key.password=t0ken,custom=t0ken",
        b"",
    );
    platform.ok_with("produce orders", "t0ken\n");
    platform.expect(200, "admin", &register("a-value", "\"int\""));
    platform.expect(200, "admin", &register("a-value", "\"int\"").replace("/versions", ""));
    platform.expect(200, "admin", &create_stream("orders", "orders"));
    platform.expect(201, "admin", &create_file_sink("orders"));
    platform.expect(403, "ann", "GET /connect/connectors/file/config?secret=t0ken");
    platform.expect(403, "ann", "GET /rest/topics/orders/keys/t0ken");
    platform.request("admin", "DELETE /rest/v3/clusters/c/topics/orders/keys/t0ken/t0ken");
    platform.expect(403, "ann", "DROP STREAM orders;");
    platform.expect(401, "t0ken", "GET /registry/subjects");
    platform.allow("ann", "--operation All --cluster");
    assert!(!platform.run("topics delete __headwater_audit --command-config ann", b"").0);
    platform.ok("topics delete mine --command-config ann");

    let log = platform.audit_log_with(&[
        "broker|User:admin|success|AlterUserScramCredentials|USER ann|set the SCRAM-SHA-256 \
         credential|",
        "broker|User:admin|success|CreateAcls|TOPIC mine|ALLOW User:ann to CREATE from *|",
        "broker|User:ann|success|Authenticate|LISTENER SASL_SSL|SCRAM-SHA-256|",
        "broker|User:ann|success|CreateTopics|TOPIC mine|",
        "broker|User:ann|denied|CreateTopics|TOPIC theirs|",
        "broker|User:ann|denied|CREATE|TOPIC theirs|there is no ACL",
        "broker|User:ann|denied|DeleteTopics|TOPIC __headwater_audit||TOPIC_AUTHORIZATION_FAILED",
        "broker|User:ann|success|DeleteTopics|TOPIC mine|",
        "broker||failure|Authenticate|",
        "|TOPIC orders|retention.ms=600000|",
        "ssl.key.password=[hidden]",
        "registry|User:admin|success|POST|/subjects/a-value/versions|",
        "unknown user [hidden])",
        "registry||failure|Authenticate|",
        "sql|User:admin|success|CREATE|STREAM ORDERS|",
        "sql|User:ann|denied|DROP|STREAM ORDERS|",
        "connect|User:admin|success|PUT|/connectors/file/config|created file|",
        "connect|User:ann|denied|GET|/connectors/file/config|",
        "rest|User:ann|denied|GET|/topics/orders/keys/[hidden]|",
        "|DELETE|/v3/clusters/c/topics/orders/keys/[hidden]|",
    ]);
    for text in [PASSWORD, "t0ken", "Produce", "Fetch", "/subjects/a-value|"] {
        assert!(!log.contains(text), "{text} in {log}");
    }
    assert!(!platform.ok("topics").contains("audit"));
}

#[test]
fn requests_succeed_while_events_cannot_be_written_and_the_excess_is_counted() {
    let platform = Platform::start("--override headwater.audit.max.events.per.second=1");
    platform.audit_log_with(&["Authenticate"]);
    platform.ok("kafka-configs --alter --topic __headwater_audit --add-config max.message.bytes=1");
    platform.allow(
        "ann",
        &(0..1_000).fold("--operation Read".to_owned(), |all, it| format!("{all} --topic t{it}")),
    );
    assert!(!platform.audit_log_with(&["Authenticate"]).contains("CreateAcls"));
    platform
        .ok("kafka-configs --alter --topic __headwater_audit --delete-config max.message.bytes");
    platform.audit_log_with(&["CreateAcls", "broker|User:admin|omitted|Omit||changes above"]);
    wait_until("the counts add up to all changes", || {
        let records = platform.ok("consume __headwater_audit");
        let events = records.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        events
            .filter(|it| it["category"] == "change")
            .map(|it| it["count"].as_u64().unwrap())
            .sum::<u64>()
            == 1_002
    });
}

#[test]
fn a_start_after_a_kill_records_that_events_may_be_missing() {
    let mut platform = Platform::start("");
    platform.ok("stop");
    platform.launch("");
    platform.ok("topics create before");
    assert!(!platform.audit_log_with(&["TOPIC before"]).contains("UncleanShutdown"));

    wait_until("the node is killed", || {
        let (_, list) = platform.run("list", b"");
        let Some(row) = list.lines().find(|it| it.contains(platform.data.to_str().unwrap())) else {
            return true;
        };
        let pid = row.split_whitespace().nth(2).unwrap();
        headwater_testkit::kill_command().args(["-KILL", pid]).output().unwrap();
        false
    });

    platform.launch("");
    platform.audit_log_with(&["broker||unknown|UncleanShutdown|"]);
}

#[test]
fn the_log_has_effects_instead_of_requests() {
    let platform = Platform::start("--topic orders");
    for _ in 0..3 {
        platform.expect(200, "admin", &register("orders-value", "\"int\""));
        platform.expect(200, "admin", &create_stream("IF NOT EXISTS orders", "orders"));
    }
    platform.expect(201, "admin", &create_file_sink("orders"));
    platform.expect(200, "admin", "GET /api/connect/connectors/file");
    platform.expect(200, "admin", "GET /connect/connectors/file/config");
    platform.expect(200, "admin", "DELETE /registry/subjects/orders-value");
    platform.expect(200, "admin", "DELETE /registry/subjects/orders-value?permanent=true");
    platform.expect(200, "admin", r#"PUT /registry/config {"compatibility":"NONE"}"#);
    platform.expect(200, "admin", r#"PUT /registry/mode {"mode":"READONLY"}"#);
    platform.expect(200, "admin", r#"PATCH /connect/connectors/file/config {"pin":"t0ken"}"#);

    let log = platform.audit_log_with(&[
        "connect|User:admin|success|GET|/connectors/file/config|",
        "DELETE|/subjects/orders-value|soft deletion|",
        "DELETE|/subjects/orders-value|permanent deletion|",
        "PUT|/config|compatibility=NONE|",
        "PUT|/mode|mode=READONLY|",
        "PATCH|/connectors/file/config|pin|",
    ]);
    for once in ["POST|/subjects/orders-value/versions", "CREATE|STREAM ORDERS", "|GET|"] {
        assert_eq!(log.matches(once).count(), 1, "{once} in {log}");
    }
}

#[test]
fn changes_of_saved_searches_are_recorded_without_their_queries() {
    let platform = Platform::start("--topic orders");
    platform.add_user("ann", &["--operation Read --topic orders"]);
    let search = r#"{"name":"late","topic":"orders","query":"filter=t0ken"}"#;
    platform.expect(204, "admin", &format!("PUT /api/saved {search}"));
    platform.expect(403, "ann", "DELETE /api/saved?name=late&topic=orders");
    platform.expect(204, "admin", "DELETE /api/saved?name=late&topic=orders");

    let log = platform.audit_log_with(&[
        "console|User:admin|success|SaveSearch|TOPIC orders|late|",
        "console|User:ann|denied|DeleteSearch|TOPIC orders|late|",
        "console|User:admin|success|DeleteSearch|TOPIC orders|late|",
    ]);
    assert!(!log.contains("t0ken"), "{log}");
}

#[test]
fn offset_resets_and_transaction_aborts_by_tools_are_recorded() {
    let platform = Platform::start("--topic orders");
    platform.ok_with("produce orders", "a\n");
    platform.ok("consume orders --group ordinary");
    platform.ok(
        "kafka-consumer-groups --group g --topic orders --reset-offsets --to-earliest --execute",
    );
    platform.ok("groups reset h --topic orders --to latest --execute");

    // With another client id, only a group's earlier members distinguish a reset from a commit.
    platform.add_user("ui", &["--operation All --topic orders --group *"]);
    let settings = std::fs::read_to_string(platform.home.path("ui")).unwrap();
    std::fs::write(platform.home.path("ui"), settings + "\nclient.id=ui\n").unwrap();
    platform.ok(
        "kafka-console-consumer --topic orders --group readers --from-beginning --max-messages 1",
    );
    for group in ["ordinary-assigned", "readers"] {
        platform.ok(&format!(
            "kafka-consumer-groups --group {group} --topic orders --reset-offsets --to-earliest \
             --execute --command-config ui"
        ));
    }

    let abort = format!(
        "kafka-transactions --bootstrap-server {} abort --topic orders --partition 0 --producer-id \
         7777 --producer-epoch 0 --coordinator-epoch 0",
        platform.broker
    );
    let output =
        platform.home.headwater(&abort).current_dir(platform.home.path("")).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let log = platform.audit_log_with(&[
        "User:admin|success|OffsetCommit|GROUP g|TOPIC orders partition 0 to offset 0|",
        "User:admin|success|OffsetCommit|GROUP h|TOPIC orders partition 0 to offset 1|",
        "User:ui|success|OffsetCommit|GROUP readers|TOPIC orders partition 0 to offset 0|",
        "User:admin|success|WriteTxnMarkers|TOPIC orders partition 0|abort the transaction of \
         producer 7777|",
    ]);
    assert!(!log.contains("ordinary"), "{log}");
}

#[test]
fn a_report_causes_no_denial_for_the_topics_that_it_omits() {
    let platform = Platform::start("--topic orders --topic salaries");
    platform.add_user("ann", &[]);
    platform.expect(201, "admin", &create_file_sink("orders"));
    wait_until("the report has the topic", || {
        platform.request("admin", "GET /platform").contains(r#""inputs":["orders"]"#)
    });

    assert!(!platform.expect(200, "ann", "GET /platform").contains("orders"));
    platform.expect(403, "ann", "GET /api/topics/salaries");

    let log = platform.audit_log_with(&["User:ann|denied|DESCRIBE|TOPIC salaries"]);
    assert!(!log.contains("denied|DESCRIBE|TOPIC orders"), "{log}");
}

#[test]
fn a_list_causes_no_denial_for_the_topics_that_it_omits() {
    let platform = Platform::start("--topic orders --topic mine --topic salaries");
    platform.add_user("ann", &["--operation Read --topic mine"]);
    for topic in ["orders", "mine"] {
        platform.expect(200, "admin", &register(&format!("{topic}-value"), "\"int\""));
        platform.expect(200, "admin", &create_stream(topic, topic));
    }
    // Neither this subject nor SQL's processing log has a topic yet.
    platform.expect(200, "admin", &register("later-value", "\"int\""));

    for request in ["GET /registry/subjects", "GET /registry/schemas", "SHOW STREAMS;"] {
        let list = platform.expect(200, "ann", request);
        assert!(list.contains("mine") && !list.contains("orders"), "{request}: {list}");
    }
    platform.expect(200, "ann", "SHOW QUERIES;");
    platform.expect(403, "ann", "GET /registry/subjects/salaries-value/versions");

    let log = platform.audit_log_with(&["User:ann|denied|DESCRIBE|TOPIC salaries"]);
    assert_eq!(log.matches("User:ann|denied|DESCRIBE|TOPIC").count(), 1, "{log}");
}
