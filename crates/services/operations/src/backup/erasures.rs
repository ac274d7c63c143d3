//! Leaves the records of erased keys out of a restore. A backup keeps them, because its files never
//! change, but its later runs have the [marks](headwater_key_marks).
//!
//! If the mark of an erasure was deleted between two runs, the backup has only its kept version. The
//! key may have begun again before that, so the records' versions show where the erasure was.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use headwater_base::key_versions::{HEADER, SETTING, parse_version};
use headwater_key_marks::{KeyHash, Mark};
use headwater_records::Record;

use super::directory::BackupDirectory;
use super::manifest::{Manifest, Partition, Topic};
use super::records::for_each_record;
use crate::error::Result;

/// Makes the files of `topic` omit its erased records, and returns their number.
pub(super) fn omit_erased(
    directory: &BackupDirectory,
    manifest: &Manifest,
    topic: &mut Topic,
    skips_damaged: bool,
) -> Result<u64> {
    // A topic that has been restored has another id.
    let is_later = |it: &&Topic| match it.id == topic.id {
        true => it.version > topic.version,
        false => it.name == topic.name && it.last_seen_ms > topic.last_seen_ms,
    };
    let later = Vec::from_iter(manifest.topics.iter().filter(is_later));
    // The setting stays when it is disabled.
    if later.iter().copied().chain([&*topic]).all(|it| it.setting(SETTING).is_none()) {
        return Ok(0);
    }

    let before = topic.records();
    for (index, stored) in topic.partitions.iter_mut().enumerate() {
        let path = directory.of_partition(&topic.id, index)?;
        let mut search = Search::default();
        for file in stored.all_files() {
            for_each_record(&path, file, |record| search.add_own(record))?;
        }

        // A later version of the topic's backup can have other offsets.
        for other in &later {
            let path = directory.of_partition(&other.id, index)?;
            for file in other.partitions.get(index).into_iter().flat_map(Partition::all_files) {
                match for_each_record(&path, file, |record| search.add_later(record)) {
                    Err(_) if skips_damaged => {}
                    read => read?,
                }
            }
        }
        search.apply(&path, stored)?;
    }
    Ok(before.saturating_sub(topic.records()))
}

fn version_of(record: &Record<'_>) -> u64 {
    let header = record.headers().filter(|it| it.key == HEADER.as_bytes()).last();
    header.and_then(|it| parse_version(it.value?)).unwrap_or(0)
}

/// The erasures of one partition.
#[derive(Default)]
struct Search {
    /// The version of each key's last erasure.
    versions: BTreeMap<KeyHash, u64>,
    /// The offset before which each key's records are erased.
    ends: BTreeMap<KeyHash, i64>,
    /// For each key whose last erasure has no mark among the records, an offset after that mark.
    missed: BTreeMap<KeyHash, i64>,
    next_offset: i64,
    /// The offset of the first record after the last one that the backup lacks.
    gap_end: i64,
}

impl Search {
    fn add_own(&mut self, record: &Record<'_>) {
        let offset = record.offset.0;
        if std::mem::replace(&mut self.next_offset, offset + 1) != offset {
            self.gap_end = offset;
        }

        match Mark::of(record) {
            Some(Mark::Erasure(key)) => {
                self.versions.insert(key, version_of(record));
                self.ends.insert(key, offset);
                self.missed.remove(&key);
            }
            mark => self.add_missed(record, mark, self.gap_end),
        }
    }

    fn add_later(&mut self, record: &Record<'_>) {
        self.add_missed(record, Mark::of(record), i64::MAX);
    }

    fn add_missed(&mut self, record: &Record<'_>, mark: Option<Mark>, bound: i64) {
        let erasures = match mark {
            None => return,
            Some(Mark::Erasure(key)) => vec![(key, version_of(record))],
            Some(Mark::Versions(kept)) => {
                kept.iter().filter(|it| it.is_erased).map(|it| (it.key, it.version)).collect()
            }
        };
        for (key, version) in erasures {
            if self.versions.get(&key).is_none_or(|known| *known < version) {
                self.versions.insert(key, version);
                self.missed.insert(key, bound);
            }
        }
    }

    /// Places a missed mark after the key's last record with a lower version.
    fn place_missed(&mut self, record: &Record<'_>) {
        if let Some(key) = record.key.map(KeyHash::of)
            && self.missed.get(&key).is_some_and(|bound| record.offset.0 < *bound)
            && version_of(record) < self.versions[&key]
        {
            let end = self.ends.entry(key).or_default();
            *end = (*end).max(record.offset.0 + 1);
        }
    }

    fn apply(mut self, path: &Path, stored: &mut Partition) -> Result<()> {
        if !self.missed.is_empty() {
            for file in stored.all_files() {
                for_each_record(path, file, |record| self.place_missed(record))?;
            }
        }

        let last_end = self.ends.values().max().copied().unwrap_or(0);
        let ends = Arc::new(self.ends);
        let files = stored.files.iter_mut().chain(&mut stored.tail);
        for file in files.filter(|file| file.first_offset < last_end) {
            file.erased_before = Some(Arc::clone(&ends));
            let mut records = 0;
            for_each_record(path, file, |_| records += 1)?;
            file.records = records;
        }
        Ok(())
    }
}
