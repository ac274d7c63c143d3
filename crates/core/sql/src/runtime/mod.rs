//! Executes query plans. A continuous query becomes a topology (`topology`), which is run by the
//! Streams library, or by `push` for a push query. A history query has bounded input, so `history`
//! runs the same steps once, without a state store.

mod counts;
mod decoder;
mod history;
mod index;
mod push;
mod push_results;
mod relational;
mod sink;
mod source;
mod topology;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use headwater_topology::{InputRecord, UnusableRecord};

use crate::error::{Condition, Error, Result};
use crate::expr::eval::{FailedExpression, Program, eval_all_or_fail};
use crate::host::Host;
use crate::planner::Select;
use crate::policy::SKIP_IN_SESSION;
use crate::value::{Row, Value};
use history::History;
use push::Push;

pub use counts::LeftOut;
pub use history::{
    ColumnEncoder, CopiedColumns, CopiedIndexKeys, CopiedRows, Decoded, InputDecoder, RowKeys,
    UsedColumns, copied_record, write_copied,
};
pub use history::{FoundRecord, KeyLookup, RowInput, RowQuery, RowReader};
pub use index::{IndexKeys, RangeCutoff};
pub use push_results::InitialRows;
pub use sink::{TableStore, WriteLimits};
pub use topology::{Built, Completeness, ViewFailures};

/// One output row of a SQL query: its column values, and whether it deletes its key from a table.
#[derive(Clone, Debug, PartialEq)]
pub struct ResultRow {
    pub values: Row,
    /// Whether the row deletes its key from a table. It then has only the key's columns and NULLs,
    /// or the row's last values if the query does not select the whole key.
    pub tombstone: bool,
}

/// Tells the caller of a history query whether to feed it an input's records, continue, or stop.
/// The caller then takes the result rows and, unless the query has ended, calls [`Run::advance`]
/// again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Next {
    /// The caller must supply the records of the input with this index in [`Select::inputs`]. A
    /// query with a LIMIT can request a table's records twice.
    Read(usize),
    Continue,
    End,
}

/// A running [`Select`] query. The caller reads and feeds the input records, and may stop at any
/// time.
pub struct Run {
    engine: Engine,
    /// The number of rows that the query may still return before it reaches its LIMIT.
    remaining: u64,
    interrupter: Interrupter,
}

/// Makes a history query fail from another thread, also within a step that takes long.
#[derive(Clone, Default)]
pub struct Interrupter(Arc<AtomicBool>);

impl Interrupter {
    pub fn interrupt(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    #[inline]
    fn check(&self) -> Result<()> {
        match self.0.load(Ordering::Relaxed) {
            true => Err(Error::new("The query was interrupted.")),
            false => Ok(()),
        }
    }
}

enum Engine {
    Push(Box<Push>),
    History(Box<History>),
}

impl Run {
    /// Prepares a query for execution. What it cannot spill to a file must not exceed about
    /// `max_bytes`, together with its buffered result rows.
    pub fn new(select: &Select, host: &Arc<dyn Host>, max_bytes: usize) -> Result<Run> {
        let interrupter = Interrupter::default();
        let engine = if select.is_push {
            Engine::Push(Box::new(Push::new(select, host, max_bytes)?))
        } else {
            Engine::History(Box::new(History::new(select, host, max_bytes, &interrupter)?))
        };
        Ok(Run { engine, remaining: select.limit.unwrap_or(u64::MAX), interrupter })
    }

    pub fn interrupter(&self) -> Interrupter {
        self.interrupter.clone()
    }

    /// Processes a record of one of [`Select::inputs`]. A record that cannot be read goes to
    /// [`Host::unusable`].
    ///
    /// For a history query, the record must be from the input that [`Run::advance`] requested. The
    /// query cannot continue after an error.
    pub fn feed(&mut self, input: usize, partition: i32, record: InputRecord<'_>) -> Result<()> {
        if self.ready() as u64 >= self.remaining {
            return Ok(());
        }
        match &mut self.engine {
            Engine::Push(push) => push.feed(input, partition, record),
            Engine::History(history) => match history.decoder() {
                Some(decoder) => {
                    let mut records = decoder.decode_one(partition, &record);
                    while !records.is_empty() && !history.has_enough() {
                        history.feed(&mut records)?;
                    }
                    Ok(())
                }
                None => Ok(()),
            },
        }
    }

    /// The decoder for the input that [`Run::advance`] requested. Other threads can use it to
    /// decode records for [`Run::feed_decoded`].
    pub fn decoder(&self) -> Option<Arc<InputDecoder>> {
        match &self.engine {
            Engine::Push(_) => None,
            Engine::History(history) => history.decoder(),
        }
    }

