//! Tests that connector settings from earlier releases keep their name, type, default and accepted
//! values. New settings, choices and plugins are allowed, as is implementing a setting that used to
//! be rejected or ignored.
//!
//! `tests/released/RELEASE.tsv` has a row for each setting of each `ConfigDef`. To record a
//! release, add it to `RELEASES` and run this test at that commit with `UPDATE=1` and
//! `--all-features`. An existing file is never rewritten.

use std::collections::BTreeMap;
use std::path::Path;

use headwater_connect_data::{
    ConfigDef, Properties, Setting, Support, Validator, converters, predicates, transforms,
};
use headwater_connector_api::Plugin;
use headwater_connector_table::CONNECTORS;

// Include the source of the common connector settings directly: the worker does not export them,
// and the REST API omits their validators.
#[path = "../../../../services/connect/src/config/common.rs"]
mod common;

const RELEASES: &[&str] = &["ec0ba18"];

/// The settings whose default has changed on purpose, each with its present default as a row has
/// it. `docs/reference/changes.md` has their upgrade steps.
const CHANGED_DEFAULTS: &[(&str, &str)] = &[
    ("capture.mode.full.update.type", "null"),
    ("connect.keep.alive.interval.ms", "\"20000\""),
    ("event.converting.failure.handling.mode", "null"),
    ("gaps.auto.repair", "null"),
    ("headwater.reselect.unchanged.values", "null"),
    ("iceberg.maintenance", "null"),
    ("iceberg.tables.evolve-schema-enabled", "null"),
    ("iceberg.tables.replace-null-with-default", "null"),
    ("iceberg.tables.schema-case-insensitive", "null"),
    ("ignore.default.for.nullables", "null"),
    ("publication.autocreate.mode", "null"),
    ("replace.null.with.default", "null"),
    ("replication.factor", "\"3\""),
    ("schema.history.internal.store.only.captured.databases.ddl", "null"),
    ("schema.history.internal.store.only.captured.tables.ddl", "null"),
];

/// The same for the settings whose default has changed only for MySQL and MariaDB.
const CHANGED_BINLOG_DEFAULTS: &[(&str, &str)] = &[("enable.time.adjuster", "\"false\"")];

/// Sample setting values. The test describes a setting's custom validator by listing which of these
/// values it accepts.
const SAMPLES: &[&str] = &[
    "",
    "-1",
    "0",
    "1",
    "a",
    "a:b",
    "a:int32",
    "/a",
    "(",
    "UTC",
    "UTF-8",
    "https://example.com",
    "62.0",
    "2026-01-01",
    "a:header",
];

/// Returns the configuration definition of every Connect plugin, keyed by the plugin's type and
/// class name.
fn definitions() -> BTreeMap<String, ConfigDef> {
    let mut all = BTreeMap::new();
    let topic_creation =
        Properties::from([("topic.creation.groups".to_owned(), "GROUP".to_owned())]);

    for plugin in CONNECTORS {
        let kind = if matches!(plugin, Plugin::Source(_)) { "source" } else { "sink" };
        all.insert(
            format!("{kind} {}", plugin.connector().class()),
            plugin.connector().config_def(),
        );
        all.insert(format!("every {kind}"), common::definition(*plugin, &topic_creation));
    }

    all.extend(
        transforms::ALL
            .iter()
            .map(|it| (format!("transformation {}", it.class), (it.config_def)())),
    );
    all.extend(
        predicates::ALL.iter().map(|it| (format!("predicate {}", it.class), (it.config_def)())),
    );
    all.extend(
        converters::ALL.iter().map(|it| (format!("converter {}", it.class), (it.config_def)())),
    );
    all.extend(
        converters::HEADER
            .iter()
            .map(|it| (format!("header_converter {}", it.class), (it.config_def)())),
    );
    all.extend(
        headwater_registry_converters::ALL
            .iter()
            .map(|it| (format!("converter {}", it.class), it.config_def())),
    );

    all
}

/// Whether the plugin belongs to a feature that this build does not have.
fn is_disabled(plugin: &str) -> bool {
    let features = [
        (".mongodb.", cfg!(feature = "mongodb")),
        (".s3.", cfg!(feature = "aws")),
        (".lambda.", cfg!(feature = "aws")),
    ];
    let is_connector = plugin.starts_with("source ") || plugin.starts_with("sink ");
    is_connector && features.iter().any(|(package, enabled)| plugin.contains(package) && !enabled)
}

/// Formats a setting's definition as a tab-separated line: name, type, whether it is required,
/// default, and accepted values.
fn row(setting: &Setting) -> String {
    let accepted = match (&setting.support, setting.validator) {
        (Support::Ignored, _) => "ignored".to_owned(),
        (Support::Refused(_), _) => "refused".to_owned(),
        (Support::Obeyed, None) => "any".to_owned(),
        (Support::Obeyed, Some(Validator::Custom(check))) => {
            format!(
                "Custom({:?})",
                Vec::from_iter(SAMPLES.iter().filter(|value| check(value).is_ok()))
            )
        }
        (Support::Obeyed, Some(validator)) => format!("{validator:?}"),
    };
    let required = if setting.required { "required" } else { "optional" };
    let default = setting.default.as_ref().map_or("null".to_owned(), |value| format!("{value:?}"));
    [setting.name.as_str(), setting.setting_type.name(), required, &default, &accepted].join("\t")
}

