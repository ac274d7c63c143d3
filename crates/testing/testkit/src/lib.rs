//! Test utilities for all crates. This crate has no dependencies, so every crate can use it as a
//! dev-dependency.

pub mod http;
mod ports;
mod random;
pub mod script;
mod temp_dir;
mod wait;

pub use ports::unused_address;
pub use random::{Random, seed_count, seeds};
pub use temp_dir::TempDir;
pub use wait::{eventually, wait_for, wait_until};
