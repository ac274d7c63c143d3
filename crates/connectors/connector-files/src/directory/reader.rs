//! Reads the next batch of records from one input file of the directory source connector.

use std::fs::Metadata;
use std::io;
use std::sync::Arc;

use headwater_connect_data::{ErrorKind, Record, Schema, SchemaAndValue, SchemaType, Value, json};
use headwater_connector_api::{ConnectError, Context, Result, first_inexact_number};
use headwater_csv::{
    DELIMITERS, Dialect, MAX_TITLE_ROWS, Quoting, declared_delimiter, most_frequent_delimiter,
};

use super::content::Content;
use super::csv::{Header, Rows, used};
use super::cursor::{Cursor, Place};
use super::row_error::RowError;
use super::text::TextFile;
use super::upload::Upload;
use super::{FileFormat, Settings};
use crate::files::{BATCH_BYTES, io_error};

pub(super) struct Batch {
    pub records: Vec<Record>,
    pub cursor: Cursor,
    pub skipped: i64,
    /// The length of the rows that were read.
    pub bytes: u64,
}

pub(super) struct Reader<'a> {
    pub name: &'a str,
    pub file: &'a Content,
    pub metadata: &'a Metadata,
    pub upload: Upload,
    /// Whether the full comparison with the bytes already read is left to a later call.
    pub postpones_comparison: bool,
    pub max_records: usize,
    pub settings: &'a Settings,
    pub context: &'a Context,
}

/// What the files of a directory share.
#[derive(Default)]
pub(super) struct Shared {
    rows: Rows,
    /// The schema of the last CSV header. Files with the same header share it, because converters
    /// cache by schema identity.
    schema: Option<Schema>,
}

enum Format {
    JsonLines,
    Csv(Dialect, Header),
}

/// The line number at which a row starts, and its parsed value or an error. A blank row has a null
/// value.
type Row = (u64, Result<SchemaAndValue, RowError>);

