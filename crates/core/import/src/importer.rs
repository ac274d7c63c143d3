//! Detects the input format and converts the input to records, line by line.

use std::collections::{BTreeMap, VecDeque};

use headwater_schema::{AvroStyle, DecimalForms, JsonOptions};
use headwater_text::Lines;
use serde::de::IgnoredAny;

use crate::error::Warnings;
use crate::escaped::EscapedRows;
use crate::export::{self, Export, is_export};
use crate::table::{Row, Table, TableCell, is_blank_row};
use crate::{
    ColumnTypes, Error, ErrorKind, Format, KeySource, MAX_ITEM_BYTES, Options, Record, Schemas,
    Warning, csv, json, kcat,
};

/// A unit of input, such as a line or CSV row, that becomes at most one record. It is encoded
/// lazily, because the record can be much larger than the input.
enum Item {
    Text(String),
    Row { cells: Vec<TableCell>, delimiter: char },
    Sorted(Box<Record>),
}

/// Converts one file or stream to records. It must not be used after an error.
pub struct Importer {
    options: Options,
    /// The whole input is one JSON array.
    is_array: bool,
    lines: Lines,
    values: json::Values,
    /// The characters among which the CSV delimiter is detected.
    delimiters: &'static [char],
    rows: Option<csv::Rows>,
    escaped_rows: EscapedRows,
    table: Option<Table>,
    /// Whether JSON is in Avro's own encoding, whichever way it is split into records.
    is_avro_json: bool,
    /// The forms of all decimals in the JSON so far.
    decimals: DecimalForms,
    export: Export,
    /// Whether an item of JSON or a line of text has been converted.
    has_read_text: bool,
    items: VecDeque<(u64, Item)>,
    warnings: Warnings,
}

impl Importer {
    /// Creates an importer for a stream. Without a format in the options, the first line decides
    /// between JSON and CSV.
    pub fn new(mut options: Options) -> Self {
        let is_avro_json = options.format == Some(Format::AvroJson);
        if is_avro_json {
            let standard =
                JsonOptions { avro_style: AvroStyle::Standard, ..JsonOptions::default() };
            for schema in [&mut options.key_schema, &mut options.value_schema].into_iter().flatten()
            {
                schema.codec = schema.codec.clone().with_options(standard);
            }
        }

        if let (Some(KeySource::Separator(_)), None | Some(Format::Json | Format::AvroJson)) =
            (&options.key, options.format)
        {
            options.format = Some(Format::Lines);
        }
        Self {
            lines: if options.format == Some(Format::Kcat) {
                Lines::of_bytes()
            } else {
                Lines::new(options.charset)
            },
            options,
            is_array: false,
            values: json::Values::default(),
            delimiters: headwater_csv::DELIMITERS,
            rows: None,
            escaped_rows: EscapedRows::default(),
            table: None,
            is_avro_json,
            decimals: DecimalForms::default(),
            export: Export::default(),
            has_read_text: false,
            items: VecDeque::new(),
            warnings: Warnings::default(),
        }
    }

    /// Creates an importer for a whole file, which allows every format to be detected.
    pub fn of_file(options: Options, file: &[u8]) -> Self {
        Self::of_named_file(options, "", file)
    }

    /// Like [`Self::of_file`], but a file whose name has the extension of a table is never taken
    /// for lines of text.
    pub fn of_named_file(options: Options, name: &str, file: &[u8]) -> Self {
        let name = name.to_ascii_lowercase();
        let has_table_name = name.ends_with(".csv") || name.ends_with(".tsv");

        let mut importer = Self::new(options);
        importer.lines.push(file, true);
        let text = importer.lines.rest().trim_start();
        importer.is_array = serde_json::from_str::<Vec<IgnoredAny>>(text).is_ok();
        // Try parsing the first values to detect JSON, because a log line can also begin with `[`.
        let mut first_values =
            serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>().take(2);
        let begins_with_object =
            text.strip_prefix('[').unwrap_or(text).trim_start().starts_with('{');
        let is_json =
            begins_with_object || text.starts_with('[') && first_values.all(|value| value.is_ok());
        let table_delimiters =
            if is_json { None } else { csv::table_delimiters(importer.lines.rest()) };
        importer.delimiters = table_delimiters.unwrap_or(importer.delimiters);
        if name.ends_with(".tsv") && text.lines().next().is_some_and(|it| it.contains('\t')) {
            importer.delimiters = &['\t'];
        }

        importer.options.format = match importer.options.format {
            None if is_export(text) => Some(Format::Export),
            None if is_json => Some(Format::Json),
            None if importer.options.value_schema.is_some() => None,
            None if has_table_name
                || table_delimiters.is_some()
                || importer.options.key.is_some() =>
            {
                Some(Format::Csv)
            }
            chosen => chosen.or(Some(Format::Lines)),
        };
        importer
    }

