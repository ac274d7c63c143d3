//! The server-side SASL settings, which apply to all listeners or, with the prefix
//! `listener.name.NAME.`, to one (`AbstractConfig.valuesWithPrefixOverride`,
//! `JaasContext.loadServerContext`).

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use super::listeners::{Listener, Listeners};
use super::{Roles, Values, definition};
use crate::config::java;
use crate::config::kerberos::{self, KerberosService};
use crate::config::oauth::{self, LOGIN_HANDLER, SERVER_HANDLER, Settings, Validation};
use crate::config::value::{ConfigError, Value};

/// A SASL mechanism.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum SaslMechanism {
    /// PLAIN: user name and password in clear text.
    Plain,
    /// SCRAM with SHA-256.
    ScramSha256,
    /// SCRAM with SHA-512.
    ScramSha512,
    /// OAUTHBEARER: a bearer token, usually from an identity provider.
    OAuthBearer,
    /// GSSAPI: Kerberos, which needs the system's library.
    Gssapi,
}

impl SaslMechanism {
    const ALL: [Self; 5] =
        [Self::Plain, Self::ScramSha256, Self::ScramSha512, Self::OAuthBearer, Self::Gssapi];

    /// The SASL mechanism's name, such as `SCRAM-SHA-256`.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Plain => "PLAIN",
            Self::ScramSha256 => "SCRAM-SHA-256",
            Self::ScramSha512 => "SCRAM-SHA-512",
            Self::OAuthBearer => "OAUTHBEARER",
            Self::Gssapi => "GSSAPI",
        }
    }

    /// Looks up a SASL mechanism by name.
    #[must_use]
    pub fn of(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|it| it.name() == name)
    }

    /// The mechanism's code in SCRAM credential records and requests; `None` if it is not SCRAM.
    #[must_use]
    pub fn scram_type(self) -> Option<i8> {
        match self {
            Self::Plain | Self::OAuthBearer | Self::Gssapi => None,
            Self::ScramSha256 => Some(1),
            Self::ScramSha512 => Some(2),
        }
    }

    /// Looks up a SCRAM mechanism by its code.
    #[must_use]
    pub fn of_scram_type(number: i8) -> Option<Self> {
        Self::ALL.into_iter().find(|it| it.scram_type() == Some(number))
    }

    /// The login module class that `sasl.jaas.config` names for this mechanism.
    #[must_use]
    pub fn login_module(self) -> &'static str {
        match self {
            Self::Plain => "org.apache.kafka.common.security.plain.PlainLoginModule",
            Self::OAuthBearer => {
                "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule"
            }
            Self::ScramSha256 | Self::ScramSha512 => {
                "org.apache.kafka.common.security.scram.ScramLoginModule"
            }
            Self::Gssapi => kerberos::LOGIN_MODULE,
        }
    }
}

/// The SASL configuration of one listener.
#[derive(Clone, PartialEq, Eq)]
pub struct ListenerLogins {
    /// `sasl.enabled.mechanisms`, in the order in which Kafka reports them.
    pub mechanisms: Vec<SaslMechanism>,
    /// `sasl.server.max.receive.size`.
    pub max_receive_bytes: i32,
    /// `connections.max.reauth.ms` of each mechanism that has one.
    pub max_reauth_ms: BTreeMap<SaslMechanism, u64>,
    /// Token validation, if OAUTHBEARER is enabled.
    pub bearer: Option<Validation>,
    /// The keytab and the principal mapping rules, if GSSAPI is enabled.
    pub kerberos: Option<KerberosService>,
    /// Passwords of PLAIN's users.
    passwords: BTreeMap<String, String>,
}

impl fmt::Debug for ListenerLogins {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "ListenerLogins({:?}, {} users)", self.mechanisms, self.passwords.len())
    }
}

impl ListenerLogins {
    /// Returns the configured password of a SASL/PLAIN user.
    #[must_use]
    pub fn password(&self, user: &str) -> Option<&str> {
        self.passwords.get(user).map(String::as_str)
    }
}

