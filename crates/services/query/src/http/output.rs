//! Streams a query's HTTP response in the format of the requested endpoint, such as `/query` or
//! `/query-stream`.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::convert::Infallible;
use std::io::Write as _;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::response::{IntoResponse as _, Response};
use futures_util::future::BoxFuture;
use headwater_sql::{Field, JsonStyle, ResultRow, write_json};
use serde_json::Value;
use tokio::sync::mpsc;
use tokio::time::Instant;

use crate::api::{ColumnInfo, ScriptEvent};
use crate::failure::Failure;
use crate::ksql::{DELIMITED, FinalMessage, QueryItem, StreamHeader, V1_JSON};
use crate::present::Presenter;
use crate::transient::{Header, RowSink};

/// The maximum number of response pieces queued for a client. The query pauses while the queue is
/// full.
const MAX_QUEUED: usize = 16;
const PIECE_BYTES: usize = 32 << 10;
const PROGRESS_INTERVAL: Duration = Duration::from_millis(250);
/// The interval at which an idle streaming response sends an empty line, so that proxies do not
/// close it.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Layout {
    /// The response format of ksqlDB's `/query` endpoint: JSON objects with `header`, `row` or
    /// `finalMessage`.
    Objects {
        is_delimited: bool,
    },
    /// The `/query-stream` response format: a header, then one JSON array per row. ksqlDB has no
    /// tombstones in it, so they are an extension for clients that ask for them.
    Arrays {
        is_delimited: bool,
    },
    /// Lines of text, for the output of PRINT.
    Text,
    Script,
}

/// A part of a response, and the positions at which it is split into chunks.
struct Piece {
    bytes: Vec<u8>,
    chunk_ends: Vec<usize>,
}

struct BodyChunks {
    pieces: mpsc::Receiver<Piece>,
    /// The further chunks of the last piece.
    chunks: VecDeque<Bytes>,
}

/// Appends a number to each name that an earlier column has. Clients make a JSON object or a map of
/// a row, which would keep only one such column.
pub(super) fn with_unique_names(columns: &[Field]) -> Vec<Field> {
    let mut taken = BTreeSet::from_iter(columns.iter().map(|column| column.name.clone()));
    let mut repeats = BTreeMap::new();
    let mut columns = columns.to_vec();
    for Field { name, .. } in &mut columns {
        let Some(count) = repeats.get_mut(name.as_str()) else {
            repeats.insert(name.clone(), 0);
            continue;
        };
        *name = loop {
            *count += 1;
            let numbered = format!("{name}_{count}");
            if taken.insert(numbered.clone()) {
                break numbered;
            }
        };
    }
    columns
}

impl futures_core::Stream for BodyChunks {
    type Item = Result<Bytes, Infallible>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        if self.chunks.is_empty()
            && let Some(Piece { bytes, chunk_ends }) = ready!(self.pieces.poll_recv(context))
        {
            let (bytes, mut start) = (Bytes::from(bytes), 0);
            for end in chunk_ends.into_iter().chain([bytes.len()]) {
                self.chunks.extend((end > start).then(|| bytes.slice(start..end)));
                start = end;
            }
        }
        Poll::Ready(self.chunks.pop_front().map(Ok))
    }
}

/// Writes a query's streaming response. After the client disconnects, writes are discarded;
/// [`RowSink::until_closed`] detects that.
pub(super) struct Output {
    layout: Layout,
    /// Whether the client ignores the `tombstone` field of a row.
    pub(super) ignores_tombstone_field: bool,
    sender: mpsc::Sender<Piece>,
    /// Response bytes that are not sent yet. The buffer never ends inside an item.
    buffer: Vec<u8>,
    /// The positions in `buffer` after the rows that must be chunks of their own.
    chunk_ends: Vec<usize>,
    columns: Vec<Field>,
    is_live: bool,
    has_items: bool,
    /// Whether the query's result is incomplete because records were skipped.
    is_incomplete: bool,
    /// The warnings that have not been written to the response yet.
    warnings: Vec<String>,
    /// The warnings that a script has shown before the rows, and does not repeat after them.
    shown_warnings: Vec<String>,
    last_write: Instant,
}

impl Output {
    pub(super) fn new(layout: Layout) -> (Output, Response) {
        let content_type = match layout {
            Layout::Objects { is_delimited: false } => V1_JSON,
            Layout::Arrays { is_delimited: false } => "application/json",
            Layout::Objects { .. } | Layout::Arrays { .. } => DELIMITED,
            Layout::Text => "text/plain; charset=utf-8",
            Layout::Script => "application/x-ndjson",
        };
        let (sender, receiver) = mpsc::channel(MAX_QUEUED);
        // `x-accel-buffering: no` keeps nginx from buffering the streamed response.
        let headers = [("content-type", content_type), ("x-accel-buffering", "no")];
        let output = Output {
            layout,
            ignores_tombstone_field: false,
            sender,
            buffer: Vec::new(),
            chunk_ends: Vec::new(),
            columns: Vec::new(),
            is_live: false,
            has_items: false,
            is_incomplete: false,
            warnings: Vec::new(),
            shown_warnings: Vec::new(),
            last_write: Instant::now(),
        };
        let chunks = BodyChunks { pieces: receiver, chunks: VecDeque::new() };
        (output, (headers, Body::from_stream(chunks)).into_response())
    }

