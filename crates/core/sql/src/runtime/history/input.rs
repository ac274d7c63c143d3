//! Decodes the records of one input stream or table into SQL rows for a history (bounded) query.

use std::ops::Range;
use std::sync::Arc;
use std::vec::IntoIter;

use headwater_topology::{BadRecord, Cause, FormatError, InputRecord, UnusableRecord};

use super::Memory;
use super::batches::{Batches, Destination};
use super::columns::{CopiedColumns, UsedColumns};
use super::copied::read_copied;
use super::operators::pipeline::{self, Work, located, work_ahead};
use super::table::Table;
use super::version::{TableKey, Version, write_version};
use crate::collection::CollectionKind;
use crate::error::{Error, ErrorKind, Result};
use crate::expr::eval::Program;
use crate::format::dictionary::Dictionaries;
use crate::host::Host;
use crate::plan::Pipeline;
use crate::planner::Select;
use crate::record::RecordQueue;
use crate::record::migration::{MigrationCheck, Verdict, removes_former_key};
use crate::runtime::decoder::{Decoder, Key};
use crate::runtime::report;
use crate::runtime::source::{NULL_PRIMARY_KEY, TopicFormat, is_null_key};
use crate::value::{Row, Value};

/// [`InputDecoder::decode`] stops when its rows take this much memory.
const MAX_DECODED_BYTES: usize = 2 << 20;
/// The estimated memory of a row in a later stage, beside its values.
const ROW_OVERHEAD_BYTES: usize = 192;

/// The state that a query shares with its subqueries.
pub(super) struct Shared<'a> {
    pub root: &'a Select,
    pub host: &'a Arc<dyn Host>,
    pub memory: Memory,
    pub interrupter: &'a crate::runtime::Interrupter,
    /// The index to assign to the next input stream or table. Inputs are numbered across the
    /// outermost query and its subqueries.
    pub next_input: usize,
}

pub(super) struct TopicInput {
    index: usize,
    /// Whether the caller has been told to read this topic.
    pub is_requested: bool,
    table: Option<Table>,
    pub decoder: Arc<InputDecoder>,
    /// The row most recently read. Columns that the query does not use stay NULL.
    row: Row,
    origin: Origin,
    host: Arc<dyn Host>,
}

/// What an input does next, at its start and after its records have been fed.
pub(super) enum Progress {
    /// The caller must read the input with this index.
    Read(usize),
    /// Some rows of a table, which the caller must feed like those of a stream.
    Rows(Decoded),
    Ended,
}

/// Decodes and filters the records of one input of a history query. It changes no state, so several
/// threads can use it at once.
pub struct InputDecoder {
    decoder: Decoder,
    used_columns: Vec<usize>,
    is_table: bool,
    is_strict: bool,
    /// If the WHERE clause matches only specific record keys: those keys, sorted.
    wanted_keys: Option<Vec<Row>>,
    /// The WHERE conditions that use only this input, applied while decoding. If they raise an
    /// error or a warning for a row, the row is kept, so that the query's main filter reports the
    /// problem.
    filter: Option<Program>,
    migrations: Option<MigrationCheck>,
    columns: Option<UsedColumns>,
    /// Set if the rows go to PostgreSQL's operators, as batches.
    destination: Option<Arc<Destination>>,
}

/// Rows of a table's copy.
pub enum CopiedRows<'a> {
    /// One row, as [`write_copied`](super::write_copied) has written it.
    Record(&'a [u8]),
    Columns(&'a CopiedColumns, Range<usize>),
}

/// Decoded records, in their order, for [`Run::feed_decoded`](crate::Run::feed_decoded).
pub struct Decoded {
    items: IntoIter<Item>,
    /// The values of the used columns of all [`Item::Row`]s in one flat list, which avoids an
    /// allocation per row.
    values: IntoIter<Value>,
    events: IntoIter<Event>,
    works: IntoIter<Work>,
    /// The encoded [`Version`]s of a table's rows.
    versions: Vec<u8>,
}

impl Decoded {
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.items.len() == 0
    }

    /// Whether only a few computed rows remain to be fed, which is not worth another thread.
    pub fn is_light(&self) -> bool {
        const MAX_BYTES: usize = 256 << 10;
        let bytes = self.works.as_slice().iter().map(Work::computed_bytes).sum::<Option<usize>>();
        self.items.len() == self.works.len() && bytes.is_some_and(|bytes| bytes <= MAX_BYTES)
    }

    /// The work on a batch, if the next records are one.
    pub(super) fn first_work(&mut self) -> Option<&mut Work> {
        let is_next = matches!(self.items.as_slice().first(), Some(Item::Batch));
        self.works.as_mut_slice().first_mut().filter(|_| is_next)
    }

    pub(super) fn remove_finished_work(&mut self) {
        if self.first_work().is_some_and(|work| work.is_finished()) {
            self.items.next();
            self.works.next();
        }
    }
}