    /// Processes several decoded records, like [`Run::feed`]. Some remain in `records` if the
    /// caller must take the result rows first, or if the query is done.
    pub fn feed_decoded(&mut self, records: &mut Decoded) -> Result<()> {
        match &mut self.engine {
            Engine::Push(_) => unreachable!("a push query has no decoder"),
            Engine::History(history) => history.feed(records),
        }
    }

    /// Starts a history (bounded) query, or continues it once its current input has ended, and
    /// returns what the caller must do next.
    pub fn advance(&mut self) -> Result<Next> {
        match &mut self.engine {
            Engine::Push(_) => Ok(Next::End),
            Engine::History(history) => history.advance(),
        }
    }

    /// Makes a push query whose result is a table hold back its updates. The caller feeds the
    /// existing records, and then calls [`Run::release_initial_rows`].
    pub fn hold_initial_rows(&mut self, initial: InitialRows) {
        if let Engine::Push(push) = &mut self.engine {
            push.hold(initial);
        }
    }

    /// Emits some of the rows that the held updates have left, in the order of their keys. The
    /// caller takes them, and repeats the call until it returns false.
    pub fn release_initial_rows(&mut self) -> Result<bool> {
        match &mut self.engine {
            Engine::Push(push) => push.release(),
            Engine::History(_) => Ok(false),
        }
    }

    /// Emits the updates that a push query has cached.
    pub fn flush(&mut self) -> Result<()> {
        match &mut self.engine {
            Engine::Push(push) => push.flush(),
            Engine::History(_) => Ok(()),
        }
    }

    /// The timestamp by which the caller orders records across partitions. A push query with joins
    /// or windows takes it from the TIMESTAMP column.
    pub fn merge_time(&self, input: usize, record: &InputRecord<'_>) -> i64 {
        match &self.engine {
            Engine::Push(push) => push.merge_time(input, record),
            Engine::History(_) => record.timestamp,
        }
    }

    /// Takes the result rows produced since the last call.
    pub fn take_rows(&mut self) -> Vec<ResultRow> {
        let mut rows = match &mut self.engine {
            Engine::Push(push) => push.results.take_rows(),
            Engine::History(history) => history.take_rows(),
        };
        rows.truncate(usize::try_from(self.remaining).unwrap_or(usize::MAX));
        self.remaining -= rows.len() as u64;
        rows
    }

    /// Whether the query needs no more input, for example because it has reached its LIMIT. Result
    /// rows may still wait for [`Run::take_rows`].
    pub fn is_done(&self) -> bool {
        self.ready() as u64 >= self.remaining
            || matches!(&self.engine, Engine::History(history) if history.has_enough())
    }

    fn ready(&self) -> usize {
        match &self.engine {
            Engine::Push(push) => push.results.rows.len(),
            Engine::History(history) => history.ready(),
        }
    }
}

fn out_of_memory(max_bytes: usize) -> Error {
    let advice =
        "Narrow it with WHERE or LIMIT, group by fewer keys, or make it a persistent query";
    Error::new(format!("The query needs more than its {max_bytes} bytes of memory. {advice}."))
        .with_cause(Condition::OutOfMemory)
}

impl From<headwater_columns::Error> for Error {
    fn from(error: headwater_columns::Error) -> Error {
        match error {
            headwater_columns::Error::OutOfMemory(max_bytes) => out_of_memory(max_bytes),
            headwater_columns::Error::Spill(cause) => Error::unavailable(format!(
                "The query's rows do not fit into its memory, and its temporary file failed: {cause}"
            ))
            .with_cause(cause),
        }
    }
}

/// Reports a record that the query cannot use, and fails unless the [`Host`] chooses to skip it.
fn report(host: &dyn Host, record: &UnusableRecord) -> Result<()> {
    if host.unusable(record).is_continue() {
        return Ok(());
    }
    let problem = record.to_string();
    let problem = problem.trim_end_matches('.');
    let message = format!("{problem}. To skip such records, {SKIP_IN_SESSION}");
    Err(Error::new(message).with_cause(Condition::UnusableRecord))
}

/// Expands a row by table functions: each output row has the next element of every array, or NULL
/// after its last.
fn explode<'a>(
    calls: &[Program],
    row: &'a [Value],
) -> Result<impl Iterator<Item = Row> + use<'a>, FailedExpression> {
    let arrays = eval_all_or_fail(calls, row)?;
    let count = arrays.iter().filter_map(Value::as_slice).map(<[Value]>::len).max().unwrap_or(0);
    Ok((0..count).map(move |index| {
        let elements = arrays.iter().map(|array| {
            array.as_slice().and_then(|items| items.get(index)).cloned().unwrap_or_default()
        });
        row.iter().cloned().chain(elements).collect()
    }))
}
