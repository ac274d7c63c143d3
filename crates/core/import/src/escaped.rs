//! Splits the text format of PostgreSQL's `COPY` and of MySQL into rows. Tabs separate the cells, a
//! backslash escapes the next character, `\N` is NULL, and quotes have no meaning.

use crate::table::{Notation, Row, TableCell};
use crate::{Error, ErrorKind, MAX_ITEM_BYTES};

#[derive(Default)]
pub(crate) struct EscapedRows {
    /// The first line number and the text of a row that continues on the next line.
    unfinished: Option<(u64, String)>,
    header: Option<Header>,
}

/// What the header row shows of the file's layout.
#[derive(Clone, Copy)]
struct Header {
    /// Otherwise a carriage return at the end of a row is data, which MySQL does not escape.
    ends_with_crlf: bool,
    /// If so, an empty line is a row with an empty string.
    has_one_column: bool,
}

impl EscapedRows {
    /// Adds a line, and returns the row that it completes.
    pub fn push(&mut self, number: u64, line: &str) -> Result<Option<Row>, Error> {
        let (first_line, mut text) = self.unfinished.take().unwrap_or((number, String::new()));
        text.push_str(line);
        if text.len() > MAX_ITEM_BYTES {
            return Err(ErrorKind::TooLong.at(first_line));
        }

        // MySQL's `INTO OUTFILE` puts a backslash before a real line break.
        let content = line.strip_suffix('\n').unwrap_or_default();
        if (content.len() - content.trim_end_matches('\\').len()) % 2 == 1 {
            self.unfinished = Some((first_line, text));
            return Ok(None);
        }

        let text = text.strip_suffix('\n').unwrap_or(&text);
        if self.header.is_none() && matches!(text, "" | "\r") {
            return Ok(None);
        }

        let header = *self.header.get_or_insert_with(|| Header {
            ends_with_crlf: text.ends_with('\r'),
            has_one_column: !text.contains('\t'),
        });
        let text = text.strip_suffix('\r').filter(|_| header.ends_with_crlf).unwrap_or(text);
        if text.matches('\t').count() > MAX_ITEM_BYTES / size_of::<TableCell>() {
            return Err(ErrorKind::TooLong.at(first_line));
        }
        Ok((!text.is_empty() || header.has_one_column).then(|| (first_line, cells(text))))
    }

    pub fn finish(&mut self) -> Option<Row> {
        self.unfinished.take().map(|(first_line, text)| (first_line, cells(&text)))
    }
}

fn cells(row: &str) -> Vec<TableCell> {
    let mut cells = Vec::new();
    let mut rest = Some(row);
    while let Some(text) = rest {
        let (cell, length) = first_cell(text);
        cells.push(cell);
        rest = text[length..].strip_prefix('\t');
    }
    cells
}

/// The first cell of `text`, and its length before unescaping.
fn first_cell(text: &str) -> (TableCell, usize) {
    let mut unescaped = String::new();
    let mut length = text.len();
    let mut characters = text.char_indices();

    while let Some((at, character)) = characters.next() {
        match character {
            '\t' => {
                length = at;
                break;
            }
            '\\' => unescaped.push(characters.next().map_or('\\', |(_, next)| unescape(next))),
            _ => unescaped.push(character),
        }
    }

    let notation = match &text[..length] {
        "\\N" => Notation::Null,
        // `mysql --batch` writes NULL and the string 'NULL' alike.
        "NULL" => Notation::Bare,
        _ => Notation::Quoted,
    };
    (TableCell { text: unescaped, notation }, length)
}

fn unescape(character: char) -> char {
    match character {
        '0' => '\0',
        'b' => '\x08',
        'f' => '\x0c',
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        'v' => '\x0b',
        other => other,
    }
}
