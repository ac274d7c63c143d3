//! The consumer's configuration (`ConsumerConfig`).

use headwater_base::config::iso_duration;

use crate::admin::IsolationLevel;
use crate::config::{ClientConfig, Loaded, Properties, Role, Settings};
use crate::error::{Error, ErrorKind, Result};
use crate::machine::assignor::Assignor;

/// Where to start without a committed offset, or when the position is out of range
/// (`auto.offset.reset`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ResetPolicy {
    /// Resets to the log start offset.
    Earliest,
    /// Resets to the offset after the last record.
    Latest,
    /// Resets to the first record that is at most this many milliseconds old (KIP-1106).
    ByDuration(u64),
    /// Fail with an error instead of resetting.
    None,
}

/// The rebalance protocol (`group.protocol`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum GroupProtocol {
    /// All members join, and the group leader assigns the partitions.
    Classic,
    /// The coordinator assigns (KIP-848).
    Consumer,
}

/// Settings that apply only to the classic group protocol. The next two lists are for the consumer
/// protocol and for share groups.
const CLASSIC_ONLY: &[&str] =
    &["partition.assignment.strategy", "heartbeat.interval.ms", "session.timeout.ms"];
const CONSUMER_ONLY: &[&str] = &["group.remote.assignor"];
const SHARE_ONLY: &[&str] = &["share.acknowledgement.mode", "share.acquire.mode"];

/// The consumer's configuration.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ConsumerConfig {
    /// Settings common to all clients.
    pub client: ClientConfig,
    /// `group.id`.
    pub group: Option<String>,
    /// `auto.offset.reset`.
    pub reset: ResetPolicy,
    /// Whether polls report discontinuities from the start. They do unless `auto.offset.reset` is
    /// given; see [`Consumer::report_discontinuities`](super::Consumer::report_discontinuities).
    pub reports_discontinuities: bool,
    /// `isolation.level`.
    pub isolation: IsolationLevel,
    /// The value of `auto.commit.interval.ms`, if `enable.auto.commit` is on.
    pub auto_commit_ms: Option<u64>,
    /// `allow.auto.create.topics`.
    pub create_topics: bool,
    /// `check.crcs`.
    pub check_crcs: bool,
    /// `client.rack`.
    pub rack: String,
    /// `fetch.min.bytes`.
    pub fetch_min_bytes: i32,
    /// `fetch.max.bytes`.
    pub fetch_max_bytes: i32,
    /// `fetch.max.wait.ms`.
    pub fetch_max_wait_ms: i32,
    /// `max.partition.fetch.bytes`.
    pub partition_max_bytes: i32,
    /// `max.poll.records`.
    pub max_poll_records: usize,
    /// `partition.assignment.strategy`, in order of preference.
    pub assignors: Vec<Assignor>,
    /// `group.protocol`.
    pub protocol: GroupProtocol,
    /// `group.remote.assignor`; `None` selects the coordinator's first assignor.
    pub remote_assignor: Option<String>,
    /// `group.instance.id`.
    pub instance_id: Option<String>,
    /// `session.timeout.ms`.
    pub session_timeout_ms: u64,
    /// `heartbeat.interval.ms`.
    pub heartbeat_ms: u64,
    /// `max.poll.interval.ms`.
    pub max_poll_interval_ms: u64,
    /// `exclude.internal.topics`.
    pub exclude_internal: bool,
}

impl ConsumerConfig {
    /// Parses Kafka properties. Returns the configuration and any warnings.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] with Apache Kafka's message.
    pub fn from_properties(given: &Properties) -> Result<(ConsumerConfig, Vec<String>)> {
        ConsumerConfig::read(&Settings::new(given.clone()))
    }

