//! Consumer group lag metrics, with the metric names of `kafka_exporter`: the number of records
//! after a group's committed offset, and how long the first of them has waited.

use std::io;
use std::sync::Arc;

use headwater_base::{LeaderEpoch, Offset, PartitionIndex, TopicPartition};
use headwater_records::batches;
use headwater_storage::partition::table::PartitionTable;
use headwater_storage::partition::{Copied, Partition};

use super::text::Kind;
use super::{ReportWriter, Sink};
use crate::broker::Broker;

/// The number of committed offsets processed per I/O job.
const LOOK_AT_ONCE: usize = 512;

/// Group, topic, partition and committed offset.
type Committed = (Arc<str>, Arc<str>, i32, i64);

/// How far a group is behind in a partition.
struct Lag {
    of: Committed,
    records: i64,
    seconds: f64,
}

/// A lag metric family's name, help text and value function.
type Family = (&'static str, &'static str, fn(&Lag) -> f64);

/// Writes the consumer lag metrics.
pub(super) async fn write<S: Sink>(
    out: &mut ReportWriter<'_, S>,
    broker: &Broker,
) -> io::Result<()> {
    let most = broker.config.current().metrics_partitions_max();
    let (_, committed) = broker.groups.look(headwater_group::Shard::committed_offsets).await;
    let mut committed: Vec<Committed> = committed.into_iter().flatten().take(most).collect();

    let mut lags = Vec::with_capacity(committed.len());
    while !committed.is_empty() {
        let rest = committed.split_off(committed.len().min(LOOK_AT_ONCE));
        let part = std::mem::replace(&mut committed, rest);
        let table = Arc::clone(&broker.partitions);
        let now_ms = broker.runtime.wall_clock_ms();
        let look =
            move || part.into_iter().filter_map(|of| lag(&table, of, now_ms)).collect::<Vec<_>>();
        // Compute the lag on an I/O thread, because it reads the group's first unconsumed batch,
        // which may not be in the page cache.
        lags.extend(broker.cold_reads.run(look).await);
    }

    let families: [Family; 3] = [
        ("kafka_consumergroup_current_offset", "Offset that a group has committed.", |lag| {
            lag.of.3 as f64
        }),
        ("kafka_consumergroup_lag", "Records after the committed offset.", |lag| {
            lag.records as f64
        }),
        (
            "kafka_consumergroup_lag_seconds",
            "Age of the record at the committed offset; 0 without one.",
            |lag| lag.seconds,
        ),
    ];

    for (name, help, value) in families {
        out.text.family(name, Kind::Gauge, help);
        for lag in &lags {
            let (group, topic, partition, _) = &lag.of;
            let partition = partition.to_string();
            let labels = [
                ("consumergroup", &**group),
                ("topic", &**topic),
                ("partition", partition.as_str()),
            ];
            out.text.sample(name, &labels, value(lag));
            out.flush().await?;
        }
    }

    Ok(())
}

/// The lag of a committed offset; `None` for a partition that this node does not lead.
fn lag(table: &PartitionTable, of: Committed, now_ms: i64) -> Option<Lag> {
    let (_, topic, index, committed) = &of;
    let name = TopicPartition { topic: topic.to_string(), partition: PartitionIndex(*index) };
    let partition = table.partition(&name)?;
    let offsets = partition.offsets(LeaderEpoch::NONE).ok()?;
    // Measure lag from the log start offset if the committed offset is below it, so that records
    // removed by retention do not count.
    let next = Offset((*committed).max(offsets.log_start.0));
    let records = (offsets.high_watermark.0 - next.0).max(0);
    let waits_since = if records == 0 {
        None
    } else if next < offsets.local_start {
        // To avoid a download, estimate the remote record's age from the first local record, or
        // else from `local.retention.ms`.
        let retention_ms = partition.settings().tier.local_retention.ms.max(0);
        timestamp_at(&partition, offsets.local_start).or(Some(now_ms.saturating_sub(retention_ms)))
    } else {
        timestamp_at(&partition, next)
    };
    let seconds = waits_since.map_or(0.0, |since_ms| (now_ms - since_ms).max(0) as f64 / 1e3);
    Some(Lag { of, records, seconds })
}

/// Returns the maximum timestamp of the batch that contains `offset`, or of the next batch if none
/// contains it.
fn timestamp_at(partition: &Partition, offset: Offset) -> Option<i64> {
    let Ok(Copied::Batches(bytes)) = partition.copy_from(offset, None, 1) else { return None };
    let batch = batches(&bytes).next()?.ok()?;
    Some(batch.max_timestamp).filter(|timestamp_ms| *timestamp_ms >= 0)
}
