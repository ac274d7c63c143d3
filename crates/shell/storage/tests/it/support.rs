//! Test fixtures: a single partition, or a node's whole storage driven by metadata that the test
//! supplies.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use arc_swap::ArcSwap;
use headwater_base::config::node::{NodeConfig, start_properties};
use headwater_base::{
    LeaderEpoch, NodeId, Offset, PartitionIndex, TopicIdPartition, TopicPartition, Uuid,
};
use headwater_log::disk::{Fault, FaultKind};
use headwater_log::{Log, MemDisk, dir};
use headwater_metadata::{Changes, Image, Loaded};
use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::config_record::ConfigRecord;
use headwater_protocol::metadata::partition_change_record::PartitionChangeRecord;
use headwater_protocol::metadata::partition_record::PartitionRecord;
use headwater_protocol::metadata::remove_topic_record::RemoveTopicRecord;
use headwater_protocol::metadata::topic_record::TopicRecord;
use headwater_records::{BatchBuilder, BatchOptions, batches};
use headwater_runtime::Runtime;
use headwater_runtime::sim::Sim;
use headwater_storage::Storage;
use headwater_storage::data::DataDirectories;
use headwater_storage::log_directory::{LogDirectory, Threads};
use headwater_storage::partition::{
    Acks, FetchBound, Partition, PartitionRead, PendingAppend, ProduceOptions, ReadRequest, sample,
};
use headwater_storage::replicas::Replicas;

/// The Produce API version that the tests use.
const PRODUCE: i16 = 9;
const TIMESTAMP_MS: i64 = 1_700_000_000_000;

/// Encodes a single-record batch, as a producer would send it.
pub fn batch(key: &str, value: &str) -> Vec<u8> {
    batch_at(TIMESTAMP_MS, key, value)
}

fn batch_at(timestamp_ms: i64, key: &str, value: &str) -> Vec<u8> {
    let mut builder = BatchBuilder::new(BatchOptions::default());
    builder.append(timestamp_ms, Some(key.as_bytes()), Some(value.as_bytes()), &[]);
    builder.build()
}

pub fn append(runtime: &Runtime, partition: &Arc<Partition>, acks: Acks) -> PendingAppend {
    partition.append(runtime, &mut batch("key", "value"), acks, PRODUCE, ProduceOptions::default())
}

pub fn fetch(from: i64) -> ReadRequest {
    ReadRequest {
        from: Offset(from),
        max_bytes: 1 << 20,
        min_one_batch: true,
        bound: FetchBound::HighWatermark,
        from_follower: false,
        current_leader_epoch: LeaderEpoch::NONE,
        last_fetched_epoch: LeaderEpoch::NONE,
    }
}

/// The offset, key and value of each record in a read result.
pub fn records(read: &PartitionRead) -> Vec<(i64, String, String)> {
    let Some(slice) = &read.slice else { return Vec::new() };
    let mut bytes = vec![0; usize::try_from(slice.len).unwrap()];
    slice.file.read_at(&mut bytes, slice.position).unwrap();
    let mut found = Vec::new();
    let mut scratch = headwater_records::Scratch::new();
    let mut space = Vec::new();
    for batch in batches(&bytes) {
        let batch = batch.unwrap();
        for record in batch.records(&mut scratch, &mut space, 1 << 20).unwrap() {
            let record = record.unwrap();
            let text = |bytes: Option<&[u8]>| {
                String::from_utf8(bytes.unwrap_or_default().to_vec()).unwrap()
            };
            found.push((record.offset.0, text(record.key), text(record.value)));
        }
    }
    found
}

/// Polls a future once, and returns its output if it is ready.
pub async fn now<F: Future>(future: F) -> Option<F::Output> {
    let mut future = pin!(future);
    poll_fn(|context| match future.as_mut().poll(context) {
        Poll::Ready(output) => Poll::Ready(Some(output)),
        Poll::Pending => Poll::Ready(None),
    })
    .await
}

