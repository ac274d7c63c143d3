//! The topic in which the worker keeps the current metadata of its Iceberg tables.
//!
//! Each table has its own transactional id. A writer fences the table's earlier writers, reads the
//! topic to its end, compares the entry, and only then replaces it.

use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use headwater_client::shared::{ExclusiveWriter, LogEntry, SharedAdmin, TopicLog, TopicLogBuilder};
use headwater_connect_data::{ConnectError, Result};
use headwater_connector_api::async_trait;
use headwater_connector_api::catalog::{Catalog, CatalogEntry};
use serde::{Deserialize, Serialize};
use tokio::sync::{Mutex, OnceCell, watch};
use tokio::time::Instant;

use crate::clients::connect_error;

/// The prefix of a table's key.
const TABLE_PREFIX: &str = "table:";
/// The key of the record with which a writer fences its predecessor.
const FENCE_KEY: &str = "fence";
/// Brokers forget an idle producer, so a writer is replaced long before that.
const WRITER_LIFETIME: Duration = Duration::from_secs(600);
/// The limit of a record, and the size at which a segment can be compacted.
const MAX_RECORD_BYTES: usize = 32 << 20;

/// The value of a table's record.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct StoredTable {
    pub metadata_location: String,
    pub metadata: String,
    pub topics: Vec<String>,
    /// The cluster in which the record was written.
    pub cluster_id: String,
}

/// A record that cannot be read is kept as `None`, so that its table does not count as missing.
type Tables = BTreeMap<String, Option<Arc<StoredTable>>>;

pub(crate) struct CatalogStore {
    topic: TopicLogBuilder,
    admin: SharedAdmin,
    group_id: String,
    cluster_id: OnceCell<String>,
    log: Mutex<Option<(TopicLog, watch::Receiver<Tables>)>>,
    writers: Mutex<HashMap<String, (ExclusiveWriter, Instant)>>,
}

impl fmt::Debug for CatalogStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("CatalogStore")
    }
}

impl CatalogStore {
    /// The topic is created by the first write.
    pub(crate) fn new(topic: TopicLogBuilder, admin: SharedAdmin, group_id: &str) -> Self {
        let topic = topic
            .client_id("headwater-connect-iceberg")
            .topic_config("max.message.bytes", MAX_RECORD_BYTES)
            .topic_config("segment.bytes", MAX_RECORD_BYTES);
        Self {
            topic,
            admin,
            group_id: group_id.to_owned(),
            cluster_id: OnceCell::new(),
            log: Mutex::default(),
            writers: Mutex::default(),
        }
    }

    /// Reads the topic to its end.
    async fn read(&self) -> Result<(TopicLog, watch::Receiver<Tables>)> {
        let mut slot = self.log.lock().await;
        let (log, tables) = match slot.take() {
            Some(open) => open,
            None => {
                let (sender, tables) = watch::channel(Tables::new());
                let open = self.topic.clone().open_lazily(move |record| {
                    sender.send_modify(|it| apply(it, record.key, record.value.as_deref()));
                });
                (open.await.map_err(connect_error)?, tables)
            }
        };

        // After an error the next call opens a new log, because the topic may have been recreated.
        log.read_to_end().await.map_err(connect_error)?;
        Ok(slot.insert((log, tables)).clone())
    }

    /// The tables whose records can be read, by their qualified names.
    pub(crate) async fn tables(&self) -> Result<Vec<(String, Arc<StoredTable>)>> {
        let tables = self.read().await?.1.borrow().clone();
        Ok(tables.into_iter().filter_map(|(name, table)| Some((name, table?))).collect())
    }

    async fn take_writer(&self, table: &str) -> Result<(ExclusiveWriter, Instant)> {
        let mut writers = self.writers.lock().await;
        writers.retain(|_, (_, created)| created.elapsed() < WRITER_LIFETIME);
        if let Some(writer) = writers.remove(table) {
            return Ok(writer);
        }
        drop(writers);

        // The id of a source's task ends with a number.
        let id = format!("{}-{table}-iceberg", self.group_id);
        let (log, _) = self.read().await?;
        let writer = log.exclusive_writer(&id, LogEntry::put(FENCE_KEY, "")).await;
        Ok((writer.map_err(connect_error)?, Instant::now()))
    }
}

fn apply(tables: &mut Tables, key: Option<Vec<u8>>, value: Option<&[u8]>) {
    let key = String::from_utf8(key.unwrap_or_default()).unwrap_or_default();
    let Some(table) = key.strip_prefix(TABLE_PREFIX) else { return };
    match value {
        Some(value) => tables.insert(table.to_owned(), serde_json::from_slice(value).ok()),
        None => tables.remove(table),
    };
}

#[async_trait]
impl Catalog for CatalogStore {
    async fn cluster_id(&self) -> Result<String> {
        let describe = async || Ok(self.admin.describe_cluster().await.map_err(connect_error)?.id);
        self.cluster_id.get_or_try_init(describe).await.cloned()
    }

    async fn get(&self, table: &str) -> Result<Option<CatalogEntry>> {
        let Some(stored) = self.read().await?.1.borrow().get(table).cloned() else {
            return Ok(None);
        };
        let unreadable =
            || ConnectError::fatal(format!("The catalog's record of {table} is damaged."));
        let StoredTable { metadata_location, metadata, topics, .. } =
            &*stored.ok_or_else(unreadable)?;
        Ok(Some(CatalogEntry::new(metadata_location.clone(), metadata.clone(), topics.clone())))
    }

    async fn swap(
        &self,
        table: &str,
        expected: Option<&str>,
        new: Option<CatalogEntry>,
    ) -> Result<bool> {
        let cluster_id = self.cluster_id().await?;
        let (mut writer, created) = self.take_writer(table).await?;
        if self.get(table).await?.map(|it| it.metadata_location).as_deref() != expected {
            return Ok(false);
        }

        let key = format!("{TABLE_PREFIX}{table}");
        let entry = match new {
            Some(CatalogEntry { metadata_location, metadata, topics, .. }) => {
                let stored = StoredTable { metadata_location, metadata, topics, cluster_id };
                LogEntry::put(key, serde_json::to_vec(&stored).expect("it has only strings"))
            }
            None => LogEntry::delete(key),
        };
        match writer.write_all([entry]).await {
            // The task has been on another worker since this one's last write.
            Err(error) if error.is_fenced() && !error.may_have_been_written() => return Ok(false),
            outcome => outcome.map_err(connect_error)?,
        };

        self.writers.lock().await.insert(table.to_owned(), (writer, created));
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_record_stays_readable_and_a_damaged_one_is_not_a_missing_table() {
        let stored = br#"{"metadata-location":"file:///lake/shop/orders/metadata/00001-a.metadata.json","metadata":"{}","topics":["orders"],"cluster-id":"c1"}"#;
        let mut tables = Tables::new();
        apply(&mut tables, Some(b"table:shop.orders".into()), Some(stored));
        apply(&mut tables, Some(b"table:shop.other".into()), Some(b"{"));
        apply(&mut tables, Some(FENCE_KEY.into()), Some(b""));

        let table = tables["shop.orders"].as_ref().expect("it is readable");
        assert_eq!(serde_json::to_vec(table).expect("JSON"), stored);
        assert!(tables["shop.other"].is_none());

        apply(&mut tables, Some(b"table:shop.orders".into()), None);
        assert_eq!(Vec::from_iter(tables.keys()), ["shop.other"]);
    }
}
