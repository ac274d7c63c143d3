//! CSV with a header row. Cells stay text: only their user knows whether `01/02` or `007` is something else.

use std::io;

use csv_core::{ReadRecordResult, ReaderBuilder};
use headwater_connect_data::{Schema, SchemaAndValue, SchemaBuilder, SchemaType, Struct, Value};

use super::text::TextFile;
use crate::lines::MAX_LINE_BYTES;

const MAX_COLUMNS: usize = 16_384;

/// The most frequent separator outside the quotes of a header row.
pub(super) fn separator_of(header: &str) -> u8 {
    let count = |separator: &u8| {
        header.split('"').step_by(2).flat_map(str::bytes).filter(|byte| byte == separator).count()
    };
    [b'|', b'\t', b';', b','].into_iter().max_by_key(count).unwrap_or(b',')
}

/// Splits lines into cells. A quoted cell may span lines.
pub(super) struct Rows {
    parser: csv_core::Reader,
    text: Vec<u8>,
    /// Where each cell ends in `text`.
    ends: Vec<usize>,
}

impl Rows {
    pub fn new(separator: u8) -> Self {
        Self { parser: ReaderBuilder::new().delimiter(separator).build(), text: Vec::new(), ends: Vec::new() }
    }

    /// The cells of the next row. None at the end of the file, and if the row may still be growing.
    pub fn next(&mut self, file: &mut TextFile<'_>) -> io::Result<Option<Result<Vec<&str>, String>>> {
        let first_line = file.line_number + 1;
        self.text.clear();
        self.ends.clear();
        for index in 0.. {
            match file.next()? {
                Some("") if index == 0 => break,
                Some(line) if self.parse(line.as_bytes()) || self.parse(b"\n") => break,
                Some(_) if self.text.len() + self.ends.len() <= MAX_LINE_BYTES => {}
                Some(_) => {
                    return Err(io::Error::other(format!(
                        "the quote in line {first_line} is not closed within {MAX_LINE_BYTES} bytes"
                    )));
                }
                None => {
                    let problem = format!(
                        "a quote is not closed before the end of the file in line {}",
                        file.line_number
                    );
                    return Ok((index > 0 && file.is_complete).then_some(Err(problem)));
                }
            }
        }
        let text = str::from_utf8(&self.text).map_err(io::Error::other)?;
        let starts = [0].into_iter().chain(self.ends.iter().copied());
        Ok(Some(Ok(starts.zip(&self.ends).map(|(start, end)| &text[start..*end]).collect())))
    }

    /// Whether the row has ended.
    fn parse(&mut self, mut input: &[u8]) -> bool {
        let (mut text, mut ends) = ([0; 512], [0; 32]);
        while !input.is_empty() {
            let (outcome, read, written, ended) = self.parser.read_record(input, &mut text, &mut ends);
            input = &input[read..];
            self.text.extend_from_slice(&text[..written]);
            self.ends.extend_from_slice(&ends[..ended]);
            if outcome == ReadRecordResult::Record {
                return true;
            }
        }
        false
    }
}

pub(super) struct Header {
    schema: Schema,
    line: u64,
}

fn used<'a, 'b>(cells: &'a [&'b str]) -> &'a [&'b str] {
    &cells[..cells.iter().rposition(|cell| !cell.trim().is_empty()).map_or(0, |last| last + 1)]
}

impl Header {
    /// `shared` is the schema of the previous header, which is reused if it is equal.
    pub fn new(cells: &[&str], line: u64, shared: &mut Option<Schema>) -> Result<Self, String> {
        if cells.len() > MAX_COLUMNS {
            return Err(format!("the header row has more than {MAX_COLUMNS} columns"));
        }
        let builder =
            used(cells).iter().zip(1..).fold(SchemaBuilder::structure(), |builder, (name, number)| {
                let name =
                    if name.trim().is_empty() { format!("column{number}") } else { name.trim().to_owned() };
                builder.field(name, Schema::optional(SchemaType::String))
            });
        let schema = builder.build();
        if let Some((_, field)) = schema
            .fields()
            .iter()
            .enumerate()
            .find(|(index, field)| schema.field_index(&field.name) != Some(*index))
        {
            return Err(format!("the header row has the column {} twice", field.name));
        }
        let schema = shared.take().filter(|shared| *shared == schema).unwrap_or(schema);
        *shared = Some(schema.clone());
        Ok(Self { schema, line })
    }

    /// An empty cell is null, and so is a blank row.
    pub fn value(&self, cells: &[&str]) -> Result<SchemaAndValue, String> {
        let (columns, used) = (self.schema.fields().len(), used(cells).len());
        if used == 0 {
            return Ok(SchemaAndValue::NULL);
        }
        if used > columns || cells.len() < columns {
            let (count, line) = (if used > columns { used } else { cells.len() }, self.line);
            let hint = if used > columns {
                "; set skip.lines if that line is a title, and quote cells that contain the separator"
            } else {
                ""
            };
            return Err(format!(
                "the row has {count} cells, but the header row in line {line} has {columns}{hint}"
            ));
        }
        let values =
            cells[..columns].iter().map(|cell| if cell.is_empty() { Value::Null } else { (*cell).into() });
        Ok(Struct::from_values(self.schema.clone(), values.collect()).into())
    }
}
