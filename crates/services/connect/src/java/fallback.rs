//! Features that a native connector lacks, and for which the Java connector of the same class may run instead.

use headwater_connect_data::{Properties, Support};

use super::selects;
use crate::config::validation::Validation;
use crate::settings::WorkerConfig;

/// Refused settings that only select a feature. A refusal about paths, credentials, access or lost data must never be listed, so a
/// new refusal does not fall back until it is added here.
const FEATURES: &[&str] = &[
    "batch.key.pattern",
    "binlog.buffer.size",
    "cloud.events.schema.name.pattern",
    "collection.naming.*",
    "collection.naming.strategy",
    "column.naming.*",
    "column.naming.strategy",
    "converters",
    "data.stream.enabled",
    "date.calendar.system",
    "date.timezone",
    "directory.delim",
    "field.name.adjustment.mode",
    "file.metadata.headers.enable",
    "guardrail.collections.limit.action",
    "notification.enabled.channels",
    "post.processors",
    "provide.transaction.metadata",
    "redis.charset",
    "redis.cluster",
    "regex.patterns",
    "regex.replacements",
    "s3.schema.partition.affix.type",
    "snapshot.query.mode",
    "sourceinfo.struct.maker",
    "table.naming.strategy",
    "timestamp.fields.list",
    "topic.mapper",
    "topic.naming.strategy",
    "transaction.metadata.factory",
    "xmin.fetch.interval.ms",
];

/// The connector's settings that ask for one of the [`FEATURES`].
pub(super) fn lacking_features<'a>(worker: &WorkerConfig, config: &'a Properties) -> Vec<&'a str> {
    let Some(plugin) = config.get("connector.class").and_then(|class| worker.plugin(class.trim()).ok())
    else {
        return Vec::new();
    };
    let definition = plugin.connector().config_def();
    let is_lacking = |(name, value): &(&String, &String)| {
        definition.setting(name).is_some_and(|setting| {
            matches!(setting.support, Support::Refused(_))
                && FEATURES.contains(&&*setting.name)
                && setting.check(name, Some(value)).is_err()
        })
    };
    config.iter().filter(is_lacking).map(|(name, _)| name.as_str()).collect()
}

/// The validation of the other settings, if lacking features are the only errors.
pub(crate) fn validate_rest(worker: &WorkerConfig, config: &Properties) -> Option<Validation> {
    let lacking = lacking_features(worker, config);
    if lacking.is_empty() || selects(config, "native") {
        return None;
    }
    let mut rest = config.clone();
    rest.retain(|name, _| !lacking.contains(&name.as_str()));
    // A request can have the name in its path.
    rest.entry("name".to_owned()).or_insert_with(|| "unnamed".to_owned());
    Validation::without_io(worker, &rest).ok().filter(|validation| validation.errors().is_empty())
}