impl Reader<'_> {
    /// Reads the next batch of rows; the cursor is unchanged if there are none. An invalid row ends
    /// the batch and fails the next call. A data error means that the rest of the file cannot be
    /// read.
    pub fn read(&self, mut stored: Cursor, shared: &mut Shared) -> Result<Batch> {
        let mut batch = Batch { records: Vec::new(), cursor: stored, skipped: 0, bytes: 0 };
        let failed = |error| self.read_error(error);

        let length = self.metadata.len();
        let mut postpones = self.postpones_comparison;
        let is_same = stored.matches(self.file, self.metadata, postpones).map_err(failed)?;

        // A file that was read to its end is not decoded again, so the settings need not fit it.
        if is_same && length > 0 && stored.next.position == length {
            batch.cursor = self.moved(&stored, stored.next, stored.open_row, postpones)?;
            return Ok(batch);
        }

        let mut text = TextFile::open(self.file, length, self.settings.charset.0, self.upload)
            .map_err(failed)?;
        let Some(format) = self.format(&mut text, shared)? else { return Ok(batch) };

        if !is_same {
            self.context.warn(format!("{} was replaced, and is read from its start.", self.name));
            (stored, postpones) = (Cursor::default(), false);
        }

        let mut open_row = self.resume(&mut text, &stored).map_err(failed)?;
        let start = place(&text);
        let mut end = start;

        while open_row.is_none()
            && batch.records.len() < self.max_records
            && end.position < start.position + BATCH_BYTES
        {
            let (line, value) = match format.next_row(&mut text, &mut shared.rows) {
                Ok(Some(row)) => row,
                Err(error) if end == start => return Err(failed(error)),
                _ => break,
            };
            match value.and_then(|value| self.record(value)) {
                Ok(record) => batch.records.extend(record),
                Err(problem) if self.settings.skips_bad_rows() => {
                    self.context.warn(format!("{} line {line} is skipped: {problem}", self.name));
                    batch.skipped += 1;
                }
                Err(problem) if end == start => return Err(self.bad_line(line, problem)),
                Err(_) => break,
            }

            open_row = text.is_unterminated().then_some(end);
            end = place(&text);
        }

        batch.bytes = end.position - start.position;
        batch.cursor = self.moved(&stored, end, open_row, postpones)?;
        Ok(batch)
    }

    fn moved(
        &self,
        stored: &Cursor,
        next: Place,
        open_row: Option<Place>,
        postpones: bool,
    ) -> Result<Cursor> {
        let moved = stored.moved(next, open_row, self.file, self.metadata);
        let cursor = moved.map_err(|error| self.read_error(error))?;
        Ok(if postpones { cursor.still_to_compare(stored) } else { cursor })
    }

    /// Seeks to where reading of the file resumes. If the last row read had no line break and has
    /// grown since, it is read again. If nothing has been appended to such a row, returns its
    /// position.
    fn resume(&self, text: &mut TextFile<'_>, stored: &Cursor) -> io::Result<Option<Place>> {
        if stored.next.position <= text.position() {
            return Ok(None);
        }
        text.seek(stored.next.position, stored.next.lines);
        let Some(row) = stored.open_row else { return Ok(None) };
        match text.skip_rest_of_line()? {
            None => return Ok(Some(row)),
            Some(false) => {}
            Some(true) => {
                self.context.warn(format!(
                    "{} line {} has grown after it was read, so the topic has an incomplete row \
                     before the whole one. Raise or remove file.upload.timeout.ms, or rename \
                     files after their upload.",
                    self.name,
                    row.lines + 1
                ));
                text.seek(row.position, row.lines);
            }
        }
        Ok(None)
    }

    /// Converts a read error. `ErrorKind::Other`, which the operating system never returns, means
    /// invalid content and becomes a data error.
    fn read_error(&self, error: io::Error) -> ConnectError {
        let is_content = error.kind() == io::ErrorKind::Other;
        let error = io_error("read", self.name)(error);
        if is_content { error.with_kind(ErrorKind::Data) } else { error }
    }

    fn bad_line(&self, line: u64, problem: RowError) -> ConnectError {
        ConnectError::data(format!("{} line {line}: {problem}", self.name)).with_source(problem)
    }

    /// Determines the file's format by reading up to the first data row. `None` if the file ends
    /// before that.
    fn format(
        &self,
        text: &mut TextFile<'_>,
        Shared { rows, schema }: &mut Shared,
    ) -> Result<Option<Format>> {
        let failed = |error| self.read_error(error);
        let mut separator = self.settings.separator.map(|separator| char::from(separator.0));

        loop {
            let before = (text.position(), text.line_number);
            let Some(line) = text.next().map_err(failed)? else { return Ok(None) };
            if before.1 < self.settings.skipped_lines
                || line
                    .chars()
                    .all(|character| character.is_whitespace() || ",;|\"".contains(character))
            {
                continue;
            }

            if let Some(named) = declared_delimiter(line) {
                separator = Some(named);
                continue;
            }

            let is_json = match self.settings.format {
                FileFormat::Auto => is_json(self.name, line),
                format => format == FileFormat::JsonLines,
            };
            let line = line.to_owned();
            let guess = most_frequent_delimiter(&line, DELIMITERS);
            text.seek(before.0, before.1);
            if is_json {
                return Ok(Some(Format::JsonLines));
            }

            let is_detected = separator.is_none();
            let separator = separator
                .map_or_else(|| header_delimiter(text, rows, guess), Ok)
                .map_err(failed)?;
            let dialect = Dialect::of_header(&line, separator);

            let Some(mut names) = rows.next(text, dialect).map_err(failed)? else {
                return Ok(None);
            };
            if is_detected
                && names.as_ref().is_ok_and(|names| used(names).len() == 1)
                && let Some(line) =
                    first_line_with_delimiter(text, rows, separator).map_err(failed)?
            {
                names = Err(RowError::Title { line });
            }
            let header = names.and_then(|names| Header::new(&names, before.1 + 1, schema));
            return Ok(Some(Format::Csv(
                dialect,
                header.map_err(|problem| self.bad_line(before.1 + 1, problem))?,
            )));
        }
    }

    fn record(&self, value: SchemaAndValue) -> Result<Option<Record>, RowError> {
        let key = match self.settings.key_field.as_ref().map(|name| (name, value.value.get(name))) {
            _ if value.value.is_null() => return Ok(None),
            None | Some((_, Some(Value::Null))) => SchemaAndValue::NULL,
            Some((_, Some(key))) => {
                SchemaAndValue::new(Schema::required(SchemaType::String), key.to_string())
            }
            Some((name, None)) => return Err(RowError::MissingKeyField { name: name.clone() }),
        };
        Ok(Some(Record::new(Arc::clone(&self.settings.topic), key, value)))
    }
}

