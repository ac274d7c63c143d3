//! Tests that ACLs also apply to what persistent queries and connectors do and report.

use headwater_testkit::wait_until;
use serde_json::json;

use super::{Platform, create_stream};

const NEEDS_READ: &str = "needs READ on their topics";

#[test]
fn a_deny_pauses_a_query_and_a_removed_owner_is_reported() {
    let mut platform = Platform::start("--topic hr");
    platform.add_user("ann", &["--operation Read --topic hr", "--operation All --topic COPY"]);
    platform.expect(200, "admin", &create_stream("hr", "hr"));
    platform.expect(200, "ann", "CREATE STREAM copy AS SELECT * FROM hr;");
    platform.expect(200, "admin", "CREATE STREAM witness AS SELECT * FROM hr;");
    platform.audit_log_with(&["sql|User:ann|success|CREATE|STREAM COPY|reads TOPIC hr|"]);

    let copies = |platform: &Platform, topic: &str, n: i32| {
        wait_until(topic, || platform.ok(&format!("consume {topic}")).contains(&format!(":{n}}}")));
    };
    let reports = |platform: &Platform, text: &str| {
        wait_until(text, || platform.request("admin", "GET /platform").contains(text));
    };
    platform.ok_with("produce hr", "{\"n\": 1}\n");
    copies(&platform, "COPY", 1);
    reports(&platform, r#""name":"sql""#);
    assert!(!platform.request("admin", "GET /platform").contains("query-owner-removed"));

    // The DENY is for all users, but the administrator's query may be that of a super user.
    let deny = "--deny-principal User:* --operation Read --topic hr";
    platform.ok(&format!("kafka-acls --add {deny}"));
    let reason = "User:ann is denied READ on topic hr";
    reports(&platform, reason);
    let explained = platform.expect(200, "ann", "SHOW QUERIES EXTENDED;");
    assert!(explained.contains("PAUSED") && explained.contains(reason), "{explained}");
    assert!(platform.expect(400, "admin", "RESUME CSAS_COPY_0;").contains(reason));
    assert!(platform.expect(200, "admin", "RESUME ALL;").contains("stays paused"));

    // The pause holds from the first moment after a restart.
    platform.ok("stop");
    platform.launch("");
    platform.ok_with("produce hr", "{\"n\": 2}\n");
    copies(&platform, "WITNESS", 2);
    assert!(!platform.ok("consume COPY").contains(":2}"));

    platform.ok(&format!("kafka-acls --remove --force {deny}"));
    copies(&platform, "COPY", 2);

    let deny = "--deny-principal User:ann --operation Describe --topic hr";
    platform.ok(&format!("kafka-acls --add {deny}"));
    reports(&platform, "User:ann is denied DESCRIBE on topic hr");

    platform.ok("kafka-acls --remove --force --topic hr");
    platform.audit_log_with(&["success|DeleteAcls|TOPIC hr|ALLOW User:ann to READ from *|"]);
    reports(&platform, "User:ann no longer has READ on topic hr");
    platform.ok("kafka-configs --alter --user ann --delete-config SCRAM-SHA-256");
    reports(&platform, "User:ann no longer exists");
    platform.ok_with("produce hr", "{\"n\": 3}\n");
    copies(&platform, "COPY", 3);

    platform.deny("bob", "--operation Read --topic hr --deny-host 192.0.2.1");
    let (_, findings) = platform.run("doctor --interval-s 0", b"");
    for text in ["User:ann no longer exists", "DENY User:bob from 192.0.2.1"] {
        assert!(
            findings.split_whitespace().collect::<Vec<_>>().join(" ").contains(text),
            "{findings}"
        );
    }
}

#[test]
fn a_deny_pauses_a_sink_and_its_removed_owner_is_reported() {
    let mut platform = Platform::start("");
    platform.expect(
        200,
        "admin",
        "CREATE TABLE hr (id INT PRIMARY KEY, n INT) \
         WITH (kafka_topic='hr', value_format='JSON', partitions=1); INSERT INTO hr VALUES (1, 1);",
    );
    platform.add_user("ann", &["--operation Alter --cluster", "--operation Read --topic hr"]);
    platform.expect(200, "ann", "CREATE SINK copy FROM hr INTO 'sqlite:copy.db';");
    platform.expect(200, "admin", "CREATE SINK witness FROM hr INTO 'sqlite:witness.db';");
    platform
        .audit_log_with(&["User:ann|success|CREATE|SINK COPY|reads TOPIC hr; writes to sqlite:"]);

    let directory = platform.home.path("data.services/connect-files");
    let count = |sink: &str| {
        let database = rusqlite::Connection::open(directory.join(format!("{sink}.db"))).unwrap();
        database.query_row("SELECT COUNT(*) FROM hr", [], |row| row.get::<_, i32>(0)).ok()
    };
    let shows = |platform: &Platform, request: &str, text: &str| {
        wait_until(text, || platform.request("admin", request).contains(text));
    };
    wait_until("the first row is copied", || count("copy") == Some(1));
    let sinks = platform.expect(200, "admin", "SHOW SINKS;");
    assert!(sinks.contains(r#""createdBy":"ann""#) && !sinks.contains("User:ann"), "{sinks}");

    let deny = "--deny-principal User:ann --operation Read --topic hr";
    platform.ok(&format!("kafka-acls --add {deny}"));
    shows(&platform, "SHOW SINKS;", r#""state":"PAUSED""#);
    shows(&platform, "SHOW SINKS;", "User:ann is denied READ on topic hr");
    shows(&platform, "GET /platform", "connector-denied");

    // Neither RESUME nor a restart ends the pause.
    assert!(platform.expect(200, "admin", "ALTER SINK copy RESUME;").contains("stays paused"));
    platform.ok("stop");
    platform.launch("");
    platform.expect(200, "admin", "INSERT INTO hr VALUES (2, 2);");
    wait_until("the other sink continues", || count("witness") == Some(2));
    assert_eq!(count("copy"), Some(1));

    platform.ok(&format!("kafka-acls --remove --force {deny}"));
    wait_until("the sink continues", || count("copy") == Some(2));

    platform.ok("kafka-acls --remove --force --topic hr");
    shows(&platform, "SHOW SINKS;", "User:ann no longer has READ on topic hr");
    platform.ok("kafka-configs --alter --user ann --delete-config SCRAM-SHA-256");
    wait_until("doctor reports the owner as advisory", || {
        let (is_ok, findings) = platform.run("doctor --interval-s 0 --format json", b"");
        is_ok
            && findings.contains("connector-owner-removed")
            && findings.contains("no longer exists")
    });

    platform.expect(200, "admin", "ALTER SINK copy ADOPT;");
    assert!(!platform.expect(200, "admin", "SHOW SINKS;").contains("ann"));
}

#[test]
fn an_error_that_quotes_a_record_needs_read() {
    let platform = Platform::start("--topic hr");
    let describe = ["--operation Describe --cluster", "--operation Describe --topic *"];
    platform.add_user("monitor", &describe);
    platform.add_user("reader", &[describe[0], describe[1], "--operation Read --topic hr"]);
    let config = json!({
        "connector.class": "FileStreamSink", "topics": "hr", "file": "out.txt",
        "value.converter": "org.apache.kafka.connect.json.JsonConverter",
    });
    platform.expect(201, "admin", &format!("PUT /connect/connectors/file/config {config}"));
    let query = "SET 'ksql.errors.policy' = 'fail'; CREATE STREAM copy AS SELECT * FROM hr;";
    platform.expect(200, "admin", &(create_stream("hr", "hr") + query));
    platform.ok_with("produce hr", "{\"n\": \"t0p-secret\"}\n");

    let of_connector = "schemas.enable";
    for (request, errors) in [
        ("GET /platform", &["t0p-secret", of_connector][..]),
        ("GET /api/overview", &["t0p-secret", of_connector]),
        ("GET /sql/queries", &["t0p-secret"]),
        ("SHOW QUERIES EXTENDED;", &["t0p-secret"]),
        ("GET /connect/connectors/file/status", &[of_connector]),
        ("GET /connect/connectors/file/tasks/0/status", &[of_connector]),
        ("GET /api/connect/connectors?expand=status", &[of_connector]),
        ("DESCRIBE CONNECTOR `file`;", &[of_connector]),
    ] {
        wait_until(request, || {
            let response = platform.request("reader", request);
            errors.iter().all(|error| response.contains(error))
        });
        let response = platform.expect(200, "monitor", request);
        assert!(response.contains(NEEDS_READ), "{request}: {response}");
        assert!(errors.iter().all(|error| !response.contains(error)), "{request}: {response}");
    }
}

#[test]
fn a_topics_name_needs_read_and_write_and_if_not_exists_compares_the_definition() {
    let platform = Platform::start("--topic pay");
    platform.add_user("eve", &["--operation Describe --topic pay"]);
    platform.add_user("ann", &["--operation Read --operation Write --topic pay"]);
    let create = |head: &str, format: &str| {
        format!("CREATE {head} WITH (kafka_topic='pay', value_format='{format}');")
    };

    let table = create("TABLE pay (id STRING PRIMARY KEY, n INT)", "JSON");
    assert!(platform.expect(403, "eve", &table).contains("would hide the topic pay"));
    platform.expect(200, "eve", &create("STREAM mine (n INT)", "JSON"));

    platform.expect(200, "ann", &create("STREAM pay (n INT)", "DELIMITED"));
    platform.expect(200, "ann", "ALTER STREAM pay ADD COLUMN more INT;");
    platform.expect(200, "admin", &create("STREAM IF NOT EXISTS pay (n INT)", "DELIMITED"));
    for (head, format, difference) in [
        ("STREAM IF NOT EXISTS pay (n INT)", "JSON", "in its format"),
        ("STREAM IF NOT EXISTS pay (n STRING)", "DELIMITED", "in its columns"),
        ("TABLE IF NOT EXISTS pay (id STRING PRIMARY KEY, n INT)", "DELIMITED", "in its kind"),
    ] {
        assert!(platform.expect(400, "admin", &create(head, format)).contains(difference));
        assert!(platform.expect(200, "ann", &create(head, format)).contains(difference));
    }

    let derived =
        |columns| format!("CREATE STREAM IF NOT EXISTS copy AS SELECT {columns} FROM pay;");
    platform.allow("ann", "--operation All --topic COPY");
    platform.expect(200, "ann", &derived("n"));
    platform.expect(200, "admin", &derived("n"));
    assert!(platform.expect(400, "admin", &derived("more")).contains("in its columns"));
}
