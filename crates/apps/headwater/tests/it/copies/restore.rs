//! Tests that `headwater restore` selects the right topic from a backup, and that clients and
//! services work with the restored topic.

use headwater_client::Record;
use headwater_client::admin::{
    AccessControlEntry, AclBinding, AclOperation, AclPermissionType, AclResourceType, PatternType,
    ResourcePattern,
};
use headwater_testkit::eventually;

use super::{AUTHORIZER, Node, numbers};
use crate::membership::{User, says};

#[test]
fn a_deleted_topic_is_restored_beside_others_and_stays_reachable() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &["log.retention.ms=-1"]);
    node.send(
        "none",
        (0..10)
            .map(|number| Record::new("orders", number.to_string()).with_timestamp(1_000 + number)),
    );
    node.fill("healthy", 0..1);
    node.ok("backup saved");
    node.ok("topics delete orders");
    says(
        &node.ok("restore saved --until 1002 --execute"),
        &["the cluster still has them: healthy."],
    );
    assert_eq!(node.values("orders"), numbers(0..3));
    node.ok("backup saved");
    node.ok("topics delete orders");
    says(&node.ok("restore saved --topic orders"), &["another version of orders with 10 records"]);
    node.ok("restore saved --topic orders --until 1007 --execute");
    assert_eq!(node.values("orders"), numbers(0..8));
}

#[test]
fn inherited_retention_quotas_and_many_acls_are_restored() {
    let user = User::with_own_address();
    let source = Node::start(
        &user,
        9092,
        &[AUTHORIZER, "super.users=User:ANONYMOUS", "log.retention.ms=-1"],
    );
    let target = Node::start(&user, 9093, &[AUTHORIZER, "super.users=User:ANONYMOUS"]);

    source.fill("orders", 0..10);
    source.commit("billing", "orders", 4);
    source.ok(
        "kafka-configs --alter --user ann --client-defaults --add-config producer_byte_rate=1234",
    );

    let acls = Vec::from_iter(numbers(0..10_001).into_iter().map(|name| AclBinding {
        pattern: ResourcePattern {
            resource_type: AclResourceType::Topic,
            name,
            pattern_type: PatternType::Literal,
        },
        entry: AccessControlEntry {
            principal: "User:ann".to_owned(),
            host: "*".to_owned(),
            operation: AclOperation::Read,
            permission_type: AclPermissionType::Allow,
        },
    }));
    for acls in acls.chunks(2_000) {
        source.client(async |_, admin| admin.create_acls(acls.to_vec()).await);
    }

    user.until("backup saved -b HOST:9092", "10001 ACLs");
    target.ok("restore saved --execute");
    user.until("backup again -b HOST:9093", "10001 ACLs");

    let settings = target.ok("kafka-configs --describe --topic orders");
    assert!(
        settings.contains("retention.ms=-1") && !settings.contains("cleanup.policy"),
        "{settings}"
    );
    says(
        &target.ok("kafka-configs --describe --user ann --client-defaults"),
        &["producer_byte_rate=1234"],
    );
    assert_eq!(target.committed("billing", "orders"), 4.into());
}

#[test]
fn a_queue_keeps_its_backlog_and_redrive_sends_the_right_job() {
    says(&restore_queue(|_| {}), &["Records keep their offsets"]);
}

#[test]
fn a_queue_and_its_dead_letters_are_translated_if_offsets_change() {
    says(
        &restore_queue(|target| target.use_first_offset("jobs")),
        &["Records have new offsets in dlq.jobs, jobs."],
    );
}

/// Backs up and restores a share group's topic and its dead-letter topic, and returns the restore
/// command's output.
fn restore_queue(prepare: impl FnOnce(Node<'_>)) -> String {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    let work = "kafka-console-share-consumer --topic jobs --group workers --timeout-ms 60000 \
                --max-messages";
    source.create("dlq.jobs", &["errors.deadletterqueue.group.enable=true"]);
    source.fill("dlq.jobs", 0..3);
    source.delete_before("dlq.jobs", 3);
    source.ok("kafka-configs --alter --group workers --add-config \
               errors.deadletterqueue.topic.name=dlq.jobs,share.auto.offset.reset=earliest,\
               errors.deadletterqueue.copy.record.enable=false");
    source.fill("jobs", 0..12);
    source.delete_before("jobs", 10);
    source.ok(&format!("{work} 2 --reject"));
    eventually(|| source.values("dlq.jobs").len(), 2);
    let lag = || {
        source
            .client(async |_, admin| {
                admin.list_share_group_offsets("workers", None).await?.remove(0).1
            })?
            .lag
    };
    eventually(lag, Some(0));
    source.ok("kafka-configs --alter --group workers --delete-config share.auto.offset.reset");
    source.fill("jobs", 12..30);
    source.ok("redrive dlq.jobs -n 1 --execute");
    source.ok("backup saved");

    prepare(target);
    let output = target.ok("restore saved --execute");
    target.ok("redrive dlq.jobs --execute");
    assert_eq!(target.values("jobs"), [numbers(10..30), numbers(10..12)].concat());
    says(&target.ok("kafka-configs --describe --group workers"), &["topic.name=dlq.jobs"]);
    // Job 12 is the next unacknowledged record in the queue. With translated offsets, the two that
    // were rejected last may be delivered again first.
    let count = if output.contains("Records keep their offsets") { 1 } else { 3 };
    assert!(target.ok(&format!("{work} {count}")).lines().any(|job| job == "12"));
    output
}

#[test]
fn an_interrupted_restore_continues_after_another_backup() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[AUTHORIZER, "allow.everyone.if.no.acl.found=true"]);
    node.fill("orders", 0..10);
    node.commit("billing", "orders", 4);
    node.ok("backup saved");
    node.ok("topics delete orders");
    node.ok("kafka-acls --add --allow-principal User:* --operation Describe --group billing");
    user.until("kafka-acls --list --bootstrap-server HOST:9092", "billing");
    says(&node.exits(1, "restore saved --execute"), &["the offsets of billing"]);
    says(&node.ok("kafka-configs --describe --topic orders"), &["headwater.copy=true"]);
    node.ok("kafka-acls --add --allow-principal User:* --group billing");
    says(
        &node.exits(3, "backup saved"),
        &["its restore has not ended", "groups delete headwater-restore"],
    );
    node.ok("restore saved --execute");
    assert_eq!(node.values("orders"), numbers(0..10));
    assert_eq!(node.committed("billing", "orders").offset, 4);
}

