//! One committed state of a table's partitions, which a query reads in several steps. A partition
//! on another server is read through a lease on a snapshot there.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::Json;
use axum::http::{HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use headwater_host::platform::json::to_sorted;
use headwater_sql::{Input, TableStore};
use headwater_streams::StoreSnapshot;
use headwater_streams::topology::RawRecord;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::task::block_in_place;

use super::index_page::{IndexPage, IndexRequest};
use super::{
    Lookup, PAGE_BYTES, Page, Table, WireRecord, absent, forward, from_wire, owner_url, records,
    to_wire,
};
use crate::failure::{Failure, Result};
use crate::server::snapshots::LeasedTable;
use crate::server::{Call, Server};

/// The internal HTTP paths at which a server grants a lease, and serves and ends it.
pub(crate) const OPEN_PATH: &str = "/ksql/store/snapshot";
pub(crate) const READ_PATH: &str = "/ksql/store/snapshot/read";
const RELEASE_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Serialize, Deserialize)]
pub(crate) struct OpenRequest {
    table: String,
    /// The table's query. The two servers may disagree about it while a view is replaced.
    application: String,
    partitions: Vec<i32>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct LeaseRequest {
    table: String,
    lease: u64,
    step: Step,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Step {
    Find(Lookup),
    Page { partition: i32, cursor: Vec<u8> },
    Index(IndexRequest),
    Release,
}

/// A lease on another server. Dropping it releases the snapshot there.
struct RemoteLease {
    server: Arc<Server>,
    authorization: Option<HeaderValue>,
    /// The other server's URL, without a path.
    url: String,
    table: String,
    id: u64,
}

impl RemoteLease {
    fn request(&self, step: Step) -> serde_json::Value {
        to_sorted(&LeaseRequest { table: self.table.clone(), lease: self.id, step })
    }

    async fn read<T: DeserializeOwned>(&self, call: &Call, step: Step) -> Option<T> {
        forward(call, &self.url, READ_PATH, self.request(step)).await
    }
}

impl Drop for RemoteLease {
    fn drop(&mut self) {
        let Ok(runtime) = tokio::runtime::Handle::try_current() else { return };
        let (server, authorization) = (Arc::clone(&self.server), self.authorization.take());
        let url = format!("{}{READ_PATH}", self.url);
        let request = self.request(Step::Release);

        // If this fails, the lease expires.
        runtime.spawn(async move {
            let release = server.send_as(authorization.as_ref(), Method::POST, &url, Some(request));
            let _ = tokio::time::timeout(RELEASE_TIMEOUT, release).await;
        });
    }
}

#[derive(Clone)]
enum Partition {
    Local(StoreSnapshot),
    Remote(Arc<RemoteLease>),
}

#[derive(Clone)]
pub(super) struct TableSnapshot {
    table: Table,
    partitions: BTreeMap<i32, Partition>,
}

impl TableSnapshot {
    /// Returns `None` if a partition is being restored or moved, or if its server grants no lease.
    pub(super) async fn open(
        call: &Call,
        table: &Table,
        is_wanted: impl Fn(i32) -> bool,
    ) -> Option<TableSnapshot> {
        let mut partitions = BTreeMap::new();
        let mut elsewhere = BTreeMap::<String, Vec<i32>>::new();
        for location in table.reader.locations().ok()? {
            let partition = location.partition;
            if !is_wanted(partition) {
                continue;
            }
            match table.reader.snapshot(partition) {
                Ok(snapshot) => _ = partitions.insert(partition, Partition::Local(snapshot)),
                Err(_) => {
                    let url = owner_url(call, &location)?;
                    elsewhere.entry(url).or_default().push(partition);
                }
            }
        }

        for (url, remote) in elsewhere {
            let request = OpenRequest {
                table: table.name.clone(),
                application: table.application.clone(),
                partitions: remote,
            };
            let id = forward(call, &url, OPEN_PATH, to_sorted(&request)).await?;
            let (server, authorization) = (Arc::clone(&call.server), call.authorization.clone());
            let lease = Partition::Remote(Arc::new(RemoteLease {
                server,
                authorization,
                url,
                table: request.table,
                id,
            }));
            partitions.extend(request.partitions.into_iter().map(|index| (index, lease.clone())));
        }
        Some(TableSnapshot { table: table.clone(), partitions })
    }

    pub(super) fn is_local(&self, partition: i32) -> bool {
        matches!(self.partitions.get(&partition), Some(Partition::Local(_)))
    }

    pub(super) async fn find(&self, call: &Call, lookup: Lookup) -> Option<Vec<RawRecord>> {
        match self.partitions.get(&lookup.partition?)? {
            Partition::Local(snapshot) => super::find_in(&self.table.store, snapshot, &lookup),
            Partition::Remote(lease) => {
                let page: Page<WireRecord> = lease.read(call, Step::Find(lookup)).await?;
                from_wire(page.records)
            }
        }
    }

    pub(super) fn partitions(&self) -> Vec<i32> {
        self.partitions.keys().copied().collect()
    }

    /// The snapshot of one partition.
    pub(super) fn only(&self, partition: i32) -> TableSnapshot {
        let partitions = [(partition, self.partitions[&partition].clone())].into();
        TableSnapshot { table: self.table.clone(), partitions }
    }

    pub(super) async fn index_page(
        &self,
        call: &Call,
        request: IndexRequest,
    ) -> Result<IndexPage<RawRecord>> {
        let partition = request.partition;
        let page = match &self.partitions[&partition] {
            Partition::Local(snapshot) => IndexPage::read(&self.table.store, snapshot, request),
            Partition::Remote(lease) => {
                lease.read(call, Step::Index(request)).await.and_then(IndexPage::from_wire)
            }
        };
        page.ok_or_else(|| lost_state(&self.table, partition))
    }

    pub(super) fn scan(self) -> StoreScan {
        StoreScan { remaining: self, cursor: Vec::new() }
    }
}

/// Reads all partitions of a snapshot.
#[derive(Clone)]
pub(in crate::transient) struct StoreScan {
    remaining: TableSnapshot,
    /// The position in the last of the remaining partitions.
    cursor: Vec<u8>,
}

impl StoreScan {
    /// Looks up the keys of `input` in the state of a scan that has not begun.
    pub(in crate::transient) async fn find(
        &self,
        call: &Call,
        input: &Input,
    ) -> Option<Vec<(i32, RawRecord)>> {
        self.remaining.table.find_at(call, input, Some(self.remaining.clone())).await
    }

    pub(super) fn snapshot(&self) -> TableSnapshot {
        self.remaining.clone()
    }

    /// The next records with their partition; `None` at the end.
    pub(in crate::transient) async fn next(
        &mut self,
        call: &Call,
    ) -> Result<Option<(i32, Vec<RawRecord>)>> {
        let TableSnapshot { table, partitions } = &mut self.remaining;
        let Some((&partition, state)) = partitions.last_key_value() else { return Ok(None) };

        let cursor = std::mem::take(&mut self.cursor);
        let page = match state {
            Partition::Local(snapshot) => page(&table.store, snapshot, &cursor),
            Partition::Remote(lease) => {
                let page = lease.read(call, Step::Page { partition, cursor }).await;
                page.and_then(|Page { records, next }| {
                    Some(Page { records: from_wire(records)?, next })
                })
            }
        };
        let Page { records, next } = page.ok_or_else(|| lost_state(table, partition))?;
        call.server.lookups.scanned_rows.fetch_add(records.len() as u64, Ordering::Relaxed);

        match next {
            Some(cursor) => self.cursor = cursor,
            None => _ = partitions.pop_last(),
        }
        Ok(Some((partition, records)))
    }
}

fn lost_state(table: &Table, partition: i32) -> Failure {
    Failure::unavailable(format!(
        "The state of partition {partition} of the table {} has become unavailable during the \
         query. Try again.",
        table.name
    ))
}

fn page(store: &TableStore, snapshot: &StoreSnapshot, cursor: &[u8]) -> Option<Page<RawRecord>> {
    let page = block_in_place(|| snapshot.page(cursor, PAGE_BYTES)).ok()?;
    Some(Page { records: records(store, &page.entries)?, next: page.next })
}

/// Grants another server a lease on local partitions, at [`OPEN_PATH`].
pub(crate) async fn serve_open(call: Call, Json(request): Json<OpenRequest>) -> Result<Json<u64>> {
    let table = Table::authorized(&call, &request.table).await?;
    if table.application != request.application {
        return Err(Failure::http(StatusCode::CONFLICT, "The table has another query here."));
    }

    let mut partitions = BTreeMap::new();
    for partition in request.partitions {
        let snapshot = table.reader.snapshot(partition).map_err(|_| absent())?;
        partitions.insert(partition, snapshot);
    }

    let leased = LeasedTable { topic: table.topic, store: table.store, partitions };
    let id = call.server.leases.grant(leased);
    id.map(Json).ok_or_else(|| Failure::unavailable("This server keeps too many snapshots."))
}

/// Reads or releases a lease, at [`READ_PATH`].
pub(crate) async fn serve_read(
    call: Call,
    Json(LeaseRequest { table, lease, step }): Json<LeaseRequest>,
) -> Result<Response> {
    let state = call.server.catalog().await?.current();
    let source = state.catalog.collection(&table).ok_or_else(absent)?;
    let topic = &source.topic;
    call.require_select(&state, source).await?;

    let expired = || Failure::http(StatusCode::GONE, "The snapshot has expired.");
    let table = call.server.leases.renew(lease).filter(|table| table.topic == *topic);
    let table = table.ok_or_else(expired)?;

    let respond =
        |Page { records, next }| Json(Page { records: to_wire(records), next }).into_response();
    let read = || match step {
        Step::Find(lookup) => {
            let snapshot = table.partitions.get(&lookup.partition?)?;
            let records = super::find_in(&table.store, snapshot, &lookup)?;
            Some(respond(Page { records, next: None }))
        }
        Step::Page { partition, cursor } => {
            page(&table.store, table.partitions.get(&partition)?, &cursor).map(respond)
        }
        Step::Index(request) => {
            let snapshot = table.partitions.get(&request.partition)?;
            let page = IndexPage::read(&table.store, snapshot, request)?;
            Some(Json(page.into_wire()).into_response())
        }
        Step::Release => {
            call.server.leases.release(lease);
            Some(respond(Page { records: Vec::new(), next: None }))
        }
    };
    read().ok_or_else(absent)
}
