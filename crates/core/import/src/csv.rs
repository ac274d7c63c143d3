//! Splits CSV lines into rows of cells. A quoted cell may span lines.

use crate::{Error, ErrorKind, MAX_ITEM_BYTES, RowParser, RowState, declared_delimiter, detect_delimiter};

pub(crate) struct Rows {
    pub delimiter: u8,
    parser: RowParser,
    /// The line on which the unfinished row starts.
    first_line: Option<u64>,
    /// Whether to skip the next line because it is Excel's delimiter declaration, such as `sep=;`.
    skips_line: bool,
    /// The lines of the header row, until it is complete. `None` if the file declares its delimiter.
    header: Option<String>,
}

/// Whether the text looks like CSV: its first rows have the same number of cells. `|` is not accepted as the delimiter, because log files
/// often have it in every line.
pub(crate) fn is_table(text: &str) -> bool {
    let mut lines = text.split_inclusive(['\r', '\n']).skip_while(|line| line.trim().is_empty()).peekable();
    let Some(mut rows) = lines.peek().map(|first| Rows::new(first)).filter(|rows| rows.delimiter != b'|')
    else {
        return false;
    };
    // Close an open quote at the end, so that such a file is refused as invalid CSV instead of being imported as text lines.
    let widths: Vec<_> = lines
        .chain(["\""])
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
        Self {
            delimiter,
            parser,
            first_line: None,
            skips_line: declared.is_some(),
            header: declared.is_none().then(String::new),
        }
    }

    /// Parses the next line of CSV input. Returns the non-blank rows that this line completes, each with the number of the line on which
    /// it started.
    pub fn push(&mut self, number: u64, line: &str) -> Result<Vec<(u64, Vec<String>)>, Error> {
        let first_line = self.first_line;
        let rows = self.parse(number, line)?;
        let Some(mut header) = self.header.take() else { return Ok(rows) };
        header.extend([line, missing_line_break(line)]);
        match (first_line, self.first_line) {
            (_, Some(_)) => self.header = Some(header),
            // A column name has a line break, so the first line may have had no delimiter. Detect it again in the whole header row.
            (Some(first_line), None) => {
                *self = Self { header: None, ..Self::new(&header) };
                return self.parse(first_line, &header);
            }
            (None, None) => {}
        }
        Ok(rows)
    }

    fn parse(&mut self, number: u64, line: &str) -> Result<Vec<(u64, Vec<String>)>, Error> {
        let mut rows = Vec::new();
        if std::mem::take(&mut self.skips_line) {
            return Ok(rows);
        }
        let line = [line, missing_line_break(line)].concat();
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

fn missing_line_break(line: &str) -> &'static str {
    if line.ends_with(['\r', '\n']) { "" } else { "\n" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn column_names_may_have_line_breaks_with_any_delimiter() {
        for delimiter in [",", ";", "\t"] {
            let text = "\"first\nname\";\"net\nprice\";id\na;1;2\n".replace(';', delimiter);
            assert!(is_table(&text), "{text}");
            let mut rows = Rows::new("\"first\n");
            let lines = (1..).zip(text.split_inclusive('\n'));
            let found = lines.flat_map(|(number, line)| rows.push(number, line).expect("the row is short"));
            let found = Vec::from_iter(found.map(|(number, cells)| format!("{number}: {}", cells.join("/"))));
            assert_eq!(found, ["1: first\nname/net\nprice/id", "4: a/1/2"]);
        }
    }

    #[test]
    fn a_table_with_an_unclosed_quote_is_still_a_table() {
        assert!(is_table("id,price,name\n1,2,\"a\n2,3,b"));
        assert!(!is_table("Hello, world\n\"Welcome"));
    }
}
