//! `connect-standalone` and `connect-distributed`: runs a Connect worker in its own process,
//! configured by a Kafka worker properties file.
//!
//! A worker file is rejected if it enables an access restriction that Headwater does not implement.
//! Other unknown settings only cause a warning.

use std::sync::OnceLock;
use std::time::Duration;

use headwater_client::config::{properties, providers};
use headwater_client::shared::BaseConfig;
use headwater_connect_data::{ConnectError, ErrorKind, Properties, Result};
use headwater_connector_api::Plugin;
use headwater_host::{Config, Listeners, Options, Service, Settings, StartError};

use crate::clients::connect_error;
use crate::config::ConnectorConfig;
use crate::connector_file::NewConnector;
use crate::converters::{self, Class, Part};
use crate::instance::Instance;
use crate::settings::{Mode, ROWS, WorkerConfig};
use crate::store::offsets::OffsetStore;
use crate::{CONNECT, group, java, rest};

/// The timeout of the startup check for Java workers in the Connect group. If it expires, the
/// worker starts anyway and detects them when it joins the group.
const GROUP_CHECK_TIMEOUT: Duration = Duration::from_secs(5);

/// The Connect worker settings that restrict access, each with the value that disables the
/// restriction.
const RESTRICTIONS: [(&str, &str); 5] = [
    ("rest.extension.classes", ""),
    // This setting restricts access, because Confluent's Connect worker uses it to install REST API
    // authentication.
    ("rest.servlet.initializor.classes", ""),
    ("ssl.client.auth", "none"),
    ("listeners.https.ssl.client.auth", "none"),
    ("admin.listeners", "\0"),
];

/// The connectors of this process's only worker. [`serve`] sets them, because a service's `start`
/// cannot capture a value.
static PLUGINS: OnceLock<&[Plugin]> = OnceLock::new();

static STANDALONE: Service = Service {
    start: |context| rest::router(Instance::start(context, Mode::Standalone, PLUGINS.wait())),
    root_paths: &["/health"],
    ..CONNECT
};

static DISTRIBUTED: Service = Service {
    start: |context| rest::router(Instance::start(context, Mode::Distributed, PLUGINS.wait())),
    ..STANDALONE
};

/// Runs a standalone worker with these connectors until SIGINT or SIGTERM.
///
/// # Errors
/// An invalid setting or connector, an unusable offsets file, or a port that is taken.
pub fn run_standalone(
    plugins: &'static [Plugin],
    file: Properties,
    connectors: &[NewConnector],
) -> Result<()> {
    let mut options = translate(file, Mode::Standalone)?;
    let config = check(plugins, &options, Mode::Standalone)?;
    OffsetStore::in_file(config.text("offset.storage.file.filename").into())?;
    for (index, connector) in connectors.iter().enumerate() {
        let name = &connector.name;
        if !config.has_java_worker() || java::foreign_class(&config, &connector.config).is_none() {
            ConnectorConfig::read(&config, &connector.config).map_err(|error| {
                error.context(format_args!("Failed to create connector {name}"))
            })?;
        }
        if connectors[..index].iter().any(|earlier| earlier.name == *name) {
            return Err(ConnectError::config(format!("Connector {name} already exists")));
        }
    }
    options
        .settings
        .insert("initial.connectors".to_owned(), serde_json::json!(connectors).to_string());
    serve(plugins, &STANDALONE, &options)
}

/// Runs a distributed worker until SIGINT or SIGTERM.
///
/// # Errors
/// An invalid setting, a port that is taken, or Java workers in the group.
pub fn run_distributed(plugins: &'static [Plugin], file: Properties) -> Result<()> {
    let options = translate(file, Mode::Distributed)?;
    let config = check(plugins, &options, Mode::Distributed)?;
    let find_java_workers = async |runtime| {
        let thread = headwater_client::shared::ClientThread::on(&runtime);
        let builder = BaseConfig::from_properties(&options.client)?.admin().thread(&thread);
        let admin =
            builder.timeout(GROUP_CHECK_TIMEOUT).request_timeout(GROUP_CHECK_TIMEOUT).build()?;
        Ok::<_, headwater_client::Error>(
            group::find_java_workers(&admin, config.text("group.id")).await,
        )
    };
    match headwater_client::run(find_java_workers).map_err(connect_error)? {
        Some(message) => Err(ConnectError::fatal(message)),
        None => serve(plugins, &DISTRIBUTED, &options),
    }
}

