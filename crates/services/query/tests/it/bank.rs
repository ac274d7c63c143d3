//! A source without a database: the tables `checking` and `savings`, whose changes and cuts the
//! test writes, and a Connect that has always caught up.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use axum::Router;
use axum::http::{StatusCode, Uri};
use headwater_client::Record;
use headwater_client::shared::{SharedProducer, SharedTransactionalProducer};
use headwater_host::platform::provisioning::{CatchUp, WORKERS_PATH};
use headwater_host::{Config, Host, Listeners};
use headwater_query::SQL;
use headwater_serdes::block_on;
use headwater_streams_formats::{Cut, CutGap};
use headwater_test_broker::TestBroker;
use headwater_testkit::TempDir;
use serde_json::{Value, json};
use tokio::runtime::Runtime;
use tokio_postgres::error::DbError;
use tokio_postgres::{NoTls, SimpleQueryMessage};

use crate::support::{admin, broker, eventually, options, produce};

const LISTENER: &str = "headwater.sql.postgresql.listener";
const CATALOG: &str = "_headwater-sql-default_-catalog";
const CUTS: &str = "_headwater-sql-default_-cuts-bank";
const TABLES: [&str; 2] = ["checking", "savings"];

/// A table, an id, and the new balance of that account unless it is deleted.
pub type Change = (&'static str, i64, Option<i64>);

pub struct Bank {
    pub broker: TestBroker,
    pub directory: TempDir,
    connect_url: String,
    runtime: Runtime,
}

async fn respond_as_connect(uri: Uri) -> (StatusCode, String) {
    match uri.path() {
        "/" => (StatusCode::OK, json!({"commit": "13f70256db3c994c"}).to_string()),
        path if path.ends_with("/catch-up") => {
            (StatusCode::OK, json!(CatchUp { has_caught_up: true }).to_string())
        }
        WORKERS_PATH => (StatusCode::NOT_FOUND, String::new()),
        _ => (StatusCode::SERVICE_UNAVAILABLE, String::new()),
    }
}

fn source_command(cluster_id: &str) -> Value {
    let format = json!({
        "format": "Json", "unwrapped": false, "delimiter": ",", "schema_id": null,
        "schema_name": null, "protobuf_nulls": "Default", "sampled": false,
    });
    let table = |name: &str| {
        json!({
            "name": name.to_uppercase(), "kind": "Table", "topic": name, "window": null,
            "columns": [
                {"name": "ID", "ty": "Integer", "role": "Key"},
                {"name": "BALANCE", "ty": "BigInt", "role": "Value"},
                {"name": "OWNER", "ty": "String", "role": "Value"},
            ],
            "key_format": format, "value_format": format, "timestamp": null, "read_only": true,
            "capture": {"source": "BANK", "declared_offset": 0, "postgres_types": {}},
            "statement": "",
        })
    };
    let listed = |it: &str| json!({"schema": "public", "table": it, "sql_name": it.to_uppercase()});
    let source = json!({
        "name": "BANK", "kind": "Source", "phase": "Ready", "token": "bank", "writes_cuts": true,
        "cluster_id": cluster_id, "database": "postgresql://db/bank", "tables": TABLES.map(listed),
    });
    json!({"version": 4, "change": {"PutConnector": [source, TABLES.map(table)]}})
}

impl Bank {
    pub fn start() -> Bank {
        let topics = TABLES.iter().chain(&[CATALOG, CUTS]);
        let broker = topics.fold(broker(), |it, name| it.topic(name, 1));
        let broker =
            broker.set("log.cleanup.policy", "compact").set("log.cleaner.backoff.ms", "50");
        let broker = broker.start().unwrap();

        let entry = json!({
            "sequence": 0, "nonce": 0, "user": "ANONYMOUS", "commandId": "", "message": "",
            "statement": "",
            "command": source_command(&block_on(admin(&broker).describe_cluster()).unwrap().id),
        });
        produce(&broker, [Record::new(CATALOG, entry.to_string()).with_key("0")]);

        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let runtime = runtime.unwrap();
        let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
        let connect_url = format!("http://{}", listener.local_addr().unwrap());
        runtime
            .spawn(axum::serve(listener, Router::new().fallback(respond_as_connect)).into_future());
        Bank { broker, directory: TempDir::new("sql"), connect_url, runtime }
    }

    /// Starts a SQL server. All of them share one state directory.
    pub fn serve(&self, settings: &[(&str, &str)]) -> Port<'_> {
        let options = options(&self.broker).set(LISTENER, "0");
        let options = options.set("headwater.services.dir", self.directory.to_str().unwrap());
        let options = options.set("headwater.sql.connect.url", &self.connect_url);
        let options = settings.iter().fold(options, |it, (name, value)| it.set(name, value));

        let config = Config::read(&[&SQL], &options).unwrap();
        let listeners = Listeners::bind(&config).unwrap();
        let address = listeners.address_of(&config, LISTENER).unwrap();
        Port { _host: Host::start(&config, listeners).unwrap(), address, runtime: &self.runtime }
    }

    pub fn writer(&self) -> Writer {
        let admin = admin(&self.broker);
        let id = |name| block_on(admin.describe_topic(name)).unwrap().id.to_bytes();
        let builder = SharedProducer::builder(self.broker.bootstrap_servers());

        let ids = BTreeMap::from(TABLES.map(|name| (name, id(name))));
        let cut = Cut { number: 0, ends: ids.values().map(|id| (*id, 0)).collect() };
        let producer = block_on(builder.build_transactional("bank")).unwrap();
        Writer { producer, ids, cut, gap: None }
    }
}

