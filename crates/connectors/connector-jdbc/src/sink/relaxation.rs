//! Builds the statement that removes NOT NULL from a column of a target table.

use headwater_connect_data::{ConnectError, Result};
use headwater_database::{Cell, Connection, Dialect, TableName};

pub(super) async fn drop_not_null(
    connection: &mut Connection,
    table: &TableName,
    column: &str,
) -> Result<String> {
    let dialect = connection.dialect();
    let name = dialect.quote_table(table);
    let quoted = dialect.quote(column);
    if dialect != Dialect::MySql {
        return Ok(format!("ALTER TABLE {name} ALTER COLUMN {quoted} DROP NOT NULL"));
    }

    // MySQL can only replace a column's whole definition, so start from the present one.
    let rows = connection.query(&format!("SHOW CREATE TABLE {name}")).await?;
    let create = rows.first().and_then(|row| row.get(1)).and_then(Cell::to_text);
    match create.and_then(|create| nullable_definition(&create, column)) {
        Some(definition) => Ok(format!("ALTER TABLE {name} MODIFY COLUMN {quoted} {definition}")),
        None => Err(ConnectError::fatal(format!(
            "The column {column:?} of {table} must allow NULL, and its definition cannot be read. \
             Remove its NOT NULL constraint."
        ))),
    }
}

/// A column's type and attributes in the output of SHOW CREATE TABLE, with NULL for NOT NULL.
fn nullable_definition(create: &str, column: &str) -> Option<String> {
    const NOT_NULL: &str = " NOT NULL";

    // Names are in double quotes if `sql_mode` has ANSI_QUOTES.
    let starts = [Dialect::MySql, Dialect::Postgres].map(|it| format!("  {} ", it.quote(column)));
    let line =
        create.lines().find_map(|line| starts.iter().find_map(|it| line.strip_prefix(it)))?;
    let definition = line.trim_end_matches(',');

    // Skip occurrences within a string, such as a value of an ENUM.
    let is_outside_strings = |at: &usize| definition[..*at].matches('\'').count() % 2 == 0;
    let at = definition.match_indices(NOT_NULL).map(|(at, _)| at).find(is_outside_strings)?;
    Some(format!("{} NULL{}", &definition[..at], &definition[at + NOT_NULL.len()..]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_constraint_of_the_named_column_is_removed() {
        let create = "CREATE TABLE `t` (\n  `a b` int NOT NULL,\n  `a` enum('it''s NOT NULL') \
                      COLLATE latin1_bin NOT NULL COMMENT 'is NOT NULL',\n  \"c\" int NOT NULL\n)";
        assert_eq!(
            nullable_definition(create, "a").as_deref(),
            Some("enum('it''s NOT NULL') COLLATE latin1_bin NULL COMMENT 'is NOT NULL'")
        );
        assert_eq!(nullable_definition(create, "c").as_deref(), Some("int NULL"));
        assert_eq!(nullable_definition(create, "d"), None);
    }
}
