//! Topic and partition metrics. They grow with the cluster, so their number is capped and they are
//! sent in chunks.

use std::io;
use std::sync::Arc;

use headwater_storage::partition::table::TopicPartitions;
use headwater_storage::partition::{Counts, Partition, PartitionStats};

use super::text::Kind;
use super::{ReportWriter, Sink};
use crate::broker::Broker;

/// The number of partitions inspected per I/O job.
const LOOK_AT_ONCE: usize = 512;

/// A snapshot of all topics on this node.
pub struct TopicSnapshots {
    /// The topics, sorted by name.
    pub topics: Vec<TopicSnapshot>,
    /// The totals over all topics, including removed ones.
    pub all: Counts,
}

/// A snapshot of one topic.
pub struct TopicSnapshot {
    /// The topic's entry in the partition table.
    pub of: Arc<TopicPartitions>,
    /// The local partitions and their statistics.
    pub partitions: Vec<(Arc<Partition>, PartitionStats)>,
    /// The number of partitions that are assigned to this broker but could not be opened.
    pub unopened: usize,
    /// The counters of the topic's partitions, summed.
    pub counts: Counts,
}

/// Collects the statistics of every partition on an I/O thread, because sizes may need file system
/// calls.
pub async fn look(broker: &Broker) -> TopicSnapshots {
    let (topics, gone) = broker.partitions.topics();
    let mut seen = TopicSnapshots { topics: Vec::with_capacity(topics.len()), all: gone };
    let mut waiting = Vec::new();
    let mut partitions = 0;
    for topic in topics {
        partitions += topic.partitions.len();
        waiting.push(topic);
        if partitions >= LOOK_AT_ONCE {
            partitions = 0;
            look_at(broker, std::mem::take(&mut waiting), &mut seen).await;
        }
    }
    look_at(broker, waiting, &mut seen).await;
    seen
}

async fn look_at(broker: &Broker, topics: Vec<Arc<TopicPartitions>>, seen: &mut TopicSnapshots) {
    let looked = broker
        .cold_reads
        .run(move || topics.into_iter().map(TopicSnapshot::new).collect::<Vec<_>>())
        .await;
    for topic in looked {
        seen.all += topic.counts;
        seen.topics.push(topic);
    }
}

impl TopicSnapshot {
    fn new(of: Arc<TopicPartitions>) -> Self {
        let mut counts = Counts::default();
        let partitions: Vec<(Arc<Partition>, PartitionStats)> = of
            .partitions
            .iter()
            .flatten()
            .map(|partition| (Arc::clone(partition), partition.look()))
            .collect();
        partitions.iter().for_each(|(_, standing)| counts += standing.counts);
        Self { unopened: of.unopened(), of, partitions, counts }
    }
}

/// A metric family with one counter per topic.
struct ByTopic {
    name: &'static str,
    help: &'static str,
    count: fn(&Counts) -> u64,
}

const BY_TOPIC: &[ByTopic] = &[
    ByTopic {
        name: "kafka_server_brokertopicmetrics_messagesin_total",
        help: "Records that producers sent; without a topic: of all topics.",
        count: |counts| counts.messages_in,
    },
    ByTopic {
        name: "kafka_server_brokertopicmetrics_bytesin_total",
        help: "Bytes of batches that producers sent; without a topic: of all topics.",
        count: |counts| counts.bytes_in,
    },
    ByTopic {
        name: "kafka_server_brokertopicmetrics_bytesout_total",
        help: "Bytes of batches that consumers got; without a topic: of all topics.",
        count: |counts| counts.bytes_out,
    },
    ByTopic {
        name: "kafka_server_brokertopicmetrics_bytesrejected_total",
        help: "Bytes of batches that were refused; without a topic: of all topics.",
        count: |counts| counts.bytes_rejected,
    },
    ByTopic {
        name: "kafka_server_brokertopicmetrics_totalproducerequests_total",
        help: "Parts of Produce requests, one for each partition; without a topic: of all topics.",
        count: |counts| counts.produce_requests,
    },
    ByTopic {
        name: "kafka_server_brokertopicmetrics_failedproducerequests_total",
        help: "Appends that failed with an unexpected error, as Kafka counts them.",
        count: |counts| counts.failed_produce_requests,
    },
    ByTopic {
        name: "kafka_server_brokertopicmetrics_totalfetchrequests_total",
        help: "Reads of partitions for fetches; without a topic: of all topics.",
        count: |counts| counts.fetch_requests,
    },
    ByTopic {
        name: "kafka_server_brokertopicmetrics_failedfetchrequests_total",
        help: "Reads that failed with a storage error; without a topic: of all topics.",
        count: |counts| counts.failed_fetch_requests,
    },
];

