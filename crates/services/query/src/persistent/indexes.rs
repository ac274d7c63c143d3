//! Keeps the indexes of a view's local state equal to those in the catalog.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use headwater_sql::{IndexKeys, PersistentQuery, TableStore};
use headwater_streams::{Running, StoreIndex, StoreReader};
use tokio::task::{block_in_place, yield_now};

use crate::catalog::State;
use crate::engine::QueryHost;
use crate::failure::{Failure, Result};
use crate::server::Server;

/// How often the state of a view with indexes is checked for partitions that have arrived.
const PARTITION_INTERVAL: Duration = Duration::from_millis(200);
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// Runs until it is dropped, which must precede closing the instance.
pub(super) async fn maintain(
    server: &Arc<Server>,
    query: &PersistentQuery,
    running: &Running,
    table: Option<TableStore>,
) -> Infallible {
    // The next query of a view starts again after the switch, and builds its indexes then.
    if let Some(table) = table.filter(|_| query.plan.is_view() && query.replacement.is_none()) {
        while let Err(failure) = follow_catalog(server, query, running, &table).await {
            tracing::warn!(
                query = query.id,
                error = failure.message,
                "cannot build the indexes of a view; queries scan it meanwhile"
            );
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }
    std::future::pending().await
}

/// Ends without an error when the catalog closes.
async fn follow_catalog(
    server: &Arc<Server>,
    query: &PersistentQuery,
    running: &Running,
    table: &TableStore,
) -> Result<()> {
    let failed = |error: headwater_streams::Error| Failure::unavailable(error.to_string());
    let reader = running.store(table.name()).map_err(failed)?;
    let mut states = server.catalog().await?.subscribe();

    loop {
        let state = Arc::clone(&states.borrow_and_update());
        let wanted = define(server, &state, query, &reader)?;

        while states.has_changed().is_ok_and(|has_changed| !has_changed) {
            if block_in_place(|| reader.build_indexes(&wanted)).map_err(failed)? {
                yield_now().await;
                continue;
            }

            tokio::select! {
                _ = states.changed() => break,
                () = tokio::time::sleep(PARTITION_INTERVAL), if !wanted.is_empty() => {}
            }
        }

        if states.has_changed().is_err() {
            return Ok(());
        }
    }
}

fn define(
    server: &Arc<Server>,
    state: &State,
    query: &PersistentQuery,
    reader: &StoreReader,
) -> Result<Vec<StoreIndex>> {
    // A query that has ended is about to be stopped, and its view's name may be another's.
    let view = query.owner.as_deref().filter(|_| state.catalog.query(&query.id).is_some());

    let indexes = view.into_iter().flat_map(|view| state.catalog.indexes_of(view));
    let defined = indexes.map(|index| {
        let host = QueryHost::new(server, &query.id, None);
        let keys = IndexKeys::new(index, &query.plan, &host.as_host())?;
        Ok(reader.define_index(index.id, move |row| keys.key(row)))
    });
    defined.collect()
}
