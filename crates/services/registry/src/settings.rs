//! The registry's settings, under Confluent's names.

use headwater_host::definition::{Check, Definition, NULL, boolean, int, is, short, text};

#[rustfmt::skip]
pub(crate) const ROWS: &[Definition] = &[
    text("kafkastore.topic", is("_schemas")).doc("The topic that stores schemas and settings: one partition, compacted."),
    short("kafkastore.topic.replication.factor", is("-1")).at_least(-1.0).doc("The replication factor of a new topic. -1 is 3, or the number of brokers if there are fewer."),
    text("schema.registry.group.id", is("schema-registry")).doc("The group in which instances elect their leader."),
    int("kafkagroup.session.timeout.ms", NULL).at_least(1.0).doc("How long after its last heartbeat an instance leaves the group. By default 6000, or the brokers' minimum if that is higher."),
    int("kafkagroup.heartbeat.interval.ms", is("1000")).at_least(1.0).doc("The time between heartbeats."),
    text("leader.eligibility", is("auto")).check(Check::OneOfAnyCase(&["auto", "true", "false"]))
        .doc("Whether this instance can be the leader. With auto it cannot while an eligible instance of another implementation is in the group."),
    text("schema.compatibility.level", is("backward"))
        .check(Check::OneOfAnyCase(&["none", "backward", "backward_transitive", "forward", "forward_transitive", "full", "full_transitive"]))
        .doc("The compatibility level where none is configured."),
    boolean("mode.mutability", is("true")).doc("Whether modes can be changed."),
    boolean("strict.acls", is("false")).doc("Whether configuring a subject needs ALTER_CONFIGS and deleting it DELETE, even if the brokers do not set headwater.acl.strict.subjects."),
];