/// Detects the delimiter in all lines of the header row, and returns to the start of that row.
/// `guess` is from its first line.
fn header_delimiter(text: &mut TextFile<'_>, rows: &mut Rows, guess: char) -> io::Result<char> {
    let start = place(text);
    rows.next(text, Dialect::new(guess))?;
    let last_line = text.line_number;
    text.seek(start.position, start.lines);
    let mut header = String::new();
    for _ in start.lines..last_line {
        header += text.next()?.unwrap_or_default();
    }
    text.seek(start.position, start.lines);
    Ok(most_frequent_delimiter(&header, DELIMITERS))
}

/// Looks below a header row of one column, which was read with `separator`, for a row with any
/// delimiter. Returns to the first row.
fn first_line_with_delimiter(
    text: &mut TextFile<'_>,
    rows: &mut Rows,
    separator: char,
) -> io::Result<Option<u64>> {
    let start = place(text);
    let mut found = None;
    while found.is_none() && text.line_number < start.lines + MAX_TITLE_ROWS {
        // An error is reported when its row is read.
        let Ok(Some(row)) = rows.next(text, Dialect::new(separator)) else { break };
        let has_delimiter = match row.as_deref() {
            Ok([only]) => only.quoting == Quoting::Bare && only.text.contains(DELIMITERS),
            Ok(cells) => used(cells).len() > 1,
            // Quoted cells with another delimiter between them have text after a quote.
            Err(error) => matches!(error, RowError::TextAfterQuote { .. }),
        };
        found = has_delimiter.then_some(text.line_number);
    }
    text.seek(start.position, start.lines);
    Ok(found)
}

fn place(text: &TextFile<'_>) -> Place {
    Place { position: text.position(), lines: text.line_number }
}

impl Format {
    fn next_row(&self, text: &mut TextFile<'_>, rows: &mut Rows) -> io::Result<Option<Row>> {
        let line = text.line_number + 1;
        let value = match self {
            Self::Csv(dialect, header) => {
                rows.next(text, *dialect)?.map(|cells| cells.and_then(|cells| header.value(&cells)))
            }
            Self::JsonLines => text.next()?.map(json_object).filter(|object| {
                object.as_ref().is_ok_and(|it| !it.value.is_null()) || !text.line_may_grow()
            }),
        };
        Ok(value.map(|value| (line, value)))
    }
}

fn is_json(name: &str, first_line: &str) -> bool {
    let extension =
        name.rsplit_once('.').map_or("", |(_, extension)| extension).to_ascii_lowercase();
    let start = first_line.trim();
    ["json", "jsonl", "ndjson"].contains(&&*extension)
        || start == "["
        || start.trim_start_matches('[').starts_with('{')
}

fn json_object(line: &str) -> Result<SchemaAndValue, RowError> {
    if line.trim().is_empty() {
        return Ok(SchemaAndValue::NULL);
    }
    match json::read(line, None, json::Options::default()) {
        Ok(object @ Value::Map(_)) => match first_inexact_number(line) {
            Some(number) => Err(RowError::InexactNumber { number: number.to_owned() }),
            None => Ok(SchemaAndValue::schemaless(object)),
        },
        Ok(_) => Err(RowError::NotAnObject),
        Err(cause) => Err(RowError::InvalidJson { cause }),
    }
}