/// One partition in a directory of its own.
pub struct TestPartition {
    pub runtime: Runtime,
    pub disk: MemDisk,
    pub directory: Arc<LogDirectory>,
    pub partition: Arc<Partition>,
}

impl TestPartition {
    /// Creates a partition that this node leads in leader epoch 1.
    pub fn new(runtime: Runtime, overrides: &[(&str, &str)]) -> Self {
        let disk = MemDisk::new();
        let pool = |name| runtime.io_pool(name, 2, 64).unwrap();
        let threads = Threads { io: pool("io"), background: pool("background") };
        let shared = Arc::new(disk.clone());
        let directory =
            LogDirectory::new(&runtime, "data".to_owned(), Uuid(7), shared, threads, None);
        let settings = sample::settings(overrides);
        let log = Log::create(Arc::clone(&directory.disk), "t-0", settings.log_config(), None, 1)
            .unwrap();
        let name = TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) };
        let id = TopicIdPartition { topic_id: Uuid(1), partition: PartitionIndex(0) };
        let partition = Partition::new(name, id, Arc::clone(&directory), log, settings);
        sample::lead(&partition, 1);
        Self { runtime, disk, directory, partition }
    }

    pub fn append(&self, acks: Acks) -> PendingAppend {
        append(&self.runtime, &self.partition, acks)
    }

    /// Lets the next sync of the log fail.
    pub fn fail_next_sync(&self) {
        let path = ".log".to_owned();
        let error = std::io::ErrorKind::Other;
        self.disk.inject(Fault { kind: FaultKind::Sync, path, after: 0, times: 1, error });
    }
}

/// Runs a scenario with one partition.
pub fn with_one<F>(overrides: &[(&str, &str)], scenario: impl FnOnce(TestPartition) -> F)
where
    F: Future<Output = ()> + 'static,
{
    let sim = Sim::new(7);
    let node = sim.add_node("node", 1);
    let runtime = sim.start(node, |_| async {});
    sim.run_until(scenario(TestPartition::new(runtime, overrides)));
}

/// The storage of a node with the directories `/a` and `/b`, and the metadata that it follows.
pub struct Node {
    pub runtime: Runtime,
    pub storage: Arc<Storage>,
    replicas: Replicas,
    image: Image,
}

pub const TOPIC: Uuid = Uuid(77);
pub const DIRECTORIES: [(&str, Uuid); 2] = [("/a", Uuid(1_001)), ("/b", Uuid(1_002))];

