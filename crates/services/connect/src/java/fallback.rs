//! Decides when a connector falls back to the Java worker because the native connector lacks a
//! feature, and which native validation errors still apply there.

use headwater_connect_data::{Properties, Setting, Support};

use super::foreign_settings;
use headwater_connector_api::Plugin;

use crate::config::selection::selects;
use crate::config::validation::Validation;
use crate::config::variables;
use crate::converters::Part;
use crate::settings::WorkerConfig;

const STRING_CONVERTER: &str = "org.apache.kafka.connect.storage.StringConverter";

/// Settings that the native connectors do not support, and that make a connector run in the Java
/// worker instead. List only settings that enable a feature, never ones rejected because of paths,
/// credentials, access or data loss. Unlisted settings cause no fallback.
const FEATURES: &[&str] = &[
    "batch.key.pattern",
    "binlog.buffer.size",
    "cloud.events.schema.name.pattern",
    "collection.naming.*",
    "collection.naming.strategy",
    "collection.table.format",
    "column.naming.*",
    "column.naming.strategy",
    "converters",
    "custom.query",
    "data.stream.enabled",
    "date.calendar.system",
    "date.timezone",
    "directory.delim",
    "existing.resource.type",
    "external.resource.usage",
    "field.name.adjustment.mode",
    "field.value.transformer",
    "file.metadata.headers.enable",
    "guardrail.collections.limit.action",
    "keyed.message.batch.mode",
    "mode",
    "notification.enabled.channels",
    "post.processors",
    "provide.transaction.metadata",
    "redis.charset",
    "redis.cluster",
    "regex.patterns",
    "regex.replacements",
    "routing.*",
    "s3.schema.partition.affix.type",
    "schema.compatibility",
    "signal.data.collection",
    "skip.messages.without.change",
    "snapshot.query.mode",
    "sourceinfo.struct.maker",
    "table.naming.strategy",
    "timeseries.timefield.auto.convert.date.format",
    "timeseries.timefield.auto.convert.locale.language.tag",
    "timestamp.fields.list",
    "topic.mapper",
    "topic.naming.strategy",
    "topic.regex.list",
    "topic.to.existing.resource.mapping",
    "topic.to.external.resource.mapping",
    "transaction.metadata.factory",
    "value.schema",
    "xmin.fetch.interval.ms",
];

/// Settings for which the Java connector may accept more values than the native one. None affects
/// paths, credentials, access or data loss.
const CHOICES: &[&str] = &[
    "avro.codec",
    "capture.mode",
    "capture.scope",
    "field.name.adjustment.mode",
    "http.request.method",
    "insert.mode",
    "parquet.codec",
    "plugin.name",
    KEY_MODE,
    "redis.command",
    "redis.type",
    "request.method",
    "s3.compression.type",
    "schema.name.adjustment.mode",
    "snapshot.locking.mode",
    "snapshot.mode",
    "table.types",
    "time.precision.mode",
    "timestamp.granularity",
];
const KEY_MODE: &str = "primary.key.mode";

/// JDBC subprotocols of database servers that have no native driver and need the Java connector.
/// Embedded databases such as H2 must not be listed, because their URLs name local files.
const DATABASES: &[&str] = &[
    "as400",
    "clickhouse",
    "db2",
    "informix-sqli",
    "jtds",
    "oracle",
    "redshift",
    "sap",
    "singlestore",
    "snowflake",
    "sqlserver",
    "sybase",
    "teradata",
    "trino",
    "vertica",
];
const URL: &str = "connection.url";
/// A substitute for the JDBC URL of a database without a native driver, so that the other settings
/// can be validated. It is never connected to.
const SUBSTITUTE_URL: &str = "jdbc:postgresql://database.invalid/unused";

/// Whether Apache's Iceberg sink is installed. It ran the connectors of its class before that class
/// was built in, and has catalogs and stores that the native one lacks.
pub(super) fn prefers_installed_plugin(worker: &WorkerConfig, plugin: Plugin) -> bool {
    if !plugin.connector().class().starts_with("org.apache.iceberg.") || !worker.has_java_worker() {
        return false;
    }

    let directories = worker.settings.list("plugin.path");
    let entries = directories.iter().flat_map(std::fs::read_dir).flatten().flatten();
    let mut paths = entries.map(|entry| entry.path().to_string_lossy().to_lowercase());
    paths.any(|path| path.contains("iceberg"))
}

/// Whether a setting has a value that the native connector does not support: a JDBC URL for one of
/// the [`DATABASES`], or an unsupported value of one of the [`CHOICES`] settings.
fn is_lacking_value(setting: &Setting, value: &str) -> bool {
    if setting.name == URL {
        let url = value.trim().to_ascii_lowercase();
        return DATABASES.iter().any(|database| url.starts_with(&format!("jdbc:{database}:")));
    }
    CHOICES.contains(&setting.name.as_str()) && setting.check(&setting.name, Some(value)).is_err()
}

