//! Measures a controller with a million partitions, without disk and network. Prints the figures of
//! `docs/reference/measured.md`:
//!
//!     cargo run --release -p headwater-controller --example million_partitions

#![allow(clippy::print_stdout)]

use std::collections::BTreeMap;
use std::time::Duration;

use headwater_base::{NodeId, Offset, Uuid};
use headwater_controller::{
    Activate, BalanceLeaders, Bootstrap, Context, Controller, ControllerConfig, FenceDeadBroker,
    Operation, features,
};
use headwater_metadata::{Delta, Image, MetadataVersion, Partition};
use headwater_protocol::Writer;
use headwater_protocol::messages::alter_partition_request::{
    AlterPartitionRequest, BrokerState, PartitionData, TopicData,
};
use headwater_protocol::messages::broker_heartbeat_request::BrokerHeartbeatRequest;
use headwater_protocol::messages::broker_registration_request::{
    BrokerRegistrationRequest, Feature,
};
use headwater_protocol::messages::create_topics_request::{CreatableTopic, CreateTopicsRequest};
use headwater_protocol::metadata::MetadataRecord;

const BROKERS: i32 = 30;
const TOPICS: u32 = 10_000;
const PARTITIONS_EACH: i32 = 100;
/// Records per batch of a non-atomic decision.
const BATCH_RECORDS: usize = 10_000;

/// A controller, and the size of its output since the last measurement.
struct Measured {
    controller: Controller,
    records: usize,
    bytes: usize,
    largest_batch_bytes: usize,
}

fn main() {
    let mut it = Measured::new();
    (0..BROKERS).for_each(|id| it.start_broker(id));

    let empty_mib = memory_mib("VmRSS:");
    it.figure("a new topic", TOPICS, Measured::create_topic);
    println!("memory: {} MiB", memory_mib("VmRSS:") - empty_mib);

    it.figure("a look for misplaced leaders", 10, |it, _| assert!(!it.ask(&BalanceLeaders)));
    it.figure("a change of an ISR", TOPICS, Measured::shrink_isr);
    it.figure("a broker's failover", 1, |it, _| {
        let broker = NodeId(0);
        assert!(it.ask(&FenceDeadBroker { broker, epoch: it.epoch(broker) }));
    });
    it.figure("a standby becomes active", 10_000, |it, _| {
        it.controller.begin_sessions(0);
        it.ask(&Activate(Bootstrap::default()));
    });

    let mut snapshot = Vec::new();
    it.figure("writing a snapshot", 1, |it, _| {
        snapshot = it.controller.image().records().iter().map(encode).collect();
        (it.records, it.bytes) = (snapshot.len(), snapshot.iter().map(Vec::len).sum());
    });
    println!("memory at its peak: {} MiB", memory_mib("VmHWM:") - empty_mib);

    let mut image = Image::default();
    let mut loaded = None;
    it.figure("loading a snapshot", 1, |it, _| {
        let mut delta = Delta::for_snapshot(&image);
        for value in &snapshot {
            delta
                .replay(&MetadataRecord::decode_value(value).expect("it was encoded"))
                .expect("it is of a snapshot");
        }
        image = delta.apply(it.controller.image().provenance).0;
    });

    it.figure("a controller from an image", 1, |it, _| {
        loaded = Some(Controller::from_image(it.controller.config().clone(), image.clone()));
    });
    assert!(loaded.is_some_and(|loaded| loaded.same_state(&it.controller, false)));
}

impl Measured {
    fn new() -> Self {
        let controller = Controller::new(ControllerConfig {
            node_id: NodeId(BROKERS),
            cluster_id: String::new(),
            is_broker: false,
            static_config: BTreeMap::from([("min.insync.replicas".to_owned(), "2".to_owned())]),
            kraft_version: 1,
            ignores_case: false,
        });
        let mut it = Self { controller, records: 0, bytes: 0, largest_batch_bytes: 0 };
        let levels = BTreeMap::from([(features::ELIGIBLE_LEADER_REPLICAS.to_owned(), 1)]);
        it.ask(&Activate(Bootstrap::new(MetadataVersion::DEFAULT, &levels, &BTreeMap::new())));
        it
    }

