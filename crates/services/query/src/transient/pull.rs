//! Executes pull queries. A table is read from the state store of the persistent query that
//! maintains it, either locally or on the SQL server that hosts the partition.

pub(crate) mod index;
mod index_page;
pub(crate) mod snapshot;

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::Json;
use axum::http::Method;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use headwater_host::platform::json::to_sorted;
use headwater_sql::{Input, TableStore};
use headwater_streams::topology::{Entry, RawRecord};
use headwater_streams::{Location, Query, StoreReader, StoreSnapshot};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::server::{Call, address};
use snapshot::{StoreScan, TableSnapshot};

/// The internal HTTP path at which one SQL server looks up a key in another server's state store.
pub(crate) const STORE_PATH: &str = "/ksql/store";
const FORWARD_TIMEOUT: Duration = Duration::from_secs(5);
const PAGE_BYTES: usize = 256 << 10;
/// The maximum number of key lookups in one pull query. A key counts once for each partition that
/// may hold it. Above this limit, a table scan is cheaper.
const MAX_SEARCHES: usize = 10_000;

#[derive(Serialize, Deserialize)]
pub(crate) struct Lookup {
    table: String,
    /// The serialized key, in Base64.
    key: String,
    /// The lower bound on the start time of the windows that the pull query looks up.
    from_ms: i64,
    to_ms: i64,
    /// The partition to query; by default the one that the key hashes to.
    #[serde(default)]
    partition: Option<i32>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Page<R> {
    records: Vec<R>,
    next: Option<Vec<u8>>,
}

/// A serialized record of a pull query result: its Base64-encoded key and value, and its timestamp.
type WireRecord = (Option<String>, Option<String>, i64);

fn to_wire(records: Vec<RawRecord>) -> Vec<WireRecord> {
    let encode = |bytes: Option<Vec<u8>>| bytes.map(|bytes| BASE64_STANDARD.encode(bytes));
    records.into_iter().map(|it| (encode(it.key), encode(it.value), it.timestamp)).collect()
}

fn from_wire(records: Vec<WireRecord>) -> Option<Vec<RawRecord>> {
    let decode =
        |text: Option<String>| text.map(|text| BASE64_STANDARD.decode(text)).transpose().ok();
    let record = |(key, value, timestamp)| {
        Some(RawRecord { key: decode(key)?, value: decode(value)?, timestamp, headers: Vec::new() })
    };
    records.into_iter().map(record).collect()
}

/// The URL of the server that has a partition's active task.
fn owner_url(call: &Call, location: &Location) -> Option<String> {
    let owner = location.active.as_ref()?;
    Some(format!("{}://{}", call.server.context.scheme(), address(&owner.host, owner.port)))
}

async fn forward<T: DeserializeOwned>(
    call: &Call,
    server_url: &str,
    path: &str,
    request: serde_json::Value,
) -> Option<T> {
    let url = format!("{server_url}{path}");
    let (_, body) =
        tokio::time::timeout(FORWARD_TIMEOUT, call.send(Method::POST, &url, Some(request)))
            .await
            .ok()?
            .ok()?;
    serde_json::from_value(body).ok()
}

fn records(store: &TableStore, entries: &[Entry]) -> Option<Vec<RawRecord>> {
    let records = entries
        .iter()
        .filter_map(|it| store.record(&it.key, it.window, &it.value, it.timestamp).transpose());
    tokio::task::block_in_place(|| records.collect::<std::result::Result<_, _>>().ok())
}

fn store_query(store: &TableStore, lookup: &Lookup) -> Option<Query> {
    let key = BASE64_STANDARD.decode(&lookup.key).ok()?;
    Some(match store.is_windowed() {
        true => Query::Windows {
            key: Some(key),
            from_ms: lookup.from_ms.max(0),
            to_ms: lookup.to_ms.max(0),
        },
        false => Query::Get { key },
    })
}

fn find_in(
    store: &TableStore,
    snapshot: &StoreSnapshot,
    lookup: &Lookup,
) -> Option<Vec<RawRecord>> {
    records(store, &snapshot.query(&store_query(store, lookup)?).ok()?)
}

/// Serves pull queries from the state store of a table whose persistent query runs on this server.
/// Its methods return `None` if a partition is being restored or moved.
#[derive(Clone)]
pub(super) struct Table {
    name: String,
    topic: String,
    application: String,
    reader: StoreReader,
    store: TableStore,
}

impl Table {
    pub(super) fn of(call: &Call, state: &State, name: &str) -> Option<Table> {
        let application = state.application(&state.catalog.materializer(name)?.id);
        let instance = call.server.persistent.get(&application)?;
        let store = instance.table?;
        Some(Table {
            name: name.to_owned(),
            topic: state.catalog.collection(name)?.topic.clone(),
            application,
            reader: instance.running?.store(store.name()).ok()?.local(),
            store,
        })
    }

