//! The errors and warnings of an import.

use std::fmt;

use headwater_schema::RecordError;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {kind}")]
pub struct Error {
    pub line: u64,
    pub kind: ErrorKind,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    NotText(headwater_text::Cause),
    TooLong,
    DownloadTooLarge,
    SchemasTooLarge,
    /// Some decimals are written as digits, and others as bytes.
    MixedDecimals,
    UnclosedQuote,
    /// Text follows a closing quote in the row that ends in this line.
    TextAfterQuote {
        last_line: u64,
    },
    /// The same, where a backslash precedes the quote.
    EscapedQuote,
    WideDelimiter,
    InvalidJson(String),
    InvalidExport(String),
    InvalidKcat(String),
    NotAnArray,
    /// The cell is one number with a decimal point, and another with a decimal comma.
    AmbiguousNumber(String),
    /// The first row seems to be a title, and not the header row.
    Title,
    /// An exported key or value has only decoded JSON and no raw bytes, so a schema is needed to
    /// encode it.
    SchemaNeeded,
    /// An exported key or value has no schema id, and the selected schema cannot encode it.
    NotEncodable {
        part: &'static str,
        cause: String,
    },
    /// The JSON and the Base64 of an exported key, value or header disagree. Holds an excerpt of
    /// each.
    TwoReadings {
        part: &'static str,
        json: String,
        base64: String,
    },
    UnknownColumn(String),
    DuplicateColumn(String),
    /// Several unnamed CSV columns contain values, which would produce duplicate JSON field names.
    UnnamedColumns,
    MissingKeyField(String),
    /// The key field occurs twice, with these values.
    AmbiguousKey {
        first: String,
        second: String,
    },
    RowWidth {
        cells: usize,
        columns: usize,
    },
    Header(RecordError),
    Key(RecordError),
    Value(RecordError),
}

impl ErrorKind {
    pub(crate) fn at(self, line: u64) -> Error {
        Error { line, kind: self }
    }
}

impl fmt::Display for ErrorKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotText(cause) => cause.fmt(f),
            Self::TooLong => write!(
                f,
                "the line, row or JSON value has more than {} MiB; close its quotes, or write a \
                 long array as JSON Lines",
                crate::MAX_ITEM_BYTES >> 20
            ),
            Self::DownloadTooLarge => write!(
                f,
                "a download is sorted in memory, up to {} MiB; use `consume --format json` for \
                 more",
                crate::MAX_DOWNLOAD_BYTES >> 20
            ),
            Self::SchemasTooLarge => write!(
                f,
                "the schemas of the export have more than {} MiB; import it in parts",
                crate::MAX_ITEM_BYTES >> 20
            ),
            Self::MixedDecimals => f.write_str(
                "some decimals of the input are bytes, as in Avro's JSON encoding, and others were \
                 read as digits; choose the format avro-json, or write all of them as numbers",
            ),
            Self::UnclosedQuote => f.write_str("a quote is not closed"),
            Self::TextAfterQuote { last_line } => write!(
                f,
                "the row, which ends in line {last_line}, has text after a closing quote; close \
                 any open quote, or put the whole cell in quotes and double those inside it"
            ),
            Self::EscapedQuote => {
                write!(f, "the row {}", Warning::BackslashInCsv.to_string().trim_end_matches('.'))
            }
            Self::WideDelimiter => {
                f.write_str("the delimiter is not an ASCII character; save the file with commas")
            }
            Self::InvalidJson(problem) => write!(f, "this is not JSON: {problem}"),
            Self::InvalidExport(problem) => write!(f, "this is not an exported record: {problem}"),
            Self::InvalidKcat(problem) => {
                write!(f, "this is not a record as `kcat -J` prints it without -s: {problem}")
            }
            Self::NotAnArray => {
                f.write_str("this JSON value is not an array; choose the format json")
            }
            Self::AmbiguousNumber(cell) => write!(
                f,
                "{cell} is one number with a decimal point and another with a decimal comma; set \
                 the decimal separator"
            ),
            Self::Title => f.write_str(
                "the row has more cells than the first row has names; delete any title or comment \
                 above the header row, or quote the cell if the table has one column",
            ),
            Self::SchemaNeeded => f.write_str(
                "the export has a decoded key or value without its bytes; select its schema",
            ),
            Self::NotEncodable { part, cause } => write!(
                f,
                "the {part} has no schema id, and the selected schema cannot encode it ({cause}); \
                 to keep its bytes, select no schema"
            ),
            Self::TwoReadings { part, json, base64 } => write!(
                f,
                "the {part} was edited and has two readings, the JSON {json} and the Base64 \
                 {base64}; select the record's schema to apply the edit, or delete one of the two \
                 members"
            ),
            Self::UnknownColumn(name) => write!(f, "the header row has no column {name:.200}"),
            Self::DuplicateColumn(name) => {
                write!(f, "the header row has the column {name:.200} twice")
            }
            Self::UnnamedColumns => f.write_str(
                "the row has values in columns without a name; name them, or delete the title \
                 above the header row",
            ),
            Self::MissingKeyField(name) => write!(f, "there is no field {name:.200} for the key"),
            Self::AmbiguousKey { first, second } => {
                write!(f, "the key field occurs twice, as {first:.60} and as {second:.60}")
            }
            Self::RowWidth { cells, columns } => write!(
                f,
                "the row has {cells} cells, and the header row has {columns}; delete any title or \
                 note around the table, and quote cells that contain the delimiter"
            ),
            Self::Header(error) => write!(f, "in the header row of the CSV input: {error}"),
            Self::Key(error) => write!(f, "in the key: {error}"),
            Self::Value(error) => error.fmt(f),
        }
    }
}

