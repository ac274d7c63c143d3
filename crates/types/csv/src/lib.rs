//! Splits CSV into rows and cells, and detects its delimiter.
//!
//! [`RowParser`] finds the rows in a stream of text. [`split_row`] splits a text that is known to
//! be one row, without copying it. Both use the quoting rules of RFC 4180.
//!
//! `csv-core` cannot replace this crate: SQL's delimiter can be any character, and SQL must refuse
//! text after a closing quote, which that library does not report. A test compares both parsers on
//! generated input.
//!
//! **Out of scope:** encodings, header rows and the types of cells.

mod cell;
mod delimiter;
mod row_parser;

pub use cell::{CellParts, Dialect, split_row};
pub use delimiter::{
    DELIMITERS, SPREADSHEET_DELIMITERS, declared_delimiter, first_used_delimiter,
    most_frequent_delimiter,
};
pub use row_parser::{RowParser, RowState};
