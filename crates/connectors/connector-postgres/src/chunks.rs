//! Reads a table in ranges of its key, each in a transaction of its own.

use headwater_change_events::{CHUNK_TIMEOUT, ChunkBackoff};
use headwater_connect_data::Result;

use crate::table::Table;
use crate::wire::{Connection, NO_WAIT, Row, literal};

/// The query for the next chunk of a table.
pub struct ChunkQuery<'a> {
    pub table: &'a Table,
    /// The columns by which the rows are sorted. Without any, there is only a first chunk.
    pub order: &'a [usize],
    /// The [`key_of`] the previous chunk's last row.
    pub after: Option<&'a [String]>,
    pub condition: &'a str,
    pub size: usize,
}

impl ChunkQuery<'_> {
    /// Reads the chunk, however long that takes.
    pub async fn read(&self, connection: &mut Connection) -> Result<Vec<Row>> {
        connection.query(&self.sql()).await
    }

    /// Reads the chunk for a repair. Returns `None` if the table is locked or the query is too slow.
    pub async fn try_read(
        &self,
        connection: &mut Connection,
        backoff: &mut ChunkBackoff,
    ) -> Result<Option<Vec<Row>>> {
        // The statements of one request are one transaction, so no lock outlasts the response.
        let timeout_ms = CHUNK_TIMEOUT.as_millis();
        let sql = format!("{NO_WAIT}; SET LOCAL statement_timeout = {timeout_ms}; {}", self.sql());
        let outcome = connection.query(&sql).await;

        match outcome.map_err(|it| it.context(format_args!("Cannot read {}", self.table.id))) {
            Ok(rows) => {
                backoff.note_success();
                Ok(Some(rows))
            }
            Err(error) if error.is_retriable() => {
                // A lost connection fails this query too.
                connection.query("SELECT").await?;
                backoff.note_failure(error).map(|()| None)
            }
            Err(error) => Err(error),
        }
    }

    fn sql(&self) -> String {
        let Self { table, condition, size, .. } = self;
        let order = table.quoted_columns(self.order.iter().copied());
        let mut sql = format!(
            "SET TRANSACTION READ ONLY; SELECT {} FROM {} WHERE {} AND ({condition})",
            table.quoted_columns(0..table.columns.len()),
            table.rows_sql,
            table.identity_sql
        );

        if let Some(key) = self.after {
            let key = Vec::from_iter(key.iter().map(|text| literal(text))).join(", ");
            sql += &format!(" AND ({order}) > ({key})");
        }
        if !self.order.is_empty() {
            sql += &format!(" ORDER BY {order}");
        }
        format!("{sql} LIMIT {size}")
    }
}

/// The values of a row's `columns`, as text.
pub fn key_of(row: &Row, columns: &[usize]) -> Vec<String> {
    columns.iter().map(|index| row.text(*index).to_owned()).collect()
}

/// Whether ranges of these columns cover all rows. No comparison is true for NULL.
pub fn has_ranges(table: &Table, order: &[usize]) -> bool {
    !order.is_empty() && order.iter().all(|index| table.columns[*index].is_required)
}
