//! Test fixtures: a PostgreSQL database for one test, and a harness that runs a source task the way
//! a Connect worker does.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use headwater_connect_data::{ConnectError, Properties, Record, Result, Value};
use headwater_connector_api::{
    Context, FileAccess, SourceConnector as _, SourceOffsets, SourceTask,
};
use headwater_connector_postgres::PostgresConnector;
use headwater_database::{Address, ServerSettings, postgres};
use tokio_postgres::Client;

const PATIENCE: Duration = Duration::from_secs(120);

pub fn context() -> Context {
    Context::new("test", 0, FileAccess::Unrestricted)
}

pub fn properties(settings: &[(&str, &str)]) -> Properties {
    let required = [
        ("database.hostname", "127.0.0.1"),
        ("database.user", "postgres"),
        ("database.dbname", "d"),
        ("topic.prefix", "p"),
    ];
    required
        .iter()
        .chain(settings)
        .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
        .collect()
}

pub struct Database {
    pub properties: Properties,
    /// The source offsets that the worker has stored.
    pub offsets: SourceOffsets,
    name: &'static str,
    client: Client,
}

fn port() -> String {
    std::env::var("POSTGRES_PORT").expect("conformance/services/postgres/run sets POSTGRES_PORT")
}

pub async fn connect(database: &str) -> Client {
    let addresses =
        vec![Address { host: "127.0.0.1".to_owned(), port: port().parse().expect("a port") }];
    let server = ServerSettings {
        addresses,
        database: database.to_owned(),
        user: "postgres".to_owned(),
        ..ServerSettings::default()
    };
    postgres::connect(&server).await.expect("a connection")
}

impl Database {
    /// Creates a test database. Its connector uses a replication slot with the same name.
    pub async fn create(name: &'static str, schema: &str, settings: &[(&str, &str)]) -> Self {
        connect("postgres")
            .await
            .batch_execute(&format!("CREATE DATABASE {name}"))
            .await
            .expect("a new database");
        let port = port();
        let own = [
            ("database.port", port.as_str()),
            ("database.dbname", name),
            ("slot.name", name),
            ("status.update.interval.ms", "50"),
        ];
        let database = Self {
            properties: properties(&[&own, settings].concat()),
            offsets: SourceOffsets::new(),
            name,
            client: connect(name).await,
        };
        database.sql(schema).await;
        database
    }

    pub fn set(&mut self, name: &str, value: &str) {
        self.properties.insert(name.to_owned(), value.to_owned());
    }

    pub async fn sql(&self, statements: &str) {
        self.client.batch_execute(statements).await.expect(statements);
    }

    pub async fn text(&self, expression: &str) -> String {
        self.client
            .query_one(&format!("SELECT ({expression})::text"), &[])
            .await
            .expect(expression)
            .get(0)
    }

    /// Evaluates a SQL expression on the test slot's row in `pg_replication_slots`.
    pub async fn slot(&self, expression: &str) -> String {
        self.text(&format!(
            "SELECT {expression} FROM pg_replication_slots WHERE slot_name = '{}'",
            self.name
        ))
        .await
    }

