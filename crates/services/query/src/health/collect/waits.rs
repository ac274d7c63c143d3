//! Explains what the windows of a persistent query wait for.

use std::collections::BTreeMap;

use headwater_sql::{PersistentQuery, Warning, WarningCode};
use headwater_streams::topology::OffsetMetadata;
use jiff::Timestamp;

use crate::persistent::offsets::CommittedOffsets;
use crate::persistent::{closes_idle_partitions, number};
use crate::properties;
use crate::server::Server;

/// A shorter wait for the clock is put down to the difference between two hosts' clocks.
const MAX_CLOCK_SKEW_MS: i64 = 10_000;

/// Warns while results wait for the clock, although a record has a time that would release them.
pub(super) fn awaited_clock(
    server: &Server,
    offsets: &CommittedOffsets,
    query: &PersistentQuery,
) -> Option<Warning> {
    let properties = properties::effective(server.context.settings(), &query.properties);
    let allowed_ms = number(&properties, "watermark.max.ahead.ms")? as i64;

    let metadata = offsets.values().filter_map(|it| OffsetMetadata::decode(&it.metadata));
    let ahead_ms = metadata.map(|it| it.partition_time).max()? - Timestamp::now().as_millisecond();

    (query.plan.emits_on_close() && ahead_ms - MAX_CLOCK_SKEW_MS > allowed_ms).then(|| {
        WarningCode::WindowsWaiting.with(format!(
            "A record is {ahead_ms} ms ahead of the clock, and closes windows only up to the \
             clock. To let such records close later windows, SET 'watermark.max.ahead.ms' above \
             that, run CREATE OR REPLACE, and then send another such record."
        ))
    })
}

/// Names the partition that is furthest behind, if it keeps windows open that the others have
/// closed.
pub(super) fn awaited_partition(
    server: &Server,
    offsets: &CommittedOffsets,
    query: &PersistentQuery,
) -> Option<Warning> {
    let wait_ms = query.plan.wait_within_partitions_ms()?;
    if closes_idle_partitions(&properties::effective(server.context.settings(), &query.properties))
    {
        return None;
    }

    // The time of a task is the latest among its partitions of the joined topics.
    let sources = query.plan.sources();
    let offsets = offsets
        .iter()
        .filter(|(partition, _)| sources.iter().any(|it| it.topic == partition.topic));

    let mut times = BTreeMap::new();
    for (partition, offset) in offsets {
        let time = OffsetMetadata::decode(&offset.metadata).map_or(-1, |it| it.partition_time);
        let latest = times.entry(partition.partition).or_insert((time, partition));
        if time > latest.0 {
            *latest = (time, partition);
        }
    }

    let (earliest, partition) = times.values().filter(|(time, _)| *time >= 0).min()?;
    let behind_ms = times.values().max()?.0 - earliest;
    (behind_ms > wait_ms).then(|| {
        WarningCode::WindowsWaiting.with(format!(
            "The last windows of the partition {partition} wait for a later record in it. Its time \
             is {behind_ms} ms behind another partition's. To close them by the time of the other \
             partitions, SET 'watermark.idle.enable' = 'true' and run CREATE OR REPLACE."
        ))
    })
}
