//! Collects the facts about persistent queries.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures_util::future::{OptionFuture, join_all, try_join_all};
use headwater_sql::{
    ColumnRemoval, Completeness, ErrorPolicy, PersistentQuery, ViewFailures, Warning, WarningCode,
};
use tokio::time::Instant;

use super::cache::within;
use super::{Collector, inputs, waits};
use crate::catalog::State;
use crate::diagnostics::stored_warnings::StoredWarnings;
use crate::diagnostics::unusable::policy_of;
use crate::diagnostics::warnings::QueryWarning;
use crate::failure::Result;
use crate::health::facts::{Fact, QueryFacts, Skipped, Unknown};
use crate::health::scope::{Check, distinct};
use crate::persistent::catch_up::{MAX_CURRENT_DELAY, pause};
use crate::persistent::cautions;
use crate::persistent::cuts::{follows_cuts, is_between_cuts};
use crate::persistent::failed_rows::completeness;
use crate::persistent::offsets::{CommittedOffsets, committed, left_out, progress};
use crate::server::Server;
use crate::topics::offsets::{Range, ranges};
use crate::topics::table_topics;

/// The facts that this server has without a request.
pub(in crate::health) fn of_instance(
    server: &Server,
    state: &State,
    query: &PersistentQuery,
) -> QueryFacts {
    let application = state.application(&query.id);
    let error = server.query_error(&application, &query.id);
    let Some(instance) = server.persistent.get(&application) else {
        return QueryFacts { error, ..QueryFacts::default() };
    };
    QueryFacts {
        is_running: instance.running.is_some(),
        error,
        failed_record: instance.bad_records.failed,
        warnings: instance.warning_counts.all(),
        ..QueryFacts::default()
    }
}

/// The query of a view, and those of the views from which it is computed.
fn with_upstream_views<'a>(
    state: &'a State,
    query: &'a PersistentQuery,
) -> Vec<&'a PersistentQuery> {
    let mut views = Vec::<&PersistentQuery>::new();
    let mut waiting = vec![query];
    while let Some(view) = waiting.pop() {
        if view.plan.is_view() && views.iter().all(|it| it.id != view.id) {
            views.push(view);
            let inputs = view.plan.sources();
            waiting.extend(inputs.iter().filter_map(|it| state.catalog.materializer(&it.name)));
        }
    }
    views
}

fn of_ungrouped_rows(count: u64) -> Option<Warning> {
    (count > 0).then(|| {
        WarningCode::NullGroupKey.with(format!(
            "The results leave out the rows whose GROUP BY or PARTITION BY key is NULL, now \
             {count}. To include them, use COALESCE."
        ))
    })
}

/// A query whose policy is to fail has skipped its records under another policy, which may have
/// been the default of an earlier release. So this lasts until a user acknowledges it.
fn of_earlier_skips(
    server: &Server,
    offsets: &CommittedOffsets,
    query: &PersistentQuery,
) -> Option<QueryWarning> {
    let count = headwater_streams::unusable_records(offsets.values());
    (count > 0 && fails_at_records(server, query)).then(|| {
        let warning = WarningCode::RecordsSkipped.with(format!(
            "The query has skipped records under an earlier policy, so its results can lack them. \
             Their number is {count}, and the topic {} has the reasons until they expire.",
            server.processing_log.topic
        ));
        warning.into()
    })
}

fn fails_at_records(server: &Server, query: &PersistentQuery) -> bool {
    policy_of(server.context.settings(), query) == ErrorPolicy::Fail
}

