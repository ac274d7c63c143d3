//! Tests how the broker handles idempotent producers, also across restarts: sequence checks,
//! deduplication of the last five batches, and producer epochs.

use headwater_base::LeaderEpoch;
use headwater_base::error_code::ErrorCode;
use headwater_protocol::ApiKey;
use headwater_protocol::messages::produce_response::ProduceResponse;
use headwater_records::patch;

use crate::client::{Client, produce_request, sequenced};
use crate::metrics::scrape;
use crate::node::{IMMEDIATE_SEQUENCE_CHECK, Node, TestDir};

/// Produces an idempotent batch of `count` records that starts at `base_sequence`, and returns the
/// response's error code and base offset.
fn send(
    client: &mut Client,
    producer: i64,
    epoch: i16,
    base_sequence: i32,
    count: usize,
) -> (ErrorCode, i64) {
    let values: Vec<String> = (0..count)
        .map(|i| format!("{producer}/{}", base_sequence.wrapping_add(i as i32)))
        .collect();
    let values: Vec<&str> = values.iter().map(String::as_str).collect();
    let part = client.produce_one("t", sequenced(producer, epoch, base_sequence, &values));
    (ErrorCode::from_code(part.error_code), part.base_offset)
}

#[test]
fn r6_a_second_batch_does_not_overtake_a_refused_first_one() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut client = node.client();
    let producer = client.new_producer();
    assert_eq!(send(&mut client, producer, 0, 0, 1).0, ErrorCode::UnknownTopicOrPartition);

    client.create_topic("t", 1, &[]);
    assert_eq!(send(&mut client, producer, 0, 1, 1).0, ErrorCode::NotEnoughReplicas);
    assert_eq!(send(&mut client, producer, 0, 0, 1), (ErrorCode::None, 0));
    assert_eq!(send(&mut client, producer, 0, 1, 1), (ErrorCode::None, 1));

    // A producer continues its sequence in a topic that was created again.
    client.delete_topic("t");
    client.create_topic("t", 1, &[]);
    assert_eq!(send(&mut client, producer, 0, 2, 1).0, ErrorCode::NotEnoughReplicas);
    assert_eq!(send(&mut client, producer, 0, 2, 1), (ErrorCode::None, 0));

    let metrics = scrape(node.metrics(&folder));
    assert_eq!(metrics.get("headwater_unknown_producers_accepted_total", &[]), 1.0);
}

#[test]
fn r6_a_later_batch_on_another_connection_waits_for_the_earlier_one() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    node.client().create_topic("t", 1, &[]);
    let producer = node.client().new_producer();

    // The log first has no state for the producer, then for its epoch, and then has both.
    for (epoch, first, offset) in [(0, 0, 0), (1, 0, 2), (1, 2, 4)] {
        let answers = [first + 1, first, first + 1]
            .map(|it| send(&mut node.client(), producer, epoch, it, 1));
        assert_eq!(answers[0].0, ErrorCode::NotEnoughReplicas);
        assert_eq!(answers[1..], [(ErrorCode::None, offset), (ErrorCode::None, offset + 1)]);
    }
}

#[test]
fn r6_kafkajs_continues_without_a_retry_unless_a_batch_follows_a_refused_one() {
    let folder = TestDir::new();
    let node = Node::start(&folder);
    let mut client = node.client();
    let producer = client.new_producer();
    let send = |client: &mut Client, sequence| {
        let mut batch = sequenced(producer, 0, sequence, &["value"]);
        patch::set_leader_epoch(&mut batch, LeaderEpoch(0));
        let request = produce_request("t", -1, &[(0, batch)]);
        let response: ProduceResponse = client.call(ApiKey::Produce, 7, &request);
        ErrorCode::from_code(response.responses[0].partition_responses[0].error_code)
    };

    assert_eq!(send(&mut client, 5), ErrorCode::UnknownTopicOrPartition);
    client.create_topic("t", 1, &[]);
    assert_eq!(send(&mut client, 6), ErrorCode::NotEnoughReplicas);

    for sequence in [5, 6] {
        client.delete_topic("t");
        client.create_topic("t", 1, &[]);
        assert_eq!(send(&mut client, sequence), ErrorCode::None);
    }

    // Releases of librdkafka send the same requests.
    let mut named = node.client();
    named.identify("librdkafka");
    assert_eq!(send(&mut named, 9), ErrorCode::NotEnoughReplicas);
}