    pub async fn await_inactive_slot(&self) {
        let deadline = Instant::now() + PATIENCE;
        while self.slot("count(*) FILTER (WHERE active)").await != "0" {
            assert!(Instant::now() < deadline, "the slot is released");
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    /// Reads a test table as a map from its `id` column to its `body` column.
    pub async fn rows(&self, table: &str) -> BTreeMap<i64, String> {
        let rows = self
            .client
            .query(&format!("SELECT id::int8, body FROM {table}"), &[])
            .await
            .expect(table);
        rows.iter().map(|row| (row.get(0), row.get(1))).collect()
    }

    pub async fn try_start(&self) -> Result<RunningTask> {
        self.await_inactive_slot().await;
        let context = context();
        let task =
            PostgresConnector.start(&self.properties, &self.offsets, context.clone()).await?;
        Ok(RunningTask { task, context, deadline: Instant::now() + PATIENCE })
    }

    pub async fn start(&self) -> RunningTask {
        self.try_start().await.expect("a task starts")
    }

    pub async fn failure(&self) -> String {
        let error = self.try_start().await.err().expect("the start fails");
        assert!(!error.is_retriable(), "{error}");
        error.to_string()
    }
}

/// A running source task. Dropping it simulates a crash.
pub struct RunningTask {
    pub task: Box<dyn SourceTask>,
    pub context: Context,
    deadline: Instant,
}

impl RunningTask {
    /// Polls the source task once, commits the batch's source offsets as a worker would, and
    /// returns its records.
    pub async fn poll(&mut self, database: &mut Database) -> Vec<Record> {
        assert!(
            Instant::now() < self.deadline,
            "the awaited state is reached: {:?}",
            self.context.report()
        );
        let batch = self.task.poll().await.expect("a poll succeeds");
        self.task.committed(&batch.offsets).await.expect("a commit succeeds");
        database.offsets.merge(batch.offsets);
        batch.records
    }

    pub async fn read(&mut self, database: &mut Database, at_least: usize) -> Vec<Record> {
        let mut records = Vec::new();
        while records.len() < at_least {
            records.extend(self.poll(database).await);
        }
        records
    }

    /// Polls the source task until it has captured all transactions committed in the database so
    /// far, and returns their records.
    pub async fn catch_up(&mut self, database: &mut Database) -> Vec<Record> {
        database.sql("SELECT pg_logical_emit_message(true, 'end', '')").await;
        let mut records: Vec<Record> = Vec::new();
        while !records.iter().any(|record| &*record.topic == "p.message") {
            records.extend(self.poll(database).await);
        }
        records.retain(|record| &*record.topic != "p.message");
        records
    }

    /// Polls and commits until a poll fails.
    pub async fn error(&mut self, database: &mut Database) -> ConnectError {
        loop {
            assert!(Instant::now() < self.deadline, "the task fails: {:?}", self.context.report());
            match self.task.poll().await {
                Ok(batch) => database.offsets.merge(batch.offsets),
                Err(error) => return error,
            }
        }
    }

    /// The open gaps, each as its kind and its table.
    pub fn gaps(&self) -> Vec<String> {
        let gaps = self.context.open_gaps().into_iter();
        let mut gaps =
            Vec::from_iter(gaps.map(|it| format!("{} {}", it.gap.kind, it.gap.subject.name())));
        gaps.sort();
        gaps
    }

    pub fn warnings(&self) -> String {
        self.context.report().warnings.join("\n")
    }
}

/// The value at a dotted path, such as `after.id`, in a Debezium change event; null if it is
/// missing.
pub fn field<'a>(record: &'a Record, path: &str) -> &'a Value {
    path.split('.')
        .try_fold(&record.value.value, |value, name| value.get(name))
        .unwrap_or(&Value::Null)
}

pub fn id(record: &Record) -> Option<i64> {
    record.key.value.get("id")?.as_i64()
}

/// Replays change events into a map from row id to body, as a sink would. Debezium's
/// unavailable-value placeholder leaves the body unchanged.
pub fn replica(records: &[Record], table: &str) -> BTreeMap<i64, String> {
    let mut rows = BTreeMap::new();
    for record in records.iter().filter(|record| *record.topic == format!("p.public.{table}")) {
        let id = id(record).expect("a key");
        match field(record, "after.body").as_str() {
            Some("__debezium_unavailable_value") => {}
            Some(body) => drop(rows.insert(id, body.to_owned())),
            None => drop(rows.remove(&id)),
        }
    }
    rows
}

pub fn reads(records: &[Record]) -> usize {
    records.iter().filter(|record| field(record, "op").as_str() == Some("r")).count()
}

/// The DDL of the test table `items`. A `body` of more than 2,000 bytes is stored out of line
/// (TOAST).
pub const ITEMS: &str = "CREATE TABLE items (id int PRIMARY KEY, n int, body text); ALTER TABLE \
                         items ALTER body SET STORAGE EXTERNAL;";
