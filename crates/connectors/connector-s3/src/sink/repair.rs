//! Encodes the files of a commit again, from replayed records, if the store has lost the parts of their uploads.
//!
//! MinIO deletes the metadata of the parts before it publishes the object, so an interrupted completion can leave an upload that never
//! completes. The commit says which record belongs to which file, so the result does not depend on the clock.

use std::collections::BTreeMap;

use headwater_connector_api::SinkRecord;

use super::batch::{Batch, OpenFileSet};
use super::settings::Settings;
use crate::commit::Commit;

pub(super) struct Repair {
    pub commit: Commit,
    /// The keys of the files to write.
    pub keys: Vec<String>,
    /// The file set and the timestamp of each record that is still expected.
    expected: std::vec::IntoIter<(usize, i64)>,
    /// A batch for each file set that contains an object to repair.
    batches: BTreeMap<usize, Batch>,
}

impl Repair {
    pub fn new(commit: Commit, keys: Vec<String>) -> Self {
        let sets = commit.order.iter().flat_map(|(set, count)| std::iter::repeat_n(*set, *count));
        let expected = Vec::from_iter(sets.zip(commit.timestamps())).into_iter();
        let batches = (0..commit.file_sets.len())
            .filter(|set| commit.file_sets[*set].iter().flatten().any(|file| keys.contains(&file.upload.key)))
            .map(|set| (set, Batch::default()))
            .collect();
        Self { commit, keys, expected, batches }
    }

    pub fn has_begun(&self) -> bool {
        self.expected.len() < self.commit.timestamp_deltas.len()
    }

    pub fn has_all_records(&self) -> bool {
        self.expected.len() == 0
    }

    /// Takes the next record of the commit. False if it cannot be the one that was written.
    pub fn add(&mut self, settings: &Settings, record: &SinkRecord) -> bool {
        self.expected.next().is_some_and(|(set, timestamp)| {
            // Pass a constant time, so that the partitioner keeps a file set's records in one directory. That directory's name is not
            // used.
            timestamp == record.record.timestamp_ms.unwrap_or(-1)
                && self.batches.get_mut(&set).is_none_or(|batch| batch.add(settings, record, 0).is_ok())
        })
    }

    /// The files to write, under their committed keys. `None` if changed settings give other files.
    pub fn take_files(&mut self) -> Option<Vec<OpenFileSet>> {
        let mut sets = Vec::new();
        for (index, batch) in std::mem::take(&mut self.batches) {
            let [mut set] = <[OpenFileSet; 1]>::try_from(batch.file_sets).ok()?;
            for (file, committed) in set.files.iter_mut().zip(&self.commit.file_sets[index]) {
                match committed.as_ref().filter(|it| self.keys.contains(&it.upload.key)) {
                    Some(committed) => file.as_mut()?.key.clone_from(&committed.upload.key),
                    None => *file = None,
                }
            }
            sets.push(set);
        }
        Some(sets)
    }
}
