//! Builds the JDBC sink's SQL statements. Except in an UPDATE, their parameters are in column
//! order.

use headwater_database::{Cell, Dialect};

use super::mapping::Layout;

pub(super) fn insert(layout: &Layout, rows: usize, dialect: Dialect) -> String {
    let columns = quoted(layout.inserted(&layout.columns), dialect).join(", ");
    // Use OVERRIDING SYSTEM VALUE on PostgreSQL, because the records supply the values of identity
    // columns too.
    let overriding = if dialect == Dialect::Postgres { " OVERRIDING SYSTEM VALUE" } else { "" };
    let mut sql = format!(
        "INSERT INTO {} ({columns}){overriding} VALUES ",
        dialect.quote_table(&layout.table)
    );
    let width = layout.inserted(&layout.columns).len();
    for row in 0..rows {
        sql.push_str(if row == 0 { "(" } else { ",(" });
        push_list(&mut sql, row * width..(row + 1) * width, dialect);
        sql.push(')');
    }
    sql
}

pub(super) fn upsert(layout: &Layout, rows: usize, dialect: Dialect) -> String {
    let columns = quoted(&layout.columns, dialect);
    let (key, others) = layout.key_and_updated(&columns);
    let assignments = |value: fn(&str) -> String| {
        others
            .iter()
            .map(|column| format!("{column} = {}", value(column)))
            .collect::<Vec<_>>()
            .join(", ")
    };
    let clause = match (dialect, others.is_empty()) {
        (Dialect::MySql, true) => {
            format!(" ON DUPLICATE KEY UPDATE {0} = {0}", layout.inserted(key)[0])
        }
        (Dialect::MySql, false) => {
            format!(
                " ON DUPLICATE KEY UPDATE {}",
                assignments(|column| format!("VALUES({column})"))
            )
        }
        (_, true) => format!(" ON CONFLICT ({}) DO NOTHING", key.join(", ")),
        (_, false) => format!(
            " ON CONFLICT ({}) DO UPDATE SET {}",
            key.join(", "),
            assignments(|column| format!("excluded.{column}"))
        ),
    };

    // MySQL has no expression that raises an error, but it refuses NULL in a key.
    let guard = |column: &String| {
        let (stored, new) = (bytes_of(column), bytes_of(&format!("VALUES({column})")));
        format!(", {column} = IF({stored} = {new}, {column}, NULL)")
    };
    insert(layout, rows, dialect) + &clause + &String::from_iter(layout.guarded(key).map(guard))
}

/// A text of MySQL in a form that no collation applies to.
fn bytes_of(text: &str) -> String {
    format!("CAST(CONVERT({text} USING utf8mb4) AS BINARY)")
}

/// As [`update`], but it leaves the row of another key alone that a collation takes for this one.
/// The guarded columns of the key are parameters once more.
pub(super) fn guarded_update(layout: &Layout, dialect: Dialect) -> String {
    // A CHAR column has dropped the trailing spaces of its value.
    let trimmed = |text: &str| bytes_of(&format!("RTRIM({text})"));
    let guard = |column: &String| format!(" AND {} = {}", trimmed(column), trimmed("?"));
    let key = quoted(&layout.columns[..layout.key_count], dialect);
    update(layout, dialect) + &String::from_iter(layout.guarded(&key).map(guard))
}

/// The UPDATE statement for one row. The key's parameters come last.
pub(super) fn update(layout: &Layout, dialect: Dialect) -> String {
    let columns = quoted(&layout.columns, dialect);
    let (key, others) = layout.key_and_updated(&columns);
    let mut sql = format!("UPDATE {} SET ", dialect.quote_table(&layout.table));
    if others.is_empty() {
        sql.push_str(&format!("{0} = {0}", layout.inserted(key)[0]));
    }
    push_equalities(&mut sql, others, ", ", 0, dialect);
    sql.push_str(" WHERE ");
    push_equalities(&mut sql, key, " AND ", others.len(), dialect);
    sql
}

pub(super) fn delete(layout: &Layout, rows: usize, dialect: Dialect) -> String {
    let key = quoted(&layout.columns, dialect);
    let mut sql = format!("{} WHERE ", truncate(layout, dialect));
    if let [column] = &key[..] {
        sql.extend([column, " IN ("]);
        push_list(&mut sql, 0..rows, dialect);
        return sql + ")";
    }
    for row in 0..rows {
        sql.push_str(if row == 0 { "" } else { " OR " });
        push_equalities(&mut sql, &key, " AND ", row * key.len(), dialect);
    }
    sql
}

/// The query that counts the existing rows with these keys.
pub(super) fn count(layout: &Layout, keys: &[&[Cell]], dialect: Dialect) -> String {
    let columns = quoted(&layout.columns[..layout.key_count], dialect);
    let condition = |key: &&[Cell]| {
        let parts = columns.iter().zip(*key);
        let parts = parts.map(|(column, cell)| format!("{column} = {}", dialect.literal(cell)));
        Vec::from_iter(parts).join(" AND ")
    };
    format!(
        "SELECT COUNT(*) FROM {} WHERE {}",
        dialect.quote_table(&layout.table),
        Vec::from_iter(keys.iter().map(condition)).join(" OR ")
    )
}

/// The statement that empties a table. It uses DELETE, because TRUNCATE would end MySQL's
/// transaction.
pub(super) fn truncate(layout: &Layout, dialect: Dialect) -> String {
    format!("DELETE FROM {}", dialect.quote_table(&layout.table))
}

fn quoted(columns: &[String], dialect: Dialect) -> Vec<String> {
    columns.iter().map(|column| dialect.quote(column)).collect()
}

fn push_list(sql: &mut String, parameters: std::ops::Range<usize>, dialect: Dialect) {
    for index in parameters.clone() {
        sql.push_str(if index == parameters.start { "" } else { "," });
        dialect.push_parameter(sql, index);
    }
}

fn push_equalities(
    sql: &mut String,
    columns: &[String],
    separator: &str,
    first_parameter: usize,
    dialect: Dialect,
) {
    for (index, column) in columns.iter().enumerate() {
        sql.extend([if index == 0 { "" } else { separator }, column, " = "]);
        dialect.push_parameter(sql, first_parameter + index);
    }
}
