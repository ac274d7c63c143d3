//! Tests that a compacted partition keeps its durability guarantees after a move to another log
//! directory.

use std::time::Duration;

use headwater_base::{ErrorCode, LeaderEpoch, Offset};
use headwater_log::disk::{Fault, FaultKind};
use headwater_protocol::messages::alter_replica_log_dirs_request::{
    AlterReplicaLogDir, AlterReplicaLogDirTopic, AlterReplicaLogDirsRequest,
};
use headwater_protocol::messages::alter_replica_log_dirs_response::AlterReplicaLogDirsResponse;
use headwater_protocol::messages::describe_log_dirs_request::DescribeLogDirsRequest;
use headwater_protocol::messages::describe_log_dirs_response::DescribeLogDirsResponse;
use headwater_sim::history::PartitionId;
use headwater_sim::workload::consumer::{LATEST, list_offsets};
use headwater_sim::workload::{Topic, moves};

use crate::support::SingleNode;

const RECORDS: i64 = 120;

async fn end(bench: &SingleNode, topic: &Topic) -> i64 {
    let place = PartitionId { topic: topic.id, partition: 0 };
    let mut connection = bench.client.connect().await.unwrap();
    list_offsets(&bench.client, &mut connection, topic, place, LATEST).await.unwrap().unwrap()
}

/// Moves the first partition of `t`.
async fn move_to(bench: &SingleNode, directory: &str) {
    assert_eq!(request_move(bench, directory).await, ErrorCode::None);
}

async fn request_move(bench: &SingleNode, directory: &str) -> ErrorCode {
    let topics = vec![AlterReplicaLogDirTopic { name: "t".to_owned(), partitions: vec![0] }];
    let dirs = vec![AlterReplicaLogDir { path: directory.to_owned(), topics }];
    let request = AlterReplicaLogDirsRequest { dirs };
    let answer: AlterReplicaLogDirsResponse = bench.client.ask(2, &request).await.unwrap();
    ErrorCode::from_code(answer.results[0].partitions[0].error_code)
}

/// Compaction leaves offset gaps between segments. Recovery after a power loss would treat them as
/// data loss unless the moved copy records that gaps are expected.
#[test]
fn a_compacted_partition_that_was_moved_survives_a_power_loss() {
    let bench = SingleNode::with_directories(5, 2, &[("log.cleaner.backoff.ms", "10")]);
    let sim = bench.sim.clone();
    sim.run_until(async move {
        bench.start().await;

        // Small indexes prevent the cleaner from merging several segments into one.
        let compacted = [
            ("cleanup.policy", "compact"),
            ("segment.ms", "30"),
            ("min.cleanable.dirty.ratio", "0"),
            ("segment.index.bytes", "24"),
            ("index.interval.bytes", "1"),
        ];
        let topic = bench.topic_with("t", &compacted).await;

        for number in 0..RECORDS {
            // Give every fifth record a unique key, so that it survives compaction. The others
            // share a key and are compacted away.
            let key = if number % 5 == 0 { format!("key {number}") } else { "key".to_owned() };
            bench.write(&topic, &key).await;
            bench.client.runtime.sleep(Duration::from_millis(5)).await;
        }
        assert_eq!(end(&bench, &topic).await, RECORDS);

        for directory in ["/data0", "/data1", "/data0"] {
            move_to(&bench, directory).await;
            moves::look(&bench.client, std::slice::from_ref(&topic)).await.unwrap();
            bench.power_cycle().await;
            assert_eq!(end(&bench, &topic).await, RECORDS, "moved to {directory}");
        }
    });
}

/// A copy to another log directory that a power loss left incomplete must not replace the source
/// log, which still has all records. The gaps in such a copy are indistinguishable from compaction
/// gaps.
#[test]
fn a_copy_that_a_power_loss_has_torn_does_not_take_the_place_of_the_log() {
    let mut moved = 0;
    for seed in 0..100 {
        let bench = SingleNode::with_directories(seed, 2, &[]);
        let sim = bench.sim.clone();
        moved += sim.run_until(async move {
            bench.start().await;
            // Use tiny indexes to limit each segment to one batch, both in the current log and in
            // its copy in the target log directory.
            let short = [("segment.index.bytes", "8"), ("index.interval.bytes", "1")];
            let topic = bench.topic_with("t", &short).await;
            for _ in 0..40 {
                bench.write(&topic, "key").await;
            }
            let from = bench.directory(&topic).await;
            move_to(&bench, if from == "/data0" { "/data1" } else { "/data0" }).await;
            bench.client.runtime.sleep(Duration::from_millis(seed % 10)).await;
            bench.power_cycle().await;
            let to = bench.directory(&topic).await;
            assert_eq!(bench.offsets(&topic).await, (0..40).collect::<Vec<_>>(), "seed {seed}");
            usize::from(to != from)
        });
    }
    // Expect only some moves to resume: a move is forgotten if the power loss also removes the
    // future replica's directory.
    assert!(moved > 10, "{moved} moves went on");
}

