//! A test fixture with one simulated node and one client, for tests that follow fixed steps.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use headwater_broker::broker::Broker;
use headwater_protocol::Records;
use headwater_protocol::messages::produce_request::{
    PartitionProduceData, ProduceRequest, TopicProduceData,
};
use headwater_protocol::messages::produce_response::ProduceResponse;
use headwater_records::Codec;
use headwater_runtime::sim::{Sim, SimConfig};
use headwater_sim::client::Client;
use headwater_sim::history::{History, PartitionId};
use headwater_sim::server::{Phase, Server, Shape};
use headwater_sim::workload::last_read::read_all;
use headwater_sim::workload::record::{Identity, UnsentRecord, encode};
use headwater_sim::workload::topics::{NewTopic, create};
use headwater_sim::workload::{Switch, Topic, moves};

/// A test fixture with a simulation, one node that is not started yet, and a client.
pub struct SingleNode {
    pub sim: Sim,
    pub server: Server,
    pub client: Client,
}

impl SingleNode {
    pub fn new(seed: u64, overrides: &[(&str, &str)]) -> Self {
        Self::on(Sim::new(seed), 1, overrides)
    }

    /// Creates a node with several log directories.
    pub fn with_directories(seed: u64, directories: usize, overrides: &[(&str, &str)]) -> Self {
        Self::on(Sim::new(seed), directories, overrides)
    }

    /// Creates a node on which half of the syncs are slow.
    pub fn with_slow_disk(seed: u64) -> Self {
        let slow_job_delay = Duration::from_millis(400);
        Self::on(
            Sim::with_config(
                seed,
                SimConfig { slow_job_one_in: 2, slow_job_delay, ..SimConfig::default() },
            ),
            1,
            &[],
        )
    }

    pub fn on(sim: Sim, directories: usize, overrides: &[(&str, &str)]) -> Self {
        let overrides =
            overrides.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        let shape =
            Shape { cores: 2, directories, overrides: overrides.collect(), transaction_version: 0 };
        let server = Server::new(&sim, &shape);
        let clients = sim.add_node("clients", 1);
        let runtime = sim.start(clients, |_| async {});
        let history = Rc::new(RefCell::new(History::default()));
        let client = Client { runtime, address: server.address(), routes: None, history };
        Self { sim, server, client }
    }

    /// Starts the node and waits until it serves.
    pub async fn start(&self) {
        self.start_and(|_| {}).await;
    }

    /// Like `start`, and passes the broker's shared state to `see`.
    pub async fn start_and(&self, see: impl FnOnce(Arc<Broker>) + 'static) {
        self.server.start(|_, broker| async move { see(broker) });
        for _ in 0..10_000 {
            match self.server.phase() {
                Phase::Serving => return,
                Phase::Failed(why) => panic!("{why}"),
                _ => self.sim.driver().sleep(Duration::from_millis(1)).await,
            }
        }
        panic!("the node does not start");
    }

    /// Simulates a power loss on the node and then restarts it.
    pub async fn power_cycle(&self) {
        self.server.power_loss();
        self.start().await;
    }

    pub async fn topic(&self, name: &str) -> Topic {
        self.topic_with(name, &[]).await
    }

    pub async fn topic_with(&self, name: &str, configs: &[(&str, &str)]) -> Topic {
        let configs =
            configs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        let new = NewTopic { name: name.to_owned(), partitions: 1, configs };
        create(&self.client, &Switch::default(), &new).await.expect("a topic")
    }

    /// Produces one record and waits for its acknowledgement in the topic's durability mode.
    pub async fn write(&self, topic: &Topic, key: &str) {
        let timestamp = self.client.runtime.wall_clock_ms();
        let value = Some(b"value".to_vec());
        let draft = UnsentRecord {
            key: Some(key.as_bytes().to_vec()),
            value,
            identity: Vec::new(),
            header: false,
            timestamp,
        };
        let bytes = encode(&[draft], Identity::NONE, -1, Codec::None);
        let data = PartitionProduceData { index: 0, records: Records::Bytes(bytes) };
        let of_topic = TopicProduceData {
            name: topic.name.clone(),
            topic_id: topic.id,
            partition_data: vec![data],
        };
        let request = ProduceRequest {
            transactional_id: None,
            acks: -1,
            timeout_ms: 1_000,
            topic_data: vec![of_topic],
        };
        let answer: ProduceResponse = self.client.ask(13, &request).await.unwrap();
        assert_eq!(answer.responses[0].partition_responses[0].error_code, 0);
    }

    /// The log directory of the topic's first partition, once no move is in progress.
    pub async fn directory(&self, topic: &Topic) -> String {
        moves::look(&self.client, std::slice::from_ref(topic)).await.unwrap();
        let place = PartitionId { topic: topic.id, partition: 0 };
        self.client.history.borrow_mut().partition(place).lies[0].clone()
    }

    /// The offsets of all records in the topic's first partition.
    pub async fn offsets(&self, topic: &Topic) -> Vec<i64> {
        read_all(&self.client, std::slice::from_ref(topic)).await.unwrap();
        let place = PartitionId { topic: topic.id, partition: 0 };
        let mut history = self.client.history.borrow_mut();
        let read = history.partition(place).last_reads.last().unwrap();
        read.records.iter().map(|record| record.offset).collect()
    }
}
