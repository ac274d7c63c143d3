//! Several log directories: partition placement, DescribeLogDirs, and moves between directories,
//! also across kills.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use headwater_protocol::ApiKey;
use headwater_protocol::messages::alter_replica_log_dirs_request::{
    AlterReplicaLogDir, AlterReplicaLogDirTopic, AlterReplicaLogDirsRequest,
};
use headwater_protocol::messages::alter_replica_log_dirs_response::AlterReplicaLogDirsResponse;
use headwater_protocol::messages::describe_log_dirs_request::DescribeLogDirsRequest;
use headwater_protocol::messages::describe_log_dirs_response::DescribeLogDirsResponse;
use headwater_protocol::messages::describe_producers_request::{
    DescribeProducersRequest, TopicRequest,
};
use headwater_protocol::messages::describe_producers_response::DescribeProducersResponse;
use headwater_records::{BatchBuilder, BatchOptions};
use headwater_testkit::wait_until;

use crate::client::{Client, batch, now_ms, sequenced};
use crate::configuration;
use crate::node::{Node, TestDir, log_of};
use crate::retention::delete_records;

/// A node with `count` log directories, named `d0`, `d1` and so on.
pub fn start(folder: &TestDir, count: usize) -> Node {
    let paths: Vec<String> = (0..count).map(|number| path(folder, number)).collect();
    let dirs = format!("log.dirs={}", paths.join(","));
    Node::start_with(folder, &[&dirs, "log.segment.delete.delay.ms=0"])
}

pub fn path(folder: &TestDir, number: usize) -> String {
    folder.path().join(format!("d{number}")).to_str().unwrap().to_owned()
}

/// The replicas of one topic: directory, partition, size, lag, and whether it is a future replica.
pub fn lying(client: &mut Client, topic: &str) -> Vec<(String, i32, i64, i64, bool)> {
    let request = DescribeLogDirsRequest { topics: None };
    let answer: DescribeLogDirsResponse = client.call(ApiKey::DescribeLogDirs, 4, &request);
    let mut found = Vec::new();
    for result in answer.results {
        assert_eq!(result.error_code, 0);
        assert!(result.total_bytes > 0 && result.usable_bytes > 0);
        let name = result.log_dir.rsplit('/').next().unwrap().to_owned();
        for described in result.topics.iter().filter(|it| it.name == topic) {
            for it in &described.partitions {
                let entry =
                    (it.partition_index, it.partition_size, it.offset_lag, it.is_future_key);
                found.push((name.clone(), entry.0, entry.1, entry.2, entry.3));
            }
        }
    }
    found
}

fn place_of(client: &mut Client, topic: &str) -> String {
    let lying = lying(client, topic);
    lying.iter().find(|it| it.1 == 0 && !it.4).expect("lies somewhere").0.clone()
}

pub fn alter(client: &mut Client, topic: &str, path: &str) -> i16 {
    let topics = vec![AlterReplicaLogDirTopic { name: topic.to_owned(), partitions: vec![0] }];
    let dirs = vec![AlterReplicaLogDir { path: path.to_owned(), topics }];
    let answer: AlterReplicaLogDirsResponse =
        client.call(ApiKey::AlterReplicaLogDirs, 2, &AlterReplicaLogDirsRequest { dirs });
    answer.results[0].partitions[0].error_code
}

pub fn folders(folder: &TestDir, number: usize) -> Vec<String> {
    let entries = std::fs::read_dir(path(folder, number)).unwrap();
    let mut names: Vec<String> = entries
        .map(|entry| entry.unwrap())
        .filter(|entry| entry.file_type().unwrap().is_dir())
        .map(|entry| entry.file_name().into_string().unwrap())
        .filter(|name| !name.starts_with("__"))
        .collect();
    names.sort();
    names
}

