//! Reads one batch of one file.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use headwater_connect_data::{Record, Schema, SchemaAndValue, SchemaType, Value, json};
use headwater_connector_api::{ConnectError, Context, Fields, Result};

use super::Settings;
use super::csv::{Header, Rows, separator_of};
use super::text::TextFile;
use crate::files::{BATCH_BYTES, io_error};

/// The checksum covers this many bytes at the start of a file, and as many before the position.
const CHECKED_BYTES: u64 = 4096;

/// How far a file has been read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Cursor {
    position: u64,
    /// The lines before the position, for messages.
    lines: u64,
    /// Tells a file that has grown from another with the same name. An offset that a user has set may have none.
    checksum: Option<u32>,
}

impl Cursor {
    pub fn from_offset(offset: &Fields) -> Result<Self> {
        let position = offset.integer("position").and_then(|position| position.try_into().ok());
        Ok(Self {
            position: position.ok_or_else(|| {
                ConnectError::fatal("An offset needs the key 'position' with a number of bytes")
            })?,
            lines: offset.integer("line").unwrap_or(0).unsigned_abs(),
            checksum: offset.integer("checksum").map(|checksum| checksum as u32),
        })
    }

    pub fn to_offset(self) -> Fields {
        Fields::new().with("position", self.position).with("line", self.lines).with("checksum", self.checksum)
    }
}

pub(super) struct Batch {
    pub records: Vec<Record>,
    pub cursor: Cursor,
    pub skipped: i64,
}

pub(super) struct Reader<'a> {
    pub name: &'a str,
    pub file: &'a File,
    pub length: u64,
    pub is_complete: bool,
    pub settings: &'a Settings,
    pub context: &'a Context,
}

enum Format {
    JsonLines,
    Csv(Box<Rows>, Header),
}

/// A row's first line, and its value or why it has none. The value of a blank row is null.
type Row = (u64, Result<SchemaAndValue, String>);

