//! Replication traffic and follower lag.

use super::text::{Kind, Text};
use super::topics::TopicSnapshots;
use crate::broker::Broker;
use crate::replication::spread;

/// Writes the replication metrics.
pub(super) fn write(text: &mut Text, broker: &Broker, seen: &TopicSnapshots) {
    let copies = &broker.copies;
    let counts = [
        (
            "brokertopicmetrics_replicationbytesin_total",
            "Bytes fetched from leaders.",
            &copies.received.bytes,
        ),
        (
            "brokertopicmetrics_replicationbytesout_total",
            "Bytes sent to followers.",
            &copies.sent.bytes,
        ),
        (
            "replicamanager_isrexpands_total",
            "Replicas that came back in sync.",
            &copies.isr_expands,
        ),
        (
            "replicamanager_isrshrinks_total",
            "Times that replicas fell out of sync.",
            &copies.isr_shrinks,
        ),
    ];
    for (name, help, count) in counts {
        text.single(&format!("kafka_server_{name}"), Kind::Counter, help, count.get());
    }

    const FETCHES: &str = "kafka_server_fetcherstats_requests_total";
    text.family(FETCHES, Kind::Counter, "Completed fetches of each replica fetcher.");
    broker.metrics.replica_fetches.for_each(|(leader, number), fetches, _| {
        let client = format!("ReplicaFetcherThread-{number}-{leader}");
        text.sample(FETCHES, &[("clientId", &client)], fetches.get());
    });

    lags(text, broker, seen);
}

/// Writes the lag of each follower replica on this broker, and the maximum.
fn lags(text: &mut Text, broker: &Broker, seen: &TopicSnapshots) {
    let partitions = seen.topics.iter().flat_map(|topic| &topic.partitions);
    let following = partitions.filter_map(|(partition, standing)| Some((partition, standing.lag?)));
    let lags: Vec<_> = following.collect();
    const MAX_LAG: &str = "kafka_server_replicafetchermanager_maxlag";
    text.family(
        MAX_LAG,
        Kind::Gauge,
        "The largest lag of a follower on this node, in committed records.",
    );
    let most = lags.iter().map(|(_, lag)| *lag).max().unwrap_or(0);
    text.sample(MAX_LAG, &[("clientId", "Replica")], most);
    let config = broker.config.current();
    let image = broker.image();
    let fetchers = config.replica_fetch().fetchers;
    const LAG: &str = "kafka_server_fetcherlagmetrics_consumerlag";
    text.family(LAG, Kind::Gauge, "Committed records that a follower here lacks.");
    for (partition, lag) in lags.into_iter().take(config.metrics_partitions_max()) {
        let registration = image.topics.partition(partition.id.topic_id, partition.id.partition);
        let Some(leader) = registration.map(|it| it.leader) else { continue };
        let client = format!("ReplicaFetcherThread-{}-{leader}", spread(&partition.id, fetchers));
        let index = partition.name.partition.0.to_string();
        let labels =
            [("clientId", &*client), ("topic", &partition.name.topic), ("partition", &index)];
        text.sample(LAG, &labels, lag);
    }
}