/// DescribeLogDirs must always show a move as either running or complete, because tools that poll
/// for its completion give up otherwise.
#[test]
fn a_move_is_always_reported_as_in_progress_or_done() {
    let bench = SingleNode::with_directories(6, 3, &[]);
    let sim = bench.sim.clone();
    sim.run_until(async move {
        bench.start().await;
        let topic = bench.topic("t").await;
        bench.write(&topic, "key").await;

        for number in 0..60 {
            let wanted = format!("/data{}", number % 3);
            move_to(&bench, &wanted).await;
            loop {
                let request = DescribeLogDirsRequest { topics: None };
                let answer: DescribeLogDirsResponse = bench.client.ask(4, &request).await.unwrap();
                let lies: Vec<(&str, bool)> = answer
                    .results
                    .iter()
                    .flat_map(|directory| {
                        directory.topics.iter().map(move |topic| (directory, topic))
                    })
                    .filter(|(_, topic)| topic.name == "t")
                    .map(|(directory, topic)| {
                        (directory.log_dir.as_str(), topic.partitions[0].is_future_key)
                    })
                    .collect();

                if lies == [(wanted.as_str(), false)] {
                    break;
                }
                assert!(
                    lies.contains(&(wanted.as_str(), true)),
                    "move {number} to {wanted}: {lies:?}"
                );
            }
        }
    });
}

/// A move between log directories must preserve the start offsets of leader epochs, because
/// followers use them to detect divergence.
#[test]
fn a_move_keeps_the_start_of_an_epoch_whose_first_records_are_compacted() {
    let bench = SingleNode::with_directories(7, 2, &[("log.cleaner.backoff.ms", "10")]);
    let sim = bench.sim.clone();
    sim.run_until(async move {
        bench.start().await;
        let compacted = [
            ("cleanup.policy", "compact"),
            ("segment.ms", "30"),
            ("min.cleanable.dirty.ratio", "0"),
        ];
        let topic = bench.topic_with("t", &compacted).await;
        bench.write(&topic, "first epoch").await;
        bench.power_cycle().await;
        for _ in 0..40 {
            bench.write(&topic, "key").await;
            bench.client.runtime.sleep(Duration::from_millis(20)).await;
        }
        assert!(
            bench.offsets(&topic).await[1] > 1,
            "the second epoch's first record is still there"
        );
        let to = if bench.directory(&topic).await == "/data0" { "/data1" } else { "/data0" };
        move_to(&bench, to).await;
        moves::look(&bench.client, std::slice::from_ref(&topic)).await.unwrap();
        assert_eq!(bench.directory(&topic).await, to);
        let partition = bench.server.broker().unwrap().partition("t", 0).unwrap();
        assert_eq!(partition.end_of_known_epoch(LeaderEpoch(0)), Some((LeaderEpoch(0), Offset(1))));
    });
}

#[test]
fn a_directory_that_is_unreadable_at_the_start_is_offline_and_not_unknown() {
    let bench = SingleNode::with_directories(8, 2, &[]);
    let sim = bench.sim.clone();
    sim.run_until(async move {
        let path = String::new();
        let error = std::io::ErrorKind::Other;
        bench.server.disks()[1].inject(Fault {
            kind: FaultKind::Read,
            path,
            after: 0,
            times: u64::MAX,
            error,
        });
        bench.start().await;
        bench.topic("t").await;
        assert_eq!(request_move(&bench, "/data1").await, ErrorCode::KafkaStorageError);
        assert_eq!(request_move(&bench, "/data2").await, ErrorCode::LogDirNotFound);
        let described: DescribeLogDirsResponse =
            bench.client.ask(4, &DescribeLogDirsRequest::default()).await.unwrap();
        let codes: Vec<_> = described
            .results
            .iter()
            .map(|it| (&*it.log_dir, ErrorCode::from_code(it.error_code)))
            .collect();
        assert_eq!(codes, [("/data0", ErrorCode::None), ("/data1", ErrorCode::KafkaStorageError)]);
    });
}
