//! Tests `restore --only`, which restores offsets, settings, quotas and ACLs without records.

use std::time::Duration;

use headwater_client::Consumer;
use headwater_testkit::eventually;

use super::history::this_moment;
use super::{AUTHORIZER, Node, numbers};
use crate::membership::{User, says};

#[test]
fn only_the_selected_state_is_restored_and_the_records_stay() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[AUTHORIZER, "super.users=User:ANONYMOUS"]);
    node.create("orders", &["retention.ms=86400000"]);
    node.fill("orders", 0..50);
    let groups = ["audit", "billing"];
    groups.iter().for_each(|group| node.commit(group, "orders", 20));
    node.ok("kafka-acls --add --allow-principal User:ann --topic orders");
    node.ok("kafka-configs --alter --user ann --add-config producer_byte_rate=1234");
    node.ok("kafka-configs --alter --group billing --add-config consumer.session.timeout.ms=50000");
    node.ok("backup saved");
    let restore = format!("restore saved --state-of {} --only", this_moment());
    let saved = node.committed("billing", "orders");

    node.fill("orders", 50..60);
    groups.iter().for_each(|group| node.commit(group, "orders", 50));
    node.ok("kafka-acls --remove --force --topic orders");
    node.ok("kafka-acls --add --deny-principal User:eve --topic orders");
    node.ok("kafka-configs --alter --user ann --add-config producer_byte_rate=1");
    node.ok("kafka-configs --alter --group billing --delete-config consumer.session.timeout.ms");
    node.ok(
        "kafka-configs --alter --topic orders --add-config retention.ms=-1,max.message.bytes=100",
    );
    node.ok("backup saved");

    let offsets = || groups.map(|group| node.committed(group, "orders").offset);
    let settings = || node.ok("kafka-configs --describe --topic orders");
    says(&node.exits(1, "restore saved"), &["add --only"]);
    says(&node.ok("restore saved --only offsets,settings,quotas,acls"), &["nothing to restore"]);
    says(&node.exits(1, &format!("{restore} offsets --group biling")), &["group biling"]);
    says(
        &node.ok(&format!("{restore} offsets,settings,quotas,acls")),
        &[
            "Group billing in orders-0: 50 -> 20",
            "Topic orders, max.message.bytes: 100 -> not set",
            "With retention.ms=86400000, the brokers can delete records",
            "producer_byte_rate of user ann: 1 -> 1234",
            "User:ann",
        ],
    );
    assert_eq!(offsets(), [50, 50]);

    node.ok(&format!("{restore} offsets,settings,acls --group billing --execute"));
    user.wait_for_metadata(9092..=9092);
    assert_eq!(offsets(), [50, 20]);
    assert_eq!(node.committed("billing", "orders").metadata, saved.metadata);
    says(&node.ok("kafka-configs --describe --group billing"), &["timeout.ms=50000"]);
    says(&settings(), &["retention.ms=-1"]);
    assert!(!node.ok("kafka-acls --list").contains("User:ann"));

    node.ok(&format!("{restore} settings,quotas,acls --execute"));
    user.wait_for_metadata(9092..=9092);
    assert_eq!(offsets(), [50, 20]);
    says(&settings(), &["retention.ms=86400000"]);
    assert!(!settings().contains("max.message.bytes"));
    says(&node.ok("kafka-acls --list"), &["User:ann", "User:eve"]);
    says(&node.ok("kafka-configs --describe --user ann"), &["producer_byte_rate=1234"]);
    assert_eq!(node.values("orders"), numbers(0..60));
}

