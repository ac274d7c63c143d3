//! Releases of Kafka and the levels of features that belong to them (`MetadataVersion`, `Feature`),
//! as far as 4.4.0 knows them.

/// The feature that versions the metadata log's records.
pub const METADATA_VERSION: &str = "metadata.version";
/// The oldest level of `metadata.version` that the tools know.
const OLDEST_LEVEL: i16 = 7;
/// The latest production-ready `metadata.version`.
pub const LATEST: &str = "4.4-IV2";
/// The oldest supported `metadata.version`.
pub const OLDEST: &str = "3.3-IV3";

const NAMES: [&str; 28] = [
    "3.3-IV3", "3.4-IV0", "3.5-IV0", "3.5-IV1", "3.5-IV2", "3.6-IV0", "3.6-IV1", "3.6-IV2",
    "3.7-IV0", "3.7-IV1", "3.7-IV2", "3.7-IV3", "3.7-IV4", "3.8-IV0", "3.9-IV0", "4.0-IV0",
    "4.0-IV1", "4.0-IV2", "4.0-IV3", "4.1-IV0", "4.1-IV1", "4.2-IV0", "4.2-IV1", "4.3-IV0",
    "4.4-IV0", "4.4-IV1", "4.4-IV2", "4.5-IV0",
];

/// Why a release or a `feature=level` argument is invalid. The messages are those of
/// `kafka-features`.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum FeatureError {
    #[error(
        "Unknown metadata.version '{text}'. Supported metadata.version are: {}", NAMES.join(", ")
    )]
    UnknownRelease { text: String },
    #[error("Can't parse feature=level string {text}: equals sign not found.")]
    MissingLevel { text: String },
    #[error("Can't parse feature=level string {text}: unable to parse {level} as a short.")]
    MalformedLevel { text: String, name: String, level: String },
    #[error("Unknown metadata.version {level}")]
    UnknownMetadataVersion { level: i16 },
    #[error("Unknown feature: {name}")]
    UnknownFeature { name: String },
    #[error("No feature:{name} with feature level {level}")]
    UnknownLevel { name: &'static str, level: i16 },
}

/// A feature level: the `metadata.version` from which it is a new cluster's default, and its
/// dependencies.
struct Level {
    since: i16,
    needs: &'static [(&'static str, i16)],
}

/// A feature other than `metadata.version`.
pub struct Feature {
    pub name: &'static str,
    levels: &'static [Level],
}

const fn since(since: i16) -> Level {
    Level { since, needs: &[] }
}

/// The cluster features, such as `kraft.version`, with their levels, in the order in which Kafka
/// lists them.
pub const FEATURES: &[Feature] = &[
    Feature { name: "kraft.version", levels: &[since(7), since(21)] },
    Feature { name: "transaction.version", levels: &[since(7), since(24), since(24)] },
    Feature { name: "group.version", levels: &[since(7), since(22)] },
    Feature {
        name: "eligible.leader.replicas.version",
        levels: &[since(7), Level { since: 26, needs: &[(METADATA_VERSION, 23)] }],
    },
    Feature { name: "share.version", levels: &[since(7), since(28), since(31)] },
    Feature { name: "streams.version", levels: &[since(7), since(29)] },
];

impl Feature {
    /// Returns this feature's default level for a new cluster that is formatted with
    /// `metadata_version`.
    pub fn default_level(&self, metadata_version: i16) -> i16 {
        let known = self.levels.iter().rposition(|level| level.since <= metadata_version);
        known.and_then(|index| i16::try_from(index).ok()).unwrap_or_default()
    }

    /// The (feature, level) pairs that this level of the feature requires; `None` for an unknown
    /// level.
    pub fn needs(&self, level: i16) -> Option<&'static [(&'static str, i16)]> {
        usize::try_from(level)
            .ok()
            .and_then(|index| self.levels.get(index))
            .map(|level| level.needs)
    }
}

/// The name of a level of `metadata.version`.
pub fn release_name(level: i16) -> Option<&'static str> {
    usize::try_from(level.checked_sub(OLDEST_LEVEL)?)
        .ok()
        .and_then(|index| NAMES.get(index))
        .copied()
}

/// The `metadata.version` level of a name such as `4.3-IV0`, or of a release such as `4.3` or
/// `4.3.1`.
pub fn metadata_version(text: &str) -> Result<i16, FeatureError> {
    // Ignore the patch version of a release such as `4.3.1`.
    let wanted = match text.split_once("-IV") {
        Some(_) => text.to_owned(),
        None => text.split('.').take(2).collect::<Vec<_>>().join("."),
    };
    let release = |name: &str| name.split_once("-IV").is_some_and(|(release, _)| release == wanted);
    let found =
        NAMES.iter().rposition(|name| *name == wanted || (*name != "4.5-IV0" && release(name)));
    match found.and_then(|index| i16::try_from(index).ok()) {
        Some(index) => Ok(index + OLDEST_LEVEL),
        None => Err(FeatureError::UnknownRelease { text: text.to_owned() }),
    }
}

/// Parses `feature=level`.
pub fn name_and_level(text: &str) -> Result<(&str, i16), FeatureError> {
    let (name, level) =
        text.split_once('=').ok_or_else(|| FeatureError::MissingLevel { text: text.to_owned() })?;
    let name = name.trim();
    let level = level.trim();
    let parsed = level.parse().map_err(|_| FeatureError::MalformedLevel {
        text: text.to_owned(),
        name: name.to_owned(),
        level: level.to_owned(),
    })?;
    Ok((name, parsed))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_level_is_distinguished_from_a_malformed_one() {
        assert_eq!(name_and_level("a"), Err(FeatureError::MissingLevel { text: "a".into() }));
        let malformed = FeatureError::MalformedLevel {
            text: "a = x".into(),
            name: "a".into(),
            level: "x".into(),
        };
        assert_eq!(name_and_level("a = x"), Err(malformed));
    }

    #[test]
    fn names_levels_and_defaults() {
        for (text, level) in
            [("3.3", 7), ("4.0", 25), ("4.3", 30), ("4.3.1", 30), ("4.4-IV0", 31), ("4.0-IV1", 23)]
        {
            assert_eq!(metadata_version(text), Ok(level), "{text}");
        }
        for text in ["4.5", "x", "", "4", "4.3-IV1", " 4.0", "4.2-IV1-x"] {
            assert!(metadata_version(text).is_err(), "{text}");
        }
        assert_eq!(
            (release_name(33), release_name(34), release_name(35)),
            (Some(LATEST), Some("4.5-IV0"), None)
        );
        assert_eq!(release_name(OLDEST_LEVEL), Some(OLDEST));
        let defaults =
            |level| FEATURES.iter().map(|it| it.default_level(level)).collect::<Vec<_>>();
        assert_eq!(defaults(30), [1, 2, 1, 1, 1, 1]);
        assert_eq!(defaults(24), [1, 2, 1, 0, 0, 0]);
        assert_eq!(defaults(7), [0; 6]);
    }
}
