//! The definition of a stream or table: its columns, topic and formats.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use headwater_topology::Part;
use serde::{Deserialize, Serialize};

use crate::collation::{Collation, ColumnOrder};
use crate::declaration::Declarations;
use crate::error::{Error, Result};
use crate::format::{Format, FormatSpec};
use crate::identifier::Spellings;
use crate::types::{Field, PostgresType, Type};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CollectionKind {
    Stream,
    Table,
}

/// Formats as `stream` or `table`.
impl fmt::Display for CollectionKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if *self == CollectionKind::Stream { "stream" } else { "table" })
    }
}

/// A stream or a table.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Collection {
    /// The key in the catalog. [`Catalog::relation_name`](crate::Catalog::relation_name) has the
    /// schema and the identifier.
    pub name: String,
    pub kind: CollectionKind,
    pub columns: Vec<Column>,
    pub topic: String,
    pub key_format: FormatSpec,
    pub value_format: FormatSpec,
    pub window: Option<KeyWindow>,
    pub timestamp: Option<TimestampColumn>,
    pub read_only: bool,
    /// Whether the table is a materialized view. Its key is then no column of its query.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_view: bool,
    /// Set for a table of CREATE SOURCE.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub capture: Option<Capture>,
    #[serde(default, skip_serializing_if = "Spellings::is_empty")]
    pub spellings: Spellings,
    /// The statement that created the stream or table.
    pub statement: String,
}

/// The origin of a table whose rows come from a database.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Capture {
    /// The name of the source.
    pub source: String,
    /// The end offset of the topic's only partition when the columns were declared. Earlier records
    /// can have other columns. A later one that does stops the views that it affects.
    pub declared_offset: i64,
    /// The columns that have a more specific type in a view than in the table's declaration.
    pub postgres_types: BTreeMap<String, PostgresType>,
    #[serde(default, skip_serializing_if = "DatabaseRules::is_unknown")]
    pub rules: DatabaseRules,
}

/// The settings of a database on which the result of a query depends. A source may have
/// recorded none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatabaseRules {
    pub time_zone: Option<String>,
    pub default_collation: Option<Collation>,
    /// By name, the enum columns and those with another collation than the default.
    pub column_orders: BTreeMap<String, ColumnOrder>,
    /// By name, the columns with a collation of their own, as the schema of their records names it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub collation_names: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "Declarations::is_empty")]
    pub declarations: Declarations,
    /// In the input of a running query that follows collations, the texts whose order it uses.
    #[serde(skip)]
    pub(crate) checked_texts: Option<BTreeSet<String>>,
    /// In the input of a running query, the enum columns whose order that query uses.
    #[serde(skip)]
    pub(crate) checked_enums: BTreeMap<String, Vec<String>>,
}

impl DatabaseRules {
    pub fn new(time_zone: Option<String>, default_collation: Option<Collation>) -> DatabaseRules {
        DatabaseRules { time_zone, default_collation, ..DatabaseRules::default() }
    }

    fn is_unknown(&self) -> bool {
        *self == DatabaseRules::default() && self.declarations.is_empty()
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Column {
    pub name: String,
    pub ty: Type,
    pub role: ColumnRole,
}

/// The part of a record that a column is in.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ColumnRole {
    Value,
    Key,
    /// The column holds all record headers.
    Headers,
    /// The column holds the last record header with this name.
    Header(String),
}

/// The window type of a windowed key, whose window bounds follow the key columns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyWindow {
    Tumbling { size_ms: i64 },
    Hopping { size_ms: i64 },
    Session,
}

impl KeyWindow {
    pub fn name(self) -> &'static str {
        match self {
            KeyWindow::Tumbling { .. } => "TUMBLING",
            KeyWindow::Hopping { .. } => "HOPPING",
            KeyWindow::Session => "SESSION",
        }
    }

    /// The window size; `None` for session windows.
    pub fn size_ms(self) -> Option<i64> {
        if let KeyWindow::Tumbling { size_ms } | KeyWindow::Hopping { size_ms } = self {
            Some(size_ms)
        } else {
            None
        }
    }
}

