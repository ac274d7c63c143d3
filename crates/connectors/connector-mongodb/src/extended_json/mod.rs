//! BSON as JSON text, byte for byte as MongoDB's Java driver writes it, and with the shell syntax that it reads.
//!
//! The `bson` crate's JSON conversion is not used, because it lacks the legacy `STRICT` mode, and formats spacing, escapes and doubles
//! differently from the Java driver.

mod read;
#[cfg(test)]
mod tests;
mod write;

pub use read::{MAX_DEPTH, parse, parse_date, parse_document, parse_documents};
pub use write::{Mode, Style};