    /// Looks up a table for another server's request, and requires the right to read it. That server
    /// forwards the original caller's credentials.
    async fn authorized(call: &Call, name: &str) -> Result<Table> {
        let state = call.server.catalog().await?.current();
        let source = state.catalog.collection(name).ok_or_else(absent)?;
        call.require_select(&state, source).await?;
        Table::of(call, &state, name).ok_or_else(absent)
    }

    async fn find_here(&self, lookup: &Lookup) -> Option<Vec<RawRecord>> {
        // The windows of a key are several entries, which a commit does not change at once.
        if let Some(partition) = lookup.partition.filter(|_| self.store.is_windowed()) {
            return find_in(&self.store, &self.reader.snapshot(partition).ok()?, lookup);
        }

        let reader = lookup.partition.into_iter().fold(self.reader.clone(), StoreReader::partition);
        records(&self.store, &reader.query(store_query(&self.store, lookup)?).await.ok()?)
    }

    /// Looks up the query's keys in the table's state stores, and returns their records with their
    /// partitions. `None` if the stores cannot answer, including when a key is in several
    /// partitions, because only the topic shows which row is newest.
    pub(super) async fn find(&self, call: &Call, input: &Input) -> Option<Vec<(i32, RawRecord)>> {
        self.find_at(call, input, None).await
    }

    /// Like [`Table::find`], in `snapshot` if there is one.
    async fn find_at(
        &self,
        call: &Call,
        input: &Input,
        mut snapshot: Option<TableSnapshot>,
    ) -> Option<Vec<(i32, RawRecord)>> {
        let mut keys = input.bounds.keys.clone()?;
        keys.sort();
        keys.dedup();
        let (from_ms, to_ms) = input.bounds.window_start.clone().into_inner();

        let mut searches = Vec::new();
        for key in &keys {
            let key = tokio::task::block_in_place(|| self.store.key(key)).ok()?;
            let locations = match self.store.is_hashed {
                true => vec![self.reader.locate(&key).ok()?],
                false => self
                    .reader
                    .locations()
                    .ok()
                    .filter(|all| all.len() * keys.len() <= MAX_SEARCHES)?,
            };
            searches.push((key, locations));
        }

        // A commit between two lookups would mix two states.
        if keys.len() > 1 && snapshot.is_none() {
            let locations = searches.iter().flat_map(|(_, locations)| locations);
            let partitions = BTreeSet::from_iter(locations.map(|location| location.partition));
            let is_searched = |partition| partitions.contains(&partition);
            snapshot = Some(Box::pin(TableSnapshot::open(call, self, is_searched)).await?);
        }

        let mut found = Vec::new();
        for (key, locations) in searches {
            let before = found.len();
            let mut counter = &call.server.lookups.local;
            for location in locations {
                let lookup = Lookup {
                    table: self.name.clone(),
                    key: BASE64_STANDARD.encode(&key),
                    from_ms,
                    to_ms,
                    partition: Some(location.partition),
                };
                let records = if let Some(snapshot) = &snapshot {
                    if !snapshot.is_local(location.partition) {
                        counter = &call.server.lookups.forwarded;
                    }
                    Box::pin(snapshot.find(call, lookup)).await?
                } else if let Some(records) = self.find_here(&lookup).await {
                    records
                } else {
                    counter = &call.server.lookups.forwarded;
                    let url = owner_url(call, &location)?;
                    from_wire(Box::pin(forward(call, &url, STORE_PATH, to_sorted(&lookup))).await?)?
                };

                if found.len() > before && !records.is_empty() {
                    return None;
                }
                found.extend(records.into_iter().map(|record| (location.partition, record)));
            }
            counter.fetch_add(1, Ordering::Relaxed);
        }

        Some(found)
    }

    pub(super) async fn scan(self, call: &Call) -> Option<StoreScan> {
        Some(TableSnapshot::open(call, &self, |_| true).await?.scan())
    }
}

fn absent() -> Failure {
    Failure::unavailable("The partition is not active on this server.")
}

/// Serves another server's key lookup in a local state store, at [`STORE_PATH`].
pub(crate) async fn serve(call: Call, Json(lookup): Json<Lookup>) -> Result<Json<Vec<WireRecord>>> {
    let table = Table::authorized(&call, &lookup.table).await?;
    Ok(Json(to_wire(table.find_here(&lookup).await.ok_or_else(absent)?)))
}
