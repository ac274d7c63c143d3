//! Reads CSV files with a header row. All cells are strings; types are not inferred, because values
//! such as `01/02` or `007` are ambiguous.

use std::collections::BTreeMap;
use std::io;

use headwater_connect_data::{Schema, SchemaAndValue, SchemaBuilder, SchemaType, Struct, Value};
use headwater_csv::{Dialect, ParseError, ParsedCell, Quoting, RowParser};

use super::row_error::RowError;
use super::text::TextFile;
use super::upload::Upload;
use crate::lines::MAX_LINE_BYTES;

const MAX_COLUMNS: usize = 16_384;
const MAX_PARSERS: usize = 8;

/// Splits lines into cells. A quoted cell may span lines. It keeps a parser for each dialect,
/// because building one costs more than reading a small file.
#[derive(Default)]
pub(super) struct Rows(BTreeMap<(char, bool), RowParser>);

impl Rows {
    /// A parser at the beginning of a row.
    fn parser(&mut self, dialect: Dialect) -> &mut RowParser {
        if self.0.len() > MAX_PARSERS {
            self.0.clear();
        }
        let entry = self.0.entry((dialect.delimiter, dialect.skips_spaces));
        let parser = entry.or_insert_with(|| RowParser::new(dialect, MAX_LINE_BYTES));
        if parser.is_in_row() {
            parser.reset();
        }
        parser
    }

    /// Reads the cells of the next CSV row. Returns `None` at the end of the file, or if the row
    /// may still be only partly written.
    pub fn next(
        &mut self,
        file: &mut TextFile<'_>,
        dialect: Dialect,
    ) -> io::Result<Option<Result<Vec<ParsedCell>, RowError>>> {
        let first_line = file.line_number + 1;
        let parser = self.parser(dialect);

        let cells = loop {
            let parsed = match file.next()? {
                Some("") if !parser.is_in_row() => break Vec::new(),
                Some(mut line) => parser.parse(&mut line).and_then(|_| parser.parse(&mut "\n")),
                None => {
                    let problem = RowError::UnclosedQuote { last_line: file.line_number };
                    let is_unclosed = parser.is_in_row() && file.upload == Upload::Finished;
                    return Ok(is_unclosed.then_some(Err(problem)));
                }
            };

            match parsed {
                Ok(Some(cells)) => break cells,
                Ok(None) => {}
                Err(ParseError::TooLong) => {
                    return Err(io::Error::other(format!(
                        "the row in line {first_line} does not end within {MAX_LINE_BYTES} bytes; \
                         a quote may not be closed"
                    )));
                }
                Err(ParseError::Delimiter) => {
                    return Err(io::Error::other(
                        "its separator is not an ASCII character; save it with commas",
                    ));
                }
            }
        };

        let row = match cells.iter().any(|cell| cell.quoting == Quoting::Broken) {
            true => Err(RowError::TextAfterQuote { last_line: file.line_number }),
            false => Ok(cells),
        };
        Ok((!file.line_may_grow()).then_some(row))
    }
}

pub(super) struct Header {
    schema: Schema,
    line: u64,
}

/// The cells without the blank ones at the end, with which spreadsheets pad a row.
pub(super) fn used(cells: &[ParsedCell]) -> &[ParsedCell] {
    &cells[..cells.iter().rposition(|it| !it.text.trim().is_empty()).map_or(0, |last| last + 1)]
}

impl Header {
    /// Builds the record schema from a CSV header row. `shared` is the previous header's schema,
    /// which is reused if it is equal.
    pub fn new(
        cells: &[ParsedCell],
        line: u64,
        shared: &mut Option<Schema>,
    ) -> Result<Self, RowError> {
        if cells.len() > MAX_COLUMNS {
            return Err(RowError::TooManyColumns { limit: MAX_COLUMNS });
        }
        let builder = used(cells).iter().zip(1..).fold(
            SchemaBuilder::structure(),
            |builder, (ParsedCell { text: name, .. }, number)| {
                let name = if name.trim().is_empty() {
                    format!("column{number}")
                } else {
                    name.trim().to_owned()
                };
                builder.field(name, Schema::optional(SchemaType::String))
            },
        );
        let schema = builder.build();
        if let Some((_, field)) = schema
            .fields()
            .iter()
            .enumerate()
            .find(|(index, field)| schema.field_index(&field.name) != Some(*index))
        {
            return Err(RowError::DuplicateColumn { name: field.name.to_string() });
        }
        let schema = shared.take().filter(|shared| *shared == schema).unwrap_or(schema);
        *shared = Some(schema.clone());
        Ok(Self { schema, line })
    }

    /// Converts a CSV row to a struct. An empty cell becomes a null field, and a blank row a null
    /// value.
    pub fn value(&self, cells: &[ParsedCell]) -> Result<SchemaAndValue, RowError> {
        let columns = self.schema.fields().len();
        let used = used(cells).len();
        if used == 0 {
            return Ok(SchemaAndValue::NULL);
        }
        if used > columns {
            return Err(RowError::TooManyCells { cells: used, columns, header_line: self.line });
        }
        if cells.len() < columns {
            return Err(RowError::TooFewCells {
                cells: cells.len(),
                columns,
                header_line: self.line,
            });
        }
        let values = cells[..columns]
            .iter()
            .map(|cell| if cell.text.is_empty() { Value::Null } else { cell.text.as_str().into() });
        Ok(Struct::from_values(self.schema.clone(), values.collect()).into())
    }
}
