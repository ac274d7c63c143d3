//! Dynamic broker configuration from the metadata log, which overrides the static one
//! (`kafka.server.DynamicBrokerConfig`).

use std::collections::BTreeMap;

use super::{
    NodeConfig, definition, encryption, links, listener_limits, logins, network, rules, start,
    support,
};
use crate::config::definition::{Definition, Scope, Support};

/// Synonyms that differ only in their unit. Setting one overrides the others.
const SAME: &[&[&str]] = &[
    &["log.roll.ms", "log.roll.hours"],
    &["log.roll.jitter.ms", "log.roll.jitter.hours"],
    &["log.retention.ms", "log.retention.minutes", "log.retention.hours"],
];

/// Settings that can have both a listener prefix and a SASL mechanism prefix.
const OF_MECHANISMS: &[&str] = &[
    "sasl.jaas.config",
    "sasl.login.callback.handler.class",
    "sasl.login.class",
    "sasl.server.callback.handler.class",
    "connections.max.reauth.ms",
];

/// Returns the names that set the same value as `name` in different units, including `name` itself,
/// smallest unit first. Empty if there are no such synonyms.
#[must_use]
pub fn same_keys(name: &str) -> &'static [&'static str] {
    SAME.iter().find(|keys| keys.contains(&name)).copied().unwrap_or(&[])
}

/// A setting's name without the prefix `listener.name.NAME.` and any SASL mechanism prefix.
#[must_use]
pub fn base_name(name: &str) -> Option<&str> {
    let (_, rest) = name.strip_prefix("listener.name.")?.split_once('.')?;
    Some(
        OF_MECHANISMS
            .iter()
            .find(|key| rest.ends_with(**key))
            .map_or(rest, |key| &rest[rest.len() - key.len()..]),
    )
}

/// Filters the dynamic configuration of the cluster-wide default or, if `of_one` is set, of one
/// broker. Read-only settings and invalid values are dropped; unknown settings are kept but have no
/// effect.
#[must_use]
pub fn dynamic_entries(
    entries: &BTreeMap<String, String>,
    of_one: bool,
) -> BTreeMap<String, String> {
    let counts = |name: &str, text: &str| match definition(name) {
        Some(row) => may_set(row, of_one) && row.parse(text).is_ok(),
        None => true,
    };
    let counting = entries.iter().filter(|(name, text)| counts(name, text));
    counting.map(|(name, text)| (name.clone(), text.clone())).collect()
}

impl NodeConfig {
    /// Applies dynamic configuration: `all` is the cluster default, and `own`, which takes
    /// precedence, is this broker's. Read-only settings are unchanged, except the defaults that
    /// [`cluster_level_defaults`](super::cluster_level_defaults) writes. Also returns a warning for
    /// each ignored entry; if the values conflict, all are ignored.
    #[must_use]
    pub fn with_dynamic(
        &self,
        all: &BTreeMap<String, String>,
        own: &BTreeMap<String, String>,
    ) -> (Self, Vec<String>) {
        let mut config = self.clone();
        let mut passed_over = Vec::new();

        for (entries, of_one) in [(all, false), (own, true)] {
            for (name, text) in entries {
                if encryption::obeys(name) {
                    passed_over.push(format!(
                        "{name} has no effect: it is set for one listener, or in the node's file"
                    ));
                    continue;
                }
                if support::prefixed_definition(name)
                    .is_some_and(|(_, support)| support == Support::Used)
                {
                    continue;
                }
                let Some(row) = definition(name) else {
                    passed_over
                        .push(format!("{name} is not a setting of Apache Kafka or Headwater"));
                    continue;
                };
                match row.parse(text) {
                    _ if !may_set(row, of_one) => {
                        passed_over.push(format!("{name} cannot be set at this level"));
                    }
                    Ok(value) => {
                        same_keys(name).iter().for_each(|same| config.values.forget(same));
                        config.values.insert(row, value);
                    }
                    Err(error) => passed_over.push(error.to_string()),
                }
            }
        }

        match rules::check_numbers(&config.values).and_then(|()| network(&config.values)) {
            Ok(network) => config.network = network,
            Err(error) => {
                passed_over.push(format!("{error}; the file alone holds"));
                config = self.clone();
            }
        }

        let mut texts = self.texts.0.clone();
        texts.extend(all.iter().chain(own).map(|(name, text)| (name.clone(), text.clone())));
        match logins::read(&config.values, &texts, &config.listeners) {
            Ok(logins) => config.logins = logins,
            Err(error) => passed_over.push(error.to_string()),
        }
        match encryption::read(&config.values, &texts, &config.listeners) {
            Ok(encryptions) => config.encryptions = encryptions,
            Err(error) => passed_over.push(error.to_string()),
        }
        match links::read(&config.values, &texts, &config.listeners, config.roles, &config.quorum) {
            Ok(links) => config.links = links,
            Err(error) => passed_over.push(error.to_string()),
        }
        match listener_limits(&texts) {
            Ok(limits) => config.listener_limits = limits,
            Err(error) => passed_over.push(error.to_string()),
        }

        (config, passed_over)
    }
}

fn may_set(row: &Definition, of_one: bool) -> bool {
    match row.scope {
        Scope::ClusterWide => true,
        Scope::PerBroker => of_one,
        _ => start::AT_BOOTSTRAP.contains(&row.name),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn listener_prefixes_are_stripped() {
        assert_eq!(base_name("listener.name.a.max.connections"), Some("max.connections"));
        assert_eq!(base_name("listener.name.a.plain.sasl.jaas.config"), Some("sasl.jaas.config"));
        assert_eq!(base_name("listener.name.a"), None);
        assert_eq!(base_name("max.connections"), None);
    }
}