    pub(crate) fn read(settings: &Settings) -> Result<(ConsumerConfig, Vec<String>)> {
        let loaded = settings.load(Role::Consumer)?;
        let given = settings.properties();
        let mut client = ClientConfig::from_loaded(&loaded)?;
        client.retries = u32::MAX;

        let group = loaded.text("group.id").map(str::to_owned);
        if group.as_deref() == Some("") {
            let message = "The configured group.id should not be an empty string or whitespace.";
            return Err(Error::new(ErrorKind::Config, message));
        }

        let int = |key: &str| i32::try_from(loaded.integer(key)).unwrap_or(i32::MAX);
        let config = ConsumerConfig {
            reset: reset(loaded.text("auto.offset.reset").unwrap_or("earliest"))?,
            reports_discontinuities: !given.contains_key("auto.offset.reset"),
            isolation: match loaded.text("isolation.level") {
                Some("read_committed") => IsolationLevel::ReadCommitted,
                _ => IsolationLevel::ReadUncommitted,
            },
            auto_commit_ms: auto_commit(&loaded, given, group.is_some())?,
            create_topics: loaded.boolean("allow.auto.create.topics"),
            check_crcs: loaded.boolean("check.crcs"),
            rack: loaded.text("client.rack").unwrap_or_default().to_owned(),
            fetch_min_bytes: int("fetch.min.bytes"),
            fetch_max_bytes: int("fetch.max.bytes"),
            fetch_max_wait_ms: int("fetch.max.wait.ms"),
            partition_max_bytes: int("max.partition.fetch.bytes"),
            max_poll_records: loaded.unsigned("max.poll.records") as usize,
            assignors: assignors(loaded.list("partition.assignment.strategy"))?,
            protocol: protocol(&loaded, given)?,
            remote_assignor: loaded.text("group.remote.assignor").map(str::to_owned),
            instance_id: loaded.text("group.instance.id").map(str::to_owned),
            session_timeout_ms: loaded.unsigned("session.timeout.ms"),
            heartbeat_ms: loaded.unsigned("heartbeat.interval.ms"),
            max_poll_interval_ms: loaded.unsigned("max.poll.interval.ms"),
            exclude_internal: loaded.boolean("exclude.internal.topics"),
            client,
            group,
        };

        if config.protocol == GroupProtocol::Classic
            && config.heartbeat_ms >= config.session_timeout_ms
        {
            return Err(Error::new(
                ErrorKind::Config,
                "Heartbeat must be set lower than the session timeout",
            ));
        }
        Ok((config, loaded.warnings))
    }
}

/// Parses `group.protocol` and rejects settings of other protocols
/// (`ConsumerConfig.checkUnsupportedConfigsPostProcess`).
fn protocol(loaded: &Loaded, given: &Properties) -> Result<GroupProtocol> {
    let consumer =
        loaded.text("group.protocol").is_some_and(|text| text.eq_ignore_ascii_case("consumer"));
    let (protocol, name, others) = match consumer {
        true => (GroupProtocol::Consumer, "CONSUMER", CLASSIC_ONLY),
        false => (GroupProtocol::Classic, "CLASSIC", CONSUMER_ONLY),
    };
    let wrong: Vec<&str> =
        others.iter().chain(SHARE_ONLY).copied().filter(|key| given.contains_key(*key)).collect();
    if wrong.is_empty() {
        return Ok(protocol);
    }
    let message = format!("{} cannot be set when group.protocol={name}", wrong.join(", "));
    Err(Error::invalid_setting(message))
}

/// Parses assignors from Java class names or protocol names.
fn assignors(names: &[String]) -> Result<Vec<Assignor>> {
    let one = |name: &String| {
        let unknown =
            || Error::new(ErrorKind::Config, format!("{name} is no assignor that this client has"));
        Assignor::from_name(name).ok_or_else(unknown)
    };
    if names.is_empty() {
        return Err(Error::new(
            ErrorKind::Config,
            "partition.assignment.strategy must not be empty",
        ));
    }
    names.iter().map(one).collect()
}

