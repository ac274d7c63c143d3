//! Binds a grant to the tables of a database, whereas their topics follow their names (decision 177).
//!
//! Before a grant exists, each captured table behind its relation is *pinned*: the connector gets the
//! table's identity, and stops the table if another one takes the name. A server that sees such a stop
//! deletes the grants, waits until no query relies on them, and only then removes the identity.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use axum::http::Method;
use headwater_host::platform::gaps::{ConnectorGap, GapList};
use headwater_host::platform::provisioning::{REPLACED_TABLE, TABLE_IDENTITY};
use headwater_host::{CancellationToken, TaskResult};
use headwater_sql::ast::{ConnectorKind, ManageAction, TableMapping};
use headwater_sql::{ConnectorPhase, Host as _, SourceOrSink};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::connect::Connector;
use super::conversion::can_ask_connect;
use super::own_statement;
use super::source::column_requests;
use crate::catalog::State;
use crate::catalog::owners::grants::{LEASE, SelectGrants, delete_grants};
use crate::catalog::transactions::FORMAT_LEVEL;
use crate::failure::{Failure, Result};
use crate::persistent::catch_up::pause;
use crate::persistent::lineage::Lineage;
use crate::server::{Call, Server};
use crate::statements::Execution;

const POLL_INTERVAL: Duration = Duration::from_secs(5);
/// How long a statement waits for a task to get an identity, or for the repair of a table.
const TASK_TIMEOUT: Duration = Duration::from_secs(15);
/// How long it waits for a source to catch up, which one that takes its snapshot cannot do.
const BACKLOG_TIMEOUT: Duration = Duration::from_secs(5);
/// The gaps during which a topic can have the rows of an earlier table.
const REPLACEMENT_GAPS: [&str; 2] = ["stopped-table", "missed-changes"];

fn setting(table: &TableMapping) -> String {
    format!("{TABLE_IDENTITY}{}", table.qualified_table())
}

fn lineages<'a>(state: &'a State, key: &str) -> impl Iterator<Item = Lineage<'a>> {
    state.catalog.collections_behind(key).into_iter().map(|it| Lineage::of(state, &it.topic))
}

/// The keys of the captured tables from which the relation `key` is computed, with their sources.
fn captured_behind<'a>(state: &'a State, key: &str) -> Vec<(&'a str, &'a SourceOrSink)> {
    let next = state.catalog.next_query(key).into_iter().flat_map(|it| it.plan.sources());
    let all = lineages(state, key).chain(next.map(|input| Lineage::of(state, &input.topic)));
    all.flat_map(|it| it.tables).map(|(table, source)| (table.name.as_str(), source)).collect()
}

/// Whether the relation `key` is the view `other`, or is computed from it.
pub(in crate::statements) fn depends_on(state: &State, key: &str, other: &str) -> bool {
    let names_it = state.catalog.plain_view(key).is_some_and(|view| view.inputs.contains(other));
    key == other || names_it || lineages(state, key).any(|it| it.names().any(|name| name == other))
}

/// Whether the relation `key` reads the records of `topic`, or is computed from them.
pub(in crate::statements) fn is_fed_by(state: &State, key: &str, topic: &str) -> bool {
    let upstream = lineages(state, key).flat_map(|it| it.queries).flat_map(|it| it.plan.sources());
    state.catalog.collections_behind(key).into_iter().chain(upstream).any(|it| it.topic == topic)
}

/// The key and the grant resource of each relation that has a grant.
pub(in crate::statements) fn granted<'a>(
    state: &'a State,
    grants: &SelectGrants,
) -> Vec<(&'a str, &'a String)> {
    let all = state.owners.sources.iter().map(|(key, it)| (key.as_str(), &it.grant_resource));
    all.filter(|(_, resource)| grants.principals(resource).next().is_some()).collect()
}

