//! Headwater's own settings. All begin with `headwater.`.

use crate::config::definition::Check::{OffsetReset, OneOf, OneOfAnyCase};
use crate::config::definition::{Definition, NULL, boolean, int, is, list, long, password, text};

/// The definitions of the node-level `headwater.*` settings, which Apache Kafka does not have.
#[rustfmt::skip]
pub(in crate::config) const NODE: &[Definition] = &[
    text("headwater.acks.all", is("disk")).check(OneOf(&["disk", "memory"])).high().cluster_wide().used()
        .doc("What acks=all waits for: disk (synced on every in-sync replica) or memory (Kafka's promise)."),
    boolean("headwater.confirm.sequence.gaps", is("true")).cluster_wide().used()
        .doc("Whether a batch that may be ahead of an earlier one of its idempotent producer gets NOT_ENOUGH_REPLICAS until the producer repeats it. If false, it gets Kafka's immediate answer, with which librdkafka can lose or duplicate records."),
    int("headwater.offsets.idle.groups.max", is("10000")).at_least(0.0).used()
        .doc("Groups in the cluster that keep offsets which have been unused for seven days, unless offsets.retention.minutes is set. Together they keep at most 100 times as many offsets."),
    text("headwater.share.auto.offset.reset", is("earliest")).check(OffsetReset).cluster_wide().used()
        .doc("The default of share.auto.offset.reset for all share groups. Kafka's is latest."),
    text("headwater.share.isolation.level", is("read_committed")).check(OneOf(&["read_committed", "read_uncommitted"])).cluster_wide().used()
        .doc("The default of share.isolation.level for all share groups. Kafka's is read_uncommitted."),
    text("headwater.security.profile", is("kafka")).check(OneOf(&["kafka", "secured"])).used()
        .doc("With secured, an ALLOW on * does not cover the state of Headwater's services even for their own principal, the audit log is on, and a new cluster gets headwater.acl.protect.shared.names and headwater.acl.strict.subjects. If you write kafka, an ALLOW on * covers that state for everyone."),
    boolean("headwater.acl.protect.shared.names", is("false")).cluster_wide().used()
        .doc("Whether the names that the services share with other applications are protected: the topics _schemas, _headwater-connect-offsets and default_ksql_processing_log, and the groups schema-registry and connect-*."),
    list("headwater.acl.protected.topics", is("")).used()
        .doc("Topics that an ALLOW on *, CREATE or DELETE on the cluster and allow.everyone.if.no.acl.found do not cover. An entry that ends with * is a prefix."),
    list("headwater.acl.protected.groups", is("")).used()
        .doc("Groups that an ALLOW on * and allow.everyone.if.no.acl.found do not cover. An entry that ends with * is a prefix."),
    list("headwater.acl.protected.transactional.ids", is("")).used()
        .doc("Transactional ids that an ALLOW on * and allow.everyone.if.no.acl.found do not cover. An entry that ends with * is a prefix."),
    list("headwater.acl.services.topics", is("")).used()
        .doc("The topics with the services' own state. The node adds those that follow from its settings. They are protected, and a mirror does not select them by a pattern."),
    list("headwater.acl.services.groups", is("")).used()
        .doc("The services' own groups, which are protected. The node adds those that follow from its settings."),
    text("headwater.acl.services.principals", is("")).used()
        .doc("The principals of the services, separated by semicolons. An ALLOW on * covers the services' topics and groups only for them. The default is the user of the node's own services; if that is unknown, headwater.acl.services.registrations decides."),
    list("headwater.acl.services.registrations", is("")).cluster_wide().used()
        .doc("The principals that the services have registered, with %2C for a comma and %25 for a percent sign. Once it has the entry complete, an ALLOW on * covers the services' topics and groups for no other principal. Until then it covers them for every principal that may both read and write those topics."),
    boolean("headwater.acl.strict.subjects", is("false")).cluster_wide().used()
        .doc("Whether the Schema Registry requires ALTER_CONFIGS on a topic to configure its subjects, and DELETE to delete them. If false, it requires WRITE."),
    boolean("headwater.audit.enable", is("false")).used()
        .doc("Whether administrative changes, denials and authentications are written to the topic __headwater_audit. The secured profile enables it."),
    int("headwater.audit.max.events.per.second", is("50")).at_least(1.0).used()
        .doc("Sustained rate of audit events for each partition of the audit topic. Bursts of 100 times as many are allowed; further events are only counted."),
    text("headwater.oauth.groups.claim.name", NULL).used()
        .doc("The claim of an OAUTHBEARER token that lists the user's groups. ACLs and super.users can name them as Group:NAME."),
    boolean("headwater.oauth.groups.claim.required", is("true")).used()
        .doc("Whether a token without the groups claim is refused. If false, it has no groups, and no DENY on a group applies to it."),
    list("headwater.oauth.reserved.users", is("")).used()
        .doc("Users that cannot authenticate with OAUTHBEARER, so that an account of the same name at the identity provider does not get their rights."),
    boolean("headwater.oauth.reserve.password.users", is("false")).used()
        .doc("Whether every user with a SCRAM credential, or a PLAIN password on the same listener, counts as one of headwater.oauth.reserved.users."),
    text("headwater.metrics.listener", is("127.0.0.1:9404")).used()
        .doc("Address of the metrics endpoint, as host:port, or off. If the default port is in use, a free port is chosen."),
    text("headwater.metrics.security.protocol", is("PLAINTEXT")).check(OneOf(&["PLAINTEXT", "SSL"])).used()
        .doc("With SSL, metrics are served over HTTPS. The ssl.* settings apply as for a listener named metrics."),
    password("headwater.metrics.token", NULL).used()
        .doc("Bearer token that is required to read the metrics and the list of denied requests."),
    int("headwater.metrics.partitions.max", is("20000")).at_least(0.0).used()
        .doc("Maximum number of topics, and of partitions, with their own metrics; the first by name are reported."),
    boolean("headwater.client.metrics.enable", is("false")).used()
        .doc("Whether the broker collects the metrics that clients push (KIP-714)."),
    int("headwater.client.metrics.series.max", is("20000")).at_least(0.0).used()
        .doc("Maximum number of series that the broker keeps for all clients together."),
    int("headwater.cores", is("0")).at_least(0.0).used()
        .doc("Threads that serve connections, one per core; 0 takes every core."),
    int("headwater.failover.timeout.ms", is("0")).between(0.0, 30000.0).used()
        .doc("Time without a heartbeat after which a Headwater controller moves this broker's partitions; 0 waits for broker.session.timeout.ms. Values below 500 count as 500."),
    list("headwater.faults", is("")).used()
        .doc("Faults to inject for tests of clients: failed, delayed or dropped responses, as API:HOW OFTEN:WHAT, such as produce:1%:NOT_ENOUGH_REPLICAS, fetch:5%:200ms or produce:1x:drop."),
    list("headwater.lower.features", is("")).maybe_empty_list_of(&["eligible.leader.replicas.version", "group.version", "share.version", "streams.version", "transaction.version"]).used()
        .doc("Features of the cluster that are lowered to level 0 at the start where this build does not implement their level. Without it a node refuses such a cluster."),
    list("headwater.not.enforced", is("")).maybe_empty_list_of(&["client.quotas"]).used()
        .doc("Restrictions in the cluster's metadata that this node does not enforce. They stay in the metadata."),
    long("headwater.log.scrub.bytes.per.second", is("8388608")).at_least(0.0).cluster_wide().used()
        .doc("Bytes per second that the background scrub reads from each log directory to check closed segments; 0 turns it off."),
    long("headwater.log.scrub.interval.ms", is("86400000")).at_least(1.0).cluster_wide().used()
        .doc("Time from the start of one scrub of a log directory to the start of the next. The first starts after log.initial.task.delay.ms."),
    long("headwater.log.dir.reserve.bytes", is("-1")).at_least(-1.0).used()
        .doc("Bytes of each log directory's file system that records leave free, for metadata, indexes and deletions; -1 takes 64 MiB, or a twentieth of a small file system."),
    text("headwater.log.journal.enable", is("auto")).check(OneOfAnyCase(&["auto", "true", "false"])).used()
        .doc("Whether small appends to the partitions of a log directory share the syncs of one journal. With auto, a directory that was created with support for a journal gets one when many partitions wait for small syncs."),
    long("headwater.log.journal.bytes", is("16777216")).between(8192.0, 1073741824.0).used()
        .doc("Size of each log directory's journal. When it is full, the segments are synced and it is emptied."),
    long("headwater.remote.cache.bytes", is("67108864")).at_least(1024.0).used()
        .doc("Memory for records and indexes that a broker has read from remote storage."),
    long("headwater.remote.request.timeout.ms", is("30000")).at_least(1.0).used()
        .doc("Time after which a request to the object store of tiered storage fails."),
];

