//! Share group metrics: sessions, acknowledgements, dead letters, and each share partition's lag
//! and window of in-flight records.

use std::collections::BTreeMap;
use std::io;

use headwater_base::{LeaderEpoch, Offset};
use headwater_share::state::Shard;
use headwater_share::{PartitionStats, SharePartitionKey};

use super::text::{Kind, Text};
use super::{ReportWriter, Sink};
use crate::broker::Broker;

/// A share partition whose topic partition this broker leads.
struct Row {
    labels: [String; 3],
    start_offset: Offset,
    lag: i64,
    /// The share partition's statistics; `None` while the group has no consumer on this broker.
    stats: Option<PartitionStats>,
}

/// A metric family: its name after `headwater_share_partition_`, type, help text and value
/// function.
type Family = (&'static str, Kind, &'static str, fn(&Row) -> Option<i64>);

#[rustfmt::skip]
const FAMILIES: [Family; 8] = [
    ("start_offset", Kind::Gauge, "First offset that the group has not finished.", |row| Some(row.start_offset.0)),
    ("lag", Kind::Gauge, "Records that the group has not finished.", |row| Some(row.lag)),
    ("locked_records", Kind::Gauge, "Records that consumers hold.", |row| Some(row.stats?.locked_records)),
    ("waiting_records", Kind::Gauge, "Records that wait for a consumer, a time, or an earlier record of their key.",
        |row| Some(row.stats?.waiting_records)),
    ("window_full", Kind::Gauge, "1 while no further record is read because too many are unfinished.",
        |row| Some(row.stats?.window_full.into())),
    ("dead_letters_due", Kind::Gauge, "Records that wait for their dead letters to be written.",
        |row| Some(row.stats?.dead_letters_due)),
    ("expired_locks_total", Kind::Counter, "Records whose acquisition locks expired.",
        |row| Some(row.stats?.expired_locks.cast_signed())),
    ("removed_records_total", Kind::Counter, "Unfinished records that retention or compaction removed.",
        |row| Some(row.stats?.removed_records.cast_signed())),
];

/// Writes the share group metrics.
pub(super) async fn write<S: Sink>(
    out: &mut ReportWriter<'_, S>,
    broker: &Broker,
) -> io::Result<()> {
    write_totals(&mut out.text, broker);
    let rows = rows(broker).await;
    for (name, kind, help, value) in FAMILIES {
        let name = format!("headwater_share_partition_{name}");
        out.text.family(&name, kind, help);
        for (row, value) in rows.iter().filter_map(|row| Some((row, value(row)?))) {
            let [group, topic, partition] = &row.labels;
            out.text.sample(
                &name,
                &[("group", group), ("topic", topic), ("partition", partition)],
                value,
            );
            out.flush().await?;
        }
    }
    Ok(())
}

fn write_totals(text: &mut Text, broker: &Broker) {
    let metrics = &broker.shares.context.metrics;
    let sessions = broker.shares.sessions().session_count();
    text.single(
        "kafka_server_sharesessioncache_sharesessionscount",
        Kind::Gauge,
        "Share sessions.",
        sessions,
    );

    let name = "kafka_server_sharegroupmetrics_recordacknowledgements_total";
    text.family(name, Kind::Counter, "Records that share consumers acknowledged, by type.");
    for (kind, counter) in
        ["Accept", "Release", "Reject", "Renew"].into_iter().zip(&metrics.acknowledged[1..])
    {
        text.sample(name, &[("ackType", kind)], counter.get());
    }

    let counters = [
        (
            "deliveries",
            "Records that share consumers acquired, once per delivery.",
            &metrics.acquired,
        ),
        ("dead_letters", "Dead letters that were written.", &metrics.dead_letters),
        (
            "dead_letter_failures",
            "Failed attempts to write dead letters.",
            &metrics.dead_letter_failures,
        ),
        (
            "state_write_failures",
            "Writes to the share coordinator that failed.",
            &metrics.state_write_failures,
        ),
    ];
    for (name, help, counter) in counters {
        text.single(&format!("headwater_share_{name}_total"), Kind::Counter, help, counter.get());
    }
}

/// Collects the start offset, lag and statistics of share partitions for the metrics. A share
/// partition that is not loaded is included only if this broker is both its partition leader and
/// its share coordinator.
async fn rows(broker: &Broker) -> Vec<Row> {
    let (_, stored) = broker.shares.context.coordinators.look(Shard::summaries).await;
    let stored =
        stored.into_iter().flatten().filter(|(_, summary)| summary.start_offset >= Offset::ZERO);
    let mut all: BTreeMap<SharePartitionKey, _> = stored
        .map(|(key, it)| {
            (key, (it.start_offset, i64::from(it.delivery_complete_count.max(0)), None))
        })
        .collect();
    for partition in broker.shares.all() {
        if let Some(stats) = partition.stats() {
            all.insert(
                partition.key.clone(),
                (stats.start_offset, stats.finished_records, Some(stats)),
            );
        }
    }
    let rows = all.into_iter().filter_map(|(key, (start_offset, finished, stats))| {
        let log = broker.partition_by_id(key.topic_id, key.partition.0).ok()?;
        let offsets = log.offsets(LeaderEpoch::NONE).ok()?;
        let lag =
            (offsets.high_watermark.0 - start_offset.max(offsets.log_start).0 - finished).max(0);
        let labels = [key.group.to_string(), log.name.topic.clone(), key.partition.0.to_string()];
        Some(Row { labels, start_offset, lag, stats })
    });
    rows.take(broker.config.current().metrics_partitions_max()).collect()
}
