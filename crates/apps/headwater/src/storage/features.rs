//! The initial feature levels of a cluster (`Formatter.calculateEffectiveFeatureLevels`).

use headwater_controller::features::{self, ELIGIBLE_LEADER_REPLICAS};
use headwater_metadata::MetadataVersion;
use headwater_protocol::metadata::feature_level_record::FeatureLevelRecord;
use headwater_tools::releases::name_and_level;

use super::error::FormatError;
use crate::failure::Failure;

/// The feature that lets groups use the consumer protocol (KIP-848).
const GROUP_VERSION: &str = "group.version";
/// The feature that turns share groups on (KIP-932).
const SHARE_VERSION: &str = "share.version";
/// The first `metadata.version` with which a new cluster gets share groups.
const SHARE_GROUPS_SINCE: i16 = 28;
/// The first `metadata.version` with which a new cluster gets `share.version` 2 (KIP-1191).
const DEAD_LETTERS_SINCE: i16 = 31;
/// The feature that enables streams groups (KIP-1071).
const STREAMS_VERSION: &str = "streams.version";
/// The first `metadata.version` with which a new cluster gets streams groups.
const STREAMS_GROUPS_SINCE: i16 = 29;
/// The name of the feature that selects the transaction protocol version (KIP-890).
const TRANSACTION_VERSION: &str = "transaction.version";
/// The first `metadata.version` with which a new cluster gets `transaction.version` 2 (KIP-890).
const SECOND_PROTOCOL_SINCE: i16 = 24;
/// The first `metadata.version` with which a new cluster gets eligible leader replicas.
const ELIGIBLE_LEADERS_SINCE: i16 = 26;

/// The feature levels of a new cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Levels {
    /// `metadata.version`.
    pub metadata_version: MetadataVersion,
    /// `kraft.version`, if specified.
    pub kraft_version: Option<i16>,
    /// `group.version`, which defaults to 1 for every supported `metadata.version`.
    pub group_version: i16,
    /// `share.version`, if specified.
    pub share_version: Option<i16>,
    /// `streams.version`, if specified.
    pub streams_version: Option<i16>,
    /// `transaction.version`, if specified.
    pub transaction_version: Option<i16>,
    /// `eligible.leader.replicas.version`.
    pub eligible_leader_replicas: i16,
}

impl Levels {
    /// The default levels of this build.
    pub const DEFAULT: Levels = Levels {
        metadata_version: MetadataVersion::DEFAULT,
        kraft_version: None,
        group_version: 1,
        share_version: None,
        streams_version: None,
        transaction_version: None,
        eligible_leader_replicas: 1,
    };

    /// The initial feature levels of a single node from `headwater start`. Eligible leader replicas
    /// stay disabled until the cluster grows to three nodes, so that `--override` can still change
    /// `min.insync.replicas`.
    pub const SINGLE_NODE: Levels = Levels { eligible_leader_replicas: 0, ..Self::DEFAULT };

    /// Parses the feature levels from `--release-version` and `--feature`.
    pub fn parse(release: Option<&str>, named: &[String]) -> Result<Self, FormatError> {
        let mut levels = Self::DEFAULT;
        let mut eligible_leaders = None;
        if let Some(name) = release {
            levels.metadata_version = metadata_version(name)?;
        }

        for text in named {
            let (name, level) = name_and_level(text).map_err(FormatError::MalformedFeature)?;
            match name {
                MetadataVersion::FEATURE if release.is_some() => {
                    return Err(Failure(
                        "Use --release-version instead of --feature metadata.version=X to avoid \
                         ambiguity."
                            .to_owned(),
                    )
                    .into());
                }
                MetadataVersion::FEATURE => {
                    levels.metadata_version = supported()
                        .find(|version| version.0 == level)
                        .ok_or_else(|| no_metadata_version(level))?;
                }
                features::KRAFT_VERSION if (0..=1).contains(&level) => {
                    levels.kraft_version = Some(level)
                }
                _ => {
                    check_level(name, level)?;
                    match name {
                        GROUP_VERSION => levels.group_version = level,
                        SHARE_VERSION => levels.share_version = Some(level),
                        STREAMS_VERSION => levels.streams_version = Some(level),
                        TRANSACTION_VERSION => levels.transaction_version = Some(level),
                        ELIGIBLE_LEADER_REPLICAS => eligible_leaders = Some(level),
                        _ => {}
                    }
                }
            }
        }

        levels.eligible_leader_replicas = eligible_leaders
            .unwrap_or(i16::from(levels.metadata_version.0 >= ELIGIBLE_LEADERS_SINCE));
        features::check_dependency(
            ELIGIBLE_LEADER_REPLICAS,
            levels.eligible_leader_replicas,
            levels.metadata_version,
        )
        .map_err(Failure::of)?;
        Ok(levels)
    }

