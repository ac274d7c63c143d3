//! Splits CSV lines into rows of cells. A quoted cell may span lines.

use headwater_csv::{
    DELIMITERS, Dialect, ParseError, ParsedCell, Quoting, RowParser, SPREADSHEET_DELIMITERS,
    declared_delimiter, most_frequent_delimiter,
};

use crate::table::{Notation, OTHER_DELIMITERS, Row, TableCell, is_blank_row};
use crate::{Error, ErrorKind, MAX_ITEM_BYTES};

pub(crate) struct Rows {
    pub dialect: Dialect,
    /// The line of the first row that has text after a closing quote.
    first_broken_row: Option<u64>,
    candidates: &'static [char],
    parser: RowParser,
    /// The line on which the unfinished row starts.
    first_line: Option<u64>,
    /// Whether the first row has one cell; `None` before that row.
    has_one_column: Option<bool>,
    /// Whether to skip the next line because it is Excel's delimiter declaration, such as `sep=;`.
    skips_line: bool,
    /// The lines of the header row, until it is complete. `None` if the file declares its
    /// delimiter.
    header: Option<String>,
}

/// If a file looks like CSV, returns the characters among which its delimiter is to be detected. A
/// file that `|` delimits does not count, because log files often have that character in every
/// line.
pub(crate) fn table_delimiters(text: &str) -> Option<&'static [char]> {
    let mut first_data_lines =
        text.split(['\r', '\n']).filter(|line| !line.trim().is_empty()).skip(1).take(2);
    match consistent_delimiter(text, DELIMITERS) {
        Some('|') => None,
        Some(_) => Some(DELIMITERS),
        None if first_data_lines.any(|line| line.contains('|')) => None,
        // The header may have more `|` in its column names than it has delimiters.
        None => consistent_delimiter(text, SPREADSHEET_DELIMITERS).map(|_| SPREADSHEET_DELIMITERS),
    }
}

/// The delimiter of the header row, if it splits the first rows into the same number of cells.
fn consistent_delimiter(text: &str, candidates: &'static [char]) -> Option<char> {
    let mut lines =
        text.split_inclusive(['\r', '\n']).skip_while(|line| line.trim().is_empty()).peekable();
    let mut rows = Rows::new(lines.peek()?, candidates);
    // Close an open quote at the end, so that such a file is refused as invalid CSV instead of
    // being imported as text lines.
    let widths: Vec<_> = lines
        .chain(["\""])
        .map_while(|line| rows.push(0, line).ok())
        .flatten()
        .filter(|(_, cells)| !is_blank_row(cells))
        .take(3)
        .map(|(_, cells)| cells.len())
        .collect();
    (widths.len() > 1 && widths[0] > 1 && widths.iter().all(|width| *width == widths[0]))
        .then_some(rows.dialect.delimiter)
}

impl Rows {
    /// Creates a CSV reader with the delimiter detected in `first_line`. That line must still be
    /// pushed like any other.
    pub fn new(first_line: &str, candidates: &'static [char]) -> Self {
        let declared = declared_delimiter(first_line);
        let delimiter = declared.unwrap_or_else(|| most_frequent_delimiter(first_line, candidates));
        let dialect = Dialect::of_header(first_line, delimiter);
        Self {
            dialect,
            first_broken_row: None,
            candidates,
            parser: RowParser::new(dialect, MAX_ITEM_BYTES),
            first_line: None,
            has_one_column: None,
            skips_line: declared.is_some(),
            header: declared.is_none().then(String::new),
        }
    }

    /// Parses the next line of CSV input. Returns the rows that this line completes, each with the
    /// number of the line on which it started. A blank line is a row only in a table of one column,
    /// where databases write NULL so.
    pub fn push(&mut self, number: u64, line: &str) -> Result<Vec<Row>, Error> {
        let first_line = self.first_line;
        let rows = self.parse(number, line)?;
        let Some(mut header) = self.header.take() else { return Ok(rows) };
        header.extend([line, missing_line_break(line)]);
        match (first_line, self.first_line) {
            (_, Some(_)) => self.header = Some(header),
            // A column name has a line break, so the first line may have had no delimiter. Detect
            // it again in the whole header row.
            (Some(first_line), None) => {
                *self = Self { header: None, ..Self::new(&header, self.candidates) };
                return self.parse(first_line, &header);
            }
            (None, None) => {}
        }
        Ok(rows)
    }

