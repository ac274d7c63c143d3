//! The CSV parser of the importer and of Connect's directory source.

use csv_core::{ReadRecordResult, ReaderBuilder};

/// Parses the CSV delimiter from an Excel declaration line such as `sep=;`. `None` for any other line.
pub fn declared_delimiter(line: &str) -> Option<u8> {
    match line.trim_end_matches(['\r', '\n']).trim_matches('"').strip_prefix("sep=")?.as_bytes() {
        [delimiter] if *delimiter != b'"' => Some(*delimiter),
        _ => None,
    }
}

/// The most frequent delimiter outside the quotes of a header row.
pub fn detect_delimiter(header: &str) -> u8 {
    let count = |delimiter: &u8| {
        header.split('"').step_by(2).flat_map(str::bytes).filter(|it| it == delimiter).count()
    };
    [b'|', b'\t', b';', b','].into_iter().max_by_key(count).unwrap_or(b',')
}

/// Collects the cells of one row from pieces of text. A quoted cell may span lines.
pub struct RowParser {
    reader: csv_core::Reader,
    text: Vec<u8>,
    /// Where each cell ends in `text`.
    ends: Vec<usize>,
    skips_spaces: bool,
    max_bytes: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RowState {
    Incomplete,
    Complete,
    /// The row is incomplete and exceeds the memory limit.
    TooLong,
}

impl RowParser {
    /// Creates a CSV row parser. Panics if `delimiter` is not ASCII.
    pub fn new(delimiter: u8, max_bytes: usize) -> Self {
        assert!(delimiter.is_ascii(), "the delimiter would split characters");
        let reader = ReaderBuilder::new().delimiter(delimiter).build();
        Self { reader, text: Vec::new(), ends: Vec::new(), skips_spaces: false, max_bytes }
    }

    /// Sets whether spaces after a delimiter are removed.
    #[must_use]
    pub fn skip_spaces(self, skips_spaces: bool) -> Self {
        Self { skips_spaces, ..self }
    }

    /// Consumes `input` up to the end of the row. After a complete row, call [`Self::clear`].
    pub fn parse(&mut self, input: &mut &str) -> RowState {
        let mut rest = input.as_bytes();
        let mut text = [0; 512];
        let mut ends = [0; 32];
        // To skip spaces between cells, make the CSV reader return after each cell by giving it room for only one cell end position.
        let room = if self.skips_spaces { 1 } else { ends.len() };
        while !rest.is_empty() {
            let (outcome, read, written, ended) = self.reader.read_record(rest, &mut text, &mut ends[..room]);
            rest = &rest[read..];
            self.text.extend_from_slice(&text[..written]);
            self.ends.extend_from_slice(&ends[..ended]);
            if outcome == ReadRecordResult::Record {
                *input = &input[input.len() - rest.len()..];
                return RowState::Complete;
            }
            if self.text.len() + self.ends.len() * size_of::<String>() > self.max_bytes {
                return RowState::TooLong;
            }
            if self.skips_spaces && ended > 0 {
                rest = &rest[rest.iter().take_while(|byte| **byte == b' ').count()..];
            }
        }
        *input = "";
        RowState::Incomplete
    }

    pub fn has_text(&self) -> bool {
        !self.text.is_empty()
    }

    /// The complete cells of the current row.
    pub fn cells(&self) -> impl Iterator<Item = &str> {
        let starts = [0].into_iter().chain(self.ends.iter().copied());
        starts.zip(&self.ends).map(|(start, end)| {
            str::from_utf8(&self.text[start..*end]).expect("the parser removes only whole characters")
        })
    }

    pub fn clear(&mut self) {
        self.text.clear();
        self.ends.clear();
    }
}
