//! Changes the columns and the primary key of a table. The task first writes the earlier records,
//! because their values and keys may not fit afterwards.

use headwater_connect_data::{ConnectError, Result, Schema};
use headwater_database::{Cell, Column, ColumnType, Connection, Dialect, ErrorKind, TableName};
use tracing::info;

use super::alteration::Alteration;
use super::catalog::{Definition, cascade_warning, key_collation};
use super::column_marks;
use super::types::{LogicalType, MYSQL_TEXT_KEY, sql_type};

/// The longest key of an InnoDB index, and more than any column needs in it that is not a string.
const MYSQL_KEY_BYTES: usize = 3072;
const MYSQL_SHORT_COLUMN_BYTES: usize = 144;

pub(super) enum Step {
    AddColumn {
        column: String,
        sql_type: String,
        is_marked: bool,
    },
    /// Drops a column, or sets it to NULL if something in the database depends on it.
    DropColumn(String),
    /// Removes the [mark](column_marks) of a column.
    Unmark(String),
    /// Gives a column the first of the `types` that holds all its values, if one does.
    SetType {
        column: String,
        types: Vec<String>,
    },
    /// Replaces the primary key. Rows that have no value for it are deleted: the source has reported
    /// a gap for that column, whose repair writes them again.
    SetKey(Vec<String>),
    KeyToText(String),
}

/// The columns and the key that a table should have.
pub(super) struct Shape<'a> {
    /// The name and type of each column, and whether it is part of the key.
    columns: Vec<(&'a str, &'a Schema, bool)>,
    dialect: Dialect,
    /// A collation that compares bytes.
    collation: String,
    /// Whether new columns outside the key get a [mark](column_marks).
    marks_columns: bool,
}

impl<'a> Shape<'a> {
    pub(super) async fn new(
        columns: Vec<(&'a str, &'a Schema, bool)>,
        marks_columns: bool,
        connection: &mut Connection,
    ) -> Result<Self> {
        let dialect = connection.dialect();
        let collation = match dialect {
            Dialect::Postgres => "\"C\"".to_owned(),
            Dialect::MySql => key_collation(connection).await?,
            Dialect::Sqlite => "BINARY".to_owned(),
        };
        Ok(Self { columns, dialect, collation, marks_columns })
    }

    fn key(&self) -> Vec<String> {
        self.columns
            .iter()
            .filter(|(.., is_key)| *is_key)
            .map(|(name, ..)| (*name).to_owned())
            .collect()
    }

    /// On MySQL, the strings of a key share the length that an index allows.
    fn sql_type(&self, schema: &Schema, is_key: bool) -> String {
        let Self { dialect, collation, .. } = self;
        let key = self.columns.iter().filter(|(.., is_key)| *is_key);
        let (strings, others): (Vec<_>, Vec<_>) = key
            .map(|(_, schema, _)| sql_type(schema, true, *dialect))
            .partition(|it| it.starts_with("VAR"));
        let bytes = MYSQL_KEY_BYTES.saturating_sub(others.len() * MYSQL_SHORT_COLUMN_BYTES)
            / strings.len().max(1);

        match (sql_type(schema, is_key, *dialect).as_str(), dialect) {
            (MYSQL_TEXT_KEY, _) => format!("VARCHAR({}) COLLATE {collation}", bytes / 4),
            ("VARBINARY(255)", _) => format!("VARBINARY({bytes})"),
            ("JSON", Dialect::MySql) if is_key => self.sql_type(&Schema::string(), true),
            ("TEXT", Dialect::Postgres) if is_key => format!("TEXT COLLATE {collation}"),
            (other, _) => other.to_owned(),
        }
    }

    /// The statement that creates the table and its `comment` atomically.
    pub(super) fn create_table(&self, table: &TableName, comment: &str) -> String {
        let Self { dialect, collation, .. } = self;
        let (mut body, mut marks) = (String::new(), String::new());
        for &(name, schema, is_key) in &self.columns {
            body += &format!("{} {}", dialect.quote(name), self.sql_type(schema, is_key));
            if self.marks_columns && !is_key {
                body += &column_marks::attribute(*dialect);
                marks += &column_marks::next_statement(table, name, *dialect);
            }
            body += ", ";
        }
        body += &primary_key(&self.key(), *dialect);

        let (name, literal) = (dialect.quote_table(table), dialect.literal(&comment.into()));
        match dialect {
            Dialect::Postgres => {
                format!("CREATE TABLE {name} ({body}); COMMENT ON TABLE {name} IS {literal}{marks}")
            }
            Dialect::MySql => format!(
                "CREATE TABLE {name} ({body}) CHARACTER SET utf8mb4 COLLATE {collation} COMMENT {literal}"
            ),
            Dialect::Sqlite => format!("CREATE TABLE {name} (/* {comment} */ {body})"),
        }
    }

