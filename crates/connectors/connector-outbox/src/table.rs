//! The outbox table: its definition, and every statement that the relay runs on it.

use data_encoding::HEXLOWER;
use headwater_connect_data::{ConnectError, Named, Result};
use headwater_database::{Cell, Column, ColumnType, Connection, Dialect, Row, Table, TableName};

use crate::event::Event;
use crate::settings::Settings;

/// The soft size limit for a batch of outbox rows, in bytes. The row that exceeds it is the last
/// one included.
pub(crate) const BATCH_BYTES: usize = 2 << 20;

/// The maximum number of rows in one SQL IN list. MariaDB turns a list of 1,000 or more into a
/// join, which could block on the locks of unrelated rows.
const LIST_ROWS: usize = 500;

/// The relay's own columns, with their types in PostgreSQL, MySQL and SQLite.
const STATE_COLUMNS: [(&str, [&str; 3]); 4] = [
    ("sent_at", ["timestamptz", "DATETIME(3)", "TEXT"]),
    (
        "failures",
        ["integer NOT NULL DEFAULT 0", "INT NOT NULL DEFAULT 0", "INTEGER NOT NULL DEFAULT 0"],
    ),
    ("retry_at", ["timestamptz", "DATETIME(3)", "TEXT"]),
    ("last_error", ["text", "TEXT", "TEXT"]),
];

/// The outbox table's sequence column and the columns that Debezium's event router expects, each
/// with its type in PostgreSQL, MySQL and SQLite.
const EVENT_COLUMNS: [(&str, [&str; 3]); 6] = [
    (
        "seq",
        [
            "bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY",
            "BIGINT AUTO_INCREMENT PRIMARY KEY",
            "INTEGER PRIMARY KEY AUTOINCREMENT",
        ],
    ),
    (
        "id",
        [
            "uuid NOT NULL DEFAULT gen_random_uuid()",
            "CHAR(36) NOT NULL DEFAULT (UUID())",
            "TEXT NOT NULL DEFAULT (lower(hex(randomblob(16))))",
        ],
    ),
    ("aggregatetype", ["varchar(255) NOT NULL", "VARCHAR(255) NOT NULL", "TEXT NOT NULL"]),
    ("aggregateid", ["varchar(255) NOT NULL", "VARCHAR(255) NOT NULL", "TEXT NOT NULL"]),
    ("type", ["varchar(255) NOT NULL", "VARCHAR(255) NOT NULL", "TEXT NOT NULL"]),
    ("payload", ["jsonb", "JSON", "TEXT"]),
];

/// Builds the SQL statements that create an outbox table and its indexes.
#[must_use]
pub fn create_table(name: &TableName, dialect: Dialect) -> String {
    let table = dialect.quote_table(name);
    let columns = EVENT_COLUMNS.iter().chain(&STATE_COLUMNS);
    let columns: Vec<String> =
        columns.map(|(name, types)| format!("    {name:<13} {}", dialect.choose(*types))).collect();
    let columns = columns.join(",\n");
    if dialect == Dialect::MySql {
        return format!(
            "CREATE TABLE {table} (\n{columns},\n    INDEX unsent (sent_at, seq),\n    INDEX \
             failed (retry_at),\n    INDEX held (aggregateid, retry_at)\n\
             ) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;\n"
        );
    }
    let index = |suffix: &str| dialect.quote(&format!("{}_{suffix}", name.name));
    format!(
        "CREATE TABLE {table} (\n{columns}\n);\n\
         CREATE INDEX {} ON {table} (seq) WHERE sent_at IS NULL;\n\
         CREATE INDEX {} ON {table} (aggregateid, aggregatetype, seq) WHERE retry_at IS NOT \
         NULL;\n",
        index("unsent"),
        index("failed")
    )
}

/// Selects which unsent outbox rows a query reads: those that have never failed, or failed ones
/// that are due for a retry.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Selection {
    /// Outbox rows that have not failed.
    Fresh,
    /// Outbox rows that have failed, and whose back-off is over.
    Due,
}

