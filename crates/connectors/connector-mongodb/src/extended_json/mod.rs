//! Converts between BSON and JSON text. The output is identical to that of MongoDB's Java driver,
//! and the input may use the MongoDB shell syntax that the driver accepts.
//!
//! The `bson` crate's JSON conversion is not used, because it lacks the legacy `STRICT` mode, and
//! formats spacing, escapes and doubles differently from the Java driver.

mod read;
#[cfg(test)]
mod tests;
mod write;

pub use read::{MAX_DEPTH, parse, parse_date, parse_document, parse_documents};
pub use write::{Mode, Style};
