//! Tests of clients that exceed a node's request memory or idle time limits (failure cases E3, P2
//! and P8).

use std::time::Duration;

use headwater_base::{ErrorCode, LeaderEpoch};
use headwater_protocol::Records;
use headwater_protocol::messages::api_versions_request::ApiVersionsRequest;
use headwater_protocol::messages::api_versions_response::ApiVersionsResponse;
use headwater_protocol::messages::produce_request::{
    PartitionProduceData, ProduceRequest, TopicProduceData,
};
use headwater_protocol::messages::produce_response::ProduceResponse;
use headwater_records::Codec;
use headwater_runtime::sim::{Sim, SimConfig};
use headwater_runtime::sync::oneshot;
use headwater_sim::workload::Topic;
use headwater_sim::workload::record::{Identity, UnsentRecord, encode};

use crate::support::SingleNode;

/// A request of about 200 kB.
fn large(topic: &Topic) -> ProduceRequest {
    let draft = UnsentRecord {
        key: None,
        value: Some(vec![7; 200_000]),
        identity: Vec::new(),
        header: false,
        timestamp: 1,
    };
    let bytes = encode(&[draft], Identity::NONE, -1, Codec::None);
    let data = PartitionProduceData { index: 0, records: Records::Bytes(bytes) };
    let topic_data = TopicProduceData {
        name: topic.name.clone(),
        topic_id: topic.id,
        partition_data: vec![data],
    };
    ProduceRequest {
        transactional_id: None,
        acks: -1,
        timeout_ms: 60_000,
        topic_data: vec![topic_data],
    }
}

/// Twenty clients each keep five requests in flight, which together need twenty times the request
/// memory pool. The broker must pause and resume reading, and respond to every request.
#[test]
fn e3_more_requests_than_memory() {
    let limits = [("queued.max.request.bytes", "1000000"), ("socket.request.max.bytes", "300000")];
    let bench = SingleNode::new(3, &limits);
    let sim = bench.sim.clone();
    sim.run_until(async move {
        bench.start().await;
        let topic = bench.topic("t").await;
        let mut tasks = Vec::new();
        for _ in 0..20 {
            let client = bench.client.clone();
            let request = large(&topic);
            tasks.push(client.runtime.clone().spawn_local("large producer", async move {
                let mut connection = client.connect().await.unwrap();
                for _ in 0..5 {
                    connection.send(13, &request).await.unwrap();
                }
                for _ in 0..5 {
                    let answer: ProduceResponse = connection.receive().await.unwrap();
                    let code = answer.responses[0].partition_responses[0].error_code;
                    assert_eq!(ErrorCode::from_code(code), ErrorCode::None);
                }
            }));
        }
        for task in tasks {
            task.await.unwrap();
        }
    });
}

/// In a slow directory, batches are copied into a queue. The copies count as request memory, so the
/// node stops reading, also from a producer that waits for no response.
#[test]
fn e3_batches_that_wait_for_a_slow_disk_stay_within_the_request_memory() {
    const REQUESTS: i64 = 100;
    // Five fit into the pool, and the rest is for the buffers of the connection.
    const MAX_UNWRITTEN: i64 = 10;

    let limits = [("queued.max.request.bytes", "1100000"), ("socket.request.max.bytes", "300000")];
    let slow_job_delay = Duration::from_millis(200);
    let config = SimConfig { slow_job_one_in: 1, slow_job_delay, ..SimConfig::default() };
    let bench = SingleNode::on(Sim::with_config(3, config), 1, &limits);

    bench.sim.clone().run_until(async move {
        let (started, broker) = oneshot::channel();
        bench.start_and(|broker| drop(started.send(broker))).await;
        let broker = broker.await.unwrap();
        let topic = bench.topic("t").await;
        bench.write(&topic, "first").await;
        let partition = broker.partitions.all().remove(0);
        let written = || partition.offsets(LeaderEpoch::NONE).unwrap().log_end.0 - 1;

        let request = ProduceRequest { acks: 0, ..large(&topic) };
        let mut connection = bench.client.connect().await.unwrap();
        let mut most_unwritten = 0;
        for sent in 1..=REQUESTS {
            partition.directory().append_took(Duration::from_secs(1), 0);
            connection.send(13, &request).await.unwrap();
            most_unwritten = most_unwritten.max(sent - written());
        }
        assert!((5..=MAX_UNWRITTEN).contains(&most_unwritten), "{most_unwritten} were unwritten");

        bench.client.runtime.sleep(Duration::from_secs(10)).await;
        let (total, free) = broker.memory_left();
        assert_eq!((written(), free), (REQUESTS, total));
    });
}

