//! The interface through which a query's result reaches a client, whatever the protocol.

use futures_util::future::BoxFuture;
use headwater_sql::{DeclaredType, Field, ResultRow, Select};

/// The description of a result, which precedes its rows.
#[derive(Clone, Copy)]
pub(crate) struct Header<'a> {
    pub query_id: &'a str,
    pub columns: &'a [Field],
    /// The types that a database declares for the first columns.
    pub declared_types: &'a [Option<DeclaredType>],
    /// The indexes of the key's columns.
    pub key_columns: &'a [usize],
    /// Whether rows follow until the query is stopped, as in a push query.
    pub is_live: bool,
    /// The query, unless it is PRINT.
    pub select: Option<&'a Select>,
}

impl<'a> Header<'a> {
    pub(super) fn of(query_id: &'a str, select: &'a Select) -> Header<'a> {
        let Select { columns, declared_types, key_columns, is_push, .. } = select;
        Header {
            query_id,
            columns,
            declared_types,
            key_columns,
            is_live: *is_push,
            select: Some(select),
        }
    }

    /// The name of the query's dialect; `None` for PRINT.
    pub(crate) fn dialect(&self) -> Option<&'static str> {
        self.select.map(|select| select.dialect().name())
    }

    /// The columns with the types that they have in PostgreSQL's dialect.
    pub(crate) fn postgres_columns(&self) -> Vec<Field> {
        self.select.map_or_else(|| self.columns.to_vec(), Select::postgres_columns)
    }
}

/// Receives the result of a query: one header, any number of rows, and the end. Warnings and
/// progress can come at any time before the end. If the query fails, the sink gets no end.
///
/// After the client has left, a sink discards what it receives.
pub(crate) trait RowSink: Send {
    /// Completes when the client has left, which stops the query.
    fn until_closed(&self) -> BoxFuture<'static, ()>;

    fn header<'a>(&'a mut self, header: Header<'a>) -> BoxFuture<'a, ()>;

    /// Whether the header of a live result has been written.
    fn is_live(&self) -> bool;

    /// Whether the client can be expected to tell a tombstone from a row.
    fn client_knows_tombstones(&self) -> bool {
        false
    }

    /// Writes rows, and waits while the client is behind. A query that has no rows yet calls it
    /// with none, also before the header, so that the sink can keep its connection alive.
    fn rows(&mut self, rows: Vec<ResultRow>) -> BoxFuture<'_, ()>;

    /// Queues warnings, which the sink sends at the next point that its protocol allows.
    fn warn(&mut self, warnings: Vec<String>);

    /// Takes and writes warnings between the rows of a live result, if the protocol allows that.
    /// Returns whether any were written.
    fn warn_while_live(&mut self, take: &dyn Fn() -> Vec<String>) -> bool;

    /// Reports how many offsets a scan has read.
    fn progress(&mut self, read: u64, total: u64);

    /// Ends the result with ksqlDB's final message. It is incomplete if records were skipped.
    fn end_result(&mut self, ending: &str, is_incomplete: bool);
}
