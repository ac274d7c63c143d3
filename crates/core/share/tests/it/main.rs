//! Scripted and randomized tests of a share partition with a simulated log and share coordinator.
//! `UPDATE=1 cargo test -p headwater-share` rewrites the scripts' expected output.
#![allow(clippy::unwrap_used)]

mod coordinator;
mod model;
mod scripts;
mod world;
