//! A range of a segment that failed verification.

use std::fmt;
use std::ops::Range;

use headwater_base::Offset;

/// Bytes between two valid batches of a segment that cannot be served. It is kept in memory only: after a restart, a read or the
/// scrub finds it again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Damage {
    /// The segment's file, relative to the log directory.
    pub file: String,
    /// The damaged bytes.
    pub bytes: Range<u64>,
    /// The offsets between the valid batch before and the valid batch after. Empty if the bytes cannot have held a record.
    pub offsets: Range<Offset>,
    /// The check that failed first.
    pub cause: String,
}

impl fmt::Display for Damage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Damage { file, bytes, offsets, cause } = self;
        let (first, last) = (offsets.start, offsets.end + -1);
        write!(
            f,
            "{file}: offsets {first} to {last} (bytes {} to {}) are damaged: {cause}",
            bytes.start,
            bytes.end - 1
        )
    }
}
