//! Node identity and controller quorum settings.

use crate::config::definition::Check::{HostPorts, Voters};
use crate::config::definition::{Definition, NULL, REQUIRED, boolean, int, is, list, long, text};

#[rustfmt::skip]
pub(in crate::config) const ROWS: &[Definition] = &[
    list("process.roles", REQUIRED).list_of(&["broker", "controller"]).high().used()
        .doc("What this node is: broker, controller or both."),
    int("node.id", REQUIRED).at_least(0.0).high().used()
        .doc("The id of this node, unique in the cluster."),
    int("broker.id", is("-1")).high().used()
        .doc("Older name of node.id; both must agree when both are set."),
    text("broker.rack", NULL).used()
        .doc("Rack or zone of this broker."),
    list("controller.listener.names", REQUIRED).list_of(&[]).high().used()
        .doc("Names of the listeners that belong to the controller."),
    list("controller.quorum.voters", is("")).check(Voters).high().used()
        .doc("The voters of a static quorum, as id@host:port."),
    list("controller.quorum.bootstrap.servers", is("")).check(HostPorts).high().used()
        .doc("Where members of a dynamic quorum can be found."),
    boolean("controller.quorum.auto.join.enable", is("false")).low().used()
        .doc("Whether a new controller joins the quorum automatically."),
    int("controller.quorum.election.timeout.ms", is("1000")).at_least(0.0).high().used()
        .doc("Time without a leader after which a voter starts an election."),
    int("controller.quorum.fetch.timeout.ms", is("2000")).at_least(0.0).high().used()
        .doc("Time without a fetch response from the leader after which a voter becomes a candidate."),
    int("controller.quorum.election.backoff.max.ms", is("1000")).at_least(0.0).high().used()
        .doc("Maximum random backoff between elections."),
    int("controller.quorum.append.linger.ms", is("25")).at_least(0.0)
        .doc("How long the leader collects metadata records before it writes them."),
    int("controller.quorum.request.timeout.ms", is("2000")).at_least(0.0).used()
        .doc("Timeout of requests between members of the quorum."),
    int("controller.quorum.retry.backoff.ms", is("20")).at_least(0.0).low().used()
        .doc("Backoff before a request inside the quorum is retried."),
    int("controller.quorum.fetch.max.bytes", is("1048576")).at_least(1.0).low().used()
        .doc("Maximum bytes of metadata records in one fetch."),
    int("controller.quorum.fetch.snapshot.max.bytes", is("1048576")).at_least(1.0).low().used()
        .doc("Maximum bytes of a snapshot in one fetch."),
    int("controller.socket.timeout.ms", is("30000"))
        .doc("Timeout for a response of the controller."),
    long("controller.performance.always.log.threshold.ms", is("2000")).at_least(0.0).internal()
        .doc("Duration from which a slow controller event is always logged."),
    long("controller.performance.sample.period.ms", is("60000")).at_least(100.0).internal()
        .doc("Period over which controller events are measured."),
    int("broker.heartbeat.interval.ms", is("2000")).used()
        .doc("Interval between heartbeats of a broker."),
    int("broker.session.timeout.ms", is("9000")).used()
        .doc("Time without a heartbeat after which the controller fences a broker."),
    int("initial.broker.registration.timeout.ms", is("60000")).used()
        .doc("How long a starting broker tries to register."),
    long("server.max.startup.time.ms", is("9223372036854775807")).at_least(0.0).internal()
        .doc("Longest start before the node gives up."),
    text("metadata.log.dir", NULL).high().used()
        .doc("Directory of the metadata log; the first of log.dirs when not set."),
    int("metadata.log.segment.bytes", is("1073741824")).at_least(8388608.0).high().used()
        .doc("Size at which a metadata segment is closed."),
    long("metadata.log.segment.ms", is("604800000")).high().used()
        .doc("Age at which a metadata segment is closed."),
    long("metadata.log.max.record.bytes.between.snapshots", is("20971520")).at_least(1.0).high().used()
        .doc("Bytes of new metadata records that trigger a snapshot."),
    long("metadata.log.max.snapshot.interval.ms", is("3600000")).at_least(0.0).high().used()
        .doc("Age of metadata changes that triggers a snapshot; 0 turns this off."),
    int("metadata.max.idle.interval.ms", is("500")).at_least(0.0).low()
        .doc("Kafka writes a no-op record this often while nothing happens; here nothing is written."),
    long("metadata.max.retention.bytes", is("104857600")).high().used()
        .doc("Size of metadata log and snapshots above which old ones are deleted."),
    long("metadata.max.retention.ms", is("604800000")).high().used()
        .doc("Age at which old metadata logs and snapshots are deleted."),
    int("internal.metadata.log.segment.bytes", NULL).low().internal()
        .doc("Size of a metadata segment, for tests."),
    int("internal.metadata.max.batch.size.in.bytes", is("8388608")).low().internal()
        .doc("Largest batch of metadata records."),
    long("internal.metadata.delete.delay.millis", is("60000")).low().internal()
        .doc("Pause before a metadata file is deleted."),
    boolean("unstable.api.versions.enable", is("false")).high().internal()
        .doc("Offers API versions that are still in development."),
    boolean("unstable.feature.versions.enable", is("false")).high().internal()
        .doc("Allows feature levels that are still in development."),
];
