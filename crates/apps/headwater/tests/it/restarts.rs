//! Tests of node restarts after clean stops, kills and file corruption, and of two processes that
//! use the same data directory.

use std::time::Duration;

use headwater_protocol::ApiKey;
use headwater_protocol::messages::list_offsets_request::{
    ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic,
};
use headwater_protocol::messages::list_offsets_response::ListOffsetsResponse;
use headwater_protocol::messages::metadata_request::MetadataRequest;
use headwater_protocol::messages::metadata_response::MetadataResponse;
use headwater_protocol::messages::offset_for_leader_epoch_request::{
    OffsetForLeaderEpochRequest, OffsetForLeaderPartition, OffsetForLeaderTopic,
};
use headwater_protocol::messages::offset_for_leader_epoch_response::OffsetForLeaderEpochResponse;

use crate::client::{Client, batch};
use crate::node::{Node, TestDir, command, log_of};

fn fill(client: &mut Client, topic: &str, from: usize, count: usize) {
    for i in from..from + count {
        let part = client.produce_one(topic, batch(&[&format!("value {i}")]));
        assert_eq!((part.error_code, part.base_offset), (0, i as i64));
    }
}

fn check(client: &mut Client, topic: &str, count: usize) {
    let found = client.read_all(topic, 0);
    assert_eq!(found.len(), count);
    for (i, (offset, value)) in found.iter().enumerate() {
        assert_eq!((*offset, value.as_slice()), (i as i64, format!("value {i}").as_bytes()));
    }
}

fn leader_epoch(client: &mut Client) -> i32 {
    let request = MetadataRequest { topics: None, ..MetadataRequest::default() };
    let answer: MetadataResponse = client.call(ApiKey::Metadata, 12, &request);
    answer.topics[0].partitions[0].leader_epoch
}

/// The end of a leader epoch in the only partition, from OffsetForLeaderEpoch.
fn end_of_epoch(client: &mut Client, topic: &str, leader_epoch: i32) -> (i32, i64) {
    let wanted = OffsetForLeaderPartition { leader_epoch, ..OffsetForLeaderPartition::default() };
    let topics = vec![OffsetForLeaderTopic { topic: topic.to_owned(), partitions: vec![wanted] }];
    let request = OffsetForLeaderEpochRequest { topics, ..OffsetForLeaderEpochRequest::default() };
    let answer: OffsetForLeaderEpochResponse =
        client.call(ApiKey::OffsetForLeaderEpoch, 4, &request);
    let found = &answer.topics[0].partitions[0];
    assert_eq!(found.error_code, 0);
    (found.leader_epoch, found.end_offset)
}

/// The earliest (−2) or latest (−1) offset and its epoch, from ListOffsets.
fn offset_of(client: &mut Client, topic: &str, timestamp: i64) -> (i64, i32) {
    let wanted = ListOffsetsPartition { timestamp, ..ListOffsetsPartition::default() };
    let topics = vec![ListOffsetsTopic { name: topic.to_owned(), partitions: vec![wanted] }];
    let request = ListOffsetsRequest { replica_id: -1, topics, ..ListOffsetsRequest::default() };
    let answer: ListOffsetsResponse = client.call(ApiKey::ListOffsets, 7, &request);
    let found = &answer.topics[0].partitions[0];
    assert_eq!(found.error_code, 0);
    (found.offset, found.leader_epoch)
}

/// The position where the batches end. Preallocated zeros may follow.
fn batches_end(bytes: &[u8]) -> usize {
    let mut at = 0;
    while let Some(length) = bytes.get(at + 8..at + 12) {
        match u32::from_be_bytes(length.try_into().unwrap()) {
            0 => break,
            length => at += 12 + length as usize,
        }
    }
    at
}

#[test]
fn d1_a_torn_tail_is_cut_and_nothing_acknowledged_is_lost() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut client = node.client();
    client.create_topic("t", 1, &[]);
    fill(&mut client, "t", 0, 20);
    let epoch = leader_epoch(&mut client);
    node.kill();
    // Simulate a kill during a write: a partial batch after the last complete one.
    let log = folder.path().join("data/t-0/00000000000000000000.log");
    let mut bytes = std::fs::read(&log).unwrap();
    let end = batches_end(&bytes);
    let torn = bytes[..50].to_vec();
    bytes.resize(bytes.len().max(end + 50), 0);
    bytes[end..end + 50].copy_from_slice(&torn);
    std::fs::write(&log, bytes).unwrap();
    let node = Node::start(&folder);
    let mut client = node.client();
    check(&mut client, "t", 20);
    assert!(leader_epoch(&mut client) > epoch, "a start leads in a new epoch");
    fill(&mut client, "t", 20, 5);
    check(&mut client, "t", 25);
    let told = format!("bytes at byte {end}");
    assert!(log_of(&folder).contains(&told), "the cut is not in the log:\n{}", log_of(&folder));
}

