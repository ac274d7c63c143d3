//! How the records of a table's topic are stored in its local copy, and their keys there.
//!
//! A copy is built again when this encoding changes, so it needs no compatibility.

use std::sync::Arc;

use headwater_columns::Datum;
use headwater_schema::binary::avro::{write_bytes, write_long};
use headwater_topology::{Field, FormatError, InputRecord, Part, RawRecord};

use crate::collection::{Collection, CollectionKind};
use crate::datums;
use crate::error::{Condition, Error, Result, ValueError};
use crate::expr::eval::Program;
use crate::format::dictionary::Dictionaries;
use crate::format::internal::Input;
use crate::host::Host;
use crate::plan::Pipeline;
use crate::plan::index::{IndexScan, KeyColumn, MAX_KEY_BYTES};
use crate::record::REFRESH_ADVICE;
use crate::record::migration::{MigrationCheck, Verdict, removes_former_key};
use crate::runtime::decoder::{Decoder, Key};
use crate::runtime::source::{NULL_PRIMARY_KEY, TopicFormat, is_null_key};
use crate::sortable;
use crate::value::{Row, Value};

/// The first byte of the key of a record whose own key cannot be used. Every query reads these
/// records, and reports them as it would in the topic.
const UNUSABLE: u8 = 0;
const USABLE: u8 = 1;
/// A key with more columns is decoded as a row.
const MAX_FLAT_KEY_COLUMNS: usize = 4;

/// Appends a record in the form in which a copy has it.
pub fn write_copied(record: &InputRecord<'_>, out: &mut Vec<u8>) {
    let optional = |bytes: Option<&[u8]>, out: &mut Vec<u8>| match bytes {
        Some(bytes) => write_bytes(out, bytes),
        None => write_long(out, -1),
    };

    write_long(out, record.offset);
    write_long(out, record.timestamp);
    optional(record.key, out);
    optional(record.value, out);
    for (name, value) in &record.headers {
        write_bytes(out, name.as_bytes());
        optional(value.as_deref(), out);
    }
}

pub(super) fn read_copied(bytes: &[u8]) -> InputRecord<'_> {
    fn optional<'a>(input: &mut Input<'a>) -> Result<Option<&'a [u8]>, ValueError> {
        usize::try_from(input.long()?).ok().map(|length| input.take(length)).transpose()
    }

    let read = || {
        let input = &mut Input(bytes);
        let (offset, timestamp) = (input.long()?, input.long()?);
        let (key, value) = (optional(input)?, optional(input)?);

        let mut headers = Vec::new();
        while !input.0.is_empty() {
            let name = String::from_utf8_lossy(input.bytes()?).into_owned();
            headers.push((name, optional(input)?.map(<[u8]>::to_vec)));
        }
        Ok::<_, ValueError>(InputRecord { offset, timestamp, key, value, headers })
    };
    read().expect("a copied record has passed its checksum")
}

/// The record that [`write_copied`] has written.
pub fn copied_record(bytes: &[u8]) -> RawRecord {
    let InputRecord { timestamp, key, value, headers, .. } = read_copied(bytes);
    RawRecord { key: key.map(<[u8]>::to_vec), value: value.map(<[u8]>::to_vec), timestamp, headers }
}

/// Computes the key of each record in a copy. Rows sort by it as they do after a scan of the topic.
pub struct RowKeys {
    decoder: Decoder,
    migrations: Option<MigrationCheck>,
    is_stream: bool,
    /// The numbers of the value's and of the key's columns.
    widths: [usize; 2],
}

impl RowKeys {
    /// All keys of rows are at or above this one.
    pub const FIRST_USABLE: &[u8] = &[USABLE];

    pub fn new(table: &Collection, host: &Arc<dyn Host>) -> Result<RowKeys> {
        let used = vec![false; table.columns.len()];
        RowKeys::of(&Pipeline { source: table.clone(), used, steps: Vec::new() }, host)
    }

    pub(super) fn of(input: &Pipeline, host: &Arc<dyn Host>) -> Result<RowKeys> {
        let mut formats = TopicFormat::with_microseconds(input, host)?;
        let migrations = MigrationCheck::new(&input.source);
        formats[0].reader.notes_migrations = migrations.is_some();
        TopicFormat::note_changed_types(&mut formats, &input.source);
        TopicFormat::refuse_invalid_text(&mut formats, input, false);

        let is_stream = input.source.kind == CollectionKind::Stream;
        let widths = [Part::Value, Part::Key].map(|part| input.source.fields(part).len());
        Ok(RowKeys { decoder: Decoder::new(input, formats, false)?, migrations, is_stream, widths })
    }

    /// Everything in a table's definition on which its keys depend.
    pub fn identity(table: &Collection) -> String {
        let Collection { topic, key_format, window, capture, .. } = table;
        format!("3 {topic} {key_format:?} {:?} {window:?} {capture:?}", table.fields(Part::Key))
    }