    /// The bootstrap records: `metadata.version`, then the other features with a nonzero level,
    /// sorted by name.
    #[must_use]
    pub fn records(self) -> Vec<FeatureLevelRecord> {
        let default = if self.metadata_version.0 >= SECOND_PROTOCOL_SINCE { 2 } else { 0 };
        let transaction_version = self.transaction_version.unwrap_or(default);
        let streams_version = self
            .streams_version
            .unwrap_or(i16::from(self.metadata_version.0 >= STREAMS_GROUPS_SINCE));
        let share_version = self.share_version.unwrap_or(match self.metadata_version.0 {
            DEAD_LETTERS_SINCE.. => 2,
            SHARE_GROUPS_SINCE.. => 1,
            _ => 0,
        });
        let others = [
            (ELIGIBLE_LEADER_REPLICAS, self.eligible_leader_replicas),
            (GROUP_VERSION, self.group_version),
            (SHARE_VERSION, share_version),
            (STREAMS_VERSION, streams_version),
            (TRANSACTION_VERSION, transaction_version),
        ];
        let others = others.into_iter().filter(|(_, level)| *level > 0);
        [(MetadataVersion::FEATURE, self.metadata_version.0)]
            .into_iter()
            .chain(others)
            .map(|(name, feature_level)| FeatureLevelRecord {
                name: name.to_owned(),
                feature_level,
            })
            .collect()
    }
}

fn no_metadata_version(level: i16) -> Failure {
    let oldest = MetadataVersion::OLDEST.0;
    let latest = MetadataVersion::LATEST.0;
    Failure(format!(
        "No MetadataVersion with feature level {level}. Valid feature levels are from {oldest} to \
         {latest}."
    ))
}

fn check_level(name: &str, level: i16) -> Result<(), Failure> {
    let others: Vec<&str> = features::SUPPORTED
        .iter()
        .map(|(name, _)| *name)
        .filter(|name| *name != MetadataVersion::FEATURE)
        .collect();
    if !others.contains(&name) {
        let known = others.join(", ");
        return Err(Failure(format!(
            "Unsupported feature: {name}. Supported features are: {known}"
        )));
    }
    let range = features::supported(name);
    if level < range.min || level > range.max {
        return Err(Failure(format!("No feature:{name} with feature level {level}")));
    }
    Ok(())
}

fn supported() -> impl Iterator<Item = MetadataVersion> {
    (MetadataVersion::OLDEST.0..=MetadataVersion::LATEST.0).filter_map(MetadataVersion::from_level)
}

fn metadata_version(name: &str) -> Result<MetadataVersion, FormatError> {
    let found =
        MetadataVersion::from_name(name).filter(|version| supported().any(|it| it == *version));
    found.ok_or_else(|| {
        let names: Vec<&str> = supported().map(MetadataVersion::name).collect();
        let known = names.join(", ");
        FormatError::UnknownRelease(format!(
            "Unknown metadata.version '{name}'. Supported metadata.version are: {known}"
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(release: Option<&str>, named: &[&str]) -> Result<(i16, Option<i16>), String> {
        let named: Vec<String> = named.iter().map(|text| (*text).to_owned()).collect();
        let levels = Levels::parse(release, &named).map_err(|error| error.to_string())?;
        Ok((levels.metadata_version.0, levels.kraft_version))
    }

    #[test]
    fn feature_levels_are_parsed_or_rejected() {
        assert_eq!(parse(None, &[]), Ok((30, None)));
        assert_eq!(parse(Some("4.0"), &["kraft.version=1", "group.version=0"]), Ok((25, Some(1))));
        assert_eq!(parse(None, &["metadata.version=22"]), Ok((22, None)));

        let cases = [
            (&["group.version=2"][..], "No feature:group.version with feature level 2"),
            (&["share.version=3"], "No feature:share.version with feature level 3"),
            (
                &["group.version"],
                "Can't parse feature=level string group.version: equals sign not found.",
            ),
            (
                &["group.version=x"],
                "Can't parse feature=level string group.version=x: unable to parse x as a short.",
            ),
            (
                &["metadata.version=21"],
                "No MetadataVersion with feature level 21. Valid feature levels are from 22 to 33.",
            ),
        ];
        for (named, message) in cases {
            assert_eq!(parse(None, named), Err(message.to_owned()));
        }

        assert!(
            parse(None, &["x=1"])
                .is_err_and(|error| error.starts_with("Unsupported feature: x. Supported"))
        );
        assert!(
            parse(Some("3.9"), &[])
                .is_err_and(|error| error.starts_with("Unknown metadata.version '3.9'. "))
        );
        assert!(parse(Some("4.3"), &["metadata.version=30"]).is_err());
    }

    #[test]
    fn a_new_cluster_defaults_to_the_newest_protocols() {
        let shown = |named: &[&str]| {
            let named: Vec<String> = named.iter().map(|text| (*text).to_owned()).collect();
            let levels = Levels::parse(None, &named).expect("known levels");
            let records =
                levels.records().into_iter().map(|it| format!("{}={}", it.name, it.feature_level));
            records.collect::<Vec<_>>().join(" ")
        };

        assert_eq!(
            shown(&[]),
            "metadata.version=30 eligible.leader.replicas.version=1 group.version=1 \
             share.version=1 streams.version=1 transaction.version=2"
        );
        assert_eq!(
            shown(&[
                "group.version=0",
                "transaction.version=1",
                "eligible.leader.replicas.version=0"
            ]),
            "metadata.version=30 share.version=1 streams.version=1 transaction.version=1"
        );
        assert_eq!(shown(&["metadata.version=23"]), "metadata.version=23 group.version=1");

        let eligible = "eligible.leader.replicas.version=1";
        assert!(shown(&[eligible, "metadata.version=23"]).contains(eligible));
        assert!(
            !shown(&["metadata.version=25"]).contains("eligible")
                && shown(&["metadata.version=26"]).contains(eligible)
        );
        assert!(parse(None, &[eligible, "metadata.version=22"]).is_err());
    }
}