    fn is_one_array(&self) -> bool {
        matches!(
            self.layout,
            Layout::Objects { is_delimited: false } | Layout::Arrays { is_delimited: false }
        )
    }

    /// Whether each response item is immediately followed by a newline. Clients need that for push
    /// queries on `/query`, which they read line by line.
    fn ends_lines_early(&self) -> bool {
        self.is_live && self.layout == Layout::Objects { is_delimited: false }
    }

    fn item(&mut self, write: impl FnOnce(&mut Vec<u8>, &[Field])) {
        let (before, after) = match (self.is_one_array(), self.has_items, self.ends_lines_early()) {
            (false, ..) => ("", "\n"),
            (true, has_items, true) => (if has_items { "" } else { "[" }, ",\n"),
            (true, has_items, false) => (if has_items { ",\n" } else { "[" }, ""),
        };
        self.buffer.extend(before.bytes());
        write(&mut self.buffer, &self.columns);
        self.buffer.extend(after.bytes());
        self.has_items = true;
    }

    fn json(&mut self, value: &impl serde::Serialize) {
        self.item(|out, _| serde_json::to_writer(out, value).expect("all keys are strings"));
    }

    /// Sends the buffered output. Cancelling this future loses no data.
    pub(super) async fn flush(&mut self) {
        if !self.buffer.is_empty() {
            let permit = self.sender.reserve().await;
            let piece = Piece {
                bytes: std::mem::take(&mut self.buffer),
                chunk_ends: std::mem::take(&mut self.chunk_ends),
            };
            if let Ok(permit) = permit {
                permit.send(piece);
            }
            self.last_write = Instant::now();
        }
    }

    /// Writes an event of a SQL script, such as a message, progress or an error, as JSON. Does
    /// nothing unless the response has the format of the `/script` endpoint.
    pub(super) fn event(&mut self, event: &ScriptEvent) {
        if self.layout == Layout::Script {
            self.json(event);
        }
    }

    fn write_script_warnings(&mut self) -> bool {
        let has_any = self.layout == Layout::Script && !self.warnings.is_empty();
        if has_any {
            let shown = std::mem::replace(&mut self.shown_warnings, self.warnings.clone());
            for warning in std::mem::take(&mut self.warnings) {
                if self.is_live || !shown.contains(&warning) {
                    self.event(&ScriptEvent::Message(warning));
                }
            }
        }
        has_any
    }

    async fn write_header(&mut self, header: Header<'_>) {
        let dialect = header.dialect();
        let Header { query_id, columns, key_columns, is_live, .. } = header;
        let columns = &with_unique_names(columns);
        (self.columns, self.is_live) = (columns.clone(), is_live);
        let (names, types): (Vec<_>, Vec<_>) =
            columns.iter().map(|it| (it.name.clone(), it.ty.to_string())).unzip();

        match self.layout {
            Layout::Objects { .. } => {
                let column = |(index, it): (usize, &Field)| {
                    format!(
                        "{it}{}",
                        if !is_live && key_columns.contains(&index) { " KEY" } else { "" }
                    )
                };
                let schema = columns.iter().enumerate().map(column).collect::<Vec<_>>().join(", ");
                self.json(&QueryItem::Header { query_id, schema, dialect });
            }
            Layout::Arrays { .. } => {
                let warnings = std::mem::take(&mut self.warnings);
                self.json(&StreamHeader {
                    column_names: names,
                    column_types: types,
                    query_id,
                    dialect,
                    warnings,
                })
            }
            Layout::Text => {}
            Layout::Script => {
                let columns = names
                    .into_iter()
                    .zip(types)
                    .map(|(name, sql_type)| ColumnInfo { name, sql_type })
                    .collect();
                self.json(&ScriptEvent::Header { columns, live: is_live });
            }
        }

        self.flush().await;
    }

