//! `schema-registry-start FILE`: the registry alone, configured by a properties file of
//! Confluent's.
//!
//! An unsupported setting that would restrict access is an error. Other unknown settings cause a
//! warning.

use std::path::Path;

use headwater_client::config::Properties;
use headwater_tools::console::Console;

use crate::failure::Failure;
use crate::remote::servers;
use crate::services::{self, ADVERTISED_LISTENER, ALLOW_PUBLIC, LISTENER, Plan};
use crate::terminal::logging::{self, LogFormat};
use crate::{address, settings};

/// The supported Schema Registry settings. Each entry lists a setting's names in Confluent's
/// properties file, the current name first.
const REGISTRY_SETTINGS: &[&[&str]] = &[
    &["kafkastore.topic"],
    &["kafkastore.topic.replication.factor"],
    &["schema.registry.group.id"],
    &["kafkagroup.session.timeout.ms"],
    &["kafkagroup.heartbeat.interval.ms"],
    &["leader.eligibility", "master.eligibility"],
    &["schema.compatibility.level", "avro.compatibility.level"],
    &["mode.mutability"],
];

/// The name prefixes of Confluent Schema Registry's security settings, each with the value that
/// disables the feature.
const RESTRICTIONS: &[(&str, &str)] = &[
    ("authentication.method", "NONE"),
    ("ssl.client.authentication", "NONE"),
    ("ssl.client.auth", "false"),
    ("ssl.cipher.suites", ""),
    ("resource.extension.class", ""),
    ("init.resource.extension.class", ""),
    ("schema.registry.resource.extension.class", ""),
    ("rest.servlet.initializor.classes", ""),
    ("confluent.schema.registry.auth", ""),
    ("confluent.metadata.", ""),
    ("kafkastore.update.handlers", ""),
    ("metadata.encoder.secret", ""),
    ("schema.validate.fields", "false"),
    ("enable.fips", "false"),
];

/// Why a properties file of one of Confluent's services is rejected.
#[derive(Debug, thiserror::Error)]
pub enum SettingsError {
    #[error(
        "this {service} would not enforce {names}. It authenticates and authorizes by the \
         cluster's users and ACLs; see {page}."
    )]
    NotEnforced { service: &'static str, names: String, page: &'static str },
    #[error(
        "this proxy would ignore {names}, and so write or return other records; see \
         docs/develop/rest-proxy.md."
    )]
    AffectsDelivery { names: String },
    #[error("kafkastore.bootstrap.servers is not set")]
    NoBootstrapServers,
    #[error(
        "kafkastore.bootstrap.servers has no broker for kafkastore.security.protocol={protocol}"
    )]
    NoBroker { protocol: String },
    #[error("listeners={listener}: expected one listener, http://HOST:PORT or https://HOST:PORT")]
    MalformedListener { listener: String },
    #[error("listeners={listener} needs ssl.keystore.location")]
    NoKeyStore { listener: String },
    #[error(
        "{setting} is for other machines, but without listeners only this one can connect. To \
         listen on every interface, set listeners=http://0.0.0.0:{port}"
    )]
    NoListeners { setting: &'static str, port: String },
}

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    let outcome = match arguments {
        [file] if !file.starts_with('-') => serve(Path::new(file)),
        [first, ..] if first == "-daemon" => {
            Err(Failure("-daemon is not supported: use a service manager, or `&`.".to_owned()))
        }
        _ => Err(Failure("USAGE: schema-registry-start schema-registry.properties".to_owned())),
    };
    outcome.map_or_else(
        |failure| {
            console.error_line(failure.0);
            1
        },
        |()| 0,
    )
}

fn serve(file: &Path) -> Result<(), Failure> {
    logging::start(None, "info", LogFormat::Text)?;
    run(read_file(file, "8081")?, &file.display().to_string())
}

/// Reads the file of a start script. Without `listeners`, the service listens only on loopback,
/// because it may have no authentication. A container's variables keep Confluent's default.
pub(super) fn read_file(path: &Path, default_port: &str) -> Result<Properties, Failure> {
    listen_locally(settings::read_client(path)?, default_port)
        .map_err(|why| Failure::about(path.display(), why))
}