/// Lets the replaced tables of all sources continue. Every server does so.
pub(crate) async fn run(
    server: Arc<Server>,
    states: watch::Receiver<Arc<State>>,
    stop: CancellationToken,
) -> TaskResult {
    let work = async {
        let mut logged = BTreeMap::new();
        while server.context.authenticates() && can_ask_connect(&server) {
            sleep(POLL_INTERVAL).await;
            let (state, call) = (Arc::clone(&states.borrow()), Call::of_services(&server));

            for source in state.catalog.connectors().filter(|it| it.kind == ConnectorKind::Source) {
                let statement = own_statement(source, ManageAction::Refresh);
                let execution = Execution::in_background(&call, &statement);
                // An outage of Connect has findings of its own.
                if !execution
                    .connector(source)
                    .replaced_tables()
                    .await
                    .is_ok_and(|tables| !tables.is_empty())
                {
                    continue;
                }

                let Err(failure) = execution.release_replaced_tables(source).await else {
                    continue;
                };
                let (source, reason) = (&source.name, failure.message);
                if logged.insert(source.clone(), reason.clone()).as_ref() != Some(&reason) {
                    tracing::warn!(source, reason, "cannot end the grants of a replaced table");
                }
            }
        }
    };
    stop.run_until_cancelled(work).await;
    Ok(())
}

impl Connector<'_> {
    /// The open gaps of single tables.
    async fn table_gaps(&self) -> Result<Vec<ConnectorGap>> {
        let gaps = self.get::<GapList>("/gaps").await?.into_iter().flat_map(|list| list.gaps);
        Ok(gaps.filter(|gap| gap.is_open() && gap.subject_type == "table").collect())
    }

    /// The pinned tables that have stopped, because another table has their name.
    async fn replaced_tables(&self) -> Result<Vec<&TableMapping>> {
        let mut gaps = self.table_gaps().await?;
        gaps.retain(|gap| {
            gap.repair_error.iter().chain([&gap.cause]).any(|text| text.contains(REPLACED_TABLE))
        });
        if gaps.is_empty() {
            return Ok(Vec::new());
        }

        let settings = self.settings().await?;
        let is_replaced = |table: &&TableMapping| {
            settings.get(&setting(table)).is_some_and(|it| !it.is_empty())
                && gaps.iter().any(|gap| gap.subject == table.qualified_table())
        };
        Ok(self.managed.tables.iter().filter(is_replaced).collect())
    }

    /// Waits until the topics of these tables can have no rows of earlier tables with their names.
    async fn await_own_rows(&self, tables: &[TableMapping]) -> Result<()> {
        let began = Instant::now();
        loop {
            let is_blocking = |gap: &ConnectorGap| {
                REPLACEMENT_GAPS.contains(&gap.kind.as_str())
                    && tables.iter().any(|table| table.qualified_table() == gap.subject)
            };
            let Some(gap) = self.table_gaps().await?.into_iter().find(is_blocking) else {
                return Ok(());
            };
            if began.elapsed() > TASK_TIMEOUT {
                return Err(Failure::statement(format!(
                    "The table {} has a gap, so it can show the rows of an earlier table with that \
                     name. Repeat the statement when DESCRIBE SOURCE {} no longer lists that gap.",
                    gap.subject, self.managed.name
                )));
            }
            pause(began).await;
        }
    }

    async fn pin(&self, state: &State, tables: &[TableMapping]) -> Result<()> {
        self.require_own().await?;
        self.await_own_rows(tables).await?;
        let names = Vec::from_iter(tables.iter().map(setting));
        let stored = self.settings().await?;
        let mut unpinned = tables.to_vec();
        unpinned.retain(|table| stored.get(&setting(table)).is_none_or(String::is_empty));
        if unpinned.is_empty() && self.have_tasks_all(&names).await? {
            return Ok(());
        }

        if !unpinned.is_empty() {
            // An earlier release would ignore the setting.
            let Call { server, authorization, .. } = self.call;
            server.context.require_format_level(FORMAT_LEVEL, authorization.as_ref()).await?;

            let mut columns = column_requests(state, &unpinned, false);
            columns.iter_mut().for_each(|request| request.pins_identity = true);
            let mut settings = self.plan_source(None, &unpinned, columns).await?.config;
            settings.retain(|name, _| unpinned.iter().any(|table| setting(table) == *name));
            self.patch(&settings).await?;
        }

        let began = Instant::now();
        while !self.have_tasks_all(&names).await? {
            if began.elapsed() > TASK_TIMEOUT {
                return Err(Failure::statement(format!(
                    "A grant changes the settings of the source {}. Repeat the statement when that \
                     source runs.",
                    self.managed.name
                )));
            }
            pause(began).await;
        }

        // A table may have been replaced just before, which the source reports once it has caught up.
        self.await_backlog(BACKLOG_TIMEOUT).await.ok();
        self.await_own_rows(tables).await
    }
}

