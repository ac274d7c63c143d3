//! Hashes the keys of rows. A key of one whole number is that number, and any other is its sort key.

use std::hash::Hasher as _;

use hashbrown::HashTable;
use rustc_hash::FxHasher;

use crate::ABSENT;
use crate::batch::{Batch, BatchBuilder};
use crate::datum::{Datum, Kind};

#[derive(Clone, Copy)]
enum Key<'a> {
    Whole(i64),
    Encoded(&'a [u8]),
}

#[inline]
fn mixed(number: u64) -> u64 {
    let product = u128::from(number) * 0x9e37_79b9_7f4a_7c15;
    product as u64 ^ (product >> 64) as u64
}

impl Key<'_> {
    #[inline]
    fn hash(self, seed: u64) -> u64 {
        match self {
            Key::Whole(number) => mixed(mixed(number.cast_unsigned() ^ seed)),
            Key::Encoded(bytes) => {
                let mut hasher = FxHasher::with_seed(seed as usize);
                hasher.write(bytes);
                hasher.finish()
            }
        }
    }
}

/// The result for each row. A key that repeats that of an earlier row may get the same result
/// without a call.
#[inline]
fn map_keys(keys: &Batch, mut of_key: impl FnMut(Key<'_>) -> u32) -> Vec<u32> {
    match &keys.columns[..] {
        [] if keys.len > 0 => vec![of_key(Key::Encoded(&[])); keys.len],
        [only] if only.kind().is_whole() && !only.has_nulls() => {
            let mut last = None;
            let of_slot = |&slot: &i64| match last {
                Some((same, result)) if same == slot => result,
                _ => last.insert((slot, of_key(Key::Whole(slot)))).1,
            };
            only.slots().iter().map(of_slot).collect()
        }
        [only] if only.kind() == Kind::Text && !only.has_nulls() => {
            let mut bytes = Vec::new();
            only.map_bytes(|text, _| {
                bytes.clear();
                Datum::Bytes(Kind::Text, text).write_key(false, true, &mut bytes);
                of_key(Key::Encoded(&bytes))
            })
        }
        columns => {
            let mut bytes = Vec::new();
            let of_row = |row| {
                if let [only] = columns
                    && let Datum::Number(kind, slot) = only.get(row)
                    && kind.is_whole()
                {
                    return of_key(Key::Whole(slot));
                }
                bytes.clear();
                columns.iter().for_each(|it| it.get(row).write_key(false, true, &mut bytes));
                of_key(Key::Encoded(&bytes))
            };
            (0..keys.len).map(of_row).collect()
        }
    }
}

struct Encoded {
    hash: u32,
    id: u32,
    /// The place in [`KeyTable::bytes`]. No key is the start of another, so it needs no end.
    start: usize,
}

/// Numbers distinct keys in the order of their arrival. NULL equals NULL here.
pub struct KeyTable {
    seed: u64,
    wholes: HashTable<(i64, u32)>,
    encoded: HashTable<Encoded>,
    bytes: Vec<u8>,
    keys: BatchBuilder,
}

impl KeyTable {
    pub fn new(width: usize, seed: u64) -> KeyTable {
        let (wholes, encoded, bytes) = Default::default();
        KeyTable { seed, wholes, encoded, bytes, keys: BatchBuilder::new(width) }
    }

    pub fn len(&self) -> usize {
        self.wholes.len() + self.encoded.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub fn byte_size(&self) -> usize {
        let tables = self.wholes.allocation_size() + self.encoded.allocation_size();
        tables + self.bytes.len() + self.keys.byte_size()
    }

    #[inline]
    fn id_of(&self, key: Key<'_>, hash: u64) -> Option<u32> {
        match key {
            Key::Whole(number) => self.wholes.find(hash, |it| it.0 == number).map(|it| it.1),
            Key::Encoded(bytes) => {
                let is_equal = |it: &Encoded| {
                    it.hash == hash as u32 && self.bytes[it.start..].starts_with(bytes)
                };
                self.encoded.find(mixed(u64::from(hash as u32)), is_equal).map(|it| it.id)
            }
        }
    }

    #[inline]
    fn add(&mut self, key: Key<'_>, hash: u64) -> u32 {
        let (id, seed) = (self.len() as u32, self.seed);
        match key {
            Key::Whole(number) => {
                self.wholes.insert_unique(hash, (number, id), |it| Key::Whole(it.0).hash(seed));
            }
            Key::Encoded(bytes) => {
                let entry = Encoded { hash: hash as u32, id, start: self.bytes.len() };
                self.bytes.extend_from_slice(bytes);
                self.encoded
                    .insert_unique(mixed(entry.hash.into()), entry, |it| mixed(it.hash.into()));
            }
        }
        id
    }

    /// The number of each row's key.
    pub fn insert(&mut self, keys: &Batch) -> Vec<u32> {
        let mut next = self.len() as u32;
        let ids = map_keys(keys, |key| {
            let hash = key.hash(self.seed);
            self.id_of(key, hash).unwrap_or_else(|| self.add(key, hash))
        });

        if self.len() > next as usize {
            let is_first = |row: &u32| {
                let is_first = ids[*row as usize] == next;
                next += u32::from(is_first);
                is_first
            };
            self.keys.append(&keys.take(&Vec::from_iter((0..keys.len as u32).filter(is_first))));
        }
        ids
    }

    /// The number of each row's key, or [`ABSENT`].
    pub fn find(&self, keys: &Batch) -> Vec<u32> {
        map_keys(keys, |key| self.id_of(key, key.hash(self.seed)).unwrap_or(ABSENT))
    }

    /// Removes the values of the keys, which are in the order of their numbers. The table can still
    /// find them.
    pub fn take_keys(&mut self) -> Batch {
        self.keys.finish()
    }
}

/// A Bloom filter of a join's keys, with two bits of one word for each. A whole number has one bit,
/// which it shares with no number nearby.
pub struct KeyFilter {
    seed: u64,
    words: Vec<u64>,
}

impl KeyFilter {
    pub fn new(max_bytes: usize, seed: u64) -> KeyFilter {
        KeyFilter { seed, words: vec![0; 1 << (max_bytes / 8).max(1).ilog2()] }
    }

    #[inline]
    fn place(&self, key: Key<'_>) -> (usize, u64) {
        if let Key::Whole(number) = key {
            let lap = number >> (self.words.len().trailing_zeros() + 6);
            let bit = number.wrapping_add(lap.wrapping_mul(0x9e37_79b9)).cast_unsigned();
            return ((bit / 64) as usize & (self.words.len() - 1), 1 << (bit % 64));
        }
        let hash = key.hash(self.seed);
        ((hash >> 12) as usize & (self.words.len() - 1), 1 << (hash % 64) | 1 << ((hash >> 6) % 64))
    }

    pub fn insert(&mut self, keys: &Batch) {
        map_keys(keys, |key| {
            let (word, bits) = self.place(key);
            self.words[word] |= bits;
            0
        });
    }

    #[inline]
    fn may_have(&self, key: Key<'_>) -> bool {
        let (word, bits) = self.place(key);
        self.words[word] & bits == bits
    }

    fn found(&self, keys: &Batch) -> Vec<u32> {
        match &keys.columns[..] {
            // A NULL has no partner, so its slot may have any result.
            [only] if only.kind().is_whole() => {
                rows_where(only.slots().iter().map(|slot| self.may_have(Key::Whole(*slot))))
            }
            _ => {
                let found = map_keys(keys, |key| self.may_have(key).into());
                rows_where(found.iter().map(|it| *it == 1))
            }
        }
    }

    /// The rows whose keys may have been inserted; `None` if a sample shows that most rows are.
    pub fn possible_rows(&self, keys: &Batch) -> Option<Vec<u32>> {
        const SAMPLED_ROWS: usize = 32;
        let sample = (0..SAMPLED_ROWS).map(|at| (at * keys.len / SAMPLED_ROWS) as u32);
        let is_futile = keys.len > 8 * SAMPLED_ROWS
            && self.found(&keys.take(&Vec::from_iter(sample))).len() > SAMPLED_ROWS / 4 * 3;
        (!is_futile).then(|| self.found(keys))
    }
}

/// It has no branch that depends on the data.
#[inline]
fn rows_where(results: impl ExactSizeIterator<Item = bool>) -> Vec<u32> {
    let (mut rows, mut count) = (vec![0; results.len()], 0);
    for (row, holds) in results.enumerate() {
        rows[count] = row as u32;
        count += usize::from(holds);
    }
    rows.truncate(count);
    rows
}
