//! Client configuration, with Kafka's setting names, types, defaults, validation and messages.
//!
//! A configuration is parsed from a map of strings, as in a properties file. Unknown and
//! ineffective settings are listed in [`Loaded::warnings`]. A security restriction that this client
//! cannot enforce is an error.

mod bootstrap;
mod common;
mod credentials;
pub mod providers;
mod rows;
mod security;
mod security_rows;
mod settings;
mod token_provider;

use std::collections::BTreeMap;

use headwater_base::config::{Definition, Fallback, Support, Value};

use crate::error::{Error, ErrorKind, Result};

use security::Security;
use security_rows::has_effect;

pub use bootstrap::Bootstrap;
pub use common::{ClientConfig, RecoveryStrategy};
pub use credentials::{Credentials, RenewableToken};
pub use headwater_base::config::node::SaslMechanism;
pub(crate) use settings::Settings;
pub use token_provider::{PendingToken, TokenError, TokenProvider};

/// Setting names and values as strings.
pub type Properties = BTreeMap<String, String>;

/// The type of a client. Each type has its own settings and defaults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// An admin client, with the settings of Kafka's `AdminClientConfig`.
    Admin,
    /// `ProducerConfig`.
    Producer,
    /// A consumer, which has the settings and defaults of Kafka's `ConsumerConfig`.
    Consumer,
}

/// The parsed values of all settings of a client type.
#[derive(Clone, Debug)]
pub struct Loaded {
    values: BTreeMap<&'static str, Value>,
    /// Warnings about settings that have no effect.
    pub warnings: Vec<String>,
    /// The security settings that [`Settings`] has already parsed.
    parsed: Security,
    credentials: Option<Credentials>,
}

