//! A cut: the end offsets at which a set of topics holds only whole transactions of a database.
//!
//! A source writes its cuts to a topic of their own, and so does each view that follows them. A
//! record's value has the version (1 byte), the number (8), and for each topic its id (16) and its
//! end offset (8). All numbers are big-endian.
//!
//! The record of a source also has a header for each [`CutGap`], which a reader may ignore.

use std::collections::BTreeMap;

const VERSION: u8 = 1;
const ENTRY_BYTES: usize = 24;

/// The end offsets of topics with one partition, by topic id. The ids keep a reader from using the
/// offsets in a recreated topic, or in a copy of the cluster.
pub type CutEnds = BTreeMap<[u8; 16], i64>;

/// One record of a cut topic.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cut {
    /// Counts the cuts of one run of the source. A reader that skips cuts prefers the numbers that
    /// are multiples of a high power of two, so that all readers have cuts in common.
    pub number: u64,
    /// A source lists all its topics. A view lists its own topic, and those of the source from
    /// which it is computed.
    pub ends: CutEnds,
}

impl Cut {
    /// The record's value.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut bytes = vec![VERSION];
        bytes.extend(self.number.to_be_bytes());
        for (topic_id, end) in &self.ends {
            bytes.extend(topic_id);
            bytes.extend(end.to_be_bytes());
        }
        bytes
    }

    /// Reads a record's value; `None` if it is malformed or of another version.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Cut> {
        let (number, entries) = bytes.strip_prefix(&[VERSION])?.split_first_chunk()?;
        let entry = |entry: &[u8]| {
            let (topic_id, end) = entry.split_first_chunk()?;
            Some((*topic_id, i64::from_be_bytes(end.try_into().ok()?))).filter(|(_, end)| *end >= 0)
        };

        let ends = entries.chunks(ENTRY_BYTES).map(entry).collect::<Option<_>>()?;
        Some(Cut { number: u64::from_be_bytes(*number), ends })
    }
}

/// The subject of a gap that is open at a cut. The topics that it concerns may then have rows of no
/// state of the database.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct CutGap {
    /// As in Connect's status, such as `table`. An unknown type concerns all tables.
    pub subject_type: String,
    /// The name of the table, topic or resource.
    pub subject: String,
}

impl CutGap {
    /// The name of the header.
    pub const HEADER: &str = "headwater.gap";

    /// The header's value: the type, a colon and the name.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        format!("{}:{}", self.subject_type, self.subject).into_bytes()
    }

    /// Reads a header's value. A malformed one gets an unknown type, and so is not overlooked.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> CutGap {
        let parts = std::str::from_utf8(bytes).ok().and_then(|text| text.split_once(':'));
        let (subject_type, subject) = parts.unwrap_or_default();
        CutGap { subject_type: subject_type.to_owned(), subject: subject.to_owned() }
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;

    #[test]
    fn version_1_is_stable() {
        let stored = b"\x01\0\0\0\0\0\0\0\x05aaaaaaaaaaaaaaaa\0\0\0\0\0\0\x01\x02\
                       bbbbbbbbbbbbbbbb\0\0\0\0\0\0\0\0";
        let cut = Cut { number: 5, ends: [([b'a'; 16], 258), ([b'b'; 16], 0)].into() };

        assert_eq!(cut.encode(), stored);
        assert_eq!(Cut::decode(stored), Some(cut));
        assert_eq!(Cut::decode(&[&[2], &stored[1..]].concat()), None);
    }

    #[test]
    fn the_header_of_a_gap_is_stable() {
        let (name, stored) = ("headwater.gap", b"table:public.a:b");
        let gap = CutGap { subject_type: "table".to_owned(), subject: "public.a:b".to_owned() };

        assert_eq!((CutGap::HEADER, &gap.encode()[..]), (name, &stored[..]));
        assert_eq!(CutGap::decode(stored), gap);
        for malformed in [&b""[..], b"table", b"table:\xff"] {
            assert_eq!(CutGap::decode(malformed).subject_type, "");
        }
    }

    #[test]
    fn a_value_is_read_only_if_it_ends_after_an_entry() {
        for seed in seeds(100) {
            let mut random = Random::new(seed);
            let entry = |index| ([index as u8; 16], random.below(1 << 30) as i64);
            let cut = Cut { number: seed, ends: (0..seed % 5).map(entry).collect() };
            let bytes = cut.encode();

            assert_eq!(Cut::decode(&bytes), Some(cut));
            for length in 0..bytes.len() {
                let is_whole = length.checked_sub(9).is_some_and(|rest| rest % ENTRY_BYTES == 0);
                assert_eq!(Cut::decode(&bytes[..length]).is_some(), is_whole, "seed {seed}");
            }
        }
    }
}