/// An outbox table that has the columns that the settings name.
pub(crate) struct Outbox {
    dialect: Dialect,
    table: String,
    sequence: String,
    /// The start of the query that selects unsent outbox rows (`SELECT … FROM … WHERE …`).
    select_unsent: String,
    /// The SQL condition that an outbox row is not blocked by an earlier failed row of the same
    /// aggregate.
    is_not_held: String,
    /// An index hint for MySQL statements. Without it MySQL may scan all of a small outbox table,
    /// and block on rows that other transactions have not committed yet.
    index_hint: &'static str,
    is_binary: bool,
    deletes_rows: bool,
}

impl Outbox {
    pub(crate) async fn describe(connection: &mut Connection, settings: &Settings) -> Result<Self> {
        let dialect = connection.dialect();
        let name = &settings.table;
        let missing = || {
            ConnectError::config(format!(
                "The table {name} does not exist. `headwater outbox --print-table` prints its \
                 definition."
            ))
        };
        let found = connection.table(name).await?.ok_or_else(missing)?;
        let table = dialect.quote_table(name);
        check_state_columns(&found, dialect)?;

        let column = |name: &str, setting: &str| {
            found.column(name).ok_or_else(|| {
                ConnectError::config(format!(
                    "The table {} has no column {name:?} ({setting}). Compare it with `headwater \
                     outbox --print-table`.",
                    found.name
                ))
            })
        };
        let columns = &settings.columns;
        let named = |setting: &Named<String>| column(setting, &setting.name);
        let quoted =
            |setting: &Named<String>| named(setting).map(|column| dialect.quote(&column.name));

        let sequence = quoted(&columns.sequence)?;
        let route = quoted(&columns.route)?;
        let key = quoted(&columns.key)?;
        if !matches!(named(&columns.sequence)?.column_type, ColumnType::Integer(_)) {
            return Err(ConnectError::config(format!(
                "The column {sequence} (table.field.sequence) must be an integer."
            )));
        }

        let mut list = vec![
            sequence.clone(),
            "failures".to_owned(),
            quoted(&columns.id)?,
            route.clone(),
            key.clone(),
            quoted(&columns.payload)?,
        ];
        list.push(match columns.timestamp.is_empty() {
            false => epoch_ms(named(&columns.timestamp)?, dialect),
            true => "NULL".to_owned(),
        });
        for (name, _) in &settings.additional {
            list.push(dialect.quote(&column(name, "table.fields.additional.placement")?.name));
        }

        let is_primary_key = found.primary_key == [named(&columns.sequence)?.name.as_str()];
        Ok(Self {
            dialect,
            select_unsent: format!(
                "SELECT {} FROM {table} AS o WHERE sent_at IS NULL",
                list.join(", ")
            ),
            is_not_held: format!(
                "NOT EXISTS (SELECT 1 FROM {table} AS f WHERE f.retry_at IS NOT NULL AND f.sent_at \
                 IS NULL AND f.{key} = o.{key} AND f.{route} = o.{route} AND f.{sequence} < \
                 o.{sequence})"
            ),
            index_hint: if dialect == Dialect::MySql && is_primary_key {
                " FORCE INDEX (PRIMARY)"
            } else {
                ""
            },
            is_binary: named(&columns.payload)?.column_type == ColumnType::Bytes,
            deletes_rows: settings.deletes_rows,
            table,
            sequence,
        })
    }

