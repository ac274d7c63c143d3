//! The text format of a log's segment manifest: a header, one line per segment, and a CRC-32C of
//! the preceding text.
//!
//! Each segment's line in the manifest has its base offset, size and largest timestamp, and the
//! length and CRC-32C of its transaction index.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use headwater_base::Offset;
use headwater_records::crc32c;

use crate::index::transaction::Checksum;
use crate::segment::expected::{Entry, Size};

const HEADER: &str = "headwater segment manifest 1\n";

/// The manifest's entry for each log segment, keyed by the segment's base offset.
pub(crate) type Entries = BTreeMap<Offset, Entry>;

pub(super) fn encode(entries: &Entries) -> String {
    let mut text = HEADER.to_owned();
    for (base, Entry { size, max_timestamp, transaction_index: Checksum { len, crc } }) in entries {
        let size = match size {
            Size::Active => "active".to_owned(),
            Size::Closed(bytes) => bytes.to_string(),
            Size::Incomplete => "incomplete".to_owned(),
        };
        writeln!(text, "{base} {size} {max_timestamp} {len} {crc}")
            .expect("writing to a string cannot fail");
    }
    format!("{text}crc {}\n", crc32c(text.as_bytes()))
}

/// Parses a manifest; `None` if it is damaged or has another version.
pub(super) fn decode(bytes: &[u8]) -> Option<Entries> {
    let (text, crc) = std::str::from_utf8(bytes).ok()?.strip_suffix('\n')?.rsplit_once("crc ")?;
    if crc.parse() != Ok(crc32c(text.as_bytes())) {
        return None;
    }
    text.strip_prefix(HEADER)?.lines().map(decode_line).collect()
}

fn decode_line(line: &str) -> Option<(Offset, Entry)> {
    let [base, size, max_timestamp, len, crc] = line.split(' ').collect::<Vec<_>>()[..] else {
        return None;
    };

    // Opening the log creates a file for each listed segment, so its offset must be a valid one.
    let base = base.parse().ok().filter(|base| (0..=i64::MAX / 2).contains(base))?;
    let size = match size {
        "active" => Size::Active,
        "incomplete" => Size::Incomplete,
        bytes => Size::Closed(bytes.parse().ok()?),
    };
    let transaction_index = Checksum { len: len.parse().ok()?, crc: crc.parse().ok()? };
    Some((
        Offset(base),
        Entry { size, max_timestamp: max_timestamp.parse().ok()?, transaction_index },
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    const VERSION_1: &str = "headwater segment manifest 1\n0 1500 1000 34 7\n20 incomplete -1 0 0\n\
                             40 active -1 0 0\n\
                             crc 1224998926\n";

    #[test]
    fn the_format_is_stable() {
        let transaction_index = Checksum { len: 34, crc: 7 };
        let entries = Entries::from([
            (Offset(0), Entry { size: Size::Closed(1500), max_timestamp: 1000, transaction_index }),
            (Offset(20), Entry::new(Size::Incomplete)),
            (Offset(40), Entry::new(Size::Active)),
        ]);
        assert_eq!(encode(&entries), VERSION_1);
        assert_eq!(decode(VERSION_1.as_bytes()), Some(entries));
    }

    #[test]
    fn a_base_offset_that_no_segment_can_have_is_rejected() {
        for base in [i64::MIN, -1, i64::MAX] {
            let entries = Entries::from([(Offset(base), Entry::new(Size::Active))]);
            assert_eq!(decode(encode(&entries).as_bytes()), None, "{base}");
        }
    }

    #[test]
    fn every_truncation_and_every_flipped_bit_is_rejected() {
        for bit in 0..8 * VERSION_1.len() {
            let mut bytes = VERSION_1.as_bytes().to_vec();
            assert_eq!(decode(&bytes[..bit / 8]), None);
            bytes[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(decode(&bytes), None, "bit {bit}");
        }
    }
}
