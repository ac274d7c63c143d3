//! Collects the warnings about a persistent query, for SHOW QUERIES and the platform's report.

use std::sync::Arc;

use headwater_sql::{Catalog, ColumnRemoval, PersistentQuery, Warning, WarningCode};
use tokio::time::{Instant, timeout_at};

use super::creation::is_exactly_once;
use super::offsets::{CommittedOffsets, committed, left_out};
use super::stored_warnings::StoredWarnings;
use super::{damage, waits};
use crate::catalog::State;
use crate::diagnostics::warnings::QueryWarning;
use crate::failure::Result;
use crate::server::Server;
use crate::topics::table_topics;

/// The warnings that follow from a query's plan and from those of the queries that it reads.
fn of_definition(server: &Server, catalog: &Catalog, query: &PersistentQuery) -> Vec<Warning> {
    let mut warnings = catalog.cautions(query);
    for source in query.plan.sources().into_iter().filter(|_| is_exactly_once(server, query)) {
        if catalog.topic_writers(&source.topic).any(|writer| !is_exactly_once(server, writer)) {
            warnings.push(WarningCode::WriterAtLeastOnce.with(format!(
                "The query runs exactly once, but the query that writes {} runs at least once, so \
                 a failure can repeat records. Run CREATE OR REPLACE for that one with \
                 'processing.guarantee' = 'exactly_once_v2'.",
                source.name
            )));
        }
    }
    warnings
}

/// The warnings for a statement that starts `query`, and so changes the catalog from `before` to
/// `after`.
pub(crate) fn of_statement(
    server: &Server,
    [before, after]: [&Catalog; 2],
    query: &PersistentQuery,
) -> Vec<String> {
    let mut warnings =
        Vec::from_iter(of_definition(server, after, query).into_iter().map(|it| it.message));
    let Some(sink) = &query.plan.sink else { return warnings };

    let mut readers = (before.queries())
        .filter(|reader| reader.plan.sources().iter().any(|source| source.topic == sink.topic));
    if readers.any(|reader| after.cautions(reader).len() > before.cautions(reader).len()) {
        warnings.push(format!(
            "An older query reads {}, and cannot follow the progress of this one. SHOW QUERIES \
             has the remedy.",
            sink.name
        ));
    }
    warnings
}

pub(crate) fn of_ungrouped_rows(count: u64) -> Option<Warning> {
    (count > 0).then(|| {
        WarningCode::NullGroupKey.with(format!(
            "The results leave out the rows whose GROUP BY or PARTITION BY key is NULL, now \
             {count}. To include them, use COALESCE."
        ))
    })
}

/// The damage that the topics of a query show.
async fn of_topics(
    server: &Server,
    state: &State,
    query: &PersistentQuery,
) -> Result<Vec<QueryWarning>> {
    let mut warnings = damage::of_recreated_sources(server, query).await?;
    warnings.extend(damage::of_failed_rows(server, state, query).await?);
    Ok(warnings)
}

/// All damage, and the advice that is stored with it. `in_topics` is the result of
/// [`of_topics`], and `deadline` limits the wait for the registry.
async fn of_results(
    server: &Arc<Server>,
    state: &State,
    query: &PersistentQuery,
    offsets: &CommittedOffsets,
    in_topics: Vec<QueryWarning>,
    deadline: Instant,
) -> Vec<QueryWarning> {
    let application = state.application(&query.id);
    let local = server.persistent.get(&application).map(|it| it.warning_counts.all());
    let removal = ColumnRemoval::Registered;

    let mut warnings = in_topics;
    warnings.extend(damage::of_lost_input(offsets, query));
    warnings.extend(query.warnings.iter().cloned().map(QueryWarning::from));
    warnings.extend(StoredWarnings::of(offsets).merge(local.unwrap_or_default()));
    warnings
        .extend(damage::of_removed_columns(server, &application, query, removal, deadline).await);

    if let Some(acknowledgement) = state.acknowledgements.get(&application) {
        for warning in warnings.iter_mut().filter(|it| it.is_damage()) {
            warning.is_acknowledged = acknowledgement.covers(warning);
        }
    }
    warnings
}

/// The damage that is not acknowledged. It fails if the brokers cannot be asked.
pub(crate) async fn open_damage(
    server: &Arc<Server>,
    state: &State,
    query: &PersistentQuery,
    deadline: Instant,
) -> Result<Vec<QueryWarning>> {
    let in_topics = of_topics(server, state, query).await?;
    let offsets = committed(server, &state.application(&query.id)).await?;

    let mut warnings = of_results(server, state, query, &offsets, in_topics, deadline).await;
    warnings.retain(|it| it.is_damage() && !it.is_acknowledged);
    Ok(warnings)
}

/// All warnings about a query. They name another query only if it is among the `visible` ones.
/// Those that need a request are left out after `deadline`.
pub(crate) async fn current(
    server: &Arc<Server>,
    state: &State,
    query: &PersistentQuery,
    visible: &[&PersistentQuery],
    deadline: Instant,
) -> Vec<QueryWarning> {
    let application = state.application(&query.id);
    let mut advice = waits::of_stopped_writers(server, state, query, visible);
    let in_topics = look_up(of_topics(server, state, query), deadline, &mut advice).await;
    let offsets = look_up(committed(server, &application), deadline, &mut advice).await;
    let of_sink =
        look_up(of_sink_topic(server, &state.catalog, query), deadline, &mut advice).await;

    advice.extend(of_sink);
    advice.extend(waits::awaited_partition(server, &offsets, query));
    advice.extend(waits::awaited_clock(server, &offsets, query));
    advice.extend(of_ungrouped_rows(left_out(&offsets).ungrouped_rows));
    advice.extend(of_definition(server, &state.catalog, query));

    let (mut warnings, mut missing) = tokio::join!(
        of_results(server, state, query, &offsets, in_topics, deadline),
        damage::of_removed_columns(server, &application, query, ColumnRemoval::Written, deadline),
    );
    // A column that the subject's latest version lacks too is among the damage.
    missing.retain(|column| warnings.iter().all(|it| it.message != column.message));

    warnings.extend(missing);
    warnings.extend(advice.into_iter().map(QueryWarning::from));
    warnings
}

async fn of_sink_topic(
    server: &Server,
    catalog: &Catalog,
    query: &PersistentQuery,
) -> Result<Vec<Warning>> {
    let Some(sink) = &query.plan.sink else { return Ok(Vec::new()) };
    let expiring = table_topics::expiring_rows(server, catalog, sink).await?;
    let old = table_topics::old_results(server, query).await?;
    Ok(expiring.into_iter().chain(old).collect())
}

/// The result of `lookup`, or else an empty one. A failure is added to `warnings`, whereas the
/// statement reports a passed deadline once for all queries.
async fn look_up<T: Default>(
    lookup: impl Future<Output = Result<T>>,
    deadline: Instant,
    warnings: &mut Vec<Warning>,
) -> T {
    let Ok(outcome) = timeout_at(deadline, lookup).await else { return T::default() };
    outcome.unwrap_or_else(|failure| {
        let message =
            format!("A check has failed, so warnings can be missing: {}", failure.message);
        warnings.push(WarningCode::CheckFailed.with(message));
        T::default()
    })
}