    /// Replaces `out` with a record's key. Returns false if the record changes no row.
    pub fn write(&self, record: &InputRecord<'_>, out: &mut Vec<u8>) -> Result<bool> {
        out.clear();
        if self.write_flat(record, out).is_some() {
            return Ok(true);
        }

        match self.usable_key(record) {
            Ok(None) => return Ok(false),
            Ok(Some((mut key, window))) => {
                key.extend(window.iter().flat_map(|it| [it.start, it.end]).map(Value::BigInt));
                write_usable(&key, out);
            }
            Err(FormatError::Invalid(_)) => {
                out.push(UNUSABLE);
                out.extend_from_slice(record.key.unwrap_or_default());
            }
            Err(FormatError::Unavailable(reason)) => return Err(Error::unavailable(reason)),
        }
        Ok(true)
    }

    fn write_flat(&self, record: &InputRecord<'_>, out: &mut Vec<u8>) -> Option<()> {
        let mut datums = [Datum::Null; MAX_FLAT_KEY_COLUMNS];
        let mut values = [const { Value::Null }; MAX_FLAT_KEY_COLUMNS];
        let width = Some(self.widths[1]).filter(|width| *width <= MAX_FLAT_KEY_COLUMNS)?;
        let (datums, values) = (&mut datums[..width], &mut values[..width]);
        self.read_flat_key(record, datums, values)?;

        for (datum, value) in datums.iter().zip(&mut *values).filter(|(_, it)| it.is_null()) {
            value.set(datums::value(*datum));
        }
        write_usable(values, out);
        Some(())
    }

    /// Reads the key of a record that has a row, unless that key may be unusable.
    fn read_flat_key<'a>(
        &'a self,
        record: &InputRecord<'a>,
        datums: &mut [Datum<'a>],
        values: &mut [Value],
    ) -> Option<()> {
        let has_enum = self.migrations.as_ref().is_some_and(MigrationCheck::checks_labels_of_key);
        let [reader, _] = self.decoder.readers().filter(|_| record.value.is_some() && !has_enum)?;
        let field = Field { topic: &self.decoder.topic, part: Part::Key, headers: &record.headers };
        reader.read_flat(field, record.key?, datums, values)?;
        (!matches!(datums[0], Datum::Null) || !values[0].is_null()).then_some(())
    }

    /// As [`RowKeys::read_row`], but it puts most columns into `datums`, and only the others into
    /// `values`. Both must have a NULL for each column of the value and of the key. After `None` they
    /// may be partly filled, and only that method can read the record.
    pub(super) fn read_flat<'a>(
        &'a self,
        record: &'a [u8],
        datums: &mut [Datum<'a>],
        values: &mut [Value],
    ) -> Option<()> {
        let ([_, reader], record) = (self.decoder.readers()?, read_copied(record));
        let (datums, key_datums) = datums.split_at_mut(self.widths[0]);
        let (values, key_values) = values.split_at_mut(self.widths[0]);

        let (topic, headers) = (&self.decoder.topic, &record.headers);
        reader.read_flat(
            Field { topic, part: Part::Value, headers },
            record.value?,
            datums,
            values,
        )?;
        if self.read_flat_key(&record, key_datums, key_values).is_none() {
            key_datums.fill(Datum::Null);
            let (key, _) = self.usable_key(&record).ok()??;
            (key.len() == key_values.len()).then(|| key_values.clone_from_slice(&key))?;
        }
        Some(())
    }

    /// The number of the columns of [`RowKeys::read_flat`].
    pub(super) fn flat_width(&self) -> usize {
        self.widths[0] + self.widths[1]
    }

    fn usable_key(&self, record: &InputRecord<'_>) -> Result<Option<Key>, FormatError> {
        if record.is_mark() {
            return Ok(None);
        }

        let (key, window) = self.decoder.key(record)?;
        if let Some(migrations) = &self.migrations {
            let mut value = record.value.map(|_| Row::new());
            match migrations.check(record.offset, &key, value.as_mut()) {
                _ if value.is_none() && removes_former_key(&record.headers) => return Ok(None),
                Verdict::Use => {}
                Verdict::Skip => return Ok(None),
                Verdict::Stop(reason) => return Err(FormatError::Invalid(reason)),
            }
        }
        match is_null_key(&key) {
            true => Err(FormatError::Invalid(String::new())),
            false => Ok(Some((key, window))),
        }
    }

    /// Reads the used columns of a row into `row`, which must have only NULLs. Returns false if a
    /// query would get no row from the record.
    pub(super) fn read_row(&self, record: &[u8], row: &mut Row) -> Result<bool> {
        match self.decode(0, &read_copied(record), row) {
            Ok(has_row) => Ok(has_row),
            Err(FormatError::Invalid(_)) => Ok(false),
            Err(FormatError::Unavailable(reason)) => Err(Error::unavailable(reason)),
        }
    }

