//! The rows of one stream or table of a history query.

use std::sync::Arc;

use headwater_topology::{BadRecord, Cause, FormatError, InputRecord, UnusableRecord};

use super::Memory;
use super::table::Table;
use crate::catalog::SourceKind;
use crate::error::{Error, ErrorKind, Result};
use crate::expr::eval::Program;
use crate::host::Host;
use crate::plan::Pipeline;
use crate::planner::Select;
use crate::runtime::decoder::Decoder;
use crate::runtime::report;
use crate::runtime::source::is_null_key;
use crate::value::{Row, Value};

/// What a query shares with its subqueries.
pub(super) struct Shared<'a> {
    pub root: &'a Select,
    pub host: &'a Arc<dyn Host>,
    pub memory: Memory,
    /// An index into the root's inputs.
    pub next_input: usize,
}

pub(super) struct TopicInput {
    pub index: usize,
    /// Whether the caller has been told to read it.
    pub is_requested: bool,
    pub table: Option<Table>,
    decoder: Decoder,
    is_strict: bool,
    /// The only keys that WHERE lets through, sorted.
    wanted_keys: Option<Vec<Row>>,
    /// A row for which this is false takes no memory. The query still applies all of WHERE, which also reports any failure.
    filter: Option<Program>,
    host: Arc<dyn Host>,
}

impl TopicInput {
    pub fn new(pipeline: &Pipeline, filter: Option<Program>, shared: &mut Shared<'_>) -> Result<TopicInput> {
        let index = shared.next_input;
        shared.next_input += 1;
        let is_strict = shared.root.is_provisional && pipeline.source.is_inferred();
        Ok(TopicInput {
            index,
            is_requested: false,
            table: (pipeline.source.kind == SourceKind::Table).then(|| Table::new(shared.memory.clone())),
            decoder: Decoder::new(pipeline, is_strict, shared.host)?,
            is_strict,
            wanted_keys: shared.root.inputs[index].bounds.keys.clone(),
            filter,
            host: shared.host.clone(),
        })
    }

    /// Returns the row of a stream with its timestamp. A table keeps it.
    pub fn feed(&mut self, partition: i32, record: &InputRecord<'_>) -> Result<Option<(Row, i64)>> {
        // Each record is reported once: the first pass decodes all, and later ones only their own keys.
        let is_repeated = self.table.as_ref().is_some_and(|table| !table.is_first_pass());
        let decoded = self.decoder.key(record).and_then(|key| {
            let is_in_pass = self.table.as_ref().is_none_or(|table| table.is_in_pass(&key));
            let is_wanted = self.wanted_keys.as_ref().is_none_or(|keys| keys.binary_search(&key.0).is_ok());
            if !is_wanted || is_repeated && !is_in_pass {
                return Ok(None);
            }
            let row = self.decoder.row(&key, partition, record)?;
            Ok(is_in_pass.then_some((key, row)))
        });
        let (key, (mut row, timestamp)) = match decoded {
            Ok(Some(decoded)) => decoded,
            Err(FormatError::Unavailable(reason)) => return Err(Error::unavailable(reason)),
            Err(FormatError::Invalid(reason)) if self.is_strict => {
                return Err(Error { kind: ErrorKind::Misfit, ..Error::new(reason) });
            }
            Err(FormatError::Invalid(reason)) if !is_repeated => {
                return self.report(partition, record, reason).map(|()| None);
            }
            Ok(None) | Err(FormatError::Invalid(_)) => return Ok(None),
        };
        row.take_if(|row| {
            self.filter
                .as_ref()
                .is_some_and(|it| matches!(it.try_eval(row), Ok(Value::Boolean(false) | Value::Null)))
        });
        match &mut self.table {
            None => Ok(row.map(|row| (row, timestamp))),
            Some(_) if is_null_key(&key.0) => Ok(None),
            Some(table) => table.update(key, row, timestamp).map(|()| None),
        }
    }

    fn report(&self, partition: i32, record: &InputRecord<'_>, reason: String) -> Result<()> {
        let InputRecord { offset, timestamp, .. } = *record;
        let record = BadRecord {
            topic: self.decoder.topic.clone(),
            partition,
            offset,
            timestamp,
            key: None,
            value: None,
            headers: Vec::new(),
            reason,
        };
        report(&*self.host, &UnusableRecord { cause: Cause::Unreadable, record })
    }
}
