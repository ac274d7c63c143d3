//! Finds the rows in a stream of CSV text.

use crate::cell::{Dialect, Position, read_cell};

const LINE_BREAKS: [char; 2] = ['\r', '\n'];

/// Collects the cells of one row from pieces of text. A quoted cell may span lines, and text after
/// its closing quote is part of it. Empty lines and a byte order mark are skipped.
pub struct RowParser {
    dialect: Dialect,
    max_bytes: usize,
    text: String,
    /// Where each complete cell ends in `text`.
    ends: Vec<usize>,
    /// The indexes of the cells that have quotes, in ascending order.
    quoted: Vec<usize>,
    state: State,
}

/// The position in the stream at which parsing continues.
#[derive(Clone, Copy)]
enum State {
    StreamStart,
    RowStart,
    AfterDelimiter,
    InCell(Position),
    /// After a quote that closes a quoted cell, unless the next piece of input starts with a second
    /// quote.
    AfterQuote,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RowState {
    Incomplete,
    Complete,
    /// The row exceeds the memory limit.
    TooLong,
}

impl RowParser {
    pub fn new(dialect: Dialect, max_bytes: usize) -> Self {
        Self {
            dialect,
            max_bytes,
            text: String::new(),
            ends: Vec::new(),
            quoted: Vec::new(),
            state: State::StreamStart,
        }
    }

    /// Consumes `input` up to the end of the row. After a complete row, call [`Self::clear`].
    pub fn parse(&mut self, input: &mut &str) -> RowState {
        let delimiter = self.dialect.delimiter;
        while let Some(position) = self.resume(input) {
            let (cell, rest) =
                read_cell(input, position, |next| next == delimiter || LINE_BREAKS.contains(&next));
            self.text.extend([cell.quoted.as_deref().unwrap_or_default(), cell.unquoted]);
            if cell.quoted.is_some() && self.quoted.last() != Some(&self.ends.len()) {
                self.quoted.push(self.ends.len());
            }

            let mut rest = rest.chars();
            let terminator = rest.next();
            *input = rest.as_str();
            // Each cell counts too, because callers make a `String` of it even if it is empty.
            if self.text.len() + self.ends.len() * size_of::<String>() > self.max_bytes {
                return RowState::TooLong;
            }
            self.ends.extend(terminator.map(|_| self.text.len()));
            self.state = match terminator {
                Some(terminator) if terminator == delimiter => State::AfterDelimiter,
                Some(_) => {
                    self.state = State::RowStart;
                    return RowState::Complete;
                }
                None if cell.has_unclosed_quote => State::InCell(Position::Quoted),
                None if cell.unquoted.is_empty() => State::AfterQuote,
                None => State::InCell(Position::Unquoted),
            };
        }
        RowState::Incomplete
    }

    /// Skips the input that belongs to no cell. Returns the position within a cell at which the
    /// rest starts, or `None` if it is empty.
    fn resume(&mut self, input: &mut &str) -> Option<Position> {
        match self.state {
            _ if input.is_empty() => {}
            State::StreamStart => {
                *input = input.strip_prefix('\u{feff}').unwrap_or(input);
                self.state = State::RowStart;
                return self.resume(input);
            }
            State::RowStart => *input = input.trim_start_matches(LINE_BREAKS),
            State::AfterDelimiter => *input = self.dialect.skip_spaces(input),
            State::InCell(position) => return Some(position),
            // The second quote of `""` stays in the input, where it opens the quoted text again.
            State::AfterQuote if input.starts_with('"') => self.text.push('"'),
            State::AfterQuote => {}
        }
        (!input.is_empty()).then_some(Position::Start)
    }

    pub fn has_text(&self) -> bool {
        !self.text.is_empty()
    }

    /// The complete cells of the current row.
    pub fn cells(&self) -> impl Iterator<Item = &str> {
        let starts = [0].into_iter().chain(self.ends.iter().copied());
        starts.zip(&self.ends).map(|(start, end)| &self.text[start..*end])
    }

    /// Whether a cell of the current row has quotes, by which databases tell an empty string from
    /// NULL.
    pub fn is_quoted(&self, cell: usize) -> bool {
        self.quoted.binary_search(&cell).is_ok()
    }

    pub fn clear(&mut self) {
        self.text.clear();
        self.quoted.clear();
        self.ends.clear();
    }
}

#[cfg(test)]
mod tests {
    use csv_core::ReadFieldResult;
    use headwater_testkit::{Random, seeds};

    use super::*;

    fn rows(pieces: &[String], dialect: Dialect) -> Vec<Vec<String>> {
        let mut parser = RowParser::new(dialect, usize::MAX);
        let mut rows = Vec::new();
        for mut piece in pieces.iter().map(String::as_str) {
            while parser.parse(&mut piece) == RowState::Complete {
                rows.push(parser.cells().map(str::to_owned).collect());
                parser.clear();
            }
        }
        rows
    }

    fn rows_of_csv_core(mut input: &[u8]) -> Vec<Vec<String>> {
        let mut reader = csv_core::Reader::new();
        let mut buffer = vec![0; input.len()];
        let mut rows = Vec::new();
        let mut row = Vec::new();
        while !input.is_empty() {
            let (result, read, written) = reader.read_field(input, &mut buffer);
            input = &input[read..];
            let ReadFieldResult::Field { record_end } = result else { break };
            row.push(String::from_utf8_lossy(&buffer[..written]).into_owned());
            rows.extend(record_end.then(|| std::mem::take(&mut row)));
        }
        rows
    }

    #[test]
    fn generated_text_has_the_rows_of_csv_core_however_it_is_split() {
        let characters = ['"', '"', ',', ',', '\n', '\r', ' ', 'a', 'ö', '\u{feff}'];
        for seed in seeds(2_000) {
            let mut random = Random::new(seed);
            let pieces: Vec<String> = (0..20)
                .map(|_| (0..random.below(5)).map(|_| *random.pick(&characters)).collect())
                .collect();
            let text = pieces.concat();
            assert_eq!(
                rows(&pieces, Dialect::new(',')),
                rows_of_csv_core(text.as_bytes()),
                "seed {seed}: {text:?}"
            );
            let dialect = Dialect { delimiter: 'ö', skips_spaces: true };
            assert_eq!(rows(&pieces, dialect), rows(&[text], dialect), "seed {seed}");
        }
    }

    #[test]
    fn long_cells_and_many_empty_cells_exceed_the_limit() {
        for (row, state) in [
            ("a".repeat(100), RowState::Complete),
            ("a".repeat(101), RowState::TooLong),
            (format!("\"{}", "\n".repeat(100)), RowState::TooLong),
            (",".repeat(50), RowState::TooLong),
        ] {
            assert_eq!(
                RowParser::new(Dialect::new(','), 100).parse(&mut (row + "\n").as_str()),
                state
            );
        }
    }
}
