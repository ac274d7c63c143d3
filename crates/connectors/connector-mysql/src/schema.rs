//! The data types that describe MySQL tables and columns. This module performs no I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// Stands for the collation that the server chooses for a character set.
pub const DEFAULT_COLLATION: &str = "default";

/// Identifies a table, or a database if the table name is empty.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TableId {
    pub database: Arc<str>,
    pub name: Arc<str>,
}

impl TableId {
    /// Creates a table id. The names are lower-cased if `folds` is set, which follows the server's
    /// `lower_case_table_names`.
    pub fn new(database: &str, name: &str, folds: bool) -> Self {
        let fold = |name: &str| if folds { name.to_lowercase().into() } else { name.into() };
        Self { database: fold(database), name: fold(name) }
    }

    pub fn of_database(database: &str) -> Self {
        Self::new(database, "", false)
    }

    pub fn is_database(&self) -> bool {
        self.name.is_empty()
    }

    pub fn quoted(&self) -> String {
        format!("{}.{}", quoted(&self.database), quoted(&self.name))
    }
}

impl fmt::Display for TableId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.database, self.name)
    }
}

pub fn quoted(name: &str) -> String {
    headwater_database::Dialect::MySql.quote(name)
}

/// The definition of a table or database, stored as JSON in the offsets topic. A database has only
/// a character set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Definition {
    pub charset: String,
    /// As [`Column::collation`], for the columns that name no character set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub collation: Option<String>,
    pub columns: Vec<Column>,
    /// The columns of the table's primary key, or of a unique key if it has no primary key.
    pub key: Vec<String>,
    /// Whether the table has ever had a unique key. It stays set after that key is dropped.
    pub has_unique_key: bool,
    /// The unique indexes that can serve as the table's key. Empty if the table has a primary key.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unique_indexes: Vec<UniqueIndex>,
    /// The names that earlier records have for columns that were dropped or renamed.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub former_columns: BTreeSet<String>,
    /// The columns that were added without a default, and that earlier records lack.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub added_columns: BTreeSet<String>,
    /// The columns that have taken a name of the table's column list, each with the version of the
    /// list that does not allow it.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub replaced_columns: BTreeMap<String, String>,
    /// The [identity](crate::identity) of an earlier table whose name this one has taken.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaced_table: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub comment: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UniqueIndex {
    pub name: String,
    pub columns: Vec<String>,
}

impl Definition {
    pub fn position(&self, name: &str) -> Option<usize> {
        self.columns.iter().position(|column| is_same_name(&column.name, name))
    }
}

/// Compares two column names ignoring case, as MySQL does.
pub fn is_same_name(left: &str, right: &str) -> bool {
    left.chars().flat_map(char::to_lowercase).eq(right.chars().flat_map(char::to_lowercase))
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Column {
    pub name: String,
    /// The column type as declared, in upper case and without arguments, such as `INT UNSIGNED`.
    #[serde(rename = "type")]
    pub type_name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub length: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scale: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub charset: Option<String>,
    /// The name of its collation, which may lack that of the character set. `None` if it is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub collation: Option<String>,
    /// The allowed values of an ENUM or SET column.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub labels: Vec<String>,
    #[serde(rename = "required")]
    pub is_required: bool,
    /// Whether the column is "generated" in Debezium's sense: it has AUTO_INCREMENT or ON UPDATE.
    #[serde(rename = "generated")]
    pub is_generated: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub default: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub comment: Option<String>,
}

/// A category of MySQL column types that are stored and converted in the same way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Family {
    Boolean,
    Integer { bytes: u8 },
    Float,
    Real,
    Double,
    Decimal,
    Bits,
    Year,
    Date,
    Time,
    DateTime,
    Timestamp,
    Text,
    Binary,
    Enum,
    Set,
    Json,
    Point,
    Geometry,
    Vector,
    Uuid,
    Address { bytes: u8 },
    Unknown,
}

