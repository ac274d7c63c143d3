//! Tests through the public API.

#![allow(clippy::unwrap_used)]

mod differences;
mod recorded;
mod seeded;
mod settings;
mod typed_settings;