#[test]
fn a_saved_offset_is_checked_against_the_log() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    let topics = ["copied", "grown", "purged", "recreated", "truncated"];
    for topic in topics {
        node.create(topic, &[]);
        node.fill(topic, 0..4);
    }
    node.ok("backup older");
    for topic in topics {
        node.fill(topic, 4..5);
        node.commit("billing", topic, 5);
    }
    node.ok("backup saved");

    node.ok("topics delete copied");
    node.ok("restore older --topic copied --execute");
    node.ok("topics delete recreated");
    node.ok("kafka-topics --alter --topic grown --partitions 2");
    node.lose_last_batch("truncated");
    for topic in topics {
        node.fill(topic, 10..20);
        node.commit("billing", topic, 9);
    }
    node.delete_before("purged", 7);
    node.fill_second("grown", 3);
    node.commit_second("billing", "grown", 3);

    let restore = "restore saved --only offsets --execute";
    says(&node.exits(1, restore), &["truncated-0 would skip records", "Left out: topic recreated"]);
    says(&node.exits(1, &format!("{restore} -t recreated")), &["was created again"]);
    let offsets = || topics.map(|topic| node.committed("billing", topic).offset);
    assert_eq!(offsets(), [9; 5]);

    let output = node.ok(&format!("{restore} -t copied -t grown -t purged"));
    says(&output, &["the records before 7 are deleted"]);
    assert_eq!(offsets(), [4, 5, 7, 9, 9]);
    assert_eq!(node.committed_pair("billing", "grown"), [Some(5), Some(0)]);
}

#[test]
fn a_restore_fails_if_the_requested_state_has_no_place() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    node.fill("orders", 0..5);
    node.commit("billing", "orders", 2);
    node.ok("backup saved");
    let refusal = |options: &str| node.exits(1, &format!("restore saved --only {options}"));

    node.ok("topics delete orders");
    user.wait_for_metadata(9092..=9092);
    says(&refusal("settings"), &["no usable topic"]);

    node.create("orders", &["min.compaction.lag.ms=999999"]);
    user.wait_for_metadata(9092..=9092);
    says(&refusal("offsets"), &["All topics with saved offsets are left out"]);
    says(&refusal("offsets --group billing"), &["Topic orders was created again"]);
    says(&refusal("acls"), &["Set authorizer.class.name"]);
    says(&node.ok("restore saved --only settings"), &["lag.ms=0, the brokers can delete records"]);
}

#[test]
fn a_group_with_members_or_newer_state_keeps_its_offsets() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    node.fill("sales", 0..10);
    node.fill("counts-store-changelog", 0..2);
    node.commit("counts", "sales", 2);
    node.ok("backup saved");
    node.commit("counts", "sales", 10);
    node.ok("restore saved --only offsets");

    let restore = "restore saved --only offsets --execute";
    node.fill("counts-store-changelog", 2..10);
    node.client(async |runtime, _| {
        let settings = [("group.id", "counts"), ("enable.auto.commit", "false")];
        let consumer = Consumer::from_properties(runtime, &node.properties(&settings))?;
        consumer.subscribe(&["sales"])?;
        while consumer.assignment().is_empty() {
            consumer.poll(Duration::from_millis(50)).await?;
        }
        says(&node.exits(1, restore), &["counts has members", "--stateful-groups saved"]);
        consumer.close().await
    });
    assert_eq!(node.committed("counts", "sales").offset, 10);

    node.ok("topics delete counts-store-changelog");
    says(&node.exits(1, restore), &["counts would continue without its state"]);

    node.ok(&format!("{restore} --stateful-groups saved"));
    assert_eq!(node.committed("counts", "sales").offset, 2);
}

#[test]
fn a_share_group_continues_after_its_saved_acknowledgements() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    let work = "kafka-console-share-consumer --topic jobs --group workers --timeout-ms 60000 \
                --max-messages";
    let lag = || {
        let listed = node.client(async |_, admin| {
            admin.list_share_group_offsets("workers", None).await?.remove(0).1
        });
        listed?.lag
    };
    node.ok("kafka-configs --alter --group workers --add-config share.auto.offset.reset=earliest");
    node.fill("jobs", 0..5);
    node.ok(&format!("{work} 5"));
    user.until(
        "kafka-share-groups --bootstrap-server HOST:9092 --describe --state --group workers",
        "Empty",
    );
    node.fill("jobs", 5..8);
    eventually(lag, Some(3));
    node.ok("backup saved");

    node.ok(
        "kafka-share-groups --reset-offsets --group workers --topic jobs --to-latest --execute",
    );
    eventually(lag, Some(0));
    node.ok("restore saved --only offsets --execute");
    assert_eq!(node.ok(&format!("{work} 1")).lines().next(), Some("5"));
}
