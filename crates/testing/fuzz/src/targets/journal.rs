//! The journal of a log directory. It yields no more bytes than it has, and no path outside a
//! partition directory.
//!
//! An input is parsed as the entries of a valid block, and as the bytes after a valid header.

use headwater_log::journal::parse;
use headwater_records::crc32c;

use super::Target;

pub const TARGET: Target =
    Target { name: "journal", seeds, check, max_heap_bytes: 1 << 20, is_text: false };

const HEADER_BYTES: u32 = 4096;
const SALT: &[u8] = b"saltsalt";

fn seeds() -> Vec<Vec<u8>> {
    let append = b"\0\x03t-0\x01\0\0\0\0\0\0\0\x05\0\0\0\x10\0\0\0\x02ab";
    assert_eq!(parse(&file(&block(append))).map(|tails| tails.len()), Ok(1));
    vec![append.to_vec(), [append, &b"\0\x03t-0\0"[..]].concat(), block(append)]
}

fn with_crc(parts: &[&[u8]]) -> Vec<u8> {
    let mut bytes = parts.concat();
    bytes.extend(crc32c(&bytes).to_be_bytes());
    bytes
}

fn block(entries: &[u8]) -> Vec<u8> {
    with_crc(&[SALT, &HEADER_BYTES.to_be_bytes(), &(entries.len() as u32).to_be_bytes(), entries])
}

fn file(blocks: &[u8]) -> Vec<u8> {
    let size = HEADER_BYTES + blocks.len() as u32;
    let mut bytes = with_crc(&[b"headwater journal 1\n", SALT, &size.to_be_bytes()]);
    bytes.resize(HEADER_BYTES as usize, 0);
    bytes.extend(blocks);
    bytes
}

fn check(input: &[u8]) {
    for tails in [file(&block(input)), file(input)].iter().flat_map(|file| parse(file)) {
        assert!(tails.values().map(|tail| tail.batches.len()).sum::<usize>() <= input.len());
        for (folder, tail) in tails {
            assert!(folder != ".." && tail.path(&folder).matches('/').count() == 1);
        }
    }
}