fn listen_locally(mut file: Properties, default_port: &str) -> Result<Properties, SettingsError> {
    let get = |name: &str| file.get(name).map(|it| it.trim()).filter(|it| !it.is_empty());
    if get("listeners").is_some() {
        return Ok(file);
    }

    let port = get("port").unwrap_or(default_port).to_owned();
    let is_advertised = |name: &&str| {
        get(name).is_some_and(|it| !it.contains("localhost") && !it.contains("127.0.0.1"))
    };
    if let Some(setting) = ["host.name", "ksql.advertised.listener"].into_iter().find(is_advertised)
    {
        return Err(SettingsError::NoListeners { setting, port });
    }

    file.insert("listeners".to_owned(), format!("http://127.0.0.1:{port}"));
    Ok(file)
}

/// Runs the service until a signal. `source` names where the settings came from.
pub fn run(file: Properties, source: &str) -> Result<(), Failure> {
    let (plan, ignored) = translate(file).map_err(|why| Failure::about(source, why))?;
    for key in ignored {
        tracing::warn!("{key} has no effect");
    }
    services::run(
        plan,
        &["registry".to_owned()],
        |_| None,
        |url| tracing::info!(url, "the schema registry is ready"),
    )
}

/// Translates Confluent Schema Registry properties to Headwater's service configuration. Also
/// returns the settings that were ignored.
fn translate(mut file: Properties) -> Result<(Plan, Vec<String>), SettingsError> {
    file.values_mut().for_each(|value| *value = value.trim().to_owned());

    let names = restrictions(&file, &[]).join(", ");
    if !names.is_empty() {
        return Err(SettingsError::NotEnforced {
            service: "registry",
            names,
            page: "docs/develop/registry.md",
        });
    }

    let mut plan = Plan::default();
    for names in REGISTRY_SETTINGS {
        // If a setting is given under both names, use the old name's value, as Confluent's registry
        // does.
        if let Some(value) =
            names.iter().filter_map(|name| file.remove(*name)).filter(|it| !it.is_empty()).last()
        {
            plan.set(&format!("headwater.registry.{}", names[0]), value);
        }
    }

    let brokers =
        file.remove("kafkastore.bootstrap.servers").ok_or(SettingsError::NoBootstrapServers)?;
    let is_of_client = |key: &str| {
        ["security.", "ssl.", "sasl."]
            .iter()
            .any(|it| key.strip_prefix("kafkastore.").is_some_and(|rest| rest.starts_with(it)))
    };
    plan.client.extend(
        file.extract_if(.., |key, _| is_of_client(key))
            .map(|(key, value)| (key["kafkastore.".len()..].to_owned(), value)),
    );

    let protocol = plan.client.get("security.protocol").map_or("PLAINTEXT", String::as_str);
    let fits = |broker: &&str| {
        broker
            .split_once("://")
            .is_none_or(|(named, _)| named.trim().eq_ignore_ascii_case(protocol))
    };
    let brokers: Vec<_> = brokers.split(',').filter(fits).filter_map(servers::whole).collect();
    if brokers.is_empty() {
        return Err(SettingsError::NoBroker { protocol: protocol.to_owned() });
    }
    plan.client.insert("bootstrap.servers".to_owned(), brokers.join(","));

    listen(&mut file, &mut plan)?;
    plan.settings.extend(file.extract_if(.., |key, _| key.starts_with("headwater.")));
    plan.set_default("headwater.registry.leader.eligibility", "true");

    // Allow non-loopback listeners, because Confluent's registry listens on any configured address.
    plan.set_default(ALLOW_PUBLIC, "true");
    Ok((plan, file.into_keys().collect()))
}

/// Returns the settings in a Confluent properties file that enable a restriction that Headwater
/// would not enforce. Checks the known settings of Confluent's HTTP server and Schema Registry,
/// plus those in `more`.
pub(super) fn restrictions<'a>(file: &'a Properties, more: &[(&str, &str)]) -> Vec<&'a str> {
    let restricts = |(key, value): &(&String, &String)| {
        // Strip the prefix `listener.name.NAME.`, so that per-listener settings are checked too.
        let key = key
            .strip_prefix("listener.name.")
            .and_then(|rest| Some(rest.split_once('.')?.1))
            .unwrap_or(key);
        let off = more
            .iter()
            .chain(RESTRICTIONS)
            .find(|(start, _)| key.starts_with(start))
            .map(|(_, off)| *off);
        let excludes_tls12 = key == "ssl.enabled.protocols" && !value.contains("TLSv1.2");
        !value.is_empty()
            && (excludes_tls12 || off.is_some_and(|off| !value.eq_ignore_ascii_case(off)))
    };
    file.iter().filter(restricts).map(|(key, _)| key.as_str()).collect()
}

