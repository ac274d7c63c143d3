//! Queries a MySQL or MariaDB server for its type and settings, its binlog position, and its table
//! catalog.

use std::collections::HashMap;
use std::sync::Arc;

use headwater_connect_data::{ConnectError, Result};
use headwater_database::{Cell, Dialect, mysql};
use mysql_async::prelude::Queryable as _;
use mysql_async::{Row, Value};

use crate::ddl::{Session, Statement};
use crate::gtid::GtidSet;
use crate::offset::Position;
use crate::schema::{Definition, TableId};
use crate::settings::Settings;

/// The session settings of each connection. With an empty `sql_mode`, SHOW CREATE TABLE has its
/// standard format and CHAR values are not padded.
const SETUP: &str = "SET sql_mode = '', sql_quote_show_create = 1";
const VARIABLES: &str = "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('version', 'server_id', \
                         'log_bin', 'gtid_mode', 'binlog_format', 'binlog_row_image', \
                         'binlog_row_value_options', 'log_bin_compress', \
                         'binlog_transaction_compression', 'lower_case_table_names', \
                         'character_set_server', 'collation_server', 'server_uuid', \
                         'log_slave_updates', 'log_replica_updates', 'wsrep_on', \
                         'binlog_row_metadata', 'explicit_defaults_for_timestamp', \
                         'innodb_native_foreign_keys', 'basedir')";

pub fn driver_error(error: mysql_async::Error) -> ConnectError {
    headwater_database::Error::from(error).into()
}

pub fn literal(text: &str) -> String {
    Dialect::MySql.literal(&Cell::Text(text.to_owned()))
}

pub struct Connection(pub mysql::Session);

impl Connection {
    pub async fn open(settings: &Settings) -> Result<Self> {
        let mut connection = Self(mysql::connect(&settings.server).await?);
        connection.run(SETUP).await?;
        if let Some(statements) = settings.config.connection.initial_statements.as_deref() {
            let outcome = connection.run(&statements.replace(";;", ";")).await;
            outcome.map_err(|error| error.context("database.initial.statements failed"))?;
        }
        Ok(connection)
    }

    pub async fn run(&mut self, sql: &str) -> Result<()> {
        self.try_run(sql).await?.map_err(driver_error)
    }

    /// Like [`Self::run`], for a caller that examines the server's error.
    pub async fn try_run(&mut self, sql: &str) -> Result<mysql_async::Result<()>> {
        self.0.watch.answer_to(sql.len(), self.0.driver.query_drop(sql)).await
    }

    /// The rows of a prepared statement, or the server's error.
    pub async fn try_prepared(&mut self, sql: String) -> Result<mysql_async::Result<Vec<Row>>> {
        self.0.watch.answer_to(sql.len(), self.0.driver.exec(sql, ())).await
    }

    pub fn id(&self) -> u32 {
        self.0.driver.id()
    }

    /// The first `N` columns of each row. NULL and a missing column are empty.
    pub async fn rows<const N: usize>(&mut self, sql: &str) -> Result<Vec<[String; N]>> {
        let rows = self.0.watch.answer_to(sql.len(), self.0.driver.query(sql)).await?;
        let rows: Vec<Row> = rows.map_err(driver_error)?;
        let text = |value: Option<&Value>| match value {
            Some(Value::Bytes(bytes)) => String::from_utf8_lossy(bytes).into_owned(),
            _ => String::new(),
        };
        Ok(rows.iter().map(|row| std::array::from_fn(|index| text(row.as_ref(index)))).collect())
    }

    pub async fn row<const N: usize>(&mut self, sql: &str) -> Result<[String; N]> {
        self.rows(sql)
            .await?
            .pop()
            .ok_or_else(|| ConnectError::fatal(format!("{sql} returned no row.")))
    }

