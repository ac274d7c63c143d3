//! Runs the persistent queries in the SQL catalog. Every server runs an instance of each query, and
//! the query's streams group distributes the partitions among them.

pub(crate) mod admission;
pub(crate) mod backlog;
pub(crate) mod builds;
pub(crate) mod catch_up;
pub(crate) mod cautions;
mod chain;
pub(crate) mod cleanup;
mod creation;
pub(crate) mod cuts;
mod expiry;
pub(crate) mod failed_rows;
mod indexes;
mod launch;
pub(crate) mod lineage;
pub(crate) mod offsets;
mod progress;
pub(crate) mod replacement;
mod session_timeout;
pub(crate) mod views;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::backoff::Delays;
use headwater_host::{CancellationToken, TaskResult};
use headwater_sql::PersistentQuery;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::catalog::State;
use crate::server::Server;
use chain::Chain;
pub(crate) use creation::{complete, guarantee, is_exactly_once, longer_topic_retention_ms};
use launch::{QueryError, start};
pub(crate) use launch::{closes_idle_partitions, number, staging_topic};
pub(crate) use offsets::commit_start_offsets;

/// The minimum and maximum delay before a failed query is restarted. The delay doubles with each
/// retry.
const BACKOFF: std::ops::RangeInclusive<Duration> =
    Duration::from_secs(1)..=Duration::from_secs(60);

/// How often a server confirms that the next query of a view is still being built. The timeout is
/// shorter than a group's session, so a server that is cut off stops before the others can switch.
const CONFIRMATION_INTERVAL: Duration = Duration::from_secs(1);
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(6);

struct Supervised {
    query: PersistentQuery,
    stop: CancellationToken,
    task: JoinHandle<()>,
    /// The query's restart count ([`Origin::restarts`](crate::catalog::Origin::restarts)) as last
    /// seen in the catalog. A different count means that the query was resumed.
    restarts: u64,
}

/// Starts and stops this server's instances of persistent queries to match the catalog.
pub(crate) async fn reconcile(
    server: Arc<Server>,
    mut states: watch::Receiver<Arc<State>>,
    stop: CancellationToken,
) -> TaskResult {
    let mut supervised: BTreeMap<String, Supervised> = BTreeMap::new();
    loop {
        let state = Arc::clone(&states.borrow_and_update());
        server.processing_log.update_derived_topics(&state.catalog);

        let active =
            state.catalog.queries().filter(|query| query.is_active() && !stop.is_cancelled());
        let wanted: BTreeMap<String, &PersistentQuery> =
            active.map(|query| (state.application(&query.id), query)).collect();
        let restarts = |query: &PersistentQuery| {
            state.origins.get(&query.id).map_or(0, |origin| origin.restarts)
        };
        let is_outdated = |name: &String, it: &mut Supervised| {
            let is_resumed =
                std::mem::replace(&mut it.restarts, restarts(&it.query)) != it.restarts;
            wanted.get(name) != Some(&&it.query)
                || is_resumed && server.persistent.get(name).is_some_and(|it| it.error.is_some())
        };

        let outdated: Vec<_> = supervised.extract_if(.., is_outdated).collect();
        outdated.iter().for_each(|(_, it)| it.stop.cancel());
        for (application, it) in outdated {
            // Ignore a panic of the query's task: it was already logged, and the Streams instance
            // was dropped with the task.
            let _ = it.task.await;
            server.persistent.remove(&application);
        }

        if stop.is_cancelled() && supervised.is_empty() {
            return Ok(());
        }

        for (application, query) in wanted {
            supervised.entry(application.clone()).or_insert_with(|| {
                server.persistent.update(&application, |_| {});
                let stop = stop.child_token();
                let task = tokio::spawn(supervise(
                    Arc::clone(&server),
                    application,
                    query.clone(),
                    states.clone(),
                    stop.clone(),
                ));
                Supervised { query: query.clone(), stop, task, restarts: restarts(query) }
            });
        }

        if let Some(Err(_)) = stop.run_until_cancelled(states.changed()).await {
            stop.cancelled().await;
        }
    }
}

