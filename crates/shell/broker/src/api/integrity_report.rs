//! The damaged ranges and truncated records of this broker's replicas, for a DescribeLogDirs
//! request that asks for them.

use std::sync::Arc;

use headwater_base::extensions::integrity_report::{DAMAGED, LOG_ENDS, TRUNCATED};
use headwater_protocol::messages::describe_log_dirs_response::{
    DescribeLogDirsPartition, DescribeLogDirsResult, DescribeLogDirsTopic,
};
use headwater_storage::partition::Partition;

use crate::broker::Broker;

/// Builds the broker's report of damaged and truncated logs, with one DescribeLogDirs result for
/// each section. `named` are the partitions whose log end offsets were requested.
pub(super) fn sections(broker: &Broker, named: &[Arc<Partition>]) -> Vec<DescribeLogDirsResult> {
    let mut damaged = Vec::new();
    let mut truncated = Vec::new();
    for partition in broker.partitions.all() {
        for damage in partition.damage() {
            let start = damage.offsets.start.max(partition.extent().0);
            damaged.push(entry(&partition, start.0, damage.offsets.end - start));
        }
        if let Some(bytes) =
            partition.truncated_committed().iter().map(|it| it.bytes).reduce(u64::saturating_add)
        {
            truncated.push(entry(&partition, bytes.cast_signed(), 0));
        }
    }
    let log_ends =
        named.iter().map(|partition| entry(partition, partition.extent().1.0, 0)).collect();
    vec![section(DAMAGED, damaged), section(TRUNCATED, truncated), section(LOG_ENDS, log_ends)]
}

pub(super) fn section(name: &str, topics: Vec<DescribeLogDirsTopic>) -> DescribeLogDirsResult {
    DescribeLogDirsResult { log_dir: name.to_owned(), topics, ..DescribeLogDirsResult::default() }
}

pub(super) fn entry(
    partition: &Partition,
    partition_size: i64,
    offset_lag: i64,
) -> DescribeLogDirsTopic {
    let partition_index = partition.name.partition.0;
    let values = DescribeLogDirsPartition {
        partition_index,
        partition_size,
        offset_lag,
        is_future_key: false,
    };
    DescribeLogDirsTopic { name: partition.name.topic.clone(), partitions: vec![values] }
}
