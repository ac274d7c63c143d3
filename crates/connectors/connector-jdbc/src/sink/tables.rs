//! The tables that a task writes: it looks them up, creates them and adds columns.

use std::collections::HashMap;

use headwater_connect_data::{ConnectError, Result};
use headwater_database::{Connection, Dialect, ErrorKind, Table, TableName};

use super::mapping::Field;
use super::settings::Settings;
use super::types::sql_type;

/// What the database said during the current `put`. Records that are refused do not each cost a look-up.
#[derive(Default)]
pub(super) struct Tables(HashMap<TableName, Option<Table>>);

impl Tables {
    /// The table, if it exists. Without the setting that creates tables, it must.
    pub(super) async fn find(
        &mut self,
        connection: &mut Connection,
        name: &TableName,
        settings: &Settings,
    ) -> Result<Option<Table>> {
        if !self.0.contains_key(name) {
            self.0.insert(name.clone(), connection.table(name).await?);
        }
        match self.0[name].clone() {
            None if !settings.creates_tables => Err(ConnectError::fatal(format!(
                "The table {name} does not exist. Create it, or set {}.",
                settings.flavor.create_setting()
            ))),
            table => Ok(table),
        }
    }

    /// The table with a column for each field.
    pub(super) async fn provide(
        &mut self,
        connection: &mut Connection,
        name: &TableName,
        fields: &[Field],
        settings: &Settings,
    ) -> Result<Table> {
        let dialect = settings.dialect();
        let mut table = match self.find(connection, name, settings).await? {
            Some(table) => table,
            None => self.alter(connection, name, &create_table(name, fields, dialect), |_| true).await?,
        };
        for field in fields {
            if table.column(&field.name).is_some() {
                continue;
            }
            let missing = format!("The table {name} has no column {:?}", field.name);
            if field.is_key {
                return Err(ConnectError::data(format!("{missing} for the primary key.")));
            }
            if !settings.adds_columns {
                return Err(ConnectError::data(format!(
                    "{missing}. Add it, or set {}.",
                    settings.flavor.evolve_setting()
                )));
            }
            // Always nullable: existing rows have no value for it.
            let (column, column_type) = (dialect.quote(&field.name), sql_type(&field.schema, false, dialect));
            let sql = format!("ALTER TABLE {} ADD COLUMN {column} {column_type}", dialect.quote_table(name));
            table = self.alter(connection, name, &sql, |table| table.column(&field.name).is_some()).await?;
        }
        Ok(table)
    }

    /// Runs DDL. Its failure does not count if another task has made the same change.
    async fn alter(
        &mut self,
        connection: &mut Connection,
        name: &TableName,
        sql: &str,
        is_done: impl Fn(&Table) -> bool,
    ) -> Result<Table> {
        let outcome = connection.run(sql).await;
        match (connection.table(name).await?.filter(is_done), outcome) {
            (Some(table), _) => {
                self.0.insert(name.clone(), Some(table.clone()));
                Ok(table)
            }
            (None, Err(error)) if error.kind() == ErrorKind::Outage => Err(error.into()),
            (None, Err(error)) => Err(ConnectError::fatal(format!("{sql} failed: {error}"))),
            (None, Ok(())) => {
                Err(ConnectError::fatal(format!("The change of the table {name} is not visible after {sql}")))
            }
        }
    }
}

fn create_table(name: &TableName, fields: &[Field], dialect: Dialect) -> String {
    let column = |field: &Field| {
        let is_required =
            field.is_key || (!field.schema.is_optional() && field.schema.default_value().is_none());
        let constraint = if is_required { " NOT NULL" } else { "" };
        format!(
            "{} {}{constraint}",
            dialect.quote(&field.name),
            sql_type(&field.schema, field.is_key, dialect)
        )
    };
    let mut parts: Vec<String> = fields.iter().map(column).collect();
    let key: Vec<String> =
        fields.iter().filter(|field| field.is_key).map(|field| dialect.quote(&field.name)).collect();
    if !key.is_empty() {
        parts.push(format!("PRIMARY KEY ({})", key.join(", ")));
    }
    let options = if dialect == Dialect::MySql { " DEFAULT CHARACTER SET utf8mb4" } else { "" };
    format!("CREATE TABLE {} ({}){options}", dialect.quote_table(name), parts.join(", "))
}
