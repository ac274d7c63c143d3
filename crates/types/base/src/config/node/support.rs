//! Handles configured settings that have no effect: a warning, or an error if the setting is a
//! restriction, so that operators do not rely on protection that is missing.

use std::collections::BTreeMap;

use super::listeners::Listeners;
use super::{Values, authorizer, definition, definitions, encryption, logins, remote, replication};
use crate::config::definition::{Definition, Fallback, Kind, Support};
use crate::config::remote::SYSTEM_ENABLE;
use crate::config::value::ConfigError;

/// Checks whether the configured settings are implemented.
///
/// Returns a warning for each setting that has no effect.
pub(super) fn check(
    values: &Values,
    texts: &BTreeMap<String, String>,
) -> Result<Vec<String>, ConfigError> {
    let mut warnings = Vec::new();
    for (name, text) in texts {
        let found = definition(name).map(|row| (row, row.support));
        match found.or_else(|| prefixed_definition(name)) {
            Some(_) if name == "sasl.jaas.config" => warnings.push(format!(
                "{name} has no effect without the names of a listener and a mechanism: \
                 listener.name.NAME.MECHANISM.{name}"
            )),
            Some(_) if name == "replica.selector.class" && !is_known_selector(text) => warnings
                .push(format!(
                    "{name} has no effect but with {}: consumers read from leaders",
                    replication::RACK_AWARE
                )),
            Some((row, _)) if row.dynamic_only => {
                warnings
                    .push(format!("{name} has no effect in a file: it is set while the node runs"));
            }
            Some(_) if logins::is_built_in_handler(name, text) => {}
            Some((row, Support::Restricts)) if !is_default(row, text) => {
                return Err(if row.kind == Kind::Class {
                    no_class(name, text)
                } else {
                    not_there(name)
                });
            }
            Some((row, Support::Ignored)) if !is_default(row, text) => {
                warnings.push(format!(
                    "{name} is a setting of Apache Kafka that has no effect in this build"
                ));
            }
            Some(_) => {}
            None if authorizer::KEYS.contains(&name.as_str()) => {
                if texts.get(authorizer::CLASS).is_none_or(|class| class.trim().is_empty()) {
                    warnings.push(format!("{name} has no effect without {}", authorizer::CLASS));
                }
            }
            None if remote::is_prefixed(values, name) => {
                if !values.boolean(SYSTEM_ENABLE) {
                    warnings.push(format!("{name} has no effect without {SYSTEM_ENABLE}=true"));
                }
            }
            // Do not warn about `config.providers.*` settings, which were applied when the file was
            // loaded.
            None if name.starts_with("config.providers.") => {}
            None => warnings.push(format!("{name} is not a setting of Apache Kafka or Headwater")),
        }
    }

    Ok(warnings)
}

/// Rejects TLS and SASL settings whose prefix has upper-case letters. Lookups use lower case, so
/// the listener would run without them.
pub(super) fn check_prefixes(
    texts: &BTreeMap<String, String>,
    listeners: &Listeners,
) -> Result<(), ConfigError> {
    let can_be_protected =
        |name: &str| match listeners.bound.iter().find(|it| it.name.eq_ignore_ascii_case(name)) {
            Some(it) => it.protocol.is_encrypted() || it.protocol.has_logins(),
            None => {
                name == encryption::METRICS_LISTENER
                    || listeners.controller_names.iter().any(|it| it.eq_ignore_ascii_case(name))
            }
        };
    for name in texts.keys() {
        let right = name.to_lowercase();
        let behind = right.strip_prefix("listener.name.").and_then(|rest| rest.split_once('.'));
        let Some((listener, key)) = behind.filter(|_| right != *name) else { continue };
        let protects = encryption::obeys(key) || logins::obeys(key) || logins::names_handler(key);
        if protects && can_be_protected(listener) {
            return Err(ConfigError(format!(
                "{name} would have no effect, since listener and mechanism names in a setting are \
                 lower case: call it {right}"
            )));
        }
    }
    Ok(())
}

fn is_known_selector(class: &str) -> bool {
    matches!(class.trim(), "" | replication::RACK_AWARE)
}

pub(super) fn not_there(key: &str) -> ConfigError {
    ConfigError(format!(
        "{key} restricts access or use, which is not implemented in this build: remove the setting \
         to run without it"
    ))
}

fn no_class(key: &str, class: &str) -> ConfigError {
    ConfigError(format!(
        "{key} restricts access or use, which is not implemented in this build: the Java class {} \
         cannot be loaded; remove the setting to run without it",
        class.trim()
    ))
}

pub(super) fn is_default(row: &Definition, text: &str) -> bool {
    match row.default {
        Fallback::Text(default) => row.parse(text).is_ok_and(|value| value.to_string() == default),
        // For a setting without a default, an empty value counts as unset.
        Fallback::Null | Fallback::Required => text.trim().is_empty(),
    }
}

/// Splits a per-listener connection limit's name into the lower-case listener name and the setting.
pub(super) fn of_listener(name: &str) -> Option<(&str, &str)> {
    let (listener, key) = name.strip_prefix("listener.name.")?.split_once('.')?;
    matches!(key, "max.connections" | "max.connection.creation.rate").then_some((listener, key))
}

/// The definition and support level of a listener-prefixed setting such as
/// `listener.name.internal.plain.sasl.jaas.config`. Only the settings of [`of_listener`], SASL and
/// TLS take effect per listener.
pub(super) fn prefixed_definition(name: &str) -> Option<(&'static Definition, Support)> {
    let rest = name.strip_prefix("listener.name.")?;
    let row = definitions().find(|row| {
        rest.strip_suffix(row.name).is_some_and(|prefix| prefix.len() > 1 && prefix.ends_with('.'))
    })?;
    if rest.split_once('.').is_some_and(|(_, key)| logins::names_handler(key)) {
        return Some((row, Support::Used));
    }
    let limits = row.support == Support::Restricts
        || ["max.connection", "sasl.oauthbearer."]
            .iter()
            .any(|prefix| row.name.starts_with(prefix));
    if of_listener(name).is_some()
        || rest.split_once('.').is_some_and(|(_, key)| logins::obeys(key) || encryption::obeys(key))
    {
        return Some((row, row.support));
    }
    Some((row, if limits { Support::Restricts } else { Support::Ignored }))
}