/// After a restart, a consumer at the end of an idle topic requests the end offset of its epoch. If
/// the broker does not know it, the consumer resets its position.
#[test]
fn an_epoch_ends_where_it_began_if_nothing_was_written_in_it() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut client = node.client();
    client.create_topic("t", 1, &[]);
    client.create_topic("empty", 1, &[]);
    fill(&mut client, "t", 0, 10);
    let written = leader_epoch(&mut client);
    node.stop();

    let mut idle = written;
    for round in 0..4 {
        let node = Node::start(&folder);
        let mut client = node.client();
        let current = leader_epoch(&mut client);
        assert!(current > idle, "a start leads in a new epoch");

        assert_eq!(end_of_epoch(&mut client, "t", written), (written, 10));
        assert_eq!(end_of_epoch(&mut client, "t", idle), (written, 10));
        assert_eq!(end_of_epoch(&mut client, "t", current), (current, 10));
        assert_eq!(end_of_epoch(&mut client, "t", current + 1), (-1, -1));
        assert_eq!(end_of_epoch(&mut client, "empty", idle), (idle, 0));

        assert_eq!(offset_of(&mut client, "t", -2), (0, written));
        assert_eq!(offset_of(&mut client, "t", -1), (10, current));
        assert_eq!(offset_of(&mut client, "empty", -2), (0, current));

        idle = current;
        if round % 2 == 0 { node.stop() } else { node.kill() }
    }

    let file = |name: &str| std::fs::read_to_string(folder.path().join("data").join(name));
    assert_eq!(file("t-0/leader-epoch-checkpoint").unwrap(), format!("0\n1\n{written} 0\n"));
    assert!(
        file("empty-0/leader-epoch-checkpoint").is_err(),
        "nothing is written of what was never written to"
    );
}

#[test]
fn d11_missing_and_garbage_side_files_are_built_again() {
    let folder = TestDir::new();
    let mut node = Node::start(&folder);
    let mut client = node.client();
    client.create_topic("t", 1, &[("segment.bytes", "1048576"), ("index.interval.bytes", "100")]);
    fill(&mut client, "t", 0, 50);

    for round in 0..4 {
        let clean = round % 2 == 0;
        if clean {
            node.stop()
        } else {
            node.kill()
        }

        for entry in std::fs::read_dir(folder.path().join("data/t-0")).unwrap() {
            let path = entry.unwrap().path();
            let name = path.file_name().unwrap().to_string_lossy().into_owned();
            if name.ends_with(".log") || name == "partition.metadata" {
                continue;
            }
            if round < 2 {
                std::fs::remove_file(&path).unwrap();
            } else {
                std::fs::write(&path, b"garbage that is no index, snapshot or checkpoint").unwrap();
            }
        }

        node = Node::start(&folder);
        client = node.client();
        check(&mut client, "t", 50);
    }

    fill(&mut client, "t", 50, 5);
    check(&mut client, "t", 55);
}

#[test]
fn d15_a_second_process_on_a_directory_refuses_to_start() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let output = command(&folder, &[]).output().unwrap();
    assert!(!output.status.success());
    let words = String::from_utf8_lossy(&output.stderr);
    assert!(words.contains("another process uses this directory"), "{words}");
    assert!(node.client().is_served());
    node.stop();
    Node::start(&folder).stop();
}

#[test]
fn a_port_conflict_is_reported_clearly() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let other = TestDir::new();
    let mut command = command(&other, &[]);
    command.args(["--listen", &node.address.to_string()]);
    // Expect this start to fail: the base command already has `--listen`, and repeating an option
    // is an error.
    let output = command.output().unwrap();
    assert!(!output.status.success());
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_headwater"));
    command.args(["start", "--quiet", "--listen", &node.address.to_string(), "--data"]);
    let output = command.arg(other.path().join("data")).output().unwrap();
    assert!(!output.status.success());
    let words = String::from_utf8_lossy(&output.stderr);
    assert!(words.contains("taken"), "{words}");
}

