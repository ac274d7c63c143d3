//! Tests that a backup is a consistent snapshot, and that incremental backups track changes to
//! their topics.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use headwater_client::consumer::GroupMetadata;
use headwater_client::{PartitionIndex, Producer, Record, TopicPartition};
use headwater_testkit::wait_until;

use super::{Node, exits, numbers, partition};
use crate::membership::{User, ended, says};

/// Returns the path of the backup file that starts at `offset`, for partition 0 of the only topic
/// in the test backup named `saved`.
fn file(user: &User, offset: i64) -> PathBuf {
    let mut topics = std::fs::read_dir(user.folder.path().join("saved/topics")).unwrap();
    topics.next().unwrap().unwrap().path().join(format!("0/{offset:020}.log"))
}

/// Runs a transactional pipeline until `is_done`. Each step writes an input record to the topic
/// named `id`. A transaction then writes `ID:OFFSET` to the topics `left` and `right`, and commits
/// the next input offset.
fn process(node: Node<'_>, id: &str, is_done: &AtomicBool) {
    node.transact(async |runtime, _| {
        let input = Producer::from_properties(runtime, &node.properties(&[]))?;
        let mut output = node.transactional(runtime, id).await?;
        while !is_done.load(Ordering::Relaxed) {
            let offset = input.send(Record::new(id, "").with_partition(0)).await?.offset;
            for commits in [false, true].into_iter().skip(usize::from(offset % 4 != 3)) {
                let transaction = output.begin().await?;
                for topic in ["left", "right"] {
                    transaction.send(Record::new(topic, format!("{id}:{offset}"))).await?;
                    runtime.sleep(Duration::from_millis(60)).await;
                }
                transaction
                    .send_offsets(
                        &GroupMetadata::new(id, "", -1),
                        [(partition(id), (offset + 1).into())].into(),
                    )
                    .await?;
                if commits { transaction.commit().await? } else { transaction.abort().await? }
            }
        }
        Ok(())
    });
}

#[test]
fn a_backup_under_overlapping_transactions_splits_none() {
    const IDS: [&str; 3] = ["a", "b", "c"];

    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    let topics = || IDS.into_iter().chain(["left", "right"]);
    topics().for_each(|topic| source.create(topic, &[]));
    IDS.iter().for_each(|id| source.commit(id, id, 0));

    let check = || {
        for _ in 0..4 {
            source.ok("backup saved");
            target.ok("restore saved --execute");

            let outputs = ["left", "right"].map(|topic| target.values(topic));
            for id in IDS {
                let processed = numbers(0..target.committed(id, id).offset);
                for output in &outputs {
                    assert_eq!(
                        Vec::from_iter(
                            output.iter().filter_map(|it| it.strip_prefix(id)?.strip_prefix(':'))
                        ),
                        processed
                    );
                }
            }

            topics().for_each(|topic| drop(target.ok(&format!("topics delete {topic}"))));
        }
    };

    let is_done = &AtomicBool::new(false);
    std::thread::scope(|scope| {
        for id in IDS {
            scope.spawn(move || process(source, id, is_done));
        }
        let outcome = scope.spawn(check).join();
        is_done.store(true, Ordering::Relaxed);
        outcome.unwrap();
    });
}

#[test]
fn an_open_transaction_hides_no_committed_record_and_a_later_run_adds_it() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    source.fill("out", 0..1);

    source.transact(async |runtime, _| {
        let record = |value| Record::new("out", value).with_partition(0);
        let mut slow = source.transactional(runtime, "slow").await?;
        let mut fast = source.transactional(runtime, "fast").await?;

        let open = slow.begin().await?;
        open.send(record("1")).await?;
        for value in ["2", "aborted", "3"] {
            let transaction = fast.begin().await?;
            transaction.send(record(value)).await?;
            if value == "aborted" {
                transaction.abort().await?
            } else {
                transaction.commit().await?
            }
        }

        source.ok("backup saved");
        says(
            &source.ok("backup saved"),
            &["Added 0 records. The backup has 3 records", "open transaction at offset 1"],
        );
        target.ok("restore saved --execute");
        open.commit().await
    });
    assert_eq!(target.values("out"), ["0", "2", "3"]);

    wait_until("the marker is written", || source.extent("out") == [0, 9]);
    source.ok("backup saved");
    target.ok("topics delete out");
    target.ok("restore saved --execute");
    assert_eq!(target.values("out"), numbers(0..4));
    assert_eq!(file(&user, 0).parent().unwrap().read_dir().unwrap().count(), 2);
}

