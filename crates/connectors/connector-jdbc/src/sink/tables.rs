//! The tables that a task writes: it looks them up, creates them, and adds, relaxes or widens
//! columns.

use std::collections::HashMap;

use headwater_connect_data::{ConnectError, Result, Schema, SchemaType};
use headwater_connector_api::Context;
use headwater_database::{Cell, ColumnType, Connection, Dialect, ErrorKind, Table, TableName};
use tracing::info;

use super::alteration::Alteration;
use super::catalog::key_collation;
use super::gaps::CHANGED_KEY_REMEDY;
use super::mapping::Field;
use super::settings::Settings;
use super::types::{LogicalType, MYSQL_TEXT_KEY, sql_type};
use super::values::Encoder;

/// Caches table metadata during one `put`, so that rejected records do not each cost a catalog
/// query.
pub(super) struct Tables {
    found: HashMap<TableName, Option<Table>>,
    context: Context,
}

impl Tables {
    pub(super) fn new(context: Context) -> Self {
        Self { found: HashMap::new(), context }
    }

    /// Looks up a table. A missing table gives `None` if automatic table creation is enabled, and
    /// otherwise an error.
    pub(super) async fn find(
        &mut self,
        connection: &mut Connection,
        name: &TableName,
        settings: &Settings,
    ) -> Result<Option<Table>> {
        if !self.found.contains_key(name) {
            self.found.insert(name.clone(), connection.table(name).await?);
        }
        match self.found[name].clone() {
            None if !settings.creates_tables => Err(ConnectError::fatal(format!(
                "The table {name} does not exist. Create it, or set {}.",
                settings.flavor.create_setting()
            ))),
            table => Ok(table),
        }
    }

    /// Returns the table with a column for each field, creating or altering it if allowed.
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
            None => {
                let collation = match dialect {
                    Dialect::MySql => key_collation(connection).await?,
                    _ => String::new(),
                };
                let sql =
                    |has_defaults| create_table(name, fields, has_defaults, &collation, settings);
                self.alter_with_defaults(connection, name, sql, |_| true).await?
            }
        };

        for field in fields {
            if table.column(&field.name).is_some() {
                continue;
            }

            let missing = format!("The table {name} has no column {:?}", field.name);
            if field.is_key {
                return Err(ConnectError::data(format!(
                    "{missing} for the primary key. {CHANGED_KEY_REMEDY}"
                )));
            }
            if !settings.adds_columns {
                return Err(ConnectError::data(format!(
                    "{missing}. Add it, or set {}.",
                    settings.flavor.evolve_setting()
                )));
            }

            // An added column is always nullable, because existing rows may have no value for it.
            let sql = |has_default| {
                format!(
                    "ALTER TABLE {} ADD COLUMN {}",
                    dialect.quote_table(name),
                    column(field, has_default, settings)
                )
            };
            table = self
                .alter_with_defaults(connection, name, sql, |table| {
                    table.column(&field.name).is_some()
                })
                .await?;
        }

        Ok(table)
    }

    /// Removes NOT NULL from a column.
    pub(super) async fn relax(
        &mut self,
        connection: &mut Connection,
        name: &TableName,
        column: &str,
    ) -> Result<()> {
        let is_done = |table: &Table| table.column(column).is_none_or(|it| it.is_nullable);
        // Another task may have done it, and MySQL's statement could then not be built.
        if let Some(table) = connection.table(name).await?.filter(is_done) {
            self.found.insert(name.clone(), Some(table));
            return Ok(());
        }

        let sql = Alteration::DropNotNull.statement(connection, name, column).await?;
        self.alter(connection, name, &sql, is_done).await.map(drop)
    }

    /// Gives a column a wider type.
    pub(super) async fn widen(
        &mut self,
        connection: &mut Connection,
        name: &TableName,
        column: &str,
        sql_type: &str,
    ) -> Result<()> {
        let sql = Alteration::SetType(sql_type).statement(connection, name, column).await?;
        self.found.remove(name);
        match connection.run(&sql).await {
            Err(error) if error.kind() == ErrorKind::Outage => Err(error.into()),
            Err(error) => Err(ConnectError::fatal(format!(
                "The column {column:?} of {name} is too narrow for a value, and {sql} failed: {error}"
            ))
            .with_source(error)),
            Ok(()) => {
                info!(sql, "changed the target database");
                Ok(())
            }
        }
    }

    /// Runs DDL with DEFAULT clauses, and retries without them if it fails: MySQL before 8.0.13
    /// allows no defaults for text and JSON columns. `sql` builds either form.
    async fn alter_with_defaults(
        &mut self,
        connection: &mut Connection,
        name: &TableName,
        sql: impl Fn(bool) -> String,
        is_done: impl Fn(&Table) -> bool + Copy,
    ) -> Result<Table> {
        match self.alter(connection, name, &sql(true), is_done).await {
            Err(error) if !error.is_retriable() && sql(true) != sql(false) => {
                let table = self.alter(connection, name, &sql(false), is_done).await?;
                self.context.warn(format!(
                    "New columns of {name} have no defaults, so older rows have NULL in them: \
                     {error}"
                ));
                Ok(table)
            }
            outcome => outcome,
        }
    }

    /// Runs a DDL statement. A failure is ignored if another task has already made the same change.
    async fn alter(
        &mut self,
        connection: &mut Connection,
        name: &TableName,
        sql: &str,
        is_done: impl Fn(&Table) -> bool,
    ) -> Result<Table> {
        let outcome = connection.run(sql).await;
        if outcome.is_ok() {
            info!(sql, "changed the target database");
        }
        match (connection.table(name).await?.filter(is_done), outcome) {
            (Some(table), _) => {
                self.found.insert(name.clone(), Some(table.clone()));
                Ok(table)
            }
            (None, Err(error)) if error.kind() == ErrorKind::Outage => Err(error.into()),
            (None, Err(error)) => {
                Err(ConnectError::fatal(format!("{sql} failed: {error}")).with_source(error))
            }
            (None, Ok(())) => Err(ConnectError::fatal(format!(
                "The change of the table {name} is not visible after {sql}"
            ))),
        }
    }
}

