//! Names that are also subcommands, Debezium's legacy delete settings, and commands that run with
//! only wildcard ACLs.

use headwater_testkit::wait_until;
use serde_json::json;

use super::{Platform, create_file_sink, register};
use crate::membership::says;

const BACKUP_ACLS: [&str; 2] = [
    "--operation Read --operation DescribeConfigs --topic *",
    "--operation Describe --group * --cluster",
];

#[test]
fn a_group_may_have_the_name_of_a_subcommand() {
    let platform = Platform::start("--topic orders");
    platform.ok_with("produce orders", "a\n");

    for name in ["config", "delete", "describe", "show"] {
        let without_group = platform.home.headwater(&format!("groups {name}")).output().unwrap();
        assert_eq!(without_group.status.code(), Some(2));

        platform.ok(&format!("consume orders --group {name}"));
        let shown = platform.ok(&format!("groups {name} --format json"));
        assert_eq!(shown, platform.ok(&format!("groups --group {name} --format json")));
    }

    says(&platform.ok("groups delete config"), &["Deleted group config"]);

    says(&platform.ok("groups help"), &["Usage:"]);
    platform.ok("consume orders --group help");
    platform.ok("consume orders --group list");
    for options in ["", " --format json"] {
        let shown = platform.ok(&format!("groups help{options}"));
        assert_eq!(shown, platform.ok(&format!("groups --group help{options}")));
    }
    for line in ["help groups", "groups --help", "groups help reset"] {
        says(&platform.ok(line), &["Usage:"]);
    }
    says(&platform.ok("groups list"), &["describe", "groups --group list"]);
}

#[test]
fn a_connector_may_have_the_name_of_a_subcommand() {
    let platform = Platform::start("--topic orders");
    for name in ["repair", "acknowledge"] {
        let line = format!("connectors {name}");
        assert_eq!(platform.home.headwater(&line).output().unwrap().status.code(), Some(2));

        let create = create_file_sink("orders").replace("/file/", &format!("/{name}/"));
        platform.expect(201, "admin", &create);
        wait_until("the status", || platform.run(&line, b"").1.to_lowercase().contains("running"));
    }
}

#[test]
fn a_connector_with_legacy_delete_settings_runs_with_a_warning() {
    let platform = Platform::start("--topic orders");
    let config = json!({
        "connector.class": "FileStreamSink",
        "topics": "orders",
        "file": "out.txt",
        "transforms": "unwrap",
        "transforms.unwrap.type": "io.debezium.transforms.ExtractNewRecordState",
        "transforms.unwrap.drop.tombstones": "true",
    });
    platform.expect(201, "admin", &format!("PUT /connect/connectors/file/config {config}"));

    wait_until("the status has the warning", || {
        let (_, status) = platform.run("connectors status file", b"");
        status.contains("remove all deletes") && !status.contains("FAILED")
    });
}

#[test]
fn an_operator_with_wildcard_acls_runs_doctor_and_balance() {
    let platform = Platform::start("--topic orders");
    platform.add_user("operator", &["--operation Describe --topic * --group * --cluster"]);
    platform.audit_log_with(&["CreateAcls"]);
    let run = |line: &str| platform.run(&format!("{line} --command-config operator"), b"");

    wait_until("doctor has no findings", || run("doctor --interval-s 0").0);
    let (has_succeeded, plan) = run("cluster balance");
    assert!(has_succeeded, "{plan}");
    says(&plan, &["does not count or reassign", "__headwater_audit", "is balanced"]);

    platform.allow("operator", "--operation Alter --operation AlterConfigs --topic * --cluster");
    wait_until("the plan is executed", || run("cluster balance --execute").0);
}

#[test]
fn doctor_names_the_groups_and_topics_that_wildcard_acls_do_not_cover() {
    let platform = Platform::start("--topic orders");
    platform.add_user("operator", &["--operation Describe --topic * --group * --cluster"]);
    platform.audit_log_with(&["CreateAcls"]);
    platform.ok_with("produce orders", "a\n");
    platform.ok("consume orders --group connect-billing");

    wait_until("doctor succeeds with both warnings", || {
        let (has_succeeded, output) =
            platform.run("doctor --interval-s 0 --command-config operator", b"");
        has_succeeded && output.contains("connect-billing") && output.contains("__headwater_audit")
    });
}

#[test]
fn a_backup_needs_no_access_to_quotas_until_it_has_some() {
    let platform = Platform::start("--topic orders");
    platform.add_user("operator", &BACKUP_ACLS);
    // The registry creates its topic for the first schema.
    platform.expect(200, "admin", &register("other-value", "\"int\""));
    platform.ok_with("produce orders", "a\n");
    let backup = || platform.run("backup saved --command-config operator", b"");

    wait_until("the missing schemas fail the backup", || {
        let (is_complete, output) = backup();
        !is_complete && output.contains("Topic _schemas was not copied")
    });

    platform.ok("acls create operator read,describe-configs --prefixed --topic _schemas --topic \
         _headwater- --topic default_ksql_processing_log");
    platform
        .ok("acls create operator describe --prefixed --group schema-registry --group headwater- \
         --transactional-id headwater- --transactional-id _headwater- --transactional-id connect-");
    wait_until("the backup is complete", || backup().0);
    says(
        &backup().1,
        &["Warning: The quotas were not copied", "Warning: The group settings were not copied"],
    );

    let (is_verified, output) = platform.run("backup saved --verify", b"");
    assert!(is_verified, "{output}");
    says(&output, &["Warning: The quotas were not copied"]);

    platform.ok("kafka-configs --alter --user ann --add-config producer_byte_rate=1000");
    wait_until("outdated quotas fail the backup", || {
        platform.ok("backup saved");
        !backup().0
    });
}
