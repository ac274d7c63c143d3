//! The Kafka clients of tasks: their settings, and what their errors mean for a task.

use headwater_client::admin::NewTopic;
use headwater_client::config::properties;
use headwater_client::shared::{BaseConfig, SharedAdmin};
use headwater_client::{Error, ErrorCode, ErrorKind};
use headwater_connect_data::{ConnectError, Properties, Result};

use crate::config::ConnectorConfig;
use crate::settings::WorkerConfig;

/// The base configuration of a connector's Kafka client, and the settings that override it.
pub(crate) struct ClientSettings {
    pub base: BaseConfig,
    pub overrides: Properties,
}

impl ClientSettings {
    pub(crate) fn new(
        base: &BaseConfig,
        worker: &WorkerConfig,
        connector: &ConnectorConfig,
        role: &str,
    ) -> Result<Self> {
        let mut overrides = defaults(connector, role);
        let own = connector.overrides(role);
        // On a restricted worker, do not inherit the worker's client settings if the connector
        // overrides `bootstrap.servers`: its credentials must not go to a cluster that a REST
        // caller chooses.
        let base = match own.get("bootstrap.servers").filter(|_| worker.is_restricted()) {
            Some(servers) => {
                BaseConfig::from_properties(&properties([("bootstrap.servers", servers.as_str())]))
                    .map_err(connect_error)?
            }
            None => {
                overrides.extend(worker.settings.with_prefix(&format!("{role}.")));
                base.clone()
            }
        };
        overrides.extend(own);
        overrides.remove("transactional.id");
        Ok(Self { base, overrides })
    }

    /// The settings for a connector's consumer that joins no group.
    pub(crate) fn for_reader(
        base: &BaseConfig,
        worker: &WorkerConfig,
        connector: &ConnectorConfig,
        purpose: &str,
    ) -> Result<Self> {
        let mut settings = Self::new(base, worker, connector, "consumer")?;
        settings.overrides.retain(|name, _| !name.starts_with("group."));
        settings.set_default("client.id", format!("connector-{purpose}-{}", connector.name()));
        settings.set_default("allow.auto.create.topics", false);
        Ok(settings)
    }

    /// Keeps the settings that connect and authenticate, which suit any kind of client.
    pub(crate) fn connection_only(mut self) -> Self {
        const PREFIXES: [&str; 4] = ["bootstrap.", "security.", "sasl.", "ssl."];
        self.overrides.retain(|key, _| PREFIXES.iter().any(|prefix| key.starts_with(prefix)));
        self
    }

    pub(crate) fn set_default(&mut self, key: &str, value: impl ToString) {
        self.overrides.entry(key.to_owned()).or_insert_with(|| value.to_string());
    }
}

fn defaults(connector: &ConnectorConfig, role: &str) -> Properties {
    match role {
        // Use large producer batches, because each Produce request waits for an fsync and small
        // batches would limit throughput.
        "producer" => {
            let mut settings =
                properties([("batch.size", "262144"), ("buffer.memory", "16777216")]);
            // A mirror's topics have the size limits of their sources.
            if connector.plugin.connector().class().ends_with(".MirrorSourceConnector") {
                settings.insert("max.request.size".to_owned(), "16777216".to_owned());
            }
            settings
        }
        "consumer" => properties([
            ("group.id", format!("connect-{}", connector.name()).as_str()),
            ("auto.offset.reset", "earliest"),
            ("isolation.level", "read_committed"),
            ("max.poll.records", "2000"),
            ("fetch.max.bytes", "8388608"),
            // A source writes to a new partition or topic within seconds. With Kafka's default, a
            // sink would not read it for five minutes.
            ("metadata.max.age.ms", "10000"),
        ]),
        _ => Properties::new(),
    }
}

/// Creates a topic unless it exists. It looks first, so that an existing topic needs no permission
/// to create one.
pub(crate) async fn ensure_topic(admin: &SharedAdmin, topic: NewTopic) -> Result<()> {
    let name = topic.name.clone();
    let outcome = match admin.describe_topic(&name).await {
        Err(error) if error.is(ErrorCode::UnknownTopicOrPartition) => {
            tracing::info!(topic = name, "creating a topic");
            admin.create_topic(topic).await
        }
        outcome => outcome.map(drop),
    };
    match outcome {
        Err(error) if !error.is(ErrorCode::TopicAlreadyExists) => {
            Err(connect_error(error).context(format!("Cannot create topic {name}")))
        }
        _ => Ok(()),
    }
}

/// Whether only a new producer can continue: this one was fenced, or the brokers have ended its
/// transaction or forgotten it.
pub(crate) fn is_producer_obsolete(error: &Error) -> bool {
    use ErrorCode::{
        InvalidProducerIdMapping, InvalidTxnState, OutOfOrderSequenceNumber, TransactionAbortable,
        UnknownProducerId,
    };
    let codes = [
        InvalidProducerIdMapping,
        InvalidTxnState,
        OutOfOrderSequenceNumber,
        TransactionAbortable,
        UnknownProducerId,
    ];
    error.is_fenced() || error.code().is_some_and(|code| codes.contains(&code))
}

/// Whether a record was refused for its own size, content or topic.
pub(crate) fn is_fault_of_record(error: &Error) -> bool {
    use ErrorCode::{
        InvalidRecord, InvalidTimestamp, InvalidTopicException, MessageTooLarge, RecordListTooLarge,
    };
    let codes = [
        InvalidRecord,
        InvalidTimestamp,
        InvalidTopicException,
        MessageTooLarge,
        RecordListTooLarge,
    ];
    error.kind() == ErrorKind::RecordTooLarge
        || error.code().is_some_and(|code| codes.contains(&code))
}

pub(crate) fn connect_error(error: Error) -> ConnectError {
    // A partition of a transaction gets OPERATION_NOT_ATTEMPTED if another one has failed, as it does
    // while a broker restarts. The next attempt succeeds, or gets that partition's error.
    let is_unattempted = error.is(ErrorCode::OperationNotAttempted);
    match error.retriable() || is_producer_obsolete(&error) || is_unattempted {
        true => ConnectError::retriable(format!("{error:#}")).with_source(error),
        false => ConnectError::fatal(format!("{error:#}")).with_source(error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_that_was_not_attempted_is_retried_unlike_one_that_was_refused() {
        let is_retried = |code| connect_error(Error::api(code, None)).is_retriable();
        assert!(is_retried(ErrorCode::OperationNotAttempted));
        assert!(!is_retried(ErrorCode::TopicAuthorizationFailed));
    }
}
