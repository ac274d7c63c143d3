//! `ksql-server-start FILE`: the SQL service alone, configured by a properties file of ksqlDB's.
//!
//! Startup fails if the file enables an access restriction that Headwater's SQL service does not
//! implement. Other unknown settings only cause a warning.

use std::path::Path;

use headwater_client::config::Properties;
use headwater_client::shared::BaseConfig;
use headwater_tools::console::Console;

use super::registry_start::{SettingsError, listen, read_file};
use crate::failure::Failure;
use crate::remote::servers;
use crate::services::{self, ADVERTISED_LISTENER, ALLOW_PUBLIC, DIRECTORY, Plan};
use crate::terminal::logging::{self, LogFormat};

/// The ksqlDB settings that restrict access, each with the value that means no restriction.
const RESTRICTIONS: &[(&str, &str)] = &[
    ("authentication.method", "NONE"),
    ("ssl.client.authentication", "NONE"),
    ("ssl.client.auth", "false"),
    ("ksql.internal.ssl.client.authentication", "NONE"),
    ("ksql.security.extension.class", ""),
    ("ksql.authentication.plugin.class", ""),
    ("ksql.pull.queries.enable", "true"),
    ("ksql.insert.into.values.enabled", "true"),
    ("ksql.readonly.topics", ""),
    ("ksql.properties.overrides.denylist", ""),
    // `ksql.queries.file` counts as an access restriction, because in ksqlDB it also disables the
    // REST API.
    ("ksql.queries.file", ""),
];

/// Settings of Kafka Streams that ksqlDB also accepts without the prefix `ksql.streams.`.
const STREAMS_SETTINGS: &[&str] = &[
    "auto.offset.reset",
    "cache.max.bytes.buffering",
    "commit.interval.ms",
    "processing.guarantee",
    "replication.factor",
];

pub fn main(arguments: &[String], console: &mut Console) -> i32 {
    let outcome = match arguments {
        [file] if !file.starts_with('-') => serve(Path::new(file)),
        _ => Err(Failure("USAGE: ksql-server-start ksql-server.properties".to_owned())),
    };
    outcome.map_err(|failure| console.error_line(failure.0)).is_err().into()
}

fn serve(file: &Path) -> Result<(), Failure> {
    logging::start(None, "info", LogFormat::Text)?;
    run(read_file(file, "8088")?, &file.display().to_string())
}

/// Runs the service until a signal. `source` names where the settings came from.
pub fn run(file: Properties, source: &str) -> Result<(), Failure> {
    let (plan, ignored) = translate(file).map_err(|why| Failure::about(source, why))?;
    for key in ignored {
        tracing::warn!("{key} has no effect");
    }
    report_command_topic(&plan)?;
    services::run(plan, &["sql".to_owned()], services::directory_of_port, |url| {
        tracing::info!(url, "the SQL service is ready")
    })
}

/// Warns if a ksqlDB command topic exists for this service id, because its queries are not taken
/// over. The check runs in the background, so startup does not wait for a broker.
fn report_command_topic(plan: &Plan) -> Result<(), Failure> {
    let topic = format!(
        "_confluent-ksql-{}_command_topic",
        plan.get("headwater.sql.service.id").unwrap_or("default_")
    );
    let admin = BaseConfig::from_properties(&plan.client)?.admin().build()?;
    let check = async move {
        let topics = loop {
            match admin.list_topics().await {
                Err(error) if error.retriable() => {}
                result => break result.unwrap_or_default(),
            }
        };
        if topics.iter().any(|it| it.name == topic) {
            tracing::warn!(
                "ksqlDB's streams, tables and queries in {topic} are not taken over, and do not \
                 run. `headwater consume {topic}` shows their statements. Run them with `headwater \
                 sql`, then delete that topic."
            );
        }
    };
    std::thread::spawn(|| headwater_serdes::block_on(check));
    Ok(())
}

