//! A range of a segment that failed verification.

use std::fmt;
use std::ops::Range;

use headwater_base::Offset;
use headwater_records::BatchHeader;

/// The timestamp of the empty batches that replace lost records. Without a timestamp, retention
/// would measure the segment's age from the time of the repair.
pub(crate) const LOSS_TIMESTAMP: i64 = 0;

/// Whether a batch stands for records whose loss an operator has accepted.
#[must_use]
pub fn is_accepted_loss(header: &BatchHeader) -> bool {
    header.record_count == 0 && header.max_timestamp == LOSS_TIMESTAMP && !header.has_producer_id()
}

/// A corrupt or missing range between two valid batches of a segment, which cannot be served.
/// Damage is recorded only in memory. After a restart, a read or the background scrub finds
/// corruption again, and missing batches are found when the log is opened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Damage {
    /// The segment's file, relative to the log directory.
    pub file: String,
    /// The damaged byte range of the segment file. If batches are missing instead of corrupt, it is
    /// an empty range at the end of the file.
    pub bytes: Range<u64>,
    /// The offsets lost between the valid batches on either side of the damage. Empty if the
    /// damaged bytes cannot have held a record.
    pub offsets: Range<Offset>,
    /// The first verification check that the damaged bytes failed.
    pub cause: String,
}

impl Damage {
    /// Whether the batches are missing, because the segment file ends before their offsets.
    #[must_use]
    pub fn is_missing(&self) -> bool {
        self.bytes.is_empty()
    }
}

impl fmt::Display for Damage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Damage { file, bytes, offsets, cause } = self;
        let first = offsets.start;
        let last = offsets.end + -1;
        if self.is_missing() {
            return write!(f, "{file}: offsets {first} to {last} are missing: {cause}");
        }
        write!(
            f,
            "{file}: offsets {first} to {last} (bytes {} to {}) are damaged: {cause}",
            bytes.start,
            bytes.end - 1
        )
    }
}
