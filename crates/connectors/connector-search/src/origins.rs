//! Detects a document that gets records from several partitions. Their offsets are unrelated, so as
//! versions they keep an arbitrary record.
//!
//! A task remembers the partitions of its own recent documents. For all others it uses the version
//! conflicts: if a skipped record was a replay, its partition has a record of the same document at
//! the offset of the stored version.

use std::collections::{BTreeMap, HashMap};
use std::hash::{BuildHasher as _, RandomState};

use headwater_connector_api::gaps::{Gap, GapSubject, kinds};
use headwater_connector_api::{Context, Partition};

use crate::action::Action;

/// The task remembers the partitions of between one and two times this many documents.
const GENERATION_DOCUMENTS: usize = 100_000;
/// The most version conflicts of a partition that await their confirmation. Further ones are not
/// checked.
const MAX_UNCONFIRMED: usize = 10_000;

#[derive(Default)]
pub(crate) struct Origins {
    hasher: RandomState,
    /// The hash of the partition of each recently written document, by the hash of the document.
    recent: HashMap<u64, u64>,
    earlier: HashMap<u64, u64>,
    /// The hash of the document that each offset must have, if the skipped records were replays.
    unconfirmed: HashMap<Partition, BTreeMap<i64, u64>>,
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
        if known.is_some_and(|known| known != partition) {
            report(&action.index, context);
        }
    }

    /// Notes that an action was skipped as a replay, because its document has `stored_offset` as its
    /// version.
    pub(crate) fn expect(&mut self, action: &Action, stored_offset: i64, context: &Context) {
        let Some(version) = &action.version else { return };
        let document = self.hasher.hash_one((&action.index, &action.id));

        let expected = self.unconfirmed.entry(version.partition.clone()).or_default();
        if expected.len() < MAX_UNCONFIRMED
            && expected.insert(stored_offset, document).is_some_and(|other| other != document)
        {
            report(&action.index, context);
        }
    }

    /// Compares the action of the record at `offset` with the document that is expected there.
    pub(crate) fn confirm(&mut self, action: &Action, offset: i64, context: &Context) {
        let partition = action.version.as_ref().map(|version| &version.partition);
        let Some(expected) = partition.and_then(|it| self.unconfirmed.get_mut(it)) else { return };

        // An offset that was passed without an action proves nothing, since it may be compacted.
        while let Some(entry) = expected.first_entry().filter(|entry| *entry.key() <= offset) {
            let (at, document) = entry.remove_entry();
            if at == offset && document != self.hasher.hash_one((&action.index, &action.id)) {
                report(&action.index, context);
            }
        }
    }

    /// Forgets the expected documents of a topic, whose offsets may have another meaning by now.
    pub(crate) fn forget(&mut self, topic: &str) {
        self.unconfirmed.retain(|partition, _| *partition.topic != *topic);
    }
}

fn report(index: &str, context: &Context) {
    let cause = format!(
        "Records from several partitions or topics have the same document id in the index \
             {index}. Their offsets are unrelated, so a document may not have its latest record."
    );
    let gap = Gap::new(GapSubject::Resource(index.to_owned()), kinds::SHARED_IDS, cause);
    context.add_to_gauge("shared_ids", 1);
    context.report_gap(gap.with_remedy(
        "Set write.method=upsert, or keep each id in one partition. Then write the records \
             again.",
    ));
}