/// SASL configurations by upper-case listener name.
pub(super) type Logins = BTreeMap<String, Arc<ListenerLogins>>;

/// Settings that can have a listener prefix.
const OF_LISTENER: [&str; 3] =
    ["connections.max.reauth.ms", "sasl.enabled.mechanisms", "sasl.server.max.receive.size"];
/// Settings that can have a listener prefix and a mechanism prefix.
const OF_MECHANISM: [&str; 2] = ["sasl.jaas.config", "connections.max.reauth.ms"];

/// Whether `key`, given without its listener prefix, is a supported SASL setting.
pub(super) fn obeys(key: &str) -> bool {
    let of_mechanism = |base: &&str| {
        let mechanism = key.strip_suffix(*base).and_then(|rest| rest.strip_suffix('.'));
        mechanism.is_some_and(|name| SaslMechanism::of(&name.to_uppercase()).is_some())
    };
    let of_bearers = oauth::is_own_key(key.strip_prefix("oauthbearer.").unwrap_or(key));
    let of_kerberos = key.strip_prefix("gssapi.").unwrap_or(key).starts_with("sasl.kerberos.");
    OF_LISTENER.contains(&key) || OF_MECHANISM.iter().any(of_mechanism) || of_bearers || of_kerberos
}

/// Whether `key` sets an OAUTHBEARER callback handler. Other mechanisms' handlers are not
/// configurable.
pub(super) fn names_handler(key: &str) -> bool {
    matches!(key.strip_prefix("oauthbearer."), Some(LOGIN_HANDLER | SERVER_HANDLER))
}

/// Whether a setting names Kafka's default callback handler for PLAIN or SCRAM, whose behavior is
/// built in.
pub(super) fn is_built_in_handler(name: &str, class: &str) -> bool {
    let key = name
        .strip_prefix("listener.name.")
        .and_then(|rest| rest.split_once('.'))
        .map_or(name, |it| it.1);
    matches!(
        (
            key.strip_suffix(SERVER_HANDLER),
            class.trim().strip_prefix("org.apache.kafka.common.security.")
        ),
        (Some("" | "plain."), Some("plain.internals.PlainServerCallbackHandler"))
            | (
                Some("" | "scram-sha-256." | "scram-sha-512."),
                Some("scram.internals.ScramServerCallbackHandler")
            )
    )
}

/// Returns a listener's settings for a SASL mechanism. Each is looked up with the prefix
/// `listener.name.LISTENER.MECHANISM.`, then with `listener.name.LISTENER.`, then without a prefix.
pub(super) fn settings<'a>(
    values: &'a Values,
    texts: &'a BTreeMap<String, String>,
    listener: &str,
    mechanism: SaslMechanism,
) -> Result<Settings<'a>, ConfigError> {
    let of_listener = format!("listener.name.{}.", listener.to_lowercase());
    let of_mechanism = format!("{of_listener}{}.", mechanism.name().to_lowercase());
    Settings::new(mechanism, of_mechanism.clone(), move |key| {
        let own = texts.get(&format!("{of_mechanism}{key}"));
        match (own.or_else(|| texts.get(&format!("{of_listener}{key}"))), definition(key)) {
            // Ignore `sasl.jaas.config` unless it has both the listener prefix and the SASL
            // mechanism prefix.
            _ if key == "sasl.jaas.config" && own.is_none() => Ok(Value::Null),
            (Some(text), Some(row)) => row.parse(text),
            _ => Ok(values.value(key)),
        }
    })
}

/// Reads the SASL configuration of every SASL listener.
pub(super) fn read(
    values: &Values,
    texts: &BTreeMap<String, String>,
    listeners: &Listeners,
) -> Result<Logins, ConfigError> {
    let with_logins = listeners.bound.iter().filter(|it| it.protocol.has_logins());
    with_logins.map(|it| Ok((it.name.clone(), Arc::new(of_listener(values, texts, it)?)))).collect()
}