impl Node {
    pub fn new(runtime: Runtime, keys: &[(&str, &str)]) -> Self {
        for (path, id) in DIRECTORIES {
            runtime.create_root(path.as_ref()).unwrap();
            let disk = runtime.disk(path.as_ref()).unwrap();
            let cluster_id = "cluster".to_owned();
            let node_id = sample::NODE;
            let properties = dir::MetaProperties { cluster_id, node_id, directory_id: Some(id) };
            dir::write_meta_properties(&*disk, &properties).unwrap();
        }
        let mut texts = start_properties("node:1", "/a,/b");
        texts.extend(keys.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
        let (config, _) = NodeConfig::parse(&texts).unwrap();
        let data = Arc::new(DataDirectories::open(&runtime, &config).unwrap());
        data.begin().unwrap();
        let storage = Storage::new(runtime.clone(), Arc::new(ArcSwap::from_pointee(config)), data);
        Self {
            runtime,
            replicas: Replicas::new(Arc::clone(&storage)),
            storage,
            image: Image::default(),
        }
    }

    /// Applies metadata records to the image and to the node's replicas.
    pub async fn follow(&mut self, records: Vec<MetadataRecord>) {
        let base = self.image.clone();
        let mut changes = Changes::default();
        for record in &records {
            self.image.replay(record, &mut changes).unwrap();
        }
        self.replicas.changed(&Loaded { base, image: self.image.clone(), changes }, false).await;
    }

    /// A topic with one partition in `/a`, which this node leads.
    pub async fn create_topic(&mut self, configs: &[(&str, &str)]) -> Arc<Partition> {
        let node = sample::NODE.0;
        let topic = TopicRecord { name: "t".to_owned(), topic_id: TOPIC };
        let partition = PartitionRecord {
            partition_id: 0,
            topic_id: TOPIC,
            replicas: vec![node],
            isr: vec![node],
            leader: node,
            leader_epoch: 1,
            partition_epoch: 1,
            directories: vec![DIRECTORIES[0].1],
            ..PartitionRecord::default()
        };
        let mut records: Vec<MetadataRecord> = vec![topic.into(), partition.into()];
        records.extend(configs.iter().map(|(name, value)| {
            ConfigRecord {
                resource_type: headwater_metadata::ResourceType::TOPIC.0,
                resource_name: "t".to_owned(),
                name: (*name).to_owned(),
                value: Some((*value).to_owned()),
            }
            .into()
        }));
        self.follow(records).await;
        self.partition()
    }

    pub fn partition(&self) -> Arc<Partition> {
        let name = TopicPartition { topic: "t".to_owned(), partition: PartitionIndex(0) };
        self.storage.partitions.partition(&name).expect("the partition is here")
    }

    /// Reassigns the partition's only replica to `node`, which becomes the leader.
    pub async fn reassign(&mut self, node: NodeId) {
        let directory = if node == sample::NODE { DIRECTORIES[0].1 } else { Uuid(2_001) };
        let change = PartitionChangeRecord {
            partition_id: 0,
            topic_id: TOPIC,
            replicas: Some(vec![node.0]),
            isr: Some(vec![node.0]),
            leader: node.0,
            directories: Some(vec![directory]),
            ..PartitionChangeRecord::default()
        };
        self.follow(vec![change.into()]).await;
    }

    pub async fn delete_topic(&mut self) {
        self.follow(vec![RemoveTopicRecord { topic_id: TOPIC }.into()]).await;
    }

    /// Names of the subdirectories of a log directory.
    pub fn folders(&self, path: &str) -> Vec<String> {
        let entries = self.runtime.disk(path.as_ref()).unwrap().list("").unwrap();
        entries.into_iter().filter(|entry| entry.is_dir).map(|entry| entry.name).collect()
    }

    /// Appends a record and waits for its commit.
    pub async fn write(&self, key: &str, value: &str) -> Result<i64, headwater_base::ErrorCode> {
        self.write_at(TIMESTAMP_MS, key, value).await
    }

    pub async fn write_at(
        &self,
        timestamp_ms: i64,
        key: &str,
        value: &str,
    ) -> Result<i64, headwater_base::ErrorCode> {
        let append = self.partition().append(
            &self.runtime,
            &mut batch_at(timestamp_ms, key, value),
            Acks::All,
            PRODUCE,
            ProduceOptions::default(),
        );
        let deadline = self.runtime.now() + Duration::from_secs(60);
        let appended = append.committed(&self.runtime, deadline).await;
        appended.map(|appended| appended.base_offset.0).map_err(|refused| refused.code)
    }

    /// All records, from the log's start on.
    pub fn read_all(&self) -> Vec<(i64, String, String)> {
        let mut found = Vec::new();
        let partition = self.partition();
        let (mut from, end) = partition.extent();
        while from < end {
            let read = records(&partition.read(&fetch(from.0), None));
            let Some((last, ..)) = read.last() else { break };
            let next = Offset(last + 1);
            found.extend(read.into_iter().filter(|(offset, ..)| *offset >= from.0));
            from = next;
        }
        found
    }
}

/// Runs a scenario with the storage of a node.
pub fn with_node<F>(keys: &[(&str, &str)], scenario: impl FnOnce(Node) -> F)
where
    F: Future<Output = ()> + 'static,
{
    let sim = Sim::new(11);
    let node = sim.add_node("node", 1);
    let runtime = sim.start(node, |_| async {});
    sim.run_until(scenario(Node::new(runtime, keys)));
}