#[test]
fn a_partition_that_fails_keeps_the_records_after_its_open_transaction() {
    let user = User::with_own_address();
    let (source, target) =
        Node::pair(&user, &[super::AUTHORIZER, "allow.everyone.if.no.acl.found=true"]);
    source.fill("unreadable", 0..1);
    source.transact(async |runtime, _| {
        let record = |value| Record::new("unreadable", value).with_partition(0);
        let mut slow = source.transactional(runtime, "slow").await?;
        let open = slow.begin().await?;
        open.send(record("1")).await?;
        let plain = Producer::from_properties(runtime, &source.properties(&[]))?;
        plain.send(record("2")).await?;
        source.ok("backup saved");
        open.commit().await
    });
    source.ok("kafka-acls --add --allow-principal User:* --operation Describe --operation \
               DescribeConfigs --topic unreadable");
    user.until("kafka-acls --list --bootstrap-server HOST:9092", "unreadable");
    says(&source.exits(3, "backup saved"), &["unreadable-0 was not copied"]);
    target.ok("restore saved --execute");
    assert_eq!(target.values("unreadable"), ["0", "2"]);
}

#[test]
fn topics_that_are_deleted_during_a_run_do_not_fail_it() {
    let user = User::with_own_address();
    let (source, _) = Node::pair(&user, &[]);
    let topics = ["a", "b", "c", "d"];
    for topic in topics {
        source.create(topic, &[]);
        source.send("none", [Record::new(topic, "value")]);
    }

    for topic in &topics[1..] {
        std::thread::scope(|scope| {
            scope.spawn(|| source.ok(&format!("kafka-topics --delete --topic {topic}")));
            source.ok(&format!("backup saved-{topic}"));
        });
    }
}

#[test]
fn a_key_stays_deleted_although_its_tombstone_expired_between_two_runs() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &["log.cleaner.backoff.ms=50"]);
    source.create(
        "users",
        &[
            "cleanup.policy=compact",
            "delete.retention.ms=1",
            "segment.ms=1",
            "min.cleanable.dirty.ratio=0",
        ],
    );
    let record = |key: &str| Record::new("users", key).with_key(key);
    source.send("none", ["ann", "bob"].map(record));
    source.ok("backup saved");
    source.send("none", [Record { value: None, ..record("bob") }]);
    wait_until("the tombstone has expired", || {
        source.send("none", [record("cem")]);
        !source.values("users").contains(&"null".to_owned())
    });
    source.ok("backup saved");
    target.ok("restore saved --execute");
    let mut values = target.values("users");
    values.dedup();
    assert_eq!(values, ["ann", "cem"]);
    assert!(!source.ok("backup saved").contains("again"));
}

#[test]
fn a_restored_tombstone_outlives_the_value_that_it_deletes() {
    let user = User::with_own_address();
    let node = Node::start(&user, 9092, &["log.cleaner.backoff.ms=50"]);
    node.create(
        "users",
        &["cleanup.policy=compact", "segment.ms=1", "min.cleanable.dirty.ratio=0"],
    );
    let record = |key: &str| Record::new("users", key).with_key(key);
    let has = |value: &str| node.values("users").iter().any(|it| it == value);
    node.send("lz4", [record("bob")]);
    node.ok("backup saved");

    // One compaction gives the tombstone a delete horizon that is already over.
    node.ok("kafka-configs --alter --topic users --add-config \
             delete.retention.ms=0,cleanup.policy=delete");
    node.send("lz4", [Record { value: None, ..record("bob") }]);
    let later = crate::client::now_ms() + 2;
    wait_until("the tombstone's segment can roll", || crate::client::now_ms() > later);
    node.send("lz4", [record("cem")]);
    node.ok("topics config users cleanup.policy=compact");
    wait_until("the original is compacted", || !has("bob"));
    node.ok("kafka-configs --alter --topic users --delete-config delete.retention.ms");
    says(&node.ok("backup saved"), &["has 3 records"]);

    node.ok("topics delete users");
    node.ok("restore saved --execute");
    wait_until("the restored topic is compacted", || {
        node.send("lz4", [record("cem")]);
        !has("bob")
    });
    assert!(has("null"), "a reader that has seen the value would keep the key");
}

