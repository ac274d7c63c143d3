//! Dynamic broker configuration from the metadata log, which overrides the static one
//! (`kafka.server.DynamicBrokerConfig`).

use std::collections::BTreeMap;

use super::dynamic_error::BrokerChangeError;
use super::ignored::{IgnoredSetting, deletes_more};
use super::{
    NodeConfig, Values, definition, encryption, links, listener_limits, listeners, logins, network,
    rules, start, support,
};
use crate::config::definition::{Definition, Scope, Support};
use crate::config::kerberos;
use crate::config::value::ConfigError;

/// Settings whose type allows 0, with which a running node would stop accepting connections,
/// compacting or replicating.
const POSITIVE: &[&str] = &[
    "log.cleaner.threads",
    "max.connection.creation.rate",
    "max.connections",
    "num.replica.fetchers",
];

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

/// One dynamic setting in the metadata log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct StoredSetting<'a> {
    /// This field is first, so that sorting puts a broker's own settings after the defaults.
    pub(super) is_per_broker: bool,
    pub(super) name: &'a str,
    pub(super) text: &'a str,
}

impl<'a> StoredSetting<'a> {
    /// Checks the rules that do not depend on other settings.
    fn check(&self) -> Result<(), ConfigError> {
        let Self { is_per_broker, name, text } = *self;
        let refuse = |why: &str| Err(ConfigError(format!("{name} {why}")));

        if encryption::obeys(name) {
            return refuse("has no effect: it is set for one listener, or in the node's file");
        }
        if kerberos::is_node_setting(name) {
            return refuse("has no effect: the GSSAPI settings are read from the node's file");
        }
        if POSITIVE.contains(&base_name(name).unwrap_or(name))
            && text.trim().parse::<i64>().is_ok_and(|number| number < 1)
        {
            return refuse("must be at least 1");
        }

        match (definition(name), support::prefixed_definition(name)) {
            (Some(row), _) if !may_set(row, is_per_broker) => refuse("cannot be set at this level"),
            (Some(row), _) => row.parse(text).map(drop),
            (None, Some((_, Support::Used))) => Ok(()),
            (None, Some(_)) => refuse("has no effect in this build"),
            (None, None) => refuse("is not a setting of Apache Kafka or Headwater"),
        }
    }

    /// The name up to and including `ssl.` or `sasl.`, for a TLS or SASL setting. The settings with
    /// one such prefix depend on each other, like a key store and its password.
    pub(super) fn security_prefix(&self) -> Option<&'a str> {
        let end = |word: &str| Some(self.name.rfind(word)? + word.len());
        end("ssl.").max(end("sasl.")).map(|end| &self.name[..end])
    }
}

impl NodeConfig {
    /// Applies dynamic configuration: `all` is the cluster default, and `own`, which takes
    /// precedence, is this broker's. Read-only settings are unchanged, except the defaults that
    /// [`cluster_level_defaults`](super::cluster_level_defaults) writes. An invalid entry does not
    /// affect the others, except that a conflict holds back those that would delete more records.
    /// Both are listed in [`Self::ignored_settings`].
    #[must_use]
    pub fn with_dynamic(
        &self,
        all: &BTreeMap<String, String>,
        own: &BTreeMap<String, String>,
    ) -> Self {
        let conflict = self.numeric_conflict(all, own);
        let check_dormant = |setting| match &conflict {
            Some(conflict) if deletes_more(setting, &self.values) => Err(ConfigError(format!(
                "This setting starts to delete records once another stored setting is corrected: \
                 {conflict}"
            ))),
            _ => Ok(()),
        };

        let mut valid = Vec::new();
        let mut invalid = Vec::new();
        for (entries, is_per_broker) in [(all, false), (own, true)] {
            for (name, text) in entries {
                let setting = StoredSetting { is_per_broker, name, text };
                match setting.check().and_then(|()| check_dormant(setting)) {
                    Ok(()) => valid.push(setting),
                    Err(error) => invalid.push((setting, error)),
                }
            }
        }

        let mut config = self.apply(&valid).unwrap_or_else(|_| {
            let (config, conflicts) = self.apply_compatible(&valid);
            valid.retain(|setting| conflicts.iter().all(|(it, _)| it != setting));
            invalid.extend(conflicts);
            config
        });

        let ignored = invalid.into_iter();
        config.ignored = ignored
            .map(|(setting, error)| IgnoredSetting::new(setting, error, &valid, &config.values))
            .collect();
        config
    }

