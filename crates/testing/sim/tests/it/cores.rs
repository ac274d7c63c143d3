//! Connections migrate between cores while requests are in flight.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use headwater_base::ErrorCode;
use headwater_protocol::Records;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::fetch_response::FetchResponse;
use headwater_protocol::messages::produce_request::{
    PartitionProduceData, ProduceRequest, TopicProduceData,
};
use headwater_protocol::messages::produce_response::ProduceResponse;
use headwater_records::Codec;
use headwater_sim::client::Client;
use headwater_sim::workload::Topic;
use headwater_sim::workload::record::{Identity, UnsentRecord, encode};

use crate::support::SingleNode;

const CONNECTIONS: usize = 6;
const ROUNDS: usize = 80;
/// The number of pipelined requests. The last is too large for one read.
const PIPELINED: usize = 4;

fn request(topic: &Topic, bytes: usize) -> ProduceRequest {
    let draft = UnsentRecord {
        key: None,
        value: Some(vec![7; bytes]),
        identity: Vec::new(),
        header: false,
        timestamp: 1,
    };
    let records = Records::Bytes(encode(&[draft], Identity::NONE, -1, Codec::None));
    let topic_data = TopicProduceData {
        name: topic.name.clone(),
        topic_id: topic.id,
        partition_data: vec![PartitionProduceData { index: 0, records }],
    };
    ProduceRequest {
        transactional_id: None,
        acks: -1,
        timeout_ms: 60_000,
        topic_data: vec![topic_data],
    }
}

/// Produces in rounds and checks that every request gets a response, in order.
async fn produce(client: Client, topic: Topic) {
    let mut connection = client.connect().await.unwrap();
    let mut last = -1;
    for _ in 0..ROUNDS {
        for number in 1..=PIPELINED {
            let bytes = if number == PIPELINED { 70_000 } else { 100 };
            connection.send(13, &request(&topic, bytes)).await.unwrap();
        }
        for _ in 0..PIPELINED {
            let answer: ProduceResponse = connection.receive().await.unwrap();
            let part = &answer.responses[0].partition_responses[0];
            assert_eq!(ErrorCode::from_code(part.error_code), ErrorCode::None);
            assert!(part.base_offset > last, "{} behind {last}", part.base_offset);
            last = part.base_offset;
        }
        client.pause(Duration::from_millis(10)).await;
    }
}

#[test]
fn responses_stay_in_order_while_connections_move() {
    let bench = SingleNode::new(11, &[]);
    let sim = bench.sim.clone();
    sim.run_until(async move {
        let node = Rc::new(RefCell::new(None));
        let seen = node.clone();
        bench.start_and(move |broker| *seen.borrow_mut() = Some(broker)).await;
        let topic = bench.topic("t").await;
        let producing = |_| {
            let client = bench.client.clone();
            let topic = topic.clone();
            client.runtime.clone().spawn_local("producer", produce(client, topic))
        };
        for task in (0..CONNECTIONS).map(producing).collect::<Vec<_>>() {
            task.await.unwrap();
        }
        let broker = node.borrow().clone().expect("a node");
        let moved: u64 = broker.metrics.listeners.iter().map(|listener| listener.moved.get()).sum();
        assert!(moved > 0, "connections moved {moved} times");
    });
}

const PATIENCE: Duration = Duration::from_secs(30);

fn fetch(topic: &Topic, fetch_offset: i64) -> FetchRequest {
    let partition =
        FetchPartition { fetch_offset, partition_max_bytes: 1 << 20, ..FetchPartition::default() };
    FetchRequest {
        replica_id: -1,
        max_wait_ms: i32::try_from(PATIENCE.as_millis()).unwrap(),
        min_bytes: 1,
        max_bytes: 1 << 20,
        topics: vec![FetchTopic {
            topic: topic.name.clone(),
            partitions: vec![partition],
            ..FetchTopic::default()
        }],
        ..FetchRequest::default()
    }
}

/// Repeatedly sends a long-poll Fetch and then a Produce on the same connection, and checks that
/// the produced record completes the Fetch promptly.
async fn wait_for_own_records(client: Client, topic: Topic) {
    let mut connection = client.connect().await.unwrap();
    for offset in 0..100 {
        let begun = client.runtime.now();
        connection.send(11, &fetch(&topic, offset)).await.unwrap();
        client.pause(Duration::from_millis(5)).await;
        connection.send(9, &request(&topic, 100)).await.unwrap();
        let _: FetchResponse = connection.receive().await.unwrap();
        let _: ProduceResponse = connection.receive().await.unwrap();
        let took = client.runtime.now().since(begun);
        assert!(took < PATIENCE / 2, "round {offset} took {took:?}");
    }
}

/// The second request is processed while the first is still waiting, whichever core the connection
/// moves to.
#[test]
fn a_waiting_request_does_not_block_the_next_one() {
    let bench = SingleNode::new(12, &[]);
    let sim = bench.sim.clone();
    sim.run_until(async move {
        bench.start().await;
        let mut tasks = Vec::new();
        for number in 0..CONNECTIONS {
            let client = bench.client.clone();
            let topic = bench.topic(&format!("t{number}")).await;
            tasks.push(
                client.runtime.clone().spawn_local("waiting", wait_for_own_records(client, topic)),
            );
        }
        for task in tasks {
            task.await.unwrap();
        }
    });
}