    /// The steps that give an existing table this shape. They drop no column.
    pub(super) async fn steps_from(
        &self,
        connection: &mut Connection,
        name: &TableName,
    ) -> Result<Vec<Step>> {
        let Some(table) = connection.table(name).await? else { return Ok(Vec::new()) };
        let definition = Definition::read(connection, name).await?;
        let marked = column_marks::read(connection, name).await?;
        let is_same = |left: &str, right: &str| self.dialect.is_same_column(left, right);
        let was_key = |name: &str| table.primary_key.iter().any(|it| is_same(it, name));
        let key = self.key();
        let has_key = key.len() == table.primary_key.len() && key.iter().all(|it| was_key(it));

        let mut steps = Vec::new();
        let mut of_former_key = Vec::new();
        for &(name, schema, is_key) in &self.columns {
            let (column, sql_type) = (name.to_owned(), self.sql_type(schema, is_key));
            let Some(present) = table.columns.iter().find(|it| is_same(&it.name, name)) else {
                let is_marked = self.marks_columns && !is_key;
                steps.push(Step::AddColumn { column, sql_type, is_marked });
                continue;
            };

            let is_marked = marked.contains(&present.name);
            steps.extend((is_marked && is_key).then(|| Step::Unmark(present.name.clone())));

            let type_name =
                definition.columns.get(&present.name).map_or("", |it| it.declared_type());
            let needs_length =
                !has_key && self.dialect == Dialect::MySql && sql_type.starts_with("VAR");
            let keeps_json = (self.dialect, type_name) == (Dialect::MySql, "json")
                && LogicalType::of(schema) == LogicalType::Json;
            if (keeps_json || has_type(present, type_name, &sql_type, self.dialect))
                && !needs_length
            {
                continue;
            }

            // Text holds the values of both types. A column of numbers is widened by its values.
            let are_numbers = [type_name, &sql_type].into_iter().all(is_number);
            let mut types = vec![sql_type];
            types.extend((!are_numbers).then(|| self.sql_type(&Schema::string(), is_key)));
            if is_marked && !is_key && self.dialect == Dialect::MySql {
                // MySQL replaces the column's whole definition.
                types.iter_mut().for_each(|it| *it += &column_marks::attribute(self.dialect));
            }

            let list = if was_key(name) && !is_key { &mut of_former_key } else { &mut steps };
            list.push(Step::SetType { column, types });
        }

        steps.extend((!has_key).then_some(Step::SetKey(key)));
        steps.extend(of_former_key);
        Ok(steps)
    }

    /// The steps that drop the marked columns which this shape lacks. A column stays if it has no
    /// value and the `previous` row lacked it too, because a new table has the source's present
    /// columns, and its first records can be older than some of them.
    pub(super) async fn drops_from(
        &self,
        connection: &mut Connection,
        table: &TableName,
        previous: &[String],
    ) -> Result<Vec<Step>> {
        let dialect = self.dialect;
        let mut steps = Vec::new();

        for column in column_marks::read(connection, table).await? {
            if self.columns.iter().any(|(name, ..)| dialect.is_same_column(name, &column)) {
                continue;
            }

            let (name, quoted) = (dialect.quote_table(table), dialect.quote(&column));
            let any_value = format!("SELECT 1 FROM {name} WHERE {quoted} IS NOT NULL LIMIT 1");
            if previous.contains(&column) || !connection.query(&any_value).await?.is_empty() {
                steps.push(Step::DropColumn(column));
            }
        }
        Ok(steps)
    }
}

/// Lets a key column of a table that the sink does not own hold any text, and keeps its attributes.
async fn key_to_text(connection: &mut Connection, table: &TableName, column: &str) -> Result<()> {
    let sql_type = match connection.dialect() {
        Dialect::Postgres => "TEXT".to_owned(),
        Dialect::MySql => format!("{MYSQL_TEXT_KEY} COLLATE {}", key_collation(connection).await?),
        Dialect::Sqlite => return set_type(connection, table, column, "TEXT").await,
    };
    let sql = Alteration::SetType(&sql_type).statement(connection, table, column).await?;
    run(connection, &sql).await
}

fn is_number(type_name: &str) -> bool {
    let name = type_name.to_ascii_lowercase();
    let starts =
        ["int", "tinyint", "smallint", "bigint", "real", "float", "double", "decimal", "numeric"];
    !name.starts_with("interval") && starts.iter().any(|start| name.starts_with(start))
}

