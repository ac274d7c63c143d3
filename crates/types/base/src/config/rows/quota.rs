//! Quotas, delegation tokens and authorization.

use crate::config::definition::Check::NotNull;
use crate::config::definition::{Definition, NULL, class, int, is, long, password, text};

#[rustfmt::skip]
pub(in crate::config) const ROWS: &[Definition] = &[
    text("authorizer.class.name", is("")).check(NotNull).low().used()
        .doc("The authorizer: org.apache.kafka.metadata.authorizer.StandardAuthorizer enforces ACLs; if empty, all requests are allowed."),
    class("principal.builder.class", is("org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder")).per_broker().restricts()
        .doc("Java class that names the user behind a connection."),
    class("client.quota.callback.class", NULL).low().restricts()
        .doc("Java class that sets clients' quotas."),
    int("quota.window.num", is("11")).at_least(1.0).low().used()
        .doc("Windows over which clients' rates are measured."),
    int("quota.window.size.seconds", is("1")).at_least(1.0).low().used()
        .doc("Length of a window of client quotas."),
    int("controller.quota.window.num", is("11")).at_least(1.0).low().used()
        .doc("Windows over which rates of topic changes are measured."),
    int("controller.quota.window.size.seconds", is("1")).at_least(1.0).low().used()
        .doc("Length of a window of the controller mutation quota."),
    int("replication.quota.window.num", is("11")).at_least(1.0).low().used()
        .doc("Windows over which replication is measured."),
    int("replication.quota.window.size.seconds", is("1")).at_least(1.0).low().used()
        .doc("Length of a window of replication quotas."),
    int("alter.log.dirs.replication.quota.window.num", is("11")).at_least(1.0).low()
        .doc("Windows over which moves between directories are measured."),
    int("alter.log.dirs.replication.quota.window.size.seconds", is("1")).at_least(1.0).low()
        .doc("Length of such a window."),
    long("leader.replication.throttled.rate", is("9223372036854775807")).at_least(0.0).dynamic_only().used()
        .doc("Bytes a second that throttled replicas send to other brokers."),
    long("follower.replication.throttled.rate", is("9223372036854775807")).at_least(0.0).dynamic_only().used()
        .doc("Bytes a second that throttled replicas fetch."),
    long("replica.alter.log.dirs.io.max.bytes.per.second", is("9223372036854775807")).at_least(0.0).dynamic_only().used()
        .doc("Bytes a second that are copied between this node's log directories."),
    password("delegation.token.secret.key", NULL).used()
        .doc("Secret that signs delegation tokens; the same on every node."),
    long("delegation.token.max.lifetime.ms", is("604800000")).at_least(1.0).used()
        .doc("Longest life of a token."),
    long("delegation.token.expiry.time.ms", is("86400000")).at_least(1.0).used()
        .doc("Life of a token until it must be renewed."),
    long("delegation.token.expiry.check.interval.ms", is("3600000")).at_least(1.0).low().used()
        .doc("Interval between checks for expired tokens."),
];
