//! Scripted, table-driven and randomized tests of the transaction coordinator.
//! `UPDATE=1 cargo test -p headwater-transaction` rewrites the expected output.
#![allow(clippy::unwrap_used)]

mod chance;
mod scripts;
mod table;
mod world;