fn record(definitions: &BTreeMap<String, ConfigDef>) -> String {
    let sections = definitions.iter().map(|(plugin, definition)| {
        let mut rows: Vec<_> =
            definition.settings().iter().map(|setting| row(setting) + "\n").collect();
        rows.sort();
        format!("{plugin}\n{}", rows.concat())
    });
    Vec::from_iter(sections).join("\n")
}

/// Whether a setting's current definition accepts every configuration that its released definition
/// accepts.
fn is_compatible(released: &str, current: &str) -> bool {
    let (definition, accepted) = released.rsplit_once('\t').unwrap();
    let Some((current_definition, now_accepted)) = current.rsplit_once('\t') else { return false };
    let choices =
        |list: &str| Vec::from_iter(list.split('"').skip(1).step_by(2).map(str::to_owned));
    let has_more_choices = accepted.contains("([")
        && accepted.split('(').next() == now_accepted.split('(').next()
        && choices(accepted).iter().all(|choice| choices(now_accepted).contains(choice));
    let has_more_syntax = accepted == "Regex" && now_accepted == "BacktrackingRegex";
    match accepted {
        "refused" => current_definition.contains("\toptional\t"),
        "ignored" => current_definition.contains("\toptional\t") && now_accepted != "refused",
        _ => {
            definition == current_definition
                && (accepted == now_accepted
                    || now_accepted == "any"
                    || has_more_choices
                    || has_more_syntax)
        }
    }
}

fn with_changed_default(plugin: &str, released: &str) -> String {
    let reads_binlog = plugin.contains(".mysql.") || plugin.contains(".mariadb.");
    let own = CHANGED_BINLOG_DEFAULTS.iter().filter(|_| reads_binlog);

    let mut cells = Vec::from_iter(released.split('\t'));
    if let Some((_, default)) =
        CHANGED_DEFAULTS.iter().chain(own).find(|(name, _)| *name == cells[0])
    {
        cells[3] = default;
    }
    cells.join("\t")
}

fn changes(recorded: &str, definitions: &BTreeMap<String, ConfigDef>) -> Vec<String> {
    let mut changes = Vec::new();
    for mut lines in recorded.split("\n\n").map(str::lines) {
        let plugin = lines.next().unwrap();
        let Some(definition) = definitions.get(plugin) else {
            changes.extend((!is_disabled(plugin)).then(|| format!("{plugin} is missing")));
            continue;
        };
        for released in lines {
            let name = released.split('\t').next().unwrap();
            let current = definition.setting(name).map_or("missing".to_owned(), row);
            if !is_compatible(&with_changed_default(plugin, released), &current) {
                changes.push(format!("{plugin}\n  released: {released}\n  current:  {current}"));
            }
        }
    }
    changes
}

#[test]
fn released_settings_are_unchanged() {
    let definitions = definitions();
    for release in RELEASES {
        let path =
            Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/released/{release}.tsv"));
        if std::env::var_os("UPDATE").is_some() && !path.exists() {
            std::fs::write(&path, record(&definitions)).unwrap();
        }
        let changes = changes(&std::fs::read_to_string(path).unwrap(), &definitions);
        assert!(changes.is_empty(), "changed since {release}:\n{}", changes.join("\n"));
    }
}

#[test]
fn a_changed_setting_is_reported_and_a_new_one_is_not() {
    let plugin = |settings: Vec<Setting>| {
        BTreeMap::from([(
            "sink Test".to_owned(),
            settings.into_iter().fold(ConfigDef::new(), ConfigDef::define),
        )])
    };
    let size = || Setting::int("size").default(5);
    let recorded = record(&plugin(vec![size()]));
    assert!(
        changes(&recorded, &plugin(vec![Setting::int("new"), size().doc("Reworded.")])).is_empty()
    );
    assert_eq!(changes(&recorded, &BTreeMap::new()), ["sink Test is missing"]);
    let renamed = Setting::int("length").default(5);
    let retyped = Setting::long("size").default(5);
    for changed in [
        renamed,
        retyped,
        size().default(6),
        size().at_least(1),
        size().required(),
        size().ignored(),
    ] {
        assert_eq!(changes(&recorded, &plugin(vec![changed.clone()])).len(), 1, "{changed:?}");
    }
}

#[test]
fn accepted_values_may_only_widen() {
    let row = |accepted: &str| format!("mode\tSTRING\toptional\tnull\t{accepted}");
    let narrow = r#"OneOf(["a"])"#;
    for (before, after) in [
        (narrow, r#"OneOf(["a", "b"])"#),
        (narrow, "any"),
        ("refused", narrow),
        ("refused", "ignored"),
        ("Regex", "BacktrackingRegex"),
    ] {
        assert!(is_compatible(&row(before), &row(after)), "{before} to {after}");
        assert!(!is_compatible(&row(after), &row(before)), "{after} to {before}");
    }
}
