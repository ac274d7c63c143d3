//! Three nodes with one tiered partition. Each batch has one numbered record, and each segment ten
//! batches.

use std::collections::BTreeMap;
use std::ops::{Deref, Range};
use std::rc::Rc;
use std::time::Duration;

use headwater_base::{ErrorCode, PartitionIndex, PlantedBug, TopicPartition};
use headwater_client::admin::{
    AlterConfig, AlterOperation, ConfigResource, NewTopic, ResourceType,
};
use headwater_protocol::messages::{
    fetch_request as fetch, fetch_response::FetchResponse, list_offsets_request as list,
    list_offsets_response::ListOffsetsResponse, produce_request as produce,
    produce_response::ProduceResponse,
};
use headwater_protocol::{Message, Records};
use headwater_records::{BatchBuilder, BatchOptions, Scratch, batches};
use headwater_sim::client::Client;
use headwater_sim::server::{Roles, Server, Shape};
use headwater_sim::workload::codes::is_passing;

use crate::lost_logs::Cluster;
use crate::three::{TOPIC, ThreeNodes};

pub const BATCH_BYTES: i64 = 170;
/// The range of record numbers that the fixture produces to its topic: enough for five remote
/// segments and one local one.
pub const FILLED: Range<i64> = 0..55;
pub const TASK_INTERVAL: Duration = Duration::from_millis(200);

pub struct Tiered {
    cluster: Cluster,
    /// The timestamp of record 0, which is 1,000 minutes old.
    first_ms: i64,
}

impl Deref for Tiered {
    type Target = Cluster;

    fn deref(&self) -> &Cluster {
        &self.cluster
    }
}

pub fn partition() -> TopicPartition {
    TopicPartition { topic: TOPIC.to_owned(), partition: PartitionIndex(0) }
}

/// Decodes fetched batches, and returns each record's offset with the serial number that the test
/// stored in its value.
pub fn numbers(records: &Records) -> Vec<(i64, i64)> {
    let Records::Bytes(bytes) = records else { return Vec::new() };
    let mut found = Vec::new();
    let mut scratch = Scratch::new();
    let mut space = Vec::new();
    for batch in batches(bytes).map_while(Result::ok) {
        batch.verify_crc().unwrap();
        for record in
            batch.records(&mut scratch, &mut space, usize::MAX).unwrap().map(Result::unwrap)
        {
            found.push((
                record.offset.0,
                i64::from_be_bytes(*record.value.unwrap().first_chunk().unwrap()),
            ));
        }
    }
    found
}

impl Tiered {
    /// Starts the nodes and creates the empty topic. Node 1 is the only voter.
    pub fn new(replicas: &[i32], directories: usize) -> Self {
        Self::with_settings(replicas, directories, &[])
    }

    /// Like [`Tiered::new`], with node settings that replace or extend the fixture's.
    pub fn with_settings(replicas: &[i32], directories: usize, extra: &[(&str, &str)]) -> Self {
        let features = BTreeMap::from([("share.version".to_owned(), 1)]);
        let roles =
            Roles { voters: vec![1], brokers: vec![1, 2, 3], static_voters: false, features };
        let interval = TASK_INTERVAL.as_millis().to_string();
        let settings = [
            ("remote.log.storage.system.enable", "true"),
            ("remote.log.manager.task.interval.ms", &interval),
            ("rlmm.config.remote.log.metadata.topic.num.partitions", "1"),
            ("headwater.remote.cache.bytes", "16000"),
            ("headwater.remote.request.timeout.ms", "1000"),
            ("log.initial.task.delay.ms", &interval),
            ("log.retention.check.interval.ms", &interval),
            ("replica.fetch.backoff.ms", "100"),
            ("offsets.topic.num.partitions", "1"),
            ("share.coordinator.state.topic.num.partitions", "1"),
        ];
        let overrides = settings
            .iter()
            .chain(extra)
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
            .collect();
        let shape = Shape { cores: 1, directories, overrides, transaction_version: 0 };
        let three = ThreeNodes::with_roles(1, PlantedBug::Nothing, &roles, |_| shape.clone());
        let tiered = Self {
            first_ms: three.clients.wall_clock_ms() - 60_000_000,
            cluster: Cluster { three, roles },
        };
        tiered.create_tiered(TOPIC, replicas);
        tiered
    }

