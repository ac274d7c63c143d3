//! Node metrics: identity, replicas, controller, connections and memory.

use headwater_base::NodeId;
use headwater_metadata::Image;

use super::replication;
use super::text::{Kind, Text};
use super::topics::TopicSnapshots;
use crate::broker::Broker;

/// The value of Kafka's `BrokerState.RUNNING`.
const RUNNING: i64 = 3;

/// Writes the node metrics.
pub(super) fn write(text: &mut Text, broker: &Broker, seen: &TopicSnapshots) {
    write_identity(text, broker);
    write_ignored_settings(text, broker);
    let image = broker.image();
    write_replicas(text, broker, &image, seen);
    replication::write(text, broker, seen);
    write_controller(text, broker, &image);
    write_connections(text, broker);
    write_client_software(text, broker);
    memory(text, broker);

    let sessions = broker.fetch_sessions();
    text.single(
        "kafka_server_fetchsessioncache_numincrementalfetchsessions",
        Kind::Gauge,
        "Cached fetch sessions.",
        sessions.len(),
    );
    text.single(
        "kafka_server_fetchsessioncache_incrementalfetchsessionevictions_total",
        Kind::Counter,
        "Evicted fetch sessions.",
        sessions.evictions(),
    );
}

fn write_identity(text: &mut Text, broker: &Broker) {
    let roles = broker.config.file().roles;
    let roles = match (roles.broker, roles.controller) {
        (true, true) => "broker,controller",
        (true, false) => "broker",
        _ => "controller",
    };
    let node = broker.node_id.to_string();
    text.family(
        "headwater_info",
        Kind::Gauge,
        "Always 1; the labels identify the node and its version.",
    );
    let labels = [
        ("version", env!("CARGO_PKG_VERSION")),
        ("kafka_version", "4.4.0"),
        ("node_id", &node),
        ("cluster_id", &broker.cluster_id),
        ("roles", roles),
    ];
    text.sample("headwater_info", &labels, 1_u64);

    let (since, started_ms) = broker.metrics.started;
    let uptime = broker.runtime.now().since(since).as_secs_f64();
    text.single("headwater_uptime_seconds", Kind::Gauge, "Time since the start.", uptime);
    let started = started_ms as f64 / 1e3;
    text.single(
        "process_start_time_seconds",
        Kind::Gauge,
        "Time of the start, since 1970.",
        started,
    );

    let state = "kafka_server_kafkaserver_brokerstate";
    text.single(state, Kind::Gauge, "3 while the broker serves.", RUNNING);
}

fn write_ignored_settings(text: &mut Text, broker: &Broker) {
    let config = broker.config.current();
    let ignored = config.ignored_settings();

    text.single(
        "headwater_ignored_settings",
        Kind::Gauge,
        "Stored dynamic settings that this node ignores.",
        ignored.len(),
    );
    text.single(
        "headwater_ignored_retention_settings",
        Kind::Gauge,
        "Ignored settings for which this node suspends retention or compaction.",
        ignored.iter().filter(|it| it.suspends.is_some()).count(),
    );
}

fn write_replicas(text: &mut Text, broker: &Broker, image: &Image, seen: &TopicSnapshots) {
    let partitions = || seen.topics.iter().flat_map(|topic| &topic.partitions);
    let leaders = partitions().filter(|(partition, _)| partition.leads()).count();
    let unopened: usize = seen.topics.iter().map(|topic| topic.unopened).sum();
    let offline = unopened + partitions().filter(|(_, standing)| !standing.online).count();

    let all_replica_counts = || partitions().filter_map(|(_, standing)| standing.replica_counts);
    let under_replicated = all_replica_counts().filter(|it| it.in_sync < it.replicas).count();
    let under_min = all_replica_counts().filter(|it| it.in_sync < it.needed).count();
    let at_min = all_replica_counts().filter(|it| it.in_sync == it.needed).count();

    let led =
        image.topics.iter().flat_map(|topic| topic.partitions()).map(|(_, partition)| partition);
    let reassigning = led.filter(|it| it.leader == broker.node_id && it.is_reassigning()).count();

    let counts = [
        ("partitioncount", "Replicas on this node.", partitions().count() + unopened),
        ("leadercount", "Partitions that this node leads.", leaders),
        ("offlinereplicacount", "Replicas on this node that cannot be served.", offline),
        (
            "underreplicatedpartitions",
            "Partitions led here with fewer replicas in sync than replicas.",
            under_replicated,
        ),
        (
            "underminisrpartitioncount",
            "Partitions led here with fewer replicas in sync than needed.",
            under_min,
        ),
        (
            "atminisrpartitioncount",
            "Partitions led here with exactly as many replicas in sync as needed.",
            at_min,
        ),
        ("reassigningpartitions", "Partitions led here that are being reassigned.", reassigning),
    ];
    for (name, help, value) in counts {
        text.single(&format!("kafka_server_replicamanager_{name}"), Kind::Gauge, help, value);
    }
}