/// Whether a column whose type has `type_name` in the catalog was created as `sql_type`, or as a
/// wider integer or decimal.
fn has_type(column: &Column, type_name: &str, sql_type: &str, dialect: Dialect) -> bool {
    let base = sql_type.split(['(', '[', ' ']).next().unwrap_or_default();
    let needed_bits = match base {
        "TINYINT" => 8,
        "SMALLINT" => 16,
        "INTEGER" => 32,
        _ => u8::MAX,
    };
    if matches!(column.column_type, ColumnType::Integer(bits) if bits >= needed_bits)
        && base == sql_type
    {
        return true;
    }

    let expected = match (dialect, base) {
        (Dialect::Postgres, "SMALLINT") => "int2",
        (Dialect::Postgres, "INTEGER") => "int4",
        (Dialect::Postgres, "BIGINT") => "int8",
        (Dialect::Postgres, "REAL") => "float4",
        (Dialect::Postgres, "DOUBLE") => "float8",
        (Dialect::Postgres, "DECIMAL") => "numeric",
        (Dialect::Postgres, "BOOLEAN") => "bool",
        (Dialect::MySql, "INTEGER") => "int",
        (Dialect::MySql, "BOOLEAN") => "tinyint",
        // A column keeps its form of JSON, on which indexes and views can depend. MariaDB's is text.
        (Dialect::Postgres, "JSON" | "JSONB") if type_name.starts_with("json") => type_name,
        (Dialect::MySql, "JSON") if type_name == "longtext" => type_name,
        _ => base,
    };

    let scale = sql_type.split([',', ')']).nth(1).and_then(|scale| scale.parse().ok());
    let rounds =
        matches!(column.column_type, ColumnType::Decimal(Some((_, kept))) if Some(kept) < scale);
    let is_array = column.column_type == ColumnType::Array;
    type_name.eq_ignore_ascii_case(expected) && is_array == sql_type.ends_with("[]") && !rounds
}

fn primary_key(columns: &[String], dialect: Dialect) -> String {
    format!(
        "PRIMARY KEY ({})",
        Vec::from_iter(columns.iter().map(|it| dialect.quote(it))).join(", ")
    )
}

/// Runs DDL. Its error is never that of a record.
pub(super) async fn run(connection: &mut Connection, sql: &str) -> Result<()> {
    match connection.run(sql).await {
        Err(error) if error.kind() == ErrorKind::Outage => Err(error.into()),
        Err(error) => Err(ConnectError::fatal(format!("{sql} failed: {error}")).with_source(error)),
        Ok(()) => {
            info!(sql, "changed the target database");
            Ok(())
        }
    }
}

pub(super) async fn apply(
    connection: &mut Connection,
    table: &TableName,
    steps: &[Step],
) -> Result<()> {
    let dialect = connection.dialect();
    for step in steps {
        match step {
            Step::AddColumn { column, sql_type, is_marked } => {
                let (name, quoted) = (dialect.quote_table(table), dialect.quote(column));
                let mut sql = format!("ALTER TABLE {name} ADD COLUMN {quoted} {sql_type}");
                if *is_marked {
                    sql += &column_marks::attribute(dialect);
                    sql += &column_marks::next_statement(table, column, dialect);
                }
                run(connection, &sql).await?;
            }
            Step::DropColumn(column) => drop_column(connection, table, column).await?,
            Step::Unmark(column) => unmark(connection, table, column).await?,
            Step::SetType { column, types } => {
                set_first_type(connection, table, column, types).await?
            }
            Step::KeyToText(column) => key_to_text(connection, table, column).await?,
            Step::SetKey(columns) => set_key(connection, table, columns).await?,
        }
    }
    Ok(())
}

async fn drop_column(connection: &mut Connection, table: &TableName, column: &str) -> Result<()> {
    let dialect = connection.dialect();
    let (name, column) = (dialect.quote_table(table), dialect.quote(column));

    match run(connection, &format!("ALTER TABLE {name} DROP COLUMN {column}")).await {
        Err(error) if !error.is_retriable() => {
            info!(%error, "a column that the source has dropped stays, without its values");
            let sql = format!("UPDATE {name} SET {column} = NULL WHERE {column} IS NOT NULL");
            run(connection, &sql).await
        }
        outcome => outcome,
    }
}

async fn unmark(connection: &mut Connection, table: &TableName, column: &str) -> Result<()> {
    let dialect = connection.dialect();
    let (name, quoted) = (dialect.quote_table(table), dialect.quote(column));
    let mark = column_marks::attribute(dialect);

    let sql = match dialect {
        Dialect::Postgres => format!("COMMENT ON COLUMN {name}.{quoted} IS NULL"),
        Dialect::MySql => {
            Alteration::DropAttribute(&mark).statement(connection, table, column).await?
        }
        Dialect::Sqlite => {
            let edit = |create: &str| {
                let start = create.find('(')?;
                let (before, after) = create.split_at(start + create[start..].find(&quoted)?);
                Some(before.to_owned() + &after.replacen(&mark, "", 1))
            };
            return rebuild(connection, table, edit).await;
        }
    };
    run(connection, &sql).await
}

