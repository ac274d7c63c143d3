//! Decodes the records of one input stream or table into SQL rows for a history (bounded) query.

use std::sync::Arc;
use std::vec::IntoIter;

use headwater_topology::{BadRecord, Cause, FormatError, InputRecord, UnusableRecord};

use super::Memory;
use super::spill::Version;
use super::table::Table;
use crate::error::{Error, ErrorKind, Result};
use crate::expr::eval::Program;
use crate::host::Host;
use crate::plan::Pipeline;
use crate::planner::Select;
use crate::runtime::decoder::{Decoder, Key};
use crate::runtime::report;
use crate::runtime::source::is_null_key;
use crate::source::SourceKind;
use crate::value::{Row, Value, row_bytes};

/// [`InputDecoder::decode`] stops when its rows take this much memory.
const MAX_DECODED_BYTES: usize = 2 << 20;

/// The state that a query shares with its subqueries.
pub(super) struct Shared<'a> {
    pub root: &'a Select,
    pub host: &'a Arc<dyn Host>,
    pub memory: Memory,
    /// The index to assign to the next input stream or table. Inputs are numbered across the
    /// outermost query and its subqueries.
    pub next_input: usize,
}

pub(super) struct TopicInput {
    pub index: usize,
    /// Whether the caller has been told to read this topic.
    pub is_requested: bool,
    pub table: Option<Table>,
    pub decoder: Arc<InputDecoder>,
    /// The row most recently read from a SQL stream. Columns that the query does not use stay NULL.
    row: Row,
    host: Arc<dyn Host>,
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
}

/// Decoded records, in their order, for [`Run::feed_decoded`](crate::Run::feed_decoded).
pub struct Decoded {
    pub(super) items: IntoIter<Item>,
    /// The values of the used columns of all [`Item::Row`]s in one flat list, which avoids an
    /// allocation per row.
    pub(super) values: IntoIter<Value>,
}

impl Decoded {
    pub fn is_empty(&self) -> bool {
        self.items.len() == 0
    }
}

pub(super) struct StreamRow<'a> {
    pub row: &'a [Value],
    pub timestamp: i64,
    /// Whether the row is already known to pass the input's filter, which then need not be
    /// evaluated again.
    pub is_accepted: bool,
}

/// The result of reading one input record: a row, a table update or an error. Errors stay in record
/// order, so that one beyond the query's LIMIT does not fail it.
pub(super) enum Item {
    Row { timestamp: i64, is_accepted: bool },
    Update(Key, Version),
    Unreadable(Box<BadRecord>),
    Failure(Error),
}

impl Item {
    fn byte_size(&self) -> usize {
        match self {
            Item::Row { .. } => size_of::<Item>(),
            Item::Update(key, version) => row_bytes(&key.0) + version.row.len(),
            Item::Unreadable(record) => size_of::<BadRecord>() + record.reason.len(),
            // Count a failure as the whole memory limit, so that decoding stops: the query ends at
            // this record.
            Item::Failure(_) => MAX_DECODED_BYTES,
        }
    }
}

