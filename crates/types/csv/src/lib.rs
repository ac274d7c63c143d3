//! Splits CSV into rows and cells, and detects its delimiter.
//!
//! [`RowParser`] finds the rows of a file with `csv-core`, and reports the quotes of each cell.
//! [`split_row`] splits a text that is known to be one row, without copying it. It serves ksqlDB's
//! format `DELIMITED`, whose delimiter can be any character, while `csv-core` takes one byte. Both
//! use the quoting rules of RFC 4180, and a test compares them on generated input.
//!
//! **Out of scope:** encodings, header rows and the types of cells.

mod cell;
mod delimiter;
mod row_parser;

pub use cell::{CellParts, Dialect, split_row};
pub use delimiter::{
    DELIMITERS, MAX_TITLE_ROWS, SPREADSHEET_DELIMITERS, declared_delimiter, first_used_delimiter,
    most_frequent_delimiter,
};
pub use row_parser::{ParseError, ParsedCell, Quoting, RowParser};