fn of_listener(
    values: &Values,
    texts: &BTreeMap<String, String>,
    listener: &Listener,
) -> Result<ListenerLogins, ConfigError> {
    let prefix = format!("listener.name.{}.", listener.name.to_lowercase());
    let value = |key: &str| match (texts.get(&format!("{prefix}{key}")), definition(key)) {
        (Some(text), Some(row)) => row.parse(text),
        _ => Ok(values.value(key)),
    };

    let mut names = match value("sasl.enabled.mechanisms")? {
        Value::List(names) => names,
        _ => Vec::new(),
    };
    names.dedup();
    let mut names: Vec<&str> = names.iter().map(String::as_str).collect();
    java::hash_set_order(&mut names);
    if names.is_empty() {
        return Err(ConfigError(format!(
            "listener {}: No SASL mechanisms are enabled",
            listener.name
        )));
    }

    let mut logins = ListenerLogins {
        mechanisms: Vec::new(),
        max_receive_bytes: match value("sasl.server.max.receive.size")? {
            Value::Integer(bytes) => i32::try_from(bytes).unwrap_or(i32::MAX),
            _ => 0,
        },
        max_reauth_ms: BTreeMap::new(),
        bearer: None,
        kerberos: None,
        passwords: BTreeMap::new(),
    };
    for name in names {
        let mechanism = SaslMechanism::of(name).ok_or_else(|| {
            ConfigError(format!(
                "listener {} enables the mechanism {name}, which is not implemented in this build: \
                 set {prefix}sasl.enabled.mechanisms to some of PLAIN, SCRAM-SHA-256, \
                 SCRAM-SHA-512, OAUTHBEARER and GSSAPI",
                listener.name
            ))
        })?;
        enable(&mut logins, mechanism, &settings(values, texts, &listener.name, mechanism)?)?;
    }

    Ok(logins)
}

/// Enables a SASL mechanism on a listener. PLAIN users come from the JAAS login module; SCRAM users
/// are in the cluster metadata.
fn enable(
    logins: &mut ListenerLogins,
    mechanism: SaslMechanism,
    settings: &Settings<'_>,
) -> Result<(), ConfigError> {
    match mechanism {
        SaslMechanism::Plain if settings.module.is_none() => {
            let key = settings.name("sasl.jaas.config");
            let class = mechanism.login_module();
            return Err(ConfigError(format!(
                "{key} is not set, so no client could authenticate with PLAIN: set it to {class} \
                 required user_NAME=\"PASSWORD\";"
            )));
        }
        SaslMechanism::Plain => {
            logins.passwords = settings.options("user_").collect();
        }
        SaslMechanism::OAuthBearer => {
            logins.bearer = Some(Validation::read(settings)?);
        }
        SaslMechanism::ScramSha256 | SaslMechanism::ScramSha512 => {}
        SaslMechanism::Gssapi => logins.kerberos = Some(KerberosService::read(settings)?),
    }
    logins.mechanisms.push(mechanism);
    if let ms @ 1.. = settings.unsigned("connections.max.reauth.ms")? {
        logins.max_reauth_ms.insert(mechanism, ms);
    }
    Ok(())
}

/// Validates the inter-broker SASL settings.
pub(super) fn check_nodes(
    values: &Values,
    texts: &BTreeMap<String, String>,
    listeners: &Listeners,
    roles: Roles,
) -> Result<(), ConfigError> {
    let has_logins =
        |name: &str| listeners.bound.iter().any(|it| it.name == name && it.protocol.has_logins());
    if roles.broker && has_logins(&listeners.inter_broker) {
        let own = format!(
            "listener.name.{}.sasl.enabled.mechanisms",
            listeners.inter_broker.to_lowercase()
        );
        let enabled = match texts.get(&own) {
            Some(text) => text.split(',').map(|name| name.trim().to_owned()).collect(),
            None => values.list("sasl.enabled.mechanisms"),
        };
        if !enabled.contains(&values.text("sasl.mechanism.inter.broker.protocol")) {
            return Err(ConfigError(
                "sasl.mechanism.inter.broker.protocol must be included in sasl.enabled.mechanisms \
                 when SASL is used for inter-broker communication"
                    .to_owned(),
            ));
        }
    }
    Ok(())
}