    fn parse(&mut self, number: u64, line: &str) -> Result<Vec<Row>, Error> {
        let mut rows = Vec::new();
        if std::mem::take(&mut self.skips_line) {
            return Ok(rows);
        }

        // The parser skips an empty line.
        let is_empty = self.first_line.is_none() && line.trim_matches(['\r', '\n']).is_empty();
        if is_empty && self.has_one_column == Some(true) {
            rows.push((number, vec![TableCell::default()]));
        }

        let mut rest = match missing_line_break(line) {
            "" => line,
            line_break => &[line, line_break].concat(),
        };
        while !rest.is_empty() {
            let first_line = self.first_line.take().unwrap_or(number);
            let parsed = self.parser.parse(&mut rest).map_err(|error| match error {
                ParseError::TooLong => ErrorKind::TooLong.at(first_line),
                ParseError::Delimiter => ErrorKind::WideDelimiter.at(first_line),
            });
            let Some(cells) = parsed? else {
                self.first_line = self.parser.is_in_row().then_some(first_line);
                break;
            };

            if cells.iter().any(|it| it.quoting == Quoting::Broken) {
                self.first_broken_row.get_or_insert(first_line);
            }
            let cells = Vec::from_iter(cells.into_iter().map(table_cell));
            let has_syntax =
                cells.len() > 1 || cells.iter().any(|it| it.notation == Notation::Quoted);
            if has_syntax || !is_blank_row(&cells) || self.has_one_column == Some(true) {
                self.has_one_column.get_or_insert(cells.len() == 1);
                rows.push((first_line, cells));
            }
        }
        Ok(rows)
    }

    /// Refuses a row that has text after a closing quote. `line` is the one that was pushed last.
    pub fn check_quotes(&self, number: u64, line: &str) -> Result<(), Error> {
        let Some(row) = self.first_broken_row else { return Ok(()) };
        let has_other_delimiter = line.contains(OTHER_DELIMITERS);
        let kind = if has_escaped_quote(line, self.dialect.delimiter) {
            ErrorKind::EscapedQuote
        } else if self.has_one_column == Some(true) && has_other_delimiter {
            ErrorKind::Title
        } else {
            ErrorKind::TextAfterQuote { last_line: number }
        };
        Err(kind.at(row))
    }

    pub fn finish(&self) -> Result<(), Error> {
        self.first_line.map_or(Ok(()), |line| Err(ErrorKind::UnclosedQuote.at(line)))
    }
}

fn table_cell(ParsedCell { text, quoting }: ParsedCell) -> TableCell {
    let notation = if quoting == Quoting::Bare { Notation::Bare } else { Notation::Quoted };
    TableCell { text, notation }
}

/// Whether a line has a quote that only a backslash escapes. In CSV, a quote after a backslash is
/// doubled or ends its cell.
pub(crate) fn has_escaped_quote(line: &str, delimiter: char) -> bool {
    let is_text = |rest: &str| {
        rest.trim_start_matches(' ')
            .starts_with(|next| !['"', '\r', '\n', delimiter].contains(&next))
    };
    line.contains('\\') && line.split("\\\"").skip(1).any(is_text)
}

fn missing_line_break(line: &str) -> &'static str {
    if line.ends_with(['\r', '\n']) { "" } else { "\n" }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_table(text: &str) -> bool {
        table_delimiters(text).is_some()
    }

    #[test]
    fn vertical_bars_in_column_names_are_not_the_delimiter() {
        let mut importer = crate::Importer::of_file(crate::Options::default(), b"id,a|b|c\n1,x\n");
        let value =
            importer.next_record().expect("the file is valid").and_then(|record| record.value);
        assert_eq!(value.as_deref(), Some(&br#"{"id":"1","a|b|c":"x"}"#[..]));
        assert!(!is_table("12:00:00,1|INFO|up\n12:00:01,2|INFO|down\n"));
        assert!(!is_table("12:00:00,1|INFO|up\n12:00:01,2|WARN|disk|full\n"));
        assert!(!is_table("id|Name, first|city\n1|Doe, J|Rome\n2|Roe, K\n"));
        assert!(!is_table("id|Name, first|city\n2|Roe, K\n1|Doe, J|Rome\n"));
    }

    #[test]
    fn column_names_may_have_line_breaks_with_any_delimiter() {
        for delimiter in [",", ";", "\t"] {
            let text = "\"first\nname\";\"net\nprice\";id\na;1;2\n".replace(';', delimiter);
            assert!(is_table(&text), "{text}");
            let mut rows = Rows::new("\"first\n", DELIMITERS);
            let lines = (1..).zip(text.split_inclusive('\n'));
            let found =
                lines.flat_map(|(number, line)| rows.push(number, line).expect("the row is short"));
            let found = Vec::from_iter(found.map(|(number, cells)| {
                format!(
                    "{number}: {}",
                    Vec::from_iter(cells.into_iter().map(|it| it.text)).join("/")
                )
            }));
            assert_eq!(found, ["1: first\nname/net\nprice/id", "4: a/1/2"]);
        }
    }

    #[test]
    fn a_table_with_an_unclosed_quote_is_still_a_table() {
        assert!(is_table("id,price,name\n1,2,\"a\n2,3,b"));
        assert!(!is_table("Hello, world\n\"Welcome"));
    }
}
