//! What a comparison keeps of a row and of a record: digests instead of values.

use serde::{Deserialize, Serialize};

/// The digest of NULL.
pub const NULL: u64 = 0;
/// The digest of a marker that stands for an unchanged or masked value.
pub const UNAVAILABLE: u64 = 1;

/// The digests of a row's values, each with the index of its column's name.
pub type Columns = Vec<(usize, u64)>;

/// What a record says about its origin.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum Writer {
    /// It does not name the connector and the table.
    #[default]
    Unknown,
    /// It names them, and has no run id.
    Named,
    /// It names them, and has the run id with this digest. A task has a new one at each start.
    Run(u64),
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RecordPosition {
    pub partition: usize,
    pub offset: i64,
    pub timestamp_ms: i64,
    pub is_recent: bool,
    pub key_digest: u64,
    /// Whether a repair wrote the record after the sinks had passed the key's records in other
    /// partitions.
    pub supersedes: bool,
    pub writer: Writer,
    /// The record's row, if the repair of a gap has kept it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spooled: Option<Spooled>,
    /// The bytes of the record's key, if the repair of former keys has kept them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_bytes: Option<Spooled>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_tombstone: bool,
    /// Whether the record is a create or a read event that follows the gap which is being repaired.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub adds_row: bool,
    /// For the repair of a gap. An event from long before the gap has no `before` here.
    #[serde(default, skip_serializing_if = "RowImages::is_empty")]
    pub images: RowImages,
}

impl RecordPosition {
    #[must_use]
    pub fn is_before(self, other: Self) -> bool {
        if self.partition == other.partition {
            self.offset < other.offset
        } else {
            self.timestamp_ms < other.timestamp_ms
        }
    }
}

/// Where a value is in a repair's temporary file. Values sort in the order in which they were added.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Spooled {
    pub position: u64,
    pub bytes: usize,
}

/// The digests of an event's `before` and `after`, without the key's columns.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RowImages {
    /// `None` also if it has only the key, as under PostgreSQL's default replica identity.
    pub before: Option<u64>,
    pub after: Option<u64>,
}

impl RowImages {
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Whether the event subtracts another row than the key's previous event has added.
    #[must_use]
    pub fn contradicts(self, previous: Self) -> bool {
        self.before.is_some() && self.before != previous.after
    }
}
