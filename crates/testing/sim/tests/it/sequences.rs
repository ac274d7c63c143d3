//! Tests a partition's sequence checks for idempotent producers, including across power losses
//! (test case R6).

use headwater_base::ErrorCode;
use headwater_log::disk::{Fault, FaultKind};
use headwater_protocol::Records;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::fetch_response::FetchResponse;
use headwater_protocol::messages::init_producer_id_request::InitProducerIdRequest;
use headwater_protocol::messages::init_producer_id_response::InitProducerIdResponse;
use headwater_protocol::messages::produce_request::{
    PartitionProduceData, ProduceRequest, TopicProduceData,
};
use headwater_protocol::messages::produce_response::ProduceResponse;
use headwater_records::Codec;
use headwater_sim::workload::Topic;
use headwater_sim::workload::record::{Identity, UnsentRecord, encode};

use crate::support::SingleNode;

async fn identity(bench: &SingleNode) -> Identity {
    let request =
        InitProducerIdRequest { transactional_id: None, ..InitProducerIdRequest::default() };
    let answer: InitProducerIdResponse = bench.client.ask(4, &request).await.unwrap();
    assert_eq!(answer.error_code, 0);
    Identity { producer_id: answer.producer_id, producer_epoch: answer.producer_epoch }
}

/// Sends `count` records starting at `base_sequence`. Returns the error code and the base offset.
async fn send(
    bench: &SingleNode,
    topic: &Topic,
    identity: Identity,
    base_sequence: i32,
    count: usize,
) -> (ErrorCode, i64) {
    let request = produce(bench, topic, identity, base_sequence, count);
    outcome(&bench.client.ask(13, &request).await.unwrap())
}

fn produce(
    bench: &SingleNode,
    topic: &Topic,
    identity: Identity,
    base_sequence: i32,
    count: usize,
) -> ProduceRequest {
    let draft = UnsentRecord {
        key: None,
        value: Some(b"value".to_vec()),
        identity: Vec::new(),
        header: false,
        // Give the record the current time: a broker restart expires producers whose last timestamp
        // is over a day old.
        timestamp: bench.client.runtime.wall_clock_ms(),
    };
    let bytes = encode(&vec![draft; count], identity, base_sequence, Codec::None);

    let data = PartitionProduceData { index: 0, records: Records::Bytes(bytes) };
    let topic_data = TopicProduceData {
        name: topic.name.clone(),
        topic_id: topic.id,
        partition_data: vec![data],
    };
    ProduceRequest {
        transactional_id: None,
        acks: -1,
        timeout_ms: 1_000,
        topic_data: vec![topic_data],
    }
}

fn outcome(answer: &ProduceResponse) -> (ErrorCode, i64) {
    let found = &answer.responses[0].partition_responses[0];
    (ErrorCode::from_code(found.error_code), found.base_offset)
}

#[test]
fn r6_sequences_are_remembered() {
    for seed in 0..5 {
        let bench = SingleNode::new(seed, &[]);
        let sim = bench.sim.clone();
        sim.run_until(async move {
            bench.start().await;
            let topic = bench.topic("t").await;
            let one = identity(&bench).await;
            for batch in 0..7 {
                let sent = send(&bench, &topic, one, batch * 2, 2).await;
                assert_eq!(sent, (ErrorCode::None, i64::from(batch) * 2));
            }

            for incarnation in 0..3 {
                // Retries of the last five batches get their original responses.
                for batch in 2..7 {
                    let again = send(&bench, &topic, one, batch * 2, 2).await;
                    assert_eq!(
                        again,
                        (ErrorCode::None, i64::from(batch) * 2),
                        "incarnation {incarnation}, batch {batch}"
                    );
                }
                for batch in 0..2 {
                    let old = send(&bench, &topic, one, batch * 2, 2).await.0;
                    assert_eq!(
                        old,
                        ErrorCode::OutOfOrderSequenceNumber,
                        "incarnation {incarnation}, batch {batch}"
                    );
                }
                for expected in [ErrorCode::NotEnoughReplicas, ErrorCode::OutOfOrderSequenceNumber]
                {
                    let gap = send(&bench, &topic, one, 15, 1).await.0;
                    assert_eq!(gap, expected, "incarnation {incarnation}");
                }
                bench.power_cycle().await;
            }

            assert_eq!(send(&bench, &topic, one, 14, 1).await, (ErrorCode::None, 14));
            let other = identity(&bench).await;
            assert!(other.producer_id > one.producer_id, "producer ids are never given twice");
        });
    }
}

/// After a kill and restart, the first Fetch response has a high watermark that covers all records
/// that were readable before.
#[test]
fn d1_a_kill_does_not_take_the_high_watermark_back() {
    for seed in 0..20 {
        let bench = SingleNode::with_slow_disk(seed);
        let sim = bench.sim.clone();
        sim.run_until(async move {
            bench.start().await;
            let topic = bench.topic("t").await;
            for batch in 0..5 {
                assert_eq!(
                    send(&bench, &topic, Identity::NONE, -1, 2).await,
                    (ErrorCode::None, batch * 2)
                );
            }

            bench.server.kill();
            bench.start().await;

            let partition = FetchPartition {
                partition: 0,
                partition_max_bytes: 1_000,
                ..FetchPartition::default()
            };
            let topics = vec![FetchTopic {
                topic: String::new(),
                topic_id: topic.id,
                partitions: vec![partition],
            }];
            let request = FetchRequest {
                max_bytes: 1_000,
                session_epoch: -1,
                topics,
                ..FetchRequest::default()
            };
            let answer: FetchResponse = bench.client.ask(17, &request).await.unwrap();
            assert_eq!(answer.responses[0].partitions[0].high_watermark, 10, "seed {seed}");
        });
    }
}

