//! Validates dynamic broker configuration changes (`DynamicBrokerConfig.validate` and each
//! reconfigurable component's rules). The broker that receives the request validates it; the
//! controller does not repeat the checks.

use std::collections::BTreeMap;

use super::dynamic::{base_name, same_keys};
use super::dynamic_error::{BrokerChangeError, ReconfigurationError};
use super::{
    NodeConfig, Values, definition, encryption, links, logins, network, remote, rules, support,
};
use crate::config::definition::{Definition, Scope, Support};
use crate::config::value::ConfigError;
use crate::config::{java, kerberos};

type Entries = BTreeMap<String, String>;

/// TLS settings that can be updated only with a listener prefix
/// (`SslConfigs.RECONFIGURABLE_CONFIGS`).
const FOR_ONE_LISTENER: &[&str] = &[
    "ssl.key.password",
    "ssl.keystore.certificate.chain",
    "ssl.keystore.key",
    "ssl.keystore.location",
    "ssl.keystore.password",
    "ssl.keystore.type",
    "ssl.truststore.certificates",
    "ssl.truststore.location",
    "ssl.truststore.password",
    "ssl.truststore.type",
];

/// Listener-prefixed settings that can be set cluster-wide.
const FOR_ALL_BROKERS: &[&str] =
    &["max.connections", "max.connection.creation.rate", "num.network.threads"];

/// The thread count settings. One dynamic update may at most double or halve each of them.
const THREADS: &[&str] = &[
    "num.io.threads",
    "num.replica.fetchers",
    "num.recovery.threads.per.data.dir",
    "background.threads",
    "num.network.threads",
    "remote.log.reader.threads",
    "remote.log.manager.copier.thread.pool.size",
    "remote.log.manager.expiration.thread.pool.size",
    "remote.log.manager.follower.thread.pool.size",
];

/// The arguments of [`check_broker_change`].
#[derive(Clone, Copy, Debug)]
pub struct BrokerChange<'a> {
    /// The node's static configuration.
    pub file: &'a NodeConfig,
    /// The current effective configuration.
    pub current: &'a NodeConfig,
    /// All dynamic settings that the altered broker resource has after the change.
    pub entries: &'a Entries,
    /// Whether the configuration change targets a single broker instead of the cluster-wide
    /// default.
    pub of_one: bool,
    /// The valid dynamic settings at the level that is not being changed: the cluster-wide defaults
    /// for a per-broker change, or this broker's settings for a cluster-wide change.
    pub other: &'a Entries,
}

/// Checks a change of dynamic broker configuration.
///
/// # Errors
/// The change violates one of Kafka's rules, or this build cannot apply it.
pub fn check_broker_change(change: &BrokerChange<'_>) -> Result<(), BrokerChangeError> {
    check_names(change)?;
    let values = resulting(change)?;
    check_together(&values, change.file)?;
    check_reconfigurable(&values, change).map_err(BrokerChangeError::Reconfiguration)?;
    check_support(&values, change)
}

fn check_names(change: &BrokerChange<'_>) -> Result<(), BrokerChangeError> {
    let refuse = |error: fn(Vec<String>) -> BrokerChangeError, mut names: Vec<&str>| {
        if names.is_empty() {
            return Ok(());
        }
        java::hash_set_order(&mut names);
        Err(error(names.into_iter().map(str::to_owned).collect()))
    };
    let named = |matches: &dyn Fn(&str) -> bool| -> Vec<&str> {
        change.entries.keys().map(String::as_str).filter(|name| matches(name)).collect()
    };
    let of_scope = |name: &str, scope| definition(name).is_some_and(|row| row.scope == scope);

    refuse(BrokerChangeError::ReadOnly, named(&|name| of_scope(name, Scope::ReadOnly)))?;
    refuse(
        BrokerChangeError::NeedsListenerPrefix,
        named(&|name| FOR_ONE_LISTENER.contains(&name)),
    )?;

    for (name, text) in change.entries {
        // Only the listener prefix is stripped, so a setting with a mechanism prefix is not
        // type-checked.
        let key = match name.strip_prefix("listener.name.").and_then(|rest| rest.split_once('.')) {
            Some((_, rest)) => rest,
            None => name,
        };
        if let Some(row) = definition(key) {
            row.parse(text)?;
        }
    }

    let own = |name: &str| match base_name(name) {
        Some(base) => !FOR_ALL_BROKERS.contains(&base),
        None => of_scope(name, Scope::PerBroker),
    };
    let wrong = if change.of_one { Vec::new() } else { named(&own) };
    refuse(BrokerChangeError::NeedsBrokerId, wrong)
}

/// The effective values after the change.
fn resulting(change: &BrokerChange<'_>) -> Result<Values, BrokerChangeError> {
    let mut values = change.file.values.clone();
    let (all, own) =
        if change.of_one { (change.other, change.entries) } else { (change.entries, change.other) };
    for (name, text) in all.iter().chain(own) {
        let Some(row) = definition(name) else { continue };
        same_keys(name).iter().for_each(|same| values.forget(same));
        values.insert(row, row.parse(text)?);
    }
    Ok(values)
}

