//! The TLS settings, which apply to all listeners or, with the prefix `listener.name.NAME.`, to one
//! (`org.apache.kafka.common.security.ssl.DefaultSslEngineFactory`).

use std::collections::BTreeMap;
use std::sync::Arc;

use super::listeners::Listeners;
use super::{Values, definition, support};
use crate::config::stores::{Store, key_store, trust_store};
use crate::config::value::{ConfigError, Value};

/// The TLS configuration of one listener.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListenerEncryption {
    /// The node's certificates and their keys.
    pub key_store: Store,
    /// `ssl.enabled.protocols`.
    pub versions: Vec<String>,
    /// `ssl.cipher.suites`; all when empty.
    pub cipher_suites: Vec<String>,
    /// Client certificate authentication, if enabled.
    pub clients: Option<ClientCertificates>,
    /// `ssl.principal.mapping.rules`.
    pub principal_rules: String,
    /// `ssl.allow.dn.changes`: whether a new certificate may have another name.
    pub may_change_name: bool,
    /// `ssl.allow.san.changes`: whether a new certificate may lack alternative names of the old
    /// one.
    pub may_change_alternative_names: bool,
}

/// A listener's client certificate authentication, if `ssl.client.auth` is not `none`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientCertificates {
    /// The trust store for client certificates.
    pub trust_store: Store,
    /// Whether a client without a certificate is rejected.
    pub are_required: bool,
}

/// The encryption of connections to other nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkEncryption {
    /// The node's certificate, for listeners that ask for one.
    pub key_store: Option<Store>,
    /// The trust store for other nodes' certificates; the system's CAs if unset.
    pub trust_store: Option<Store>,
    /// `ssl.enabled.protocols`.
    pub versions: Vec<String>,
    /// `ssl.cipher.suites`; all when empty.
    pub cipher_suites: Vec<String>,
    /// `ssl.endpoint.identification.algorithm`: whether to verify the other node's host name.
    pub checks_names: bool,
}

/// The listener name of the metrics endpoint. Other listener names are upper case, so it cannot
/// collide.
pub const METRICS_LISTENER: &str = "metrics";

/// TLS configurations by listener name.
pub(super) type Encryptions = BTreeMap<String, Arc<ListenerEncryption>>;

const CLIENT_AUTH: &str = "ssl.client.auth";
const ENDPOINT_IDENTIFICATION: &str = "ssl.endpoint.identification.algorithm";

/// The supported TLS settings, with or without a listener prefix.
const KEYS: [&str; 17] = [
    CLIENT_AUTH,
    "ssl.allow.dn.changes",
    "ssl.allow.san.changes",
    "ssl.cipher.suites",
    "ssl.enabled.protocols",
    ENDPOINT_IDENTIFICATION,
    "ssl.key.password",
    "ssl.keystore.certificate.chain",
    "ssl.keystore.key",
    "ssl.keystore.location",
    "ssl.keystore.password",
    "ssl.keystore.type",
    "ssl.principal.mapping.rules",
    "ssl.truststore.certificates",
    "ssl.truststore.location",
    "ssl.truststore.password",
    "ssl.truststore.type",
];

/// Whether `key`, given without its listener prefix, is a supported TLS setting.
pub(super) fn obeys(key: &str) -> bool {
    KEYS.contains(&key)
}

/// Reads the TLS configuration of every encrypted listener.
pub(super) fn read(
    values: &Values,
    texts: &BTreeMap<String, String>,
    listeners: &Listeners,
) -> Result<Encryptions, ConfigError> {
    let encrypted = listeners.bound.iter().filter(|it| it.protocol.is_encrypted());
    let encrypted = encrypted.map(|it| (it.name.as_str(), it.protocol.has_logins()));
    // Treat the metrics endpoint, which has token authentication, like a SASL listener: only a
    // listener-prefixed `ssl.client.auth` enables client certificates.
    let has_https =
        values.maybe_text("headwater.metrics.security.protocol").is_some_and(|it| it == "SSL");
    let read = |(name, has_logins): (&str, bool)| {
        let prefix = format!("listener.name.{}.", name.to_lowercase());
        let encryption = Keys { values, texts, prefix }.encryption(has_logins);
        let encryption =
            encryption.map_err(|error| ConfigError(format!("listener {name}: {error}")))?;
        Ok((name.to_owned(), Arc::new(encryption)))
    };
    encrypted.chain(has_https.then_some((METRICS_LISTENER, true))).map(read).collect()
}

/// The TLS configuration for connections to the named listener of other nodes.
pub(super) fn of_link(
    values: &Values,
    texts: &BTreeMap<String, String>,
    listener: &str,
) -> Result<LinkEncryption, ConfigError> {
    let prefix = format!("listener.name.{}.", listener.to_lowercase());
    let keys = Keys { values, texts, prefix };
    let checks_names = match keys.text(ENDPOINT_IDENTIFICATION)? {
        None => false,
        Some(https) if https.eq_ignore_ascii_case("https") => true,
        Some(other) => {
            return Err(ConfigError(format!(
                "{ENDPOINT_IDENTIFICATION} is {other}, which is not implemented in this build, \
                 only https"
            )));
        }
    };
    Ok(LinkEncryption {
        key_store: key_store(&|key| keys.store_text(key))?,
        trust_store: trust_store(&|key| keys.store_text(key))?,
        versions: keys.list("ssl.enabled.protocols")?,
        cipher_suites: keys.list("ssl.cipher.suites")?,
        checks_names,
    })
}