#[test]
fn new_partitions_go_to_the_directory_with_the_fewest() {
    let folder = TestDir::new();
    let node = start(&folder, 3);
    let mut client = node.client();
    client.create_topic("a", 7, &[]);
    client.create_topic("b", 2, &[]);
    let counts: Vec<usize> = (0..3).map(|number| folders(&folder, number).len()).collect();
    assert_eq!(counts, [3, 3, 3]);
    assert_eq!(folders(&folder, 0), ["a-0", "a-3", "a-6"]);
    client.delete_topic("a");
    client.create_topic("c", 1, &[]);
    assert_eq!(place_of(&mut client, "c"), "d0");
    let before = lying(&mut client, "b");
    node.kill();
    let node = start(&folder, 3);
    assert_eq!(lying(&mut node.client(), "b"), before);
}

/// Deleting a topic must not break concurrent flushes and checkpoints, which write files by the
/// paths that the deletion removes.
#[test]
fn topics_can_be_deleted_during_flushes_and_checkpoints() {
    let folder = TestDir::new();
    let restless = [
        "log.flush.offset.checkpoint.interval.ms=1",
        "log.flush.scheduler.interval.ms=1",
        "log.initial.task.delay.ms=0",
        "log.retention.check.interval.ms=1",
        "log.cleaner.backoff.ms=1",
    ];
    let node = Node::start_with(&folder, &restless);
    let mut client = node.client();

    for round in 0..150 {
        let topic = format!("t{round}");
        let policy = ["delete", "compact,delete"][round % 2];
        let small = ("internal.segment.bytes", "100");
        let soon = [("file.delete.delay.ms", "0"), ("flush.ms", "1"), ("retention.bytes", "150")];
        client.create_topic(&topic, 6, &[&soon[..], &[small, ("cleanup.policy", policy)]].concat());

        let mut record = BatchBuilder::new(BatchOptions::default());
        record.append(now_ms(), Some(b"key"), Some(b"soon gone"), &[]);
        let record = record.build();
        let batches: Vec<_> = (0..6).map(|index| (index, record.clone())).collect();
        for _ in 0..3 {
            let answers = client.produce(&topic, 1, &batches);
            assert!(answers.iter().all(|answer| answer.error_code == 0), "{answers:?}");
        }
        client.delete_topic(&topic);
    }

    client.create_topic("last", 1, &[]);
    assert_eq!(client.produce_one("last", batch(&["stays"])).error_code, 0);
    let log = log_of(&folder);
    assert!(!log.contains("ERROR"), "{log}");
}

#[test]
fn a_moved_partition_keeps_its_offsets_and_producer_state() {
    let folder = TestDir::new();
    let node = start(&folder, 2);
    let mut client = node.client();
    client.create_topic("t", 1, &[("internal.segment.bytes", "20000")]);
    let producer = client.new_producer();
    for sequence in 0..50 {
        let part = client.produce_one(
            "t",
            sequenced(producer, 0, sequence, &["0123456789".repeat(100).as_str()]),
        );
        assert_eq!(part.error_code, 0);
    }
    assert_eq!(delete_records(&mut client, "t", 0, 5), (5, 0));

    assert_eq!(alter(&mut client, "t", "/nowhere"), 57, "LOG_DIR_NOT_FOUND");
    assert_eq!(alter(&mut client, "nothing", &path(&folder, 1)), 3);
    assert_eq!(alter(&mut client, "t", &path(&folder, 0)), 0, "it is there");

    assert_eq!(alter(&mut client, "t", &path(&folder, 1)), 0);
    wait_until("the move", || place_of(&mut client, "t") == "d1");
    assert_eq!(lying(&mut client, "t").len(), 1);
    wait_until("the old folder being gone", || folders(&folder, 0).is_empty());
    assert_eq!(folders(&folder, 1), ["t-0"]);

    // The producer state has moved too: a duplicate is detected, and the next sequence is accepted.
    let again =
        client.produce_one("t", sequenced(producer, 0, 49, &["0123456789".repeat(100).as_str()]));
    assert_eq!((again.error_code, again.base_offset), (0, 49));
    let next = client.produce_one("t", sequenced(producer, 0, 50, &["next"]));
    assert_eq!((next.error_code, next.base_offset, next.log_start_offset), (0, 50, 5));

    let topics = vec![TopicRequest { name: "t".to_owned(), partition_indexes: vec![0] }];
    let request = DescribeProducersRequest { topics };
    let answer: DescribeProducersResponse = client.call(ApiKey::DescribeProducers, 0, &request);
    let state = &answer.topics[0].partitions[0].active_producers[0];
    assert_eq!((state.producer_id, state.producer_epoch, state.last_sequence), (producer, 0, 50));

    node.kill();
    let node = start(&folder, 2);
    let mut client = node.client();
    assert_eq!(place_of(&mut client, "t"), "d1");
    assert_eq!(client.fetch("t", 0, 4).error_code, 1);
    assert_eq!(client.fetch("t", 0, 5).high_watermark, 51);
    let next = client.produce_one("t", sequenced(producer, 0, 51, &["next"]));
    assert_eq!((next.error_code, next.base_offset), (0, 51));
    node.stop();
}

