//! Tests that a backup keeps the state of each run, and that a restore recovers from accidents with
//! records, settings and offsets.

use headwater_client::Record;
use headwater_testkit::eventually;

use super::{AUTHORIZER, Node, exits, numbers};
use crate::client::now_ms;
use crate::membership::{User, says};

const DAY_MS: i64 = 86_400_000;

/// A time after everything that has happened, and before everything that follows.
pub(super) fn this_moment() -> i64 {
    let now = now_ms();
    headwater_testkit::wait_until("the clock advances", || now_ms() > now);
    now
}

#[test]
fn a_run_after_an_accident_does_not_replace_the_earlier_state() {
    let user = User::with_own_address();
    let settings = [AUTHORIZER, "super.users=User:ANONYMOUS"];
    let [source, target] = [9092, 9093].map(|port| Node::start(&user, port, &settings));
    source.create("orders", &["retention.ms=86400000"]);
    source.fill("orders", 0..10);
    source.commit("billing", "orders", 4);
    source.ok("kafka-acls --add --allow-principal User:ann --topic orders");
    source.ok("kafka-configs --alter --user ann --add-config producer_byte_rate=1234");
    source.ok("backup saved");
    let good_ms = this_moment();

    source.fill("orders", 10..12);
    source.commit("billing", "orders", 12);
    source.ok("kafka-acls --remove --force --topic orders");
    source.ok("kafka-configs --alter --user ann --delete-config producer_byte_rate");
    source.ok("kafka-configs --alter --topic orders --add-config retention.ms=600000");
    source.ok("backup saved");
    source.ok("backup saved");
    let runs = || user.folder.path().join("saved/runs").read_dir().unwrap();
    assert_eq!(runs().count(), 4);

    says(&target.exits(1, "restore saved --state-of 5"), &["no run before that time"]);
    says(
        &target.exits(1, &format!("restore saved --state-of {good_ms}")),
        &["User:ann", "--acls add"],
    );
    for (option, end) in [("--state-of", 12), ("--until", 10)] {
        target.ok(&format!("restore saved {option} {good_ms} --acls add --execute"));
        assert_eq!(target.values("orders"), numbers(0..end));
        assert_eq!(target.committed("billing", "orders").offset, 4);
        says(&target.ok("kafka-configs --describe --topic orders"), &["retention.ms=86400000"]);
        target.ok("topics delete orders");
    }
    says(&target.ok("kafka-acls --list"), &["User:ann"]);
    says(&target.ok("kafka-configs --describe --user ann"), &["producer_byte_rate=1234"]);

    for file in runs() {
        std::fs::write(file.unwrap().path(), "{}").unwrap();
    }
    says(&exits(&user, 1, "backup saved --verify"), &["its checksum is wrong"]);
    says(&target.exits(1, &format!("restore saved --until {good_ms}")), &["is damaged"]);
    target.ok("restore saved");
}

#[test]
fn a_group_skips_no_partition_that_was_empty_or_missing_at_the_chosen_run() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    let topics = ["added", "empty", "unread"];
    for (topic, count) in topics.into_iter().zip([1, 2, 2]) {
        node.ok(&format!("kafka-topics --create --topic {topic} --partitions {count}"));
        node.fill(topic, 0..2);
        node.commit("billing", topic, 2);
    }
    node.fill_second("unread", 3);
    node.ok("backup saved");

    node.ok("kafka-topics --alter --topic added --partitions 2");
    for topic in topics {
        node.fill_second(topic, 5);
        node.commit_second("billing", topic, 5);
    }
    let good_ms = this_moment();
    node.ok("backup saved");
    for topic in topics {
        node.ok(&format!("topics delete {topic}"));
    }

    says(
        &node.ok(&format!("restore saved --until {good_ms} --execute")),
        &["Group billing has no saved offset in unread-1,", "with latest it skips 8 offsets"],
    );
    assert_eq!(
        topics.map(|topic| node.committed_pair("billing", topic)),
        [[Some(2), Some(0)], [Some(2), Some(0)], [Some(2), None]]
    );
}