    /// The next rows to send, in order. One statement reads them, so they come from one snapshot.
    pub(crate) async fn next(
        &self,
        connection: &mut Connection,
        selection: Selection,
        limit: usize,
    ) -> Result<Vec<Event>> {
        let Self { table, select_unsent, is_not_held, sequence, .. } = self;
        let condition = match selection {
            Selection::Due => format!("retry_at <= {} AND {is_not_held}", self.time_after(0)),
            // If no outbox row has `retry_at`, none awaits a retry, so omit the condition that
            // holds a row back after an earlier failed row. That is safe, because only this
            // connector sets the column.
            Selection::Fresh => match connection
                .query_cell(&format!("SELECT 1 FROM {table} WHERE retry_at IS NOT NULL LIMIT 1"))
                .await?
            {
                Cell::Null => "retry_at IS NULL".to_owned(),
                _ => format!("retry_at IS NULL AND {is_not_held}"),
            },
        };

        let mut cursor = connection
            .cursor(&format!("{select_unsent} AND {condition} ORDER BY o.{sequence} LIMIT {limit}"))
            .await?;
        let mut events = Vec::new();
        let mut bytes = 0;
        while let Some(row) = cursor.next().await? {
            if bytes < BATCH_BYTES {
                bytes += row.iter().map(Cell::size).sum::<usize>();
                events.push(self.event(row)?);
            }
        }

        if events.windows(2).any(|pair| pair[0].sequence == pair[1].sequence) {
            return Err(ConnectError::fatal(format!(
                "Two rows of {table} have the same {sequence}. The column must be unique."
            )));
        }
        Ok(events)
    }

    /// The outbox rows among `sequences` that are still unsent, in order.
    pub(crate) async fn unsent_among(
        &self,
        connection: &mut Connection,
        sequences: &[i64],
    ) -> Result<Vec<Event>> {
        let mut events = Vec::new();
        for chunk in sequences.chunks(LIST_ROWS) {
            let sql = format!(
                "{} AND {} ORDER BY o.{}",
                self.select_unsent,
                self.is_among(chunk),
                self.sequence
            );
            for row in connection.query(&sql).await? {
                events.push(self.event(row)?);
            }
        }
        Ok(events)
    }

    /// Atomically marks the given outbox rows as sent, or deletes them.
    pub(crate) async fn settle(
        &self,
        connection: &mut Connection,
        sequences: &[i64],
    ) -> Result<()> {
        let Self { table, index_hint, sequence, .. } = self;
        let statement = |rows: &[i64]| match (self.deletes_rows, self.dialect) {
            (false, _) => {
                let now = self.time_after(0);
                format!(
                    "UPDATE {table}{index_hint} SET sent_at = {now}, retry_at = NULL WHERE {}",
                    self.is_among(rows)
                )
            }
            // Pass the sequence numbers as a UNION ALL subquery: with an IN list, MariaDB scans a
            // small table despite the index hint.
            (true, Dialect::MySql) => {
                let rows: Vec<String> =
                    rows.iter().map(|row| format!("SELECT {row} AS n")).collect();
                let rows = rows.join(" UNION ALL ");
                format!(
                    "DELETE {table} FROM ({rows}) AS sent_rows STRAIGHT_JOIN {table}{index_hint} \
                     ON {table}.{sequence} = sent_rows.n"
                )
            }
            (true, _) => format!("DELETE FROM {table} WHERE {}", self.is_among(rows)),
        };

        self.run_atomically(
            connection,
            &sequences.chunks(LIST_ROWS).map(statement).collect::<Vec<_>>(),
        )
        .await
    }

    /// Counts a failure of each of these rows and sets the time of its next attempt.
    pub(crate) async fn postpone(
        &self,
        connection: &mut Connection,
        failed: &[(&Event, String)],
        settings: &Settings,
    ) -> Result<()> {
        let statement = |(event, message): &(&Event, String)| {
            let failures = event.failures + 1;
            let retry_at = self.time_after(settings.backoff_ms(failures));
            let message =
                self.dialect.literal(&Cell::Text(format!("{message:.1000}").replace('\0', " ")));
            let table = &self.table;
            let hint = self.index_hint;
            let row = self.is_among(&[event.sequence]);
            format!(
                "UPDATE {table}{hint} SET failures = {failures}, retry_at = {retry_at}, last_error \
                 = {message} WHERE {row}"
            )
        };
        self.run_atomically(connection, &failed.iter().map(statement).collect::<Vec<_>>()).await
    }

