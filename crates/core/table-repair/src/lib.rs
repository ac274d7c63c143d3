//! The rules by which Connect compares a database table with its topic, and repairs the topic.
//!
//! All rules concern one key. A [`KeyState`] replays the key's records, and its [`Verdict`] says
//! whether the result equals the table's row. A [`Policy`] then decides on the key's
//! [`Correction`], and counts in a [`Tally`] what it leaves as it is.
//!
//! **Invariants.**
//! - A key with a *recent* record, which may be newer than the scan of its table, never differs and
//!   gets no correction.
//! - A value that no record has never counts as equal.
//! - A row leaves a topic only if the gap may have lost deletes, and no operator has chosen to keep
//!   such rows.
//!
//! **Out of scope:** reading tables and topics, the digests of values, sorting keys, and writing
//! events. `headwater-connect` does these in `task/verification`.

mod correction;
mod record;
mod verdict;

pub use correction::{Correction, Limits, Policy, Tally};
pub use record::{Columns, NULL, RecordPosition, RowImages, Spooled, UNAVAILABLE, Writer};
pub use verdict::{Absence, Destination, History, KeyState, Mismatch, Omission, Verdict};