/// Checks the rules that span several settings, with the messages of `KafkaConfig`'s constructor.
fn check_together(values: &Values, file: &NodeConfig) -> Result<(), ConfigError> {
    let requirement = |error: ConfigError| ConfigError(format!("requirement failed: {error}"));
    if values.long("log.cleaner.threads") == 0 {
        return Err(ConfigError("/ by zero".to_owned()));
    }
    rules::check_numbers(values).map_err(requirement)?;
    rules::overrides(values)?;
    network(values).map_err(requirement)?;
    for kind in ["consumer", "share", "streams"] {
        let key = |middle: &str| format!("group.{kind}.{middle}assignment.interval.ms");
        let [now, least, most] =
            ["", "min.", "max."].map(|middle| (key(middle), values.long(&key(middle))));
        if now.1 > most.1 {
            return Err(ConfigError(format!("{} must be less than or equal to {}", now.0, most.0)));
        }
        if now.1 < least.1 {
            return Err(ConfigError(format!(
                "{} must be greater than or equal to {}",
                now.0, least.0
            )));
        }
    }
    rules::cordoned_log_dirs(values, &file.log_dirs).map_err(requirement)
}

/// Validates a dynamic broker configuration change against component-specific rules, such as that a
/// thread count may at most double or halve.
fn check_reconfigurable(
    values: &Values,
    change: &BrokerChange<'_>,
) -> Result<(), ReconfigurationError> {
    let old = &change.current.values;
    let differs = |key: &str| values.value(key) != old.value(key);
    for key in THREADS {
        let mut wanted = vec![values.long(key)];
        wanted.extend(for_listeners(change.entries, key));
        wanted.into_iter().try_for_each(|new| check_thread_count(key, old.long(key), new))?;
    }

    let cleaners = values.long("log.cleaner.threads");
    let before = old.long("log.cleaner.threads");
    if cleaners < before / 2 {
        return Err(ReconfigurationError::TooFewCleanerThreads { old: before });
    }
    if cleaners > before * 2 {
        return Err(ReconfigurationError::TooManyCleanerThreads { old: before });
    }

    for key in ["max.connections", "max.connection.creation.rate"] {
        let changed = differs(key).then(|| values.long(key));
        if changed.into_iter().chain(for_listeners(change.entries, key)).any(|limit| limit <= 0) {
            return Err(ReconfigurationError::ConnectionLimit { name: key });
        }
    }
    if values != old {
        remote::check_local_retention(values)?;
    }

    let reporter = "org.apache.kafka.common.metrics.JmxReporter";
    if differs("metric.reporters")
        && values.list("metric.reporters").iter().any(|class| class != reporter)
    {
        return Err(ReconfigurationError::MetricReporters);
    }
    Ok(())
}

/// Collects the values of a numeric setting's per-listener overrides
/// (`listener.name.NAME.SETTING`).
fn for_listeners(entries: &Entries, key: &str) -> Vec<i64> {
    let of_listeners = entries.iter().filter(|(name, _)| base_name(name) == Some(key));
    of_listeners.filter_map(|(_, text)| text.trim().parse().ok()).collect()
}

fn check_thread_count(name: &'static str, old: i64, new: i64) -> Result<(), ReconfigurationError> {
    if new == old {
        Ok(())
    } else if new < old / 2 {
        Err(ReconfigurationError::TooFewThreads { name, old, new })
    } else if new > old * 2 {
        Err(ReconfigurationError::TooManyThreads { name, old, new })
    } else {
        Ok(())
    }
}

/// Rejects dynamic configuration changes that this release cannot apply, so that operators do not
/// rely on a limit or protection that is not in effect.
fn check_support(values: &Values, change: &BrokerChange<'_>) -> Result<(), BrokerChangeError> {
    if change.current.has_other_listeners(values)? {
        return Err(BrokerChangeError::ListenersChanged);
    }

    let restricts = |row: &Definition, text: &str| {
        row.support == Support::Restricts && !support::is_default(row, text)
    };
    for (name, text) in change.entries {
        let found = definition(name).filter(|row| restricts(row, text)).is_some()
            || support::prefixed_definition(name)
                .is_some_and(|(_, support)| support == Support::Restricts);
        if found {
            return Err(support::not_there(name).into());
        }
    }
    if let Some(key) = change.entries.keys().find(|key| key.starts_with("ssl.")) {
        return Err(BrokerChangeError::TlsForAllListeners { name: key.clone() });
    }

    let mut texts = change.file.texts.0.clone();
    let (all, own) =
        if change.of_one { (change.other, change.entries) } else { (change.entries, change.other) };
    texts.extend(all.iter().chain(own).map(|(name, text)| (name.clone(), text.clone())));
    if let Some(name) = change.entries.keys().find(|name| name.contains(".oauthbearer.")) {
        return Err(BrokerChangeError::OAuthBearerSetting { name: name.clone() });
    }
    if let Some(name) = change.entries.keys().find(|name| kerberos::is_node_setting(name)) {
        return Err(BrokerChangeError::KerberosSetting { name: name.clone() });
    }

    encryption::read(values, &texts, &change.file.listeners)?;
    links::read(values, &texts, &change.file.listeners, change.file.roles, &change.file.quorum)?;
    for (listener, changed) in logins::read(values, &texts, &change.file.listeners)? {
        let had_kerberos = change.file.logins(&listener).is_some_and(|it| it.kerberos.is_some());
        if changed.kerberos.is_some() && !had_kerberos {
            let name = "sasl.enabled.mechanisms".to_owned();
            return Err(BrokerChangeError::KerberosSetting { name });
        }
    }
    Ok(())
}
