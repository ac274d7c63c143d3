//! `version-mapping` and `feature-dependencies`, which `kafka-features` and `kafka-storage` share
//! except for their error messages.

use crate::console::Console;
use crate::format::Format;
use crate::json::Json;
use crate::releases::{
    FEATURES, FeatureError, METADATA_VERSION, metadata_version, name_and_level, release_name,
};
use crate::table::Table;

/// Prints the levels of all features in a release.
pub fn mapping(release: &str, format: Format, console: &mut Console) -> Result<(), FeatureError> {
    let level = metadata_version(release)?;
    let others = FEATURES.iter().map(|feature| (feature.name, feature.default_level(level)));
    match format {
        Format::Kafka => {
            console.line(format!("{METADATA_VERSION}={level} ({release})"));
            others.for_each(|(name, level)| console.line(format!("{name}={level}")));
        }
        Format::Json => {
            let all = std::iter::once((METADATA_VERSION, level)).chain(others);
            console.line(
                Json::object([("release", Json::text(release)), ("features", levels(all))])
                    .to_string(),
            );
        }
        Format::Table => {
            let mut table = Table::new(&["FEATURE", "LEVEL"]);
            table.title(&format!("Release {release}"));
            for (name, level) in std::iter::once((METADATA_VERSION, level)).chain(others) {
                table.row([name.to_owned(), level.to_string()]);
            }
            table.show(console);
        }
    }
    Ok(())
}

/// Builds a JSON object that maps each feature's name to its level.
fn levels<'a>(features: impl Iterator<Item = (&'a str, i16)>) -> Json {
    Json::Object(
        features.map(|(name, level)| (name.to_owned(), Json::integer(i64::from(level)))).collect(),
    )
}

/// Prints the dependencies of feature levels.
pub fn dependencies(
    features: &[String],
    format: Format,
    console: &mut Console,
) -> Result<(), FeatureError> {
    let mut json = Vec::new();
    for text in features {
        let (name, level) = name_and_level(text)?;
        let (release, needs) = if name == METADATA_VERSION {
            let release =
                release_name(level).ok_or(FeatureError::UnknownMetadataVersion { level })?;
            (format!(" ({release})"), &[][..])
        } else {
            let feature = FEATURES.iter().find(|feature| feature.name == name);
            let feature =
                feature.ok_or_else(|| FeatureError::UnknownFeature { name: name.to_owned() })?;
            let unknown = FeatureError::UnknownLevel { name: feature.name, level };
            (String::new(), feature.needs(level).ok_or(unknown)?)
        };

        if format == Format::Json {
            json.push(Json::object([
                ("feature", Json::text(name)),
                ("level", Json::integer(i64::from(level))),
                ("requires", levels(needs.iter().copied())),
            ]));
            continue;
        }

        let what = if needs.is_empty() { "has no dependencies." } else { "requires:" };
        console.line(format!("{name}={level}{release} {what}"));
        for (needed, level) in needs {
            let release = if *needed == METADATA_VERSION { release_name(*level) } else { None };
            let release = release.map(|name| format!(" ({name})")).unwrap_or_default();
            console.line(format!("    {needed}={level}{release}"));
        }
    }

    if format == Format::Json {
        console.line(Json::Array(json).to_string());
    }
    Ok(())
}
