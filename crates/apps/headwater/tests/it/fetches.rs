//! The size and timing of fetch responses: whole batches within the limits (KIP-74), as soon as
//! there are enough bytes.

use headwater_protocol::ApiKey;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::fetch_response::FetchResponse;
use headwater_records::batches;

use crate::client::{Client, batch};
use crate::node::{Node, TestDir};

const LARGE: usize = 50_000;
const MUCH: i32 = 50 << 20;

/// One partition of a test Fetch request: the partition index, fetch offset and maximum bytes.
type PartitionFetch = (i32, i64, i32);

pub fn request(topic: &str, wanted: &[PartitionFetch]) -> FetchRequest {
    let partition =
        |(partition, fetch_offset, partition_max_bytes): &PartitionFetch| FetchPartition {
            partition: *partition,
            fetch_offset: *fetch_offset,
            partition_max_bytes: *partition_max_bytes,
            ..FetchPartition::default()
        };
    let partitions = wanted.iter().map(partition).collect();
    let topics = vec![FetchTopic { topic: topic.to_owned(), partitions, ..FetchTopic::default() }];
    FetchRequest { max_bytes: MUCH, session_epoch: -1, topics, ..FetchRequest::default() }
}

/// Fetches, checks that all batches are complete, and returns the size of each partition's records.
fn fetch(client: &mut Client, version: i16, request: &FetchRequest) -> (i32, Vec<(i32, usize)>) {
    let answer: FetchResponse = client.call(ApiKey::Fetch, version, request);
    let mut found = Vec::new();
    for part in answer.responses.iter().flat_map(|topic| &topic.partitions) {
        assert_eq!(part.error_code, 0);
        let bytes = part.records.bytes().unwrap_or_default();
        assert!(
            batches(bytes).all(|batch| batch.is_ok()),
            "a piece of a batch from {}",
            part.partition_index
        );
        found.push((part.partition_index, bytes.len()));
    }
    (answer.session_id, found)
}

/// Writes a large batch to two partitions and a small one to a third. Returns the two sizes.
fn fill(client: &mut Client) -> (usize, usize) {
    client.create_topic("t", 3, &[]);
    let large = batch(&[&"x".repeat(LARGE)]);
    let small = batch(&["small"]);
    let sizes = (large.len(), small.len());
    for part in client.produce("t", -1, &[(0, large.clone()), (1, large), (2, small)]) {
        assert_eq!(part.error_code, 0);
    }
    sizes
}

#[test]
fn only_the_first_batch_of_a_response_may_exceed_the_limits() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut client = node.client();
    let (large, small) = fill(&mut client);
    for version in [4, 12] {
        for isolation_level in [0, 1] {
            let all = |max| request("t", &[(0, 0, max), (1, 0, max), (2, 0, max)]);
            let of_all = FetchRequest { max_bytes: 60_000, isolation_level, ..all(MUCH) };
            let of_each = FetchRequest { isolation_level, ..all(1_000) };
            for request in [of_all, of_each] {
                let (_, found) = fetch(&mut client, version, &request);
                assert_eq!(
                    found,
                    [(0, large), (1, 0), (2, small)],
                    "what is left out takes no room"
                );
            }
        }
    }
}

#[test]
fn a_session_returns_the_omitted_partitions_next() {
    let folder = TestDir::new();
    let node = Node::start_with(&folder, &["fetch.max.bytes=60000"]);
    let mut client = node.client();
    let (large, small) = fill(&mut client);
    let first = FetchRequest {
        session_epoch: 0,
        ..request("t", &[(0, 0, MUCH), (1, 0, MUCH), (2, 0, MUCH)])
    };
    let (session_id, found) = fetch(&mut client, 12, &first);
    assert_eq!(found, [(0, large), (1, 0), (2, small)]);
    let second = FetchRequest {
        session_id,
        session_epoch: 1,
        ..request("t", &[(0, 1, MUCH), (2, 1, MUCH)])
    };
    let (_, found) = fetch(&mut client, 12, &second);
    assert_eq!(found, [(1, large)]);
}

#[test]
fn a_fetch_waits_for_missing_bytes_but_not_for_bytes_over_its_limit() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut client = node.client();
    client.create_topic("whole", 1, &[]);
    client.create_topic("rolled", 1, &[("segment.bytes", "1048576")]);
    for _ in 0..25 {
        let large = batch(&[&"x".repeat(LARGE)]);
        assert_eq!(client.produce_one("whole", large.clone()).error_code, 0);
        assert_eq!(client.produce_one("rolled", large).error_code, 0);
    }

    let mut quick = |topic, offset, max_bytes| {
        let patient = FetchRequest {
            min_bytes: 1 << 20,
            // A broker that waits this long exceeds the client's read timeout.
            max_wait_ms: 600_000,
            ..request(topic, &[(0, offset, max_bytes)])
        };
        let (_, found) = fetch(&mut client, 12, &patient);
        found[0].1 / LARGE
    };

    assert_eq!(
        quick("whole", 0, 1 << 20),
        20,
        "a little less than was asked for, and more is there"
    );
    assert_eq!(
        quick("rolled", 19, MUCH),
        1,
        "the next batch lies in the next segment, where no answer goes on"
    );
}
