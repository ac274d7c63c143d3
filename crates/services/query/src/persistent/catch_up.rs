//! Waits until the input that exists now has reached a view or a captured table.
//!
//! The stages are awaited in order: the sources, each query, and each subtopology of a query. The end
//! offsets of a stage are read after the stage before it has finished, so the wait also ends under
//! constant load.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::http::{HeaderValue, Method, StatusCode};
use headwater_client::TopicPartition;
use headwater_client::admin::IsolationLevel::{ReadCommitted, ReadUncommitted};
use headwater_host::platform::json::to_sorted;
use headwater_host::platform::provisioning::{self, CatchUpRequest};
use headwater_sql::{ConnectorPhase, PersistentQuery, SourceOrSink};
use headwater_streams::Running;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use super::cuts::{follows_cuts, is_between_cuts};
use super::lineage::Lineage;
use super::offsets::{CommittedOffsets, committed};
use crate::catalog::State;
use crate::failure::{Failure, Result};
use crate::server::{Call, Server, address, path_segment};
use crate::topics::offsets::{ends, partitions};

/// The internal HTTP path at which a server drains its instance of a view's query.
pub(crate) const DRAIN_PATH: &str = "/ksql/store/drain";

/// A query is behind if it needs longer than this to commit its present input.
pub(crate) const MAX_CURRENT_DELAY: Duration = Duration::from_secs(1);

const REFUSALS: [StatusCode; 2] = [StatusCode::UNAUTHORIZED, StatusCode::FORBIDDEN];
/// After this time, a wait for a query also checks whether its input has become shorter.
const RECHECK_TIME: Duration = Duration::from_secs(10);

pub(super) type Ends = BTreeMap<TopicPartition, i64>;
/// Input partitions, each as its topic and index.
type Drained = BTreeSet<(String, i32)>;

#[derive(Serialize, Deserialize)]
pub(crate) struct DrainRequest {
    view: String,
    application: String,
}

/// Pauses between two polls, for longer as their wait goes on.
pub(crate) async fn pause(began: Instant) {
    sleep((began.elapsed() / 8).clamp(Duration::from_millis(20), Duration::from_secs(1))).await;
}

pub(super) fn has_reached(offsets: &CommittedOffsets, ends: &Ends) -> bool {
    ends.iter().all(|(partition, end)| offsets.get(partition).map_or(0, |it| it.offset) >= *end)
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Goal {
    /// The first complete result. A view does not wait for later changes in a database, or for the
    /// open transactions of other producers.
    Build,
    /// Everything that was committed before, in the databases too.
    Refresh,
}

pub(crate) struct CatchUp<'a> {
    pub server: &'a Arc<Server>,
    /// The credentials for requests to other servers, if the services have none of their own.
    pub authorization: Option<&'a HeaderValue>,
    pub goal: Goal,
}

