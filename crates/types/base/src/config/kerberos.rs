//! The GSSAPI settings: `sasl.kerberos.*` and the options of Java's `Krb5LoginModule`.

use super::jaas;
use super::oauth::{LOGIN_HANDLER, Settings};
use super::value::{ConfigError, Value};

/// The login module that `sasl.jaas.config` names for GSSAPI.
pub const LOGIN_MODULE: &str = "com.sun.security.auth.module.Krb5LoginModule";
/// The setting for the first component of the brokers' principals.
pub const SERVICE_NAME: &str = "sasl.kerberos.service.name";
/// The setting for the rules that map principals to users.
pub const RULES: &str = "sasl.kerberos.principal.to.local.rules";

/// A principal and the file with its keys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Keytab {
    /// The principal. Without a realm it belongs to the default realm.
    pub principal: String,
    /// The path of the file.
    pub path: String,
}

/// A ticket cache that another program, such as `kinit`, keeps current.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TicketCache {
    /// The principal that the tickets must belong to, if any.
    pub principal: Option<String>,
    /// The name of the cache, unless it is the user's default cache.
    pub name: Option<String>,
}

/// Where a client gets its tickets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TicketSource {
    /// `useKeyTab=true`.
    Keytab(Keytab),
    /// `useTicketCache=true`.
    Cache(TicketCache),
    /// Both options: the keytab is used if the cache has no valid ticket.
    CacheOrKeytab(TicketCache, Keytab),
}

/// The GSSAPI configuration of a client, or of a node that connects to another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KerberosLogin {
    /// A broker's principal is `SERVICE_NAME/HOST`.
    pub service_name: String,
    /// Where the tickets come from.
    pub source: TicketSource,
}

impl KerberosLogin {
    pub(super) fn read(settings: &Settings<'_>) -> Result<Self, ConfigError> {
        settings.class(LOGIN_HANDLER, &[])?;

        let cache = is_enabled(settings, "useTicketCache").then(|| TicketCache {
            principal: settings.option("principal"),
            name: settings.option("ticketCache"),
        });
        let source = match (cache, keytab(settings)) {
            (Some(cache), Ok(keytab)) => TicketSource::CacheOrKeytab(cache, keytab),
            (Some(cache), Err(_)) => TicketSource::Cache(cache),
            (None, keytab) => TicketSource::Keytab(keytab?),
        };

        Ok(Self { service_name: service_name(settings)?, source })
    }
}

/// The GSSAPI configuration of a listener.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KerberosService {
    /// The only principal for which the listener accepts tickets.
    pub keytab: Keytab,
    /// The unparsed value of [`RULES`].
    pub rules: Vec<String>,
}

impl KerberosService {
    pub(super) fn read(settings: &Settings<'_>) -> Result<Self, ConfigError> {
        let rules = match settings.value(RULES)? {
            Value::List(rules) => rules,
            _ => Vec::new(),
        };
        Ok(Self { keytab: keytab(settings)?, rules })
    }
}

/// Whether a node setting, with or without a listener prefix, configures GSSAPI.
pub(super) fn is_node_setting(name: &str) -> bool {
    [SERVICE_NAME, RULES, ".gssapi.sasl.jaas.config"].iter().any(|key| name.ends_with(key))
}