pub struct Writer {
    producer: SharedTransactionalProducer,
    ids: BTreeMap<&'static str, [u8; 16]>,
    cut: Cut,
    /// The header of a gap that the next cuts have.
    pub gap: Option<&'static str>,
}

impl Writer {
    /// Commits the changes that end a transaction of the database, with a cut.
    pub fn commit(&mut self, changes: impl IntoIterator<Item = Change>) {
        self.write(changes.into_iter().map(record), true);
    }

    /// Commits a part of a large transaction.
    pub fn commit_part(&mut self, changes: impl IntoIterator<Item = Change>) {
        self.write(changes.into_iter().map(record), false);
    }

    pub fn write(&mut self, records: impl IntoIterator<Item = Record>, has_cut: bool) {
        let transaction = block_on(self.producer.begin()).unwrap();
        let enqueue = |record| block_on(transaction.enqueue(record)).unwrap();
        for delivery in Vec::from_iter(records.into_iter().map(enqueue)) {
            let written = block_on(delivery).unwrap();
            self.cut.ends.insert(self.ids[&*written.topic], written.offset + 1);
        }

        if has_cut {
            self.cut.number += 1;
            let cut = Record::new(CUTS, self.cut.encode()).with_key(self.cut.number.to_string());
            let cut = self.gap.into_iter().fold(cut, |it, gap| it.with_header(CutGap::HEADER, gap));
            block_on(transaction.send(cut)).unwrap();
        }
        block_on(transaction.commit()).unwrap();
    }
}

pub fn record((table, id, balance): Change) -> Record {
    let value = json!({"BALANCE": balance, "OWNER": format!("owner {}", id % 7)});
    let record = Record::new(table, value.to_string()).with_key(json!({"ID": id}).to_string());
    if balance.is_some() { record } else { Record { value: None, ..record } }
}

pub struct Port<'a> {
    _host: Host,
    address: SocketAddr,
    runtime: &'a Runtime,
}

impl<'a> Port<'a> {
    pub fn connect(&self) -> Connection<'a> {
        let url = format!("postgresql://ann@{}/bank", self.address);
        let (client, connection) =
            self.runtime.block_on(tokio_postgres::connect(&url, NoTls)).unwrap();
        self.runtime.spawn(connection);
        Connection { client, runtime: self.runtime }
    }

    /// Creates `in_checking` and `in_savings`, which have the sum of each table.
    pub fn create_views(&self) {
        let connection = self.connect();
        for table in TABLES {
            connection.rows(&format!(
                "CREATE MATERIALIZED VIEW in_{table} AS SELECT sum(balance) AS total FROM {table}"
            ));
        }
        eventually(|| connection.try_rows("SELECT * FROM in_checking, in_savings").err(), None);
    }
}

pub struct Connection<'a> {
    client: tokio_postgres::Client,
    runtime: &'a Runtime,
}

impl Connection<'_> {
    /// Prepares a query with one parameter and one column, which are numbers.
    pub fn prepare(&self, query: &str) -> impl Fn(i32) -> Result<Vec<i64>, String> {
        let statement = self.runtime.block_on(self.client.prepare(query)).unwrap();
        move |id| match self.runtime.block_on(self.client.query(&statement, &[&id])) {
            Ok(rows) => Ok(rows.iter().map(|row| row.get(0)).collect()),
            Err(error) => Err(error.as_db_error().unwrap().message().to_owned()),
        }
    }

    /// The rows of some statements, separated by spaces. An error has its SQLSTATE and its message.
    pub fn try_rows(&self, statements: &str) -> Result<String, String> {
        let describe = |it: &DbError| format!("{} {}", it.code().code(), it.message());
        let messages = self.runtime.block_on(self.client.simple_query(statements));
        let messages = messages.map_err(|error| describe(error.as_db_error().unwrap()))?;

        let rows = messages.iter().filter_map(|message| {
            let SimpleQueryMessage::Row(row) = message else { return None };
            Some(Vec::from_iter((0..row.len()).map(|it| row.get(it).unwrap_or("null"))).join(","))
        });
        Ok(Vec::from_iter(rows).join(" "))
    }

    #[track_caller]
    pub fn rows(&self, statements: &str) -> String {
        self.try_rows(statements).expect(statements)
    }

    #[track_caller]
    pub fn refused(&self, statements: &str, start: &str) {
        let outcome = self.try_rows(statements);
        assert!(outcome.as_ref().is_err_and(|it| it.starts_with(start)), "{outcome:?}");
    }
}
