//! Test fixtures: a database on the MySQL server at `MYSQL_PORT`, and a connector task that reads
//! it.

use std::ops::Range;
use std::time::{Duration, Instant};

use headwater_connect_data::{Properties, Record, Result};
use headwater_connector_api::suite::SourceFixture;
use headwater_connector_api::{
    Context, FileAccess, SourceConnector as _, SourceOffsets, SourceTask,
};

use crate::BinlogConnector;
use crate::server::{Connection, Server};
use crate::settings::Settings;

pub fn properties(name: &str, settings: &[(&str, &str)]) -> Properties {
    let port = std::env::var("MYSQL_PORT").unwrap_or_else(|_| "1".to_owned());
    let server = [
        ("database.hostname", "127.0.0.1"),
        ("database.port", &port),
        ("database.user", "root"),
        ("database.server.id", "5400"),
    ];
    let selection = [("topic.prefix", name), ("database.include.list", name)];
    server
        .iter()
        .chain(&selection)
        .chain(settings)
        .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
        .collect()
}

/// A test database that has the table `t` with the key `id`.
pub struct Database {
    name: &'static str,
    pub connection: Connection,
    pub context: Context,
    /// The source offsets that a worker would have stored.
    pub offsets: SourceOffsets,
}

impl Database {
    pub async fn create(name: &'static str) -> Self {
        let context = Context::new(name, 0, FileAccess::Unrestricted);
        let settings = Settings::parse(BinlogConnector::MySql, &properties(name, &[]), &context)
            .expect("valid settings");
        let connection = Connection::open(&settings).await.expect("a server");
        let mut database = Self { name, connection, context, offsets: SourceOffsets::new() };
        database
            .run(&format!(
                "CREATE DATABASE {name} CHARSET utf8mb4; USE {name}; CREATE TABLE t (id int \
                 PRIMARY KEY)"
            ))
            .await;
        database
    }

    pub async fn run(&mut self, statements: &str) {
        for sql in statements.split(';') {
            self.connection.run(sql).await.expect(sql);
        }
    }

    pub async fn purge_log(&mut self) {
        self.run("FLUSH BINARY LOGS").await;
        // Repeat the purge, because the server keeps a binlog file while a replica reads it, and
        // until its transactions are checkpointed.
        while let [_, .., [last]] =
            &self.connection.rows("SHOW BINARY LOGS").await.expect("files")[..]
        {
            self.run(&format!("FLUSH ENGINE LOGS; PURGE BINARY LOGS TO '{last}'; DO sleep(0.05)"))
                .await;
        }
    }

    pub async fn is_mariadb(&mut self) -> bool {
        self.connection.row::<1>("SELECT version()").await.expect("a version")[0]
            .contains("MariaDB")
    }

    pub async fn logs_cascades(&mut self) -> bool {
        Server::inspect(&mut self.connection).await.expect("a server").logs_cascades()
    }

    pub async fn start(&self, settings: &[(&str, &str)]) -> Result<Box<dyn SourceTask>> {
        BinlogConnector::MySql
            .start(&properties(self.name, settings), &self.offsets, self.context.clone())
            .await
    }

    /// Runs a source task until it has emitted at least `count` change events, then drops it.
    /// Returns the `after` field of each event.
    pub async fn read(&mut self, settings: &[(&str, &str)], count: usize) -> Result<Vec<String>> {
        let mut task = self.start(settings).await?;
        let mut rows = Vec::new();
        let started = Instant::now();
        while rows.len() < count {
            assert!(
                started.elapsed() < Duration::from_secs(60),
                "only {} of {count} rows: {:?}",
                rows.len(),
                rows.last()
            );
            let batch = task.poll().await?;
            self.offsets.merge(batch.offsets);
            rows.extend(
                batch
                    .records
                    .iter()
                    .filter_map(|record| Some(record.value.value.get("after")?.to_string())),
            );
        }
        Ok(rows)
    }
}

impl SourceFixture for Database {
    fn properties(&self) -> Properties {
        properties(self.name, &[])
    }

    async fn append(&mut self, ids: Range<u64>) {
        self.run(&format!(
            "INSERT INTO t (id) VALUES {}",
            ids.map(|id| format!("({id})")).collect::<Vec<_>>().join(",")
        ))
        .await;
    }

    fn id_of(&self, record: &Record) -> Option<u64> {
        record.value.value.get("after")?.get("id")?.as_i64()?.try_into().ok()
    }
}