#[test]
fn moves_lose_nothing_while_producers_write() {
    let folder = TestDir::new();
    let node = start(&folder, 2);
    let mut client = node.client();
    client.create_topic("t", 1, &[("internal.segment.bytes", "50000")]);

    let stop = Arc::new(AtomicBool::new(false));
    let stopped = Arc::clone(&stop);
    let address = node.address;
    let writer = std::thread::spawn(move || {
        let mut client = Client::connect(address);
        let mut count = 0;
        while !stopped.load(Ordering::Relaxed) {
            let part = client.produce_one("t", batch(&[&format!("value {count}")]));
            assert_eq!((part.error_code, part.base_offset), (0, count));
            count += 1;
        }
        count
    });

    for round in 0..8 {
        std::thread::sleep(Duration::from_millis(100));
        let before = client.fetch("t", 0, 0).high_watermark;
        wait_until("more writes", || client.fetch("t", 0, 0).high_watermark >= before + 7);
        let target = (round + 1) % 2;
        assert_eq!(alter(&mut client, "t", &path(&folder, target)), 0);
        wait_until("the move", || place_of(&mut client, "t") == format!("d{target}"));
    }

    stop.store(true, Ordering::Relaxed);
    let count = writer.join().unwrap();
    assert!(count > 50, "{count} records");

    let check = |client: &mut Client| {
        let found = client.read_all("t", 0);
        assert_eq!(found.len() as i64, count);
        for (number, (offset, value)) in found.iter().enumerate() {
            assert_eq!(
                (*offset, value.as_slice()),
                (number as i64, format!("value {number}").as_bytes())
            );
        }
    };
    check(&mut client);

    node.kill();
    let node = start(&folder, 2);
    check(&mut node.client());

    node.stop();
    let node = start(&folder, 2);
    check(&mut node.client());
}

#[test]
fn moves_resume_after_kills_and_can_be_cancelled() {
    let folder = TestDir::new();
    let mut node = start(&folder, 2);
    let mut client = node.client();
    client.create_topic("t", 1, &[]);
    let value = "0123456789".repeat(50_000);
    for _ in 0..30 {
        assert_eq!(client.produce_one("t", batch(&[value.as_str()])).error_code, 0);
    }

    let there = |client: &mut Client| place_of(client, "t");
    let mut was_seen_under_way = false;
    for round in 0..6 {
        let mut client = node.client();
        let target = format!("d{}", 1 - there(&mut client)[1..].parse::<usize>().unwrap());
        assert_eq!(alter(&mut client, "t", folder.path().join(&target).to_str().unwrap()), 0);
        std::thread::sleep(Duration::from_millis(3 * round));
        was_seen_under_way |= lying(&mut client, "t").iter().any(|it| it.4);

        node.kill();
        node = start(&folder, 2);
        let mut client = node.client();
        wait_until("the interrupted move", || {
            there(&mut client) == target && lying(&mut client, "t").iter().all(|it| !it.4)
        });
        assert_eq!(client.read_all("t", 0).len(), 30);
        wait_until("one folder", || folders(&folder, 0).len() + folders(&folder, 1).len() == 1);
    }
    assert!(was_seen_under_way, "no move was ever caught");

    // A request to move a replica to the log directory that it is already in cancels the pending
    // move.
    let mut client = node.client();
    let here = there(&mut client);
    let other = if here == "d0" { "d1" } else { "d0" };
    assert_eq!(alter(&mut client, "t", folder.path().join(other).to_str().unwrap()), 0);
    assert_eq!(alter(&mut client, "t", folder.path().join(&here).to_str().unwrap()), 0);
    wait_until("an end", || lying(&mut client, "t").iter().all(|it| !it.4));
    wait_until("one folder", || folders(&folder, 0).len() + folders(&folder, 1).len() == 1);
    assert_eq!(client.read_all("t", 0).len(), 30);

    // Deleting the topic cancels a move too.
    assert_eq!(alter(&mut client, "t", folder.path().join(other).to_str().unwrap()), 0);
    client.delete_topic("t");
    wait_until("no folder", || folders(&folder, 0).len() + folders(&folder, 1).len() == 0);
}