    pub fn filled(replicas: &[i32]) -> Self {
        let tiered = Self::new(replicas, 1);
        tiered.produce(TOPIC, FILLED);
        tiered.await_local_start(replicas, 50);
        tiered
    }

    /// Returns a topic whose five closed segments are in both tiers.
    pub fn in_both_tiers(replicas: &[i32]) -> Self {
        let tiered = Self::new(replicas, 1);
        tiered.set(&[("local.retention.bytes", "-2")]);
        tiered.produce(TOPIC, FILLED);
        tiered.await_segments(TOPIC, &[0, 10, 20, 30, 40]);
        tiered.three.sim.run_for(3 * TASK_INTERVAL);
        tiered
    }

    /// Whether a node reports a tiered storage problem of the topic that contains `text`.
    pub fn reports(&self, node: i32, text: &str) -> bool {
        let broker = self.node(node).broker().unwrap();
        let status = broker.remote.as_ref().unwrap().status(&self.replica(node, TOPIC));
        status.is_some_and(|it| it.problems.iter().any(|it| it.1.to_string().contains(text)))
    }

    pub fn delete_topic(&self) {
        self.administer(async |admin| {
            admin.delete_topics(&[TOPIC.to_owned()]).await.unwrap().remove(0).1.unwrap()
        });
    }

    pub fn create_tiered(&self, name: &str, replicas: &[i32]) {
        let configs = [
            ("remote.storage.enable", "true"),
            ("local.retention.bytes", "1"),
            ("index.interval.bytes", "100"),
            ("internal.segment.bytes", &(10 * BATCH_BYTES).to_string()),
        ];
        self.create_topic(name, replicas, &configs);
    }

    pub fn create_topic(&self, name: &str, replicas: &[i32], configs: &[(&str, &str)]) {
        let mut topic = NewTopic::new(name);
        topic.assignments = vec![(0, replicas.to_vec())];
        topic.configs = configs
            .iter()
            .map(|(name, value)| ((*name).to_owned(), Some((*value).to_owned())))
            .collect();
        self.three.create(topic);
    }

    /// Changes settings of the topic.
    pub fn set(&self, settings: &[(&str, &str)]) {
        self.configure(ConfigResource::new(ResourceType::Topic, TOPIC), settings);
    }

    pub fn configure(&self, resource: ConfigResource, settings: &[(&str, &str)]) {
        let set = |&(name, value): &(&str, &str)| AlterConfig {
            name: name.to_owned(),
            operation: AlterOperation::Set,
            value: Some(value.to_owned()),
        };
        let changes = vec![(resource, settings.iter().map(set).collect())];
        self.administer(async |admin| {
            admin.incremental_alter_configs(changes, false).await.remove(0).1.unwrap()
        });
        self.three.sim.run_for(TASK_INTERVAL);
    }

    pub fn reassign(&self, replicas: &[i32]) {
        let moves = vec![(partition(), Some(replicas.to_vec()))];
        self.administer(async |admin| {
            admin.alter_partition_reassignments(moves, true).await.unwrap().remove(0).1.unwrap()
        });
    }

    pub fn delete_records(&self, before: i64) {
        self.administer(async move |admin| {
            assert_eq!(
                admin.delete_records(vec![(partition(), before)]).await.remove(0).1.unwrap(),
                before
            );
        });
    }

