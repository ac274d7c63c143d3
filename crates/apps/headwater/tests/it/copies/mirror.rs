//! Tests that `headwater mirror` reports that consumers can switch only after checking the target
//! cluster.

use std::io::{BufRead as _, BufReader};
use std::process::Child;

use headwater_client::Record;
use headwater_client::admin::CommittedOffset;
use headwater_testkit::eventually;

use super::{Node, exits, numbers, partition};
use crate::membership::{User, says};

const MIRROR: &str = "mirror --from HOST:9092 --to HOST:9093";
const UNTIL_READY: &str = "mirror --from HOST:9092 --to HOST:9093 --until-ready";

/// A `headwater mirror` child process that runs in the background during a test.
struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        headwater_testkit::kill_command().arg(self.0.id().to_string()).status().unwrap();
        self.0.wait().unwrap();
    }
}

#[test]
fn a_rehearsal_can_be_repeated_and_its_consumer_is_noticed() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    source.fill("orders", 0..1_000);
    for group in ["billing", "connect-sink", "console-consumer-1"] {
        source.commit(group, "orders", 300);
    }
    user.ok(UNTIL_READY);
    target.ok("topics delete orders");
    source.fill("orders", 1_000..1_010);
    let output = user.ok(&format!("{UNTIL_READY} --set tasks.max=2"));
    assert_eq!(target.values("orders").len(), 1_010);
    says(
        &output,
        &["Group connect-sink can switch.", "groups are not mirrored: console-consumer-1."],
    );
    assert_eq!(target.committed("connect-sink", "orders").metadata, "");
    says(&user.ok(&format!("{MIRROR} --verify")), &["orders-0: 1010 records are equal."]);

    target.commit("billing", "orders", 1_000);
    user.refused(UNTIL_READY, "Group billing is ahead in the target");
    target.ok("kafka-consumer-groups --delete --group billing");
    user.ok(UNTIL_READY);
    assert_eq!(
        target.values_from("orders", target.committed("billing", "orders").offset),
        numbers(300..1_010)
    );

    target.ok("topics delete orders");
    target.fill("orders", 1..1_011);
    user.refused(UNTIL_READY, "its copy was recreated and already has records");
    says(&exits(&user, 1, &format!("{MIRROR} --verify")), &["orders-0: the checksums differ."]);
}

#[test]
fn a_running_sink_connector_delays_readiness_only_on_request() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    source.fill("orders", 0..10);
    source.commit("connect-sink", "orders", 10);
    let sink = Running(user.spawn(
        "kafka-console-consumer --bootstrap-server HOST:9092 --topic orders --group connect-sink",
    ));
    user.until("groups -b HOST:9092", "Stable");

    says(
        &user.ok(UNTIL_READY),
        &["Group connect-sink belongs to a running sink", "except those of running sink"],
    );

    let mut waiting = user.spawn(&format!("{UNTIL_READY} --wait-for-sinks --format json"));
    let mut reports = BufReader::new(waiting.stdout.take().unwrap()).lines().map(Result::unwrap);
    let caught_up = reports.find(|it| it.contains(r#""caught_up":true"#)).unwrap();
    says(&caught_up, &[r#""can_switch":false"#, r#""connect-sink":"active""#]);

    drop(sink);
    says(&reports.last().unwrap(), &[r#""can_switch":true"#, r#""connect-sink":"ready""#]);
    assert!(waiting.wait().unwrap().success());
    assert!(target.committed("connect-sink", "orders").offset >= 10);
}

#[test]
fn records_that_either_cluster_has_lost_prevent_the_switch() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);

    for topic in ["early", "short", "both", "unclean"] {
        source.fill(topic, 0..100);
    }
    source.fill("unclean", 100..101);
    user.ok(UNTIL_READY);

    source.fill("early", 100..600);
    source.delete_before("early", 500);
    target.delete_before("short", 40);
    source.delete_before("both", 40);
    target.delete_before("both", 30);
    source.lose_last_batch("unclean");
    source.fill("unclean", 101..105);

    let output = exits(&user, 1, UNTIL_READY);
    says(
        &output,
        &[
            "The source deleted 400 offsets of early-0",
            "The target has deleted records of short-0",
            "unclean-0 was truncated in the source",
        ],
    );
    assert!(!output.contains("both-0") && !output.contains("Consumers can switch"), "{output}");
    assert_eq!(target.values("unclean"), numbers(0..105));

    user.ok(&format!("{UNTIL_READY} --accept-differences"));
    says(
        &user.ok(&format!("{MIRROR} --verify --topic both")),
        &["60 records are equal. The target also has"],
    );
}

#[test]
fn the_copy_accepts_what_the_source_holds_and_gets_its_settings_at_the_switch() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &["log.message.timestamp.after.max.ms=86400000"]);
    let now_ms = crate::client::now_ms();
    source.send("gzip", [Record::new("large", vec![b'x'; 2_400_000])]);
    source.send("zstd", (0..2_000).map(|_| Record::new("packed", vec![b'x'; 500])));
    source.send(
        "none",
        [-1, 1].map(|sign| Record::new("aged", "a").with_timestamp(now_ms + sign * 7_200_000)),
    );
    source.ok(
        "kafka-configs --alter --topic aged --add-config message.timestamp.before.max.ms=60000",
    );
    source.create("stamped", &["message.timestamp.type=LogAppendTime", "max.message.bytes=20000"]);
    source.send("none", (0..500).map(|_| Record::new("stamped", vec![b'x'; 500])));
    source.ok("kafka-configs --alter --topic stamped --add-config min.insync.replicas=2");

    user.refused(
        &format!("{UNTIL_READY} --set producer.override.max.request.size=1000000"),
        "large-0 is not mirrored from offset 0 on: the record has",
    );
    assert_eq!(target.values("aged").len(), 2);
    let output = user.ok(&format!("{UNTIL_READY} --verify"));
    says(
        &output,
        &[
            "message.timestamp.type is LogAppendTime in the source and CreateTime in the target \
             for stamped",
            "min.insync.replicas is 2 in the source",
        ],
    );
    let segment = user.folder.path().join("9093/packed-0/00000000000000000000.log");
    assert!(segment.metadata().unwrap().len() < 100_000);

    user.refused(&format!("{MIRROR} --apply-settings"), "min.insync.replicas=2 was not set");
    says(
        &target.ok("kafka-configs --describe --entity-type topics"),
        &["message.timestamp.type=LogAppendTime", "message.timestamp.before.max.ms=60000"],
    );
}

#[test]
fn a_stopped_group_continues_exactly_after_many_small_transactions() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    let offset = source.transact(async |runtime, _| {
        let mut producer = source.transactional(runtime, "writer").await?;
        let mut offsets = Vec::new();
        for value in numbers(0..150) {
            let transaction = producer.begin().await?;
            offsets.push(
                transaction.send(Record::new("orders", value).with_partition(0)).await?.offset,
            );
            transaction.commit().await?;
        }
        Ok(offsets[75])
    });
    // Wait for the last transaction marker, which is written after the commit returns.
    eventually(|| source.extent("orders"), [0, 300]);
    source.commit("billing", "orders", offset);
    user.ok(UNTIL_READY);
    assert_eq!(
        target.values_from("orders", target.committed("billing", "orders").offset),
        numbers(75..150)
    );
}

