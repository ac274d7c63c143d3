//! Partition fixtures for tests in this crate and in crates that depend on it.

use std::collections::BTreeMap;
use std::sync::Arc;

use headwater_base::config::node::NodeConfig;
use headwater_base::{LeaderEpoch, NodeId, PlantedBug, Uuid};
use headwater_log::{AppendContext, Log, MemDisk, SyncKind};
use headwater_metadata::{LeaderRecoveryState, Partition as Registration};
use headwater_records::{BatchBuilder, BatchOptions};
use headwater_runtime::Runtime;

use super::PartitionSettings;
use crate::log_directory::{LogDirectory, Threads};

/// Creates an in-memory log directory for tests.
#[must_use]
pub fn directory(runtime: &Runtime, path: &str) -> Arc<LogDirectory> {
    let pool = |name| runtime.io_pool(name, 1, 8).expect("threads");
    let threads = Threads { io: pool("io"), background: pool("background") };
    LogDirectory::new(runtime, path.to_owned(), Uuid(7), Arc::new(MemDisk::new()), threads, None)
}

/// The default topic settings with these overrides.
#[must_use]
pub fn settings(overrides: &[(&str, &str)]) -> PartitionSettings {
    let needed = [
        ("node.id", "1"),
        ("process.roles", "broker,controller"),
        ("listeners", "PLAINTEXT://node:1,CONTROLLER://node:2"),
        ("controller.listener.names", "CONTROLLER"),
        ("controller.quorum.bootstrap.servers", "node:2"),
    ];
    let texts = needed.map(|(name, value)| (name.to_owned(), value.to_owned()));
    let overrides =
        overrides.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    let (config, _) = NodeConfig::parse(&BTreeMap::from(texts)).expect("a node's configuration");
    PartitionSettings {
        topic: config.topic_values(&overrides),
        partition_count: 1,
        copied: super::CopiedOffsets::of(&overrides),
        producer_id_expiration_ms: 1_000,
        confirms_sequence_gaps: config.confirms_sequence_gaps(),
        replica_lag_time_max_ms: 1_000,
        planted: PlantedBug::Nothing,
    }
}

/// Creates a test log with three records that are synced to disk.
#[must_use]
pub fn log(directory: &LogDirectory, settings: &PartitionSettings) -> Log {
    let disk = Arc::clone(&directory.disk);
    let mut log = Log::create(disk, "t-0", settings.log_config(), None, 1).expect("a log");
    for _ in 0..3 {
        let mut builder = BatchBuilder::new(BatchOptions::default());
        builder.append(1, None, Some(b"value"), &[]);
        let context = AppendContext::client(LeaderEpoch(0), 1);
        log.append_as_leader(&mut builder.build(), &context).expect("appended");
    }
    let plan = log.dirty(SyncKind::Data).expect("a plan");
    plan.run(&*directory.disk).expect("synced");
    log.mark_durable(&plan);
    log
}

/// The ID of the local node in tests.
pub const NODE: NodeId = NodeId(1);

/// The metadata of a partition whose only replica is on [`NODE`].
#[must_use]
pub fn registration(leader: NodeId, epoch: i32) -> Registration {
    Registration {
        replicas: Box::new([NODE]),
        directories: Box::new([Uuid(7)]),
        isr: Box::new([NODE]),
        removing_replicas: Box::default(),
        adding_replicas: Box::default(),
        eligible_leader_replicas: Box::default(),
        last_known_elr: Box::default(),
        leader,
        leader_recovery_state: LeaderRecoveryState::default(),
        leader_epoch: LeaderEpoch(epoch),
        partition_epoch: epoch,
    }
}

/// Makes the local replica the leader in `epoch`.
pub fn lead(partition: &super::Partition, epoch: i32) {
    partition.follow_registration(NODE, &registration(NODE, epoch)).wake();
}

/// Makes another node the leader in `epoch`.
pub fn resign(partition: &super::Partition, epoch: i32) {
    partition.follow_registration(NODE, &registration(NodeId(2), epoch)).wake();
}
