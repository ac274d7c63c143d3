//! Exercises the broker's hot paths to count instructions: `bench/instructions/run` runs this under
//! callgrind.
//!
//! A whole node runs on the simulated runtime backend, so runs are deterministic. Each path runs a
//! few times and then more times, with calls of [`mark`] in between; the difference is the path's
//! cost. The client sends pre-encoded requests and checks responses only for errors, so that the
//! count reflects the node's work.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io::Write as _;
use std::rc::Rc;
use std::time::Duration;

use headwater_protocol::Records;
use headwater_protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use headwater_protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use headwater_protocol::messages::find_coordinator_response::FindCoordinatorResponse;
use headwater_protocol::messages::offset_commit_request::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use headwater_protocol::messages::offset_commit_response::OffsetCommitResponse;
use headwater_protocol::messages::produce_request::{
    PartitionProduceData, ProduceRequest, TopicProduceData,
};
use headwater_protocol::messages::produce_response::ProduceResponse;
use headwater_records::{BatchHeader, Codec};
use headwater_runtime::Stream;
use headwater_runtime::sim::{Sim, SimConfig};
use headwater_sim::client::{Client, Connection};
use headwater_sim::history::History;
use headwater_sim::server::{Phase, Server, Shape};
use headwater_sim::workload::record::{Identity, UnsentRecord, encode};
use headwater_sim::workload::topics::{NewTopic, create};
use headwater_sim::workload::{Switch, Topic};

const PRODUCE: i16 = 13;
const FETCH: i16 = 17;
const COMMIT: i16 = 8;

/// Callgrind dumps its counters at each call of this function.
#[inline(never)]
fn mark() {
    std::hint::black_box(());
}

/// Uniform transfer sizes and delays, because random variation would be counted as work.
fn even() -> SimConfig {
    let moment = (Duration::from_micros(50), Duration::from_micros(50));
    SimConfig {
        network_delay: moment,
        loopback_delay: moment,
        job_delay: moment,
        socket_buffer: 4 << 20,
        short_transfer_one_in: 0,
        slow_job_one_in: 0,
        cold_read_one_in: 0,
        timer_delay: Duration::from_micros(1),
        ..SimConfig::default()
    }
}

fn main() {
    let sim = Sim::with_config(1, even());
    let one = |name: &str| (name.to_owned(), "1".to_owned());
    let overrides = BTreeMap::from(
        ["offsets.topic.replication.factor", "offsets.topic.num.partitions"].map(one),
    );
    let server =
        Server::new(&sim, &Shape { cores: 1, directories: 1, overrides, transaction_version: 0 });
    let clients = sim.add_node("clients", 1);
    let runtime = sim.start(clients, |_| async {});
    let history = Rc::new(RefCell::new(History::default()));
    let client = Client { runtime, address: server.address(), routes: None, history };
    let driver = sim.driver();
    sim.run_until(async move {
        server.start(|_, _| async {});
        while server.phase() != Phase::Serving {
            assert!(!matches!(server.phase(), Phase::Failed(_)), "{:?}", server.phase());
            driver.sleep(Duration::from_millis(1)).await;
        }
        let new = NewTopic { name: "t".to_owned(), partitions: 1, configs: BTreeMap::new() };
        let topic = create(&client, &Switch::default(), &new).await.expect("a topic");
        take_all(&client, &topic).await;
    });
}

async fn take_all(client: &Client, topic: &Topic) {
    let mut asking = client.connect().await.expect("a node");
    // This connection only encodes frames and never sends them.
    let mut maker = client.connect().await.expect("a node");
    let mut peer = Peer::connect(client).await;
    let mut consumer = Peer::connect(client).await;

    let first = end_after(&mut asking, &produce(topic, 160)).await - 160;
    let from_start = maker.frame(FETCH, &fetch(topic, first));
    measure("fetch-17-kb", 50, 150, async || peer.ask(&from_start, 16_000).await).await;
    let one = maker.frame(PRODUCE, &produce(topic, 1));
    measure("produce-one-record", 50, 150, async || peer.ask(&one, 40).await).await;
    let large = maker.frame(PRODUCE, &produce(topic, 9_000));
    measure("produce-1-mb", 1, 3, async || peer.ask(&large, 40).await).await;

    let end = end_after(&mut asking, &produce(topic, 1)).await;
    let waiting: Vec<_> =
        (end..end + 250).map(|offset| maker.frame(FETCH, &fetch(topic, offset))).collect();
    let mut waiting = waiting.iter();
    measure("fetch-that-waits", 50, 150, async || {
        consumer.send(waiting.next().expect("one for each record")).await;
        client.runtime.sleep(Duration::from_millis(1)).await;
        peer.ask(&one, 40).await;
        consumer.receive(150).await;
    })
    .await;

    await_coordinator(client, &mut asking, topic).await;
    let commit = maker.frame(COMMIT, &commit(topic));
    measure("commit-one-offset", 50, 150, async || peer.ask(&commit, 10).await).await;
}

