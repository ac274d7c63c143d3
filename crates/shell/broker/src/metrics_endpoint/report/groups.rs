//! Group coordinators: groups by protocol and state, offsets, rebalances, evictions, and how busy
//! the shards are.

use headwater_group::{EventKind, Limit};

use super::requests::summary;
use super::text::{Kind, Text};
use crate::broker::Broker;
use crate::coordinator::{CoordinatorCounts, CoordinatorMetrics, GroupCounts, GroupMetrics};
use crate::metrics::windows::ScrapeWindows;
use crate::metrics::{Counter, Distribution, Histogram};

const METRICS: &str = "kafka_server_group_coordinator_metrics";
const CONSUMER_STATES: [&str; 5] = ["Empty", "Assigning", "Reconciling", "Stable", "Dead"];
const STREAMS_STATES: [(&str, &str); 6] = [
    ("Empty", "empty"),
    ("NotReady", "not_ready"),
    ("Assigning", "assigning"),
    ("Reconciling", "reconciling"),
    ("Stable", "stable"),
    ("Dead", "dead"),
];
const CLASSIC_STATES: [&str; 5] =
    ["PreparingRebalance", "CompletingRebalance", "Stable", "Empty", "Dead"];

/// Writes the group coordinator metrics.
pub(super) fn write(
    text: &mut Text,
    broker: &Broker,
    (coordinators, counts): &(CoordinatorCounts, GroupCounts),
    windows: &mut ScrapeWindows<'_>,
) {
    groups(text, counts);
    let metrics = &broker.groups.service.metrics;
    counters(text, metrics);
    events(text, metrics);
    partitions(text, coordinators);
    times(text, &broker.groups.metrics, windows);
}

fn groups(text: &mut Text, counts: &GroupCounts) {
    let count = |protocol: &str, state: &str| {
        let of = counts
            .groups
            .iter()
            .filter(|((p, s), _)| *p == protocol && (state.is_empty() || *s == state));
        of.map(|(_, count)| *count).sum::<usize>()
    };

    let name = format!("{METRICS}_group_count");
    text.family(&name, Kind::Gauge, "Groups, by protocol.");
    for protocol in ["classic", "consumer", "share", "streams"] {
        text.sample(&name, &[("protocol", protocol)], count(protocol, ""));
    }

    let name = format!("{METRICS}_streams_group_count");
    text.family(&name, Kind::Gauge, "Streams groups, by state.");
    for (state, label) in STREAMS_STATES {
        text.sample(&name, &[("state", label)], count("streams", state));
    }

    let name = format!("{METRICS}_consumer_group_count");
    text.family(&name, Kind::Gauge, "Groups of the consumer protocol, by state.");
    for state in CONSUMER_STATES {
        text.sample(&name, &[("state", &*state.to_lowercase())], count("consumer", state));
    }

    // The legacy metrics of classic groups, for older dashboards.
    let manager = "kafka_coordinator_group_groupmetadatamanager";
    let all: usize = counts.groups.values().sum();
    text.single(&format!("{manager}_numgroups"), Kind::Gauge, "Groups.", all);
    text.single(
        &format!("{manager}_numoffsets"),
        Kind::Gauge,
        "Committed offsets.",
        counts.offsets,
    );
    for state in CLASSIC_STATES {
        let name = format!("{manager}_numgroups{}", state.to_lowercase());
        text.single(&name, Kind::Gauge, "Classic groups in this state.", count("classic", state));
    }
}

fn counters(text: &mut Text, metrics: &GroupMetrics) {
    let rows: [(&str, &str, &Counter); _] = [
        (
            "streams_group_rebalance_count",
            "Rebalances of streams groups.",
            &metrics.streams_rebalances,
        ),
        ("offset_commit_count", "Offsets that were committed.", &metrics.offset_commits),
        (
            "offset_deletion_count",
            "Offsets that were deleted by request.",
            &metrics.offset_deletions,
        ),
        ("offset_expiration_count", "Offsets that expired.", &metrics.offset_expirations),
        (
            "group_completed_rebalance_count",
            "Rebalances of classic groups that ended.",
            &metrics.classic_rebalances,
        ),
        (
            "consumer_group_rebalance_count",
            "Rebalances of groups of the consumer protocol.",
            &metrics.consumer_rebalances,
        ),
    ];
    for (name, help, counter) in rows {
        text.single(&format!("{METRICS}_{name}_total"), Kind::Counter, help, counter.get());
    }
}

fn events(text: &mut Text, metrics: &GroupMetrics) {
    let events = metrics.events();
    let name = "headwater_group_events_total";
    text.family(name, Kind::Counter, "Group events by type; the log has the reason for each.");
    for protocol in ["classic", "consumer", "share", "streams"] {
        for kind in EventKind::ALL.map(EventKind::name) {
            let of = events.iter().filter(|((p, k, _), _)| *p == protocol && *k == kind);
            text.sample(
                name,
                &[("protocol", protocol), ("event", kind)],
                of.map(|(_, count)| *count).sum::<u64>(),
            );
        }
    }
    let name = "headwater_group_evictions_total";
    text.family(name, Kind::Counter, "Evicted members, by the limit that they exceeded.");
    for limit in Limit::ALL.map(Limit::name) {
        let of = events.iter().filter(|((_, _, passed), _)| *passed == limit);
        text.sample(name, &[("limit", limit)], of.map(|(_, count)| *count).sum::<u64>());
    }
}

fn partitions(text: &mut Text, counts: &CoordinatorCounts) {
    let name = format!("{METRICS}_num_partitions");
    text.family(&name, Kind::Gauge, "Partitions of __consumer_offsets on this node, by state.");
    for (state, count) in
        [("active", counts.active), ("loading", counts.loading), ("failed", counts.failed)]
    {
        text.sample(&name, &[("state", state)], count);
    }

    text.single(
        &format!("{METRICS}_event_queue_size"),
        Kind::Gauge,
        "Requests that wait for a coordinator.",
        counts.queued,
    );

    let sum: u64 = counts.load_ms.iter().sum();
    let average = sum as f64 / counts.load_ms.len().max(1) as f64;
    let most = counts.load_ms.iter().max().copied().unwrap_or(0);
    text.single(
        &format!("{METRICS}_partition_load_time_avg"),
        Kind::Gauge,
        "Average time to load a partition, in milliseconds.",
        average,
    );
    text.single(
        &format!("{METRICS}_partition_load_time_max"),
        Kind::Gauge,
        "Longest load time, in milliseconds.",
        most,
    );
}

fn times(text: &mut Text, metrics: &CoordinatorMetrics, windows: &mut ScrapeWindows<'_>) {
    let rows: [(&str, &str, &'static str, &Histogram); 2] = [
        (
            "event_queue_time_ms",
            "Wait for the coordinator, in milliseconds, over a recent window.",
            "group queue",
            &metrics.queue_time,
        ),
        (
            "event_processing_time_ms",
            "Processing time, in milliseconds, over a recent window.",
            "group work",
            &metrics.processing_time,
        ),
    ];
    for (name, help, key, histogram) in rows {
        let mut all = Distribution::default();
        histogram.add_to(&mut all);
        let lately = windows.lately((key, 0), &all);
        let name = format!("{METRICS}_{name}");
        text.family(&name, Kind::Summary, help);
        summary(text, &name, &[], &lately, &all);
    }
}