#[test]
fn e5_more_logs_than_files_may_be_open() {
    let folder = TestDir::new();
    // The process may open 240 files, of which 180 are for logs.
    let node = Node::start_limited(&folder, 240);
    let mut client = node.client();
    client.create_topic("t", 400, &[]);

    // Write to more partitions at once than the open file limit allows, until some fail with
    // KAFKA_STORAGE_ERROR. A single request may have no failure on a busy machine, depending on how
    // quickly other files are closed.
    let all: Vec<_> = (0..400).map(|partition| (partition, batch(&["x"]))).collect();
    let mut ends = [0; 400];
    let mut refused = 0;
    wait_until("a refusal", || {
        for (end, part) in ends.iter_mut().zip(client.produce("t", -1, &all)) {
            match part.error_code {
                0 => *end += 1,
                56 => refused += 1,
                other => panic!("error {other}"),
            }
        }
        refused > 0
    });

    for _ in 0..2 {
        for partition in 0..400 {
            let begun = Instant::now();
            loop {
                let part = client.produce("t", -1, &[(partition, batch(&["x"]))]).remove(0);
                match part.error_code {
                    0 => break assert_eq!(part.base_offset, ends[partition as usize]),
                    56 => refused += 1,
                    other => panic!("error {other}"),
                }
                assert!(
                    begun.elapsed() < Duration::from_secs(60),
                    "partition {partition} stays refused"
                );
                std::thread::sleep(Duration::from_millis(20));
            }
            ends[partition as usize] += 1;
        }
    }

    for partition in [0, 200, 399] {
        assert_eq!(node.client().fetch("t", partition, 0).high_watermark, ends[partition as usize]);
    }
    eprintln!("{refused} requests were refused");

    let request = DescribeLogDirsRequest { topics: Some(Vec::new()) };
    let answer: DescribeLogDirsResponse = client.call(ApiKey::DescribeLogDirs, 4, &request);
    assert_eq!(answer.results[0].error_code, 0, "the directory is online");
    node.stop();
}

/// Limits moves between directories to `rate` bytes a second.
fn throttle(client: &mut Client, rate: Option<&str>) {
    let key = "replica.alter.log.dirs.io.max.bytes.per.second";
    assert_eq!(configuration::alter(client, 4, "1", key, rate), None);
}

