//! Detects a document that gets records from several partitions. Their offsets are unrelated, so as
//! versions they keep an arbitrary record.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};

use headwater_connector_api::Context;
use headwater_connector_api::gaps::{Gap, GapSubject};

use crate::action::Action;

/// The task remembers the partitions of between one and two times this many documents.
const GENERATION_DOCUMENTS: usize = 100_000;

/// The hash of the partition of each recently written document, by the hash of the document.
#[derive(Default)]
pub(crate) struct Origins {
    hasher: RandomState,
    recent: HashMap<u64, u64>,
    earlier: HashMap<u64, u64>,
}

impl Origins {
    pub(crate) fn check(&mut self, action: &Action, context: &Context) {
        let Some((version, id)) = action.version.as_ref().zip(action.id.as_ref()) else { return };
        if self.recent.len() >= GENERATION_DOCUMENTS {
            self.earlier = std::mem::take(&mut self.recent);
        }

        // A key may move to another partition when the epoch changes.
        let document = self.hasher.hash_one((&action.index, id, version.epoch.version(0)));
        let partition = self.hasher.hash_one(&version.partition);
        let known =
            self.recent.insert(document, partition).or(self.earlier.get(&document).copied());
        if known.is_none_or(|known| known == partition) {
            return;
        }

        let index = &action.index;
        let cause = format!(
            "Records from several partitions or topics have the same document id in the index \
             {index}. Their offsets are unrelated, so a document may not have its latest record."
        );
        let gap = Gap::new(GapSubject::Resource(index.to_string()), "shared-ids", cause);
        context.add_to_gauge("shared_ids", 1);
        context.report_gap(gap.with_remedy(
            "Set write.method=upsert, or keep each id in one partition. Then write the records \
             again.",
        ));
    }
}
