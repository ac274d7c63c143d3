//! Converts CSV rows to records, using the column names of the header row.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_PAD_INDIFFERENT;
use data_encoding::HEXLOWER;
use headwater_csv::MAX_TITLE_ROWS;
use headwater_schema::{DecimalSeparator, RowCell, RowEncoder};

use crate::error::Warnings;
use crate::inference::{self, ColumnEvidence};
use crate::json::push_string;
use crate::{CellTypes, ColumnTypes, Error, ErrorKind, Format, HexCells, Options, Record, Warning};

const DOWNLOAD_HEADER: [&str; 6] = ["partition", "offset", "timestamp", "key", "value", "headers"];
/// The delimiters that remain in the cells if a title has led to the default, a comma.
pub(crate) const OTHER_DELIMITERS: [char; 3] = [';', '\t', '|'];
const ESCAPES: [&str; 3] = ["\\t", "\\n", "\\\\"];

/// The number of the line on which a row starts, and its cells.
pub(crate) type Row = (u64, Vec<TableCell>);

#[derive(Clone, Default)]
pub(crate) struct TableCell {
    pub text: String,
    pub notation: Notation,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Notation {
    /// Text that may stand for NULL.
    #[default]
    Bare,
    /// Text that is meant literally, even if it is empty.
    Quoted,
    Null,
}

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
    /// Whether `""` is an empty string. It is not in a file whose writer quotes every cell.
    has_empty_strings: bool,
    /// Whether a backslash may be an escape that was not read as one.
    may_have_escapes: bool,
    /// The cells of the header row.
    header: Vec<String>,
    header_line: u64,
    seen: SeenCells,
    /// One entry for each column while types are being inferred, and otherwise none.
    evidence: Vec<ColumnEvidence>,
}

/// The kinds of cells so far that together show that MySQL wrote a CSV file.
#[derive(Default)]
struct SeenCells {
    /// `\N` without quotes.
    escaped_null: bool,
    /// A backslash before another one or before a line break.
    escape: bool,
}

impl SeenCells {
    fn add(&mut self, cell: &TableCell) {
        match cell.text.as_str() {
            "\\N" if cell.notation == Notation::Bare => self.escaped_null = true,
            text => self.escape |= text.contains("\\\\") || text.contains("\\\n"),
        }
    }
}

