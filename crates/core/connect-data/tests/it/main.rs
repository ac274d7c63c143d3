//! Integration tests of the Connect data crate through its public API.

#![allow(clippy::unwrap_used)]

mod differences;
mod nulls;
mod recorded;
mod seeded;
mod settings;
mod templates;
mod typed_settings;
