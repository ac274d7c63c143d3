//! The reasons why a row of a CSV or JSON Lines file is invalid.

use headwater_connect_data::ConnectError;

const JSON_HINT: &str = "JSON Lines has one complete object on each line";

/// An invalid row. The reader adds the file name and the line number.
#[derive(Debug, thiserror::Error)]
pub(super) enum RowError {
    #[error("a quote is not closed before the end of the file in line {last_line}")]
    UnclosedQuote { last_line: u64 },
    #[error(
        "the row, which ends in line {last_line}, has text after a closing quote; close any open \
         quote, or put the whole cell in quotes and double those inside it"
    )]
    TextAfterQuote { last_line: u64 },
    #[error(
        "the header row has one column, but line {line} has a separator; set skip.lines if that \
         row is a title, or csv.separator if the table has one column"
    )]
    Title { line: u64 },
    #[error("the header row has more than {limit} columns")]
    TooManyColumns { limit: usize },
    #[error("the header row has the column {name} twice")]
    DuplicateColumn { name: String },
    #[error(
        "the row has {cells} cells, but the header row in line {header_line} has {columns}; \
         set skip.lines if that line is a title"
    )]
    TooFewCells { cells: usize, columns: usize, header_line: u64 },
    #[error(
        "the row has {cells} cells, but the header row in line {header_line} has {columns}; \
         set skip.lines if that line is a title, and quote cells that contain the separator"
    )]
    TooManyCells { cells: usize, columns: usize, header_line: u64 },
    #[error("there is no field {name} (key.field)")]
    MissingKeyField { name: String },
    #[error("the number {number:.40} does not fit into 64 bits; write it as a string")]
    InexactNumber { number: String },
    #[error("it is not an object; {JSON_HINT}")]
    NotAnObject,
    /// Each line is parsed separately, so the line number in `serde_json`'s text is always 1, and
    /// is removed.
    #[error("{}; {JSON_HINT}", .cause.message().replace("line 1 column", "column"))]
    InvalidJson { cause: ConnectError },
}