#[test]
fn a_repeated_restore_does_not_change_a_promoted_topic_or_its_groups() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[AUTHORIZER, "allow.everyone.if.no.acl.found=true"]);
    node.fill("orders", 0..10);
    node.commit("billing", "orders", 4);
    // Simulate a restore that is killed before its cleanup: grant only READ on the group
    // `headwater-restore`, so that the restore cannot delete it.
    node.ok("kafka-acls --add --allow-principal User:* --operation Read --group headwater-restore");
    user.until("kafka-acls --list --bootstrap-server HOST:9092", "headwater-restore");
    node.ok("backup saved");
    node.ok("topics delete orders");
    says(&node.ok("restore saved --execute"), &["Delete the group headwater-restore"]);
    node.fill("orders", 10..12);
    node.commit("billing", "orders", 11);
    says(&node.ok("restore saved --execute"), &["An earlier run has completed orders"]);
    node.fill("orders", 12..13);
    assert_eq!(node.values("orders"), numbers(0..13));
    assert_eq!(node.committed("billing", "orders").offset, 11);
}

#[test]
fn only_a_letter_with_the_id_of_the_restored_topic_is_translated() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    target.use_first_offset("letters");
    source.fill("jobs", 0..20);
    source.delete_before("jobs", 10);
    let letter = |(id, offset): (&str, &str)| {
        let headers = [("topic", "jobs"), ("partition", "0"), ("offset", offset), ("topic.id", id)];
        headers.into_iter().fold(Record::new("letters", ""), |record, (name, value)| {
            record.with_header(format!("__dlq.errors.{name}").as_str(), value)
        })
    };
    let old = source.topic_id("jobs").to_string();
    source.send("none", [(old.as_str(), "12"), (old.as_str(), "3"), ("other", "12")].map(letter));
    source.ok("backup saved");
    target.ok("restore saved --execute");
    let letters = target.ok("kafka-console-consumer --topic letters --partition 0 --offset \
                             earliest --timeout-ms 60000 --max-messages 3 --formatter-property \
                             print.headers=true");
    let new = target.topic_id("jobs").to_string();
    for (id, offset) in [(new.as_str(), 2), (new.as_str(), -1), ("other", 12)] {
        says(&letters, &[&format!("offset:{offset},__dlq.errors.topic.id:{id}")]);
    }
}

#[test]
fn a_share_group_without_a_backlog_repeats_nothing() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    let work = "kafka-console-share-consumer --topic jobs --group workers --timeout-ms 60000 \
                --max-messages";
    source
        .ok("kafka-configs --alter --group workers --add-config share.auto.offset.reset=earliest");
    source.fill("jobs", 0..5);
    source.ok(&format!("{work} 5"));
    let lag = || {
        source
            .client(async |_, admin| {
                admin.list_share_group_offsets("workers", None).await?.remove(0).1
            })?
            .lag
    };
    eventually(lag, Some(0));
    source.ok("backup saved");
    target.ok("restore saved --execute");
    target.fill("jobs", 5..6);
    assert_eq!(target.ok(&format!("{work} 1")).lines().next(), Some("5"));
}

#[test]
fn a_backup_of_format_2_is_restored() {
    let user = User::with_own_address();
    let fixture = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released/94211a6/backup");
    std::os::unix::fs::symlink(fixture, user.folder.path().join("saved")).unwrap();
    let node = Node::start(&user, 9092, &[]);
    node.ok("restore saved --execute");
    assert_eq!(node.values("jobs"), numbers(0..8));
    // The backup lacks offset 6, which was in an open transaction. The restore must keep that gap,
    // so the group's offset 8 points to the value 7.
    assert_eq!(node.committed("billing", "jobs").offset, 8);
    assert_eq!(node.values_from("jobs", 8), ["7"]);
    says(&node.ok("kafka-configs --describe --topic jobs"), &["retention.ms=-1"]);
    says(&node.ok("kafka-configs --describe --group workers"), &["share.delivery.count.limit=3"]);
    says(&node.ok("kafka-configs --describe --user ann"), &["producer_byte_rate=1234"]);
    let start = node.client(async |_, admin| {
        admin.list_share_group_offsets("workers", None).await?.remove(0).1
    });
    assert_eq!(start.unwrap().start_offset, 2);
}