#[test]
fn a_topic_that_is_recreated_under_a_running_mirror_is_copied_once() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    source.fill("orders", 0..100);
    let running =
        Running(user.spawn(&format!("{MIRROR} --set refresh.topics.interval.seconds=600")));
    eventually(|| target.values("orders").len(), 100);
    source.ok("topics delete orders");
    source.fill("orders", 100..400);
    eventually(|| target.values("orders").last().cloned(), Some("399".to_owned()));
    drop(running);
    let output = user.ok(UNTIL_READY);
    assert_eq!(target.values("orders"), numbers(0..400));
    says(&output, &["Topic orders was recreated in the source."]);
}

#[test]
fn a_second_process_says_that_one_is_a_standby() {
    let user = User::with_own_address();
    let (source, _) = Node::pair(&user, &[]);
    source.fill("a", 0..1);
    source.fill("b", 0..1);
    let _first = Running(user.spawn(&format!("{MIRROR} --topic a")));
    let mut second = Running(user.spawn(&format!("{MIRROR} --topic b")));
    let output = BufReader::new(second.0.stdout.take().unwrap());
    let reader =
        std::thread::spawn(|| output.lines().any(|line| line.unwrap().contains("is a standby")));
    headwater_testkit::wait_until("the note is printed", || reader.is_finished());
    assert!(reader.join().unwrap());
}

#[test]
fn records_in_the_target_are_reported_and_stop_schemas_and_an_opposite_mirror() {
    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    for topic in ["orders", "_schemas"] {
        source.fill(topic, 0..2);
        target.fill(topic, 100..101);
    }
    says(
        &exits(&user, 1, UNTIL_READY),
        &["the target has its own schemas", "orders-0 already has records in the target"],
    );
    assert_eq!(target.values("_schemas"), ["100"]);

    let _forward = Running(user.spawn(&format!("{MIRROR} --topic orders")));
    source.fill("orders", 2..3);
    eventually(|| target.values("orders").len(), 4);
    let backward = "mirror --from HOST:9093 --to HOST:9092 --topic orders --until-ready";
    says(&exits(&user, 1, backward), &["They would go back and forth without end"]);
    assert_eq!(source.values("orders"), numbers(0..3));
}

#[test]
fn share_groups_are_counted_and_streams_offsets_lose_their_topic_ids() {
    /// The metadata of Kafka Streams, in Base64: version 2, a time, and no named numbers.
    const STANDARD: &str = "AgAAAAAAAAAAAAAAAA==";
    /// The same with the start of Headwater's extension.
    const EXTENDED: &str = "AgAAAAAAAAAAAAAAAAEHBwcH";

    let user = User::with_own_address();
    let (source, target) = Node::pair(&user, &[]);
    source.fill("jobs", 0..10);
    source
        .ok("kafka-configs --alter --group workers --add-config share.auto.offset.reset=earliest");
    source.ok("kafka-console-share-consumer --topic jobs --group workers --timeout-ms 60000 \
               --max-messages 1");
    source.client(async |_, admin| {
        let offset = CommittedOffset { metadata: EXTENDED.to_owned(), ..4.into() };
        admin.alter_group_offsets("app", vec![(partition("jobs"), offset)]).await?.remove(0).1
    });

    says(&user.ok(UNTIL_READY), &["1 share group is not mirrored: workers. In the target"]);
    assert_eq!(target.committed("app", "jobs").metadata, STANDARD);
    let output = user.ok(&format!("{UNTIL_READY} --group app"));
    assert!(!output.contains("share group is"), "{output}");
}
