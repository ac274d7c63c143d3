//! The settings of an application, under Kafka Streams' names where it has them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::path::PathBuf;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use headwater_client::config::{Credentials, Properties, properties};
use headwater_client::shared::BaseConfig;
use headwater_topology::{BadRecord, CommittedWarning, UnusableRecord};

use crate::error::{Error, ErrorKind, Result};
use crate::machine::assignment::Endpoint;
use crate::machine::join::TopicDefaults;
use crate::machine::route::Upstream;
use crate::machine::transaction_timeout::TransactionTimeout;
use crate::pool::Placement;

const MAX_THREADS: usize = 1_024;
/// The default of `max.poll.interval.ms`.
const MAX_POLL_INTERVAL_MS: i32 = 300_000;
/// The default of `transaction.timeout.ms`.
const TRANSACTION_TIMEOUT_MS: u64 = 10_000;

/// The main consumer's default settings. Fetch sizes are small, because each input partition
/// buffers two fetches.
const CONSUMER_DEFAULTS: &[(&str, &str)] = &[
    ("auto.offset.reset", "earliest"),
    ("max.partition.fetch.bytes", "262144"),
    ("fetch.max.bytes", "8388608"),
    ("allow.auto.create.topics", "false"),
];
/// The restore consumer's defaults. The fetch wait is short, because a new restoration must wait
/// for the standby tasks' in-flight fetch.
const RESTORE_DEFAULTS: &[(&str, &str)] = &[
    ("fetch.max.wait.ms", "100"),
    ("fetch.max.bytes", "8388608"),
    ("allow.auto.create.topics", "false"),
];
const PRODUCER_DEFAULTS: &[(&str, &str)] =
    &[("linger.ms", "100"), ("batch.size", "131072"), ("buffer.memory", "16777216")];
/// Client settings that the library sets itself.
const RESERVED: &[&str] =
    &["group.id", "group.instance.id", "enable.auto.commit", "transactional.id"];

/// What happens to an input record that cannot be deserialized or has no valid timestamp.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum BadRecords {
    /// The application commits its progress up to the bad record and then fails. After a restart it
    /// reads the bad record again.
    #[default]
    Fail,
    /// The record is logged and skipped.
    Skip,
    /// The record is written to this topic with Kafka Streams' `__streams.errors.*` headers, and
    /// skipped.
    DeadLetter(String),
}

/// A callback that is invoked for each record that [`BadRecords::Skip`] skips.
pub(crate) type SkipListener = Arc<dyn Fn(&BadRecord) + Send + Sync>;

/// A handler for a record that cannot be processed. It returns whether the application continues.
pub(crate) type UnusableHandler = Arc<dyn Fn(&UnusableRecord) -> ControlFlow<()> + Send + Sync>;

/// Takes a topic and a key, and returns the key as the application would serialize it, if that
/// differs.
pub(crate) type KeyRewriter = Arc<dyn Fn(&str, &[u8]) -> Option<Vec<u8>> + Send + Sync>;

/// Returns the application's warnings about its results.
pub(crate) type WarningSource = Arc<dyn Fn() -> Vec<CommittedWarning> + Send + Sync>;

/// Returns the `delete.retention.ms` of a compacted topic that is read as a table.
pub(crate) type TombstoneRetention = Arc<dyn Fn(&str) -> Option<i64> + Send + Sync>;

/// The topics with which an application of one task commits only at the cuts of a source.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CutTopics {
    /// The cut topic of the source.
    pub source: String,
    /// The cut topic of each input topic that another such application writes.
    pub upstream: BTreeMap<String, String>,
    /// The input topics that do not depend on the source. They have no cut topic, and each of their
    /// last stable offsets fits every cut.
    pub independent: BTreeSet<String>,
    /// The application's output topic, and the topic to which it writes the cuts of that.
    pub output: Option<(String, String)>,
    /// Makes a build with debug assertions commit between cuts, which a simulation must detect.
    pub plants_early_commit: bool,
}

/// The application's callbacks for skipped records and for records that cannot be processed.
#[derive(Clone, Default)]
pub(crate) struct Listeners {
    pub(crate) skipped: Option<SkipListener>,
    pub(crate) unusable: Option<UnusableHandler>,
    pub(crate) key_rewriter: Option<KeyRewriter>,
    pub(crate) warnings: Option<WarningSource>,
    pub(crate) tombstone_retention: Option<TombstoneRetention>,
    pub(crate) cuts: Option<CutTopics>,
}

