//! Carries the [marks](headwater_key_marks) of a topic with key versions into a copy of it.

use std::collections::BTreeMap;

use headwater_base::key_versions::{HEADER, parse_version};
use headwater_client::Record;
use headwater_key_marks::{KeptVersion, KeyHash, Mark};

type Headers = [(String, Option<Vec<u8>>)];

pub fn mark_of(key: Option<&[u8]>, value: Option<&[u8]>, headers: &Headers) -> Option<Mark> {
    Mark::of_parts(key, value, headers.iter().map(|(name, it)| (name.as_bytes(), it.as_deref())))
}

/// The partitions among `count` that can get the keys of one partition among `old_count`. A mark
/// has no key that would select one, so it goes to each of them.
pub fn heirs(partition: i32, old_count: i32, count: i32) -> impl Iterator<Item = i32> {
    let (mut divisor, mut rest) = (count, old_count);
    while rest > 0 {
        (divisor, rest) = (rest, divisor % rest);
    }
    (0..count).filter(move |heir| heir % divisor == partition % divisor)
}

/// Turns an erasure that has been carried out into a kept version, which erases nothing. So it may
/// follow the key's later records, as it can when partitions are merged.
pub fn as_kept_version(record: Record, mark: &Mark) -> Record {
    let Mark::Erasure(key) = *mark else { return record };
    let header = record.headers.iter().rfind(|(name, _)| name == HEADER);
    let version = header.and_then(|(_, it)| parse_version(it.as_deref()?)).unwrap_or(1);

    let kept = Mark::Versions(vec![KeptVersion { key, version, is_erased: true }]);
    let (name, text) = kept.header();
    Record {
        key: record.key.as_ref().map(|_| kept.key().into_bytes()),
        headers: vec![(name.to_owned(), Some(text.into_bytes()))],
        ..record
    }
}

/// The marks in an export. It has erased records too if it was made during their erasure, or of a
/// topic without the setting.
#[derive(Default)]
pub struct ExportedMarks {
    pub has_any: bool,
    /// By partition and key, the line of the last erasure.
    erasures: BTreeMap<(Option<i32>, KeyHash), u64>,
}

impl ExportedMarks {
    pub fn add(&mut self, record: &headwater_import::Record) {
        let mark = mark_of(record.key.as_deref(), record.value.as_deref(), &record.headers);
        self.has_any |= mark.is_some();
        if let Some(Mark::Erasure(key)) = mark {
            self.erasures.insert((record.partition, key), record.line);
        }
    }

    pub fn have_erased(&self, record: &headwater_import::Record) -> bool {
        let key = record.key.as_deref().filter(|_| self.has_any).map(KeyHash::of);
        let erasure = key.and_then(|key| self.erasures.get(&(record.partition, key)));
        erasure.is_some_and(|line| record.line < *line)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_heirs_of_a_partition_are_those_that_its_hashes_select() {
        for (old_count, count) in [(1, 4), (4, 1), (2, 6), (6, 4), (3, 5)] {
            for partition in 0..old_count {
                let hashes = (0..old_count * count).filter(|hash| hash % old_count == partition);
                let selected = std::collections::BTreeSet::from_iter(hashes.map(|it| it % count));
                assert!(heirs(partition, old_count, count).eq(selected), "{old_count} {count}");
            }
        }
    }
}