impl From<Work> for Decoded {
    fn from(work: Work) -> Decoded {
        let mut decoded = DecodedBuilder::default();
        decoded.push_work(Some(work));
        decoded.finish()
    }
}

/// The state of one call of [`InputDecoder::decode`].
#[derive(Default)]
struct DecodedBuilder {
    items: Vec<Item>,
    values: Vec<Value>,
    events: Vec<Event>,
    works: Vec<Work>,
    /// If it is set, it gets the rows.
    batches: Option<Batches>,
    versions: Vec<u8>,
    byte_size: usize,
    /// The row that is being read. It has only NULLs between two records.
    row: Row,
    dictionaries: Dictionaries,
    /// Whether each record of a table is the last one of its key.
    has_latest_records: bool,
}

impl DecodedBuilder {
    /// Adds the row that has been read, and takes its values.
    #[inline(always)]
    fn push_row(&mut self, columns: &[usize], timestamp: i64, is_accepted: bool, origin: Origin) {
        if let Some(batches) = &mut self.batches {
            let values = columns.iter().map(|index| &self.row[*index]);
            self.byte_size +=
                size_of::<Item>() + values.clone().map(Value::byte_size).sum::<usize>();
            batches.push(values, origin);
            return self.clear_row(columns);
        }

        self.items.push(Item::Row { timestamp, is_accepted, origin });
        self.byte_size += size_of::<Item>();
        for &index in columns {
            self.byte_size += self.row[index].byte_size();
            self.values.push(std::mem::take(&mut self.row[index]));
        }
    }

    #[inline(always)]
    fn clear_row(&mut self, columns: &[usize]) {
        for &index in columns {
            if let Some(value) = self.row.get_mut(index) {
                value.set(Value::Null);
            }
        }
    }

    fn push_work(&mut self, work: Option<Work>) {
        self.items.extend(work.is_some().then_some(Item::Batch));
        self.works.extend(work);
    }

    fn end_batch(&mut self) {
        let work = self.batches.as_mut().and_then(Batches::finish);
        self.push_work(work);
    }

    fn push_event(&mut self, event: Event) {
        self.end_batch();
        self.byte_size += event.byte_size();
        self.items.push(Item::Event);
        self.events.push(event);
    }

    /// Adds the version that was written to `versions` from `start` on.
    fn push_update(&mut self, start: usize) {
        self.byte_size += self.versions.len() - start;
        let end = u32::try_from(self.versions.len()).expect("a record is far smaller than 4 GiB");
        match self.items.last_mut() {
            Some(Item::Updates { end: last, .. }) => *last = end,
            _ => self.items.push(Item::Updates { start: start as u32, end }),
        }
    }

    fn push_table_row(&mut self, version: Version<'_>) -> Result<()> {
        if !version.is_deletion() {
            let start = self.values.len();
            let timestamp = version.read_row(&mut self.values)?;
            self.byte_size += self.values[start..].iter().map(Value::byte_size).sum::<usize>();
            if let Some(batches) = &mut self.batches {
                batches.push(self.values.iter(), (0, 0));
                self.values.clear();
            } else {
                self.items.push(Item::Row { timestamp, is_accepted: false, origin: (0, 0) });
            }
        }
        Ok(())
    }

    fn finish(mut self) -> Decoded {
        self.end_batch();
        work_ahead(&mut self.works);
        Decoded {
            works: self.works.into_iter(),
            items: self.items.into_iter(),
            values: self.values.into_iter(),
            events: self.events.into_iter(),
            versions: self.versions,
        }
    }
}