async fn set_first_type(
    connection: &mut Connection,
    table: &TableName,
    column: &str,
    types: &[String],
) -> Result<()> {
    let rejects_value = |error: &ConnectError| {
        error
            .find_source::<headwater_database::Error>()
            .is_some_and(|it| it.kind() == ErrorKind::BadRow)
    };

    for sql_type in types {
        match set_type(connection, table, column, sql_type).await {
            Err(error) if rejects_value(&error) => {}
            Err(error) if !error.is_retriable() => {
                return Err(error.context(format_args!(
                    "Change the type of the column {column:?} of {table} to {sql_type}, and run \
                     ALTER SINK … RESUME. The sink could not"
                )));
            }
            outcome => return outcome,
        }
    }
    Ok(())
}

async fn set_type(
    connection: &mut Connection,
    table: &TableName,
    column: &str,
    sql_type: &str,
) -> Result<()> {
    let dialect = connection.dialect();
    let quoted = dialect.quote(column);
    let clause = match dialect {
        // Every type converts to and from text, which also rejects what a direct cast would round.
        Dialect::Postgres => {
            format!("ALTER COLUMN {quoted} TYPE {sql_type} USING {quoted}::text::{sql_type}")
        }
        Dialect::MySql => format!("MODIFY COLUMN {quoted} {sql_type}"),
        Dialect::Sqlite => {
            let edit = |create: &str| {
                let (before, after) = create.split_at(create.find('(')?);
                let (middle, after) = after.split_once(&format!("{quoted} "))?;
                let after = after.trim_start_matches(|it: char| it.is_ascii_alphabetic());
                Some(format!("{before}{middle}{quoted} {sql_type}{after}"))
            };
            return rebuild(connection, table, edit).await;
        }
    };
    run(connection, &format!("ALTER TABLE {} {clause}", dialect.quote_table(table))).await
}

async fn set_key(connection: &mut Connection, table: &TableName, columns: &[String]) -> Result<()> {
    let dialect = connection.dialect();
    let (name, key) = (dialect.quote_table(table), primary_key(columns, dialect));
    let nulls = Vec::from_iter(columns.iter().map(|it| format!("{} IS NULL", dialect.quote(it))));
    run(connection, &format!("DELETE FROM {name} WHERE {}", nulls.join(" OR "))).await?;

    let present = match dialect {
        Dialect::Postgres => {
            let sql = format!(
                "SELECT 'CONSTRAINT ' || quote_ident(conname) FROM pg_constraint WHERE contype = 'p' \
                 AND conrelid = to_regclass({})",
                dialect.literal(&name.as_str().into())
            );
            connection.query_cell(&sql).await?.into_text()
        }
        Dialect::MySql => Some("PRIMARY KEY".to_owned()),
        Dialect::Sqlite => {
            let edit =
                |create: &str| Some(format!("{}{key})", create.rsplit_once("PRIMARY KEY (")?.0));
            return rebuild(connection, table, edit).await;
        }
    };
    let removal = present.map(|it| format!("DROP {it}, ")).unwrap_or_default();
    run(connection, &format!("ALTER TABLE {name} {removal}ADD {key}")).await
}

/// SQLite cannot alter a type or a key, so the table is created again from its edited statement.
async fn rebuild(
    connection: &mut Connection,
    table: &TableName,
    edit: impl Fn(&str) -> Option<String>,
) -> Result<()> {
    let dialect = Dialect::Sqlite;
    let sql = format!(
        "SELECT sql FROM sqlite_schema WHERE tbl_name = {} COLLATE NOCASE ORDER BY type <> 'table'",
        dialect.literal(&table.name.as_str().into())
    );
    let stored = Vec::from_iter(
        connection.query(&sql).await?.concat().into_iter().filter_map(Cell::into_text),
    );

    // Dropping a table would delete the rows of a foreign key that cascades.
    let is_safe = cascade_warning(connection, table).await?.is_none();
    let create = stored.first().filter(|_| is_safe).and_then(|create| edit(create));
    let create = create.ok_or_else(|| ConnectError::fatal("SQLite cannot alter this table."))?;

    let (name, indexes_and_triggers) = (dialect.quote_table(table), stored[1..].join("; "));
    let sql = format!(
        "CREATE TABLE headwater_rebuilt AS SELECT * FROM {name}; DROP TABLE {name}; {create}; INSERT \
         INTO {name} SELECT * FROM headwater_rebuilt; DROP TABLE headwater_rebuilt; {indexes_and_triggers}"
    );
    connection.begin().await?;
    let outcome = run(connection, &sql).await;
    match outcome {
        Ok(()) => connection.commit().await?,
        Err(_) => connection.rollback().await?,
    }
    outcome
}