impl Execution<'_> {
    /// Pins the captured tables from which the relations with these keys are computed.
    pub(in crate::statements) async fn pin_tables(
        &self,
        state: &State,
        keys: &[&str],
    ) -> Result<()> {
        let mut by_source = BTreeMap::<_, BTreeSet<_>>::new();
        for (table, source) in keys.iter().flat_map(|key| captured_behind(state, key)) {
            by_source.entry(&source.name).or_default().insert(table);
        }

        for source in state.catalog.connectors() {
            let Some(keys) = by_source.get(&source.name) else { continue };
            self.require_adopted(source).await?;
            if source.phase == ConnectorPhase::Creating {
                super::require_ready(source)?;
            }
            let tables = Vec::from_iter(keys.iter().filter_map(|key| source.table(key)).cloned());
            self.connector(source).pin(state, &tables).await?;
        }
        Ok(())
    }

    /// The same for the owner of a view, who needs no right in Connect.
    pub(in crate::statements) async fn pin_tables_as_services(
        &self,
        state: &State,
        keys: &[&str],
    ) -> Result<()> {
        let own = Call::of_services(&self.call.server);
        let call = if can_ask_connect(&self.call.server) { &own } else { self.call };
        Execution::in_background(call, self.statement).pin_tables(state, keys).await
    }

    /// Ends the grants that would open the replaced tables of a source, and lets those continue.
    pub(super) async fn release_replaced_tables(&self, source: &SourceOrSink) -> Result<()> {
        let connector = self.connector(source);
        let replaced = connector.replaced_tables().await?;
        if replaced.is_empty() || source.cluster_id != self.cluster_id().await? {
            return Ok(());
        }

        // A GRANT that has passed its checks before the table stopped can still add one.
        self.end_grants(&replaced).await?;
        loop {
            sleep(LEASE).await;
            if !self.end_grants(&replaced).await? {
                break;
            }
        }

        // Another server may have finished meanwhile, and a new grant may rely on a new identity.
        let mut tables = connector.replaced_tables().await?;
        tables.retain(|table| replaced.contains(table));
        if tables.is_empty() {
            return Ok(());
        }
        connector.unset(&Vec::from_iter(tables.iter().map(|table| setting(table)))).await?;

        // The repair deletes all rows of the earlier table, which only a forced one may.
        connector.await_backlog(BACKLOG_TIMEOUT).await.ok();
        for gap in connector.table_gaps().await?.into_iter().filter(|gap| gap.is_repairable) {
            if tables.iter().any(|table| table.qualified_table() == gap.subject) {
                let resource = format!("/gaps/{}/repair?force=true", gap.id);
                connector.send(Method::POST, &resource, None).await?;
            }
        }
        Ok(())
    }

    /// Deletes the grants on these tables and on all that is computed from them. Returns whether
    /// there were any.
    async fn end_grants(&self, tables: &[&TableMapping]) -> Result<bool> {
        let state = self.call.server.catalog().await?.complete().await?;
        let grants = self.call.grants(Duration::ZERO).await?;

        let mut ended = granted(&state, &grants);
        ended.retain(|(key, _)| {
            let inputs = captured_behind(&state, key);
            inputs.iter().any(|(input, _)| tables.iter().any(|table| table.sql_name == *input))
        });
        let resources = Vec::from_iter(ended.iter().map(|(_, resource)| (*resource).clone()));
        delete_grants(self.call.caller.clients(), &grants, &resources).await?;

        for (key, resource) in &ended {
            let relation = state.catalog.shown_name(key);
            let users = Vec::from_iter(grants.principals(resource).map(String::as_str)).join(", ");
            tracing::warn!(relation, users, "ended the grants that a replaced table would inherit");
            self.host.warn(format!(
                "The grants on {relation} to {users} have ended, because the database has replaced a \
                 table."
            ));
        }
        Ok(!ended.is_empty())
    }
}
