//! Detects features that the cluster uses but this version does not implement. A node that finds
//! one refuses to start, unless the operator overrides the check.
//!
//! | found in the metadata | waived by | effect |
//! |---|---|---|
//! | a feature at a level that is not implemented | `headwater.lower.features` | permanently lowered to 0 in the log |
//! | `metadata.version`, `kraft.version` out of range | – | |
//! | tiered topics, on a node without tiered storage | – | |
//!
//! ACLs, SCRAM credentials and delegation tokens are not checked: they take effect only with node
//! settings (`authorizer.class.name`, SASL listeners, `delegation.token.secret.key`). Without those
//! settings they are still stored.

use std::fmt;

use headwater_base::config::Value;
use headwater_base::config::remote::SYSTEM_ENABLE;
use headwater_metadata::{Image, MetadataVersion};
use headwater_protocol::metadata::MetadataRecord;

pub use crate::config::CLIENT_QUOTAS;
use crate::config::ControllerConfig;
use crate::features::{self, UnsupportedFeature};
use crate::tiered;

const LOWER: &str = "headwater.lower.features";

/// The unimplemented features that the operator allows the controller to lower to level 0.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Waivers {
    /// The features that the operator allows to be downgraded to level 0 if this release does not
    /// implement their finalized level.
    pub lower_features: Vec<String>,
}

/// A capability that the cluster relies on and this version lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Missing {
    /// The cluster uses a feature level that this release does not support.
    Feature(UnsupportedFeature),
    /// This topic's older records may be in tiered storage.
    TieredTopic(String),
}

impl fmt::Display for Missing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Missing::Feature(feature) => feature.fmt(f),
            Missing::TieredTopic(name) => write!(
                f,
                "topic {name} has remote.storage.enable=true, but this node has no tiered storage: \
                 start it with --tiered-storage LOCATION, or set {SYSTEM_ENABLE}=true and, on a \
                 broker, rsm.config.*"
            ),
        }
    }
}

/// Lists what the cluster needs and this node may lack: unsupported feature levels in `image` or
/// `bootstrap` that `waivers` do not cover, and topics that use tiered storage.
#[must_use]
pub fn missing(image: &Image, bootstrap: &[MetadataRecord], waivers: &Waivers) -> Vec<Missing> {
    let mut unsupported = features::unsupported(image);
    for feature in features::unsupported_in(bootstrap) {
        if !unsupported.contains(&feature) {
            unsupported.push(feature);
        }
    }
    unsupported.retain(|feature| !waives(waivers, feature));
    let mut found: Vec<Missing> = unsupported.into_iter().map(Missing::Feature).collect();
    found.extend(tiered::topics(image).map(|name| Missing::TieredTopic(name.to_owned())));
    found
}

/// Like [`missing`], but accepts tiered topics if `node` has tiered storage enabled.
#[must_use]
pub fn missing_on(
    node: &ControllerConfig,
    image: &Image,
    bootstrap: &[MetadataRecord],
    waivers: &Waivers,
) -> Vec<Missing> {
    let mut found = missing(image, bootstrap, waivers);
    if node.node_value(SYSTEM_ENABLE) == Value::Boolean(true) {
        found.retain(|it| !matches!(it, Missing::TieredTopic(_)));
    }
    found
}

/// Whether the controller may downgrade a feature whose level this release does not support. The
/// feature must allow a downgrade and be listed in `headwater.lower.features`.
pub(crate) fn waives(waivers: &Waivers, feature: &UnsupportedFeature) -> bool {
    can_be_lowered(feature) && waivers.lower_features.contains(&feature.name)
}

fn can_be_lowered(feature: &UnsupportedFeature) -> bool {
    feature.supported.min == 0
        && ![MetadataVersion::FEATURE, features::KRAFT_VERSION].contains(&feature.name.as_str())
        && features::SUPPORTED.iter().any(|(name, _)| *name == feature.name)
}

