//! Test utilities for all crates. This crate has no dependencies, so every crate can use it as a
//! dev-dependency.

mod cpu;
pub mod http;
mod kafka;
mod ports;
mod random;
pub mod script;
mod signals;
mod temp_dir;
mod wait;

pub use cpu::CpuTimer;
pub use kafka::{kafka_jars, kafka_jars_of};
pub use ports::{test_host, unused_address, unused_host};
pub use random::{Random, seed_count, seeds};
pub use signals::kill_command;
pub use temp_dir::TempDir;
pub use wait::{eventually, wait_for, wait_until};