    async fn run_atomically(
        &self,
        connection: &mut Connection,
        statements: &[String],
    ) -> Result<()> {
        if let [statement] = statements {
            return Ok(connection.run(statement).await?);
        }
        connection.begin().await?;
        for statement in statements {
            connection.run(statement).await?;
        }
        Ok(connection.commit().await?)
    }

    fn is_among(&self, sequences: &[i64]) -> String {
        format!(
            "{} IN ({})",
            self.sequence,
            sequences.iter().map(i64::to_string).collect::<Vec<_>>().join(",")
        )
    }

    /// The SQL expression for `ms` from now. It uses the database's clock, which all relays share.
    fn time_after(&self, ms: i64) -> String {
        match self.dialect {
            Dialect::Postgres => format!("now() + interval '{ms} milliseconds'"),
            Dialect::MySql => format!("NOW(3) + INTERVAL {ms}000 MICROSECOND"),
            Dialect::Sqlite => {
                format!(
                    "strftime('%Y-%m-%d %H:%M:%f', 'now', '+{}.{:03} seconds')",
                    ms / 1000,
                    ms % 1000
                )
            }
        }
    }

    fn event(&self, row: Row) -> Result<Event> {
        let mut cells = row.into_iter();
        let mut next = || cells.next().unwrap_or_default();
        let unordered = || {
            ConnectError::fatal(format!(
                "A row of {} has no integer in {}.",
                self.table, self.sequence
            ))
        };
        Ok(Event {
            sequence: next().to_integer().ok_or_else(unordered)?,
            failures: next().to_integer().unwrap_or(0),
            id: text(next()),
            route: text(next()),
            key: text(next()),
            payload: match next() {
                Cell::Bytes(bytes) => Some(bytes),
                cell if self.is_binary => self.dialect.binary(cell),
                cell => cell.into_text().map(String::into_bytes),
            },
            is_binary: self.is_binary,
            timestamp_ms: next().to_integer(),
            additional: cells.map(text).collect(),
        })
    }
}

/// Converts a cell to text. Binary ids, such as MySQL's `BINARY(16)`, become hexadecimal.
fn text(cell: Cell) -> Option<String> {
    match cell {
        Cell::Bytes(bytes) => Some(HEXLOWER.encode(&bytes)),
        other => other.into_text(),
    }
}

fn check_state_columns(table: &Table, dialect: Dialect) -> Result<()> {
    let missing = STATE_COLUMNS.iter().filter(|(name, _)| table.column(name).is_none());
    let quoted = dialect.quote_table(&table.name);
    let statements: Vec<String> = missing
        .map(|(name, types)| format!("ALTER TABLE {quoted} ADD {name} {};", dialect.choose(*types)))
        .collect();
    if statements.is_empty() {
        return Ok(());
    }
    Err(ConnectError::config(format!(
        "The table {} lacks columns that the relay needs: {}",
        table.name,
        statements.join(" ")
    )))
}

/// The SQL expression for a timestamp column in epoch milliseconds. An integer column is assumed to
/// be in that unit already.
fn epoch_ms(column: &Column, dialect: Dialect) -> String {
    let name = dialect.quote(&column.name);
    match (column.column_type, dialect) {
        (ColumnType::Integer(_), _) => name,
        (_, Dialect::Postgres) => format!("floor(extract(epoch FROM {name}) * 1000)::bigint"),
        (_, Dialect::MySql) => format!("TIMESTAMPDIFF(MICROSECOND, '1970-01-01', {name}) DIV 1000"),
        (_, Dialect::Sqlite) => {
            format!("CAST(round(unixepoch({name}, 'subsec') * 1000) AS INTEGER)")
        }
    }
}