    pub fn push(&mut self, bytes: &[u8]) {
        self.lines.push(bytes, false);
    }

    /// Marks the end of the input, after which [`Self::next_record`] returns the remaining records.
    pub fn end(&mut self) {
        self.lines.push(&[], true);
    }

    /// The input format; `None` until it has been detected.
    pub fn format(&self) -> Option<Format> {
        self.options.format
    }

    /// The schemas that the lines of an export have defined so far.
    pub fn schemas(&self) -> &Schemas {
        &self.export.schemas
    }

    /// The settings of the exported topic, if the lines so far have had them.
    pub fn topic_settings(&self) -> Option<&BTreeMap<String, String>> {
        self.export.settings.as_ref()
    }

    /// The result of [`crate::CellTypes::Infer`], once all input has been read.
    pub fn column_types(&self) -> Result<ColumnTypes, Error> {
        self.table.as_ref().map_or_else(|| Ok(ColumnTypes::default()), Table::column_types)
    }

    /// Returns the warnings collected since the last call, with their line numbers.
    pub fn take_warnings(&mut self) -> &[(u64, Warning)] {
        self.warnings.take()
    }

    /// The next record; `None` if the input so far has no further one.
    pub fn next_record(&mut self) -> Result<Option<Record>, Error> {
        loop {
            if let Some((line, item)) = self.items.pop_front() {
                if let Some(record) = self.convert(line, item).map_err(|kind| kind.at(line))? {
                    return Ok(Some(record));
                }
            } else if let Some((number, line)) = self.next_line()? {
                let Some(parsed) = self.whole_export_line(&line) else {
                    self.split(number, &line)?;
                    continue;
                };
                let Self { export, options, warnings, .. } = self;
                let record = export.record(number, (parsed, line.len()), options, warnings);
                if let Some(record) = record.map_err(|kind| kind.at(number))? {
                    return Ok(Some(record));
                }
            } else {
                if self.lines.has_ended() {
                    self.finish()?;
                }
                if self.items.is_empty() {
                    return Ok(None);
                }
            }
        }
    }

