//! Computes the keys of an index from a view's stored rows, and decides when a query has read
//! enough of a range.

use std::sync::Arc;

use headwater_topology::{Field, Format as _, InputRecord, Part, RawRecord};

use super::decoder::Decoder;
use super::source::TopicFormat;
use crate::catalog::Index;
use crate::collection::{Collection, Column, ColumnRole};
use crate::error::{Error, Result};
use crate::expr::eval::Program;
use crate::format::dictionary::Dictionaries;
use crate::format::internal::read_row;
use crate::host::Host;
use crate::plan::index::{IndexScan, KeyColumn, MAX_KEY_BYTES};
use crate::plan::{Pipeline, Plan};
use crate::sortable::{self, key_buffer};
use crate::types::Type;
use crate::value::{Row, Value};

/// Computes the key of each row of a view in one index. It needs no schema registry.
pub struct IndexKeys {
    /// Each column with its compiled value, and with a reader if the view stores it as text.
    columns: Vec<(KeyColumn, Program, Option<TimeReader>)>,
}

/// Reads a TIME or a TIMESTAMP from its text, exactly as a SELECT reads it from the view's records.
struct TimeReader(TopicFormat);

impl TimeReader {
    fn new(ty: &Type, host: &Arc<dyn Host>) -> Result<TimeReader> {
        let column = Column { name: "T".to_owned(), ty: ty.clone(), role: ColumnRole::Value };
        let source = Collection::undeclared("", "", vec![column]);
        let input = Pipeline { source, used: vec![true], steps: Vec::new() };

        let [_, value] = TopicFormat::with_microseconds(&input, host)?;
        Ok(TimeReader(value))
    }

    fn read(&self, text: &Value) -> Option<Value> {
        // The text of a time has no character that JSON escapes.
        let json = format!(r#"{{"T":"{}"}}"#, text.as_str()?);
        let field = Field { topic: "", part: Part::Value, headers: &[] };
        self.0.decode(field, json.as_bytes()).ok()?.into_iter().next()
    }
}

impl IndexKeys {
    /// `plan` is that of the index's view.
    pub fn new(index: &Index, plan: &Plan, host: &Arc<dyn Host>) -> Result<IndexKeys> {
        let stored = plan.sink.as_ref().expect("a view has a table").fields(Part::Value);
        let columns = index.key_columns(plan)?.into_iter().map(|column| {
            let ty = &stored[column.position].ty;
            let is_time = matches!(ty, Type::Time | Type::Timestamp);
            let reader = is_time.then(|| TimeReader::new(ty, host)).transpose()?;

            let value = column.value.moved(|_| Some(0)).expect("every column has a position");
            Ok((column, Program::new(&value, host)?, reader))
        });
        Ok(IndexKeys { columns: columns.collect::<Result<_>>()? })
    }

    /// The key for a value of the view's [`TableStore`](crate::TableStore).
    ///
    /// A value that cannot be read counts as NULL. No condition on it can be true in a scan either.
    pub fn key(&self, stored: &[u8]) -> Vec<u8> {
        let row = read_row(stored).unwrap_or_default();

        let mut key = key_buffer(&[]);
        for (column, compared, reader) in &self.columns {
            let value = row.get(column.position).and_then(|value| match reader {
                Some(reader) => reader.read(value),
                None => Some(value.clone()),
            });
            let value = value.and_then(|value| compared.try_eval(&[value]).ok());
            sortable::write(&value.unwrap_or_default(), column.direction, &mut key);
        }

        key.truncate(MAX_KEY_BYTES);
        key
    }
}

/// Follows the rows of one range in one partition, and tells where a query with a LIMIT can stop.
#[derive(Clone)]
pub struct RangeCutoff {
    rows: u64,
    needs_ties: bool,
    condition: Option<Arc<(Decoder, Program)>>,
    matched: u64,
    /// The key of the last row that was needed.
    last_key: Vec<u8>,
}

impl IndexScan {
    /// `None` if the query needs all rows of the ranges.
    pub fn cutoff(&self, host: &Arc<dyn Host>) -> Result<Option<RangeCutoff>> {
        let Some(limit) = &self.limit else { return Ok(None) };
        let condition = limit.condition.as_ref().map(|condition| {
            let formats = TopicFormat::with_microseconds(&limit.input, host)?;
            Ok::<_, Error>((
                Decoder::new(&limit.input, formats, false)?,
                Program::new(condition, host)?,
            ))
        });

        Ok(Some(RangeCutoff {
            rows: limit.rows,
            needs_ties: limit.needs_ties,
            condition: condition.transpose()?.map(Arc::new),
            matched: 0,
            last_key: Vec::new(),
        }))
    }
}

impl RangeCutoff {
    /// Begins the next range or partition.
    pub fn restart(&mut self) {
        self.matched = 0;
        self.last_key.clear();
    }

    /// The least number of further rows that the query needs.
    pub fn missing_rows(&self) -> u64 {
        self.rows.saturating_sub(self.matched)
    }

    /// Whether the query needs no further row of the range.
    pub fn is_reached(&self) -> bool {
        // The index does not have the order of rows whose keys are cut.
        let needs_ties = self.needs_ties || self.last_key.len() == MAX_KEY_BYTES;
        self.missing_rows() == 0 && !needs_ties
    }

    /// Counts the next row of the range. Returns false if the query needs neither it nor a later one.
    pub fn admit(&mut self, key: &[u8], record: &RawRecord) -> bool {
        if self.is_reached() || self.missing_rows() == 0 && key != self.last_key {
            return false;
        }

        self.matched += u64::from(self.matches(record) == Some(true));
        key.clone_into(&mut self.last_key);
        true
    }

    /// `None` if the row cannot be read or tested, which the query reports itself.
    fn matches(&self, record: &RawRecord) -> Option<bool> {
        let Some((decoder, condition)) = self.condition.as_deref() else { return Some(true) };
        let record = InputRecord {
            timestamp: record.timestamp,
            key: record.key.as_deref(),
            value: record.value.as_deref(),
            ..InputRecord::default()
        };

        let (key, mut buffer) = (decoder.key(&record).ok()?, Row::new());
        let (row, _) =
            decoder.row(&key, 0, &record, &mut buffer, &mut Dictionaries::default()).ok()?;
        condition.is_true_without_effects(row?)
    }
}
