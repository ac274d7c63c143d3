//! Marks the columns that a captured table's sink may drop when its records no longer have them.
//!
//! A column that a user has added has no mark. Nor has one that was ever part of the key, because a
//! tombstone can have any earlier key. The marks are stored in the database, so they must not change.

use headwater_connect_data::Result;
use headwater_database::{Cell, Connection, Dialect, TableName};

const COMMENT: &str = "'Headwater drops this column with that of its source.'";

/// The mark as the end of a column's definition. SQLite has no comments, but names constraints.
pub(super) fn attribute(dialect: Dialect) -> String {
    match dialect {
        Dialect::Postgres => String::new(),
        Dialect::MySql => format!(" COMMENT {COMMENT}"),
        Dialect::Sqlite => " CONSTRAINT headwater_captured NULL".to_owned(),
    }
}

/// What follows the statement that creates a marked column, in the same transaction.
pub(super) fn next_statement(table: &TableName, column: &str, dialect: Dialect) -> String {
    let (table, column) = (dialect.quote_table(table), dialect.quote(column));
    match dialect {
        Dialect::Postgres => format!("; COMMENT ON COLUMN {table}.{column} IS {COMMENT}"),
        Dialect::MySql | Dialect::Sqlite => String::new(),
    }
}

/// The names of a table's marked columns.
pub(super) async fn read(connection: &mut Connection, table: &TableName) -> Result<Vec<String>> {
    let dialect = connection.dialect();
    let literal = |text: &str| dialect.literal(&text.into());
    let name = literal(&table.name);

    let sql = match dialect {
        Dialect::Postgres => format!(
            "SELECT attname::text FROM pg_attribute WHERE attrelid = to_regclass({}) AND \
             col_description(attrelid, attnum) = {COMMENT}",
            literal(&dialect.quote_table(table))
        ),
        Dialect::MySql => format!(
            "SELECT column_name FROM information_schema.columns WHERE table_schema = {} AND \
             table_name = {name} AND column_comment = {COMMENT}",
            table.schema.as_deref().map_or("DATABASE()".to_owned(), literal)
        ),
        Dialect::Sqlite => format!(
            "SELECT c.name FROM pragma_table_xinfo({name}) c, sqlite_schema s WHERE s.name = {name} \
             COLLATE NOCASE AND instr(s.sql, printf('`%s` %s{}', replace(c.name, '`', '``'), \
             c.type))",
            attribute(dialect)
        ),
    };
    Ok(connection.query(&sql).await?.concat().into_iter().filter_map(Cell::into_text).collect())
}
