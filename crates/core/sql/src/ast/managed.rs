//! The statements about sources and sinks, whose connectors SQL manages.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::Name;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ConnectorKind {
    Source,
    Sink,
}

impl ConnectorKind {
    pub fn keyword(self) -> &'static str {
        if self == ConnectorKind::Source { "SOURCE" } else { "SINK" }
    }
}

/// Formats as `source` or `sink`.
impl fmt::Display for ConnectorKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.keyword().to_lowercase())
    }
}

/// A statement that creates, changes or drops a source or sink.
#[derive(Clone, Debug, PartialEq)]
pub struct Manage {
    pub kind: ConnectorKind,
    pub name: Name,
    pub action: ManageAction,
}

#[derive(Clone, Debug, PartialEq)]
pub enum ManageAction {
    CreateSource {
        if_not_exists: bool,
        url: DatabaseUrl,
        /// Empty with FOR ALL TABLES.
        tables: Vec<TableMapping>,
        all_tables: Option<AllTables>,
    },
    CreateSink {
        if_not_exists: bool,
        url: DatabaseUrl,
        table: TableMapping,
        keeps_history: bool,
    },
    /// CREATE SINK … FROM SOURCE.
    CreateSinkGroup {
        if_not_exists: bool,
        url: DatabaseUrl,
        source: Name,
        tables: AllTables,
        schema: Option<String>,
        keeps_history: bool,
    },
    AddTables(Vec<TableMapping>),
    DropTables {
        /// The tables' names in SQL.
        tables: Vec<Name>,
        deletes_topics: bool,
    },
    /// Declares a source's tables with the columns that the database has now, or gives the sink of
    /// a source its new tables.
    Refresh,
    /// Repairs one gap of a source, or all. A sink writes its whole table again.
    Repair {
        gap: Option<String>,
        is_forced: bool,
    },
    /// Ends the gap with this id, and changes no data.
    Acknowledge(String),
    SetUrl(DatabaseUrl),
    SetPaused(bool),
    Adopt,
    Drop {
        if_exists: bool,
        /// Whether a source's topics or a sink's table are deleted too.
        deletes_rows: bool,
        keeps_slot: bool,
    },
}

impl ManageAction {
    /// The first word of the statement.
    pub fn verb(&self) -> &'static str {
        match self {
            ManageAction::CreateSource { .. }
            | ManageAction::CreateSink { .. }
            | ManageAction::CreateSinkGroup { .. } => "CREATE",
            ManageAction::Drop { .. } => "DROP",
            _ => "ALTER",
        }
    }
}

/// FOR ALL TABLES.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AllTables {
    /// The schemas and names of the tables after EXCEPT, and of those that DROP TABLES has removed.
    /// Without a schema, a name means the tables of all schemas.
    pub excluded: BTreeSet<(Option<String>, String)>,
}

impl AllTables {
    /// Case is ignored, because a misspelled exclusion would publish a table.
    pub fn excludes(&self, schema: &str, table: &str) -> bool {
        let equals = |left: &str, right: &str| left.to_lowercase() == right.to_lowercase();
        self.excluded.iter().any(|(own_schema, own_table)| {
            equals(own_table, table) && own_schema.as_ref().is_none_or(|it| equals(it, schema))
        })
    }
}

/// A table of a database, and the SQL table or view that has the same rows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TableMapping {
    /// PostgreSQL's schema or MySQL's database; by default that of the connection.
    pub schema: Option<String>,
    pub table: String,
    pub sql_name: String,
    /// The only columns that a source captures; empty for all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub columns: Vec<String>,
}

impl TableMapping {
    pub fn qualified_table(&self) -> String {
        self.schema.as_ref().map_or(self.table.clone(), |schema| format!("{schema}.{}", self.table))
    }
}

/// A SQL name as a database spells it. A name without quotes is in upper case here, and in lower
/// case there.
pub fn database_name(name: &str) -> String {
    if name.chars().any(char::is_lowercase) { name.to_owned() } else { name.to_lowercase() }
}

/// The key in the catalog that a database's table usually gets.
pub fn default_sql_name(table: &str) -> String {
    table.to_uppercase().replace(' ', "_")
}

/// A URL that can have a password, so it can be neither printed nor stored.
#[derive(Clone, PartialEq, Eq)]
pub struct DatabaseUrl(pub(crate) String);

impl DatabaseUrl {
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for DatabaseUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DatabaseUrl(..)")
    }
}
