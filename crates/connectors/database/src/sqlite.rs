//! Statements on SQLite. Its calls block, so each runs on a blocking thread.

use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use rusqlite::OpenFlags;
use rusqlite::hooks::{AuthAction, AuthContext, Authorization};
use rusqlite::types::{Value, ValueRef};
use tokio::sync::mpsc;

use crate::{Cell, Column, ColumnType, Error, Result, Row};

/// How long a statement waits for another connection's lock.
const BUSY_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum number of rows that a cursor's background thread passes to the reader at a time.
const CHUNK_ROWS: usize = 256;

pub(crate) struct Session(Arc<Mutex<rusqlite::Connection>>);

impl Session {
    pub(crate) async fn open(path: PathBuf, create: bool) -> Result<Self> {
        let mut flags = OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_NO_MUTEX;
        flags.set(OpenFlags::SQLITE_OPEN_CREATE, create);
        let connection = blocking(move || {
            let mut connection = rusqlite::Connection::open_with_flags(path, flags)?;
            connection.busy_timeout(BUSY_TIMEOUT)?;
            connection.execute_batch("PRAGMA synchronous = EXTRA; PRAGMA temp_store = MEMORY")?;
            connection.authorizer(Some(authorize))?;
            Ok(connection)
        });
        Ok(Self(Arc::new(Mutex::new(connection.await?))))
    }

    async fn with<T, F>(&self, work: F) -> Result<T>
    where
        T: Send + 'static,
        F: FnOnce(&rusqlite::Connection) -> rusqlite::Result<T> + Send + 'static,
    {
        let connection = Arc::clone(&self.0);
        blocking(move || work(&connection.lock().unwrap_or_else(PoisonError::into_inner))).await
    }

    pub(crate) async fn run(&self, sql: &str) -> Result<()> {
        let sql = sql.to_owned();
        self.with(move |connection| connection.execute_batch(&sql)).await
    }

    pub(crate) async fn rollback(&self) -> Result<()> {
        self.with(|connection| {
            if connection.is_autocommit() { Ok(()) } else { connection.execute_batch("ROLLBACK") }
        })
        .await
    }

    pub(crate) async fn execute(&self, sql: &str, parameters: &[&Cell]) -> Result<u64> {
        let sql = sql.to_owned();
        let values: Vec<Value> = parameters.iter().copied().map(value).collect();
        self.with(move |connection| {
            connection.execute(&sql, rusqlite::params_from_iter(values)).map(|rows| rows as u64)
        })
        .await
    }

    pub(crate) async fn describe(&self, sql: &str) -> Result<Vec<Column>> {
        let sql = sql.to_owned();
        self.with(move |connection| {
            // Query `sqlite_schema` first, because merely preparing a statement does not detect
            // another connection's schema changes.
            connection.query_row("SELECT count(*) FROM sqlite_schema", [], |_| Ok(()))?;
            let statement = connection.prepare(&sql)?;
            let columns =
                statement.columns().map(|it| Column::new(it.name(), column_type(it.decl_type())));
            Ok(columns.collect())
        })
        .await
    }

    pub(crate) fn rows(&self, sql: &str) -> Rows {
        let (sender, chunks) = mpsc::channel(1);
        let connection = Arc::clone(&self.0);
        let sql = sql.to_owned();
        tokio::task::spawn_blocking(move || {
            let connection = connection.lock().unwrap_or_else(PoisonError::into_inner);
            if let Err(error) = send_rows(&connection, &sql, &sender) {
                // Ignore a failure to send the error, because the cursor may have been dropped.
                let _ = sender.blocking_send(Err(error.into()));
            }
        });
        Rows { chunks, chunk: Vec::new().into_iter() }
    }
}

async fn blocking<T, F>(work: F) -> Result<T>
where
    T: Send + 'static,
    F: FnOnce() -> rusqlite::Result<T> + Send + 'static,
{
    Ok(tokio::task::spawn_blocking(work).await.map_err(|error| {
        Error::fatal(format!("SQLite's thread failed: {error}")).with_source(error)
    })??)
}

