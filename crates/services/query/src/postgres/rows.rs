//! The rows of a running query, which runs only while its connection waits for them.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::sync::{Arc, Mutex};
use std::task::Poll;

use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, LocalBoxFuture};
use headwater_postgres_port::{Column, Error, Result, state};
use headwater_sql::{ResultRow, Row, SKIP_IN_SESSION, Value};

use crate::mutex::lock;
use crate::transient::{Header, RowSink};

/// A query pauses when this much of its result is unsent. A quick query with a smaller result ends
/// before its first row is sent, so that an idle cursor over it holds no slot.
const MAX_BUFFERED_BYTES: usize = 1 << 20;

#[derive(Default)]
struct Buffer {
    columns: Option<Vec<Column>>,
    rows: VecDeque<Row>,
    bytes: usize,
    warnings: Vec<String>,
    is_incomplete: bool,
    accepts_incomplete: bool,
    is_live: bool,
}

fn byte_size(row: &Row) -> usize {
    size_of::<Row>() + row.iter().map(Value::byte_size).sum::<usize>()
}

#[derive(Clone)]
pub(super) struct Sink(Arc<Mutex<Buffer>>);

impl Sink {
    /// `accepts_incomplete` says whether the connection itself has asked to skip records.
    pub(super) fn new(accepts_incomplete: bool) -> Sink {
        Sink(Arc::new(Mutex::new(Buffer { accepts_incomplete, ..Buffer::default() })))
    }
}

impl RowSink for Sink {
    /// The connection drops the query instead.
    fn until_closed(&self) -> BoxFuture<'static, ()> {
        std::future::pending().boxed()
    }

    fn header<'a>(&'a mut self, header: Header<'a>) -> BoxFuture<'a, ()> {
        let columns = Column::of_all(&header.postgres_columns(), header.declared_types);
        let mut buffer = lock(&self.0);
        (buffer.columns, buffer.is_live) = (Some(columns), header.is_live);
        std::future::ready(()).boxed()
    }

    fn is_live(&self) -> bool {
        false
    }

    fn rows(&mut self, rows: Vec<ResultRow>) -> BoxFuture<'_, ()> {
        let mut buffer = lock(&self.0);
        buffer.bytes += rows.iter().map(|row| byte_size(&row.values)).sum::<usize>();
        buffer.rows.extend(rows.into_iter().map(|row| row.values));
        drop(buffer);

        // No waker is needed, because the task that empties the buffer also polls the query.
        let has_room = || lock(&self.0).bytes < MAX_BUFFERED_BYTES;
        poll_fn(move |_| if has_room() { Poll::Ready(()) } else { Poll::Pending }).boxed()
    }

    fn warn(&mut self, warnings: Vec<String>) {
        lock(&self.0).warnings.extend(warnings);
    }

    fn warn_while_live(&mut self, _: &dyn Fn() -> Vec<String>) -> bool {
        false
    }

    fn progress(&mut self, _: u64, _: u64) {}

    fn end_result(&mut self, _: &str, is_incomplete: bool) {
        lock(&self.0).is_incomplete = is_incomplete;
    }
}

pub(super) struct Rows {
    pub columns: Vec<Column>,
    /// What the client is told besides warnings.
    pub notices: Vec<String>,
    sink: Sink,
    /// The query, until it ends.
    running: Option<LocalBoxFuture<'static, Result<()>>>,
}

impl Rows {
    pub(super) fn complete(columns: Vec<Column>, rows: Vec<Row>) -> Rows {
        let bytes = rows.iter().map(byte_size).sum();
        let buffer = Buffer { rows: rows.into(), bytes, ..Buffer::default() };
        Rows {
            columns,
            notices: Vec::new(),
            sink: Sink(Arc::new(Mutex::new(buffer))),
            running: None,
        }
    }

    pub(super) fn with_warnings(self, warnings: Vec<String>) -> Rows {
        lock(&self.sink.0).warnings = warnings;
        self
    }

    /// Runs a query that writes to `sink` until its columns are known.
    pub(super) async fn start(
        sink: Sink,
        query: LocalBoxFuture<'static, Result<()>>,
    ) -> Result<Rows> {
        let mut rows =
            Rows { columns: Vec::new(), notices: Vec::new(), sink, running: Some(query) };
        rows.run_until(|buffer| buffer.columns.is_some()).await?;
        let columns = lock(&rows.sink.0).columns.take();
        rows.columns = columns.unwrap_or_default();
        Ok(rows)
    }

    /// Whether the result holds a query, or more memory than a paused query would.
    pub(super) fn is_costly(&self) -> bool {
        self.running.is_some() || self.buffered_bytes() > MAX_BUFFERED_BYTES
    }

    pub(super) fn buffered_bytes(&self) -> usize {
        lock(&self.sink.0).bytes
    }

    async fn run_until(&mut self, is_ready: fn(&Buffer) -> bool) -> Result<()> {
        let Some(query) = &mut self.running else { return Ok(()) };
        let ending = poll_fn(|context| match query.poll_unpin(context) {
            Poll::Pending if is_ready(&lock(&self.sink.0)) => Poll::Ready(None),
            polled => polled.map(Some),
        });
        let Some(outcome) = ending.await else { return Ok(()) };
        self.running = None;
        outcome?;

        // Many clients hide notices, so they would take the result for complete.
        let buffer = lock(&self.sink.0);
        if buffer.is_incomplete && !buffer.accepts_incomplete {
            let reasons = buffer.warnings.join(" ");
            let message = format!(
                "The result lacks records that the query cannot use. {reasons} To accept that, \
                 {SKIP_IN_SESSION}"
            );
            return Err(Error::new(state::DATA_EXCEPTION, message));
        }
        Ok(())
    }

    /// Whether [`Rows::next`] may wait for a change of a subscription.
    pub(super) fn awaits_change(&self) -> bool {
        let buffer = lock(&self.sink.0);
        buffer.is_live && buffer.rows.is_empty()
    }

    /// The next row; `None` at the end.
    pub(super) async fn next(&mut self) -> Result<Option<Row>> {
        if lock(&self.sink.0).rows.is_empty() {
            self.run_until(|buffer| !buffer.rows.is_empty()).await?;
        }

        let mut buffer = lock(&self.sink.0);
        let row = buffer.rows.pop_front();
        buffer.bytes -= row.as_ref().map_or(0, byte_size);
        Ok(row)
    }

    pub(super) fn take_warnings(&mut self) -> Vec<String> {
        let mut warnings = std::mem::take(&mut lock(&self.sink.0).warnings);
        warnings.dedup();
        warnings
    }
}