    async fn write_rows(&mut self, rows: Vec<ResultRow>) {
        for row in rows {
            let (before, after) = match (self.layout, row.tombstone) {
                (Layout::Objects { .. }, false) => (r#"{"row":{"columns":["#, "]}}"),
                (Layout::Objects { .. }, true) => {
                    (r#"{"row":{"columns":["#, r#"],"tombstone":true}}"#)
                }
                (_, true) => (r#"{"tombstone":["#, "]}"),
                (_, false) => ("[", "]"),
            };

            let is_text = self.layout == Layout::Text;
            self.item(|out, columns| {
                let cells = row.values.iter().zip(columns);
                if is_text {
                    let cells = cells.map(|(value, it)| {
                        format!("{}: {}", it.name.to_lowercase(), value.display(&it.ty))
                    });
                    return out.extend(cells.collect::<Vec<_>>().join(", ").bytes());
                }

                out.extend(before.bytes());
                for (index, (value, column)) in cells.enumerate() {
                    out.extend((index > 0).then_some(b','));
                    write_json(value, &column.ty, JsonStyle::Result, out);
                }
                out.extend(after.bytes());
            });

            // Some clients take each chunk of a push query on `/query-stream` for one row.
            if self.is_live && matches!(self.layout, Layout::Arrays { .. }) {
                self.chunk_ends.push(self.buffer.len());
            }
            if self.buffer.len() >= PIECE_BYTES {
                self.flush().await;
            }
        }

        if self.last_write.elapsed() > KEEP_ALIVE_INTERVAL
            && matches!(self.layout, Layout::Script | Layout::Objects { is_delimited: false })
        {
            self.buffer.push(b'\n');
        }
        self.flush().await;
    }

    /// Ends the response of `/query` or `/query-stream`.
    pub(super) async fn finish(mut self, outcome: Result<&str, Failure>) {
        let warnings = std::mem::take(&mut self.warnings);
        // Clients of `/query-stream` treat any object after the header as an error, so trailing
        // warnings are sent only for an incomplete result.
        let has_ending = match self.layout {
            Layout::Objects { .. } => self.is_live || !warnings.is_empty(),
            Layout::Arrays { .. } => !self.is_live && self.is_incomplete && !warnings.is_empty(),
            _ => false,
        };
        match (self.layout, outcome) {
            (_, Ok(final_message)) if has_ending => {
                self.json(&FinalMessage { final_message, warnings })
            }
            (Layout::Objects { .. }, Err(failure)) => {
                self.json(&QueryItem::ErrorMessage(failure.body()))
            }
            (Layout::Text, Err(failure)) => _ = writeln!(self.buffer, "{}", failure.message),
            (_, Err(failure)) => self.json(&failure.body()),
            (_, Ok(_)) => {}
        }
        if self.ends_lines_early() {
            self.buffer.truncate(self.buffer.len() - ",\n".len());
        }
        if self.is_one_array() {
            self.buffer.extend(b"]\n");
        }
        self.flush().await;
    }
}

impl Presenter for Output {
    fn event(&mut self, event: &ScriptEvent) {
        Output::event(self, event);
    }

    fn listed_row(&mut self, cells: &[Value]) {
        self.json(&cells);
    }
}

impl RowSink for Output {
    fn until_closed(&self) -> BoxFuture<'static, ()> {
        let sender = self.sender.clone();
        Box::pin(async move { sender.closed().await })
    }

    fn header<'a>(&'a mut self, header: Header<'a>) -> BoxFuture<'a, ()> {
        Box::pin(self.write_header(header))
    }

    fn is_live(&self) -> bool {
        self.is_live
    }

    fn client_knows_tombstones(&self) -> bool {
        matches!(self.layout, Layout::Objects { .. } | Layout::Script)
            && !self.ignores_tombstone_field
    }

    fn rows(&mut self, rows: Vec<ResultRow>) -> BoxFuture<'_, ()> {
        Box::pin(self.write_rows(rows))
    }

    /// Queues warnings for the query's response. They are sent in the `/query-stream` header if it
    /// has not been written yet, and otherwise at the end of the result.
    fn warn(&mut self, warnings: Vec<String>) {
        self.warnings.extend(warnings);
    }

    /// Writes pending warnings between rows, which only script responses and PRINT support. Returns
    /// whether any were written.
    fn warn_while_live(&mut self, take: &dyn Fn() -> Vec<String>) -> bool {
        match self.layout {
            Layout::Script => self.warn(take()),
            Layout::Text => {
                let warnings = take();
                warnings.iter().for_each(|it| _ = writeln!(self.buffer, "Warning: {it}"));
                return !warnings.is_empty();
            }
            _ => {}
        }
        self.write_script_warnings()
    }

    /// Queues a scan progress event for the client, if nothing has been sent to it for a while.
    fn progress(&mut self, read: u64, total: u64) {
        if self.last_write.elapsed() > PROGRESS_INTERVAL {
            self.event(&ScriptEvent::Progress { read, total });
        }
    }

    fn end_result(&mut self, ending: &str, is_incomplete: bool) {
        self.is_incomplete = is_incomplete;
        self.event(&ScriptEvent::End(ending.to_owned()));
        self.write_script_warnings();
    }
}