/// A peer sends thousands of requests and reads no responses: the node stops reading, and resumes
/// in order when the peer reads.
#[test]
fn p8_unread_responses_apply_backpressure() {
    const REQUESTS: usize = 50_000;
    let bench = SingleNode::new(8, &[]);
    let sim = bench.sim.clone();
    sim.run_until(async move {
        bench.start().await;
        let mut connection = bench.client.connect().await.unwrap();
        let request = ApiVersionsRequest {
            client_software_name: "sim".to_owned(),
            client_software_version: "1".to_owned(),
            ..ApiVersionsRequest::default()
        };
        let mut frames = Vec::new();
        for _ in 0..REQUESTS {
            frames.extend(connection.frame(4, &request));
        }
        let runtime = bench.client.runtime.clone();
        let written = connection.write_while_it_goes(&frames, Duration::from_secs(2)).await;
        assert!(written < frames.len(), "the node read everything, and must hold all the answers");
        // Check that another client is still served while this connection is under backpressure.
        let other: ApiVersionsResponse = bench.client.ask(4, &request).await.unwrap();
        assert_eq!(other.error_code, 0);
        runtime.sleep(Duration::from_secs(1)).await;
        let whole = written / (frames.len() / REQUESTS);
        for _ in 0..whole {
            let answer: ApiVersionsResponse = connection.receive().await.unwrap();
            assert_eq!(answer.error_code, 0);
        }
    });
}

/// The idle timeout closes a connection that has not completed its first request, even if bytes
/// keep arriving. Later requests may arrive slowly.
#[test]
fn p2_a_first_request_that_does_not_come_ends_the_connection() {
    const IDLE: Duration = Duration::from_secs(10);
    let bench = SingleNode::new(2, &[("connections.max.idle.ms", "10000")]);
    let sim = bench.sim.clone();
    sim.run_until(async move {
        bench.start().await;
        let runtime = bench.client.runtime.clone();
        let request = ApiVersionsRequest {
            client_software_name: "sim".to_owned(),
            client_software_version: "1".to_owned(),
            ..ApiVersionsRequest::default()
        };

        let mut known = bench.client.connect().await.unwrap();
        let _: ApiVersionsResponse = known.ask(4, &request).await.unwrap();

        let mut slow = Vec::new();
        for _ in 0..200 {
            let mut connection = bench.client.connect().await.unwrap();
            connection.write(&(100 * 1024 * 1024i32).to_be_bytes()).await.unwrap();
            slow.push(connection);
        }

        let frame = known.frame(4, &request);
        let begun_ms = runtime.now().as_millis();
        let mut sent = 0;
        let took = || Duration::from_millis(runtime.now().as_millis() - begun_ms);
        while !slow.is_empty() {
            assert!(took() < 2 * IDLE, "{} of 200 are still there", slow.len());
            runtime.sleep(Duration::from_secs(1)).await;
            known.write(&frame[sent..=sent]).await.unwrap();
            sent += 1;
            let mut left = Vec::new();
            for mut connection in slow {
                if connection.write(&[0]).await.is_ok() {
                    left.push(connection);
                }
            }
            slow = left;
        }

        assert!(took() + Duration::from_secs(1) >= IDLE, "that was early");
        known.write(&frame[sent..]).await.unwrap();
        let answer: ApiVersionsResponse = known.receive().await.unwrap();
        assert_eq!(answer.error_code, 0);
    });
}
