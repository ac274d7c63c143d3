//! Tests of record batches: comparisons with Apache Kafka, and malformed input.

#![allow(clippy::unwrap_used, missing_docs)]

mod cases;
mod copies;
mod hostile;
mod memory;
mod old_formats;
mod random;
mod reference;
mod show;
