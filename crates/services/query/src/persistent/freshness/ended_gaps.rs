//! Finds the views that have not yet passed the end of a gap.
//!
//! While a table has a gap, its topic holds states that the database never had. A view that lags
//! passes through them after the gap has ended. So each query of a lineage, in order, must catch up
//! once after that.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use axum::http::HeaderValue;
use headwater_sql::PersistentQuery;
use tokio::time::timeout;

use super::MAX_CURRENT_DELAY;
use super::catch_up::{CatchUp, Goal};
use crate::catalog::State;
use crate::failure::Result;
use crate::mutex::lock;
use crate::server::{GapProgress, Server};

/// After this time the next reader begins another wait, because a query may have been replaced.
const MAX_WAIT: Duration = Duration::from_secs(600);

/// The first of a lineage's `queries` that may be at a state from before the end of its gaps, which
/// have these `revisions`.
pub(super) async fn lagging_query<'a>(
    server: &Arc<Server>,
    authorization: Option<&HeaderValue>,
    state: &State,
    queries: &[&'a PersistentQuery],
    revisions: Vec<i64>,
) -> Option<&'a PersistentQuery> {
    queries.last().filter(|_| !revisions.is_empty())?;
    let progress = progress_of(server, state, queries, revisions);
    let lagging = || queries.get(progress.passed.load(Ordering::Relaxed)).copied();
    lagging()?;

    // Only the reader that begins the wait is delayed. A query that keeps up ends it in that time.
    if let Ok(turn) = Arc::clone(&progress.turn).try_lock_owned() {
        let (server, progress) = (Arc::clone(server), Arc::clone(&progress));
        let authorization = authorization.cloned();
        let ids = Vec::from_iter(queries.iter().map(|query| query.id.clone()));

        let wait = tokio::spawn(async move {
            let (authorization, goal) = (authorization.as_ref(), Goal::Build);
            let catch_up = CatchUp { server: &server, authorization, goal };
            drop(timeout(MAX_WAIT, pass(&catch_up, &ids, &progress.passed)).await);
            drop(turn);
        });
        drop(timeout(MAX_CURRENT_DELAY * queries.len() as u32, wait).await);
    }
    lagging()
}

/// Makes the next reader ask again, instead of relying on a wait that polls seldom by now.
pub(super) fn forget_waits(server: &Server) {
    lock(&server.gap_progress).retain(|key, it| it.passed.load(Ordering::Relaxed) == key.len());
}

fn progress_of(
    server: &Server,
    state: &State,
    queries: &[&PersistentQuery],
    revisions: Vec<i64>,
) -> Arc<GapProgress> {
    let key = Vec::from_iter(queries.iter().map(|query| state.application(&query.id)));
    let mut all = lock(&server.gap_progress);
    if let Some(known) = all.get(&key).filter(|known| known.revisions == revisions) {
        return Arc::clone(known);
    }

    let exists = |application: &String| {
        state.catalog.queries().any(|query| state.application(&query.id) == *application)
    };
    all.retain(|key, _| key.iter().all(exists));

    let progress = Arc::new(GapProgress { revisions, ..GapProgress::default() });
    all.insert(key, Arc::clone(&progress));
    progress
}

/// Waits for each query that has not passed, and counts it.
async fn pass(catch_up: &CatchUp<'_>, ids: &[String], passed: &AtomicUsize) -> Result<()> {
    let state = catch_up.server.catalog().await?.current();
    for id in &ids[passed.load(Ordering::Relaxed)..] {
        let Some(query) = state.catalog.query(id) else { break };
        catch_up.await_query(&state, query).await?;
        passed.fetch_add(1, Ordering::Relaxed);
    }
    Ok(())
}
