//! Derives the Java worker's settings and class path from the native worker's settings.

use std::path::PathBuf;

use headwater_client::config::properties;
use headwater_connect_data::{ConnectError, ErrorKind, Properties, Result};

use crate::config::ROLES;
use crate::config::variables::provider_settings;
use crate::settings::{Mode, WorkerConfig};

/// Name prefixes of the Kafka jars that the Java worker requires. Without the basic authentication
/// extension, its REST port would have no password.
const REQUIRED_JARS: [&str; 2] = ["connect-runtime-", "connect-basic-auth-extension-"];
/// Worker settings that are passed unchanged to the Java worker, together with all settings that
/// have one of these names as a prefix.
const SHARED: [&str; 20] = [
    "plugin.path",
    "plugin.discovery",
    "key.converter",
    "value.converter",
    "header.converter",
    "offset.flush.interval.ms",
    "task.shutdown.graceful.timeout.ms",
    "connector.client.config.override.policy",
    "connector.client.config.override.allowlist",
    "topic.creation.enable",
    "topic.tracking.enable",
    "topic.tracking.allow.reset",
    "producer",
    "consumer",
    "admin",
    "exactly.once.source.support",
    "session.timeout.ms",
    "heartbeat.interval.ms",
    "rebalance.timeout.ms",
    "offset.storage.topic",
];

/// The name of the Java worker's group, config topic, status topic or offsets file: the
/// `java.worker.` override of `setting`, or else the native worker's value with the suffix `-java`.
pub(super) fn own_name(config: &WorkerConfig, setting: &str) -> String {
    let configured = config.settings.with_prefix("java.worker.").remove(setting);
    configured.unwrap_or_else(|| format!("{}-java", config.text(setting)))
}

/// The Java worker's class path: the jars in Kafka's `libs` directory. As in Kafka's scripts, the
/// file connectors are excluded, because they can read and write any file.
///
/// # Errors
/// A configuration error that names the setting.
pub(crate) fn class_path(config: &WorkerConfig) -> Result<Vec<PathBuf>> {
    let directory = config.text("kafka.libs");
    let about = |error: ConnectError| {
        error.context(format_args!("headwater.connect.kafka.libs={directory}"))
    };
    let entries = std::path::absolute(directory)
        .and_then(std::fs::read_dir)
        .map_err(|error| about(ConnectError::from_source(ErrorKind::Config, error)))?;
    let is_named = |jar: &PathBuf, prefix: &str| {
        jar.file_name().is_some_and(|name| name.to_string_lossy().starts_with(prefix))
    };
    let mut jars = Vec::from_iter(entries.flatten().map(|entry| entry.path()));
    jars.retain(|jar| {
        jar.extension().is_some_and(|it| it == "jar") && !is_named(jar, "connect-file-")
    });
    jars.sort();
    match REQUIRED_JARS.iter().find(|prefix| !jars.iter().any(|jar| is_named(jar, prefix))) {
        Some(prefix) => Err(about(ConnectError::config(format!(
            "there is no {prefix}*.jar. Name the libs directory of Apache Kafka"
        )))),
        None => Ok(jars),
    }
}

