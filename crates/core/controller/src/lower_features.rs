//! Lowers finalized features to level 0 where their level is not implemented, at the start of a node whose operator
//! named them (`headwater.lower.features`). What `kafka-features downgrade --unsafe` would write.

use headwater_protocol::metadata::MetadataRecord;
use headwater_protocol::metadata::feature_level_record::FeatureLevelRecord;

use crate::activate::Bootstrap;
use crate::decide::Decision;
use crate::features::{self, UnsupportedFeature};
use crate::missing::{Waivers, waives};
use crate::state::Controller;

/// Features that the node may go without are to be lowered; comes behind [`Activate`](crate::Activate).
#[derive(Clone, Debug)]
pub struct LowerFeatures(pub Waivers);

impl Controller {
    /// The records, and what was lowered from which level.
    pub(crate) fn lower_features(&self, waivers: &Waivers) -> Decision<Vec<UnsupportedFeature>> {
        let mut lowered = features::unsupported(&self.state.image);
        lowered.retain(|feature| waives(waivers, feature));
        let records = lowered.iter().map(|feature| {
            MetadataRecord::from(FeatureLevelRecord { name: feature.name.clone(), feature_level: 0 })
        });
        Decision::records(records.collect(), lowered)
    }
}

impl Bootstrap {
    /// Without the levels that are not implemented and may be lowered.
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
