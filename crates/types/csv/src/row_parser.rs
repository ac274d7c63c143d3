//! Finds the rows in a stream of CSV text, with `csv-core`.

use csv_core::{ReadFieldResult, Reader, ReaderBuilder};

use crate::cell::Dialect;

/// Collects rows from pieces of text. A quoted cell may span lines. Empty lines are skipped, and so
/// is a byte order mark before any row, because concatenated files have several.
pub struct RowParser {
    reader: Reader,
    dialect: Dialect,
    max_bytes: usize,
    cells: Vec<ParsedCell>,
    /// The memory that `cells` takes.
    row_bytes: usize,
    /// The unfinished cell as it is written, and as it is read.
    written: String,
    text: Vec<u8>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParsedCell {
    pub text: String,
    pub quoting: Quoting,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Quoting {
    /// Databases write NULL so, and an empty string with quotes.
    Bare,
    Quoted,
    /// Text follows the closing quote. The quotes were data, or one is missing, so the cell may
    /// have swallowed other cells and rows.
    Broken,
}

/// Why no further row can be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ParseError {
    /// The row exceeds the memory limit.
    TooLong,
    /// The delimiter is not an ASCII character.
    Delimiter,
}

impl RowParser {
    pub fn new(dialect: Dialect, max_bytes: usize) -> Self {
        Self {
            reader: ReaderBuilder::new().delimiter(dialect.delimiter as u8).build(),
            dialect,
            max_bytes,
            cells: Vec::new(),
            row_bytes: 0,
            written: String::new(),
            text: Vec::new(),
        }
    }

    /// Consumes `input` up to the line break that ends a row, and returns that row.
    pub fn parse(&mut self, input: &mut &str) -> Result<Option<Vec<ParsedCell>>, ParseError> {
        if !self.dialect.delimiter.is_ascii() {
            return Err(ParseError::Delimiter);
        }

        loop {
            if !self.is_in_row() {
                *input = input.trim_start_matches(['\r', '\n', '\u{feff}']);
            } else if self.written.is_empty() {
                *input = self.dialect.skip_spaces(input);
            }

            let result = self.read_cell(input);
            if self.row_bytes + self.text.len() > self.max_bytes {
                return Err(ParseError::TooLong);
            }
            let ReadFieldResult::Field { record_end } = result else { return Ok(None) };

            self.end_cell();
            if record_end {
                self.row_bytes = 0;
                return Ok(Some(std::mem::take(&mut self.cells)));
            }
        }
    }

    /// Whether a row has begun and not ended. After a line break, this means that a quote is open.
    pub fn is_in_row(&self) -> bool {
        !self.cells.is_empty() || !self.written.is_empty()
    }

    /// Discards the unfinished row.
    pub fn reset(&mut self) {
        *self = Self::new(self.dialect, self.max_bytes);
    }

    fn read_cell(&mut self, input: &mut &str) -> ReadFieldResult {
        let mut buffer = [0; 128];
        let mut rest = input.as_bytes();
        let mut result = ReadFieldResult::InputEmpty;

        // `csv-core` takes an empty slice for the end of the stream.
        while !rest.is_empty() && !matches!(result, ReadFieldResult::Field { .. }) {
            let (read, length);
            (result, read, length) = self.reader.read_field(rest, &mut buffer);
            self.text.extend_from_slice(&buffer[..length]);
            rest = &rest[read..];
        }

        let (written, after) = input.split_at(input.len() - rest.len());
        self.written.push_str(written);
        *input = after;
        result
    }

    fn end_cell(&mut self) {
        let text = str::from_utf8(&self.text).expect("only ASCII characters are removed");
        self.written.pop();

        // `csv-core` accepts any input, so a quoted cell is checked by writing it again.
        let quoted = |text: &str| format!("\"{}\"", text.replace('"', "\"\""));
        let quoting = match self.written.trim_end() {
            written if !written.starts_with('"') => Quoting::Bare,
            written => match text.strip_suffix(&self.written[written.len()..]) {
                Some(text) if quoted(text) == written => Quoting::Quoted,
                _ => Quoting::Broken,
            },
        };

        self.row_bytes += text.len() + size_of::<ParsedCell>();
        self.cells.push(ParsedCell { text: text.to_owned(), quoting });
        self.written.clear();
        self.text.clear();
    }
}

#[cfg(test)]
mod tests {
    use headwater_testkit::{Random, seeds};

    use super::*;
    use crate::split_row;

    fn rows(pieces: &[impl AsRef<str>], dialect: Dialect) -> Vec<Vec<ParsedCell>> {
        let mut parser = RowParser::new(dialect, usize::MAX);
        let mut rows = Vec::new();
        for mut piece in pieces.iter().map(AsRef::as_ref) {
            while let Some(row) = parser.parse(&mut piece).expect("there is no limit") {
                rows.push(row);
            }
        }
        rows
    }

    #[test]
    fn generated_text_has_the_same_rows_however_it_is_split() {
        let characters = ['"', '"', ',', ',', '\n', '\r', ' ', 'a', 'ö', '\u{feff}'];
        for seed in seeds(1_000) {
            let mut random = Random::new(seed);
            let pieces: Vec<String> = (0..20)
                .map(|_| (0..random.below(5)).map(|_| *random.pick(&characters)).collect())
                .collect();
            let dialect = Dialect { delimiter: ',', skips_spaces: seed % 2 == 0 };
            assert_eq!(rows(&pieces, dialect), rows(&[pieces.concat()], dialect), "seed {seed}");
        }
    }

    #[test]
    fn a_generated_row_has_the_cells_and_quotes_that_split_row_finds() {
        for seed in seeds(1_000) {
            let mut random = Random::new(seed);
            let characters = (0..=random.below(12)).map(|_| *random.pick(&['"', ';', ' ', 'ö']));
            let row = String::from_iter(characters);
            let dialect = Dialect { delimiter: ';', skips_spaces: seed % 2 == 0 };

            let cells = split_row(&row, dialect).map(|(_, parts)| {
                let quoting = match parts.quoted {
                    None => Quoting::Bare,
                    Some(_) if parts.unquoted.trim().is_empty() => Quoting::Quoted,
                    Some(_) => Quoting::Broken,
                };
                let text = parts.quoted.unwrap_or_default().into_owned() + parts.unquoted;
                (!parts.has_unclosed_quote).then_some(ParsedCell { text, quoting })
            });
            let expected = Vec::from_iter(cells.collect::<Option<Vec<_>>>());
            assert_eq!(rows(&[&row, "\n"], dialect), expected, "seed {seed}: {row}");
        }
    }

    #[test]
    fn a_cell_may_be_longer_than_the_buffer_and_span_lines() {
        let text = "€\"\r\n".repeat(100);
        let row = format!("\n\u{feff}\"{}\"\r\n", text.replace('"', "\"\""));
        assert_eq!(
            rows(&[row], Dialect::new(',')),
            [[ParsedCell { text, quoting: Quoting::Quoted }]]
        );
    }

    #[test]
    fn long_cells_and_many_empty_cells_exceed_the_limit() {
        for (row, outcome) in [
            ("a".repeat(100), Ok(true)),
            ("a".repeat(101), Err(ParseError::TooLong)),
            (format!("\"{}", "\n".repeat(100)), Err(ParseError::TooLong)),
            (",".repeat(50), Err(ParseError::TooLong)),
        ] {
            let parsed = RowParser::new(Dialect::new(','), 100).parse(&mut (row + "\n").as_str());
            assert_eq!(parsed.map(|row| row.is_some()), outcome);
        }
    }
}