#[test]
fn everything_is_there_after_many_stops_and_kills() {
    let folder = TestDir::new();
    for round in 0..6 {
        let node = Node::start(&folder);
        let mut client = node.client();
        if round == 0 {
            client.create_topic("t", 1, &[]);
        }
        check(&mut client, "t", round * 10);
        fill(&mut client, "t", round * 10, 10);
        if round % 3 == 2 { node.stop() } else { node.kill() }
    }
}

/// A single node is killed after writes that did not wait for a disk sync. After the restart it
/// must promptly serve all of those records.
#[test]
fn x5_a_killed_node_serves_at_once_and_has_everything() {
    let folder = TestDir::new();
    let memory = [("headwater.acks.all", "memory")];
    let node = Node::start(&folder);
    let mut client = node.client();
    client.create_topic("t", 1, &memory);
    client.create_topic("u", 1, &[]);
    fill(&mut client, "t", 0, 200);
    for i in 0..200 {
        let part = client.produce("u", 1, &[(0, batch(&[&format!("value {i}")]))]).remove(0);
        assert_eq!((part.error_code, part.base_offset), (0, i));
    }
    node.kill();
    let begun = std::time::Instant::now();
    let node = Node::start(&folder);
    let mut client = node.client();
    check(&mut client, "t", 200);
    check(&mut client, "u", 200);
    assert!(begun.elapsed() < Duration::from_secs(30));
}

#[test]
fn nothing_is_written_while_nothing_happens() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    node.client().create_topic("t", 3, &[]);
    let log = folder.path().join("data/__cluster_metadata-0/00000000000000000000.log");
    let before = std::fs::metadata(&log).unwrap().len();
    std::thread::sleep(Duration::from_secs(5));
    assert_eq!(std::fs::metadata(&log).unwrap().len(), before);
    drop(node);
}

#[test]
fn d9_damage_in_the_middle_is_no_torn_tail() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut client = node.client();
    client.create_topic("t", 1, &[]);
    client.create_topic("u", 1, &[]);
    fill(&mut client, "t", 0, 20);
    fill(&mut client, "u", 0, 5);
    node.kill();
    // Flip a bit of a record that complete batches follow. The machine has not lost power, so this
    // cannot be a torn write.
    let log = folder.path().join("data/t-0/00000000000000000000.log");
    let mut bytes = std::fs::read(&log).unwrap();
    let middle = batches_end(&bytes) / 2;
    bytes[middle] ^= 0x10;
    std::fs::write(&log, &bytes).unwrap();
    let node = Node::start(&folder);
    let mut client = node.client();
    // The damaged log is neither truncated nor served, and other partitions keep working.
    assert_eq!(client.fetch("t", 0, 0).error_code, 56);
    check(&mut client, "u", 5);
    assert_eq!(std::fs::read(&log).unwrap(), bytes);
    assert!(log_of(&folder).contains("damaged at byte"), "{}", log_of(&folder));
}

/// A clean shutdown lets the next startup skip log recovery. That must not apply to a log that
/// could not be opened: the broker would then serve corrupt data, or mistake the preallocated space
/// after the last batch for corruption.
#[test]
fn d9_damage_is_remembered_across_clean_shutdowns_until_repaired() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut client = node.client();
    client.create_topic("small", 1, &[]);
    // Use a small index interval: with index entries after the corruption, a start without log
    // recovery never reads the corrupt part.
    client.create_topic("large", 1, &[("index.interval.bytes", "100")]);
    client.create_topic("whole", 1, &[]);

    fill(&mut client, "small", 0, 8);
    fill(&mut client, "large", 0, 200);
    fill(&mut client, "whole", 0, 5);
    node.kill();

    let path = |topic: &str| folder.path().join(format!("data/{topic}-0/00000000000000000000.log"));
    let whole = ["small", "large"].map(|topic| (path(topic), std::fs::read(path(topic)).unwrap()));
    for (path, bytes) in &whole {
        let mut damaged = bytes.clone();
        damaged[batches_end(bytes) / 2] ^= 0x10;
        std::fs::write(path, damaged).unwrap();
    }

    for _ in 0..3 {
        let node = Node::start(&folder);
        let mut client = node.client();
        for topic in ["small", "large"] {
            assert_eq!(client.fetch(topic, 0, 0).error_code, 56, "{topic}");
            assert_eq!(
                client.produce_one(topic, batch(&["behind the damage"])).error_code,
                56,
                "{topic}"
            );
        }
        check(&mut client, "whole", 5);
        node.stop();
        assert!(
            !folder.path().join("data/.kafka_cleanshutdown").exists(),
            "not all logs are in order"
        );
    }

    whole.iter().for_each(|(path, bytes)| std::fs::write(path, bytes).unwrap());
    let node = Node::start(&folder);
    let mut client = node.client();
    check(&mut client, "small", 8);
    check(&mut client, "large", 200);
    fill(&mut client, "small", 8, 2);
    fill(&mut client, "large", 200, 2);

    node.stop();
    assert!(folder.path().join("data/.kafka_cleanshutdown").exists());
    check(&mut Node::start(&folder).client(), "large", 202);
}