/// A warning about the input, reported once with the first line that it applies to. Its text
/// follows the words "line N".
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Warning {
    #[error("has fewer cells than the header row. The last cells of such rows are taken as empty.")]
    ShortRow,
    #[error(
        "has a number such as 2.500, which is read as 2.5 and not as 2500. Set the decimal \
         separator to choose."
    )]
    AssumedDecimalPoint,
    #[error("is taken for the header row, but has a number as a name.")]
    NumberInHeader,
    #[error(
        "has a value in a column without a name. The first row is taken for the header row, even \
         if it is a title."
    )]
    UnnamedColumn,
    #[error("is the header row of a CSV download. Only a JSON Lines download restores records.")]
    CsvDownload,
    #[error("is a record of an aborted transaction. Such records are left out.")]
    Aborted,
    #[error("has another schema id than the selected schema. Such records are not encoded again.")]
    OtherSchemaId,
    #[error(
        "is a record of a transaction that was still open. Such records are imported, even if it \
         was aborted later."
    )]
    OpenTransaction,
    #[error(
        "has Base64 without a checksum, as in older exports. Such records keep their bytes, even \
         if their JSON was edited."
    )]
    UncheckedJson,
    #[error(
        "has a key or value that begins like a schema id, but was exported without being decoded. \
         Such records keep their bytes, although another registry has other ids."
    )]
    UndecodedSchemaId,
    #[error(
        "has a decimal in quotes, which is read as digits. If the file is in Avro's JSON \
         encoding, as from kafka-avro-console-consumer, choose the format avro-json."
    )]
    AmbiguousDecimal,
    #[error(
        "has a decimal in quotes, which is read as its bytes because of the field's precision. If \
         it is a number, remove the quotes."
    )]
    DigitsAsBytes,
    #[error(
        "has a cell NULL or \\N, which is kept as text. If it means null, set it as the null \
         text."
    )]
    NullAsText,
    #[error(
        "has a backslash, which is kept as text. If the file is from PostgreSQL's COPY or from \
         MySQL, choose the format database-text."
    )]
    EscapeAsText,
    #[error("is a row whose cells are all empty. Such rows are left out.")]
    BlankRow,
    #[error(
        "has the key NULL or \\N, which is kept as text. If it means null, set it as the null \
         text."
    )]
    NullAsKey,
    #[error(
        "has a character outside ASCII in binary data, which is read as one byte and not as \
         UTF-8. Write such data in hexadecimal digits, as in 0xC3A9."
    )]
    CharacterAsByte,
    #[error(
        "has a cell such as 0x41FF for a field of bytes, which is read as hexadecimal digits. \
         --hex-cells bytes confirms that, and --hex-cells text reads it like other text."
    )]
    AssumedHex,
    #[error(
        "has text in a Protobuf field of bytes, which is read as Base64. Write other binary data \
         in hexadecimal digits, as in 0xC3A9."
    )]
    TextAsBase64,
    #[error(
        "has an empty cell, which becomes an empty string. If such cells mean null, as in the \
         files of PostgreSQL and SQLite, set the null text to \"\"."
    )]
    NullAsEmpty,
    #[error(
        "seems to have the backslash escapes of MySQL's INTO OUTFILE, which CSV keeps as text. \
         Export without FIELDS, and choose the format database-text."
    )]
    BackslashInCsv,
    #[error(
        "begins a JSON array, which becomes one record. --input-format json-array writes a \
         record for each element."
    )]
    ArrayAsRecord,
    #[error(
        "was exported without its bytes, and so does not name its Protobuf message. Such records \
         become the selected message."
    )]
    UnknownMessage,
    #[error(
        "has a null, which the schema could also encode. Without exported bytes it becomes a \
         tombstone, or a record without a key."
    )]
    NullAsTombstone,
    #[error("ends a download that stopped at its limit. The topic has more records.")]
    Truncated,
    #[error("repeats the header row, as in concatenated files. Such rows become records.")]
    RepeatedHeader,
    #[error("does not contain the key separator. Such lines get no key.")]
    MissingSeparator,
    #[error(
        "has an empty key or the key null, as consumers print a record without a key. It is \
         written as a key; a line without the separator gets none."
    )]
    NullAsSeparatedKey,
    #[error(
        "is an exported record, but all its members are read as one value. The format export \
         restores it."
    )]
    ExportAsValue,
    #[error("is not a row of a table, so the columns to skip stay in the records.")]
    UnusedSkippedColumns,
    #[error("is an exported record, which keeps its key. The key field has no effect.")]
    UnusedKeyField,
    #[error(
        "is not a row of a table, so the null text has no effect. --null-marker writes tombstones."
    )]
    UnusedNullText,
}

#[derive(Default)]
pub(crate) struct Warnings {
    all: Vec<(u64, Warning)>,
    taken: usize,
}

impl Warnings {
    pub fn add(&mut self, line: u64, warning: Warning) {
        if self.all.iter().all(|(_, earlier)| *earlier != warning) {
            self.all.push((line, warning));
        }
    }

    pub fn take(&mut self) -> &[(u64, Warning)] {
        &self.all[std::mem::replace(&mut self.taken, self.all.len())..]
    }
}

/// A JSON error's message without its position, which is relative to one value and not to the whole
/// input.
pub(crate) fn json_problem(error: &serde_json::Error) -> String {
    let message = error.to_string();
    format!("{:.300}", message.rsplit_once(" at line ").map_or(&*message, |(problem, _)| problem))
}