fn check(plugins: &'static [Plugin], options: &Options, mode: Mode) -> Result<WorkerConfig> {
    let settings = Settings::parse(ROWS, "", &options.settings)
        .map_err(|error| ConnectError::from_source(ErrorKind::Config, error))?;
    let config = WorkerConfig::new(mode, settings, plugins, None);
    let has_java = config.has_java_worker();
    if has_java {
        java::class_path(&config)?;
    }
    // Validate the default converters. If Java plugins are configured, skip unknown classes, which
    // may be among those plugins.
    for part in Part::ALL
        .into_iter()
        .filter(|part| !has_java || Class::find(config.text(part.setting()), *part).is_some())
    {
        converters::create(&config, &Properties::new(), part)?;
    }
    Ok(config)
}

fn serve(plugins: &'static [Plugin], service: &'static Service, options: &Options) -> Result<()> {
    PLUGINS.get_or_init(|| plugins);
    let config = Config::read(&[service], options).map_err(start_error)?;
    for key in config.unknown_keys() {
        tracing::warn!("{key} has no effect");
    }
    let listeners = Listeners::bind(&config).map_err(start_error)?;
    headwater_host::run_until_signal(&config, listeners, |url| {
        tracing::info!(url, "Kafka Connect started")
    })
    .map_err(start_error)
}

fn start_error(error: StartError) -> ConnectError {
    let kind =
        if matches!(error, StartError::Io { .. }) { ErrorKind::Fatal } else { ErrorKind::Config };
    ConnectError::from_source(kind, error)
}

/// Translates a Kafka Connect worker properties file into the settings of the service host and its
/// clients, applying Kafka's defaults.
fn translate(file: Properties, mode: Mode) -> Result<Options> {
    let (mut file, unresolved) = providers::resolve(&file)
        .map_err(|error| ConnectError::from_source(ErrorKind::Config, error))?;
    unresolved.iter().for_each(|warning| tracing::warn!("{warning}"));
    file.values_mut().for_each(|value| *value = value.trim().to_owned());

    let restricts = |(key, value): &(&String, &String)| {
        RESTRICTIONS.iter().any(|(name, off)| key == name && value != off)
    };
    if let Some((key, _)) = file.iter().find(restricts) {
        return Err(ConnectError::config(format!(
            "This worker would not enforce {key}. It authorizes by the cluster's users and ACLs; \
             see docs/connectors/connect.md."
        )));
    }

    let storage: &[&str] = match mode {
        Mode::Standalone => &["offset.storage.file.filename"],
        _ => &["group.id", "config.storage.topic", "offset.storage.topic", "status.storage.topic"],
    };
    if let Some(key) = ["bootstrap.servers", "key.converter", "value.converter"]
        .iter()
        .chain(storage)
        .find(|key| !file.contains_key(**key))
    {
        return Err(ConnectError::config(format!(
            "Missing required configuration \"{key}\" which has no default value."
        )));
    }

    let mut settings = properties([
        ("exactly.once.source.support", "disabled"),
        ("offset.storage.partitions", "25"),
        ("status.storage.partitions", "5"),
        ("scheduled.rebalance.max.delay.ms", "300000"),
    ]);
    translate_listener(&mut file, &mut settings)?;
    let client = file.extract_if(.., |key, _| is_client_setting(key)).collect();
    settings.extend(file.into_iter().map(|(key, value)| {
        (key.strip_prefix("headwater.connect.").unwrap_or(&key).to_owned(), value)
    }));

    Ok(Options { names: vec![CONNECT.name.to_owned()], settings, client })
}

/// Whether a worker setting applies to all of the worker's Kafka clients.
pub(crate) fn is_client_setting(key: &str) -> bool {
    const STARTS: [&str; 10] = [
        "bootstrap.",
        "security.",
        "ssl.",
        "sasl.",
        "client.",
        "request.timeout.",
        "reconnect.",
        "retry.",
        "metadata.",
        "connections.",
    ];
    STARTS.iter().any(|start| key.starts_with(start))
}

