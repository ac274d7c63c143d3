//! BSON as JSON text, byte for byte as MongoDB's Java driver writes it, and with the shell syntax that it reads.
//!
//! The `bson` crate's own conversion has neither the legacy `STRICT` mode, nor Java's spacing, escapes and doubles.

mod read;
#[cfg(test)]
mod tests;
mod write;

pub use read::{MAX_DEPTH, parse, parse_date, parse_document, parse_documents};
pub use write::{Mode, Style};