fn write_controller(text: &mut Text, broker: &Broker, image: &Image) {
    let mut partitions = 0_usize;
    let (mut offline, mut imbalanced) = (0_usize, 0_usize);
    for topic in image.topics.iter() {
        for (_, partition) in topic.partitions() {
            partitions += 1;
            offline += usize::from(partition.leader == NodeId::NONE);
            imbalanced += usize::from(!partition.has_preferred_leader());
        }
    }

    let fenced = image.cluster.brokers().filter(|broker| broker.fenced).count();
    let active = image.cluster.brokers().filter(|broker| broker.is_active()).count();
    let provenance = image.provenance;
    let offset = provenance.offset.0;
    let status = broker.quorum.status();
    let is_behind = !status.is_active && broker.quorum.log_end_offset() > provenance.offset + 1;

    let values = [
        ("activecontrollercount", "1 on the active controller.", i64::from(status.is_active)),
        ("activebrokercount", "Brokers that are registered and not fenced.", active as i64),
        ("fencedbrokercount", "Brokers that are registered and fenced.", fenced as i64),
        ("globaltopiccount", "Topics of the cluster.", image.topics.len() as i64),
        ("globalpartitioncount", "Partitions of the cluster.", partitions as i64),
        ("offlinepartitionscount", "Partitions without a leader.", offline as i64),
        (
            "preferredreplicaimbalancecount",
            "Partitions whose leader is not the preferred replica.",
            imbalanced as i64,
        ),
        (
            "lastappliedrecordoffset",
            "Last offset of the metadata that this node has applied.",
            offset,
        ),
        ("lastcommittedrecordoffset", "Last offset of the metadata that is committed.", offset),
        (
            "lastappliedrecordtimestamp",
            "Timestamp of the last applied metadata record, in milliseconds since 1970.",
            provenance.last_timestamp_ms,
        ),
        (
            "lastappliedrecordlagms",
            "Age of the last applied metadata record while later ones wait to be applied, in \
             milliseconds; else 0.",
            if is_behind {
                (broker.runtime.wall_clock_ms() - provenance.last_timestamp_ms).max(0)
            } else {
                0
            },
        ),
    ];
    for (name, help, value) in values {
        text.single(&format!("kafka_controller_kafkacontroller_{name}"), Kind::Gauge, help, value);
    }

    text.single(
        "kafka_controller_controllerstats_uncleanleaderelections_total",
        Kind::Counter,
        "Unclean leader elections by this node as the active controller.",
        broker.quorum.metrics().unclean_elections.get(),
    );
}

fn write_connections(text: &mut Text, broker: &Broker) {
    let metrics = &broker.metrics;
    let mut family = |name: &str, kind, help, value: &dyn Fn(usize) -> u64| {
        text.family(name, kind, help);
        for (number, listener) in metrics.listeners.iter().enumerate() {
            let labels = [("listener", listener.name.as_str()), ("networkProcessor", "all")];
            text.sample(name, &labels, value(number));
        }
    };

    let of = |number: usize| &metrics.listeners[number];
    let traffic = |number: usize| metrics.cores.iter().map(move |core| core.traffic(number));
    let prefix = "kafka_server_socket_server_metrics_";

    family(
        &format!("{prefix}connection_count"),
        Kind::Gauge,
        "Connections that are open.",
        &|number| of(number).accepted.get().saturating_sub(of(number).closed.get()),
    );
    family(
        &format!("{prefix}connection_creation_total"),
        Kind::Counter,
        "Accepted connections.",
        &|number| of(number).accepted.get(),
    );
    family(
        &format!("{prefix}connection_close_total"),
        Kind::Counter,
        "Closed connections.",
        &|number| of(number).closed.get(),
    );

    family(&format!("{prefix}incoming_byte_total"), Kind::Counter, "Bytes received.", &|number| {
        traffic(number).map(|core| core.bytes_in.get()).sum()
    });
    family(&format!("{prefix}outgoing_byte_total"), Kind::Counter, "Bytes sent.", &|number| {
        traffic(number).map(|core| core.bytes_out.get()).sum()
    });

    let refused = "headwater_connections_refused_total";
    family(
        refused,
        Kind::Counter,
        "Connections that were refused because a limit was reached.",
        &|number| of(number).refused.get(),
    );
    let broken = "headwater_connections_broken_total";
    family(
        broken,
        Kind::Counter,
        "Connections that were closed for a malformed request.",
        &|number| of(number).broken.get(),
    );
    let moved = "headwater_connections_moved_total";
    family(moved, Kind::Counter, "Times that a connection moved to another core.", &|number| {
        of(number).moved.get()
    });
}

fn write_client_software(text: &mut Text, broker: &Broker) {
    const NAME: &str = "kafka_server_socket_server_metrics_connections_software";
    text.family(NAME, Kind::Gauge, "Open connections, by client software.");
    broker.metrics.client_software.for_each(|software, (), connections| {
        let labels = [
            ("clientSoftwareName", &*software.name),
            ("clientSoftwareVersion", &software.version),
            ("listener", &software.listener),
            ("networkProcessor", "all"),
        ];
        text.sample(NAME, &labels, connections);
    });
}

fn memory(text: &mut Text, broker: &Broker) {
    let (all, free) = broker.memory_left();
    let prefix = "kafka_network_socketserver_memorypool";
    text.single(
        &format!("{prefix}available"),
        Kind::Gauge,
        "Memory for large requests that is free.",
        free,
    );
    text.single(
        &format!("{prefix}used"),
        Kind::Gauge,
        "Memory that large requests hold.",
        all.saturating_sub(free),
    );
}
