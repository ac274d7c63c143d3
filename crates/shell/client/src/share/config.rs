//! The share consumer's configuration (`ShareConsumerConfig`).

use crate::config::{ClientConfig, Properties, Role, Settings};
use crate::error::{Error, ErrorKind, Result};

/// Consumer settings that a share consumer rejects. Where share groups have an equivalent, it is a
/// group setting.
const UNSUPPORTED: &[&str] = &[
    "auto.offset.reset",
    "enable.auto.commit",
    "group.instance.id",
    "isolation.level",
    "partition.assignment.strategy",
    "interceptor.classes",
    "session.timeout.ms",
    "heartbeat.interval.ms",
    "group.protocol",
    "group.remote.assignor",
];

/// What happens to a record that the application has not acknowledged
/// (`share.acknowledgement.mode`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AcknowledgementMode {
    /// The next poll or commit accepts each delivered record.
    Implicit,
    /// The next poll fails until every delivered record is acknowledged.
    Explicit,
}

/// Whether `max.poll.records` is a strict limit, or may be exceeded to finish a record batch
/// (`share.acquire.mode`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AcquireMode {
    /// The broker rounds `max.poll.records` up to the end of a record batch.
    BatchOptimized,
    /// A poll never returns more than `max.poll.records` records. This needs Kafka 4.2 or later.
    RecordLimit,
}

/// The share consumer's configuration.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ShareConsumerConfig {
    /// Settings common to all clients.
    pub client: ClientConfig,
    /// `group.id`.
    pub group: String,
    /// `share.acknowledgement.mode`.
    pub acknowledgement: AcknowledgementMode,
    /// `share.acquire.mode`.
    pub acquire: AcquireMode,
    /// `allow.auto.create.topics`.
    pub create_topics: bool,
    /// `check.crcs`.
    pub check_crcs: bool,
    /// `client.rack`.
    pub rack: Option<String>,
    /// `fetch.min.bytes`.
    pub fetch_min_bytes: i32,
    /// `fetch.max.bytes`.
    pub fetch_max_bytes: i32,
    /// `fetch.max.wait.ms`.
    pub fetch_max_wait_ms: i32,
    /// `max.poll.records`.
    pub max_poll_records: i32,
    /// `max.poll.interval.ms`.
    pub max_poll_interval_ms: u64,
}

impl ShareConsumerConfig {
    /// Reads Kafka's settings, and returns the warnings too.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] for an invalid value, a setting of ordinary consumers, or a missing
    /// `group.id`.
    pub fn from_properties(given: &Properties) -> Result<(Self, Vec<String>)> {
        Self::read(&Settings::new(given.clone()))
    }

    pub(crate) fn read(settings: &Settings) -> Result<(Self, Vec<String>)> {
        let given: Vec<&str> = UNSUPPORTED
            .iter()
            .copied()
            .filter(|key| settings.properties().contains_key(*key))
            .collect();
        if !given.is_empty() {
            return Err(Error::invalid_setting(format!(
                "{} cannot be set when using a share group.",
                given.join(", ")
            )));
        }

        let loaded = settings.load(Role::Consumer)?;
        let Some(group) = loaded.text("group.id").filter(|group| !group.is_empty()) else {
            return Err(Error::new(
                ErrorKind::Config,
                "You must provide a valid group.id in the consumer configuration.",
            ));
        };

        let is_second =
            |key: &str, [first, second]: [&str; 2]| match loaded.text(key).unwrap_or(first) {
                text if text.eq_ignore_ascii_case(first) => Ok(false),
                text if text.eq_ignore_ascii_case(second) => Ok(true),
                text => Err(Error::invalid_setting(format!(
                    "Invalid value {text} for configuration {key}: Invalid value `{text}` for \
                     configuration {key}. The value must either be '{first}' or '{second}'."
                ))),
            };
        let int = |key: &str| i32::try_from(loaded.integer(key)).unwrap_or(i32::MAX);
        let config = Self {
            client: ClientConfig::from_loaded(&loaded)?,
            group: group.to_owned(),
            acknowledgement: match is_second(
                "share.acknowledgement.mode",
                ["implicit", "explicit"],
            )? {
                false => AcknowledgementMode::Implicit,
                true => AcknowledgementMode::Explicit,
            },
            acquire: match is_second("share.acquire.mode", ["batch_optimized", "record_limit"])? {
                false => AcquireMode::BatchOptimized,
                true => AcquireMode::RecordLimit,
            },
            create_topics: loaded.boolean("allow.auto.create.topics"),
            check_crcs: loaded.boolean("check.crcs"),
            rack: loaded.text("client.rack").filter(|rack| !rack.is_empty()).map(str::to_owned),
            fetch_min_bytes: int("fetch.min.bytes"),
            fetch_max_bytes: int("fetch.max.bytes"),
            fetch_max_wait_ms: int("fetch.max.wait.ms"),
            max_poll_records: int("max.poll.records"),
            max_poll_interval_ms: loaded.unsigned("max.poll.interval.ms"),
        };

        Ok((config, loaded.warnings))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::properties;

    fn of(pairs: &[(&str, &str)]) -> Result<ShareConsumerConfig> {
        let given = properties(
            [("bootstrap.servers", "a:1"), ("group.id", "g")]
                .into_iter()
                .chain(pairs.iter().copied()),
        );
        ShareConsumerConfig::from_properties(&given).map(|(config, _)| config)
    }

    #[test]
    fn modes_are_read_and_settings_of_ordinary_consumers_are_refused() {
        let config = of(&[
            ("share.acknowledgement.mode", "Explicit"),
            ("share.acquire.mode", "record_limit"),
        ])
        .unwrap();
        assert_eq!(
            (config.acknowledgement, config.acquire),
            (AcknowledgementMode::Explicit, AcquireMode::RecordLimit)
        );
        assert_eq!(of(&[]).unwrap().acquire, AcquireMode::BatchOptimized);
        assert!(of(&[("share.acquire.mode", "all")]).is_err());
        assert!(of(&[("group.id", " ")]).is_err());
        assert_eq!(
            of(&[("isolation.level", "read_committed"), ("auto.offset.reset", "earliest")])
                .unwrap_err()
                .to_string(),
            "auto.offset.reset, isolation.level cannot be set when using a share group."
        );
    }
}
