//! What the tests of all crates share. It depends on nothing, so every crate can have it as a dev-dependency.

mod random;
pub mod script;

pub use random::{Random, seed_count, seeds};
