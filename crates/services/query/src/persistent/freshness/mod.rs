//! Derives whether a view or table is building, current, behind or stopped, from all the queries and
//! sources that it is computed from.
//!
//! | File | Job |
//! | --- | --- |
//! | `lineage.rs` | those queries and sources, and what keeps each from being current |
//! | `ended_gaps.rs` | the views that lag behind the end of a gap |
//! | `catch_up.rs` | waits until they have passed on all earlier input |
//! | `builds.rs` | stores in the catalog that a view or table has had its first complete result |
//! | `readers.rs` | what SELECT and REFRESH wait for, and their warnings |

pub(crate) mod builds;
pub(crate) mod catch_up;
mod ended_gaps;
mod lineage;
pub(crate) mod readers;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use axum::http::HeaderValue;
use futures_util::future::join_all;
use headwater_client::admin::IsolationLevel;
use headwater_host::platform::sql::{Freshness, FreshnessState};
use headwater_sql::PersistentQuery;
use tokio::time::{Instant, sleep, timeout};

use super::foreign_records;
use super::offsets::committed;
use crate::catalog::State;
use crate::failure::Result;
use crate::server::Server;
use crate::topics::damage;
use crate::topics::offsets::ends;
use lineage::{Finding, Lineage};

/// A query is behind if it needs longer than this to commit its present input. Under load its lag
/// is never zero.
const MAX_CURRENT_DELAY: Duration = Duration::from_secs(1);
const LAG_CHECK_TIMEOUT: Duration = Duration::from_secs(3);

/// Pauses between two polls, for longer as their wait goes on.
async fn pause(began: Instant) {
    sleep((began.elapsed() / 8).clamp(Duration::from_millis(20), Duration::from_secs(1))).await;
}

/// The freshness of the views that these queries write, by query id. A cause names a query or source
/// only if its topics are `visible`.
pub(crate) async fn of_views(
    server: &Arc<Server>,
    state: &State,
    queries: &[&PersistentQuery],
    authorization: Option<&HeaderValue>,
    visible: &BTreeSet<String>,
) -> BTreeMap<String, Freshness> {
    let mut views = Vec::new();
    for query in queries.iter().filter(|query| query.replacement.is_none()) {
        if let Some(view) = query.plan.sink.as_ref().filter(|sink| sink.is_view) {
            let lineage = Lineage::of(state, &view.topic);
            let finding = lineage.findings(server, authorization).await.into_iter().next();
            views.push((query, lineage, finding));
        }
    }

    // Views share upstream queries, so each lag is checked once.
    let unexplained = views.iter().filter(|(_, _, finding)| finding.is_none());
    let checked = unexplained.flat_map(|(_, lineage, _)| &lineage.queries);
    let checked = BTreeMap::from_iter(checked.map(|query| (query.id.clone(), *query)));
    let lags = join_all(checked.values().map(|query| lag_finding(server, state, query))).await;
    let lags = BTreeMap::from_iter(checked.into_keys().zip(lags));

    let mut all = BTreeMap::new();
    for (query, lineage, finding) in &views {
        let lag = || lineage.queries.iter().find_map(|query| lags[&query.id].as_ref());
        let finding = finding.as_ref().or_else(lag);
        let state = finding.map_or(FreshnessState::Current, |finding| finding.state);
        let cause = finding.map(|finding| finding.cause(&query.id, visible));
        all.insert(query.id.clone(), Freshness { state, cause });
    }

    // A deleted topic stalls its view, so the damage is the better cause.
    let written = views.iter().filter_map(|(query, ..)| Some((query, query.plan.sink.as_ref()?)));
    let checks = written.map(async |(query, view)| {
        let cause = match damage::recent(server, state, view).await {
            None => foreign_records::find(server, state, view).await,
            cause => cause,
        };
        Some((query.id.clone(), cause?))
    });
    for (id, cause) in join_all(Vec::from_iter(checks)).await.into_iter().flatten() {
        all.entry(id).and_modify(|freshness| {
            freshness.state = freshness.state.max(FreshnessState::Behind);
            freshness.cause = Some(cause);
        });
    }
    all
}

async fn lag_finding(server: &Server, state: &State, query: &PersistentQuery) -> Option<Finding> {
    let application = state.application(&query.id);
    let condition = match timeout(LAG_CHECK_TIMEOUT, keeps_up(server, &application)).await {
        Ok(Ok(true)) => return None,
        Ok(Ok(false)) => "has a backlog",
        _ => "has a lag that cannot be read",
    };
    Some(Finding::of_query(FreshnessState::Behind, query, condition))
}

async fn keeps_up(server: &Server, application: &str) -> Result<bool> {
    let admin = server.context.clients().admin()?;
    let mut offsets = committed(server, application).await?;
    let ends = ends(&admin, Vec::from_iter(offsets.keys().cloned()), IsolationLevel::ReadCommitted)
        .await?;

    let began = Instant::now();
    while !catch_up::has_reached(&offsets, &ends) {
        if began.elapsed() > MAX_CURRENT_DELAY {
            return Ok(false);
        }
        pause(began).await;
        offsets = committed(server, application).await?;
    }
    Ok(true)
}
