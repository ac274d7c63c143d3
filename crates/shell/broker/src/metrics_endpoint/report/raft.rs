//! Metrics of this node's replica of the metadata log, and of its Raft requests.

use headwater_base::NodeId;
use headwater_raft::Role;
use headwater_runtime::sync::lock;

use super::requests::summary;
use super::text::{Kind, Text};
use crate::broker::Broker;
use crate::metrics::Distribution;
use crate::metrics::windows::ScrapeWindows;

pub(super) fn write(text: &mut Text, broker: &Broker, windows: &mut ScrapeWindows<'_>) {
    let status = broker.quorum.status();
    let metrics = broker.quorum.metrics();

    let node = |id: Option<NodeId>| i64::from(id.unwrap_or(NodeId::NONE).0);
    let high_watermark = broker.image().provenance.offset.0 + 1;
    let gauges = [
        ("current_leader", "Node id of the metadata quorum's leader.", node(status.leader_id)),
        ("current_vote", "Node id for which this node voted.", node(status.voted_id)),
        ("current_epoch", "Epoch of the metadata quorum.", i64::from(status.epoch.0)),
        ("high_watermark", "High watermark of the metadata log.", high_watermark),
        ("log_end_offset", "End offset of the metadata log.", broker.quorum.log_end_offset().0),
    ];
    for (name, help, value) in gauges {
        text.single(&format!("kafka_server_raft_metrics_{name}"), Kind::Gauge, help, value);
    }

    const STATE: &str = "kafka_server_raft_metrics_current_state";
    let state = match *lock(&metrics.role) {
        Role::Unattached => "unattached",
        Role::Follower if status.is_voter => "follower",
        Role::Follower => "observer",
        Role::Prospective => "prospective",
        Role::Candidate => "candidate",
        Role::Leader => "leader",
        Role::Resigned => "resigned",
    };
    text.family(STATE, Kind::Gauge, "1 for this node's Raft state.");
    text.sample(STATE, &[("current_state", state)], true);

    let traffic = &metrics.traffic;
    let counters = [
        ("metrics_append_records", "Metadata records appended.", &metrics.appended_records),
        ("metrics_fetch_records", "Metadata records fetched.", &metrics.fetched_records),
        ("channel_metrics_request", "Raft requests sent.", &traffic.requests),
        ("channel_metrics_response", "Raft responses received.", &traffic.responses),
        ("channel_metrics_outgoing_byte", "Bytes of Raft requests sent.", &traffic.bytes_out),
        ("channel_metrics_incoming_byte", "Bytes of Raft responses received.", &traffic.bytes_in),
    ];
    for (name, help, counter) in counters {
        text.single(&format!("kafka_server_raft_{name}_total"), Kind::Counter, help, counter.get());
    }

    const LATENCY: &str = "kafka_server_raft_metrics_commit_latency";
    let mut all = Distribution::default();
    metrics.commit_latency.add_to(&mut all);
    text.family(LATENCY, Kind::Summary, "Time to commit metadata, in milliseconds.");
    summary(text, LATENCY, &[], &windows.lately((LATENCY, 0), &all), &all);
}
