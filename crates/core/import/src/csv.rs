//! Splits CSV lines into rows of cells. A quoted cell may span lines.

use crate::{Error, ErrorKind, MAX_ITEM_BYTES, RowParser, RowState, declared_delimiter, detect_delimiter};

pub(crate) struct Rows {
    pub delimiter: u8,
    parser: RowParser,
    /// The line on which the unfinished row starts.
    first_line: Option<u64>,
    /// Whether to skip the next line because it is Excel's delimiter declaration, such as `sep=;`.
    skips_line: bool,
}

/// Whether the text looks like CSV: its first rows have the same number of cells. `|` is not accepted as the delimiter, because log files
/// often have it in every line.
pub(crate) fn is_table(text: &str) -> bool {
    let mut lines = text.split_inclusive(['\r', '\n']).skip_while(|line| line.trim().is_empty()).peekable();
    let Some(mut rows) = lines.peek().map(|first| Rows::new(first)).filter(|rows| rows.delimiter != b'|')
    else {
        return false;
    };
    let widths: Vec<_> = lines
        .map_while(|line| rows.push(0, line).ok())
        .flatten()
        .take(3)
        .map(|(_, cells)| cells.len())
        .collect();
    widths.len() > 1 && widths[0] > 1 && widths.iter().all(|width| *width == widths[0])
}

impl Rows {
    /// Creates a CSV reader with the delimiter detected in `first_line`. That line must still be pushed like any other.
    pub fn new(first_line: &str) -> Self {
        let declared = declared_delimiter(first_line);
        let delimiter = declared.unwrap_or_else(|| detect_delimiter(first_line));
        // If the header row has a space after each delimiter, strip the spaces after delimiters in all rows.
        let mut later_names = first_line.split(char::from(delimiter)).skip(1).peekable();
        let skips_spaces = later_names.peek().is_some() && later_names.all(|name| name.starts_with(' '));
        let parser = RowParser::new(delimiter, MAX_ITEM_BYTES).skip_spaces(skips_spaces);
        Self { delimiter, parser, first_line: None, skips_line: declared.is_some() }
    }

    /// Parses the next line of CSV input. Returns the non-blank rows that this line completes, each with the number of the line on which
    /// it started.
    pub fn push(&mut self, number: u64, line: &str) -> Result<Vec<(u64, Vec<String>)>, Error> {
        let mut rows = Vec::new();
        if std::mem::take(&mut self.skips_line) {
            return Ok(rows);
        }
        let line = [line, if line.ends_with(['\r', '\n']) { "" } else { "\n" }].concat();
        let mut rest = line.as_str();
        while !rest.is_empty() {
            let first_line = self.first_line.take().unwrap_or(number);
            match self.parser.parse(&mut rest) {
                RowState::Complete => {
                    if self.parser.cells().any(|cell| !cell.trim().is_empty()) {
                        rows.push((first_line, self.parser.cells().map(str::to_owned).collect()));
                    }
                    self.parser.clear();
                }
                RowState::Incomplete => self.first_line = self.parser.has_text().then_some(first_line),
                RowState::TooLong => return Err(ErrorKind::TooLong.at(first_line)),
            }
        }
        Ok(rows)
    }

    pub fn finish(&self) -> Result<(), Error> {
        self.first_line.map_or(Ok(()), |line| Err(ErrorKind::UnclosedQuote.at(line)))
    }
}