/// Sends the `stored` batches of two records, and then the `refused` one while the disk is full.
/// Returns the error codes of the `later` batches, which are pipelined on the same connection.
fn answers_after_a_refusal(
    stored: &'static [i32],
    refused: i32,
    later: &'static [i32],
) -> Vec<ErrorCode> {
    let bench = SingleNode::new(9, &[]);
    let sim = bench.sim.clone();
    sim.run_until(async move {
        bench.start().await;
        let topic = bench.topic("t").await;
        let other = identity(&bench).await;
        assert_eq!(send(&bench, &topic, other, 0, 1).await.0, ErrorCode::None);

        let one = identity(&bench).await;
        let mut connection = bench.client.connect().await.unwrap();
        let mut pipeline = async |sequences: &[i32]| {
            for &sequence in sequences {
                connection.send(13, &produce(&bench, &topic, one, sequence, 2)).await.unwrap();
            }
            let mut codes = Vec::new();
            for _ in sequences {
                codes.push(outcome(&connection.receive().await.unwrap()).0);
            }
            codes
        };
        assert_eq!(pipeline(stored).await, vec![ErrorCode::None; stored.len()]);

        bench.sim.driver().sleep(std::time::Duration::from_secs(1)).await;
        let error = std::io::ErrorKind::StorageFull;
        let fault = Fault {
            kind: FaultKind::Write,
            path: "t-0".to_owned(),
            after: 0,
            times: u64::MAX,
            error,
        };
        bench.server.disks()[0].inject(fault);
        if stored.is_empty() && refused > 0 {
            assert_eq!(pipeline(&[refused]).await, [ErrorCode::NotEnoughReplicas]);
        }
        assert_eq!(pipeline(&[refused]).await, [ErrorCode::KafkaStorageError]);

        // The other producer shows that the partition is available again.
        bench.server.disks()[0].heal();
        bench.sim.driver().sleep(std::time::Duration::from_secs(30)).await;
        assert_eq!(send(&bench, &topic, other, 1, 1).await.0, ErrorCode::None);
        pipeline(later).await
    })
}

/// After OUT_OF_ORDER_SEQUENCE_NUMBER, librdkafka would bump its epoch and could store a batch
/// twice.
#[test]
fn r6_the_batches_behind_a_refused_one_get_a_retriable_error() {
    let codes = answers_after_a_refusal(&[0], 2, &[4, 6, 4, 6, 2, 4, 6]);
    assert_eq!(codes[..2], [ErrorCode::NotEnoughReplicas; 2]);
    assert_eq!(codes[2], ErrorCode::OutOfOrderSequenceNumber, "this retry has a gap");
    assert_eq!(codes[3], ErrorCode::NotEnoughReplicas);
    assert_eq!(codes[4..], [ErrorCode::None; 3]);
}

/// librdkafka would report the overtaken batch as delivered.
#[test]
fn r6_a_producer_that_the_log_does_not_know_cannot_overtake_its_refused_batch() {
    let new = answers_after_a_refusal(&[], 0, &[2, 4, 0, 2, 4]);
    let expired = answers_after_a_refusal(&[], 10, &[12, 14, 10, 12, 14]);
    let has_dropped_the_batch = answers_after_a_refusal(&[], 0, &[2, 4, 2, 4, 6]);
    for codes in [new, expired, has_dropped_the_batch] {
        assert_eq!(codes[..2], [ErrorCode::NotEnoughReplicas; 2]);
        assert_eq!(codes[2..], [ErrorCode::None; 3]);
    }
}

#[test]
fn r6_sequences_wrap_to_zero() {
    let bench = SingleNode::new(7, &[("headwater.confirm.sequence.gaps", "false")]);
    let sim = bench.sim.clone();
    sim.run_until(async move {
        bench.start().await;
        let topic = bench.topic("t").await;
        let one = identity(&bench).await;
        assert_eq!(send(&bench, &topic, one, i32::MAX - 1, 3).await, (ErrorCode::None, 0));
        bench.power_cycle().await;
        assert_eq!(send(&bench, &topic, one, i32::MAX - 1, 3).await, (ErrorCode::None, 0));
        assert_eq!(send(&bench, &topic, one, 0, 1).await.0, ErrorCode::OutOfOrderSequenceNumber);
        assert_eq!(send(&bench, &topic, one, 1, 1).await, (ErrorCode::None, 3));
    });
}

/// A resent batch is deduplicated until its producer id expires. After that it is appended again,
/// because, as in Kafka, an unknown producer may begin with any sequence number.
#[test]
fn t8_a_repeated_batch_is_recognized_until_its_producer_expires() {
    let settings = [
        ("producer.id.expiration.ms", "60000"),
        ("producer.id.expiration.check.interval.ms", "1000"),
    ];
    let bench = SingleNode::new(8, &settings);
    let sim = bench.sim.clone();
    sim.run_until(async move {
        bench.start().await;
        let topic = bench.topic("t").await;
        let one = identity(&bench).await;
        assert_eq!(send(&bench, &topic, one, 0, 2).await, (ErrorCode::None, 0));
        assert_eq!(send(&bench, &topic, one, 2, 2).await, (ErrorCode::None, 2));
        for (seconds, expected) in [
            (55, (ErrorCode::None, 2)),
            (10, (ErrorCode::NotEnoughReplicas, -1)),
            (0, (ErrorCode::None, 4)),
        ] {
            bench.sim.driver().sleep(std::time::Duration::from_secs(seconds)).await;
            assert_eq!(send(&bench, &topic, one, 2, 2).await, expected);
        }
    });
}