/// Measures a path for `few` and then `more` iterations, with marks around both.
async fn measure(name: &str, few: u32, more: u32, mut path: impl AsyncFnMut()) {
    for _ in 0..few {
        path().await;
    }
    for times in [few, more] {
        mark();
        for _ in 0..times {
            path().await;
        }
    }
    mark();
    let told = writeln!(std::io::stdout(), "{few} {more} {name}");
    told.expect("standard output is open");
}

/// A connection that sends pre-encoded frames.
struct Peer {
    stream: Stream,
    answer: Vec<u8>,
}

impl Peer {
    async fn connect(client: &Client) -> Self {
        let stream = client.runtime.connect(client.address).await.expect("a node");
        Self { stream, answer: Vec::new() }
    }

    async fn send(&self, frame: &[u8]) {
        self.stream.write_all(frame).await.expect("a node that reads");
    }

    /// Receives a response. One shorter than `at_least` is assumed to be an error response.
    async fn receive(&mut self, at_least: usize) {
        let mut length = [0; 4];
        self.stream.read_exact(&mut length).await.expect("an answer");
        self.answer.resize(u32::from_be_bytes(length) as usize, 0);
        self.stream.read_exact(&mut self.answer).await.expect("an answer");
        assert!(self.answer.len() >= at_least, "a response of {} bytes", self.answer.len());
    }

    async fn ask(&mut self, frame: &[u8], at_least: usize) {
        self.send(frame).await;
        self.receive(at_least).await;
    }
}

fn produce(topic: &Topic, records: usize) -> ProduceRequest {
    let draft = UnsentRecord {
        key: None,
        value: Some(vec![b'x'; 100]),
        identity: Vec::new(),
        header: false,
        timestamp: 1_700_000_000_000,
    };
    let bytes = encode(&vec![draft; records], Identity::NONE, -1, Codec::None);
    let data = PartitionProduceData { index: 0, records: Records::Bytes(bytes) };
    let topic_data =
        TopicProduceData { topic_id: topic.id, partition_data: vec![data], ..Default::default() };
    ProduceRequest {
        transactional_id: None,
        acks: -1,
        timeout_ms: 30_000,
        topic_data: vec![topic_data],
    }
}

fn fetch(topic: &Topic, fetch_offset: i64) -> FetchRequest {
    let partition =
        FetchPartition { fetch_offset, partition_max_bytes: 1, ..FetchPartition::default() };
    let topics = vec![FetchTopic {
        topic_id: topic.id,
        partitions: vec![partition],
        ..FetchTopic::default()
    }];
    FetchRequest {
        max_wait_ms: 30_000,
        min_bytes: 1,
        max_bytes: 1 << 20,
        session_epoch: -1,
        topics,
        ..FetchRequest::default()
    }
}

fn commit(topic: &Topic) -> OffsetCommitRequest {
    let partition = OffsetCommitRequestPartition { committed_offset: 7, ..Default::default() };
    let topics = vec![OffsetCommitRequestTopic {
        name: topic.name.clone(),
        partitions: vec![partition],
        ..OffsetCommitRequestTopic::default()
    }];
    OffsetCommitRequest { group_id: "g".to_owned(), topics, ..OffsetCommitRequest::default() }
}

/// Produces and returns the next offset.
async fn end_after(connection: &mut Connection, request: &ProduceRequest) -> i64 {
    let answer: ProduceResponse = connection.ask(PRODUCE, request).await.expect("an answer");
    let part = &answer.responses[0].partition_responses[0];
    assert_eq!(part.error_code, 0, "{answer:?}");
    let Records::Bytes(bytes) = &request.topic_data[0].partition_data[0].records else {
        unreachable!()
    };
    let header = BatchHeader::parse(bytes).expect("a batch");
    part.base_offset + i64::from(header.record_count)
}

/// Retries FindCoordinator and OffsetCommit until a commit succeeds.
async fn await_coordinator(client: &Client, connection: &mut Connection, topic: &Topic) {
    for _ in 0..1_000 {
        let find =
            FindCoordinatorRequest { coordinator_keys: vec!["g".to_owned()], ..Default::default() };
        let _: FindCoordinatorResponse = connection.ask(4, &find).await.expect("an answer");
        let answer: OffsetCommitResponse =
            connection.ask(COMMIT, &commit(topic)).await.expect("an answer");
        if answer.topics[0].partitions[0].error_code == 0 {
            return;
        }
        client.runtime.sleep(Duration::from_millis(20)).await;
    }
    panic!("no coordinator");
}
