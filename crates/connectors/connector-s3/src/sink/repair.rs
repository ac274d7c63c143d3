//! Rebuilds already committed files from records that are consumed again, if the object store has
//! lost the parts of their multipart uploads.
//!
//! MinIO deletes a multipart upload's part metadata before it publishes the object, so an
//! interrupted upload may be impossible to complete. The sink's commit file maps each record to its
//! object, so the rebuilt objects do not depend on the current time.

use std::collections::BTreeMap;

use headwater_connector_api::SinkRecord;

use super::batch::{Batch, OpenFileSet};
use super::settings::Settings;
use crate::commit::Commit;

pub(super) struct Repair {
    pub commit: Commit,
    /// The S3 object keys of the files that the repair must write again.
    pub keys: Vec<String>,
    /// The records of the S3 commit under repair that must still be consumed again, each as the
    /// index of its set of output files and its timestamp.
    expected: std::vec::IntoIter<(usize, i64)>,
    /// The record batches being rebuilt: one for each set of committed files that contains an S3
    /// object to repair.
    batches: BTreeMap<usize, Batch>,
}

impl Repair {
    pub fn new(commit: Commit, keys: Vec<String>) -> Self {
        let sets = commit.order.iter().flat_map(|(set, count)| std::iter::repeat_n(*set, *count));
        let expected = Vec::from_iter(sets.zip(commit.timestamps())).into_iter();
        let batches = (0..commit.file_sets.len())
            .filter(|set| {
                commit.file_sets[*set].iter().flatten().any(|file| keys.contains(&file.upload.key))
            })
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

    /// Adds the next replayed record of the commit under repair. Returns false if it does not match
    /// the record that was originally written.
    pub fn add(&mut self, settings: &Settings, record: &SinkRecord) -> bool {
        self.expected.next().is_some_and(|(set, timestamp)| {
            // Pass 0 as the current time, so that a time-based partitioner does not split the
            // rebuilt files across directories. The directory name is unused, because the files
            // keep their committed object keys.
            timestamp == record.record.timestamp_ms.unwrap_or(-1)
                && self
                    .batches
                    .get_mut(&set)
                    .is_none_or(|batch| batch.add(settings, record, 0).is_ok())
        })
    }

    /// Returns the rebuilt files to upload, under the S3 object keys of the original commit. `None`
    /// if the connector's settings have changed so that the records no longer produce the same
    /// files.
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