/// After a kill, an unassigned partition directory is recovered before it is renamed as stray. An
/// operator may rename it back after a clean shutdown, when no recovery runs.
#[test]
fn a_stray_directory_from_a_kill_can_be_restored_after_a_clean_shutdown() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut client = node.client();
    client.create_topic("t", 2, &[]);
    for index in 0..2 {
        for i in 0..20 {
            let part =
                client.produce("t", -1, &[(index, batch(&[&format!("value {i}")]))]).remove(0);
            assert_eq!(part.error_code, 0);
        }
    }
    node.kill();
    let data = folder.path().join("data");
    // Create a stray directory by renaming `t-1` to `t-2`, a partition that is not in the metadata.
    std::fs::rename(data.join("t-1"), data.join("t-2")).unwrap();
    Node::start(&folder).stop();
    let names = std::fs::read_dir(&data)
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let stray = names
        .filter(|name| name.starts_with("t-2.") && name.ends_with("-stray"))
        .collect::<Vec<_>>();
    assert_eq!(stray.len(), 1, "{stray:?}");
    std::fs::remove_dir_all(data.join("t-1")).unwrap();
    std::fs::rename(data.join(&stray[0]), data.join("t-1")).unwrap();
    let node = Node::start(&folder);
    assert_eq!(node.client().read_all("t", 1).len(), 20);
}

#[test]
fn b4_a_new_topic_finds_nothing_of_an_old_one() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut client = node.client();
    client.create_topic("t", 1, &[]);
    fill(&mut client, "t", 0, 5);

    client.delete_topic("t");
    client.create_topic("t", 1, &[]);
    check(&mut client, "t", 0);
    fill(&mut client, "t", 0, 3);
    node.stop();

    // Simulate a kill between the deletion of a topic and the renaming of its directory.
    let data = folder.path().join("data");
    std::fs::create_dir(data.join("ghost-0")).unwrap();
    std::fs::copy(
        data.join("t-0/00000000000000000000.log"),
        data.join("ghost-0/00000000000000000000.log"),
    )
    .unwrap();

    let node = Node::start(&folder);
    let mut client = node.client();
    check(&mut client, "t", 3);
    client.create_topic("ghost", 1, &[]);
    check(&mut client, "ghost", 0);
    fill(&mut client, "ghost", 0, 2);

    let names: Vec<String> = std::fs::read_dir(&data)
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    assert!(
        names.iter().any(|name| name.starts_with("ghost-0.") && name.ends_with("-stray")),
        "{names:?}"
    );
}

/// A topic is deleted and recreated, and the node dies before the old topic's directory is renamed.
#[test]
fn a_recreated_topic_replaces_the_directory_of_the_deleted_one() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut client = node.client();
    client.create_topic("t", 1, &[]);
    fill(&mut client, "t", 0, 7);
    node.stop();
    let path = folder.path().join("data/t-0/partition.metadata");
    std::fs::write(path, "version: 0\ntopic_id: rdygzHc3SKSyI_C3L7o81w")
        .expect("another topic's id");
    for life in 0..3 {
        let node = Node::start(&folder);
        let mut client = node.client();
        check(&mut client, "t", 3 * life);
        fill(&mut client, "t", 3 * life, 3);
        if life == 1 { node.stop() } else { node.kill() }
    }
    let names = std::fs::read_dir(folder.path().join("data"))
        .expect("the folder")
        .map(|entry| entry.expect("an entry").file_name().into_string().expect("a name"));
    assert_eq!(
        names.filter(|name| name.starts_with("t-0.") && name.ends_with("-stray")).count(),
        1,
        "it is kept"
    );
}
