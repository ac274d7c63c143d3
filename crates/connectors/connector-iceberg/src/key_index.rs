//! Finds the positions of keys in a data file, by reading its key columns.
//!
//! The keys of a file never change, so their hashes are cached until the cache is full. A hash has
//! 96 bits and a random seed, which makes a collision less likely than an undetected memory error.

use std::collections::{HashMap, HashSet};

use headwater_connect_data::Result;
use headwater_iceberg::datum::Datum;
use headwater_iceberg::manifest::DataFile;
use headwater_iceberg::schema::Field;
use twox_hash::XxHash3_64;

use crate::parquet::FileReader;
use crate::table::Table;
use crate::{blocking, random};

/// A key's hash in the upper 96 bits, and a row's position or a key's index in the lower 32.
type Slot = u128;

pub(crate) struct KeyIndex {
    seeds: [u64; 2],
    max_slots: usize,
    /// The ids of the key columns that the cache is for.
    key_ids: Vec<i32>,
    /// The sorted slots of each file, by its path.
    files: HashMap<String, Vec<Slot>>,
    slots: usize,
}

/// The keys that a batch looks for.
pub(crate) struct Wanted(Vec<Slot>);

pub(crate) fn identity<'a>(key: impl IntoIterator<Item = &'a Datum>, out: &mut Vec<u8>) {
    out.clear();
    key.into_iter().for_each(|value| value.write_identity(out));
}

/// The lower halves of the sorted slots that have the hash of `slot`.
fn matches(sorted: &[Slot], slot: Slot) -> impl Iterator<Item = u32> {
    let first = sorted.partition_point(|it| it >> 32 < slot >> 32);
    sorted[first..].iter().take_while(move |it| *it >> 32 == slot >> 32).map(|it| *it as u32)
}

impl KeyIndex {
    pub(crate) fn new(max_bytes: usize) -> Self {
        Self {
            seeds: [random(), random()],
            max_slots: (max_bytes / size_of::<Slot>()).min(u32::MAX as usize),
            key_ids: Vec::new(),
            files: HashMap::new(),
            slots: 0,
        }
    }

    fn slot(&self, identity: &[u8], number: usize) -> Slot {
        let [high, low] = self.seeds.map(|seed| XxHash3_64::oneshot_with_seed(seed, identity));
        Slot::from(high) << 64 | Slot::from(low >> 32) << 32 | Slot::from(number as u32)
    }

    pub(crate) fn wanted<'a>(&self, identities: impl Iterator<Item = &'a [u8]>) -> Wanted {
        let mut slots = Vec::from_iter(identities.enumerate().map(|(at, it)| self.slot(it, at)));
        slots.sort_unstable();
        Wanted(slots)
    }

    pub(crate) fn has_file(&self, path: &str) -> bool {
        self.files.contains_key(path)
    }

    /// Forgets the files that the table no longer has, and all of them if the key has changed.
    pub(crate) fn retain(&mut self, key: &[Field], live_paths: &HashSet<String>) {
        let key_ids = Vec::from_iter(key.iter().map(|field| field.id));
        self.files.retain(|path, _| key_ids == self.key_ids && live_paths.contains(path));
        self.key_ids = key_ids;
        self.slots = self.files.values().map(Vec::len).sum();
    }

    /// The position of each row that has a wanted key, with that key's index. Sorted by position.
    pub(crate) async fn find(
        &mut self,
        table: &Table,
        (file, key): (&DataFile, &[Field]),
        Wanted(wanted): &Wanted,
    ) -> Result<Vec<(i64, usize)>> {
        let mut found = Vec::new();
        if let Some(slots) = self.files.get(&file.path) {
            let pair = |position: u32, index: u32| (i64::from(position), index as usize);
            blocking(|| match slots.len() < wanted.len() {
                true => slots.iter().for_each(|it| {
                    found.extend(matches(wanted, *it).map(|index| pair(*it as u32, index)))
                }),
                false => wanted.iter().for_each(|it| {
                    found.extend(matches(slots, *it).map(|at| pair(at, *it as u32)))
                }),
            });
            found.sort_unstable();
            return Ok(found);
        }

        // A full cache keeps its files, because a batch that visits all files would evict each.
        let rows = file.record_count as usize;
        let mut slots = (rows <= self.max_slots - self.slots).then(|| Vec::with_capacity(rows));
        let mut reader = FileReader::open(&table.loaded.storage, file, key).await?;
        let (mut position, mut bytes) = (0, Vec::new());
        while let Some(batch) = reader.next().await? {
            for row in &batch {
                identity(row, &mut bytes);
                let slot = self.slot(&bytes, position);
                found.extend(matches(wanted, slot).map(|index| (position as i64, index as usize)));
                slots.iter_mut().for_each(|slots| slots.push(slot));
                position += 1;
            }
        }

        if let Some(mut slots) = slots.filter(|slots| slots.len() == rows) {
            blocking(|| slots.sort_unstable());
            self.slots += rows;
            self.files.insert(file.path.clone(), slots);
        }
        Ok(found)
    }
}