impl CatchUp<'_> {
    /// Waits for the view or captured table `name`, without a time limit. It continues through
    /// outages, and begins again if a query of the lineage is replaced, paused or resumed.
    pub(crate) async fn run(&self, name: &str) -> Result<()> {
        let mut states = self.server.catalog().await?.subscribe();
        let began = Instant::now();
        loop {
            let state = Arc::clone(&states.borrow_and_update());
            let topic = &state.catalog.require(name)?.topic;
            let applications = |state: &State| {
                let queries = Lineage::of(state, topic).queries.into_iter();
                // A paused query no longer reaches the offsets that were awaited.
                Vec::from_iter(queries.map(|it| (state.application(&it.id), it.is_active())))
            };
            let earlier = applications(&state);
            let until_replaced =
                async { states.wait_for(|state| applications(state) != earlier).await.is_ok() };

            tokio::select! {
                outcome = self.attempt(&state, name, topic, began) => match outcome {
                    Err(failure) if failure.status() != StatusCode::FORBIDDEN => {
                        tracing::debug!(name, error = failure.message, "cannot catch up yet");
                    }
                    outcome => return outcome,
                },
                _ = until_replaced => {}
            }
            pause(began).await;
        }
    }

    async fn attempt(&self, state: &State, name: &str, topic: &str, began: Instant) -> Result<()> {
        let lineage = Lineage::of(state, topic);
        if lineage.queries.iter().any(|query| query.replacement.is_some()) {
            return Err(Failure::unavailable("A view is switching to another query."));
        }

        let is_awaited = |other: &&str| self.goal == Goal::Refresh || *other != name;
        let builds = Vec::from_iter(lineage.names().filter(is_awaited));
        let are_built =
            |state: &Arc<State>| builds.iter().all(|it| !state.builds.contains_key(*it));
        if self.server.catalog().await?.subscribe().wait_for(are_built).await.is_err() {
            return Err(Failure::unavailable("The server is stopping."));
        }

        let tables = lineage.tables.iter();
        let tables = tables.filter(|(table, _)| self.goal == Goal::Refresh || table.name == name);
        let mut sources = BTreeMap::new();
        for (table, source) in tables {
            let (_, awaited) = sources.entry(&source.name).or_insert((*source, BTreeMap::new()));
            let in_database = source.table(&table.name).map(|it| it.qualified_table());
            awaited.extend(in_database.map(|name| (name, table.topic.clone())));
        }
        for (source, tables) in sources.into_values() {
            let waited_ms = began.elapsed().as_millis() as u64;
            self.await_source(source, &CatchUpRequest { waited_ms, tables }).await?;
        }
        for query in &lineage.queries {
            self.await_query(state, query).await?;
        }
        self.await_markers(topic).await
    }

    async fn await_source(&self, source: &SourceOrSink, request: &CatchUpRequest) -> Result<()> {
        // Before that, the connector may not have all tables.
        if self.goal == Goal::Build && source.phase != ConnectorPhase::Ready {
            return Err(Failure::unavailable("The source has an unfinished statement."));
        }

        let connector = source.connector_name();
        let url = self.server.connect_url()?;
        let url = format!("{url}/provisioning/connectors/{}/catch-up", path_segment(&connector));
        let authorization = self.server.connect_authorization(self.authorization);
        let (status, body) = self
            .server
            .send_as(authorization.as_ref(), Method::POST, &url, Some(to_sorted(request)))
            .await?;

        if REFUSALS.contains(&status) {
            return self.refused("Kafka Connect", status);
        }

        match serde_json::from_value(body) {
            Ok(provisioning::CatchUp { has_caught_up: true }) => Ok(()),
            _ => Err(Failure::unavailable("The source has not caught up.")),
        }
    }

    /// Handles a server that will not say how far it has got. A build ends without its answer,
    /// because otherwise every SELECT would wait for ever.
    fn refused(&self, server: &str, status: StatusCode) -> Result<()> {
        let message = format!(
            "{server} has refused to report its progress ({status}). It must accept the \
             credentials."
        );
        match self.goal {
            Goal::Refresh => Err(Failure::http(StatusCode::FORBIDDEN, message)),
            Goal::Build => {
                tracing::warn!(reason = message, "a view or table may count as built too early");
                Ok(())
            }
        }
    }

    /// Waits until the input that exists now has passed all stages of one query.
    pub(crate) async fn await_query(&self, state: &State, query: &PersistentQuery) -> Result<()> {
        self.await_query_up_to(state, query, &Ends::new()).await
    }

    /// As [`Self::await_query`], but for a partition in `limits` only up to that offset.
    pub(super) async fn await_query_up_to(
        &self,
        state: &State,
        query: &PersistentQuery,
        limits: &Ends,
    ) -> Result<()> {
        let application = state.application(&query.id);
        let stages = running(self.server, &application)?.input_topics();
        let sources = BTreeSet::from_iter(query.plan.sources().into_iter().map(|it| &it.topic));
        let topics = BTreeSet::from_iter(stages.iter().flatten());

        let follows_cuts = follows_cuts(state, query);

        let mut targets = Ends::new();
        for topic in &sources {
            let lineage = Lineage::of(state, topic);
            let has_own_writer = !lineage.queries.is_empty() || !lineage.tables.is_empty();
            targets
                .extend(self.ends_of(topic, has_own_writer || self.goal == Goal::Refresh).await?);
        }
        for (partition, target) in &mut targets {
            *target = limits.get(partition).map_or(*target, |limit| *limit.min(target));
        }

        // A record passes each subtopology at most once, so it needs at most that many rounds.
        for round in 0..stages.len() {
            let earlier = targets.clone();
            for topic in topics.difference(&sources) {
                targets.extend(self.ends_of(topic, true).await?);
            }
            if round > 0 && targets == earlier {
                break;
            }

            let began = Instant::now();
            while !has_reached(&committed(self.server, &application).await?, &targets) {
                // The topic may have been truncated or created again.
                if began.elapsed() > RECHECK_TIME {
                    self.lower_to_present_ends(&mut targets).await?;
                }
                pause(began).await;
            }

            // A split commit has the offsets, but its state is not yet known to be the database's.
            while follows_cuts
                && committed(self.server, &application).await?.values().any(is_between_cuts)
            {
                pause(began).await;
            }

            if let Some(view) = query.plan.sink.as_ref().filter(|sink| sink.is_view) {
                let request =
                    DrainRequest { view: view.name.clone(), application: application.clone() };
                self.drain(&request, &targets).await?;
            }
        }
        Ok(())
    }

    /// The markers of a committed transaction are written after its commit has returned. So only the
    /// high watermark is sure to include it, although that also includes open transactions.
    async fn ends_of(&self, topic: &str, includes_open_transactions: bool) -> Result<Ends> {
        let admin = self.server.context.clients().admin()?;
        let isolation = if includes_open_transactions { ReadUncommitted } else { ReadCommitted };
        ends(&admin, partitions(&admin, topic).await?, isolation).await
    }

    async fn lower_to_present_ends(&self, targets: &mut Ends) -> Result<()> {
        let admin = self.server.context.clients().admin()?;
        let partitions = Vec::from_iter(targets.keys().cloned());
        for (partition, end) in ends(&admin, partitions, ReadUncommitted).await? {
            targets.entry(partition).and_modify(|target| *target = end.min(*target));
        }
        Ok(())
    }

    /// Waits until the tasks of all `inputs` have emitted their deferred results, and have written
    /// their last commit to their stores. Committed offsets show neither.
    async fn drain(&self, request: &DrainRequest, inputs: &Ends) -> Result<()> {
        let mut pending =
            Drained::from_iter(inputs.keys().map(|it| (it.topic.clone(), it.partition.0)));
        // The caller may read only the last view of the lineage.
        let authorization = self.server.connect_authorization(self.authorization);

        let began = Instant::now();
        loop {
            let drained = drain_here(self.server, &request.application).await?;
            pending.retain(|input| !drained.contains(input));
            if pending.is_empty() {
                return Ok(());
            }

            for address in self.other_members(&request.application).await? {
                let url = format!("{}://{address}{DRAIN_PATH}", self.server.context.scheme());
                let body = Some(to_sorted(request));
                match self.server.send_as(authorization.as_ref(), Method::POST, &url, body).await {
                    Ok((status, _)) if REFUSALS.contains(&status) => {
                        return self.refused(&format!("The SQL server {address}"), status);
                    }
                    Ok((_, body))
                        if let Ok(drained) = serde_json::from_value::<Drained>(body.clone()) =>
                    {
                        pending.retain(|input| !drained.contains(input));
                    }
                    // If that server is down, its tasks move to another one.
                    _ => {}
                }
            }
            if pending.is_empty() {
                return Ok(());
            }
            pause(began).await;
        }
    }

    async fn other_members(&self, application: &str) -> Result<BTreeSet<String>> {
        let admin = self.server.context.clients().admin()?;
        let ids = [self.server.name(application)];
        let groups =
            admin.run(async move |admin| admin.describe_streams_groups(&ids).await).await?;

        let members = groups.into_iter().flat_map(|(_, group)| group).flat_map(|it| it.members);
        let endpoints = members.filter_map(|member| member.user_endpoint);
        let mut addresses = BTreeSet::from_iter(endpoints.map(|it| address(&it.host, it.port)));
        addresses.remove(&self.server.context.advertised_address().to_string());
        Ok(addresses)
    }

    /// Waits until a `read_committed` consumer can read what has been committed to a topic.
    async fn await_markers(&self, topic: &str) -> Result<()> {
        let mut targets = self.ends_of(topic, true).await?;
        let began = Instant::now();
        loop {
            let stable = self.ends_of(topic, false).await?;
            if targets.iter().all(|(partition, end)| stable.get(partition) >= Some(end)) {
                return Ok(());
            }
            self.lower_to_present_ends(&mut targets).await?;
            pause(began).await;
        }
    }
}