#[test]
fn a_group_that_only_a_later_run_has_is_checked_for_newer_state() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    node.fill("sales", 0..10);
    node.ok("backup saved");
    let good_ms = this_moment();
    node.fill("counts-store-changelog", 0..10);
    node.commit("counts", "sales", 10);
    node.ok("backup saved");
    node.ok("topics delete sales");

    let restore = format!("restore saved --topic sales --until {good_ms} --execute");
    says(&node.exits(1, &restore), &["Group counts would process 10 offsets twice"]);
    node.ok(&format!("{restore} --stateful-groups end"));
    assert_eq!(node.committed("counts", "sales").offset, 10);
}

#[test]
fn a_time_after_an_earlier_restore_selects_the_restored_topic() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    node.fill("orders", 0..10);
    node.commit("billing", "orders", 4);
    node.ok("backup saved");
    let first_ms = this_moment();
    node.ok("topics delete orders");
    node.ok(&format!("restore saved --until {first_ms} --execute"));

    node.fill("orders", 10..60);
    let second_ms = this_moment();
    node.fill("orders", 60..65);
    node.commit("billing", "orders", 65);
    node.ok("backup saved");

    for (until_ms, end) in [(second_ms, 60), (first_ms, 10)] {
        node.ok("topics delete orders");
        node.ok(&format!("restore saved --topic orders --until {until_ms} --execute"));
        assert_eq!(node.values("orders"), numbers(0..end));
        assert_eq!(node.committed("billing", "orders").offset, 4);
    }
}

#[test]
fn the_plan_warns_if_records_return_that_an_earlier_restore_has_left_out() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    node.fill("orders", 0..10);
    let good_ms = this_moment();
    node.fill("orders", 100..105);
    node.ok("backup saved");
    node.ok("topics delete orders");
    node.ok(&format!("restore saved --until {good_ms} --execute"));

    let restored_ms = this_moment();
    node.fill("orders", 200..205);
    node.ok("backup saved");
    let selector = format!("--topic orders@{}", node.topic_id("orders"));
    node.ok("topics delete orders");

    let warning = "orders was restored between two runs without some of these records";
    assert!(!node.ok(&format!("restore saved --until {good_ms}")).contains(warning));
    says(
        &node.ok(&format!("restore saved --until {restored_ms}")),
        &[warning, &format!("existed then, select it with {selector}")],
    );
    node.ok(&format!("restore saved --until {restored_ms} {selector} --execute"));
    assert_eq!(node.values("orders"), numbers(0..10));
}

#[test]
fn the_plan_counts_the_records_of_the_chosen_time_and_those_that_expire() {
    let user = User::with_own_address();
    let node = Node::start(
        &user,
        9092,
        &["log.retention.check.interval.ms=100", "log.initial.task.delay.ms=0"],
    );
    let now = now_ms();
    node.create("events", &["retention.ms=-1", "segment.ms=3600000"]);
    node.use_first_offset("events");
    let days = [6, 5, 0, 3, 2].map(|days| now - days * DAY_MS);
    node.send("none", days.map(|ms| Record::new("events", "").with_timestamp(ms)));
    node.commit("billing", "events", 6);
    node.ok("backup saved");
    node.ok("topics delete events");

    let plan = node.ok(&format!("restore saved --until {} --format json", now - DAY_MS));
    says(
        &plan,
        &[r#""records":2"#, "events omits 2 records", "No run before that time has events"],
    );

    let output = node.ok(&format!("restore saved --execute --set retention.ms={DAY_MS}"));
    says(&output, &["4 of its 5 records will be deleted soon"]);
    eventually(|| node.extent("events"), [3, 6]);
    says(&node.ok("kafka-configs --describe --topic events"), &["segment.ms=3600000"]);
}

#[test]
fn a_restore_refuses_records_that_retention_would_delete() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &["log.initial.task.delay.ms=3600000"]);
    let old = |topic| Record::new(topic, "0").with_timestamp(now_ms() - 20 * DAY_MS);
    node.create("events", &[]);
    node.create("kept", &["retention.ms=-1"]);
    node.send("none", [old("events"), old("kept")]);
    node.ok("backup saved");
    node.ok("topics delete events");
    node.ok("topics delete kept");

    let refusal = node.exits(1, "restore saved --execute");
    says(&refusal, &["events has a retention time", "--set retention.ms=-1", "--allow-expired"]);
    assert!(!refusal.contains("kept has"), "{refusal}");
    assert!(!node.ok("topics").contains("kept"));

    says(&node.ok("restore saved --allow-expired"), &["1 of its 1 record will be deleted soon"]);
    node.ok("restore saved --execute --set retention.ms=-1");
    assert_eq!(node.values("events"), ["0"]);
}

