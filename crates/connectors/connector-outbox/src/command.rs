//! Support for the `headwater outbox` command: settings for running the outbox connector without a
//! Connect cluster, and the DDL of the outbox table.

use headwater_connect_data::{ConnectError, Properties, Result};
use headwater_connector_api::{Connector as _, Context, FileAccess};

use crate::settings::{Settings, config_def};
use crate::{OutboxSource, create_table};

/// The name prefixes of the settings that the worker reads for any source connector.
const WORKER_SETTINGS: [&str; 9] = [
    "name",
    "key.converter",
    "value.converter",
    "header.converter",
    "transforms",
    "predicates",
    "topic.creation.",
    "producer.override.",
    "offsets.storage.topic",
];

/// Adds the connector settings that an outbox relay needs to run as a command, without a Connect
/// cluster. They make it write keys, payloads and headers unchanged.
///
/// # Errors
/// The settings are wrong.
pub fn command_properties(mut properties: Properties) -> Result<Properties> {
    let settings = parse(&properties)?;
    let definition = config_def();
    let is_known = |name: &str| {
        definition.setting(name).is_some()
            || WORKER_SETTINGS.iter().any(|start| name.starts_with(start))
    };
    if let Some(unknown) = properties.keys().find(|name| !is_known(name)) {
        return Err(ConnectError::config(format!("The relay has no setting {unknown}.")));
    }
    // Include the database server in the connector's name, so that the relays of two shards do not
    // become each other's standby.
    let name = format!("outbox-{}-{}", settings.database, settings.table);
    let name = name.replace(|c: char| !c.is_alphanumeric() && !"._".contains(c), "-");
    if !properties.contains_key("value.converter") {
        properties.insert("payload.type".to_owned(), "bytes".to_owned());
    }
    for (setting, default) in [
        ("name", name.as_str()),
        ("connector.class", OutboxSource.class()),
        ("key.converter", "org.apache.kafka.connect.storage.StringConverter"),
        ("value.converter", "org.apache.kafka.connect.converters.ByteArrayConverter"),
        ("header.converter", "org.apache.kafka.connect.storage.StringConverter"),
    ] {
        properties.entry(setting.to_owned()).or_insert_with(|| default.to_owned());
    }
    Ok(properties)
}

/// Returns the SQL statements that create the configured outbox table, without connecting to the
/// database.
///
/// # Errors
/// The settings are wrong.
pub fn table_definition(properties: &Properties) -> Result<String> {
    parse(properties).map(|settings| create_table(&settings.table, settings.database.dialect()))
}

fn parse(properties: &Properties) -> Result<Settings> {
    Settings::require(properties, &Context::new("outbox", 0, FileAccess::Unrestricted))
}
