//! The journal's file format. Integers are big-endian.
//!
//! ```text
//! file     header, padded to 4 KiB | block … | zeros, or blocks with an earlier salt
//! header   "headwater journal 1\n" | salt u64 | file size u32 | CRC-32C u32
//! block    salt u64 | position u32 | size of the entries u32 | entry … | CRC-32C u32
//! entry    name size u16 | name of the partition directory | release or append
//! release  0 u8
//! append   1 u8 | segment's base offset i64 | position in the segment u32 | size u32 | batches
//! ```
//!
//! Each block is synced before the next one is written. So only the last block can be torn, and an
//! invalid block before a valid one is damage. A new salt in the header invalidates all blocks.

use std::collections::BTreeMap;

use headwater_base::Offset;
use headwater_records::crc32c;

use crate::names::{FileKind, Folder, file_name, parse_folder_name};

const MAGIC: &[u8] = b"headwater journal 1\n";
/// The header has a page of its own, so that no write of a block can damage it.
pub(super) const HEADER_BYTES: usize = 4 << 10;
/// The bytes of a block other than its entries.
pub(super) const BLOCK_OVERHEAD: usize = 20;
const RELEASE: u8 = 0;
const APPEND: u8 = 1;

/// Consecutive batches of a segment. Everything before them in their log is durable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tail {
    /// The segment's base offset.
    pub base_offset: Offset,
    /// The position of the first batch in the segment's file.
    pub position: u32,
    pub batches: Vec<u8>,
}

impl Tail {
    /// The path of the segment's file, given its partition directory.
    #[must_use]
    pub fn path(&self, folder: &str) -> String {
        format!("{folder}/{}", file_name(self.base_offset, FileKind::Log))
    }

    fn is_followed_by(&self, next: &Tail) -> bool {
        self.base_offset == next.base_offset
            && self.position as usize + self.batches.len() == next.position as usize
    }
}

/// Why the records in a journal are lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum JournalLoss {
    #[error("the journal is missing")]
    Missing,
    #[error("the journal is damaged at byte {0}")]
    Damaged(usize),
}

pub(super) fn header(salt: u64, file_bytes: usize) -> Vec<u8> {
    let mut bytes = with_crc(&[MAGIC, &salt.to_be_bytes(), &(file_bytes as u32).to_be_bytes()]);
    bytes.resize(HEADER_BYTES, 0);
    bytes
}

pub(super) fn block(salt: u64, position: usize, entries: &[u8]) -> Vec<u8> {
    let (position, size) = (position as u32, entries.len() as u32);
    with_crc(&[&salt.to_be_bytes(), &position.to_be_bytes(), &size.to_be_bytes(), entries])
}

fn with_crc(parts: &[&[u8]]) -> Vec<u8> {
    let mut bytes = parts.concat();
    bytes.extend(crc32c(&bytes).to_be_bytes());
    bytes
}

/// The size of a block that has only the release of `folder`.
pub(super) fn release_block_bytes(folder: &str) -> usize {
    BLOCK_OVERHEAD + 3 + folder.len()
}

/// Encodes the append of `tail`, or a release for `None`.
pub(super) fn put_entry(entries: &mut Vec<u8>, folder: &str, tail: Option<&Tail>) {
    entries.extend((folder.len() as u16).to_be_bytes());
    entries.extend(folder.as_bytes());
    let Some(tail) = tail else { return entries.push(RELEASE) };

    entries.push(APPEND);
    entries.extend(tail.base_offset.0.to_be_bytes());
    entries.extend(tail.position.to_be_bytes());
    entries.extend((tail.batches.len() as u32).to_be_bytes());
    entries.extend(&tail.batches);
}

/// Parses a journal. Returns the batches that segments may lack, by partition directory.
///
/// # Errors
/// The file is truncated, or damaged before its last block.
pub fn parse(file: &[u8]) -> Result<BTreeMap<String, Tail>, JournalLoss> {
    let (salt, size) = read_header(file).ok_or(JournalLoss::Damaged(0))?;
    let file = file.get(..size).ok_or(JournalLoss::Damaged(file.len()))?;

    let mut tails = BTreeMap::new();
    let mut position = HEADER_BYTES;
    while let Some(entries) = read_block(file, position, salt) {
        apply_entries(entries, &mut tails).ok_or(JournalLoss::Damaged(position))?;
        position += BLOCK_OVERHEAD + entries.len();
    }

    let first_byte = salt.to_be_bytes()[0];
    if (position..size).any(|at| file[at] == first_byte && read_block(file, at, salt).is_some()) {
        return Err(JournalLoss::Damaged(position));
    }
    Ok(tails)
}

fn read_header(file: &[u8]) -> Option<(u64, usize)> {
    let mut rest = file.strip_prefix(MAGIC)?;
    let salt = u64::from_be_bytes(take(&mut rest)?);
    let size = take_size(&mut rest)?;
    has_crc(file, rest).then_some((salt, size))
}

fn read_block(file: &[u8], position: usize, salt: u64) -> Option<&[u8]> {
    let block = file.get(position..)?;
    let mut rest = block;
    if take(&mut rest)? != salt.to_be_bytes() || take_size(&mut rest)? != position {
        return None;
    }

    let size = take_size(&mut rest)?;
    let entries = rest.split_off(..size)?;
    has_crc(block, rest).then_some(entries)
}

/// Whether `rest`, a suffix of `bytes`, starts with the checksum of what precedes it.
fn has_crc(bytes: &[u8], rest: &[u8]) -> bool {
    rest.starts_with(&crc32c(&bytes[..bytes.len() - rest.len()]).to_be_bytes())
}

fn apply_entries(mut rest: &[u8], tails: &mut BTreeMap<String, Tail>) -> Option<()> {
    while !rest.is_empty() {
        let size = usize::from(u16::from_be_bytes(take(&mut rest)?));
        let folder = str::from_utf8(rest.split_off(..size)?).ok()?;
        if folder.contains('/') || !matches!(parse_folder_name(folder), Folder::Partition(_)) {
            return None;
        }

        match take(&mut rest)? {
            [RELEASE] => _ = tails.remove(folder),
            [APPEND] => {
                let next = take_tail(&mut rest)?;
                match tails.get_mut(folder) {
                    Some(tail) if tail.is_followed_by(&next) => tail.batches.extend(next.batches),
                    // The log's own sync covered the gap, and the earlier entries with it.
                    _ => _ = tails.insert(folder.to_owned(), next),
                }
            }
            _ => return None,
        }
    }
    Some(())
}

fn take_tail(rest: &mut &[u8]) -> Option<Tail> {
    let base_offset = Offset(i64::from_be_bytes(take(rest)?));
    let position = u32::from_be_bytes(take(rest)?);
    let size = take_size(rest)?;
    Some(Tail { base_offset, position, batches: rest.split_off(..size)?.to_vec() })
}

fn take_size(rest: &mut &[u8]) -> Option<usize> {
    Some(u32::from_be_bytes(take(rest)?) as usize)
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    rest.split_off(..N)?.try_into().ok()
}
