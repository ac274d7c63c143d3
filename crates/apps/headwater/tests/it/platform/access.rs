//! Tests which users may perform which operations on the platform services, as specified in
//! `docs/secure/service-access.md`.

use std::io::{BufRead as _, BufReader, ErrorKind};

use headwater_testkit::wait_until;
use serde_json::json;

use super::{PASSWORD, Platform, create_file_sink, create_stream, register};
use crate::living::Home;

/// The test users. `wildcard` has ALL on every topic, group and transactional id, and CREATE on the
/// cluster. `denied` has the same, and a literal DENY on each name in [`DENIED`]. `producer` has
/// WRITE on `orders`.
const USERS: [&str; 4] = ["wildcard", "denied", "producer", "stranger"];
const DENIED: &str = "--topic orders --topic hr --topic _headwater_redrives --group mine";
const NONE: [bool; 4] = [false; 4];
const WILDCARD: [bool; 4] = [true, false, false, false];
const BOTH_WILDCARDS: [bool; 4] = [true, true, false, false];
const WITH_ACLS: [bool; 4] = [true, false, true, false];
const ALL: [bool; 4] = [true; 4];

const INT: &str = "\"int\"";
const BYTES: &str = "\"bytes\"";
const SALARY: &str = r#"{"type":"record","name":"Salary","fields":[]}"#;

