//! The query properties that a user can change with SET or in a request. All other Streams and
//! Kafka client settings are excluded, because persistent queries run with the service's own
//! principal.

use std::collections::BTreeMap;

use headwater_host::Settings;
use headwater_host::definition::Definition;
pub(crate) use headwater_sql::ERROR_POLICY;
use headwater_sql::postgres::ISO_INTERVALS;
use headwater_sql::{Dialect, SEARCH_PATH, SearchPath};

use crate::failure::{Failure, Result};
use crate::settings::ROWS;

/// Query properties, keyed by their full ksqlDB names, such as `ksql.streams.auto.offset.reset`.
pub(crate) type Properties = BTreeMap<String, String>;

pub(crate) const STREAMS: &str = "ksql.streams.";
pub(crate) const OFFSET_RESET: &str = "ksql.streams.auto.offset.reset";
pub(crate) const BACKFILL: &str = "ksql.source.table.backfill";
pub(crate) const TOMBSTONES: &str = "ksql.query.push.tombstones";
/// ksqlDB's flags for features that are always enabled here. They are accepted because existing
/// scripts set them.
const WITHOUT_EFFECT: &[&str] = &[
    "ksql.query.pull.table.scan.enabled",
    "ksql.query.pull.stream.enabled",
    "ksql.query.pull.enable.standby.reads",
    "ksql.query.push.v2.enabled",
    "ksql.suppress.enabled",
];

/// The name prefixes of ksqlDB tuning properties that are safe to ignore. Setting one only causes a
/// warning.
const IGNORED: &[&str] = &[
    "ksql.query.pull.",
    "ksql.query.push.v2.",
    "ksql.functions.collect_",
    "max.poll.",
    "fetch.",
    "max.partition.fetch.bytes",
    "buffered.records.per.partition",
    "poll.ms",
    "linger.ms",
    "batch.size",
    "buffer.memory",
    "request.timeout.ms",
    "session.timeout.ms",
    "topology.optimization",
];

pub(crate) fn is_ignored(name: &str) -> bool {
    let lower = name.trim().to_lowercase();
    let bare = lower
        .trim_start_matches(STREAMS)
        .trim_start_matches("consumer.")
        .trim_start_matches("producer.");
    IGNORED.iter().any(|prefix| bare.starts_with(prefix)) && !WITHOUT_EFFECT.contains(&bare)
}

fn settable() -> impl Iterator<Item = &'static Definition> {
    let is_settable = |name: &str| {
        [
            "dialect",
            "search.",
            "streams.",
            "output.",
            "persistence.",
            "errors.",
            "source.",
            "query.push.",
            "time.",
        ]
        .iter()
        .any(|it| name.starts_with(it))
    };
    ROWS.iter().filter(move |row| is_settable(row.name))
}

/// Looks up the definition of a SQL session property. Returns `None` for a property that is
/// accepted but ignored, and an error for one that cannot be set.
fn find(name: &str) -> Result<Option<&'static Definition>> {
    let lower = name
        .trim()
        .to_lowercase()
        .replace("cache.max.bytes.buffering", "statestore.cache.max.bytes");
    let full =
        lower.strip_prefix("ksql.").map_or_else(|| format!("streams.{lower}"), str::to_owned);
    let is_named =
        |row: &&Definition| row.name == full || row.name.replace("producer.", "") == full;
    match settable().find(is_named) {
        None if !WITHOUT_EFFECT.contains(&lower.as_str()) && !is_ignored(name) => {
            Err(Failure::statement(format!(
                "The property '{name}' cannot be set. SHOW PROPERTIES lists those that can."
            )))
        }
        row => Ok(row),
    }
}

pub(crate) fn set(properties: &mut Properties, name: &str, value: &str) -> Result<()> {
    let Some(row) = find(name)? else { return Ok(()) };
    let value = match value.trim().to_lowercase().as_str() {
        "exactly_once" | "exactly_once_beta" if row.name == "streams.processing.guarantee" => {
            "exactly_once_v2".to_owned()
        }
        lower if row.name.starts_with("streams.") => lower.to_owned(),
        _ => value.to_owned(),
    };
    row.parse(&value).map_err(|error| Failure::statement(error.0))?;
    properties.insert(format!("ksql.{}", row.name), value);
    Ok(())
}