#[test]
fn r6_sequences_are_checked_and_the_last_five_batches_remembered() {
    let folder = TestDir::new();
    let node = Node::start_with(&folder, &[IMMEDIATE_SEQUENCE_CHECK]);
    let mut client = node.client();
    client.create_topic("t", 1, &[]);
    let producer = client.new_producer();
    assert_ne!(client.new_producer(), producer);

    for i in 0..7 {
        assert_eq!(send(&mut client, producer, 0, 2 * i, 2), (ErrorCode::None, i64::from(2 * i)));
    }

    // Resending any of the idempotent producer's last five batches succeeds and returns the batch's
    // original offset.
    for i in 2..7 {
        assert_eq!(send(&mut client, producer, 0, 2 * i, 2), (ErrorCode::None, i64::from(2 * i)));
    }

    assert_eq!(
        send(&mut client, producer, 0, 0, 2).0,
        ErrorCode::OutOfOrderSequenceNumber,
        "older than five"
    );
    assert_eq!(
        send(&mut client, producer, 0, 20, 1).0,
        ErrorCode::OutOfOrderSequenceNumber,
        "a gap"
    );
    assert_eq!(client.read_all("t", 0).len(), 14);

    // A new epoch starts at sequence 0, and fences the old one.
    assert_eq!(send(&mut client, producer, 1, 5, 1).0, ErrorCode::OutOfOrderSequenceNumber);
    assert_eq!(send(&mut client, producer, 1, 0, 1), (ErrorCode::None, 14));
    assert_eq!(send(&mut client, producer, 0, 14, 1).0, ErrorCode::InvalidProducerEpoch);
}

#[test]
fn r6_sequences_wrap_after_the_maximum() {
    let folder = TestDir::new();
    let node = Node::start_with(&folder, &[IMMEDIATE_SEQUENCE_CHECK]);
    let mut client = node.client();
    client.create_topic("t", 1, &[]);
    let producer = client.new_producer();
    assert_eq!(
        send(&mut client, producer, 0, i32::MAX - 1, 2),
        (ErrorCode::None, 0),
        "unknown producers begin anywhere"
    );
    assert_eq!(send(&mut client, producer, 0, 0, 1), (ErrorCode::None, 2));
    assert_eq!(
        send(&mut client, producer, 0, i32::MAX - 1, 2),
        (ErrorCode::None, 0),
        "a duplicate"
    );
}

#[test]
fn r6_a_producers_state_survives_stop_and_kill() {
    let folder = TestDir::new();
    let mut node = Node::start_with(&folder, &[IMMEDIATE_SEQUENCE_CHECK]);
    let mut client = node.client();
    client.create_topic("t", 1, &[]);
    let producer = client.new_producer();
    let mut identities = vec![producer];

    for round in 0..4 {
        let first = round * 6;
        for i in first..first + 6 {
            assert_eq!(send(&mut client, producer, 0, i, 1), (ErrorCode::None, i64::from(i)));
        }

        if round % 2 == 0 {
            node.kill()
        } else {
            node.stop()
        }
        node = Node::start_with(&folder, &[IMMEDIATE_SEQUENCE_CHECK]);
        client = node.client();
        for i in first + 1..first + 6 {
            assert_eq!(
                send(&mut client, producer, 0, i, 1),
                (ErrorCode::None, i64::from(i)),
                "a duplicate"
            );
        }
        assert_eq!(
            send(&mut client, producer, 0, first + 8, 1).0,
            ErrorCode::OutOfOrderSequenceNumber
        );
        identities.push(client.new_producer());
    }

    assert_eq!(client.read_all("t", 0).len(), 24);
    let count = identities.len();
    identities.sort_unstable();
    identities.dedup();
    assert_eq!(identities.len(), count, "a producer id was given twice");
}