pub(super) struct StreamRow<'a> {
    pub row: &'a [Value],
    pub timestamp: i64,
    /// Whether the row is already known to pass the input's filter, which then need not be
    /// evaluated again.
    pub is_accepted: bool,
}

/// The partition and the offset of a stream's record.
type Origin = (i32, i64);

/// The result of reading one input record.
#[derive(Clone, Copy)]
enum Item {
    /// A row, which has the next values of [`Decoded::values`].
    Row { timestamp: i64, is_accepted: bool, origin: Origin },
    /// Rows in the next of [`Decoded::works`].
    Batch,
    /// Consecutive updates of a table, which are this range of [`Decoded::versions`].
    Updates { start: u32, end: u32 },
    /// The next of [`Decoded::events`]. They are kept apart because they are much larger than rows.
    Event,
}

/// Errors stay in record order, so that one beyond the query's LIMIT
/// does not fail it.
enum Event {
    Unusable(Cause, Box<BadRecord>),
    Failure(Error),
}

impl Event {
    fn byte_size(&self) -> usize {
        match self {
            Event::Unusable(_, record) => size_of::<BadRecord>() + record.reason.len(),
            // Count a failure as the whole memory limit, so that decoding stops: the query ends at
            // this record.
            Event::Failure(_) => MAX_DECODED_BYTES,
        }
    }
}

impl InputDecoder {
    fn builder(&self) -> DecodedBuilder {
        DecodedBuilder {
            batches: self.destination.as_ref().map(Batches::new),
            ..Default::default()
        }
    }

    /// Decodes and removes the first records of the queue, until it is empty or the decoded rows
    /// use about 2 MiB.
    pub fn decode(&self, records: &mut RecordQueue) -> Decoded {
        let row_count = if self.is_table || self.destination.is_some() { 0 } else { records.len() };
        let value_count = row_count * self.used_columns.len();
        let mut decoded = DecodedBuilder {
            items: Vec::with_capacity(row_count),
            values: Vec::with_capacity(value_count.min(MAX_DECODED_BYTES / size_of::<Value>())),
            dictionaries: Dictionaries::new(self.used_columns.last().map_or(0, |last| last + 1)),
            ..self.builder()
        };

        let mut count = 0;
        for record in records.iter() {
            self.add(record.partition(), &record.to_input(), &mut decoded);
            count += 1;
            if decoded.byte_size >= MAX_DECODED_BYTES {
                break;
            }
        }

        records.discard(count);
        decoded.finish()
    }

    /// `None` if the query needs records, because it reads them by ksqlDB's rules.
    pub fn columns(&self) -> Option<&UsedColumns> {
        self.columns.as_ref()
    }