    /// The tables that the user may see, each with an estimate of its rows.
    pub async fn tables(&mut self, server: &Server) -> Result<Vec<(TableId, u64)>> {
        const TABLES: &str = "SELECT table_schema, table_name, table_rows FROM \
                              information_schema.tables WHERE table_type IN ('BASE TABLE', 'SYSTEM \
                              VERSIONED') AND table_schema <> 'performance_schema'";
        let rows = self.rows(TABLES).await?.into_iter();
        let mut tables: Vec<_> = rows
            .map(|[database, name, rows]| {
                (server.table_id(&database, &name), rows.parse().unwrap_or(0))
            })
            .collect();
        tables.sort();
        Ok(tables)
    }

    /// Runs `SHOW CREATE TABLE`, and returns the statement and the table definition parsed from it.
    pub async fn definition(&mut self, id: &TableId) -> Result<(String, Arc<Definition>)> {
        let [_, sql] = self.row(&format!("SHOW CREATE TABLE {}", id.quoted())).await?;
        let definition = match Statement::parse(&sql, Session::default()) {
            Statement::CreateTable { alterations, .. } => {
                Definition::default().altered(&alterations, "")
            }
            _ => None,
        };
        let definition = definition.ok_or_else(|| {
            ConnectError::fatal(format!("The definition of {id} is not understood: {sql}"))
        })?;
        Ok((sql, Arc::new(definition)))
    }

    /// Queries the binlog status. Returns the current binlog file, its end position, the
    /// `binlog-do-db` and `binlog-ignore-db` filters, and, for MySQL, the executed GTID set.
    pub async fn log_status(&mut self, server: &Server) -> Result<[String; 5]> {
        let sql = if server.is_mariadb || server.version < (8, 2) {
            "SHOW MASTER STATUS"
        } else {
            "SHOW BINARY LOG STATUS"
        };
        self.row(sql).await
    }

    /// Whether the server is applying the changes of another one.
    pub async fn is_replicating(&mut self, server: &Server) -> Result<bool> {
        if server.variable("wsrep_on") == "ON" {
            return Ok(true);
        }
        if server.is_mariadb {
            // On MariaDB, detect replication with SHOW GLOBAL STATUS, which unlike SHOW SLAVE
            // STATUS needs no privilege.
            return Ok(self
                .rows("SHOW GLOBAL STATUS LIKE 'Slaves_running'")
                .await?
                .iter()
                .any(|[_, count]| count != "0"));
        }
        let sql = if server.version < (8, 1) { "SHOW SLAVE STATUS" } else { "SHOW REPLICA STATUS" };
        Ok(self
            .rows::<12>(sql)
            .await?
            .iter()
            .any(|[.., is_applier_running]| is_applier_running == "Yes"))
    }

    /// The current end position of the binlog.
    pub async fn position(&mut self, server: &Server) -> Result<Position> {
        let [file, offset, _, _, gtids] = self.log_status(server).await?;
        position(file, &offset, Some(&gtids).filter(|_| server.has_gtids && !server.is_mariadb))
    }

    /// Whether this is a connection to `server`. A load balancer can lead to another one.
    pub async fn is_to(&mut self, server: &Server) -> Result<bool> {
        let variable = if server.is_mariadb { "server_id" } else { "server_uuid" };
        let [identity] = self.row(&format!("SELECT @@GLOBAL.{variable}")).await?;
        Ok(identity == server.identity())
    }

    /// The binlog position of the current WITH CONSISTENT SNAPSHOT transaction, as MariaDB reports
    /// it.
    pub async fn snapshot_position(&mut self) -> Result<Position> {
        let (file, offset) = self.committed_offset().await?;
        let [gtids] =
            self.row(&format!("SELECT BINLOG_GTID_POS({}, {offset})", literal(&file))).await?;
        position(file, &offset.to_string(), Some(&gtids))
    }

    /// The binlog file and offset up to which committed transactions are visible to MariaDB
    /// queries.
    pub async fn committed_offset(&mut self) -> Result<(String, u64)> {
        match &self.rows("SHOW STATUS LIKE 'binlog_snapshot_%'").await?[..] {
            [[_, file], [_, offset]] => {
                position(file.clone(), offset, None).map(|it| (it.file, it.offset))
            }
            _ => Err(ConnectError::fatal(
                "The server does not report binlog_snapshot_file and binlog_snapshot_position.",
            )),
        }
    }
}

