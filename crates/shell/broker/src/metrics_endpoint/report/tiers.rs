//! Tiered storage metrics. They have no samples on a broker that has neither an object store nor a
//! tiered replica.

use std::io;

use headwater_remote::Counters;
use headwater_runtime::metrics::Counter;

use super::text::{Kind, Text};
use super::topics::TopicSnapshots;
use super::{ReportWriter, Sink};
use crate::broker::Broker;
use crate::tier_state::{PROBLEM_KINDS, TierState};

type Row = (&'static str, &'static str, fn(&Counters) -> &Counter);

const COUNTERS: [Row; 8] = [
    ("copyrequests", "Attempts to copy a segment to remote storage.", |it| &it.copy_requests),
    ("copyerrors", "Failed attempts to copy a segment to remote storage.", |it| &it.copy_errors),
    ("copybytes", "Bytes of the segments that were copied to remote storage.", |it| &it.copy_bytes),
    ("fetchrequests", "Downloads of indexes or records from remote storage.", |it| {
        &it.fetch_requests
    }),
    ("fetcherrors", "Failed downloads from remote storage.", |it| &it.fetch_errors),
    ("fetchbytes", "Bytes of records that were downloaded from remote storage.", |it| {
        &it.fetch_bytes
    }),
    ("deleterequests", "Attempts to delete a remote segment.", |it| &it.delete_requests),
    ("deleteerrors", "Failed attempts to delete a remote segment.", |it| &it.delete_errors),
];

/// The names and help texts of the tiered storage gauges. Only leader replicas are counted, so that
/// a sum over all brokers includes each partition once.
const GAUGES: [(&str, &str); 5] = [
    ("headwater_tiered_local_bytes", "Bytes on disk"),
    ("kafka_server_brokertopicmetrics_remotelogsizebytes", "Bytes in remote storage"),
    ("kafka_server_brokertopicmetrics_remotelogmetadatacount", "Segments in remote storage"),
    (
        "kafka_server_brokertopicmetrics_remotecopylagbytes",
        "Bytes of closed segments that are not copied yet",
    ),
    (
        "kafka_server_brokertopicmetrics_remotecopylagsegments",
        "Closed segments that are not copied yet",
    ),
];

#[derive(Default)]
struct Summary<'a> {
    /// The values of [`GAUGES`] for each tiered topic.
    topics: Vec<(&'a str, [u64; GAUGES.len()])>,
    problems: Vec<&'static str>,
    unknown_replicas: u64,
}

impl<'a> Summary<'a> {
    fn of(broker: &Broker, seen: &'a TopicSnapshots) -> Self {
        let mut summary = Self::default();
        for topic in &seen.topics {
            let mut sums = None;
            for (partition, stats) in &topic.partitions {
                let Some(state) = TierState::of(broker, partition) else { continue };
                summary.unknown_replicas += u64::from(state.remote.is_none());
                summary.problems.extend(state.problems.iter().map(|(kind, _)| *kind));
                let sums = sums.get_or_insert([0_u64; GAUGES.len()]);
                if stats.replica_counts.is_some() {
                    let it = state.remote.unwrap_or_default();
                    let values = [
                        stats.size_bytes,
                        it.remote_bytes,
                        it.remote_segments,
                        it.uncopied.bytes,
                        it.uncopied.segments,
                    ];
                    sums.iter_mut().zip(values).for_each(|(sum, value)| *sum += value);
                }
            }
            summary.topics.extend(sums.map(|sums| (&*topic.of.name, sums)));
        }
        summary
    }

    fn write_problems(&self, text: &mut Text) {
        let name = "headwater_tiered_problems";
        text.family(name, Kind::Gauge, "Tiered replicas that have a problem, by its kind.");
        for kind in PROBLEM_KINDS.iter().filter(|_| !self.topics.is_empty()) {
            text.sample(
                name,
                &[("kind", *kind)],
                self.problems.iter().filter(|it| *it == kind).count(),
            );
        }
        let name = "headwater_tiered_unknown_replicas";
        text.family(
            name,
            Kind::Gauge,
            "Tiered replicas whose remote log metadata has not been read.",
        );
        if !self.topics.is_empty() {
            text.sample(name, &[], self.unknown_replicas);
        }
    }
}

pub(super) async fn write<S: Sink>(
    out: &mut ReportWriter<'_, S>,
    broker: &Broker,
    seen: &TopicSnapshots,
) -> io::Result<()> {
    for (name, help, counter) in COUNTERS {
        let name = format!("kafka_server_brokertopicmetrics_remote{name}_total");
        out.text.family(&name, Kind::Counter, help);
        if let Some(remote) = &broker.remote {
            out.text.sample(&name, &[], counter(remote.counters()).get());
        }
    }

    let summary = Summary::of(broker, seen);
    summary.write_problems(&mut out.text);

    let max_topics = broker.config.current().metrics_partitions_max();
    for (index, (name, help)) in GAUGES.into_iter().enumerate() {
        out.text.family(
            name,
            Kind::Gauge,
            &format!("{help}, of the tiered partitions that this broker leads."),
        );
        if !summary.topics.is_empty() {
            out.text.sample(
                name,
                &[],
                summary.topics.iter().map(|(_, sums)| sums[index]).sum::<u64>(),
            );
        }
        for (topic, sums) in summary.topics.iter().take(max_topics) {
            out.text.sample(name, &[("topic", *topic)], sums[index]);
            out.flush().await?;
        }
    }

    Ok(())
}
