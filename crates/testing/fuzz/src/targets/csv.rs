//! CSV. The rows do not depend on how the text is divided into chunks, and a row that is written
//! with quotes is read unchanged, by `RowParser` and by `split_row`.
//!
//! An input is a byte each for the dialect, the chunk size and the row limit, and a text.

use headwater_csv::{
    Dialect, ParseError, ParsedCell, Quoting, RowParser, declared_delimiter, split_row,
};

use super::Target;
use crate::fixtures;

pub const TARGET: Target =
    Target { name: "csv", seeds, check, max_heap_bytes: 4 << 20, is_text: false };

fn seeds() -> Vec<Vec<u8>> {
    let files = fixtures::files("crates/core/import/testdata", ".csv");
    files.iter().map(|file| [&[0, 0, u8::MAX], &file[..]].concat()).collect()
}

fn check(input: &[u8]) {
    let [dialect, chunk_bytes, limit, text @ ..] = input else { return };
    let Ok(text) = str::from_utf8(text) else { return };
    let delimiter = [',', '\t', ' ', ';'][usize::from(dialect % 4)];
    let dialect = Dialect { delimiter, skips_spaces: dialect & 4 != 0 };
    let max_bytes = 16 * usize::from(*limit);
    let _ = declared_delimiter(text);

    let whole = parse(text, text.len(), dialect, max_bytes);
    assert_eq!(parse(text, 1 + usize::from(*chunk_bytes), dialect, max_bytes), whole);

    let (rows, _) = whole;
    let mut parser = RowParser::new(dialect, usize::MAX);
    for mut row in rows {
        let cells = row.iter().map(|cell| format!("\"{}\"", cell.text.replace('"', "\"\"")));
        let written = Vec::from_iter(cells).join(&delimiter.to_string());
        let split = split_row(&written, dialect).filter_map(|(_, cell)| cell.quoted);
        assert_eq!(Vec::from_iter(split), Vec::from_iter(row.iter().map(|cell| &*cell.text)));

        row.iter_mut().for_each(|cell| cell.quoting = Quoting::Quoted);
        assert_eq!(parser.parse(&mut (written + "\n").as_str()), Ok(Some(row)));
    }
}

/// The rows up to the end of the text, or up to an error.
fn parse(
    mut text: &str,
    chunk_bytes: usize,
    dialect: Dialect,
    max_bytes: usize,
) -> (Vec<Vec<ParsedCell>>, Option<ParseError>) {
    let mut parser = RowParser::new(dialect, max_bytes);
    let mut rows = Vec::new();
    let mut chunk = "";
    loop {
        match parser.parse(&mut chunk) {
            Ok(Some(row)) => rows.push(row),
            Ok(None) if text.is_empty() => return (rows, None),
            Ok(None) => (chunk, text) = text.split_at(text.ceil_char_boundary(chunk_bytes)),
            Err(error) => return (rows, Some(error)),
        }
    }
}