#[test]
fn moves_follow_changes_of_the_throttle() {
    let folder = TestDir::new();
    let node = start(&folder, 2);
    let mut client = node.client();

    for topic in ["t", "u"] {
        client.create_topic(topic, 1, &[]);
        for _ in 0..6 {
            assert_eq!(
                client
                    .produce_one(topic, batch(&["0123456789".repeat(50_000).as_str()]))
                    .error_code,
                0
            );
        }
    }
    assert_eq!(place_of(&mut client, "t"), "d0");

    let copied = |client: &mut Client| {
        let both = ["t", "u"]
            .map(|topic| lying(client, topic).iter().filter(|it| it.4).map(|it| it.2).sum::<i64>());
        both[0] + both[1]
    };

    // Check that the throttle limits the combined rate of two concurrent moves between log
    // directories.
    throttle(&mut client, Some("400000"));
    let begun = Instant::now();
    assert_eq!(alter(&mut client, "t", &path(&folder, 1)), 0);
    assert_eq!(alter(&mut client, "u", &path(&folder, 0)), 0);
    wait_until("a step of both", || copied(&mut client) >= 1_500_000);
    std::thread::sleep(Duration::from_secs(2));
    let bytes = copied(&mut client);
    let most = 3_000_000 + (400_000.0 * begun.elapsed().as_secs_f64()) as i64;
    assert!(bytes < most && bytes < 6_000_000, "{bytes} bytes in {:?}", begun.elapsed());

    // Throttle the log directory moves to 1 byte per second, then remove the throttle. Each change
    // applies within a second.
    throttle(&mut client, Some("1"));
    std::thread::sleep(Duration::from_millis(1_500));
    let before = copied(&mut client);
    std::thread::sleep(Duration::from_secs(1));
    assert_eq!(copied(&mut client), before);

    throttle(&mut client, None);
    // If the previous throttle still applied, the moves would take weeks.
    wait_until("the moves", || {
        place_of(&mut client, "t") == "d1" && place_of(&mut client, "u") == "d0"
    });
    assert_eq!(client.read_all("t", 0).len(), 6);
}

#[test]
fn concurrent_moves_are_limited_by_the_thread_setting() {
    let folder = TestDir::new();
    let dirs = [path(&folder, 0), path(&folder, 1)].join(",");
    // Allow one move at a time. Also disable controlled shutdown, to check that the data is still
    // complete after a stop without it.
    let file = [
        &format!("log.dirs={dirs}"),
        "num.replica.alter.log.dirs.threads=1",
        "controlled.shutdown.enable=false",
    ];
    let node = Node::start_with(&folder, &file);
    let mut client = node.client();
    for topic in ["t", "u"] {
        client.create_topic(topic, 1, &[]);
        assert_eq!(client.produce_one(topic, batch(&["x".repeat(1_000).as_str()])).error_code, 0);
    }

    throttle(&mut client, Some("1"));
    assert_eq!(alter(&mut client, "t", &path(&folder, 1)), 0);
    assert_eq!(alter(&mut client, "u", &path(&folder, 0)), 0);
    let copies = |client: &mut Client| {
        let of = |topic| lying(client, topic).iter().filter(|it| it.4 && it.2 > 0).count();
        ["t", "u"].map(of).iter().sum::<usize>()
    };
    wait_until("a copy", || copies(&mut client) > 0);
    std::thread::sleep(Duration::from_millis(500));
    assert_eq!(copies(&mut client), 1);

    throttle(&mut client, None);
    wait_until("both moves", || {
        place_of(&mut client, "t") == "d1" && place_of(&mut client, "u") == "d0"
    });

    node.stop();
    let node = Node::start_with(&folder, &file);
    let mut client = node.client();
    assert_eq!(client.read_all("t", 0).len(), 1);
    assert_eq!(place_of(&mut client, "u"), "d0");
}

/// After a kill, startup must sync every unsynced log before serving its records, even if there are
/// more logs than the open file limit allows.
#[test]
fn e5_a_start_gets_through_with_more_unsynced_logs_than_files_may_be_open() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut client = node.client();
    client.create_topic("t", 400, &[]);
    let all: Vec<_> = (0..400).map(|partition| (partition, batch(&["x"]))).collect();
    let codes: Vec<i16> = client.produce("t", 1, &all).iter().map(|part| part.error_code).collect();
    assert_eq!(codes, [0; 400]);
    node.kill();
    let node = Node::start_limited(&folder, 240);
    let mut client = node.client();
    for partition in 0..400 {
        assert_eq!(client.read_all("t", partition).len(), 1, "{partition}");
    }
    let log = log_of(&folder);
    assert!(!log.contains("offline"), "{log}");
    node.stop();
}