async fn supervise(
    server: Arc<Server>,
    application: String,
    query: PersistentQuery,
    mut states: watch::Receiver<Arc<State>>,
    stop: CancellationToken,
) {
    for caution in states.borrow().catalog.cautions(&query) {
        tracing::info!(query = query.id, code = caution.code.name(), "{}", caution.message);
    }

    stop.run_until_cancelled(session_timeout::shorten(&server, &application)).await;
    let mut delays =
        Delays::new(*BACKOFF.start(), *BACKOFF.end()).with_jitter(crate::engine::random());

    loop {
        let began = Instant::now();
        let error = match run(&server, &application, &query, &mut states, &stop).await {
            Ok(()) if stop.is_cancelled() => return,
            Ok(()) => continue,
            Err(error) => error,
        };

        tracing::error!(
            query = query.id,
            error = error.message,
            restarts = !error.is_permanent,
            "a persistent query failed"
        );
        server.persistent.update(&application, |it| {
            it.running = None;
            it.table = None;
            it.error = Some(error.message);
            it.is_error_permanent = error.is_permanent;
        });
        if error.is_permanent {
            // A view that was complete can be read in its last state, and another one has its build.
            if !query.plan.is_view() {
                stop.run_until_cancelled(progress::store_stop(&server, &application)).await;
            }
            stop.run_until_cancelled(add_expiry(&server, &application, &query)).await;
            return;
        }

        let pause = delays.after_run(began.elapsed());
        if stop.run_until_cancelled(tokio::time::sleep(pause)).await.is_none() {
            return;
        }
    }
}

/// Tells in the error of a query that stays stopped how much time its user has.
async fn add_expiry(server: &Server, application: &str, query: &PersistentQuery) {
    match expiry::of_unread_input(server, application, query).await {
        Ok(None) => {}
        Ok(Some(expiry)) => server.persistent.update(application, |it| {
            it.error = it.error.take().map(|error| format!("{error} {expiry}"));
        }),
        Err(failure) => tracing::warn!(
            query = query.id,
            error = failure.message,
            "cannot find out when the input of a stopped query expires"
        ),
    }
}

/// Whether the end of the catalog's topic can be read, and has this query.
async fn is_current(server: &Arc<Server>, query: &PersistentQuery) -> bool {
    let latest = async { server.catalog().await?.complete().await };
    latest.await.is_ok_and(|state| state.catalog.query(&query.id) == Some(query))
}

/// Ends when this server may have missed the switch to a view's next query. Its instance would
/// then join the group again, and write the view's changes to the staging topic.
async fn until_unconfirmed(server: &Arc<Server>, query: &PersistentQuery) {
    let confirmation = || async {
        tokio::time::sleep(CONFIRMATION_INTERVAL).await;
        is_current(server, query).await
    };
    while tokio::time::timeout(CONFIRMATION_TIMEOUT, confirmation()).await == Ok(true) {}
}

/// Runs this server's instance of a persistent query until it fails, `stop` is cancelled, or its
/// [`Chain`] changes.
async fn run(
    server: &Arc<Server>,
    application: &str,
    query: &PersistentQuery,
    states: &mut watch::Receiver<Arc<State>>,
    stop: &CancellationToken,
) -> Result<(), QueryError> {
    let chain = Chain::of(&states.borrow_and_update(), query);
    let starting = async {
        while query.replacement.is_some() && !is_current(server, query).await {
            tokio::time::sleep(CONFIRMATION_INTERVAL).await;
        }
        start(server, application, query, &chain).await
    };
    let Some(started) = stop.run_until_cancelled(starting).await else { return Ok(()) };
    let (running, table) = started?;
    let running = Arc::new(running);
    let keep_indexes = indexes::maintain(server, query, &running, table.clone());
    server
        .persistent
        .update(application, |it| (it.running, it.table) = (Some(Arc::clone(&running)), table));
    let until_failed = async {
        running.until_running().await?;
        server.persistent.update(application, |it| (it.error, it.has_started) = (None, true));
        running.until_stopped().await
    };
    let until_chain_changed = async {
        // The catalog closes only when the server stops, which also cancels `stop`.
        if states.wait_for(|state| Chain::of(state, query) != chain).await.is_err() {
            stop.cancelled().await;
        }
    };
    tokio::select! {
        biased;
        () = stop.cancelled() => {}
        outcome = until_failed => {
            let Err(error) = outcome else { return Err(QueryError::temporary("it has stopped")) };
            let instance = server.persistent.get(application);
            let cause = instance.and_then(|it| it.bad_records.cause_of_failure);
            return Err(QueryError::of(query, error, cause));
        }
        () = until_chain_changed => {}
        () = until_unconfirmed(server, query), if query.replacement.is_some() => {}
        never = keep_indexes => match never {},
        never = Box::pin(progress::watch(server, application, query)) => match never {},
    }

    if let Err(error) = running.close().await {
        tracing::warn!(query = query.id, %error, "a persistent query did not stop cleanly");
    }
    Ok(())
}