    /// Prints the average cost of a round.
    fn figure(&mut self, what: &str, rounds: u32, mut round: impl FnMut(&mut Self, u32)) {
        (self.records, self.bytes, self.largest_batch_bytes) = (0, 0, 0);
        let began = processor_time();
        (0..rounds).for_each(|number| round(self, number));
        let time = (processor_time() - began) / rounds;
        let records = self.records / rounds as usize;
        let bytes = self.bytes / rounds as usize;
        println!(
            "{what}: {time:.1?}, {records} records, {bytes} bytes, largest batch {}",
            self.largest_batch_bytes
        );
    }

    /// Runs an operation, and encodes and applies its records. As in a node, the previous state is
    /// kept until each batch is applied.
    fn ask<O: Operation>(&mut self, operation: &O) -> O::Answer {
        let next_offset = self.end();
        let context = Context { now_ms: 0, next_offset, random: [next_offset.0.unsigned_abs(), 1] };
        let decision = self.controller.decide(&context, operation);
        for batch in
            decision.records.chunks(if decision.atomic { usize::MAX } else { BATCH_RECORDS })
        {
            let _before = self.controller.clone();
            let bytes = batch.iter().map(|record| encode(record).len()).sum();
            self.largest_batch_bytes = self.largest_batch_bytes.max(bytes);
            self.bytes += bytes;
            self.records += batch.len();
            for record in batch {
                self.controller.apply(self.end(), record).expect("it was decided");
            }
        }
        decision.soft.iter().for_each(|soft| self.controller.apply_soft(soft));
        decision.answer
    }

    fn end(&self) -> Offset {
        self.controller.image().provenance.offset + 1
    }

    fn epoch(&self, broker: NodeId) -> i64 {
        self.controller.image().cluster.broker(broker).expect("it has registered").epoch
    }

    fn start_broker(&mut self, broker_id: i32) {
        let features = features::stated().map(|(name, range)| Feature {
            name: name.to_owned(),
            min_supported_version: range.min,
            max_supported_version: range.max,
        });
        let log_dirs = vec![Uuid(1_000 + u128::from(broker_id.unsigned_abs()))];
        let request = BrokerRegistrationRequest {
            broker_id,
            features: features.collect(),
            log_dirs,
            ..Default::default()
        };
        let broker_epoch = self.ask(&request).broker_epoch;
        let current_metadata_offset = self.end().0;
        let heartbeat = BrokerHeartbeatRequest {
            broker_id,
            broker_epoch,
            current_metadata_offset,
            ..Default::default()
        };
        assert!(!self.ask(&heartbeat).is_fenced);
    }

    fn create_topic(&mut self, number: u32) {
        let topic = CreatableTopic {
            name: name(number),
            num_partitions: PARTITIONS_EACH,
            replication_factor: 3,
            ..Default::default()
        };
        let answer = self.ask(&CreateTopicsRequest { topics: vec![topic], ..Default::default() });
        assert_eq!(answer.topics[0].error_code, 0);
    }

    fn shrink_isr(&mut self, number: u32) {
        let topic = self.controller.image().topics.by_name(&name(number)).expect("it was created");
        let Partition { leader, isr, .. } =
            &**topic.partitions().next().expect("it has partitions").1;
        let stay = isr[..2]
            .iter()
            .map(|id| BrokerState { broker_id: id.0, broker_epoch: self.epoch(*id) });
        let partitions =
            vec![PartitionData { new_isr_with_epochs: stay.collect(), ..Default::default() }];
        let topics = vec![TopicData { topic_id: topic.id, partitions }];
        let request = AlterPartitionRequest {
            broker_id: leader.0,
            broker_epoch: self.epoch(*leader),
            topics,
        };
        assert_eq!(self.ask(&request).topics[0].partitions[0].isr.len(), 2);
    }
}

fn name(number: u32) -> String {
    format!("topic-{number}")
}

fn encode(record: &MetadataRecord) -> Vec<u8> {
    let mut writer = Writer::new();
    record
        .encode_value(&mut writer, MetadataVersion::DEFAULT.record_version(record))
        .expect("it was decided");
    writer.into_bytes()
}

/// The number after `key` in a file of `/proc/self`.
fn of_process(file: &str, key: &str) -> u64 {
    let text = std::fs::read_to_string(format!("/proc/self/{file}")).expect("Linux has this file");
    let number =
        text.split_once(key).and_then(|(_, rest)| rest.split_whitespace().next()?.parse().ok());
    number.expect("the file has this number")
}

fn processor_time() -> Duration {
    Duration::from_nanos(of_process("schedstat", ""))
}

fn memory_mib(key: &str) -> u64 {
    of_process("status", key) / 1_024
}