/// Translates a ksqlDB properties file to the SQL service's configuration, and also returns the
/// ignored settings. The service host warns about unknown settings that begin with `ksql.`.
fn translate(mut file: Properties) -> Result<(Plan, Vec<String>), SettingsError> {
    file.values_mut().for_each(|value| *value = value.trim().to_owned());
    file.retain(|_, value| !value.is_empty());

    let is_set = |(key, off): &&(&str, &str)| {
        file.get(*key).is_some_and(|value| !value.eq_ignore_ascii_case(off))
    };
    if let Some((key, _)) = RESTRICTIONS.iter().find(is_set) {
        return Err(SettingsError::NotEnforced {
            service: "server",
            names: (*key).to_owned(),
            page: "docs/process/sql-server.md",
        });
    }

    let mut plan = Plan::default();
    let brokers = ["bootstrap.servers", "ksql.streams.bootstrap.servers"]
        .iter()
        .filter_map(|key| file.remove(*key))
        .last();
    let brokers: Vec<_> = brokers
        .as_deref()
        .unwrap_or("localhost:9092")
        .split(',')
        .filter_map(servers::whole)
        .collect();
    plan.client.insert("bootstrap.servers".to_owned(), brokers.join(","));

    // Without the prefix `ksql.streams.`, key and trust stores apply to both the listener and the
    // Kafka clients.
    let is_of_client = |key: &str| {
        ["security.", "ssl.", "sasl."].iter().any(|it| key.starts_with(it))
            && !key.starts_with("ssl.client.")
    };
    plan.client.extend(file.clone().into_iter().filter(|(key, _)| is_of_client(key)));
    let prefixed =
        file.extract_if(.., |key, _| key.strip_prefix("ksql.streams.").is_some_and(is_of_client));
    plan.client
        .extend(prefixed.map(|(key, value)| (key["ksql.streams.".len()..].to_owned(), value)));

    file.entry("port".to_owned()).or_insert_with(|| "8088".to_owned());
    listen(&mut file, &mut plan)?;
    file.retain(|key, _| !is_of_client(key));

    if let Some(url) = file.remove("ksql.advertised.listener") {
        plan.set(
            ADVERTISED_LISTENER,
            url.rsplit("://").next().unwrap_or_default().trim_end_matches('/'),
        );
    }
    if let Some(directory) = file.remove("ksql.streams.state.dir") {
        plan.set(DIRECTORY, directory);
    }

    for (key, value) in
        Vec::from_iter(file.extract_if(.., |key, _| STREAMS_SETTINGS.contains(&key.as_str())))
    {
        file.entry(format!("ksql.streams.{key}")).or_insert(value);
    }
    for (key, value) in file.extract_if(.., |key, _| key.starts_with("ksql.")) {
        let name =
            key["ksql.".len()..].replace("cache.max.bytes.buffering", "statestore.cache.max.bytes");
        plan.set(
            &format!("headwater.sql.{name}"),
            if value == "exactly_once" { "exactly_once_v2" } else { &value },
        );
    }
    plan.settings.extend(file.extract_if(.., |key, _| key.starts_with("headwater.")));

    // Allow non-loopback listeners, because ksqlDB listens on any configured address.
    plan.set_default(ALLOW_PUBLIC, "true");
    Ok((plan, file.into_keys().collect()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn translated(text: &str) -> Result<(Plan, Vec<String>), SettingsError> {
        translate(headwater_base::properties::parse(text).expect("properties"))
    }

    #[test]
    fn ksqldbs_settings_become_ours_and_restrictions_that_we_lack_are_refused() {
        let text = "bootstrap.servers=a:1\nksql.service.id=shop\n\
                    ksql.advertised.listener=http://sql:8088/\n\
                    ksql.streams.security.protocol=SSL\ncompression.type=snappy\n\
                    authentication.method=none";
        let (plan, ignored) = translated(text).expect("a plan");
        let keys = [services::LISTENER, ADVERTISED_LISTENER, "headwater.sql.service.id"];
        assert_eq!(keys.map(|key| plan.get(key)), ["0.0.0.0:8088", "sql:8088", "shop"].map(Some));
        assert_eq!(plan.client.values().collect::<Vec<_>>(), ["a:1", "SSL"]);
        assert_eq!(ignored, ["authentication.method", "compression.type"]);
        assert!(
            translated("authentication.method=BASIC")
                .err()
                .expect("a refusal")
                .to_string()
                .contains("authentication.method")
        );
    }
}
