//! Finds and deletes the rows of a target table whose keys the source lacks.
//!
//! The source's keys go into a temporary table with the target's column types, so the database
//! itself decides which keys are equal.

use std::sync::Arc;

use headwater_connect_data::{ConnectError, Record, Result};
use headwater_connector_api::destination::{DestinationTable, ExtraRow, Pruner};
use headwater_connector_api::{Partition, SinkRecord, async_trait};
use headwater_database::{Connection, Dialect, Table, TableName};
use tokio::sync::mpsc::Sender;

use super::staging::{Staging, insert};
use super::table::{VerifiedTable, key_text};
use crate::sink::catalog::cascading_child;
use crate::sink::event::table_name;
use crate::sink::identity;
use crate::sink::mapping::{Layout, fields};
use crate::sink::owned::Conformer;
use crate::sink::settings::Settings;
use crate::sink::tombstones::named_table;

/// SQLite limits the depth of an expression to 1,000.
const ROWS_PER_STATEMENT: usize = 200;

pub(in crate::sink) struct TablePruner {
    settings: Settings,
    connection: Connection,
    current: Option<Current>,
}

struct Current {
    table: VerifiedTable,
    conformer: Option<Conformer>,
    columns: Vec<String>,
    /// The target table with the columns of its key.
    key: Arc<Layout>,
    /// The temporary table of the source's keys.
    kept: Layout,
    kept_count: u64,
}

impl Current {
    /// The condition for a row of the target table whose key the source lacks. The sink writes no
    /// row with NULL in its key.
    fn is_extra(&self, dialect: Dialect) -> String {
        let [target, kept] = [&self.key.table, &self.kept.table].map(|it| dialect.quote_table(it));
        let for_all = |condition: &dyn Fn(String) -> String| {
            Vec::from_iter(self.key.columns.iter().map(|it| condition(dialect.quote(it))))
                .join(" AND ")
        };
        format!(
            "{} AND NOT EXISTS (SELECT 1 FROM {kept} headwater_kept WHERE {})",
            for_all(&|column| format!("{column} IS NOT NULL")),
            for_all(&|column| format!("{target}.{column} = headwater_kept.{column}"))
        )
    }
}

impl TablePruner {
    pub(in crate::sink) async fn open(settings: Settings) -> Result<Self> {
        Ok(Self {
            connection: Connection::open(&settings.database).await?,
            settings,
            current: None,
        })
    }

    fn key_columns(&self, sample: &Record, table: &Table) -> Result<Vec<String>> {
        let fields = fields(sample, None, &self.settings)?;
        let columns = fields.iter().map(|field| Some(table.column(&field.name)?.name.clone()));
        columns
            .collect::<Option<_>>()
            .ok_or_else(|| ConnectError::config("It lacks a column of the source's key."))
    }

    async fn delete_all(&mut self, locators: &[String]) -> Result<()> {
        let current = self.current.as_ref().expect("a table has begun");
        let dialect = self.connection.dialect();
        let (table, is_extra) =
            (dialect.quote_table(&current.key.table), current.is_extra(dialect));

        // The second condition keeps a literal that is compared inexactly from matching another row.
        for part in locators.chunks(ROWS_PER_STATEMENT) {
            let sql = format!("DELETE FROM {table} WHERE ({}) AND {is_extra}", part.join(" OR "));
            if self.connection.execute(&sql, &[]).await? != part.len() as u64 {
                return Err(ConnectError::data(
                    "Its keys are not unique, or another session changes its rows.",
                ));
            }
        }
        Ok(())
    }
}

#[async_trait]
impl Pruner for TablePruner {
    async fn table_of(&mut self, record: &Record) -> Result<Option<DestinationTable>> {
        let name = table_name(record, &self.settings)
            .or_else(|error| named_table(record, &self.settings).ok_or(error))?;
        if self.connection.table(&name).await?.is_none() {
            return Ok(None);
        }

        let identity =
            identity::of_table(&mut self.connection, &self.settings.database, &name).await?;
        Ok(Some(DestinationTable { name: name.to_string(), identity }))
    }

