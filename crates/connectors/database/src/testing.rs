//! Databases for the tests of connectors.

use std::path::{Path, PathBuf};

use crate::{Connection, Database, Dialect};

/// The environment variable with the JDBC URLs of the test database servers, separated by spaces.
/// `conformance/services/jdbc/run` starts the servers and sets the variable.
const SERVERS: &str = "HEADWATER_TEST_DATABASES";

/// A database and a session with it. Its methods panic on errors.
pub struct TestDatabase {
    /// The test database's JDBC URL.
    pub url: String,
    /// The test database's SQL dialect.
    pub dialect: Dialect,
    /// The connection to the test database.
    pub connection: Connection,
}

impl TestDatabase {
    /// Returns the databases to test against: a new SQLite database in `directory`, and the servers
    /// listed in the environment variable `HEADWATER_TEST_DATABASES`. Tests share those servers, so
    /// each uses its own `table`, which is dropped first.
    pub async fn all(directory: &str, table: &str) -> Vec<Self> {
        let path = PathBuf::from(directory).join(format!("{}.db", table.replace('?', "_")));
        if path.exists() {
            std::fs::remove_file(&path).expect("the previous run's file is removed");
        }
        let sqlite = format!("jdbc:sqlite:{}", path.display());
        let servers = std::env::var(SERVERS).unwrap_or_default();
        let mut all = Vec::new();
        for url in [sqlite.as_str()].into_iter().chain(servers.split_whitespace()) {
            let mut database = Self::open(url).await;
            database.run(&format!("DROP TABLE IF EXISTS {}", database.dialect.quote(table))).await;
            all.push(database);
        }
        all
    }

    /// Opens a new connection to the test database at `url`.
    pub async fn open(url: &str) -> Self {
        let database =
            Database::parse(url, &|path: &Path| Ok(path.to_owned())).expect("the URL is valid");
        let connection =
            Connection::open_or_create(&database).await.expect("the database is running");
        Self { url: url.to_owned(), dialect: database.dialect(), connection }
    }

    /// Executes SQL statements on the test database, and panics if they fail.
    pub async fn run(&mut self, sql: &str) {
        self.connection
            .run(sql)
            .await
            .unwrap_or_else(|error| panic!("{:?}: {sql}: {error}", self.dialect));
    }

    /// The rows of a query, with `|` between the cells.
    pub async fn rows(&mut self, sql: &str) -> Vec<String> {
        let rows = self
            .connection
            .query(sql)
            .await
            .unwrap_or_else(|error| panic!("{:?}: {sql}: {error}", self.dialect));
        let text =
            |cell: &crate::Cell| cell.to_text().map_or_else(|| format!("{cell:?}"), Into::into);
        rows.iter().map(|row| row.iter().map(text).collect::<Vec<_>>().join("|")).collect()
    }
}
