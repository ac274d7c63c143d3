//! The REST bodies of `headwater connectors prune`, which removes the rows of a sink's tables that
//! the source database lacks.

use serde::{Deserialize, Serialize};

use crate::verification::State;

/// The body of `POST /connectors/SINK/prune`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PruneRequest {
    /// The connector that captures the source database, if the sink reads several.
    pub source: Option<String>,
    /// The sink's tables; all if it is empty.
    pub tables: Vec<String>,
    pub execute: bool,
    pub force: bool,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct PruneReport {
    /// The report's path is `/connectors/SOURCE/prunes/ID`.
    pub source: String,
    pub id: String,
    pub state: State,
    pub tables: Vec<PrunedTable>,
    /// The rows that the worker deletes once the client has saved them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub page: Option<Page>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct PrunedTable {
    pub name: String,
    pub rows: u64,
    pub extra: u64,
    pub removed: u64,
    /// The keys of the first extra rows.
    pub keys: Vec<String>,
    /// Why the table's extra rows stay.
    pub refusal: Option<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Page {
    pub number: u64,
    pub table: String,
    /// Each row as the text of a JSON object.
    pub rows: Vec<String>,
}
