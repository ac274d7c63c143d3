//! The sizes and problems of this broker's tiered replicas, for a DescribeLogDirs request that asks
//! for them.

use std::sync::Arc;

use headwater_base::extensions::tier_report::{COPY_LAG, LOCAL, PROBLEM, REMOTE};
use headwater_protocol::messages::describe_log_dirs_response::DescribeLogDirsResult;
use headwater_storage::partition::Partition;

use super::integrity_report::{entry, section};
use crate::broker::Broker;
use crate::tier_state::TierState;

/// Builds the broker's tiered storage report as DescribeLogDirs results: local sizes, remote sizes,
/// copy lag and problems. May block on the disk, but not on the object store.
pub(super) fn sections(
    broker: &Broker,
    partitions: &[Arc<Partition>],
) -> Vec<DescribeLogDirsResult> {
    let (mut local, mut remote, mut lag) = (Vec::new(), Vec::new(), Vec::new());
    let mut sections = Vec::new();

    for partition in partitions {
        let Some(state) = TierState::of(broker, partition) else { continue };
        let local_start = partition.view().map_or(-1, |view| view.local_start.0);
        local.push(entry(partition, partition.look().size_bytes.cast_signed(), local_start));

        if let Some(it) = state.remote {
            remote.push(entry(
                partition,
                it.remote_bytes.cast_signed(),
                it.remote_segments.cast_signed(),
            ));
            lag.push(entry(
                partition,
                it.uncopied.bytes.cast_signed(),
                it.uncopied.segments.cast_signed(),
            ));
        }

        for (kind, cause) in state.problems {
            sections
                .push(section(&format!("{PROBLEM}{kind}:{cause}"), vec![entry(partition, 0, 0)]));
        }
    }

    sections.extend([section(LOCAL, local), section(REMOTE, remote), section(COPY_LAG, lag)]);
    sections
}
