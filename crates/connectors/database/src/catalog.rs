//! Tables and their columns.

use std::fmt;

use headwater_macros::boxed;

use crate::{Cell, Connection, Dialect, Error, NameError, Result};

/// The name of a table or view.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TableName {
    /// PostgreSQL's schema or MySQL's database; `None` for the connection's default.
    pub schema: Option<String>,
    /// The name within the schema.
    pub name: String,
}

impl TableName {
    /// Parses `TABLE`, `SCHEMA.TABLE` or `DATABASE.SCHEMA.TABLE`. Double quotes or backticks
    /// protect dots within a part.
    ///
    /// # Errors
    /// There are more than three parts, or one is not a valid identifier.
    pub fn parse(text: &str, dialect: Dialect) -> std::result::Result<Self, NameError> {
        let mut parts = Vec::new();
        let mut part = String::new();
        let mut quote = None;
        let mut characters = text.chars().peekable();
        while let Some(c) = characters.next() {
            match c {
                '"' | '`' if quote.is_none() && part.is_empty() => quote = Some(c),
                // A quote character ends a quoted name unless it is doubled, which escapes it.
                _ if quote == Some(c) && characters.next_if_eq(&c).is_none() => quote = None,
                '.' if quote.is_none() => parts.push(std::mem::take(&mut part)),
                _ => part.push(c),
            }
        }
        if parts.len() > 2 {
            return Err(NameError::TooManyParts(text.to_owned()));
        }
        let table = Self { schema: parts.pop(), name: part };
        table
            .schema
            .iter()
            .chain([&table.name])
            .try_for_each(|part| dialect.check_identifier(part))?;
        Ok(table)
    }
}

impl fmt::Display for TableName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.schema {
            Some(schema) => write!(f, "{schema}.{}", self.name),
            None => f.write_str(&self.name),
        }
    }
}

/// The data type of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ColumnType {
    /// A boolean column, including MySQL's `BIT(1)`.
    Boolean,
    /// An integer column, with the width of the signed integer that holds its values: 8, 16, 32 or
    /// 64 bits.
    Integer(u8),
    /// A floating-point number of 32 or 64 bits.
    Float(u8),
    /// An exact number, with precision and scale if the column declares them.
    Decimal(Option<(u16, i16)>),
    /// Text.
    Text,
    /// Binary data.
    Bytes,
    /// A date.
    Date,
    /// A time of day.
    Time,
    /// A date and a time without a zone.
    Timestamp,
    /// A point in time: PostgreSQL's `timestamptz` and MySQL's `TIMESTAMP`.
    Instant,
    /// A JSON document.
    Json,
    /// A column of a PostgreSQL array type.
    Array,
    /// Any other type, read and written in the server's text notation.
    Other,
}

/// A column of a table or of a result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Column {
    /// The column's name.
    pub name: String,
    /// The column's type.
    pub column_type: ColumnType,
    /// Whether the column may be NULL. Always true for a column of a query result.
    pub is_nullable: bool,
    /// Whether this is a generated column, which the database computes from other columns and which
    /// cannot be written.
    pub is_generated: bool,
}

impl Column {
    pub(crate) fn new(name: &str, column_type: ColumnType) -> Self {
        Self { name: name.to_owned(), column_type, is_nullable: true, is_generated: false }
    }
}

/// A table or view that exists.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Table {
    /// The table's name.
    pub name: TableName,
    /// The table's columns, in the order of `SELECT *`.
    pub columns: Vec<Column>,
    /// The names of the primary key's columns.
    pub primary_key: Vec<String>,
}

impl Table {
    /// Finds a column by exact name, falling back to a case-insensitive match.
    #[must_use]
    pub fn column(&self, name: &str) -> Option<&Column> {
        let exact = self.columns.iter().find(|column| column.name == name);
        exact.or_else(|| self.columns.iter().find(|column| column.name.eq_ignore_ascii_case(name)))
    }
}

impl Connection {
    /// The table or view of this name, if it exists.
    ///
    /// # Errors
    /// A catalog query fails.
    #[boxed(Send)]
    pub async fn table(&mut self, name: &TableName) -> Result<Option<Table>> {
        let dialect = self.dialect();
        let attributes = self.query(&attributes_query(dialect, name)).await?;
        if attributes.is_empty() {
            return Ok(None);
        }
        let mut columns =
            self.describe(&format!("SELECT * FROM {}", dialect.quote_table(name))).await?;
        let mut primary_key = Vec::new();
        for row in attributes {
            let [name, is_not_null, is_key, is_generated] = &row[..] else {
                return Err(malformed());
            };
            let name = name.to_text().ok_or_else(malformed)?;
            if let Some(column) = columns.iter_mut().find(|column| column.name == name) {
                column.is_nullable = !is_not_null.is_true();
                column.is_generated = is_generated.is_true();
            }
            if is_key.is_true() {
                primary_key.push(name.into_owned());
            }
        }
        Ok(Some(Table { name: name.clone(), columns, primary_key }))
    }