/// The SQLite authorizer, which confines a configured query to its database. It denies `ATTACH`,
/// `VACUUM INTO` and most pragmas, because they can access other files.
fn authorize(context: AuthContext<'_>) -> Authorization {
    match context.action {
        AuthAction::Pragma {
            pragma_name: "table_xinfo" | "index_list" | "index_info" | "foreign_key_list",
            ..
        } => Authorization::Allow,
        AuthAction::Attach { .. } | AuthAction::Pragma { .. } | AuthAction::Unknown { .. } => {
            Authorization::Deny
        }
        _ => Authorization::Allow,
    }
}

fn send_rows(
    connection: &rusqlite::Connection,
    sql: &str,
    sender: &mpsc::Sender<Result<Vec<Row>>>,
) -> rusqlite::Result<()> {
    let mut statement = connection.prepare(sql)?;
    let mut rows = statement.query([])?;
    let mut chunk = Vec::new();
    while let Some(row) = rows.next()? {
        let columns = 0..row.as_ref().column_count();
        chunk.push(
            columns.map(|index| row.get_ref(index).map(cell)).collect::<rusqlite::Result<Row>>()?,
        );
        if chunk.len() == CHUNK_ROWS
            && sender.blocking_send(Ok(std::mem::take(&mut chunk))).is_err()
        {
            return Ok(());
        }
    }
    let _ = sender.blocking_send(Ok(chunk));
    Ok(())
}

fn value(cell: &Cell) -> Value {
    match cell {
        Cell::Null => Value::Null,
        Cell::Integer(number) => Value::Integer(*number),
        Cell::Float(number) => Value::Real(*number),
        Cell::Text(text) => Value::Text(text.clone()),
        Cell::Bytes(bytes) => Value::Blob(bytes.clone()),
    }
}

fn cell(value: ValueRef<'_>) -> Cell {
    match value {
        ValueRef::Null => Cell::Null,
        ValueRef::Integer(number) => Cell::Integer(number),
        ValueRef::Real(number) => Cell::Float(number),
        ValueRef::Text(bytes) => {
            std::str::from_utf8(bytes).map_or_else(|_| Cell::Bytes(bytes.to_vec()), Cell::from)
        }
        ValueRef::Blob(bytes) => Cell::Bytes(bytes.to_vec()),
    }
}

/// Maps a declared SQLite type, which can be any name. Common names such as BOOLEAN and DATE are
/// matched first, then SQLite's type affinity rules apply.
fn column_type(declared: Option<&str>) -> ColumnType {
    let declared = declared.unwrap_or_default().to_ascii_uppercase();
    let has = |words: &[&str]| words.iter().any(|word| declared.contains(word));
    let (name, arguments) = declared.split_once('(').unwrap_or((&declared, ""));
    match name.trim() {
        "BOOL" | "BOOLEAN" => ColumnType::Boolean,
        "DATE" => ColumnType::Date,
        "TIME" => ColumnType::Time,
        "DATETIME" | "TIMESTAMP" => ColumnType::Timestamp,
        "JSON" => ColumnType::Json,
        "DECIMAL" | "NUMERIC" => {
            let arguments = arguments.trim_end_matches(')');
            let (precision, scale) = arguments.split_once(',').unwrap_or((arguments, "0"));
            ColumnType::Decimal(precision.trim().parse().ok().zip(scale.trim().parse().ok()))
        }
        _ if has(&["INT"]) => ColumnType::Integer(64),
        _ if has(&["CHAR", "CLOB", "TEXT"]) => ColumnType::Text,
        _ if has(&["BLOB"]) => ColumnType::Bytes,
        _ if has(&["REAL", "FLOA", "DOUB"]) => ColumnType::Float(64),
        _ => ColumnType::Other,
    }
}

pub(crate) struct Rows {
    chunks: mpsc::Receiver<Result<Vec<Row>>>,
    chunk: std::vec::IntoIter<Row>,
}

impl Rows {
    pub(crate) async fn next(&mut self) -> Result<Option<Row>> {
        loop {
            if let Some(row) = self.chunk.next() {
                return Ok(Some(row));
            }
            let Some(chunk) = self.chunks.recv().await else { return Ok(None) };
            self.chunk = chunk?.into_iter();
        }
    }
}