/// The source of the Kafka clients' connection settings: the application's properties, or an
/// existing client configuration.
#[derive(Clone)]
pub(crate) enum Connection {
    /// The Kafka clients take their connection settings from the application's properties,
    /// optionally with separate credentials.
    Properties(Option<Credentials>),
    Base(Box<BaseConfig>),
}

pub(crate) struct Config {
    pub(crate) exactly_once: bool,
    pub(crate) threads: usize,
    /// The instance's place in a shared thread pool; `None` if it has its own threads.
    pub(crate) placement: Option<Placement>,
    /// The state directory; `None` keeps all stores in memory.
    pub(crate) state_dir: Option<PathBuf>,
    pub(crate) commit_interval: Duration,
    pub(crate) cache_bytes: usize,
    pub(crate) uncommitted_bytes: usize,
    pub(crate) block_cache_bytes: u64,
    pub(crate) buffered_records: usize,
    pub(crate) max_idle_ms: i64,
    pub(crate) max_poll_interval_ms: i32,
    pub(crate) bad_records: BadRecords,
    /// Whether `auto.offset.reset` is given, and so applies to input that was deleted unread.
    pub(crate) skips_deleted_input: bool,
    pub(crate) listeners: Listeners,
    /// The source topics in which each record must be in the partition given by the hash of its
    /// key.
    pub(crate) hashed_topics: Vec<String>,
    pub(crate) checks_state: bool,
    pub(crate) watermark_idle_timeout: Duration,
    /// How far a timestamp may be ahead of the clock and still close windows; `None` for any.
    pub(crate) max_ahead_ms: Option<i64>,
    pub(crate) upstream: Vec<Upstream>,
    pub(crate) topics: TopicDefaults,
    pub(crate) topology_epoch: i32,
    pub(crate) standby_replicas: Option<u16>,
    pub(crate) cleanup_delay_ms: u64,
    pub(crate) purge_interval: Duration,
    /// Whether the instance takes over the expiry of the changelogs of windows.
    pub(crate) purges_changelogs: bool,
    pub(crate) close_timeout: Duration,
    pub(crate) client_id: String,
    pub(crate) queries: QueryConfig,
    pub(crate) clients: Clients,
}

pub(crate) struct QueryConfig {
    pub(crate) advertised: Option<Endpoint>,
    pub(crate) listener: Option<Endpoint>,
    pub(crate) secret: String,
    pub(crate) timeout: Duration,
}

/// The settings of the application's Kafka clients: those common to all, and each client's own.
pub(crate) struct Clients {
    pub(crate) base: BaseConfig,
    pub(crate) admin: Properties,
    pub(crate) consumer: Properties,
    pub(crate) restore_consumer: Properties,
    pub(crate) producer: Properties,
    pub(crate) transaction_timeout: TransactionTimeout,
}

/// A copy of `properties` with this `client.id`.
pub(crate) fn with_client_id(properties: &Properties, client_id: String) -> Properties {
    let mut properties = properties.clone();
    properties.insert("client.id".to_owned(), client_id);
    properties
}

fn invalid(key: &str, value: &str, expected: &str) -> Error {
    Error::new(
        ErrorKind::Config,
        format!("Invalid value {value} for configuration {key}: expected {expected}"),
    )
}

/// The properties that have not been read yet.
struct RemainingProperties(Properties);

impl RemainingProperties {
    /// A switch that is on by default.
    fn is_enabled(&mut self, key: &str) -> Result<bool> {
        let value = self.parsed(key, "true or false", |value| value.to_lowercase().parse().ok())?;
        Ok(value.unwrap_or(true))
    }

    fn text(&mut self, key: &str) -> Option<String> {
        self.0.remove(key).map(|value| value.trim().to_owned())
    }