/// Translates `listeners` into the service host's settings. The default is the loopback address,
/// whereas Kafka listens on every interface.
fn translate_listener(file: &mut Properties, settings: &mut Properties) -> Result<()> {
    let mut set = |name: &str, value: &str| {
        settings.insert(format!("headwater.services.{name}"), value.to_owned())
    };

    let listener = file
        .remove("listeners")
        .filter(|it| !it.is_empty())
        .unwrap_or_else(|| "http://127.0.0.1:8083".to_owned());
    let malformed = || {
        ConnectError::config(format!(
            "listeners={listener}: expected one listener, http://HOST:PORT or https://HOST:PORT"
        ))
    };
    let (scheme, address) =
        listener.split_once("://").filter(|_| !listener.contains(',')).ok_or_else(malformed)?;
    let (host, port) = address.trim_end_matches('/').rsplit_once(':').ok_or_else(malformed)?;

    set("listener", &format!("{}:{port}", if host.is_empty() { "0.0.0.0" } else { host }));
    set("allow.public", "true");
    if let Some(host) = file.remove("rest.advertised.host.name") {
        set(
            "advertised.listener",
            &format!("{host}:{}", file.remove("rest.advertised.port").as_deref().unwrap_or(port)),
        );
    }

    match scheme.to_ascii_lowercase().as_str() {
        "http" => Ok(()),
        "https" => {
            let own: Properties =
                file.extract_if(.., |key, _| key.starts_with("listeners.https.")).collect();
            // As in Kafka, the listener uses the clients' key store unless it has its own.
            let stores = if own.is_empty() { &*file } else { &own }
                .iter()
                .map(|(key, value)| (key.trim_start_matches("listeners.https."), value));
            let stores: Vec<_> = stores
                .filter(|(key, _)| key.starts_with("ssl.keystore.") || *key == "ssl.key.password")
                .collect();
            stores.iter().for_each(|(key, value)| drop(set(key, value)));

            let has_key = stores
                .iter()
                .any(|(key, _)| ["ssl.keystore.location", "ssl.keystore.key"].contains(key));
            has_key.then_some(()).ok_or_else(|| {
                ConnectError::config(format!(
                    "listeners={listener} needs listeners.https.ssl.keystore.location"
                ))
            })
        }
        _ => Err(malformed()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn translated(text: &str) -> Result<Options> {
        let required = "bootstrap.servers=a:1\nkey.converter=K\nvalue.converter=V\n\
                        offset.storage.file.filename=f\n";
        translate(
            headwater_base::properties::parse(&format!("{required}{text}")).expect("properties"),
            Mode::Standalone,
        )
    }

    #[test]
    fn kafkas_settings_become_those_of_the_host_and_its_clients() {
        let text = "listeners=HTTPS://:8443\nlisteners.https.ssl.keystore.location=k\n\
                    ssl.keystore.location=c\nrest.advertised.host.name=w";
        let options = translated(text).expect("options");
        let host = ["listener", "advertised.listener", "ssl.keystore.location"]
            .map(|key| options.settings[&format!("headwater.services.{key}")].as_str());
        assert_eq!(host, ["0.0.0.0:8443", "w:8443", "k"]);
        assert_eq!(
            options.client,
            properties([("bootstrap.servers", "a:1"), ("ssl.keystore.location", "c")])
        );
        assert_eq!(
            translated("").expect("options").settings["headwater.services.listener"],
            "127.0.0.1:8083"
        );
    }

    #[test]
    fn restrictions_that_we_lack_are_refused_by_name() {
        for line in [
            "rest.extension.classes=a.B",
            "rest.servlet.initializor.classes=a.B",
            "listeners.https.ssl.client.auth=required",
            "admin.listeners=",
            "listeners=https://a:1",
        ] {
            let key = line.split('=').next().unwrap_or_default();
            assert!(translated(line).err().expect(line).to_string().contains(key), "{line}");
        }
        assert!(translated("ssl.client.auth=none\nrest.extension.classes=").is_ok());
    }
}