/// Returns the names of the settings that request something the native connector does not support:
/// one of the [`FEATURES`], or an unsupported database or value.
pub(super) fn lacking_features<'a>(worker: &WorkerConfig, config: &'a Properties) -> Vec<&'a str> {
    let Some(plugin) =
        config.get("connector.class").and_then(|class| worker.plugin(class.trim()).ok())
    else {
        return Vec::new();
    };
    let definition = plugin.connector().config_def();
    let (resolved, unresolved) = variables::resolve(worker, config);
    let is_lacking = |(name, value): &(&String, &String)| {
        definition.setting(name).is_some_and(|setting| {
            let is_feature = matches!(setting.support, Support::Refused(_))
                && FEATURES.contains(&&*setting.name)
                && setting.check(name, Some(value)).is_err();
            let is_resolved = unresolved.iter().all(|it| it.setting != **name);
            is_feature || (is_resolved && is_lacking_value(setting, &resolved[*name]))
        })
    };
    config.iter().filter(is_lacking).map(|(name, _)| name.as_str()).collect()
}

/// Whether the configuration's only validation errors are features that the native connector does
/// not support.
pub(crate) fn lacks_only_features(worker: &WorkerConfig, config: &Properties) -> bool {
    !lacking_features(worker, config).is_empty()
        && !selects(config, "native")
        && Validation::without_io(worker, &without_features(worker, config))
            .is_ok_and(|validation| validation.errors().is_empty())
}

/// Validates the configuration of a connector that falls back to the Java worker, using the native
/// connector of the same class, including its check of the external system. Returns the errors,
/// except those about unsupported classes and features. Returns none if there is no native
/// connector, or if the user explicitly selected the Java worker.
pub(crate) async fn refusals(worker: &WorkerConfig, config: &Properties) -> Vec<String> {
    let plugin = config.get("connector.class").and_then(|class| worker.plugin(class).ok());
    let Some(plugin) = plugin.filter(|_| !selects(config, "java")) else { return Vec::new() };
    let mut rest = without_features(worker, config);
    let classes: Vec<_> = foreign_settings(plugin, &rest).map(|(name, _)| name.clone()).collect();
    // If a setting `PREFIX.class` names an unsupported class, also skip validating the other
    // `PREFIX.*` settings, which configure that class.
    let is_of_class =
        |name: &str| classes.iter().any(|class| name.starts_with(class.trim_end_matches("class")));
    rest.retain(|name, _| !is_of_class(name) && !is_validated_by_java(name));
    // Validate with StringConverter, because the worker's default converters may be Java-only
    // classes too.
    rest.extend(Part::ALL.map(|part| (part.setting().to_owned(), STRING_CONVERTER.to_owned())));
    let mut validation = match Validation::without_io(worker, &rest) {
        Ok(validation) => validation,
        Err(error) => return vec![error.to_string()],
    };
    // Skip the connection check if a class that exists only in Java was omitted from the settings
    // being validated. It could be a credentials provider, without which the check would connect as
    // another user.
    if classes.is_empty() && rest.get(URL).is_none_or(|url| url != SUBSTITUTE_URL) {
        validation.check_system(worker).await;
    }
    let errors = validation
        .problems
        .into_iter()
        .filter(|it| !it.is_warning && !classes.contains(&it.setting));
    errors.map(|it| it.message).collect()
}

/// Whether a setting belongs to a transform, a predicate or a converter, or names a class for a
/// Kafka client.
fn is_validated_by_java(name: &str) -> bool {
    let mut prefixes = ["transforms", "predicates"].into_iter().chain(Part::ALL.map(Part::setting));
    prefixes.any(|prefix| name.starts_with(prefix))
        || (name.contains(".override.") && (name.ends_with(".class") || name.ends_with(".classes")))
}

fn without_features(worker: &WorkerConfig, config: &Properties) -> Properties {
    let lacking = lacking_features(worker, config);
    let mut rest = config.clone();
    rest.retain(|name, _| !lacking.contains(&name.as_str()));
    // Replace an unsupported connection URL or primary key mode with a supported value, because
    // simply removing it would cause other validation errors.
    for (name, substitute) in [(URL, SUBSTITUTE_URL), (KEY_MODE, "record_key")] {
        if lacking.contains(&name) {
            rest.insert(name.to_owned(), substitute.to_owned());
        }
    }
    // Add a substitute `name` for validation, because a request may give the connector name only in
    // its URL path.
    rest.entry("name".to_owned()).or_insert_with(|| "unnamed".to_owned());
    rest
}