/// A metric family with one value per partition.
struct ByPartition {
    name: &'static str,
    help: &'static str,
    value: fn(&PartitionStats) -> i64,
}

const BY_PARTITION: &[ByPartition] = &[
    ByPartition {
        name: "kafka_log_log_size",
        help: "Bytes of all segments.",
        value: |standing| i64::try_from(standing.size_bytes).unwrap_or(i64::MAX),
    },
    ByPartition {
        name: "kafka_log_log_logstartoffset",
        help: "First offset.",
        value: |standing| standing.log_start_offset.0,
    },
    ByPartition {
        name: "kafka_log_log_logendoffset",
        help: "Log end offset.",
        value: |standing| standing.log_end_offset.0,
    },
    ByPartition {
        name: "kafka_log_log_numlogsegments",
        help: "Segments.",
        value: |standing| standing.segments as i64,
    },
    ByPartition {
        name: "kafka_cluster_partition_underreplicated",
        help: "1 for a partition that has fewer replicas in sync than it should.",
        value: |standing| {
            let lacks = standing.replica_counts.is_some_and(|it| it.in_sync < it.replicas);
            i64::from(lacks || !standing.online)
        },
    },
    ByPartition {
        name: "kafka_cluster_partition_underminisr",
        help: "1 on the leader of a partition with fewer replicas in sync than needed.",
        value: |standing| standing.replica_counts.is_some_and(|it| it.in_sync < it.needed).into(),
    },
    ByPartition {
        name: "kafka_cluster_partition_atminisr",
        help: "1 on the leader of a partition with exactly as many replicas in sync as needed.",
        value: |standing| standing.replica_counts.is_some_and(|it| it.in_sync == it.needed).into(),
    },
    ByPartition {
        name: "kafka_cluster_partition_replicascount",
        help: "Assigned replicas, on the partition's leader; 0 on a follower.",
        value: |standing| standing.replica_counts.map_or(0, |it| it.replicas as i64),
    },
];

/// Writes the topic and partition metrics.
pub(super) async fn write<S: Sink>(
    out: &mut ReportWriter<'_, S>,
    broker: &Broker,
    seen: &TopicSnapshots,
) -> io::Result<()> {
    let most = broker.config.current().metrics_partitions_max();
    for family in BY_TOPIC {
        out.text.family(family.name, Kind::Counter, family.help);
        out.text.sample(family.name, &[], (family.count)(&seen.all));
        for topic in seen.topics.iter().take(most) {
            out.text.sample(
                family.name,
                &[("topic", &topic.of.name)],
                (family.count)(&topic.counts),
            );
            out.flush().await?;
        }
    }

    out.text.single(
        "headwater_unknown_producers_accepted_total",
        Kind::Counter,
        "Batches with a sequence number above 0 that were accepted from a producer without state.",
        seen.all.unknown_producers,
    );

    let partitions = || seen.topics.iter().flat_map(|topic| &topic.partitions);
    for family in BY_PARTITION {
        out.text.family(family.name, Kind::Gauge, family.help);
        for (partition, standing) in partitions().take(most) {
            let topic = &partition.name.topic;
            let index = partition.name.partition.0.to_string();
            let value = (family.value)(standing);
            out.text.sample(family.name, &[("topic", topic), ("partition", &index)], value);
            out.flush().await?;
        }
    }

    const OMITTED: &str = "headwater_metrics_omitted";
    out.text.family(
        OMITTED,
        Kind::Gauge,
        "Topics and partitions beyond headwater.metrics.partitions.max.",
    );
    for (kind, count) in [("topics", seen.topics.len()), ("partitions", partitions().count())] {
        out.text.sample(OMITTED, &[("of", kind)], count.saturating_sub(most));
    }

    Ok(())
}
