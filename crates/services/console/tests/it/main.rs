//! The console's API over HTTP, in front of a broker in this process.
#![allow(clippy::unwrap_used)]

mod administration;
mod dead_letters;
mod formats;
mod groups;
mod limits;
mod lossless;
mod platform;
mod records;
mod security;
mod support;