/// Restricts a `sasl.jaas.config` from a user who must not use the process's own Kerberos identity.
/// Its keytab is replaced by the result of `allowed_path`. Other login modules are unchanged.
///
/// # Errors
/// The error of `allowed_path`, or that of `refuse` if the entry uses a ticket cache.
pub fn restrict_login<E>(
    entry: &str,
    allowed_path: impl FnOnce(&str) -> Result<String, E>,
    refuse: impl FnOnce(&'static str) -> E,
) -> Result<String, E> {
    let Some(mut module) = jaas::parse(entry).ok().filter(|it| it.class == LOGIN_MODULE) else {
        return Ok(entry.to_owned());
    };
    if module.options.get("useTicketCache").is_some_and(|it| it.trim().eq_ignore_ascii_case("true"))
    {
        return Err(refuse("A Kerberos ticket cache is not allowed here. Use a keytab."));
    }

    if let Some(keytab) = module.options.get_mut("keyTab") {
        let path = allowed_path(keytab_path(keytab))?;
        // The client would trim the path, and then open a file that was not checked.
        if keytab_path(&path) != path {
            return Err(refuse("The path of a keytab must not end with a space."));
        }
        *keytab = path;
    }
    Ok(module.to_setting())
}

/// The path in the option `keyTab`, which Java also accepts with the prefix `file:`.
fn keytab_path(option: &str) -> &str {
    match option.trim().split_once(':') {
        Some((kind, path)) if kind.eq_ignore_ascii_case("file") => path,
        _ => option.trim(),
    }
}

fn is_enabled(settings: &Settings<'_>, option: &str) -> bool {
    settings.option(option).is_some_and(|it| it.eq_ignore_ascii_case("true"))
}

fn keytab(settings: &Settings<'_>) -> Result<Keytab, ConfigError> {
    let problem = match (settings.option("keyTab"), settings.option("principal")) {
        _ if settings.module.is_none() => "is not set",
        _ if !is_enabled(settings, "useKeyTab") => "does not have useKeyTab=true",
        (None, _) => "has no keyTab",
        (_, None) => "has no principal",
        (Some(name), Some(principal)) => {
            return Ok(Keytab { principal, path: keytab_path(&name).to_owned() });
        }
    };

    Err(ConfigError(format!(
        "{} {problem}: GSSAPI, the default SASL mechanism, needs {LOGIN_MODULE} required \
         useKeyTab=true keyTab=\"FILE\" principal=\"NAME\";",
        settings.name("sasl.jaas.config")
    )))
}

fn service_name(settings: &Settings<'_>) -> Result<String, ConfigError> {
    match (settings.option("serviceName"), settings.text(SERVICE_NAME)?) {
        (Some(option), Some(setting)) if option != setting => Err(ConfigError(format!(
            "Conflicting serviceName values found in JAAS and Kafka configs value in JAAS file \
             {option}, value in Kafka config {setting}"
        ))),
        (Some(name), _) | (_, Some(name)) => Ok(name),
        (None, None) => Err(ConfigError(format!(
            "No serviceName defined in either JAAS or Kafka config: set {SERVICE_NAME}, usually to \
             kafka"
        ))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::node::SaslMechanism;

    const KEYTAB: &str = "useKeyTab=TRUE keyTab=\"file:/a.keytab\" principal=\"a@R\"";

    fn read(options: &str, service_name: &str) -> Result<KerberosLogin, ConfigError> {
        KerberosLogin::read(&Settings::new(SaslMechanism::Gssapi, String::new(), |key| {
            Ok(match key {
                "sasl.jaas.config" => Value::Text(format!("{LOGIN_MODULE} required {options};")),
                SERVICE_NAME => Value::Text(service_name.to_owned()),
                _ => Value::Null,
            })
        })?)
    }

    #[test]
    fn the_options_select_the_source_of_tickets() {
        let source = |options: &str| read(options, "kafka").expect("valid").source;
        let keytab = Keytab { principal: "a@R".to_owned(), path: "/a.keytab".to_owned() };
        let cache = TicketCache { principal: Some("a@R".to_owned()), name: None };

        assert_eq!(source(KEYTAB), TicketSource::Keytab(keytab.clone()));
        assert_eq!(
            source("useTicketCache=true principal=\"a@R\""),
            TicketSource::Cache(cache.clone())
        );
        assert_eq!(
            source(&format!("{KEYTAB} useTicketCache=true")),
            TicketSource::CacheOrKeytab(cache, keytab)
        );
    }

    #[test]
    fn errors_name_the_missing_option() {
        for (options, service_name, expected) in [
            ("keyTab=a principal=b", "kafka", "does not have useKeyTab=true"),
            ("useKeyTab=true principal=b", "kafka", "has no keyTab"),
            ("useKeyTab=true keyTab=a", "kafka", "has no principal"),
            (KEYTAB, "", "No serviceName defined"),
            ("useTicketCache=true serviceName=other", "kafka", "Conflicting serviceName"),
        ] {
            let error = read(options, service_name).expect_err(expected);
            assert!(error.0.contains(expected), "{error}");
        }
    }
}
