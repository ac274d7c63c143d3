//! Per-group settings. Each defaults to the node setting of the same name with the prefix `group.`.

use crate::config::definition::Check::{OffsetReset, OneOf};
use crate::config::definition::{Definition, NULL, boolean, int, is, list, long, text};

#[rustfmt::skip]
pub(in crate::config) const ROWS: &[Definition] = &[
    int("consumer.assignment.interval.ms", is("1000")).at_least(0.0).group().used()
        .doc("Shortest time between two assignments of the group."),
    boolean("consumer.assignor.offload.enable", is("true")).group().internal()
        .doc("Whether assignments are computed on a background thread."),
    int("consumer.heartbeat.interval.ms", is("5000")).at_least(1.0).group().used()
        .doc("Interval between heartbeats of a member."),
    int("consumer.session.timeout.ms", is("45000")).at_least(1.0).group().used()
        .doc("Time without a heartbeat after which a member is removed."),
    boolean("errors.deadletterqueue.copy.record.enable", is("false")).group().used()
        .doc("Whether a dead letter has the key and value of its record, in addition to the headers that identify it. If it is not set, only letters in headwater-dlq.TOPIC have them."),
    text("errors.deadletterqueue.topic.name", is("")).group().used()
        .doc("Topic that receives a dead letter for each record that the share group rejects or fails to process. If it is not set, the records of TOPIC go to headwater-dlq.TOPIC. An empty value means no dead letters."),
    boolean("headwater.share.deliver.at.enable", is("false")).group().extension().used()
        .doc("Whether a record with the header headwater.deliver-at is withheld until that time, in milliseconds since 1970."),
    text("headwater.share.ordering", is("none")).check(OneOf(&["none", "key"])).group().extension().used()
        .doc("With key, a record is delivered only after all earlier records with its key in its partition are finished."),
    int("headwater.share.retry.backoff.max.ms", is("60000")).at_least(0.0).group().extension().used()
        .doc("Longest back-off before a released record is delivered again."),
    int("headwater.share.retry.backoff.ms", is("0")).at_least(0.0).group().extension().used()
        .doc("Back-off after the first release of a record; it doubles with each delivery. 0 delivers again at once."),
    int("share.assignment.interval.ms", is("1000")).at_least(0.0).group().used()
        .doc("Shortest time between two assignments of the share group."),
    boolean("share.assignor.offload.enable", is("true")).group().internal()
        .doc("Whether assignments are computed on a background thread."),
    text("share.auto.offset.reset", is("earliest")).check(OffsetReset).group().used()
        .doc("Where a share group begins to read: earliest, latest, or so long before now."),
    int("share.delivery.count.limit", is("5")).at_least(2.0).group().used()
        .doc("Deliveries of a record before it is given up."),
    int("share.heartbeat.interval.ms", is("5000")).at_least(1.0).group().used()
        .doc("Interval between heartbeats of a member of the share group."),
    text("share.isolation.level", is("read_committed")).check(OneOf(&["read_committed", "read_uncommitted"])).group().used()
        .doc("Whether records of open and aborted transactions are delivered."),
    int("share.partition.max.record.locks", is("2000")).at_least(100.0).group().used()
        .doc("Maximum records of a partition that are out at a time."),
    int("share.record.lock.duration.ms", is("30000")).at_least(1000.0).group().used()
        .doc("How long a member has to acknowledge a record."),
    boolean("share.renew.acknowledge.enable", is("true")).group().used()
        .doc("Whether a member may ask for more time for a record."),
    int("share.session.timeout.ms", is("45000")).at_least(1.0).group().used()
        .doc("Time without a heartbeat after which a member of the share group is removed."),
    long("streams.acceptable.recovery.lag", is("10000")).at_least(0.0).group().internal().used()
        .doc("Lag up to which a warm-up task counts as caught up; it is sent to the members."),
    int("streams.assignment.interval.ms", is("1000")).at_least(0.0).group().used()
        .doc("Shortest time between two assignments of the streams group."),
    text("streams.assignor.name", NULL).group().used()
        .doc("Task assignor of the streams group, one of group.streams.assignors."),
    boolean("streams.assignor.offload.enable", is("true")).group().internal()
        .doc("Whether assignments are computed on a background thread."),
    int("streams.heartbeat.interval.ms", is("5000")).at_least(1.0).group().used()
        .doc("Interval between heartbeats of a member of the streams group."),
    int("streams.initial.rebalance.delay.ms", is("3000")).at_least(0.0).group().used()
        .doc("How long a new streams group waits for more members."),
    int("streams.num.standby.replicas", is("0")).at_least(0.0).group().used()
        .doc("Standby copies of each task."),
    int("streams.num.warmup.replicas", is("2")).at_least(0.0).group().internal()
        .doc("Maximum warm-up tasks of the streams group."),
    list("streams.rack.aware.assignment.tags", is("")).maybe_empty_list_of(&[]).low().group().used()
        .doc("Client tags that the members of a streams group should have; a member that lacks one gets a warning."),
    int("streams.session.timeout.ms", is("45000")).at_least(1.0).group().used()
        .doc("Time without a heartbeat after which a member of the streams group is removed."),
    int("streams.task.offset.interval.ms", is("60000")).at_least(1.0).group().internal().used()
        .doc("Interval at which a streams member reports its task offsets."),
];
