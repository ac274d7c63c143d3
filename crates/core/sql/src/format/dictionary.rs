//! Shares the repeated strings of a column, and the names of undeclared JSON members, among the
//! rows that are decoded together.

use std::hash::Hasher;
use std::sync::Arc;

use hashbrown::HashTable;
use rustc_hash::FxHasher;

use super::json_scanner::Name;
use super::logical::UNAVAILABLE_VALUE;

/// A column with this many distinct strings gains too little from a dictionary, which is then no
/// longer searched. The limit also bounds the cost of strings with equal hashes.
const MAX_ENTRIES: usize = 400;
/// Longer strings are rarely repeated.
const MAX_STRING_BYTES: usize = 64;
/// The most names of undeclared members that are remembered.
const MAX_UNDECLARED: usize = 256;

/// What the rows of one reader have in common. The default shares nothing.
#[derive(Default)]
pub(crate) struct Dictionaries {
    /// The distinct strings of each column.
    strings: Vec<HashTable<Arc<str>>>,
    /// The JSON members that are not columns, in the order of the first records that had them.
    undeclared: Option<Vec<Name>>,
}

#[inline(always)]
fn hash(bytes: &[u8]) -> u64 {
    let mut hasher = FxHasher::default();
    hasher.write(bytes);
    hasher.finish()
}

impl Dictionaries {
    pub fn new(column_count: usize) -> Dictionaries {
        Dictionaries { strings: vec![HashTable::new(); column_count], undeclared: Some(Vec::new()) }
    }

    /// The likely name of a record's undeclared member, if `count` others come before it.
    #[inline(always)]
    pub(super) fn undeclared(&self, count: usize) -> Option<&Name> {
        self.undeclared.as_ref()?.get(count)
    }

    /// Remembers the name of an undeclared member, if no earlier record had more than `count`.
    pub(super) fn note_undeclared(&mut self, count: usize, name: &str) {
        if let Some(names) = &mut self.undeclared
            && names.len() == count
            && count < MAX_UNDECLARED
        {
            names.extend(Name::new(name));
        }
    }

    /// The string with these bytes; `None` if they are not UTF-8, or if they are the marker of an
    /// unavailable value. The general reader reports both.
    pub fn string(&mut self, column: usize, bytes: &[u8]) -> Option<Arc<str>> {
        let allocate = || {
            std::str::from_utf8(bytes).ok().filter(|_| bytes != UNAVAILABLE_VALUE).map(Arc::from)
        };
        let strings = match self.strings.get_mut(column) {
            Some(it) if it.len() < MAX_ENTRIES && bytes.len() <= MAX_STRING_BYTES => it,
            _ => return allocate(),
        };

        let own_hash = hash(bytes);
        if let Some(known) = strings.find(own_hash, |known| known.as_bytes() == bytes) {
            return Some(Arc::clone(known));
        }
        let entry = strings.insert_unique(own_hash, allocate()?, |known| hash(known.as_bytes()));
        Some(Arc::clone(entry.get()))
    }
}