#[test]
fn a_restore_refuses_more_than_the_size_limit_keeps() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &["log.initial.task.delay.ms=3600000"]);
    node.create("events", &["retention.bytes=1000", "segment.bytes=1048576"]);
    // The backup compresses records, and the check uses that size.
    let mut random = headwater_testkit::Random::new(1);
    let mut noise = || Vec::from_iter((0..400_000).map(|_| random.below(256) as u8));
    node.send("none", [(); 3].map(|()| Record::new("events", noise())));
    node.ok("backup saved");
    node.ok("topics delete events");

    let refusal = node.exits(1, "restore saved --execute");
    says(&refusal, &["exceeds its retention.bytes", "--set retention.bytes=-1"]);
    node.ok("restore saved --execute --set retention.bytes=-1");
    assert_eq!(node.values("events").len(), 3);
}

#[test]
fn records_that_were_purged_and_restored_in_place_are_backed_up_once() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    node.fill("orders", 0..10);
    node.ok("backup saved");
    node.delete_before("orders", 10);
    node.fill("orders", 10..12);
    says(&node.ok("backup saved"), &["The backup has 12 records"]);

    node.delete_before("orders", 12);
    node.ok("restore saved --execute");
    says(&node.ok("backup saved"), &["orders-0 was emptied and restored"]);
    node.ok("topics delete orders");
    node.ok("restore saved --execute");
    assert_eq!(node.values("orders"), numbers(0..12));
}

#[test]
fn a_truncation_is_found_in_a_backup_without_leader_epochs() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &[]);
    node.fill("orders", 0..3);
    node.fill("orders", 3..4);
    node.ok("backup saved");

    // Format 1 has neither the epoch of the last record nor the runs.
    let path = user.folder.path().join("saved/manifest.json");
    let mut manifest: serde_json::Value =
        serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
    manifest["format"] = 1.into();
    manifest["backup"].as_object_mut().unwrap().remove("runs");
    manifest["backup"]["topics"][0]["partitions"][0]["last_record"].take();
    std::fs::write(&path, manifest["backup"].to_string()).unwrap();
    let hash = std::process::Command::new("sha256sum").arg(&path).output().unwrap().stdout;
    manifest["sha256"] = str::from_utf8(&hash[..64]).unwrap().into();
    std::fs::write(path, manifest.to_string()).unwrap();

    node.lose_last_batch("orders");
    node.fill("orders", 100..102);
    says(&node.exits(3, "backup saved"), &["orders-0 was truncated"]);
    node.ok("topics delete orders");
    node.ok("restore saved --execute");
    assert_eq!(node.values("orders"), [numbers(0..3), numbers(100..102)].concat());
}

#[test]
fn the_first_run_of_a_stored_backup_is_restored() {
    let user = User::with_own_address();
    let fixture = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released/445e992/backup");
    std::os::unix::fs::symlink(fixture, user.folder.path().join("saved")).unwrap();
    let node = Node::start(&user, 9092, &[]);

    node.ok("restore saved --state-of 1798633924029 --execute");
    assert_eq!(node.committed("billing", "jobs").offset, 1);
    says(&node.ok("kafka-configs --describe --user ann"), &["producer_byte_rate=1234"]);
    let job = node.ok("kafka-console-share-consumer --topic jobs --group workers --timeout-ms \
                       60000 --max-messages 1");
    assert_eq!(job.lines().next(), Some("2"));
}
