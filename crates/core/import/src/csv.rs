//! From lines to rows of cells. A quoted cell may span lines.

use csv_core::{ReadRecordResult, ReaderBuilder};

use crate::{Error, ErrorKind, MAX_ITEM_BYTES};

pub(crate) struct Rows {
    pub delimiter: u8,
    reader: csv_core::Reader,
    text: Vec<u8>,
    /// Where each cell ends in `text`.
    ends: Vec<usize>,
    /// The line on which the unfinished row starts.
    first_line: Option<u64>,
    /// The next line is Excel's `sep=;`.
    skips_line: bool,
    /// The header row has a space after each delimiter, so such spaces are not a part of the cells.
    skips_spaces: bool,
}

/// The most frequent delimiter outside quotes.
fn detect_delimiter(header: &str) -> u8 {
    let count = |delimiter: &u8| {
        header.split('"').step_by(2).flat_map(str::bytes).filter(|it| it == delimiter).count()
    };
    [b'|', b'\t', b';', b','].into_iter().max_by_key(count).unwrap_or(b',')
}

/// Whether a file begins with rows of the same number of cells. Logs often have `|` in each line, so that does not count.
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
    /// `first_line` decides the delimiter, and must then be pushed like any other.
    pub fn new(first_line: &str) -> Self {
        let declared = first_line
            .trim_end_matches(['\r', '\n'])
            .trim_matches('"')
            .strip_prefix("sep=")
            .filter(|it| it.len() == 1);
        let delimiter = declared.map_or_else(|| detect_delimiter(first_line), |it| it.as_bytes()[0]);
        let reader = ReaderBuilder::new().delimiter(delimiter).build();
        let mut later_names = first_line.split(char::from(delimiter)).skip(1).peekable();
        let skips_spaces = later_names.peek().is_some() && later_names.all(|name| name.starts_with(' '));
        Self {
            delimiter,
            reader,
            text: Vec::new(),
            ends: Vec::new(),
            first_line: None,
            skips_line: declared.is_some(),
            skips_spaces,
        }
    }

    /// The rows that end on this line and are not blank, each with the line on which it starts.
    pub fn push(&mut self, number: u64, line: &str) -> Result<Vec<(u64, Vec<String>)>, Error> {
        let mut rows = Vec::new();
        if std::mem::take(&mut self.skips_line) {
            return Ok(rows);
        }
        let line = [line, if line.ends_with(['\r', '\n']) { "" } else { "\n" }].concat();
        let mut rest = line.as_bytes();
        let mut text = [0; 1024];
        let mut ends = [0; 64];
        while !rest.is_empty() {
            // With room for one end, the reader stops after each cell.
            let room = if self.skips_spaces { 1 } else { ends.len() };
            let (outcome, read, written, ended) = self.reader.read_record(rest, &mut text, &mut ends[..room]);
            rest = &rest[read..];
            if self.skips_spaces && ended > 0 && outcome != ReadRecordResult::Record {
                rest = &rest[rest.iter().take_while(|byte| **byte == b' ').count()..];
            }
            self.text.extend_from_slice(&text[..written]);
            self.ends.extend_from_slice(&ends[..ended]);
            if outcome == ReadRecordResult::Record {
                let row = (self.first_line.take().unwrap_or(number), self.take_cells());
                rows.extend(Some(row).filter(|(_, cells)| cells.iter().any(|cell| !cell.trim().is_empty())));
            } else if self.text.len() + self.ends.len() * size_of::<String>() > MAX_ITEM_BYTES {
                return Err(ErrorKind::TooLong.at(self.first_line.unwrap_or(number)));
            } else if !self.text.is_empty() {
                self.first_line.get_or_insert(number);
            }
        }
        Ok(rows)
    }

    fn take_cells(&mut self) -> Vec<String> {
        let starts = [0].into_iter().chain(self.ends.iter().copied());
        let cells = starts
            .zip(&self.ends)
            .map(|(start, end)| String::from_utf8_lossy(&self.text[start..*end]).into_owned())
            .collect();
        self.text.clear();
        self.ends.clear();
        cells
    }

    pub fn finish(&self) -> Result<(), Error> {
        self.first_line.map_or(Ok(()), |line| Err(ErrorKind::UnclosedQuote.at(line)))
    }
}
