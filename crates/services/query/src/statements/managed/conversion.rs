//! Converts the sources that were stored without cuts, or without the collations and the spellings of
//! their tables.
//!
//! Every server tries it until the catalog has the result. Each step can be repeated, and a change
//! of the catalog takes effect only if the source is still as it was.

use std::collections::{BTreeMap, BTreeSet};
use std::slice;
use std::sync::Arc;
use std::time::Duration;

use headwater_base::backoff::Delays;
use headwater_host::platform::provisioning::CUT_TOPIC;
use headwater_host::platform::releases::Need;
use headwater_host::{CancellationToken, TaskResult};
use headwater_sql::ast::{ConnectorKind, ManageAction, TableMapping};
use headwater_sql::{ConnectorPhase, SourceOrSink};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use super::source::column_requests;
use super::{own_statement, put};
use crate::catalog::State;
use crate::engine::random;
use crate::failure::{Failure, Result};
use crate::server::{Call, Server};
use crate::statements::{Execution, REQUEST_WAIT};
use crate::topics::offsets::ranges;

const FIRST_DELAY: Duration = Duration::from_secs(1);
const MAX_DELAY: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Connect and the source may still be starting for this long, which is no reason to warn.
const WARNING_DELAY: Duration = Duration::from_secs(30);

/// A conversion that has failed at each attempt.
struct Stall {
    since: Instant,
    logged_reason: Option<String>,
}

impl Stall {
    fn note(&mut self, source: &str, reason: String) {
        if self.since.elapsed() >= WARNING_DELAY && self.logged_reason.as_ref() != Some(&reason) {
            tracing::warn!(source, reason, "cannot convert a source yet; retrying");
            self.logged_reason = Some(reason);
        }
    }
}

pub(crate) async fn run(
    server: Arc<Server>,
    mut states: watch::Receiver<Arc<State>>,
    stop: CancellationToken,
) -> TaskResult {
    let work = async {
        let mut delays = Delays::new(FIRST_DELAY, MAX_DELAY).with_jitter(random());
        // Both have the tokens of sources.
        let mut converted = BTreeSet::new();
        let mut stalls = BTreeMap::new();

        loop {
            let state = Arc::clone(&states.borrow_and_update());
            let mut earlier_stalls = std::mem::take(&mut stalls);
            for source in state.catalog.connectors().filter(|it| needs_conversion(&state, it)) {
                if converted.contains(&source.token) {
                    continue;
                }
                let stall = earlier_stalls.remove(&source.token);
                let mut stall =
                    stall.unwrap_or(Stall { since: Instant::now(), logged_reason: None });
                match convert(&server, source).await {
                    Ok(true) => drop(converted.insert(source.token.clone())),
                    Ok(false) => {}
                    Err(failure) => {
                        stall.note(&source.name, failure.message);
                        stalls.insert(source.token.clone(), stall);
                    }
                }
            }

            let change = match stalls.is_empty() {
                true => states.changed().await,
                false => timeout(delays.next_delay(), states.changed()).await.unwrap_or(Ok(())),
            };
            if change.is_err() {
                return;
            }
        }
    };
    stop.run_until_cancelled(work).await;
    Ok(())
}

fn needs_conversion(state: &State, source: &SourceOrSink) -> bool {
    source.kind == ConnectorKind::Source
        && source.phase == ConnectorPhase::Ready
        && (!source.writes_cuts || !tables_without_rules(state, source).is_empty())
}

/// The tables that an earlier release has declared. Any other has at least its key as NOT NULL.
fn tables_without_rules(state: &State, source: &SourceOrSink) -> Vec<TableMapping> {
    let lacks_rules = |mapping: &&TableMapping| {
        let table = state.catalog.collection(&mapping.sql_name);
        table.is_some_and(|it| it.declarations().next().is_none())
    };
    source.tables.iter().filter(lacks_rules).cloned().collect()
}

pub(super) fn can_ask_connect(server: &Server) -> bool {
    !server.context.authenticates() || server.context.own_authorization().is_some()
}

/// Converts a source as the services' principal. Returns false for a copy that is not adopted.
async fn convert(server: &Arc<Server>, source: &SourceOrSink) -> Result<bool> {
    let call = Call::of_services(server);
    let statement = own_statement(source, ManageAction::Refresh);
    let execution = Execution::in_background(&call, &statement);
    if source.cluster_id != execution.cluster_id().await? {
        return Ok(false);
    }
    if !can_ask_connect(server) {
        tracing::warn!(
            "the services have no user name and password with which to convert the source {0}; run \
             ALTER SOURCE {0} REFRESH",
            source.name
        );
        return Ok(true);
    }

    // Neither step depends on the other, so a table that its database has lost delays no cuts.
    let cuts = async {
        let turn = server.connector_turn.lock().await;
        let (_, latest) = execution.latest(source).await?;
        let Some(topic) = execution.request_cuts(&latest).await? else { return Ok(()) };
        drop(turn);

        execution.await_first_cut(&topic).await?;
        let _turn = server.connector_turn.lock().await;
        execution.store_cuts(source).await
    };
    let cuts = cuts.await;
    let rules = execution.record_rules(source).await;
    cuts.and(rules).map(|()| true)
}

