//! Tests of request pipelining: many requests in flight on one connection.

use std::io::{ErrorKind, Write};
use std::time::{Duration, Instant};

use headwater_protocol::ApiKey;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::fetch_response::FetchResponse;
use headwater_protocol::messages::metadata_request::MetadataRequest;
use headwater_protocol::messages::metadata_response::MetadataResponse;
use headwater_protocol::messages::produce_response::ProduceResponse;

use crate::client::{batch, frame, produce_request};
use crate::node::{Node, TestDir};

#[test]
fn p8_unread_responses_mute_the_connection_and_keep_their_order() {
    // Send enough requests that the responses total twice the memory growth that the test allows.
    const REQUESTS: i32 = 25_000;
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut healthy = node.client();
    healthy.create_topic("wide", 50, &[]);
    let before = node.resident_kib();
    let client = node.client();
    let mut reader = node.client();
    reader.stream = client.stream.try_clone().unwrap();
    let mut stream = client.stream.try_clone().unwrap();
    stream.set_nonblocking(true).unwrap();

    // Send as many requests as the node and the socket buffers accept while no response is read.
    let request = |id| {
        frame(
            ApiKey::Metadata,
            12,
            id,
            &MetadataRequest { topics: None, ..MetadataRequest::default() },
        )
    };
    let mut rest: Vec<u8> = Vec::new();
    let mut next = 0;
    let mut quiet_since = Instant::now();
    while next < REQUESTS && quiet_since.elapsed() < Duration::from_millis(500) {
        if rest.is_empty() {
            rest = request(next);
            next += 1;
        }
        match stream.write(&rest) {
            Ok(n) => {
                rest.drain(..n);
                quiet_since = Instant::now();
            }
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                std::thread::sleep(Duration::from_millis(5))
            }
            Err(error) => panic!("{error}"),
        }
    }
    let grown = node.resident_kib().saturating_sub(before);
    assert!(grown < 24 * 1024, "memory grew by {grown} KiB");
    assert!(healthy.is_served());

    // Read the responses while another thread sends the remaining requests.
    stream.set_nonblocking(false).unwrap();
    let writer = std::thread::spawn(move || {
        stream.write_all(&rest).unwrap();
        for id in next..REQUESTS {
            stream.write_all(&request(id)).unwrap();
        }
    });
    for id in 0..REQUESTS {
        let (correlation_id, _): (i32, MetadataResponse) = reader.receive_as(ApiKey::Metadata, 12);
        assert_eq!(correlation_id, id);
    }
    writer.join().unwrap();
}

#[test]
fn a_produce_to_many_new_partitions_stays_ahead_of_the_next_request() {
    const PARTITIONS: i32 = 40;
    const ROUNDS: i64 = 3;

    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut client = node.client();
    client.create_topic("t", PARTITIONS, &[]);

    let all: Vec<_> = (0..PARTITIONS).map(|partition| (partition, batch(&["x"]))).collect();
    // Pipeline a Produce to all new partitions, which waits for an I/O thread to create their
    // files, and a Produce to only the last partition. The second must not overtake the first.
    let mut sent = Vec::new();
    for _ in 0..ROUNDS {
        sent.push(client.send(ApiKey::Produce, 9, &produce_request("t", 1, &all)));
        sent.push(client.send(ApiKey::Produce, 9, &produce_request("t", 1, &all[all.len() - 1..])));
    }

    for (place, id) in (0..).zip(sent) {
        let (answered, produced): (i32, ProduceResponse) = client.receive_as(ApiKey::Produce, 9);
        assert_eq!(answered, id);
        let round = place / 2;
        let alone = place % 2;
        for part in &produced.responses[0].partition_responses {
            let expected = if part.index == PARTITIONS - 1 { 2 * round + alone } else { round };
            assert_eq!(
                (part.error_code, part.base_offset),
                (0, expected),
                "partition {}",
                part.index
            );
        }
    }
}

#[test]
fn a_long_poll_does_not_keep_the_next_request_from_starting() {
    check_produce_completes_waiting_fetch(1);
}

/// Uses 700 partitions, so that the broker reads the Fetch on an I/O thread, in several rounds.
#[test]
fn a_long_poll_of_many_partitions_is_woken_by_the_last_one() {
    check_produce_completes_waiting_fetch(700);
}

fn check_produce_completes_waiting_fetch(partitions: i32) {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut client = node.client();
    client.create_topic("t", partitions, &[]);

    let wanted = |partition| FetchPartition {
        partition,
        partition_max_bytes: 1 << 20,
        ..FetchPartition::default()
    };
    let topic = FetchTopic {
        topic: "t".to_owned(),
        partitions: (0..partitions).map(wanted).collect(),
        ..FetchTopic::default()
    };
    let fetch = FetchRequest {
        // A broker that waits this long exceeds the client's read timeout.
        max_wait_ms: 600_000,
        min_bytes: 1,
        max_bytes: 1 << 20,
        topics: vec![topic],
        ..FetchRequest::default()
    };

    let last = partitions - 1;
    let first = client.send(ApiKey::Fetch, 12, &fetch);
    // Send a Produce on the same connection while the Fetch waits. The broker must process it,
    // which completes the Fetch.
    let second =
        client.send(ApiKey::Produce, 9, &produce_request("t", -1, &[(last, batch(&["x"]))]));

    let (answered, fetched): (i32, FetchResponse) = client.receive_as(ApiKey::Fetch, 12);
    assert_eq!(answered, first);
    let told = &fetched.responses[0].partitions;
    assert_eq!(told.len(), partitions as usize);
    assert!(told[last as usize].records.len() > 61);

    let (answered, produced): (i32, ProduceResponse) = client.receive_as(ApiKey::Produce, 9);
    assert_eq!(answered, second);
    assert_eq!(produced.responses[0].partition_responses[0].error_code, 0);
}

#[test]
fn e3_more_requests_than_memory_wait_for_their_turn() {
    let folder = TestDir::new();
    let node = Node::start_with(
        &folder,
        &["queued.max.request.bytes=4194304", "socket.request.max.bytes=4194304"],
    );
    let mut client = node.client();
    client.create_topic("t", 4, &[("max.message.bytes", "3000000")]);

    let before = node.resident_kib();
    let value = "x".repeat(2_000_000);
    let address = node.address;
    let threads: Vec<_> = (0..16)
        .map(|i| {
            let value = value.clone();
            std::thread::spawn(move || {
                let mut client = crate::client::Client::connect(address);
                for _ in 0..8 {
                    let part = client.produce("t", 1, &[(i % 4, batch(&[&value]))]).remove(0);
                    assert_eq!(part.error_code, 0, "{part:?}");
                }
            })
        })
        .collect();
    for thread in threads {
        thread.join().unwrap();
    }

    let grown = node.resident_kib().saturating_sub(before);
    assert!(grown < 48 * 1024, "memory grew by {grown} KiB with a pool of 4 MiB");
    assert!(client.is_served());
}