    /// The used columns of a record, unless it has no row or cannot be used.
    pub(super) fn row_of(&self, record: &InputRecord<'_>) -> Option<Row> {
        let mut row = Row::new();
        self.decode(0, record, &mut row).ok()?.then_some(row)
    }

    /// As [`RowKeys::read_row`], but a record that cannot be used is an error.
    pub(super) fn require_row(&self, partition: i32, record: &[u8]) -> Result<Option<Row>> {
        let (record, mut row) = (read_copied(record), Row::new());
        match self.decode(partition, &record, &mut row) {
            Ok(has_row) => Ok(has_row.then_some(row)),
            Err(FormatError::Invalid(reason)) => {
                let (offset, topic) = (record.offset, &self.decoder.topic);
                let reason = if reason.is_empty() { NULL_PRIMARY_KEY } else { &reason };
                let message =
                    format!("The record at offset {offset} of {topic} is unusable: {reason}");
                Err(Error::new(message).with_cause(Condition::UnusableRecord))
            }
            // Another attempt would not help.
            Err(FormatError::Unavailable(reason)) if reason.ends_with(REFRESH_ADVICE) => {
                Err(Error::new(reason))
            }
            Err(FormatError::Unavailable(reason)) => Err(Error::unavailable(reason)),
        }
    }

    fn decode(
        &self,
        partition: i32,
        record: &InputRecord<'_>,
        row: &mut Row,
    ) -> Result<bool, FormatError> {
        let key = match self.is_stream && !record.is_mark() {
            true => Some(self.decoder.key(record)?),
            false => self.usable_key(record)?,
        };
        let Some(key) = key else { return Ok(false) };
        let dictionaries = &mut Dictionaries::default();
        Ok(self.decoder.row(&key, partition, record, row, dictionaries)?.0.is_some())
    }

    /// The sorted keys of the only rows that a query needs of an input, if it lists them.
    pub fn listed(input: &crate::planner::Input) -> Option<Vec<Vec<u8>>> {
        let keys = input.bounds.keys.as_ref().filter(|_| input.source.window.is_none())?;
        // The two planners have times in different units, and a double has two zeros.
        let is_ambiguous =
            |it: &Value| matches!(it, Value::Time(_) | Value::Timestamp(_) | Value::Double(_));
        let is_plain =
            |it: &Value| !is_ambiguous(it) && it.micros() == 0 && it.as_slice().is_none();
        if !keys.iter().flatten().all(is_plain) {
            return None;
        }

        let mut encoded = vec![Vec::new(); keys.len()];
        keys.iter().zip(&mut encoded).for_each(|(key, out)| write_usable(key, out));
        encoded.sort();
        encoded.dedup();
        Some(encoded)
    }
}

fn write_usable(key: &[Value], out: &mut Vec<u8>) {
    out.push(USABLE);
    key.iter().for_each(|value| sortable::write_with_nulls_first(value, out));
}

/// Computes the key of each record of a copy in one index.
pub struct CopiedIndexKeys {
    table: Collection,
    rows: RowKeys,
    columns: Vec<(KeyColumn, Program)>,
}

impl CopiedIndexKeys {
    /// The key of the records that cannot be read, which is above all others. Every query reads
    /// them, and reports them as it would in a scan.
    pub const UNREADABLE: &[u8] = &[u8::MAX];

    pub fn new(table: &Collection, scan: &IndexScan, host: &Arc<dyn Host>) -> Result<Self> {
        let is_indexed = |position| scan.columns.iter().any(|it| it.position == position);
        let used = (0..table.columns.len()).map(is_indexed).collect();
        let input = Pipeline { source: table.clone(), used, steps: Vec::new() };

        let compiled = |it: &KeyColumn| Ok((it.clone(), Program::new(&it.value, host)?));
        let columns = scan.columns.iter().map(compiled).collect::<Result<_>>()?;
        Ok(CopiedIndexKeys { rows: RowKeys::of(&input, host)?, table: input.source, columns })
    }

    /// Whether the keys are those that the planner of `scan` expects.
    pub fn fits(&self, table: &Collection, scan: &IndexScan) -> bool {
        self.table == *table && self.columns.iter().map(|(column, _)| column).eq(&scan.columns)
    }

    pub fn key(&self, record: &[u8]) -> Result<Vec<u8>> {
        let (mut row, mut key) = (Row::new(), Vec::new());
        if !self.rows.read_row(record, &mut row)? {
            return Ok(Self::UNREADABLE.to_vec());
        }

        for (column, compared) in &self.columns {
            let Ok(value) = compared.try_eval(&row) else { return Ok(Self::UNREADABLE.to_vec()) };
            sortable::write(&value, column.direction, &mut key);
        }
        key.truncate(MAX_KEY_BYTES);
        Ok(key)
    }
}