/// The column that has the time of each record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimestampColumn {
    pub column: String,
    /// The format of a STRING timestamp column, in the notation of Java's `DateTimeFormatter`.
    pub pattern: Option<String>,
}

impl Collection {
    /// Whether it is a table without windows, whose topic must keep each row until it is deleted.
    pub fn keeps_rows(&self) -> bool {
        self.kind == CollectionKind::Table && self.window.is_none()
    }

    /// Creates the definition of a read-only stream that is not in the SQL catalog, such as an
    /// undeclared topic or a subquery.
    pub(crate) fn undeclared(name: &str, topic: &str, columns: Vec<Column>) -> Collection {
        Collection {
            name: name.to_owned(),
            kind: CollectionKind::Stream,
            columns,
            topic: topic.to_owned(),
            key_format: FormatSpec::new(Format::None),
            value_format: FormatSpec::new(Format::Json),
            window: None,
            timestamp: None,
            read_only: true,
            is_view: false,
            capture: None,
            spellings: Spellings::default(),
            statement: String::new(),
        }
    }

    /// Whether the source is a JSON topic whose columns were inferred for one query.
    pub fn is_inferred(&self) -> bool {
        self.statement.is_empty() && self.value_format.sampled
    }

    /// Whether the columns come from a topic's records or its schema, and not from a statement.
    pub(crate) fn has_inferred_columns(&self) -> bool {
        self.statement.is_empty() && self.capture.is_none() || self.value_format.sampled
    }

    /// The number of columns up to the last one of the key.
    pub(crate) fn columns_through_key(&self) -> usize {
        self.columns.iter().rposition(|it| it.role == ColumnRole::Key).map_or(0, |last| last + 1)
    }

    pub fn column(&self, name: &str) -> Option<&Column> {
        self.columns.iter().find(|column| column.name == name)
    }

    pub fn format(&self, part: Part) -> &FormatSpec {
        if part == Part::Key { &self.key_format } else { &self.value_format }
    }

    /// The definition with which a query writes the topic. A view writes times as text.
    pub(crate) fn as_written(&self) -> Collection {
        let mut written = self.clone();
        for column in written.columns.iter_mut().filter(|_| self.is_view) {
            let ty = match &mut column.ty {
                Type::Array(item) => item,
                ty => ty,
            };
            if matches!(ty, Type::Time | Type::Timestamp) {
                *ty = Type::String;
            }
        }
        written
    }

    /// The columns in the key or in the value.
    pub fn fields(&self, part: Part) -> Vec<Field> {
        let role = if part == Part::Key { ColumnRole::Key } else { ColumnRole::Value };
        self.columns
            .iter()
            .filter(|column| column.role == role)
            .map(|it| Field::new(&it.name, it.ty.clone()))
            .collect()
    }

    /// The source's columns in the order in which a query's rows hold them: value columns, key
    /// columns, then header columns. In a row, the pseudo columns follow these.
    pub(crate) fn row_columns(&self) -> Vec<&Column> {
        let mut columns: Vec<&Column> = self.columns.iter().collect();
        columns.sort_by_key(|column| {
            (column.role != ColumnRole::Value, column.role != ColumnRole::Key)
        });
        columns
    }

    /// Returns an error if the stream or table is read-only or windowed, and so does not support
    /// INSERT … VALUES.
    pub fn check_insertable(&self) -> Result<()> {
        let Collection { kind, name, .. } = self;
        match self.window {
            _ if self.is_view => {
                Err(Error::new(format!("The view {name} changes only with its inputs.")))
            }
            _ if self.read_only => Err(Error::new(format!(
                "The {kind} {name} is read-only: it was created with SOURCE."
            ))),
            Some(_) => {
                Err(Error::new(format!("Rows cannot be inserted into the windowed {kind} {name}.")))
            }
            None => Ok(()),
        }
    }
}