    /// The columns of each unique index of a MySQL table, the primary key included. Empty for other
    /// databases.
    ///
    /// # Errors
    /// A catalog query fails.
    #[boxed(Send)]
    pub async fn mysql_unique_indexes(&mut self, table: &TableName) -> Result<Vec<Vec<String>>> {
        if self.dialect() != Dialect::MySql {
            return Ok(Vec::new());
        }
        let literal = |text: &str| Dialect::MySql.literal(&text.into());
        let sql = format!(
            "SELECT index_name, column_name FROM information_schema.statistics \
             WHERE table_schema = {} AND table_name = {} AND non_unique = 0 ORDER BY index_name",
            table.schema.as_deref().map_or("DATABASE()".to_owned(), literal),
            literal(&table.name)
        );
        let rows = self.query(&sql).await?;
        // Use an empty column name for an index part that is an expression.
        let column =
            |row: &Vec<Cell>| row.last().and_then(Cell::to_text).unwrap_or_default().into_owned();
        let indexes = rows.chunk_by(|left, right| left.first() == right.first());
        Ok(indexes.map(|index| index.iter().map(column).collect()).collect())
    }

    /// Returns the sorted, schema-qualified names of the non-system tables, or of the views if
    /// `views` is set. On MySQL, only the URL's database is listed if the URL names one.
    ///
    /// # Errors
    /// A catalog query fails.
    #[boxed(Send)]
    pub async fn table_names(&mut self, views: bool) -> Result<Vec<TableName>> {
        let sql = match self.dialect() {
            Dialect::Postgres => format!(
                "SELECT nspname, relname FROM pg_catalog.pg_class JOIN pg_catalog.pg_namespace n \
                 ON n.oid = relnamespace WHERE relkind IN ({}) AND NOT relispartition AND nspname \
                 <> 'information_schema' AND nspname !~ '^pg_'",
                if views { "'v', 'm'" } else { "'r', 'p'" }
            ),
            Dialect::MySql => format!(
                "SELECT table_schema, table_name FROM information_schema.tables WHERE (table_type \
                 = 'VIEW') = {views} AND table_schema = COALESCE(DATABASE(), table_schema) AND \
                 table_schema NOT IN ('information_schema', 'performance_schema', 'mysql', 'sys')"
            ),
            Dialect::Sqlite => format!(
                "SELECT NULL, name FROM sqlite_schema WHERE type = '{}' AND substr(name, 1, 7) <> \
                 'sqlite_'",
                if views { "view" } else { "table" }
            ),
        };
        let name = |row: Vec<Cell>| {
            let [schema, name] = <[Cell; 2]>::try_from(row).ok()?;
            Some(TableName { schema: schema.into_text(), name: name.into_text()? })
        };
        let rows = self.query(&sql).await?;
        let mut names =
            rows.into_iter().map(name).collect::<Option<Vec<_>>>().ok_or_else(malformed)?;
        names.sort();
        Ok(names)
    }
}

/// Builds the catalog query that returns each column's name, and whether the column is NOT NULL,
/// part of the primary key, or generated.
fn attributes_query(dialect: Dialect, table: &TableName) -> String {
    let literal = |text: &str| dialect.literal(&text.into());
    let name = literal(&table.name);
    let schema = table.schema.as_deref().map(literal);
    match dialect {
        Dialect::Postgres => format!(
            "SELECT attname, attnotnull, attnum = ANY(indkey), attgenerated <> '' FROM \
             pg_catalog.pg_attribute LEFT JOIN pg_catalog.pg_index ON indrelid = attrelid AND \
             indisprimary WHERE attrelid = to_regclass({}) AND attnum > 0 AND NOT attisdropped \
             ORDER BY attnum",
            literal(&dialect.quote_table(table))
        ),
        Dialect::MySql => format!(
            "SELECT column_name, is_nullable = 'NO', column_key = 'PRI', \
             COALESCE(generation_expression, '') <> '' FROM information_schema.columns WHERE \
             table_schema = {} AND table_name = {name} ORDER BY ordinal_position",
            schema.as_deref().unwrap_or("DATABASE()")
        ),
        // In SQLite only an INTEGER primary key implies NOT NULL. A table in a schema other than
        // `main` is treated as missing.
        Dialect::Sqlite => format!(
            "SELECT name, `notnull` OR (pk > 0 AND upper(type) = 'INTEGER'), pk > 0, hidden IN (2, \
             3) FROM pragma_table_xinfo({name}) WHERE {} = 'main' ORDER BY cid",
            schema.as_deref().unwrap_or("'main'")
        ),
    }
}

fn malformed() -> Error {
    Error::fatal("the database's catalog returned an unexpected row")
}