#[test]
fn a_backup_follows_a_truncated_log_and_keeps_the_lost_records() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    source.fill("orders", 0..10);
    source.fill("orders", 10..11);
    source.ok("backup saved");
    source.lose_last_batch("orders");
    source.fill("orders", 100..125);
    says(
        &source.exits(3, "backup saved"),
        &["orders-0 was truncated", "the cluster has lost records"],
    );
    source.ok("backup saved");
    let plan = target.ok("restore saved --execute");
    assert_eq!(target.values("orders"), [numbers(0..10), numbers(100..125)].concat());
    target.ok("topics delete orders");
    let earlier = plan.split_whitespace().find(|word| word.starts_with("orders@")).unwrap();
    target.ok(&format!("restore saved --execute --topic {earlier}"));
    assert_eq!(target.values("orders"), numbers(0..11));
}

#[test]
fn a_missing_file_is_copied_again_or_costs_only_its_own_records() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    for first in [0, 10, 20] {
        source.fill("orders", first..first + 10);
        source.ok("backup saved");
    }
    std::fs::remove_file(file(&user, 10)).unwrap();
    says(&source.ok("backup saved"), &["copied again from offset 10", "has 30 records"]);
    says(&user.ok("backup saved --verify"), &["All checksums are correct: 2 files"]);

    std::fs::remove_file(file(&user, 0)).unwrap();
    source.delete_before("orders", 10);
    says(&exits(&user, 1, "backup saved --verify"), &["00000000000000000000.log"]);
    says(&source.exits(3, "backup saved"), &["00000000000000000000.log"]);
    target.exits(1, "restore saved --execute");
    says(
        &target.ok("restore saved --execute --skip-damaged"),
        &["orders-0 lacks 10 records from offset 0 on"],
    );
    assert_eq!(target.values("orders"), numbers(10..30));
}

#[test]
fn unauthorized_topics_are_reported_and_not_treated_as_deleted() {
    let user = User::with_own_address();
    let (source, target) =
        Node::pair(&user, &[super::AUTHORIZER, "allow.everyone.if.no.acl.found=true"]);

    let topics = ["hidden", "open", "unreadable"];
    topics.iter().for_each(|topic| source.fill(topic, 0..5));
    source.ok("backup saved");

    topics.iter().for_each(|topic| source.fill(topic, 5..10));
    source.transact(async |runtime, _| {
        let mut producer = source.transactional(runtime, "secret").await?;
        let transaction = producer.begin().await?;
        transaction.send(Record::new("open", "10").with_partition(0)).await?;
        transaction.commit().await
    });
    wait_until("the marker is written", || source.extent("open") == [0, 12]);

    source.ok("kafka-acls --add --allow-principal User:ann --topic hidden --topic \
               _headwater-connect-offsets --transactional-id secret");
    source.ok("kafka-acls --add --allow-principal User:* --operation Describe --operation \
               DescribeConfigs --topic unreadable");
    user.until("kafka-acls --list --bootstrap-server HOST:9092", "unreadable");

    says(
        &source.exits(3, "backup saved"),
        &[
            "Topic hidden was not copied",
            "_headwater-connect-offsets was not copied",
            "unreadable-0 was not copied",
            "DESCRIBE on all transactional ids",
        ],
    );
    says(
        &target.ok("restore saved --execute"),
        &["The last run of the backup reported: Topic hidden"],
    );
    assert_eq!(topics.map(|topic| target.values(topic).len()), [5, 11, 5]);

    // A run for another topic, whatever its own result, keeps these failures.
    ended(user.spawn("backup saved -t open --bootstrap-server HOST:9092"));
    says(
        &ended(user.spawn("backup saved --verify")).1,
        &["Topic hidden was not copied", "unreadable-0 was not copied"],
    );
}

#[test]
fn protected_topics_that_do_not_exist_do_not_fail_a_backup() {
    let user = User::with_own_address();
    let settings = [
        super::AUTHORIZER,
        "allow.everyone.if.no.acl.found=true",
        "headwater.acl.protected.topics=_schemas,_headwater-sql-*",
    ];
    let source = Node::start(&user, 9092, &settings);
    source.fill("orders", 0..5);
    source.fill("payroll", 0..5);
    source.ok("kafka-acls --add --allow-principal User:ann --topic payroll");
    user.until("kafka-acls --list --bootstrap-server HOST:9092", "payroll");

    says(&source.ok("backup saved"), &["has 5 records", "lacks DESCRIBE on 1 topic: payroll"]);
}