fn running(server: &Server, application: &str) -> Result<Arc<Running>> {
    let running = server.persistent.get(application).and_then(|instance| instance.running);
    running.ok_or_else(|| Failure::unavailable("The query does not run on this server."))
}

async fn drain_here(server: &Server, application: &str) -> Result<Drained> {
    let drained = running(server, application)?.drain().await;
    let drained = drained.map_err(|error| Failure::unavailable(error.to_string()))?;
    Ok(drained.into_iter().map(|input| (input.topic, input.partition.0)).collect())
}

/// Drains a view's tasks for another server, at [`DRAIN_PATH`].
pub(crate) async fn serve_drain(
    call: Call,
    Json(request): Json<DrainRequest>,
) -> Result<Json<Drained>> {
    let conflict = || Failure::http(StatusCode::CONFLICT, "The view has another query here.");
    let state = call.server.catalog().await?.current();
    let view = state.catalog.collection(&request.view).ok_or_else(conflict)?;
    call.require_select(&state, view).await?;

    let queries = [state.catalog.materializer(&view.name), state.catalog.next_query(&view.name)];
    let mut applications = queries.into_iter().flatten().map(|query| state.application(&query.id));
    if !view.is_view || applications.all(|application| application != request.application) {
        return Err(conflict());
    }
    drain_here(&call.server, &request.application).await.map(Json)
}
