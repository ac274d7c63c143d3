//! Feature levels that this version supports (`org.apache.kafka.controller.QuorumFeatures`). Only
//! implemented levels are listed or finalized.

use std::collections::BTreeMap;

use headwater_metadata::{Image, MetadataVersion, VersionRange};
use headwater_protocol::metadata::MetadataRecord;

/// The name of the feature that versions the Raft protocol (KIP-853). Its level is stored in the
/// log's control records, not in the metadata image.
pub const KRAFT_VERSION: &str = "kraft.version";

/// The feature that enables eligible leader replicas (KIP-966).
pub const ELIGIBLE_LEADER_REPLICAS: &str = "eligible.leader.replicas.version";

/// Every feature that Kafka 4.4 knows, with the levels that are implemented here.
pub const SUPPORTED: &[(&str, VersionRange)] = &[
    (ELIGIBLE_LEADER_REPLICAS, VersionRange { min: 0, max: 1 }),
    ("group.version", VersionRange { min: 0, max: 1 }),
    (KRAFT_VERSION, VersionRange { min: 0, max: 1 }),
    (
        MetadataVersion::FEATURE,
        VersionRange { min: MetadataVersion::OLDEST.0, max: MetadataVersion::LATEST.0 },
    ),
    ("share.version", VersionRange { min: 0, max: 2 }),
    ("streams.version", VersionRange { min: 0, max: 1 }),
    ("transaction.version", VersionRange { min: 0, max: 2 }),
];

/// The features that a node advertises in its registration and in ApiVersions: those supported
/// above level 0.
pub fn stated() -> impl Iterator<Item = (&'static str, VersionRange)> {
    SUPPORTED.iter().copied().filter(|(_, range)| range.max > 0)
}

/// The features in a node's registration: the [`stated`] ones, and the support of key versions.
/// That one is never finalized, so every controller accepts it.
pub fn registered() -> impl Iterator<Item = (&'static str, VersionRange)> {
    stated().chain([(headwater_base::key_versions::SETTING, VersionRange { min: 0, max: 1 })])
}

/// The range of levels that this node supports for the named feature; 0–0 for an unknown feature.
#[must_use]
pub fn supported(name: &str) -> VersionRange {
    let row = SUPPORTED.iter().find(|(feature, _)| *feature == name);
    row.map_or(VersionRange { min: 0, max: 0 }, |(_, range)| *range)
}

/// Whether Kafka 4.4 has a feature of this name.
#[must_use]
pub fn is_known(name: &str) -> bool {
    SUPPORTED.iter().any(|(feature, _)| *feature == name)
}

/// The error for enabling eligible leader replicas with a `metadata.version` that lacks them.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "{ELIGIBLE_LEADER_REPLICAS} could not be set to {level} because it depends on metadata.version \
     level 23"
)]
pub struct UnmetDependency {
    pub level: i16,
}

/// Checks that a feature level is compatible with `metadata.version` (`Feature.validateVersion`).
///
/// # Errors
/// The level needs a later `metadata.version`.
pub fn check_dependency(
    name: &str,
    level: i16,
    version: MetadataVersion,
) -> Result<(), UnmetDependency> {
    if name == ELIGIBLE_LEADER_REPLICAS && level > 0 && !version.has_eligible_leader_replicas() {
        return Err(UnmetDependency { level });
    }
    Ok(())
}

/// The error for a finalized feature level that this Headwater version does not support.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the cluster has {name} {level}, and this version supports {} to {}",
    .supported.min,
    .supported.max
)]
pub struct UnsupportedFeature {
    pub name: String,
    /// The feature's finalized level.
    pub level: i16,
    /// The supported range of levels.
    pub supported: VersionRange,
}

/// The finalized features of an image that this version cannot serve. A node does not start when
/// there is one.
#[must_use]
pub fn unsupported(image: &Image) -> Vec<UnsupportedFeature> {
    image.features.iter().filter_map(|(name, level)| check(name, level).err()).collect()
}

/// The unsupported feature levels in `records`, including those that a later record lowers.
#[must_use]
pub fn unsupported_in(records: &[MetadataRecord]) -> Vec<UnsupportedFeature> {
    let check = |record: &MetadataRecord| match record {
        MetadataRecord::FeatureLevel(level) => check(&level.name, level.feature_level).err(),
        _ => None,
    };
    records.iter().filter_map(check).collect()
}

pub(crate) fn check(name: &str, level: i16) -> Result<(), UnsupportedFeature> {
    let range = supported(name);
    if range.contains(level) {
        Ok(())
    } else {
        Err(UnsupportedFeature { name: name.to_owned(), level, supported: range })
    }
}

/// The finalized feature levels, including `kraft.version`, that a registering broker must support.
pub(crate) fn finalized(image: &Image, kraft_version: i16) -> BTreeMap<String, i16> {
    let mut levels: BTreeMap<String, i16> =
        image.features.iter().map(|(name, level)| (name.to_owned(), level)).collect();
    levels.insert(KRAFT_VERSION.to_owned(), kraft_version);
    levels
}

#[cfg(test)]
mod tests {
    use headwater_base::{NodeId, Offset};
    use headwater_protocol::metadata::feature_level_record::FeatureLevelRecord;

    use super::*;
    use crate::{Controller, ControllerConfig};

    #[test]
    fn only_implemented_features_are_advertised() {
        let names: Vec<_> = stated().map(|(name, range)| (name, range.min, range.max)).collect();
        let expected = [
            ("eligible.leader.replicas.version", 0, 1),
            ("group.version", 0, 1),
            ("kraft.version", 0, 1),
            ("metadata.version", 22, 33),
            ("share.version", 0, 2),
            ("streams.version", 0, 1),
            ("transaction.version", 0, 2),
        ];
        assert_eq!(names, expected);
        assert!(check("share.version", 3).is_err());
        assert!(check("share.version", 2).is_ok());
        assert!(check("group.version", 1).is_ok() && check("group.version", 2).is_err());
        assert!(check("metadata.version", 34).is_err());
        assert_eq!(
            check("share.version", 3).map_err(|error| error.to_string()),
            Err("the cluster has share.version 3, and this version supports 0 to 2".to_owned())
        );
    }

    #[test]
    fn the_level_at_the_end_of_the_log_counts() {
        let config = ControllerConfig {
            node_id: NodeId(1),
            cluster_id: "c".to_owned(),
            is_broker: true,
            static_config: BTreeMap::new(),
            kraft_version: 0,
            ignores_case: false,
        };
        let mut controller = Controller::from_image(config, Image::default());
        let level = |feature_level| {
            MetadataRecord::from(FeatureLevelRecord {
                name: "share.version".to_owned(),
                feature_level,
            })
        };
        controller.apply(Offset(0), &level(3)).expect("applied");
        assert_eq!(unsupported(&controller.state.image).len(), 1);
        controller.apply(Offset(1), &level(0)).expect("applied");
        assert_eq!(unsupported(&controller.state.image), []);
    }
}
