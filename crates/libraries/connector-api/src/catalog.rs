//! The worker's Iceberg catalog: the current metadata of each table, kept in a compacted topic.

use std::fmt;

use async_trait::async_trait;
use headwater_connect_data::Result;

/// The connector setting with a text that changes each time a user has a sink adopt its tables.
pub const ADOPTION: &str = "iceberg.adoption";

/// What the catalog holds for one table.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct CatalogEntry {
    /// The URL of the current metadata file.
    pub metadata_location: String,
    /// The JSON that readers get as the table's metadata.
    pub metadata: String,
    /// The topics whose records the table has. A reader needs READ on each of them.
    pub topics: Vec<String>,
}

impl CatalogEntry {
    /// An entry with these fields.
    #[must_use]
    pub fn new(metadata_location: String, metadata: String, topics: Vec<String>) -> Self {
        Self { metadata_location, metadata, topics }
    }
}

/// A table is named `NAMESPACE.NAME`. Neither part has a dot.
#[async_trait]
pub trait Catalog: fmt::Debug + Send + Sync {
    /// The id of the Kafka cluster in which the worker runs.
    async fn cluster_id(&self) -> Result<String>;

    /// The latest entry of a table.
    async fn get(&self, table: &str) -> Result<Option<CatalogEntry>>;

    /// Replaces or removes a table's entry if it has the metadata location `expected`, and returns
    /// whether it had. After an error the entry may still be replaced, until the next call.
    async fn swap(
        &self,
        table: &str,
        expected: Option<&str>,
        new: Option<CatalogEntry>,
    ) -> Result<bool>;
}