/// Builds a message that tells the operator what to do about the cluster features in `missing`,
/// which this build does not support.
#[must_use]
pub fn advice(missing: &[Missing]) -> String {
    let lowerable: Vec<&str> = missing
        .iter()
        .filter_map(|one| match one {
            Missing::Feature(feature) if can_be_lowered(feature) => Some(feature.name.as_str()),
            _ => None,
        })
        .collect();
    let mut text =
        "This node does not start, because it could not keep what the cluster relies on. Nothing \
         was changed."
            .to_owned();
    if !lowerable.is_empty() {
        let names = lowerable.join(",");
        text += &format!(
            "\nTo go on without these features, for good: --override {LOWER}={names}\n(or lower \
             them in Apache Kafka first: kafka-features downgrade). See \
             docs/reference/data-directory.md for what each of them means."
        );
    }
    text
}

/// The message for a broker that cannot join because it lacks features that the cluster uses.
/// Unlike [`advice`], it shows how to downgrade them through the remote controllers.
#[must_use]
pub fn advice_for_cluster(missing: &[Missing]) -> String {
    let mut text = "This broker does not join, because it could not keep what the cluster relies \
                    on. Nothing was changed."
        .to_owned();
    let lowerable = missing.iter().filter_map(|one| match one {
        Missing::Feature(feature) if can_be_lowered(feature) => Some(feature.name.as_str()),
        _ => None,
    });
    let lines: Vec<String> = lowerable
        .map(|name| {
            format!("\n  kafka-features --bootstrap-server HOST:PORT downgrade --feature {name}=0")
        })
        .collect();
    if !lines.is_empty() {
        text += "\nTo admit it, lower these features permanently, if no client uses them:";
        text += &lines.concat();
    }
    text
}

#[cfg(test)]
mod tests {
    use headwater_metadata::{Changes, ResourceType};
    use headwater_protocol::metadata::config_record::ConfigRecord;
    use headwater_protocol::metadata::feature_level_record::FeatureLevelRecord;

    use super::*;

    fn level(name: &str, feature_level: i16) -> MetadataRecord {
        FeatureLevelRecord { name: name.to_owned(), feature_level }.into()
    }

    fn image(records: &[MetadataRecord]) -> Image {
        let mut image = Image::default();
        for record in records {
            image.replay(record, &mut Changes::default()).expect("replayed");
        }
        image
    }

    fn waivers(lower: &[&str]) -> Waivers {
        Waivers { lower_features: lower.iter().map(|name| (*name).to_owned()).collect() }
    }

    fn names(found: &[Missing]) -> Vec<String> {
        found.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn only_listed_features_are_waived() {
        let image = image(&[
            level("metadata.version", 30),
            level("streams.version", 2),
            level("share.version", 3),
        ]);
        let found = missing(&image, &[], &waivers(&["streams.version"]));
        assert_eq!(
            names(&found),
            ["the cluster has share.version 3, and this version supports 0 to 2"]
        );
        assert!(
            advice(&found).contains("headwater.lower.features=share.version\n"),
            "{}",
            advice(&found)
        );
        assert_eq!(missing(&image, &[], &waivers(&["streams.version", "share.version"])), []);
    }

    #[test]
    fn a_feature_is_named_once() {
        let bootstrap = [level("share.version", 3), level("streams.version", 2)];
        let found = missing(&image(&[level("share.version", 3)]), &bootstrap, &Waivers::default());
        assert_eq!(found.len(), 2, "{found:?}");
    }

    #[test]
    fn unknown_levels_cannot_be_waived() {
        let bootstrap = [level("metadata.version", 34), level("future.version", 1)];
        let all = waivers(&["metadata.version", "future.version"]);
        let found = missing(&Image::default(), &bootstrap, &all);
        assert_eq!(found.len(), 2, "{found:?}");
        assert!(!advice(&found).contains("headwater.lower"), "{}", advice(&found));
    }

    #[test]
    fn a_tiered_topic_is_reported() {
        let tiered = ConfigRecord {
            resource_type: ResourceType::TOPIC.0,
            resource_name: "t".to_owned(),
            name: "remote.storage.enable".to_owned(),
            value: Some("true".to_owned()),
        };
        let image = image(&[tiered.into()]);
        let found = missing(&image, &[], &Waivers::default());
        assert_eq!(found, [Missing::TieredTopic("t".to_owned())]);
    }
}