pub fn listen(file: &mut Properties, plan: &mut Plan) -> Result<(), SettingsError> {
    let default = format!("http://0.0.0.0:{}", file.remove("port").as_deref().unwrap_or("8081"));
    let listener = file.remove("listeners").filter(|it| !it.is_empty()).unwrap_or(default);

    let malformed = || SettingsError::MalformedListener { listener: listener.clone() };
    let (scheme, bound) =
        listener.split_once("://").filter(|_| !listener.contains(',')).ok_or_else(malformed)?;
    let bound = format!(
        "{}{}",
        if bound.starts_with(':') { "0.0.0.0" } else { "" },
        bound.trim_end_matches('/')
    );
    let (_, port) = address::split(&bound).map_err(|_| malformed())?;

    match scheme.to_ascii_lowercase().as_str() {
        "http" => {}
        "https" if file.contains_key("ssl.keystore.location") => {
            let is_store = |key: &str| {
                key.starts_with("ssl.keystore.")
                    || key.starts_with("ssl.truststore.")
                    || key == "ssl.key.password"
            };
            let stores = file.extract_if(.., |key, _| is_store(key));
            plan.settings
                .extend(stores.map(|(key, value)| (format!("headwater.services.{key}"), value)));
        }
        "https" => return Err(SettingsError::NoKeyStore { listener }),
        _ => return Err(malformed()),
    }

    if let Some(host) = file.remove("host.name").filter(|host| !host.is_empty()) {
        plan.set(
            ADVERTISED_LISTENER,
            format!("{host}:{}", file.remove("host.port").unwrap_or_else(|| port.to_string())),
        );
    }
    for name in ["access.control.allow.origin", "access.control.allow.methods"] {
        if let Some(value) = file.remove(name).filter(|value| !value.is_empty()) {
            plan.set(&format!("headwater.services.{name}"), value);
        }
    }

    plan.set(LISTENER, bound);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn translated(text: &str) -> Result<(Plan, Vec<String>), String> {
        let brokers = "kafkastore.bootstrap.servers=PLAINTEXT://a:1,SSL://b:2\n";
        translate(
            headwater_base::properties::parse(&format!("{brokers}{text}")).expect("properties"),
        )
        .map_err(|error| error.to_string())
    }

    #[test]
    fn confluents_settings_become_ours() {
        let text = "listeners=https://:8443\nhost.name=sr\nssl.keystore.location=k\n\
                    kafkastore.security.protocol=SSL\n\
                    avro.compatibility.level=full\ndebug=false\nssl.client.auth=FALSE";
        let (plan, ignored) = translated(text).expect("a plan");
        let keys = [
            LISTENER,
            ADVERTISED_LISTENER,
            "headwater.services.ssl.keystore.location",
            "headwater.registry.schema.compatibility.level",
        ];
        assert_eq!(
            keys.map(|key| plan.get(key)),
            ["0.0.0.0:8443", "sr:8443", "k", "full"].map(Some)
        );
        assert_eq!(plan.client.values().collect::<Vec<_>>(), ["b:2", "SSL"]);
        assert_eq!(ignored, ["debug", "ssl.client.auth"]);
    }

    #[test]
    fn a_file_without_listeners_serves_only_this_machine() {
        let listeners = |text: &str| {
            let file = headwater_base::properties::parse(text).expect("properties");
            listen_locally(file, "8081").map(|it| it["listeners"].clone()).ok()
        };

        assert_eq!(listeners("").as_deref(), Some("http://127.0.0.1:8081"));
        assert_eq!(listeners("port=1\nhost.name=localhost").as_deref(), Some("http://127.0.0.1:1"));
        assert_eq!(listeners("listeners=http://:2\nhost.name=sr").as_deref(), Some("http://:2"));
        assert_eq!(listeners("host.name=sr"), None);
    }

    #[test]
    fn restrictions_that_we_lack_are_refused_by_name() {
        for key in [
            "authentication.method",
            "listener.name.a.ssl.client.authentication",
            "resource.extension.class",
            "ssl.enabled.protocols",
        ] {
            assert!(translated(&format!("{key}=x")).err().expect(key).contains(key));
        }
        assert!(translated("ssl.client.authentication=NONE\nauthentication.method=").is_ok());
        assert!(
            translated("listeners=https://a:1")
                .err()
                .expect("no key store")
                .contains("ssl.keystore.location")
        );
    }
}
