//! At startup, lowers the features named in `headwater.lower.features` to level 0 if their
//! finalized level is not implemented. Writes the same records as
//! `kafka-features downgrade --unsafe`.

use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::feature_level_record::FeatureLevelRecord;

use crate::activate::Bootstrap;
use crate::decision::Decision;
use crate::features::{self, UnsupportedFeature};
use crate::missing::{Waivers, waives};
use crate::state::Controller;

/// Lowers features with unsupported levels to 0, if the operator has allowed that. Runs after
/// [`Activate`](crate::Activate).
#[derive(Clone, Debug)]
pub struct LowerFeatures(pub Waivers);

impl Controller {
    /// Lowers the unsupported features in `headwater.lower.features` to 0. Returns them with their
    /// previous levels.
    pub(crate) fn lower_features(&self, waivers: &Waivers) -> Decision<Vec<UnsupportedFeature>> {
        let mut lowered = features::unsupported(&self.state.image);
        lowered.retain(|feature| waives(waivers, feature));
        let records = lowered.iter().map(|feature| {
            MetadataRecord::from(FeatureLevelRecord {
                name: feature.name.clone(),
                feature_level: 0,
            })
        });
        Decision::records(records.collect(), lowered)
    }
}

impl Bootstrap {
    /// Removes the bootstrap records of features that this version does not support and that the
    /// operator has agreed to give up.
    #[must_use]
    pub fn lowered(self, waivers: &Waivers) -> Self {
        let waived = |record: &MetadataRecord| {
            features::unsupported_in(std::slice::from_ref(record))
                .iter()
                .any(|feature| waives(waivers, feature))
        };
        Self { records: self.records.into_iter().filter(|record| !waived(record)).collect() }
    }
}
