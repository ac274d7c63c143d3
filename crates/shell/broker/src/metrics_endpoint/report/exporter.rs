//! The broker and topic metrics of `kafka_exporter`.
//!
//! Dashboards add these series up, so only one node reports each: a partition's leader, or the
//! active controller while it has none. A topic is reported with its first partition.

use std::io;

use headwater_base::{LeaderEpoch, NodeId, PartitionIndex};
use headwater_metadata::Partition;

use super::text::Kind;
use super::topics::TopicSnapshots;
use super::{ReportWriter, Sink};
use crate::broker::Broker;
use crate::inter_broker::RemoteBroker;

/// A metric family's name, help text and value function.
type Family = (&'static str, &'static str, fn(&Partition) -> i64);

const FROM_METADATA: &[Family] = &[
    ("kafka_topic_partition_replicas", "Assigned replicas.", |it| it.replicas.len() as i64),
    ("kafka_topic_partition_in_sync_replica", "Replicas in sync.", |it| it.isr.len() as i64),
    ("kafka_topic_partition_under_replicated_partition", "1 if a replica is out of sync.", |it| {
        (it.isr.len() < it.replicas.len()).into()
    }),
    ("kafka_topic_partition_leader_is_preferred", "1 if the preferred replica leads.", |it| {
        it.has_preferred_leader().into()
    }),
];

pub(super) async fn write<S: Sink>(
    out: &mut ReportWriter<'_, S>,
    broker: &Broker,
    seen: &TopicSnapshots,
) -> io::Result<()> {
    let image = broker.image();
    let limit = broker.config.current().metrics_partitions_max();
    let is_controller = broker.quorum.status().is_active;
    let is_reported = |it: &Partition| {
        it.leader == broker.node_id || (it.leader == NodeId::NONE && is_controller)
    };

    const BROKER: &str = "kafka_broker_info";
    out.text.family(BROKER, Kind::Gauge, "1 for a registered broker, with its id and address.");
    let listener = &broker.config.file().listeners.inter_broker;
    if let Some(RemoteBroker { id, address }) = RemoteBroker::find(&image, broker.node_id, listener)
    {
        out.text.sample(
            BROKER,
            &[("id", &id.to_string()), ("address", &address.to_string())],
            true,
        );
    }

    const PARTITIONS: &str = "kafka_topic_partitions";
    out.text.family(PARTITIONS, Kind::Gauge, "Partitions of a topic.");
    let topics = image
        .topics
        .iter()
        .filter(|topic| topic.partition(PartitionIndex(0)).is_some_and(|it| is_reported(it)));
    for topic in topics.take(limit) {
        out.text.sample(PARTITIONS, &[("topic", &topic.name)], topic.partition_count());
        out.flush().await?;
    }

    let partitions: Vec<_> = image
        .topics
        .iter()
        .flat_map(|topic| topic.partitions().map(move |(index, it)| (topic, index, it)))
        .filter(|(_, _, it)| is_reported(it))
        .take(limit)
        .collect();
    for (name, help, value) in FROM_METADATA {
        out.text.family(name, Kind::Gauge, help);
        for (topic, index, partition) in &partitions {
            let index = index.0.to_string();
            out.text.sample(
                name,
                &[("topic", &topic.name), ("partition", &index)],
                value(partition),
            );
            out.flush().await?;
        }
    }

    write_offsets(out, seen, limit).await
}

async fn write_offsets<S: Sink>(
    out: &mut ReportWriter<'_, S>,
    seen: &TopicSnapshots,
    limit: usize,
) -> io::Result<()> {
    let families = [
        ("kafka_topic_partition_oldest_offset", "Log start offset."),
        ("kafka_topic_partition_current_offset", "High watermark."),
    ];

    for (column, (name, help)) in families.into_iter().enumerate() {
        out.text.family(name, Kind::Gauge, help);
        let replicas = seen.topics.iter().flat_map(|topic| &topic.partitions);
        let leaders =
            replicas.filter_map(|(it, _)| Some((&it.name, it.offsets(LeaderEpoch::NONE).ok()?)));
        for (partition, offsets) in leaders.take(limit) {
            let index = partition.partition.0.to_string();
            let offset = [offsets.log_start, offsets.high_watermark][column];
            out.text.sample(name, &[("topic", &partition.topic), ("partition", &index)], offset.0);
            out.flush().await?;
        }
    }

    Ok(())
}