    async fn begin(&mut self, sample: &Record) -> Result<()> {
        if !self.settings.deletes || self.settings.keeps_truncated_rows {
            return Err(ConnectError::config(
                "The sink keeps removed rows, because delete.enabled or truncate.enabled is false.",
            ));
        }

        // A new session drops the previous table's keys.
        self.connection = Connection::open(&self.settings.database).await?;
        let name = table_name(sample, &self.settings)?;
        if let Some(child) = cascading_child(&mut self.connection, &name).await? {
            return Err(ConnectError::config(format!(
                "A foreign key of {child} has an ON DELETE action, which would change unsaved rows."
            )));
        }

        let mut sample = sample.clone();
        let mut conformer = Conformer::open(&self.settings, &mut self.connection).await?;
        if let Some((owned, conformer)) = self.settings.owned.as_ref().zip(conformer.as_mut()) {
            owned.require(&mut self.connection).await?;
            conformer.conform(&mut sample)?;
        }

        let missing = || ConnectError::config("It no longer exists.");
        let definition = self.connection.table(&name).await?.ok_or_else(missing)?;
        let table = VerifiedTable::open(&mut self.connection, &name).await?.ok_or_else(missing)?;
        let key = self.key_columns(&sample, &definition)?;
        let key = Arc::new(Layout::new(name, key.clone(), key.len()));

        let kept =
            Staging::default().empty_table(&mut self.connection, &self.settings, &key).await?;
        let columns = definition.columns.into_iter().map(|column| column.name).collect();
        self.current = Some(Current { table, conformer, columns, key, kept, kept_count: 0 });
        Ok(())
    }

    async fn keep(&mut self, records: Vec<Record>) -> Result<()> {
        let current = self.current.as_mut().expect("a table has begun");
        let mut changes = Vec::with_capacity(records.len());
        for mut record in records {
            if let Some(conformer) = &mut current.conformer {
                conformer.conform(&mut record)?;
            }

            let name = table_name(&record, &self.settings)?;
            let partition = Partition { topic: Arc::clone(&record.topic), index: 0 };
            let source = SinkRecord { record, partition, offset: 0 };

            let (change, _) = current.table.change(0, &source, None, &self.settings)?;
            if name != current.key.table || change.layout.columns != current.key.columns {
                return Err(ConnectError::data(
                    "Some of the source's rows have another table or key.",
                ));
            }
            changes.push(change);
        }
        if changes.is_empty() {
            return Ok(());
        }

        current.kept_count += changes.len() as u64;
        insert(&mut self.connection, &current.kept, &Vec::from_iter(&changes)).await
    }

    async fn find_extra_rows(&mut self, rows: Sender<ExtraRow>) -> Result<u64> {
        let current = self.current.as_ref().expect("a table has begun");
        let (connection, key) = (&mut self.connection, &current.key.columns);
        if count(connection, &current.kept.table).await? != current.kept_count {
            return Err(ConnectError::data("Its columns cannot hold some of the source's keys."));
        }
        index(connection, &current.kept.table, key).await?;

        let dialect = connection.dialect();
        let columns =
            Vec::from_iter(key.iter().chain(&current.columns).map(|it| dialect.quote(it)));
        let table = dialect.quote_table(&current.key.table);
        let sql = format!(
            "SELECT {} FROM {table} WHERE {}",
            columns.join(", "),
            current.is_extra(dialect)
        );
        let row_count = count(connection, &current.key.table).await?;

        let mut cursor = connection.cursor(&sql).await?;
        while let Some(mut cells) = cursor.next().await? {
            let values = key_text(&current.columns, cells.split_off(key.len()));
            let equalities = columns
                .iter()
                .zip(&cells)
                .map(|(column, cell)| format!("{column} = {}", dialect.literal(cell)));
            let locator = Vec::from_iter(equalities).join(" AND ");
            if rows.send(ExtraRow { key: key_text(key, cells), values, locator }).await.is_err() {
                break;
            }
        }
        Ok(row_count)
    }

    async fn delete(&mut self, locators: &[String]) -> Result<()> {
        self.connection.begin().await?;
        let outcome = self.delete_all(locators).await;
        if outcome.is_ok() {
            return Ok(self.connection.commit().await?);
        }

        // If the rollback fails too, the end of the session takes its place.
        let _ = self.connection.rollback().await;
        outcome
    }
}

async fn count(connection: &mut Connection, table: &TableName) -> Result<u64> {
    let sql = format!("SELECT COUNT(*) FROM {}", connection.dialect().quote_table(table));
    Ok(connection.query_cell(&sql).await?.to_integer().unwrap_or_default().unsigned_abs())
}

async fn index(connection: &mut Connection, table: &TableName, key: &[String]) -> Result<()> {
    let dialect = connection.dialect();
    let columns = Vec::from_iter(key.iter().map(|it| dialect.quote(it))).join(", ");
    let name = dialect.quote_table(table);

    let sql = match dialect {
        Dialect::Postgres => format!("CREATE INDEX ON {name} ({columns}); ANALYZE {name}"),
        Dialect::MySql => format!("CREATE INDEX kept ON {name} ({columns})"),
        Dialect::Sqlite => format!("CREATE INDEX temp.kept ON {} ({columns})", table.name),
    };
    Ok(connection.run(&sql).await?)
}