impl Collector<'_> {
    pub(super) async fn queries(&self) -> BTreeMap<String, QueryFacts> {
        let (state, queries) = (self.scope.state, self.scope.all_queries());
        let asked = queries.iter().filter(|_| self.depth.has(Check::Rows));
        let views = distinct(asked.flat_map(|it| with_upstream_views(state, it)), |it| &it.id);

        let checks = queries.iter().map(|query| {
            let checks_rows = views.iter().any(|view| view.id == query.id);
            self.query(query, checks_rows)
        });
        let facts = join_all(Vec::from_iter(checks)).await;
        let mut all = BTreeMap::from_iter(queries.iter().map(|it| it.id.clone()).zip(facts));

        let followed = Vec::from_iter(all.values().flat_map(|facts| facts.followed.clone()));
        for query in followed.iter().filter_map(|id| state.catalog.query(id)) {
            all.entry(query.id.clone()).or_insert_with(|| of_instance(self.server, state, query));
        }
        all
    }

    async fn query(&self, query: &PersistentQuery, checks_rows: bool) -> QueryFacts {
        let (server, state) = (self.server, self.scope.state);
        let is_asked = self.scope.queries.iter().any(|it| it.id == query.id);
        let has = |check| is_asked && self.depth.has(check);

        let has_cuts = self.depth.has(Check::Transactions) && follows_cuts(state, query);
        let has_warnings = has(Check::StoredWarnings) || has(Check::Damage);
        let (offsets, completeness) = tokio::join!(
            OptionFuture::from((has_cuts || has_warnings).then(|| self.offsets(query))),
            OptionFuture::from(checks_rows.then(|| self.completeness(query))),
        );

        let mut facts = of_instance(server, state, query);
        let offsets = offsets.map(|offsets| facts.note(offsets)).unwrap_or_default();
        facts.is_between_cuts = has_cuts && offsets.values().any(is_between_cuts);
        facts.completeness = completeness.map(|fact| facts.note(fact)).unwrap_or_default();

        if has_warnings {
            let local = std::mem::take(&mut facts.warnings);
            facts.warnings = StoredWarnings::of(offsets.values()).merge(local);
            facts.warnings.extend(waits::awaited_clock(server, &offsets, query).map(Into::into));
        }
        if has(Check::Waits) {
            let upstream = state.catalog.links(query).upstream;
            facts.followed = upstream.into_iter().map(|writer| writer.id.clone()).collect();
        }
        if has(Check::Damage) {
            Box::pin(self.add_warnings(query, &offsets, &mut facts)).await;
        }
        if has(Check::SkippedRecords) && facts.unknown.is_empty() {
            let skipped =
                within(self.depth.time_limit, Box::pin(self.skipped(query, &offsets))).await;
            facts.skipped = facts.note(skipped);
        }
        facts
    }

    async fn offsets(&self, query: &PersistentQuery) -> Fact<Arc<CommittedOffsets>> {
        let application = self.scope.state.application(&query.id);
        let request = |server: Arc<Server>| {
            let application = application.clone();
            async move { committed(&server, &application).await.map(Arc::new) }
        };
        self.ask(Check::Transactions, (&self.memory.offsets, &application), request).await
    }

    async fn completeness(&self, query: &PersistentQuery) -> Fact<Completeness> {
        let application = self.scope.state.application(&query.id);
        let request = |server: Arc<Server>| {
            let application = application.clone();
            async move { Ok(completeness(&server, &application).await?.0) }
        };
        self.ask(Check::Rows, (&self.memory.failed_rows, &application), request).await
    }

    /// Whether a query soon commits the input that it has now. Under load its lag is never zero.
    pub(super) async fn keeps_up(&self, query: &PersistentQuery) -> Result<bool> {
        let admin = self.server.context.clients().admin()?;
        let application = self.scope.state.application(&query.id);
        let mut offsets = committed(self.server, &application).await?;

        let topics = BTreeSet::from_iter(offsets.keys().map(|it| &it.topic));
        let inputs = Vec::from_iter(topics.into_iter().map(|topic| ranges(&admin, topic)));
        let inputs = Vec::from_iter(try_join_all(inputs).await?.into_iter().flatten());
        let lags = |offsets: &CommittedOffsets, input: &Range| {
            offsets.get(&input.partition).map_or(0, |it| it.offset).max(input.start) < input.end
        };

        let began = Instant::now();
        while inputs.iter().any(|input| lags(&offsets, input)) {
            if began.elapsed() > MAX_CURRENT_DELAY {
                return Ok(false);
            }
            pause(began).await;
            offsets = committed(self.server, &application).await?;
        }
        Ok(true)
    }

    async fn add_warnings(
        &self,
        query: &PersistentQuery,
        offsets: &CommittedOffsets,
        facts: &mut QueryFacts,
    ) {
        let (server, state, limit) = (self.server, self.scope.state, self.depth.time_limit);
        let (application, advises) = (state.application(&query.id), self.depth.has(Check::Advice));
        let deadline = Instant::now() + self.depth.registry_wait;
        let columns =
            |removal| inputs::of_removed_columns(server, &application, query, removal, deadline);

        let (recreated, rows, removed, missing, of_sink) = tokio::join!(
            within(limit, inputs::of_recreated_sources(server, query)),
            within(limit, self.of_failed_rows(query)),
            columns(ColumnRemoval::Registered),
            OptionFuture::from(advises.then(|| columns(ColumnRemoval::Written))),
            OptionFuture::from(advises.then(|| within(limit, self.of_sink_topic(query)))),
        );

        // The report does not depend on the registry, whose last answer stays valid.
        if advises && Instant::now() >= deadline {
            facts.unknown.push(Unknown::TimedOut);
        }

        let mut found = facts.note(recreated);
        found.extend(facts.note(rows));
        found.extend(inputs::of_lost_input(offsets, query));
        found.extend(of_earlier_skips(server, offsets, query));
        found.extend(query.warnings.iter().cloned().map(QueryWarning::from));

        // A column that the subject's latest version lacks too is among the damage.
        let mut missing = missing.unwrap_or_default();
        missing.retain(|column| !removed.contains(column));
        found.extend(removed.into_iter().map(|it| WarningCode::ColumnRemoved.with(it).into()));
        found.extend(missing.into_iter().map(|it| WarningCode::ColumnMissing.with(it).into()));

        if let Some(of_sink) = of_sink {
            let mut advice = facts.note(of_sink);
            advice.extend(waits::awaited_partition(server, offsets, query));
            advice.extend(of_ungrouped_rows(left_out(offsets).ungrouped_rows));
            advice.extend(cautions::of_definition(server, &state.catalog, query));
            found.extend(advice.into_iter().map(QueryWarning::from));
        }
        facts.warnings.extend(found);
    }

    /// The warning about the rows that a view cannot compute, unless it is catching up. Until then a
    /// row can fail only because its partner in a join has not been read.
    async fn of_failed_rows(&self, query: &PersistentQuery) -> Result<Option<QueryWarning>> {
        let (server, state) = (self.server, self.scope.state);
        let application = state.application(&query.id);
        let Some(view) = query.plan.sink.as_ref().filter(|it| it.is_view) else { return Ok(None) };
        if !matches!(completeness(server, &application).await?.0, Completeness::Failed(_)) {
            return Ok(None);
        }

        let mut running = with_upstream_views(state, query);
        running.retain(|it| it.is_active() && of_instance(server, state, it).error.is_none());
        for keeps_up in join_all(Vec::from_iter(running.iter().map(|it| self.keeps_up(it)))).await {
            if !keeps_up? {
                return Ok(None);
            }
        }

        let (Completeness::Failed(ViewFailures { count, example }), incident) =
            completeness(server, &application).await?
        else {
            return Ok(None);
        };
        let warning = WarningCode::RowNotComputed.with(format!(
            "The view {} has rows that it cannot compute, now {count}. One fails at {example}. The \
             processing log has the reason and the row's values.",
            view.name
        ));
        Ok(Some(QueryWarning { incident, ..warning.into() }))
    }

    async fn of_sink_topic(&self, query: &PersistentQuery) -> Result<Vec<Warning>> {
        let Some(sink) = &query.plan.sink else { return Ok(Vec::new()) };
        let expiring =
            table_topics::expiring_rows(self.server, &self.scope.state.catalog, sink).await?;
        let old = table_topics::old_results(self.server, query).await?;
        Ok(expiring.into_iter().chain(old).collect())
    }

    /// The reasons can quote records, so they appear only in the processing log, which has its own
    /// ACLs.
    async fn skipped(
        &self,
        query: &PersistentQuery,
        offsets: &CommittedOffsets,
    ) -> Result<Option<Skipped>> {
        let (server, state) = (self.server, self.scope.state);
        let application = state.application(&query.id);

        let count = headwater_streams::unusable_records(offsets.values());
        if server.persistent.observe_skipped(&application, count)
            && !fails_at_records(server, query)
        {
            let explanation = format!("The topic {} has the reasons.", server.processing_log.topic);
            let last_record =
                server.persistent.get(&application).and_then(|it| it.bad_records.skipped);
            return Ok(Some(Skipped { count, explanation, last_record }));
        }
        if left_out(offsets).ungrouped_rows == 0 {
            return Ok(None);
        }

        // While the query or a writer of its sources has a lag, the partners of the rows of an outer
        // join may be on the way.
        let sources = query.plan.sources();
        let writers = sources.iter().flat_map(|it| state.catalog.topic_writers(&it.topic));
        for writer in Vec::from_iter(writers) {
            if progress(server, &state.application(&writer.id), writer).await?.lag > 0 {
                return Ok(None);
            }
        }

        let own = progress(server, &application, query).await?;
        let count = if own.lag == 0 { own.ungrouped_rows } else { 0 };
        Ok(of_ungrouped_rows(count).map(|warning| Skipped {
            count,
            explanation: warning.message,
            last_record: None,
        }))
    }
}
