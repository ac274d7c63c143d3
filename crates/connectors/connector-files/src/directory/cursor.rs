//! How far a file has been read, and whether it is still the same file.

use std::fs::Metadata;
use std::io;
use std::os::unix::fs::MetadataExt;

use headwater_connector_api::{ConnectError, Fields, Result};

use super::content::Content;
use crate::checksum;

/// Above this size, the full comparison of a file that changes in place may be postponed. Otherwise
/// each append would reread the whole file.
const MAX_COMPARED_BYTES: u64 = 16 << 20;

/// A file's inode and modification time, which show whether it was written or replaced.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct FileStamp {
    inode: i64,
    modified_us: i64,
}

impl FileStamp {
    pub fn of(metadata: &Metadata) -> Self {
        let modified_us =
            metadata.mtime().wrapping_mul(1_000_000).wrapping_add(metadata.mtime_nsec() / 1000);
        Self { inode: metadata.ino().cast_signed(), modified_us }
    }
}

/// The byte position and line count at the start of a line in a file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Place {
    pub position: u64,
    /// The number of lines before the position, for error messages.
    pub lines: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Cursor {
    pub next: Place,
    /// The position of the last row read from the file, if that row had no line break and so may
    /// still grow.
    pub open_row: Option<Place>,
    /// The checksum of the first and last bytes read from the file. An offset that a user has set
    /// may have none.
    checksum: Option<u32>,
    /// The checksum of all bytes read from the file.
    digest: Option<u32>,
    stamp: FileStamp,
}

impl Cursor {
    pub fn from_offset(offset: &Fields) -> Result<Self> {
        let number = |name| offset.integer(name).unwrap_or(0);
        let place = |position, line| {
            Some(Place {
                position: offset.integer(position)?.try_into().ok()?,
                lines: number(line).unsigned_abs(),
            })
        };
        let invalid =
            || ConnectError::fatal("An offset needs the key 'position' with a number of bytes");
        Ok(Self {
            next: place("position", "line").ok_or_else(invalid)?,
            open_row: place("row_position", "row_line"),
            checksum: offset.integer("checksum").map(|checksum| checksum as u32),
            digest: offset.integer("digest").map(|digest| digest as u32),
            stamp: FileStamp { inode: number("inode"), modified_us: number("modified_us") },
        })
    }

    pub fn to_offset(self) -> Fields {
        let offset = Fields::new()
            .with("position", self.next.position)
            .with("line", self.next.lines)
            .with("checksum", self.checksum)
            .with("digest", self.digest)
            .with("inode", self.stamp.inode)
            .with("modified_us", self.stamp.modified_us);
        match self.open_row {
            Some(row) => offset.with("row_position", row.position).with("row_line", row.lines),
            None => offset,
        }
    }

    /// Whether [`Self::matches`] would read much of the file again.
    pub fn is_costly_to_compare(&self, metadata: &Metadata) -> bool {
        let stamp = FileStamp::of(metadata);
        self.next.position >= MAX_COMPARED_BYTES
            && stamp.inode == self.stamp.inode
            && stamp != self.stamp
    }

    /// Whether the file still starts with the bytes that were read earlier. With `postpones`, only
    /// the first and the last of them are compared.
    pub fn matches(
        &self,
        file: &Content,
        metadata: &Metadata,
        postpones: bool,
    ) -> io::Result<bool> {
        let position = self.next.position;
        if position > metadata.len()
            || self.checksum.is_some() && self.checksum != Some(checksum::of_ends(file, position)?)
        {
            return Ok(false);
        }
        match self.digest.filter(|_| FileStamp::of(metadata) != self.stamp && !postpones) {
            Some(digest) => Ok(checksum::extend(checksum::EMPTY, file, 0..position)? == digest),
            None => Ok(true),
        }
    }

    /// Returns this position with the file stamp of `earlier`, so that the comparison that was
    /// postponed stays due, also after a restart.
    pub fn still_to_compare(self, earlier: &Self) -> Self {
        Self { stamp: earlier.stamp, ..self }
    }

    /// Returns a read position at `next` in the file, with updated checksums. The current
    /// position's checksums must still match the file.
    pub fn moved(
        &self,
        next: Place,
        open_row: Option<Place>,
        file: &Content,
        metadata: &Metadata,
    ) -> io::Result<Self> {
        let digest = match self.digest.filter(|_| self.next.position <= next.position) {
            Some(digest) => checksum::extend(digest, file, self.next.position..next.position)?,
            None => checksum::extend(checksum::EMPTY, file, 0..next.position)?,
        };
        let checksum = Some(checksum::of_ends(file, next.position)?);
        Ok(Self { next, open_row, checksum, digest: Some(digest), stamp: FileStamp::of(metadata) })
    }
}