#[test]
fn a_protected_group_fails_only_a_backup_that_is_known_to_need_it() {
    const QUERY: &str = "_headwater-sql-default_query_1";
    let user = User::with_own_address();
    let settings = [
        super::AUTHORIZER,
        "allow.everyone.if.no.acl.found=true",
        "headwater.acl.protected.groups=_headwater-sql-*",
    ];
    let source = Node::start(&user, 9092, &settings);
    source.ok(&format!("kafka-acls --add --allow-principal User:* --group {QUERY}"));
    for (group, topic) in [("billing", "orders"), (QUERY, "clicks")] {
        source.fill(topic, 0..5);
        source.commit(group, topic, 2);
    }
    source.ok("backup saved --topic clicks");
    source.ok(&format!("kafka-acls --remove --force --group {QUERY}"));

    says(&source.ok("backup saved --topic orders"), &["the offsets of 1 group", QUERY]);
    user.ok("backup saved --verify");

    let loss = format!("The offsets of group {QUERY} were not copied");
    says(&source.exits(3, "backup saved --topic clicks"), &[&loss]);
    says(&source.exits(3, "backup full"), &[&loss]);

    source.ok("kafka-acls --add --allow-principal User:ann --group billing");
    says(&source.exits(3, "backup new --topic orders"), &["group billing were not copied"]);
}

#[test]
fn an_offline_partition_does_not_prevent_the_backup_of_others() {
    let user = User::with_own_address();
    user.ok("start --cluster 3 --listen HOST:9092 --background --services off");
    let source = Node { user: &user, port: 9092 };
    source.ok("kafka-topics --create --topic scratch --replica-assignment 3");
    source.fill("orders", 0..10);
    user.ok("stop 9094");
    user.until(
        "kafka-topics --describe --unavailable-partitions --bootstrap-server HOST:9092",
        "scratch",
    );
    user.wait_for_metadata(9092..=9093);
    says(
        &source.exits(3, "backup saved"),
        &["scratch-0 was not copied: it is offline.", "has 10 records"],
    );
}

#[test]
fn a_purge_of_processed_repartition_records_is_no_gap() {
    const TOPIC: &str = "app-by-city-repartition";
    let user = User::with_own_address();
    let source = Node::start(&user, 9092, &[]);
    source.fill(TOPIC, 0..10);
    source.ok("backup saved");
    source.fill(TOPIC, 10..30);
    source.commit("app", TOPIC, 20);
    source.delete_before(TOPIC, 20);
    source.ok("backup saved");
    source.fill(TOPIC, 30..50);
    source.delete_before(TOPIC, 40);
    says(&source.exits(3, "backup saved"), &["was purged"]);
}

/// A run first lists the start offsets of all partitions, and then scans their open transactions one
/// after the other. So a purge passes the scans of the later ones.
#[test]
fn purges_during_the_scan_of_open_transactions_do_not_fail_a_run() {
    const TOPIC: &str = "app-by-city-repartition";
    const PARTITIONS: i32 = 30;
    const RECORDS: i64 = 300;

    let user = User::with_own_address();
    let source = Node::start(&user, 9092, &[]);
    source.ok(&format!("kafka-topics --create --topic {TOPIC} --partitions {PARTITIONS}"));

    source.transact(async |runtime, _| {
        let mut producer = source.transactional(runtime, "writer").await?;
        let open = producer.begin().await?;
        for index in (0..RECORDS).flat_map(|_| 0..PARTITIONS) {
            drop(open.enqueue(Record::new(TOPIC, "").with_partition(index)).await?);
        }
        open.flush().await;

        let is_done = AtomicBool::new(false);
        let purge = || {
            source.client(async |_, admin| {
                for offset in (1..RECORDS).take_while(|_| !is_done.load(Ordering::Relaxed)) {
                    let name =
                        |it| TopicPartition { partition: PartitionIndex(it), ..partition(TOPIC) };
                    admin
                        .delete_records((0..PARTITIONS).map(|it| (name(it), offset)).collect())
                        .await;
                }
                Ok(())
            });
        };
        std::thread::scope(|scope| {
            scope.spawn(purge);
            source.ok("backup saved");
            is_done.store(true, Ordering::Relaxed);
        });
        open.abort().await
    });
}