impl Reader<'_> {
    /// The cursor is unchanged if nothing is new. A bad row ends the batch, and is the error of the next.
    pub fn read(&self, stored: Cursor, shared_schema: &mut Option<Schema>) -> Result<Batch> {
        let mut batch = Batch { records: Vec::new(), cursor: stored, skipped: 0 };
        let failed = |error| io_error("read", self.name)(error);
        let mut text = TextFile::open(self.file, self.length, self.is_complete).map_err(failed)?;
        let Some(mut format) = self.format(&mut text, shared_schema)? else { return Ok(batch) };
        let is_same = stored.position <= self.length
            && stored
                .checksum
                .map_or(Ok(true), |old| Ok(old == self.checksum(stored.position)?))
                .map_err(failed)?;
        if !is_same {
            self.context.warn(format!("{} was replaced, and is read from its start.", self.name));
        } else if stored.position > text.position() {
            text.seek(stored.position, stored.lines).map_err(failed)?;
        }
        let start = text.position();
        let mut end = (start, text.line_number);
        while batch.records.len() < self.settings.batch_size && end.0 < start + BATCH_BYTES {
            let Some((line, value)) = format.next_row(&mut text).map_err(failed)? else { break };
            match value.and_then(|value| self.record(value)) {
                Ok(record) => batch.records.extend(record),
                Err(problem) if self.settings.skips_bad_rows => {
                    self.context.warn(format!("{} line {line} is skipped: {problem}", self.name));
                    batch.skipped += 1;
                }
                Err(problem) if end.0 == start => return Err(self.bad_line(line, &problem)),
                Err(_) => break,
            }
            end = (text.position(), text.line_number);
        }
        if text.is_windows_1252 {
            self.context.warn(format!("{} is not UTF-8, and is read as Windows-1252.", self.name));
        }
        batch.cursor =
            Cursor { position: end.0, lines: end.1, checksum: Some(self.checksum(end.0).map_err(failed)?) };
        Ok(batch)
    }

    fn bad_line(&self, line: u64, problem: &str) -> ConnectError {
        ConnectError::data(format!("{} line {line}: {problem}", self.name))
    }

    /// Reads up to the first row of data. None if the file ends before that.
    fn format(&self, text: &mut TextFile<'_>, shared_schema: &mut Option<Schema>) -> Result<Option<Format>> {
        let failed = |error| io_error("read", self.name)(error);
        let mut separator = self.settings.separator;
        loop {
            let before = (text.position(), text.line_number);
            let Some(line) = text.next().map_err(failed)? else { return Ok(None) };
            if before.1 < self.settings.skipped_lines
                || line.chars().all(|character| character.is_whitespace() || ",;|\"".contains(character))
            {
                continue;
            }
            // Excel's way to name the separator.
            if let Some(&[named]) = line.strip_prefix("sep=").map(str::as_bytes) {
                separator = Some(named);
                continue;
            }
            let is_json = self.settings.is_json.unwrap_or_else(|| is_json(self.name, line));
            let mut rows = Box::new(Rows::new(separator.unwrap_or_else(|| separator_of(line))));
            text.seek(before.0, before.1).map_err(failed)?;
            if is_json {
                return Ok(Some(Format::JsonLines));
            }
            let Some(names) = rows.next(text).map_err(failed)? else { return Ok(None) };
            let header = names.and_then(|names| Header::new(&names, before.1 + 1, shared_schema));
            return Ok(Some(Format::Csv(
                rows,
                header.map_err(|problem| self.bad_line(before.1 + 1, &problem))?,
            )));
        }
    }

    fn record(&self, value: SchemaAndValue) -> Result<Option<Record>, String> {
        let key = match self.settings.key_field.as_ref().map(|name| (name, value.value.get(name))) {
            _ if value.value.is_null() => return Ok(None),
            None | Some((_, Some(Value::Null))) => SchemaAndValue::NULL,
            Some((_, Some(key))) => {
                SchemaAndValue::new(Schema::required(SchemaType::String), key.to_string())
            }
            Some((name, None)) => return Err(format!("there is no field {name} (key.field)")),
        };
        Ok(Some(Record::new(Arc::clone(&self.settings.topic), key, value)))
    }

    /// FNV-1a. It is stored in offsets, so it must not change.
    fn checksum(&self, position: u64) -> io::Result<u32> {
        let length = position.min(CHECKED_BYTES);
        let mut bytes = vec![0; 2 * length as usize];
        let (first, last) = bytes.split_at_mut(length as usize);
        self.file.read_exact_at(first, 0)?;
        self.file.read_exact_at(last, position - length)?;
        Ok(bytes
            .into_iter()
            .fold(0x811c_9dc5, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193)))
    }
}

impl Format {
    fn next_row(&mut self, text: &mut TextFile<'_>) -> io::Result<Option<Row>> {
        let line = text.line_number + 1;
        let value = match self {
            Self::Csv(rows, header) => {
                rows.next(text)?.map(|cells| cells.and_then(|cells| header.value(&cells)))
            }
            Self::JsonLines => text.next()?.map(json_object),
        };
        Ok(value.map(|value| (line, value)))
    }
}

fn is_json(name: &str, first_line: &str) -> bool {
    let extension = name.rsplit_once('.').map_or("", |(_, extension)| extension).to_ascii_lowercase();
    let start = first_line.trim();
    ["json", "jsonl", "ndjson"].contains(&&*extension)
        || start == "["
        || start.trim_start_matches('[').starts_with('{')
}

fn json_object(line: &str) -> Result<SchemaAndValue, String> {
    const HINT: &str = "JSON Lines has one complete object on each line";
    if line.trim().is_empty() {
        return Ok(SchemaAndValue::NULL);
    }
    match json::read(line, None, json::Options::default()) {
        Ok(object @ Value::Map(_)) => Ok(SchemaAndValue::schemaless(object)),
        Ok(_) => Err(format!("it is not an object; {HINT}")),
        Err(error) => Err(format!("{}; {HINT}", error.message().replace("line 1 column", "column"))),
    }
}
