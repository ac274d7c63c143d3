//! Finds the views that have not yet passed the end of a gap.
//!
//! While a table has a gap, its topic holds states that the database never had. A view that lags
//! passes through them after the gap has ended. So each query of a lineage, in order, must catch up
//! once after that.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::timeout;

use super::Collector;
use crate::failure::Result;
use crate::health::facts::Connect;
use crate::health::rules::is_gap_in;
use crate::mutex::lock;
use crate::persistent::catch_up::{CatchUp, Goal, MAX_CURRENT_DELAY};
use crate::persistent::lineage::Lineage;

/// After this time the next reader begins another wait, because a query may have been replaced.
const MAX_WAIT: Duration = Duration::from_secs(600);

/// By the applications of a lineage, how far they have passed the gaps that have ended.
#[derive(Default)]
pub(super) struct Waits(Mutex<BTreeMap<Vec<String>, Arc<Progress>>>);

#[derive(Default)]
struct Progress {
    /// The revisions of the gaps.
    revisions: Vec<i64>,
    /// How many queries of the lineage have passed them.
    passed: AtomicUsize,
    /// Held by the task that waits for the others.
    turn: Arc<tokio::sync::Mutex<()>>,
}

impl Collector<'_> {
    /// The id of the first query of a lineage that may be at a state from before the end of a gap.
    pub(super) async fn before_end_of_gap(
        &self,
        lineage: &Lineage<'_>,
        connect: &Connect,
    ) -> Option<String> {
        let mut revisions = Vec::new();
        for &(table, source) in &lineage.tables {
            let gaps = connect.status(source).into_iter().flat_map(|status| &status.ended_gaps);
            let own = gaps.filter(|it| is_gap_in((table, source), (&it.subject_type, &it.subject)));
            revisions.extend(own.map(|gap| gap.revision));
        }

        let queries = &lineage.queries;
        queries.last().filter(|_| !revisions.is_empty())?;
        let progress = self.memory.gap_waits.progress_of(lineage, revisions);
        let lagging = || Some(queries.get(progress.passed.load(Ordering::Relaxed))?.id.clone());
        lagging()?;

        // Only the reader that begins the wait is delayed. A query that keeps up ends it in that time.
        if let Ok(turn) = Arc::clone(&progress.turn).try_lock_owned() {
            let (server, progress) = (Arc::clone(self.server), Arc::clone(&progress));
            let authorization = self.authorization.cloned();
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
}

impl Waits {
    /// Makes the next reader ask again, instead of relying on a wait that polls seldom by now.
    pub(super) fn forget(&self) {
        lock(&self.0).retain(|key, it| it.passed.load(Ordering::Relaxed) == key.len());
    }

    fn progress_of(&self, lineage: &Lineage<'_>, revisions: Vec<i64>) -> Arc<Progress> {
        let state = lineage.state;
        let key = Vec::from_iter(lineage.queries.iter().map(|query| state.application(&query.id)));
        let mut all = lock(&self.0);
        if let Some(known) = all.get(&key).filter(|known| known.revisions == revisions) {
            return Arc::clone(known);
        }

        let exists = |application: &String| {
            state.catalog.queries().any(|query| state.application(&query.id) == *application)
        };
        all.retain(|key, _| key.iter().all(exists));

        let progress = Arc::new(Progress { revisions, ..Progress::default() });
        all.insert(key, Arc::clone(&progress));
        progress
    }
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
