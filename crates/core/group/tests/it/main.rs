//! Scripted and randomized tests of the group coordinator. `UPDATE=1 cargo test -p headwater-group`
//! rewrites the expected output.
#![allow(clippy::unwrap_used)]

mod asked;
mod assignors;
mod chance;
mod consumer;
mod consumer_randomized;
mod expressions;
mod scripts;
mod size;
mod streams;
mod world;