pub(crate) fn unset(properties: &mut Properties, name: &str) -> Result<()> {
    find(name).map(|row| drop(row.map(|row| properties.remove(&format!("ksql.{}", row.name)))))
}

/// Every property, with its value in `overrides` or else in the server's settings.
pub(crate) fn all(
    settings: &Settings,
    overrides: &Properties,
) -> impl Iterator<Item = (String, Option<String>)> {
    settable().map(|row| {
        let name = format!("ksql.{}", row.name);
        let value = overrides
            .get(&name)
            .cloned()
            .or_else(|| Some(settings.value(row.name).to_string()).filter(|it| !it.is_empty()));
        let value =
            if name.starts_with(STREAMS) { value.map(|it| it.to_lowercase()) } else { value };
        (name, value)
    })
}

/// The dialect that the session or the server has named.
pub(crate) fn dialect(settings: &Settings, session: &Properties) -> Option<Dialect> {
    let chosen = session.get(Dialect::PROPERTY).cloned();
    Dialect::named(&chosen.unwrap_or_else(|| settings.value("dialect").to_string()))
}

/// The search path of the session, or else that of the server.
pub(crate) fn search_path(settings: &Settings, session: &Properties) -> SearchPath {
    let of_server = || Some(settings.value("search.path").to_string()).filter(|it| !it.is_empty());
    let text = session.get(SEARCH_PATH).cloned().or_else(of_server);
    text.map_or_else(SearchPath::default, |text| SearchPath::parse(&text))
}

/// The properties to store with a new persistent query. Server-level Streams settings and the error
/// policy are omitted unless the session overrides them, so that changing them on the server
/// affects existing queries.
pub(crate) fn stored(settings: &Settings, session: &Properties) -> Properties {
    let mut properties = effective(settings, session);
    let follows_server = |name: &str| name.starts_with(STREAMS) || name == ERROR_POLICY;
    if !session.contains_key(Dialect::PROPERTY) {
        let of_server = properties.remove(Dialect::PROPERTY);
        properties.extend(of_server.map(|name| (Dialect::DEFAULT_PROPERTY.to_owned(), name)));
    }
    properties.remove(TOMBSTONES);
    properties.remove(ISO_INTERVALS);
    properties.retain(|name, _| !follows_server(name) || session.contains_key(name));
    properties
}

/// Combines the server's settings with the overrides, and returns the SQL properties that then have
/// a value.
pub(crate) fn effective(settings: &Settings, overrides: &Properties) -> Properties {
    let known = all(settings, overrides).filter_map(|(name, value)| Some((name, value?)));
    known.chain(of_select(overrides)).collect()
}

/// The property with which the PostgreSQL port passes its IntervalStyle to a SELECT.
pub(crate) fn of_select(session: &Properties) -> Option<(String, String)> {
    session.get_key_value(ISO_INTERVALS).map(|(name, value)| (name.clone(), value.clone()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_listed_properties_with_valid_values_can_be_set() {
        let mut properties = Properties::new();
        for (name, value) in [
            ("auto.offset.reset", "EARLIEST"),
            ("ksql.streams.cache.max.bytes.buffering", "0"),
            ("processing.guarantee", "exactly_once"),
            ("ksql.streams.consumer.max.poll.records", "5"),
            ("compression.type", "LZ4"),
            ("ksql.query.pull.table.scan.enabled", "true"),
        ] {
            set(&mut properties, name, value).expect(name);
        }
        assert_eq!(
            properties.values().collect::<Vec<_>>(),
            ["earliest", "exactly_once_v2", "lz4", "0"]
        );
        for (name, value) in [
            ("bootstrap.servers", "a:1"),
            ("ksql.service.id", "a"),
            ("state.dir", "/"),
            ("num.stream.threads", "999"),
        ] {
            assert!(set(&mut properties, name, value).is_err(), "{name}");
        }
    }
}