/// Parses `auto.offset.reset` (`AutoOffsetResetStrategy.fromString`).
fn reset(text: &str) -> Result<ResetPolicy> {
    let by_duration = || {
        let nanoseconds = iso_duration::nanoseconds(text.strip_prefix("by_duration:")?)?;
        u64::try_from(nanoseconds / 1_000_000).ok().filter(|_| nanoseconds >= 0)
    };
    match text {
        "earliest" => Ok(ResetPolicy::Earliest),
        "latest" => Ok(ResetPolicy::Latest),
        "none" => Ok(ResetPolicy::None),
        _ => by_duration().map(ResetPolicy::ByDuration).ok_or_else(|| {
            Error::invalid_setting(format!(
                "Invalid value {text} for configuration auto.offset.reset: Invalid value `{text}` \
                 for configuration auto.offset.reset. The value must be either 'earliest', \
                 'latest', 'none' or of the format 'by_duration:<PnDTnHnMn.nS.>'."
            ))
        }),
    }
}

/// The auto-commit interval. Auto-commit is off without a group
/// (`ConsumerConfig.maybeOverrideEnableAutoCommit`).
fn auto_commit(loaded: &Loaded, given: &Properties, has_group: bool) -> Result<Option<u64>> {
    if !loaded.boolean("enable.auto.commit") {
        return Ok(None);
    }
    if has_group {
        return Ok(Some(loaded.unsigned("auto.commit.interval.ms")));
    }
    if given.contains_key("enable.auto.commit") {
        let message =
            "enable.auto.commit cannot be set to true when default group id (null) is used.";
        return Err(Error::invalid_setting(message));
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::properties;

    fn of(pairs: &[(&str, &str)]) -> Result<ConsumerConfig> {
        let mut given = properties([("bootstrap.servers", "a:1")]);
        given.extend(properties(pairs.iter().copied()));
        ConsumerConfig::from_properties(&given).map(|(config, _)| config)
    }

    #[test]
    fn settings_of_another_group_protocol_are_rejected() {
        let message = |pairs: &[(&str, &str)]| of(pairs).unwrap_err().to_string();
        let both = [
            ("group.protocol", "Consumer"),
            ("session.timeout.ms", "6000"),
            ("heartbeat.interval.ms", "3000"),
            ("share.acquire.mode", "record_limit"),
        ];
        assert_eq!(
            message(&both),
            "heartbeat.interval.ms, session.timeout.ms, share.acquire.mode cannot be set when \
             group.protocol=CONSUMER"
        );
        assert_eq!(
            message(&[("group.remote.assignor", "range")]),
            "group.remote.assignor cannot be set when group.protocol=CLASSIC"
        );
        let fine =
            of(&[("group.protocol", "CONSUMER"), ("group.remote.assignor", "range")]).unwrap();
        assert_eq!(
            (fine.protocol, fine.remote_assignor.as_deref()),
            (GroupProtocol::Consumer, Some("range"))
        );
        assert!(of(&[("group.protocol", "share")]).is_err());
    }

    #[test]
    fn reset_policies_and_commits() {
        for (text, policy) in [
            ("earliest", ResetPolicy::Earliest),
            ("none", ResetPolicy::None),
            ("by_duration:PT1M", ResetPolicy::ByDuration(60_000)),
        ] {
            assert_eq!(of(&[("auto.offset.reset", text)]).unwrap().reset, policy);
        }
        for text in ["soon", "by_duration:-PT1M", "by_duration:x", "LATEST"] {
            assert!(of(&[("auto.offset.reset", text)]).is_err(), "{text}");
        }
        assert_eq!(of(&[]).unwrap().auto_commit_ms, None);
        assert_eq!(of(&[("group.id", "g")]).unwrap().auto_commit_ms, Some(5_000));
        assert!(of(&[("enable.auto.commit", "true")]).is_err());
        assert!(of(&[("group.id", "")]).is_err());
    }
}
