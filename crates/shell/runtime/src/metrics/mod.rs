//! What parts of a node count with: numbers and histograms that cost next to nothing to raise.

mod counter;
mod histogram;
pub mod text;

pub use counter::Counter;
pub use histogram::{Distribution, Histogram};