impl InputDecoder {
    /// Decodes records, each given with its partition, until the input ends or the decoded rows use
    /// about 2 MiB.
    pub fn decode(&self, records: &mut dyn Iterator<Item = (i32, InputRecord<'_>)>) -> Decoded {
        let mut items = Vec::with_capacity(records.size_hint().0);
        let value_count =
            if self.is_table { 0 } else { items.capacity() * self.used_columns.len() };
        let mut values =
            Vec::with_capacity(value_count.min(MAX_DECODED_BYTES / size_of::<Value>()));
        let mut buffer = Row::new();
        let mut bytes = 0;

        while bytes < MAX_DECODED_BYTES
            && let Some((partition, record)) = records.next()
        {
            let item = self.read(partition, &record, &mut buffer).unwrap_or_else(|error| {
                buffer.clear();
                Some(self.refusal(partition, &record, error))
            });

            // Move the used columns out of the row buffer, which resets it to NULLs for the next
            // record.
            for &index in &self.used_columns {
                let value = buffer.get_mut(index).map(std::mem::take).unwrap_or_default();
                if matches!(item, Some(Item::Row { .. })) {
                    bytes += value.byte_size();
                    values.push(value);
                }
            }

            if let Some(item) = item {
                bytes += item.byte_size();
                items.push(item);
            }
        }

        Decoded { items: items.into_iter(), values: values.into_iter() }
    }

    fn read(
        &self,
        partition: i32,
        record: &InputRecord<'_>,
        buffer: &mut Row,
    ) -> Result<Option<Item>, FormatError> {
        let key = self.decoder.key(record)?;
        if self.wanted_keys.as_ref().is_some_and(|keys| keys.binary_search(&key.0).is_err()) {
            return Ok(None);
        }
        let (row, timestamp) = self.decoder.row(&key, partition, record, buffer)?;
        let verdict = self.filter.as_ref().and_then(|filter| filter.is_true_without_effects(row?));
        let row = row.filter(|_| verdict != Some(false));
        if !self.is_table {
            return Ok(row.map(|_| Item::Row { timestamp, is_accepted: verdict.is_some() }));
        }
        // Emit a table update even if the filter rejected the row, because the record still
        // replaces the earlier row of its key.
        let version = row.map(|row| Version::new(row, timestamp)).unwrap_or_default();
        Ok((!is_null_key(&key.0)).then_some(Item::Update(key, version)))
    }

    fn refusal(&self, partition: i32, record: &InputRecord<'_>, error: FormatError) -> Item {
        match error {
            FormatError::Unavailable(reason) => Item::Failure(Error::unavailable(reason)),
            FormatError::Invalid(reason) if self.is_strict => {
                Item::Failure(Error { kind: ErrorKind::Misfit, ..Error::new(reason) })
            }
            FormatError::Invalid(reason) => Item::Unreadable(Box::new(BadRecord {
                topic: self.decoder.topic.clone(),
                partition,
                offset: record.offset,
                timestamp: record.timestamp,
                key: None,
                value: None,
                headers: Vec::new(),
                reason,
            })),
        }
    }
}

impl TopicInput {
    pub fn new(
        pipeline: &Pipeline,
        filter: Option<Program>,
        limit: Option<usize>,
        shared: &mut Shared<'_>,
    ) -> Result<TopicInput> {
        let index = shared.next_input;
        shared.next_input += 1;
        let is_strict = shared.root.is_provisional && pipeline.source.is_inferred();
        let is_table = pipeline.source.kind == SourceKind::Table;
        Ok(TopicInput {
            index,
            is_requested: false,
            table: is_table.then(|| Table::new(limit, shared.memory.clone(), shared.host.clone())),
            decoder: Arc::new(InputDecoder {
                decoder: Decoder::new(pipeline, is_strict, shared.host)?,
                used_columns: (0..pipeline.used.len())
                    .filter(|index| pipeline.used[*index])
                    .collect(),
                is_table,
                is_strict,
                wanted_keys: shared.root.inputs[index].bounds.keys.clone(),
                filter,
            }),
            row: vec![Value::Null; pipeline.used.len()],
            host: shared.host.clone(),
        })
    }

    /// Processes one decoded record. For a stream, returns its row; a table's rows are buffered
    /// until its last record has been read.
    pub fn feed(
        &mut self,
        item: Item,
        values: &mut IntoIter<Value>,
    ) -> Result<Option<StreamRow<'_>>> {
        match item {
            Item::Row { timestamp, is_accepted } => {
                for &index in &self.decoder.used_columns {
                    self.row[index] =
                        values.next().expect("a row has a value for each used column");
                }
                return Ok(Some(StreamRow { row: &self.row, timestamp, is_accepted }));
            }
            Item::Update(key, version) => {
                self.table.as_mut().expect("only a table has updates").update(key, version)?
            }
            Item::Unreadable(_) if self.table.as_ref().is_some_and(Table::is_in_second_pass) => {}
            Item::Unreadable(record) => {
                report(&*self.host, &UnusableRecord { cause: Cause::Unreadable, record: *record })?
            }
            Item::Failure(error) => return Err(error),
        }
        Ok(None)
    }
}
