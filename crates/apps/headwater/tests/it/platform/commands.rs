//! Tests the `headwater` subcommands that manage users and ACLs, and that configure and delete
//! topics, groups and subjects.

use headwater_testkit::wait_until;

use super::{Platform, register};

impl Platform {
    /// Waits until a command has this outcome, and this text in its output. Runs of spaces count as
    /// one.
    #[track_caller]
    fn prints(&self, line: &str, succeeds: bool, text: &str) {
        let observe = || {
            let (has_succeeded, output) = self.run(line, b"");
            let output = Vec::from_iter(output.split_whitespace()).join(" ");
            (has_succeeded, if output.contains(text) { text.to_owned() } else { output })
        };
        headwater_testkit::eventually(observe, (succeeds, text.to_owned()));
    }
}

#[test]
fn a_user_is_created_authorized_and_deleted() {
    let platform = Platform::start("--topic orders");
    platform.ok_with("produce orders", "tea\n");

    let created = platform.ok("users create ann");
    platform.write_client_file("ann", created.split_whitespace().last().unwrap());
    let consume = "consume orders --command-config ann";
    for (line, succeeds, text) in [
        ("users", true, "ann SCRAM-SHA-256,SCRAM-SHA-512"),
        ("users create ann", false, "exists already"),
        (consume, false, "uthoriz"),
        ("acls create ann read --topic ord*", false, "--prefixed"),
        ("acls create ann write --topic orders --group g", false, "A GROUP has only"),
        (
            "acls create ann read,write --topic ord --group g --prefixed",
            true,
            "WRITE on TOPIC prefix ord",
        ),
        ("users ann", true, "User:ann ALLOW READ GROUP g PREFIXED *"),
        ("acls bob", true, "There is no ACL."),
        (consume, true, "tea"),
        ("acls delete ann read --topic ord", false, "There is no ACL"),
        ("acls create ann all --topic orders --deny", true, "Created ACL DENY"),
        (consume, false, "uthoriz"),
        ("acls delete ann all --topic orders --deny", true, "Deleted ACL DENY"),
    ] {
        platform.prints(line, succeeds, text);
    }

    assert_eq!(
        platform.ok_with("users password ann --password-file -", "\u{feff}a b\r\n"),
        "Updated user ann\n"
    );
    platform.prints(consume, false, "uthentication");
    platform.write_client_file("ann", "a b");
    platform.prints(consume, true, "tea");

    platform.prints("users delete ann", true, "the ACLs of ann stay");
    platform.prints(consume, false, "uthentication");
}

