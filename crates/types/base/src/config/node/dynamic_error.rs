//! The errors of dynamic broker configuration changes, with Kafka's messages where Kafka has the
//! rule.

use crate::config::remote::TieredConfigError;
use crate::config::value::ConfigError;

/// Why a change of dynamic broker configuration is rejected with `INVALID_REQUEST`.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum BrokerChangeError {
    #[error("Cannot update these configs dynamically: [{}]", .0.join(", "))]
    ReadOnly(Vec<String>),
    #[error(
        "These security configs can be dynamically updated only per-listener using the listener \
         prefix: [{}]",
        .0.join(", ")
    )]
    NeedsListenerPrefix(Vec<String>),
    #[error(
        "Cannot update these configs at default cluster level, broker id must be specified: [{}]",
        .0.join(", ")
    )]
    NeedsBrokerId(Vec<String>),
    #[error(transparent)]
    Invalid(#[from] ConfigError),
    #[error(
        "Invalid value org.apache.kafka.common.config.ConfigException: {0} for configuration \
         Invalid dynamic configuration"
    )]
    Reconfiguration(ReconfigurationError),
    #[error(
        "listeners cannot change while the node runs in this build: set them in its file and \
         restart it"
    )]
    ListenersChanged,
    #[error(
        "{name} cannot change for all listeners while the node runs in this build: set it for one, \
         as listener.name.NAME.{name}, or in the node's file"
    )]
    TlsForAllListeners { name: String },
    #[error(
        "{name} cannot be set while the node runs: the OAUTHBEARER settings are read from its file"
    )]
    OAuthBearerSetting { name: String },
    #[error("{name} cannot be set while the node runs: the GSSAPI settings are read from its file")]
    KerberosSetting { name: String },
}

/// Why a running component cannot apply a value that would be valid at startup.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum ReconfigurationError {
    #[error(
        "Dynamic thread count update validation failed for {name}={new}, \
         value should be at least half the current value {old}"
    )]
    TooFewThreads { name: &'static str, old: i64, new: i64 },
    #[error(
        "Dynamic thread count update validation failed for {name}={new}, \
         value should not be greater than double the current value {old}"
    )]
    TooManyThreads { name: &'static str, old: i64, new: i64 },
    #[error("Log cleaner threads cannot be reduced to less than half the current value {old}")]
    TooFewCleanerThreads { old: i64 },
    #[error("Log cleaner threads cannot be increased to more than double the current value {old}")]
    TooManyCleanerThreads { old: i64 },
    #[error("Invalid {name} 0")]
    ConnectionLimit { name: &'static str },
    #[error(transparent)]
    LocalRetention(#[from] TieredConfigError),
    #[error(
        "Validation of dynamic config update of Set(metric.reporters) failed with class class \
         kafka.server.DynamicMetricsReporters"
    )]
    MetricReporters,
}
