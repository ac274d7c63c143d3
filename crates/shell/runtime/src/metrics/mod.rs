//! Low-overhead counters and histograms.

mod counter;
mod histogram;
pub mod text;

pub use counter::Counter;
pub use histogram::{Distribution, Histogram};
