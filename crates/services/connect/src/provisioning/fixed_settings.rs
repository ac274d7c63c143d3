//! The settings of a source's or sink's connector that only its statements may change.
//!
//! SQL's catalog says what such a connector reads and writes, and in which form. After a change of
//! one of these settings, the catalog and the health of its views would describe another pipeline.
//! All other settings only tune the connector.

use headwater_connect_data::Properties;
use headwater_connector_api::Plugin;
use headwater_connector_api::provisioning::OWNER;

/// A name that ends in `*` is a prefix.
const FIXED: [&str; 24] = [
    "connector.class",
    "headwater.owner*",
    "headwater.table.*",
    "headwater.captured.columns",
    "headwater.cut.topic",
    "headwater.output.topics",
    "topics",
    "topics.regex",
    "topic.prefix",
    "topic.delimiter",
    "table.include.list",
    "table.exclude.list",
    "column.*",
    "skipped.operations",
    "slot.name",
    "publication.name",
    "table.name.format",
    "pk.*",
    "iceberg.tables",
    "transforms*",
    "predicates*",
    "key.converter",
    "value.converter",
    "consumer.override.isolation.level",
];

/// The fixed settings in which `new` differs from `stored`; none if SQL does not own the connector.
pub(crate) fn changed<'a>(
    plugin: Option<Plugin>,
    stored: &'a Properties,
    new: &'a Properties,
) -> Vec<&'a str> {
    let Some(owner) = stored.get(OWNER) else { return Vec::new() };
    let provisioner = plugin.and_then(|plugin| plugin.connector().provisioner());
    let of_class = provisioner.map(|it| it.settings(owner)).unwrap_or_default();
    let url = provisioner.map(|it| it.connection_settings()[0]);

    let is_fixed = |name: &str| {
        let matches = |it: &str| it.strip_suffix('*').map_or(it == name, |it| name.starts_with(it));
        FIXED.into_iter().any(matches) || of_class.contains_key(name) || url == Some(name)
    };
    let added = new.keys().filter(|name| !stored.contains_key(*name));
    let differing = stored.keys().chain(added).filter(|name| stored.get(*name) != new.get(*name));
    differing.map(String::as_str).filter(|name| is_fixed(name)).collect()
}