    /// A client of the topic's leader.
    pub fn client(&self, topic: &str) -> Client {
        let name = TopicPartition { topic: topic.to_owned(), ..partition() };
        let leads = |node: &&Server| {
            node.broker().and_then(|it| it.partitions.partition(&name)).is_some_and(|it| it.leads())
        };
        let leader = || self.three.nodes.iter().find(leads);
        self.three.until(|_| leader().is_some());
        Client {
            runtime: self.three.clients.clone(),
            address: leader().unwrap().address(),
            routes: None,
            history: Rc::default(),
        }
    }

    /// Sends a request to the topic's leader.
    pub fn send<A: Message + 'static>(
        &self,
        topic: &str,
        version: i16,
        request: impl Message + 'static,
    ) -> A {
        let client = self.client(topic);
        self.three.sim.run_until(async move { client.ask(version, &request).await.unwrap() })
    }

    /// A record's timestamp. Consecutive numbers are a minute apart.
    pub fn timestamp(&self, number: i64) -> i64 {
        self.first_ms + 60_000 * number
    }

    pub fn produce(&self, topic: &str, numbers: impl IntoIterator<Item = i64>) {
        numbers.into_iter().for_each(|number| self.produce_sized(topic, number, 100));
    }

    pub fn produce_sized(&self, topic: &str, number: i64, value_bytes: usize) {
        assert_eq!(
            self.try_produce(topic, number, value_bytes, BatchOptions::default()).0,
            ErrorCode::None
        );
    }

    /// Produces one record with acks=all, without retries, and returns the response's error code
    /// and base offset.
    pub fn try_produce(
        &self,
        topic: &str,
        number: i64,
        value_bytes: usize,
        options: BatchOptions,
    ) -> (ErrorCode, i64) {
        let mut batch = BatchBuilder::new(options);
        let mut value = vec![0; value_bytes];
        value[..8].copy_from_slice(&number.to_be_bytes());
        batch.append(self.timestamp(number), None, Some(&value), &[]);

        let partition_data = vec![produce::PartitionProduceData {
            index: 0,
            records: Records::Bytes(batch.build()),
        }];
        let topic_data = vec![produce::TopicProduceData {
            name: topic.to_owned(),
            partition_data,
            ..Default::default()
        }];
        let request = produce::ProduceRequest {
            transactional_id: None,
            acks: -1,
            timeout_ms: 1_900,
            topic_data,
        };

        let response: ProduceResponse = self.send(topic, 12, request);
        let result = &response.responses[0].partition_responses[0];
        (ErrorCode::from_code(result.error_code), result.base_offset)
    }

    /// Sends one Fetch with an offset for each topic. Returns each topic's error and [`numbers`].
    pub fn fetch(&self, wanted: &[(&str, i64)]) -> Vec<(ErrorCode, Vec<(i64, i64)>)> {
        self.fetch_up_to(1 << 20, wanted)
    }

    pub fn fetch_up_to(
        &self,
        partition_max_bytes: i32,
        wanted: &[(&str, i64)],
    ) -> Vec<(ErrorCode, Vec<(i64, i64)>)> {
        let topics = wanted.iter().map(|&(topic, fetch_offset)| {
            let partition =
                fetch::FetchPartition { fetch_offset, partition_max_bytes, ..Default::default() };
            fetch::FetchTopic {
                topic: topic.to_owned(),
                partitions: vec![partition],
                ..Default::default()
            }
        });
        let request = fetch::FetchRequest {
            topics: topics.collect(),
            min_bytes: 1,
            max_wait_ms: 500,
            ..Default::default()
        };
        let response: FetchResponse = self.send(wanted[0].0, 12, request);
        let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
        partitions.map(|it| (ErrorCode::from_code(it.error_code), numbers(&it.records))).collect()
    }

    /// Fetches `offset` as a `read_committed` consumer, and returns the first offsets of the
    /// aborted transactions in the response.
    pub fn aborted_at(&self, offset: i64) -> Vec<i64> {
        self.retry(|| {
            let partitions = vec![fetch::FetchPartition {
                fetch_offset: offset,
                partition_max_bytes: 1,
                ..Default::default()
            }];
            let topics = vec![fetch::FetchTopic {
                topic: TOPIC.to_owned(),
                partitions,
                ..Default::default()
            }];
            let request = fetch::FetchRequest { topics, isolation_level: 1, ..Default::default() };

            let response: FetchResponse = self.send(TOPIC, 12, request);
            let found = &response.responses[0].partitions[0];
            let has_records = matches!(&found.records, Records::Bytes(bytes) if !bytes.is_empty());
            let aborted = found.aborted_transactions.iter().flatten().map(|it| it.first_offset);
            (ErrorCode::from_code(found.error_code), has_records.then(|| aborted.collect()))
        })
    }

    /// Repeats an attempt until it has a result. Its errors must be retriable.
    #[track_caller]
    fn retry<T>(&self, attempt: impl Fn() -> (ErrorCode, Option<T>)) -> T {
        for _ in 0..50 {
            match attempt() {
                (ErrorCode::None, Some(result)) => return result,
                (error, _) => assert!(error == ErrorCode::None || is_passing(error), "{error:?}"),
            }
            self.three.sim.run_for(TASK_INTERVAL);
        }
        panic!("no result, and the error {:?}", attempt().0)
    }

    /// Sends ListOffsets for `timestamp` to partition 0 of `topic`, with retries, and returns the
    /// offset.
    pub fn offset(&self, topic: &str, timestamp: i64) -> i64 {
        self.retry(|| {
            let partitions = vec![list::ListOffsetsPartition { timestamp, ..Default::default() }];
            let topics = vec![list::ListOffsetsTopic { name: topic.to_owned(), partitions }];
            let request = list::ListOffsetsRequest {
                replica_id: -1,
                topics,
                timeout_ms: 1_000,
                ..Default::default()
            };
            let response: ListOffsetsResponse = self.send(topic, 11, request);
            let found = &response.topics[0].partitions[0];
            (ErrorCode::from_code(found.error_code), Some(found.offset))
        })
    }

    /// Asserts that a consumer reads exactly these records, at consecutive offsets from the log
    /// start offset on.
    #[track_caller]
    pub fn assert_reads(&self, topic: &str, expected: impl IntoIterator<Item = i64>) {
        let mut read = Vec::new();
        let mut position = self.offset(topic, -2);
        let end = self.offset(topic, -1);
        while position < end {
            let fetched = self.retry(|| {
                let (error, records) = self.fetch(&[(topic, position)]).remove(0);
                (error, Some(records).filter(|it| !it.is_empty()))
            });
            for (offset, number) in fetched {
                assert_eq!(offset, position);
                read.push(number);
                position += 1;
            }
        }
        assert_eq!(read, Vec::from_iter(expected));
    }

    #[track_caller]
    pub fn await_local_start(&self, nodes: &[i32], offset: i64) {
        let local_start = |id: &i32| {
            Some(self.node(*id).broker()?.partitions.partition(&partition())?.view()?.local_start.0)
        };
        self.three.until(|_| nodes.iter().all(|id| local_start(id) == Some(offset)));
    }

    /// Lists a topic's objects in the simulated remote store, and returns the segment start offset
    /// from each object's key.
    pub fn objects(&self, topic: &str) -> Vec<i64> {
        self.three.store.with_bucket(|bucket| {
            let keys = bucket.objects.keys().filter(|key| key.starts_with(&format!("{topic}-")));
            keys.map(|key| key.rsplit_once('/').unwrap().1[..20].parse().unwrap()).collect()
        })
    }

    /// Waits until remote storage holds exactly the topic's segments with the start offsets
    /// `starts`, three objects for each. Then asserts that they remain after further runs of the
    /// tiering task.
    #[track_caller]
    pub fn await_segments(&self, topic: &str, starts: &[i64]) {
        let expected: Vec<i64> = starts.iter().flat_map(|start| [*start; 3]).collect();
        self.three.until(|_| self.objects(topic) == expected);
        self.three.sim.run_for(3 * TASK_INTERVAL);
        assert_eq!(self.objects(topic), expected);
    }
}
