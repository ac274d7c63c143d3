//! The `kafka-features` subcommands that change feature levels: `upgrade`, `downgrade` and
//! `disable`.

use std::collections::BTreeMap;

use headwater_client::Admin;
use headwater_client::admin::FeatureUpdate;

use super::terse;
use crate::argparse::Values;
use crate::console::{Console, Stop, Thrown};
use crate::java::{hash_order, string_hash};
use crate::releases::{FEATURES, METADATA_VERSION, metadata_version, name_and_level};

/// The upgrade types of an UpdateFeatures request.
const UPGRADE: i8 = 1;
const SAFE_DOWNGRADE: i8 = 2;
const UNSAFE_DOWNGRADE: i8 = 3;

/// Runs the `upgrade`, `downgrade` or `disable` subcommand of `kafka-features`.
pub async fn update(admin: &Admin, values: &Values, console: &mut Console) -> Result<(), Stop> {
    let command = values.command();
    let kind = match (command, values.flag("unsafe")) {
        ("upgrade", _) => UPGRADE,
        (_, false) => SAFE_DOWNGRADE,
        (_, true) => UNSAFE_DOWNGRADE,
    };

    let levels = match command {
        "disable" => disabled_levels(values)?,
        _ => requested_levels(values, kind, console)?,
    };
    if levels.is_empty() {
        return Err(terse(format!("You must specify at least one feature to {command}")));
    }

    let dry_run = values.flag("dry_run");
    let updates: Vec<FeatureUpdate> = levels
        .iter()
        .map(|(feature, level)| FeatureUpdate {
            feature: feature.clone(),
            level: *level,
            upgrade_type: kind,
        })
        .collect();
    // Send the feature updates in Java `HashMap` order, as Kafka's tool does.
    let updates = hash_order(updates, |it| string_hash(&it.feature));
    let asked: Vec<String> = updates.iter().map(|it| it.feature.clone()).collect();
    let results = match admin.update_features(updates, dry_run).await {
        Ok(results) => results.into_iter().collect::<BTreeMap<_, _>>(),
        Err(error) => asked.into_iter().map(|feature| (feature, Err(error.clone()))).collect(),
    };

    let mut failures = 0;
    for (feature, result) in results {
        let level = levels.get(&feature).copied().unwrap_or_default();
        let disable = command == "disable";
        match result {
            Err(error) => {
                let error = Thrown::from(error);
                let helper = if dry_run { "Can not" } else { "Could not" };
                let to = if disable { String::new() } else { format!(" to {level}") };
                console.line(format!("{helper} {command} {feature}{to}. {}", error.text()));
                failures += 1;
            }
            Ok(()) => {
                let verb = if dry_run { "can be" } else { "was" };
                let to = if disable { String::new() } else { format!(" to {level}") };
                console.line(format!("{feature} {verb} {command}d{to}."));
            }
        }
    }

    if failures > 0 {
        return Err(terse(format!("{failures} out of {} operation(s) failed.", levels.len())));
    }
    Ok(())
}

type Levels = BTreeMap<String, i16>;

fn add(levels: &mut Levels, feature: &str, level: i16, kind: i8) -> Result<(), Stop> {
    if level == 0 && kind == UPGRADE {
        return Err(terse(
            "The upgradeType flag should be set to SAFE_DOWNGRADE or UNSAFE_DOWNGRADE when the \
             provided maxVersionLevel:0 is < 1.",
        ));
    }
    if level < 0 {
        return Err(terse("Cannot specify a negative version level."));
    }
    match levels.insert(feature.to_owned(), level) {
        None => Ok(()),
        Some(_) => Err(terse(format!("Feature {feature} was specified more than once."))),
    }
}

fn disabled_levels(values: &Values) -> Result<Levels, Stop> {
    let mut levels = Levels::new();
    for feature in values.list("feature").unwrap_or_default() {
        add(&mut levels, &feature, 0, SAFE_DOWNGRADE)?;
    }
    Ok(levels)
}

/// The levels that `--release-version`, `--metadata` and `--feature` ask for.
fn requested_levels(values: &Values, kind: i8, console: &mut Console) -> Result<Levels, Stop> {
    let (release, metadata) = (values.text("release_version"), values.text("metadata"));
    let named = values.list("feature");
    if release.is_some() && (metadata.is_some() || named.is_some()) {
        return Err(terse("Can not specify `release-version` with other feature flags."));
    }
    let mut levels = Levels::new();
    if let Some(release) = release {
        let version = metadata_version(&release).map_err(terse)?;
        levels.insert(METADATA_VERSION.to_owned(), version);
        for feature in FEATURES {
            let level = feature.default_level(version);
            // When upgrading, leave features whose default level is 0 out of the request.
            if kind != UPGRADE || level > 0 {
                levels.insert(feature.name.to_owned(), level);
            }
        }
    }
    if let Some(metadata) = metadata {
        console.line(" `metadata` flag is deprecated and may be removed in a future release.");
        levels.insert(METADATA_VERSION.to_owned(), metadata_version(&metadata).map_err(terse)?);
    }
    for text in named.unwrap_or_default() {
        let (name, level) = name_and_level(&text).map_err(terse)?;
        add(&mut levels, name, level, kind)?;
    }
    Ok(levels)
}
