//! The REST Proxy's settings, and those among them that configure its Kafka clients.

use std::time::Duration;

use headwater_client::config::Properties;
use headwater_host::Settings;
use headwater_host::definition::{Check, Definition, NULL, boolean, int, is, list, password, text};

/// The maximum timeout of a request for records. Together with the wait for an assignment, it is
/// below the host's default request timeout.
pub(crate) const MAX_TIMEOUT: Duration = Duration::from_secs(10);

pub(crate) const REFUSE_QUOTED_DECIMALS: &str = "avro.refuse.quoted.decimals";

const ASSIGNORS: &[&str] = &[
    "org.apache.kafka.clients.consumer.RangeAssignor",
    "org.apache.kafka.clients.consumer.RoundRobinAssignor",
    "org.apache.kafka.clients.consumer.StickyAssignor",
    "org.apache.kafka.clients.consumer.CooperativeStickyAssignor",
];
const PARTITIONERS: &[&str] = &["org.apache.kafka.clients.producer.RoundRobinPartitioner"];

/// The documentation of a setting that is passed to the Kafka clients without its prefix.
const CLIENT: &str = "As in Kafka's clients.";

#[rustfmt::skip]
pub(crate) const SETTINGS: &[Definition] = &[
    text("advertised.listeners", NULL).doc("The URL of this server in responses. By default the one that the request used."),
    text("schema.registry.url", NULL).doc("The Schema Registry. By default the one that runs beside this service."),
    password("schema.registry.basic.auth.user.info", NULL).doc("USER:PASSWORD for that registry. By default the caller's credentials."),
    text("schema.registry.ssl.*", NULL).doc("TLS settings for that registry. By default the services' trust store."),
    boolean(REFUSE_QUOTED_DECIMALS, is("true")).doc("Whether to refuse an Avro decimal that is a string of digits, instead of reading that string as its bytes."),
    int("consumer.instance.timeout.ms", is("300000")).at_least(1.0).doc("How long a consumer instance may be idle before it is closed."),
    int("consumer.instance.rebalance.timeout.ms", is("10000")).at_least(1.0).doc("How long a consumer instance may be idle before a rebalance continues without it. An instance gets at least twice its longest pause so far."),
    int("consumer.request.timeout.ms", is("1000")).at_least(0.0).doc("How long a request waits for records, unless it sets a timeout. A value above 10000 counts as 10000."),
    int("consumer.request.max.bytes", is("8388608")).at_least(1.0).doc("The most bytes of keys and values in a response with several records."),
    int("max.consumer.instances", is("256")).at_least(0.0).doc("The most consumer instances on one server."),
    int("max.consumer.instances.per.user", NULL).at_least(0.0).doc("The most consumer instances of one authenticated user. By default three quarters of those that other users leave."),
    boolean("consumer.allow.auto.create.topics", NULL).doc(CLIENT),
    int("consumer.auto.commit.interval.ms", NULL).at_least(0.0).doc(CLIENT),
    // With `latest`, a new group would miss the records before its first request for records.
    text("consumer.auto.offset.reset", is("earliest")).check(Check::OneOf(&["earliest", "latest", "none"])).doc(CLIENT),
    boolean("consumer.enable.auto.commit", NULL).doc(CLIENT),
    boolean("consumer.exclude.internal.topics", NULL).doc(CLIENT),
    int("consumer.fetch.max.wait.ms", NULL).at_least(0.0).doc(CLIENT),
    int("consumer.fetch.min.bytes", NULL).doc(CLIENT),
    int("consumer.heartbeat.interval.ms", NULL).at_least(1.0).doc(CLIENT),
    // The default is `read_committed`, because Connect and SQL write in transactions by default.
    text("consumer.isolation.level", is("read_committed")).check(Check::OneOf(&["read_committed", "read_uncommitted"])).doc(CLIENT),
    int("consumer.max.poll.interval.ms", NULL).at_least(1.0).doc(CLIENT),
    int("consumer.max.poll.records", NULL).at_least(1.0).doc(CLIENT),
    list("consumer.partition.assignment.strategy", NULL).list_of(ASSIGNORS).doc(CLIENT),
    int("consumer.session.timeout.ms", NULL).at_least(1.0).doc(CLIENT),
    text("producer.compression.type", NULL).check(Check::OneOf(&["none", "gzip", "snappy", "lz4", "zstd"])).doc(CLIENT),
    // The default is high, so that the topic's `max.message.bytes` is the effective limit.
    int("producer.max.request.size", is("16777216")).at_least(1.0).doc(CLIENT),
    text("producer.partitioner.class", NULL).check(Check::OneOf(PARTITIONERS)).doc(CLIENT),
    boolean("producer.partitioner.ignore.keys", NULL).doc(CLIENT),
];

/// The settings for the Kafka clients of one kind; `prefix` is `consumer.` or `producer.`.
pub(crate) fn of_clients(settings: &Settings, prefix: &str) -> Properties {
    let rows = SETTINGS.iter().filter(|row| row.documentation == CLIENT);
    let given = rows.filter(|row| !settings.is_null(row.name)).filter_map(|row| {
        Some((row.name.strip_prefix(prefix)?.to_owned(), settings.value(row.name).to_string()))
    });
    // Confluent's proxy takes a negative `fetch.min.bytes` as unset.
    given.filter(|(_, value)| !value.starts_with('-')).collect()
}

pub(crate) fn warn_of_limits(settings: &Settings) {
    if settings.millis("consumer.request.timeout.ms") > MAX_TIMEOUT {
        tracing::warn!(
            "consumer.request.timeout.ms is above its maximum; a request waits at most {} ms",
            MAX_TIMEOUT.as_millis()
        );
    }
}
