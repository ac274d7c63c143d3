//! Batches of columns, and the loops over their rows from which a SELECT is made (decision 182).
//!
//! | Path | Job |
//! | --- | --- |
//! | `datum.rs` | one value, its order and its sort key |
//! | `column.rs`, `builder.rs`, `batch.rs` | columns in Arrow's buffers, and batches of them |
//! | `chunk.rs` | the bytes of a column in a file |
//! | `numbers.rs`, `texts.rs`, `truths.rs` | the kernels of expressions |
//! | `keys.rs` | gives each distinct key a number |
//! | `join.rs`, `aggregates.rs`, `sort.rs` | the state of joins, groups and sorts |
//! | `space.rs` | the memory and the temporary file of a query |
//!
//! **Invariants.** A kernel has no errors. It returns `None` for operands that it does not know,
//! and wherever SQL may raise an error, so that its caller evaluates those rows one by one. Equal
//! values have equal keys, whatever the [`Kind`] of their columns. No result depends on the order
//! of a hash table.
//!
//! The crate knows no SQL types, expressions or plans, and has neither threads nor files.

mod aggregates;
mod batch;
mod builder;
mod chunk;
mod column;
mod datum;
mod join;
mod keys;
pub mod numbers;
mod sort;
mod space;
pub mod texts;
mod truths;

pub use aggregates::{Counts, DoubleSums, Extremes, Sums};
pub use batch::{Batch, BatchBuilder};
pub use builder::Builder;
pub use column::Column;
pub use datum::{Datum, Kind, write_decimal_key, write_time_key};
pub use join::{JoinBuilder, JoinTable, KeptRows, Pairs, Probe};
pub use keys::{KeyFilter, KeyTable};
pub use sort::{Numbering, SortKey, Sorted, Sorter, sorted_rows};
pub use space::{Memory, Reservation, Space, SpillFile};
pub use truths::{Comparison, Truths};

/// The most rows that an operator takes at a time. Some columns of them fit into a core's cache.
pub const BATCH_ROWS: usize = 8_192;

/// In a list of rows or of keys, the place of one that does not exist.
pub const ABSENT: u32 = u32::MAX;

pub type Result<T, E = Error> = std::result::Result<T, E>;

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("the query needs more than its {0} bytes of memory")]
    OutOfMemory(usize),
    #[error(transparent)]
    Spill(#[from] std::io::Error),
}
