//! CSV. The rows do not depend on how the text is divided into chunks, they equal those of
//! `csv-core`, and a row that is written with quotes is read unchanged.
//!
//! An input is a byte each for the dialect, the chunk size and the row limit, and a text.

use csv_core::{ReadFieldResult, ReaderBuilder};
use headwater_csv::{Dialect, RowParser, RowState, declared_delimiter, split_row};

use super::Target;
use crate::fixtures;

pub const TARGET: Target =
    Target { name: "csv", seeds, check, max_heap_bytes: 4 << 20, is_text: false };

#[derive(Debug, Default, PartialEq)]
struct Parsed {
    rows: Vec<Vec<String>>,
    /// For each cell, whether it has quotes.
    quoted: Vec<bool>,
    is_too_long: bool,
}

fn seeds() -> Vec<Vec<u8>> {
    let files = fixtures::files("crates/core/import/testdata", ".csv");
    files.iter().map(|file| [&[0, 0, u8::MAX], &file[..]].concat()).collect()
}

fn check(input: &[u8]) {
    let [dialect, chunk_bytes, limit, text @ ..] = input else { return };
    let Ok(text) = str::from_utf8(text) else { return };
    let delimiter = [',', '\t', ' ', '§'][usize::from(dialect % 4)];
    let dialect = Dialect { delimiter, skips_spaces: dialect & 4 != 0 };
    let max_bytes = 16 * usize::from(*limit);
    let _ = declared_delimiter(text);

    let whole = parse(text, text.len(), dialect, max_bytes);
    assert_eq!(parse(text, 1 + usize::from(*chunk_bytes), dialect, max_bytes), whole);

    if delimiter.is_ascii() && !dialect.skips_spaces && !whole.is_too_long {
        assert_eq!(whole.rows, rows_of_csv_core(text.as_bytes(), delimiter as u8));
    }

    for row in whole.rows {
        let cells = row.iter().map(|cell| format!("\"{}\"", cell.replace('"', "\"\"")));
        let written = Vec::from_iter(cells).join(&delimiter.to_string());
        let read = split_row(&written, dialect).filter_map(|(_, cell)| cell.quoted);
        assert_eq!(Vec::from_iter(read), row);
    }
}

fn parse(mut text: &str, chunk_bytes: usize, dialect: Dialect, max_bytes: usize) -> Parsed {
    let mut parser = RowParser::new(dialect, max_bytes);
    let mut parsed = Parsed::default();
    let mut chunk = "";
    loop {
        match parser.parse(&mut chunk) {
            RowState::Incomplete if text.is_empty() => return parsed,
            RowState::Incomplete => {
                (chunk, text) = text.split_at(text.ceil_char_boundary(chunk_bytes));
            }
            RowState::Complete => {
                let row = Vec::from_iter(parser.cells().map(str::to_owned));
                parsed.quoted.extend((0..row.len()).map(|cell| parser.is_quoted(cell)));
                parsed.rows.push(row);
                parser.clear();
            }
            RowState::TooLong => return Parsed { is_too_long: true, ..parsed },
        }
    }
}

fn rows_of_csv_core(mut input: &[u8], delimiter: u8) -> Vec<Vec<String>> {
    let mut reader = ReaderBuilder::new().delimiter(delimiter).build();
    let mut buffer = vec![0; input.len()];
    let (mut rows, mut row) = (Vec::new(), Vec::new());
    while !input.is_empty() {
        let (result, read, written) = reader.read_field(input, &mut buffer);
        input = &input[read..];

        let ReadFieldResult::Field { record_end } = result else { break };
        row.push(String::from_utf8_lossy(&buffer[..written]).into_owned());
        rows.extend(record_end.then(|| std::mem::take(&mut row)));
    }
    rows
}