    /// A conflict with which the stored settings may never have been applied. Applying them must
    /// not delete the records that were kept as a result.
    fn numeric_conflict(
        &self,
        all: &BTreeMap<String, String>,
        own: &BTreeMap<String, String>,
    ) -> Option<ConfigError> {
        let mut values = self.values.clone();
        for (name, text) in dynamic_entries(all, false).iter().chain(&dynamic_entries(own, true)) {
            if let Some(row) = definition(name) {
                same_keys(name).iter().for_each(|same| values.forget(same));
                values.insert(row, row.parse(text).ok()?);
            }
        }
        rules::check_numbers(&values).and_then(|()| network(&values)).err()
    }

    /// Applies settings in their order, and checks the rules that span several of them.
    fn apply(&self, settings: &[StoredSetting<'_>]) -> Result<Self, ConfigError> {
        let mut values = self.values.clone();
        let mut texts = self.texts.0.clone();
        for &StoredSetting { name, text, .. } in settings {
            texts.insert(name.to_owned(), text.to_owned());
            if let Some(row) = definition(name) {
                same_keys(name).iter().for_each(|same| values.forget(same));
                values.insert(row, row.parse(text)?);
            }
        }

        rules::check_numbers(&values)?;
        if self.has_other_listeners(&values)? {
            return Err(ConfigError(BrokerChangeError::ListenersChanged.to_string()));
        }

        Ok(Self {
            network: network(&values)?,
            logins: logins::read(&values, &texts, &self.listeners)?,
            encryptions: encryption::read(&values, &texts, &self.listeners)?,
            links: links::read(&values, &texts, &self.listeners, self.roles, &self.quorum)?,
            listener_limits: listener_limits(&texts)?,
            values,
            ..self.clone()
        })
    }

    /// Applies the settings that are compatible with each other, and returns the rest with their
    /// errors.
    fn apply_compatible<'a>(
        &self,
        settings: &[StoredSetting<'a>],
    ) -> (Self, Vec<(StoredSetting<'a>, ConfigError)>) {
        let mut config = self.clone();
        let mut applied = Vec::new();
        let mut groups = Vec::from_iter(settings.chunk_by(|one, next| {
            one.security_prefix().is_some() && one.security_prefix() == next.security_prefix()
        }));

        // A setting can depend on a later one, so repeat until a pass applies nothing.
        loop {
            let count = groups.len();
            let mut conflicts = Vec::new();
            groups.retain(|&group| {
                let mut candidates = [applied.as_slice(), group].concat();
                candidates.sort_unstable();
                match self.apply(&candidates) {
                    Ok(next) => {
                        (config, applied) = (next, candidates);
                        false
                    }
                    Err(error) => {
                        conflicts.extend(group.iter().map(|it| (*it, error.clone())));
                        true
                    }
                }
            });

            if groups.len() == count {
                return (config, conflicts);
            }
        }
    }

    /// Whether `values` describe other listeners than those that this node has bound.
    pub(super) fn has_other_listeners(&self, values: &Values) -> Result<bool, ConfigError> {
        let names = ["listeners", "listener.security.protocol.map"];
        let is_changed = names.iter().any(|name| values.value(name) != self.values.value(name));
        Ok(is_changed && listeners::read(values, self.roles)? != self.listeners)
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