    /// Parses a line that is one exported record, as all are unless a tool has formatted the file.
    /// Splitting it into JSON values first would read it three times.
    fn whole_export_line<'a>(&self, line: &'a str) -> Option<export::Line<'a>> {
        let is_expected = self.options.format == Some(Format::Export)
            && self.has_read_text
            && self.values.is_empty()
            && line.starts_with('{');
        is_expected.then(|| serde_json::from_str(line).ok()).flatten()
    }

    fn next_line(&mut self) -> Result<Option<(u64, String)>, Error> {
        let number = self.lines.next_number();
        let next = self.lines.next_line().map_err(|it| ErrorKind::NotText(it.cause).at(it.line))?;
        let line = next.as_ref().map_or(self.lines.rest(), |(_, line)| line);
        if line.len() > MAX_ITEM_BYTES { Err(ErrorKind::TooLong.at(number)) } else { Ok(next) }
    }

    fn finish(&mut self) -> Result<(), Error> {
        self.rows.as_ref().map_or(Ok(()), csv::Rows::finish)?;
        let last_row = self.escaped_rows.finish();
        self.add_rows(last_row, '\t');
        // Check only for an error: JSON that is still buffered at the end of the input has an
        // unclosed bracket and cannot yield a value.
        self.values.finish()?;
        self.items.extend(
            self.export.finish().map(|record| (record.line, Item::Sorted(Box::new(record)))),
        );
        Ok(())
    }

    fn split(&mut self, number: u64, line: &str) -> Result<(), Error> {
        if number <= self.options.skipped_lines {
            return Ok(());
        }

        let is_blank = line.trim().is_empty();
        if self.options.format.is_none() && !is_blank {
            let fits_schema = self
                .options
                .value_schema
                .as_ref()
                .is_some_and(|schema| schema.encode(line).is_ok());
            let is_json = fits_schema || line.trim_start().starts_with(['{', '[']);
            self.options.format = Some(if is_json { Format::Json } else { Format::Csv });
        }

        match self.options.format {
            Some(Format::JsonArray) => {
                for (number, array) in self.values.push(number, line)? {
                    let elements = json::elements(number, &array);
                    for (number, text) in elements.ok_or(ErrorKind::NotAnArray.at(number))? {
                        self.items.push_back((number, Item::Text(json::compact(&text))));
                    }
                }
            }
            Some(Format::Json | Format::AvroJson | Format::Export | Format::Kcat) => {
                for (number, value) in self.values.push(number, line)? {
                    let values = self
                        .records_in_array(number, &value)
                        .unwrap_or_else(|| vec![(number, value)]);
                    self.items.extend(
                        values.into_iter().map(|(number, text)| (number, Item::Text(text))),
                    );
                }
            }
            Some(Format::Csv) if !is_blank || self.rows.is_some() => {
                let rows = self.rows.get_or_insert_with(|| csv::Rows::new(line, self.delimiters));
                let completed = rows.push(number, line)?;
                let delimiter = rows.dialect.delimiter;

                rows.check_quotes(number, line)?;
                if csv::has_escaped_quote(line, delimiter) {
                    self.warnings.add(number, Warning::BackslashInCsv);
                }
                self.add_rows(completed, delimiter);
            }
            Some(Format::Escaped) => {
                let completed = self.escaped_rows.push(number, line)?;
                self.add_rows(completed, '\t');
            }
            Some(Format::Lines) if !is_blank => self
                .items
                .push_back((number, Item::Text(line.trim_end_matches(['\r', '\n']).to_owned()))),
            _ => {}
        }

        Ok(())
    }

    fn add_rows(&mut self, rows: impl IntoIterator<Item = Row>, delimiter: char) {
        let item = |(number, cells)| (number, Item::Row { cells, delimiter });
        self.items.extend(rows.into_iter().map(item));
    }

    /// Splits a JSON array into one record per element if the array is the whole file, the input is
    /// an export, or the schema expects an object.
    fn records_in_array(&self, line: u64, value: &str) -> Option<Vec<(u64, String)>> {
        let expects_object = || {
            self.options.value_schema.as_ref().is_some_and(|it| !it.codec.field_names().is_empty())
        };
        let is_list = value.starts_with('[')
            && (self.is_array
                || matches!(self.options.format, Some(Format::Export | Format::Kcat))
                || expects_object());
        is_list.then(|| json::elements(line, value)).flatten()
    }

    fn convert(&mut self, line: u64, item: Item) -> Result<Option<Record>, ErrorKind> {
        if let Item::Text(text) = &item
            && !std::mem::replace(&mut self.has_read_text, true)
        {
            self.check_options(line, text);
        }

        let Self { options, warnings, .. } = self;
        match (item, &mut self.table) {
            (Item::Sorted(record), _) => Ok(Some(*record)),
            (Item::Text(text), _) if options.format == Some(Format::Export) => {
                self.export.record(line, (export::parse(&text)?, text.len()), options, warnings)
            }
            (Item::Text(text), _) if options.format == Some(Format::Kcat) => {
                kcat::record(line, &self.lines.bytes_of(&text)).map(Some)
            }
            (Item::Text(text), _) => {
                let record = self.record_of_text(line, &text)?;
                self.check_decimals(line).map(|()| Some(record))
            }
            // Spreadsheets pad a table with such rows, but in a database's file they are data.
            (Item::Row { cells, .. }, table)
                if options.format == Some(Format::Csv) && is_blank_row(&cells) =>
            {
                if table.is_some() && !options.infers_types() {
                    warnings.add(line, Warning::BlankRow);
                }
                Ok(None)
            }
            (Item::Row { cells, .. }, Some(table)) => {
                if options.infers_types() && table.is_header(&cells) {
                    Ok(None)
                } else if table.is_inferring() {
                    table.observe(line, &cells, options).map(|()| None)
                } else {
                    table.record(line, cells, options, warnings).map(Some)
                }
            }
            (Item::Row { cells, delimiter }, None) => {
                self.table = Some(Table::new(line, &cells, delimiter, options, warnings)?);
                Ok(None)
            }
        }
    }

    /// Warns of the options that do not fit input whose first item is `text`.
    fn check_options(&mut self, line: u64, text: &str) {
        if !self.options.skipped_columns.is_empty() {
            self.warnings.add(line, Warning::UnusedSkippedColumns);
        }

        if self.options.null_text.is_some() {
            self.warnings.add(line, Warning::UnusedNullText);
        }

        let lists_objects =
            text.strip_prefix('[').is_some_and(|it| it.trim_start().starts_with('{'));
        let is_plain_json =
            self.options.format == Some(Format::Json) && self.options.value_schema.is_none();
        if lists_objects && is_plain_json && !self.is_array {
            self.warnings.add(line, Warning::ArrayAsRecord);
        }

        let reads_export = matches!(self.options.format, Some(Format::Export | Format::Kcat));
        if reads_export && self.options.key_field().is_some() {
            self.warnings.add(line, Warning::UnusedKeyField);
        }
        if !reads_export && is_export(text) {
            self.warnings.add(line, Warning::ExportAsValue);
        }
    }

    fn record_of_text(&mut self, line: u64, text: &str) -> Result<Record, ErrorKind> {
        let Self { options, decimals, warnings, .. } = self;
        // In Avro's JSON encoding a string has quotes, so a bare null is never text.
        let null_is_no_key = || {
            self.is_avro_json
                && options.key_schema.as_ref().is_some_and(|it| it.encode("null").is_err())
        };

        let is_null = |text: &str| options.null_marker.as_deref() == Some(text);
        let (key, value) = match &options.key {
            Some(KeySource::Separator(separator)) => match text.split_once(separator.as_str()) {
                Some((key, value)) if is_null(key) => (None, value),
                Some(("null", value)) if null_is_no_key() => (None, value),
                Some((key, value)) => {
                    if matches!(key, "" | "null") {
                        warnings.add(line, Warning::NullAsSeparatedKey);
                    }
                    (Some(options.encode_key(key, decimals)?), value)
                }
                None => {
                    warnings.add(line, Warning::MissingSeparator);
                    (None, text)
                }
            },
            Some(KeySource::Field(name)) => {
                let member = json::key_member(text, name)?;
                let key = json::text_of(member).map(|key| {
                    let text = if options.key_schema.is_some() { member.get() } else { &key };
                    options.encode_key(text, decimals)
                });
                (key.transpose()?, text)
            }
            None => (None, text),
        };

        let value = (!is_null(value)).then(|| options.encode_value(value, decimals)).transpose()?;
        Ok(Record { line, key, value, ..Record::default() })
    }

    /// Requires that a file writes all its decimals in one way. Otherwise a string that is valid in
    /// both could not be read correctly.
    fn check_decimals(&mut self, line: u64) -> Result<(), ErrorKind> {
        let DecimalForms { has_digits, has_bytes, has_ambiguous, has_digits_as_bytes } =
            self.decimals;
        if self.is_avro_json {
            return Ok(());
        }
        if has_bytes && (has_digits || has_ambiguous) {
            return Err(ErrorKind::MixedDecimals);
        }
        if has_ambiguous && !has_digits {
            self.warnings.add(line, Warning::AmbiguousDecimal);
        }
        if has_digits_as_bytes {
            self.warnings.add(line, Warning::DigitsAsBytes);
        }
        Ok(())
    }
}
