//! Quoting, and the other small differences between the databases' SQL.

use std::fmt::Write as _;

use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};

use crate::{Cell, NameError, TableName};

/// A variant of SQL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// PostgreSQL.
    Postgres,
    /// MySQL and MariaDB.
    MySql,
    /// SQLite.
    Sqlite,
}

impl Dialect {
    /// The maximum number of parameters per statement that PostgreSQL, MySQL and SQLite all accept.
    pub const MAX_PARAMETERS: usize = 32_766;

    /// Selects this dialect's value from `[PostgreSQL, MySQL, SQLite]`.
    pub fn choose<T>(self, [postgres, mysql, sqlite]: [T; 3]) -> T {
        match self {
            Self::Postgres => postgres,
            Self::MySql => mysql,
            Self::Sqlite => sqlite,
        }
    }

    /// Quotes an identifier for use in this dialect's SQL.
    #[must_use]
    pub fn quote(self, name: &str) -> String {
        match self {
            Self::Postgres => format!("\"{}\"", name.replace('"', "\"\"")),
            // Use backticks for SQLite too, because it would treat an unknown double-quoted name as
            // a string literal.
            Self::MySql | Self::Sqlite => format!("`{}`", name.replace('`', "``")),
        }
    }

    /// The quoted name of a table.
    #[must_use]
    pub fn quote_table(self, table: &TableName) -> String {
        match &table.schema {
            Some(schema) => format!("{}.{}", self.quote(schema), self.quote(&table.name)),
            None => self.quote(&table.name),
        }
    }

    /// Checks that the database would accept this identifier without truncating or otherwise
    /// changing it.
    ///
    /// # Errors
    /// The name is empty, has a NUL or is too long; PostgreSQL would silently shorten it.
    pub fn check_identifier(self, name: &str) -> Result<(), NameError> {
        let is_too_long = match self {
            Self::Postgres => name.len() > 63,
            Self::MySql => name.chars().count() > 64,
            Self::Sqlite => false,
        };
        let is_refused_by_mysql =
            self == Self::MySql && (name.ends_with(' ') || name.chars().any(|c| c > '\u{ffff}'));
        if is_too_long {
            Err(NameError::TooLong(name.to_owned()))
        } else if name.is_empty() || name.contains('\0') || is_refused_by_mysql {
            Err(NameError::Invalid(name.to_owned()))
        } else {
            Ok(())
        }
    }

    /// Appends the marker of a statement's parameter; the first has the index 0.
    pub fn push_parameter(self, sql: &mut String, index: usize) {
        match self {
            Self::Postgres => {
                write!(sql, "${}", index + 1).expect("writing to a string cannot fail")
            }
            Self::MySql | Self::Sqlite => sql.push('?'),
        }
    }

    /// Formats a value as a SQL literal whose meaning does not depend on the server's settings for
    /// backslash escapes.
    #[must_use]
    pub fn literal(self, cell: &Cell) -> String {
        match (cell, self) {
            (Cell::Null, _) => "NULL".to_owned(),
            (Cell::Integer(number), _) => number.to_string(),
            (Cell::Float(number), _) if number.is_finite() => format!("{number:?}"),
            (Cell::Float(number), _) => format!("'{number}'"),
            (Cell::Bytes(bytes), Self::Postgres) => {
                format!("decode('{}', 'hex')", HEXLOWER.encode(bytes))
            }
            (Cell::Bytes(bytes), _) => format!("x'{}'", HEXLOWER.encode(bytes)),
            (Cell::Text(text), Self::Postgres) => {
                format!("E'{}'", text.replace('\\', "\\\\").replace('\'', "''"))
            }
            (Cell::Text(text), Self::MySql) if text.contains(['\\', '\0']) => {
                format!("_utf8mb4 x'{}'", HEXLOWER.encode(text.as_bytes()))
            }
            (Cell::Text(text), Self::Sqlite) if text.contains('\0') => {
                format!("CAST(x'{}' AS TEXT)", HEXLOWER.encode(text.as_bytes()))
            }
            (Cell::Text(text), _) => format!("'{}'", text.replace('\'', "''")),
        }
    }

    /// The bytes of a result's cell from a binary column; `None` for NULL.
    #[must_use]
    pub fn binary(self, cell: Cell) -> Option<Vec<u8>> {
        match cell {
            Cell::Bytes(bytes) => Some(bytes),
            Cell::Text(text) if self == Self::Postgres => {
                HEXLOWER_PERMISSIVE.decode(text.strip_prefix("\\x")?.as_bytes()).ok()
            }
            other => other.into_text().map(String::into_bytes),
        }
    }

    /// Whether two names of columns mean the same column.
    #[must_use]
    pub fn is_same_column(self, left: &str, right: &str) -> bool {
        left == right || (self != Self::Postgres && left.eq_ignore_ascii_case(right))
    }
}