    fn parsed<T>(
        &mut self,
        key: &str,
        expected: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> Result<Option<T>> {
        self.text(key)
            .map(|value| parse(&value).ok_or_else(|| invalid(key, &value, expected)))
            .transpose()
    }

    fn at_least<T: FromStr + PartialOrd + std::fmt::Display>(
        &mut self,
        key: &str,
        min: T,
    ) -> Result<Option<T>> {
        let expected = format!("a whole number of at least {min}");
        self.parsed(key, &expected, |value| value.parse().ok().filter(|number| *number >= min))
    }

    fn duration(&mut self, key: &str, default_ms: u64) -> Result<Duration> {
        Ok(Duration::from_millis(self.at_least(key, 0)?.unwrap_or(default_ms)))
    }

    fn prefixed(&mut self, prefix: &str) -> Properties {
        let found = self.0.extract_if(.., |key, _| key.starts_with(prefix));
        found.map(|(key, value)| (key[prefix.len()..].to_owned(), value)).collect()
    }

    /// An application that has not asked for transactions must not fail by their timeout, whatever
    /// its commit interval is and however slow its records are. Returns the interval to use, because
    /// brokers limit the timeout.
    fn fit_transactions_to(&mut self, commit_interval: Duration) -> Duration {
        if self.0.keys().any(|key| key.contains("transaction.timeout.")) {
            return commit_interval;
        }

        let longest = Duration::from_millis(MAX_POLL_INTERVAL_MS.unsigned_abs().into());
        let commit_interval = commit_interval.min(longest);
        let timeout = commit_interval.as_millis() + u128::from(TRANSACTION_TIMEOUT_MS);
        self.0.insert("transaction.timeout.ms".to_owned(), timeout.to_string());
        self.0.insert("transaction.timeout.max.ms".to_owned(), MAX_POLL_INTERVAL_MS.to_string());
        commit_interval
    }

    /// Consumes the optional setting `key`, and fails if it has any value other than `only`.
    fn fixed(&mut self, key: &str, only: &str) -> Result<()> {
        self.parsed(key, only, |value| (value == only).then_some(())).map(drop)
    }
}

impl Config {
    pub(crate) fn parse(
        application_id: &str,
        given: Properties,
        connection: Connection,
    ) -> Result<Config> {
        let skips_deleted_input = given.keys().any(|key| key.ends_with("auto.offset.reset"));
        let has_own_expiry = given.contains_key("topic.retention.ms")
            || given.get("topic.cleanup.policy").is_some_and(|it| !it.contains("delete"));
        let mut unread = RemainingProperties(given);
        unread.fixed("application.id", application_id)?;
        unread.fixed("group.protocol", "streams")?;

        let guarantee =
            |value: &str| ["at_least_once", "exactly_once_v2"].iter().position(|it| *it == value);
        let guarantee =
            unread.parsed("processing.guarantee", "at_least_once or exactly_once_v2", guarantee)?;
        let exactly_once = guarantee != Some(0);
        let mut commit_interval =
            unread.duration("commit.interval.ms", if exactly_once { 100 } else { 1_000 })?;
        if guarantee.is_none() {
            commit_interval = unread.fit_transactions_to(commit_interval);
        }

        let threads =
            |value: &str| value.parse().ok().filter(|count| (1..=MAX_THREADS).contains(count));
        let in_memory = unread.parsed("state.in.memory", "true or false", |value| {
            value.to_lowercase().parse().ok()
        })?;
        let state_dir = unread.text("state.dir").map(PathBuf::from);
        let state_dir = state_dir.unwrap_or_else(|| std::env::temp_dir().join("headwater-streams"));

        Ok(Config {
            exactly_once,
            threads: unread
                .parsed("num.stream.threads", "a number from 1 to 1024", threads)?
                .unwrap_or(1),
            state_dir: (in_memory != Some(true)).then_some(state_dir),
            commit_interval,
            cache_bytes: unread.at_least("statestore.cache.max.bytes", 0)?.unwrap_or(10 << 20),
            uncommitted_bytes: unread
                .at_least("statestore.uncommitted.max.bytes", 1)?
                .unwrap_or(8 << 20),
            block_cache_bytes: unread
                .at_least("statestore.block.cache.bytes", 0)?
                .unwrap_or(12 << 20),
            buffered_records: unread
                .at_least("buffered.records.per.partition", 1)?
                .unwrap_or(1_000),
            max_idle_ms: unread.at_least("max.task.idle.ms", -1)?.unwrap_or(0),
            max_poll_interval_ms: unread
                .at_least("max.poll.interval.ms", 1_000)?
                .unwrap_or(MAX_POLL_INTERVAL_MS),
            bad_records: bad_records(&mut unread)?,
            skips_deleted_input,
            listeners: Listeners::default(),
            placement: None,
            hashed_topics: unread
                .text("partition.check.topics")
                .iter()
                .flat_map(|it| it.split(','))
                .map(|it| it.trim().to_owned())
                .collect(),
            checks_state: unread.is_enabled("state.check.enable")?,
            purges_changelogs: unread.is_enabled("changelog.purge.enable")? && !has_own_expiry,
            watermark_idle_timeout: unread.duration("watermark.idle.timeout.ms", 5_000)?,
            max_ahead_ms: unread.at_least("watermark.max.ahead.ms", 0)?,
            upstream: Vec::new(),
            topics: TopicDefaults {
                replication_factor: unread.at_least("replication.factor", -1)?.unwrap_or(-1).max(0),
                configs: unread.prefixed("topic."),
            },
            topology_epoch: unread.at_least("topology.epoch", 0)?.unwrap_or(0),
            standby_replicas: unread.at_least("num.standby.replicas", 0)?,
            cleanup_delay_ms: unread.at_least("state.cleanup.delay.ms", 0)?.unwrap_or(600_000),
            purge_interval: unread.duration("repartition.purge.interval.ms", 30_000)?,
            close_timeout: unread.duration("close.timeout.ms", 30_000)?,
            client_id: unread.text("client.id").unwrap_or_else(|| application_id.to_owned()),
            queries: QueryConfig {
                advertised: unread.parsed("application.server", "host:port", Endpoint::parse)?,
                listener: unread.parsed("query.listener", "host:port", Endpoint::parse)?,
                secret: unread.text("query.secret").unwrap_or_default(),
                timeout: unread.duration("query.timeout.ms", 30_000)?,
            },
            clients: Clients::parse(unread, connection, exactly_once.then_some(commit_interval))?,
        })
    }
}

fn bad_records(unread: &mut RemainingProperties) -> Result<BadRecords> {
    let handler = |value: &str| match value.rsplit('.').next()? {
        "fail" | "LogAndFailExceptionHandler" => Some(BadRecords::Fail),
        "skip" | "LogAndContinueExceptionHandler" => Some(BadRecords::Skip),
        _ => None,
    };
    let handler = unread.parsed("deserialization.exception.handler", "fail or skip", handler)?;
    match (unread.text("errors.dead.letter.queue.topic.name"), handler) {
        (Some(_), Some(BadRecords::Fail)) => Err(Error::new(
            ErrorKind::Config,
            "errors.dead.letter.queue.topic.name skips bad records, so \
             deserialization.exception.handler cannot be fail",
        )),
        (Some(topic), _) => Ok(BadRecords::DeadLetter(topic)),
        (None, handler) => Ok(handler.unwrap_or_default()),
    }
}

impl Clients {
    /// Splits the remaining properties into each client's settings. `transaction_interval` is the
    /// commit interval if exactly-once processing is enabled.
    fn parse(
        mut unread: RemainingProperties,
        connection: Connection,
        transaction_interval: Option<Duration>,
    ) -> Result<Clients> {
        let timeout = unread.duration("transaction.timeout.ms", TRANSACTION_TIMEOUT_MS)?;
        let timeout = unread
            .at_least("producer.transaction.timeout.ms", 0)?
            .map_or(timeout, Duration::from_millis);
        let max_timeout = unread.duration("transaction.timeout.max.ms", 0)?;

        let [admin, consumers, main, restore, producer] =
            ["admin.", "consumer.", "main.consumer.", "restore.consumer.", "producer."]
                .map(|it| unread.prefixed(it));
        let common = unread.0;
        let layers = [&common, &consumers, &main, &restore, &producer];
        if let Some(key) =
            RESERVED.iter().find(|key| layers.iter().any(|layer| layer.contains_key(**key)))
        {
            return Err(Error::new(
                ErrorKind::Config,
                format!("{key} cannot be set: the library sets it"),
            ));
        }

        let client = |defaults: &[(&str, &str)], layers: &[&Properties]| {
            let mut all =
                properties(defaults.iter().copied().filter(|(key, _)| !common.contains_key(*key)));
            all.extend(layers.iter().flat_map(|layer| (*layer).clone()));
            all
        };
        let mut clients = Clients {
            consumer: client(CONSUMER_DEFAULTS, &[&consumers, &main]),
            restore_consumer: client(RESTORE_DEFAULTS, &[&consumers, &restore]),
            producer: client(PRODUCER_DEFAULTS, &[&producer]),
            base: base_config(&common, connection)?,
            transaction_timeout: TransactionTimeout::new(timeout, max_timeout),
            admin,
        };
        let committed = ("isolation.level", "read_committed");
        clients.restore_consumer.extend(properties([committed, ("auto.offset.reset", "none")]));

        if let Some(interval) = transaction_interval {
            if interval >= timeout {
                let interval = interval.as_millis();
                let timeout = timeout.as_millis();
                let message = format!(
                    "commit.interval.ms ({interval}) must be below transaction.timeout.ms \
                     ({timeout})"
                );
                return Err(Error::new(ErrorKind::Config, message));
            }
            clients.consumer.extend(properties([committed]));
        }

        Ok(clients)
    }
}

fn base_config(common: &Properties, connection: Connection) -> Result<BaseConfig> {
    match (connection, common.keys().next()) {
        (Connection::Properties(None), _) => Ok(BaseConfig::from_properties(common)?),
        (Connection::Properties(Some(login)), _) => {
            Ok(BaseConfig::from_properties(common)?.login(login))
        }
        (Connection::Base(base), None) => Ok(*base),
        (Connection::Base(_), Some(key)) => Err(Error::new(
            ErrorKind::Config,
            format!(
                "{key} is unknown; with a BaseConfig, a client setting needs the prefix admin., \
                 consumer. or producer."
            ),
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(pairs: &[(&str, &str)]) -> Result<Config> {
        let given =
            properties([("bootstrap.servers", "a:1")].into_iter().chain(pairs.iter().copied()));
        Config::parse("app", given, Connection::Properties(None))
    }

    #[test]
    fn the_most_specific_client_setting_wins() {
        let config = parse(&[
            ("processing.guarantee", "exactly_once_v2"),
            ("linger.ms", "5"),
            ("consumer.fetch.max.bytes", "1"),
            ("main.consumer.fetch.max.bytes", "2"),
            ("consumer.auto.offset.reset", "latest"),
            ("topic.min.insync.replicas", "2"),
        ]);
        let Config { clients, topics, commit_interval, .. } = config.unwrap();
        assert!(
            !clients.producer.contains_key("linger.ms"),
            "the default does not hide the common setting"
        );
        let both = |key: &str| [&*clients.consumer[key], &*clients.restore_consumer[key]];
        assert_eq!(both("fetch.max.bytes"), ["2", "1"]);
        assert_eq!(both("auto.offset.reset"), ["latest", "none"]);
        assert_eq!(both("isolation.level"), ["read_committed"; 2]);
        assert_eq!(
            (&*topics.configs["min.insync.replicas"], commit_interval.as_millis()),
            ("2", 100)
        );
    }

    #[test]
    fn the_default_is_exactly_once_with_any_commit_interval() {
        assert!(parse(&[]).unwrap().exactly_once);
        assert!(!parse(&[("processing.guarantee", "at_least_once")]).unwrap().exactly_once);

        let timeout =
            parse(&[("commit.interval.ms", "30000")]).unwrap().clients.transaction_timeout;
        assert_eq!((timeout.current().as_secs(), timeout.max().as_secs()), (40, 300));
    }

    #[test]
    fn an_invalid_setting_is_named() {
        let exactly_once = ("processing.guarantee", "exactly_once_v2");
        for (pairs, message) in [
            (
                &[("num.stream.threads", "0")][..],
                "Invalid value 0 for configuration num.stream.threads",
            ),
            (
                &[("processing.guarantee", "exactly_once")],
                "expected at_least_once or exactly_once_v2",
            ),
            (&[("application.id", "other")], "application.id: expected app"),
            (&[("application.server", "host")], "application.server: expected host:port"),
            (&[("consumer.group.id", "g")], "group.id cannot be set"),
            (
                &[exactly_once, ("commit.interval.ms", "30000")],
                "must be below transaction.timeout.ms (10000)",
            ),
        ] {
            let error = parse(pairs).err().unwrap();
            assert!(
                error.kind() == ErrorKind::Config && error.to_string().contains(message),
                "{error}"
            );
        }
    }
}