/// The authorization test cases, each with a flag per user in [`USERS`] for whether it is allowed.
/// A case is a CLI command (after `$`), an HTTP request or a SQL statement. With the suffix
/// ` => TEXT`, the flags say whose output contains that text.
fn table() -> Vec<(String, [bool; 4])> {
    let fixed = [
        ("$ consume orders", WILDCARD),
        ("$ consume payments", BOTH_WILDCARDS),
        ("$ consume _schemas", NONE),
        ("$ consume configs", NONE),
        ("$ produce configs", NONE),
        ("$ consume _headwater-connect-offsets", NONE),
        ("$ produce _headwater-sql-default_-catalog", NONE),
        ("$ topics => _headwater", NONE),
        ("$ topics create configs-java", NONE),
        ("$ topics create _headwater_redrives", WILDCARD),
        ("$ groups => headwater-", NONE),
        ("$ groups config connect-file", NONE),
        ("$ groups config mine", WILDCARD),
        ("$ consume __headwater_audit", NONE),
        ("$ produce __headwater_audit", NONE),
        (
            "$ kafka-topics --create --topic __remote_log_metadata --config retention.ms=-1 \
             --config cleanup.policy=delete",
            NONE,
        ),
        ("$ groups => schema-registry", NONE),
        ("GET /api/transactions => headwater-", NONE),
        ("GET /api/topics/configs/records", NONE),
        ("GET /connect/connector-plugins", ALL),
        ("GET /connect/connectors/file/status", NONE),
        ("GET /connect/connectors/file/config", NONE),
        ("GET /metrics", ALL),
        ("GET /metrics => CSAS_PAID", NONE),
        ("GET /registry/subjects/orders-value/versions", WITH_ACLS),
        ("GET /registry/subjects => orders-com.acme.Order", WITH_ACLS),
        ("GET /registry/subjects/hr-value/versions", WILDCARD),
        // Version 1 of `hr-value` (schema id 1) is readable with access to `orders`, because
        // `orders-key` references it.
        ("GET /registry/subjects/hr-value/versions/1", WITH_ACLS),
        ("GET /registry/schemas/ids/1", WITH_ACLS),
        ("GET /registry/subjects/hr-key/versions/1", WILDCARD),
        (r#"PUT /registry/config/orders-value {"compatibility":"NONE"}"#, WILDCARD),
        (r#"PUT /registry/mode/orders-value {"mode":"READONLY"}"#, NONE),
        ("DELETE /registry/subjects/orders-value", WILDCARD),
        ("DELETE /registry/subjects/orders-com.acme.Order", WILDCARD),
        ("SELECT * FROM orders;", WILDCARD),
        ("INSERT INTO orders VALUES (1);", WITH_ACLS),
        ("DESCRIBE paid;", WITH_ACLS),
        ("DESCRIBE paid; => 4711", WILDCARD),
        ("ALTER STREAM orders ADD COLUMN more INT;", NONE),
        ("DROP STREAM orders;", NONE),
        ("DROP TYPE money;", NONE),
        ("CREATE TYPE mine AS INT; DROP TYPE mine;", ALL),
        ("SHOW CONNECTORS;", NONE),
    ];

    let built = [
        (register("orders-value", "\"long\""), WITH_ACLS),
        (register("orders-com.acme.Refund", INT), WITH_ACLS),
        (register("common%2Fmoney.avsc", INT), ALL),
        (register("common%2Fother.avsc", INT), BOTH_WILDCARDS),
        (register("hr-key", BYTES), WILDCARD),
        (register(":.mine:orders-value", BYTES), NONE),
        (create_stream("mine", "orders") + " DROP STREAM mine;", WITH_ACLS),
        (create_stream("payments", "orders") + " DROP STREAM payments;", WILDCARD),
    ];

    fixed.map(|(action, allowed)| (action.to_owned(), allowed)).into_iter().chain(built).collect()
}

/// Runs a CLI command, HTTP request or SQL statement as `user`. Returns whether it was authorized
/// (`None` if it failed for another reason), and its output.
fn attempt(platform: &Platform, user: &str, row: &str) -> (Option<bool>, String) {
    let (action, text) = row.split_once(" => ").unwrap_or((row, ""));
    let (has_succeeded, output) = match action.strip_prefix("$ ") {
        Some(command) => platform.run(&format!("{command} --command-config {user}"), b"x\n"),
        None => {
            let response = platform.request(user, action);
            (response.starts_with('2'), response)
        }
    };
    let is_denied = output.starts_with("403") || output.contains("uthoriz");
    ((has_succeeded || is_denied).then(|| has_succeeded && output.contains(text)), output)
}

#[test]
fn each_action_needs_its_acl() {
    let platform = Platform::start(
        "--topic orders --topic hr --topic payments --override \
         headwater.connect.config.storage.topic=configs",
    );
    for user in ["wildcard", "denied"] {
        platform.add_user(
            user,
            &[
                "--operation All --topic * --group * --transactional-id *",
                "--operation Create --cluster",
            ],
        );
    }
    platform.deny("denied", &format!("--operation All {DENIED}"));
    // As in Kafka, CREATE on the cluster allows a topic whatever the ACLs of that topic say.
    platform.deny("denied", "--operation Create --cluster");
    platform.add_user("producer", &["--operation Write --topic orders"]);
    platform.add_user("stranger", &[]);
    let referencing = json!({
        "schema": "[\"Salary\"]",
        "references": [{"name": "Salary", "subject": "hr-value", "version": 1}]
    });
    for request in [
        register("hr-value", SALARY),
        register("hr-key", BYTES),
        format!("POST /registry/subjects/orders-key/versions {referencing}"),
        register("orders-com.acme.Order", INT),
        register("common%2Fmoney.avsc", INT),
        create_stream("orders", "orders")
            + &create_stream("hr", "hr")
            + "CREATE TYPE money AS INT;",
        "CREATE STREAM paid WITH (kafka_topic='orders') AS SELECT * FROM hr WHERE n = 4711;"
            .to_owned(),
        "INSERT INTO orders VALUES (1);".to_owned(),
        register("orders-value", INT),
    ] {
        platform.expect(200, "admin", &request);
    }
    platform.expect(201, "admin", &create_file_sink("orders"));
    for row in ["GET /metrics => CSAS_PAID", "GET /api/transactions => headwater-"] {
        wait_until(row, || attempt(&platform, "admin", row).0 == Some(true));
    }

    let mut mismatches = Vec::new();
    for (row, allowed) in table() {
        // Try the least privileged user first, before an allowed action modifies the resource.
        for (user, expected) in USERS.into_iter().zip(allowed).rev() {
            let (outcome, output) = attempt(&platform, user, &row);
            if outcome != Some(expected) {
                mismatches.push(format!(
                    "{user}: {row}: {outcome:?}: {:.400}",
                    output.replace("\r\n", " ")
                ));
            }
        }
    }
    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));

    let check = "GET \
                 /api/access/check?principal=wildcard&operation=READ&resource_type=TOPIC&resource_name=_schemas";
    assert!(platform.expect(200, "admin", check).contains(r#""verdict":"not_by_acls""#));
    assert!(
        !platform.expect(200, "admin", "GET /api/connect/connectors/file/config").contains("t0ken")
    );
    platform.allow("stranger", "--operation Read --topic _schemas");
    platform.allow("stranger", "--operation Describe --cluster");
    for row in [
        "$ consume _schemas",
        "SHOW CONNECTORS; => file",
        "DESCRIBE CONNECTOR `file`;",
        "GET /metrics => CSAS_PAID",
    ] {
        wait_until(row, || attempt(&platform, "stranger", row).0 == Some(true));
    }
}

#[test]
fn a_name_does_not_take_the_rows_of_a_topic_that_is_created_later() {
    let platform = Platform::start("--topic eve-copy");
    platform.add_user("eve", &["--operation All --topic eve-copy"]);
    platform.expect(
        200,
        "eve",
        &(create_stream("payments", "eve-copy") + "CREATE TYPE money AS INT;"),
    );
    platform.expect(200, "admin", "SELECT * FROM payments;");
    platform.ok("topics create Payments");
    for (statement, cause) in [
        ("SELECT * FROM payments;", "ambiguous"),
        ("INSERT INTO payments VALUES (1);", "ambiguous"),
        (&create_stream("IF NOT EXISTS payments", "Payments"), "not on the topic Payments"),
        ("CREATE TYPE IF NOT EXISTS money AS BIGINT;", "differently"),
    ] {
        assert!(platform.expect(400, "admin", statement).contains(cause), "{statement}");
    }
    platform.expect(200, "eve", &create_stream("IF NOT EXISTS payments", "eve-copy"));
    platform.expect(200, "admin", "DROP STREAM payments; DROP TYPE money;");
}

#[test]
fn an_existing_cluster_protects_its_state_and_keeps_subject_rights_until_configured() {
    let home = Home::new();
    assert_eq!(
        home.run(&format!("start --background --listen 0 --data {}", home.path("data").display()))
            .0,
        0
    );
    assert_eq!(home.run("stop").0, 0);
    let platform = Platform::start_in(home, "");
    platform.add_user("ann", &["--operation Read --operation Write --topic *"]);
    let configure = r#"PUT /registry/config/orders-value {"compatibility":"NONE"}"#;
    for request in
        [&register("orders-value", INT), configure, "DELETE /registry/subjects/orders-value"]
    {
        platform.expect(200, "ann", request);
    }
    assert_eq!(attempt(&platform, "ann", "$ consume _schemas").0, Some(false));
    platform.audit_log_with(&["User:ann|denied|DESCRIBE|TOPIC _schemas"]);
    platform.ok("kafka-configs --alter --entity-type brokers --entity-default --add-config \
                 headwater.acl.strict.subjects=true");
    wait_until("the setting applies", || {
        platform.request("ann", configure).contains("ALTER_CONFIGS")
    });
}

#[test]
fn a_topic_is_validated_against_one_context() {
    let platform = Platform::start("--override headwater.registry.kafkastore.topic=schemas");
    platform.add_user("producer", &["--operation Write --topic orders --topic refunds"]);
    for topic in ["orders", "refunds"] {
        platform.ok(&format!(
            "kafka-topics --create --topic {topic} --config headwater.schema.validation=reject"
        ));
    }
    platform.expect(200, "admin", &register("orders-value", INT));
    platform.expect(200, "admin", &register(":.eu:refunds-value", INT));
    platform.expect(200, "producer", &register(":.eu:orders-value", BYTES));
    // In both schema contexts, schema id 1 is an int. Schema id 2 of the context `.eu` accepts any
    // bytes.
    for (topic, record, expected) in
        [("orders", [1, 2], ""), ("refunds", [1, 2], ""), ("orders", [2, 0], "schema 2 is not")]
    {
        let (is_written, output) =
            platform.run(&format!("produce {topic}"), &[&[0; 4][..], &record].concat());
        assert!(
            is_written == expected.is_empty() && output.contains(expected),
            "{topic} {record:?}: {output}"
        );
    }
    assert!(
        platform.expect(403, "producer", &register("refunds-value", BYTES)).contains("precedence")
    );
}

#[test]
fn open_streams_end_with_their_session_or_their_user() {
    let platform = Platform::start(
        "--topic orders --override headwater.services.authentication.cache.ms=1000",
    );
    platform.add_user("ann", &["--operation Read --topic orders"]);
    platform.expect(200, "admin", &create_stream("orders", "orders"));
    let session = platform.expect(
        200,
        "ann",
        &format!("POST /api/session {}", json!({"user": "ann", "password": PASSWORD})),
    );
    let cookie = session.split_once("set-").unwrap().1.split_once(';').unwrap().0;
    let open = |header: &str, request| {
        let mut lines = BufReader::new(platform.open(header, request)).lines();
        assert!(lines.next().unwrap().unwrap().starts_with("HTTP/1.1 20"), "{request}");
        lines
    };
    let has_ended = |line: Option<std::io::Result<String>>| {
        line.is_none_or(|line| line.is_err_and(|error| error.kind() != ErrorKind::WouldBlock))
    };
    let mut push = open(&platform.authorization("ann"), "SELECT * FROM orders EMIT CHANGES;");
    let mut tail = open(cookie, "GET /api/topics/orders/tail");

    drop(open(cookie, "DELETE /api/session"));
    wait_until("the tail ends", || has_ended(tail.next()));
    platform.expect(200, "admin", "INSERT INTO orders VALUES (4711);");
    wait_until("the query continues", || push.next().unwrap().unwrap().contains("[4711]"));
    platform.ok("kafka-configs --alter --user ann --delete-config SCRAM-SHA-256");
    wait_until("the query ends", || has_ended(push.next()));
}

#[test]
fn the_java_workers_configured_names_stay_protected_after_a_start_without_them() {
    let mut platform = Platform::start(
        "--topic t --topic jvm-configs --override headwater.connect.group.id=etl \
         --override headwater.connect.java.worker.group.id=jvm \
         --override headwater.connect.java.worker.config.storage.topic=jvm-configs",
    );
    platform.add_user("wildcard", &["--operation All --topic * --group * --transactional-id *"]);

    let check = |platform: &Platform| {
        for (command, ordinary, protected) in [
            (
                "consume",
                "t",
                [
                    "jvm-configs",
                    "_headwater-connect-configs-java",
                    "_headwater-connect-status-java",
                ],
            ),
            ("groups config", "mine", ["jvm", "etl-java", "headwater-connect-java"]),
            (
                "kafka-producer-perf-test --topic t --num-records 1 --record-size 1 --throughput \
                 -1 --transactional-id",
                "mine",
                [
                    "connect-cluster-jvm",
                    "etl-java-source-0",
                    "connect-cluster-headwater-connect-java",
                ],
            ),
        ] {
            for name in [ordinary].into_iter().chain(protected) {
                let (outcome, output) =
                    attempt(platform, "wildcard", &format!("$ {command} {name}"));
                assert_eq!(outcome, Some(name == ordinary), "{command} {name}: {output}");
            }
        }
    };

    check(&platform);
    platform.ok("stop");
    platform.launch("");
    check(&platform);
}

#[test]
fn a_producer_registers_a_schema_with_an_import_that_a_sink_and_the_console_decode() {
    let platform = Platform::start("--topic orders");
    platform.add_user("ann", &["--operation Read --operation Write --topic orders"]);

    let register = |subject: &str, text: &str, references| {
        let body = json!({
            "schemaType": "PROTOBUF",
            "schema": format!("syntax = 'proto3'; {text}"),
            "references": references
        });
        format!("POST /registry/subjects/{subject}/versions {body}")
    };
    // Both users register the imported schema, because a Protobuf serializer registers each import
    // before its own schema.
    for user in ["admin", "ann"] {
        platform.expect(
            200,
            user,
            &register("common%2Fmoney.proto", "message Money { int32 cents = 1; }", json!([])),
        );
    }

    let import =
        json!([{"name": "common/money.proto", "subject": "common/money.proto", "version": 1}]);
    platform.expect(
        200,
        "ann",
        &register(
            "orders-value",
            "import 'common/money.proto'; message Order { Money price = 1; }",
            import,
        ),
    );

    platform.ok_with(
        "produce orders --schema orders-value --command-config ann",
        r#"{"price":{"cents":250}}"#,
    );
    assert!(
        platform
            .expect(200, "ann", "GET /api/topics/orders/records/0/0")
            .contains(r#"cents\":250"#)
    );

    let config = json!({
        "connector.class": "FileStreamSink", "topics": "orders", "file": "out.txt",
        "value.converter": "io.confluent.connect.protobuf.ProtobufConverter",
        "value.converter.schema.registry.url": format!("https://{}/registry", platform.services),
    });
    platform.expect(201, "admin", &format!("PUT /connect/connectors/file/config {config}"));
    let written = || {
        std::fs::read_to_string(platform.home.path("data.services/connect-files/out.txt"))
            .unwrap_or_default()
    };
    headwater_testkit::eventually(written, "Struct{price=Struct{cents=250}}\n");
}

#[test]
fn a_failed_start_stores_no_protected_names() {
    let home = Home::new();
    let start = |port: u16, topic: &str| {
        home.run(&format!(
            "start --secure --background --services off --listen {port} --data {} \
             --override headwater.connect.config.storage.topic={topic}",
            home.path("data").display()
        ))
    };
    let occupied = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let (code, output) = start(occupied.local_addr().unwrap().port(), "orders");
    assert!(code == 1 && output.contains("takes another port"), "{output}");
    assert_eq!(start(0, "configs").0, 0);
    let stored = std::fs::read_to_string(home.path("data/.headwater_protected")).unwrap();
    assert_eq!(home.run("stop").0, 0);
    assert!(stored.contains("configs") && !stored.contains("orders"), "{stored}");
}