    /// Decodes rows of a table's copy. The query takes them like those of a stream, since no later
    /// record can replace one.
    pub fn decode_copied<'a>(&self, rows: impl IntoIterator<Item = CopiedRows<'a>>) -> Decoded {
        let mut decoded = DecodedBuilder { has_latest_records: true, ..self.builder() };
        for rows in rows {
            match rows {
                CopiedRows::Record(record) => self.add(0, &read_copied(record), &mut decoded),
                CopiedRows::Columns(columns, rows) => {
                    let batches =
                        decoded.batches.as_mut().expect("the query has asked for columns");
                    batches
                        .extend(&columns.0, rows)
                        .into_iter()
                        .for_each(|it| decoded.push_work(it));
                }
            }
        }
        decoded.finish()
    }

    pub(crate) fn decode_one(&self, partition: i32, record: &InputRecord<'_>) -> Decoded {
        let mut decoded = self.builder();
        self.add(partition, record, &mut decoded);
        decoded.finish()
    }

    #[inline(always)]
    fn add(&self, partition: i32, record: &InputRecord<'_>, decoded: &mut DecodedBuilder) {
        if !record.is_mark()
            && let Err(error) = self.try_add(partition, record, decoded)
        {
            decoded.row.clear();
            decoded.push_event(self.refusal(partition, record, error));
        }
    }

    #[inline(always)]
    fn try_add(
        &self,
        partition: i32,
        record: &InputRecord<'_>,
        decoded: &mut DecodedBuilder,
    ) -> Result<(), FormatError> {
        let checks_key = self.migrations.is_some() || self.wanted_keys.is_some();
        let text_key = if checks_key { None } else { self.decoder.unused_text_key(record) };
        let key = if text_key.is_some() { Key::default() } else { self.decoder.key(record)? };
        if let Some(migrations) = &self.migrations {
            if record.value.is_none() && removes_former_key(&record.headers) {
                return Ok(());
            }

            // Only the key is checked: a value that does not fit gets a warning.
            let mut value = record.value.map(|_| Row::new());
            match migrations.check(record.offset, &key.0, value.as_mut()) {
                Verdict::Use => {}
                Verdict::Skip => return Ok(()),
                Verdict::Stop(reason) => {
                    let error = Error::new(format!("{reason} Run ALTER SOURCE … REFRESH."));
                    decoded.push_event(Event::Failure(error));
                    return Ok(());
                }
            }
        }

        if self.wanted_keys.as_ref().is_some_and(|keys| keys.binary_search(&key.0).is_err()) {
            return Ok(());
        }
        let (row, timestamp) = self.decoder.row(
            &key,
            partition,
            record,
            &mut decoded.row,
            &mut decoded.dictionaries,
        )?;
        let is_update = self.is_table && !decoded.has_latest_records;
        let filter = self.filter.as_ref().filter(|_| is_update || decoded.batches.is_none());
        let verdict = filter.and_then(|filter| filter.is_true_without_effects(row?));
        let row = row.filter(|_| verdict != Some(false));

        if self.is_table && text_key.is_none() && is_null_key(&key.0) {
            let record = self.bad_record(partition, record, NULL_PRIMARY_KEY.to_owned());
            decoded.push_event(Event::Unusable(Cause::NullKey, record));
        } else if is_update {
            // Emit a table update even if the filter rejected the row, because the record still
            // replaces the earlier row of its key.
            let key = text_key.map_or(TableKey::Columns(&key.0, key.1), TableKey::Text);
            let row = row.map(|row| (&row[..], timestamp));
            let start = decoded.versions.len();
            write_version(key, row, &self.used_columns, &mut decoded.versions);
            decoded.push_update(start);
        } else if row.is_some() {
            let origin = (partition, record.offset);
            decoded.push_row(&self.used_columns, timestamp, verdict.is_some(), origin);
            return Ok(());
        }
        decoded.clear_row(&self.used_columns);
        Ok(())
    }

    fn refusal(&self, partition: i32, record: &InputRecord<'_>, error: FormatError) -> Event {
        match error {
            FormatError::Unavailable(reason) => Event::Failure(Error::unavailable(reason)),
            FormatError::Invalid(reason) if self.is_strict => {
                Event::Failure(Error { kind: ErrorKind::Misfit, ..Error::new(reason) })
            }
            FormatError::Invalid(reason) => {
                Event::Unusable(Cause::Unreadable, self.bad_record(partition, record, reason))
            }
        }
    }

    fn bad_record(
        &self,
        partition: i32,
        record: &InputRecord<'_>,
        reason: String,
    ) -> Box<BadRecord> {
        Box::new(BadRecord {
            topic: self.decoder.topic.clone(),
            partition,
            offset: record.offset,
            timestamp: record.timestamp,
            key: None,
            value: None,
            headers: Vec::new(),
            reason,
        })
    }
}

impl TopicInput {
    pub fn new(
        pipeline: &Pipeline,
        mut formats: [TopicFormat; 2],
        (filter, columns): (Option<Program>, Option<UsedColumns>),
        limit: Option<usize>,
        shared: &mut Shared<'_>,
    ) -> Result<TopicInput> {
        let index = shared.next_input;
        shared.next_input += 1;
        let is_strict = shared.root.is_provisional && pipeline.source.is_inferred();
        let is_table = pipeline.source.kind == CollectionKind::Table;
        let migrations = MigrationCheck::new(&pipeline.source);
        formats[0].reader.notes_migrations = migrations.is_some();
        TopicFormat::note_changed_types(&mut formats, &pipeline.source);
        TopicFormat::refuse_invalid_text(&mut formats, pipeline, false);

        Ok(TopicInput {
            index,
            is_requested: false,
            table: is_table.then(|| Table::new(limit, shared.memory.clone(), shared.host.clone())),
            decoder: Arc::new(InputDecoder {
                decoder: Decoder::new(pipeline, formats, is_strict)?,
                used_columns: (0..pipeline.used.len())
                    .filter(|index| pipeline.used[*index])
                    .collect(),
                is_table,
                is_strict,
                wanted_keys: shared.root.inputs[index].bounds.keys.clone(),
                filter,
                migrations,
                columns,
                destination: None,
            }),
            row: vec![Value::Null; pipeline.used.len()],
            origin: (0, 0),
            host: shared.host.clone(),
        })
    }