impl Table {
    pub fn new(
        line: u64,
        header: &[TableCell],
        delimiter: char,
        options: &Options,
        warnings: &mut Warnings,
    ) -> Result<Self, ErrorKind> {
        let mut names: Vec<String> = header.iter().map(|it| it.text.trim().to_owned()).collect();
        let find = |wanted: &str| {
            let exact = names.iter().position(|name| name == wanted);
            let found =
                exact.or_else(|| names.iter().position(|name| name.eq_ignore_ascii_case(wanted)));
            found.ok_or_else(|| ErrorKind::UnknownColumn(wanted.to_owned()))
        };
        let key_column = options.key_field().map(find).transpose()?;
        let skipped =
            options.skipped_columns.iter().map(|name| find(name)).collect::<Result<Vec<_>, _>>()?;

        let mut evidence = Vec::new();
        if let CellTypes::Infer { text_columns } = &options.cell_types {
            evidence.resize(names.len(), ColumnEvidence::default());
            for name in text_columns.iter().chain(&options.skipped_columns) {
                evidence[find(name)?].is_text = true;
            }
        }
        skipped.iter().for_each(|column| names[*column].clear());

        if names == DOWNLOAD_HEADER {
            warnings.add(line, Warning::CsvDownload);
        } else if names.iter().any(|name| name.parse().is_ok_and(f64::is_finite)) {
            warnings.add(line, Warning::NumberInHeader);
        }

        // Infer the decimal separator from the delimiter: spreadsheets use semicolons in locales
        // with a decimal comma, whereas tabs occur in every locale.
        let by_delimiter = if options.format == Some(Format::Escaped) {
            DecimalSeparator::Point
        } else if delimiter == ',' {
            DecimalSeparator::AssumedPoint
        } else {
            DecimalSeparator::Unknown
        };
        let may_assume_point =
            options.decimal_separator.is_none() && !matches!(delimiter, ',' | ';');
        let separator = options.decimal_separator.unwrap_or(by_delimiter);
        let is_escaped = options.format == Some(Format::Escaped);
        let mut table = Self {
            names,
            skipped,
            key_column,
            encoder: None,
            may_assume_point: may_assume_point && !is_escaped,
            separator,
            has_empty_strings: is_escaped || header.iter().any(|it| it.notation == Notation::Bare),
            may_have_escapes: delimiter == '\t' && !is_escaped,
            header: header.iter().map(|it| it.text.clone()).collect(),
            header_line: line,
            seen: SeenCells::default(),
            evidence,
        };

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

    pub fn is_header(&self, cells: &[TableCell]) -> bool {
        // Each of several concatenated files may begin with a byte order mark.
        cells.iter().map(|it| it.text.trim_start_matches('\u{feff}')).eq(&self.header)
    }

    pub fn is_inferring(&self) -> bool {
        !self.evidence.is_empty()
    }

    /// Adds a row to the evidence for [`Self::column_types`].
    pub fn observe(
        &mut self,
        line: u64,
        cells: &[TableCell],
        options: &Options,
    ) -> Result<(), ErrorKind> {
        let is_bare = |it: &TableCell| it.notation == Notation::Bare && !it.text.is_empty();

        self.refuse_title(cells)?;
        if cells.len() != self.names.len() {
            return Err(ErrorKind::RowWidth { cells: cells.len(), columns: self.names.len() });
        }

        // Quotes mark text, unless the cell needs them or the file has them around every cell.
        let row = self.read(cells, options);
        let has_bare_text =
            cells.iter().zip(&row).any(|(cell, read)| is_bare(cell) && has_text(*read));
        let quotes_mark_text = has_bare_text && options.format == Some(Format::Csv);
        for ((evidence, cell), read) in self.evidence.iter_mut().zip(cells).zip(row) {
            if let RowCell::Text(text) = read {
                let is_quoted = cell.notation == Notation::Quoted && !text.contains([',', ' ']);
                evidence.add(line, text, is_quoted && quotes_mark_text);
            }
        }
        Ok(())
    }

    /// Refuses a row with several cells below a first row with one name.
    fn refuse_title(&self, cells: &[TableCell]) -> Result<(), ErrorKind> {
        // A title has no delimiter, so the one of the rows below it has not been detected.
        let has_several_cells = match cells {
            [only] => only.notation == Notation::Bare && only.text.contains(OTHER_DELIMITERS),
            _ => !is_blank_row(&cells[1..]),
        };
        let has_one_name = self.header[1..].iter().all(|it| it.trim().is_empty());
        if has_several_cells && has_one_name { Err(ErrorKind::Title) } else { Ok(()) }
    }

    pub fn column_types(&self) -> Result<ColumnTypes, Error> {
        inference::conclude(&self.names, &self.evidence, self.separator)
    }

    pub fn record(
        &mut self,
        line: u64,
        mut cells: Vec<TableCell>,
        options: &Options,
        warnings: &mut Warnings,
    ) -> Result<Record, ErrorKind> {
        let may_have_title = self.encoder.is_none() && options.format == Some(Format::Csv);
        if may_have_title && line <= self.header_line + MAX_TITLE_ROWS {
            self.refuse_title(&cells)?;
        }
        if self.encoder.is_none() && cells.len() != self.names.len() {
            return Err(ErrorKind::RowWidth { cells: cells.len(), columns: self.names.len() });
        }

        if cells.len() < self.names.len() {
            warnings.add(line, Warning::ShortRow);
            cells.resize(self.names.len(), TableCell::default());
        }

        if self.is_header(&cells) {
            warnings.add(line, Warning::RepeatedHeader);
        }

        if options.format == Some(Format::Csv) {
            self.check_dialect(line, &cells, options, warnings);
        }

        self.restore_binary_cells(line, &mut cells, options, warnings);
        let mut row = self.read(&cells, options);
        let key = match self.key_column.map(|column| row[column]) {
            Some(RowCell::Text(text)) if !text.is_empty() => Some(self.encode_key(text, options)?),
            _ => None,
        };

        let is_null_key = self.key_column.is_some_and(|column| {
            cells[column].notation == Notation::Bare
                && matches!(row[column], RowCell::Text("NULL" | "\\N"))
        });
        if is_null_key && options.null_text.is_none() {
            warnings.add(line, Warning::NullAsKey);
        }

        self.skipped.iter().for_each(|column| row[*column] = RowCell::Empty);
        for warning in self.database_warnings(&cells, &row, options) {
            warnings.add(line, warning);
        }

        let escaped = self.escape_hex_cells(line, &row, options, warnings);
        for (column, text) in &escaped {
            row[*column] = RowCell::Text(text);
        }

        let Some((prefix, rows)) = &mut self.encoder else {
            let unnamed = self.names.iter().zip(&row).filter(|(name, _)| name.is_empty());
            match unnamed.filter(|(_, cell)| has_text(**cell)).count() {
                0 => {}
                1 => warnings.add(line, Warning::UnnamedColumn),
                _ => return Err(ErrorKind::UnnamedColumns),
            }
            return Ok(Record {
                line,
                key,
                value: Some(self.object(&row, &options.cell_types)),
                ..Record::default()
            });
        };

        let has_comma =
            |cell: &RowCell<'_>| matches!(cell, RowCell::Text(it) if has_decimal_comma(it));
        self.may_assume_point = self.may_assume_point && !row.iter().any(has_comma);
        let mut value = prefix.clone();
        if let Err(error) = rows.encode_cells(row.clone(), &mut value) {
            rows.set_decimal_separator(DecimalSeparator::AssumedPoint);
            if !self.may_assume_point || rows.encode_cells(row, &mut value).is_err() {
                return Err(ErrorKind::Value(error));
            }
            warnings.add(line, Warning::AssumedDecimalPoint);
        }

        Ok(Record { line, key, value: Some(value), ..Record::default() })
    }

    /// Warns of a cell that has another meaning if a database wrote the CSV file.
    fn check_dialect(
        &mut self,
        line: u64,
        cells: &[TableCell],
        options: &Options,
        warnings: &mut Warnings,
    ) {
        let keeps_empty_cells =
            self.encoder.is_none() && options.null_text.is_none() && !options.infers_types();

        for (_, cell) in self.names.iter().zip(cells).filter(|(name, _)| !name.is_empty()) {
            if keeps_empty_cells && cell.notation == Notation::Bare && cell.text.is_empty() {
                warnings.add(line, Warning::NullAsEmpty);
            }

            let has_backslash = cell.text.bytes().any(|byte| byte == b'\\');
            if has_backslash {
                self.seen.add(cell);
            }
            let is_of_mysql = self.seen.escaped_null && self.seen.escape;
            let is_doubled = has_backslash && has_only_doubled_backslashes(&cell.text);
            if !self.may_have_escapes && (is_of_mysql || is_doubled) {
                warnings.add(line, Warning::BackslashInCsv);
            }
        }
    }

    /// A database writes binary data unchanged, so a character outside ASCII stands for its bytes
    /// in UTF-8. In CSV it may instead be one byte, as in the JSON that readers show.
    fn restore_binary_cells(
        &self,
        line: u64,
        cells: &mut [TableCell],
        options: &Options,
        warnings: &mut Warnings,
    ) {
        let Some((_, rows)) = &self.encoder else { return };
        for (column, cell) in cells.iter_mut().enumerate() {
            if cell.text.is_ascii() || !rows.is_binary_column(column) {
                continue;
            }

            // The key is made from the same text, and would change with it.
            if options.format == Some(Format::Escaped) && self.key_column != Some(column) {
                cell.text = cell.text.bytes().map(char::from).collect();
            } else {
                warnings.add(line, Warning::CharacterAsByte);
            }
        }
    }

    /// Applies [`Options::hex_cells`]. The encoder always decodes `0x41FF`, so a cell that is meant
    /// as text is returned with its column, as the digits of the bytes that this text stands for.
    fn escape_hex_cells(
        &self,
        line: u64,
        row: &[RowCell<'_>],
        options: &Options,
        warnings: &mut Warnings,
    ) -> Vec<(usize, String)> {
        let mut escaped = Vec::new();
        let Some((_, rows)) = &self.encoder else { return escaped };

        for (column, cell) in row.iter().enumerate() {
            let bytes = match *cell {
                RowCell::Text(text) if is_hex(text) && rows.is_binary_column(column) => {
                    Some(text.as_bytes().to_vec())
                }
                RowCell::Text(text) if is_hex(text) && rows.is_base64_column(column) => {
                    STANDARD_PAD_INDIFFERENT.decode(text).ok()
                }
                _ => None,
            };

            match (bytes, options.hex_cells) {
                (Some(bytes), HexCells::Text) => {
                    escaped.push((column, format!("\\x{}", HEXLOWER.encode(&bytes))));
                }
                (Some(_), HexCells::AssumedBytes) if options.format == Some(Format::Csv) => {
                    warnings.add(line, Warning::AssumedHex);
                }
                _ => {}
            }
        }
        escaped
    }

    fn read<'a>(&self, cells: &'a [TableCell], options: &Options) -> Vec<RowCell<'a>> {
        let read = |cell: &'a TableCell| match cell.notation {
            Notation::Null => RowCell::Null,
            Notation::Bare if options.null_text.as_ref() == Some(&cell.text) => RowCell::Null,
            Notation::Quoted if self.has_empty_strings => RowCell::Text(&cell.text),
            _ if cell.text.is_empty() => RowCell::Empty,
            _ => RowCell::Text(&cell.text),
        };
        cells.iter().map(read).collect()
    }

    /// Detects a database's NULL, escape or binary data that is being read as something else.
    fn database_warnings(
        &self,
        cells: &[TableCell],
        row: &[RowCell<'_>],
        options: &Options,
    ) -> Vec<Warning> {
        let is_text = |column| match &options.cell_types {
            CellTypes::Inferred(types) => types.is_text(column),
            _ => self.encoder.as_ref().is_none_or(|it| it.1.is_text_column(column)),
        };

        let is_base64 = |column, text: &str| {
            self.encoder.as_ref().is_some_and(|it| it.1.is_base64_column(column))
                && !matches!(text, "" | "NULL")
                && !matches!(text.get(..2), Some("0x" | "\\x"))
        };

        let warnings =
            cells.iter().zip(row).enumerate().filter_map(|(column, (cell, read))| match read {
                RowCell::Text(text)
                    if options.format == Some(Format::Escaped) && is_base64(column, text) =>
                {
                    Some(Warning::TextAsBase64)
                }
                RowCell::Text(text) if cell.notation == Notation::Bare => match *text {
                    "NULL" | "\\N" if options.null_text.is_none() && is_text(column) => {
                        Some(Warning::NullAsText)
                    }
                    _ if self.may_have_escapes && ESCAPES.iter().any(|it| text.contains(it)) => {
                        Some(Warning::EscapeAsText)
                    }
                    _ => None,
                },
                _ => None,
            });
        warnings.collect()
    }

    fn encode_key(&self, cell: &str, options: &Options) -> Result<Vec<u8>, ErrorKind> {
        let Some(schema) = &options.key_schema else { return Ok(cell.into()) };
        let mut key = schema.codec.prefix(schema.id);
        schema.codec.encode_cell(cell, self.separator, &mut key).map_err(ErrorKind::Key)?;
        Ok(key)
    }

    fn object(&self, row: &[RowCell<'_>], types: &CellTypes) -> Vec<u8> {
        // Room for a null or two quotes, the name's quotes, a colon and a comma.
        const SYNTAX_BYTES: usize = 8;
        let length = |cell: &RowCell<'_>| if let RowCell::Text(it) = cell { it.len() } else { 0 };
        let members = self.names.iter().zip(row);
        let bytes = members.clone().map(|(name, it)| name.len() + length(it) + SYNTAX_BYTES);

        let mut json = Vec::with_capacity(bytes.sum::<usize>() + 2);
        json.push(b'{');
        for (column, (name, cell)) in members.enumerate() {
            if name.is_empty() && !has_text(*cell) {
                continue;
            }
            if json.len() > 1 {
                json.push(b',');
            }
            push_string(&mut json, name);
            json.push(b':');
            match (*cell, types) {
                (RowCell::Null, _) | (RowCell::Empty, CellTypes::Inferred(_)) => {
                    json.extend_from_slice(b"null");
                }
                (RowCell::Empty, _) => push_string(&mut json, ""),
                (RowCell::Text(it), CellTypes::Inferred(types)) => {
                    types.push_json(&mut json, column, it);
                }
                (RowCell::Text(it), _) => push_string(&mut json, it),
            }
        }
        json.push(b'}');
        json
    }
}

fn is_hex(text: &str) -> bool {
    text.strip_prefix("0x").is_some_and(|digits| {
        digits.len().is_multiple_of(2) && digits.bytes().all(|it| it.is_ascii_hexdigit())
    })
}

pub(crate) fn is_blank_row(cells: &[TableCell]) -> bool {
    cells.iter().all(|cell| cell.text.trim().is_empty())
}

/// Whether all backslashes of a cell are doubled, as MySQL's `INTO OUTFILE` writes them. That is not
/// so in a path such as `\\host\share`.
fn has_only_doubled_backslashes(cell: &str) -> bool {
    cell.split("\\\\").all(|between| !between.contains('\\'))
}

fn has_text(cell: RowCell<'_>) -> bool {
    matches!(cell, RowCell::Text(text) if !text.is_empty())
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