/// Builds the Java worker's configuration, except for its REST server settings. `client` holds the
/// native worker's Kafka client properties.
pub(super) fn worker_file(
    config: &WorkerConfig,
    client: &Properties,
    brokers: usize,
) -> Properties {
    // Copy the client settings under each client prefix, because Java tasks, unlike native ones, do
    // not inherit the worker's security settings.
    let mut file = client.clone();
    for role in ROLES {
        let inherited = client.iter().filter(|(name, _)| *name != "client.id");
        file.extend(inherited.map(|(name, value)| (format!("{role}.{name}"), value.clone())));
    }

    // Use large batches, because the Java worker's producers keep one request in flight and each
    // waits for an fsync. Disable the rebalance delay, so that a restarted worker does not wait for
    // its previous process.
    file.extend(properties([
        ("producer.batch.size", "262144"),
        ("scheduled.rebalance.max.delay.ms", "0"),
    ]));

    // Use `read_committed`, as native sinks do. Kafka's default would deliver aborted records.
    file.insert("consumer.isolation.level".to_owned(), "read_committed".to_owned());

    if config.is_exactly_once() {
        // Raise the transaction timeout: with `transaction.boundary=interval`, a transaction lasts
        // 60 s by default, which equals the producer's default timeout.
        file.insert("producer.transaction.timeout.ms".to_owned(), "120000".to_owned());
    }

    for name in SHARED {
        let family = config.settings.with_prefix(&format!("{name}."));
        file.extend(family.into_iter().map(|(rest, value)| (format!("{name}.{rest}"), value)));
        if !ROLES.contains(&name) {
            file.extend(text(config, name).map(|value| (name.to_owned(), value)));
        }
    }

    // Plugin paths are made absolute, because the Java worker may have another working directory.
    let plugins = config
        .settings
        .list("plugin.path")
        .iter()
        .filter_map(|path| std::path::absolute(path).ok());
    file.insert(
        "plugin.path".to_owned(),
        Vec::from_iter(plugins.map(|path| path.display().to_string())).join(","),
    );
    file.extend(provider_settings(config).into_iter().filter(|(_, value)| !value.is_empty()));

    if config.mode == Mode::Standalone {
        file.remove("exactly.once.source.support");
        let path = own_name(config, "offset.storage.file.filename");
        let path = std::path::absolute(&path).map_or(path, |path| path.display().to_string());
        file.insert("offset.storage.file.filename".to_owned(), path);
    } else {
        for name in ["group.id", "config.storage.topic", "status.storage.topic"] {
            file.insert(name.to_owned(), own_name(config, name));
        }
        for name in
            ["config", "offset", "status"].map(|kind| format!("{kind}.storage.replication.factor"))
        {
            let replicas = text(config, &name).unwrap_or_else(|| brokers.min(3).to_string());
            file.insert(name, replicas);
        }
        file.insert("status.storage.partitions".to_owned(), "1".to_owned());
    }

    file.extend(config.settings.with_prefix("java.worker."));
    file
}

/// Formats a setting's value for a worker properties file; `None` if it is unset or empty.
fn text(config: &WorkerConfig, name: &str) -> Option<String> {
    Some(config.settings.value(name).to_string()).filter(|text| !text.is_empty())
}

#[cfg(test)]
mod tests {
    use headwater_host::Settings;

    use super::*;
    use crate::settings::ROWS;

    #[test]
    fn the_java_workers_connectors_are_read_from_its_configured_topic() {
        let given = properties([("java.worker.config.storage.topic", "renamed")]);
        let config = WorkerConfig::new(
            Mode::Service,
            Settings::parse(ROWS, "", &given).expect("settings"),
            &[],
            None,
        );
        assert_eq!(own_name(&config, "config.storage.topic"), "renamed");
    }

    #[test]
    fn the_java_worker_shares_offsets_and_credentials_and_nothing_else() {
        let given = properties([
            ("plugin.path", "/a,/b"),
            ("consumer.sasl.mechanism", "PLAIN"),
            ("value.converter.schemas.enable", "false"),
            ("java.worker.session.timeout.ms", "7"),
        ]);
        let config = WorkerConfig::new(
            Mode::Service,
            Settings::parse(ROWS, "", &given).expect("settings"),
            &[],
            None,
        );
        let file = worker_file(&config, &properties([("sasl.mechanism", "SCRAM-SHA-512")]), 2);

        for (name, value) in [
            ("group.id", "headwater-connect-java"),
            ("config.storage.topic", "_headwater-connect-configs-java"),
            ("offset.storage.topic", "_headwater-connect-offsets"),
            ("status.storage.replication.factor", "2"),
            ("plugin.path", "/a,/b"),
            ("producer.sasl.mechanism", "SCRAM-SHA-512"),
            ("consumer.sasl.mechanism", "PLAIN"),
            ("value.converter.schemas.enable", "false"),
            ("exactly.once.source.support", "enabled"),
            ("heartbeat.interval.ms", "1000"),
            ("consumer.isolation.level", "read_committed"),
            ("session.timeout.ms", "7"),
        ] {
            assert_eq!(file.get(name).map(String::as_str), Some(value), "{name}");
        }
    }
}