/// Returns a warning for each TLS setting that has no effect: any setting of an unencrypted
/// listener, or the general `ssl.client.auth` on a SASL_SSL listener. `linked` names a TLS listener
/// of other nodes that this node connects to, whose settings therefore do apply.
pub(super) fn without_effect(
    texts: &BTreeMap<String, String>,
    listeners: &Listeners,
    encryptions: &Encryptions,
    linked: Option<&str>,
) -> Vec<String> {
    let is_encrypted = |name: Option<&str>| {
        let is_named = |it: &str| name.is_none_or(|name| it.eq_ignore_ascii_case(name));
        encryptions.keys().any(|it| is_named(it)) || linked.is_some_and(is_named)
    };

    let mut warnings = Vec::new();
    for (name, text) in texts {
        let of_listener = name.strip_prefix("listener.name.").and_then(|rest| rest.split_once('.'));
        let (listener, key) =
            of_listener.map_or((None, name.as_str()), |(name, key)| (Some(name), key));
        if !obeys(key) || definition(key).is_none_or(|row| support::is_default(row, text)) {
            continue;
        }

        if !is_encrypted(listener) {
            warnings.push(format!("{name} has no effect: no such listener uses SSL or SASL_SSL"));
        } else if name == CLIENT_AUTH {
            let with_logins = listeners
                .bound
                .iter()
                .filter(|it| it.protocol.is_encrypted() && it.protocol.has_logins());
            warnings.extend(with_logins.filter_map(|it| {
                let own = format!("listener.name.{}.{name}", it.name.to_lowercase());
                let line = format!(
                    "{name} has no effect on listener {}, which uses SASL: set {own}",
                    it.name
                );
                (!texts.contains_key(&own)).then_some(line)
            }));
        }
    }

    warnings
}

/// The settings of one listener.
struct Keys<'a> {
    values: &'a Values,
    texts: &'a BTreeMap<String, String>,
    prefix: String,
}

impl Keys<'_> {
    fn own(&self, key: &str) -> Option<&String> {
        self.texts.get(&format!("{}{key}", self.prefix))
    }

    fn value(&self, key: &str) -> Result<Value, ConfigError> {
        match (self.own(key), definition(key)) {
            (Some(text), Some(row)) => row.parse(text),
            _ => Ok(self.values.value(key)),
        }
    }

    fn text(&self, key: &str) -> Result<Option<String>, ConfigError> {
        Ok(match self.value(key)? {
            Value::Text(text) if !text.is_empty() => Some(text),
            _ => None,
        })
    }

    fn list(&self, key: &str) -> Result<Vec<String>, ConfigError> {
        Ok(match self.value(key)? {
            Value::List(names) => names,
            _ => Vec::new(),
        })
    }

    /// A key store or trust store setting. An empty password counts as set.
    fn store_text(&self, key: &str) -> Option<String> {
        match self.value(key) {
            Ok(Value::Text(text)) => Some(text),
            _ => None,
        }
    }

    fn encryption(&self, has_logins: bool) -> Result<ListenerEncryption, ConfigError> {
        let text = |key: &str| self.store_text(key);
        let Some(key_store) = key_store(&text)? else {
            return Err(ConfigError(
                "there is no certificate: set ssl.keystore.location to a store with it and its \
                 key, and ssl.keystore.type to PEM, PKCS12 or JKS"
                    .to_owned(),
            ));
        };

        // On a SASL listener, Kafka honors only the listener-prefixed `ssl.client.auth`.
        let client_auth = match self.text(CLIENT_AUTH)? {
            Some(text) if !has_logins || self.own(CLIENT_AUTH).is_some() => text,
            _ => "none".to_owned(),
        };
        let clients = match client_auth.as_str() {
            "none" => None,
            other => {
                let Some(trust_store) = trust_store(&text)? else {
                    return Err(ConfigError(format!(
                        "{CLIENT_AUTH} is {other}, and nothing says who vouches for clients: set \
                         ssl.truststore.location to a store with the certificates of authorities"
                    )));
                };
                Some(ClientCertificates { trust_store, are_required: other == "required" })
            }
        };

        Ok(ListenerEncryption {
            key_store,
            versions: self.list("ssl.enabled.protocols")?,
            cipher_suites: self.list("ssl.cipher.suites")?,
            clients,
            principal_rules: self.text("ssl.principal.mapping.rules")?.unwrap_or_default(),
            may_change_name: self.value("ssl.allow.dn.changes")? == Value::Boolean(true),
            may_change_alternative_names: self.value("ssl.allow.san.changes")?
                == Value::Boolean(true),
        })
    }
}