impl Execution<'_> {
    /// The latest catalog with its form of a source, which has no unfinished statement.
    async fn latest(&self, source: &SourceOrSink) -> Result<(Arc<State>, SourceOrSink)> {
        let state = self.call.server.catalog().await?.complete().await?;
        let latest = state.catalog.connector(&source.name).cloned();
        let latest =
            latest.filter(|it| it.token == source.token && it.phase == ConnectorPhase::Ready);
        let changed = || Failure::unavailable("Another statement is changing the source.");
        Ok((state, latest.ok_or_else(changed)?))
    }

    /// Lets REFRESH enable the cuts with its caller's credentials, if the services have none.
    pub(super) async fn enable_missing_cuts(&self, source: &SourceOrSink) -> Result<()> {
        if source.writes_cuts
            || can_ask_connect(&self.call.server)
            || source.cluster_id != self.cluster_id().await?
        {
            return Ok(());
        }

        let Some(topic) = self.request_cuts(source).await? else { return Ok(()) };
        self.await_first_cut(&topic).await?;
        self.store_cuts(source).await
    }

    /// Has the connector write cuts, and returns their topic. Returns `None` if the catalog says that
    /// it does.
    async fn request_cuts(&self, source: &SourceOrSink) -> Result<Option<String>> {
        if source.writes_cuts {
            return Ok(None);
        }

        let caller = self.call.authorization.as_ref();
        self.call.server.context.require_of_peers(Need::Supported, caller).await?;
        let connector = self.connector(source);
        connector.require_own().await?;

        let mut settings = self.prepare_cuts(source).await?;
        if connector.settings().await?.get(CUT_TOPIC) != settings.get(CUT_TOPIC) {
            connector.patch(&settings).await?;
        }
        Ok(settings.remove(CUT_TOPIC))
    }

    /// A view that follows cuts commits nothing without one. So it keeps its former way while the
    /// source is paused, or its database is away.
    async fn await_first_cut(&self, topic: &str) -> Result<()> {
        let admin = self.call.server.context.clients().admin()?;
        let deadline = self.wait_until.min(Instant::now() + REQUEST_WAIT);
        while ranges(&admin, topic).await?.iter().all(|range| range.end == 0) {
            if Instant::now() >= deadline {
                return Err(Failure::unavailable(
                    "The source has not caught up with its database.",
                ));
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    /// The views restart when the catalog has the change, and continue with their state.
    async fn store_cuts(&self, source: &SourceOrSink) -> Result<()> {
        let (_, old) = self.latest(source).await?;
        if !old.writes_cuts {
            let new = SourceOrSink { writes_cuts: true, ..old.clone() };
            self.store(&old.name, Some(&old), put(&new, Vec::new())).await?;
            tracing::info!(source = new.name, "the views of a source now show whole transactions");
        }
        Ok(())
    }

    /// Declares the tables again that have no rules. A running view keeps those of its plan.
    async fn record_rules(&self, source: &SourceOrSink) -> Result<()> {
        let (state, source) = self.latest(source).await?;
        let tables = tables_without_rules(&state, &source);
        if tables.is_empty() {
            return Ok(());
        }

        match self.record_rules_of(&state, &source, &tables).await {
            // The problem of one table must not keep the others from being declared.
            Err(_) if tables.len() > 1 => {
                let mut outcome = Ok(());
                for table in &tables {
                    let one = self.record_rules_of(&state, &source, slice::from_ref(table)).await;
                    outcome = outcome.and(one);
                }
                outcome
            }
            outcome => outcome,
        }
    }

    async fn record_rules_of(
        &self,
        state: &State,
        source: &SourceOrSink,
        tables: &[TableMapping],
    ) -> Result<()> {
        let columns = column_requests(state, tables, false);
        self.connector(source).plan_source(None, tables, columns).await?;

        // The turn is taken only now, so that a database that hangs delays no statement.
        let _turn = self.call.server.connector_turn.lock().await;
        let (state, source) = self.latest(source).await?;
        let mut tables = tables.to_vec();
        let remaining = tables_without_rules(&state, &source);
        tables.retain(|table| remaining.contains(table));
        if !tables.is_empty() {
            self.redeclare(&state, &source, &tables).await?;
        }
        Ok(())
    }
}
