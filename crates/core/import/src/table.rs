//! Converts CSV rows to records, using the column names of the header row.

use std::collections::BTreeSet;

use headwater_schema::{DecimalSeparator, RowEncoder};
use serde_json::Value;

use crate::error::Warnings;
use crate::{ErrorKind, Options, Record, Warning};

const DOWNLOAD_HEADER: [&str; 6] = ["partition", "offset", "timestamp", "key", "value", "headers"];

pub(crate) struct Table {
    /// The column names; empty for the columns in `skipped`.
    names: Vec<String>,
    skipped: Vec<usize>,
    key_column: Option<usize>,
    /// Set if values are encoded with a schema: the schema id bytes that precede each value, and
    /// the encoder that converts a row to a value.
    encoder: Option<(Vec<u8>, RowEncoder)>,
    /// Whether an ambiguous number such as `2.500` is read with a decimal point, after a warning.
    may_assume_point: bool,
    separator: DecimalSeparator,
}

impl Table {
    pub fn new(
        line: u64,
        header: &[String],
        delimiter: char,
        options: &Options,
        warnings: &mut Warnings,
    ) -> Result<Self, ErrorKind> {
        let mut names: Vec<String> = header.iter().map(|name| name.trim().to_owned()).collect();
        let find = |wanted: &str| {
            let exact = names.iter().position(|name| name == wanted);
            let found =
                exact.or_else(|| names.iter().position(|name| name.eq_ignore_ascii_case(wanted)));
            found.ok_or_else(|| ErrorKind::UnknownColumn(wanted.to_owned()))
        };
        let key_column = options.key_field().map(find).transpose()?;
        let skipped =
            options.skipped_columns.iter().map(|name| find(name)).collect::<Result<Vec<_>, _>>()?;
        skipped.iter().for_each(|column| names[*column].clear());

        if names == DOWNLOAD_HEADER {
            warnings.add(line, Warning::CsvDownload);
        } else if names.iter().any(|name| name.parse().is_ok_and(f64::is_finite)) {
            warnings.add(line, Warning::NumberInHeader);
        }

        // Infer the decimal separator from the delimiter: spreadsheets use semicolons in locales
        // with a decimal comma, whereas tabs occur in every locale.
        let by_delimiter = if delimiter == ',' {
            DecimalSeparator::AssumedPoint
        } else {
            DecimalSeparator::Unknown
        };
        let may_assume_point =
            options.decimal_separator.is_none() && !matches!(delimiter, ',' | ';');
        let separator = options.decimal_separator.unwrap_or(by_delimiter);
        let mut table =
            Self { names, skipped, key_column, encoder: None, may_assume_point, separator };

        let Some(schema) = &options.value_schema else {
            return table.check_unique().map(|()| table);
        };

        let mut rows = schema.codec.rows(&table.names);
        // If the columns do not match the value schema, retry without the key column, which need
        // not be a field of that schema.
        if let (Err(_), Some(column)) = (&rows, key_column) {
            table.names[column].clear();
            table.skipped.push(column);
            rows = schema.codec.rows(&table.names);
        }

        let mut rows = rows.map_err(ErrorKind::Header)?;
        rows.set_decimal_separator(separator);
        Ok(Self { encoder: Some((schema.codec.prefix(schema.id), rows)), ..table })
    }

    fn check_unique(&self) -> Result<(), ErrorKind> {
        let mut seen = BTreeSet::new();
        let repeated = self.names.iter().find(|name| !name.is_empty() && !seen.insert(*name));
        repeated.map_or(Ok(()), |name| Err(ErrorKind::DuplicateColumn(name.clone())))
    }

    pub fn record(
        &mut self,
        line: u64,
        mut cells: Vec<String>,
        options: &Options,
        warnings: &mut Warnings,
    ) -> Result<Record, ErrorKind> {
        if self.encoder.is_none() && cells.len() != self.names.len() {
            return Err(ErrorKind::RowWidth { cells: cells.len(), columns: self.names.len() });
        }

        if cells.len() < self.names.len() {
            warnings.add(line, Warning::ShortRow);
            cells.resize(self.names.len(), String::new());
        }

        let key = self.key_column.map(|column| &cells[column]).filter(|cell| !cell.is_empty());
        let key = key.map(|cell| self.encode_key(cell, options)).transpose()?;

        self.skipped.iter().for_each(|column| cells[*column].clear());
        let Some((prefix, rows)) = &mut self.encoder else {
            match self
                .names
                .iter()
                .zip(&cells)
                .filter(|(name, cell)| name.is_empty() && !cell.is_empty())
                .count()
            {
                0 => {}
                1 => warnings.add(line, Warning::UnnamedColumn),
                _ => return Err(ErrorKind::UnnamedColumns),
            }
            return Ok(Record {
                line,
                key,
                value: Some(self.object(cells).into_bytes()),
                ..Record::default()
            });
        };

        self.may_assume_point =
            self.may_assume_point && !cells.iter().any(|cell| has_decimal_comma(cell));
        let mut value = prefix.clone();
        if let Err(error) = rows.encode(&cells, &mut value) {
            rows.set_decimal_separator(DecimalSeparator::AssumedPoint);
            if !self.may_assume_point || rows.encode(&cells, &mut value).is_err() {
                return Err(ErrorKind::Value(error));
            }
            warnings.add(line, Warning::AssumedDecimalPoint);
        }

        Ok(Record { line, key, value: Some(value), ..Record::default() })
    }

    fn encode_key(&self, cell: &str, options: &Options) -> Result<Vec<u8>, ErrorKind> {
        let Some(schema) = &options.key_schema else { return Ok(cell.into()) };
        let mut key = schema.codec.prefix(schema.id);
        schema.codec.encode_cell(cell, self.separator, &mut key).map_err(ErrorKind::Key)?;
        Ok(key)
    }

    fn object(&self, cells: Vec<String>) -> String {
        let members = self
            .names
            .iter()
            .zip(cells)
            .filter(|(name, cell)| !(name.is_empty() && cell.is_empty()));
        let members: Vec<_> = members
            .map(|(name, cell)| format!("{}:{}", Value::from(name.as_str()), Value::from(cell)))
            .collect();
        format!("{{{}}}", members.join(","))
    }
}

/// Whether a cell is a number whose comma cannot separate thousands, such as 2,5 or 1.234,567.
fn has_decimal_comma(cell: &str) -> bool {
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    cell.trim().trim_start_matches('-').split_once(',').is_some_and(|(whole, fraction)| {
        whole.split('.').all(is_digits)
            && is_digits(fraction)
            && (fraction.len() != 3 || whole.len() > 3)
    })
}