    /// Sends the rows into a pipeline. It must be called before they are requested.
    pub fn connect(&mut self, mut pipeline: pipeline::Pipeline) {
        let decoder = Arc::get_mut(&mut self.decoder).expect("no caller has the decoder yet");
        pipeline.stream = (!decoder.is_table).then(|| decoder.decoder.topic.clone());
        let (width, positions) = (self.row.len(), decoder.used_columns.clone());
        decoder.destination =
            Some(Destination { pipeline: pipeline.into(), width, positions }.into());
    }

    pub fn advance(&mut self) -> Result<Progress> {
        if !std::mem::replace(&mut self.is_requested, true) {
            return Ok(Progress::Read(self.index));
        }

        let Some(table) = &mut self.table else { return Ok(Progress::Ended) };
        let max_bytes = table.begin_batch()?;

        // A later stage can keep each row with all its columns.
        let row_bytes = ROW_OVERHEAD_BYTES + size_of_val(&self.row[..]);
        let mut batch = self.decoder.builder();
        while batch.byte_size < max_bytes && table.pop_first(|it| batch.push_table_row(it))? {
            batch.byte_size += row_bytes;
        }

        Ok(match batch.byte_size {
            0 if table.start_second_pass() => Progress::Read(self.index),
            0 => Progress::Ended,
            _ => Progress::Rows(batch.finish()),
        })
    }

    /// Takes the next decoded record if it is a row, and returns it with its timestamp. With
    /// `only_accepted`, the row must also be known to pass the input's filter.
    #[inline(always)]
    pub fn next_row(
        &mut self,
        records: &mut Decoded,
        only_accepted: bool,
    ) -> Option<(&[Value], i64)> {
        match *records.items.as_slice().first()? {
            Item::Row { timestamp, is_accepted, origin } if is_accepted || !only_accepted => {
                self.origin = origin;
                records.items.next();
                Some((self.load_row(records), timestamp))
            }
            _ => None,
        }
    }

    #[inline(always)]
    fn load_row(&mut self, records: &mut Decoded) -> &[Value] {
        for &index in &self.decoder.used_columns {
            self.row[index]
                .set(records.values.next().expect("a row has a value for each used column"));
        }
        &self.row
    }

    /// Adds the place of a stream's last record to the error of a value that was computed from it.
    pub fn locate(&self, error: Error) -> Error {
        let (topic, (partition, offset)) = (&self.decoder.decoder.topic, self.origin);
        if self.table.is_none() { located(error, topic, (partition.into(), offset)) } else { error }
    }

    /// Processes the next decoded record. For a stream, returns its row; a table's rows are buffered
    /// until its last record has been read.
    pub fn feed(&mut self, records: &mut Decoded) -> Result<Option<StreamRow<'_>>> {
        let Some(item) = records.items.next() else { return Ok(None) };
        if let Item::Row { timestamp, is_accepted, origin } = item {
            self.origin = origin;
            return Ok(Some(StreamRow { row: self.load_row(records), timestamp, is_accepted }));
        }

        if let Item::Updates { start, end } = item {
            let table = self.table.as_mut().expect("only a table has updates");
            return table.update(&records.versions[start as usize..end as usize]).map(|()| None);
        }

        match records.events.next().expect("each event has an item") {
            Event::Unusable(..) if self.table.as_ref().is_some_and(Table::is_in_second_pass) => {}
            Event::Unusable(cause, record) => {
                report(&*self.host, &UnusableRecord { cause, record: *record })?
            }
            Event::Failure(error) => return Err(error),
        }
        Ok(None)
    }
}