/// The DDL of a column: its name, type and default.
fn column(field: &Field, has_default: bool, settings: &Settings) -> String {
    let dialect = settings.dialect();
    let column_type = sql_type(&field.schema, field.is_key, dialect);
    let default =
        match default_literal(&field.schema, settings).filter(|_| has_default && !field.is_key) {
            // Parenthesize the default, because MySQL accepts only expressions as defaults of text,
            // blob and JSON columns.
            Some(literal) if ["LONGTEXT", "LONGBLOB", "JSON"].contains(&&*column_type) => {
                format!(" DEFAULT ({literal})")
            }
            Some(literal) => format!(" DEFAULT {literal}"),
            None => String::new(),
        };
    format!("{} {column_type}{default}", dialect.quote(&field.name))
}

/// Formats a schema's default value as a SQL literal. Returns `None` if there is no default, or if
/// it is the Unix epoch or the nil UUID, which Debezium substitutes for computed defaults such as
/// `now()`.
fn default_literal(schema: &Schema, settings: &Settings) -> Option<String> {
    let value = schema.default_value()?;

    let meaning = LogicalType::of(schema);
    let text = value.as_str().unwrap_or_default();
    let is_computed = match meaning {
        LogicalType::Date | LogicalType::LocalTimestamp(_) | LogicalType::Instant => {
            value.epoch_ms().or(value.as_i64()) == Some(0)
        }
        LogicalType::ZonedTimestamp => crate::time::parse_timestamp(text) == Some(0),
        LogicalType::Uuid => text.trim_matches(['0', '-']).is_empty(),
        _ => false,
    };
    if is_computed {
        return None;
    }

    let dialect = settings.dialect();
    let column_type = match (dialect, meaning, schema.schema_type()) {
        (Dialect::Postgres, LogicalType::ZonedTimestamp, _) => ColumnType::Instant,
        (Dialect::Postgres, _, SchemaType::Array) => ColumnType::Array,
        _ => ColumnType::Other,
    };
    let encoder = Encoder { dialect, time_zone: &settings.time_zone, type_name: "" };

    Some(match (encoder.cell(value, schema, meaning, column_type).ok()?, dialect) {
        // Quote an integer default, because for a boolean column PostgreSQL implicitly converts
        // text but not an integer.
        (Cell::Integer(number), Dialect::Postgres) => format!("'{number}'"),
        // Write text that has quotes, backslashes or non-ASCII characters as a binary literal.
        // MySQL stores a default expression as text and parses it again, which can change its
        // escapes and character set.
        (Cell::Text(text), Dialect::MySql) if !text.is_ascii() || text.contains(['\'', '\\']) => {
            format!("CONVERT({} USING utf8mb4)", dialect.literal(&Cell::Bytes(text.into_bytes())))
        }
        (cell, _) => dialect.literal(&cell),
    })
}

fn create_table(
    name: &TableName,
    fields: &[Field],
    has_defaults: bool,
    key_collation: &str,
    settings: &Settings,
) -> String {
    let dialect = settings.dialect();
    let column = |field: &Field| {
        // A table that evolves must accept the records of later schemas, which may lack any field.
        let is_mandatory = !field.schema.is_optional() && field.schema.default_value().is_none();
        let is_required = field.is_key || (is_mandatory && !settings.adds_columns);
        let constraint = if is_required { " NOT NULL" } else { "" };

        // MySQL's default collation ignores case.
        let collation = match sql_type(&field.schema, field.is_key, dialect) == MYSQL_TEXT_KEY {
            true => format!(" COLLATE {key_collation}"),
            false => String::new(),
        };
        column(field, has_defaults, settings) + &collation + constraint
    };
    let mut parts: Vec<String> = fields.iter().map(column).collect();
    let key: Vec<String> = fields
        .iter()
        .filter(|field| field.is_key)
        .map(|field| dialect.quote(&field.name))
        .collect();
    if !key.is_empty() {
        parts.push(format!("PRIMARY KEY ({})", key.join(", ")));
    }
    let options = if dialect == Dialect::MySql { " DEFAULT CHARACTER SET utf8mb4" } else { "" };
    format!("CREATE TABLE {} ({}){options}", dialect.quote_table(name), parts.join(", "))
}