fn position(file: String, offset: &str, gtids: Option<&String>) -> Result<Position> {
    let invalid = |text: &str| {
        ConnectError::fatal(format!("The server reports the position {text}, which is not valid."))
    };
    let gtids = gtids.map(|text| GtidSet::parse(text).ok_or_else(|| invalid(text))).transpose()?;
    Ok(Position { file, offset: offset.parse().map_err(|_| invalid(offset))?, gtids })
}

/// The database server's properties, which do not change while a task runs and do not depend on the
/// connector's class.
#[derive(Clone)]
pub struct Server {
    pub is_mariadb: bool,
    pub has_gtids: bool,
    version: (u32, u32),
    pub folds_names: bool,
    variables: HashMap<String, String>,
    /// The character set names, by collation id.
    pub charsets: HashMap<u16, String>,
}

impl Server {
    /// Resolves a default collation if the server's version determines it.
    pub fn resolved_collation(&self, name: String) -> String {
        let is_known = name == "utf8mb4_default" && !self.is_mariadb && self.version.0 >= 8;
        if is_known { "utf8mb4_0900_ai_ci".to_owned() } else { name }
    }

    pub async fn inspect(connection: &mut Connection) -> Result<Self> {
        let variables: HashMap<_, _> = connection
            .rows(VARIABLES)
            .await?
            .into_iter()
            .map(|[name, value]| (name, value))
            .collect();

        let variable = |name: &str| variables.get(name).map_or("", String::as_str);
        let is_mariadb = variable("version").contains("MariaDB");
        let mut numbers = variable("version").split('.').map(|number| number.parse().unwrap_or(0));
        let version = (numbers.next().unwrap_or(0), numbers.next().unwrap_or(0));

        // From MariaDB 10.10, read `collation_character_set_applicability`, the only table with the
        // ids of collations that apply to several character sets.
        let table = if is_mariadb && version >= (10, 10) {
            "collation_character_set_applicability"
        } else {
            "collations"
        };
        let collations = connection
            .rows(&format!("SELECT id, character_set_name FROM information_schema.{table}"))
            .await?;

        Ok(Self {
            is_mariadb,
            has_gtids: is_mariadb || variable("gtid_mode") == "ON",
            version,
            folds_names: variable("lower_case_table_names") != "0",
            charsets: collations
                .into_iter()
                .filter_map(|[id, charset]| Some((id.parse().ok()?, charset)))
                .collect(),
            variables,
        })
    }

    /// The value of a server variable; empty if the server does not have it.
    pub fn variable(&self, name: &str) -> &str {
        self.variables.get(name).map_or("", String::as_str)
    }

    /// The server's `server_uuid` (MySQL) or `server_id` (MariaDB), which identifies whose binlog
    /// files a position refers to.
    pub fn identity(&self) -> &str {
        self.variable(if self.is_mariadb { "server_id" } else { "server_uuid" })
    }

    /// Whether the binlog has the rows that a foreign key changes, as it does from MySQL 9.6 on.
    pub fn logs_cascades(&self) -> bool {
        self.variable("innodb_native_foreign_keys") == "OFF"
    }

    /// Whether a locking read can have MySQL's clause `FOR SHARE NOWAIT`.
    pub fn has_nowait(&self) -> bool {
        !self.is_mariadb && self.version >= (8, 0)
    }

    pub fn table_id(&self, database: &str, name: &str) -> TableId {
        TableId::new(database, name, self.folds_names)
    }

    /// The GTID set from which to request the binlog; `None` if GTIDs are unavailable or ignored.
    /// Unlike a file position, it stays valid on another server after a failover.
    pub fn usable_gtids<'a>(
        &self,
        settings: &Settings,
        position: &'a Position,
    ) -> Option<&'a GtidSet> {
        let is_wanted = self.has_gtids && !settings.config.ignores_gtids;
        position.gtids.as_ref().filter(|set| is_wanted && !set.is_empty())
    }
}