/// Builds properties from (name, value) pairs.
#[must_use]
pub fn properties<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> Properties {
    pairs.into_iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

impl Loaded {
    /// Parses the settings of `role`, after resolving `config.providers` variables.
    ///
    /// # Errors
    /// [`ErrorKind::Config`] with Apache Kafka's message.
    pub fn parse(role: Role, given: &Properties) -> Result<Loaded> {
        if given.contains_key(providers::KEY) {
            return Loaded::parse_resolved(role, &providers::resolve_for_client(given.clone())?);
        }
        Loaded::parse_resolved(role, given)
    }

    fn parse_resolved(role: Role, given: &Properties) -> Result<Loaded> {
        let mut loaded = Loaded {
            values: BTreeMap::new(),
            warnings: Vec::new(),
            parsed: Security::default(),
            credentials: None,
        };
        let mut unused: Vec<&str> = Vec::new();
        let rows: BTreeMap<&str, &Definition> = rows::of(role).map(|row| (row.name, row)).collect();
        let protocol = given.get("security.protocol").map_or("PLAINTEXT", |text| text.trim());
        let mechanism = given.get("sasl.mechanism").map_or("", |text| text.trim());

        for row in rows.values() {
            let value = match given.get(row.name) {
                Some(text) => row.parse(text)?,
                None if row.default == Fallback::Required => {
                    let message = format!(
                        "Missing required configuration \"{}\" which has no default value.",
                        row.name
                    );
                    return Err(Error::new(ErrorKind::Config, message));
                }
                None => row.default_value(),
            };

            if given.contains_key(row.name) && value != row.default_value() {
                match row.support {
                    _ if !has_effect(row.name, protocol, mechanism) => unused.push(row.name),
                    Support::Used => {}
                    Support::Ignored => unused.push(row.name),
                    Support::Restricts => {
                        let text = if row.is_sensitive() { "[hidden]" } else { &given[row.name] };
                        let message =
                            format!("{}={text} is not supported by this client", row.name);
                        return Err(Error::new(ErrorKind::Config, message));
                    }
                }
            }
            loaded.values.insert(row.name, value);
        }

        for key in given.keys().filter(|key| !rows.contains_key(key.as_str())) {
            // Reject an unsupported `ssl.*` or `sasl.*` setting that would apply to this
            // connection, instead of silently ignoring it.
            if (key.starts_with("ssl.") || key.starts_with("sasl."))
                && has_effect(key, protocol, mechanism)
            {
                return Err(Error::new(
                    ErrorKind::Config,
                    format!("{key} is not supported by this client"),
                ));
            }
            unused.push(key);
        }

        if !unused.is_empty() {
            unused.sort_unstable();
            loaded.warnings.push(format!(
                "These configurations '[{}]' were supplied but are not used yet.",
                unused.join(", ")
            ));
        }
        Ok(loaded)
    }

    fn value(&self, key: &str) -> &Value {
        self.values.get(key).unwrap_or(&Value::Null)
    }

    /// Returns the value of an integer setting; 0 if this kind of client has no such setting.
    #[must_use]
    pub fn integer(&self, key: &str) -> i64 {
        match self.value(key) {
            Value::Integer(number) => *number,
            _ => 0,
        }
    }

    /// A setting in milliseconds or bytes. Negative values become 0.
    #[must_use]
    pub fn unsigned(&self, key: &str) -> u64 {
        u64::try_from(self.integer(key)).unwrap_or(0)
    }

    /// A string setting, if it has a value.
    #[must_use]
    pub fn text(&self, key: &str) -> Option<&str> {
        match self.value(key) {
            Value::Text(text) => Some(text),
            _ => None,
        }
    }

    /// A list setting; empty if it has no value.
    #[must_use]
    pub fn list(&self, key: &str) -> &[String] {
        match self.value(key) {
            Value::List(list) => list,
            _ => &[],
        }
    }

    /// A boolean setting.
    #[must_use]
    pub fn boolean(&self, key: &str) -> bool {
        *self.value(key) == Value::Boolean(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fails(role: Role, pairs: &[(&str, &str)]) -> String {
        let mut given = properties([("bootstrap.servers", "a:1")]);
        given.extend(properties(pairs.iter().copied()));
        Loaded::parse(role, &given).expect_err("refused").to_string()
    }

    #[test]
    fn every_setting_has_a_valid_default() {
        for role in [Role::Admin, Role::Producer, Role::Consumer] {
            let given = properties([("bootstrap.servers", "a:1")]);
            let loaded = Loaded::parse(role, &given).expect("defaults");
            assert!(loaded.warnings.is_empty());
            assert_eq!(loaded.integer("request.timeout.ms"), 30_000);
            for row in rows::of(role) {
                if let Fallback::Text(text) = row.default {
                    row.parse(text).unwrap_or_else(|error| panic!("{}: {error}", row.name));
                }
            }
        }
    }

    #[test]
    fn error_messages_match_the_reference() {
        let message = fails(Role::Admin, &[("request.timeout.ms", "x")]);
        assert_eq!(
            message,
            "Invalid value x for configuration request.timeout.ms: Not a number of type INT"
        );
        let message = fails(Role::Producer, &[("acks", "2")]);
        assert_eq!(
            message,
            "Invalid value 2 for configuration acks: String must be one of: all, -1, 0, 1"
        );
        let sasl = ("security.protocol", "SASL_PLAINTEXT");
        for key in ["sasl.username", "sasl.login.class"] {
            assert!(fails(Role::Consumer, &[sasl, (key, "x")]).starts_with(key), "{key}");
        }
        let missing =
            Loaded::parse(Role::Producer, &Properties::new()).expect_err("required").to_string();
        assert_eq!(
            missing,
            "Missing required configuration \"bootstrap.servers\" which has no default value."
        );
    }

    #[test]
    fn variables_are_resolved_once_and_only_with_providers() {
        let directory = headwater_testkit::TempDir::new("client-providers");
        let file = directory.join("input");
        std::fs::write(&file, "servers=b:2\nid=${file:nowhere:id}\n").expect("a file");
        let [servers, id] =
            ["servers", "id"].map(|key| format!("${{file:{}:{key}}}", file.display()));
        let class = "org.apache.kafka.common.config.provider.FileConfigProvider";
        let providers = [("config.providers", "file"), ("config.providers.file.class", class)];
        let values = [("bootstrap.servers", servers.as_str()), ("client.id", id.as_str())];
        for role in [Role::Admin, Role::Producer, Role::Consumer] {
            let loaded = Loaded::parse(role, &properties(providers.into_iter().chain(values)))
                .expect("read");
            assert_eq!(loaded.list("bootstrap.servers"), ["b:2"]);
            assert_eq!(loaded.text("client.id"), Some("${file:nowhere:id}"));
            assert!(loaded.warnings.is_empty(), "{:?}", loaded.warnings);
            assert_eq!(
                Loaded::parse(role, &properties(values)).expect("read").text("client.id"),
                Some(&*id)
            );
        }
        std::fs::remove_file(&file).expect("it is there");
        let message = fails(Role::Producer, &[providers, values].concat());
        assert!(
            message.starts_with("bootstrap.servers: Could not read properties from file"),
            "{message}"
        );
    }

    #[test]
    fn unused_settings_cause_a_warning() {
        let given = properties([
            ("bootstrap.servers", "a:1"),
            ("zz", "1"),
            ("key.serializer", "x.Y"),
            ("acks", "1"),
        ]);
        let loaded = Loaded::parse(Role::Producer, &given).expect("fine");
        let expected =
            "These configurations '[key.serializer, zz]' were supplied but are not used yet.";
        assert_eq!(loaded.warnings, [expected]);
        let plain = [
            ("bootstrap.servers", "a:1"),
            ("ssl.truststore.location", "x"),
            ("sasl.oauthbearer.scope", "y"),
        ];
        let loaded = Loaded::parse(Role::Admin, &properties(plain)).expect("fine");
        let expected = "These configurations '[sasl.oauthbearer.scope, ssl.truststore.location]' \
                        were supplied but are not used yet.";
        assert_eq!(loaded.warnings, [expected]);
    }
}
