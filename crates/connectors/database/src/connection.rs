//! A common connection interface over the PostgreSQL, MySQL and SQLite drivers.

use headwater_macros::boxed;

use crate::{Cell, Column, Database, Dialect, Result, Row, mysql, postgres, sqlite};

/// A session with a database.
///
/// After an [outage](crate::ErrorKind::Outage) or a cancelled call, drop the connection and open a
/// new one; the database then rolls back the open transaction.
pub struct Connection(Driver);

enum Driver {
    Postgres(postgres::Session),
    MySql(mysql::Session),
    Sqlite(sqlite::Session),
}

// Every fallible method returns the database's errors.
impl Connection {
    /// Connects to the database. A SQLite database file must already exist.
    pub async fn open(database: &Database) -> Result<Self> {
        Self::connect(database, false).await
    }

    /// Connects, and creates a SQLite file if it is missing.
    pub async fn open_or_create(database: &Database) -> Result<Self> {
        Self::connect(database, true).await
    }

    #[boxed(Send)]
    async fn connect(database: &Database, create: bool) -> Result<Connection> {
        Ok(Connection(match database {
            Database::Postgres(settings) => {
                Driver::Postgres(postgres::Session::open(settings).await?)
            }
            Database::MySql(settings) => Driver::MySql(mysql::Session::open(settings).await?),
            Database::Sqlite(path) => {
                Driver::Sqlite(sqlite::Session::open(path.clone(), create).await?)
            }
        }))
    }

    /// The SQL that the database understands.
    #[must_use]
    pub fn dialect(&self) -> Dialect {
        match self.0 {
            Driver::Postgres(_) => Dialect::Postgres,
            Driver::MySql(_) => Dialect::MySql,
            Driver::Sqlite(_) => Dialect::Sqlite,
        }
    }

    /// Runs statements without parameters and discards their results.
    #[boxed(Send)]
    pub async fn run(&mut self, sql: &str) -> Result<()> {
        match &mut self.0 {
            Driver::Postgres(session) => session.run(sql).await,
            Driver::MySql(session) => session.run(sql).await,
            Driver::Sqlite(session) => session.run(sql).await,
        }
    }

    /// Runs a prepared statement and returns the number of rows that it affected.
    #[boxed(Send)]
    pub async fn execute(&mut self, sql: &str, parameters: &[&Cell]) -> Result<u64> {
        match &mut self.0 {
            Driver::Postgres(session) => session.execute(sql, parameters).await,
            Driver::MySql(session) => session.execute(sql, parameters).await,
            Driver::Sqlite(session) => session.execute(sql, parameters).await,
        }
    }

    /// The columns of a query's result, without running it.
    #[boxed(Send)]
    pub async fn describe(&mut self, sql: &str) -> Result<Vec<Column>> {
        match &mut self.0 {
            Driver::Postgres(session) => session.describe(sql).await,
            Driver::MySql(session) => session.describe(sql).await,
            Driver::Sqlite(session) => session.describe(sql).await,
        }
    }

    /// Starts a query whose rows are read one by one, in bounded memory.
    pub async fn cursor(&mut self, sql: &str) -> Result<Cursor<'_>> {
        Ok(Cursor(match &mut self.0 {
            Driver::Postgres(session) => Rows::Postgres(session.rows(sql).await?),
            Driver::MySql(session) => Rows::MySql(session.rows(sql).await?),
            Driver::Sqlite(session) => Rows::Sqlite(session.rows(sql)),
        }))
    }

    /// All rows of a query with a small result.
    #[boxed(Send)]
    pub async fn query(&mut self, sql: &str) -> Result<Vec<Row>> {
        let mut cursor = self.cursor(sql).await?;
        let mut rows = Vec::new();
        while let Some(row) = cursor.next().await? {
            rows.push(row);
        }
        Ok(rows)
    }

    /// The first cell of a query's result, or NULL if there is none.
    pub async fn query_cell(&mut self, sql: &str) -> Result<Cell> {
        Ok(self.query(sql).await?.into_iter().flatten().next().unwrap_or_default())
    }

    /// Starts a transaction that will write.
    pub async fn begin(&mut self) -> Result<()> {
        // Use BEGIN IMMEDIATE on SQLite, where a deferred transaction fails without waiting if it
        // cannot upgrade its lock.
        let sql = if self.dialect() == Dialect::Sqlite { "BEGIN IMMEDIATE" } else { "BEGIN" };
        self.run(sql).await
    }

    /// Commits the transaction.
    pub async fn commit(&mut self) -> Result<()> {
        self.run("COMMIT").await
    }

    /// Rolls back the transaction, if the database has not done so.
    pub async fn rollback(&mut self) -> Result<()> {
        match &mut self.0 {
            Driver::Sqlite(session) => session.rollback().await,
            _ => self.run("ROLLBACK").await,
        }
    }
}

/// The rows of a running query.
pub struct Cursor<'a>(Rows<'a>);

enum Rows<'a> {
    Postgres(postgres::Rows<'a>),
    MySql(mysql::Rows<'a>),
    Sqlite(sqlite::Rows),
}

impl Cursor<'_> {
    /// The next row, or `None` after the last.
    pub async fn next(&mut self) -> Result<Option<Row>> {
        match &mut self.0 {
            Rows::Postgres(rows) => rows.next().await,
            Rows::MySql(rows) => rows.next().await,
            Rows::Sqlite(rows) => rows.next().await,
        }
    }
}