/// Definitions of the topic settings that Headwater adds to Kafka's.
#[rustfmt::skip]
pub(in crate::config) const TOPIC: &[Definition] = &[
    text("headwater.acks.all", is("disk")).check(OneOf(&["disk", "memory"])).topic().used()
        .doc("What acks=all waits for: disk (synced on every in-sync replica) or memory (Kafka's promise)."),
    boolean("headwater.copy", is("false")).topic().extension().used()
        .doc("Marks an exact copy that a mirror or a restore is filling. It refuses other producers, and retention is suspended."),
    text("headwater.copy.origin", is("")).topic().extension().used()
        .doc("The topic id that an exact copy was made from, and each partition's end offset at its promotion."),
    boolean("headwater.delete.protection", is("false")).topic().extension().used()
        .doc("Whether requests to delete the topic or its records are refused. Retention and compaction still run. Only the value false lifts the protection; removing the setting does not."),
    boolean("headwater.key.versions", is("false")).topic().extension().used()
        .doc("Whether each record of a key gets the next version, in the header headwater-version. A record that names another version is refused, and a key can be read without a scan. Only the topic's own retention applies, not the node's, and partitions cannot be added."),
    text("headwater.schema.validation", is("none")).check(OneOf(&["none", "reject"])).topic().extension().used()
        .doc("With reject, the broker refuses batches whose records do not fit a schema that is registered for this topic."),
    text("headwater.schema.subject.name.strategy", is("topic")).check(OneOf(&["topic", "record", "topic_record"])).topic().extension().used()
        .doc("The subject that must have a value's schema: TOPIC-value, the record's name, or TOPIC-NAME."),
];
