//! Tracks which records of an HTTP response page were already produced, so that they are skipped
//! when the page is requested again.

use std::collections::HashMap;

use headwater_connector_api::Fields;

use super::page::scalar;

/// The maximum number of record hashes in a source offset, which keeps it below 400 KB.
pub(super) const MAX_HASHES: usize = 10_000;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct SeenRecords {
    pub count: usize,
    /// The sorted hashes of the page's produced records. If it is empty, the first `count` records
    /// count as produced.
    hashes: Vec<u64>,
    /// The sorted hashes of the records' whole text, if `hashes` are those of their keys. They show
    /// that a skipped record has changed.
    text_hashes: Vec<u64>,
    /// One hash of all the records in their order, if they are too many for `hashes`.
    sequence_hash: Option<u64>,
}

impl SeenRecords {
    pub(super) fn of(items: &[&str], key_pointer: Option<&str>) -> Self {
        let text_hashes = key_pointer.map(|_| sorted_hashes(items, None)).unwrap_or_default();
        let sequence_hash = (items.len() > MAX_HASHES).then(|| sequence_hash(items, key_pointer));
        Self {
            count: items.len(),
            hashes: sorted_hashes(items, key_pointer),
            text_hashes,
            sequence_hash,
        }
    }

    /// Whether [`Self::unseen`] would skip other items than the produced ones, because it knows only
    /// their number.
    pub(super) fn have_moved(&self, items: &[&str], key_pointer: Option<&str>) -> bool {
        let first = &items[..self.count.min(items.len())];
        !items.is_empty()
            && self.sequence_hash.is_some_and(|it| it != sequence_hash(first, key_pointer))
    }

    pub(super) fn from_fields(fields: &Fields) -> Option<Self> {
        let hashes = |name| {
            let hashes = fields.text(name).unwrap_or_default().split_terminator(',');
            hashes.map(|text| u64::from_str_radix(text, 16).ok()).collect::<Option<Vec<_>>>()
        };
        Some(Self {
            count: fields.integer("skipped").unwrap_or(0).try_into().ok()?,
            hashes: hashes("hashes")?,
            text_hashes: hashes("text_hashes")?,
            sequence_hash: hashes("sequence_hash")?.first().copied(),
        })
    }

    pub(super) fn add_to(&self, mut fields: Fields) -> Fields {
        fields = fields.with("skipped", self.count);
        for (name, hashes) in [
            ("hashes", self.hashes.as_slice()),
            ("text_hashes", self.text_hashes.as_slice()),
            ("sequence_hash", self.sequence_hash.as_slice()),
        ] {
            if !hashes.is_empty() {
                let hashes = Vec::from_iter(hashes.iter().map(|hash| format!("{hash:x}")));
                fields = fields.with(name, hashes.join(","));
            }
        }
        fields
    }

    /// The number of `items` that are not among the `new` ones although their text has changed.
    pub(super) fn count_changed(&self, items: &[&str], new: &[&str]) -> usize {
        if self.text_hashes.is_empty() {
            return 0;
        }
        let unknown = |items: &[&str]| {
            items.iter().filter(|it| self.text_hashes.binary_search(&hash(it)).is_err()).count()
        };
        unknown(items).saturating_sub(unknown(new))
    }

    /// Records the present text of the produced items, so that each change is counted once.
    pub(super) fn note_texts(&mut self, items: &[&str]) {
        self.text_hashes = sorted_hashes(items, None);
    }

    /// The items of a response that have not been produced yet. Equal items count separately.
    pub(super) fn unseen<'a>(&self, items: &[&'a str], key_pointer: Option<&str>) -> Vec<&'a str> {
        if self.hashes.is_empty() {
            return items.iter().copied().skip(self.count).collect();
        }
        let mut remaining = HashMap::<u64, isize>::new();
        self.hashes.iter().for_each(|hash| *remaining.entry(*hash).or_default() += 1);
        let is_new = |item: &&str| {
            // Look up the item by the hash of its whole text first, then by the hash of its key.
            // The stored source offset has whole-text hashes if it was written before a key JSON
            // pointer was configured.
            let by_text = Some(hash(item)).filter(|hash| remaining.contains_key(hash));
            let count = remaining
                .entry(by_text.unwrap_or_else(|| identity(item, key_pointer)))
                .or_default();
            *count -= 1;
            *count < 0
        };
        items.iter().copied().filter(is_new).collect()
    }
}

/// The identities of the items; none if there are too many.
fn sorted_hashes(items: &[&str], key_pointer: Option<&str>) -> Vec<u64> {
    let hashed = if items.len() <= MAX_HASHES { items } else { &[] };
    let mut hashes = Vec::from_iter(hashed.iter().map(|item| identity(item, key_pointer)));
    hashes.sort_unstable();
    hashes
}

fn sequence_hash(items: &[&str], key_pointer: Option<&str>) -> u64 {
    hash(&String::from_iter(items.iter().map(|item| format!("{:x},", identity(item, key_pointer)))))
}

/// The hash that identifies an item: that of its key, or else of its text. The key is preferred,
/// because a field such as a signed URL changes the text in each response.
fn identity(item: &str, key_pointer: Option<&str>) -> u64 {
    let key = key_pointer.and_then(|pointer| scalar(item, pointer).ok().flatten());
    hash(key.as_deref().unwrap_or(item))
}

/// The FNV-1a hash of an item. Source offsets store these hashes, so the algorithm must not change.
fn hash(item: &str) -> u64 {
    item.bytes().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    })
}
