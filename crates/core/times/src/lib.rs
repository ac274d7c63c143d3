//! Finds and orders the records of partitions by their timestamps, which can be in any order.
//!
//! **Invariants.** A [`TimeLookup`] never leaves out a record of its time range, whichever broker
//! responds. A [`Merge`] never reorders a partition.
//!
//! **Out of scope:** requests and reading. `headwater-log` has the timestamps of a segment.

mod lookup;
mod merge;

pub use lookup::TimeLookup;
pub use merge::Merge;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Direction {
    Forward,
    Backward,
}