impl Column {
    /// The full name of a text column's collation, such as `utf8mb4_bin` or `latin1_default`.
    pub fn collation_name(&self) -> Option<String> {
        let is_text = matches!(self.family(), Family::Text | Family::Enum | Family::Set);
        let charset = self.charset.as_deref().filter(|name| is_text && *name != "binary")?;
        let name = self.collation.as_deref()?;

        let is_short = ["bin", DEFAULT_COLLATION].contains(&name) || name.starts_with("uca");
        Some(if is_short { format!("{charset}_{name}") } else { name.to_owned() })
    }

    pub fn is_unsigned(&self) -> bool {
        self.type_name.contains(" UNSIGNED")
    }

    pub fn family(&self) -> Family {
        match self.sql_type().0 {
            Family::Text if self.charset.as_deref() == Some("binary") => Family::Binary,
            family => family,
        }
    }

    /// Returns the column's JDBC type code, as defined in `java.sql.Types`.
    pub fn jdbc_type(&self) -> i32 {
        self.sql_type().1
    }

    pub fn has_charset(&self) -> bool {
        matches!(self.sql_type().0, Family::Text | Family::Enum | Family::Set)
    }

    fn sql_type(&self) -> (Family, i32) {
        let suffixes = [" BINARY", " ZEROFILL", " UNSIGNED", " SIGNED"];

        match suffixes
            .iter()
            .fold(self.type_name.as_str(), |name, suffix| name.trim_end_matches(suffix))
        {
            "BOOL" | "BOOLEAN" => (Family::Boolean, 16),
            "TINYINT" | "INT1" => (Family::Integer { bytes: 1 }, -6),
            "SMALLINT" | "INT2" => (Family::Integer { bytes: 2 }, 5),
            "MEDIUMINT" | "MIDDLEINT" | "INT3" => (Family::Integer { bytes: 3 }, 4),
            "INT" | "INTEGER" | "INT4" => (Family::Integer { bytes: 4 }, 4),
            "BIGINT" | "INT8" => (Family::Integer { bytes: 8 }, -5),
            "FLOAT" | "FLOAT4" => (Family::Float, 6),
            "REAL" => (Family::Real, 7),
            "DOUBLE" | "DOUBLE PRECISION" | "FLOAT8" => (Family::Double, 8),
            "DECIMAL" | "DEC" | "FIXED" => (Family::Decimal, 3),
            "NUMERIC" => (Family::Decimal, 2),
            "BIT" => (Family::Bits, -7),
            "YEAR" => (Family::Year, 4),
            "DATE" => (Family::Date, 91),
            "TIME" => (Family::Time, 92),
            "DATETIME" => (Family::DateTime, 93),
            "TIMESTAMP" => (Family::Timestamp, 2014),
            "CHAR" | "CHARACTER" => (Family::Text, 1),
            "NCHAR" | "NATIONAL CHAR" | "NATIONAL CHARACTER" => (Family::Text, -15),
            name if name == "NVARCHAR"
                || name.starts_with("NATIONAL ")
                || name.starts_with("NCHAR ") =>
            {
                (Family::Text, -9)
            }
            "VARCHAR" | "TINYTEXT" | "TEXT" | "MEDIUMTEXT" | "LONGTEXT" | "LONG"
            | "LONG VARCHAR" => (Family::Text, 12),
            name if name.ends_with(" VARYING") => (Family::Text, 12),
            "BINARY" => (Family::Binary, -2),
            "VARBINARY" => (Family::Binary, -3),
            "TINYBLOB" | "BLOB" | "MEDIUMBLOB" | "LONGBLOB" | "LONG VARBINARY" => {
                (Family::Binary, 2004)
            }
            "ENUM" => (Family::Enum, 1),
            "SET" => (Family::Set, 1),
            "JSON" => (Family::Json, 1111),
            "POINT" => (Family::Point, 1111),
            "GEOMETRY" | "LINESTRING" | "POLYGON" | "MULTIPOINT" | "MULTILINESTRING"
            | "MULTIPOLYGON" | "GEOMETRYCOLLECTION" | "GEOMCOLLECTION" => (Family::Geometry, 1111),
            "VECTOR" => (Family::Vector, 1111),
            "UUID" => (Family::Uuid, 1111),
            "INET4" => (Family::Address { bytes: 4 }, 1111),
            "INET6" => (Family::Address { bytes: 16 }, 1111),
            _ => (Family::Unknown, 1111),
        }
    }
}
