//! The last offset of each key, for as many keys as memory allows (`SkimpyOffsetMap`).
//!
//! The map stores only hashes of keys, and never removes entries. Its table is allocated once,
//! sized for the possible number of keys up to the configured limit.

use headwater_base::Offset;
use siphasher::sip128::SipHasher24;

/// Bytes of one entry: 16 of the hash and 8 of the offset, as Kafka's have.
pub const BYTES_PER_ENTRY: usize = 24;

/// Number of double-hashing probes before the lookup falls back to linear probing.
const SPREAD_PROBES: u64 = 8;

/// At least one in this many slots stays free, regardless of the settings: in a full table, looking
/// up an absent key would scan every slot.
const PLACES_PER_FREE_ONE: usize = 16;

/// The key's hash and its offset plus one; all zeros in an empty slot.
type Entry = [u64; 3];

/// The secret SipHash key.
type HashKey = [u64; 2];

/// A collision would lose a record. With 128 bits it is as unlikely as with Kafka's MD5, and unlike
/// with MD5, the secret key prevents an attacker from constructing one.
fn hash([key0, key1]: HashKey, bytes: &[u8]) -> [u64; 2] {
    let hash = SipHasher24::new_with_keys(key0, key1).hash(bytes);
    [hash.h1, hash.h2]
}

pub(super) struct OffsetMap {
    key: HashKey,
    table: Vec<Entry>,
    entries: usize,
    /// Number of entries at which the map is full.
    most: usize,
    latest: Offset,
}

impl OffsetMap {
    /// Creates a map that holds up to `slots * load_factor` keys. `expected` is an upper bound on
    /// the number of keys.
    pub(super) fn new(key: HashKey, slots: usize, load_factor: f64, expected: usize) -> OffsetMap {
        let most = ((slots as f64 * load_factor) as usize)
            .min(slots - slots.div_ceil(PLACES_PER_FREE_ONE));
        // Keep the table at most three quarters full, if the memory limit allows.
        let places = slots.min(expected.saturating_add(expected / 3).saturating_add(16));
        OffsetMap { key, table: vec![[0; 3]; places], entries: 0, most, latest: Offset(-1) }
    }

    /// Number of keys in the map.
    pub(super) fn len(&self) -> usize {
        self.entries
    }

    /// Returns the offset up to which the log's records have been added to the offset map.
    pub(super) fn latest_offset(&self) -> Offset {
        self.latest
    }

    /// Records that the map covers all records up to `offset`.
    pub(super) fn set_latest_offset(&mut self, offset: Offset) {
        self.latest = offset;
    }

    /// The slot that holds the hash, or the free slot for it. `None` if the hash is absent and the
    /// table is full.
    fn find(&self, [low, high]: [u64; 2]) -> Option<usize> {
        let fits = |place: usize| {
            let entry = &self.table[place];
            entry[2] == 0 || (entry[0] == low && entry[1] == high)
        };
        let places = self.table.len() as u64;
        let mut place = 0;
        for probe in 0..SPREAD_PROBES {
            place = low.wrapping_add(probe.wrapping_mul(high)).checked_rem(places)? as usize;
            if fits(place) {
                return Some(place);
            }
        }
        (place + 1..self.table.len()).chain(0..place).find(|place| fits(*place))
    }

    /// Stores a key's offset, which must exceed all earlier offsets. Returns false if the map is
    /// full, even for a key that it already contains.
    #[must_use]
    pub(super) fn put(&mut self, key: &[u8], offset: Offset) -> bool {
        if self.entries >= self.most {
            return false;
        }
        let hash = hash(self.key, key);
        let Some(place) = self.find(hash) else { return false };
        let entry = &mut self.table[place];
        if entry[2] == 0 {
            self.entries += 1;
        }
        *entry = [hash[0], hash[1], offset.0 as u64 + 1];
        self.latest = offset;
        true
    }

    /// Looks up the latest offset at which a record key occurs.
    pub(super) fn get(&self, key: &[u8]) -> Option<Offset> {
        let entry = &self.table[self.find(hash(self.key, key))?];
        entry[2].checked_sub(1).map(|offset| Offset(offset as i64))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_inserted_keys_even_when_nearly_full() {
        let mut map = OffsetMap::new([1, 2], 1_000, 0.9, usize::MAX);
        let mut put = 0_u64;
        while map.put(&put.to_be_bytes(), Offset(put as i64)) {
            put += 1;
            if put == 899 {
                assert!(map.put(&7_u64.to_be_bytes(), Offset(5_000)));
                assert_eq!(
                    (map.len(), map.latest_offset()),
                    (899, Offset(5_000)),
                    "an old key takes no place"
                );
            }
        }
        assert_eq!((put, map.len(), map.table.len()), (900, 900, 1_000));
        assert!(
            !map.put(&8_u64.to_be_bytes(), Offset(6_000)),
            "nor does it take old keys any more"
        );
        for key in 0..2_000_u64 {
            let expected = match key {
                7 => Some(Offset(5_000)),
                key if key < put => Some(Offset(key as i64)),
                _ => None,
            };
            assert_eq!(map.get(&key.to_be_bytes()), expected, "{key}");
        }
    }

    #[test]
    fn becomes_full_with_any_load_factor() {
        for (load_factor, slots) in [
            (0.9, 1),
            (1.0, 160),
            (2.0, 160),
            (f64::INFINITY, 160),
            (1.0, 0),
            (-1.0, 9),
            (f64::NAN, 9),
        ] {
            let mut map = OffsetMap::new([1, 2], slots, load_factor, usize::MAX);
            let taken = (0..1_000_u64)
                .take_while(|key| map.put(&key.to_be_bytes(), Offset(*key as i64)))
                .count();
            assert_eq!(taken, if slots == 160 { 150 } else { 0 }, "{load_factor} of {slots}");
            let found = (0..1_000_u64).filter(|key| map.get(&key.to_be_bytes()).is_some()).count();
            assert_eq!(found, taken, "{load_factor} of {slots}");
        }
    }

    #[test]
    fn is_as_large_as_the_keys_need_and_never_larger_than_allowed() {
        assert_eq!(OffsetMap::new([0; 2], 1 << 20, 0.9, 300).table.len(), 416);
        assert_eq!(OffsetMap::new([0; 2], 500, 0.9, 1 << 40).table.len(), 500);
        assert_eq!(std::mem::size_of::<Entry>(), BYTES_PER_ENTRY);
        let map = OffsetMap::new([0; 2], 500, 0.9, 0);
        assert_eq!((map.get(b"x"), map.latest_offset()), (None, Offset(-1)));
    }
}
