//! Replication settings.

use crate::config::definition::{Definition, NULL, boolean, int, is, long, text};

#[rustfmt::skip]
pub(in crate::config) const ROWS: &[Definition] = &[
    long("replica.lag.time.max.ms", is("30000")).high().used()
        .doc("Time after which a follower that lags leaves the ISR."),
    int("replica.fetch.min.bytes", is("1")).high().used()
        .doc("Minimum bytes of a follower's fetch response."),
    int("replica.fetch.wait.max.ms", is("500")).high().used()
        .doc("Maximum wait of a follower's fetch."),
    int("replica.fetch.max.bytes", is("1048576")).at_least(0.0).used()
        .doc("Maximum bytes per partition in a follower's fetch."),
    int("replica.fetch.response.max.bytes", is("10485760")).at_least(0.0).used()
        .doc("Maximum bytes in a follower's fetch."),
    int("replica.fetch.backoff.ms", is("1000")).at_least(0.0).used()
        .doc("Backoff of a follower after a fetch error."),
    long("replica.high.watermark.checkpoint.interval.ms", is("5000")).high().used()
        .doc("Interval between writes of the high watermarks."),
    int("replica.socket.receive.buffer.bytes", is("65536")).high()
        .doc("Receive buffer of a follower's socket."),
    int("replica.socket.timeout.ms", is("30000")).high().used()
        .doc("Timeout of a follower's requests."),
    text("replica.selector.class", NULL).used()
        .doc("Replica that a consumer reads from: org.apache.kafka.common.replica.RackAwareReplicaSelector takes one in its client.rack; otherwise the leader."),
    int("num.replica.fetchers", is("1")).at_least(1.0).high().cluster_wide().used()
        .doc("Connections of a follower to each leader."),
    boolean("auto.leader.rebalance.enable", is("true")).high().used()
        .doc("Moves leadership back to preferred replicas automatically."),
    long("leader.imbalance.check.interval.seconds", is("300")).at_least(1.0).high().used()
        .doc("Interval between checks for partitions whose leader is not the preferred replica."),
    boolean("unclean.leader.election.enable", is("false")).high().cluster_wide().used()
        .doc("Lets a replica outside the ISR lead when none inside is left; records may be lost."),
    long("unclean.leader.election.interval.ms", is("300000")).at_least(1.0).internal().used()
        .doc("Time between two checks for partitions without leader."),
    boolean("controlled.shutdown.enable", is("true")).used()
        .doc("Moves leadership to other brokers before a broker stops."),
];