#[test]
fn topics_groups_and_subjects_are_configured_and_deleted() {
    let platform = Platform::start("");
    platform.expect(200, "admin", &register("a-value", "\"int\""));
    platform.ok("topics create t --config retention.ms=86400000");
    platform.ok("kafka-producer-perf-test --topic t --num-records 2 --record-size 1 --throughput \
                 -1 --transactional-id x --transaction-duration-ms 600000");
    wait_until("the marker is written", || {
        platform.ok("topics --format json").contains(r#""records":3"#)
    });

    for (line, succeeds, text) in [
        ("topics", true, "_schemas"),
        ("topics t", true, "TOPIC PARTITION LEADER"),
        ("topics t delete t", false, "after the command"),
        ("topics config t", true, "retention.ms 86400000 topic"),
        ("topics config t segment.ms=3600000 --unset retention.ms", true, "Configured topic t"),
        ("topics config t", true, "SOURCE segment.ms 3600000 topic"),
        ("groups config jobs share.auto.offset.reset=earliest", true, "Configured group jobs"),
        ("groups config jobs", true, "share.auto.offset.reset earliest group"),
        (
            "kafka-consumer-groups --group g --topic t --reset-offsets --to-offset 1 --execute",
            true,
            "",
        ),
        ("groups g", true, "t 0 1 3 2"),
        (
            "kafka-consumer-groups --group g --topic t --reset-offsets --to-offset 2 --execute",
            true,
            "",
        ),
        ("groups describe g", true, "t 0 2 3 0"),
        ("groups delete g", true, "Deleted group g"),
        ("groups delete g", false, "There is no group g"),
        ("schemas a-value", true, "\"int\""),
        ("schemas delete a-value --permanent", false, "a-value"),
        ("schemas delete a-value", true, "Deleted subject a-value"),
        ("schemas delete a-value --permanent", true, "Deleted subject a-value"),
        ("sql SHOW/**/TOPICS", true, "PARTITIONS"),
    ] {
        platform.prints(line, succeeds, text);
    }
}

#[test]
fn an_import_translates_a_schema_id_that_means_another_schema_in_its_topic() {
    let platform = Platform::start("--topic refunds --topic copy");
    // Both schemas get id 1, because each schema context assigns ids from 1.
    platform.expect(200, "admin", &register("stock-value", "\"long\""));
    platform.expect(200, "admin", &register(":.eu:refunds-value", "\"int\""));
    platform.ok_with("produce refunds --schema :.eu:refunds-value", "7\n8\n");
    let export = platform.ok("consume refunds --format json");
    let import = || platform.ok_with("produce copy --input-format export", &export);
    let output = import();
    assert_eq!(output.matches("creates the subject copy-value").count(), 1, "{output}");
    assert_eq!(import(), "");
    assert_eq!(platform.ok("consume copy --raw"), "\0\0\0\0\x02\x0e\n\0\0\0\0\x02\x10\n".repeat(2));
    assert!(platform.expect(200, "admin", "GET /registry/schemas/ids/2").contains("int"));
}

#[test]
fn the_bytes_of_a_decoded_value_can_be_omitted() {
    let platform = Platform::start("--topic refunds");
    platform.expect(200, "admin", &register("refunds-value", "\"int\""));
    platform.ok_with("produce refunds --schema refunds-value", "7\n");
    assert!(platform.run("produce refunds", b"\xff\n").0);

    let export = platform.ok("consume refunds --format json");
    assert!(export.contains(r#""value":7,"valueBase64":"AAAAAAEO","valueChecksum""#), "{export}");

    let decoded = platform.ok("consume refunds --format json --omit-bytes");
    assert!(decoded.contains(r#""key":null,"value":7,"headers":[]}"#), "{decoded}");
    assert!(decoded.contains(r#""key":null,"valueBase64":"/w==","headers""#), "{decoded}");
}

#[test]
fn a_protected_group_does_not_fail_the_listing() {
    let platform = Platform::start("--topic t");
    platform.add_user("ann", &[]);
    platform.ok("acls create ann describe --topic * --group * --cluster");
    for group in ["billing", "_headwater-sql-q"] {
        let reset = format!(
            "kafka-consumer-groups --group {group} --topic t --reset-offsets --to-offset 0"
        );
        platform.prints(&format!("{reset} --execute"), true, "");
    }
    platform.prints("groups --command-config ann", true, "group _headwater-sql-q is omitted");
    platform.prints("groups --command-config ann", true, "billing");
}

#[test]
fn a_request_without_its_intended_effect_says_why() {
    let platform =
        Platform::start("--topic hr --override headwater.rest.avro.refuse.quoted.decimals=false");
    let says =
        |line: &str, text: &str| crate::membership::says(&platform.run(line, b"").1, &[text]);

    says("acls create tmp all --deny --topic hr,pay", "matches no topic");
    says("acls create user:tmp all --deny --topic hr", "Write User:tmp");
    assert!(!platform.ok("acls").contains("tmp"), "such ACLs are refused");
    says("users create jörg", "only ASCII");
    platform.deny("tmp", "--operation All --topic hr,pay");
    says("doctor --interval-s 0 --skip-services", "matches no topic");
    assert!(!platform.ok("acls create Group:ops read --topic * --group a,b").contains("Warning"));

    platform.add_user("ann", &["--operation Read --topic hr"]);
    for line in ["consume hr --group g", "groups reset g --to earliest"] {
        says(&format!("{line} --command-config ann"), "Group authorization failed");
    }

    says("topics config hr --partitions 2 retention.ms=soon", "retention.ms");
    assert!(!platform.ok("topics describe hr --format json").contains(r#""partition":1"#));

    platform.expect(200, "admin", r#"POST /rest/topics/hr {"records": [{"key": 1}]}"#);
    says("consume hr --keys", "cannot restore them");

    let decimal = r#"{"type": "bytes", "logicalType": "decimal", "precision": 18, "scale": 2}"#;
    for (value, warns) in [("19.99", false), ("\"19.99\"", true)] {
        let body = format!(r#"{{"value_schema": {decimal:?}, "records": [{{"value": {value}}}]}}"#);
        let response = platform.expect(200, "admin", &format!("POST /rest/topics/hr {body}"));
        assert_eq!(response.contains("warning: 299"), warns, "{response}");
    }
}
